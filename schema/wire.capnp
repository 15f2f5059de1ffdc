# The frames that members exchange over the network.
#
# A frame is an 8-byte prefix followed by one Cap'n Proto segment whose root is a Frame, without a
# segment table. The prefix is 'Q' 'R' 'T', a zero byte, the protocol version (16 bits,
# little-endian) and two zero bytes. The receiver can therefore check the version before it parses
# the segment.
#
# A beacon datagram holds one frame or a bundle of frames. A bundle starts with the same prefix,
# except that its seventh byte is 1. Each frame follows, preceded by its length (64 bits,
# little-endian).
#
# Protocol versions:
#   1  first version
# A field or body type may be appended under the same version if the previous release can safely ignore it,
# or if it is sent only in groups whose protocol level includes it (Command.moveOn in log.capnp).
# Avoid ever adding a second version, because members with different versions cannot communicate.
# Never renumber fields.
#
# Times are in nanoseconds unless the field's name ends in Ms or Us. An id is 128 bits, stored as two
# words; all zeros means no id.
@0xb4e948a79036a69c;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("quorate::schema::wire");

using Log = import "log.capnp";

struct Frame {
  group @0 :Text;  # the group's name, TYPE.INSTANCE
  incarnation :group {
    high @1 :UInt64;
    low @2 :UInt64;
  }
  sender :group {
    high @3 :UInt64;
    low @4 :UInt64;
  }
  receiver :group {
    high @5 :UInt64;
    low @6 :UInt64;
  }
  body :union {
    hello @7 :Hello;
    helloReply @8 :Hello;
    foundingProposal @9 :FoundingProposal;
    foundingAck @10 :FoundingAck;
    foundingDone @11 :FoundingDone;
    joinRequest @12 :JoinRequest;
    joinReply @13 :JoinReply;
    voteRequest @14 :VoteRequest;
    voteReply @15 :VoteReply;
    append @16 :Append;
    appendReply @17 :AppendReply;
    installSnapshot @18 :InstallSnapshot;
    timeoutNow @19 :TimeoutNow;
    proposal @20 :Proposal;
    proposalReply @21 :ProposalReply;
    appMessages @22 :AppMessages;
    farewell @23 :Farewell;
    beacon @24 :Beacon;
    snapshotReply @25 :SnapshotReply;
    otherDeployment @26 :OtherDeployment;
    sync @27 :Sync;
    syncReply @28 :SyncReply;
    proposals @29 :List(Proposal);  # two or more proposals; a single one is sent as `proposal`
    inspect @30 :Inspect;
    inspection @31 :Inspection;
    # Asks the leader to confirm the sender's registry session, which owns the sender's locks. The
    # value is the sender's clock reading, which the response echoes.
    keepSession @32 :Int64;
    sessionKept @33 :SessionKept;
    properties @34 :List(Log.Property);  # for leaderless groups: all properties of the sender
    # Lists the ZooKeeper client sessions that the sender has heard from, and asks the leader to
    # keep them alive.
    keepClients @37 :Clients;
    clientsKept @38 :Clients;       # the response to keepClients: the sessions that the leader confirms
    mirrorRequest @39 :MirrorRequest;
    mirrorBlock @40 :MirrorBlock;
    topicFilter @42 :TopicFilter;
    stateRequest @44 :StateRequest;
    statePiece @45 :StatePiece;
  }
  run @35 :UInt64;              # the sender's start count if it is durable; 0 if it is volatile
  # The receiver's start count as the sender knows it; 0 if volatile or unknown.
  receiverRun @36 :UInt64;
  token @41 :UInt32;            # a random number for `run`; 0 if the sender is volatile
  readsPacked @43 :Bool;        # always set; 0.5.0 sends PackedEntries only to a peer that sets it
}

# ---- peer discovery ----

struct Introduction {
  name @0 :Text;
  endpoint @1 :Text;
  role @2 :Log.Role;
  level @3 :UInt16 = 1;         # as MemberRecord.level in log.capnp
  # A hash of the sender's authorized keys; 0 without keys. Only a Hello or its reply has it,
  # because a beacon is not encrypted. It fills a gap in this struct, so it costs no bytes.
  keysDigest @4 :UInt32;
  application @5 :Application;  # null if the sender belongs to none
}

# Keeps apart applications that use the same group name (docs/internals/members.md, Applications).
struct Application {
  name @0 :Text;
  adopted @1 :Bool;             # the sender has no MemberOptions::application, and follows a peer that has
}

