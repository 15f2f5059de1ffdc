/* A durable pair: giving up and regaining the vote, and continuing alone (docs/internals/pairs.md).
 *
 * A log is reduced to its latest configuration and its epoch, and to whether it is the newer one.
 * Every committed entry counts as an acknowledged write. A leader has one entry in flight, and a
 * follower copies the leader's whole log in one step. Acknowledgements, HelloReplies and the end of
 * a lease can be late. Members stop, crash and restart, and the cable is cut, in any order, until
 * an epoch exceeds EPOCHS. The simulator covers timing, snapshots and volatile pairs.
 *
 * CLEAN_STOPS enables clean stops. With FALSE_STATEMENTS, continue_alone() may be called while the
 * other member runs. The two together hold too, but take most of a minute with EPOCHS=4. Every
 * other option breaks one rule, to show that PROPERTY can fail. A set of members is a bit mask.
 */
#ifndef PROPERTY
#ifdef FALSE_STATEMENTS
#define PROPERTY (writes_survive && tokens_differ && one_survives && survivor_outranks && recovers)
#else
#define PROPERTY (writes_survive && one_lease && leader_is_current && last_voter_starts && \
                  none_yields && recovers)
#endif
#endif

#define I _pid
#define J (1 - _pid)
#define ME (1 << I)
#define OTHER (1 << J)
#define BOTH 3
#define NEITHER 2  /* in place of a member's index */

/* On disk. `outgoing` is empty unless the configuration is joint. */
byte voters[2] = BOTH, outgoing[2], epoch[2] = 1;
bool yielded[2];
byte newer_log = NEITHER, newer_term = 0;

/* In memory. */
bool up[2] = true, stopping[2], leads[2], lease[2];
bool in_flight[2];     /* the leader's last entry is uncommitted */
bool acknowledged[2];  /* the other member has acknowledged that entry */
bool saw_stopping[2];  /* the other member's last AppendReply had `stopping` */
bool join_logged[2], admitted[2];  /* this process's Join is in the leader's log; is applied */
bool listed[2];        /* the configuration at the applied index lists this member as a voter */
bool removed[2];       /* a later configuration removes its vote */
bool stated[2];        /* continue_alone() is pending */
byte reply[2];         /* the epoch in a lease holder's HelloReply, or 0 */

bool promised[2];      /* the other member's lease depends on this member's promise */
bool connected = true, healed = false;
byte senior = NEITHER;

/* Only the properties read these. */
bool complete[2] = true;  /* the log holds every acknowledged write */
byte last_voters = BOTH;  /* the voters of the last committed configuration or continuation */

/* Each of these becomes false when its property is violated. */
bool writes_survive = true, leader_is_current = true, last_voter_starts = true;
bool survivor_outranks = true, recovers = true;
bool one_lease = true, tokens_differ = true, none_yields = true, one_survives = true;

#define FAULTS (!healed && epoch[0] <= EPOCHS && epoch[1] <= EPOCHS)
#define LINKED (connected && up[0] && up[1])
#define NEEDED(m) (voters[m] | outgoing[m])
#define SOLE(m) (NEEDED(m) == 1 << (m))
#define NEXT_EPOCH(e) ((e) + 1 + ((e) + 1 + I) % 2)
#define OTHERS_LEASE_ENDED (!lease[J] || !promised[I])
#ifdef OBEY_A_RIVAL
#define OTHER_LISTENS LINKED
#else
#define OTHER_LISTENS (LINKED && !SOLE(J))
#endif
#define FOLLOWED (OTHER_LISTENS && newer_term == I && !leads[J])

/* Pair::holds_every_write() */
#if defined(TRUST_THE_DISK)
#define HOLDS_EVERY_WRITE (voters[I] & ME)
#elif defined(IGNORE_REMOVAL)
#define HOLDS_EVERY_WRITE (admitted[I] && listed[I])
#else
#define HOLDS_EVERY_WRITE (admitted[I] && listed[I] && !removed[I])
#endif
#define MAY_CONTINUE (up[I] && !SOLE(I) && HOLDS_EVERY_WRITE)

inline step_down(m) {
    leads[m] = false; lease[m] = false; promised[1 - m] = false;
    in_flight[m] = false; acknowledged[m] = false; saw_stopping[m] = false
}

