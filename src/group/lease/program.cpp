#include "group/lease/program.h"

#include <algorithm>

#include "group/status/status_subsystem.h"
#include "standby/phase.h"

namespace quorate::group {

Program::Program(const Services& services, Leadership& leadership, Properties& properties,
                 Proposer& proposer, Messages& messages, StatusPublisher& publisher)
    : Services(services),
      leadership_(leadership),
      properties_(properties),
      proposer_(proposer),
      messages_(messages),
      publisher_(publisher) {
    shared_.set_name(context_.options.name);
    if (group_.leader()) on_leader_elected(ElectionTrigger::unknown);
    // After a rejoin, the property still has the state of the previous member.
    (void)reserve_property(properties);
}

std::optional<standby::Host::StoredNode> Program::find(const char* path) {
    const registry::Node* node = publisher_.current_registry().find(path);
    if (node == nullptr) return std::nullopt;
    return StoredNode{registry::view(node->data), node->version, node->created_at, node->changed_at,
                      node->changed_ms};
}

void Program::store(const char* path, std::string data, std::optional<std::uint32_t> version) {
    if (proposer_.check_can_commit()) return;
    // Mark the change like an Inspector's, so that it takes none of the component's request
    // numbers. A duplicate fails its compare-and-set.
    consensus::ChangeRegistry change{.from = context_.self, .visit = context_.random.next() | 1};
    if (version) {
        change.parts.emplace_back(registry::Set{path, Payload(std::move(data)), *version});
    } else {
        change.parts.emplace_back(
            registry::Create{.path = path, .data = Payload(std::move(data)), .make_parents = true});
    }
    (void)proposer_.propose(std::move(change));
    request_turn();
}

void Program::publish(std::string_view topic, std::string data) {
    if (!context_.life.is_joined()) return;
    messages_.send({}, wire::AppMessage::Address::news, 0,
                   Payload(std::string(topic) + '\0' + std::move(data)));
    messages_.flush();
}

std::string_view Program::reason_not_ready() const {
    const std::string& reason = context_.options.retained->readiness->reason;
    return reason.empty() ? "the component is not ready" : std::string_view(reason);
}

void Program::on_readiness() {
    if (is_ready()) return;
    if (activation_) end({standby::Cause::unhealthy, std::string(reason_not_ready())});
    apply_rules();
    leadership_.withdraw();
    leadership_.release();
}

void Program::on_planned_stop(const char* detail) {
    if (activation_) end(hand_over_.value_or(standby::Ending{standby::Cause::planned, detail}));
}

void Program::on_turn() {
    context_.timers.set(Timer::program, base::never);
    refresh_status();
    shared_.update(context_.time.elapsed, status_);
    if (activation_) {
        if (const std::optional<standby::Ending> ending = reason_to_end()) end(*ending);
    }
    // At the first set_ready(), the component may hold a lease that has no activation yet.
    const bool has_lease = leadership_.is_held();
    apply_rules();
    if (may_begin() && (has_lease || !shared_.awaits_orders())) begin();
    // A leaving member publishes nothing, because the entry would delay its leadership transfer.
    if (context_.life.is_leaving()) {
        published_ = {};
    } else {
        report_state();
    }
    context_.timers.arm(Timer::program, published_.next_update_at());
}

void Program::refresh_status() {
    // The status counts as new at least once per heartbeat.
    if (context_.status_is_new() || status_.leader != group_.leader() ||
        FencingToken{status_.epoch, status_.term} != token())
        publisher_.write(status_);
    status_.lease = leadership_.is_offered();
    status_.successor = group_.leads() ? group_.raft->preferred(context_.time) : MemberId{};
}

void Program::apply_rules() {
    // The default of 0 thus equals that of `quorate run`, which is also its priority after a
    // failure.
    const auto priority =
        static_cast<std::uint8_t>(std::min(context_.options.member.priority + 1, 255));
    leadership_.follow_program({.declines = !is_ready() || shared_.is_in_maintenance(),
                                .is_active = activation_.has_value(),
                                .names_successor = hand_over_.has_value(),
                                .priority = succession_.priority(priority)});
}

bool Program::may_begin() const {
    return !activation_ && !context_.life.is_leaving() && leadership_.is_offered() &&
           !group_.raft->handing_on() && !group_.raft->preferred(context_.time);
}

void Program::begin() {
    activation_ = token();
    succession_.activation_began();
    shared_.record_activation(context_.time.elapsed, *activation_);
    apply_rules();
}

std::optional<standby::Ending> Program::reason_to_end() {
    if (shared_.is_in_maintenance())
        return standby::Ending{standby::Cause::planned, "maintenance",
                               shared_.control().key_behind(shared_.name())};
    if (leadership_.is_hung())
        return standby::Ending{standby::Cause::hang, context_.options.member.component_timeout
                                                         ? "component_timeout expired"
                                                         : "the component is unresponsive"};
    if (!status_.lease && !leadership_.data().is_ready())
        return standby::Ending{standby::Cause::unhealthy, "a replica or mirror is not ready"};
    if (group_.leads() && group_.raft->handing_on())
        return standby::Ending{standby::Cause::planned, "leadership was transferred"};
    if (!status_.lease || token() != activation_)
        return standby::Ending{standby::Cause::partition, "the member lost its lease"};
    hand_over_ = succession_.reason_to_hand_over(context_.now(), status_);
    // A silent component may never resign, so an operator's switch-over does not wait for it.
    if (status_.silent_holder && hand_over_ && hand_over_->cause == standby::Cause::planned)
        return hand_over_;
    return context_.options.member.waits_for_resign ? std::nullopt : hand_over_;
}

void Program::end(const standby::Ending& ending) {
    leadership_.withdraw();
    shared_.announce(*activation_, ending);
    activation_.reset();
    hand_over_.reset();
    apply_rules();
    request_turn();
}

/// Returns the program's state and its reason.
std::pair<standby::ProgramState, std::string_view> Program::state() const {
    if (activation_) return {standby::ProgramState::active, {}};
    if (leadership_.is_kept()) return {standby::ProgramState::active, "the program is stopping"};
    if (shared_.is_in_maintenance()) return {standby::ProgramState::maintenance, {}};
    if (!is_ready()) return {standby::ProgramState::failed, reason_not_ready()};
    if (leadership_.is_hung())
        return {standby::ProgramState::failed, "the component is unresponsive"};
    const standby::Phase phase = standby::standby_phase(
        status_, context_.options.spec, context_.now() - started_at_, shared_.awaits_orders());
    if (phase != standby::Phase::idle)
        return {standby::ProgramState::starting, reason_to_wait(phase)};
    if (!leadership_.data().is_ready())
        return {standby::ProgramState::starting, "a replica or mirror is not ready"};
    if (leadership_.declines())
        return {standby::ProgramState::starting, "the component has resigned"};
    return {standby::ProgramState::ready, {}};
}

void Program::report_state() {
    const auto [current, reason] = state();
    program_.state = current;
    program_.reason = reason;
    program_.has_temporary_name =
        context_.options.has_default_name && standby::has_process_id(shared_.name());
    program_.storage = shared_.storage();
    program_.priority = succession_.usual_priority();
    published_.update(context_.now(), program_, status_, *this);
    context_.measurements.values().program_state = to_string(current);
}

bool Program::reserve_property(Properties& properties) {
    return properties.assign({standby::program_property, encode(standby::ProgramStatus{})});
}

void Program::on_news(std::string_view data) {
    const std::size_t end = data.find('\0');
    if (end != data.npos && data.substr(0, end) == standby::ending_topic)
        shared_.on_ending(data.substr(end + 1));
}

}  // namespace quorate::group
