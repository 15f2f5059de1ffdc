#include "wire/raft_writer.h"

#include <algorithm>

#include "base/check.h"
#include "codec/log_entries.h"
#include "consensus/flat_message.h"
#include "consensus/schema_values.h"
#include "wire/codec.h"
#include "wire/packed_entries.h"

namespace quorate::wire {

namespace {
namespace capn = schema::wire;

using consensus::as_data;
using consensus::count_of;
using consensus::to_schema;
using consensus::write_id;

struct MeasureRaft {
    std::size_t operator()(const raft::Append& append) const {
        std::size_t words = 0;
        for (const raft::Entry& entry : append.entries) words += codec::words_of(entry);
        return words;
    }
    std::size_t operator()(const raft::InstallSnapshot& install) const {
        return codec::words_of(install.snapshot->configuration) +
               codec::words_of(install.snapshot->terms) +
               consensus::words_for(install.snapshot->state.read_all().size());
    }
    template <class Small>
    std::size_t operator()(const Small&) const {
        return 0;
    }
};

std::uint32_t in_microseconds(base::Nanos time) {
    return static_cast<std::uint32_t>(time / std::chrono::microseconds(1));
}

void write(capn::WallSample::Builder to, const WallSample& sample) {
    to.setOffsetNs(sample.offset.count());
    to.setErrorNs(sample.error.count());
    to.setStrayedNs(sample.strayed.count());
    to.setIsTai(sample.clock == ActionClock::tai);
    to.setIsTrusted(sample.is_trusted);
    to.setBoundUs(static_cast<std::uint32_t>(std::clamp<std::int64_t>(
        std::chrono::ceil<std::chrono::microseconds>(sample.bound).count(), 0, UINT32_MAX)));
}

void write(capn::ClockReport::Builder to, const ClockReport& report) {
    to.setTimeNs(report.time.count());
    to.setErrorNs(report.error.count());
    to.setStrayedNs(report.strayed.count());
    to.setTerm(report.term);
}

struct RaftWriter {
    capn::Frame::Body::Builder body;
    const RaftFrame& frame;

