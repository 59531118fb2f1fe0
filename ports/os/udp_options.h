/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <errno.h>
#include <netinet/in.h>

/**
 * Set the DSCP of a gossip socket, and disable fragmentation so that the engine detects a small
 * path MTU and sends shorter packets. Return 0 or a negative errno value.
 */
static inline int sl_udp_set_ip_options(int fd, bool is_v6, uint32_t dscp)
{
    const int level = is_v6 ? IPPROTO_IPV6 : IPPROTO_IP;
    const int discover_option = is_v6 ? IPV6_MTU_DISCOVER : IP_MTU_DISCOVER;
    const int discover = is_v6 ? IPV6_PMTUDISC_PROBE : IP_PMTUDISC_PROBE;
    const int class_option = is_v6 ? IPV6_TCLASS : IP_TOS;
    const int traffic_class = (int)dscp << 2;
    if (setsockopt(fd, level, discover_option, &discover, sizeof(discover)) != 0 ||
        setsockopt(fd, level, class_option, &traffic_class, sizeof(traffic_class)) != 0)
        return -errno;
    return 0;
}
