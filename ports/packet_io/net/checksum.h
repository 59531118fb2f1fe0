/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Software Internet checksums (RFC 1071), for ports without checksum offload. A datagram is valid
 * if its sum, including the checksum field, is all ones.
 */
#include <netinet/in.h>
#include <rte_byteorder.h>
#include <rte_ip.h>
#include <stdint.h>

#include "lib/base/cksum.h"
#include "lib/wire/frame.h"

/*
 * Size of the most common datagram, a probe or ACK without records. It is special-cased so that the
 * compiler can unroll the loop.
 */
#define SL_SUM_PREDICTED_BYTES (8 + SL_HEADER_BYTES + SL_PROBE_BODY_BYTES)

static inline uint64_t sl_cksum_datagram(const void *udp, uint32_t bytes)
{
    if (bytes != SL_SUM_PREDICTED_BYTES)
        return sl_cksum_raw(udp, bytes);
    struct sl_cksum_acc pair = {{0, 0}, {0, 0}};
    const uint8_t *at = (const uint8_t *)udp;
    for (uint32_t i = 0; i < SL_SUM_PREDICTED_BYTES / 16; i++, at += 16)
        sl_cksum_acc_add(&pair, sl_cksum_load_vec(at));
    return sl_cksum_acc_reduce(&pair) + sl_cksum_short(at, SL_SUM_PREDICTED_BYTES % 16);
}

static inline uint64_t sl_cksum_datagram_after_write(const void *udp, uint32_t bytes)
{
    return bytes == SL_SUM_PREDICTED_BYTES ? sl_cksum_raw_after_write(udp, SL_SUM_PREDICTED_BYTES)
                                           : sl_cksum_raw_after_write(udp, bytes);
}

/* Returns the pseudo header's part of a UDP or ICMPv6 checksum over `bytes` bytes. The IP header
 * must be complete and without options. */
static inline uint64_t sl_cksum_pseudo_v4(const struct rte_ipv4_hdr *ip, uint32_t bytes)
{
    return (uint64_t)ip->src_addr + ip->dst_addr + rte_cpu_to_be_16((uint16_t)bytes) +
           rte_cpu_to_be_16(ip->next_proto_id);
}

static inline uint64_t sl_cksum_pseudo_v6(const struct rte_ipv6_hdr *ip, uint32_t bytes)
{
    return sl_cksum_raw(&ip->src_addr, sizeof(ip->src_addr)) +
           sl_cksum_raw(&ip->dst_addr, sizeof(ip->dst_addr)) + rte_cpu_to_be_16((uint16_t)bytes) +
           rte_cpu_to_be_16(ip->proto);
}

static inline bool sl_cksum_v4_header_is_valid(const struct rte_ipv4_hdr *ip)
{
    return sl_cksum_is_valid(sl_cksum_raw_after_write(ip, sizeof(*ip)));
}

static inline bool sl_cksum_buffer_is_valid(const void *from, uint32_t bytes)
{
    return sl_cksum_is_valid(sl_cksum_raw(from, bytes));
}

static inline bool sl_cksum_v4_l4_is_valid(const struct rte_ipv4_hdr *ip, const void *upper,
                                           uint32_t bytes)
{
    return sl_cksum_is_valid(sl_cksum_datagram(upper, bytes) + sl_cksum_pseudo_v4(ip, bytes));
}

static inline bool sl_cksum_v6_l4_is_valid(const struct rte_ipv6_hdr *ip, const void *upper,
                                           uint32_t bytes)
{
    return sl_cksum_is_valid(sl_cksum_datagram(upper, bytes) + sl_cksum_pseudo_v6(ip, bytes));
}

/*
 * Return true if the checksum covers only the pseudo-header (CHECKSUM_PARTIAL). Linux delivers such
 * packets over veth and between virtual machines on one host.
 */
static inline bool sl_cksum_v4_is_pseudo_only(const struct rte_ipv4_hdr *ip, uint16_t checksum,
                                              uint32_t bytes)
{
    return checksum == sl_cksum_fold(sl_cksum_pseudo_v4(ip, bytes));
}

static inline bool sl_cksum_v6_is_pseudo_only(const struct rte_ipv6_hdr *ip, uint16_t checksum,
                                              uint32_t bytes)
{
    return checksum == sl_cksum_fold(sl_cksum_pseudo_v6(ip, bytes));
}

/* Convert a sum to a UDP checksum. Zero means "no checksum", so it is sent as 0xffff (RFC 768). */
static inline uint16_t sl_cksum_finish_udp(uint64_t sum)
{
    uint16_t checksum = (uint16_t)~sl_cksum_fold(sum);
    return checksum == 0 ? 0xffff : checksum;
}
