/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Converts the application's options to an engine configuration at startup. */
#include "lib/base/hash.h"
#include "lib/host/config.h"
#include "lib/libstarling/settings.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
#include "lib/starling/group.h"
#include "lib/starling/node.h"

/* The application's failover configuration, converted to this version's layout. */
struct sl_ownership_copy {
    struct sl_failover_config config;
    struct sl_group_config groups[SL_GROUPS_MAX];
};

/*
 * Copy the application's options and build the engine's `config`, which may point to `fastprobe`
 * and `failover`. fastprobe->lanes must be set. Return 0, or -EINVAL with a message in `errbuf`,
 * which may be NULL.
 */
int sl_node_configure(const struct sl_node_options *options, struct sl_node_options *copy,
                      struct sl_config *config, struct sl_fastprobe_config *fastprobe,
                      struct sl_ownership_copy *failover, char *errbuf);
/* Copy the options, zeroing fields that the application's headers lack. Return 0 or -EINVAL. */
int sl_node_copy_options(const struct sl_node_options *options, struct sl_node_options *copy,
                         char *errbuf);
/* Allocate zeroed memory with the application's allocator, or with calloc() by default. */
void *sl_node_alloc_memory(const struct sl_node_options *options, size_t bytes);
void sl_node_free_memory(const struct sl_node_options *options, void *memory);
/* Generate a random secret. `options` must have passed sl_node_configure(). */
struct sl_hash_key sl_node_generate_secret(const struct sl_node_options *options);
/* Copy `message` to `errbuf`, which may be NULL, and return -EINVAL. */
int sl_node_fail_einval(char *errbuf, const char *message);
/* Write an out-of-memory message to `errbuf`, which may be NULL, and return -ENOMEM. */
int sl_node_fail_nomem(char *errbuf);
