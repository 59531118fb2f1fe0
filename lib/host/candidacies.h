/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Each candidate lists the names of its failover groups in reserved keys, so that any member can
 * show all groups. The lists serve only reports, and do not change in a failover.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

struct sl_candidacy {
    uint64_t member_id;
    const char *group;
    uint64_t term; /* the result of sl_owner_tag_read_term() */
};

typedef void (*sl_candidacy_fn)(void *context, const struct sl_candidacy *candidacy);

/* Replace this node's list. Return 0 or an error of sl_kv_set(). Engine thread only. */
int sl_candidacies_publish(struct sl_engine *engine, const char *const *groups, uint32_t count);

/* Visit the lists of all live members. Any thread, inside a read-side critical section. */
void sl_candidacies_scan(const struct sl_engine *engine, uint64_t now_ns, sl_candidacy_fn visit,
                         void *context);

__END_DECLS
