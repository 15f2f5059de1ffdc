# What members send each other.
#
# A frame is a prefix of 8 bytes and then one Cap'n Proto segment with a Frame as its root, without a
# segment table. The prefix: 'Q' 'R' 'T', a zero byte, the protocol version (16 bits, little-endian),
# two zero bytes. So the version is known before anything of it is parsed.
#
# On the beacon a datagram is one frame, or a bundle of frames: a prefix with a 1 in place of the first of
# the two zero bytes, then each frame behind its length (64 bits, little-endian).
#
# Protocol versions:
#   1  first version; not frozen before the first release.
# A field or a body may be added at the end under the same version if those who don't know it may ignore
# it, or if it is sent only in groups that have moved on to a level that has it (log.capnp, MoveOn).
# Members of different versions don't hear each other: so there should never be a second one. Fields are
# never renumbered.
#
# Times are nanoseconds. Ids are 128 bits as two words; both zero means none.
@0xb4e948a79036a69c;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("quorate::schema::wire");

using Log = import "log.capnp";

struct Frame {
  group @0 :Text;               # TYPE.INSTANCE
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
    proposals @29 :List(Proposal);  # several; one alone is a `proposal`
    inspect @30 :Inspect;
    inspection @31 :Inspection;
    keepSession @32 :Int64;         # the asker's clock, which comes back
    sessionKept @33 :SessionKept;
    properties @34 :List(Log.Property);  # leaderless groups: all that the sender shows
    keepClients @37 :Clients;       # heard by the sender, which serves them
    clientsKept @38 :Clients;       # those of them whose sessions go on
  }
  run @35 :UInt64;              # the how many-th start of a durable member; 0: it is volatile
  receiverRun @36 :UInt64;      # likewise, as its sender knows it
}

# ---- introductions ----

struct Introduction {
  name @0 :Text;
  endpoint @1 :Text;
  role @2 :Log.Role;
  level @3 :UInt16 = 1;         # the newest that it understands (log.capnp, MoveOn)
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
  company @8 :Bool;             # of a leaderless group, which has no incarnation: not alone
  otherSize @9 :UInt32;         # inside: growing to it; outside: before a growth; 0: none
  onlyJoins @10 :Bool;          # others have its data: it founds no group
  unused @11 :Bool;             # durable: nobody has said anything in its incarnation
  inheritance @12 :LogEnd;      # the sender keeps the registry for the next incarnation
  retimings @13 :UInt32;        # how often its group had changed the timing when it got the one that the sender goes by
}

# How far a member's log has come.
struct LogEnd {
  epoch @0 :UInt64;
  term @1 :UInt64;
  index @2 :UInt64;
}

struct Contact {
  id :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  endpoint @2 :Text;
  key @3 :Data;                 # the member's public key; a hint
}

struct Hello {
  self @0 :Introduction;
  standing @1 :Standing;
  spec @2 :Log.GroupSpec;
  nonce @3 :UInt64;
  contacts @4 :List(Contact);
}

struct Beacon {
  self @0 :Introduction;
  standing @1 :Standing;
  key @2 :Data;                 # the sender's public key; a hint
}

# The answer to a Hello whose sender has not proven that it knows the deployment's token.
struct OtherDeployment {
  nonce @0 :UInt64;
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
}

struct FoundingDone {
  founding @0 :Log.Founding;
  byAll @1 :Bool;
}

struct JoinRequest {
  self @0 :Introduction;
  spec @1 :Log.GroupSpec;
  nonce @2 :UInt64;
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
  owedNs @5 :Int64;             # how long leases of others than the candidate may still run
  promisedForNs @6 :Int64;      # how long its promise lasts at least; 0: the receiver's election_min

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
  witnesses @3 :List(Log.Id);   # each also a voter
  seats @4 :UInt32;             # at least 1
  outgoingSeats @5 :UInt32;     # of `outgoing`; 0 if there is none
}

# Its index follows from its place: the first one's is prevIndex + 1.
struct Entry {
  term @0 :UInt64;
  union {
    noop @1 :Void;
    configuration @2 :Configuration;
    command @3 :Data;           # a Log.Command
    application @4 :Data;       # the same; to a witness, empty
  }
}

struct Append {
  term @0 :UInt64;
  prevIndex @1 :UInt64;
  prevTerm @2 :UInt64;
  commit @3 :UInt64;
  sentNs @4 :Int64;
  successorRank @5 :UInt32;
  entries @6 :List(Entry);
  commitOnly @7 :Bool;
  owedNs @8 :Int64;             # how long leases of former leaders may still run
  tick @9 :Tick;                # only where actions go by the group's own clock
  votersHeard @10 :UInt8;       # by the leader, itself among them; 0: it doesn't say
  mayFail @11 :UInt8;           # how many of them may die without costing the group its quorum
}

# The group's own time, from its leader to one follower. askedNs is rawNs of the follower's last answer,
# and heardNs the group time at which it came; 0: there is none.
struct Tick {
  toldNs @0 :Int64;             # group time when the frame left
  strayedNs @1 :Int64;          # the sum of what leaders may have been off by when they took it over
  askedNs @2 :Int64;
  heardNs @3 :Int64;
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
  rawNs @9 :Int64;              # the sender's CLOCK_MONOTONIC_RAW; 0: not told
  declines @10 :Bool;           # the sender doesn't want to lead
  promisedForNs @11 :Int64;     # as in VoteReply
}

