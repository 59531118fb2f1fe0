/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/modules/lease/lists.h"

#include <errno.h>
#include <stdio.h>

#include "bench/sim/base/grow.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/host/group_change.h"

/* ---- Files ---- */

/* One group in one file. The bitmaps are of candidates. */
struct section {
    const struct sim_candidate_list *list; /* NULL if the group never changes */
    uint32_t listed, named;
    uint32_t known; /* listed in this file or an earlier one */
};

static struct section find_section(const struct sim_world *world, uint32_t group, uint32_t file)
{
    const struct sim_owners *owners = &world->scenario->owners;
    const struct sim_group_files *files = &owners->files[group];
    struct section section = {.listed = (1u << owners->groups[group].candidate_count) - 1};
    for (uint32_t i = 0; i <= file && i < files->count; i++) {
        section.list = &files->lists[i];
        section.listed = section.list->members;
        section.known |= section.listed;
    }
    section.known |= section.listed;
    section.named = file < owners->file_count ? section.known : section.listed;
    return section;
}

static struct section find_loaded(const struct sim_node *node, uint32_t group)
{
    const struct sim_node_files *files = &node->leases.files;
    return find_section(node->world, group,
                        node->state == SIM_NODE_DOWN ? files->stored : files->loaded);
}

static uint32_t find_own_bit(const struct sim_node *node, uint32_t group)
{
    const struct sim_owners *owners = &node->world->scenario->owners;
    uint32_t bit = 0;
    for (uint32_t i = 0; i < owners->groups[group].candidate_count; i++)
        bit |= (uint32_t)(owners->candidates[group][i] == node->number) << i;
    return bit;
}

static bool has_section(const struct sim_node *node, uint32_t group, struct section section)
{
    return !node->world->scenario->owners.files[group].is_sparse ||
           section.known & find_own_bit(node, group);
}

static void apply_section(struct sl_group_config *config, struct section section)
{
    const struct sl_group_config all = *config;
    memset(config->candidates, 0, sizeof(config->candidates));
    config->candidate_count = 0;
    for (uint32_t i = 0; i < all.candidate_count; i++) {
        if (!(section.named >> i & 1))
            continue;
        config->retiring |= (uint64_t)!(section.listed >> i & 1) << config->candidate_count;
        struct sl_group_candidate *added = &config->candidates[config->candidate_count++];
        *added = all.candidates[i];
        if (section.listed >> i & 1)
            added->priority = section.list->priorities[i];
    }
    config->table_max_keys <<= section.list->doublings;
    if (section.list->renames != 0)
        snprintf(config->name, sizeof(config->name), "%.32s-%u", all.name, section.list->renames);
}

void sim_lists_read_file(const struct sim_node *node, struct sl_group_config *groups)
{
    const struct sim_owners *owners = &node->world->scenario->owners;
    for (uint32_t i = 0; i < owners->group_count; i++) {
        const struct section section = find_section(node->world, i, node->leases.files.stored);
        groups[i] = has_section(node, i, section) ? owners->groups[i] : (struct sl_group_config){};
        if (section.list != nullptr && groups[i].candidate_count != 0)
            apply_section(&groups[i], section);
    }
}

uint32_t sim_lists_find(const struct sim_node *node, uint32_t group, uint32_t candidate)
{
    const uint32_t named = find_loaded(node, group).named;
    return named >> candidate & 1 ? (uint32_t)__builtin_popcount(named & ((1u << candidate) - 1))
                                  : SL_GROUP_CANDIDATES_MAX;
}

uint32_t sim_lists_listed(const struct sim_node *node, uint32_t group)
{
    return find_loaded(node, group).listed;
}

bool sim_lists_would_vote(const struct sim_node *voter, uint32_t group, uint32_t candidate)
{
    const struct section section = find_loaded(voter, group);
    return section.named >> candidate & 1 || !has_section(voter, group, section);
}

bool sim_lists_is_superseded(const struct sim_node *node)
{
    const uint32_t file = node->leases.files.loaded;
    return file > 0 && file + 1 < node->world->scenario->owners.file_count;
}

bool sim_lists_is_cleaned_up(const struct sim_node *node)
{
    return node->leases.files.loaded == node->world->scenario->owners.file_count;
}

static const struct sim_node *get_node(const struct sim_world *world, uint32_t group,
                                       uint32_t candidate)
{
    return &world->nodes[world->scenario->owners.candidates[group][candidate]];
}

