# What a group writes into its log, and the state that stands for the part of the log that was
# forgotten.
#
# Every message is a single segment without a segment table; its length is known from where it lies.
#
# Versions. Command.version and State.version say by which rules the rest is to be read:
#   1  first version; not frozen before the first release.
# A field may be added at the end of a struct under the same version only if a member that doesn't
# know it still comes to the same state: all members must apply an entry alike. Anything else, a new
# kind of command, too, takes a new level (newest_level in src/consensus/commands.h): it is written
# only once the group has moved on to that (MoveOn). Fields are never renumbered.
#
# Times are nanoseconds. Ids are 128 bits as two words; both zero means none.
@0xb5599aba5f791b14;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("quorate::schema::log");

enum Role { member @0; observer @1; witness @2; }
enum Kind { coordinated @0; default @1; }
enum Departure { left @0; lost @1; }
enum Voting { majority @0; consensus @1; }
enum Subject { value @0; action @1; }
enum ActionClock { realtime @0; tai @1; monotonic @2; group @3; }
enum Outcome { yes @0; no @1; timeout @2; lost @3; }
enum Choice { none @0; yes @1; no @2; }

struct Id {
  high @0 :UInt64;
  low @1 :UInt64;
}

struct MemberRecord {
  id :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  role @2 :Role;
  name @3 :Text;
  endpoint @4 :Text;
  properties @5 :List(Property);  # sorted by name
  run @6 :UInt64;                 # as in a frame
  level @7 :UInt16 = 1;           # the newest that it understands
}

struct Property {
  name @0 :Text;
  value @1 :Text;
}

# All that a member shows from now on.
struct SetProperties {
  member :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  properties @2 :List(Property);
}

struct GroupSpec {
  size @0 :UInt32;
  maxVoters @1 :UInt32;
  kind @2 :Kind;
  durable @3 :Bool;
  heartbeatNs @4 :Int64;
  electionMinNs @5 :Int64;
  electionMaxNs @6 :Int64;
  peerTimeoutNs @7 :Int64;
  refoundAfter :union {
    never @8 :Void;
    ns @9 :Int64;
  }
}

struct Timing {
  heartbeatNs @0 :Int64;
  electionMinNs @1 :Int64;
  electionMaxNs @2 :Int64;
  peerTimeoutNs @3 :Int64;
}

# What the founders agreed on: the state at index 0.
struct Founding {
  incarnation :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  epoch @2 :UInt64;
  spec @3 :GroupSpec;
  roster @4 :List(MemberRecord);
  retimings @5 :UInt32;     # how often the timing was changed, in former incarnations too; from level 3 on
}

# One log entry of the kind command.
struct Command {
  version @0 :UInt16;
  union {
    join @1 :MemberRecord;
    leave @2 :Leave;
    ordered @3 :OrderedMessage;
    openPoll @4 :OpenPoll;
    castVote @5 :CastVote;
    expirePoll @6 :Id;
    closeAction @7 :CloseAction;
    cancelAction @8 :CancelAction;
    resize @9 :Resize;
    finishResize @10 :FinishResize;
    changeRegistry @11 :ChangeRegistry;
    endLocks @12 :UInt64;     # the leader's: of a registry's session that is over
    setProperties @13 :SetProperties;
    expire @14 :Expire;
    openSession @15 :OpenSession;
    closeSession @16 :CloseSession;
    moveOn @17 :UInt16;       # the leader's: the level by which the group goes from here on
    retime @18 :Retime;       # from level 3 on
    finishRetime @19 :UInt64; # the leader's: no lease from before the Retime at this index runs any more
  }
}

struct Leave {
  member :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  reason @2 :Departure;
}

struct OrderedMessage {
  from :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  request @2 :UInt64;
  sentNs @3 :Int64;
  data @4 :Data;
  settledBelow @5 :UInt64;
  again @6 :Bool;
  asLeader @7 :Bool;        # its sender led in the entry's term
}

# Changes the registry: all parts, in their order, or none.
struct ChangeRegistry {
  from :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  request @2 :UInt64;
  settledBelow @3 :UInt64;
  again @4 :Bool;
  nowMs @5 :Int64;          # since 1970, by the leader's clock
  parts @6 :List(RegistryPart);
  identities @8 :List(Text);  # SCHEME:ID, which access lists may name
  visit @7 :UInt64;         # not 0: `from` asks on behalf of somebody outside the group, who gave it that number
  client @9 :Turn;          # not null: asked for by a client that `from` serves
}

# A client's change among all that it asked for.
struct Turn {
  session @0 :UInt64;
  link @1 :UInt64;          # index of the entry with which it came to its server
  number @2 :UInt64;        # from 1 on by that link; 0: the leader's
}

# A session for somebody outside of the group, whom `from` serves: a new one, or one that goes on there.
struct OpenSession {
  from :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  request @2 :UInt64;
  session @3 :UInt64;       # 0: a new one
  timeoutMs @4 :UInt32;
  password @5 :Data;        # 16 bytes
}

struct CloseSession {
  from :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  turn @2 :Turn;
}

# The leader's: the time of a node is over, if it is still the same.
struct Expire {
  path @0 :Text;
  changedAt @1 :UInt64;
  childrenAt @2 :UInt64;
}

struct RegistryPart {
  path @0 :Text;
  version @1 :Int64 = -1;   # -1: whatever it is
  union {
    check @2 :Void;
    create @3 :CreateNode;
    set @4 :Data;
    setAccess @5 :List(Access);
    remove @6 :Void;
    setStat @8 :SetStat;    # from level 2 on
  }
  lacksData @7 :Bool;       # create, set: there is none, not even an empty one
}

