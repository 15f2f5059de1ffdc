// Makes a component that calls Group::set_ready() a program of a standby group: publishes its
// state, follows the operator's orders, and records its activations. The rules are those of
// src/standby, which `quorate run` uses too. They run on the worker, so that no lease begins before
// the latest order is known.
//
// LeaseSubsystem creates a Program at the first set_ready(), or at its start if RetainedSettings
// has a readiness.
#pragma once

#include <algorithm>

#include "group/lease/leadership.h"
#include "group/log/proposer.h"
#include "group/membership/properties.h"
#include "group/messages/messages.h"
#include "standby/program_publisher.h"
#include "standby/succession.h"

namespace quorate::group {

class StatusPublisher;

/// Invariant: the component is given a lease only while `activation_` is set, and Raft transfers
/// leadership only while it is empty. So every ending is announced before the successor is elected.
class Program final : public standby::Host, Services {
public:
    Program(const Services& services, Leadership& leadership, Properties& properties,
            Proposer& proposer, Messages& messages, StatusPublisher& publisher);

    /// Publishes the state `starting`. Returns false if the member has no room for that property.
    [[nodiscard]] static bool reserve_property(Properties& properties);

    /// Applies RetainedSettings::readiness. Call it whenever that has changed.
    void on_readiness();
    /// Handles a published message, whose data begins with its topic and a zero byte.
    void on_news(std::string_view data);
    void on_leader_elected(ElectionTrigger trigger) { shared_.on_leader_elected(token(), trigger); }
    /// Announces the end of the activation, if there is one. Call it before the member resigns or
    /// begins to leave. `detail` appears in the history.
    void on_planned_stop(const char* detail);
    /// Call it in every loop iteration, after applying entries and before publishing the lease.
    void on_turn();

private:
    std::optional<StoredNode> find(const char* path) override;
    void store(const char* path, std::string data, std::optional<std::uint32_t> version) override;
    void publish(std::string_view topic, std::string data) override;
    bool set_property(const char* name, std::string value) override {
        request_turn();
        return properties_.assign({name, std::move(value)});
    }
    void warn(const std::string& text) override { context_.log_warning(text); }
    std::int64_t wall_clock_ms() override { return context_.realtime_ms(); }

    /// Call it after leaving work for Raft, which runs earlier in a loop iteration.
    void request_turn() { context_.timers.arm(Timer::program, context_.now()); }
    FencingToken token() const { return {group_.epoch(), group_.term()}; }
    bool is_ready() const { return context_.options.retained->readiness->ready; }
    std::string_view reason_not_ready() const;
    void refresh_status();
    void apply_rules();
    bool may_begin() const;
    void begin();
    std::optional<standby::Ending> reason_to_end();
    void end(const standby::Ending& ending);
    std::pair<standby::ProgramState, std::string_view> state() const;
    void report_state();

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
};

}  // namespace quorate::group
