/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Resolves the seeds and submits their endpoints to the engine as they become known. Names are
 * re-resolved every SL_JOINER_REFRESH_NS. While a name is unresolved or the node is isolated,
 * retries use exponential backoff up to join_retry_max instead. Runs in the control thread's event
 * loop.
 */
#include <stdint.h>

#include "lib/base/macros.h"
#include "lib/host/node_access.h"
#include "ports/os/dns/resolver.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

#define SL_JOINER_REFRESH_NS (60ull * SL_SECOND_NS)

/* The referenced data must outlive the joiner. Call sl_joiner_update_seeds() after the seeds
 * change. */
struct sl_joiner_options {
    const struct sl_config *config;
    const char (*seeds)[SL_SEED_BYTES_MAX + 1];
    const uint32_t *seed_count;
    uint32_t udp_port; /* default UDP port for seeds */
};

struct sl_joiner {
    struct sl_source source; /* resolver descriptor and retry timer */
    const struct sl_node_access *node;
    struct sl_resolver *resolver;
    struct sl_joiner_options options;
    bool is_isolated;
    uint32_t added_count; /* seeds added at run time, which precede the configured ones */
    uint64_t results;     /* incremented each time resolver results are processed */
    bool needs_submit;    /* the known endpoints still have to be submitted */
    uint64_t retry_ns;    /* current backoff interval */
    uint64_t refreshed_ns;
    /*
     * Deadline for other seed names to resolve while all known seed addresses are this node's own.
     */
    uint64_t dns_deadline_ns;
    /* Endpoints last submitted. Submitting them again would needlessly restart the join. */
    uint32_t submitted_count;
    struct sl_endpoint submitted[SL_SEEDS_MAX];
};

/* Initialize the joiner and add it to the loop. Returns 0 or a negative errno value. */
int sl_joiner_open(struct sl_joiner *joiner, struct sl_loop *loop,
                   const struct sl_node_access *node, struct sl_joiner_options options);

/*
 * Start resolving the configured seeds, the `added` seeds, and those added earlier. Earlier
 * additions are dropped if they failed to resolve or the total would exceed SL_SEEDS_MAX. The join
 * starts at once, whether or not a seed resolves. Returns 0, -EINVAL after logging an invalid seed
 * list, or the error from submitting the command.
 */
int sl_joiner_update_seeds(struct sl_joiner *joiner, const char *const *added,
                           uint32_t added_count);

/*
 * Resubmit the seeds after the node's address has changed. The node may now be a seed itself, or be
 * able to reach seeds that did not respond before.
 */
void sl_joiner_handle_address_change(struct sl_joiner *joiner);

/* Report whether this node knows no other live member. Becoming isolated resets the backoff. */
void sl_joiner_set_isolated(struct sl_joiner *joiner, bool is_isolated);

__END_DECLS
