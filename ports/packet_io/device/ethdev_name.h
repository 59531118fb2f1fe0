/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The name of an ethdev, in all supported DPDK versions. */
#include <rte_ethdev.h>
#include <rte_version.h>

__BEGIN_DECLS

/* Get the name of a port. Return 0 or -errno. DPDK 26.11 added the size of the buffer. */
static inline int sl_ethdev_get_name(uint16_t ethdev_id, char name[RTE_ETH_NAME_MAX_LEN])
{
#if RTE_VERSION < RTE_VERSION_NUM(26, 11, 0, 0)
    return rte_eth_dev_get_name_by_port(ethdev_id, name);
#else
    return rte_eth_dev_get_name_by_port(ethdev_id, name, RTE_ETH_NAME_MAX_LEN);
#endif
}

__END_DECLS