struct SetStat {
  childrenEver @0 :Int64;
  version @1 :UInt32;
  accessVersion @2 :UInt32;
  createdMs @3 :Int64;
  changedMs @4 :Int64;
}

enum Lifetime { persistent @0; ephemeral @1; lock @2; container @3; expiring @4; }

struct CreateNode {
  data @0 :Data;
  lifetime @1 :Lifetime;
  numbered @2 :Bool;
  makeParents @3 :Bool;
  expiresAfterMs @4 :UInt64;
  access @5 :List(Access);
}

struct Access {
  who @0 :Text;             # SCHEME:ID
  rights @1 :UInt8;
}

struct OpenPoll {
  poll :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  requester :group {
    high @2 :UInt64;
    low @3 :UInt64;
  }
  request @4 :UInt64;
  timeoutNs @5 :Int64;
  kind @6 :Voting;
  subject @7 :Subject;
  topic @8 :Data;   # any bytes that the application likes
  action @9 :ActionTerms;  # if the subject is one
  stamp @10 :Stamp;        # actions: the leader's, by the action's clock
}

# The time by a leader's clock: its reading, less and more the bound on its error.
struct Stamp {
  earliestNs @0 :Int64;
  latestNs @1 :Int64;
  strayedNs @2 :Int64;     # the group's own clock: how far its time had strayed by then (Tick)
}

struct ActionTerms {
  atNs @0 :Int64;
  toleranceNs @1 :Int64;
  marginNs @2 :Int64;
  clock @3 :ActionClock;
  strayedNs @4 :Int64;     # of the stamp with which it was agreed on
}

# The leader's: the poll has its majority, and this is the time.
struct CloseAction {
  poll :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  stamp @2 :Stamp;
}

struct CancelAction {
  poll :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  requester :group {
    high @2 :UInt64;
    low @3 :UInt64;
  }
  request @4 :UInt64;
  stamp @5 :Stamp;
}

struct Resize {
  requester :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  request @2 :UInt64;
  size @3 :UInt32;
}

# The leader's: all that were in the roster at `judged` have the entry at `since`.
struct FinishResize {
  since @0 :UInt64;
  judged @1 :UInt64;
}

struct Retime {
  requester :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  request @2 :UInt64;
  timing @3 :Timing;
}

struct CastVote {
  poll :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  voter :group {
    high @2 :UInt64;
    low @3 :UInt64;
  }
  yes @4 :Bool;
  unsynchronised @5 :Bool;  # a no of the library, for the sake of the voter's clock
}

# The state after the entry at index `applied`. It stands behind its own length, which counts these 8 bytes, too (the
# lowest byte first). Behind it stand the topics of its polls and actions, in their order; the clients
# (src/consensus/clients.cpp), if there are any; and the registry's tree (src/registry/image.h), unless nothing was ever
# put into it. Witnesses get neither of the last two.
struct State {
  version @0 :UInt16;
  applied @1 :UInt64;
  founding @2 :Founding;
  roster @3 :List(MemberRecord);  # in the order of joining
  polls @4 :List(Poll);           # open ones, by id
  results @5 :List(PollResult);   # closed ones, in the order of closing
  seenRequests @6 :List(SeenRequests);  # by member
  actions @7 :List(Action);       # agreed ones whose moment may be to come, by id
  growing @8 :Growing;            # size 0 unless the group is to get larger
  registrySessions @9 :List(UInt64);  # with which the nodes of each in the roster go
  sessionsEver @10 :UInt32;       # how many there were
  clients @11 :UInt32;            # how many stand behind this
  registryChangedAt @12 :UInt64;  # number of its last change
  level @13 :UInt16 = 1;          # by which the group goes
  retiming @14 :Retiming;         # null unless leases of a slower timing may still run
}

struct Retiming {
  requester :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  request @2 :UInt64;
  since @3 :UInt64;               # index
  formerLeaseNs @4 :Int64;
}

struct Growing {
  size @0 :UInt32;
  requester :group {
    high @1 :UInt64;
    low @2 :UInt64;
  }
  request @3 :UInt64;
  since @4 :UInt64;               # index
  joined @5 :UInt64;              # index of the last that came in since then
}

struct Action {
  poll :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  topicBytes @2 :UInt32;
  terms @3 :ActionTerms;
  electorate @4 :List(Id);
}

# Which ordered messages of a member were applied, and where.
struct SeenRequests {
  member :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  base @2 :UInt64;                # number of the first one in `applied`
  lastIndex @3 :UInt64;
  applied @4 :List(UInt64);       # indexes; 0: not applied
}

struct Poll {
  id :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  requester :group {
    high @2 :UInt64;
    low @3 :UInt64;
  }
  openedAt @4 :UInt64;
  timeoutNs @5 :Int64;
  kind @6 :Voting;
  subject @7 :Subject;
  topicBytes @8 :UInt32;
  electorate @9 :List(Ballot);    # by voter
  action @10 :ActionTerms;
}

struct Ballot {
  voter :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  choice @2 :Choice;
  gone @3 :Bool;
  unsynchronised @4 :Bool;
}

struct PollResult {
  poll :group {
    high @0 :UInt64;
    low @1 :UInt64;
  }
  index @2 :UInt64;
  yesVotes @3 :UInt32;
  noVotes @4 :UInt32;
  electorate @5 :UInt32;
  outcome @6 :Outcome;
  voters @7 :List(Id);
  unsynchronised @8 :List(Id);
  cancelled @9 :Bool;
  action @10 :ActionTerms;        # null: no action was agreed on
}
