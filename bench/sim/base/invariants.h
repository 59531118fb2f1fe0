/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Rules that must always hold (reliability rules of the design). Checkers see plain facts, so that
 *    a test can show each of them a violation. "Nothing is allocated after the start" needs no
 *    checker: an engine's arena is complete when sl_engine_create() has returned (node.c), and lib/
 *    calls no allocator, which a test checks with the linker. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

/* name, rule */
#define SIM_RULES(X)                                                                       \
    X(MONOTONE, "a word that a viewer holds never falls")                                  \
    X(INCARNATION, "only a member raises its own incarnation")                             \
    X(RESURRECTION, "nobody long gone is held alive")                                      \
    X(REFUTES, "a running node answers an accusation at once")                             \
    X(WORK, "a step does a bounded amount of work")                                        \
    X(QUEUES, "no queue grows beyond its room")                                            \
    X(BYTE_CAP, "no node sends and takes more than its cap allows")                        \
    X(DOWN_CAP, "no node that is down gets more than its cap in any 1 s")                  \
    X(REPAIR_ENDS, "a session that repairs ends")                                          \
    X(REPAIR_SHRINKS, "a session that repairs leaves less that differs")                   \
    X(DIGEST, "equal view hashes mean equal views, and the hash is that of the view")      \
    X(STATE_FALLS, "the version of a key that a viewer holds never falls")                 \
    X(STATE_WRITTEN, "nobody holds a version that its owner never wrote")                  \
    X(STATE_RETURNS, "a deleted key never returns")                                        \
    X(STATE_STAYS, "a key that has not ended never vanishes")                              \
    X(EXPIRES_EARLY, "no key expires before its TTL has elapsed")                          \
    X(EXPIRED_RETURNS, "an expired key does not spread")                                   \
    X(ONE_CLUSTER, "nodes that can reach each other merge in time")                        \
    X(BOOTSTRAP, "no node bootstraps alone while one of its seeds is reachable")           \
    X(UNREACHABLE_DOWN, "a member that cannot be reached gets no traffic")                 \
    X(UP_IS_WHOLE, "a member is up only with its tags")                                    \
    X(UP_AGAIN, "a member that is held alive is up soon after the last fault")             \
    X(UP_BY_EVENTS, "the events `up` and `down` give the list of the members that are up") \
    X(STAYS_AWAY, "no node gives traffic to a member that is known not to serve")          \
    X(EXEMPT, "no joiner accuses a member that is known to be in maintenance")             \
    X(NEWS_ARRIVES, "a node that has joined learns of a crash soon after the others")      \
    X(EVENT_ARRIVES, "a node reports each event that was accepted, or refuses it audibly") \
    X(EVENT_TWICE, "a node reports a user's event once at most")                           \
    X(SESSION_DEAF, "no BFD session is up that received nothing for its detection time")   \
    X(SESSION_HASTY, "no BFD session is down before a detection time of silence")          \
    X(SESSION_PAUSE, "no BFD session goes down in a pause that its timers allow")          \
    X(SESSION_SPLIT, "a BFD session goes down if, and only if, its other side is")         \
    X(SESSION_RETURNS, "a BFD session is up soon after its last fault")                    \
    X(BACK_OFF, "each flap of a fast neighbor lasts longer than the one before")           \
    X(ONE_OWNER, "no two nodes serve a group that prefers one owner")

enum sim_rule {
#define SIM_RULE_ENUM(name, text) SIM_RULE_##name,
    SIM_RULES(SIM_RULE_ENUM)
#undef SIM_RULE_ENUM
        SIM_RULE_COUNT
};

const char *sim_rule_text(enum sim_rule rule);

struct sim_invariants {
    uint64_t broken[SIM_RULE_COUNT];
    char first[SIM_RULE_COUNT][192]; /* details of the first violation */
};

/* A viewer's word of a member has changed. */
struct sim_change {
    uint64_t at_ns; /* since the start */
    uint32_t viewer, member;
    uint64_t word, previous;
    uint64_t issued; /* the highest word that the member itself has had */
    /* time in which the viewer could have learned that the life of this word has ended; 0: it has
     * not ended */
    uint64_t gone_ns;
    /* time for which news of that life may be in flight, and its end may take to be detected */
    uint64_t grace_ns;
};

/* A viewer holds another word of an owner's item than before. */
struct sim_holding {
    uint64_t at_ns; /* since the start */
    uint32_t viewer, owner;
    uint64_t word, before; /* before: 0 = it did not know the item */
    bool is_written;       /* the owner wrote it, in any of its lives */
    /* time in which all nodes could have learned that the item is deleted or void; 0: it is
     * neither, or has not just become live at the viewer */
    uint64_t gone_ns;
    uint64_t grace_ns; /* time in which a node that missed it may still spread the item */
};

