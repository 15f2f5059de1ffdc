// The part of GroupLoop that passes each input to the subsystems that declare a handle() for it. An
// input without a handler does not compile.
#include "group/loop/loop_impl.h"

namespace quorate::group {

namespace {

template <class Front, class... Input>
concept Handles = requires(Front& front, Input&... input) {
    front.handle(input...);
};

/// Returns std::true_type if `front` has a handle() for the input, with or without `extra`.
template <class Front, class Extra, class... Input>
auto offer_to(Front& front, [[maybe_unused]] const Extra& extra, [[maybe_unused]] Input&... input) {
    constexpr bool takes_extra = Handles<Front, Input..., const Extra>;
    constexpr bool handles = takes_extra || Handles<Front, Input...>;
    if constexpr (handles) front.wake();
    if constexpr (takes_extra) front.handle(input..., extra);
    if constexpr (handles && !takes_extra) front.handle(input...);
    return std::bool_constant<handles>();
}

}  // namespace

/// Passes an input to each subsystem that handles it. Membership posts MemberJoined before messages
/// delivers that member's waiting messages, and the log may move from an input, so it comes last.
template <class Extra, class... Input>
void GroupLoop::Impl::offer(const Extra& extra, Input&... input) {
    const auto offer_in_order = [&](auto&... fronts) {
        (offer_to(fronts, extra, input...), ...);
        static_assert((decltype(offer_to(fronts, extra, input...))::value || ...),
                      "no subsystem handles this input");
    };
    offer_in_order(membership_, messages_, voting_, machines_, sessions_, lease_, status_, log_);
}

void GroupLoop::Impl::route(io::Command& command, const Intake& intake) {
    std::visit([&](auto& request) { offer(intake, request); }, command);
}

void GroupLoop::Impl::route(io::ClientRequests& requests) {
    offer(nullptr, requests);
}

void GroupLoop::Impl::route(consensus::Effect& effect) {
    std::visit([this](auto& each) { offer(nullptr, each); }, effect);
}

void GroupLoop::Impl::route(const io::TransportEvent& event) {
    std::visit(
        [this]<class Kind>(const Kind& each) {
            if constexpr (std::is_same_v<Kind, io::FrameArrived>) {
                route(each);
            } else {
                offer(nullptr, each);
            }
        },
        event);
}

void GroupLoop::Impl::route(const io::FrameArrived& arrived) {
    const std::optional<wire::Frame> frame = membership_.screen(arrived);
    if (!frame) return;
    std::visit(
        [&]<class Body>(const Body& body) {
            if constexpr (std::is_same_v<Body, wire::RaftFrame>) {
                receive_raft(frame->header, body);
            } else if constexpr (!std::is_same_v<Body, wire::Beacon> &&
                                 !std::is_same_v<Body, wire::OtherDeployment>) {
                offer(arrived, frame->header, body);  // screen() has taken those two.
            }
        },
        frame->body);
    if (arrived.read_only) return;
    messages_.direct().note_leader();
    // To save frames, a busy leader briefly delays sending its commit index to the followers. End
    // that delay if a frame other than a Raft message arrives: its sender may be a follower that is
    // waiting to learn of a commit.
    if (group_.raft && !std::holds_alternative<wire::RaftFrame>(frame->body))
        group_.raft->expedite_commit_notices();
}

}  // namespace quorate::group
