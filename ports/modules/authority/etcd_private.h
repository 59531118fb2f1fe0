/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A session with an etcd server lists all facts, then watches from the list's revision. It ends at
 * the first error, and the next server is tried. Three things keep the facts up to date:
 *
 *   - the watch delivers each new fact at once;
 *   - once a second, a linearizable read of the greatest revision proves that a majority of servers
 *     answers, and shows whether the watch has lost something;
 *   - a periodic new list has everything that the watch and the read may have missed.
 */
#include "lib/base/random.h"
#include "ports/modules/authority/etcd.h"
#include "ports/modules/authority/etcd_call.h"
#include "ports/modules/authority/etcd_login.h"

#define SL_ETCD_NEVER UINT64_MAX

/* The store's greatest revision, and how often it was written: once with each fact. */
struct sl_etcd_counter {
    uint64_t revision, writes;
};

struct sl_etcd {
    struct sl_intake *in;
    struct sl_loop *loop;
    struct sl_http *http;
    struct sl_source timer;
    struct sl_random random;
    char servers[SL_ETCD_SERVERS][SL_ETCD_SERVER_BYTES];
    uint32_t server_count, server;
    uint32_t failures; /* sessions that have ended since the last lasting one */
    uint64_t good_ns;  /* when a majority has last answered; 0: never */
    char token[SL_ETCD_TOKEN_BYTES];
    uint64_t cluster_ids[SL_ETCD_SERVERS]; /* last reported by each server; 0: no answer */
    bool are_apart;                        /* cluster_ids differ */

    /* The session. */
    uint64_t begun_ns;
    uint64_t retry_ns, list_ns, beat_ns; /* deadlines, or SL_ETCD_NEVER */
    uint64_t read_revision;              /* etcd's own revision at the last linearizable read */
    struct sl_etcd_counter taken;        /* all facts up to this counter were taken */
    const char *reason;                  /* why the session ends, if an answer showed it */
    struct sl_etcd_call login, list, watch, beat;
    uint64_t watch_next;     /* etcd's revision from which the watch goes on */
    uint64_t watch_heard_ns; /* when the watch last received a message */
    struct sl_etcd_counter beat_counter;
    uint64_t beat_since; /* read_revision when the beat was sent */

    /* The list that is under way. */
    bool list_again;     /* the list may be outdated: another follows */
    uint64_t list_since; /* read_revision when the list was requested */
    uint64_t list_at;    /* etcd's revision that it shows; 0: no page has come */
    struct sl_etcd_counter list_counter;
    uint64_t list_greatest;            /* the greatest revision of its facts */
    uint32_t list_count;               /* good facts that have come */
    char list_from[SL_ETCD_KEY_BYTES]; /* where its next page begins; empty: there is none */
};

/* Sets the deadline `*what` to `due_ns`. */
static inline void sl_etcd_plan(struct sl_etcd *e, uint64_t *what, uint64_t due_ns)
{
    *what = due_ns;
    if (due_ns < e->timer.due_ns)
        e->timer.due_ns = due_ns;
}

/* Returns `ns` plus or minus a third, at random, so that nodes do not stay in step. */
static inline uint64_t sl_etcd_about(struct sl_etcd *e, uint64_t ns)
{
    return ns * 2 / 3 + sl_random_next(&e->random) % (ns * 2 / 3);
}

/* Ends the session; the next server is tried after a pause. An answer's callback must not call it,
 * but set `reason` and return false. */
void sl_etcd_fail(struct sl_etcd *e, const char *why);

/* Returns false if the server's cluster id has changed. */
bool sl_etcd_is_same(struct sl_etcd *e, const json_t *answer);
/* Like sl_etcd_is_same(), for a linearizable read; also returns false if the revision went back.
 * since: read_revision when the read was sent, because a later read may be answered first. */
bool sl_etcd_is_newer(struct sl_etcd *e, const json_t *answer, uint64_t since);

/* Checks whether all servers that have answered belong to one cluster. */
void sl_etcd_compare(struct sl_etcd *e);

/* Takes a key-value pair. Returns the fact's revision, or 0 if the pair is not a valid fact. Sets
 * *counter if the pair is the revision counter. */
uint64_t sl_etcd_take(struct sl_etcd *e, const json_t *pair, struct sl_etcd_counter *counter);

/* A range of keys, from the first one of the store or from `from`. */
json_t *sl_etcd_range(const struct sl_etcd *e, const char *from);

/* Lists all facts again. Does nothing while a list is under way. */
void sl_etcd_list(struct sl_etcd *e);
/* Schedules a new list: at once, or after the list that is under way. */
void sl_etcd_list_soon(struct sl_etcd *e);

/* Starts or restarts the watch. */
void sl_etcd_watch(struct sl_etcd *e);

/* Requests a progress report from the watch, or restarts a watch that is silent for too long. */
void sl_etcd_watch_check(struct sl_etcd *e);

static inline const char *sl_etcd_server(const struct sl_etcd *e)
{
    return e->servers[e->server];
}
