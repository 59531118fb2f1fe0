/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Static BFD sessions of an embedded node, and the up/down state of each peer. */
#include "lib/base/hash.h"
#include "lib/modules/bfd/mailbox.h"
#include "lib/starling/dpdk.h"

__BEGIN_DECLS

struct sl_bfd_peers {
    uint32_t count;
    uint64_t up; /* bitmask of up peers; written by worker 0, read by any thread */
    uint64_t ids[SL_DPDK_BFD_PEERS_MAX];
    struct sl_bfd_mailbox *mailbox; /* NULL without peers; polled only by worker 0 */
    void *memory;
};

/*
 * Queue a BFD session request for each peer in `options`. Return 0, -ENOMEM, or -EINVAL with a
 * message in `errbuf`. Call sl_bfd_peers_destroy() even on failure.
 */
int sl_bfd_peers_create(struct sl_bfd_peers *peers, const struct sl_dpdk_options *options,
                        const struct sl_cluster *cluster, struct sl_hash_key secret, char *errbuf);
void sl_bfd_peers_destroy(struct sl_bfd_peers *peers);

/* Publish the session states. Call on worker 0. Return true if any peer went up or down. */
bool sl_bfd_peers_poll(struct sl_bfd_peers *peers);

/* Return true if the peer with this ID has a BFD session that is up. Thread-safe. */
bool sl_bfd_peers_is_up(const struct sl_bfd_peers *peers, uint64_t id);

__END_DECLS
