// Identifies each process start of a durable member (one with a data directory). A start has a *run
// number*, which the directory counts up, and a random *token*. The number alone is ambiguous,
// because a directory and a copy of it would count through the same numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace quorate::base {

struct Start {
    /// How many times the member has started, including this start; 0 if it has no data directory.
    std::uint64_t run = 0;
    /// A random number that identifies this start. It is 0 if the member is volatile, and in
    /// records from before protocol level 6.
    std::uint32_t token = 0;
    bool operator==(const Start&) const = default;
};

/// The history of one data directory: the most recent process starts that have used it.
struct Lineage {
    static constexpr std::size_t max_tokens = 128;

    std::uint64_t run = 0;
    /// tokens[i] is the token of the start with the number `run - i`.
    std::vector<std::uint32_t> tokens = {};

    Start latest() const { return {run, tokens.empty() ? 0 : tokens.front()}; }
    /// Returns true if `start` must have used another copy of the data directory: its run number is
    /// higher than any recorded here, or its token differs from the one recorded for that run.
    bool excludes(Start start) const {
        if (start.run > run) return true;
        const std::uint64_t age = run - start.run;
        return start.token != 0 && age < tokens.size() &&
               tokens[static_cast<std::size_t>(age)] != start.token;
    }
    /// Records `start` as the latest start. `start.run` must be greater than `run`. Any skipped run
    /// numbers get the token 0. Such gaps arise if an older version of Quorate, which records no
    /// tokens, has used the directory.
    void add(Start start) {
        for (; run + 1 < start.run && !tokens.empty(); ++run) push(0);
        run = start.run;
        push(start.token);
    }

private:
    void push(std::uint32_t token) {
        tokens.insert(tokens.begin(), token);
        if (tokens.size() > max_tokens) tokens.pop_back();
    }
};

}  // namespace quorate::base
