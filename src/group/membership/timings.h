// The timing that this member goes by, where a group changes it (docs/internals/protocol.md,
// Retiming). The one that holds now is context.timing(): inside, that of the agreed state; outside,
// the latest that this member has heard of.
//
//   timings.follow(index);            // the state has changed, or is another one
//   timings.consider(from, reply);    // outside, with each fresh answer to a Hello
//   if (auto finish = timings.finish()) propose(*finish);
//
// One loop owns it.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/membership/promises.h"
#include "wire/frame.h"

namespace quorate::group {

/// Another's spec, with this member's timing where the two will come to the same one.
GroupSpec spec_once_retimed(const Context& context, const wire::HelloReply& reply);
/// Whether the group has changed its timing as far as this member's log tells, agreed or not.
bool is_retimed(const GroupState& group);

class Timings {
public:
    /// `changed`: context.timing() is another one.
    Timings(Context& context, const GroupState& group, Promises& promises,
            std::function<void()> changed)
        : context_(context), group_(group), promises_(promises), changed_(std::move(changed)) {}

    /// Begins the wait after a start, now (rule 5).
    void started();

    // ---- inside ----
    /// Goes by the agreed state, which is that of the log up to `index`.
    void follow(raft::Index index);
    /// The member is in the roster, or back from its disk, and so knows what its former life may
    /// have promised.
    void wait_out_former_life();
    /// Former leaders may have gone by a timing that this member has not applied yet.
    void begins_to_lead() { expect_leases_of(longest_in_log()); }
    /// The leader's: leases of a slower timing have run out. To be proposed.
    std::optional<consensus::FinishRetime> finish();

    // ---- outside ----
    /// Takes the other's timing if that is a later one, or if it decides by it.
    void consider(MemberId from, const wire::HelloReply& reply, bool is_joining);

private:
    /// True: it is another one.
    bool take(const Timing& timing, std::uint32_t retimings);
    void withhold_for(Nanos promise);
    void expect_leases_of(Nanos longest);
    Nanos longest_in_log() const;

    Context& context_;
    const GroupState& group_;
    Promises& promises_;
    const std::function<void()> changed_;
    Nanos started_at_{};  ///< Moment::raw
    /// A leader's, for the Retime at index `since`.
    struct Wait {
        IncarnationId incarnation;
        raft::Term term = 0;
        raft::Index since = 0;
        Nanos until{};  ///< Moment::elapsed
    } wait_;
};

}  // namespace quorate::group
