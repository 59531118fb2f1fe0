/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <stdint.h>

/** Selects the certificates that expire between two Unix times, inclusive. All zero if empty. */
struct sl_expiry_span {
    uint32_t first_s, last_s;
};

static inline bool sl_expiry_span_is_empty(struct sl_expiry_span span)
{
    return span.last_s == 0;
}
