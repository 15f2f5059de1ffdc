// A table as a replicated state machine, and a replica that records its events.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "quorate/quorate.h"

namespace quorate::testing {

/// Applies "KEY VALUE" by adding VALUE to KEY, and replies with the sum. Adding makes a lost or
/// repeated command visible.
struct SumTable : StateMachine {
    std::string apply(std::string_view command, const CommandInfo& info) override {
        infos.push_back(info);
        if (before_apply) before_apply(command);
        std::istringstream words{std::string(command.substr(0, 64))};
        std::string key;
        std::int64_t value = 0;
        words >> key >> value;
        if (unknown_keys.contains(key)) return "unknown";
        return reply_prefix + std::to_string(sums[key] += value);
    }
    std::string snapshot() const override {
        if (before_snapshot) before_snapshot();
        return encode();
    }
    std::function<std::string()> snapshot_in_background() const override {
        if (!in_background) return {};
        ++background_snapshots;
        SumTable copy;
        copy.sums = sums;
        copy.padding = padding;
        return [copy, hook = in_the_background] {
            if (hook) hook();
            return copy.encode();
        };
    }
    std::string encode() const {
        std::string text;
        for (const auto& [key, sum] : sums)
            text.insert(is_reversed ? 0 : text.size(), key + " " + std::to_string(sum) + "\n");
        return text.append(padding, ' ');
    }
    void restore(std::string_view snapshot) override {
        if (before_restore) before_restore();
        ++restores;
        sums.clear();
        std::istringstream lines{std::string(snapshot)};
        std::int64_t sum = 0;
        for (std::string key; lines >> key >> sum;) sums[key] = sum;
        for (const std::string& key : unknown_keys) sums.erase(key);
        if (after_restore) after_restore();
    }

    /// Returns 0 for a missing key, without inserting it: that would make the replicas diverge.
    std::int64_t sum(const std::string& key) const { return sums.contains(key) ? sums.at(key) : 0; }

    std::map<std::string, std::int64_t> sums;
    std::size_t padding = 0;  ///< the number of spaces that follow the state in a snapshot
    std::set<std::string> unknown_keys;  ///< apply() and restore() silently ignore these
    bool is_reversed = false;            ///< true if a snapshot lists the keys in descending order
    std::string reply_prefix;
    std::vector<CommandInfo> infos;
    int restores = 0;
    std::function<void(std::string_view)> before_apply;
    std::function<void()> before_snapshot;
    std::function<void()> before_restore;
    std::function<void()> after_restore;
    bool in_background = false;
    mutable int background_snapshots = 0;
    std::function<void()> in_the_background;  ///< called by the result of snapshot_in_background()
};

/// A replica of a SumTable that records the calls of its on_current and on_error handlers.
struct TableReplica {
    explicit TableReplica(Group& its_group, const ReplicatedOptions& options = {},
                          const std::string& name = "table")
        : group(its_group), replicated(its_group, name, table, options) {
        replicated.on_current([this](bool current) { changes.push_back(current); });
        replicated.on_error([this](const Error& error) { errors.push_back(error); });
    }
    bool has_error(ErrorCode code, const std::string& part = {}) const {
        return std::any_of(errors.begin(), errors.end(), [&](const Error& error) {
            return error.code == code && error.message.find(part) != std::string::npos;
        });
    }

    Group& group;
    SumTable table;
    Replicated replicated;
    std::vector<bool> changes;
    std::vector<Error> errors;
};

}  // namespace quorate::testing