struct Standing {
  incarnation :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  leader :group {
    high @2 :UInt64;
    low @3 :UInt64;
  }
  epoch @4 :UInt64;
  quorum @5 :Bool;
  lease @6 :Bool;
  leaderEndpoint @7 :Text;
  company @8 :Bool;             # for a leaderless group, which has no incarnation: the sender has at least one peer
  # A second group size, besides the one in the sender's spec; 0 if there is none. If the sender has
  # joined, this is the larger size of a pending resize. Otherwise it is the size that the sender
  # had before it adopted a larger size that may never have taken effect.
  otherSize @9 :UInt32;
  # The sender may join a group but not found one, because its data directory was repaired and it
  # must get its data from other members.
  onlyJoins @10 :Bool;
  unused @11 :Bool;             # for a durable group: the sender knows of no committed entry and no application data
  # The end of the sender's log. Set only if the sender has no quorum and offers to carry its
  # registry over to the next incarnation.
  inheritance @12 :LogEnd;
  # The number of times that the group's timing had changed when the sender's current timing was
  # set. It serves as that timing's version.
  retimings @13 :UInt32;
  # The time since the sender started, if it has not yet been in an incarnation. Otherwise 0.
  uptimeMs @14 :UInt32;
  tokenEpoch @15 :UInt64;       # the epoch of the incarnation's fencing tokens; 0 before its first commit
  recovered @16 :Bool;          # `quorate recover` created the incarnation
  empty @17 :Bool;              # for a durable group: the sender has no application data
  # Set in every reply, and in a Hello to a peer outside the sender's roster.
  seniority @18 :Seniority;
  # The newest protocol level that the sender supports; 0 if that is below 7.
  newestLevel @19 :UInt16;
  tieBreaker @20 :Bool;         # MemberOptions::tie_breaker
  level @21 :UInt16;            # the incarnation's protocol level; only 0.5.0 reads it
  # In a leader's last Hello: its empty incarnation ends, so that the next can start from a survivor's state.
  dissolves @22 :Bool;
}

# Decides which incarnation survives a split (docs/internals/protocol.md, Split).
struct Seniority {
  ageNs @0 :Int64;              # since the founding, or since a recovered member's first start
  ledForNs @1 :Int64;           # since the incarnation last lacked a leader for longer than a failover
  size @2 :UInt32;
  versions @3 :Versions;        # set by a leader that has met another incarnation
  verdict @4 :Verdict;          # of a lease holder, about the receiver's incarnation
  ground @5 :Ground;            # the rule behind the verdict
  grows @6 :Bool;               # a resize to a larger size is pending, or the sender is configured with one
  adopts @7 :Bool;              # the incarnation is new and empty, and would end for a survivor's state
  origin @8 :LogEnd;            # the state that the incarnation has carried over, if the sender knows of one

  enum Versions { unknown @0; current @1; mixed @2; }
  enum Verdict { none @0; stays @1; concedes @2; }
  enum Ground { date @0; size @1; keptQuorum @2; recovery @3; data @4; age @5; }
}

# The position of the last entry in a member's log.
struct LogEnd {
  epoch @0 :UInt64;
  term @1 :UInt64;
  index @2 :UInt64;
  tokenEpoch @3 :UInt64;        # the epoch of the fencing tokens there; 0 from 0.5.0
}

# Fetches the state that a member offers in Standing.inheritance, although it cannot found
# (docs/internals/protocol.md, State carry-over). Such a member of 0.5.0 offers none.
struct StateRequest {
  asOf @0 :LogEnd;
  offset @1 :UInt64;
  bytes @2 :UInt32;
}

struct StatePiece {
  asOf @0 :LogEnd;
  offset @1 :UInt64;
  size @2 :UInt64;              # of the whole snapshot
  data @3 :Data;
}

struct Contact {
  id :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  endpoint @2 :Text;
  key @3 :Data;                 # the member's public key; only a hint for connecting
}

struct Hello {
  self @0 :Introduction;
  standing @1 :Standing;
  spec @2 :Log.GroupSpec;
  nonce @3 :UInt64;
  contacts @4 :List(Contact);
  provenance @5 :Provenance;    # set by durable members
}

# Lets members recognize copies of data directories. The last four fields are set only in a reply.
struct Provenance {
  tokens @0 :List(UInt32);      # of the sender's most recent starts, beginning with the current one
  admitted @1 :Bool;            # the group has committed the sender's current start
  objection @2 :Objection;      # whether the sender takes the receiver's directory for a copy
  # The commit index and the terms up to it: with an objection, or from a lease holder to a member that only joins.
  commit @3 :UInt64;
  terms @4 :List(TermSpan);
  # From a lease holder to a member that only joins: how many entries up to `commit` are on the disk
  # of no live member that stores data.
  unstored @5 :UInt64;

