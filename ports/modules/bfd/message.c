/* SPDX-License-Identifier: BSD-3-Clause */
/* Codec for FRR's BFD data plane protocol. */
#include "ports/modules/bfd/message.h"

#include <errno.h>
#include <string.h>

#include "lib/base/bytes.h"
#include "lib/base/ip_address.h"

#define HEADER_BYTES   8
#define VERSION_MAX    2
#define ECHO_BYTES     16
#define STATE_BYTES    28
#define COUNTERS_BYTES 72

/* Field offsets in a session message. */
enum {
    FLAGS_AT = 0,
    LOCAL_AT = 4,
    REMOTE_AT = 20,
    DISCRIMINATOR_AT = 36,
    MIN_TX_AT = 40,
    MIN_RX_AT = 44,
    ECHO_TX_AT = 48,
    ECHO_RX_AT = 52,
    TTL_AT = 60,
    MULTIPLIER_AT = 61,
    INTERFACE_AT = 64,
    SESSION_BYTES = 132,
    KIND_AT = 132, /* since version 2: 0 is BFD, others are Seamless BFD */
};

enum {
    FLAG_MULTIHOP = 0x01,
    FLAG_INDEPENDENT = 0x04,
    FLAG_ECHO = 0x08, /* the data plane should send echo packets */
    FLAG_IPV6 = 0x10,
    FLAG_PASSIVE = 0x20,
    FLAG_ADMIN_DOWN = 0x40,
};

enum {
    REMOTE_INDEPENDENT = 0x01,
    REMOTE_DEMAND = 0x02,
};

/* ---- Messages from bfdd ---- */

int sl_bfdd_message_read(const uint8_t *bytes, size_t length_bytes, struct sl_bfdd_message *out)
{
    if (length_bytes < HEADER_BYTES)
        return 0;
    uint32_t message_bytes = sl_be16_load(bytes + 6);
    if (bytes[0] == 0 || bytes[0] > VERSION_MAX || message_bytes < HEADER_BYTES ||
        message_bytes > SL_BFDD_MESSAGE_BYTES_MAX)
        return -EPROTO;
    if (message_bytes > length_bytes)
        return 0;
    *out = (struct sl_bfdd_message){.version = bytes[0],
                                    .type = sl_be16_load(bytes + 2),
                                    .id = sl_be16_load(bytes + 4),
                                    .body = bytes + HEADER_BYTES,
                                    .body_bytes = message_bytes - HEADER_BYTES};
    return (int)message_bytes;
}

/*
 * bfdd stores an IPv4 address in the first four bytes. Map it to IPv6, unless it is the wildcard.
 */
static void read_address(uint8_t out[16], const uint8_t *at, bool is_ipv6)
{
    static const uint8_t any[4];
    memset(out, 0, 16);
    if (is_ipv6) {
        memcpy(out, at, 16);
    } else if (memcmp(at, any, sizeof(any)) != 0) {
        memcpy(out, SL_V4_PREFIX, sizeof(SL_V4_PREFIX));
        memcpy(out + sizeof(SL_V4_PREFIX), at, sizeof(any));
    }
}

int sl_bfdd_session_read(const struct sl_bfdd_message *message, struct sl_bfd_config *out)
{
    const uint8_t *body = message->body;
    if (message->body_bytes < SESSION_BYTES)
        return -EPROTO;
    if (message->body_bytes > KIND_AT && body[KIND_AT] != 0)
        return -ENOTSUP;
    uint32_t flags = sl_be32_load(body + FLAGS_AT);
    *out = (struct sl_bfd_config){
        .path = {.interface = sl_be32_load(body + INTERFACE_AT),
                 .is_multihop = (flags & FLAG_MULTIHOP) != 0},
        .discriminator = sl_be32_load(body + DISCRIMINATOR_AT),
        .min_tx_us = sl_be32_load(body + MIN_TX_AT),
        .min_rx_us = sl_be32_load(body + MIN_RX_AT),
        .echo_tx_us = (flags & FLAG_ECHO) != 0 ? sl_be32_load(body + ECHO_TX_AT) : 0,
        .min_echo_rx_us = sl_be32_load(body + ECHO_RX_AT),
        .detect_multiplier = body[MULTIPLIER_AT],
        .min_ttl = body[TTL_AT],
        .is_passive = (flags & FLAG_PASSIVE) != 0,
        .is_admin_down = (flags & FLAG_ADMIN_DOWN) != 0,
        .control_plane_independent = (flags & FLAG_INDEPENDENT) != 0,
    };
    read_address(out->path.local, body + LOCAL_AT, (flags & FLAG_IPV6) != 0);
    read_address(out->path.remote, body + REMOTE_AT, (flags & FLAG_IPV6) != 0);
    return 0;
}

