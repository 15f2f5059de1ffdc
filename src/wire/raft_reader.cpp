// Raft's messages. Whether their numbers make sense, raft/validate.h says.
#include "codec/log_entries.h"
#include "raft/validate.h"
#include "wire/frame_reader.h"

namespace quorate::wire {

namespace {

/// So that sums of a few of them fit.
bool is_sound_time(std::int64_t ns) {
    constexpr std::int64_t most = base::never.count() / 4;
    return ns > -most && ns < most;
}

/// Limits a wall clock's offset to the range of valid times, so that differences cannot overflow.
base::Nanos wall_offset(std::int64_t ns) {
    return std::clamp<base::Nanos>(base::Nanos(ns), std::chrono::years(-10), base::never);
}

/// Limits a distance between clocks, which beyond a year exceeds every tolerance anyway.
base::Nanos clock_distance(std::int64_t ns) {
    return std::clamp<base::Nanos>(base::Nanos(ns), {}, std::chrono::years(1));
}

ActionClock wall_clock_kind(bool is_tai) {
    return is_tai ? ActionClock::tai : ActionClock::realtime;
}

std::optional<WallSample> wall_sample_in(capn::AppendReply::Reader reply) {
    if (!reply.hasWall()) return std::nullopt;
    const auto source = reply.getWall();
    return WallSample{wall_offset(source.getOffsetNs()),
                      clock_distance(source.getErrorNs()),
                      base::Nanos(source.getStrayedNs()),
                      wall_clock_kind(source.getIsTai()),
                      source.getIsTrusted(),
                      std::chrono::microseconds(source.getBoundUs())};
}

std::optional<base::ClockMedian> median_in(capn::Tick::Reader tick) {
    if (!tick.getHasMedian()) return std::nullopt;
    return base::ClockMedian{
        wall_offset(tick.getMedianOffsetNs()), clock_distance(tick.getMedianErrorNs()),
        clock_distance(tick.getMedianSpreadNs()), clock_distance(tick.getMedianScatterNs())};
}

/// Returns nullopt if `reply` has no valid report. The reply itself is still usable.
template <class Reply>
std::optional<ClockReport> clock_report_in(Reply reply) {
    if (!reply.hasClock()) return std::nullopt;
    const auto source = reply.getClock();
    for (const std::int64_t ns : {source.getTimeNs(), source.getErrorNs(), source.getStrayedNs()}) {
        if (ns < 0 || !is_sound_time(ns)) return std::nullopt;
    }
    return ClockReport{base::Nanos(source.getTimeNs()), base::Nanos(source.getErrorNs()),
                       base::Nanos(source.getStrayedNs()), source.getTerm()};
}

}  // namespace

raft::Configuration FrameReader::configuration(capn::Configuration::Reader source) const {
    raft::Configuration read;
    require(codec::read_configuration(source, limits_.members, read),
            "too many members in a Raft configuration");
    return read;
}

raft::ElectionRequest FrameReader::vote_request(capn::VoteRequest::Reader source) const {
    raft::ElectionRequest read;
    read.term = source.getTerm();
    read.last_index = source.getLastIndex();
    read.last_term = source.getLastTerm();
    read.pre_vote = source.getPreVote();
    read.handed_on = source.getHandedOn();
    read.dead_leader = consensus::read_id<MemberId>(source.getDeadLeader());
    read.sent = time(source.getSentNs());
    return read;
}

raft::ElectionReply FrameReader::vote_reply(capn::VoteReply::Reader source) const {
    raft::ElectionReply read;
    read.term = source.getTerm();
    read.granted = source.getGranted();
    read.write_time = std::chrono::microseconds(source.getWriteTimeUs());
    read.pre_vote = source.getPreVote();
    read.held = {source.getHeldIndex(), source.getHeldTerm(), source.getHeldToken(),
                 source.getHeldChecksum()};
    read.refusal = enumerator(source.getRefusal(), raft::VoteRefusal::withheld);
    read.promised_for = time(source.getPromisedForNs());
    read.owed = time(source.getOwedNs());
    read.sent = time(source.getSentNs());
    return read;
}

raft::Entry FrameReader::entry(capn::Entry::Reader source, raft::Index index) const {
    raft::Entry read;
    read.index = index;
    require(codec::read_entry(source, owner_, limits_.members, read), "invalid log entry");
    return read;
}

raft::Append FrameReader::append(capn::Append::Reader source) {
    raft::Append read;
    read.term = source.getTerm();
    read.prev_index = source.getPrevIndex();
    read.prev_term = source.getPrevTerm();
    read.prev_token = source.getPrevToken();
    read.prev_checksum = source.getPrevChecksum();
    if (source.getHandOver() <= static_cast<std::uint8_t>(raft::HandOver::stalled))
        read.hand_over = static_cast<raft::HandOver>(source.getHandOver());
    read.disk_stalled = source.getDiskStalled();
    read.silent_holder = source.getSilentHolder();
    read.commit = source.getCommit();
    read.successor_rank = source.getSuccessorRank();
    read.commit_only = source.getCommitOnly();
    read.backing = {source.getVotersHeard(), source.getMayFail()};
    read.owed = time(source.getOwedNs());
    read.sent = time(source.getSentNs());
    read.held_by_all = source.getHeldByAll();
    require(read.prev_index <= raft::max_index, "log index out of range");
    return read;
}

void FrameReader::read_entries(capn::Append::Reader source, raft::Append& append) const {
    const auto entries = source.getEntries();
    require(entries.size() <= limits_.entries, "too many entries in an Append");
    append.entries.reserve(entries.size());
    raft::Index index = append.prev_index;
    for (const auto each : entries) append.entries.push_back(entry(each, ++index));
}

void FrameReader::read_append_reply(capn::AppendReply::Reader source, RaftFrame& frame) {
    auto& read = frame.message.emplace<raft::AppendReply>();
    read.term = source.getTerm();
    read.accepted = source.getAccepted();
    read.match = source.getMatch();
    read.hint_index = source.getHintIndex();
    read.hint_term = source.getHintTerm();
    read.needs_snapshot = source.getNeedsSnapshot();
    read.promise = source.getPromise();
    read.promised_for = time(source.getPromisedForNs());
    read.priority = source.getPriority();
    read.declines = source.getDeclines();
    read.write_time = std::chrono::microseconds(source.getWriteTimeUs());
    read.disk_stalled = source.getDiskStalled();
    read.stopping = source.getStopping();
    if (source.getHeldIndex() != 0) {
        read.held = {source.getHeldIndex(), read.term, source.getHeldToken(),
                     source.getHeldChecksum()};
    }
    if (source.getAttentive()) read.attention = raft::Attention::attentive;
    if (source.getLapsed()) read.attention = raft::Attention::lapsed;
    read.sent = time(source.getSentNs());
    frame.held_for = source.getHeldFor() * RaftFrame::held_for_unit;
    if (is_sound_time(source.getRawNs())) frame.raw = base::Nanos(source.getRawNs());
}

raft::InstallSnapshot FrameReader::install_snapshot(capn::InstallSnapshot::Reader source) const {
    auto snapshot = std::make_shared<raft::Snapshot>();
    snapshot->index = source.getIndex();
    snapshot->term = source.getSnapshotTerm();
    snapshot->checksum = source.getChecksum();
    snapshot->configuration = configuration(source.getConfiguration());
    require(codec::read_terms(source.getConfiguration().getTerms(), snapshot->terms),
            "invalid term history");
    snapshot->state = payload(source.getState());
    return {source.getTerm(), std::move(snapshot), time(source.getSentNs()), source.getOffset(),
            source.getDone()};
}

raft::SnapshotReply FrameReader::snapshot_reply(capn::SnapshotReply::Reader source) const {
    return {source.getTerm(), source.getIndex(), source.getReceived(), time(source.getSentNs())};
}

/// One without sense is left out: the Append is worth having without it.
std::optional<Tick> FrameReader::tick(capn::Tick::Reader source) {
    const bool sound = is_sound_time(source.getToldNs()) && is_sound_time(source.getStrayedNs()) &&
                       is_sound_time(source.getAskedNs()) && is_sound_time(source.getHeardNs());
    if (!sound) return std::nullopt;
    return Tick{base::Nanos(source.getToldNs()),
                base::Nanos(source.getStrayedNs()),
                base::Nanos(source.getAskedNs()),
                base::Nanos(source.getHeardNs()),
                median_in(source),
                wall_clock_kind(source.getIsTai())};
}

bool FrameReader::raft_frame(capn::Frame::Body::Reader source, RaftFrame& frame) const {
    raft::Message& message = frame.message;
    switch (source.which()) {
        case capn::Frame::Body::VOTE_REQUEST:
            message = vote_request(source.getVoteRequest());
            break;
        case capn::Frame::Body::VOTE_REPLY:
            message = vote_reply(source.getVoteReply());
            frame.clock = clock_report_in(source.getVoteReply());
            break;
        case capn::Frame::Body::APPEND:
            message = append(source.getAppend());
            read_entries(source.getAppend(), std::get<raft::Append>(message));
            frame.is_packed = unpack_entries(source.getAppend(), std::get<raft::Append>(message));
            if (source.getAppend().hasTick()) frame.tick = tick(source.getAppend().getTick());
            break;
        case capn::Frame::Body::APPEND_REPLY:
            read_append_reply(source.getAppendReply(), frame);
            frame.clock = clock_report_in(source.getAppendReply());
            frame.wall = wall_sample_in(source.getAppendReply());
            break;
        case capn::Frame::Body::INSTALL_SNAPSHOT:
            message = install_snapshot(source.getInstallSnapshot());
            break;
        case capn::Frame::Body::SNAPSHOT_REPLY:
            message = snapshot_reply(source.getSnapshotReply());
            break;
        case capn::Frame::Body::TIMEOUT_NOW:
            message = raft::TimeoutNow{
                source.getTimeoutNow().getTerm(),
                std::chrono::microseconds(source.getTimeoutNow().getWriteTimeUs())};
            break;
        default:
            return false;
    }
    require(raft::is_sound(message), "invalid or inconsistent fields in a Raft message");
    return true;
}

}  // namespace quorate::wire
