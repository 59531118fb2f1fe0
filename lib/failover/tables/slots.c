/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/slots.h"

#include "lib/base/wake.h"
#include "lib/base/words.h"
#include "lib/failover/tables/growth.h"
#include "lib/failover/tables/peers.h"
#include "lib/failover/tables/receiver.h"
#include "lib/failover/tables/sender.h"
#include "lib/failover/tables/table.h"
#include "lib/wire/group_id.h"

/* The backlog holds 1/N of a full table. A standby that lacks more is not much slower to sweep. */
#define BACKLOG_SHARE     4
/* It also holds the allowed lag and a window of frames, which a new owner may have to replay. */
#define BACKLOG_BYTES_MIN (3 * SL_TABLE_LAG_BYTES_MAX)
/* A block's header, and the padding up to the next cache line. */
#define BLOCK_HEAD_BYTES  (sizeof(struct sl_table_block) + SL_CACHE_LINE)

bool sl_table_slots_create(struct sl_engine *e, struct sl_arena *arena)
{
    e->tables = sl_arena_alloc(arena, 1, sizeof(*e->tables));
    struct sl_table *all = sl_arena_alloc(arena, SL_TABLE_SLOTS, sizeof(*all));
    if (all != nullptr)
        e->tables->all = all;
    return all != nullptr;
}

uint32_t sl_table_slots_count_vacant(const struct sl_engine *e)
{
    uint32_t count = SL_TABLE_SLOTS;
    for (uint32_t i = 0; i < e->tables->count; i++)
        count -= e->tables->all[i].slot_state != SL_SLOT_VACANT;
    return count;
}

/* ---- The layout of the blocks; each function also works with a dry arena ---- */

struct sl_table_quota sl_table_quota_of(const struct sl_group_config *group)
{
    const uint64_t keys =
        group->table_max_keys != 0 ? group->table_max_keys : SL_TABLE_DEFAULT_KEYS;
    return (struct sl_table_quota){keys, group->table_max_bytes != 0
                                             ? group->table_max_bytes
                                             : keys * SL_TABLE_DEFAULT_BYTES_PER_KEY};
}

static void lay_out_entries(struct sl_contents *contents, struct sl_arena *arena,
                            const struct sl_group_config *group, const struct sl_host *host)
{
    const struct sl_table_quota quota = sl_table_quota_of(group);
    *contents =
        (struct sl_contents){.max_keys = (uint32_t)quota.max_keys, .max_bytes = quota.max_bytes};
    (void)sl_contents_create(contents, arena, host->retire, host->context);
}

static void lay_out_backlog(struct sl_backlog *backlog, struct sl_receiver *receiver,
                            struct sl_arena *arena, const struct sl_group_config *group)
{
    const struct sl_table_quota quota = sl_table_quota_of(group);
    const uint64_t bytes =
        (quota.max_bytes + quota.max_keys * SL_BACKLOG_HEAD_BYTES) / BACKLOG_SHARE;
    receiver->ring = sl_arena_alloc(arena, 1, sizeof(*receiver->ring));
    (void)sl_backlog_create(backlog, arena, SL_MAX(bytes, BACKLOG_BYTES_MIN));
}

static void lay_out_rings(struct sl_sent_frames **rings, uint32_t count, struct sl_arena *arena,
                          const struct sl_group_config *group)
{
    for (; count < group->candidate_count - 1; count++)
        rings[count] = sl_arena_alloc(arena, 1, sizeof(struct sl_sent_frames));
}

static bool has_other_quota(const struct sl_table *table, const struct sl_group_config *group)
{
    const struct sl_contents *newest = table->contents;
    const struct sl_table_quota quota = sl_table_quota_of(group);
    if (table->growth == SL_GROWTH_COPYING)
        newest = &table->stores[newest == &table->stores[0].contents].contents;
    return quota.max_keys != newest->max_keys || quota.max_bytes != newest->max_bytes;
}

void sl_table_request_memory(const struct sl_table *table, const struct sl_group_config *group,
                             struct sl_table_memory *memory)
{
    struct sl_arena arenas[SL_BLOCK_KINDS] = {sl_arena_for_sizing(), sl_arena_for_sizing()};
    struct sl_sent_frames *rings[SL_GROUP_CANDIDATES_MAX - 1];
    if (table == nullptr || has_other_quota(table, group))
        lay_out_entries(&(struct sl_contents){}, &arenas[SL_BLOCK_ENTRIES], group,
                        &(struct sl_host){});
    if (table == nullptr)
        lay_out_backlog(&(struct sl_backlog){}, &(struct sl_receiver){},
                        &arenas[SL_BLOCK_TRANSFERS], group);
    lay_out_rings(rings, table != nullptr ? table->ring_count : 0, &arenas[SL_BLOCK_TRANSFERS],
                  group);
    for (uint32_t i = 0; i < SL_BLOCK_KINDS; i++)
        memory->requests[i].bytes =
            arenas[i].used_bytes != 0 ? BLOCK_HEAD_BYTES + arenas[i].used_bytes : 0;
}

