#include "group/loop/program.h"

#include <algorithm>

#include "standby/phase.h"
#include "standby/program_publisher.h"
#include "standby/succession.h"

namespace quorate::group {

/// Invariant: the component is given a lease only while `activation_` is set, and Raft transfers
/// leadership only while it is empty. So every ending is announced before the successor is elected.
class Program::Impl final : public standby::Host {
public:
    Impl(Context& context, const GroupState& group, Leadership& leadership, Properties& properties,
         Proposer& proposer, Messages& messages, StatusPublisher& publisher)
        : context_(context),
          group_(group),
          leadership_(leadership),
          properties_(properties),
          proposer_(proposer),
          messages_(messages),
          publisher_(publisher) {
        shared_.set_name(context.options.name);
        if (group.leader()) shared_.on_leader_elected(token(), ElectionTrigger::unknown);
        // After a rejoin, the property still has the state of the previous member.
        (void)reserve_property(properties);
    }

    standby::SharedState& shared() { return shared_; }
    void on_readiness();
    void on_planned_stop(const char* detail);
    void on_turn();
    Nanos next_deadline() const {
        return needs_turn_ ? context_.now() : std::min(published_.next_update_at(), base::never);
    }

private:
    std::optional<StoredNode> find(const char* path) override;
    void store(const char* path, std::string data, std::optional<std::uint32_t> version) override;
    void publish(std::string_view topic, std::string data) override;
    bool set_property(const char* name, std::string value) override {
        needs_turn_ = true;
        return properties_.assign({name, std::move(value)});
    }
    void warn(const std::string& text) override { context_.log_warning(text); }
    std::int64_t wall_clock_ms() override { return context_.realtime_ms(); }

    FencingToken token() const { return {group_.epoch(), group_.term()}; }
    bool is_ready() const { return context_.options.retained->readiness->ready; }
    std::string_view reason_not_ready() const;
    bool is_offered_lease() const { return context_.time.elapsed < leadership_.offered_until(); }
    void refresh_status();
    void apply_rules();
    bool may_begin() const;
    void begin();
    std::optional<standby::Ending> reason_to_end();
    void end(const standby::Ending& ending);
    std::pair<standby::ProgramState, std::string_view> state() const;
    void report_state();

