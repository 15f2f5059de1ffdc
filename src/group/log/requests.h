// The Proposer's records of the component's requests that wait for a log entry, or for a retry.
//
// A request ends when its entry is applied here, when it is rejected, or when its deadline passes.
// All requests end when this member installs a snapshot, abandons its incarnation or stops.
//
// A request also ends when an entry of a later term is applied first. The request is then not in
// the log before that entry, and could be appended later only if a delayed copy reached the new
// leader.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/payload_list.h"
#include "base/time.h"
#include "consensus/seen_requests.h"
#include "quorate/events.h"
#include "raft/types.h"

namespace quorate::group {

/// Describes one request, or the first attempts of a run of ordered messages. For a run,
/// `component_request` and `position` are those of the first message.
struct PendingRequest {
    /// The request number that the component waits on. For a retry this is a new number, while the
    /// command is proposed under its original number, the *serial*.
    RequestId component_request = 0;
    raft::Term term = 0;  ///< The term in which the request was proposed.
    base::Nanos deadline = base::never;
    base::PayloadList commands = {};  ///< Includes command(), at `position`.
    bool as_leader = false;           ///< True if the command must fail instead of being forwarded.
    /// True if the request contains registry operations. If it succeeds, RequestDone::parts holds
    /// their results.
    bool has_parts = false;
    /// True if Forwarder::send_copy_ahead() has sent a duplicate, which may commit even if the
    /// original is rejected.
    bool has_copy = false;
    bool is_retime = false;  ///< True if the request changes the group's timing.
    /// True once the request's proposal has opened its poll, or its command is provisional. The
    /// request then waits for the decision, even in later terms.
    bool is_open = false;
    std::size_t position = 0;

    /// Returns the encoded command if it can be retried, and otherwise an empty payload.
    Payload command() const { return commands.at(position); }
    /// Removes the first `count` messages from a run, and returns them (base::Numbered).
    PendingRequest split_off(std::size_t count) {
        PendingRequest front = *this;
        position += count;
        component_request += count;
        return front;
    }
};

/// Keeps requests so that the component can retry them: ordered messages and registry changes whose
/// outcome is unknown, and registry changes whose forwarding failed. A retry reuses the original
/// request number (its serial) and is applied at most once (Raft thesis, section 6.3). Every member
/// must keep deduplication records back to the oldest serial that may be retried, so this set is
/// bounded in count, bytes and age. The oldest requests are dropped first.
class Retries {
public:
    static constexpr std::size_t most = 1024;
    /// The limit on the total size of the kept commands. A single command may exceed it.
    static constexpr std::size_t most_bytes = 16 << 20;
    static constexpr base::Nanos max_age = std::chrono::seconds(30);

    /// The latest attempt that was proposed.
    struct Unknown : PendingRequest {
        base::Nanos since{};
        /// The outcome, if the entry was applied while the request was kept.
        std::optional<RequestDone> outcome = {};
        RequestId refused_retry = 0;  ///< The latest retry that could not be proposed, if any.
    };

    void keep(RequestId serial, PendingRequest request, base::Nanos now) {
        forget(serial);
        request.commands = request.command();
        request.position = 0;
        bytes_ += request.commands.bytes();
        unknown_[serial] = {std::move(request), now};
        while (unknown_.size() > 1 && (unknown_.size() > most || bytes_ > most_bytes)) {
            forget(unknown_.begin()->first);
        }
    }
    /// Records the outcome of a kept request whose entry has been applied, so that a later retry
    /// can report it. Does nothing if the request is not kept.
    void settled(RequestId serial, RequestDone outcome) {
        const auto found = unknown_.find(serial);
        if (found != unknown_.end()) found->second.outcome = std::move(outcome);
    }
    /// Returns the number under which a kept request was proposed. `request` may be that number or
    /// the number of its latest retry. Returns nullopt if the request is not kept.
    std::optional<RequestId> find(RequestId request) const {
        if (request == 0) return std::nullopt;
        if (unknown_.contains(request)) return request;
        for (const auto& [serial, unknown] : unknown_) {
            if (unknown.component_request == request || unknown.refused_retry == request)
                return serial;
        }
        return std::nullopt;
    }
    const Unknown& at(RequestId serial) const { return unknown_.at(serial); }
    /// Restarts the request's expiry time after a retry that could not be proposed, and lets find()
    /// accept the number of that retry.
    void asked_again(RequestId serial, RequestId retry, base::Nanos now) {
        Unknown& unknown = unknown_.at(serial);
        unknown.since = now;
        unknown.refused_retry = retry;
    }
    void forget(RequestId serial) {
        const auto found = unknown_.find(serial);
        if (found == unknown_.end()) return;
        bytes_ -= found->second.commands.bytes();
        unknown_.erase(found);
    }
    void expire(base::Nanos now) {
        std::erase_if(unknown_, [&](const auto& each) {
            const bool is_old = each.second.since + max_age < now;
            if (is_old) bytes_ -= each.second.commands.bytes();
            return is_old;
        });
    }
    /// Returns the lowest number of a kept request whose outcome is still unknown, or `next` if
    /// that is lower or there is none. First drops the requests that are more than half a
    /// deduplication window behind `next`, because the state machine might not recognise their
    /// retries as duplicates.
    RequestId lowest(RequestId next) {
        const RequestId reach = consensus::SeenRequests::window / 2;
        while (next > reach && !unknown_.empty() && unknown_.begin()->first < next - reach) {
            forget(unknown_.begin()->first);
        }
        for (const auto& [serial, unknown] : unknown_) {
            if (!unknown.outcome) return std::min(serial, next);
        }
        return next;
    }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    std::map<RequestId, Unknown> unknown_;
    std::size_t bytes_ = 0;
};

}  // namespace quorate::group
