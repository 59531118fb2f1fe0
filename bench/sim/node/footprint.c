/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/node/footprint.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "bench/sim/language/scenario_lines.h"
#include "lib/gossip/items/items.h"

/*
 * Low estimates of a node's resident bytes: for its engine, per member in its view, and per kv key.
 */
#define ENGINE_BYTES (64u << 10)
#define MEMBER_BYTES 32u
#define KEY_BYTES    32u

/* Return a low estimate of the resident bytes once all nodes have joined and set their keys. */
static uint64_t footprint_bytes(const struct sim_scenario *scenario)
{
    const uint64_t nodes = scenario->node_count;
    const uint64_t keys =
        MIN(sim_scenario_count_keys(scenario), scenario->options.config.max_kv_keys);
    const bool shares_views = scenario->is_formed && !scenario->changes_identities;
    const uint64_t view_bytes = shares_views ? 0 : nodes * MEMBER_BYTES;
    const uint64_t state_bytes =
        keys * KEY_BYTES + SL_MIN(keys, nodes) * sizeof(struct sl_originator);
    return nodes * (ENGINE_BYTES + view_bytes + state_bytes);
}

/* Returns UINT64_MAX if the file is missing or sets no limit. */
static uint64_t read_cgroup_limit(const char *path)
{
    uint64_t bytes;
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return UINT64_MAX;
    const bool has_limit = fscanf(file, "%" SCNu64, &bytes) == 1;
    fclose(file);
    return has_limit ? bytes : UINT64_MAX;
}

static uint64_t memory_limit_bytes(void)
{
    const uint64_t physical = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    const uint64_t v1 = read_cgroup_limit("/sys/fs/cgroup/memory/memory.limit_in_bytes");
    const uint64_t v2 = read_cgroup_limit("/sys/fs/cgroup/memory.max");
    return SL_MIN(physical, SL_MIN(v1, v2));
}

void sim_require_enough_memory(const struct sim_scenario *scenario)
{
    const uint64_t needed = footprint_bytes(scenario), limit = memory_limit_bytes();
    if (needed > limit)
        errx(2,
             "%s: not enough memory: %u nodes need an estimated %" PRIu64
             " MB, but the limit is %" PRIu64 " MB; use fewer nodes or lower max_kv_keys",
             scenario->path, scenario->node_count, needed >> 20, limit >> 20);
}
