/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Turns seeds from text into endpoints. Addresses need no lookup. Each DNS name is looked up in a
 * thread of its own, because a lookup may block for many seconds, and other names must not wait for
 * it. Unless stated otherwise, all calls come from the control thread.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/ip_address.h"
#include "lib/api/limits.h"
#include "ports/dns/seed.h"

__BEGIN_DECLS

#define SL_SEED_ADDRESSES 4 /* addresses per seed in sl_seed_state */

struct sl_resolver; /* opaque */

/* Looks up a name: writes all its addresses of both families, with `port`, but at most `room`.
   Returns how many, or an EAI_ code (negative). Called from several threads; may block. */
typedef int (*sl_lookup_fn)(const char *host, uint16_t port, struct sl_endpoint *out,
                            uint32_t room);

/* lookup: NULL = getaddrinfo(). default_port: of seeds without a port. Returns 0 or -errno after
   logging one line. */
int sl_resolver_create(struct sl_resolver **resolver, uint16_t default_port, sl_lookup_fn lookup);

/* Returns at once, even during lookups, whose threads end by themselves. NULL is allowed. */
void sl_resolver_destroy(struct sl_resolver *resolver);

/* Readable when sl_resolver_take() has something new. */
int sl_resolver_fd(const struct sl_resolver *resolver);

/* Replaces the seeds and starts to resolve them. Returns 0, or -EINVAL with a sentence in `errbuf`
   and nothing changed. */
int sl_resolver_set(struct sl_resolver *resolver, const char *const *seeds, uint32_t count,
                    char *errbuf, size_t why_bytes);

/* Looks all names up again. */
void sl_resolver_refresh(struct sl_resolver *resolver);

/* Whether a seed has no known address. */
bool sl_resolver_lacks_names(struct sl_resolver *resolver);

/* Writes all endpoints known now, each once, and makes the fd unreadable. A name whose lookup fails
   keeps its former endpoints. Returns how many. */
uint32_t sl_resolver_take(struct sl_resolver *resolver, struct sl_endpoint out[SL_SEEDS_MAX]);

/** Copy the known endpoints of one seed, and return their number. Any thread may call this. */
uint32_t sl_resolver_find(struct sl_resolver *resolver, const char *seed,
                          struct sl_endpoint out[SL_SEEDS_MAX]);

/* State of a seed. */
struct sl_seed_state {
    char text[SL_SEED_BYTES_MAX + 1];
    bool looking_up; /* its first lookup is under way */
    int error;       /* the last lookup's EAI_ code; 0 = found */
    uint32_t v4, v6; /* endpoints known of each family */
    uint32_t count;  /* entries in `found`, which holds the first endpoints */
    struct sl_endpoint found[SL_SEED_ADDRESSES];
};

/* All seeds in their order. Returns how many. */
uint32_t sl_resolver_states(struct sl_resolver *resolver, struct sl_seed_state out[SL_SEEDS_MAX]);

/* An sl_lookup_fn for DNS and /etc/hosts, through getaddrinfo(). Blocks. */
int sl_lookup(const char *host, uint16_t port, struct sl_endpoint *out, uint32_t room);

__END_DECLS
