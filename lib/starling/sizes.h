/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Limits of names, frames, keys and values. */

#define SL_UDP_PORT             7947 /* default UDP port */
#define SL_NAME_BYTES_MAX       63   /* UTF-8, without a terminating zero */
#define SL_ZONE_BYTES_MAX       63
#define SL_FRAME_BYTES_MIN      722  /* smallest frame limit: any body and the longest claim fit */
#define SL_FRAME_BYTES          1232 /* default: IPv6's least MTU minus IPv6 and UDP headers */
#define SL_FRAME_BYTES_MAX      8952 /* a 9,000 byte MTU minus IPv6 and UDP headers */
#define SL_SEEDS_MAX            64   /* seed addresses after name resolution */
#define SL_KEY_BYTES_MAX        63   /* UTF-8 */
#define SL_VALUE_BYTES_MAX      1024 /* less if a frame holds less */
#define SL_MESSAGE_BYTES_MAX    512  /* a message to one member */
#define SL_USER_EVENT_BYTES_MAX 512  /* an event's payload */