inline switch_off(m) {
    step_down(m);
    up[m] = false; stopping[m] = false; join_logged[m] = false; admitted[m] = false;
    listed[m] = false; removed[m] = false; stated[m] = false; reply[m] = 0
}

inline append() {
    in_flight[I] = true; acknowledged[I] = false;
    newer_log = (newer_term == I -> I : newer_log)
}

/* A member ignores a HelloReply that it requested before its latest configuration. */
inline configure(m, new, old) {
    reply[m] = (voters[m] == new && outgoing[m] == old -> reply[m] : 0);
    outgoing[m] = old; voters[m] = new
}

/* A new leader's log lacks any Join that only its predecessor had. */
inline become_leader() {
    leader_is_current = leader_is_current && complete[I];
    step_down(I); leads[I] = true; newer_term = I;
    join_logged[0] = admitted[0]; join_logged[1] = admitted[1];
    append()
}

inline apply(m) { admitted[m] = join_logged[m]; listed[m] = voters[m] >> m & 1; removed[m] = false }

/* A pending continue_alone() is refused once the other member is heard. */
inline hear() { stated[0] = false; stated[1] = false }

inline raise_above(theirs) { epoch[I] = NEXT_EPOCH(theirs); append() }

inline yield() {
    survivor_outranks = epoch[J] > epoch[I];
    none_yields = false; one_survives = !yielded[J];
    yielded[I] = true; switch_off(I)
}

