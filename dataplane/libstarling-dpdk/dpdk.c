/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/starling/dpdk.h"

#include <errno.h>
#include <rte_branch_prediction.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/datapath/capture.h"
#include "dataplane/libstarling-dpdk/attach.h"
#include "dataplane/libstarling-dpdk/state.h"
#include "ports/packet_io/net/next_hop.h"
#include "ports/packet_io/net/prefilter.h"

/* Minimum interval between neighbor resolutions requested by the application. */
#define RESOLVE_EVERY_NS 100000

struct sl_node *sl_dpdk_node(struct sl_dpdk *d)
{
    return d != NULL ? &d->node : NULL;
}

/* ---- RCU registration ---- */

/* Reference count of this thread's RCU registration. Nodes with `has_rcu` are not counted. */
static thread_local unsigned rcu_refcount;

static void register_rcu_reader(const struct sl_dpdk *d)
{
    if (!d->has_rcu && rcu_refcount++ == 0)
        urcu_qsbr_register_thread();
}

static void unregister_rcu_reader(const struct sl_dpdk *d)
{
    if (!d->has_rcu && --rcu_refcount == 0)
        urcu_qsbr_unregister_thread();
}

int sl_dpdk_control(struct sl_dpdk *d, unsigned wait_ms)
{
    if (sl_node_engine(sl_dpdk_node(d)) == NULL)
        return -EBADF;
    if (d->control->has_thread)
        return -EINVAL;
    register_rcu_reader(d);
    const bool was_online = sl_dpdk_rcu_offline();
    const int rc = sl_dpdk_control_run_once(d->control, wait_ms);
    sl_dpdk_rcu_restore(was_online);
    unregister_rcu_reader(d);
    return rc;
}

/* ---- Worker lifecycle ---- */

static bool is_worker_thread(const struct sl_dpdk *d, uint16_t worker)
{
    return d != NULL && worker < SL_DPDK_WORKERS_MAX &&
           __atomic_load_n(&d->slots[worker].thread, __ATOMIC_RELAXED) ==
               sl_dpdk_current_thread_id();
}

/*
 * Return the worker, or NULL if this is not its thread, the node is disabled, or the call is
 * reentrant.
 */
static struct sl_worker *get_calling_worker(const struct sl_dpdk *d, uint16_t worker)
{
    if (!is_worker_thread(d, worker) || sl_guard_is_tripped(&d->node.guard))
        return NULL;
    struct sl_worker *w = d->runtime.workers[worker];
    return w->is_inside ? NULL : w;
}

static int init_worker(void *worker)
{
    return sl_worker_init(worker);
}

static void release_worker_slot(struct sl_dpdk *d, uint16_t worker)
{
    if (worker == 0)
        sl_command_channel_unregister_worker(&d->command_channel);
    unregister_rcu_reader(d);
    /*
     * Pause port sampling when worker 0 ends, because the application may stop its ports next and
     * ethdev gives no advance notice.
     */
    for (uint32_t plane = 0; plane < SL_PLANES && worker == 0; plane++)
        sl_port_sampler_pause(&d->samplers[plane]);
    __atomic_store_n(&d->slots[worker].thread, 0, __ATOMIC_RELEASE);
}

int sl_dpdk_begin(struct sl_dpdk *d, uint16_t worker)
{
    uintptr_t other = 0;
    if (sl_node_engine(sl_dpdk_node(d)) == NULL)
        return -EBADF;
    if (worker >= d->runtime.worker_count)
        return -EINVAL;
    if (!__atomic_compare_exchange_n(&d->slots[worker].thread, &other, sl_dpdk_current_thread_id(),
                                     false, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED))
        return other == sl_dpdk_current_thread_id() ? -EALREADY : -EBUSY;
    register_rcu_reader(d);
    if (worker == 0)
        sl_command_channel_register_worker(&d->command_channel);
    for (uint32_t plane = 0; plane < SL_PLANES && worker == 0; plane++)
        sl_port_sampler_resume(&d->samplers[plane]);
    const int rc = sl_guard_run(&d->node.guard, init_worker, d->runtime.workers[worker]);
    if (rc != 0)
        release_worker_slot(d, worker);
    return rc;
}

/* Reset the poll count, so that the engine does not consider this worker stalled. */
static void reset_poll_count(struct sl_worker *w)
{
    __atomic_store_n(&w->load.polls, 0, __ATOMIC_RELAXED);
}

void sl_dpdk_pause(struct sl_dpdk *d, uint16_t worker)
{
    struct sl_worker *w = get_calling_worker(d, worker);
    if (w != NULL)
        reset_poll_count(w);
    if (is_worker_thread(d, worker) && !d->has_rcu)
        urcu_qsbr_thread_offline();
}

void sl_dpdk_resume(struct sl_dpdk *d)
{
    if (d != NULL && !d->has_rcu && rcu_refcount > 0)
        urcu_qsbr_thread_online();
}