  enum Objection { none @0; suspected @1; confirmed @2; }
}

struct Beacon {
  self @0 :Introduction;
  standing @1 :Standing;
  key @2 :Data;                 # the sender's public key; only a hint for connecting
  alsoAt @3 :List(Text);        # the sender's endpoints on further networks; at most three
}

# The response to a Hello whose sender did not prove that it knows the deployment's token, or has a read-only key.
struct OtherDeployment {
  nonce @0 :UInt64;
  readOnly @1 :Bool;            # the reason is the key
}

# ---- founding and joining ----

struct FoundingProposal {
  founding :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  sentNs @2 :Int64;
  spec @3 :Log.GroupSpec;
  invited @4 :List(Contact);
}

struct FoundingAck {
  founding :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  sentNs @2 :Int64;
  highestEpoch @3 :UInt64;
  accepted @4 :Bool;
  waiting @5 :Bool;
  self @6 :Introduction;
  wallSeconds @7 :UInt32;       # the sender's CLOCK_REALTIME; 0 if not reported
}

struct FoundingDone {
  founding @0 :Log.Founding;
  byAll @1 :Bool;
}

struct JoinRequest {
  self @0 :Introduction;
  spec @1 :Log.GroupSpec;
  nonce @2 :UInt64;
  tieBreaker @3 :Bool;
}

struct JoinReply {
  leader :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  nonce @2 :UInt64;
  answer @3 :Answer;
  leaderEndpoint @4 :Text;
  reason @5 :Text;
  refusal @6 :UInt8;  # wire::JoinReply::Refusal

  enum Answer { pending @0; redirect @1; noLeader @2; refused @3; }
}

# ---- Raft ----

struct VoteRequest {
  term @0 :UInt64;
  lastIndex @1 :UInt64;
  lastTerm @2 :UInt64;
  handedOn @3 :UInt64;
  deadLeader :group {
    high @4 :UInt64;
    low @5 :UInt64;
  }
  sentNs @6 :Int64;
  preVote @7 :Bool;
}

struct VoteReply {
  term @0 :UInt64;
  sentNs @1 :Int64;
  granted @2 :Bool;
  preVote @3 :Bool;
  refusal @4 :Refusal;
  owedNs @5 :Int64;             # remaining time of leases that members other than the candidate may still hold
  # Minimum time for which the voter will support no other leader; 0 means the receiver's
  # election_min.
  promisedForNs @6 :Int64;
  clock @7 :ClockReport;        # set if the voter knows the group clock
  writeTimeUs @8 :UInt32;       # microseconds that the sender's last disk write took; 0 if it was fast
  # The voter's last entry.
  heldIndex @9 :UInt64;
  heldTerm @10 :UInt64;
  heldToken @11 :UInt32;
  heldChecksum @12 :UInt32;

  enum Refusal {
    none @0;
    staleTerm @1;
    sticky @2;
    logBehind @3;
    votedAlready @4;
    withheld @5;
  }
}

struct Configuration {
  voters @0 :List(Log.Id);
  outgoing @1 :List(Log.Id);
  learners @2 :List(Log.Id);
  # The members of `voters` or `outgoing` that store no application data.
  witnesses @3 :List(Log.Id);
  seats @4 :UInt32;  # number of seats for `voters`; at least 1
  outgoingSeats @5 :UInt32;     # number of seats for `outgoing`; 0 if `outgoing` is empty
  terms @6 :List(TermSpan);     # only in a durable group's snapshot: the last terms that it covers
}

# The log entries from `first` up to the next span's `first` have this term.
struct TermSpan {
  term @0 :UInt64;
  first @1 :UInt64;
  token @2 :UInt32;             # Frame.token of the term's leader; 0 if unknown
}

# A log entry. Its index is implicit: the first entry of an Append has index prevIndex + 1.
struct Entry {
  term @0 :UInt64;
  union {
    noop @1 :Void;
    configuration @2 :Configuration;
    command @3 :Data;           # an encoded Log.Command
    # An encoded Log.Command with application data. Empty when sent to a witness that holds a seat.
    application @4 :Data;
  }
  token @5 :UInt32;             # of a no-op: TermSpan.token; of any other entry: its running checksum, or 0
}

