/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Parsing of seeds: 192.0.2.1, 2001:db8::1, [2001:db8::1]:7947, a DNS name, or name:port. The
 * functions are stateless and do not use DNS.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/ip_address.h"

__BEGIN_DECLS

/* Maximum length of a DNS name in text form (RFC 1035, 2.3.4). */
#define SL_HOST_BYTES_MAX 253
/* Maximum length of a seed: a host, two brackets, and ":PORT". */
#define SL_SEED_BYTES_MAX (SL_HOST_BYTES_MAX + 2 + 6)

struct sl_seed {
    char text[SL_SEED_BYTES_MAX + 1]; /* the seed as the user wrote it */
    char host[SL_HOST_BYTES_MAX + 1]; /* without brackets and port */
    uint16_t port;
    bool numeric;                /* `host` is an IP address rather than a DNS name */
    struct sl_endpoint endpoint; /* the parsed address; set only if `numeric` */
};

/* Parse a seed. Returns 0, or -EINVAL with a message in `errbuf`. */
int sl_seed_parse(const char *text, uint16_t default_port, struct sl_seed *seed, char *errbuf,
                  size_t errbuf_size);

/** Validate a seed and append it to a list of up to SL_SEEDS_MAX. Return like sl_seed_parse(). */
int sl_seed_append(char (*seeds)[SL_SEED_BYTES_MAX + 1], uint32_t *count, const char *text,
                   uint16_t default_port, char *errbuf, size_t errbuf_size);

/**
 * Split HOST, HOST:PORT, IPV6, or [IPV6]:PORT. The host may be empty. Set *port to NULL if there is
 * no port. Return false if the brackets are malformed or the host is too long.
 */
bool sl_host_port_split(const char *text, char host[SL_HOST_BYTES_MAX + 1], const char **port);

/* Detect loopback results, such as the 127.0.1.1 that Debian assigns to the host's own name. */
bool sl_seed_is_loopback(const struct sl_endpoint *e);

__END_DECLS
