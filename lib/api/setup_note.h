/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A setup note has a member's version, and a digest of each setting that must be equal in a
 * cluster. It is a field of the member's claim (lib/wire/WIRE.md), in the order of this struct. It
 * is for operators: the protocol does not act on it. Other settings are left out, because they may
 * differ, or because a difference that does harm has an alarm of its own.
 */
#include <stdint.h>

enum sl_setup_key { SL_SETUP_PROFILE, SL_SETUP_MAX_PAUSE, SL_SETUP_FRAME_BYTES, SL_SETUP_KEYS };

struct sl_setup_note {
    uint8_t version[3];             /* major, minor, patch; all 0: not known */
    uint8_t digests[SL_SETUP_KEYS]; /* 0: not known */
};