    void operator()(const raft::ElectionRequest& m) {
        auto to = body.initVoteRequest();
        to.setTerm(m.term);
        to.setLastIndex(m.last_index);
        to.setLastTerm(m.last_term);
        to.setPreVote(m.pre_vote);
        to.setHandedOn(m.handed_on);
        write_id(to.getDeadLeader(), m.dead_leader);
        to.setSentNs(m.sent.count());
    }
    void operator()(const raft::ElectionReply& m) {
        auto to = body.initVoteReply();
        to.setTerm(m.term);
        to.setGranted(m.granted);
        to.setWriteTimeUs(in_microseconds(m.write_time));
        to.setPreVote(m.pre_vote);
        to.setRefusal(to_schema<capn::VoteReply::Refusal>(m.refusal));
        to.setHeldIndex(m.held.index);
        to.setHeldTerm(m.held.term);
        to.setHeldToken(m.held.token);
        to.setHeldChecksum(m.held.checksum);
        if (frame.clock) write(to.initClock(), *frame.clock);
        to.setPromisedForNs(m.promised_for.count());
        to.setOwedNs(m.owed.count());
        to.setSentNs(m.sent.count());
    }
    void operator()(const raft::Append& m) {
        const bool packs = frame.is_packed && is_worth_packing(m);
        auto to = packs ? init_packed_append(body) : body.initAppend();
        write_flat_fields(to, m);
        if (frame.tick) write_tick(to.initTick(), *frame.tick);
        if (packs) return write_packed_entries(to, m);
        auto entries = to.initEntries(count_of(m.entries.size()));
        unsigned place = 0;
        for (const raft::Entry& entry : m.entries) {
            QUORATE_CHECK(
                entry.index == m.prev_index + place + 1,
                "the entries of an Append must be consecutive, because their indexes are not sent");
            codec::write_entry(entries[place++], entry);
        }
    }
    void operator()(const raft::AppendReply& m) {
        auto to = body.initAppendReply();
        write_flat_fields(to, m, frame);
        if (frame.wall) write(to.initWall(), *frame.wall);
        if (frame.clock) write(to.initClock(), *frame.clock);
    }
    void operator()(const raft::InstallSnapshot& m) {
        auto to = body.initInstallSnapshot();
        to.setTerm(m.term);
        to.setSentNs(m.sent.count());
        to.setIndex(m.snapshot->index);
        to.setSnapshotTerm(m.snapshot->term);
        codec::write_configuration(to.initConfiguration(), m.snapshot->configuration,
                                   m.snapshot->terms);
        const Payload state = m.snapshot->state.read_all();
        to.setState(as_data(state.view()));
        to.setOffset(m.offset);
        to.setDone(m.done);
        to.setChecksum(m.snapshot->checksum);
    }
    void operator()(const raft::SnapshotReply& m) {
        auto to = body.initSnapshotReply();
        to.setTerm(m.term);
        to.setIndex(m.index);
        to.setReceived(m.received);
        to.setSentNs(m.sent.count());
    }
    void operator()(const raft::TimeoutNow& m) {
        auto to = body.initTimeoutNow();
        to.setTerm(m.term);
        to.setWriteTimeUs(in_microseconds(m.write_time));
    }
};

}  // namespace

std::size_t raft_words(const RaftFrame& frame) {
    return std::visit(MeasureRaft{}, frame.message) +
           (frame.tick ? capnp::sizeInWords<capn::Tick>() : 0) +
           (frame.wall ? capnp::sizeInWords<capn::WallSample>() : 0);
}

void write_raft(capn::Frame::Body::Builder body, const RaftFrame& frame) {
    std::visit(RaftWriter{body, frame}, frame.message);
}

void write_flat_fields(capn::Frame::Builder to, const Header& header) {
    write_id(to.getIncarnation(), header.incarnation);
    write_id(to.getSender(), header.sender);
    write_id(to.getReceiver(), header.receiver);
    to.setRun(header.run);
    to.setToken(header.token);
    to.setReceiverRun(header.receiver_run);
    to.setReadsPacked(header.reads_packed);
}

void write_flat_fields(capn::Append::Builder to, const raft::Append& append) {
    to.setTerm(append.term);
    to.setPrevIndex(append.prev_index);
    to.setPrevTerm(append.prev_term);
    to.setPrevToken(append.prev_token);
    to.setPrevChecksum(append.prev_checksum);
    to.setHandOver(static_cast<std::uint8_t>(append.hand_over));
    to.setDiskStalled(append.disk_stalled);
    to.setSilentHolder(append.silent_holder);
    to.setCommit(append.commit);
    to.setSuccessorRank(append.successor_rank);
    to.setCommitOnly(append.commit_only);
    to.setOwedNs(append.owed.count());
    to.setVotersHeard(append.backing.voters);
    to.setMayFail(append.backing.may_fail);
    to.setSentNs(append.sent.count());
    to.setHeldByAll(append.held_by_all);
}

void write_flat_fields(capn::AppendReply::Builder to, const raft::AppendReply& reply,
                       const RaftFrame& frame) {
    to.setTerm(reply.term);
    to.setAccepted(reply.accepted);
    to.setMatch(reply.match);
    to.setHintIndex(reply.hint_index);
    to.setHintTerm(reply.hint_term);
    to.setNeedsSnapshot(reply.needs_snapshot);
    to.setPromise(reply.promise);
    to.setPromisedForNs(reply.promised_for.count());
    to.setPriority(reply.priority);
    to.setDeclines(reply.declines);
    to.setWriteTimeUs(in_microseconds(reply.write_time));
    to.setDiskStalled(reply.disk_stalled);
    to.setStopping(reply.stopping);
    to.setHeldIndex(reply.held.index);
    to.setHeldToken(reply.held.token);
    to.setHeldChecksum(reply.held.checksum);
    to.setAttentive(reply.attention == raft::Attention::attentive);
    to.setLapsed(reply.attention == raft::Attention::lapsed);
    to.setRawNs(frame.raw.count());
    constexpr base::Nanos unit = RaftFrame::held_for_unit;
    to.setHeldFor(static_cast<std::uint16_t>(
        std::clamp<std::int64_t>((frame.held_for + unit - base::Nanos{1}) / unit, 0, UINT16_MAX)));
    to.setSentNs(reply.sent.count());
}

void write_tick(capn::Tick::Builder to, const Tick& tick) {
    to.setToldNs(tick.told.count());
    to.setStrayedNs(tick.strayed.count());
    to.setAskedNs(tick.asked.count());
    to.setHeardNs(tick.heard.count());
    to.setHasMedian(tick.median.has_value());
    const base::ClockMedian median = tick.median.value_or(base::ClockMedian{.error = {}});
    to.setIsTai(tick.median && tick.wall_clock == ActionClock::tai);
    to.setMedianOffsetNs(median.offset.count());
    to.setMedianErrorNs(median.error.count());
    to.setMedianSpreadNs(median.spread.count());
    to.setMedianScatterNs(median.scatter.count());
}

}  // namespace quorate::wire
