/* SPDX-License-Identifier: BSD-3-Clause */
/* Each member writes its own keys, and can read and watch those of all members. */
#include "lib/gossip/kv/kv.h"

#include <errno.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/gossip/feed/watch.h"
#include "lib/gossip/items/convert.h"
#include "lib/gossip/kv/pending.h"
#include "lib/gossip/kv/services.h"
#include "lib/gossip/log/writer.h"
#include "lib/host/owner_tag.h"
#include "lib/host/tags.h"

/* ---- reporting changes ---- */

/* Fill in everything except the value bytes. Safe on any thread. */
static void copy_metadata(const struct sl_items *items, const struct sl_items_cold *cold,
                          uint64_t word, uint64_t now_ns, struct sl_kv_item *out)
{
    sl_items_copy_metadata(cold, word, now_ns, out);
    out->is_orphan =
        !sl_word_is_live(sl_hashtable_word(&items->members->table, cold->originator_id));
}

static void notify_watches(const struct sl_engine *e, const struct sl_items_change *change)
{
    static const enum sl_change_type types[] = {
        [SL_ITEMS_SET] = SL_CHANGE_SET,
        [SL_ITEMS_DELETE] = SL_CHANGE_DELETE,
        [SL_ITEMS_EXPIRE] = SL_CHANGE_DELETE,
        [SL_ITEMS_ERASE] = SL_CHANGE_DROP,
    };
    struct sl_kv_item item;
    sl_items_copy_metadata(change->cold, change->word, e->now_ns, &item);
    sl_watches_publish_change(&e->watches, types[change->type],
                              change->type == SL_ITEMS_EXPIRE ? SL_CHANGE_EXPIRED : 0, &item,
                              change->cold->text + change->cold->key_bytes);
}

static enum sl_key_class classify_key(const char *key, uint32_t key_bytes)
{
    if (sl_key_has_prefix(key, key_bytes, SL_TAG_PREFIX))
        return SL_KEY_TAG;
    return sl_key_has_prefix(key, key_bytes, SL_RESERVED_PREFIX) ? SL_KEY_RESERVED
                                                                 : SL_KEY_ORDINARY;
}

/* Dispatch a change to the service and tag code, the modules, and the subscribers. */
static void handle_item_change(struct sl_engine *e, struct sl_items *items,
                               const struct sl_items_change *change)
{
    (void)items;
    const struct sl_items_cold *cold = change->cold;
    const enum sl_key_class key_class = classify_key(cold->text, cold->key_bytes);
    const bool is_tag = key_class == SL_KEY_TAG, is_reserved = key_class == SL_KEY_RESERVED;
    if (is_reserved && sl_service_is_key(cold->text, cold->key_bytes))
        sl_service_handle_key_change(e, change);
    if (is_tag || sl_key_has_prefix(cold->text, cold->key_bytes, SL_OWNER_KEY_PREFIX))
        sl_engine_mark_changed(e, cold->originator_id);
    if (is_tag)
        sl_pending_handle_tag_change(e, change);
    if (is_tag || is_reserved) {
        SL_MODULES_WITH (sl_modules, key_changed, m)
            m->key_changed(e, change);
    }
    if (!change->is_same && !sl_watches_is_empty(&e->watches))
        notify_watches(e, change);
}

/* ---- Store configuration ---- */

/*
 * Extra bytes for replaced records that await an RCU grace period. This covers a few milliseconds
 * at a million updates per second.
 */
#define SPARE_BYTES (1u << 20)

/*
 * The reserve for tags and reserved keys is 1/RESERVE_SHARE of the limits, plus the whole
 * allowances of RESERVE_MEMBERS members, so that one member cannot use up even that of a small
 * store.
 */
#define RESERVE_SHARE   32
#define RESERVE_MEMBERS 4

/* Age of updates on arrival: 1 us to one hour, with the precision of the probe RTT histogram. */
static const struct sl_histogram_config age_histogram = {
    .lowest = 1000, .highest = 3600000000000, .decimal_digits = 2};

