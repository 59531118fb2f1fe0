/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * BFD Control packets (RFC 5880, section 4.1), with Keyed SHA1 and Meticulous Keyed SHA1
 * authentication.
 */
#include <stdint.h>

__BEGIN_DECLS

#define SL_BFD_VERSION          1
#define SL_BFD_PACKET_BYTES     24 /* without an authentication section */
#define SL_BFD_AUTH_BYTES_MAX   28 /* longest authentication section that this node sends */
#define SL_BFD_PACKET_BYTES_MAX (SL_BFD_PACKET_BYTES + SL_BFD_AUTH_BYTES_MAX)

enum sl_bfd_state {
    SL_BFD_ADMIN_DOWN = 0,
    SL_BFD_DOWN = 1,
    SL_BFD_INIT = 2, /* one-way connectivity from the peer */
    SL_BFD_UP = 3,
};

/* The reason for a session's last state change. */
enum sl_bfd_diagnostic {
    SL_BFD_DIAGNOSTIC_NONE = 0,
    SL_BFD_DIAGNOSTIC_EXPIRED = 1,       /* Control Detection Time Expired */
    SL_BFD_DIAGNOSTIC_ECHO_FAILED = 2,   /* no echo packet came back for a detection time */
    SL_BFD_DIAGNOSTIC_NEIGHBOR_DOWN = 3, /* the other side reported that it is down */
    SL_BFD_DIAGNOSTIC_ADMIN_DOWN = 7,
};

/* Return the diagnostic's name from RFC 9127, or "?" if it is unknown. */
const char *sl_bfd_diagnostic_name(uint8_t number);

/* Reasons to discard a received BFD packet. Each has its own drop counter. */
enum sl_bfd_drop {
    SL_BFD_ACCEPTED,
    SL_BFD_DROP_VERSION,
    SL_BFD_DROP_LENGTH,
    SL_BFD_DROP_FIELD,      /* a field or flag has a forbidden value */
    SL_BFD_DROP_TTL,        /* the TTL is below the session's minimum */
    SL_BFD_DROP_NO_SESSION, /* unknown discriminator or address */
    /*
     * Authentication is missing, unexpected, wrong, or replayed. Also used for a packet without
     * Your Discriminator on an unauthenticated multihop session that is Up.
     */
    SL_BFD_DROP_AUTH,
    SL_BFD_DROP_ADMIN_DOWN, /* the local session is AdminDown */
    SL_BFD_DROP_ECHO_OFF,   /* Echo is disabled locally */
    SL_BFD_DROP_ECHO_FAST,  /* Echo rate limit exceeded */
    SL_BFD_DROP_ECHO_OLD,   /* one of our echoes returned late or twice */
    SL_BFD_DROP_COUNT,
};

struct sl_bfd_packet {
    uint32_t my_discriminator;   /* the sender's discriminator; never 0 */
    uint32_t your_discriminator; /* 0 until the sender has learned the receiver's discriminator */
    uint32_t desired_min_tx_us;
    uint32_t required_min_rx_us;      /* 0 disables periodic transmission by the peer */
    uint32_t required_min_echo_rx_us; /* 0 if Echo is not supported */
    uint8_t state;                    /* enum sl_bfd_state */
    uint8_t diagnostic;               /* enum sl_bfd_diagnostic, or another number up to 31 */
    uint8_t detect_multiplier;        /* never 0 */
    uint8_t auth_bytes;               /* length of the authentication section, or 0 */
    bool poll, final, demand;
    bool control_plane_independent; /* the sender survives a restart of its control plane */
};

/*
 * Parse a packet and apply the session-independent checks of RFC 5880, section 6.8.6. Trailing
 * bytes are ignored.
 */
enum sl_bfd_drop sl_bfd_packet_read(const uint8_t *bytes, uint32_t length_bytes,
                                    struct sl_bfd_packet *out);

/* Writes the first SL_BFD_PACKET_BYTES; the caller adds the authentication section. */
void sl_bfd_packet_write(uint8_t *out, const struct sl_bfd_packet *packet);

/* ---- authentication (6.7 and 6.7.4) ---- */

#define SL_BFD_KEY_BYTES_MAX 20

enum sl_bfd_auth_type {
    SL_BFD_AUTH_NONE = 0,
    SL_BFD_AUTH_SHA1 = 4,            /* sequence numbers may repeat */
    SL_BFD_AUTH_METICULOUS_SHA1 = 5, /* the sequence number increases with every packet */
};

struct sl_bfd_auth {
    uint8_t type; /* enum sl_bfd_auth_type */
    uint8_t key_id;
    uint8_t key[SL_BFD_KEY_BYTES_MAX]; /* zero-padded */
};

/* A session's authentication sequence numbers. */
struct sl_bfd_auth_window {
    uint32_t sent; /* bfd.XmitAuthSeq; initially random */
    uint32_t received;
    bool received_known;
};

/* Append the authentication section. The packet's auth_bytes must be SL_BFD_AUTH_BYTES_MAX. */
void sl_bfd_auth_sign(const struct sl_bfd_auth *auth, struct sl_bfd_auth_window *window,
                      uint8_t packet[SL_BFD_PACKET_BYTES_MAX]);

/*
 * Verify the authentication section, given the parsed fields in `read`. On failure, return false
 * and leave the window unchanged.
 */
bool sl_bfd_auth_check(const struct sl_bfd_auth *auth, struct sl_bfd_auth_window *window,
                       const uint8_t *packet, const struct sl_bfd_packet *read);

__END_DECLS
