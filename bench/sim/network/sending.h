/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Brings packets from node to node: addresses, the network's decision, and the wheel.
 *
 * A capture writes everything that one node receives in its first life to a pcap file, as IPv4
 * packets without checksums. Wireshark and tcpdump read it.
 */
#include <stdint.h>
#include <stdio.h>

#include "bench/sim/network/network.h"
#include "lib/api/ip_address.h"

__BEGIN_DECLS

struct sim_world;

/* The node that has the address now; SIM_NODE_NONE: none. */
uint32_t sim_world_at(const struct sim_world *world, const struct sl_endpoint *endpoint);
/* A node's address now; for numbers after the last node, a stranger's. */
struct sl_endpoint sim_world_endpoint(const struct sim_world *world, uint32_t node);
/* Copies bytes onto the network. */
void sim_world_send(struct sim_world *world, uint32_t from, const struct sl_endpoint *to,
                    const uint8_t *bytes, uint32_t length_bytes);
/* Like sim_world_send(), for liars and forgers. The bytes are not charged to the node, because no
 * engine's budget bounds them. */
void sim_world_send_false(struct sim_world *world, uint32_t from, const struct sl_endpoint *to,
                          const uint8_t *bytes, uint32_t length_bytes);
/* Sends a packet to a side of a BFD session. Nodes keep their addresses in sessions. */
struct sim_fate sim_world_send_session(struct sim_world *world, uint32_t from, uint32_t side,
                                       const uint8_t *bytes, uint32_t length_bytes);
/* Sends from an address without a node; the network's faults do not apply. */
void sim_world_send_strange(struct sim_world *world, uint32_t to, const uint8_t *bytes,
                            uint32_t length_bytes);
/* Sends again the old packets that are due. */
void sim_world_replay(struct sim_world *world);

/* ---- capture to a pcap file ---- */

struct sim_capture {
    FILE *file;
    uint32_t node;
};

/* Ends the program if the file cannot be written. */
void sim_capture_begin(struct sim_capture *capture, const char *path, struct sim_world *world,
                       uint32_t node);
void sim_capture_end(struct sim_capture *capture, const char *path);

/* Records a frame that node `to` has received, if that is the captured node. */
void sim_capture_frame(struct sim_capture *capture, const struct sim_world *world, uint32_t to,
                       const struct sl_endpoint *from, const uint8_t *bytes, uint32_t length_bytes);

__END_DECLS
