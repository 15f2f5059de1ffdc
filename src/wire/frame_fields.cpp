#include "wire/frame_fields.h"

namespace quorate::wire {

namespace {

/// Leaves room for arithmetic on log indexes and sequence numbers.
constexpr std::uint64_t max_counter = (std::uint64_t{1} << 62) - 1;
/// Lets the receiver add and subtract three clock readings without overflow.
constexpr base::Nanos max_clock_reading{(std::int64_t{1} << 61) - 1};
constexpr consensus::TimeRange clock_reading{-max_clock_reading, max_clock_reading};

// ---- founding, joining and leaving ----

void describe(Fields<capn::OtherDeployment> fields, OtherDeployment& reply) {
    FIELD(Nonce, reply.nonce);
    FIELD(ReadOnly, reply.read_only);
}

void describe(Fields<capn::FoundingProposal> fields, FoundingProposal& proposal,
              const DecodeLimits& limits) {
    ID(Founding, proposal.founding, required);
    FIELD(SentNs, proposal.sent, valid_time);
    RECORD(Spec, proposal.spec);
    LIST(Invited, proposal.invited, limits.contacts);
}

void describe(Fields<capn::FoundingAck> fields, FoundingAck& ack) {
    ID(Founding, ack.founding, required);
    FIELD(SentNs, ack.sent, valid_time);
    FIELD(HighestEpoch, ack.highest_epoch, max_epoch);
    FIELD(WallSeconds, ack.wall_seconds);
    FIELD(Accepted, ack.accepted);
    FIELD(Waiting, ack.waiting);
    RECORD(Self, ack.self);
}

void describe(Fields<capn::FoundingDone> fields, FoundingDone& done, const DecodeLimits& limits) {
    RECORD(Founding, done.founding);
    FIELD(ByAll, done.by_all);
    if (!fields.reads()) return;
    require(done.founding.roster.size() <= limits.members, "too many members in a founding roster");
    require(!find_problem(done.founding.spec), "invalid group spec in a founding record");
}

void describe(Fields<capn::JoinRequest> fields, JoinRequest& request) {
    RECORD(Self, request.self);
    RECORD(Spec, request.spec);
    FIELD(Nonce, request.nonce);
    FIELD(TieBreaker, request.tie_breaker);
}

void describe(Fields<capn::JoinReply> fields, JoinReply& reply) {
    ID(Leader, reply.leader);
    FIELD(Nonce, reply.nonce);
    FIELD(Answer, reply.answer, JoinReply::Answer::refused);
    FIELD(Refusal, reply.refusal);  // A later release may add values, so none is invalid.
    if (fields.carries(reply.leader_endpoint))
        FIELD(LeaderEndpoint, reply.leader_endpoint, is_endpoint_or_empty);
    if (fields.carries(reply.reason)) FIELD(Reason, reply.reason, is_sentence);
    fields.require(reply.answer != JoinReply::Answer::redirect || !reply.leader_endpoint.empty(),
                   "missing leader endpoint in a join redirect");
}

void describe(Fields<capn::StateRequest> fields, StateRequest& request) {
    RECORD(AsOf, request.as_of);
    FIELD(Offset, request.offset);
    FIELD(Bytes, request.bytes);
}

void describe(Fields<capn::StatePiece> fields, StatePiece& piece) {
    RECORD(AsOf, piece.as_of);
    FIELD(Size, piece.size);
    FIELD(Offset, piece.offset, piece.size);
    FIELD(Data, piece.data, piece.size - piece.offset);
    fields.require(piece.as_of.index <= max_counter, "log index out of range");
}

void describe(Fields<capn::Farewell> fields, Farewell& farewell) {
    FIELD(Term, farewell.term);
    FIELD(Clean, farewell.clean);
    FIELD(Messages, farewell.messages);
}

// ---- requests to the leader ----

void describe(Fields<capn::ProposalReply> fields, ProposalReply& reply) {
    FIELD(Request, reply.request);
    FIELD(Error, reply.error, ErrorCode::internal);
    if (fields.carries(reply.reason)) FIELD(Reason, reply.reason, is_sentence);
}

template <Mode mode>
void describe(Fields<capn::Sync, mode> fields, Sync& sync) {
    FIELD(Round, sync.round);
    FIELD(HeldIndex, sync.confirmation.index);
    FIELD(HeldTerm, sync.confirmation.term);
    FIELD(HeldToken, sync.confirmation.token);
    FIELD(HeldChecksum, sync.confirmation.checksum);
}

template <Mode mode>
void describe(Fields<capn::SyncReply, mode> fields, SyncReply& reply) {
    FIELD(Round, reply.round);
    FIELD(Index, reply.index);
}

void describe(Fields<capn::SessionKept> fields, SessionKept& kept) {
    FIELD(AskedNs, kept.asked);
    FIELD(Session, kept.session);
    FIELD(LeftNs, kept.left);
    FIELD(LockRemovedAt, kept.lock_removed_at);
}

void describe(Fields<capn::Clients> fields, base::Nanos& asked,
              std::vector<std::uint64_t>& sessions) {
    FIELD(AskedNs, asked);
    LIST(Sessions, sessions, consensus::Clients::most);
}

// ---- topic filters and mirrors ----

void describe(Fields<capn::TopicFilter> fields, TopicFilter& filter) {
    FIELD(Step, filter.step, TopicFilter::Step::confirm);
    FIELD(Number, filter.number);
    LIST(Hashes, filter.hashes, TopicFilter::max_prefixes);
}

template <Mode mode>
void describe(Fields<capn::BlockVersion, mode> fields, base::BlockVersion& version) {
    FIELD(Epoch, version.token.epoch, max_epoch);
    FIELD(Term, version.token.term);
    FIELD(Sequence, version.sequence, max_counter);
}

template <Mode mode>
void describe(Fields<capn::MirrorRequest, mode> fields, MirrorRequest& request) {
    FIELD(Name, request.name, base::is_identifier);
    RECORD(Newest, request.newest);
    FIELD(Capacity, request.capacity);
    FIELD(SentNs, request.sent, clock_reading);
    FIELD(QueryTerm, request.query_term);
    FIELD(TakesPieces, request.takes_pieces);
    FIELD(Piece, request.piece);
}

template <Mode mode>
void describe(Fields<capn::MirrorBlock, mode> fields, MirrorBlock& block) {
    FIELD(Name, block.name, base::is_identifier);
    RECORD(Version, block.version);
    FIELD(PublishedNs, block.published, clock_reading);
    FIELD(QueryTerm, block.query_term);
    FIELD(IsNewest, block.is_newest);
    FIELD(Piece, block.piece);
    FIELD(Size, block.size);
    FIELD(Offset, block.offset, block.size);
    FIELD(Data, block.data, block.size - block.offset);
}

void describe_rare(Fields<capn::Frame::Body> fields, Body& body, const DecodeLimits& limits) {
    if (auto* hello = CASE(Hello, Hello, body)) return RECORD(Hello, *hello, limits);
    if (auto* reply = CASE(HelloReply, HelloReply, body)) return RECORD(HelloReply, *reply, limits);
    if (auto* beacon = CASE(Beacon, Beacon, body)) return RECORD(Beacon, *beacon);
    if (auto* keep = CASE(KeepSession, KeepSession, body)) return FIELD(KeepSession, keep->asked);
    if (auto* kept = CASE(SessionKept, SessionKept, body)) return RECORD(SessionKept, *kept);
    if (auto* keep = CASE(KeepClients, KeepClients, body))
        return RECORD(KeepClients, keep->asked, keep->sessions);
    if (auto* kept = CASE(ClientsKept, ClientsKept, body))
        return RECORD(ClientsKept, kept->asked, kept->sessions);
    if (auto* filter = CASE(TopicFilter, TopicFilter, body)) return RECORD(TopicFilter, *filter);
    if (auto* reply = CASE(ProposalReply, ProposalReply, body))
        return RECORD(ProposalReply, *reply);
    if (auto* properties = CASE(Properties, Properties, body))
        return describe_properties(fields, properties->all);
    if (auto* reply = CASE(OtherDeployment, OtherDeployment, body))
        return RECORD(OtherDeployment, *reply);
    if (auto* proposal = CASE(FoundingProposal, FoundingProposal, body))
        return RECORD(FoundingProposal, *proposal, limits);
    if (auto* ack = CASE(FoundingAck, FoundingAck, body)) return RECORD(FoundingAck, *ack);
    if (auto* done = CASE(FoundingDone, FoundingDone, body))
        return RECORD(FoundingDone, *done, limits);
    if (auto* request = CASE(JoinRequest, JoinRequest, body)) return RECORD(JoinRequest, *request);
    if (auto* reply = CASE(JoinReply, JoinReply, body)) return RECORD(JoinReply, *reply);
    if (auto* request = CASE(StateRequest, StateRequest, body))
        return RECORD(StateRequest, *request);
    if (auto* piece = CASE(StatePiece, StatePiece, body)) return RECORD(StatePiece, *piece);
    if (auto* farewell = CASE(Farewell, Farewell, body)) return RECORD(Farewell, *farewell);
    if (auto* request = CASE(Inspect, Inspect, body)) return RECORD(Inspect, *request);
    if (auto* response = CASE(Inspection, Inspection, body))
        return RECORD(Inspection, *response, limits);
    consensus::reject("unknown frame type");
}

}  // namespace

template <Mode mode>
void describe(Fields<capn::Frame::Body, mode> fields, Body& body, const DecodeLimits& limits) {
    if (auto* block = CASE(MirrorBlock, MirrorBlock, body)) return RECORD(MirrorBlock, *block);
    if (auto* request = CASE(MirrorRequest, MirrorRequest, body))
        return RECORD(MirrorRequest, *request);
    if (auto* sync = CASE(Sync, Sync, body)) return RECORD(Sync, *sync);
    if (auto* reply = CASE(SyncReply, SyncReply, body)) return RECORD(SyncReply, *reply);
    describe_rare(fields, body, limits);
}

template void describe(Fields<capn::Frame::Body, Mode::read>, Body&, const DecodeLimits&);
template void describe(Fields<capn::Frame::Body, Mode::measure>, Body&, const DecodeLimits&);
template void describe(Fields<capn::Frame::Body, Mode::write>, Body&, const DecodeLimits&);

}  // namespace quorate::wire
