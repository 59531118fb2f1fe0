/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Who serves a group, such as an address, now? A candidate serves it while a majority of named
 * witnesses promises it to that candidate. lib/lease/README.md has the rule.
 *
 * The engine reports changes by the events OWNER_TAKEN, OWNER_GIVEN and OWNER_OTHER. Their `detail`
 * (user.name) is the group's name, and their payload is the name of an enum sl_owner_why. Events
 * may come late; only `set_deadline` says whether this node may serve.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;

#define SL_OWNER_GROUPS_MAX     90 /* groups in one node's configuration */
#define SL_OWNER_CANDIDATES_MAX 8  /* candidates of one group */
#define SL_OWNER_WITNESSES_MAX  7
#define SL_OWNER_ASKERS_MAX     256  /* candidates that one witness answers */
#define SL_OWNER_PROMISES_MAX   1024 /* groups of all candidates that one witness answers */

#define SL_OWNER_PROMISE_NS_MIN 100000000ull
#define SL_OWNER_PROMISE_NS_MAX 4000000000ull /* also: a witness is silent this long at its start \
                                               */

/* Why this node serves a group, or does not: name, text. */
#define SL_OWNER_WHYS(X)                                                                     \
    X(MAJORITY, "majority")         /* serves: a majority of the witnesses has promised */   \
    X(UNOPPOSED, "unopposed")       /* serves without a majority, because prefer is any */   \
    X(OTHER, "standby")             /* another candidate has the group */                    \
    X(ASKING, "asking")             /* no owner is known, and this node asks for it */       \
    X(WAITING, "witnesses-wait")    /* witnesses have just started, or have no room */       \
    X(NO_MAJORITY, "no-majority")   /* too few witnesses answer */                           \
    X(OTHER_LIST, "other-list")     /* witnesses refuse this node's list of witnesses */     \
    X(NO_CANDIDATE, "no-candidate") /* this node is no candidate of the group */             \
    X(MOVED, "moved")               /* events only: another candidate asked for the group */ \
    X(EXPIRED, "expired")           /* events only: the lease was not renewed in time */     \
    X(LEAVING, "leaving")                                                                    \
    X(NOT_SERVING, "not-serving") /* this node drains or is in maintenance (service.h) */    \
    X(REVOKED, "revoked")                                                                    \
    X(NO_CARRIER, "no-carrier") /* this and the following ones are the host's obstacles */   \
    X(NO_GATEWAY, "no-gateway")                                                              \
    X(CHECK_FAILED, "check-failed")                                                          \
    X(NO_GATE, "no-gate") /* the host cannot enforce deadlines, or cannot set the address */

enum sl_owner_why {
#define SL_OWNER_WHY_ENUM(name, text) SL_OWNER_##name,
    SL_OWNER_WHYS(SL_OWNER_WHY_ENUM)
#undef SL_OWNER_WHY_ENUM
        SL_OWNER_WHY_COUNT
};

static inline const char *sl_owner_why_name(uint64_t why)
{
    static const char *const names[] = {
#define SL_OWNER_WHY_NAME(name, text) text,
        SL_OWNER_WHYS(SL_OWNER_WHY_NAME)
#undef SL_OWNER_WHY_NAME
    };
    return why < SL_OWNER_WHY_COUNT ? names[why] : "unknown";
}

/* ---- configuration ---- */

enum sl_owner_prefer {
    SL_PREFER_ONE, /* never two owners; none without a majority */
    SL_PREFER_ANY, /* never none; two after a cut */
};

struct sl_owner_candidate {
    char name[SL_NAME_BYTES_MAX + 1];
    uint32_t priority; /* the greatest asks first; among equal ones, the first name by strcmp() */
};

struct sl_owner_group {
    char name[SL_NAME_BYTES_MAX + 1];
    uint32_t prefer;       /* enum sl_owner_prefer */
    uint32_t obstacles;    /* at the start: a bit, 1 << why, for each of the host's obstacles */
    uint64_t take_back_ns; /* a candidate that was eligible this long takes the group from an owner
                              with a lower priority; 0: never */
    uint32_t candidate_count;
    struct sl_owner_candidate candidates[SL_OWNER_CANDIDATES_MAX];
};

/* One list serves all groups. Each version differs from the one before by one name. */
struct sl_owner_witnesses {
    uint32_t version; /* 1 to 65,535 */
    uint32_t count;
    char names[SL_OWNER_WITNESSES_MAX][SL_NAME_BYTES_MAX + 1];
};

/* `ownership` of struct sl_config points here. Candidates and witnesses need it. A witness needs no
 * groups; if it has a group, it promises that group to its candidates only. */
struct sl_ownership_config {
    uint64_t promise_ns; /* whole milliseconds; 0: sl_ownership_usual_promise_ns() */
    struct sl_owner_witnesses witnesses;
    const struct sl_owner_group *groups; /* everywhere else, a group is an index into this array */
    uint32_t group_count;

