// Distinguishes the restart of a durable peer from the start of a copy of its data directory
// (docs/internals/members.md, Restarts of a durable member).
//
// A *start* (base/start.h) identifies one process of a member by a run number and a random token. A
// data directory records the recent starts that have used it.
//
// Invariant: for each id, this member handles the frames of one process, the *accepted* one
// (Peers::start_of()). Any other process with that id is a *contender*. A contender takes over only
// if its directory has recorded the accepted process's start, and that process no longer responds.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <vector>

#include "group/core/services.h"
#include "group/membership/hello_scheduler.h"

namespace quorate::group {

class RestartGuard : Services {
public:
    using Accept = std::function<void(MemberId, base::Start)>;

    /// The guard calls `accept(id, start)` when it accepts a new process as the member `id`. The
    /// callback must make Peers::start_of(id) return `start`.
    RestartGuard(const Services& services, HelloScheduler& hellos, Accept accept)
        : Services(services), hellos_(hellos), accept_(std::move(accept)) {}

    /// Returns Objection::none if the caller may handle the frame, and another objection if the
    /// caller must drop it. Returns nullopt if the guard has taken the frame, to decide later.
    std::optional<wire::Objection> screen(const io::FrameArrived& arrived,
                                          const wire::Frame& frame);
    /// Accepts or rejects the contenders that can be decided now, and returns their buffered frames
    /// in order of arrival. The caller passes the frames to screen() again.
    std::vector<io::FrameArrived> on_turn();
    bool has_contenders() const { return !contenders_.empty(); }

private:
    struct Contender {
        MemberId id;
        /// The starts recorded in the contender's data directory. Only its current start is known
        /// until its Hello or HelloReply supplies the earlier ones.
        base::Lineage lineage;
        /// The nonce in every Hello that the guard sends to check this contender.
        std::uint64_t nonce = 0;
        Nanos first_heard_at{};
        Nanos heard_at{};
        std::optional<wire::Introduction> introduction = {};
        bool has_replied = false;
        /// The accepted process's start, if that process replied to a Hello sent after the
        /// contender appeared. Such a reply proves that two processes run with the same id.
        std::optional<base::Start> twin = {};
        std::vector<io::FrameArrived> held = {};
        std::size_t held_bytes = 0;
    };

    Contender* find(MemberId id, base::Start start);
    bool note_reply(const wire::Header& from, const wire::HelloReply& reply);
    base::Start logged_start(MemberId id) const;
    wire::Introduction accepted_introduction(MemberId id) const;
    wire::Objection objection_to(const Contender& contender) const;
    bool is_acceptable(const Contender& contender) const;
    void challenge(const Contender& contender);

    HelloScheduler& hellos_;
    const Accept accept_;
    std::list<Contender> contenders_;
};

}  // namespace quorate::group
