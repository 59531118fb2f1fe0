/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Asynchronous seed resolver. Each DNS lookup runs on its own thread, because it can block for many
 * seconds and must not delay the others. Unless noted otherwise, call these functions on the
 * control thread.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/host/limits.h"
#include "ports/os/dns/seed.h"

__BEGIN_DECLS

#define SL_SEED_ADDRESSES 4 /* addresses per seed in sl_seed_state */

struct sl_resolver; /* opaque */

/*
 * Resolve a name to at most max_count IPv4 and IPv6 endpoints with the given port. Returns their
 * number, or a negative EAI_ code. May block, and must be thread-safe.
 */
typedef int (*sl_lookup_fn)(const char *host, uint16_t port, struct sl_endpoint *out,
                            uint32_t max_count);

/*
 * Create a resolver. default_port applies to seeds without a port. If `lookup` is NULL,
 * sl_dns_lookup_host() is used. Returns 0, or a negative errno value after logging the error.
 */
int sl_resolver_create(struct sl_resolver **resolver, uint16_t default_port, sl_lookup_fn lookup);

/* Release the resolver, which may be NULL, without waiting for pending lookups. */
void sl_resolver_destroy(struct sl_resolver *resolver);

/* Return a descriptor that is readable when there are new results. */
int sl_resolver_fd(const struct sl_resolver *resolver);

/*
 * Replace the seeds and start resolving them. Returns 0, or -EINVAL with a message in `errbuf`, in
 * which case nothing changes.
 */
int sl_resolver_set_seeds(struct sl_resolver *resolver, const char *const *seeds, uint32_t count,
                          char *errbuf, size_t errbuf_size);

/* Resolve the names again, except those whose lookup is still running. */
void sl_resolver_refresh(struct sl_resolver *resolver);

/* Return true if any seed has no known address. */
bool sl_resolver_has_unresolved(struct sl_resolver *resolver);

/*
 * Copy up to SL_SEEDS_MAX known endpoints, without duplicates, and return their number. Clears the
 * readiness of sl_resolver_fd(). A name keeps its previous endpoints if a lookup fails.
 */
uint32_t sl_resolver_collect_endpoints(struct sl_resolver *resolver,
                                       struct sl_endpoint out[SL_SEEDS_MAX]);

/** Copy the known endpoints of one seed, and return their number. Any thread may call this. */
uint32_t sl_resolver_get_seed_endpoints(struct sl_resolver *resolver, const char *seed,
                                        struct sl_endpoint out[SL_SEEDS_MAX]);

/* Resolution status of one seed. */
struct sl_seed_state {
    char text[SL_SEED_BYTES_MAX + 1];
    bool looking_up; /* the first lookup has not finished */
    int error;       /* EAI_ code of the last lookup, or 0 */
    uint32_t v4, v6; /* number of known endpoints per family */
    uint32_t count;  /* entries in `found`, which holds the first endpoints */
    struct sl_endpoint found[SL_SEED_ADDRESSES];
};

/* Copy the status of every seed, in order, and return the number of seeds. */
uint32_t sl_resolver_get_seed_states(struct sl_resolver *resolver,
                                     struct sl_seed_state out[SL_SEEDS_MAX]);

/* An sl_lookup_fn for DNS and /etc/hosts, through getaddrinfo(). Blocks. */
int sl_dns_lookup_host(const char *host, uint16_t port, struct sl_endpoint *out,
                       uint32_t max_count);

__END_DECLS
