/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Writes everything that one node receives in its first life to a pcap file, as IPv4 packets
 * without checksums. Wireshark and tcpdump read it. */
#include <stdint.h>
#include <stdio.h>

#include "lib/starling/endpoint.h"

__BEGIN_DECLS

struct sim_world;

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
