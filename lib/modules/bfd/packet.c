/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/bfd/packet.h"

#include <nettle/memops.h>
#include <nettle/sha1.h>

#include "lib/base/bytes.h"
#include "lib/base/macros.h"

#define DIAGNOSTIC_MASK 0x1f
#define AUTH_HEAD_BYTES 2 /* type and length */

/* Flags in the second byte of a packet. Its top two bits hold the state. */
enum {
    FLAG_MULTIPOINT = 0x01,
    FLAG_DEMAND = 0x02,
    FLAG_AUTH = 0x04,
    FLAG_INDEPENDENT = 0x08,
    FLAG_FINAL = 0x10,
    FLAG_POLL = 0x20,
};

const char *sl_bfd_diagnostic_name(uint8_t number)
{
    static const char *const names[] = {"none",
                                        "control-expiry",
                                        "echo-failed",
                                        "neighbor-down",
                                        "forwarding-reset",
                                        "path-down",
                                        "concatenated-path-down",
                                        "admin-down",
                                        "reverse-concatenated-path-down"};
    return number < SL_COUNT_OF(names) ? names[number] : "?";
}

/*
 * Return true if the Length field fits the buffer and equals the header plus any authentication
 * section. RFC 5880, section 6.8.6, requires only a minimum.
 */
static bool lengths_match(const uint8_t *bytes, uint32_t length_bytes)
{
    uint32_t own_bytes = bytes[3];
    if (own_bytes > length_bytes || own_bytes < SL_BFD_PACKET_BYTES)
        return false;
    if ((bytes[1] & FLAG_AUTH) == 0)
        return own_bytes == SL_BFD_PACKET_BYTES;
    return own_bytes >= SL_BFD_PACKET_BYTES + AUTH_HEAD_BYTES &&
           own_bytes - SL_BFD_PACKET_BYTES == bytes[SL_BFD_PACKET_BYTES + 1];
}

/* Check the fields as in RFC 5880, section 6.8.6. Poll and Final exclude each other (6.5). */
static bool fields_are_allowed(const struct sl_bfd_packet *p, uint8_t flags)
{
    return p->detect_multiplier != 0 && p->my_discriminator != 0 &&
           (flags & FLAG_MULTIPOINT) == 0 && !(p->poll && p->final) &&
           (p->your_discriminator != 0 || p->state <= SL_BFD_DOWN);
}

enum sl_bfd_drop sl_bfd_packet_read(const uint8_t *bytes, uint32_t length_bytes,
                                    struct sl_bfd_packet *out)
{
    if (length_bytes < SL_BFD_PACKET_BYTES)
        return SL_BFD_DROP_LENGTH;
    if (bytes[0] >> 5 != SL_BFD_VERSION)
        return SL_BFD_DROP_VERSION;
    if (!lengths_match(bytes, length_bytes))
        return SL_BFD_DROP_LENGTH;
    uint8_t flags = bytes[1];
    *out = (struct sl_bfd_packet){
        .my_discriminator = sl_be32_load(bytes + 4),
        .your_discriminator = sl_be32_load(bytes + 8),
        .desired_min_tx_us = sl_be32_load(bytes + 12),
        .required_min_rx_us = sl_be32_load(bytes + 16),
        .required_min_echo_rx_us = sl_be32_load(bytes + 20),
        .state = flags >> 6,
        .diagnostic = bytes[0] & DIAGNOSTIC_MASK,
        .detect_multiplier = bytes[2],
        .auth_bytes = (uint8_t)(bytes[3] - SL_BFD_PACKET_BYTES),
        .poll = (flags & FLAG_POLL) != 0,
        .final = (flags & FLAG_FINAL) != 0,
        .demand = (flags & FLAG_DEMAND) != 0,
        .control_plane_independent = (flags & FLAG_INDEPENDENT) != 0,
    };
    return fields_are_allowed(out, flags) ? SL_BFD_ACCEPTED : SL_BFD_DROP_FIELD;
}

