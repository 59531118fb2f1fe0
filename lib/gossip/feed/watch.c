/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/feed/watch.h"

#include <string.h>

#include "lib/base/bytes.h"
#include "lib/base/macros.h"

static_assert(sizeof(struct sl_queued_change) <= SL_BROADCAST_MESSAGE_BYTES_MAX,
              "a change must fit in the ring");

static uint32_t find_bucket(bool is_table, uint64_t table_id)
{
    return is_table ? 1 + (uint32_t)table_id % (SL_WATCH_BUCKETS - 1) : 0;
}

static uint64_t *find_word(struct sl_watches *watches, const struct sl_watch *watch, uint32_t i)
{
    const struct sl_watch_config *config = &watch->config;
    return &watches->buckets[find_bucket(config->is_table, config->query.originator_id)][i / 64];
}

bool sl_watch_open(struct sl_watches *watches, struct sl_watch *watch)
{
    for (uint32_t i = 0; i < SL_WATCHES_MAX; i++) {
        struct sl_watch *none = NULL;
        if (__atomic_compare_exchange_n(&watches->all[i], &none, watch, false, __ATOMIC_ACQ_REL,
                                        __ATOMIC_RELAXED)) {
            __atomic_fetch_add(&watches->open_count, 1, __ATOMIC_RELAXED);
            __atomic_fetch_or(find_word(watches, watch, i), 1ull << i % 64, __ATOMIC_SEQ_CST);
            return true;
        }
    }
    return false;
}

void sl_watch_close(struct sl_watches *watches, const struct sl_watch *watch)
{
    for (uint32_t i = 0; i < SL_WATCHES_MAX; i++) {
        if (__atomic_load_n(&watches->all[i], __ATOMIC_RELAXED) != watch)
            continue;
        __atomic_fetch_and(find_word(watches, watch, i), ~(1ull << i % 64), __ATOMIC_RELAXED);
        __atomic_fetch_sub(&watches->open_count, 1, __ATOMIC_RELAXED);
        __atomic_store_n(&watches->all[i], NULL, __ATOMIC_RELEASE);
    }
}

bool sl_kv_query_matches(const struct sl_kv_query *query, uint64_t originator_id, const char *key,
                         size_t key_bytes)
{
    return key_bytes > 0 && key_bytes >= query->prefix_bytes &&
           (query->originator_id == 0 || query->originator_id == originator_id) &&
           (query->prefix_bytes == 0 || memcmp(key, query->prefix, query->prefix_bytes) == 0);
}

bool sl_watch_matches(const struct sl_watch *watch, const struct sl_kv_item *item)
{
    const struct sl_watch_config *config = &watch->config;
    return config->is_table == item->is_in_table &&
           sl_kv_query_matches(&config->query, item->originator_id, item->key, item->key_bytes) &&
           (config->shows_reserved ||
            !sl_key_has_prefix(item->key, item->key_bytes, SL_RESERVED_PREFIX));
}

uint32_t sl_watch_pack_change(struct sl_queued_change *queued, enum sl_change_type type,
                              uint32_t flags, const struct sl_kv_item *item, const void *value)
{
    queued->id = item->id;
    queued->originator_id = item->originator_id;
    queued->version = item->version;
    queued->left_ns = item->left_ns;
    queued->value_bytes = type == SL_CHANGE_SET ? item->value_bytes : 0;
    queued->type = (uint8_t)type;
    queued->flags = (uint8_t)flags;
    queued->key_bytes = item->key_bytes;
    sl_copy_short(queued->text, item->key, item->key_bytes);
    sl_copy_short(queued->text + item->key_bytes, value, queued->value_bytes);
    return (uint32_t)offsetof(struct sl_queued_change, text) + item->key_bytes +
           queued->value_bytes;
}

/* A walk over the watches of one table, or over those of the members' keys. */
struct walk {
    const struct sl_watches *watches;
    bool is_table;
    uint64_t table_id;
    uint32_t next_word;
    uint64_t bits; /* those that are left of the word before */
};

static bool is_selected(const struct walk *walk, const struct sl_watch *watch)
{
    return watch != NULL && watch->config.is_table == walk->is_table &&
           (!walk->is_table || watch->config.query.originator_id == walk->table_id) &&
           !__atomic_load_n(&watch->has_lost_table, __ATOMIC_RELAXED);
}

