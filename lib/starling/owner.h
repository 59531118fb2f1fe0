/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Who serves a group, such as an address, now? A candidate serves it while a majority of named
 * witnesses promises it to that candidate. So there are never two owners, also not after a cut or a
 * pause; lib/modules/lease/README.md has the rule and its limits.
 *
 * The node reports changes by the events OWNER_TAKEN, OWNER_GIVEN and OWNER_OTHER. Their `detail`
 * is the group's name, and their payload is the name of an enum sl_owner_why. Events may come late;
 * only the deadline says whether this node may serve.
 */
#include <stdbool.h>
#include <stdint.h>

#include <starling/inline.h>
#include <starling/sizes.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sl_node;

#define SL_OWNER_GROUPS_MAX     90 /* groups in one node's configuration */
#define SL_OWNER_CANDIDATES_MAX 8  /* candidates of one group */
#define SL_OWNER_WITNESSES_MAX  7
#define SL_OWNER_ALL_GROUPS     UINT32_MAX

#define SL_OWNER_PROMISE_NS_MIN 100000000ull
#define SL_OWNER_PROMISE_NS_MAX                                       \
    4000000000ull /* also: a witness is silent this long at its start \
                   */

/* Why this node serves a group, or does not: number, name, text. The numbers 16 to 31 are kept for
 * the host's obstacles; a later version may add numbers on both sides of them. */
#define SL_OWNER_WHYS(X)                                                                        \
    X(0, MAJORITY, "majority")         /* serves: a majority of the witnesses has promised */   \
    X(1, UNOPPOSED, "unopposed")       /* serves without a majority, because prefer is any */   \
    X(2, OTHER, "standby")             /* another candidate has the group */                    \
    X(3, ASKING, "asking")             /* no owner is known, and this node asks for it */       \
    X(4, WAITING, "witnesses-wait")    /* witnesses have just started, or have no room */       \
    X(5, NO_MAJORITY, "no-majority")   /* too few witnesses answer */                           \
    X(6, OTHER_LIST, "other-list")     /* witnesses refuse this node's list of witnesses */     \
    X(7, NO_CANDIDATE, "no-candidate") /* this node is no candidate of the group */             \
    X(8, MOVED, "moved")               /* events only: another candidate asked for the group */ \
    X(9, EXPIRED, "expired")           /* events only: the lease was not renewed in time */     \
    X(10, LEAVING, "leaving")                                                                   \
    X(11, NOT_SERVING, "not-serving") /* this node drains or is in maintenance */               \
    X(12, REVOKED, "revoked")                                                                   \
    X(13, CERT_EXPIRED, "cert-expired")                                                         \
    X(14, KEY_MISMATCH, "key-mismatch") /* this new node's seeds use another key */             \
    X(15, UNREACHABLE, "unreachable")   /* other members' probes do not reach this node */      \
    X(16, NO_CARRIER, "no-carrier")                                                             \
    X(17, NO_GATEWAY, "no-gateway")                                                             \
    X(18, CHECK_FAILED, "check-failed")                                                         \
    X(19, NO_PLANE, "no-plane")         /* the plane of the group's address is down */          \
    X(20, NOT_ASSIGNED, "not-assigned") /* the program that is to set the address has not */    \
    X(21, NO_FENCE, "no-fence") /* the host cannot enforce deadlines, or cannot set the address */

enum sl_owner_why {
#define SL_OWNER_WHY_ENUM(number, name, text) SL_OWNER_##name = number,
    SL_OWNER_WHYS(SL_OWNER_WHY_ENUM)
#undef SL_OWNER_WHY_ENUM
};

SL_INLINE const char *sl_owner_why_name(uint64_t why)
{
    switch (why) {
#define SL_OWNER_WHY_NAME(number, name, text) \
    case number:                              \
        return text;
        SL_OWNER_WHYS(SL_OWNER_WHY_NAME)
#undef SL_OWNER_WHY_NAME
    default:
        return "unknown";
    }
}

enum sl_owner_prefer {
    SL_PREFER_ONE, /* never two owners; none without a majority */
    SL_PREFER_ANY, /* never none; two after a cut */
};

struct sl_owner_candidate {
    char name[SL_NAME_BYTES_MAX + 1];
    uint32_t priority; /* the greatest asks first; among equal ones, the first name by strcmp() */
};

/* Two nodes never serve groups at once that have the same name, or an address in common. So groups
 * can be renamed, and get other addresses, node by node. */
struct sl_owner_group {
    char name[SL_NAME_BYTES_MAX + 1];
    uint32_t prefer;       /* enum sl_owner_prefer */
    uint32_t obstacles;    /* at the start: a bit, 1 << why, for each of the host's obstacles */
    uint64_t take_back_ns; /* a candidate that was eligible this long takes the group from an owner
                              with a lower priority; 0: never */
    uint32_t candidate_count;
    struct sl_owner_candidate candidates[SL_OWNER_CANDIDATES_MAX];
    uint8_t address4[4], address6[16]; /* what the host serves, in network order; zero: none */
    uint64_t reserved[8];              /* zero; later versions put fields here */
};

