// io::Mailbox that hands events to whoever watches, and keeps them for a component that may not
// read.
#pragma once

#include <deque>
#include <functional>

#include "group/machines/replication_feed.h"
#include "group/thread/action_time.h"
#include "group/thread/clients_feed.h"
#include "io/due_actions.h"
#include "io/event_budget.h"
#include "io/mailbox.h"
#include "testing/sim/names.h"

namespace quorate::sim {

class SimMailbox final : public io::Mailbox {
public:
    /// Sees each event as it is posted; `taken` is false for one that found the mailbox full.
    using Watch = std::function<void(const Event& event, bool taken)>;

    SimMailbox(std::size_t bound, Watch watch) : budget_({bound}), watch_(std::move(watch)) {}

    bool accept(Event& event) override {
        ++outputs_;
        const bool taken = budget_.try_add(event);
        watch_(event, taken);
        if (taken) waiting_.push_back(std::move(event));
        return taken;
    }
    bool accept_run(io::MessageRun& run) override {
        if (!budget_.try_add_run(run)) return false;
        for (; run.events() > 0; run.pop_front()) {
            ++outputs_;
            waiting_.push_back(run.starts_with_outcome() ? Event(run.outcome()) : run.message());
            watch_(waiting_.back(), true);
        }
        return true;
    }
    bool has_room_for(const Event& event) const override { return budget_.has_room_for(event); }
    io::DueActions* due_actions() override { return &due_actions_; }
    /// Removes the oldest event, which must exist, and returns it as the component dispatches it at
    /// `now` (Moment::elapsed).
    Event take(Nanos now) {
        budget_.remove(waiting_.front());
        Event event = std::move(waiting_.front());
        waiting_.pop_front();
        if (const auto* due = std::get_if<ActionDue>(&event)) {
            if (auto missed = due_actions_.dispatch(*due, now)) return std::move(*missed);
        }
        return event;
    }
    Nanos component_silent_since() const override { return silent_since_; }
    void set_silent_since(Nanos since) { silent_since_ = since; }
    bool take_sign_of_life() override { return silent_since_ == base::never; }
    std::optional<bool> ignores_votes() const override { return ignores_votes_; }
    void ignore_votes() { ignores_votes_ = true; }
    io::LeaseSignals& lease_signals() override { return replication_.lease_signals(); }
    void publish(const GroupStatus& status) override {
        ++outputs_;
        status_ = status;
    }
    void publish_lease(Nanos lease_until) override {
        ++outputs_;
        lease_until_ = lease_until;
    }
    void publish_commit(std::uint64_t commit_index) override {
        ++outputs_;
        commit_index_ = commit_index;
    }
    void publish_lateness(const Lateness&) override {}
    void publish_registry(const registry::Tree& tree) override {
        ++outputs_;
        registry_ = tree;
    }
    void tell_clients(io::ClientNews news, const registry::Tree& tree) override {
        ++outputs_;
        clients_.publish(std::move(news), tree,
                         [this](io::ClientNews&& sent) { clients_.add(std::move(sent)); });
    }
    void publish_session(std::uint64_t session, Nanos until, Nanos last_until) override {
        ++outputs_;
        session_ = session;
        session_until_ = until;
        session_last_until_ = last_until;
    }
    void publish_revoked_locks(std::uint64_t up_to) override {
        ++outputs_;
        revoked_locks_ = up_to;
    }
    void publish_majority_time(const base::MajorityTime& time) override {
        ++outputs_;
        group_time_.majority_time.store(time);
    }
    void publish_group_time(const base::GroupTime& time) override {
        ++outputs_;
        known_time_ = time;
        group_time_.set(time);
    }
    void publish_machines(const io::MachineView& view) override {
        ++outputs_;
        replication_.publish_view(view);
    }
    std::span<const io::LocalReplica> replicas() override { return replication_.replicas(); }
    std::span<const std::shared_ptr<io::MirrorChannel>> mirrors() override {
        return replication_.mirrors();
    }

    /// Returns the number of events and publications so far.
    std::uint64_t outputs() const { return outputs_; }
    group::ReplicationFeed& replication() { return replication_; }
    const std::deque<Event>& waiting() const { return waiting_; }
    group::ClientsFeed& clients() { return clients_; }
    const GroupStatus& status() const { return status_; }
    /// Moment::elapsed; what am_leader() reads.
    Nanos lease_until() const { return lease_until_; }
    bool blocks_lease() const { return replication_.blocks_lease(); }
    std::uint64_t commit_index() const { return commit_index_; }
    const registry::Tree& registry() const { return registry_; }
    /// With which this member's locks go; 0: none.
    std::uint64_t session() const { return session_; }
    /// Moment::elapsed until which it is confirmed.
    Nanos session_until() const { return session_until_; }
    Nanos session_last_until() const { return session_last_until_; }
    std::uint64_t revoked_locks() const { return revoked_locks_; }
    const group::SharedGroupTime& group_time() const { return group_time_; }
    /// What was published of it last.
    const base::GroupTime& known_time() const { return known_time_; }

private:
    io::EventBudget budget_;
    io::DueActions due_actions_;
    Watch watch_;
    std::uint64_t outputs_ = 0;
    std::deque<Event> waiting_;
    GroupStatus status_;
    Nanos silent_since_ = base::never;
    bool ignores_votes_ = false;
    Nanos lease_until_ = base::long_ago;
    std::uint64_t commit_index_ = 0;
    registry::Tree registry_;
    group::ClientsFeed clients_;
    group::ReplicationFeed replication_;
    std::uint64_t session_ = 0;
    std::uint64_t revoked_locks_ = 0;
    Nanos session_until_ = base::long_ago;
    Nanos session_last_until_ = base::long_ago;
    base::GroupTime known_time_;
    group::SharedGroupTime group_time_;
};

}  // namespace quorate::sim