/* Return NULL after the last. */
static inline struct sl_watch *next_watch(struct walk *walk)
{
    const uint64_t *words = walk->watches->buckets[find_bucket(walk->is_table, walk->table_id)];
    for (;;) {
        while (walk->bits == 0 && walk->next_word < SL_WATCH_WORDS)
            walk->bits = __atomic_load_n(&words[walk->next_word++], __ATOMIC_SEQ_CST);
        if (walk->bits == 0)
            return NULL;
        const uint32_t i = (walk->next_word - 1) * 64 + (uint32_t)__builtin_ctzll(walk->bits);
        walk->bits &= walk->bits - 1;
        struct sl_watch *watch = __atomic_load_n(&walk->watches->all[i], __ATOMIC_ACQUIRE);
        if (is_selected(walk, watch))
            return watch;
    }
}

void sl_watches_publish_change(const struct sl_watches *watches, enum sl_change_type type,
                               uint32_t flags, const struct sl_kv_item *item, const void *value)
{
    struct sl_queued_change queued; /* not zeroed: most of its text is not used */
    struct walk walk = {watches, item->is_in_table, .table_id = item->originator_id};
    uint32_t bytes = 0;
    for (const struct sl_watch *watch; (watch = next_watch(&walk)) != NULL;) {
        if (!sl_watch_matches(watch, item))
            continue;
        if (bytes == 0)
            bytes = sl_watch_pack_change(&queued, type, flags, item, value);
        sl_broadcast_add(watch->ring, &queued, bytes);
    }
}

static void add_notice(const struct sl_watch *watch, const struct sl_table_notice *notice)
{
    struct sl_queued_change queued = {.type = SL_QUEUED_NOTICE};
    memcpy(queued.text, notice, sizeof(*notice));
    sl_broadcast_add(watch->ring, &queued,
                     offsetof(struct sl_queued_change, text) + sizeof(*notice));
}

void sl_watches_publish_notice(const struct sl_watches *watches, uint64_t table_id,
                               const struct sl_table_notice *notice)
{
    struct walk walk = {watches, true, .table_id = table_id};
    for (const struct sl_watch *watch; (watch = next_watch(&walk)) != NULL;)
        add_notice(watch, notice);
}

void sl_watches_end(const struct sl_watches *watches, uint64_t table_id)
{
    struct walk walk = {watches, true, .table_id = table_id};
    for (struct sl_watch *watch; (watch = next_watch(&walk)) != NULL;) {
        __atomic_store_n(&watch->has_lost_table, true, __ATOMIC_SEQ_CST);
        add_notice(watch, &(struct sl_table_notice){});
    }
}

struct sl_confirmations sl_watches_find_confirmed(const struct sl_watches *watches,
                                                  uint64_t table_id, uint64_t since_ns)
{
    struct sl_confirmations least = {UINT64_MAX, UINT64_MAX};
    struct walk walk = {watches, true, .table_id = table_id};
    for (const struct sl_watch *watch; (watch = next_watch(&walk)) != NULL;) {
        const uint64_t confirmed = __atomic_load_n(&watch->confirmed, __ATOMIC_ACQUIRE);
        const uint64_t read_ns = __atomic_load_n(&watch->read_ns, __ATOMIC_RELAXED);
        if (watch->config.role == SL_WATCH_PARTICIPANT)
            least.of_participants = SL_MIN(least.of_participants, confirmed);
        else if (watch->config.role == SL_WATCH_READER && read_ns > since_ns)
            least.of_readers = SL_MIN(least.of_readers, confirmed);
    }
    return least;
}

bool sl_watches_have_unread(const struct sl_watches *watches, uint64_t table_id)
{
    struct walk walk = {watches, true, .table_id = table_id};
    for (const struct sl_watch *watch; (watch = next_watch(&walk)) != NULL;) {
        if (watch->config.role != SL_WATCH_PASSIVE &&
            __atomic_load_n(&watch->reader, __ATOMIC_ACQUIRE) == NULL)
            return true;
    }
    return false;
}

void sl_watches_excuse_thread(const struct sl_watches *watches)
{
    for (uint32_t i = 0; i < SL_WATCHES_MAX; i++) {
        struct sl_watch *watch = __atomic_load_n(&watches->all[i], __ATOMIC_ACQUIRE);
        if (watch != NULL &&
            __atomic_load_n(&watch->reader, __ATOMIC_ACQUIRE) == __builtin_thread_pointer())
            __atomic_store_n(&watch->read_ns, 0, __ATOMIC_RELAXED);
    }
}
