/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Compatibility wrappers for the supported DPDK versions (22.11 and later). */
#include <rte_ip.h>
#include <rte_telemetry.h>
#include <rte_version.h>
#include <stdint.h>

__BEGIN_DECLS

/* Access IPv6 header addresses as bytes. DPDK 24.11 changed their type from array to struct. */
static inline const uint8_t *sl_ipv6_source(const struct rte_ipv6_hdr *ip)
{
    return (const uint8_t *)&ip->src_addr;
}

static inline const uint8_t *sl_ipv6_destination(const struct rte_ipv6_hdr *ip)
{
    return (const uint8_t *)&ip->dst_addr;
}

/* Add an unsigned integer to a telemetry dictionary. DPDK 23.03 renamed the underlying function. */
static inline int sl_telemetry_add_uint(struct rte_tel_data *dict, const char *name, uint64_t value)
{
#if RTE_VERSION < RTE_VERSION_NUM(23, 3, 0, 0)
    return rte_tel_data_add_dict_u64(dict, name, value);
#else
    return rte_tel_data_add_dict_uint(dict, name, value);
#endif
}

__END_DECLS
