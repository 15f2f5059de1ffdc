#include "apps/run/fence.h"

#include <algorithm>
#include <system_error>

#include "apps/run/children.h"

namespace quorate::apps {

namespace {

constexpr int fence_ranks = 6;
/// The minimum time from a failed fence command to the next attempt
constexpr Duration between_fence_attempts = std::chrono::seconds(1);
/// GroupStatus::silent_peer changes without an event, so it is polled at least this often.
constexpr Duration longest_fence_poll = std::chrono::milliseconds(40);

}  // namespace

Fence::Fence(const ProgramPlan& plan, MemberOutput& output) : output_(output) {
    plan_.fence = plan.fence;
    plan_.fence_delay = plan.fence_delay;
    plan_.hook_timeout = plan.hook_timeout;
    plan_.inheritance = plan.inheritance;
    plan_.group = plan.group;
}

void Fence::stop() {
    plan_.fence.clear();
    monitor_ = GuardChannel();
    next_update_at_ = Duration::max();
}

void Fence::update(Group& group) {
    if (plan_.fence.empty()) return;
    // Read the result before the status, so that the status covers the command's whole run.
    const auto result = monitor_.is_open() ? monitor_.receive<GuardReport>() : std::nullopt;
    const GroupStatus status = group.status();
    const Duration now = boot_time();
    const Timing timing = status.timing.value_or(Timing{});
    notice_pause(now, timing);
    follow_silence(now, status);
    if (step_ == Step::running && (result || !monitor_.is_open())) {
        if (result && result->kind == GuardReport::Kind::fenced) {
            on_success(now, group);
        } else {
            retry_after(now,
                        result ? result->message.data() : "the process that ran --fence has died");
        }
    }
    if (step_ == Step::waiting && due_ && now >= *due_) start_command(now, status);
    next_update_at_ = now + std::min(timing.heartbeat / 5, longest_fence_poll);
    if (step_ == Step::waiting && due_) next_update_at_ = std::min(next_update_at_, *due_);
}

void Fence::notice_pause(Duration now, const Timing& timing) {
    const Duration pause = now - std::exchange(updated_at_, now).value_or(now);
    // A frame from the peer clears `silent_peer` for election_max, which a longer pause can hide.
    if (pause >= timing.election_max) stayed_silent_ = false;
    if (pause < timing.heartbeat + plan_.fence_delay / 2) return;
    // The peer has kept counting, so its turn may be now. The group reports a continued silence
    // election_max after the pause.
    paused_rank_until_ = now + 2 * timing.election_max;
    due_.reset();
}

void Fence::follow_silence(Duration now, const GroupStatus& status) {
    if (status.leader) known_ = {status.incarnation, status.term, status.leader};
    if (status.silent_peer.empty()) {
        due_.reset();
        stayed_silent_ = false;
    } else if (!due_) {
        due_ = now + rank(now, status) * plan_.fence_delay;
    }
}

/// Both members cannot have rank 0, or both rank 1: the leader of the later term needed the other's
/// vote, so the other has left the earlier term.
int Fence::rank(Duration now, const GroupStatus& status) const {
    const bool is_second = std::ranges::any_of(status.members, [&](const MemberInfo& member) {
        return member.voter && member.id < status.id;
    });
    if (now < paused_rank_until_) return is_second ? 5 : 4;
    if (known_.incarnation != status.incarnation || known_.term != status.term)
        return is_second ? 3 : 2;
    return known_.leader == status.id ? 0 : 1;
}

void Fence::start_command(Duration now, const GroupStatus& status) {
    plan_.member = status.id.hex();
    plan_.endpoint = status.endpoint;
    plan_.silent_peer = status.silent_peer;
    print("started");
    try {
        monitor_ = start_child(Child::monitor, plan_, output_.style() == Style::json).line;
    } catch (const std::system_error& refused) {
        return retry_after(now, refused.what());
    }
    step_ = Step::running;
    started_at_ = now;
    stayed_silent_ = true;
}

void Fence::on_success(Duration now, Group& group) {
    if (!stayed_silent_) {
        step_ = Step::waiting;
        return print("outdated");
    }
    print("succeeded");
    // A pause of up to half a delay keeps the rank, and shortens the lead over the other member.
    if (now - started_at_ > plan_.fence_delay / 2) {
        output_.complain("the --fence command took " +
                         std::to_string((now - started_at_).count() / 1'000'000) +
                         " ms, so a cut cable could switch both machines off: increase "
                         "--fence-delay to twice that time or more; it is " +
                         std::to_string(plan_.fence_delay.count() / 1'000'000) + " ms");
    }
    step_ = Step::continuing;
    const Request request = group.continue_alone([this](const RequestDone& done) {
        if (done.error) return retry_after(boot_time(), done.error->message);
        step_ = Step::waiting;
        due_.reset();
    });
    if (!request) retry_after(now, request.error().message);
}

/// Reports a failed attempt, and schedules the next one. A round has one delay for each rank,
/// so that the two members' turns never coincide.
void Fence::retry_after(Duration now, const std::string& problem) {
    print("failed");
    output_.complain("cannot continue without " + plan_.silent_peer + ": " + problem);
    step_ = Step::waiting;
    const Duration earliest = now + between_fence_attempts;
    if (!due_ || *due_ >= earliest) return;
    const Duration round = fence_ranks * plan_.fence_delay;
    *due_ += ((earliest - *due_) / round + 1) * round;
}

void Fence::print(const char* state) {
    output_.write(plan_.group, {{"event", "fence"}, {"state", state}, {"peer", plan_.silent_peer}});
}

}  // namespace quorate::apps