const struct sl_histogram *sl_engine_kv_age_histogram(const struct sl_engine *e)
{
    const struct sl_items *items = sl_items_get_store(e, SL_STORE_KV);
    return items == NULL ? NULL : items->age_ns;
}

static bool is_heartbeat_key(const char *key, uint32_t key_bytes)
{
    static const char heartbeat[] = SL_RESERVED_PREFIX "heartbeat";
    return key_bytes == sizeof(heartbeat) - 1 && memcmp(key, heartbeat, key_bytes) == 0;
}

/*
 * Internal keys that other members wait for. Every node forwards them first, whichever modules it
 * uses. starling/freshness is excluded, because thousands of members may change it at once.
 */
static bool is_urgent(const char *key, uint32_t key_bytes)
{
    if (!sl_key_has_prefix(key, key_bytes, SL_RESERVED_PREFIX))
        return false;
    const bool is_run_key =
        key_bytes == strlen(SL_RUN_KEY) && memcmp(key, SL_RUN_KEY, key_bytes) == 0;
    return is_run_key || sl_service_is_key(key, key_bytes) || is_heartbeat_key(key, key_bytes) ||
           sl_key_has_prefix(key, key_bytes, SL_OWNER_KEY_PREFIX);
}

/* A key can have any bytes, but tags and reserved keys must be text. */
static bool is_valid_key(const char *key, uint32_t key_bytes, uint64_t ttl_ns)
{
    if (ttl_ns > SL_KV_TTL_NS_MAX || key_bytes == 0 || key_bytes > SL_KEY_BYTES_MAX)
        return false;
    return classify_key(key, key_bytes) == SL_KEY_ORDINARY || sl_name_is_valid(key, key_bytes);
}

static bool is_within_limits(const struct sl_state_record *record)
{
    return is_valid_key(record->text, record->key_bytes, record->left_ms * SL_MILLISECOND_NS) &&
           (!sl_service_is_key(record->text, record->key_bytes) ||
            sl_service_is_valid_record(record));
}

bool sl_kv_create(struct sl_engine *e, struct sl_arena *arena, const struct sl_items_shared *shared)
{
    const struct sl_config *node_config = &e->config;
    const uint32_t reserved_items = RESERVE_MEMBERS * SL_ALLOWANCES * SL_ALLOWANCE_ITEMS;
    const uint32_t reserved_bytes = RESERVE_MEMBERS * SL_ALLOWANCES * SL_ALLOWANCE_BYTES +
                                    reserved_items * SL_ITEM_OVERHEAD_BYTES;
    const struct sl_items_config config = {
        .kind = SL_STORE_KV,
        .record_type = SL_RECORD_STATE,
        .max_items = node_config->max_kv_keys,
        .max_items_per_originator = node_config->max_kv_member_keys,
        .bytes = node_config->max_kv_bytes,
        .bytes_per_originator = node_config->max_kv_member_bytes,
        .reserve_items = node_config->max_kv_keys / RESERVE_SHARE + reserved_items,
        .reserve_bytes = node_config->max_kv_bytes / RESERVE_SHARE + reserved_bytes,
        .spare_bytes = SPARE_BYTES,
        .max_rumors = node_config->max_rumors,
        .changed = handle_item_change,
        .publish_usage = sl_items_publish_usage,
        .delete_expired = sl_writer_delete_expired,
        .forget = sl_entry_forget,
        .compute_digest = sl_pending_tag_digest,
        .is_within_limits = is_within_limits,
        .classify = classify_key,
        .is_urgent = is_urgent,
        /*
         * Accept authority heartbeats even if the certificate of the member that publishes them has
         * expired. Without them, the policy would become stale on all nodes, which may then stop
         * serving.
         */
        .ignores_cert_expiry = is_heartbeat_key,
        .shared = shared,
    };
    e->stats.state_max_keys = config.max_items;
    e->services = sl_arena_alloc(arena, node_config->max_members, sizeof(*e->services));
    if (node_config->max_kv_keys != 0)
        e->pending.states =
            sl_arena_alloc(arena, node_config->max_members, sizeof(*e->pending.states));
    bool ok = config.max_items == 0 || sl_logs_create(e, arena, config);
    e->kv.items = ok && config.max_items != 0 ? e->logs->items : NULL;
    if (config.max_items != 0 && shared == NULL) {
        struct sl_histogram *ages = sl_histogram_create(arena, &age_histogram);
        if (ok)
            sl_items_get_store(e, SL_STORE_KV)->age_ns = ages;
    }
    return ok && e->services != NULL;
}

