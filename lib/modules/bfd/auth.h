/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Keyed and Meticulous Keyed SHA1, which every implementation with authentication must have
 * (RFC 5880, 6.7 and 6.7.4). */
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/bfd/packet.h"

__BEGIN_DECLS

#define SL_BFD_KEY_BYTES_MAX 20

enum sl_bfd_auth_type {
    SL_BFD_AUTH_NONE = 0,
    SL_BFD_AUTH_SHA1 = 4,            /* a packet may be repeated for a while */
    SL_BFD_AUTH_METICULOUS_SHA1 = 5, /* every packet has a new number */
};

struct sl_bfd_auth {
    uint8_t type; /* enum sl_bfd_auth_type */
    uint8_t key_id;
    uint8_t key[SL_BFD_KEY_BYTES_MAX]; /* shorter ones end with zeros */
};

/* What a session remembers of packets' numbers. */
struct sl_bfd_auth_window {
    uint32_t sent; /* number of the last packet; random at first */
    uint32_t received;
    bool received_known;
};

/* Writes the section behind the packet, whose auth_bytes is SL_BFD_AUTH_BYTES_MAX. */
void sl_bfd_auth_sign(const struct sl_bfd_auth *auth, struct sl_bfd_auth_window *window,
                      uint8_t packet[SL_BFD_PACKET_BYTES_MAX]);

/* Checks a packet's authentication section. read: the packet's fields. false: it must be discarded,
 * and the window is unchanged. */
bool sl_bfd_auth_check(const struct sl_bfd_auth *auth, struct sl_bfd_auth_window *window,
                       const uint8_t *packet, const struct sl_bfd_packet *read);

__END_DECLS
