/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* BFD Control packets (RFC 5880, 4.1), without what UDP and IP add. They may use Keyed or
 * Meticulous Keyed SHA1, which every implementation with authentication must have. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SL_BFD_VERSION          1
#define SL_BFD_PACKET_BYTES     24 /* without an authentication section */
#define SL_BFD_AUTH_BYTES_MAX   28 /* the longest section that is written */
#define SL_BFD_PACKET_BYTES_MAX (SL_BFD_PACKET_BYTES + SL_BFD_AUTH_BYTES_MAX)

enum sl_bfd_state {
    SL_BFD_ADMIN_DOWN = 0,
    SL_BFD_DOWN = 1,
    SL_BFD_INIT = 2, /* receives the other side's packets, but not yet the reverse */
    SL_BFD_UP = 3,
};

/* Why a session changed its state last. */
enum sl_bfd_diagnostic {
    SL_BFD_DIAGNOSTIC_NONE = 0,
    SL_BFD_DIAGNOSTIC_EXPIRED = 1,       /* nothing came for a detection time */
    SL_BFD_DIAGNOSTIC_ECHO_FAILED = 2,   /* no echo packet came back for a detection time */
    SL_BFD_DIAGNOSTIC_NEIGHBOR_DOWN = 3, /* the other side reported that it is down */
    SL_BFD_DIAGNOSTIC_ADMIN_DOWN = 7,
};

/* The diagnostic's name in RFC 9127; "?": another number. */
const char *sl_bfd_diagnostic_name(uint8_t number);

/* Reasons to discard a packet: each is a counter. */
enum sl_bfd_drop {
    SL_BFD_TAKEN,
    SL_BFD_DROP_VERSION,
    SL_BFD_DROP_LENGTH,
    SL_BFD_DROP_FIELD,      /* zero where that is forbidden, or a bit that must not be set */
    SL_BFD_DROP_TTL,        /* from further away than the session allows */
    SL_BFD_DROP_NO_SESSION, /* unknown discriminator or address */
    SL_BFD_DROP_AUTH,       /* missing, unexpected, wrong, or replayed */
    SL_BFD_DROP_ADMIN_DOWN, /* the session is switched off here */
    SL_BFD_DROP_ECHO_OFF,   /* an echo packet, though this side allows none */
    SL_BFD_DROP_ECHO_FAST,  /* echo packets come faster than this side allows */
    SL_BFD_DROP_ECHO_OLD,   /* one of this side's that came back late, or twice */
    SL_BFD_DROP_COUNT,
};

struct sl_bfd_packet {
    uint32_t my_discriminator;   /* the sender's; never 0 */
    uint32_t your_discriminator; /* the receiver's; 0: not known yet */
    uint32_t desired_min_tx_us;
    uint32_t required_min_rx_us;      /* 0: send nothing periodically */
    uint32_t required_min_echo_rx_us; /* 0: no echo packets */
    uint8_t state;                    /* enum sl_bfd_state */
    uint8_t diagnostic;               /* enum sl_bfd_diagnostic, or another number up to 31 */
    uint8_t detect_multiplier;        /* never 0 */
    uint8_t auth_bytes; /* length of the authentication section that follows; 0: none */
    bool poll, final, demand;
    bool control_plane_independent; /* the sender survives a restart of its control plane */
};

/* Checks all that does not depend on a session (RFC 5880, 6.8.6). Bytes behind the packet's own
 * length are allowed, and ignored. */
enum sl_bfd_drop sl_bfd_packet_read(const uint8_t *bytes, uint32_t length_bytes,
                                    struct sl_bfd_packet *out);

/* Writes the first SL_BFD_PACKET_BYTES; the caller adds the authentication section. */
void sl_bfd_packet_write(uint8_t *out, const struct sl_bfd_packet *packet);

/* ---- authentication (6.7 and 6.7.4) ---- */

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