uint32_t sl_bfdd_counters_request_read(const struct sl_bfdd_message *message)
{
    return message->body_bytes >= 4 ? sl_be32_load(message->body) : 0;
}

/* ---- Messages to bfdd ---- */

/* Write the header, zero the body, and return a pointer to the body. */
static uint8_t *write_header(uint8_t *out, uint8_t version, enum sl_bfdd_type type, uint16_t id,
                             uint32_t body_bytes)
{
    memset(out, 0, HEADER_BYTES + body_bytes);
    out[0] = version;
    sl_be16_store(out + 2, (uint16_t)type);
    sl_be16_store(out + 4, id);
    sl_be16_store(out + 6, (uint16_t)(HEADER_BYTES + body_bytes));
    return out + HEADER_BYTES;
}

uint32_t sl_bfdd_state_write(uint8_t *out, uint8_t version, const struct sl_bfd_status *status)
{
    const struct sl_bfd_remote *remote = &status->remote;
    uint8_t *body = write_header(out, version, SL_BFDD_STATE, 0, STATE_BYTES);
    sl_be32_store(body, status->discriminator);
    sl_be32_store(body + 4, remote->discriminator);
    sl_be32_store(body + 8, (remote->control_plane_independent ? REMOTE_INDEPENDENT : 0) |
                                (remote->demand ? REMOTE_DEMAND : 0));
    sl_be32_store(body + 12, remote->min_tx_us);
    sl_be32_store(body + 16, remote->min_rx_us);
    sl_be32_store(body + 20, remote->min_echo_rx_us);
    /*
     * If the peer is administratively down, report AdminDown so that bfdd's clients keep their
     * routes.
     */
    body[24] = status->is_remote_admin_down && status->state != SL_BFD_UP ? SL_BFD_ADMIN_DOWN
                                                                          : status->state;
    body[25] = remote->diagnostic;
    body[26] = remote->detect_multiplier;
    return HEADER_BYTES + STATE_BYTES;
}

uint32_t sl_bfdd_counters_write(uint8_t *out, const struct sl_bfdd_message *request,
                                const struct sl_bfd_status *status)
{
    uint8_t *body =
        write_header(out, request->version, SL_BFDD_COUNTERS, request->id, COUNTERS_BYTES);
    sl_be32_store(body, status->discriminator);
    sl_be64_store(body + 8, status->received.bytes);
    sl_be64_store(body + 16, status->received.packets);
    sl_be64_store(body + 24, status->sent.bytes);
    sl_be64_store(body + 32, status->sent.packets);
    sl_be64_store(body + 40, status->echo_received.bytes);
    sl_be64_store(body + 48, status->echo_received.packets);
    sl_be64_store(body + 56, status->echo_sent.bytes);
    sl_be64_store(body + 64, status->echo_sent.packets);
    return HEADER_BYTES + COUNTERS_BYTES;
}

uint32_t sl_bfdd_echo_write(uint8_t *out, const struct sl_bfdd_message *request, uint64_t wall_us)
{
    uint8_t *body =
        write_header(out, request->version, SL_BFDD_ECHO_REPLY, request->id, ECHO_BYTES);
    if (request->body_bytes >= ECHO_BYTES)
        memcpy(body + 8, request->body + 8, 8); /* bfdd's timestamp */
    sl_be64_store(body, wall_us);
    return HEADER_BYTES + ECHO_BYTES;
}
