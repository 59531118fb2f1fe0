/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/starling/dpdk.h"

#include <errno.h>
#include <rte_branch_prediction.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/embed/state.h"
#include "ports/net/mine.h"
#include "ports/net/next_hop.h"

struct sl_node *sl_dpdk_node(struct sl_dpdk *d)
{
    return &d->node;
}

/* Number of nodes that this thread works for, not counting nodes that leave liburcu to the
 * program. */
static __thread unsigned nodes_of_thread;

static void begin_reading(const struct sl_dpdk *d)
{
    if (!d->has_rcu && nodes_of_thread++ == 0)
        urcu_qsbr_register_thread();
}

static void end_reading(const struct sl_dpdk *d)
{
    if (!d->has_rcu && --nodes_of_thread == 0)
        urcu_qsbr_unregister_thread();
}

int sl_dpdk_begin(struct sl_dpdk *d, uint16_t worker)
{
    if (worker >= d->runtime.worker_count)
        return -EINVAL;
    begin_reading(d);
    if (worker == 0)
        sl_changes_begin(&d->changes);
    const int rc = sl_worker_begin(d->runtime.workers[worker]);
    if (rc != 0 && worker == 0)
        sl_changes_end(&d->changes);
    if (rc != 0)
        end_reading(d);
    return rc;
}

/* Resets the poll count, so that the engine does not take this worker for a stalled one. */
static void forget_polls(struct sl_worker *w)
{
    __atomic_store_n(&w->load.polls, 0, __ATOMIC_RELAXED);
}

void sl_dpdk_pause(struct sl_dpdk *d, uint16_t worker)
{
    forget_polls(d->runtime.workers[worker]);
    if (!d->has_rcu)
        urcu_qsbr_thread_offline();
}

void sl_dpdk_resume(struct sl_dpdk *d)
{
    if (!d->has_rcu)
        urcu_qsbr_thread_online();
}

void sl_dpdk_end(struct sl_dpdk *d, uint16_t worker)
{
    struct sl_worker *w = d->runtime.workers[worker];
    w->is_inside = true;
    sl_worker_end(w);
    w->is_inside = false;
    forget_polls(w);
    if (worker == 0)
        sl_changes_end(&d->changes);
    end_reading(d);
}

/* Reinserts VLAN tags that the port has stripped. If that fails for a packet, it does not match the
 * node's VLAN. */
static void put_tags_back(struct rte_mbuf **packets, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if ((packets[i]->ol_flags & RTE_MBUF_F_RX_VLAN_STRIPPED) != 0)
            (void)rte_vlan_insert(&packets[i]);
    }
}

/* Most bursts have nothing for the node. */
static __attribute__((noinline)) void take(struct sl_worker *w, struct rte_mbuf **mine,
                                           unsigned count)
{
    w->is_inside = true;
    if (w->receiver.net->vlan_id != 0)
        put_tags_back(mine, count);
    sl_receiver_take(&w->receiver, mine, count, sl_clock_now(w->clock));
    w->is_inside = false;
    w->received += count;
}

uint16_t sl_dpdk_rx(struct sl_dpdk *d, uint16_t worker, struct rte_mbuf **packets, uint16_t count)
{
    struct rte_mbuf *mine[SL_BURST];
    unsigned found = 0;
    uint16_t left = 0;
    for (uint16_t i = 0; i < count; i++) {
        struct rte_mbuf *m = packets[i];
        if (likely(!sl_net_is_mine(&d->runtime.net, m))) {
            packets[left++] = m;
            continue;
        }
        mine[found++] = m;
        if (found == SL_BURST) {
            take(d->runtime.workers[worker], mine, found);
            found = 0;
        }
    }
    if (found > 0)
        take(d->runtime.workers[worker], mine, found);
    return left;
}

bool sl_dpdk_poll(struct sl_dpdk *d, uint16_t worker)
{
    struct sl_worker *w = d->runtime.workers[worker];
    if (worker == 0)
        sl_clock_keep(&d->runtime.clock);
    const unsigned received = w->received;
    w->received = 0;
    sl_count(&w->load.polls, 1);
    w->is_inside = true;
    const bool found = sl_worker_turn(w, received, sl_clock_now(w->clock));
    w->is_inside = false;
    if (!d->has_rcu)
        urcu_qsbr_quiescent_state();
    return found;
}

bool sl_dpdk_mac(const struct sl_dpdk *d, const struct sl_endpoint *to, uint8_t mac[6])
{
    uint8_t next_hop[16];
    struct rte_ether_addr found;
    if (!sl_net_next_hop(&d->runtime.net, to, next_hop) ||
        !sl_neighbour_find(d->runtime.neighbours, next_hop, &found))
        return false;
    memcpy(mac, found.addr_bytes, sizeof(found.addr_bytes));
    return true;
}
