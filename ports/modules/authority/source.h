/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Policy source: follows the authority's store (a file or etcd) and delivers new records. All
 * functions and callbacks run on the loop's thread.
 */
#include "lib/modules/authority/policy_api.h"
#include "ports/modules/authority/store.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

/* Store alarms. Each remains active until the source clears it. */
enum sl_authority_alarm {
    SL_AUTHORITY_UNREACHABLE,      /* the store cannot be read */
    SL_AUTHORITY_BAD_POLICY,       /* a record is malformed or not signed by the authority */
    SL_AUTHORITY_LOST,             /* records have disappeared */
    SL_AUTHORITY_CLUSTER_MISMATCH, /* the servers belong to different etcd clusters */
    SL_AUTHORITY_ALARMS
};

struct sl_authority_callbacks {
    void *context;
    /* Called for each new record with a valid signature. */
    void (*policy)(void *context, const struct sl_policy *policy);
    /* Called after each successful poll of the store. */
    void (*heartbeat)(void *context, const struct sl_authority_heartbeat *heartbeat);
    /* Called to raise an alarm, or to clear it if `text` is NULL. */
    void (*alarm)(void *context, enum sl_authority_alarm alarm, const char *text,
                  const char *advice);
};

struct sl_authority_source; /* opaque */

/* Start following the store. `store` and `callbacks` are copied. Return 0 or -errno. */
int sl_authority_source_open(struct sl_authority_source **out, struct sl_loop *loop,
                             const struct sl_authority_store *store,
                             const struct sl_authority_callbacks *callbacks);

/*
 * Report the highest revision and the number of records known from other members, so that the
 * source can detect that etcd has lost some.
 */
void sl_authority_source_expect_records(struct sl_authority_source *source, uint64_t revision,
                                        uint32_t count);

/* Close the source, which may be NULL. Must not be called from a callback. */
void sl_authority_source_close(struct sl_authority_source *source);

__END_DECLS
