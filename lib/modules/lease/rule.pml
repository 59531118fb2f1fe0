/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rule of README.md as a model for spin, which tries all orders of events. tests/scripts/lease_model_test.py runs it.
 *
 * Two majorities share a witness. So there are never two owners if no witness promises a group to a rival while a
 * candidate still counts on that witness. The model has one witness, one candidate with three ASKs under way, and a
 * rival that may ask at any time. Frames may be lost, doubled, overtaken or late without a bound. Time passes in ticks.
 * Over one promise the two clocks may differ by DRIFT ticks. A node that does nothing for some ticks is paused.
 */
#define P     5
#define DRIFT 1
#define L     (P - DRIFT)
#define ASKS  3

/* The environment's FAULT leaves one rule out. */
#define NO_MARGIN     1 /* a promise counts for all of P */
#define FROM_GRANT    2 /* it counts from the GRANT */
#define NO_WAIT       3 /* a witness that starts promises at once */
#define OLD_GRANTS    4 /* answers from before a give count */
#define ANY_ORDER     5 /* a witness takes an older ASK after a newer one */
#define FENCE_LAST     6 /* the candidate gives the group up before it closes the fence */
#define ONE_LIFE      7 /* a witness takes another life of the candidate for the same one */
#define CLOCK_STOPS   8 /* the candidate's clock stands still while its host sleeps */
#define SNAPSHOT      9 /* a witness goes back to an earlier state, and does not wait */
byte fault;

/* The witness. */
bool holds;  /* the group is the candidate's */
byte until;  /* ticks until the promises to the candidate end */
byte waits;  /* ticks until it may promise after a start */

/* The candidate. */
byte valid;  /* ticks for which it counts on the witness */
bool wants;

/* ASKs, the oldest first. */
typedef Ask {
    bool wanted;    /* it asks for the group */
    bool granted;   /* a GRANT of the group is under way */
    bool is_old;    /* the witness has taken this ASK or a newer one */
    bool is_newest; /* the witness has taken this ASK last */
    bool is_void;   /* the candidate has given the group up since */
    byte age        /* by the candidate's clock; P at most */
};
Ask asks[ASKS];
byte count;

inline tick(is_asleep) {
    if :: waits > 0 -> waits-- :: else fi;
    if :: until > 0 -> until-- :: else fi;
    if :: valid > 0 && !is_asleep -> valid-- :: else fi;
    for (i : 0 .. ASKS - 1) {
        if :: i < count && asks[i].age < P && !is_asleep -> asks[i].age++ :: else fi
    }
    i = 0
}

inline send() {
    asks[count].wanted = wants;
    count++
}

/* ASK number m and all copies of it and of its GRANT are lost. */
inline lose() {
    for (i : m .. ASKS - 2) {
        asks[i].wanted = asks[i + 1].wanted; asks[i].granted = asks[i + 1].granted;
        asks[i].is_old = asks[i + 1].is_old; asks[i].is_void = asks[i + 1].is_void;
        asks[i].is_newest = asks[i + 1].is_newest; asks[i].age = asks[i + 1].age
    }
    asks[i].wanted = 0; asks[i].granted = 0; asks[i].is_old = 0; asks[i].is_void = 0; asks[i].age = 0;
    asks[i].is_newest = 0;
    count--; i = 0
}

/* The witness remembers the newest number only as long as its promise lasts. It answers a copy of that ASK again,
 * without a longer promise. */
inline take_ask() {
    if
    :: waits == 0 && (!asks[m].is_old || until == 0 || fault == ANY_ORDER) ->
        holds = asks[m].wanted;
        asks[m].granted = asks[m].wanted;
        until = P;
        for (i : 0 .. ASKS - 1) { asks[i].is_old = (i <= m); asks[i].is_newest = (i == m) }
        i = 0
    :: asks[m].is_newest && until > 0 ->
        holds = asks[m].wanted;
        asks[m].granted = asks[m].wanted
    :: else
    fi
}

inline take_grant() {
    i = (fault == NO_MARGIN -> P : L);
    if
    :: fault == FROM_GRANT
    :: else -> i = (asks[m].age < i -> i - asks[m].age : 0)
    fi;
    if
    :: asks[m].granted && wants && (!asks[m].is_void || fault == OLD_GRANTS) && i > valid -> valid = i
    :: else
    fi;
    i = 0
}

active proctype all() {
    byte i, m;
    c_code { now.fault = atoi(getenv("FAULT")); };
    do
    :: d_step { tick(false) }
    :: d_step { fault == CLOCK_STOPS -> tick(true) }
    :: d_step { until > 0 && until <= DRIFT -> until = 0 } /* the witness's clock is fast */
    :: d_step { waits > 0 && waits <= DRIFT -> waits = 0 }
    :: d_step { holds = false; until = 0; waits = (fault == NO_WAIT -> 0 : P) } /* it starts again */
    :: d_step { fault == SNAPSHOT -> holds = false }
    :: d_step { count < ASKS -> wants = true; send() }
    :: d_step { /* the candidate gives the group up */
        count < ASKS -> wants = false;
        if :: fault != FENCE_LAST -> valid = 0 :: else fi;
        for (i : 0 .. ASKS - 1) { asks[i].is_void = (i < count) }
        i = 0;
        send()
    }
    :: atomic {
        count > 0;
        if :: m = 0 :: count > 1 -> m = 1 :: count > 2 -> m = 2 fi;
        if :: d_step { lose(); skip } :: d_step { take_ask() } :: d_step { take_grant() } fi;
        m = 0
    }
    :: d_step { /* a rival gets the witness's promise */
        waits == 0 && (!holds || until == 0 || fault == ONE_LIFE) -> assert(valid == 0)
    }
    od
}