bool sim_lists_is_active(const struct sim_world *world, uint32_t group, uint32_t candidate)
{
    const struct sim_node *node = get_node(world, group, candidate);
    struct sl_group_report reports[SL_GROUPS_MAX];
    if (world->scenario->owners.files[group].count == 0)
        return true;
    if (node->state == SIM_NODE_DOWN || node->leases.planned.operation >= SIM_OPERATION_STOPPING)
        return find_section(world, group, node->leases.files.stored).listed >> candidate & 1;
    sl_ownership_list(node->engine, reports);
    return find_loaded(node, group).named >> candidate & 1 &&
           sl_group_reason_takes_part(reports[group].reason);
}

bool sim_lists_may_inherit(const struct sim_node *node, uint32_t group, uint32_t candidate)
{
    const uint32_t self = find_own_bit(node, group), named = find_loaded(node, group).named;
    return !(named & self) ||
           (named >> candidate & 1 &&
            find_loaded(get_node(node->world, group, candidate), group).named & self);
}

/* ---- The operator ---- */

void sim_lists_deploy(struct sim_node *node, uint32_t file, bool reloads)
{
    node->leases.files.stored = SL_MAX(node->leases.files.stored, file);
    node->leases.files.needs_reload |= reloads;
}

/* The engine asks for memory last, so a change that gets it succeeds. */
static int submit_change(const struct sim_node *node, struct sl_group_change *change)
{
    const int result = sl_ownership_set_groups(node->engine, sim_node_now_ns(node), change);
    if (result != -ENOBUFS)
        return result;
    SL_FOR_EACH_BLOCK_REQUEST(request, change)
    {
        if (request->bytes == 0)
            continue;
        request->block = sim_check_alloc(calloc(1, request->bytes));
        request->block->bytes = request->bytes;
    }
    return sl_ownership_set_groups(node->engine, sim_node_now_ns(node), change);
}

bool sim_lists_poll(struct sim_node *node)
{
    struct sim_node_files *files = &node->leases.files;
    files->needs_reload &= files->loaded != files->stored;
    if (!files->needs_reload)
        return false;
    struct sl_group_change *change = sim_check_alloc(calloc(1, sizeof(*change)));
    change->count = node->world->scenario->owners.group_count;
    sim_lists_read_file(node, change->groups);
    for (uint32_t i = 0; i < change->count; i++)
        change->extras[i].blockers = node->leases.blockers;
    const int result = submit_change(node, change);
    for (uint32_t i = 0; i < change->count; i++) {
        if (change->is_reset[i] && !change->is_new[i])
            node->world->fences.groups[i].moved_ns = node->world->now_ns;
    }
    free(change);
    sim_metric_add(node->world, result == 0 ? SIM_METRIC_reloads : SIM_METRIC_reloads_refused, 1);
    if (result == 0)
        files->loaded = files->stored;
    return result == 0;
}

static bool permits_cleanup(const struct sim_node *node)
{
    const struct sim_owners *owners = &node->world->scenario->owners;
    const struct sim_node_files *files = &node->leases.files;
    if (node->state == SIM_NODE_DOWN || node->leases.config == nullptr)
        return files->stored + 1 >= owners->file_count;
    struct sl_group_report reports[SL_GROUPS_MAX];
    uint64_t retiring = 0;
    for (uint32_t i = sl_ownership_list(node->engine, reports); i-- > 0;)
        retiring |= reports[i].retiring;
    return files->loaded + 1 >= owners->file_count && retiring == 0;
}

void sim_lists_clean_up(struct sim_world *world)
{
    const uint32_t cleanup = world->scenario->owners.file_count;
    const uint32_t count = world->scenario->node_count;
    bool has_begun = false, is_permitted = true;
    if (cleanup == 0)
        return;
    for (uint32_t i = 0; i < count; i++) {
        has_begun |= world->nodes[i].leases.files.stored == cleanup;
        is_permitted = is_permitted && !has_begun && permits_cleanup(&world->nodes[i]);
    }
    if (has_begun || is_permitted)
        sim_lists_deploy(&world->nodes[sl_prng_below(&world->prng, count)], cleanup, true);
}

void sim_lists_free_tables(const struct sim_node *node)
{
    sl_engine_release_all_tables(node->engine);
    for (struct sl_table_block *block = sl_engine_collect_table_memory(node->engine), *next;
         block != nullptr; block = next) {
        next = block->next;
        if (!block->is_in_arena)
            free(block);
    }
}
