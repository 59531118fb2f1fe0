/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/items.h"

#include "lib/gossip/items/items_state.h"

/* Pause between two sl_items_sweep() calls, which lets other work run. */
#define SWEEP_PAUSE_NS 50000ull

/* ---- Store callbacks ---- */

static size_t cold_bytes(const void *cold)
{
    return sl_items_cold_record_bytes(cold);
}

static uint64_t hash_item(const struct sl_cluster *cluster, const void *cold)
{
    const struct sl_state_record record = sl_items_to_record(cold, 0, 0);
    return sl_state_content_hash(cluster, &record);
}

static const struct sl_kind item_kind = {
    .tombstone_bits = SL_ITEM_STATUS,
    .status_bits = SL_ITEM_STATUS_BITS,
    .local_bits = SL_ITEM_HIDDEN,
    .cold_bytes = cold_bytes,
    .write = sl_items_encode,
};

/* ---- set-up ---- */

/* Return the store's capacity, including the reserves. */
static uint32_t total_capacity(const struct sl_items_config *config)
{
    const uint32_t more =
        config->sole_originator_id == 0 ? config->max_items / SL_LIGHT_USER_SHARE : 0;
    return config->max_items + config->urgent_items + more;
}

static bool is_shared(const struct sl_items_config *config)
{
    return config->shared != NULL && config->shared->find != NULL;
}

/* A simulator may choose a denser table, to save memory. */
static uint32_t load_percent(const struct sl_config *c, const struct sl_items_config *config)
{
    return config->shared != NULL && c->table_load_percent != 0 ? c->table_load_percent : 60;
}

bool sl_items_create(struct sl_engine *e, struct sl_arena *arena,
                     const struct sl_items_config *config)
{
    bool keeps_signatures = config->sole_originator_id != 0 || e->evidence.keeps_signatures;
    uint32_t originator_count = config->sole_originator_id != 0 ? 1 : e->config.max_members;
    uint32_t tail_bytes = keeps_signatures ? SL_STATE_TAIL_BYTES : 0;
    if (config->max_items == 0)
        return true;
    const struct sl_store_config store_config = {
        .kind = &item_kind,
        .cluster = e->cluster,
        .max_items = total_capacity(config),
        .load_percent = load_percent(&e->config, config),
        .cold_bytes_mean = is_shared(config) ? 0 : config->bytes / config->max_items + tail_bytes,
        .cold_bytes_max = SL_ITEMS_COLD_BYTES_MAX + tail_bytes,
        .hash_content = hash_item,
        .cold_bytes_spare = config->spare_bytes,
        .retire = e->host.retire,
        .retire_host = e->host.context,
    };
    struct sl_items dry, *allocated = sl_arena_alloc(arena, 1, sizeof(*allocated));
    struct sl_items *o = allocated != NULL ? allocated : &dry;
    bool ok = sl_store_create(&o->store, arena, &store_config);
    o->config = *config;
    o->members = e->view != NULL ? sl_view_get_store(e->view) : NULL;
    o->keeps_signatures = keeps_signatures;
    o->originator_count = originator_count;
    o->walk.originator_slot = SL_SLOT_NONE;
    sl_wants_create(&o->wants);
    o->next_by_originator =
        sl_arena_alloc(arena, store_config.max_items, sizeof(*o->next_by_originator));
    o->next_to_expire = sl_arena_alloc(arena, store_config.max_items, sizeof(*o->next_to_expire));
    o->previous_to_expire = sl_arena_alloc(arena, store_config.max_items, sizeof(uint32_t));
    o->originators = sl_arena_alloc(arena, originator_count, sizeof(*o->originators));
    o->due_originators =
        sl_arena_alloc(arena, (originator_count + 63) / 64, sizeof(*o->due_originators));
    o->gone.bits = sl_arena_alloc(arena, (originator_count + 63) / 64, sizeof(*o->gone.bits));
    if (config->kept_ms == 0 && config->sole_originator_id == 0) {
        const uint32_t each = config->max_items_each + config->urgent_items;
        o->manifest.parts_max = 1u << sl_manifest_part_bits_for_count(
                                    each < store_config.max_items ? each : store_config.max_items);
        o->manifest.parts =
            sl_arena_alloc(arena, o->manifest.parts_max, sizeof(*o->manifest.parts));
    }
    sl_rumors_create(&o->rumors, arena, config->max_rumors);
    ok &= o->due_originators != NULL && o->rumors.all != NULL;
    e->stores[config->kind] = ok && allocated != NULL ? &o->store : NULL;
    return e->stores[config->kind] != NULL;
}

struct sl_items *sl_items_get_store(const struct sl_engine *e, enum sl_store_kind kind)
{
    SL_ASSERT(kind != SL_STORE_MEMBERS);
    return (struct sl_items *)(uintptr_t)e->stores[kind];
}

bool sl_items_reclaim(const struct sl_engine *e, enum sl_store_kind kind)
{
    struct sl_items *o = sl_items_get_store(e, kind);
    return o != NULL && sl_store_reclaim(&o->store, SL_STEP_RETURNS_MAX);
}

const struct sl_items_cold *sl_items_cold(const struct sl_items *o, uint32_t slot, uint64_t id,
                                          uint64_t word)
{
    const struct sl_items_shared *shared = o->config.shared;
    return is_shared(&o->config) ? shared->find(shared->host, id, word)
                                 : sl_store_cold_record(&o->store, slot);
}

void sl_items_schedule_sweep(struct sl_engine *e, struct sl_items *o)
{
    uint64_t soon_ns = e->now_ns + SWEEP_PAUSE_NS;
    if (!sl_timer_is_set(&o->sweep_timer) || o->sweep_timer.deadline_ns > soon_ns)
        sl_timer_set(&e->timers, &o->sweep_timer, soon_ns);
}

/* ---- the byte budget ---- */

/* User events share the kv budget, but have priority as long as their rate is low. */
static bool has_budget_priority(const struct sl_engine *e, struct sl_items *o)
{
    return o->config.kind == SL_STORE_EVENTS && !sl_items_is_busy(e, o);
}

uint32_t sl_items_round_budget(struct sl_engine *e, struct sl_items *o)
{
    if (sl_items_is_policy(o))
        return sl_budget_policy_bytes(e);
    return has_budget_priority(e, o) || sl_items_has_urgent(o) ? sl_budget_kv_priority_bytes(e)
                                                               : sl_budget_kv_bytes(e);
}

uint32_t sl_items_request_budget(struct sl_engine *e, struct sl_items *o)
{
    return sl_items_is_policy(o) || has_budget_priority(e, o) ? sl_items_round_budget(e, o)
                                                              : sl_budget_kv_request_bytes(e);
}

void sl_items_charge_budget(struct sl_engine *e, const struct sl_items *o, uint64_t bytes)
{
    if (sl_items_is_policy(o))
        sl_budget_charge_policy(e, bytes);
    else
        sl_budget_charge_kv(e, bytes);
}
