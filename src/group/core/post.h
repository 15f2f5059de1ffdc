// Frames to other members: where each of them is, and what stands on every frame.
//
//   post.send_to(leader, wire::Sync{round});
//
// Nothing blocks: false where a link is full, or no endpoint is known. One loop owns it.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/core/peers.h"
#include "io/transport.h"
#include "wire/codec.h"

namespace quorate::group {

class Post {
public:
    Post(Context& context, const GroupState& group, const Peers& peers, io::Transport& transport)
        : context_(context), group_(group), peers_(peers), transport_(transport) {}

    /// To a member whose endpoint is known.
    bool send_to(MemberId to, wire::Body body);
    /// `of`: the incarnation that it is about; without it, the one that this member is in.
    bool send(MemberId to, const std::string& endpoint, wire::Body body,
              std::optional<IncarnationId> of = std::nullopt);
    /// Heartbeats to `to` come late: much waits there.
    bool is_held_up(MemberId to) const { return transport_.is_held_up(endpoint_of(to)); }
    /// For a frame that goes to several, and is built once.
    wire::Frame frame_to(MemberId to, wire::Body body,
                         std::optional<IncarnationId> of = std::nullopt) const;
    bool send_bytes(const std::string& endpoint, io::OutgoingFrame frame);

    /// The run that it was last heard of in; 0 where members are volatile.
    std::uint64_t run_of(MemberId id) const;
    /// Returns the run that application messages to `id` must name; 0 in a volatile group. Unlike
    /// run_of(), it also holds at an observer without a data directory. Such an observer names no
    /// run in other frames, so that it cannot make members restored from a backup exit.
    std::uint64_t addressed_run_of(MemberId id) const;
    /// Whether a durable member has started again since it was as that record has it: it says
    /// itself where it is, before the log does.
    bool has_started_since(const MemberRecord& member) const {
        return context_.options.spec.durable && peers_.run_of(member.id) > member.run;
    }
    /// Empty: not known.
    const std::string& endpoint_of(MemberId id) const;
    /// That of the record, unless the member has been found elsewhere since.
    const std::string& endpoint_of(const MemberRecord& member) const;
    /// Found by its id from here on, also when it has left the roster and holds a seat still.
    void remember(const MemberRecord& member);
    /// It has answered there, while it runs: that holds until the roster next says where it is.
    void found_elsewhere(MemberId id, const std::string& endpoint) { moved_[id] = endpoint; }
    /// Those that count no more.
    void forget_former();
    /// It may be elsewhere by now, and says where itself.
    void forget(MemberId id);
    void forget_all();
    const std::map<MemberId, std::string>& remembered() const { return endpoints_; }

    /// As the roster has it, or as the member introduced itself; empty if it is not known any more.
    std::string name_of(MemberId id) const;
    /// What this member says of itself.
    wire::Introduction introduction() const;
    const std::string& own_endpoint() const { return transport_.endpoint(); }

    /// Closes the link to who left, but where another has followed at the same endpoint.
    void close_unless_reused(const std::string& endpoint);

private:
    bool note(bool taken);

    Context& context_;
    const GroupState& group_;
    const Peers& peers_;
    io::Transport& transport_;
    std::map<MemberId, std::string> endpoints_;  ///< of members, those that left included
    std::map<MemberId, std::string> moved_;      ///< of those that were found elsewhere
};

}  // namespace quorate::group