void sl_bfd_packet_write(uint8_t *out, const struct sl_bfd_packet *p)
{
    out[0] = (uint8_t)(SL_BFD_VERSION << 5 | p->diagnostic);
    out[1] = (uint8_t)(p->state << 6 | (p->poll ? FLAG_POLL : 0) | (p->final ? FLAG_FINAL : 0) |
                       (p->control_plane_independent ? FLAG_INDEPENDENT : 0) |
                       (p->auth_bytes != 0 ? FLAG_AUTH : 0) | (p->demand ? FLAG_DEMAND : 0));
    out[2] = p->detect_multiplier;
    out[3] = (uint8_t)(SL_BFD_PACKET_BYTES + p->auth_bytes);
    sl_be32_store(out + 4, p->my_discriminator);
    sl_be32_store(out + 8, p->your_discriminator);
    sl_be32_store(out + 12, p->desired_min_tx_us);
    sl_be32_store(out + 16, p->required_min_rx_us);
    sl_be32_store(out + 20, p->required_min_echo_rx_us);
}

/* ---- authentication ---- */

/* Layout (section 4.4): type, length, key ID, reserved, sequence number, hash. */
#define NUMBER_AT 4
#define HASH_AT   8

/* The sequence number may advance by up to 3 * Detect Mult (section 6.7.4). */
#define WINDOW_MULTIPLIERS 3

/* Hash the packet with the key substituted for the hash field. */
static void compute_auth_hash(const struct sl_bfd_auth *auth, const uint8_t *packet,
                              uint8_t out[SHA1_DIGEST_SIZE])
{
    struct sha1_ctx sha1;
    sha1_init(&sha1);
    sha1_update(&sha1, SL_BFD_PACKET_BYTES + HASH_AT, packet);
    sha1_update(&sha1, sizeof(auth->key), auth->key);
    sha1_digest(&sha1, SHA1_DIGEST_SIZE, out);
}

void sl_bfd_auth_sign(const struct sl_bfd_auth *auth, struct sl_bfd_auth_window *window,
                      uint8_t packet[SL_BFD_PACKET_BYTES_MAX])
{
    uint8_t *section = packet + SL_BFD_PACKET_BYTES;
    section[0] = auth->type;
    section[1] = SL_BFD_AUTH_BYTES_MAX;
    section[2] = auth->key_id;
    section[3] = 0;
    sl_be32_store(section + NUMBER_AT, ++window->sent);
    compute_auth_hash(auth, packet, section + HASH_AT);
}

/* Sequence numbers are compared modulo 2^32. */
static bool is_sequence_in_window(const struct sl_bfd_auth *auth,
                                  const struct sl_bfd_auth_window *window, uint32_t number,
                                  uint8_t detect_multiplier)
{
    uint32_t ahead = number - window->received;
    uint32_t min_ahead = auth->type == SL_BFD_AUTH_METICULOUS_SHA1 ? 1 : 0;
    return !window->received_known ||
           (ahead >= min_ahead && ahead <= WINDOW_MULTIPLIERS * (uint32_t)detect_multiplier);
}

bool sl_bfd_auth_check(const struct sl_bfd_auth *auth, struct sl_bfd_auth_window *window,
                       const uint8_t *packet, const struct sl_bfd_packet *read)
{
    const uint8_t *section = packet + SL_BFD_PACKET_BYTES;
    uint8_t expected[SHA1_DIGEST_SIZE];
    if (read->auth_bytes != SL_BFD_AUTH_BYTES_MAX || section[0] != auth->type ||
        section[2] != auth->key_id)
        return false;
    uint32_t number = sl_be32_load(section + NUMBER_AT);
    if (!is_sequence_in_window(auth, window, number, read->detect_multiplier))
        return false;
    compute_auth_hash(auth, packet, expected);
    if (!memeql_sec(expected, section + HASH_AT, sizeof(expected)))
        return false;
    window->received = number;
    window->received_known = true;
    return true;
}
