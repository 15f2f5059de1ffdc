#include "tests/sim/world/keeper.h"

#include <array>

#include "tests/ask_in_steps.h"
#include "tests/sim/rules/locks_held.h"
#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/rules/written_by_holder.h"
#include "tests/sim/world/budget_users.h"

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {
/// Returns the registry path that process `life` watches. Processes alternate between three paths.
std::string watched_by(Life life) {
    static constexpr std::array paths = {"/a", "/b", LocksHeld::queue};
    return paths[life % paths.size()];
}
}  // namespace

Keeper::Keeper(World& world, Process& process, std::optional<BudgetOptions> budget)
    : world_(world),
      life_(process.life),
      registry_({
          .published = published_,
          .ask =
              [this](std::vector<registry::Part> parts, Completion done) {
                  return ask(io::SendTransaction{0, std::move(parts)}, std::move(done));
              },
          .retry =
              [this](RequestId of, Completion done) {
                  return ask(io::RetryOrdered{0, of}, std::move(done));
              },
          .wake =
              [this] {
                  published_.set_news();
                  if (!begins_views_) follow_later(10us);
              },
          .never = [] { return std::nullopt; },
          .is_defunct = [] { return false; },
          .monotonic = [&clock = process.clock] { return clock.now().monotonic; },
          .elapsed = [&clock = process.clock] { return clock.now().elapsed; },
          .member =
              [this, &process] {
                  const GroupStatus& status = process.mailbox.status();
                  GroupSpec spec = world_.profile().spec;
                  spec.timing = status.timing.value_or(spec.timing);
                  const double drift = world_.profile().member.clock_drift;
                  return group::RegistryBackend::MemberFacts{
                      process.label(),
                      spec,
                      drift,
                      status.incarnation,
                      status.term,
                      status.id,
                      group::budget::read_clock(process.mailbox.known_time(), process.clock.now(),
                                                drift)};
              },
          .ask_in_steps =
              [this](std::vector<registry::Part> parts, const group::Sequel& sequel,
                     const Completion& done) {
                  return tests::ask_in_steps(*backend_, std::move(parts), sequel, done);
              },
      }),
      presence_(registry_.keep({.path = "/here/n" + std::to_string(process.node),
                                .lifetime = registry::Lifetime::ephemeral,
                                .make_parents = true},
                               nullptr)),
      lock_(registry_.handle(), LocksHeld::queue),
      children_(watched_by(process.life), ToldView::Of::children) {
    lock_.on_granted([this](std::uint64_t token) { granted(token); });
    lock_.on_lost([this] { holds_ = false; });
    begin_views();
    presence_->want();
    if (!budget) return;
    budget_options_ = std::move(*budget);
    budget_.emplace(registry_.handle(), BudgetUsers::path, budget_options_);
}

Request Keeper::ask(io::Command command, Completion done) {
    Process* process = ended_ ? nullptr : world_.find(life_);
    if (process == nullptr || process->leaving) return Error{ErrorCode::left, "it is leaving"};
    world_.submit(*process, std::move(command));
    open_[process->last_request] = std::move(done);
    return process->last_request;
}

bool Keeper::answered(const RequestDone& done) {
    const auto open = open_.extract(done.request);
    if (open.empty()) return false;
    look();
    registry_.follow();  // the completion callback must see the request's write
    open.mapped()(done);
    return true;
}

void Keeper::follow_later(Nanos pause) {
    world_.scheduler().after(pause, [this] { follow(); });
}

/// Keeps at most one poll pending. Each dispatch would otherwise start a chain of its own, for as
/// long as any timer is set.
void Keeper::poll_timers() {
    if (!published_.take_look_later() || std::exchange(polls_timers_, true)) return;
    world_.scheduler().after(10ms, [this] {
        polls_timers_ = false;
        follow();
    });
}

/// Copies the member's registry and session into `published_`. Calls set_news() for each change
/// that would wake a real component (group/thread/inproc_mailbox.cpp).
void Keeper::look() {
    const Process* process = world_.find(life_);
    const registry::Tree& tree = process->mailbox.registry();
    const bool other = !(published_.registry().newest() == tree);
    if (other && published_.show_registry(tree)) published_.set_news();
    look_at_session();
}