struct InstallSnapshot {
  term @0 :UInt64;
  sentNs @1 :Int64;
  index @2 :UInt64;
  snapshotTerm @3 :UInt64;
  configuration @4 :Configuration;
  state @5 :Data;               # of a Log.State, what begins at `offset`
  offset @6 :UInt64;
  done @7 :Bool;                # this is the last chunk
}

struct SnapshotReply {
  term @0 :UInt64;
  index @1 :UInt64;
  received @2 :UInt64;
  sentNs @3 :Int64;
}

struct TimeoutNow {
  term @0 :UInt64;
}

# ---- requests to the leader, and application messages ----

struct Proposal {
  request @0 :UInt64;
  command @1 :Data;             # a Log.Command
}

struct ProposalReply {
  request @0 :UInt64;
  error @1 :ErrorCode;
}

# Asks the leader what is decided: it answers once a quorum has confirmed that it still leads.
struct Sync {
  round @0 :UInt64;
}

struct SyncReply {
  round @0 :UInt64;             # as asked
  index @1 :UInt64;             # up to there it was decided
}

struct SessionKept {
  askedNs @0 :Int64;            # as asked
  session @1 :UInt64;
  leftNs @2 :Int64;             # so long from then on no lock of it is given to another
}

struct Clients {
  askedNs @0 :Int64;            # the asker's clock, which comes back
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

# What one member has for another at one moment, in the order in which it was sent. `sequence` grows
# with each frame of a sender, whoever it is for: one that comes late or twice is not taken.
# `before` counts the messages that the sender had for this receiver before this frame; without messages,
# the frame only tells that number.
struct AppMessages {
  sequence @0 :UInt64;
  epoch @1 :UInt64;
  term @2 :UInt64;
  fromLeader @3 :Bool;
  messages @4 :List(AppMessage);
  before @5 :UInt64;
}

struct AppMessage {
  sentNs @0 :Int64;
  address @1 :Address;
  data @2 :Data;

  question @3 :UInt32;          # its number, given by who asks
  enum Address { group @0; leader @1; member @2; question @3; answer @4; news @5; }
}

struct Farewell {
  term @0 :UInt64;
  clean @1 :Bool;               # no fault makes it go: whoever stays keeps the registry
}

# ---- questions from outside (quorate status, members, watch, elections) ----

# To whoever answers at an endpoint: without a receiver, and without a group, which who asks need not
# know. The sender is no member.
struct Inspect {
  nonce @0 :UInt64;
  subject @1 :Subject;
  replyTo @2 :Text;             # an endpoint
  path @3 :Text;                # registry: the node to begin with
  levels @4 :UInt32;            # … how many below it
  after @5 :Text;               # … the last that was read, if it goes on
  view @6 :UInt64;              # … goes on in what it read with the same number
  parts @7 :List(Log.RegistryPart);  # change
  polls @8 :Bool;               # with `status`: its polls instead. An older member tells its status

  enum Subject { status @0; elections @1; registry @2; change @3; }
}

struct Inspection {
  nonce @0 :UInt64;
  name @1 :Text;                # of the member that answers
  union {
    status @2 :Status;
    elections @3 :List(Election);
    registry @4 :RegistryPage;
    change @5 :ChangeDone;
    polls @6 :List(PollRecord);
  }
}

# Nodes in the order of their paths, part by part: each behind its parent.
struct RegistryPage {
  nodes @0 :List(RegistryNode);
  more @1 :Bool;
  changedAt @2 :UInt64;         # grows with each change of the whole registry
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
  withheld @9 :Bool;            # the data isn't here: not everybody may read it
  childrenAt @10 :UInt64;       # the last change by which a child came or went
}

struct ChangeDone {
  index @0 :UInt64;
  parts @1 :List(PartDone);
  error @2 :ErrorCode;
  failed @3 :Bool;              # else there was no error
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
  mayFail @14 :UInt32;          # voters that may die now without the group losing its quorum
  lastLatenessNs @15 :Int64;    # of the member's worker
  greatestLatenessNs @16 :Int64;
  diskFull @17 :Bool;
  timing @18 :Log.Timing;       # null: not told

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
}

struct PollRecord {
  poll @0 :Log.Id;
  number @1 :UInt64;            # the log entry that opened it
  epoch @2 :UInt64;
  requester @3 :Log.Id;
  requesterName @4 :Text;
  topic @5 :Data;               # its beginning
  topicBytes @6 :UInt32;
  kind @7 :Log.Voting;
  subject @8 :Log.Subject;
  openedNs @9 :Int64;           # CLOCK_REALTIME
  tookNs @10 :Int64;
  closed @11 :Bool;
  outcome @12 :Log.Outcome;     # if it is closed
  yesVotes @13 :UInt32;
  noVotes @14 :UInt32;
  electorate @15 :UInt32;
  ballots @16 :List(Ballot);
  atNs @17 :Int64;              # from here on: of actions
  clock @18 :Log.ActionClock;
  toleranceNs @19 :Int64;
  fate @20 :Fate;
  woke @21 :Bool;
  latenessNs @22 :Int64;        # if it woke
  reason @23 :Text;

  enum Fate { none @0; armed @1; done @2; missed @3; cancelled @4; }

  struct Ballot {
    voter @0 :Log.Id;
    voterName @1 :Text;
    answer @2 :Answer;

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
  beganNs @6 :Int64;            # CLOCK_REALTIME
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