# An Append may have a third pointer, to PackedEntries, which then replace `entries`. That pointer is
# not declared, because it would lengthen every Append. Declare it before you add another pointer.
struct Append {
  term @0 :UInt64;
  prevIndex @1 :UInt64;
  prevTerm @2 :UInt64;
  commit @3 :UInt64;
  sentNs @4 :Int64;
  successorRank @5 :UInt32;
  entries @6 :List(Entry);
  commitOnly @7 :Bool;
  owedNs @8 :Int64;             # remaining time of leases that former leaders may still hold
  tick @9 :Tick;                # with a wall clock, set about once per heartbeat
  votersHeard @10 :UInt8;       # voters that the leader has heard from recently, including itself; 0 if not reported
  mayFail @11 :UInt8;           # how many of those voters can fail before the group loses its quorum
  prevToken @12 :UInt32;        # TermSpan.token of prevTerm
  prevChecksum @13 :UInt32;     # the running checksum at prevIndex; 0 if unknown
  handOver @14 :UInt8;          # raft::HandOver, for a receiver that is stopping
  diskStalled @15 :Bool;        # see AppendReply.diskStalled
  silentHolder @16 :Bool;       # see GroupStatus::silent_holder; 0.5.0 ignores it
  heldByAll @17 :UInt64;        # every member holds the log up to this index; 0 from 0.5.0
}

# Describes a run of entries in a flat Append (src/wire/flat_frames.h). Its size is fixed.
struct FlatRun {
  term @0 :UInt64;
  checksum @1 :UInt32;          # of the first entry; unless it is 0, the others count up from it
  count @2 :UInt32;             # the number of entries
  bytes @3 :UInt32;             # the size of their data as it is stored
  isApplication @4 :Bool;       # the entries are Entry.application, and otherwise Entry.command
  headBytes @5 :UInt8;          # these two are base::CommonHead
  counterAt @6 :UInt8;
}

# The entries of an Append, with each ballot (Log.CastVote) reduced to six bytes. The receiver
# restores the exact entries.
struct PackedEntries {
  # One code for each entry, in log order. Bits 0 and 1 are 0 for no, 1 for yes, 2 for an
  # unsynchronised no, and 3 for the next entry of `others`. In a ballot's code, bit 2 moves on to the
  # next id in `polls`, and the remaining bits are an index into `voters`. A ballot is a command, and
  # has the term of the entry before it.
  codes @0 :List(UInt16);
  checksums @1 :List(UInt32);   # Entry.token of each ballot
  polls @2 :List(Log.Id);
  voters @3 :List(Log.Id);
  others @4 :List(Entry);
}

# A sample of the group clock, sent by the leader to one follower. askedNs echoes rawNs from the
# follower's last AppendReply, and heardNs is the group time at which that reply arrived (0 if there
# was none).
struct Tick {
  toldNs @0 :Int64;             # group time when this frame was sent
  strayedNs @1 :Int64;          # accumulated error that new leaders may have introduced when taking over the clock
  askedNs @2 :Int64;
  heardNs @3 :Int64;
  takesReports @4 :Bool;        # unused
  # The median of the voters' wall clocks (base::ClockMedian).
  hasMedian @5 :Bool;
  isTai @6 :Bool;               # false for CLOCK_REALTIME
  medianOffsetNs @7 :Int64;     # the median minus group time
  medianErrorNs @8 :Int64;
  medianSpreadNs @9 :Int64;
  medianScatterNs @10 :Int64;
}

# A member's estimate of the group clock when it sent the frame.
struct ClockReport {
  timeNs @0 :Int64;
  errorNs @1 :Int64;
  strayedNs @2 :Int64;
  # The term of the leader whose clock the sender measured. If it is 0, the report shows only that
  # the time is at least timeNs - errorNs.
  term @3 :UInt64;
}

# The sender's wall clock, measured against the group clock.
struct WallSample {
  offsetNs @0 :Int64;           # the wall clock minus group time
  errorNs @1 :Int64;
  strayedNs @2 :Int64;          # Tick.strayedNs of that group clock
  isTai @3 :Bool;
  isTrusted @4 :Bool;           # false if the sender knows that it has no time service
  boundUs @5 :UInt32;           # how far the sender's clock may be off without a fault; 0 if not stated
}

