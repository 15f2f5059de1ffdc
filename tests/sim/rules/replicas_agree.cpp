#include "tests/sim/rules/replicas_agree.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

ReplicasAgree::Hash ReplicasAgree::apply(const std::string& who, IncarnationId in, Hash before,
                                         std::string_view command, const CommandInfo& info) {
    Hash after = before;
    const auto mix = [&](std::uint64_t word) {
        after = (after ^ word) * 0x9e3779b97f4a7c15ULL + 1;
        after ^= after >> 29;
    };
    for (const char byte : command) mix(static_cast<unsigned char>(byte));
    for (const std::uint64_t word : {info.index, info.sender.high, info.sender.low,
                                     static_cast<std::uint64_t>(info.timestamp_ns)}) {
        mix(word);
    }
    if (!steps_.contains(after)) {
        const Step& last = steps_.at(before);
        const std::string what = who + " applied index " + std::to_string(info.index);
        if (info.index <= last.info.index) {
            broken("command indexes increase", what + " after " + std::to_string(last.info.index));
        }
        const Step step{before, last.depth + 1, std::string(command), info};
        for (auto [each, end] = results_.equal_range(step.command); each != end; ++each) {
            if (!includes(before, each->second)) continue;
            broken("a command is applied at most once",
                   what + ", which repeats " + std::to_string(steps_.at(each->second).info.index));
        }
        results_.emplace(step.command, after);
        steps_.emplace(after, step);
    }
    observe(who, in, after);
    return after;
}

void ReplicasAgree::observe(const std::string& who, IncarnationId in, Hash state) {
    if (!steps_.contains(state)) broken("replicas agree", who + " has a state that no replica had");
    std::vector<Hash>& path = paths_[in];
    const std::size_t known = path.size();
    path.resize(std::max(known, steps_.at(state).depth));
    for (; steps_.at(state).depth > known; state = steps_.at(state).before) {
        path[steps_.at(state).depth - 1] = state;
    }
    const Step& step = steps_.at(state);
    if (step.depth == 0 || path[step.depth - 1] == state) return;
    broken("replicas agree", who + " differs from another replica in " + brief(in) + " after " +
                                 std::to_string(step.depth) + " commands, at index " +
                                 std::to_string(step.info.index) + " instead of " +
                                 std::to_string(steps_.at(path[step.depth - 1]).info.index));
}

void ReplicasAgree::acknowledge(IncarnationId in, std::uint64_t index, MemberId sender,
                                std::string command) {
    acknowledged_.push_back({in, index, sender, std::move(command)});
}

ReplicasAgree::Hash ReplicasAgree::state_at(IncarnationId in, std::uint64_t index) {
    const std::vector<Hash>& path = paths_[in];
    const auto index_of = [this](Hash state) { return steps_.at(state).info.index; };
    const auto found = std::ranges::lower_bound(path, index, {}, index_of);
    return found != path.end() && index_of(*found) == index ? *found : 0;
}

void ReplicasAgree::check_reply(const std::string& who, IncarnationId in, std::uint64_t index,
                                Hash reply) {
    if (reply != 0 && reply == state_at(in, index)) return;
    broken("a submitter gets the agreed reply",
           who + " got another reply for index " + std::to_string(index));
}

void ReplicasAgree::check_read(const std::string& who, IncarnationId in, Hash state,
                               std::size_t count) {
    observe(who, in, state);
    const Step& last = steps_.at(state);
    for (std::size_t i = 0; i < count; ++i) {
        const Acknowledged& each = acknowledged_[i];
        if (each.in != in && !durable_) continue;
        const Step& step = steps_.at(state_at(in, each.index));
        const bool matches = step.command == each.command && step.info.sender == each.sender;
        if (matches && step.depth <= last.depth) continue;
        broken("a read after sync includes all acknowledged commands",
               who + " has applied up to index " + std::to_string(last.info.index) + " in " +
                   brief(in) + ", but lacks index " + std::to_string(each.index) + " of " +
                   brief(each.in));
    }
}

std::vector<ReplicasAgree::Applied> ReplicasAgree::commands_of(Hash state,
                                                               std::string_view prefix) const {
    std::vector<Applied> found;
    while (state != 0) {
        const Step& step = steps_.at(state);
        if (step.command.starts_with(prefix))
            found.push_back({step.command, step.info.index, state});
        state = step.before;
    }
    return found;
}

ReplicasAgree::Hash ReplicasAgree::state_until(IncarnationId in, std::uint64_t index) {
    const std::vector<Hash>& path = paths_[in];
    const auto index_of = [this](Hash state) { return steps_.at(state).info.index; };
    const auto later = std::ranges::upper_bound(path, index, {}, index_of);
    return later == path.begin() ? 0 : *std::prev(later);
}

bool ReplicasAgree::includes(Hash state, Hash earlier) const {
    const std::size_t depth = steps_.at(earlier).depth;
    while (steps_.at(state).depth > depth) state = steps_.at(state).before;
    return state == earlier;
}

Nanos ReplicasAgree::age_of(IncarnationId in, std::uint64_t index) {
    const Step& step = steps_.at(state_at(in, index));
    const std::vector<Hash>& path = paths_[in];
    Nanos age{};
    for (std::size_t i = step.depth; i > 0 && i < path.size(); ++i) {
        const Nanos difference(steps_.at(path[i]).info.timestamp_ns - step.info.timestamp_ns);
        age = std::max(age, std::chrono::abs(difference));
    }
    return age;
}

}  // namespace quorate::sim