/* ---- commands ---- */

static int begin_command(struct sl_engine *e, uint64_t now_ns)
{
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    return sl_items_get_store(e, SL_STORE_KV) == NULL ? -EOPNOTSUPP : 0;
}

int sl_kv_validate_write(const struct sl_kv_write *write, uint32_t bytes)
{
    const uint32_t head = offsetof(struct sl_kv_write, bytes);
    if (bytes < head || bytes < head + write->key_bytes + (uint32_t)write->value_bytes ||
        write->value_bytes > SL_VALUE_BYTES_MAX ||
        !is_valid_key(write->bytes, write->key_bytes, write->ttl_ns))
        return -EINVAL;
    const bool is_reserved =
        classify_key(write->bytes, write->key_bytes) == SL_KEY_RESERVED ||
        sl_key_has_prefix(write->bytes, write->key_bytes, SL_TAG_PREFIX SL_RESERVED_PREFIX);
    return is_reserved ? -EPERM : 0;
}

static int begin_validated_command(struct sl_engine *e, uint64_t now_ns,
                                   const struct sl_kv_write *write, uint32_t bytes)
{
    const int error = begin_command(e, now_ns);
    return error != 0 ? error : sl_kv_validate_write(write, bytes);
}

static uint64_t own_item_id(const struct sl_engine *e, const struct sl_kv_write *write)
{
    return sl_item_id(&e->cluster, e->self_id, write->bytes, write->key_bytes);
}

static int set_item(struct sl_engine *e, uint64_t id, const struct sl_kv_write *write)
{
    struct sl_state_record record = sl_kv_write_to_record(write, id);
    return sl_writer_append(e, &record);
}

static int delete_item(struct sl_engine *e, uint64_t id, const struct sl_kv_write *write)
{
    if (!sl_items_is_present(sl_hashtable_word(&e->logs->items->store.table, id)))
        return 0;
    struct sl_state_record record = {
        .id = id, .word = SL_ITEM_DELETED, .key_bytes = write->key_bytes, .text = write->bytes};
    return sl_writer_append(e, &record);
}

int sl_kv_write(struct sl_engine *e, uint64_t now_ns, const struct sl_kv_write *write)
{
    const int error = begin_command(e, now_ns);
    return error != 0 ? error : set_item(e, own_item_id(e, write), write);
}

int sl_kv_set(struct sl_engine *e, uint64_t now_ns, const void *write, uint32_t bytes)
{
    const int error = begin_validated_command(e, now_ns, write, bytes);
    return error != 0 ? error : set_item(e, own_item_id(e, write), write);
}

int sl_kv_delete(struct sl_engine *e, uint64_t now_ns, const void *write, uint32_t bytes)
{
    const int error = begin_validated_command(e, now_ns, write, bytes);
    return error != 0 ? error : delete_item(e, own_item_id(e, write), write);
}

