/* SPDX-License-Identifier: BSD-3-Clause */
/* RSS setup and prediction. */
#include "ports/packet_io/device/rss.h"

#include <string.h>

#include <rte_ethdev.h>
#include <rte_thash.h>

#include "lib/base/bytes.h"
#include "lib/host/limits.h"

#define RSS_UDP_TYPES (RTE_ETH_RSS_NONFRAG_IPV4_UDP | RTE_ETH_RSS_NONFRAG_IPV6_UDP)

#define KEY_BYTES_MAX 64
#define V4_WORDS      3 /* 32-bit words of RSS input: source IP, destination IP, and both ports */
#define V6_WORDS      9

static bool read_rss_key(struct sl_rss *rss, uint16_t ethdev_id,
                         const struct rte_eth_dev_info *info)
{
    uint8_t key[KEY_BYTES_MAX];
    struct rte_eth_rss_conf conf = {.rss_key = key, .rss_key_len = sizeof(key)};
    memset(key, 0, sizeof(key));
    uint8_t bytes = info->hash_key_size != 0 ? info->hash_key_size : sizeof(rss->key);
    if (bytes < sizeof(rss->key) || bytes > sizeof(key) ||
        rte_eth_dev_rss_hash_conf_get(ethdev_id, &conf) != 0 ||
        (conf.rss_hf & RSS_UDP_TYPES) != RSS_UDP_TYPES)
        return false;
    rte_convert_rss_key((const uint32_t *)key, rss->key, sizeof(rss->key));
    return rss->key[0] != 0;
}

static bool read_reta(struct sl_rss *rss, uint16_t ethdev_id, uint16_t size)
{
    struct rte_eth_rss_reta_entry64 groups[SL_RSS_TABLE_MAX / RTE_ETH_RETA_GROUP_SIZE];
    if (size > SL_RSS_TABLE_MAX || !rte_is_power_of_2(size))
        return false;
    for (unsigned g = 0; g < RTE_DIM(groups); g++)
        groups[g].mask = UINT64_MAX;
    if (rte_eth_dev_rss_reta_query(ethdev_id, groups, size) != 0)
        return false;
    for (unsigned i = 0; i < size; i++)
        rss->reta[i] =
            (uint8_t)groups[i / RTE_ETH_RETA_GROUP_SIZE].reta[i % RTE_ETH_RETA_GROUP_SIZE];
    rss->table_mask = (uint16_t)(size - 1);
    return true;
}

static void compute_hash_deltas(struct sl_rss *rss)
{
    for (uint16_t i = 0; i < rss->ports; i++) {
        uint32_t tuple[V6_WORDS] = {0};
        uint32_t flipped_bits = (uint32_t)rss->first_port ^ (uint32_t)(rss->first_port + i);
        tuple[V4_WORDS - 1] = flipped_bits;
        rss->hash_delta_v4[i] = rte_softrss_be(tuple, V4_WORDS, (const uint8_t *)rss->key);
        tuple[V4_WORDS - 1] = 0;
        tuple[V6_WORDS - 1] = flipped_bits;
        rss->hash_delta_v6[i] = rte_softrss_be(tuple, V6_WORDS, (const uint8_t *)rss->key);
    }
}

void sl_rss_read_device_config(struct sl_rss *rss, uint16_t ethdev_id, uint16_t queues,
                               uint16_t first_port)
{
    struct rte_eth_dev_info info;
    memset(rss, 0, sizeof(*rss));
    if (queues < 2 || rte_eth_dev_info_get(ethdev_id, &info) != 0 ||
        !read_rss_key(rss, ethdev_id, &info) || !read_reta(rss, ethdev_id, info.reta_size))
        return;
    rss->first_port = first_port;
    rss->ports =
        (uint16_t)SL_MIN(SL_RSS_PORTS_PER_QUEUE * (uint32_t)queues, UINT16_MAX + 1u - first_port);
    compute_hash_deltas(rss);
    rss->known = true;
}

/* Compute the RSS hash of a reply from `to`, addressed to `local` and first_port. */
static uint32_t compute_reply_hash(const struct sl_rss *rss, const uint8_t *local,
                                   const struct sl_endpoint *to, bool is_v4)
{
    uint32_t tuple[V6_WORDS], words = 0;
    const uint8_t *from = is_v4 ? to->ip + sizeof(SL_V4_PREFIX) : to->ip;
    uint32_t address_bytes = is_v4 ? 4 : 16;
    for (uint32_t at = 0; at < address_bytes; at += 4)
        tuple[words++] = sl_be32_load(from + at);
    for (uint32_t at = 0; at < address_bytes; at += 4)
        tuple[words++] = sl_be32_load(local + at);
    tuple[words++] = (uint32_t)to->port << 16 | rss->first_port;
    return rte_softrss_be(tuple, words, (const uint8_t *)rss->key);
}

uint16_t sl_rss_select_source_port(const struct sl_rss *rss, const uint8_t *local,
                                   const struct sl_endpoint *to, uint16_t queue)
{
    bool is_v4 = sl_endpoint_is_v4(to);
    const uint32_t *deltas = is_v4 ? rss->hash_delta_v4 : rss->hash_delta_v6;
    uint32_t hash = compute_reply_hash(rss, local, to, is_v4);
    for (uint16_t i = 0; i < rss->ports; i++)
        if (rss->reta[(hash ^ deltas[i]) & rss->table_mask] == queue)
            return (uint16_t)(rss->first_port + i);
    return (uint16_t)(rss->first_port + queue);
}

/* ---- Setup ---- */

#define RSS_WANTED (RTE_ETH_RSS_IP | RTE_ETH_RSS_UDP)

void sl_steer_configure_rss(struct rte_eth_conf *conf, const struct rte_eth_dev_info *info,
                            uint16_t queues)
{
    uint64_t fields = info->flow_type_rss_offloads & RSS_WANTED;
    if (queues < 2 || fields == 0)
        return;
    conf->rxmode.mq_mode = RTE_ETH_MQ_RX_RSS;
    conf->rx_adv_conf.rss_conf.rss_hf = fields;
}
