/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Resolves the seeds and passes their endpoints to the engine as they become known. Names are
 * resolved again every SL_JOINER_EVERY_NS, because their addresses change. Retries come sooner
 * (join_retry_max at the latest) while a name has no address, and while this node knows no live
 * member, because the seeds may have moved. A source of the control thread's loop.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/macros.h"
#include "lib/api/node_access.h"
#include "ports/dns/resolver.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

#define SL_JOINER_EVERY_NS (60ull * SL_SECOND_NS)

/* What these point to must outlive the joiner. Call sl_joiner_renew() after a change of seeds. */
struct sl_joiner_options {
    const struct sl_config *config;
    const char (*seeds)[SL_SEED_BYTES_MAX + 1];
    const uint32_t *seed_count;
    uint32_t udp_port; /* of seeds without a port */
};

struct sl_joiner {
    struct sl_source source; /* due at the next resolution; never: no seeds */
    const struct sl_node_access *node;
    struct sl_resolver *resolver;
    struct sl_joiner_options options;
    bool alone;
    uint32_t added_count; /* the resolver's first seeds, which are not from the options */
    uint64_t results;     /* grows whenever the resolver has something new */
    bool refused;         /* the engine has not got the endpoints that are known */
    uint64_t retry_ns;    /* until a name without an address is looked up again */
    uint64_t refreshed_ns;
    uint64_t names_until_ns; /* the node's own addresses wait this long for those of other seeds */
    /* The seeds that the engine has. If it got the same seeds again, it would start to join
     * anew. */
    uint32_t passed_count;
    struct sl_endpoint passed[SL_SEEDS_MAX];
};

/* Adds itself to the loop. node: takes the commands. 0 or -errno after logging one line. */
int sl_joiner_open(struct sl_joiner *j, struct sl_loop *loop, const struct sl_node_access *node,
                   struct sl_joiner_options options);

/* Begins to resolve the options' seeds, up to SL_SEEDS_MAX `added` ones, and those added before.
 * Without any, this node begins the cluster. 0, -EINVAL after logging one line, or the node's
 * refusal. */
int sl_joiner_renew(struct sl_joiner *j, const char *const *added, uint32_t added_count);

/* Passes the seeds to the engine again, because the node has another address: it may be one of them
 * now, or reach those that did not answer. */
void sl_joiner_note_move(struct sl_joiner *j);

/* Whether this node knows no other living member. */
void sl_joiner_note_alone(struct sl_joiner *j, bool alone);

__END_DECLS