struct AppendReply {
  term @0 :UInt64;
  match @1 :UInt64;
  hintIndex @2 :UInt64;
  hintTerm @3 :UInt64;
  sentNs @4 :Int64;
  accepted @5 :Bool;
  needsSnapshot @6 :Bool;
  promise @7 :Bool;
  priority @8 :UInt8;
  rawNs @9 :Int64;              # the sender's CLOCK_MONOTONIC_RAW; 0 if not reported
  declines @10 :Bool;           # the sender declines to become the leader
  promisedForNs @11 :Int64;     # see VoteReply.promisedForNs
  clock @12 :ClockReport;       # set while the leader's group clock is behind the sender's
  writeTimeUs @13 :UInt32;      # see VoteReply.writeTimeUs
  diskStalled @14 :Bool;        # a disk write of the sender has been pending for seconds
  wall @15 :WallSample;         # set in the first reply after a Tick
  heldFor @16 :UInt16;          # the part of the time since sentNs that was not spent on the network,
                                # in units of 100 us and rounded up; 0 if not reported
  stopping @17 :Bool;           # the sender is stopping; in a pair, it gives up its vote
  attentive @18 :Bool;          # the sender's component is running, and has been for a while
  lapsed @19 :Bool;             # the sender's component is silent, or was recently
  # The sender's last entry, or the one that contradicts the Append. 0 unless it is of `term`.
  heldIndex @20 :UInt64;
  heldToken @21 :UInt32;
  heldChecksum @22 :UInt32;
}

struct InstallSnapshot {
  term @0 :UInt64;
  sentNs @1 :Int64;
  index @2 :UInt64;
  snapshotTerm @3 :UInt64;
  configuration @4 :Configuration;
  state @5 :Data;  # the chunk of the serialized snapshot (see Log.State) that starts at `offset`
  offset @6 :UInt64;
  done @7 :Bool;                # this is the last chunk
  checksum @8 :UInt32;          # the running checksum at `index`; 0 if unknown
}

struct SnapshotReply {
  term @0 :UInt64;
  index @1 :UInt64;
  received @2 :UInt64;
  sentNs @3 :Int64;
}

struct TimeoutNow {
  term @0 :UInt64;
  writeTimeUs @1 :UInt32;       # the longest AppendReply.writeTimeUs among the voters
}

# ---- requests to the leader, and application messages ----

struct Proposal {
  request @0 :UInt64;
  command @1 :Data;             # an encoded Log.Command
  # Only for a leader that announces level 9. If it is not empty, `command` is the buffer of a run of
  # ordered messages with consecutive request numbers, and this is its table of offsets.
  starts @2 :Data;
}

struct ProposalReply {
  request @0 :UInt64;
  error @1 :ErrorCode;
  reason @2 :Text;  # if not empty, the error message
}

# Requests the leader's commit index (ReadIndex). The leader responds after a quorum has confirmed
# its leadership.
struct Sync {
  round @0 :UInt64;
  # The sender's last entry, if the sender confirms the leader of its term. Otherwise, and from 0.5.0, all are 0.
  heldIndex @1 :UInt64;
  heldTerm @2 :UInt64;
  heldToken @3 :UInt32;
  heldChecksum @4 :UInt32;
}

struct SyncReply {
  round @0 :UInt64;             # echoed from the Sync
  index @1 :UInt64;             # the leader's commit index
}

struct SessionKept {
  askedNs @0 :Int64;            # the requester's clock, echoed from keepSession
  session @1 :UInt64;
  # Duration, from askedNs, for which the session's locks will not be granted to another session.
  leftNs @2 :Int64;
  lockRemovedAt @3 :UInt64;     # no lock node of the session was removed after this change number; 0 from 0.5.0
}

struct Clients {
  askedNs @0 :Int64;            # the requester's clock, which the response echoes
  sessions @1 :List(UInt64);
}

enum ErrorCode {
  noLeader @0;
  noQuorum @1;
  unknownOutcome @2;
  notCoordinated @3;
  notLeader @4;
  unknownMember @5;
  unknownPoll @6;
  alreadyVoted @7;
  tooLate @8;
  tooLarge @9;
  wouldBlock @10;
  clockUnsynchronised @11;
  badArgument @12;
  refused @13;
  cannotBind @14;
  left @15;
  lost @16;
  internal @17;
  noAnswer @18;
  notPermitted @19;
  timeout @20;
  noNode @21;
  nodeExists @22;
  notEmpty @23;
  badVersion @24;
  noAccess @25;
  sessionLost @26;
  ephemeralParent @27;
  rolledBack @28;
}

# A batch of application messages from one member to another, in send order. `sequence` increases
# with each such frame of the sender, across all receivers, so that the receiver can discard late
# and duplicate frames. `before` is the number of messages sent to this receiver before this frame.
# A frame without messages only reports `before`.
struct AppMessages {
  sequence @0 :UInt64;
  epoch @1 :UInt64;
  term @2 :UInt64;
  fromLeader @3 :Bool;
  messages @4 :List(AppMessage);
  before @5 :UInt64;
  filterQuery @6 :UInt32;       # if nonzero, requests the receiver's TopicFilter
}

