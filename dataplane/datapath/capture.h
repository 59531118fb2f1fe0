/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Copies of all packets that a node's ports receive and send, for one reader. DPDK calls the
 * functions that copy, from inside its bursts: while nobody captures, workers do not even run a
 * branch of ours. Each worker has a ring of its own. When it is full, packets are lost to the
 * reader alone.
 *
 * The control thread calls the functions below; it is registered with RCU and offline.
 */
#include "dataplane/datapath/clock.h"
#include "lib/api/node_access.h"
#include "lib/api/wake.h"
#include "ports/device/port.h"

__BEGIN_DECLS

#define SL_CAPTURE_PACKETS 1024 /* packets that each worker's ring holds */

struct sl_capture; /* opaque */

/* Creates a capture that has no port yet. mtu: the greatest of its ports. zero_ns: CLOCK_REALTIME
 * when the clock was 0. wake: called after each burst. 0 or -errno. */
int sl_capture_create(struct sl_capture **out, uint16_t workers, uint16_t mtu,
                      const struct sl_clock *clock, uint64_t zero_ns, struct sl_wake *wake);

/* Copies packets of a port that is not attached, because it has other packets, too. A worker calls
 * it, in its own thread and RCU-online. */
void sl_capture_copy(struct sl_capture *capture, uint16_t worker, struct rte_mbuf **packets,
                     uint16_t count, bool is_sent);

/* Returns the next packet, which is valid until the next call; NULL: there is none yet. Packets of
 * one worker come in order, those of several workers nearly in order. */
const struct sl_node_packet *sl_capture_next(struct sl_capture *capture);

/* Copies all packets of a plane's port, which has a queue for each worker, from now on. 0 or
 * -errno. Detach before the port is closed. */
int sl_capture_attach(struct sl_capture *capture, uint32_t plane, const struct sl_port *port);
void sl_capture_detach(struct sl_capture *capture, uint32_t plane);

void sl_capture_close(struct sl_capture *capture);

__END_DECLS
