/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A claim needs an address in each of its node's planes. Until the node has one there, it claims
 * its stand-in: a reserved address (RFC 1112, section 4) that follows from its id. Some networks
 * use that range for real addresses, so the first byte alone does not show a stand-in.
 */
#include "lib/api/ip_address.h"

static inline struct sl_endpoint sl_stand_in(uint64_t id, uint16_t port)
{
    const uint8_t ip[4] = {240, (uint8_t)(id >> 16), (uint8_t)(id >> 8), (uint8_t)id};
    return sl_endpoint_v4(ip, port);
}

/* Is `at` the stand-in of the member with this id? */
static inline bool sl_is_stand_in(const struct sl_endpoint *at, uint64_t id)
{
    const struct sl_endpoint stand_in = sl_stand_in(id, at->port);
    return sl_ip_equal(at, &stand_in);
}
