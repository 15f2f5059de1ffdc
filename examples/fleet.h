// The robot of the fleet example. fleet.cpp runs it on a real machine, and tests/fleet_test.cpp
// runs twelve of them in a simulated cluster.
//
// The robots share a queue of jobs. Each job leads through a corridor that admits one robot at a
// time.
#pragma once

#include <quorate/quorate.h>

#include <functional>
#include <map>
#include <sstream>
#include <string>

namespace fleet {

/// The commands are `add JOB`, `take ROBOT` and `finish JOB`. Repeating one has no effect, so a
/// robot may submit it again after any error.
class Jobs : public quorate::StateMachine {
public:
    std::string apply(std::string_view command, const quorate::CommandInfo&) override {
        std::string verb, name;
        std::istringstream(std::string(command)) >> verb >> name;
        if (name.empty()) return {};
        if (verb == "add") owners_.try_emplace(name, waiting);
        if (verb == "finish") owners_[name] = finished;
        if (verb == "take" && job_of(name).empty() && has_waiting())
            owners_[job_of(waiting)] = name;
        return {};
    }
    std::string snapshot() const override {
        std::ostringstream text;
        for (const auto& [job, owner] : owners_) text << job << ' ' << owner << '\n';
        return text.str();
    }
    void restore(std::string_view snapshot) override {
        owners_.clear();
        std::istringstream text{std::string(snapshot)};
        for (std::string job, owner; text >> job >> owner;) owners_[job] = owner;
    }

    /// Returns the first job of `robot`, or an empty string if it has none.
    std::string job_of(const std::string& robot) const {
        for (const auto& [job, owner] : owners_) {
            if (owner == robot) return job;
        }
        return {};
    }
    bool has_waiting() const { return !job_of(waiting).empty(); }
    bool is_finished(const std::string& job) const {
        return owners_.contains(job) && owners_.at(job) == finished;
    }

private:
    static constexpr const char* waiting = "(waiting)";
    static constexpr const char* finished = "(finished)";
    std::map<std::string, std::string> owners_;  ///< by job; a real queue would prune finished ones
};

class Robot {
public:
    /// Drives one step of `job`, and returns true once the robot has left the corridor. The
    /// corridor's door must reject a `token` below the highest that it has seen.
    using Drive = std::function<bool(const std::string& job, std::uint64_t token)>;

    /// `name` must be one word, and the same after a restart, because the robot then resumes its
    /// job.
    Robot(quorate::Coordinator& coordinator, std::string name,
          const quorate::MemberOptions& options, Drive drive)
        : group_(coordinator.join_group("fleet", "hall", {.size = 12, .durable = true}, options)),
          name_(std::move(name)),
          drive_(std::move(drive)) {}

    quorate::Group& group() { return group_; }
    const Jobs& jobs() const { return jobs_; }
    quorate::Request add(const std::string& job) { return queue_.submit("add " + job); }
    bool is_in_corridor() const { return corridor_.held(); }

    /// Call it every 100 ms.
    void poll() {
        if (is_submitting_ || !queue_.is_current()) return;
        const std::string job = jobs_.job_of(name_);
        if (job.empty()) {
            if (jobs_.has_waiting()) submit("take " + name_);
        } else if (job == driven_) {
            submit("finish " + job);
        } else if (const std::uint64_t token = corridor_.token(); token == 0) {
            corridor_.acquire();
        } else if (drive_(job, token)) {
            driven_ = job;
            corridor_.release();
        }
    }

private:
    void submit(const std::string& command) {
        is_submitting_ =
            queue_.submit(command, [this](const auto&) { is_submitting_ = false; }).ok();
    }

    quorate::Group& group_;
    const std::string name_;
    const Drive drive_;
    Jobs jobs_;
    quorate::Replicated queue_{group_, "jobs", jobs_, {.version = 1}};
    quorate::Lock corridor_{group_.registry(), "/corridor"};
    std::string driven_;  ///< the last job that this process has completed
    bool is_submitting_ = false;
};

}  // namespace fleet