# A step in the lease of a subscriber's topic filter to a publisher (docs/internals/members.md, Topic
# filters). Each such frame follows from a filterQuery.
struct TopicFilter {
  step @0 :Step;
  number @1 :UInt64;            # a grant repeats filterQuery, and a confirmation the revocation's number
  hashes @2 :List(UInt32);      # for a grant: the 32-bit FNV-1a hash of each subscribed prefix
  enum Step { grant @0; revoke @1; confirm @2; }
}

struct AppMessage {
  sentNs @0 :Int64;
  address @1 :Address;
  data @2 :Data;

  # If `address` is `question` or `answer`: the question's id, chosen by the member that sent the
  # question.
  question @3 :UInt32;
  stamp @4 :UInt64;  # the send time (src/group/core/message_age.h); 0 if the sender has none
  enum Address { group @0; leader @1; member @2; question @3; answer @4; news @5; }
}

struct Farewell {
  term @0 :UInt64;
  # True if the sender leaves voluntarily, or abandons the incarnation to carry its registry over.
  # If such departures cost a volatile group its quorum, the remaining members carry the registry
  # over to the next incarnation. Always false in a leaderless group.
  clean @1 :Bool;
  # How many unreplicated messages the sender has sent to the receiver.
  messages @2 :UInt64;
}

# ---- queries from non-members (quorate status, members, watch, elections) ----

# A query from a non-member to the member that listens at an endpoint. The frame has no receiver id
# and may omit the group's name, which the client need not know.
struct Inspect {
  nonce @0 :UInt64;
  subject @1 :Subject;
  replyTo @2 :Text;             # the endpoint to send the response to
  path @3 :Text;                # for `registry`: the root of the subtree to read
  levels @4 :UInt32;            # for `registry`: the number of levels to read below `path`
  after @5 :Text;               # for `registry`: the last path of the previous page; empty for the first page
  # For `registry`: an id chosen by the client. Pages requested with the same id come from one
  # snapshot.
  view @6 :UInt64;
  parts @7 :List(Log.RegistryPart);  # for `change`: the transaction to apply
  polls @8 :Bool;               # for `status`: return poll records instead
  paced @9 :Bool;               # for `registry`: the member may shorten pages to suit the link
  continueAlone @10 :Bool;      # for `status`: call Group::continue_alone()
  # For `registry`: if nonzero, the read must be linearizable, and may wait this long for the leader.
  syncWithinMs @11 :UInt32;
  # The next three fields are for `registry`.
  maxDataBytes @12 :UInt32 = 0xffffffff;  # how much of each node's data to send for `path`
  further @13 :List(Subtree);   # the subtrees to read after `path`, as far as the page has room
  continues @14 :Bool;          # a later request of this view will name more subtrees
  # For `status`: if set, begin to transfer leadership to this member, or to the best voter if the id
  # is zero. 0.5.0 ignores it, and responds with its status.
  transferTo @15 :Log.Id;

  struct Subtree {
    path @0 :Text;
    levels @1 :UInt32;
    maxDataBytes @2 :UInt32;
  }
  enum Subject { status @0; elections @1; registry @2; change @3; }
}

struct Inspection {
  nonce @0 :UInt64;
  name @1 :Text;                # name of the responding member
  union {
    status @2 :Status;
    elections @3 :List(Election);
    registry @4 :RegistryPage;
    change @5 :ChangeDone;
    polls @6 :List(PollRecord);
  }
  machines @7 :List(MachineStatus);  # accompanies `status`, as do the following fields
  paths @8 :List(PathStatus);
  datagramProblem @9 :Text;
  transfers @10 :List(TransferStatus);
  keyFile @11 :Text;            # the file that authorizes the client's key at this member
  attendance @12 :Attendance;   # accompanies a status
  budgets @13 :List(BudgetStatus);
}

# See include/quorate/budget_status.h.
struct BudgetStatus {
  struct Holder {
    name @0 :Text;
    want @1 :UInt64;
    share @2 :UInt64;
    hung @3 :Bool;
    gone @4 :Bool;
    problem @5 :Text;
  }
  path @0 :Text;
  total @1 :UInt64;
  requestedTotal @2 :UInt64;
  floor @3 :UInt64;
  holders @4 :List(Holder);
  floors @5 :UInt32;
}

# The planned members that take no part in the group.
struct Attendance {
  struct Member {
    name @0 :Text;
    endpoint @1 :Text;
    problem @2 :Text;
  }
  missing @0 :UInt32;
  known @1 :List(Member);
}

