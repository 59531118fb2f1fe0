/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Follows an authority's store and reports its facts, soon after they are written. Stores differ in
 * how they are reached: a file, or etcd. All calls, in both directions, are on the loop's thread.
 */
#include "lib/modules/authority/policy_api.h"
#include "ports/modules/authority/store.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

/* Alarms with the store. Each lasts until its end is reported. */
enum sl_authority_alarm {
    SL_AUTHORITY_UNREACHABLE, /* nothing can be read: facts may be missing */
    SL_AUTHORITY_BAD_POLICY,  /* the store has something that its authority did not sign */
    SL_AUTHORITY_LOST,        /* the store has lost facts */
    SL_AUTHORITY_APART,       /* the store's servers do not belong together */
    SL_AUTHORITY_ALARMS
};

struct sl_authority_news {
    void *context;
    /* Called once for each fact that the authority has signed. */
    void (*policy)(void *context, const struct sl_policy *policy);
    /* The store has answered just now. */
    void (*heartbeat)(void *context, const struct sl_authority_heartbeat *heartbeat);
    /* text: what is wrong, and where; NULL: it is over. advice: what to do. */
    void (*alarm)(void *context, enum sl_authority_alarm alarm, const char *text,
                  const char *advice);
};

struct sl_authority_source; /* opaque */

/* Starts to follow the store. `news` is copied; the strings of `store` are, too. 0, or -errno. */
int sl_authority_source_open(struct sl_authority_source **out, struct sl_loop *loop,
                             const struct sl_authority_store *store,
                             const struct sl_authority_news *news);

/* Passes on the greatest revision and the number of the facts that came from other members. The
 * store must have these facts, too. */
void sl_authority_source_know(struct sl_authority_source *source, uint64_t revision,
                              uint32_t count);

/* Does nothing for NULL. Must not be called from within `news`. */
void sl_authority_source_close(struct sl_authority_source *source);

__END_DECLS
