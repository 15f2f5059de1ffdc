#include "group/core/request_ledger.h"

namespace quorate::group {

void RequestLedger::fail_all(LifeEvent ending) {
    struct Failure {
        ErrorCode after_reset;
        ErrorCode after_stop;
        const char* before;
    };
    using enum ErrorCode;
    static constexpr Failure failures[] = {
        // in the order of Wait
        {no_quorum, left, "the request was sent to a leader"},
        {unknown_outcome, unknown_outcome, "the request's outcome was known"},
        {no_quorum, left, "the sync completed"},
        {lost, left, "the vote was cast"},
        {unknown_outcome, unknown_outcome, "the leadership transfer completed"},
        {lost, left, "the question was answered"},
        {left, left, "the request completed"},
    };
    static_assert(std::size(failures) == static_cast<std::size_t>(Wait::stop));
    const bool stops = ending == LifeEvent::stop;
    const std::string cause =
        stops ? "this member left the group before " : "the group was reset before ";
    open_.take_if(
        [&](Wait wait) { return wait < (stops ? Wait::stop : Wait::peers); },
        [&](RequestId request, Wait wait) {
            const Failure& failure = failures[static_cast<std::size_t>(wait)];
            const ErrorCode code = stops ? failure.after_stop : failure.after_reset;
            outbox_.post(RequestDone{request, Error{code, cause + failure.before}, 0, {}});
        });
}

}  // namespace quorate::group
