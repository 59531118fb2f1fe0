/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/bfd/auth.h"

#include <nettle/memops.h>
#include <nettle/sha1.h>
#include <string.h>

#include "lib/base/bytes.h"

/* The section (4.4): type, length, key id, a reserved byte, the packet's number, the hash. */
#define NUMBER_AT 4
#define HASH_AT   8

/* A packet's number may skip this many times the number of lost packets that brings the session
 * down. */
#define WINDOW_MULTIPLIERS 3

/* The hash is made over the packet with the key in its place. */
static void hash(const struct sl_bfd_auth *auth, const uint8_t *packet,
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
    hash(auth, packet, section + HASH_AT);
}

/* Numbers are compared modulo 2^32. */
static bool is_expected(const struct sl_bfd_auth *auth, const struct sl_bfd_auth_window *window,
                        uint32_t number, uint8_t detect_multiplier)
{
    uint32_t ahead = number - window->received;
    uint32_t least = auth->type == SL_BFD_AUTH_METICULOUS_SHA1 ? 1 : 0;
    return !window->received_known ||
           (ahead >= least && ahead <= WINDOW_MULTIPLIERS * (uint32_t)detect_multiplier);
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
    if (!is_expected(auth, window, number, read->detect_multiplier))
        return false;
    hash(auth, packet, expected);
    if (!memeql_sec(expected, section + HASH_AT, sizeof(expected)))
        return false;
    window->received = number;
    window->received_known = true;
    return true;
}
