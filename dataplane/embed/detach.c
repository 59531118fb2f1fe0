/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/embed/detach.h"

#include <errno.h>
#include <rte_ethdev.h>
#include <sys/mman.h>
#include <unistd.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/embed/state.h"
#include "dataplane/embed/tx_queues.h"
#include "lib/embed/handle.h"

__thread const struct sl_dpdk *sl_dpdk_in_hook;

bool sl_dpdk_has_lost_memory(const struct sl_dpdk *d)
{
    const uintptr_t at = (uintptr_t)d->runtime.arena;
    const uintptr_t page = at - at % (uintptr_t)sysconf(_SC_PAGESIZE);
    return at != 0 && msync((void *)page, 1, MS_ASYNC) != 0 && errno == ENOMEM;
}

bool sl_dpdk_go_offline(void)
{
    const bool is_online = urcu_qsbr_read_ongoing() != 0;
    if (is_online)
        urcu_qsbr_thread_offline();
    return is_online;
}

void sl_dpdk_go_back(bool was_online)
{
    if (was_online)
        urcu_qsbr_thread_online();
}

static bool has_worker_except(const struct sl_dpdk *d, uintptr_t thread)
{
    for (unsigned i = 0; i < SL_DPDK_WORKERS_MAX; i++) {
        const uintptr_t other = __atomic_load_n(&d->seats[i].thread, __ATOMIC_ACQUIRE);
        if (other != 0 && other != thread)
            return true;
    }
    return false;
}

/* Afterwards neither the program's calls nor the node's threads use EAL's memory. */
static void stop(struct sl_dpdk *d)
{
    const bool was_online = sl_dpdk_go_offline();
    __atomic_store_n(&d->node.guard.is_off, true, __ATOMIC_RELAXED);
    __atomic_store_n(&d->node.engine, NULL, __ATOMIC_RELAXED);
    if (d->control != NULL)
        sl_dpdk_control_stop(d->control);
    sl_checker_stop(&d->runtime.checker);
    if (!has_worker_except(d, sl_dpdk_thread())) /* such a worker may never report again */
        urcu_qsbr_barrier();
    sl_dpdk_go_back(was_online);
}

/* A port that is being closed has no queues any more, so its callbacks stay. They do nothing.
 * Returns whether it was the node's last port. */
static bool lose_port(struct sl_dpdk *d, uint16_t ethdev_id)
{
    uint32_t left = 0;
    for (uint32_t plane = 0; plane < d->runtime.host.port_count; plane++) {
        struct sl_port *port = d->runtime.host.ports[plane].port;
        if (port->ethdev_id == ethdev_id) {
            __atomic_store_n(&port->is_lost, true, __ATOMIC_RELAXED);
            for (unsigned i = 0; i < SL_DPDK_WORKERS_MAX; i++)
                d->seats[i].queue_watches[plane] = NULL;
        }
        left += !sl_port_is_lost(port);
    }
    return left == 0;
}

static int note_port_end(uint16_t port, enum rte_eth_event_type type, void *context, void *result)
{
    struct sl_dpdk *d = context;
    (void)type;
    (void)result;
    if (sl_node_engine(&d->node) == NULL || !lose_port(d, port))
        return 0;
    if (has_worker_except(d, 0))
        sl_guard_switch_off(&d->node.guard, "its port was closed; call sl_dpdk_detach() first");
    stop(d);
    return 0;
}

/* A callback for one port cannot be removed after that port has ended, but one for all ports can.
 */
int sl_dpdk_watch_port(struct sl_dpdk *d)
{
    d->watches_port = true;
    return rte_eth_dev_callback_register(RTE_ETH_ALL, RTE_ETH_EVENT_DESTROY, note_port_end, d);
}

static int close_runtime(void *argument)
{
    struct sl_dpdk *d = argument;
    if (d->watches_port)
        (void)rte_eth_dev_callback_unregister(RTE_ETH_ALL, RTE_ETH_EVENT_DESTROY, note_port_end, d);
    for (uint32_t plane = 0; plane < SL_PLANES; plane++)
        sl_tx_queues_leave(d, plane);
    if (d->runtime.worker_count > 0)
        sl_runtime_close(&d->runtime);
    return 0;
}

int sl_dpdk_detach(struct sl_dpdk *d)
{
    const struct sl_node_options none = {.size_bytes = sizeof(none)};
    if (d == NULL || !d->exists)
        return d == NULL ? 0 : -EBADF;
    if (sl_dpdk_in_hook == d)
        return -EDEADLK;
    if (has_worker_except(d, sl_dpdk_thread()))
        return -EBUSY;
    for (uint16_t i = 0; i < SL_DPDK_WORKERS_MAX; i++)
        sl_dpdk_end(d, i);
    if (has_worker_except(d, 0))
        return -EDEADLK;
    stop(d);
    struct sl_guard guard = {false, d->node.guard.failed, d};
    const bool was_online = sl_dpdk_go_offline();
    if (!sl_dpdk_has_lost_memory(d))
        (void)sl_guard_run(&guard, close_runtime, d);
    sl_dpdk_go_back(was_online);
    sl_dpdk_control_destroy(d->control);
    sl_bfd_peers_destroy(&d->peers);
    if (d->sealing != NULL)
        sl_node_sealing_destroy(&none, d->sealing);
    if (d->trust != NULL)
        sl_node_trust_destroy(&none, d->trust);
    sl_handle_end(d, sizeof(*d));
    return 0;
}