/* Move the requested block to the front of `list`, and return its space. */
static struct sl_arena consume_block(struct sl_block_request *request, struct sl_table_block **list)
{
    struct sl_table_block *block = request->block;
    if (request->bytes == 0)
        return (struct sl_arena){};
    SL_ASSERT(block != nullptr && block->bytes >= request->bytes);
    request->block = nullptr;
    block->next = *list;
    *list = block;
    uint8_t *base = (uint8_t *)(block + 1);
    return (struct sl_arena){base + -(uintptr_t)base % SL_CACHE_LINE,
                             block->bytes - BLOCK_HEAD_BYTES, 0};
}

static void create_store(const struct sl_engine *e, struct sl_entry_store *store,
                         const struct sl_group_config *group, struct sl_table_memory *memory)
{
    struct sl_arena arena = consume_block(&memory->requests[SL_BLOCK_ENTRIES], &store->block);
    lay_out_entries(&store->contents, &arena, group, &e->host);
    store->contents.cluster = e->cluster;
    store->contents.id = sl_table_id_from_name(&e->cluster, group->table);
}

/* ---- Candidates ---- */

static bool is_path_used(const struct sl_engine *e, const struct sl_table_path *path)
{
    bool is_used = false;
    SL_FOR_EACH_TABLE (table, e) {
        SL_FOR_EACH_PEER (peer, table)
            is_used |= peer->id == path->peer_id;
    }
    return is_used;
}

/* The number of paths tells how many may share a link, so none may outlast its candidate. */
static void update_paths(struct sl_engine *e)
{
    struct sl_table_paths *paths = &e->tables->paths;
    for (uint32_t i = paths->count; i-- > 0;) {
        if (!is_path_used(e, &paths->all[i]))
            paths->all[i] = paths->all[--paths->count];
    }
    SL_FOR_EACH_TABLE (table, e) {
        SL_FOR_EACH_PEER (peer, table)
            peer->sender.buffer.path = sl_table_paths_find_or_add(paths, peer->id);
    }
}

static struct sl_sent_frames *find_unused_ring(const struct sl_table *table)
{
    for (uint32_t i = 0;; i++) {
        bool is_used = false;
        SL_FOR_EACH_PEER (peer, table)
            is_used |= peer->sender.buffer.ring == table->rings[i];
        if (!is_used)
            return table->rings[i];
    }
}

static uint32_t find_candidate(const struct sl_table_group *group, uint64_t id)
{
    uint32_t i = 0;
    while (i < group->config->candidate_count && group->candidate_ids[i] != id)
        i++;
    return i;
}

/* Move each peer to its new index, and end the transfers of those that have none. */
static void move_peers(struct sl_engine *e, struct sl_table *table,
                       const struct sl_table_group *group)
{
    const uint32_t count = group->config->candidate_count;
    struct sl_table_peer moved[SL_GROUP_CANDIDATES_MAX] = {}, **source = &table->receiver.source;
    if (*source != nullptr && find_candidate(group, (*source)->id) == count)
        sl_receiver_restart(e, table, nullptr);
    SL_FOR_EACH_PEER (peer, table) {
        const uint32_t i = find_candidate(group, peer->id);
        if (i < count)
            moved[i] = *peer;
        else
            sl_sender_end(&peer->sender);
    }
    if (*source != nullptr)
        *source = &table->peers[find_candidate(group, (*source)->id)];
    for (uint32_t i = 0; i < count; i++)
        moved[i].id = group->candidate_ids[i];
    memcpy(table->peers, moved, sizeof(moved));
    table->candidate_count = count;
    table->self = group->self;
}

static void set_candidates(struct sl_engine *e, struct sl_table *table,
                           const struct sl_table_group *group, struct sl_arena *arena)
{
    const uint32_t count = group->config->candidate_count;
    lay_out_rings(table->rings, table->ring_count, arena, group->config);
    table->ring_count = SL_MAX(table->ring_count, count - 1);
    move_peers(e, table, group);
    SL_FOR_EACH_PEER (peer, table) {
        if (peer->sender.buffer.ring == nullptr)
            peer->sender.buffer.ring = find_unused_ring(table);
    }
    update_paths(e);
    sl_words_store(&table->status.copies[count], nullptr,
                   (SL_GROUP_CANDIDATES_MAX - count) * sizeof(table->status.copies[0]));
    sl_words_store(table->quotas, nullptr, sizeof(table->quotas));
    sl_table_schedule(e, table, e->now_ns);
}

/* ---- The life of a table ---- */

struct sl_table *sl_table_attach(struct sl_engine *e, const struct sl_table_group *group,
                                 struct sl_table_memory *memory)
{
    struct sl_tables *tables = e->tables;
    uint32_t index = 0;
    while (tables->all[index].slot_state != SL_SLOT_VACANT)
        SL_ASSERT(++index < SL_TABLE_SLOTS);
    struct sl_table *table = &tables->all[index];
    sl_words_store(table, nullptr, sizeof(*table));
    create_store(e, &table->stores[0], group->config, memory);
    table->kv.contents = table->contents = &table->stores[0].contents;
    table->slot_state = SL_SLOT_ATTACHED;
    table->group_report = group->report;
    table->lease_duration_ns = group->lease_duration_ns;
    table->due_ns = UINT64_MAX;
    sl_table_publish(&table->status.id, table->contents->id);
    sl_table_publish(&table->status.max_keys, table->contents->max_keys);
    sl_table_publish(&table->status.max_bytes, table->contents->max_bytes);
    tables->attached_count++;
    __atomic_store_n(&tables->count, SL_MAX(tables->count, index + 1), __ATOMIC_SEQ_CST);

