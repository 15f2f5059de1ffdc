// The part of GroupLoop that passes each input to the subsystems that declare a handle() for it. An
// input without a handler does not compile.
#include "group/loop/loop_impl.h"

#include "base/variants.h"

namespace quorate::group {

namespace {

template <class Front, class... Input>
concept Handles = requires(Front& front, Input&... input) {
    front.handle(input...);
};

template <class Front, class... Input>
void offer_to(Front& front, Input&... input) {
    if constexpr (Handles<Front, Input...>) {
        front.wake();
        front.handle(input...);
    }
}

}  // namespace

/// Passes an input to each subsystem that handles it. Returns std::true_type if there is one.
/// Membership posts MemberJoined before messages delivers that member's waiting messages, and the
/// log may move from an effect, so it comes after the others that read one.
template <class... Input>
auto GroupLoop::Impl::offer(Input&... input) {
    const auto offer_in_order = [&](auto&... fronts) {
        (offer_to(fronts, input...), ...);
        return std::bool_constant<(Handles<std::remove_reference_t<decltype(fronts)>, Input...> ||
                                   ...)>();
    };
    return offer_in_order(membership_, messages_, voting_, machines_, sessions_, lease_, status_,
                          log_);
}

void GroupLoop::Impl::route(io::Command& command, const Intake& intake) {
    std::visit(
        [&](auto& request) {
            const auto alone = offer(request);
            const auto with_intake = offer(request, intake);
            static_assert(alone || with_intake, "no subsystem handles this request");
        },
        command);
}

void GroupLoop::Impl::route(io::ClientRequests& requests) {
    offer(requests);
}

void GroupLoop::Impl::route(consensus::Effect& effect) {
    std::visit(
        [this](auto& each) {
            const auto is_handled = offer(each);
            static_assert(is_handled, "no subsystem handles this effect");
        },
        effect);
}

void GroupLoop::Impl::route(const io::TransportEvent& event) {
    std::visit(
        [this]<class Kind>(const Kind& each) {
            if constexpr (std::is_same_v<Kind, io::FrameArrived>) {
                route(each);
            } else {
                const auto is_handled = offer(each);
                static_assert(is_handled, "no subsystem handles this event");
            }
        },
        event);
}

void GroupLoop::Impl::route(const io::FrameArrived& arrived) {
    const std::optional<wire::Frame> frame = membership_.screen(arrived);
    if (!frame) return;
    const wire::Header& from = frame->header;
    std::visit(
        [&]<class Body>(const Body& body) {
            if constexpr (std::is_same_v<Body, wire::RaftFrame>) {
                receive_raft(from, body);
            } else if constexpr (std::is_same_v<Body, wire::Inspect>) {
                offer(from, body, arrived);
            } else if constexpr (!std::is_same_v<Body, wire::Beacon> &&
                                 !std::is_same_v<Body,
                                                 wire::OtherDeployment>) {  // screen() took those
                const auto is_handled = offer(from, body);
                static_assert(is_handled, "no subsystem handles this frame");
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
