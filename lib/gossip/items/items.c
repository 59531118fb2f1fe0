/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/items.h"

#include "lib/gossip/node/core.h"

/* Pause between two sl_items_sweep() calls, which lets other work run. */
#define SWEEP_PAUSE_NS (50 * SL_MICROSECOND_NS)
/* Time after a write during which another one is expected. */
#define REUSE_NS       (10 * SL_MILLISECOND_NS)

/* ---- Reading and encoding ---- */

struct sl_state_record sl_items_to_record(const struct sl_items_cold *cold, uint64_t word,
                                          uint64_t now_ns)
{
    struct sl_state_record record = {
        .id = cold->id,
        .word = word,
        .originator_id = cold->originator_id,
        .hops = cold->hops,
        .text = cold->text,
    };
    const bool has_ended = (word & SL_ITEM_STATUS) == SL_ITEM_DELETED || cold->is_tombstone;
    if (has_ended && cold->has_ttl && cold->run == 0) /* an expired event has no contents */
        return record;

    record.word = (word & ~(uint64_t)SL_ITEM_STATUS) | (cold->is_tombstone ? SL_ITEM_DELETED : 0);
    record.key_bytes = cold->key_bytes;
    record.value_bytes = cold->value_bytes;
    record.has_ttl = cold->has_ttl;
    record.run = cold->run;
    record.digest = cold->digest;
    if (cold->has_ttl && !has_ended)
        record.left_ms = sl_items_ttl_left_ms(cold, now_ns);
    if (cold->is_signed)
        record.tail = (const uint8_t *)cold->text + cold->key_bytes + cold->value_bytes;
    return record;
}

struct sl_state_record sl_items_slot_record(const struct sl_engine *e, const struct sl_items *items,
                                            uint32_t slot)
{
    return sl_items_to_record(sl_items_slot_cold(items, slot),
                              sl_store_slot_word(&items->store, slot), e->now_ns);
}

/* Check against the overhead of a sync reply, which is the largest of any frame type. */
bool sl_items_fits_frame(const struct sl_engine *e, const struct sl_state_record *record,
                         bool is_signed)
{
    const size_t bytes = sl_state_record_bytes(record->key_bytes, record->value_bytes, is_signed) +
                         (record->has_ttl ? sizeof(record->left_ms) : 0) +
                         (record->run != 0 ? SL_STATE_STAMP_BYTES : 0);
    return SL_FRAME_OVERHEAD_BYTES + bytes <= e->config.frame_bytes;
}

/*
 * The cold record and the state word are not updated atomically, so retry until their versions
 * match.
 */
const struct sl_items_cold *sl_items_find_cold_record(const struct sl_store *store, uint64_t id,
                                                      uint64_t *word)
{
    /* Prefetch the hash cell and the slot together, so that their cache misses overlap. */
    sl_store_prefetch_item(store, id);
    for (;;) {
        uint32_t slot = sl_store_find(store, id, word);
        if (slot == SL_SLOT_NONE || *word & SL_ITEM_DELETED)
            return NULL;
        /* Only a simulated item store lacks cold records. */
        const struct sl_items_cold *cold =
            store->cold != NULL ? sl_store_cold_record(store, slot)
                                : sl_items_cold((const void *)store, slot, id, *word);
        if (cold != NULL && cold->version_low == (uint32_t)sl_item_version(*word))
            return cold;
    }
}

uint32_t sl_items_encode_slot(const struct sl_engine *e, const struct sl_items *items,
                              uint32_t slot, uint8_t *out, uint32_t capacity)
{
    const struct sl_state_record record = sl_items_slot_record(e, items, slot);
    return sl_state_record_write(out, capacity, items->config.record_type, &record);
}