    /* The engine's thread calls both functions with `context`, during a step or command. */
    void *context;
    /* Reads the leases' clock anew. It must also count while the host sleeps: CLOCK_BOOTTIME. It
     * need not be the engine's clock. */
    uint64_t (*read_clock)(void *context);
    /* This node may serve the group while the leases' clock is less than until_ns; 0: not at all.
     * The function is called for each renewal, and before the event of a change. When it returns
     * from a call with 0, the group must be silent: the witnesses may give it to another candidate
     * at once. NULL: the host reads sl_ownership_deadline() instead. */
    void (*set_deadline)(void *context, uint32_t group, uint64_t until_ns);
};

/* The promise with which an owner survives a pause of max_pause_ns: 300 ms for the profile edge,
 * 1 s for lan, 4 s for wan. */
uint64_t sl_ownership_usual_promise_ns(uint64_t max_pause_ns);

/* Checks all but the functions; sl_config_check() calls it. 0; -EINVAL, and a sentence in `why`. */
int sl_ownership_check(const struct sl_ownership_config *config, uint32_t frame_bytes, char *why,
                       size_t why_bytes);

/* ---- commands (command.h); each returns -ENOTSUP if the node has no `ownership` ---- */

#define SL_OWNER_ALL_GROUPS UINT32_MAX

struct sl_owner_obstacle {
    uint32_t group;      /* or SL_OWNER_ALL_GROUPS */
    uint32_t why;        /* SL_OWNER_NO_CARRIER or a later one */
    uint32_t is_present; /* 0: the obstacle is gone */
};

/* While a group has any obstacle, this node is not eligible: it hands the group over, and does not
 * ask for it. A leave, draining and maintenance have that effect by themselves. Takes a struct
 * sl_owner_obstacle. 0; -EINVAL. */
int sl_ownership_set_obstacle(struct sl_engine *engine, uint64_t now_ns, const void *obstacle,
                              uint32_t bytes);

struct sl_owner_move {
    uint32_t group;
    char to[SL_NAME_BYTES_MAX + 1];
};

/* Invites a candidate to take a group over. The owner serves on until that candidate has answered
 * that it is eligible. Takes a struct sl_owner_move. 0: begun, and the report shows the result;
 * -EALREADY: `to` has the group; -EINVAL: no such group; -ENOENT: `to` is no candidate;
 * -EHOSTUNREACH: `to` is not alive; -EPERM: this node is neither candidate nor witness. */
int sl_ownership_move(struct sl_engine *engine, uint64_t now_ns, const void *move, uint32_t bytes);

/* Takes the next list of witnesses, a struct sl_owner_witnesses. 0, also if it is the list in use;
 * -EINVAL: not the next version, or not exactly one name more or less; -EAGAIN: a majority of the
 * witnesses has not had the present list for 4 s yet. */
int sl_ownership_set_witnesses(struct sl_engine *engine, uint64_t now_ns, const void *witnesses,
                               uint32_t bytes);

/* Reports that the machine may have been put back to a snapshot. The node stops serving, asks anew,
 * and promises nothing for 4 s. No arguments. 0. */
int sl_ownership_note_snapshot(struct sl_engine *engine, uint64_t now_ns, const void *none,
                               uint32_t bytes);

/* ---- reports; any thread ---- */

/* Each field is written by the engine's thread; others load it relaxed. Times are of the leases'
 * clock. A node that is only a witness reports its own promise. */
struct sl_owner_report {
    uint64_t why;      /* enum sl_owner_why */
    uint64_t owner_id; /* a member, maybe this node; 0: no owner is known */
    uint64_t owner;    /* its index among the group's candidates; SL_OWNER_CANDIDATES_MAX: none */
    uint64_t since_ns; /* when this node learned of that owner, or of its end */
    uint64_t until_ns; /* end of this node's lease, or of the promises to another owner */
    uint64_t votes;    /* witnesses that have promised the group to the owner */
    uint64_t changes;  /* times that owner_id has changed */
};

/* Writes the reports of all configured groups, in their order, and returns how many. */
uint32_t sl_ownership_list(const struct sl_engine *engine,
                           struct sl_owner_report out[SL_OWNER_GROUPS_MAX]);

struct sl_owner_witness_report {
    uint64_t id;
    uint64_t answered_ns; /* its last answer; 0: none. Only candidates ask */
    uint64_t round_trip_ns;
    uint64_t version; /* of its list of witnesses; 0: not known */
};

/* Writes the reports of the witnesses, in the order of the list in use, and returns how many. */
uint32_t sl_ownership_witnesses(const struct sl_engine *engine,
                                struct sl_owner_witness_report out[SL_OWNER_WITNESSES_MAX]);

/* Where the engine keeps the group's last argument of `set_deadline`. Load it with acquire. */
const uint64_t *sl_ownership_deadline(const struct sl_engine *engine, uint32_t group);

__END_DECLS
