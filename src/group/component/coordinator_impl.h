// Declares the implementation of Coordinator, which owns a component's groups and their ZooKeeper
// servers.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/hidden.h"
#include "group/component/group_impl.h"
#include "group/component/server_interface.h"
#include "group/thread/wake_up.h"
#include "io/fork_watch.h"
#include "quorate/coordinator.h"

namespace quorate {

class QUORATE_HIDDEN Coordinator::Impl {
public:
    Impl(CoordinatorOptions options, std::shared_ptr<group::Platform> platform);
    ~Impl();

    JoinResult join(const std::string& type, const std::string& instance, const GroupSpec& spec,
                    const MemberOptions& member);
    JoinResult prepare(const std::string& type, const std::string& instance);
    Group* find(const std::string& name) const;
    std::size_t dispatch(Duration timeout, std::size_t max_events);
    const CoordinatorOptions& options() const { return options_; }
    /// Returns CoordinatorOptions::component, or the default name of a member with these options.
    std::string name_for(const MemberOptions& member) const;
    group::Platform& platform() const { return *platform_; }
    int descriptor() const { return watch_.get(); }
    bool in_child() const { return watches_fork_ && fork_->in_child(); }

    // ---- for a simulated host ----
    const group::AppendOnlyList<std::unique_ptr<Group>>& groups() const { return groups_; }
    /// Returns whether dispatch(), await() or next_event() is on the stack.
    bool is_in_call() const;
    /// Returns whether dispatch() may have something to do.
    bool needs_dispatch() const;
    /// Calls Group::Impl::crash() on every group.
    void crash(const std::shared_ptr<const Error>& error);
    /// Calls Group::Impl::free_state() on every group. is_in_call() must be false.
    void free_state();

    bool serves(const Group& group) const { return served_.contains(&group); }
    /// Adds a server for `group`. Returns false if the kernel refuses to watch another descriptor.
    bool add(const Group& group, std::unique_ptr<group::ServerInterface> served);

private:
    JoinResult find_or_make(const std::string& name);
    std::size_t dispatch_all(std::size_t max_events);
    bool pulled_events_wait() const;

    /// Detects fork(). It is set when the first group is joined; until then a forked child can
    /// safely use this Coordinator.
    std::optional<io::ForkWatch> fork_;
    std::atomic<bool> watches_fork_{false};  ///< true once fork_ is set
    CoordinatorOptions options_;
    const std::shared_ptr<group::Platform> platform_;  ///< outlives the groups
    group::WakeSet watch_{platform_->descriptors()};   ///< outlives the groups
    group::AppendOnlyList<std::unique_ptr<Group>> groups_;
    io::Mutex add_mutex_;   ///< serializes additions to groups_
    io::Mutex join_mutex_;  ///< serializes joins, which share the platform's ports and beacons
    /// The index in groups_ at which the next dispatch() with `max_events` starts. It rotates, so
    /// that a busy group cannot starve the others.
    std::size_t first_group_ = 0;
    std::map<const Group*, std::unique_ptr<group::ServerInterface>> served_;
    std::atomic<bool> dispatching_{false};
};

/// Lets the test kit create a Coordinator on a simulated host.
struct QUORATE_HIDDEN CoordinatorInternals {
    using Impl = Coordinator::Impl;
    static std::unique_ptr<Coordinator> make(CoordinatorOptions options,
                                             std::shared_ptr<group::Platform> platform) {
        return std::unique_ptr<Coordinator>(
            new Coordinator({}, std::make_unique<Impl>(std::move(options), std::move(platform))));
    }
    static Impl& of(const Coordinator& coordinator) { return *coordinator.impl_; }
    static HostClock simulated_clock(Duration (*read)(std::uint64_t), std::uint64_t host) {
        HostClock clock;
        clock.simulated_ = read;
        clock.host_ = host;
        return clock;
    }
};

}  // namespace quorate