uint32_t sl_items_encode(const struct sl_store *store, const struct sl_item *item, uint64_t self_id,
                         uint64_t now_ns, uint8_t *out, uint32_t capacity)
{
    (void)self_id;
    const struct sl_items *items = (const struct sl_items *)(const void *)store;
    const struct sl_items_cold *cold = sl_items_cold(items, item->slot, item->id, item->word);
    /*
     * Use at least the time of the last write. A worker reads the clock once per burst, possibly
     * before the item was written, which would inflate the remaining TTL.
     */
    const uint64_t written_ns = __atomic_load_n(&items->clock_ns, __ATOMIC_RELAXED);
    now_ns = SL_MAX(now_ns, written_ns);
    if (cold == NULL || cold->version_low != (uint32_t)sl_item_version(item->word))
        return 0;
    struct sl_state_record record = sl_items_to_record(cold, item->word, now_ns);
    return sl_state_record_write(out, capacity, items->config.record_type, &record);
}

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

uint32_t sl_items_capacity(const struct sl_items_config *config)
{
    const uint32_t more =
        config->sole_originator_id == 0 ? config->max_items / SL_LIGHT_USER_SHARE : 0;
    return config->max_items + config->reserve_items + more;
}

/* A simulator may choose a denser table, to save memory. */
static uint32_t load_percent(const struct sl_config *node_config,
                             const struct sl_items_config *config)
{
    return config->shared != NULL && node_config->table_load_percent != 0
               ? node_config->table_load_percent
               : 60;
}

bool sl_items_create(struct sl_engine *e, struct sl_arena *arena,
                     const struct sl_items_config *config)
{
    bool keeps_signatures = config->sole_originator_id != 0 || e->evidence.keeps_signatures;
    uint32_t originator_count = config->sole_originator_id != 0 ? 1 : e->config.max_members;
    uint32_t tail_bytes = keeps_signatures ? SL_STATE_TAIL_BYTES : 0;
    /* The limit counts neither all of a record's header nor its padding. */
    const uint32_t uncounted_bytes =
        sizeof(struct sl_items_cold) - SL_ITEM_OVERHEAD_BYTES + SL_COLD_UNIT_BYTES / 2;
    if (config->max_items == 0)
        return true;
    const struct sl_store_config store_config = {
        .kind = &item_kind,
        .cluster = e->cluster,
        .max_items = sl_items_capacity(config),
        .load_percent = load_percent(&e->config, config),
        .cold_bytes_mean = sl_items_is_shared(config)
                               ? 0
                               : config->bytes / config->max_items + uncounted_bytes + tail_bytes,
        .cold_bytes_max = SL_ITEMS_COLD_BYTES_MAX + tail_bytes,
        .hash_content = config->index == NULL ? hash_item : NULL,
        .index = config->index,
        .cold_bytes_spare = config->spare_bytes + config->reserve_bytes,
        .retire = e->host.retire,
        .retire_host = e->host.context,
    };
    struct sl_items dry, *allocated = sl_arena_alloc(arena, 1, sizeof(*allocated));
    struct sl_items *items = allocated != NULL ? allocated : &dry;
    bool ok = sl_store_create(&items->store, arena, &store_config);
    items->config = *config;
    items->members = e->view != NULL ? sl_view_get_store(e->view) : NULL;
    items->keeps_signatures = keeps_signatures;
    items->originator_count = originator_count;
    items->wants.loss_rate = SL_WANTS_Q16_ONE / 5; /* assumed until there are measurements */
    items->next_by_originator =
        sl_arena_alloc(arena, store_config.max_items, sizeof(*items->next_by_originator));
    items->next_to_expire =
        sl_arena_alloc(arena, store_config.max_items, sizeof(*items->next_to_expire));
    items->previous_to_expire = sl_arena_alloc(arena, store_config.max_items, sizeof(uint32_t));
    items->originators = sl_arena_alloc(arena, originator_count, sizeof(*items->originators));
    items->extras = sl_arena_alloc(arena, originator_count, sizeof(*items->extras));
    items->previous_by_originator = sl_arena_alloc(arena, store_config.max_items, sizeof(uint32_t));
    sl_rumors_create(&items->rumors, arena, config->max_rumors);
    ok &= items->rumors.all != NULL;
    e->stores[config->kind] = ok && allocated != NULL ? &items->store : NULL;
    return e->stores[config->kind] != NULL;
}

