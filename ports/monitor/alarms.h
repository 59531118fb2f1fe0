/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The problems that this node has now, with advice. `starling info` shows them, and the log says
 * when an alarm begins and when it is over. An alarm has a kind and a subject (a seed, a zone;
 * empty if there can be only one). To add a kind, add a row. Control thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/node_access.h"
#include "ports/os/log_rate.h"

__BEGIN_DECLS

/* name, text that users see, how bad it is: ERROR means that the node, or a part of the cluster,
 * does not do its work now. starling-alarms(7) has a paragraph for each. */
#define SL_ALARMS(X)                                                                               \
    X(JOINING, "joining", ERROR)               /* no member has answered yet */                    \
    X(SEED, "seed", WARNING)                   /* one seed does not help */                        \
    X(NAME_CONFLICT, "name-conflict", ERROR)   /* another node uses this node's name */            \
    X(TABLE_FULL, "table-full", ERROR)         /* members are refused */                           \
    X(LINK, "link", ERROR)                     /* the port's link is down or gone */               \
    X(KERNEL_ADDRESS, "kernel-address", ERROR) /* the kernel answers on the port's interface */    \
    X(ADDRESS_CONFLICT, "address-conflict", ERROR) /* another host claims this node's address */   \
    X(UNREACHED, "unreached", ERROR)               /* nobody can open a flow to this node */       \
    X(ZONE, "zone-unreachable", ERROR)             /* nobody in a zone answers */                  \
    X(PLANE, "plane-down", WARNING)            /* one of two planes has no link, or is silent */   \
    X(SWAPPED, "planes-swapped", ERROR)        /* its plane a is the members' plane b */           \
    X(PMTU, "pmtu-short", WARNING)             /* long frames to a zone vanish */                  \
    X(OTHER_CLUSTER, "other-cluster", WARNING) /* frames of another cluster come in */             \
    X(SETTINGS, "settings-differ", WARNING)    /* a member has another profile, or the like */     \
    X(BYTE_CAP, "byte-cap", WARNING)         /* frames are not sent, because the cap is reached */ \
    X(TAGS_MISSING, "tags-missing", WARNING) /* members are not up, for lack of their tags */      \
    X(MESSAGE_RATE, "message-rate", WARNING) /* received messages are dropped */                   \
    X(STATE_RATE, "state-rate", WARNING)     /* members write more than the cap carries */         \
    X(STATE_FULL, "state-full", WARNING)     /* keys or events of members are refused */           \
    X(OVERLOAD, "overload", WARNING)         /* frames are lost inside this node */                \
    X(LOG_LOST, "log-lost", WARNING)         /* stderr does not take lines */                      \
    X(ALONE, "alone", ERROR)                 /* all others have died, or this node is cut off */   \
    X(OFF, "switched-off", ERROR)            /* a node inside another program has failed */        \
    X(POOL_OUTGROWN, "pool-outgrown", WARNING) /* a pool's table is too small */                   \
    X(CLOCK, "clock", WARNING)                 /* it shows an impossible time */                   \
    X(NOT_SEALED, "not-sealed", WARNING)       /* frames in the clear come in */                   \
    X(NOT_SIGNED, "not-signed", WARNING)       /* claims that nobody signed are accepted */        \
    X(KEY_UNKNOWN, "key-unknown", WARNING)     /* frames under a key that this node lacks */       \
    X(FORGED, "forged", WARNING)               /* frames that no member sealed */                  \
    X(MERGED, "merged-frames", WARNING)        /* the kernel merges frames before we get them */   \
    X(XDP, "xdp", ERROR)                       /* frames do not reach the af_xdp port */           \
    X(KEY_FILE, "key-file", WARNING)           /* the node cannot use it */                        \
    X(CERTIFICATE, "certificate", WARNING)     /* this node's ends soon */                         \
    X(MASS_EXPIRY, "mass-expiry", ERROR)       /* most certificates appear expired */              \
    X(AUTHORITY, "authority", WARNING)         /* its store does not answer this node */           \
    X(BAD_FACT, "bad-fact", WARNING)           /* the store has something that it did not sign */  \
    X(FACTS_LOST, "facts-lost", WARNING)       /* the store has forgotten some */                  \
    X(STORES_DIFFER, "stores-differ", WARNING) /* its servers are of different clusters */         \
    X(FACTS_REFUSED, "facts-refused", WARNING) /* there is no room for them */                     \
    X(FACTS_UNSAVED, "facts-unsaved", WARNING) /* a restart might forget them */                   \
    X(HEALTH_UNSAVED, "health-unsaved", WARNING) /* a restart forgets what was announced */        \
    X(HOOK, "hook", WARNING)                     /* events reach no program */                     \
    X(BFD, "bfd-refused", WARNING)               /* a neighbour of bfdd's can have no session */   \
    X(FENCE, "fence", WARNING)                   /* the kernel may not enforce a lease */          \
    X(NOT_ELIGIBLE, "not-eligible", WARNING)     /* this node cannot own a group */                \
    X(NO_MAJORITY, "no-majority", ERROR)         /* witnesses promise a group to nobody */         \
    X(WITNESS, "witness", WARNING)               /* a witness does not answer */                   \
    X(NO_MEMBER, "no-such-member", WARNING)      /* a candidate or witness is no member */         \
    X(NO_OWNER, "no-owner", ERROR)               /* nobody serves a group */                       \
    X(SHARED, "address-shared", ERROR)           /* another host has a group's address */          \
    X(OWNERS_DIFFER, "owners-differ", WARNING)   /* a node has other witnesses or groups */        \
    X(STALE, "stale-facts", WARNING)             /* nobody reaches the store */                    \
    X(REVOKED, "revoked", ERROR)                 /* the authority has revoked this node */

