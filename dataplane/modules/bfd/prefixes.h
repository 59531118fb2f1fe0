/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Hosts and networks, as an operator lists them. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

__BEGIN_DECLS

#define SL_PREFIXES_MAX 256 /* most entries in a list */

struct sl_prefix {
    uint8_t ip[16]; /* as in struct sl_endpoint; zeros behind the prefix */
    uint8_t bits;   /* prefix length out of 128, also for IPv4; 128: a host */
};

struct sl_prefixes {
    uint32_t count;
    struct sl_prefix all[SL_PREFIXES_MAX];
};

/* Reads addresses and ADDRESS/BITS, separated by commas or blanks. 0, or -EINVAL and one line in
 * `errbuf`. */
int sl_prefixes_parse(const char *text, struct sl_prefixes *out, char *errbuf, size_t why_bytes);

bool sl_prefix_has(const struct sl_prefix *prefix, const uint8_t ip[16]);
bool sl_prefixes_have(const struct sl_prefixes *prefixes, const uint8_t ip[16]);

/* Sessions of Bidirectional Forwarding Detection. */
struct sl_options_bfd {
    char bfdd[108];           /* socket of FRR's bfdd; empty: none */
    struct sl_prefixes peers; /* hosts on the port's link with which the node itself has sessions */
    uint64_t interval_ns;     /* time between packets to and from `peers` */
    uint32_t multiplier;
    uint64_t echo_interval_ns; /* between echo packets; 0: none are sent */
    uint32_t auth; /* authentication of sessions with `peers`; 0: none, 1: SHA1, 2: meticulous */
    uint32_t key_id;
    char password_file[256];
    struct sl_prefixes by_gossip; /* neighbors that are up while they are live members */
};

__END_DECLS
