// Makes a component that calls Group::set_ready() a program of a standby group: publishes its
// state, follows the operator's orders, and records its activations. The rules are those of
// src/standby, which `quorate run` uses too. They run on the worker, so that no lease begins before
// the latest order is known.
//
// The loop creates a Program at the first set_ready(), or at its start if RetainedSettings has a
// readiness.
#pragma once

#include <memory>

#include "group/lease/leadership.h"
#include "group/log/proposer.h"
#include "group/membership/properties.h"
#include "group/messages/messages.h"
#include "group/status/status_publisher.h"

namespace quorate::group {

class Program {
public:
    Program(Context& context, const GroupState& group, Leadership& leadership,
            Properties& properties, Proposer& proposer, Messages& messages,
            StatusPublisher& publisher);
    ~Program();

    /// Publishes the state `starting`. Returns false if the member has no room for that property.
    [[nodiscard]] static bool reserve_property(Properties& properties);

    /// Applies RetainedSettings::readiness. Call it whenever that has changed.
    void on_readiness();
    /// Handles a published message, whose data begins with its topic and a zero byte.
    void on_news(std::string_view data);
    void on_leader_elected(FencingToken token, ElectionTrigger trigger);
    /// Announces the end of the activation, if there is one. Call it before the member resigns or
    /// begins to leave. `detail` appears in the history.
    void on_planned_stop(const char* detail);
    /// Call it in every loop iteration, after applying entries and before publishing the lease.
    void on_turn();
    Nanos next_deadline() const;

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::group
