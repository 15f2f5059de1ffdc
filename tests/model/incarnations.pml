/* Founding and abandoning the incarnations of a volatile group (docs/internals/protocol.md, Lost
 * quorum and State carry-over).
 *
 * Raft is abstracted: any connected quorum can commit the model's single write and admit members.
 * refound_after may expire at any step. Hosts disconnect and reconnect in any order, and connected
 * hosts know each other's status. The simulator covers stale statuses, witnesses and resizing.
 *
 * N is the group's size (at most 5), and CRASHES limits the restarts. KEEP is keep_state_on_reset.
 * ABANDON_ON_TIMEOUT and ANY_FOUNDER each break one rule, to show that the assertions can fail.
 * A set of hosts is a bit mask.
 */
#define ALL ((1 << N) - 1)
#define ME (1 << _pid)
#define COUNT(s) (((s) & 1) + ((s) >> 1 & 1) + ((s) >> 2 & 1) + ((s) >> 3 & 1) + ((s) >> 4 & 1))
#define MAJORITY(s) (COUNT(s) > N / 2)

byte connected = ALL;
byte current = ALL;  /* the voters of the newest incarnation */
byte former = 0;     /* the members of earlier incarnations */
byte crashed = 0;    /* the hosts that have crashed while voters of the newest incarnation */
byte holders = 0;    /* the hosts that have the write, in their log or in carried-over state */
byte crashes = 0;
bool acknowledged = false;
bool excused = false;  /* true after crashes that are documented to permit losing the write */
bool healed = false;

#define OUTSIDE (ALL & ~(current | former))
#define LED MAJORITY(current & connected)
#define FOUNDERS_SUFFICE (MAJORITY(connected) && (connected & ~current) != 0)
#define MAJORITY_KNOWN_DEAD (!MAJORITY(ALL & ~(crashed & connected)))
#ifdef ANY_FOUNDER
#define BEST_CLAIM true
#else
#define BEST_CLAIM ((holders & ME) || !(holders & connected))
#endif

inline leave() { current = current & ~ME; former = former & ~ME }
inline discard() { holders = holders & ~ME }

active [N] proctype member() {
end:
    do
    :: d_step { !healed -> connected = connected ^ ME }
    :: d_step { !healed && crashes < CRASHES ->
        crashes++; crashed = crashed | (current & ME); leave(); discard();
        excused = excused || (acknowledged && holders == 0) }
    :: d_step { LED && !acknowledged -> acknowledged = true; holders = current & connected }
    /* A host with no incarnation, or an earlier one, joins the incarnation that has a leader. */
    :: d_step { LED && (connected & ~current & ME) ->
        leave(); discard();
        holders = holders | ((holders & current & connected) -> ME : 0);
        current = current | ME; crashed = crashed & ~ME }
#ifdef ABANDON_ON_TIMEOUT
    :: d_step { !(OUTSIDE & ME) && !(LED && (connected & ME)) -> leave(); discard() }
#else
    :: d_step { !LED && (connected & ~OUTSIDE & ME) && FOUNDERS_SUFFICE ->
        assert(crashes > 0);
        leave();
        if
        :: !KEEP && MAJORITY_KNOWN_DEAD -> discard(); excused = acknowledged
        :: else
        fi }
#endif
    /* Found a new incarnation. */
    :: d_step { (connected & OUTSIDE & ME) && MAJORITY(connected & OUTSIDE) && BEST_CLAIM ->
        excused = excused || (acknowledged && crashes > 0 && !(holders & connected));
        byte founders = connected & OUTSIDE;
        former = former | current; current = founders; crashed = 0;
        holders = ((holders & ME) -> holders | founders : holders & ~founders);
        founders = 0 }
    od
}

active proctype observer() {
    if
    /* Safety: every quorum has the acknowledged write, unless crashes permit its loss. */
    :: d_step { LED && acknowledged -> assert(excused || (holders & current & connected)) }
    /* Liveness: once the faults end, a run can stop only with all members in one incarnation. */
    :: d_step { healed = true; connected = ALL }
       timeout -> assert(current == ALL)
    fi
}
