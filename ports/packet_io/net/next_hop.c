/* SPDX-License-Identifier: BSD-3-Clause */
/* Next-hop selection. */
#include <rte_byteorder.h>
#include <string.h>

#include "ports/packet_io/net/net.h"
#include "ports/packet_io/net/next_hop.h"

/* Compare the first `bits` bits, at most 64, of two 8-byte values. */
static bool prefix_equal(const uint8_t *a, const uint8_t *b, unsigned bits)
{
    uint64_t x, y;
    memcpy(&x, a, sizeof(x));
    memcpy(&y, b, sizeof(y));
    return bits == 0 || rte_be_to_cpu_64(x ^ y) >> (64 - bits) == 0;
}

static bool is_on_link_v6(const struct sl_net_family *f, const uint8_t to[16])
{
    if (sl_ip_is_link_local(to))
        return true;
    if (f->prefix_bits <= 64)
        return prefix_equal(to, f->address, f->prefix_bits);
    return prefix_equal(to, f->address, 64) &&
           prefix_equal(to + 8, f->address + 8, f->prefix_bits - 64u);
}

static bool is_on_link_v4(const struct sl_net_family *f, const uint8_t to[4])
{
    uint32_t x, y;
    memcpy(&x, to, sizeof(x));
    memcpy(&y, f->address, sizeof(y));
    return f->prefix_bits == 0 || rte_be_to_cpu_32(x ^ y) >> (32 - f->prefix_bits) == 0;
}

static void copy_gateway(const struct sl_net_family *f, bool is_v4, uint8_t out[16])
{
    if (is_v4) {
        memcpy(out, SL_V4_PREFIX, sizeof(SL_V4_PREFIX));
        memcpy(out + sizeof(SL_V4_PREFIX), f->gateway, 4);
    } else {
        memcpy(out, f->gateway, 16);
    }
}

bool sl_net_next_hop(const struct sl_net *net, const struct sl_endpoint *to, uint8_t next_hop[16])
{
    bool is_v4 = sl_endpoint_is_v4(to);
    const struct sl_net_family *f = is_v4 ? &net->v4 : &net->v6;
    if (!f->set)
        return false;

    memcpy(next_hop, to->ip, 16);
    bool is_on_link =
        is_v4 ? is_on_link_v4(f, to->ip + sizeof(SL_V4_PREFIX)) : is_on_link_v6(f, to->ip);
    if (is_on_link)
        return true;
    if (!f->has_gateway)
        return false;
    copy_gateway(f, is_v4, next_hop);
    return true;
}

uint8_t sl_net_list_gateways(const struct sl_net *net, uint8_t out[2][16])
{
    uint8_t count = 0;
    if (net->v4.set && net->v4.has_gateway)
        copy_gateway(&net->v4, true, out[count++]);
    if (net->v6.set && net->v6.has_gateway)
        copy_gateway(&net->v6, false, out[count++]);
    return count;
}