struct sl_items *sl_items_get_store(const struct sl_engine *e, enum sl_store_kind kind)
{
    SL_ASSERT(kind != SL_STORE_MEMBERS);
    return (struct sl_items *)(uintptr_t)e->stores[kind];
}

/*
 * While writes keep coming, they reuse retired records, which costs fewer cache misses than freeing
 * them. Half of the spare memory must be untouched, so that no write fails for this.
 */
static bool reclaim_store(struct sl_store *store, uint64_t idle_ns)
{
    const struct sl_cold_pool *pool = &store->pool;
    const uint64_t unused_bytes =
        (uint64_t)(pool->unit_count - pool->unused_from) * SL_COLD_UNIT_BYTES;
    const bool keeps_records =
        idle_ns < REUSE_NS && unused_bytes > store->config.cold_bytes_spare / 2;
    return sl_store_reclaim(store, keeps_records ? 0 : SL_STEP_RECLAIM_MAX) && !keeps_records;
}

bool sl_items_reclaim(const struct sl_engine *e, enum sl_store_kind kind)
{
    struct sl_items *items = sl_items_get_store(e, kind);
    return items != NULL &&
           reclaim_store(&items->store,
                         kind == SL_STORE_KV ? e->now_ns - items->clock_ns : UINT64_MAX);
}

const struct sl_items_cold *sl_items_cold(const struct sl_items *items, uint32_t slot, uint64_t id,
                                          uint64_t word)
{
    const struct sl_items_shared *shared = items->config.shared;
    return sl_items_is_shared(&items->config) ? shared->find(shared->host, id, word)
                                              : sl_store_cold_record(&items->store, slot);
}

void sl_items_schedule_sweep(struct sl_engine *e, struct sl_items *items)
{
    uint64_t soon_ns = e->now_ns + SWEEP_PAUSE_NS;
    if (!sl_timer_is_set(&items->sweep_timer) || items->sweep_timer.deadline_ns > soon_ns)
        sl_timer_set(&e->timers, &items->sweep_timer, soon_ns);
}

/* ---- the byte budget ---- */

/* Sending three copies of each record fills the budget at 1/BUSY_SHARE of the bandwidth limit. */
#define BUSY_SHARE           10
/* An update costs this much for announcements and headers, and 1.25 copies of its record. */
#define RUMOR_OVERHEAD_BYTES 40

bool sl_items_is_busy(const struct sl_engine *e, struct sl_items *items)
{
    return !sl_items_is_policy(items) &&
           sl_meter_sum(&items->rumor_cost, e->now_ns) > e->config.bandwidth_limit / BUSY_SHARE;
}

void sl_items_count_rumor(const struct sl_engine *e, struct sl_items *items, uint32_t text_bytes)
{
    const uint32_t bytes = sl_items_record_bytes(items, text_bytes);
    sl_meter_add(&items->rumor_cost, e->now_ns, bytes + bytes / 4 + RUMOR_OVERHEAD_BYTES);
}

/* User events share the kv budget, but have priority as long as their rate is low. */
static bool has_budget_priority(const struct sl_engine *e, struct sl_items *items)
{
    return items->config.kind == SL_STORE_EVENTS && !sl_items_is_busy(e, items);
}

uint32_t sl_items_round_budget(struct sl_engine *e, struct sl_items *items)
{
    if (sl_items_is_policy(items))
        return sl_budget_policy_bytes(e);
    return has_budget_priority(e, items) || sl_items_has_urgent_updates(items)
               ? sl_budget_kv_priority_bytes(e)
               : sl_budget_kv_bytes(e);
}

uint32_t sl_items_request_budget(struct sl_engine *e, struct sl_items *items)
{
    return sl_items_is_policy(items) || has_budget_priority(e, items)
               ? sl_items_round_budget(e, items)
               : sl_budget_kv_request_bytes(e);
}

void sl_items_charge_budget(struct sl_engine *e, const struct sl_items *items, uint64_t bytes)
{
    if (sl_items_is_policy(items))
        sl_budget_charge_policy(e, bytes);
    else
        sl_budget_charge_kv(e, bytes);
}
