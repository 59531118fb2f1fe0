/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Software model of a NIC's Toeplitz RSS. A worker uses it to choose a source port for which the
 * reply arrives on its own RX queue, avoiding a handoff between cores. The control thread fills it
 * in, and it is read-only afterward.
 */
#include <stdint.h>

#include <rte_ethdev.h>

#include "lib/base/ip_address.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

/*
 * Candidate source ports per queue. With 8, the probability that none of them maps to a given queue
 * is at most e^-8, or 1 in 3,000 peers.
 */
#define SL_RSS_PORTS_PER_QUEUE 8
#define SL_RSS_PORTS_MAX       (SL_RSS_PORTS_PER_QUEUE * SL_WORKERS_MAX)
#define SL_RSS_TABLE_MAX       2048
#define SL_RSS_KEY_WORDS       10 /* 32-bit key words needed to hash an IPv6 4-tuple */

struct sl_rss {
    bool known;
    uint16_t first_port, ports; /* UDP ports to choose from */
    uint16_t table_mask;
    uint32_t key[SL_RSS_KEY_WORDS]; /* in host byte order */
    /*
     * Value to XOR into the hash when port i replaces the first port. Toeplitz is linear, so the
     * rest of the tuple needs to be hashed only once.
     */
    uint32_t hash_delta_v4[SL_RSS_PORTS_MAX], hash_delta_v6[SL_RSS_PORTS_MAX];
    uint8_t reta[SL_RSS_TABLE_MAX];
};

/*
 * Read the RSS key and redirection table of a started device. Leaves `known` false if there is only
 * one queue, the device does not hash UDP ports, or the driver cannot report its configuration.
 */
void sl_rss_read_device_config(struct sl_rss *rss, uint16_t ethdev_id, uint16_t queues,
                               uint16_t first_port);

/*
 * Return a source port for which replies from `to` arrive on `queue`, or first_port + queue if
 * there is none. `local` has 4 or 16 bytes, matching the family of `to`. Thread-safe.
 */
uint16_t sl_rss_select_source_port(const struct sl_rss *rss, const uint8_t *local,
                                   const struct sl_endpoint *to, uint16_t queue);

/* ---- RSS setup (control thread) ---- */

/* Enable RSS in `conf` if there are several queues. Call before rte_eth_dev_configure(). */
void sl_steer_configure_rss(struct rte_eth_conf *conf, const struct rte_eth_dev_info *info,
                            uint16_t queues);

__END_DECLS