static int fini_worker(void *worker)
{
    sl_worker_fini(worker);
    reset_poll_count(worker);
    return 0;
}

/*
 * Run the cleanup under a fresh assertion guard, because the node's own may have tripped and even a
 * disabled node must free its mbufs.
 */
void sl_dpdk_end(struct sl_dpdk *d, uint16_t worker)
{
    if (!is_worker_thread(d, worker))
        return;
    if (!sl_dpdk_is_memory_unmapped(d)) {
        struct sl_worker *w = d->runtime.workers[worker];
        struct sl_guard guard = {false, d->node.guard.failed, d};
        if (w->is_inside)
            return;
        w->is_inside = true;
        (void)sl_guard_run(&guard, fini_worker, w);
        w->is_inside = false;
    }
    release_worker_slot(d, worker);
}

/* ---- packets ---- */

struct burst {
    struct sl_worker *worker;
    struct sl_receiver *receiver;
    struct rte_mbuf **packets;
    unsigned count;
};

static int receive_burst(void *argument)
{
    const struct burst *b = argument;
    const uint64_t now_ns = sl_clock_now(b->worker->clock);
    sl_worker_record_rx(b->worker, b->count, now_ns);
    sl_receiver_process(b->receiver, b->packets, b->count, now_ns);
    return 0;
}

static __attribute__((noinline)) void consume_packets(struct sl_dpdk *d, const struct sl_net *net,
                                                      uint16_t worker,
                                                      struct rte_mbuf **node_packets,
                                                      unsigned count)
{
    struct sl_worker *w = get_calling_worker(d, worker);
    if (w == NULL) {
        rte_pktmbuf_free_bulk(node_packets, count);
        return;
    }
    struct burst burst = {w, sl_worker_receiver(w, net->plane), node_packets, count};
    struct sl_capture *capture = __atomic_load_n(&d->runtime.capture, __ATOMIC_ACQUIRE);
    sl_link_reinsert_vlan_tags(net, node_packets, count);
    if (capture != NULL)
        sl_capture_copy_burst(capture, worker, node_packets, (uint16_t)count, false);
    w->is_inside = true;
    (void)sl_guard_run(&d->node.guard, receive_burst, &burst);
    w->is_inside = false;
}

/*
 * Process the node's packets from index `first` on, and compact the array. Return the number left
 * for the application.
 */
static __attribute__((noinline)) uint16_t extract_node_packets(struct sl_dpdk *d,
                                                               const struct sl_net *net,
                                                               uint16_t worker,
                                                               struct rte_mbuf **packets,
                                                               uint16_t first, uint16_t count)
{
    struct rte_mbuf *node_packets[SL_BURST];
    unsigned found = 0;
    uint16_t left = first;
    for (uint16_t i = first; i < count; i++) {
        struct rte_mbuf *m = packets[i];
        if (likely(!sl_net_is_for_node(net, m))) {
            sl_port_prober_offer(net, m);
            packets[left++] = m;
            continue;
        }
        node_packets[found++] = m;
        if (found == SL_BURST) {
            consume_packets(d, net, worker, node_packets, found);
            found = 0;
        }
    }
    if (found > 0)
        consume_packets(d, net, worker, node_packets, found);
    return left;
}

/* Fast path: most bursts contain only IPv4 packets for other addresses and are left untouched. */
static inline uint16_t filter_burst(struct sl_dpdk *d, const struct sl_net *net, uint16_t worker,
                                    struct rte_mbuf **packets, uint16_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (unlikely(!sl_net_is_foreign_ipv4(net, packets[i])))
            return extract_node_packets(d, net, worker, packets, (uint16_t)i, count);
    }
    return count;
}

uint16_t sl_dpdk_rx(struct sl_dpdk *d, uint16_t worker, struct rte_mbuf **packets, uint16_t count)
{
    if (unlikely(d == NULL || packets == NULL))
        return packets != NULL ? count : 0;
    return filter_burst(d, &d->runtime.net, worker, packets, count);
}

uint16_t sl_dpdk_rx_second(struct sl_dpdk *d, uint16_t worker, struct rte_mbuf **packets,
                           uint16_t count)
{
    if (unlikely(d == NULL || packets == NULL || d->runtime.host.port_count < SL_PLANES))
        return packets != NULL ? count : 0;
    return filter_burst(d, &d->runtime.second_net, worker, packets, count);
}

/* ---- MAC addresses ---- */

/*
 * Ask worker 0 to resolve a next hop. Drop the request if another is pending, because the caller
 * will retry.
 */
static void request_mac_resolution(struct sl_mac_request *request, uint32_t plane,
                                   const uint8_t next_hop[16])
{
    uint32_t state = SL_MAC_REQUEST_NONE;
    if (__atomic_load_n(&request->state, __ATOMIC_RELAXED) != state ||
        !__atomic_compare_exchange_n(&request->state, &state, SL_MAC_REQUEST_WRITING, false,
                                     __ATOMIC_ACQUIRE, __ATOMIC_RELAXED))
        return;
    memcpy(request->ip, next_hop, sizeof(request->ip));
    request->plane = plane;
    __atomic_store_n(&request->state, SL_MAC_REQUEST_READY, __ATOMIC_RELEASE);
}

