/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Martian source filtering: replies to these addresses would be undeliverable or multicast. */
#include <netinet/in.h>
#include <rte_byteorder.h>
#include <stdint.h>
#include <string.h>

#include "lib/base/ip_address.h"

static inline bool sl_net_is_valid_source_v4(rte_be32_t address)
{
    uint8_t first = (uint8_t)(rte_be_to_cpu_32(address) >> 24);
    return first != 0 && first != IN_LOOPBACKNET && first < 224;
}

/*
 * Reject multicast, unspecified, and loopback sources, and also IPv4-mapped ones, which could
 * impersonate IPv4 members (RFC 4291, 2.5.5.2).
 */
static inline bool sl_net_is_valid_source_v6(const uint8_t address[16])
{
    static const uint8_t zeros[15] = {0};
    if (address[0] == 0xff || memcmp(address, SL_V4_PREFIX, sizeof(SL_V4_PREFIX)) == 0)
        return false;
    return memcmp(address, zeros, sizeof(zeros)) != 0 || address[15] > 1;
}