void Keeper::look_at_session() {
    const Process* process = world_.find(life_);
    const std::uint64_t session = process->mailbox.session();
    const Nanos until = process->mailbox.session_until();
    group::PublishedSession& shown = published_.session();
    if (shown.set_revoked(process->mailbox.revoked_locks())) published_.set_news();
    const Nanos last_until = process->mailbox.session_last_until();
    if (shown.session() == session && shown.until(session) == until &&
        shown.last_until(session) == last_until)
        return;
    const Nanos former = std::min(shown.until(session), shown.last_until(session));
    shown.show(session, until, last_until);
    const bool runs_on = until != base::long_ago && backend_->elapsed() < former;
    if (!runs_on) published_.set_news();
}

bool Keeper::is_reading() const {
    const Process* process = world_.find(life_);
    return process != nullptr && process->reading && !world_.stopped(process->node);
}

void Keeper::turned() {
    // Budget::held() follows the session and its lock node while the component does not dispatch.
    if (budget_ && world_.find(life_) != nullptr) look();
    if (!is_reading()) return;
    look();
    poll_timers();
    if (std::exchange(is_late_, false) || published_.has_news()) return follow();
    children_.expect(published_.registry().newest());
}

void Keeper::follow() {
    // If the component cannot run now, turned() repeats this call once it can.
    is_late_ = !is_reading();
    if (is_late_) return;
    const Process* process = world_.find(life_);
    look();
    expect_one_in_the_queue(*process);
    if (registry_.dispatch() > 0 || !(told_ == backend_->tree())) expect_all_was_told();
    poll_timers();
}

void Keeper::expect_all_was_told() {
    told_ = backend_->tree();
    children_.expect(told_);
    if (watches_all_) all_.expect(told_);
}

/// Starts the watches. They first fire in follow(), after the member's next loop iteration.
void Keeper::begin_views() {
    begins_views_ = true;
    children_.begin(registry_.handle());
    if (watches_all_) all_.begin(registry_.handle());
    begins_views_ = false;
}

void Keeper::contend() {
    begin_views();
    contends_ = !contends_;
    holds_ = false;
    contends_ ? lock_.acquire() : lock_.release();
}

/// Returns true if this component's node is first in the queue and its session lease is valid.
bool Keeper::comes_first() const {
    const registry::Node* first = LocksHeld::find_first(backend_->tree());
    return first != nullptr && first->created_at > backend_->session().revoked() &&
           backend_->elapsed() < backend_->session().until(first->session);
}

void Keeper::granted(std::uint64_t token) {
    const bool so = comes_first() && LocksHeld::find_first(backend_->tree())->created_at == token;
    if (so && !std::exchange(holds_, true)) return;
    broken("a component is told of each turn that it has at a lock, once until it loses it",
           "life " + std::to_string(life_) + " is told token " + std::to_string(token));
}

void Keeper::write() {
    if (world_.find(life_) == nullptr || !lock_.held()) return;
    const std::string token = std::to_string(lock_.token());
    Registry& registry = registry_.handle();
    Transaction parts = Transaction{}.held(lock_);
    registry.find(guarded) ? parts.set(guarded, token) : parts.create(guarded, token);
    registry.commit(std::move(parts),
                    [this](const RequestDone& done) { written(done.request, done); });
}

/// Retries a write whose outcome is unknown, even if the lock has another holder by then.
void Keeper::written(RequestId request, const RequestDone& done) {
    if (!done.error || done.error->code != ErrorCode::unknown_outcome) return;
    world_.scheduler().after(100ms, [this, request] {
        (void)ask(io::RetryOrdered{0, request},
                  [this, request](const RequestDone& again) { written(request, again); });
    });
}

void Keeper::expect_one_in_the_queue(const Process& process) const {
    const registry::Node* queue = process.mailbox.registry().find(LocksHeld::queue);
    if (queue == nullptr || process.mailbox.session() == 0) return;
    std::size_t own = 0;
    for (const registry::ChildEntry& entry : queue->children) {
        own += entry.node->session == process.mailbox.session() ? 1 : 0;
    }
    if (own > 1) {
        broken("a component has one node in a queue",
               process.label() + " has " + std::to_string(own));
    }
}

std::optional<std::string> Keeper::what_is_missing() const {
    if (presence_->find() == nullptr) return "its presence is not there";
    const bool queues =
        LocksHeld::find_own(backend_->tree(), backend_->session().session()) != nullptr;
    if (contends_ && !queues) return "it doesn't queue for the lock";
    if (!contends_ && queues) return "it still queues for the lock";
    if (contends_ && comes_first() && !holds_) return "it isn't told that it holds the lock";
    return std::nullopt;
}

}  // namespace quorate::sim
