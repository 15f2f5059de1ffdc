/* Seats, blank replacements and `quorate recover` in a durable group, and the meeting of its
 * incarnations (docs/internals/protocol.md, Founding and Split).
 *
 * The network has two sides, and hosts move between them at any step. Hosts on one side know each
 * other's status. Every incarnation holds data, and is led on a side that has a quorum of its seats.
 * Incarnations are numbered in the order of their age. verdicts.pml covers stale statuses, and the
 * simulator witnesses and wrong clocks.
 *
 * N is the group's size (at most 5), and SEATS the number of voters. BLANKS limits the replacements,
 * and RECOVERIES is 0 or 1. IGNORE_DATA, OLDER_WINS, RECOVERY_WINS and KEEP_EPOCH each
 * break one rule, as does a SEATS below N, to show that the assertions can fail. A set of hosts is a bit mask.
 */
#define ALL ((1 << N) - 1)
#define ME (1 << _pid)
#define COUNT(s) (((s) & 1) + ((s) >> 1 & 1) + ((s) >> 2 & 1) + ((s) >> 3 & 1) + ((s) >> 4 & 1))
#define INCARNATIONS 3

byte left = ALL;             /* the hosts on one side */
byte blank = 0;              /* the hosts without data */
byte members[INCARNATIONS];  /* the running hosts with an incarnation's data */
byte voters[INCARNATIONS];
byte seats[INCARNATIONS];
byte epoch[INCARNATIONS];    /* of the fencing tokens */
byte founded = 0;
byte recovered = INCARNATIONS;  /* the incarnation that a recovery created, if any */
byte kept = 0;  /* the earlier incarnations that have been led ever since the recovery */
byte blanks = 0;
bool healed = false;

/* Each of these becomes false when its property is violated. */
bool one_leader = true, data_respected = true, recovery_survives = true, healthy_survives = true, tokens_grow = true;

#define SIDE (left ^ (ALL * ((left & ME) == 0)))
#define LED_ON(i, side) (COUNT(voters[i] & (side)) > seats[i] / 2)
#define LED(i) (LED_ON(i, left) || LED_ON(i, ALL & ~left))
#define WITH_DATA (members[0] | members[1] | members[2])
#define KEPT(i) (kept >> (i) & 1)
#ifdef OLDER_WINS
#define SUPERSEDES(i, j) false
#elif defined(RECOVERY_WINS)
#define SUPERSEDES(i, j) (i == recovered && j < i)
#else
#define SUPERSEDES(i, j) (i == recovered && j < i && !KEPT(j))
#endif
#define PREVAILS(i, j) (SUPERSEDES(i, j) || (i < j && !SUPERSEDES(j, i)))
#ifdef IGNORE_DATA
#define MAY_FOUND true
#else
#define MAY_FOUND ((WITH_DATA & SIDE) == 0)
#endif

inline note_quorums() { kept = kept & (LED(0) | LED(1) << 1) }
inline leave(i) { members[i] = members[i] & ~ME; voters[i] = voters[i] & ~ME; note_quorums() }
inline leave_all() { leave(0); leave(1); leave(2) }
inline found(hosts, count) {
    members[founded] = hosts; voters[founded] = hosts; seats[founded] = count;
    blank = blank & ~members[founded];
    epoch[founded] = 10 * (founded + 1); founded++
}

/* A recovered incarnation gets all its seats once it has the voters for them. */
#define JOIN(i) \
    :: d_step { (blank & ME) && LED_ON(i, SIDE) -> \
        blank = blank & ~ME; members[i] = members[i] | ME; \
        voters[i] = voters[i] | (COUNT(voters[i]) < SEATS -> ME : 0); \
        seats[i] = (COUNT(voters[i]) > SEATS / 2 -> SEATS : seats[i]) }

#ifdef KEEP_EPOCH
#define RAISE(i, j) skip
#else
#define RAISE(i, j) epoch[i] = (epoch[i] > epoch[j] -> epoch[i] : epoch[j] + 1)
#endif
/* This host of the incarnation j stops, and keeps its files, because it has met the incarnation i. */
#define MEET(i, j) \
    :: d_step { (members[j] & ME) && ((SUPERSEDES(i, j) && (members[i] & SIDE)) || \
                (LED_ON(i, SIDE) && (PREVAILS(i, j) || (!LED_ON(j, SIDE) && !SUPERSEDES(j, i))))) -> \
        healthy_survives = i != recovered || !KEPT(j) || !LED_ON(j, SIDE); \
        recovery_survives = j != recovered || i > j || KEPT(i); RAISE(i, j); leave(j); \
        tokens_grow = epoch[i] > epoch[j]; \
        assert(tokens_grow); assert(recovery_survives); assert(healthy_survives) }

active [N] proctype member() {
    founded > 0;
end:
    do
    :: d_step { !healed -> left = left ^ ME; note_quorums() }
    :: d_step { !healed && blanks < BLANKS -> blanks++; leave_all(); blank = blank | ME }
    :: d_step { RECOVERIES && !healed && recovered == INCARNATIONS && founded < INCARNATIONS && (WITH_DATA & ME) ->
        leave_all(); kept = 3; note_quorums(); recovered = founded; found(ME, 1) }
    :: d_step { founded < INCARNATIONS && (blank & ME) && COUNT(blank & SIDE) > N / 2 && MAY_FOUND ->
        data_respected = (WITH_DATA & SIDE) == 0; assert(data_respected);
        found(blank & SIDE, SEATS) }
    JOIN(0) JOIN(1) JOIN(2)
    MEET(0, 1) MEET(0, 2) MEET(1, 0) MEET(1, 2) MEET(2, 0) MEET(2, 1)
    od
}

active proctype observer() {
    d_step { found(ALL, SEATS); voters[0] = (1 << SEATS) - 1 }
    if
    /* Without a recovery, at most one incarnation is led at any time. */
    :: d_step { recovered == INCARNATIONS -> one_leader = LED(0) + LED(1) + LED(2) <= 1; assert(one_leader) }
    /* With one, that holds once all hosts have met. */
    :: d_step { healed = true; left = ALL }
       timeout -> one_leader = LED(0) + LED(1) + LED(2) <= 1; assert(one_leader)
    fi
}
