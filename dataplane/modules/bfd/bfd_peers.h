/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Routers with which a node inside another program keeps BFD sessions, and whether each is up. */
#include "lib/base/hash.h"
#include "lib/modules/bfd/mailbox.h"
#include "lib/starling/dpdk.h"

__BEGIN_DECLS

struct sl_bfd_peers {
    uint32_t count;
    uint64_t up; /* a bit for each router; worker 0 stores it, any thread loads it */
    uint64_t ids[SL_DPDK_BFD_PEERS_MAX];
    struct sl_bfd_mailbox
        *mailbox; /* NULL: there are no routers. Only worker 0 takes its changes */
    void *memory;
};

/* Requests the sessions. 0; -EINVAL, and a sentence in `errbuf`; -ENOMEM. Destroy it in any case.
 */
int sl_bfd_peers_create(struct sl_bfd_peers *peers, const struct sl_dpdk_options *options,
                        const struct sl_cluster *cluster, struct sl_hash_key secret, char *errbuf);
void sl_bfd_peers_destroy(struct sl_bfd_peers *peers);

/* Worker 0: publishes the states of the sessions. true: a router has gone up or down. */
bool sl_bfd_peers_look(struct sl_bfd_peers *peers);

/* Any thread. */
bool sl_bfd_peers_is_up(const struct sl_bfd_peers *peers, uint64_t id);

__END_DECLS
