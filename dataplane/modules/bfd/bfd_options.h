/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The options of the [bfd] section. */
#include <stddef.h>

#include "lib/modules/bfd/packet.h"

__BEGIN_DECLS

#define SL_BFD_ADDRESSES_MAX 256 /* maximum entries of bfd.peers */

struct sl_bfd_addresses {
    uint32_t count;
    uint8_t all[SL_BFD_ADDRESSES_MAX][16];
};

/* Parse a comma- or space-separated list. Return 0, or -EINVAL with a message in `errbuf`. */
int sl_bfd_addresses_parse(const char *text, struct sl_bfd_addresses *out, char *errbuf,
                           size_t errbuf_size);

struct sl_options_bfd {
    char bfdd[108];                /* socket path of FRR's bfdd, or empty */
    struct sl_bfd_addresses peers; /* on-link peers with static sessions */
    uint64_t interval_ns;          /* time between packets to and from `peers` */
    uint32_t multiplier;
    uint64_t echo_interval_ns; /* 0 disables echo mode */
    uint32_t auth;             /* index into none, sha1, meticulous_sha1 */
    uint32_t key_id;
    char password_file[256];
    uint32_t plane; /* plane of ambiguous peers, as a set of planes, or 0 to reject them */
};

struct sl_options;

/* Return the plane of an entry of bfd.peers, or an error of sl_bfd_find_plane(). */
int sl_bfd_static_peer_plane(const struct sl_options *options, const uint8_t ip[16]);

/* What a reload has read from bfd.password_file. */
struct sl_bfd_loaded_password {
    struct sl_bfd_auth auth;
    int error;
};

__END_DECLS
