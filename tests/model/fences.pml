/* The turns in which the members of a pair fence each other (src/standby/fence_schedule.h).
 *
 * Time passes in ticks, and a turn has TURN of them. The power switch needs up to half a turn for an
 * order, and completes it even if its sender is off by then. It may refuse one order. The cable is
 * cut up to CUTS times, and either member may lead after each return. A member may miss a silence
 * that its peer has noticed. One member may be unfit to drive the plant.
 *
 * Every other option breaks one rule, to show that the property can fail.
 */
#define TURN 4
#define ROUND (6 * TURN)
#define NOBODY 2

bool on[2] = true, silent[2], cut;
byte leader, unfit = NOBODY, cuts, refusals;
byte first_turn[2];  /* the ticks until this member's first turn */
byte since_turn[2];  /* the ticks since that turn began; wraps within the later rounds */
byte kept[2];        /* the ticks that remain of the turn of its latest attempt */
byte doubt[2];       /* the ticks in which the peer may be in a turn from an earlier silence */
byte order[2];       /* the ticks until the switch completes this member's order */
bool one_stays_on = true, the_fit_stays_on = true;

#ifdef IGNORE_HEALTH
#define MAY_FENCE(m) true
#else
#define MAY_FENCE(m) (unfit != m || since_turn[m] >= ROUND)
#endif
#ifdef TRUST_NEW_ROLES
#define RANK(m) (leader == m -> 0 : 1)
#else
#define RANK(m) (doubt[m] > 0 -> 2 + m : (leader == m -> 0 : 1))
#endif
#ifdef START_LATE
#define LATEST_START (TURN + 1)
#else
#define LATEST_START (TURN / 2)
#endif
#define OPENS_TURN(m) (first_turn[m] == 0 && since_turn[m] % ROUND <= LATEST_START)

inline notice(m) {
    if
    :: cut && !silent[m] -> silent[m] = true; first_turn[m] = RANK(m) * TURN; since_turn[m] = 0
    :: else
    fi
}

inline attempt(m) {
    if
    :: on[m] && silent[m] && order[m] == 0 && MAY_FENCE(m) &&
       (OPENS_TURN(m) || kept[m] >= TURN / 2) ->
        if
        :: kept[m] == 0 && since_turn[m] % ROUND < TURN -> kept[m] = TURN - since_turn[m] % ROUND
        :: else
        fi;
        if
        :: order[m] = 1
        :: order[m] = TURN / 2
        :: refusals == 0 -> refusals++
#ifdef START_LATE
        :: true
#endif
        fi
    :: else
    fi
}

inline tick(m) {
    if
    :: order[m] == 1 -> on[1 - m] = false
    :: else
    fi;
    order[m] = (order[m] > 0 -> order[m] - 1 : 0);
    kept[m] = (kept[m] > 0 -> kept[m] - 1 : 0);
    doubt[m] = (doubt[m] > 0 -> doubt[m] - 1 : 0);
    if
    :: silent[m] && first_turn[m] > 0 -> first_turn[m]--
    :: silent[m] && first_turn[m] == 0 ->
        since_turn[m] = (since_turn[m] + 1 == 2 * ROUND -> ROUND : since_turn[m] + 1)
    :: else
    fi
}

active proctype plant() {
    byte late;  /* the member that notices the silence one tick later, if any */
    if
    :: unfit = 0
    :: unfit = 1
    :: true
    fi;
    do
    :: atomic {
        late = NOBODY;
        if
        :: !cut && cuts < CUTS ->
            cut = true; cuts++;
            if
            :: late = 0
            :: late = 1
            :: true
            fi
        :: cut && on[0] && on[1] ->
            cut = false; silent[0] = false; silent[1] = false; doubt[0] = TURN; doubt[1] = TURN;
            if
            :: leader = 0
            :: leader = 1
            fi
        :: true
        fi;
        if
        :: late != 0 -> notice(0)
        :: else
        fi;
        if
        :: late != 1 -> notice(1)
        :: else
        fi;
        attempt(0); attempt(1); tick(0); tick(1);
        one_stays_on = on[0] || on[1];
        the_fit_stays_on = unfit == NOBODY || on[1 - unfit];
        assert(one_stays_on);
#ifndef START_LATE
        assert(the_fit_stays_on)
#endif
    }
    od
}
