/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A node with two planes keeps running if one interface has no address. It then advertises a
 * placeholder in that plane: an address in 240.0.0.0/8 (reserved by RFC 1112, section 4) derived
 * from its ID. Some networks use that range, so the first byte alone does not identify a
 * placeholder.
 */
#include "lib/base/ip_address.h"

static inline struct sl_endpoint sl_placeholder_address(uint64_t id, uint16_t port)
{
    const uint8_t ip[4] = {240, (uint8_t)(id >> 16), (uint8_t)(id >> 8), (uint8_t)id};
    return sl_endpoint_v4(ip, port);
}

/* Return whether `at` is this member's placeholder address. */
static inline bool sl_is_placeholder_address(const struct sl_endpoint *at, uint64_t id)
{
    const struct sl_endpoint placeholder = sl_placeholder_address(id, at->port);
    return sl_ip_equal(at, &placeholder);
}