int sl_kv_write_own_batch(struct sl_engine *e, uint64_t now_ns, const void *batch, uint32_t bytes)
{
    const struct sl_kv_write *writes[SL_KV_BATCH_MAX];
    uint64_t ids[SL_KV_BATCH_MAX];
    uint32_t slots[SL_KV_BATCH_MAX];
    int error = begin_command(e, now_ns);
    if (error != 0 || bytes == 0)
        return error;

    const uint32_t count =
        sl_kv_split_batch(batch, bytes, writes, SL_KV_BATCH_MAX / sl_items_publish_cost(e));
    for (uint32_t i = 0; i < count; i++) {
        ids[i] = own_item_id(e, writes[i]);
        sl_store_prefetch_item(&e->logs->items->store, ids[i]);
    }
    sl_entries_prefetch(&e->logs->order, ids, count, slots);

    for (uint32_t i = 0; i < count; i++) {
        error = writes[i]->is_delete ? delete_item(e, ids[i], writes[i])
                                     : set_item(e, ids[i], writes[i]);
        if (error != 0)
            return i > 0 ? (int)i : error;
    }
    return (int)count;
}

/* ---- Lock-free reads, safe on any thread ---- */

const struct sl_kv *sl_engine_kv_store(const struct sl_engine *e)
{
    return e->kv.items != NULL ? &e->kv : NULL;
}

static bool is_expired(const struct sl_items_cold *cold, uint64_t now_ns)
{
    return cold->has_ttl && sl_items_ttl_left_ms(cold, now_ns) == 0;
}

/* Return false if the item has expired. */
static bool copy_item(const struct sl_items *items, const struct sl_items_cold *cold, uint64_t word,
                      uint64_t now_ns, struct sl_kv_item *out)
{
    if (is_expired(cold, now_ns))
        return false;
    copy_metadata(items, cold, word, now_ns, out);
    sl_copy_short(out->value, cold->text + cold->key_bytes, out->value_bytes);
    return true;
}

bool sl_kv_get_member_item(const struct sl_kv *kv, uint64_t id, uint64_t now_ns,
                           struct sl_kv_item *out)
{
    uint64_t word;
    const struct sl_items_cold *cold = sl_items_find_cold_record(&kv->items->store, id, &word);
    return cold != NULL && copy_item(kv->items, cold, word, now_ns, out);
}

bool sl_kv_get_current_or_previous(const struct sl_kv *kv, uint64_t id, uint64_t now_ns,
                                   struct sl_kv_item *out)
{
    const struct sl_items *items = kv->items;
    for (;;) { /* retry if the item is replaced meanwhile */
        uint64_t word;
        const uint32_t slot = sl_store_find(&items->store, id, &word);
        if (slot == SL_SLOT_NONE || (word & (SL_ITEM_DELETED | SL_ITEM_HIDDEN)) == SL_ITEM_DELETED)
            return false;
        const struct sl_items_cold *cold = sl_items_cold(items, slot, id, word);
        if (cold != NULL && cold->version_low == (uint32_t)sl_item_version(word))
            return copy_item(items, cold, word, now_ns, out);
    }
}

bool sl_kv_get_member_key(const struct sl_kv *kv, uint64_t originator_id, const char *key,
                          size_t key_bytes, uint64_t now_ns, struct sl_kv_item *out)
{
    const uint64_t id = sl_item_id(&kv->items->store.config.cluster, originator_id, key, key_bytes);
    return sl_kv_get_member_item(kv, id, now_ns, out) && sl_kv_item_has_key(out, key, key_bytes);
}

void sl_kv_prefetch_member_items(const struct sl_kv *kv, const uint64_t *ids, uint32_t count)
{
    const struct sl_store *store = &kv->items->store;
    uint32_t slots[SL_KV_BATCH_MAX];
    for (uint32_t i = 0; i < count; i++)
        sl_store_prefetch_item(store, ids[i]);
    for (uint32_t i = 0; i < count; i++) {
        slots[i] = sl_store_find(store, ids[i], NULL);
        if (slots[i] != SL_SLOT_NONE)
            sl_store_prefetch_slot(store, slots[i]);
    }
    for (uint32_t i = 0; i < count; i++)
        sl_store_prefetch_cold(store, slots[i]);
}

/* ---- lists ---- */

