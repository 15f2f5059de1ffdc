/* How two incarnations agree on the survivor of a split (docs/internals/protocol.md, Split).
 *
 * Each side has three members. Side 0 was founded earlier by date, so its lease holder decides. Its
 * ranking is arbitrary, because ages are measured and each leader may know other ones. Leaders
 * change, replies arrive late, and members lose contact with their leader. Time passes in ticks: a
 * reply is valid for FRESH ticks, and a lease outlasts its quorum until the next tick.
 *
 * EACH_DECIDES and NO_WAIT each break one rule, to show that both sides could then end.
 */
#define FRESH 2
#ifdef NO_WAIT
#define WAIT 0
#else
#define WAIT (2 * FRESH + 1)
#endif
#define NONE 0
#define STAYS 1
#define CONCEDES 2

byte running[2] = 3;
bool lease[2] = true;
byte cut_off[2];  /* 0, or 1 plus the ticks for which one running member has had no leader */
byte verdict = NONE;
byte wait = 0;    /* the ticks until side 0's leader may decide */
/* The remaining ticks of the newest reply that reports a lease, "stays" or "concedes". */
byte shown_lease[2], shown_stays[2], shown_concedes;
bool healed = false;

/* Each of these becomes false when its property is violated. */
bool one_survives = true, one_ends = true;

#define ENDED(s) (running[s] < 2)
#define DOWN(x) x = (x > 0 -> x - 1 : 0)
#define TICK(s) DOWN(shown_lease[s]); DOWN(shown_stays[s]); \
    lease[s] = running[s] - (cut_off[s] > 0) >= 2; \
    cut_off[s] = (cut_off[s] > 0 && cut_off[s] <= FRESH + 1 -> cut_off[s] + 1 : cut_off[s])
#define STOP(s) running[s]--; one_survives = !ENDED(0) || !ENDED(1); assert(one_survives)
#define SIDE(s) \
    :: d_step { lease[s] && shown_lease[s] < FRESH -> shown_lease[s] = FRESH } \
    :: d_step { shown_stays[1 - s] > 0 && running[s] > (cut_off[s] > 0) -> STOP(s) } \
    :: d_step { !healed && running[s] > 0 && cut_off[s] == 0 -> cut_off[s] = 1 } \
    :: d_step { cut_off[s] > 0 -> cut_off[s] = 0 } \
    :: d_step { cut_off[s] > FRESH + 1 && shown_lease[1 - s] > 0 -> cut_off[s] = 0; STOP(s) }

active proctype split() {
end:
    do
    SIDE(0) SIDE(1)
    :: d_step { !healed -> verdict = NONE; wait = WAIT }  /* side 0 gets another leader */
    :: atomic { lease[0] && shown_lease[1] > 0 && wait == 0 && verdict == NONE ->
        if
        :: verdict = STAYS
        :: verdict = CONCEDES
        fi }
    :: d_step { lease[0] && verdict == STAYS && shown_stays[0] < FRESH -> shown_stays[0] = FRESH }
    :: d_step { lease[0] && verdict == CONCEDES && shown_concedes < FRESH -> shown_concedes = FRESH }
#ifdef EACH_DECIDES
    :: d_step { lease[1] && shown_stays[1] < FRESH -> shown_stays[1] = FRESH }
#else
    :: d_step { lease[1] && shown_concedes > 0 && shown_stays[1] < FRESH -> shown_stays[1] = FRESH }
#endif
    /* Once the faults have ended, time passes only while the decision or a lease waits for it. */
    :: d_step { !healed || wait > 0 || lease[0] == ENDED(0) || lease[1] == ENDED(1) ->
        DOWN(wait); DOWN(shown_concedes); TICK(0); TICK(1) }
    :: d_step { !healed -> healed = true; cut_off[0] = 0; cut_off[1] = 0 }
    :: timeout -> one_ends = ENDED(0) || ENDED(1); assert(one_ends); break
    od
}
