// What decides how a replica goes on, as a digest. Who adds a member to Raft or to a message adds
// it here; the exploration compares twins (values that differ but have one fingerprint) and finds
// what was forgotten.
#include "tests/exploration/fingerprint.h"

#include <algorithm>
#include <string_view>

namespace quorate::raft {

namespace {

std::uint64_t scramble(std::uint64_t value) {
    value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9ULL;
    value = (value ^ (value >> 27)) * 0x94d049bb133111ebULL;
    return value ^ (value >> 31);
}

class Digest {
public:
    Digest(Moment now, Nanos horizon) : now_(now), horizon_(horizon) {}

    void add(std::uint64_t value) {
        sum_.high = scramble(sum_.high ^ value) + 0x9e3779b97f4a7c15ULL;
        sum_.low = scramble(sum_.low + value * 0xd6e8feb86659fd93ULL + 1);
    }
    void add(MemberId id) {
        add(id.high);
        add(id.low);
    }
    void add(std::string_view text) {
        add(text.size());
        for (const char byte : text) add(static_cast<std::uint64_t>(byte));
    }
    void add(const std::vector<MemberId>& ids) {
        add(ids.size());
        for (const MemberId& id : ids) add(id);
    }
    void add(const Configuration& configuration) {
        add(configuration.voters);
        add(configuration.outgoing);
        add(configuration.learners);
        add(configuration.witnesses);
        add(configuration.seats);
        add(configuration.outgoing_seats);
    }
    void add(const Entry& entry) {
        add(entry.term);
        add(entry.index);
        add(static_cast<std::uint64_t>(entry.kind));
        add(entry.data.view());
        if (entry.configuration) add(*entry.configuration);
    }
    void add(const std::shared_ptr<const Snapshot>& snapshot) {
        add(snapshot != nullptr);
        if (!snapshot) return;
        add(snapshot->index);
        add(snapshot->term);
        add(snapshot->configuration);
        add(snapshot->state.read_all().view());
    }
    void monotonic(Nanos time) { since(time - now_.monotonic); }
    void elapsed(Nanos time) { since(time - now_.elapsed); }
    /// A time that is only ever asked whether it has come (CLOCK_MONOTONIC).
    void deadline(Nanos time) { add(as_number(std::max(time - now_.monotonic, Nanos{0}))); }

    /// The same of a promise (Moment::raw).
    void promise(Nanos until) { add(as_number(std::max(until - now_.raw, Nanos{0}))); }

    // ---- messages, kind by kind ----
    void add(const ElectionRequest& request) {
        add(request.term);
        add(request.last_index);
        add(request.last_term);
        add(request.pre_vote);
        add(request.handed_on);
        add(request.dead_leader);
        elapsed(request.sent);
    }
    void add(const ElectionReply& reply) {
        add(reply.term);
        add(reply.granted);
        add(reply.pre_vote);
        elapsed(reply.sent);  // why a vote was refused is for people
        add(as_number(reply.owed));
    }
    void add(const Append& append) {
        add(append.term);
        add(append.prev_index);
        add(append.prev_term);
        add(append.commit);
        add(append.successor_rank);
        add(append.entries.size());
        for (const Entry& entry : append.entries) add(entry);
        elapsed(append.sent);
        add(append.commit_only);
        add(as_number(append.owed));
    }
    void add(const AppendReply& reply) {
        add(reply.term);
        add(reply.accepted);
        add(reply.match);
        add(reply.hint_index);
        add(reply.hint_term);
        add(reply.needs_snapshot);
        add(reply.promise);
        add(reply.priority);
        add(reply.declines);
        elapsed(reply.sent);
    }
    void add(const InstallSnapshot& install) {
        add(install.term);
        add(install.snapshot);
        add(install.offset);
        add(install.done);
        elapsed(install.sent);
    }
    void add(const SnapshotReply& reply) {
        add(reply.term);
        add(reply.index);
        add(reply.received);
        elapsed(reply.sent);
    }
    void add(const TimeoutNow& order) { add(order.term); }
    void add(const Message& message) {
        add(message.index());
        std::visit([&](const auto& kind) { add(kind); }, message);
    }
    void add(const std::vector<Outgoing>& messages) {
        add(messages.size());
        for (const Outgoing& outgoing : messages) {
            add(outgoing.to);
            add(outgoing.message);
        }
    }

