/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Limits and defaults. Strings are UTF-8, and their limits exclude the terminating NUL.
 */

/** Default UDP port. */
#define SL_UDP_PORT             7947
/** Maximum length of a cluster, member, group, or event name. */
#define SL_NAME_BYTES_MAX       63
/** Maximum length of a zone name. */
#define SL_ZONE_BYTES_MAX       63
/** Lowest allowed `max_udp_payload`, which still fits the largest membership record. */
#define SL_FRAME_BYTES_MIN      722
/** Default `max_udp_payload`: the minimum IPv6 MTU, less the IPv6 and UDP headers. */
#define SL_FRAME_BYTES          1232
/** Highest `max_udp_payload`: a 9,000-byte MTU, less the IPv6 and UDP headers. */
#define SL_FRAME_BYTES_MAX      8952
/** Maximum number of seed addresses, after name resolution. */
#define SL_SEEDS_MAX            64
/** Maximum length of the key of a value. */
#define SL_KEY_BYTES_MAX        63
/** Maximum length of a value. A value must also fit in one frame. */
#define SL_VALUE_BYTES_MAX      1024
/** Maximum payload of sl_node_send(). */
#define SL_MESSAGE_BYTES_MAX    512
/** Maximum payload of sl_node_send_event(). */
#define SL_USER_EVENT_BYTES_MAX 512
/** Size of an error message buffer, in bytes, including the terminating NUL. */
#define SL_ERRBUF_SIZE          256
