// Checks that a frame's key matches its claimed sender, and handles authentication failures
// reported by other members (docs/how-to/security.md). Without keys, the transport checks accounts,
// and this class only keeps root from acting as a member.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "group/core/services.h"

namespace quorate::group {

class Access : Services {
public:
    explicit Access(const Services& services) : Services(services) {}

    /// Returns whether the frame's key may be used for its sender id. An id is bound to the first
    /// key that it used, for as long as that key is authorized. Only a later run of a durable
    /// member may use another key, once the holder of the bound key no longer responds. If the
    /// group uses keys, a frame without a key is rejected.
    bool may_speak_for(const io::FrameArrived& arrived, const wire::Frame& frame);
    /// Logs if the accepted frame `arrived` binds `id` to another key. Call it before
    /// Peers::heard(), and only for a frame with a key.
    void log_key_change(MemberId id, const io::FrameArrived& arrived);
    /// Drops and reports a frame that a read-only key does not allow. Answers a Hello, so that its
    /// sender can report the reason.
    void refuse_reader(const io::FrameArrived& arrived, const wire::Frame& frame);
    /// Does the same for a frame of root that is no query, in a group without keys.
    void refuse_root(const wire::Frame& frame);
    /// Handles such an answer from a member that has this member's token.
    void take_refusal(const wire::OtherDeployment& refusal);
    /// Drops a frame whose sender has an authorized key but a different deployment token. A Hello
    /// is answered with OtherDeployment, so that both sides can report the mismatch.
    void met_other_deployment(const io::FrameArrived& arrived, const wire::Frame& frame);
    /// Warns the component if the deployment token is easy to guess. Skips the warning if the
    /// previous such warning in this process, for any group, was about the same token.
    void warn_if_token_is_weak();
    /// Records and reports that another member rejected this member's key or token.
    void refused(const std::string& reason);
    /// If peers have been rejecting this member's key or token for 5 s and none has accepted it,
    /// returns the reason for the latest rejection. Otherwise returns nullopt. Call it only while
    /// this member is alone: in no incarnation, and with no other member in its leaderless group.
    std::optional<std::string> refused_by_all() const;
    /// Posts a SecurityNotice to the component, unless the same text or 10 other notices were
    /// posted within the last minute.
    void post_notice(const std::string& message);

private:
    /// A later run's attempt to use a member's id with another key. It ends with the next frame
    /// that has the bound key, which is the new one after a successful attempt.
    struct KeyChange {
        base::PublicKey key;
        Nanos since{};
        Nanos heard_at{};  ///< The time of the last frame with `key`.
        bool is_allowed = false;
    };

    bool may_change_key(const Peer& peer, const base::PublicKey& key, const wire::Frame& frame);
    void report_impersonation(MemberId id, const Peer& peer, const base::PublicKey& key);

    /// The start of the latest series of rejections. It is base::never if there has been no
    /// rejection, or if an authenticated frame has arrived since the last one.
    Nanos refused_since_ = base::never;
    Nanos refused_at_ = base::long_ago;  ///< The time of the latest rejection.
    std::string reason_;
    bool has_reported_root_ = false;
    bool has_reported_refused_account_ = false;
    std::map<std::string, Nanos> posted_at_;  ///< Recent notices and when they were posted.
    std::map<MemberId, KeyChange> key_changes_;
};

}  // namespace quorate::group
