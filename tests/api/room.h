// A fixture that runs the group "room.A" on a simulated cluster. Its interface matches that of
// tests/integration/ensemble/members.h, so that recipes_test.cpp compiles with either fixture.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "quorate/testing.h"

namespace quorate::testing {

using namespace std::chrono_literals;

/// Changes the options of each member before it starts.
using Adjust = std::function<void(CoordinatorOptions&)>;

/// A component that joins room.A and records its events.
struct Member {
    Member(Coordinator& host, const GroupSpec& spec)
        : coordinator(host), group(host.join_group("room", "A", spec)) {
        group.on_message([this](const Message& e) { messages.push_back(e); });
        group.on_vote_result([this](const VoteResult& e) { results.push_back(e); });
        group.on_left([this](const Left&) { left = true; });
    }
    Member(const Member&) = delete;
    Member& operator=(const Member&) = delete;

    Coordinator& coordinator;
    Group& group;
    bool left = false;
    std::vector<Message> messages;
    std::vector<VoteResult> results;
};

class Room {
public:
    /// Creates an empty cluster. Call add() to start members.
    Room() = default;
    /// Starts `size` members, and runs until they have a leader and have handled their events.
    explicit Room(std::uint32_t size, const Adjust& adjust = {}) {
        for (std::uint32_t i = 0; i < size; ++i) add({.size = size}, adjust);
        cluster.run_until_leader();
        cluster.run_for(Timing{}.heartbeat);
    }

    /// Starts a member on a new host. Members are named "member-0", "member-1" and so on.
    Member& add(const GroupSpec& spec, const Adjust& adjust = {}) {
        CoordinatorOptions options{.component = "member-" + std::to_string(members_.size())};
        if (adjust) adjust(options);
        Coordinator& host = cluster.add(options);
        return members_.emplace_back(host, spec);
    }
    Member& operator[](std::size_t i) { return members_.at(i); }
    std::vector<Member*> pointers() {
        std::vector<Member*> all;
        for (Member& member : members_) all.push_back(&member);
        return all;
    }

    /// Returns the lease holder, or null if there is none.
    Member* leader_now() {
        for (Member& member : members_) {
            if (member.group.am_leader()) return &member;
        }
        return nullptr;
    }
    /// Runs until the group has a stable leader, and returns it.
    Member& leader() {
        cluster.run_until_leader();
        return *leader_now();
    }
    /// Runs until the group has a stable leader, and returns the first other member.
    Member& follower() { return (*this)[&leader() == &members_.front() ? 1 : 0]; }

    [[nodiscard]] bool await(const std::function<bool()>& condition) {
        return cluster.run_until(condition);
    }

    Cluster cluster{{.seed = 1}};

private:
    std::deque<Member> members_;
};

}  // namespace quorate::testing