    struct sl_arena arena = consume_block(&memory->requests[SL_BLOCK_TRANSFERS], &table->blocks);
    lay_out_backlog(&table->backlog, &table->receiver, &arena, group->config);
    set_candidates(e, table, group, &arena);
    sl_table_renew_run(e, table);
    __atomic_store_n(&tables->ids[index], table->contents->id, __ATOMIC_SEQ_CST);
    return table;
}

void sl_table_reconfigure(struct sl_engine *e, struct sl_table *table,
                          const struct sl_table_group *group, struct sl_table_memory *memory)
{
    struct sl_arena arena = consume_block(&memory->requests[SL_BLOCK_TRANSFERS], &table->blocks);
    set_candidates(e, table, group, &arena);
    sl_table_update_status(e, table);
    if (memory->requests[SL_BLOCK_ENTRIES].bytes == 0)
        return;
    SL_ASSERT(table->growth == SL_GROWTH_NONE);
    create_store(e, sl_growth_spare_store(table), group->config, memory);
    sl_growth_begin(e, table);
}

void sl_table_detach(struct sl_engine *e, struct sl_table *table)
{
    SL_FOR_EACH_PEER (peer, table)
        sl_sender_end(&peer->sender);
    sl_table_publish(&table->status.term, 0);
    __atomic_store_n(&e->tables->ids[table - e->tables->all], 0, __ATOMIC_SEQ_CST);
    sl_watches_end(&e->watches, table->contents->id);
    sl_wake_signal(__atomic_exchange_n(&e->tables->waiter, nullptr, __ATOMIC_ACQ_REL));
    table->slot_state = SL_SLOT_DETACHED;
    e->tables->attached_count--;
    update_paths(e);
    sl_tables_update_gauges(e);
    table->ticket.pending = 1;
    e->host.retire(e->host.context, &table->ticket);
}

/* ---- Returning memory ---- */

void sl_engine_release_block(const struct sl_engine *e, struct sl_table_block *block)
{
    block->next = __atomic_load_n(&e->tables->released, __ATOMIC_RELAXED);
    while (!__atomic_compare_exchange_n(&e->tables->released, &block->next, block, false,
                                        __ATOMIC_RELEASE, __ATOMIC_RELAXED))
        continue;
}

struct sl_table_block *sl_engine_collect_table_memory(const struct sl_engine *e)
{
    if (e->tables == nullptr || __atomic_load_n(&e->tables->released, __ATOMIC_RELAXED) == nullptr)
        return nullptr;
    return __atomic_exchange_n(&e->tables->released, nullptr, __ATOMIC_ACQUIRE);
}

static void release_list(const struct sl_engine *e, struct sl_table_block **list)
{
    while (*list != nullptr) {
        struct sl_table_block *block = *list;
        *list = block->next;
        sl_engine_release_block(e, block);
    }
}

static void vacate_slot(const struct sl_engine *e, struct sl_table *table)
{
    release_list(e, &table->stores[0].block);
    release_list(e, &table->stores[1].block);
    release_list(e, &table->blocks);
    table->slot_state = SL_SLOT_VACANT;
}

void sl_engine_release_all_tables(struct sl_engine *e)
{
    for (uint32_t i = 0; e->tables != nullptr && i < e->tables->count; i++)
        vacate_slot(e, &e->tables->all[i]);
}

static bool has_pending_ticket(const struct sl_table *table)
{
    return sl_retire_is_pending(&table->ticket) || sl_retire_is_pending(&table->growth_ticket) ||
           sl_retire_is_pending(&table->stores[0].contents.retired.ticket) ||
           sl_retire_is_pending(&table->stores[1].contents.retired.ticket);
}

static void finish_growth(const struct sl_engine *e, struct sl_table *table)
{
    struct sl_entry_store *old = sl_growth_spare_store(table);
    if (sl_retire_is_pending(&table->growth_ticket) ||
        sl_retire_is_pending(&old->contents.retired.ticket))
        return;
    release_list(e, &old->block);
    table->growth = SL_GROWTH_NONE;
}

void sl_table_slots_reclaim(struct sl_engine *e)
{
    for (uint32_t i = 0; i < e->tables->count; i++) {
        struct sl_table *table = &e->tables->all[i];
        if (table->slot_state == SL_SLOT_DETACHED && !has_pending_ticket(table))
            vacate_slot(e, table);
        if (table->slot_state != SL_SLOT_ATTACHED)
            continue;
        sl_contents_reclaim(table->contents);
        if (table->growth == SL_GROWTH_SWITCHED)
            finish_growth(e, table);
    }
}