enum sl_alarm_kind {
#define SL_ALARM_ENUM(name, text, level) SL_ALARM_##name,
    SL_ALARMS(SL_ALARM_ENUM)
#undef SL_ALARM_ENUM
        SL_ALARM_KINDS
};

struct sl_alarm_now {
    enum sl_alarm_kind kind;
    uint64_t until_ns; /* 0: until it is cleared */
    struct sl_alarm shown;
};

struct sl_alarms {
    /* This turn's time, by a clock that never goes back and by CLOCK_REALTIME. */
    uint64_t now_ns, time_ns;
    uint32_t count;
    struct sl_alarm_now list[SL_NODE_ALARMS_MAX]; /* oldest first */
    struct sl_log_rate lines[SL_ALARM_KINDS];     /* limit the log lines of each kind */
};

const char *sl_alarm_name(enum sl_alarm_kind kind);

/* Returns the level of the kind with this name; WARNING if this version does not know it. */
enum sl_log_level sl_alarm_level(const char *kind);

/* Call it first in each turn: it sets the time, ends alarms that were not raised again, and
 * writes lines that waited. */
void sl_alarms_turn(struct sl_alarms *alarms, uint64_t now_ns, uint64_t time_ns);

/* Raises an alarm or updates it: `text` is what is wrong and where, `advice` what to do. It is
 * logged when it is new or its text has changed, so the text must not contain counts. lasts_ns: the
 * alarm ends if it is not raised again for this long; 0: only when it is cleared. If the table is
 * full, the alarm is only logged. */
void sl_alarms_raise(struct sl_alarms *alarms, enum sl_alarm_kind kind, const char *subject,
                     uint64_t lasts_ns, const char *advice, const char *text, ...)
    __attribute__((format(printf, 6, 7)));

/* Ends the alarm, if there is one. subject: NULL ends all of the kind. */
void sl_alarms_clear(struct sl_alarms *alarms, enum sl_alarm_kind kind, const char *subject);

/* Writes the lines that were held back, before the program ends. */
void sl_alarms_finish(struct sl_alarms *alarms);

/** Copy the active alarms, oldest first, and return their number. */
uint32_t sl_alarms_copy(const struct sl_alarms *alarms, struct sl_alarm out[SL_NODE_ALARMS_MAX]);

/** Return the oldest active alarm of a kind, or NULL. It is valid until the alarms change. */
const struct sl_alarm *sl_alarms_first(const struct sl_alarms *alarms, enum sl_alarm_kind kind);

bool sl_alarms_has(const struct sl_alarms *alarms, enum sl_alarm_kind kind);
/* Whether the node's only link is down, or those of both its planes. */
bool sl_alarms_has_no_link(const struct sl_alarms *alarms);

__END_DECLS
