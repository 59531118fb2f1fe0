/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Packet capture for a single reader. It uses ethdev RX and TX callbacks, so it adds no work to the
 * fast path while inactive. Each worker copies packets to its own ring. A full ring drops only the
 * copy.
 *
 * Unless noted otherwise, call these functions on the control thread while it is RCU-offline.
 */
#include "dataplane/datapath/clock.h"
#include "lib/base/wake.h"
#include "lib/host/node_access.h"
#include "ports/packet_io/device/port.h"

__BEGIN_DECLS

#define SL_CAPTURE_PACKETS 1024 /* packets that each worker's ring holds */

struct sl_capture; /* opaque */

/*
 * Create a capture with no port attached. `mtu` is the largest port MTU, and `zero_ns` is
 * CLOCK_REALTIME at time 0 of `clock`. `wake` is signaled after each burst. Return 0 or -errno.
 */
int sl_capture_create(struct sl_capture **out, uint16_t workers, uint16_t mtu,
                      const struct sl_clock *clock, uint64_t zero_ns, struct sl_wake *wake);

/*
 * Capture packets explicitly, for a shared port that also carries other traffic. Call on the
 * worker's thread while it is RCU-online.
 */
void sl_capture_copy_burst(struct sl_capture *capture, uint16_t worker, struct rte_mbuf **packets,
                           uint16_t count, bool is_sent);

/*
 * Return the next packet, valid until the next call, or NULL if none is queued. Order is exact
 * within a worker and approximate across workers.
 */
const struct sl_node_packet *sl_capture_next_packet(struct sl_capture *capture);

/*
 * Start capturing on a port, which must have one queue pair per worker. Return 0 or -errno. Detach
 * before closing the port.
 */
int sl_capture_attach(struct sl_capture *capture, uint32_t plane, const struct sl_port *port);
void sl_capture_detach(struct sl_capture *capture, uint32_t plane);

void sl_capture_close(struct sl_capture *capture);

__END_DECLS
