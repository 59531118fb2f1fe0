/* SPDX-License-Identifier: BSD-3-Clause */
/* Device reset and removal events. */
#include "ports/packet_io/device/port_fault.h"

#include <errno.h>
#include <rte_dev.h>
#include <rte_ethdev.h>

/* Allow the device event API, which is experimental in DPDK 22.11 and triggers this warning. */
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

/*
 * Per-port event counters, which driver threads increment and subscribers read. They are static
 * because a callback may still be running after it was unregistered, so it must not dereference its
 * argument.
 */
static struct sl_port_events events[RTE_MAX_ETHPORTS];

static int handle_ethdev_event(uint16_t id, enum rte_eth_event_type type, void *subscriber,
                               void *result)
{
    (void)subscriber;
    (void)result;
    __atomic_add_fetch(type == RTE_ETH_EVENT_INTR_RESET ? &events[id].resets : &events[id].removals,
                       1, __ATOMIC_RELAXED);
    return 0;
}

/*
 * Count a bus-level removal request as a device removal. vfio-pci sends this event and then blocks
 * the removal until the process releases the device.
 */
static void handle_bus_event(const char *name, enum rte_dev_event_type type, void *subscriber)
{
    uint16_t id;
    if (type == RTE_DEV_EVENT_REMOVE && rte_eth_dev_get_port_by_name(name, &id) == 0)
        handle_ethdev_event(id, RTE_ETH_EVENT_INTR_RMV, subscriber, NULL);
}

/*
 * Register for RTE_ETH_ALL, because a callback for a single port cannot be unregistered after that
 * port is closed.
 */
int sl_port_fault_subscribe(struct sl_port *port)
{
    port->is_subscribed = true;
    (void)sl_port_fault_poll(port); /* discards the events of earlier devices with this ID */
    int rc = rte_eth_dev_callback_register(RTE_ETH_ALL, RTE_ETH_EVENT_INTR_RESET,
                                           handle_ethdev_event, port);
    if (rc == 0)
        rc = rte_eth_dev_callback_register(RTE_ETH_ALL, RTE_ETH_EVENT_INTR_RMV, handle_ethdev_event,
                                           port);
    if (rc == 0)
        rc = rte_dev_event_callback_register(NULL, handle_bus_event, port);
    return rc == -EEXIST ? 0 : rc;
}

void sl_port_fault_unsubscribe(struct sl_port *port)
{
    if (!port->is_subscribed)
        return;
    port->is_subscribed = false;
    rte_eth_dev_callback_unregister(RTE_ETH_ALL, RTE_ETH_EVENT_INTR_RESET, handle_ethdev_event,
                                    port);
    rte_eth_dev_callback_unregister(RTE_ETH_ALL, RTE_ETH_EVENT_INTR_RMV, handle_ethdev_event, port);
    rte_dev_event_callback_unregister(NULL, handle_bus_event, port);
}

/*
 * A member that was reset passes no traffic until it is reinitialized, although its link may be up.
 * The bond survives the removal of a member by itself.
 */
static uint32_t count_resets(const struct sl_port *port)
{
    uint32_t resets = __atomic_load_n(&events[port->ethdev_id].resets, __ATOMIC_RELAXED);
    for (uint32_t i = 0; i < port->member_count; i++)
        resets += __atomic_load_n(&events[port->members[i]].resets, __ATOMIC_RELAXED);
    return resets;
}

enum sl_port_fault sl_port_fault_poll(struct sl_port *port)
{
    if (!port->is_subscribed || sl_port_is_lost(port))
        return SL_PORT_FAULT_NONE;
    const struct sl_port_events before = port->events;
    port->events.resets = count_resets(port);
    port->events.removals = __atomic_load_n(&events[port->ethdev_id].removals, __ATOMIC_RELAXED);
    if (port->events.removals != before.removals)
        return SL_PORT_FAULT_REMOVED;
    if (port->events.resets != before.resets)
        return SL_PORT_FAULT_RESET;
    return __atomic_exchange_n(&port->reported_fault, SL_PORT_FAULT_NONE, __ATOMIC_RELAXED);
}

const char *sl_port_fault_text(enum sl_port_fault fault)
{
    static const char *const texts[] = {
        [SL_PORT_FAULT_NONE] = "the device works",
        [SL_PORT_FAULT_DEAF] = "the device has a link, but has stopped receiving",
        [SL_PORT_FAULT_HUNG] = "the device still sends and receives nothing",
        [SL_PORT_FAULT_RESET] = "the device was reset",
        [SL_PORT_FAULT_REMOVED] = "the device was removed",
    };
    return texts[fault];
}

void sl_port_fault_handle_sigbus(void)
{
    (void)rte_dev_hotplug_handle_enable();
}
