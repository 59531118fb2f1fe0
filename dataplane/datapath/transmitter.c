/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/transmitter.h"

#include <rte_ethdev.h>
#include <rte_pause.h>
#include <string.h>

void sl_transmitter_init(struct sl_transmitter *t, uint16_t ethdev_id, uint16_t queue, bool prepare,
                         struct sl_counters *counters)
{
    t->counters = counters;
    t->transmit = NULL;
    t->ethdev_id = ethdev_id;
    t->queue = queue;
    t->prepare = prepare;
    t->count = 0;
    t->backed_up = false;
}

static void drop_buffered_packets(struct sl_transmitter *t, uint16_t from)
{
    if (from == t->count)
        return;
    sl_counter_add(&t->counters->drops[SL_DROP_TX_FULL], (uint64_t)(t->count - from));
    rte_pktmbuf_free_bulk(t->packets + from, (unsigned)(t->count - from));
    t->count = from;
}

/* If the driver rejects a packet, drop it and all that follow it. */
static void prepare_tx_offloads(struct sl_transmitter *t)
{
    if (t->prepare)
        drop_buffered_packets(t, rte_eth_tx_prepare(t->ethdev_id, t->queue, t->packets, t->count));
}

static uint16_t transmit_burst(struct sl_transmitter *t, struct rte_mbuf **packets, uint16_t count)
{
    if (unlikely(t->transmit != NULL))
        return t->transmit(t->context, t->queue, packets, count);
    return rte_eth_tx_burst(t->ethdev_id, t->queue, packets, count);
}

void sl_transmitter_flush(struct sl_transmitter *t)
{
    uint16_t sent = 0;
    if (t->count == 0)
        return;
    prepare_tx_offloads(t);
    for (unsigned tries = 0; tries < SL_TX_TRIES && sent < t->count; tries++) {
        if (tries > 0)
            rte_pause();
        sent = (uint16_t)(sent + transmit_burst(t, t->packets + sent, (uint16_t)(t->count - sent)));
    }
    sl_counter_add(&t->sent_packets, sent);
    t->count = (uint16_t)(t->count - sent);
    t->backed_up = t->count > 0;
    if (t->backed_up)
        memmove(t->packets, t->packets + sent, t->count * sizeof(t->packets[0]));
}

void sl_transmitter_poll_driver(struct sl_transmitter *t)
{
    (void)transmit_burst(t, t->packets, 0);
}

void sl_transmitter_drop_packet(struct sl_transmitter *t, struct rte_mbuf *m)
{
    sl_counter_add(&t->counters->drops[SL_DROP_TX_FULL], 1);
    rte_pktmbuf_free(m);
}

void sl_transmitter_stop(struct sl_transmitter *t)
{
    sl_transmitter_flush(t);
    drop_buffered_packets(t, 0);
    t->backed_up = false;
}
