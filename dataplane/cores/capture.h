/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Copies of all packets that a port receives and sends, for one reader. DPDK calls the functions
 * that copy, from inside its bursts: while nobody captures, workers do not even run a branch of
 * ours. Each worker has a ring of its own. When it is full, packets are lost to the reader alone.
 *
 * The control thread calls the functions below; it is registered with RCU and offline.
 */
#include "dataplane/cores/clock.h"
#include "lib/api/node_access.h"
#include "lib/api/wake.h"
#include "ports/device/port.h"

__BEGIN_DECLS

#define SL_CAPTURE_PACKETS 1024 /* packets that each worker's ring holds */

struct sl_capture; /* opaque */

/* zero_ns: CLOCK_REALTIME when the clock was 0. wake: called after each burst. 0 or -errno. */
int sl_capture_open(struct sl_capture **out, const struct sl_port *port,
                    const struct sl_clock *clock, uint64_t zero_ns, struct sl_wake *wake);

/* Like sl_capture_open(), for a port that has other packets, too. It copies only the packets that a
 * worker, in its own thread and RCU-online, passes to sl_capture_copy(). */
int sl_capture_create(struct sl_capture **out, const struct sl_port *port,
                      const struct sl_clock *clock, uint64_t zero_ns, struct sl_wake *wake);
void sl_capture_copy(struct sl_capture *capture, uint16_t worker, struct rte_mbuf **packets,
                     uint16_t count, bool is_sent);

/* Returns the next packet, which is valid until the next call; NULL: there is none yet. Packets of
 * one worker come in order, those of several workers nearly in order. */
const struct sl_node_packet *sl_capture_next(struct sl_capture *capture);

/* Detach before the port is closed; attach after it was reopened with the same number of queues. 0
 * or -errno. */
void sl_capture_detach(struct sl_capture *capture);
int sl_capture_attach(struct sl_capture *capture, const struct sl_port *port);

void sl_capture_close(struct sl_capture *capture);

__END_DECLS