active [2] proctype member() {
end:
    do
    /* Faults. A stopping member may exit at any step, because it gives up after a timeout. */
    :: d_step { FAULTS -> connected = !connected }
    :: d_step { (FAULTS || stopping[I]) && up[I] -> switch_off(I) }
#ifdef CLEAN_STOPS
    :: d_step { FAULTS && up[I] -> stopping[I] = true }
#endif
    :: d_step { !up[I] && !yielded[I] -> up[I] = true }

    /* Raft. An election also stands for the transfer by a stopping leader. A member whose log has
     * removed its vote may still campaign (Raft::is_needed()). */
    :: d_step { up[I] && !leads[I] && SOLE(I) && OTHERS_LEASE_ENDED ->
        last_voter_starts = last_voters == ME; become_leader() }
#ifdef START_WITHOUT_THE_OTHER
    :: d_step { up[I] && !leads[I] && !admitted[I] && !up[J] ->
        last_voter_starts = last_voters == ME; configure(I, ME, 0); become_leader() }
#endif
    :: d_step { !leads[I] && (NEEDED(I) & OTHER) && OTHER_LISTENS && newer_log != J &&
                (!leads[J] || stopping[J]) && !stopping[I] ->
        hear(); step_down(J); become_leader() }
    :: d_step { leads[I] && (FAULTS || (LINKED && newer_term == J && !SOLE(J)) ||
                             (!SOLE(I) && !OTHER_LISTENS)) ->
        step_down(I) }
    :: d_step { FAULTS && leads[I] && !in_flight[I] -> append() }
    :: d_step { leads[I] && OTHER_LISTENS && newer_term == I &&
                (newer_log != NEITHER || saw_stopping[I] != stopping[J]) ->
        hear(); step_down(J);
        writes_survive = complete[I]; complete[J] = complete[I];
        configure(J, voters[I], outgoing[I]); epoch[J] = epoch[I]; newer_log = NEITHER;
        removed[J] = removed[J] || !(voters[J] & OTHER);
        acknowledged[I] = in_flight[I]; saw_stopping[I] = stopping[J] }
    /* Commit. A leader leaves a joint configuration at once, and resigns if it has no vote left. */
    :: d_step { in_flight[I] && (SOLE(I) || acknowledged[I]) ->
#ifndef FALSE_STATEMENTS
        /* A former leader may still commit an entry that its successor has acknowledged. */
        writes_survive = complete[I] || acknowledged[I];
#endif
        complete[J] = complete[J] && acknowledged[I];
        in_flight[I] = false; acknowledged[I] = false; last_voters = voters[I]; apply(I);
        if
        :: !(NEEDED(I) & ME) -> step_down(I)
        :: else
        fi }
    :: d_step { leads[I] && !in_flight[I] && outgoing[I] -> configure(I, voters[I], 0); append() }
    :: d_step { leads[I] && !in_flight[I] && FOLLOWED && newer_log == NEITHER &&
                (admitted[J] != join_logged[J] || listed[J] != (voters[J] >> J & 1) || removed[J]) ->
        hear(); apply(J) }
    :: d_step { leads[I] && !in_flight[I] && !lease[I] && OTHERS_LEASE_ENDED &&
                (SOLE(I) || FOLLOWED) ->
        lease[I] = true; promised[J] = !SOLE(I);
        one_lease = !lease[J]; tokens_differ = !lease[J] || epoch[I] != epoch[J] }
    :: d_step { lease[I] && SOLE(I) && promised[J] -> promised[J] = false }
    :: d_step { lease[I] && NEEDED(I) != ME && !promised[J] && FOLLOWED -> promised[J] = true }

    /* Admission: Joins, and the second vote. */
    :: d_step { leads[I] && !in_flight[I] && !join_logged[I] -> join_logged[I] = true; append() }
    :: d_step { leads[I] && !in_flight[I] && FOLLOWED && !join_logged[J] ->
        hear(); join_logged[J] = true; append() }
    :: d_step { leads[I] && !in_flight[I] && voters[I] == BOTH && !outgoing[I] &&
                saw_stopping[I] && !stopping[I] ->
#ifdef NO_JOINT_CONSENSUS
        configure(I, ME, 0);
#else
        configure(I, ME, BOTH);
#endif
        append() }
    :: d_step { leads[I] && !in_flight[I] && SOLE(I) && newer_log == NEITHER && !saw_stopping[I] &&
                !yielded[J] ->
        configure(I, BOTH, ME); append() }

    /* A fence switches the other machine off, or both if they fire together. The other machine may
     * start again before this member continues. */
    :: d_step { FAULTS && MAY_CONTINUE && !LINKED -> switch_off(J); stated[I] = true }
    :: d_step { FAULTS && MAY_CONTINUE && !connected -> switch_off(J); switch_off(I) }
#ifdef FALSE_STATEMENTS
    :: d_step { FAULTS && MAY_CONTINUE && !connected -> stated[I] = true }
    :: d_step { FAULTS && SOLE(0) && SOLE(1) -> senior = (senior == I -> NEITHER : I) }
#endif
    /* Raft::continue_alone(). A power cut can tear its write before the configuration. */
    :: atomic { stated[I] && MAY_CONTINUE && !LINKED && OTHERS_LEASE_ENDED ->
        stated[I] = false; become_leader();
#ifdef SAME_EPOCH
        epoch[I]++;
#else
        epoch[I] = NEXT_EPOCH(epoch[I]);
#endif
        if
        :: configure(I, ME, 0); last_voters = ME
        :: switch_off(I)
        fi }

    /* Pair::is_rival() and Pair::yields_to() */
#ifdef RIVAL_WITHOUT_A_VOTE
    :: d_step { LINKED && SOLE(I) && lease[J] && reply[I] != epoch[J] -> reply[I] = epoch[J] }
#else
    :: d_step { LINKED && SOLE(I) && lease[J] && (NEEDED(J) & OTHER) && reply[I] != epoch[J] ->
        reply[I] = epoch[J] }
#endif
    :: d_step { reply[I] > 0 && !admitted[I] && !leads[I] && epoch[I] <= reply[I] -> yield() }
    :: d_step { reply[I] > 0 && (admitted[I] || leads[I]) && senior != I &&
#ifdef JUNIOR_YIELDS
                (senior == J || epoch[I] < reply[I]) ->
#else
                epoch[I] < reply[I] ->
#endif
        yield() }
    :: d_step { reply[I] > 0 && leads[I] &&
                ((senior == I && epoch[I] <= reply[I]) || (I == 0 && epoch[I] == reply[I])) ->
        raise_above(reply[I]) }
    /* Pair::note_epoch() */
    :: d_step { leads[I] && SOLE(I) && LINKED && !leads[J] && epoch[J] > epoch[I] ->
        raise_above(epoch[J]) }
    od
}

active proctype observer() {
    if
    :: !PROPERTY
    /* Once the faults end, a run can stop only with a lease holder, and either with two voters or
     * with exactly one member that has yielded. */
    :: d_step { healed = true; connected = true }
       if
       :: !PROPERTY
       :: timeout ->
           recovers = lease[0] != lease[1] &&
                      (yielded[0] != yielded[1] ||
                       (voters[0] == BOTH && voters[1] == BOTH && admitted[0] && admitted[1]))
       fi
    fi;
    assert(PROPERTY)
}