    Fingerprint sum() const { return sum_; }

private:
    static std::uint64_t as_number(Nanos time) { return static_cast<std::uint64_t>(time.count()); }
    void since(Nanos time) { add(as_number(std::max(time, -horizon_))); }

    Moment now_;
    Nanos horizon_;
    Fingerprint sum_;
};

}  // namespace

Fingerprint fingerprint(const Entry& entry) {
    Digest digest({}, {});
    digest.add(entry);
    return digest.sum();
}

Fingerprint fingerprint(const Message& message, Moment now, Nanos horizon) {
    Digest digest(now, horizon);
    digest.add(message);
    return digest.sum();
}

namespace {

void add_log(Digest& digest, const Log& log) {
    digest.add(log.snapshot());
    digest.add(log.first_index());
    digest.add(log.last_index());
    digest.add(log.term_at(log.first_index() - 1).value_or(0));
    for (Index index = log.first_index(); index <= log.last_index(); ++index) {
        digest.add(log.at(index));
    }
    digest.add(log.configuration_index());
}

}  // namespace

/// A friend of Raft.
struct Fingerprinting {
    static Fingerprint of(const Raft& raft, Moment now, Nanos horizon) {
        Digest digest(now, horizon);
        digest.add(raft.options_.self);
        digest.promise(raft.options_.withhold_until);
        add_log(digest, raft.log_);
        for (const HardState& state : {raft.hard_state_, raft.given_hard_state_}) {
            digest.add(state.term);
            digest.add(state.voted_for);
        }
        digest.add(static_cast<std::uint64_t>(raft.role_));
        digest.add(raft.leader_);
        digest.add(raft.commit_index_);
        digest.promise(raft.promise_.until);
        digest.add(raft.promise_.to);  // of use as a hint about the dead even when it has run out
        if (now.raw < raft.promise_.until) digest.add(raft.promise_.term);
        raft.former_leases_.show([&](MemberId leader, Term term, Nanos until) {
            if (until <= now.raw) return;
            digest.add(leader);
            digest.add(term);
            digest.promise(until);
        });
        digest.add(raft.dead_.size());
        for (const auto& [id, death] : raft.dead_) {
            digest.add(id);
            digest.elapsed(death.since);
            digest.add(death.term);
        }
        digest.add(raft.following_.last_leader);
        digest.add(raft.following_.incoming.leader_term());
        digest.add(raft.following_.incoming.index());
        digest.add(raft.following_.incoming.state());
        digest.add(std::uint64_t{raft.following_.incoming.interrupted_bytes()});
        digest.add(raft.following_.successor_rank);
        digest.add(raft.following_.told.first);
        digest.elapsed(raft.following_.told.second);
        digest.monotonic(raft.following_.told_at);
        digest.add(raft.following_.succession.has_value());
        if (raft.following_.succession) {
            digest.monotonic(raft.following_.succession->next);
            digest.monotonic(raft.following_.succession->until);
        }
        add_role(digest, raft);
        // What waits for the disk or for take_output.
        digest.add(raft.unsaved_from_);
        digest.add(raft.truncate_from_.value_or(0));
        digest.add(raft.received_snapshot_);
        digest.add(raft.handed_out_);
        digest.add(raft.requests_);
        digest.add(raft.replies_);
        digest.add(raft.reads_ready_.size());
        digest.add(raft.reads_lost_.size());
        digest.add(raft.persisted_);
        digest.add(raft.persisting_.size());
        for (const Raft::Persisting& record : raft.persisting_) {
            digest.add(record.last);
            digest.add(record.keeps);
            digest.add(record.hard_state);
            digest.add(record.idle_outputs);
        }
        digest.add(raft.disk_is_slow(now));
        return digest.sum();
    }

