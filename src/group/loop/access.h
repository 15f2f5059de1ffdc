// Who may speak for whom, and what becomes of a member that the others don't let in
// (docs/how-to/security.md). Without keys nothing of this happens.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "group/core/post.h"

namespace quorate::group {

class Access {
public:
    Access(Context& context, const Peers& peers, Post& post, io::Transport& transport)
        : context_(context), peers_(peers), post_(post), transport_(transport) {}

    /// An id belongs to the key that it was first heard with, for as long as that key is let in.
    /// Where there are keys, what comes without one comes from nobody.
    bool may_speak_for(const io::FrameArrived& arrived, const wire::Header& header);
    /// A frame of our group from somebody whose key is trusted, but who doesn't know our token.
    /// Whoever greets is told, so that both sides know; nothing else is done with it.
    void met_other_deployment(const io::FrameArrived& arrived, const wire::Frame& frame);
    /// Tells of a deployment's token that others could guess.
    void judge_token();
    /// Another member doesn't let this one in.
    void refused(const std::string& reason);
    /// Why to give in: nobody has let this member in for so long. Ask while it is alone.
    std::optional<std::string> refused_by_all() const;
    /// Tells the component, the same sentence once a minute.
    void tell(const std::string& sentence);

private:
    Context& context_;
    const Peers& peers_;
    Post& post_;
    io::Transport& transport_;
    Nanos refused_since_ = base::never;  ///< never: not refused, or accepted since
    Nanos refused_at_ = base::long_ago;  ///< last
    std::string reason_;
    std::map<std::string, Nanos> told_;  ///< sentences, and when
};

}  // namespace quorate::group