/* One list serves all groups. Each version differs from the one before by one name. */
struct sl_owner_witnesses {
    uint32_t version; /* 1 to 65,535 */
    uint32_t count;
    char names[SL_OWNER_WITNESSES_MAX][SL_NAME_BYTES_MAX + 1];
};

/* `ownership` of the options points here. Candidates and witnesses need it. A witness needs no
 * groups; if it has a group, it promises its name and addresses to its candidates only. */
struct sl_ownership_config {
    uint64_t promise_ns; /* whole milliseconds; 0: 300 ms for edge, 1 s for lan, 4 s for wan */
    struct sl_owner_witnesses witnesses;
    const struct sl_owner_group *groups; /* everywhere else, a group is an index into this array */
    uint32_t group_count;

    /* The node's thread calls both functions with `context`. They must not call the node. */
    void *context;
    /* Reads the leases' clock anew. It must also count while the host sleeps: CLOCK_BOOTTIME. It
     * need not be the node's clock. */
    uint64_t (*read_clock)(void *context);
    /* This node may serve the group while the leases' clock is less than until_ns; 0: not at all.
     * The function is called for each renewal, and before the event of a change. When it returns
     * from a call with 0, the group must be silent: the witnesses may give it to another candidate
     * at once. NULL: sl_owner_may_serve() is enough. */
    void (*set_deadline)(void *context, uint32_t group, uint64_t until_ns);

    uint64_t reserved[8]; /* zero; later versions put fields here */
};

/* Times are of the leases' clock. A node that is only a witness reports its own promise. During a
 * change, some fields may be older than others. */
struct sl_owner_report {
    uint64_t why;      /* enum sl_owner_why */
    uint64_t owner_id; /* a member, maybe this node; 0: no owner is known */
    uint64_t owner;    /* its index among the group's candidates; SL_OWNER_CANDIDATES_MAX: none */
    uint64_t since_ns; /* when this node learned of that owner, or of its end */
    uint64_t until_ns; /* end of this node's lease, or of the promises to another owner */
    uint64_t votes;    /* witnesses that have promised the group to the owner */
    uint64_t changes;  /* times that owner_id has changed */
    uint64_t standbys; /* at the owner: other candidates that answer that they can serve */
    uint64_t reserved[4]; /* zero; later versions put fields here */
};

/* Where the node keeps the group's deadline, until the node is destroyed. Never NULL: the deadline
 * of a group that does not exist is always 0. */
const uint64_t *sl_owner_deadline(const struct sl_node *node, uint32_t group);

/* May this node serve the group now? Any thread. Read now_ns from the leases' clock for each burst
 * of packets, after they have arrived. */
SL_INLINE bool sl_owner_may_serve(const uint64_t *deadline, uint64_t now_ns)
{
    return now_ns < __atomic_load_n(deadline, __ATOMIC_ACQUIRE);
}

/* Copies the reports of the first `count` groups, and returns how many groups there are. Any
 * thread. */
unsigned sl_owner_list(const struct sl_node *node, struct sl_owner_report *out, unsigned count);

/* The following functions take the node's time, like those of node.h. Each returns -ENOTSUP if the
 * options have no `ownership`. */

/* Sets or clears an obstacle, SL_OWNER_NO_CARRIER to SL_OWNER_NO_FENCE, of a group or of
 * SL_OWNER_ALL_GROUPS. While a group has any, this node hands it over, and does not ask for it.
 * NO_GATEWAY and NO_PLANE may hit all candidates alike, so they move the group only to a candidate
 * that has no obstacle. 0; -EINVAL. */
int sl_owner_set_obstacle(struct sl_node *node, uint64_t now_ns, uint32_t group, uint32_t why,
                          bool is_present);

/* Invites the candidate `to` to take a group over. The owner serves on until `to` has answered that
 * it is eligible. 0: begun; -EALREADY: `to` has the group; -EINVAL: no such group; -ENOENT: `to` is
 * no candidate; -EHOSTUNREACH: `to` is not alive; -EPERM: this node is neither candidate nor
 * witness. */
int sl_owner_hand_over(struct sl_node *node, uint64_t now_ns, uint32_t group, const char *to);

/* Takes the next list of witnesses; nodes may get it in any order. 0; -EINVAL: not the next
 * version, or not exactly one name more or less; -EAGAIN: other nodes have not had the present list
 * for 4 s yet; -EHOSTUNREACH: no majority of the new list has replied yet. The first call
 * queries the witnesses and always returns this, so repeat it, for example every 100 ms. Replies
 * count for 2 s from the first call; a later call starts over. */
int sl_owner_set_witnesses(struct sl_node *node, uint64_t now_ns,
                           const struct sl_owner_witnesses *witnesses);

/* Reports that the machine may have been put back to a snapshot. The node stops serving, asks anew,
 * and promises nothing for 4 s. Returns 0. */
int sl_owner_note_snapshot(struct sl_node *node, uint64_t now_ns);

#ifdef __cplusplus
}
#endif
