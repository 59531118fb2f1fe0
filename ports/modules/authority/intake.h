/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The part that all kinds of stores share: checks each incoming fact and reports it once. A list
 * has all facts of the store; single facts arrive between lists. One thread. */
#include "lib/base/hash.h"
#include "ports/modules/authority/source.h"

/* A cache of checked facts, by the hash of their text. Most facts of a list are in it. */
struct sl_intake_seen {
    uint64_t digest, revision; /* digest 0: free */
};

struct sl_intake {
    const struct sl_authority_store *store;
    struct sl_authority_news news;
    struct sl_cluster cluster;
    struct sl_hash_key secret;
    struct sl_intake_seen *seen;
    uint32_t seen_count, seen_room; /* a power of two, or 0 */
    uint64_t greatest;              /* the greatest revision of any signed fact seen */
    uint32_t most;                  /* the greatest number of facts seen; facts are never deleted */
    uint64_t list_least;            /* `greatest` when the list began; the list must reach it */
    uint32_t list_fewest;           /* `most` when the list began */
    bool has_lost;                  /* the last list lacked facts */
    bool list_has_bad;              /* a bad fact was seen since the list began */
    bool raised[SL_AUTHORITY_ALARMS];
};

/* `store` must outlive it. 0 or -errno. */
int sl_intake_open(struct sl_intake *in, const struct sl_authority_store *store,
                   const struct sl_authority_news *news);
void sl_intake_close(struct sl_intake *in);

void sl_intake_begin_list(struct sl_intake *in);

/* Takes a fact's JSON; `where` names its place in the store, for messages. Returns its revision; 0:
 * it is bad, which has been reported. */
uint64_t sl_intake_take(struct sl_intake *in, const char *where, const char *text, size_t bytes);

/* Ends a complete list. revision: the greatest of its facts and of the store's counter. count: the
 * number of its valid facts. */
void sl_intake_end_list(struct sl_intake *in, uint64_t revision, uint32_t count);

/* The store has answered. is_complete: all of its facts were taken. */
void sl_intake_heartbeat(struct sl_intake *in, uint64_t revision, bool is_complete);

/* Reports whether the store's servers belong to different clusters. */
void sl_intake_compare(struct sl_intake *in, bool are_apart);

/* The store cannot be read. */
void sl_intake_fail(struct sl_intake *in, const char *why, const char *advice);
/* Reports that the store can be read. */
void sl_intake_recover(struct sl_intake *in);
