/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Alarms: the problems that a node has now. starling-alarms(7) explains each one.
 */
#include <starling/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** An active alarm. All strings are NUL-terminated. */
struct sl_node_alarm {
    size_t size_bytes;   /**< Set to sizeof(struct sl_node_alarm). */
    uint64_t since_ns;   /**< Unix time at which the alarm was raised, in nanoseconds. */
    char name[24];       /**< Stable identifier, such as "cert-expiring". */
    char subject[64];    /**< The seed, zone, or group concerned, or an empty string. */
    char text[240];      /**< What is wrong. The wording may change between releases. */
    char advice[240];    /**< The remedy. It refers to options by their names in starlingd. */
    bool is_error;       /**< True for an error, which needs action now; false for a warning. */
    uint8_t reserved[7]; /**< Padding. */
};

/**
 * List the node's active alarms, oldest first.
 *
 * The start and end of each alarm are also logged. The details depend on the kind of node:
 *
 * - An agent updates its alarms by itself, and logs through SL_EVENT_LOG. Any thread may call this.
 * - A DPDK node updates them on its control thread, and logs through sl_dpdk_options::log. Any
 *   thread may call this; it briefly takes a mutex.
 * - A node from sl_node_create() updates them only during this call, so call it once per second on
 *   the node's thread. It logs through SL_EVENT_LOG. The first call allocates about 300 KB.
 *
 * @param node
 *   The node.
 * @param[in,out] alarms
 *   Receives the alarms; see "Lists" in node.h.
 * @param capacity
 *   Number of elements in the output array.
 * @return
 *   The number of alarms, or a negative errno value, which is -ENOMEM if the first call could not
 *   allocate memory.
 */
int sl_node_alarms(struct sl_node *node, struct sl_node_alarm *alarms, unsigned capacity);

/**
 * Report what the application received but dropped, for example from a full queue.
 *
 * The node counts it and raises the alarm `messages-dropped` or `limit-reached`, as it does when
 * its own queues overflow. Any thread may call this function, and it does not block.
 *
 * @param node
 *   The node.
 * @param messages
 *   The number of messages dropped since the previous call.
 * @param has_lost_events
 *   True if other events were dropped since the previous call.
 * @return
 *   0 on success, or -EBADF if the node is NULL or has been destroyed.
 */
int sl_node_count_unread(struct sl_node *node, unsigned messages, bool has_lost_events);

#ifdef __cplusplus
}
#endif
