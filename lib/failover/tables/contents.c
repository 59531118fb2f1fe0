/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/contents.h"

#include <errno.h>

#include "lib/base/assert.h"

/* For the entries of a small table that await an RCU grace period: 10 ms at full speed. */
#define SPARE_BYTES        (1u << 20)
/* Retired entries that one allocation may free, which bounds its latency. */
#define RECLAIMED_MAX      64
/*
 * Chance alone makes no chain this long. Clients can choose keys, such as their addresses and
 * ports, so without a limit they could slow every operation down.
 */
#define CHAIN_ENTRIES_MAX  32
/* Chains that one scan may examine, which bounds its latency. */
#define SCANNED_CHAINS_MAX 1024
/* How many chains ahead a scan prefetches the first entry. It takes the second at half of that. */
#define PREFETCH_CHAINS    24

/* ---- Setup ---- */

static size_t text_bytes(const struct sl_table_entry *entry)
{
    return entry != NULL ? (size_t)entry->key_bytes + entry->value_bytes : 0;
}

static size_t entry_bytes(const void *entry)
{
    return sizeof(struct sl_table_entry) + text_bytes(entry);
}

static const struct sl_kind entry_kind = {.cold_bytes = entry_bytes};

bool sl_contents_create(struct sl_contents *contents, struct sl_arena *arena, sl_retire_fn retire,
                        void *retire_host)
{
    const uint64_t quota_bytes =
        contents->max_bytes + (uint64_t)contents->max_keys * sizeof(struct sl_table_entry);
    contents->retired = (struct sl_retired){
        .pool = &contents->pool, .kind = &entry_kind, .retire = retire, .retire_host = retire_host};
    contents->chains = sl_arena_alloc(arena, contents->max_keys, sizeof(*contents->chains));
    const bool ok =
        sl_cold_pool_create(&contents->pool, arena, SL_CONTENTS_QUOTAS * quota_bytes + SPARE_BYTES,
                            sizeof(struct sl_table_entry) + SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX);
    contents->region = contents->pool.region;
    contents->admitted_keys = contents->max_keys;
    contents->admitted_bytes = contents->max_bytes;
    return ok;
}

/* ---- Reading ---- */

uint64_t sl_contents_key_id(const struct sl_contents *contents, const char *key, size_t key_bytes)
{
    return sl_item_id(&contents->cluster, contents->id, key, key_bytes);
}

static uint32_t chain_index(const struct sl_contents *contents, uint64_t id)
{
    return (uint32_t)((unsigned __int128)id * contents->max_keys >> 64);
}

static uint64_t last_id_of_chain(const struct sl_contents *contents, uint32_t chain)
{
    return (uint64_t)((((unsigned __int128)(chain + 1) << 64) - 1) / contents->max_keys);
}

static const struct sl_table_entry *follow_link(const struct sl_contents *contents,
                                                const uint32_t *link)
{
    const uint32_t reference = __atomic_load_n(link, __ATOMIC_ACQUIRE);
    return reference != 0 ? (const void *)(contents->region + reference) : NULL;
}

static const struct sl_table_entry *first_entry(const struct sl_contents *contents, uint32_t chain)
{
    return follow_link(contents, &contents->chains[chain].first);
}

const struct sl_table_entry *sl_contents_find(const struct sl_contents *contents, uint64_t id)
{
    const struct sl_table_entry *entry = first_entry(contents, chain_index(contents, id));
    while (entry != NULL && entry->id < id)
        entry = follow_link(contents, &entry->next);
    return entry != NULL && entry->id == id ? entry : NULL;
}

/* The fixed part of an entry may straddle two cache lines. */
static void prefetch_entry(const struct sl_table_entry *entry)
{
    if (entry == NULL)
        return;
    __builtin_prefetch(entry);
    __builtin_prefetch((const char *)entry + SL_CACHE_LINE - SL_COLD_UNIT_BYTES);
}

void sl_contents_prefetch(const struct sl_contents *contents, const uint64_t *ids, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        __builtin_prefetch(&contents->chains[chain_index(contents, ids[i])]);
    for (uint32_t i = 0; i < count; i++)
        prefetch_entry(first_entry(contents, chain_index(contents, ids[i])));
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_table_entry *first = first_entry(contents, chain_index(contents, ids[i]));
        if (first != NULL && first->id != ids[i])
            prefetch_entry(follow_link(contents, &first->next));
    }
}

static void prefetch_ahead(const struct sl_contents *contents, uint32_t chain)
{
    if (chain + PREFETCH_CHAINS >= contents->max_keys)
        return;
    prefetch_entry(first_entry(contents, chain + PREFETCH_CHAINS));
    const struct sl_table_entry *nearer = first_entry(contents, chain + PREFETCH_CHAINS / 2);
    if (nearer != NULL)
        prefetch_entry(follow_link(contents, &nearer->next));
}

