// The group on which one feature is measured. The *subject* is the member that calls the feature,
// and the others are its *peers*. The subject joins last, so it is a follower.
//
//   Stage stage(profile, {.members = 30});
//   stage.found();
//   Group& subject = stage.join();
//   stage.await(subject.send_ordered("x", stage.done()));
//
// The peers run in this process, on real threads and sockets. One thread dispatches all of them,
// while it is inside a function that waits. Such a function throws Failed after `wait_limit`, or if
// a request has failed.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bench/bench.h"
#include "bench/process.h"
#include "quorate/coordinator.h"
#include "quorate/registry.h"

namespace quorate::bench::features {

inline constexpr std::chrono::seconds wait_limit{30};

/// The quantities that a measurement can vary, with the values that they have otherwise.
struct Sizes {
    std::size_t members = 3;
    std::size_t nodes = 20;     ///< the children of /nodes, named from 0; each holds the payload
    std::size_t listeners = 1;  ///< views, presences, waiters, consumers or sessions
    std::size_t payload = 64;   ///< in bytes
    std::size_t state = 1;      ///< the items or bytes that the feature holds or handles at once
};

class Stage {
public:
    Stage(const Profile& its_profile, const Sizes& its_sizes);
    ~Stage();
    Stage(const Stage&) = delete;
    Stage& operator=(const Stage&) = delete;

    const Profile& profile;
    const Sizes sizes;
    const std::string payload;

    // ---- members ----
    /// Starts the peers, which vote yes and answer questions, and fills /nodes.
    void found();
    /// Starts the subject in this process, or starts it again after it has left.
    Group& join();
    Group& subject() const { return *subject_; }
    Coordinator& subject_coordinator() { return coordinators_.back(); }
    /// Waits until the subject has a seat, whichever process it runs in.
    void await_subject();
    /// Waits until a member in this process holds the lease, and returns it.
    Group& leader();
    /// Makes `member` the leader, and waits until it holds the lease.
    void lead(Group& member);
    const std::vector<Group*>& peers() const { return peers_; }
    Group& first_peer() const { return *peers_.front(); }
    std::string seed() const { return first_peer().status().endpoint; }
    /// Creates `count` children of `parent`, which are named from 0.
    void fill(const std::string& parent, std::size_t count, const std::string& data,
              const NodeOptions& options = {});

    // ---- waiting ----
    void until(const std::function<bool()>& condition);
    void pause(std::chrono::milliseconds time);
    /// Returns a completion for which await() waits.
    Completion done();
    /// Waits until all completions from done() have run. Throws Failed if `request` was refused.
    void await(const Request& request = RequestId{0});
    /// Runs `blocking` on another thread, and dispatches until it has returned.
    void beside(const std::function<void()>& blocking);

    // ---- resources ----
    /// Constructs an object that lives as long as the members.
    template <class T, class... Arguments>
    T& make(Arguments&&... arguments) {
        const auto made = std::make_shared<T>(std::forward<Arguments>(arguments)...);
        kept_.push_back(made);
        return *made;
    }
    /// Takes over the one process that runs throughout the measurement.
    Process& adopt(Process child) { return child_.emplace(std::move(child)); }
    void end_child() { child_.reset(); }
    /// Returns the CPU time of this process, the adopted one and all children that have ended.
    std::int64_t cpu_ns() const;

private:
    Group& join(Coordinator& coordinator) const;
    Coordinator& add_coordinator();
    void dispatch(std::chrono::milliseconds timeout);

    const int epoll_;
    const int wake_;  ///< an eventfd, which ends the wait of beside()
    std::size_t outstanding_ = 0;
    std::optional<Error> error_;
    std::deque<Coordinator> coordinators_;
    std::vector<Group*> peers_;
    Group* subject_ = nullptr;
    std::vector<std::shared_ptr<void>> kept_;
    std::optional<Process> child_;
};

/// Throws Failed, which names `expected`, unless `condition` is true.
void require(bool condition, const char* expected);

}  // namespace quorate::bench::features