uint32_t sl_kv_scan_member_ids(const struct sl_kv *kv, uint64_t *after_id,
                               uint64_t ids[SL_KV_BATCH_MAX])
{
    struct sl_store_range range;
    struct sl_item item;
    uint32_t found = 0;
    sl_store_range_begin(&range, &kv->items->store, *after_id + 1, UINT64_MAX);
    while (found < SL_KV_BATCH_MAX && sl_store_range_next(&range, &item))
        ids[found++] = item.id;
    *after_id = found == SL_KV_BATCH_MAX ? ids[found - 1] : UINT64_MAX;
    return found;
}

/* Insert `id` into a sorted array of the `count` smallest IDs seen, and return its new length. */
static uint32_t insert_sorted(struct sl_kv_item *out, uint32_t found, uint32_t count, uint64_t id)
{
    uint32_t at = found < count ? found : count - 1;
    if (found == count && id > out[at].id)
        return found;
    for (; at > 0 && out[at - 1].id > id; at--)
        out[at].id = out[at - 1].id;
    out[at].id = id;
    return found < count ? found + 1 : found;
}

/*
 * Collect the `count` smallest matching item IDs from one originator's list. If that member is
 * reaped during the walk, the list may lead on to other reaped members' items. The query filters
 * those out by originator ID.
 */
static uint32_t collect_originator_ids(const struct sl_items *items,
                                       const struct sl_kv_query *query, uint64_t now_ns,
                                       struct sl_kv_item *out, uint32_t count)
{
    uint32_t originator_slot = sl_store_find(items->members, query->originator_id, NULL), found = 0;
    if (originator_slot == SL_SLOT_NONE)
        return 0;
    uint32_t next = __atomic_load_n(&items->originators[originator_slot].first, __ATOMIC_ACQUIRE);
    for (; next != 0;
         next = __atomic_load_n(&items->next_by_originator[next - 1], __ATOMIC_ACQUIRE)) {
        uint64_t word, id = sl_store_slot_id(&items->store, next - 1);
        const struct sl_items_cold *cold =
            id > query->after_id ? sl_items_find_cold_record(&items->store, id, &word) : NULL;
        if (cold != NULL && !is_expired(cold, now_ns) &&
            sl_kv_query_matches(query, cold->originator_id, cold->text, cold->key_bytes))
            found = insert_sorted(out, found, count, id);
    }
    return found;
}

uint32_t sl_kv_list_by_originator(const struct sl_kv *kv, const struct sl_kv_query *query,
                                  uint64_t now_ns, struct sl_kv_item *out, uint32_t count)
{
    struct sl_kv_query rest = *query;
    uint32_t copied = 0, end = count;
    /* A short page signals the end of the list, so refill it if items were deleted concurrently. */
    while (copied < count && end == count) {
        end =
            copied + collect_originator_ids(kv->items, &rest, now_ns, out + copied, count - copied);
        for (uint32_t i = copied; i < end; i++) {
            rest.after_id = out[i].id;
            copied += sl_kv_get_member_item(kv, rest.after_id, now_ns, &out[copied]);
        }
    }
    return copied;
}

void sl_kv_for_each_tag(const struct sl_kv *kv, uint64_t originator_id, uint64_t now_ns,
                        void (*visit)(void *context, const struct sl_kv_item *item), void *context)
{
    const struct sl_items *items = kv != NULL ? kv->items : NULL;
    const uint32_t slot =
        items != NULL ? sl_store_find(items->members, originator_id, NULL) : SL_SLOT_NONE;
    struct sl_kv_item item;
    if (slot == SL_SLOT_NONE)
        return;
    uint32_t next = __atomic_load_n(&items->extras[slot].tags_from, __ATOMIC_ACQUIRE);
    for (; next != 0;
         next = __atomic_load_n(&items->next_by_originator[next - 1], __ATOMIC_ACQUIRE)) {
        if (sl_kv_get_member_item(kv, sl_store_slot_id(&items->store, next - 1), now_ns, &item) &&
            item.originator_id == originator_id)
            visit(context, &item);
    }
}