uint32_t sl_contents_scan(const struct sl_contents *contents, uint64_t *after_id, uint64_t last_id,
                          const struct sl_table_entry **out, uint32_t count)
{
    const uint32_t first_chain = chain_index(contents, *after_id);
    const uint32_t final_chain = chain_index(contents, last_id);
    const uint32_t last_chain = SL_MIN(final_chain, first_chain + SCANNED_CHAINS_MAX);
    uint32_t found = 0;
    for (uint32_t chain = first_chain; chain <= last_chain; chain++) {
        prefetch_ahead(contents, chain);
        for (const struct sl_table_entry *entry = first_entry(contents, chain);
             entry != NULL && entry->id <= last_id; entry = follow_link(contents, &entry->next)) {
            if (entry->id <= *after_id)
                continue;
            *after_id = entry->id;
            out[found++] = entry;
            if (found == count)
                return found;
        }
    }
    *after_id = last_chain == final_chain ? last_id : last_id_of_chain(contents, last_chain);
    return found;
}

struct sl_table_op sl_table_entry_to_op(const struct sl_table_entry *entry, uint32_t now_ms)
{
    return (struct sl_table_op){
        .type = SL_OP_ENTRY,
        .dot = sl_table_entry_dot(entry),
        .id = entry->id,
        .text = entry->text,
        .ttl_ms = entry->has_ttl ? sl_time_left_ms(entry->expires_ms, now_ms) : 0,
        .value_bytes = entry->value_bytes,
        .key_bytes = entry->key_bytes,
        .has_ttl = entry->has_ttl,
    };
}

/* An expired entry stays readable until its owner deletes it. */
void sl_table_op_to_item(const struct sl_table_op *op, uint64_t table_id, struct sl_kv_item *out)
{
    out->id = op->id;
    out->originator_id = table_id;
    out->version = sl_version_to_us(op->dot.version);
    out->left_ns = op->has_ttl ? SL_MAX(op->ttl_ms, 1u) * SL_MILLISECOND_NS : 0;
    out->is_orphan = false;
    out->is_in_table = true;
    out->key_bytes = op->key_bytes;
    sl_copy_short(out->key, op->text, op->key_bytes);
    out->key[op->key_bytes] = '\0';
    out->value_bytes = op->value_bytes;
}

/* ---- Space ---- */

static bool fits_limits(const struct sl_contents *contents, const struct sl_table_entry *old,
                        const struct sl_table_op *op, uint64_t max_keys, uint64_t max_bytes)
{
    const size_t bytes = (size_t)op->key_bytes + op->value_bytes;
    if (old == NULL && contents->key_count >= max_keys)
        return false;
    return bytes <= text_bytes(old) || contents->bytes + bytes - text_bytes(old) <= max_bytes;
}

static bool is_chain_full(const struct sl_contents *contents, uint64_t id)
{
    const struct sl_table_entry *entry = first_entry(contents, chain_index(contents, id));
    uint32_t count = 0;
    for (; entry != NULL && count < CHAIN_ENTRIES_MAX; entry = follow_link(contents, &entry->next))
        count++;
    return count >= CHAIN_ENTRIES_MAX;
}

bool sl_contents_admits(const struct sl_contents *contents, const struct sl_table_entry *old,
                        const struct sl_table_op *op)
{
    return fits_limits(contents, old, op, contents->admitted_keys, contents->admitted_bytes) &&
           (old != NULL ? sl_table_entry_has_key(old, op->text, op->key_bytes)
                        : !is_chain_full(contents, op->id));
}

/* Retired entries are freed only as they are needed, because most can be reused as they are. */
static uint32_t alloc_entry(struct sl_contents *contents, size_t bytes)
{
    uint32_t reference = sl_retired_reuse_record(&contents->retired, bytes);
    if (reference != 0)
        return reference;
    (void)sl_retired_free_records(&contents->retired, 2);
    reference = sl_cold_pool_alloc(&contents->pool, bytes);
    if (reference != 0)
        return reference;
    sl_retired_poll(&contents->retired);
    (void)sl_retired_free_records(&contents->retired, RECLAIMED_MAX);
    return sl_cold_pool_alloc(&contents->pool, bytes);
}

void sl_contents_reclaim(struct sl_contents *contents)
{
    sl_retired_poll(&contents->retired);
}

/* ---- Writing ---- */

/* Return the link to the entry with this ID, or to the one before which it belongs. */
static uint32_t *find_link(const struct sl_contents *contents, uint64_t id)
{
    uint32_t *link = &contents->chains[chain_index(contents, id)].first;
    while (*link != 0) {
        struct sl_table_entry *entry = sl_cold_pool_ptr(&contents->pool, *link);
        if (entry->id >= id)
            break;
        link = &entry->next;
    }
    return link;
}

static const struct sl_table_entry *find_at(const struct sl_contents *contents,
                                            const uint32_t *link, uint64_t id)
{
    const struct sl_table_entry *entry = follow_link(contents, link);
    return entry != NULL && entry->id == id ? entry : NULL;
}

/* Add an entry to the totals if `sign` is 1, or remove it if that is -1. */
static void count_entry(struct sl_contents *contents, const struct sl_table_entry *entry, int sign)
{
    contents->key_count += (uint64_t)sign;
    contents->bytes += (uint64_t)sign * text_bytes(entry);
    contents->digest += (uint64_t)sign * entry->hash;
    contents->expiring_count += (uint32_t)sign * entry->has_ttl;
}

