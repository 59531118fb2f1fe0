// SPDX-License-Identifier: BSD-3-Clause
#pragma once
#include "lib/host/host.h"
#include "lib/wire/frame.h"

// Returns a host that discards all frames and events. Tests override the callbacks that they need,
// and `context`.
inline sl_host quiet_host()
{
    sl_host host = {};
    host.alloc_buffer = [](void *, sl_buffer *buffer) {
        static thread_local uint8_t bytes[SL_FRAME_BYTES];
        *buffer = {bytes, sizeof(bytes), nullptr, 0};
        return true;
    };
    host.send = [](void *, sl_buffer *, uint32_t, sl_class, const sl_endpoint *, uint32_t,
                   uint64_t) {};
    host.event = [](void *, const sl_event *) {};
    host.retire = [](void *, sl_retire_ticket *ticket) { sl_retire_done(ticket); };
    return host;
}
