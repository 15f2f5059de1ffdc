#include "bench/member/ensemble.h"

#include <unistd.h>

#include <filesystem>
#include <sstream>
#include <thread>

#include "bench/stopwatch.h"
#include "quorate/security.h"

namespace quorate::bench {

namespace {

std::string in_us(Duration duration) {
    return std::to_string(std::chrono::duration_cast<std::chrono::microseconds>(duration).count());
}

std::string next_name() {
    static int groups = 0;
    return std::to_string(getpid()) + "-" + std::to_string(++groups);
}

}  // namespace

std::string_view to_string(MemberMode mode) {
    switch (mode) {
        case MemberMode::usual:
            break;
        case MemberMode::fifo:
            return "fifo";
        case MemberMode::loop_fifo:
            return "loop-fifo";
        case MemberMode::clocks_apart:
            return "apart";
        case MemberMode::durable:
            return "durable";
        case MemberMode::with_keys:
            return "keys";
        case MemberMode::python:
            return "python";
    }
    return "usual";
}

std::string data_folder(const std::string& group) {
    return "/var/tmp/quorate-bench-" + group;
}

Ensemble::~Ensemble() {
    if (mode_ != MemberMode::durable && mode_ != MemberMode::with_keys) return;
    for (Process& member : members_) member.end();
    std::error_code ignored;
    std::filesystem::remove_all(data_folder(name_), ignored);
}

Ensemble::Ensemble(std::size_t size, const Timing& timing, MemberMode mode)
    : timing_(timing), mode_(mode), name_(next_name()), ports_(find_free_ports(size)) {
    if (mode == MemberMode::with_keys) {
        std::filesystem::create_directories(data_folder(name_));
        for (std::size_t index = 0; index < size; ++index) {
            const std::string file = data_folder(name_) + '/' + std::to_string(index);
            const auto keys = generate_keys();
            if (!keys || !save_keys(*keys, file))
                throw Failed("cannot create the key file " + file);
        }
    }
    for (std::size_t index = 0; index < size; ++index) members_.push_back(start(index));
}

Process Ensemble::start(std::size_t index) const {
    std::vector<std::string> arguments = {name_,
                                          std::to_string(index),
                                          in_us(timing_.heartbeat),
                                          in_us(timing_.election_min),
                                          in_us(timing_.election_max),
                                          in_us(timing_.peer_timeout),
                                          std::string(to_string(mode_))};
    for (const Port port : ports_) arguments.push_back(std::to_string(port));
    if (mode_ == MemberMode::python) return start_python("-m quorate._bench", arguments);
    arguments.insert(arguments.begin(), {"--worker", "member"});
    return Process(arguments);
}

void Ensemble::restart(std::size_t index) {
    members_[index].end();  // it may have its address still
    members_[index] = start(index);
}

std::vector<std::size_t> Ensemble::followers() const {
    std::vector<std::size_t> all;
    for (std::size_t index = 0; index < size(); ++index) {
        if (index != leader_) all.push_back(index);
    }
    return all;
}

void Ensemble::await_settled() {
    const Duration bound = std::chrono::seconds(10) + 10 * timing_.peer_timeout;
    const std::int64_t deadline = monotonic_ns() + bound.count();
    while (!look()) {
        if (monotonic_ns() > deadline) {
            std::string message = "timed out waiting for the group to become stable";
            for (Process& each : members_) {
                each.say("status");
                message += "\n  status " + each.expect("status", burst_bound);
            }
            throw Failed(message);
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
}

/// One look at all members.
bool Ensemble::look() {
    for (Process& each : members_) each.say("status");
    std::string agreed;
    std::size_t leases = 0;
    bool settled = true;
    for (std::size_t index = 0; index < size(); ++index) {
        std::istringstream status(members_[index].expect("status", burst_bound));
        std::string state;
        std::string leader;
        std::size_t voters = 0;
        std::size_t alive = 0;
        bool lease = false;
        status >> state >> leader >> voters >> alive >> lease;
        if (agreed.empty()) agreed = leader;
        settled &= leader != "none" && leader == agreed && voters == size() && alive == size();
        if (lease) {
            leader_ = index;
            ++leases;
        }
    }
    return settled && leases == 1;
}

}  // namespace quorate::bench
