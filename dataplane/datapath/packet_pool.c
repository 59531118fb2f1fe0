/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/packet_pool.h"

#include "ports/packet_io/net/net.h"

#define POOL_CACHE 128

static unsigned mbuf_buffer_size(unsigned payload_bytes_max)
{
    unsigned size = payload_bytes_max + SL_NET_HEADERS_MAX;
    return RTE_PKTMBUF_HEADROOM + SL_MAX(size, RTE_MBUF_DEFAULT_DATAROOM);
}

unsigned sl_packet_pool_object_bytes(unsigned payload_bytes_max)
{
    unsigned bytes = (unsigned)sizeof(struct rte_mbuf) + SL_PACKET_META_BYTES +
                     mbuf_buffer_size(payload_bytes_max);
    return rte_mempool_calc_obj_size(bytes, 0, NULL);
}

struct rte_mempool *sl_packet_pool_create(const char *name, unsigned packets,
                                          unsigned payload_bytes_max, int socket)
{
    static_assert(sizeof(struct sl_packet_meta) <= SL_PACKET_META_BYTES, "private area");
    uint16_t bytes = (uint16_t)mbuf_buffer_size(payload_bytes_max);
    struct rte_mempool *pool = rte_pktmbuf_pool_create_by_ops(
        name, packets, POOL_CACHE, SL_PACKET_META_BYTES, bytes, socket, "ring_mt_rts");
    if (pool == NULL && socket != SOCKET_ID_ANY)
        pool = rte_pktmbuf_pool_create_by_ops(name, packets, POOL_CACHE, SL_PACKET_META_BYTES,
                                              bytes, SOCKET_ID_ANY, "ring_mt_rts");
    return pool;
}

struct rte_mempool *sl_packet_pool_create_dense(const char *name, unsigned packets,
                                                unsigned payload_bytes_max)
{
    struct rte_pktmbuf_pool_private sizes = {(uint16_t)mbuf_buffer_size(payload_bytes_max),
                                             SL_PACKET_META_BYTES, 0};
    struct rte_mempool *pool = rte_mempool_create_empty(
        name, packets,
        (unsigned)sizeof(struct rte_mbuf) + sizes.mbuf_priv_size + sizes.mbuf_data_room_size, 0,
        sizeof(sizes), SOCKET_ID_ANY, RTE_MEMPOOL_F_NO_IOVA_CONTIG);
    if (pool == NULL || rte_mempool_set_ops_byname(pool, "ring_mt_rts", NULL) != 0 ||
        rte_mempool_populate_default(pool) < 0) {
        rte_mempool_free(pool);
        return NULL;
    }
    rte_pktmbuf_pool_init(pool, &sizes);
    rte_mempool_obj_iter(pool, rte_pktmbuf_init, NULL);
    return pool;
}