    Context& context_;
    const GroupState& group_;
    Leadership& leadership_;
    Properties& properties_;
    Proposer& proposer_;
    Messages& messages_;
    StatusPublisher& publisher_;
    const Nanos started_at_ = context_.now();
    standby::SharedState shared_{*this, context_.options.spec, context_.options.orders_file.get()};
    standby::Succession succession_{shared_};
    standby::ProgramPublisher published_;
    // These two are members so that a loop iteration reuses their memory.
    GroupStatus status_;
    standby::ProgramStatus program_;
    std::optional<FencingToken> activation_;  ///< The token under which the component may act.
    /// With MemberOptions::waits_for_resign: the hand-over that waits for Group::resign().
    std::optional<standby::Ending> hand_over_;
    /// True if on_turn() has left work for Raft, which runs earlier in a loop iteration.
    bool needs_turn_ = false;
};

std::optional<standby::Host::StoredNode> Program::Impl::find(const char* path) {
    const registry::Node* node = publisher_.current_registry().find(path);
    if (node == nullptr) return std::nullopt;
    return StoredNode{registry::view(node->data), node->version, node->created_at, node->changed_at,
                      node->changed_ms};
}

void Program::Impl::store(const char* path, std::string data,
                          std::optional<std::uint32_t> version) {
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
    needs_turn_ = true;
}

void Program::Impl::publish(std::string_view topic, std::string data) {
    if (!context_.life.is_joined()) return;
    messages_.send({}, wire::AppMessage::Address::news, 0,
                   Payload(std::string(topic) + '\0' + std::move(data)));
    messages_.flush();
}

std::string_view Program::Impl::reason_not_ready() const {
    const std::string& reason = context_.options.retained->readiness->reason;
    return reason.empty() ? "the component is not ready" : std::string_view(reason);
}

void Program::Impl::on_readiness() {
    if (is_ready()) return;
    if (activation_) end({standby::Cause::unhealthy, std::string(reason_not_ready())});
    apply_rules();
    publisher_.withdraw_lease();
    leadership_.release();
}

void Program::Impl::on_planned_stop(const char* detail) {
    if (activation_) end(hand_over_.value_or(standby::Ending{standby::Cause::planned, detail}));
}

void Program::Impl::on_turn() {
    needs_turn_ = false;
    refresh_status();
    shared_.update(context_.now(), status_);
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
}

void Program::Impl::refresh_status() {
    // The status counts as new at least once per heartbeat.
    if (context_.status_is_new() || status_.leader != group_.leader() ||
        FencingToken{status_.epoch, status_.term} != token())
        publisher_.write(status_);
    status_.lease = is_offered_lease();
    status_.successor = group_.leads() ? group_.raft->preferred(context_.time) : MemberId{};
}

void Program::Impl::apply_rules() {
    // The default of 0 thus equals that of `quorate run`, which is also its priority after a
    // failure.
    const auto priority =
        static_cast<std::uint8_t>(std::min(context_.options.member.priority + 1, 255));
    leadership_.follow_program({.declines = !is_ready() || shared_.is_in_maintenance(),
                                .is_active = activation_.has_value(),
                                .names_successor = hand_over_.has_value(),
                                .priority = succession_.priority(priority)});
}

bool Program::Impl::may_begin() const {
    return !activation_ && !context_.life.is_leaving() && is_offered_lease() &&
           !group_.raft->handing_on() && !group_.raft->preferred(context_.time);
}

void Program::Impl::begin() {
    activation_ = token();
    succession_.activation_began();
    shared_.record_activation(context_.now(), *activation_);
    apply_rules();
}

std::optional<standby::Ending> Program::Impl::reason_to_end() {
    if (shared_.is_in_maintenance())
        return standby::Ending{standby::Cause::planned, "maintenance",
                               shared_.control().key_behind(shared_.name())};
    if (leadership_.is_hung())
        return standby::Ending{standby::Cause::hang, context_.options.member.component_timeout
                                                         ? "component_timeout expired"
                                                         : "the component is unresponsive"};
    if (!leadership_.data().is_ready())
        return standby::Ending{standby::Cause::unhealthy, "a replica or mirror is not ready"};
    if (group_.leads() && group_.raft->handing_on())
        return standby::Ending{standby::Cause::planned, "leadership was transferred"};
    if (!status_.lease || token() != activation_)
        return standby::Ending{standby::Cause::partition, "the member lost its lease"};
    hand_over_ = succession_.reason_to_hand_over(context_.now(), status_);
    return context_.options.member.waits_for_resign ? std::nullopt : hand_over_;
}

void Program::Impl::end(const standby::Ending& ending) {
    publisher_.withdraw_lease();
    shared_.announce(*activation_, ending);
    activation_.reset();
    hand_over_.reset();
    apply_rules();
    needs_turn_ = true;
}

/// Returns the program's state and its reason.
std::pair<standby::ProgramState, std::string_view> Program::Impl::state() const {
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

void Program::Impl::report_state() {
    const auto [current, reason] = state();
    program_.state = current;
    program_.reason = reason;
    program_.has_temporary_name =
        context_.options.has_default_name && standby::has_process_id(shared_.name());
    program_.storage = shared_.storage();
    published_.update(context_.now(), program_, status_, *this);
    context_.measurements.values().program_state = to_string(current);
}

bool Program::reserve_property(Properties& properties) {
    return properties.assign({standby::program_property, encode(standby::ProgramStatus{})});
}

Program::Program(Context& context, const GroupState& group, Leadership& leadership,
                 Properties& properties, Proposer& proposer, Messages& messages,
                 StatusPublisher& publisher)
    : impl_(std::make_unique<Impl>(context, group, leadership, properties, proposer, messages,
                                   publisher)) {}

Program::~Program() = default;

void Program::on_readiness() {
    impl_->on_readiness();
}

void Program::on_news(std::string_view data) {
    const std::size_t end = data.find('\0');
    if (end != data.npos && data.substr(0, end) == standby::ending_topic)
        impl_->shared().on_ending(data.substr(end + 1));
}

void Program::on_leader_elected(FencingToken token, ElectionTrigger trigger) {
    impl_->shared().on_leader_elected(token, trigger);
}

void Program::on_planned_stop(const char* detail) {
    impl_->on_planned_stop(detail);
}

void Program::on_turn() {
    impl_->on_turn();
}

Nanos Program::next_deadline() const {
    return impl_->next_deadline();
}

}  // namespace quorate::group
