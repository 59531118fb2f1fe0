/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Writes packets as pcapng, which Wireshark reads (draft-ietf-opsawg-pcapng). DPDK's own writer
 * needs its packet buffers, and so a process that has started DPDK. */
#include <stdbool.h>
#include <stdio.h>

#include "ports/control/protocol.h"

/* Writes the file's header, with the port as its only interface. Both functions return false and
 * set errno on failure. */
bool sl_pcapng_begin(FILE *out, const char *port, const char *node);
bool sl_pcapng_add(FILE *out, const struct sl_node_packet *packet);
