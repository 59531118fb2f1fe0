/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Detects that a port's device was reset or removed. The port's owner decides what to do about it.
 */
#include "ports/packet_io/device/port.h"

__BEGIN_DECLS

/** Device faults, in order of severity. */
enum sl_port_fault {
    SL_PORT_FAULT_NONE,
    SL_PORT_FAULT_DEAF,  /**< The device seems to have stopped; restarting it may help. */
    SL_PORT_FAULT_HUNG,  /**< It has sent nothing since it was reported as deaf. */
    SL_PORT_FAULT_RESET, /**< The device passes no traffic until it is reinitialized. */
    SL_PORT_FAULT_REMOVED,
};

/**
 * Subscribe to DPDK's events for a port. Copies of @p port that are made afterward see them too.
 *
 * @return
 *   0 on success, or -ENOMEM.
 */
int sl_port_fault_subscribe(struct sl_port *port);

/** End the subscription of @p port, if it has one. The device may already be closed. */
void sl_port_fault_unsubscribe(struct sl_port *port);

/** Report a fault for which the driver raised no event. Thread-safe. */
static inline void sl_port_fault_report(struct sl_port *port, enum sl_port_fault fault)
{
    __atomic_store_n(&port->reported_fault, fault, __ATOMIC_RELAXED);
}

/** Return the most severe fault of @p port since the previous call. One thread at a time. */
enum sl_port_fault sl_port_fault_poll(struct sl_port *port);

/** Describe @p fault for an operator. */
const char *sl_port_fault_text(enum sl_port_fault fault);

/**
 * Let the process survive an access to the registers of a removed uio device. This installs DPDK's
 * SIGBUS handler, so a library must not call it.
 */
void sl_port_fault_handle_sigbus(void);

__END_DECLS
