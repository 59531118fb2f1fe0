/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Spin model of the lease protocol in README.md, run by tests/scripts/lease_model_test.py.
 *
 * Any two majorities share a voter, so it suffices to show that no voter grants a group to a contender while a
 * candidate still relies on its vote. The model has one voter, one candidate with up to three ASKs in flight, and a
 * contender that may request the vote at any time. Frames can be lost, duplicated, reordered, or delayed indefinitely,
 * and nodes can pause. Over one lease duration of P ticks, the two clocks may drift apart by DRIFT ticks.
 */
#define P     5
#define DRIFT 1
#define L     (P - DRIFT)
#define ASKS  3

/* The environment variable FAULT injects one of these faults. */
#define NO_MARGIN     1 /* the candidate relies on a vote for all of P */
#define FROM_GRANT    2 /* validity is measured from the GRANT instead of the ASK */
#define NO_WAIT       3 /* a restarted voter votes immediately */
#define OLD_GRANTS    4 /* GRANTs from before a release are counted */
#define ANY_ORDER     5 /* the voter accepts an older ASK after a newer one */
#define FENCE_LAST    6 /* the candidate releases the group before closing the fence */
#define SAME_INSTANCE 7 /* the voter confuses two instances of the candidate */
#define CLOCK_STOPS   8 /* the candidate's clock stops while its host is suspended */
#define SNAPSHOT      9 /* the voter is restored from a snapshot and does not wait */
byte fault;

/* The voter. */
bool holds;  /* the candidate holds the vote */
byte until;  /* ticks until the vote expires */
byte waits;  /* ticks until it may vote after a restart */

/* The candidate. */
byte valid;  /* ticks for which it relies on the vote */
bool wants;

/* ASKs in flight, oldest first. */
typedef Ask {
    bool wanted;    /* it requests the group */
    bool granted;   /* a GRANT of the group is in flight */
    bool is_old;    /* the voter has processed this ASK or a newer one */
    bool is_newest; /* the voter processed this ASK last */
    bool is_void;   /* the candidate has since released the group */
    byte age        /* on the candidate's clock; saturates at P */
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

/* Drop ASK m, its GRANT, and all their duplicates. */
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

/* The voter remembers the newest sequence number until the vote expires. A duplicate does not extend the vote. */
inline handle_ask() {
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

inline handle_grant() {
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
    :: d_step { until > 0 && until <= DRIFT -> until = 0 } /* the voter's clock runs fast */
    :: d_step { waits > 0 && waits <= DRIFT -> waits = 0 }
    :: d_step { holds = false; until = 0; waits = (fault == NO_WAIT -> 0 : P) } /* the voter restarts */
    :: d_step { fault == SNAPSHOT -> holds = false }
    :: d_step { count < ASKS -> wants = true; send() }
    :: d_step { /* the candidate releases the group */
        count < ASKS -> wants = false;
        if :: fault != FENCE_LAST -> valid = 0 :: else fi;
        for (i : 0 .. ASKS - 1) { asks[i].is_void = (i < count) }
        i = 0;
        send()
    }
    :: atomic {
        count > 0;
        if :: m = 0 :: count > 1 -> m = 1 :: count > 2 -> m = 2 fi;
        if :: d_step { lose(); skip } :: d_step { handle_ask() } :: d_step { handle_grant() } fi;
        m = 0
    }
    :: d_step { /* a contender obtains the vote */
        waits == 0 && (!holds || until == 0 || fault == SAME_INSTANCE) -> assert(valid == 0)
    }
    od
}
