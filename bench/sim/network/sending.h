/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sends packets through the network model and schedules their arrival. It can also write the frames
 * that one node receives before its first restart to a pcap file, as IPv4 without checksums.
 */
#include <stdint.h>
#include <stdio.h>

#include "bench/sim/network/network.h"
#include "lib/base/ip_address.h"

__BEGIN_DECLS

struct sim_world;

/* Return the node that currently has this address, or SIM_NODE_NONE. */
uint32_t sim_find_node_by_address(const struct sim_world *world,
                                  const struct sl_endpoint *endpoint);
/* Return a node's current address. An index beyond the last node yields an outside address. */
struct sl_endpoint sim_world_node_endpoint(const struct sim_world *world, uint32_t node);
/* Send a copy of the frame and charge it to the sender's bandwidth. */
void sim_world_send(struct sim_world *world, uint32_t from, const struct sl_endpoint *to,
                    const uint8_t *bytes, uint32_t length_bytes);
/* Send a frame without charging it to the sender. Used for forged frames and lease traffic. */
void sim_world_send_unmetered(struct sim_world *world, uint32_t from, const struct sl_endpoint *to,
                              const uint8_t *bytes, uint32_t length_bytes);
/*
 * Send a BFD packet to the session endpoint with index `side`. Address changes do not affect BFD.
 */
struct sim_delivery sim_world_send_bfd(struct sim_world *world, uint32_t from, uint32_t side,
                                       const uint8_t *bytes, uint32_t length_bytes);
/* Send a frame from an address outside the cluster. Network faults do not apply. */
void sim_world_send_from_outside(struct sim_world *world, uint32_t to, const uint8_t *bytes,
                                 uint32_t length_bytes);
/* Deliver the replayed packets that are due. */
void sim_world_replay_due_packets(struct sim_world *world);

/* ---- capture to a pcap file ---- */

struct sim_capture {
    FILE *file;
    uint32_t node;
};

/* Start capturing the frames that `node` receives. Exit if the file cannot be created. */
void sim_capture_open(struct sim_capture *capture, const char *path, struct sim_world *world,
                      uint32_t node);
void sim_capture_close(struct sim_capture *capture, const char *path);

/*
 * Records a frame that node `to` has received, if that is the captured node and it has not
 * restarted (start_count == 1).
 */
void sim_capture_frame(struct sim_capture *capture, const struct sim_world *world, uint32_t to,
                       const struct sl_endpoint *from, const uint8_t *bytes, uint32_t length_bytes);

/* Send an ICMP packet (icmp.h). It is subject to network faults, but not metered. */
void sim_world_send_icmp(struct sim_world *world, uint32_t from, uint32_t to, uint32_t plane,
                         uint8_t type);

__END_DECLS