# See include/quorate/transfer_status.h.
struct TransferStatus {
  kind @0 :Kind;
  id @1 :Log.Id;
  name @2 :Text;
  doneBytes @3 :UInt64;
  totalBytes @4 :UInt64;
  bytesPerSecond @5 :UInt64;

  enum Kind { snapshot @0; log @1; upload @2; }
}

# See include/quorate/path_status.h.
struct PathStatus {
  id :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  name @2 :Text;
  endpoint @3 :Text;
  state @4 :State;
  roundTripNs @5 :Int64;
  loss @6 :Float64;             # from 0 to 1

  enum State { unknown @0; up @1; tcpOnly @2; down @3; }
}

# See include/quorate/machine_status.h.
struct MachineStatus {
  struct Replica {
    id :group {
      high @0 :UInt64;
      low @1 :UInt64;
    }
    name @2 :Text;
    version @3 :UInt32;
    current @4 :Bool;
    lagBytes @5 :UInt64;
    problem @6 :Text;
  }
  name @0 :Text;
  snapshotBytes @1 :UInt64;
  commandBytes @2 :UInt64;
  commandLimitBytes @3 :UInt64;
  replicas @4 :List(Replica);
  commonVersion @5 :UInt32;
}

# One page of registry nodes, sorted by path component by component, so that each node follows its
# parent.
struct RegistryPage {
  nodes @0 :List(RegistryNode);
  more @1 :Bool;                # the subtree of the last node continues on the next page
  # Change number (like ZooKeeper's zxid) of the last change anywhere in the registry.
  changedAt @2 :UInt64;
  synced @3 :Bool;              # the read is linearizable
  finished @4 :UInt32;          # how many of the requested subtrees are complete
}

struct RegistryNode {
  path @0 :Text;
  data @1 :Data;
  version @2 :UInt32;
  ephemeral @3 :Bool;
  createdAt @4 :UInt64;
  changedAt @5 :UInt64;
  createdMs @6 :Int64;
  changedMs @7 :Int64;
  children @8 :UInt64;
  withheld @9 :Bool;            # `data` is omitted because the node's ACL restricts reading
  # Change number of the last creation or removal of a child; initially createdAt.
  childrenAt @10 :UInt64;
  omittedBytes @11 :UInt32;     # the size of the data beyond the request's maxDataBytes
}

struct ChangeDone {
  index @0 :UInt64;
  parts @1 :List(PartDone);
  error @2 :ErrorCode;
  failed @3 :Bool;              # true if the change failed; `error` is valid only then
  message @4 :Text;
}

struct PartDone {
  path @0 :Text;
  version @1 :UInt32;
  createdAt @2 :UInt64;
  error @3 :ErrorCode;
  failed @4 :Bool;
  message @5 :Text;
}

struct Status {
  leader :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  incarnation :group {
    high @2 :UInt64;
    low @3 :UInt64;
  }
  term @4 :UInt64;
  epoch @5 :UInt64;
  commitIndex @6 :UInt64;
  state @7 :State;
  quorum @8 :Bool;
  lease @9 :Bool;
  endpoint @10 :Text;
  beaconProblem @11 :Text;
  members @12 :List(MemberInfo);
  size @13 :UInt32;
  mayFail @14 :UInt32;          # number of voters that can fail now before the group loses its quorum
  lastLatenessNs @15 :Int64;  # delay between the worker thread's latest deadline and its wake-up
  greatestLatenessNs @16 :Int64;
  diskFull @17 :Bool;
  timing @18 :Log.Timing;  # the member's current timing; null if not reported
  keysOmitted @19 :Bool;  # unused
  joinProblem @20 :Text;
  diskStalled @21 :Bool;
  clockIsMeasured @22 :Bool;
  clockOffsetNs @23 :Int64;     # the wall clock minus the majority time
  clockOffsetErrorNs @24 :Int64;
  waitingFor @25 :Text;
  otherLeader @26 :Text;
  protocolLevel @27 :UInt16;    # 0 if not reported
  oldestRelease @28 :Text;
  keysDiffer @29 :List(Text);   # names of members
  pair @30 :Bool;
  silentHolder @31 :Bool;

  enum State {
    follower @0; candidate @1; leader @2; learner @3; standby @4; observer @5; witness @6; outside @7;
  }
}

struct MemberInfo {
  id :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  name @2 :Text;
  role @3 :Log.Role;
  voter @4 :Bool;
  alive @5 :Bool;
  properties @6 :List(Log.Property);
  endpoint @7 :Text;
  diskStalled @8 :Bool;
}