/* Notes that a rule about what a viewer knows of a member is broken. */
void sim_check_fails(struct sim_invariants *invariants, enum sim_rule rule, uint64_t at_ns,
                     uint32_t viewer, uint32_t member);

/* Each returns whether the rule holds. */
bool sim_check_holding(struct sim_invariants *invariants, const struct sim_holding *holding);
/* is_twice: this life of the viewer has reported the owner's event before. */
bool sim_check_reported(struct sim_invariants *invariants, uint64_t at_ns, uint32_t viewer,
                        uint32_t owner, bool is_twice);
bool sim_check_change(struct sim_invariants *invariants, const struct sim_change *change);
bool sim_check_held(struct sim_invariants *invariants, uint64_t at_ns, uint32_t viewer,
                    uint32_t member, uint64_t before, uint64_t now);
/* Checks a word that is held or taken over. Its life (a generation of the member's words) ended
 *    when the member stopped, left, or went on under a higher generation. gone_ns begins then, or
 * when the viewer had joined, if that was later. It leaves out all time in which some node could
 * not learn of that end, and so still spreads the life afterwards. The cases are: the member's zone
 * was cut from another; a node was paused for longer than max_pause, starved or clogged; or no node
 * ran in the member's zone, which looks like a cut until the patience with unreachable zones ends.
 */
bool sim_check_believed(struct sim_invariants *invariants, const struct sim_change *change);
/* bytes: sent and received in the last second. */
bool sim_check_bytes(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                     uint64_t bytes, uint64_t cap_bytes);
/* mean_bytes: sent and received a second, in the last SIM_MEAN_SECONDS. */
#define SIM_MEAN_SECONDS 3
bool sim_check_mean_bytes(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                          uint64_t mean_bytes, uint64_t cap_bytes);
/* bytes: received at the address of a node that is down. sim_check_bytes() covers running nodes. */
bool sim_check_bytes_down(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                          uint64_t bytes, uint64_t cap_bytes);
/* accused: the word that the node received; now: its own word afterwards. */
bool sim_check_refuted(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                       uint64_t accused, uint64_t now);
/* steps: in a row without new input; sent: copies of frames in all of them. */
bool sim_check_work(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                    uint32_t steps, uint32_t sent);
bool sim_check_queue(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                     uint64_t waiting, uint64_t room);
/* took_ns: duration of a session so far. */
bool sim_check_session(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                       uint64_t took_ns, uint64_t bound_ns);
/* before, after: members in which the two views differed when a session began, and when it had
   ended. Only in a quiet cluster, where nothing happened lately, and for a session that was fully
   answered. */
bool sim_check_repair(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                      uint32_t peer, uint32_t before, uint32_t after);
/* same: the two views hold the same live members. */
bool sim_check_digest(struct sim_invariants *invariants, uint64_t at_ns, uint32_t a, uint32_t b,
                      uint64_t hash_a, uint64_t hash_b, bool same);

/* A state between two nodes that has lasted for some time. */
struct sim_lasting {
    uint64_t at_ns; /* since the start */
    uint32_t node, other;
    uint64_t lasted_ns, bound_ns;
};

/* BFD sessions. The node's side is up, and has received nothing for `lasted_ns`. */
bool sim_check_heard(struct sim_invariants *invariants, const struct sim_lasting *deafness);
/* The node's side has timed out after a silence of `lasted_ns`. */
bool sim_check_silence(struct sim_invariants *invariants, const struct sim_lasting *silence);
/* The node's side has timed out, although no packet was lost and the other node paused for no
 * longer than promised. */
bool sim_check_pause(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                     uint32_t other);
/* agrees: the side has gone down if, and only if, the other side reported that it is down. */
bool sim_check_agreement(struct sim_invariants *invariants, uint64_t at_ns, uint32_t node,
                         uint32_t other, bool agrees);
/* The node's side is down, although there has been no fault for `lasted_ns`. */
bool sim_check_return(struct sim_invariants *invariants, const struct sim_lasting *wait);
/* A fast neighbor is up again after it was down for `lasted_ns`. */
bool sim_check_back_off(struct sim_invariants *invariants, const struct sim_lasting *absence);

/* The node serves the group. is_twice: so does the other one. */
bool sim_check_one_owner(struct sim_invariants *invariants, uint64_t at_ns, const char *group,
                         uint32_t node, uint32_t other, bool is_twice);

uint64_t sim_invariants_broken(const struct sim_invariants *invariants);

__END_DECLS
