/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Setup info: a member's software version and a digest of each setting that must match across the
 * cluster. It is a field of the member's ALIVE record (lib/wire/WIRE.md) with the layout of this
 * struct, used only for diagnostics. Other settings may differ or have their own alarms.
 */
#include <stdint.h>

enum sl_setup_key {
    SL_SETUP_PROFILE,
    SL_SETUP_MAX_PAUSE,
    SL_SETUP_FRAME_BYTES,
    SL_SETUP_PROBE_INTERVAL,
    SL_SETUP_GOSSIP_INTERVAL,
    SL_SETUP_STALLED_PROCESS_TIMEOUT,
    SL_SETUP_KEYS,
};

struct sl_setup_info {
    uint8_t version[3];             /* major, minor, patch; all zero if unknown */
    uint8_t digests[SL_SETUP_KEYS]; /* 0 if unknown */
};
