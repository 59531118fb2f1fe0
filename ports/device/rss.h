/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* How a device spreads frames over its queues by the Toeplitz hash of addresses and ports (RSS), if
 * the driver reports it. A worker can then pick the source port by which an answer comes back to
 * its own queue, and no other core has to hand it over. Read by the control thread; then
 * read-only. */
#include <stdbool.h>
#include <stdint.h>

#include <rte_ethdev.h>

#include "lib/api/ip_address.h"
#include "lib/api/limits.h"

__BEGIN_DECLS

/* With this many ports per queue, one in 3,000 peers has none that leads to a given queue, however
   many queues there are. */
#define SL_RSS_PORTS_PER_QUEUE 8
#define SL_RSS_PORTS_MAX       (SL_RSS_PORTS_PER_QUEUE * SL_WORKERS_MAX)
#define SL_RSS_TABLE_MAX       2048
#define SL_RSS_KEY_WORDS       10 /* words of the key that the hash of an IPv6 datagram uses */

struct sl_rss {
    bool known;
    uint16_t first_port, ports; /* UDP ports to choose from */
    uint16_t table_mask;
    uint32_t key[SL_RSS_KEY_WORDS]; /* in this CPU's byte order */
    /* Change of a hash when the i-th port replaces the first one. The hash is linear, so the rest
       of it is computed once. */
    uint32_t change_v4[SL_RSS_PORTS_MAX], change_v6[SL_RSS_PORTS_MAX];
    uint8_t queue_of[SL_RSS_TABLE_MAX];
};

/* Asks a started device with more than one queue. Leaves `known` false if it spreads by other means
 * or does not report how. */
void sl_rss_read(struct sl_rss *spread, uint16_t ethdev_id, uint16_t queues, uint16_t first_port);

/* The source port of a datagram from `local` (4 or 16 bytes, as the destination is) whose answer
   comes to `queue`; the first port + queue if no port leads there. Any thread. */
uint16_t sl_rss_port(const struct sl_rss *spread, const uint8_t *local,
                     const struct sl_endpoint *to, uint16_t queue);

/* ---- setting up RSS, and rules that match the gossip ports alone; control thread ---- */

/* Before rte_eth_dev_configure(): asks for RSS where there are queues to spread over. */
void sl_steer_configure(struct rte_eth_conf *conf, const struct rte_eth_dev_info *info,
                        uint16_t queues);

/* After start, if the device does not report how it spreads (struct sl_rss): rules that send UDP
 * ports first_port .. first_port + queues - 1, IPv4 and IPv6, to the queues. The hash of addresses
 * and ports keeps a sender's lane on one queue. If the device cannot do that, leaves no rule
 * behind and logs one line with `name`. */
void sl_steer_start(uint16_t ethdev_id, const char *name, uint16_t first_port, uint16_t queues);

__END_DECLS
