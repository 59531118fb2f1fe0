/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Turns an embedder's options into a configuration. Set-up. */
#include "lib/api/config.h"
#include "lib/base/hash.h"
#include "lib/embed/settings.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "lib/starling/node.h"
#include "lib/starling/owner.h"

/* The application's failover configuration, converted to this version's layout. */
struct sl_ownership_copy {
    struct sl_ownership_config config;
    struct sl_owner_group groups[SL_OWNER_GROUPS_MAX];
};

/* Copies the options that the embedder's version has, and makes a configuration of them, which may
 * point to `fastprobe` and `ownership`. fastprobe->lanes must be set. 0; -EINVAL, and a sentence in
 * `errbuf`, which may be NULL.
 */
int sl_node_configure(const struct sl_node_options *options, struct sl_node_options *copy,
                      struct sl_config *config, struct sl_fastprobe_config *fastprobe,
                      struct sl_ownership_copy *ownership, struct sl_host_settings *host,
                      char *errbuf);
/* The first part of sl_node_configure(): only the copy. */
int sl_node_copy_options(const struct sl_node_options *options, struct sl_node_options *copy,
                         char *errbuf);
/* Allocates by the embedder's function, if any: zeroed, and aligned for any type. */
void *sl_node_allocate(const struct sl_node_options *options, size_t bytes);
void sl_node_release(const struct sl_node_options *options, void *memory);
/* Draws a new secret. o: a copy that sl_node_configure() has accepted. */
struct sl_hash_key sl_node_draw_secret(const struct sl_node_options *o);
/* Returns -EINVAL. */
int sl_node_refuse(char *errbuf, const char *sentence);
/* Returns -ENOMEM. */
int sl_node_lacks_memory(char *errbuf);