/* Make a link skip `old`, unless that is NULL, and lead to `reference`. */
static void relink(struct sl_contents *contents, uint32_t *link, const struct sl_table_entry *old,
                   uint32_t reference)
{
    const uint32_t old_reference = *link;
    __atomic_store_n(link, reference, __ATOMIC_RELEASE);
    if (old == NULL)
        return;
    count_entry(contents, old, -1);
    sl_retired_add_cold(&contents->retired, old_reference);
}

/* A time that has passed moves up to the present, or it would wrap around on a standby. */
static void expect_expiry(struct sl_chain *chain, uint32_t expires_ms, uint32_t now_ms)
{
    uint32_t left_ms = sl_time_left_ms(expires_ms, now_ms);
    if (chain->due_ms != 0)
        left_ms = SL_MIN(left_ms, sl_time_left_ms(chain->due_ms, now_ms));
    chain->due_ms = SL_MAX(now_ms + left_ms, 1u);
}

static void init_entry(struct sl_table_entry *entry, const struct sl_table_op *op, uint32_t now_ms)
{
    const struct sl_hash_key key = {op->id + op->dot.run, op->dot.version};
    *entry = (struct sl_table_entry){
        .id = op->id,
        .version = op->dot.version,
        .run = op->dot.run,
        .hash = (uint32_t)sl_hash(&key, op->text + op->key_bytes, op->value_bytes),
        .expires_ms = now_ms + op->ttl_ms,
        .value_bytes = op->value_bytes,
        .key_bytes = op->key_bytes,
        .has_ttl = op->has_ttl,
    };
    sl_copy_short(entry->text, op->text, text_bytes(entry));
}

int sl_contents_put(struct sl_contents *contents, const struct sl_table_op *op, uint32_t now_ms,
                    const struct sl_table_entry **old)
{
    SL_ASSERT(op->id != 0 && op->key_bytes != 0);
    uint32_t *link = find_link(contents, op->id);
    *old = find_at(contents, link, op->id);
    if (!fits_limits(contents, *old, op, (uint64_t)SL_CONTENTS_QUOTAS * contents->max_keys,
                     SL_CONTENTS_QUOTAS * contents->max_bytes))
        return -ENOSPC;
    const uint32_t reference =
        alloc_entry(contents, sizeof(struct sl_table_entry) + op->key_bytes + op->value_bytes);
    if (reference == 0)
        return sl_retired_has_pending(&contents->retired) ? -EAGAIN : -ENOSPC;

    struct sl_table_entry *entry = sl_cold_pool_ptr(&contents->pool, reference);
    init_entry(entry, op, now_ms);
    entry->next = *old != NULL ? (*old)->next : *link;
    relink(contents, link, *old, reference);
    count_entry(contents, entry, 1);
    if (entry->has_ttl)
        expect_expiry(&contents->chains[chain_index(contents, op->id)], entry->expires_ms, now_ms);
    return 0;
}

const struct sl_table_entry *sl_contents_erase(struct sl_contents *contents, uint64_t id)
{
    uint32_t *link = find_link(contents, id);
    const struct sl_table_entry *old = find_at(contents, link, id);
    if (old != NULL)
        relink(contents, link, old, old->next);
    return old;
}

/* ---- Expiry ---- */

/* List a chain's expired entries after ids[*found]. Return false if there are too many. */
static bool list_expired_in_chain(struct sl_contents *contents, uint32_t index, uint32_t now_ms,
                                  uint64_t *ids, uint32_t *found, uint32_t count)
{
    struct sl_chain rest = {0};
    for (const struct sl_table_entry *entry = first_entry(contents, index); entry != NULL;
         entry = follow_link(contents, &entry->next)) {
        if (!entry->has_ttl)
            continue;
        if (sl_time_left_ms(entry->expires_ms, now_ms) > 0)
            expect_expiry(&rest, entry->expires_ms, now_ms);
        else if (*found < count)
            ids[(*found)++] = entry->id;
        else
            return false;
    }
    contents->chains[index].due_ms = rest.due_ms;
    return true;
}

uint32_t sl_contents_list_expired(struct sl_contents *contents, uint32_t *chain, uint32_t end_chain,
                                  uint32_t now_ms, uint64_t *ids, uint32_t count)
{
    uint32_t due[PREFETCH_CHAINS], due_count = 0, found = 0;
    for (; *chain < end_chain && due_count < SL_COUNT_OF(due); ++*chain) {
        const uint32_t due_ms = contents->chains[*chain].due_ms;
        if (due_ms == 0 || sl_time_left_ms(due_ms, now_ms) > 0)
            continue;
        prefetch_entry(first_entry(contents, *chain));
        due[due_count++] = *chain;
    }
    for (uint32_t i = 0; i < due_count; i++) {
        if (!list_expired_in_chain(contents, due[i], now_ms, ids, &found, count)) {
            *chain = due[i];
            break;
        }
    }
    return found;
}