    /// What is of use to a leader alone, or to those alone who might become one.
    static void add_role(Digest& digest, const Raft& raft) {
        if (raft.role_ != Role::leader) {
            digest.add(static_cast<std::uint64_t>(raft.trigger_));
            digest.deadline(raft.following_.election_deadline);
            // `timeouts` and `outranks_candidate` matter only with more voters than are explored.
            if (raft.leader_) digest.monotonic(raft.following_.leader_heard);
            if (raft.role_ == Role::candidate) digest.deadline(raft.campaign_.end);
            std::vector<Raft::Grant> grants = raft.campaign_.grants;
            std::sort(grants.begin(), grants.end(),
                      [](const Raft::Grant& a, const Raft::Grant& b) { return a.voter < b.voter; });
            digest.add(grants.size());
            for (const Raft::Grant& grant : grants) {
                digest.add(grant.voter);
                digest.elapsed(grant.sent);
            }
            return;
        }
        digest.add(raft.leading_.first_own_index);
        digest.monotonic(raft.leading_.since.monotonic);
        digest.elapsed(raft.leading_.since.elapsed);
        digest.elapsed(raft.leading_.own_sent);
        if (!raft.leading_.reads.empty()) digest.elapsed(raft.leading_.last_asked);
        digest.deadline(raft.leading_.heartbeat_deadline);
        digest.deadline(raft.leading_.quorum_deadline);
        digest.add(raft.leading_.round_due);
        digest.add(raft.leading_.handed_on);
        digest.add(raft.leading_.awaits_former_leases);
        if (raft.leading_.awaits_former_leases) digest.deadline(raft.leading_.former_leases_end);
        digest.add(raft.leading_.transfer.has_value());
        if (raft.leading_.transfer) {
            digest.add(raft.leading_.transfer->target);
            digest.deadline(raft.leading_.transfer->deadline);
            digest.add(raft.leading_.transfer->ordered);
        }
        digest.add(raft.leading_.uncommitted_bytes);
        digest.add(raft.leading_.pace
                       .busy());  // which the exploration's never are, so that no position matters
        digest.add(raft.leading_.progress.size());
        for (const auto& [id, progress] : raft.leading_.progress) {
            digest.add(id);
            digest.add(static_cast<std::uint64_t>(progress.state));
            digest.add(progress.match);
            digest.add(progress.next);
            digest.monotonic(progress.heard);
            digest.monotonic(progress.heard_promptly);
            digest.elapsed(progress.promised_sent);
            digest.add(progress.promises);
            digest.elapsed(progress.probe_sent);
            digest.add(progress.probe_due);
            digest.add(progress.snapshot);
            if (progress.snapshot) {
                digest.add(progress.chunks_sent);
                digest.add(progress.chunks_acknowledged);
                digest.add(progress.last_chunk_sent);
                digest.elapsed(progress.window.oldest_sent_at());
                digest.elapsed(progress.snapshot_answered);
            }
            digest.add(progress.commit_told);
            digest.add(progress.rank);
            // Priority and rounds matter to owners that ask caught_up() or differ in their
            // priorities: the exploration's don't, and its states would be many more.
            digest.add(progress.in_flight.size());
            for (const Raft::Progress::InFlight& append : progress.in_flight)
                digest.add(append.last);
        }
        digest.add(raft.leading_.reads.size());
        for (const Raft::PendingRead& pending : raft.leading_.reads) {
            digest.add(pending.read);
            digest.elapsed(pending.since);
        }
    }
};

Fingerprint fingerprint(const Raft& raft, Moment now, Nanos horizon) {
    return Fingerprinting::of(raft, now, horizon);
}

}  // namespace quorate::raft
