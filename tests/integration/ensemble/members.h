// Ensemble clients with the interface of tests/integration/group/members.h, so that the same tests
// run on both backends. The variable ENSEMBLE lists the servers. Each Room uses its own path.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "quorate/ensemble.h"
#include "quorate/quorate.h"

namespace quorate::testing {

/// Returns the servers as "HOST:PORT,…".
inline std::string ensemble_hosts() {
    const char* hosts = std::getenv("ENSEMBLE");
    return hosts != nullptr ? hosts : "127.0.0.1:2181";
}

/// Returns a path that no other Room uses.
inline std::string path_of_a_room() {
    static int rooms = 0;
    return "/rooms/" + std::to_string(getpid()) + "-" + std::to_string(++rooms);
}

inline GroupSpec spec_of(std::uint32_t size) {
    return {.size = size};
}

/// The subset of quorate::Group that the shared tests use.
class Group {
public:
    explicit Group(OpenedRegistry& opened) : opened_(opened) {}
    Registry& registry() const { return opened_.registry(); }
    Result<RequestDone> await(const Request& request) const { return opened_.await(request); }
    Request sync() const { return opened_.sync(); }
    // An ensemble has no membership. Tests that call these are skipped or ignore the result.
    static MemberId id() { return {}; }
    static GroupStatus status() { return {}; }
    static Request transfer_leadership(MemberId, const Completion&) {
        return Error{ErrorCode::not_leader, "clients don't lead"};
    }

private:
    OpenedRegistry& opened_;
};

class Coordinator {
public:
    explicit Coordinator(const std::string& path)
        : opened_(std::move(*open_registry("zookeeper:" + ensemble_hosts() + path))) {}
    std::size_t dispatch(Duration timeout = {}) { return opened_.dispatch(timeout); }
    int descriptor() const { return opened_.descriptor(); }
    void leave_group(const Group&) { opened_.leave(); }
    static Request join_group(const char*, const char*, const GroupSpec&) {
        return Error{ErrorCode::left, "who has left opens another registry"};
    }
    OpenedRegistry& opened() { return opened_; }

private:
    OpenedRegistry opened_;
};

struct Member {
    explicit Member(const std::string& path) : coordinator(path), group(coordinator.opened()) {}
    Member(const std::string&, const GroupSpec&) : Member(path_of_a_room()) {}
    Coordinator coordinator;
    Group group;
    bool joined = true;
    bool left = false;
};

/// Dispatches the events of all members until `condition` holds. Returns false after `limit`, which
/// is long because a busy machine can delay the server processes.
inline bool await(const std::vector<Member*>& members, const std::function<bool()>& condition,
                  Duration limit = std::chrono::seconds(60)) {
    const auto deadline = std::chrono::steady_clock::now() + limit;
    while (!condition()) {
        if (std::chrono::steady_clock::now() >= deadline) return false;
        for (Member* member : members) member->coordinator.dispatch(std::chrono::milliseconds(1));
    }
    return true;
}

/// ZooKeeper clients that share one chroot path. No client leads, so leader() returns the first.
class Room {
public:
    explicit Room(std::size_t size, const std::function<void(CoordinatorOptions&)>& = {}) {
        const std::string path = path_of_a_room();
        for (std::size_t i = 0; i < size; ++i) members_.push_back(std::make_unique<Member>(path));
        const auto all_are_connected = [this] {
            for (const auto& member : members_) {
                if (member->group.registry().session() != Session::connected) return false;
            }
            return true;
        };
        EXPECT_TRUE(await(all_are_connected)) << "no session with " << ensemble_hosts();
    }
    Member& operator[](std::size_t i) { return *members_[i]; }
    Member& leader() { return *members_.front(); }
    Member& follower() { return *members_.back(); }
    static Member* leader_now() { return nullptr; }
    std::vector<Member*> pointers() const {
        std::vector<Member*> all;
        for (const auto& member : members_) all.push_back(member.get());
        return all;
    }
    bool await(const std::function<bool()>& condition) const {
        return testing::await(pointers(), condition);
    }

private:
    std::vector<std::unique_ptr<Member>> members_;
};

}  // namespace quorate::testing
