// How many members the group is deployed with, changed through the log (rule 1).
#include <algorithm>

#include "consensus/seats.h"
#include "consensus/state_machine.h"

namespace quorate::consensus {

std::uint32_t StateMachine::coming_size() const {
    return growing_ ? growing_->size : spec().size;
}

std::uint32_t StateMachine::wanted_seats() const {
    GroupSpec wanted = spec();
    wanted.size = coming_size();
    return wanted.seats();
}

std::uint32_t StateMachine::places() const {
    return spec().size == 1 && wanted_seats() == 2 ? 2 : spec().size;
}

std::optional<Error> StateMachine::find_problem_in(const Resize& command) const {
    if (spec().pair && command.size != spec().size) {
        return Error{ErrorCode::bad_argument,
                     "cannot resize a pair to " + std::to_string(command.size) +
                         ": found a new group of that size, and copy the data into it"};
    }
    if (growing_ && command.size != spec().size && command.size != growing_->size) {
        return Error{ErrorCode::would_block,
                     "the group is already growing to " + std::to_string(growing_->size) +
                         " members: wait until that completes, or cancel it by resizing to " +
                         std::to_string(spec().size)};
    }
    if (command.size < deployed()) {
        return Error{
            ErrorCode::bad_argument,
            "cannot resize to " + std::to_string(command.size) + " while " +
                std::to_string(deployed()) +
                " members (not counting observers) are in the group: remove members first"};
    }
    GroupSpec wanted = spec();
    wanted.size = command.size;
    // From the greater size on a quorum takes more voters; who comes later can't be one of them, as
    // it is let in by that quorum. The second member of a pair may come early: it can found nothing
    // without the first. Two that came early would be a majority of three.
    const bool becomes_pair = level_ >= level_of_large_nodes && spec().durable && command.size == 2;
    if (wanted.seat_floor() > spec().seats() && !becomes_pair) {
        return Error{
            ErrorCode::bad_argument,
            "cannot resize to " + std::to_string(wanted.size) + ": that size needs a quorum of " +
                std::to_string(wanted.seat_floor()) +
                " voters immediately, but the group has only " + std::to_string(spec().seats()) +
                " voting seats; grow in steps (2 to 3, 3 to 5, or 1 to 2 if the group is durable)"};
    }
    if (witnesses() > max_witnesses(wanted)) {
        return Error{ErrorCode::bad_argument,
                     "cannot resize to " + std::to_string(command.size) +
                         ": that size allows at most " + std::to_string(max_witnesses(wanted)) +
                         " witnesses, but the group has " + std::to_string(witnesses()) +
                         "; remove witnesses first"};
    }
    return std::nullopt;
}

void StateMachine::take(std::uint64_t index, const Resize& command, Effects& effects) {
    if (find_member(command.requester) == nullptr) return;
    const bool twice = growing_ && growing_->requester == command.requester &&
                       growing_->request == command.request;
    if (twice) return;  // proposed once more on its way here
    if (auto problem = find_problem_in(command)) {
        effects.push_back(ResizeRejected{command.requester, command.request, std::move(*problem)});
        return;
    }
    if (growing_) {
        const bool again = command.size == growing_->size;
        effects.push_back(ResizeRejected{
            growing_->requester,
            growing_->request,
            {again ? ErrorCode::unknown_outcome : ErrorCode::too_late,
             again ? "superseded by a later request for the same size: the outcome is reported to "
                     "that request"
                   : "the resize was cancelled before all members had acknowledged it"}});
        growing_.reset();
    }
    if (command.size > spec().size) {
        growing_ = Growing{command.size, command.requester, command.request, index};
        return;
    }
    // The request does not name the seats that go. Removing those of witnesses and tie-breakers
    // first never excuses a full member that is absent.
    empty_arbiter_seats_ -= std::min(empty_arbiter_seats_, spec().size - command.size);
    founding_.spec.size = command.size;
    effects.push_back(Resized{command.requester, command.request, command.size});
}

void StateMachine::take(std::uint64_t, const FinishResize& command, Effects& effects) {
    // Called off meanwhile, or somebody has come in whom the leader did not ask about.
    if (!growing_ || growing_->since != command.since || growing_->joined > command.judged) return;
    founding_.spec.size = growing_->size;
    effects.push_back(Resized{growing_->requester, growing_->request, growing_->size});
    growing_.reset();
}

}  // namespace quorate::consensus