struct PollRecord {
  poll @0 :Log.Id;
  number @1 :UInt64;            # index of the log entry that opened the poll
  epoch @2 :UInt64;
  requester @3 :Log.Id;
  requesterName @4 :Text;
  topic @5 :Data;               # the start of the topic; topicBytes is its full length
  topicBytes @6 :UInt32;
  kind @7 :Log.Voting;
  subject @8 :Log.Subject;
  openedNs @9 :Int64;  # when the poll was opened (CLOCK_REALTIME)
  tookNs @10 :Int64;
  closed @11 :Bool;
  outcome @12 :Log.Outcome;     # valid only if `closed` is true
  yesVotes @13 :UInt32;
  noVotes @14 :UInt32;
  electorate @15 :UInt32;
  ballots @16 :List(Ballot);
  atNs @17 :Int64;              # this field and the following ones apply only to actions
  clock @18 :Log.ActionClock;
  toleranceNs @19 :Int64;
  fate @20 :Fate;
  woke @21 :Bool;
  latenessNs @22 :Int64;  # how late the member woke up to act; valid only if `woke` is true
  reason @23 :Text;
  minYes @24 :UInt32;           # applies to all polls, as does `reason`
  undecided @25 :List(Text);    # likewise

  enum Fate { none @0; armed @1; done @2; missed @3; cancelled @4; }

  struct Ballot {
    voter @0 :Log.Id;
    voterName @1 :Text;
    answer @2 :Answer;
    lateAnswer @3 :Answer;      # the responding member's own vote, if it was not counted

    enum Answer { none @0; yes @1; no @2; unsynchronised @3; gone @4; }
  }
}

struct Election {
  number @0 :UInt64;
  term @1 :UInt64;
  leader :group {
    high @2 :UInt64;
    low @3 :UInt64;
  }
  previousLeader :group {
    high @4 :UInt64;
    low @5 :UInt64;
  }
  beganNs @6 :Int64;  # when the election began (CLOCK_REALTIME)
  tookNs @7 :Int64;
  trigger @8 :Trigger;
  outcome @9 :Outcome;
  campaigned @10 :Bool;
  votesLeftOut @11 :UInt32;
  leaderName @12 :Text;
  previousLeaderName @13 :Text;
  votes @14 :List(Vote);

  enum Trigger { unknown @0; timeout @1; leaderDead @2; transfer @3; founding @4; }
  enum Outcome { elected @0; kept @1; givenUp @2; }
}

struct Vote {
  voter :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  candidate :group {
    high @2 :UInt64;
    low @3 :UInt64;
  }
  term @4 :UInt64;
  afterNs @5 :Int64;
  preVote @6 :Bool;
  answer @7 :Answer;
  voterName @8 :Text;

  enum Answer { granted @0; staleTerm @1; sticky @2; logBehind @3; votedAlready @4; withheld @5; }
}

# ---- mirrors ----

# Orders the blocks of a mirror: by epoch, then term, then sequence number.
struct BlockVersion {
  epoch @0 :UInt64;
  term @1 :UInt64;
  sequence @2 :UInt64;
}

# Subscribes to a mirror, and acknowledges its blocks up to `newest`.
struct MirrorRequest {
  name @0 :Text;
  newest @1 :BlockVersion;  # all zeros if the sender has seen no block
  capacity @2 :UInt32;
  sentNs @3 :Int64;         # the sender's clock reading
  queryTerm @4 :UInt64;     # if nonzero, a receiver that has reached this term states its newest version
  takesPieces @5 :Bool;     # always set; 0.5.0 sends pieces only to a peer that sets it
  piece @6 :UInt16;         # if nonzero, acknowledges that MirrorBlock.piece and all earlier pieces
}

struct MirrorBlock {
  name @0 :Text;
  version @1 :BlockVersion;
  # A lower bound on the time of publication, on the receiver's clock (MirrorRequest.sentNs).
  publishedNs @2 :Int64;
  size @3 :UInt32;
  # The block, or its piece at `offset`. Empty if `size` exceeds the receiver's capacity.
  data @4 :Data;
  # If nonzero, this is no block, but the response to that MirrorRequest.queryTerm.
  queryTerm @5 :UInt64;
  # In such a response: the sender leads that term, and no voter has a newer block than `version`.
  isNewest @6 :Bool;
  offset @7 :UInt32;
  # If nonzero, the receiver acknowledges this number at once. A probe has only a name and this field.
  piece @8 :UInt16;
}