static void resolve_requested_mac(struct sl_dpdk *d, uint64_t now_ns)
{
    struct sl_mac_request *request = &d->mac_request;
    if (__atomic_load_n(&request->state, __ATOMIC_ACQUIRE) != SL_MAC_REQUEST_READY ||
        now_ns < request->due_ns)
        return;
    request->due_ns = now_ns + RESOLVE_EVERY_NS;
    sl_neighbor_resolve(d->runtime.host.ports[request->plane].neighbors, request->ip,
                        d->runtime.host.now_ns);
    d->runtime.loop.neighbor_due_ns = 0;
    __atomic_store_n(&request->state, SL_MAC_REQUEST_NONE, __ATOMIC_RELEASE);
}

bool sl_dpdk_mac(const struct sl_dpdk *d, const struct sl_endpoint *to, uint8_t mac[6])
{
    uint8_t next_hop[16];
    struct rte_ether_addr found;
    if (d == NULL || sl_node_engine(&d->node) == NULL || to == NULL || mac == NULL ||
        to->plane >= d->runtime.host.port_count)
        return false;
    const struct sl_engine_port *p = &d->runtime.host.ports[to->plane];
    if (!sl_net_next_hop(p->net, to, next_hop))
        return false;
    if (sl_neighbor_find(p->neighbors, next_hop, &found)) {
        memcpy(mac, found.addr_bytes, sizeof(found.addr_bytes));
        return true;
    }
    if (!p->net->shares_address)
        request_mac_resolution((struct sl_mac_request *)(uintptr_t)&d->mac_request, to->plane,
                               next_hop);
    return false;
}

/* ---- Polling ---- */

static int poll_worker(void *argument)
{
    const struct sl_dpdk_worker_slot *slot = argument;
    struct sl_dpdk *d = slot->dpdk;
    struct sl_worker *w = d->runtime.workers[slot - d->slots];
    const unsigned received = w->received;
    sl_counter_add(&w->load.polls, 1);
    if (slot != d->slots)
        return sl_worker_run_once(w, received, sl_clock_now(w->clock));
    sl_clock_adjust(&d->runtime.clock);
    bool found = false;
    if (sl_write_queues_exist(&d->write_queues)) {
        sl_worker_flush(w); /* replies must not wait for the writes */
        found = sl_write_queues_serve(&d->write_queues, w->loop);
    }
    const uint64_t now_ns = sl_clock_now(w->clock);
    if (d->carriers.count > 0)
        sl_group_carriers_poll(&d->carriers, w->loop, now_ns);
    found |= sl_worker_run_once(w, received, now_ns);
    resolve_requested_mac(d, now_ns);
    if (d->peers.count > 0 && sl_bfd_peers_poll(&d->peers))
        __atomic_store_n(&d->node.peer_changes, d->node.peer_changes + 1, __ATOMIC_RELEASE);
    return found;
}

bool sl_dpdk_poll(struct sl_dpdk *d, uint16_t worker)
{
    struct sl_worker *w = get_calling_worker(d, worker);
    bool found = false;
    if (likely(w != NULL)) {
        w->is_inside = true;
        found = sl_guard_run(&d->node.guard, poll_worker, &d->slots[worker]) > 0;
        w->is_inside = false;
    } else if (!is_worker_thread(d, worker) || !sl_guard_is_tripped(&d->node.guard)) {
        return false;
    }
    if (!d->has_rcu)
        urcu_qsbr_quiescent_state();
    return found;
}

/* Other threads cannot wake worker 0 when they queue work for it, so bound its sleep. */
uint64_t sl_dpdk_deadline(const struct sl_dpdk *d, uint16_t worker)
{
    const struct sl_worker *w = get_calling_worker(d, worker);
    if (w == NULL)
        return UINT64_MAX;
    const uint64_t now_ns = sl_clock_now(w->clock);
    if (w->received > 0 || (w->transmitter.count > 0 && !w->transmitter.backed_up) ||
        (w->second_transmitter.count > 0 && !w->second_transmitter.backed_up))
        return now_ns;
    if (worker == 0 && sl_write_queues_have_work(&d->write_queues))
        return now_ns;
    const uint64_t deadline_ns = sl_worker_deadline(w, now_ns);
    const bool receives_handoffs =
        d->runtime.worker_count > 1 || d->trust != NULL || sl_write_queues_exist(&d->write_queues);
    const uint64_t poll_ns =
        now_ns + (receives_handoffs ? SL_IDLE_SLEEP_MAX_NS : SL_IDLE_WAIT_MAX_NS);
    return worker == 0 ? SL_MIN(deadline_ns, poll_ns) : deadline_ns;
}
