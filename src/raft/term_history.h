// Records the terms in a log, so that diverged logs can be detected even after compaction.
//
// Raft assumes that an index and a term identify an entry. Members that are restored from backups
// can elect a second leader for a past term, which breaks that assumption. To distinguish such
// leaders, each term also records its leader's *start token*: a random number that a durable member
// generates each time it starts (base/start.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "quorate/events.h"

namespace quorate::raft {

using Term = std::uint64_t;
using Index = std::uint64_t;

struct TermHistory {
    /// The maximum number of spans in a snapshot or a protocol message. The oldest are omitted.
    static constexpr std::size_t max_terms = 256;

    /// The entries from `first` up to the next span's `first` have this term.
    struct Span {
        Term term = 0;
        Index first = 0;
        /// The leader's start token, or 0 if it is unknown because the group is volatile or the
        /// entries date from below protocol level 6.
        std::uint32_t token = 0;
        bool operator==(const Span&) const = default;
    };
    /// Invariant: `term` and `first` increase strictly.
    std::vector<Span> spans;

    /// Records the term, index and token of an appended entry. Adds a span only if the term is new.
    void extend(const Span& span) {
        if (spans.empty() || spans.back().term < span.term) spans.push_back(span);
    }
    /// Returns the term of the entry at `index`, or nullopt if that precedes all spans.
    std::optional<Term> term_at(Index index) const;
    /// Returns the start token of the leader of `term`, or 0 if it is unknown.
    std::uint32_t token_of(Term term) const;
    /// Returns true if the recorded leader of `term` has a start token other than `token`, which
    /// means that the term had two leaders. Returns false if either token is unknown (0).
    bool has_other_leader(Term term, std::uint32_t token) const;
    /// Returns true if the two histories disagree on the term at index `committed`, or on the
    /// leader of any term. Both logs must be committed at least up to `committed`.
    bool conflicts_with(const TermHistory& other, Index committed) const;
    /// Returns the spans that begin at or before `index`, limited to the newest max_terms.
    TermHistory up_to(Index index) const;
    bool has_tokens() const;
    /// Returns whether `term` and `first` increase strictly in `spans`. Use it to validate a
    /// history received from a peer.
    bool is_ordered() const;
    bool operator==(const TermHistory&) const = default;
};

/// Returns the data of the no-op with which a leader begins its term; empty if `token` is 0.
Payload noop_data(std::uint32_t token);
/// Decodes the start token from `data`, which noop_data() produced.
std::uint32_t token_in_noop(const Payload& data);

}  // namespace quorate::raft
