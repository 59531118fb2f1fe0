/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Exchanges samples of requested keys by piggybacking them on key-value gossip rounds. Each node
 * sends its own sample and the newest ones that it received directly. Everything except
 * sl_aggregate_read() runs on the engine thread.
 */
#include <errno.h>
#include <math.h>
#include <string.h>

#include "lib/api/kv_state.h"
#include "lib/api/macros.h"
#include "lib/gossip/items/rounds.h"
#include "lib/gossip/kv/kv.h"
#include "lib/gossip/node/core.h"
#include "lib/modules/aggregate/estimate.h"
#include "lib/modules/aggregate/sample_record.h"
#include "lib/modules/aggregate/samples.h"
#include "lib/wire/state_record.h"

/* A key whose aggregate was requested, by a member setting "starling/want/KEY" with a TTL. */
struct sl_interest {
    uint64_t until_ns; /* the entry is free after this time */
    uint32_t key_hash; /* identifies the key in sample records */
    uint8_t key_bytes;
    char key[SL_AGGREGATE_KEY_BYTES_MAX];
};

/* The smallest record must fit the key, a minimum, a maximum, and this node's sample. */
#define SL_SAMPLES_RECORD_BYTES_MIN \
    (SL_SAMPLES_HEAD_BYTES + SL_AGGREGATE_KEY_BYTES_MAX + 3 * SL_SAMPLE_BYTES_MAX)

/*
 * Added to a sample's age at each hop. Otherwise, a minimum or maximum that is forwarded
 * immediately would barely age and would circulate long after the value changed.
 */
#define HOP_MS 64

#define SAMPLES_SENT_MAX 64
#define NUMBER_MAX       0x1p62 /* sketch values are clamped to this magnitude */

/* Subtracted from a request's TTL at each hop, so that nodes cannot keep it alive in a loop. */
#define HOP_TTL_DECREMENT_S 2

_Static_assert(SL_SKETCH_PARTS == SL_WIRE_SKETCH_PARTS, "all parts are sent");

/*
 * Fixed-point units of the sketch on the wire: 1/32,767 for the fraction of members that have the
 * key, 1/256 for the mean, and 1 for the percentiles.
 */
static const double units[SL_SKETCH_PARTS] = {1.0 / INT16_MAX, 1.0 / 256, 1, 1, 1, 1, 1};

static uint32_t now_ms(const struct sl_engine *e)
{
    return (uint32_t)(e->now_ns / SL_MILLISECOND_NS);
}

/* ---- writing a record of samples ---- */

struct writer {
    uint8_t *record;
    uint32_t length_bytes, capacity;
    uint32_t count;
};

/* Write as many samples as fit. */
static void write_samples(const struct sl_engine *e, struct writer *writer,
                          const struct sl_sample *samples, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        const struct sl_wire_sample sample = {
            .member = (uint32_t)(sl_view_slot_id(e->view, samples[i].slot) >> 32),
            .age_ms = now_ms(e) - samples[i].sampled_ms + HOP_MS,
            .value = samples[i].value,
            .has_value = samples[i].has_value,
        };
        uint32_t bytes = sl_sample_write(writer->record + writer->length_bytes,
                                         writer->capacity - writer->length_bytes, &sample);
        if (bytes == 0)
            return;
        writer->length_bytes += bytes;
        writer->count++;
    }
}

static void write_extremes(const struct sl_engine *e, struct writer *writer,
                           const struct sl_samples *samples, uint64_t max_count)
{
    for (uint64_t i = 0; i < max_count; i++) {
        write_samples(e, writer, &samples->maxima.all[i], i < samples->maxima.count);
        write_samples(e, writer, &samples->minima.all[i], i < samples->minima.count);
    }
}

static void write_key(const struct sl_engine *e, struct writer *writer,
                      const struct sl_interest *interest, struct sl_samples_head *head)
{
    uint64_t left_s = (interest->until_ns - e->now_ns) / SL_SECOND_NS;
    if (left_s <= HOP_TTL_DECREMENT_S)
        return;
    head->left_s = (uint8_t)(left_s - HOP_TTL_DECREMENT_S);
    head->key_bytes = interest->key_bytes;
    memcpy(writer->record + writer->length_bytes, interest->key, interest->key_bytes);
    writer->length_bytes += interest->key_bytes;
}

static void write_sketch(struct writer *writer, const struct sl_sketch *sketch,
                         struct sl_samples_head *head)
{
    struct sl_wire_sketch wire;
    if (sketch->weight == 0)
        return;
    for (int i = 0; i < SL_SKETCH_PARTS; i++)
        wire.parts[i] = llround(fmin(fmax(sketch->parts[i] / units[i], -NUMBER_MAX), NUMBER_MAX));
    uint32_t bytes = sl_sketch_write(writer->record + writer->length_bytes,
                                     writer->capacity - writer->length_bytes, &wire);
    head->sketch_bytes = (uint8_t)bytes;
    writer->length_bytes += bytes;
}

/*
 * Write a sample record and return its length. The sequence `number` rotates the extra content
 * between the key name, the sketch, and additional extremes.
 */
static uint32_t samples_write_record(const struct sl_engine *e, const struct sl_interest *interest,
                                     const struct sl_samples *samples, uint32_t number,
                                     uint8_t *out, uint32_t capacity)
{
    struct sl_sample youngest[SAMPLES_SENT_MAX];
    struct writer writer = {out, SL_SAMPLES_HEAD_BYTES, capacity, 0};
    struct sl_samples_head head = {.key_hash = interest->key_hash};
    /* Only large clusters gossip minima and maxima, because smaller ones sample every member. */
    bool is_large_cluster = e->peers.count >= SL_SAMPLES_MAX;
    bool has_more_extremes = number % 4 == 2;
    if (number % 4 == 0)
        write_key(e, &writer, interest, &head);
    else if (!has_more_extremes)
        write_sketch(&writer, &samples->sketch, &head);
    if (is_large_cluster)
        write_extremes(e, &writer, samples, has_more_extremes ? SL_EXTREMES_MAX : 1);
    head.extreme_count = (uint8_t)writer.count;
    write_samples(e, &writer, youngest, sl_samples_get_newest(samples, youngest, SAMPLES_SENT_MAX));
    sl_samples_write_head(out, writer.length_bytes, &head);
    return writer.length_bytes;
}

/* ---- reading a record of samples ---- */

/* Return the slot of a live member whose ID has these upper 32 bits, or SL_SLOT_NONE. */
static uint32_t find_member(const struct sl_engine *e, uint32_t upper_half)
{
    struct sl_view_range range;
    struct sl_view_item item;
    uint64_t first_id = (uint64_t)upper_half << 32;
    sl_view_range_begin(&range, e->view, first_id, first_id | UINT32_MAX);
    while (sl_view_range_next(&range, &item)) {
        if (sl_word_is_live(item.word))
            return item.slot;
    }
    return SL_SLOT_NONE;
}

static void merge_sketch(struct sl_samples *samples, const struct sl_samples_cursor *cursor)
{
    struct sl_wire_sketch wire;
    struct sl_sketch received;
    if (!sl_samples_read_sketch(cursor, &wire))
        return;
    for (int i = 0; i < SL_SKETCH_PARTS; i++)
        received.parts[i] = (double)wire.parts[i] * units[i];
    sl_sketch_add(&samples->sketch, &received);
}

static void merge_sample_record(struct sl_engine *e, struct sl_samples *samples,
                                struct sl_samples_cursor *cursor, uint32_t sender_slot)
{
    struct sl_wire_sample sample;
    merge_sketch(samples, cursor);
    for (uint32_t i = 0; i < 2 * SAMPLES_SENT_MAX && sl_samples_next(cursor, &sample); i++) {
        uint32_t slot = find_member(e, sample.member);
        if (slot == SL_SLOT_NONE || slot == e->self_slot || sl_engine_slot_is_cert_expired(e, slot))
            continue;
        const struct sl_sample one = {
            .value = sample.value,
            .sampled_ms = now_ms(e) - sample.age_ms,
            .slot = slot & 0xffffff,
            .zone = sl_sample_zone(sl_zones_get_index(&e->zones, slot)) & 0x7f,
            .has_value = sample.has_value,
            .sender_slot = sender_slot & 0xffffff,
        };
        if (i >= cursor->head.extreme_count)
            sl_samples_put(samples, &one);
        sl_samples_put_extreme(samples, &one);
    }
}

/* ---- the readers' copy, under a sequence lock: one writer, any number of readers ---- */

#define SL_SAMPLES_WORDS (sizeof(struct sl_samples) / sizeof(uint64_t))

struct sl_published_samples {
    uint64_t sequence; /* odd during a write */
    uint64_t words[SL_SAMPLES_WORDS];
};

_Static_assert(sizeof(struct sl_samples) % sizeof(uint64_t) == 0, "copied by words");

/*
 * Copy the samples for readers under the seqlock. The data uses release stores and acquire loads,
 * which are free on x86, so a reader that sees any new data also sees that the sequence number has
 * changed.
 */
static void publish_samples(struct sl_published_samples *p, const struct sl_samples *samples)
{
    const uint8_t *from = (const uint8_t *)samples;
    uint64_t word;
    __atomic_store_n(&p->sequence, p->sequence + 1, __ATOMIC_RELAXED);
    for (size_t i = 0; i < SL_SAMPLES_WORDS; i++) {
        memcpy(&word, from + i * sizeof(word), sizeof(word));
        __atomic_store_n(&p->words[i], word, __ATOMIC_RELEASE);
    }
    __atomic_store_n(&p->sequence, p->sequence + 1, __ATOMIC_RELEASE);
}

static void read_published_samples(const struct sl_published_samples *p, struct sl_samples *out)
{
    uint8_t *to = (uint8_t *)out;
    uint64_t before, word;
    do {
        before = __atomic_load_n(&p->sequence, __ATOMIC_ACQUIRE);
        for (size_t i = 0; i < SL_SAMPLES_WORDS; i++) {
            word = __atomic_load_n(&p->words[i], __ATOMIC_ACQUIRE);
            memcpy(to + i * sizeof(word), &word, sizeof(word));
        }
    } while (before % 2 != 0 || __atomic_load_n(&p->sequence, __ATOMIC_RELAXED) != before);
}

/* ---- Requested keys ---- */

/*
 * Budget for samples per gossip round, summed over all recipients, which is 1,900 bytes/s at five
 * rounds per second. A round that exceeds the budget delays the next one.
 */
#define ROUND_BYTES   380
/* Maximum lateness that the sample rate limiter makes up for by allowing later rounds sooner. */
#define MAX_CREDIT_NS SL_PIGGYBACK_INTERVAL_NS

struct sl_aggregates {
    struct sl_interest interests[SL_AGGREGATES_MAX];
    uint64_t next_round_ns;
    uint32_t current;                    /* index of the key that was sent last */
    uint32_t records[SL_AGGREGATES_MAX]; /* number of records written for each key */
    /* samples[i] belongs to the key in interests[i] */
    struct sl_samples samples[SL_AGGREGATES_MAX];
    struct sl_published_samples published[SL_AGGREGATES_MAX];
};

static const char prefix[] = SL_RESERVED_PREFIX "want/";
#define PREFIX_BYTES (sizeof(prefix) - 1)

_Static_assert(PREFIX_BYTES + SL_AGGREGATE_KEY_BYTES_MAX == SL_KEY_BYTES_MAX,
               "the prefix and the longest key must fill a key exactly");

/* Return the key's entry, or else a free entry, or NULL if the table is full. */
static struct sl_interest *find_requested_key(const struct sl_engine *e, const char *key,
                                              uint32_t key_bytes)
{
    struct sl_interest *available = NULL;
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX; i++) {
        struct sl_interest *one = &e->aggregates->interests[i];
        if (one->until_ns <= e->now_ns)
            available = one;
        else if (one->key_bytes == key_bytes && memcmp(one->key, key, key_bytes) == 0)
            return one;
    }
    return available;
}

/* Start or extend a request for `key`. Invalid keys are ignored. */
static void add_requested_key(struct sl_engine *e, const char *key, uint32_t key_bytes,
                              uint64_t left_ns)
{
    uint64_t until_ns = e->now_ns + SL_MIN(left_ns, SL_AGGREGATE_REQUEST_TTL_NS);
    if (key_bytes > SL_AGGREGATE_KEY_BYTES_MAX || !sl_name_is_valid(key, key_bytes))
        return;
    struct sl_interest *one = find_requested_key(e, key, key_bytes);
    if (one == NULL || until_ns <= one->until_ns)
        return;
    one->until_ns = until_ns;
    one->key_hash =
        (uint32_t)(sl_cluster_hash(&e->cluster, SL_HASH_SAMPLE_KEY, key, key_bytes) >> 32);
    one->key_bytes = (uint8_t)key_bytes;
    memcpy(one->key, key, key_bytes);
}

static void on_key_changed(struct sl_engine *e, const struct sl_items_change *change)
{
    const struct sl_items_cold *cold = change->cold;
    if (e->aggregates == NULL || !sl_key_has_prefix(cold->text, cold->key_bytes, prefix) ||
        change->type != SL_ITEMS_SET || !cold->has_ttl)
        return;
    add_requested_key(e, cold->text + PREFIX_BYTES, cold->key_bytes - (uint32_t)PREFIX_BYTES,
                      sl_items_ttl_left_ms(cold, e->now_ns) * SL_MILLISECOND_NS);
}

static uint32_t count_free_key_entries(const struct sl_engine *e)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX; i++)
        count += e->aggregates->interests[i].until_ns <= e->now_ns;
    return count;
}

int sl_aggregate_request_unprivileged(struct sl_engine *e, uint64_t now_ns, const void *key,
                                      uint32_t bytes)
{
    const struct sl_interest *one =
        e->aggregates != NULL ? find_requested_key(e, key, bytes) : NULL;
    if (one != NULL && one->until_ns <= e->now_ns && count_free_key_entries(e) == 1)
        return -EBUSY;
    /*
     * Skip early renewals. Each one is gossiped to all members, so a read-only client must not
     * control their rate.
     */
    if (one != NULL && one->until_ns > now_ns + SL_AGGREGATE_REQUEST_TTL_NS / 2)
        return 0;
    return sl_aggregate_request(e, now_ns, key, bytes);
}

int sl_aggregate_request(struct sl_engine *e, uint64_t now_ns, const void *key, uint32_t bytes)
{
    if (bytes > SL_AGGREGATE_KEY_BYTES_MAX || !sl_name_is_valid(key, bytes))
        return -EINVAL;
    if (e->aggregates != NULL && find_requested_key(e, key, bytes) == NULL)
        return -EBUSY;
    struct sl_kv_write write = {
        .ttl_ns = SL_AGGREGATE_REQUEST_TTL_NS,
        .key_bytes = (uint8_t)(PREFIX_BYTES + bytes),
    };
    memcpy(write.bytes, prefix, PREFIX_BYTES);
    memcpy(write.bytes + PREFIX_BYTES, key, bytes);
    return sl_kv_write(e, now_ns, &write);
}

static bool is_requested(const struct sl_engine *e, uint32_t index)
{
    return e->aggregates->interests[index].until_ns > e->now_ns;
}

static bool has_requests(const struct sl_engine *e)
{
    bool any = false;
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX; i++)
        any |= is_requested(e, i);
    return any;
}

/* Return the samples for an active request, resetting them if the entry now has a different key. */
static struct sl_samples *get_samples(struct sl_engine *e, uint32_t index)
{
    const struct sl_interest *interest = &e->aggregates->interests[index];
    struct sl_samples *samples = &e->aggregates->samples[index];
    if (samples->key_bytes != interest->key_bytes ||
        memcmp(samples->key, interest->key, samples->key_bytes) != 0) {
        memset(samples, 0, sizeof(*samples));
        samples->key_bytes = interest->key_bytes;
        memcpy(samples->key, interest->key, samples->key_bytes);
    }
    return samples;
}

/* ---- sending ---- */

static void add_local_sample(struct sl_engine *e, struct sl_samples *samples)
{
    struct sl_kv_item item;
    bool has_value = sl_kv_get(sl_engine_kv_store(e), e->self_id, samples->key, samples->key_bytes,
                               e->now_ns, &item) &&
                     item.type == SL_VALUE_NUMBER;
    const struct sl_sample own = {
        .value = has_value ? item.number : 0,
        .sampled_ms = now_ms(e),
        .slot = e->self_slot & 0xffffff,
        .zone = sl_sample_zone(sl_zones_get_index(&e->zones, e->self_slot)) & 0x7f,
        .has_value = has_value,
        .sender_slot = e->self_slot & 0xffffff,
    };
    sl_samples_put(samples, &own);
    sl_samples_put_extreme(samples, &own);
}

static void correct_sketch(struct sl_samples *samples)
{
    struct sl_aggregate own;
    if (sl_estimate_from_samples(samples, SL_ZONE_ALL, &own))
        sl_sketch_blend_local_estimate(&samples->sketch, &own);
}

static void count_members(const struct sl_engine *e, struct sl_samples *samples)
{
    uint32_t others = 0;
    samples->zone_count = SL_MIN(e->zones.count, SL_SAMPLE_ZONES_MAX);
    for (uint32_t i = 1; i < samples->zone_count; i++) {
        samples->zone_ids[i] = e->zones.all[i].id;
        samples->zone_members[i] = e->zones.all[i].live_count;
        others += samples->zone_members[i];
    }
    samples->zone_members[SL_ZONE_NONE] = e->peers.count + 1 - others;
}

/* Exclude members with expired certificates from the samples and the per-zone member counts. */
static void exclude_cert_expired_members(const struct sl_engine *e, struct sl_samples *samples)
{
    if (e->is_expired == NULL)
        return;
    const bool *end = e->is_expired + sl_view_get_store(e->view)->used_slots;
    for (const bool *at = e->is_expired; (at = memchr(at, true, (size_t)(end - at))) != NULL;
         at++) {
        const uint32_t slot = (uint32_t)(at - e->is_expired);
        uint32_t *members =
            &samples->zone_members[sl_sample_zone(sl_zones_get_index(&e->zones, slot))];
        if (*members > 0 && sl_word_is_live(sl_view_slot_word(e->view, slot)))
            --*members;
    }
    for (uint32_t i = samples->count; i-- > 0;) {
        if (sl_engine_slot_is_cert_expired(e, samples->all[i].slot))
            sl_samples_remove(samples, samples->all[i].slot);
    }
}

/* Clear the samples of expired requests, including the readers' copy. */
static void clear_expired_requests(struct sl_engine *e)
{
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX; i++) {
        struct sl_samples *samples = &e->aggregates->samples[i];
        if (samples->key_bytes == 0 || is_requested(e, i))
            continue;
        memset(samples, 0, sizeof(*samples));
        publish_samples(&e->aggregates->published[i], samples);
    }
}

/*
 * Return true if the frame is sent only to carry samples, in which case its header also counts
 * against their byte budget.
 */
static bool is_samples_only_frame(struct sl_engine *e, uint32_t length_bytes, uint32_t copies)
{
    return copies == 1 || sl_budget_kv_bytes(e) / copies <= length_bytes;
}

static void charge_sample_bytes(struct sl_engine *e, uint32_t bytes)
{
    struct sl_aggregates *a = e->aggregates;
    uint64_t earliest_ns = e->now_ns - MAX_CREDIT_NS;
    if (a->next_round_ns < earliest_ns)
        a->next_round_ns = earliest_ns;
    a->next_round_ns += SL_PIGGYBACK_INTERVAL_NS * bytes / ROUND_BYTES;
}

static uint32_t piggyback_samples(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                                  uint32_t limit_bytes, uint32_t copies)
{
    struct sl_aggregates *a = e->aggregates;
    if (e->now_ns < a->next_round_ns)
        return length_bytes;
    clear_expired_requests(e);
    if (!has_requests(e))
        return length_bytes;
    do {
        a->current = (a->current + 1) % SL_AGGREGATES_MAX;
    } while (!is_requested(e, a->current));

    struct sl_samples *samples = get_samples(e, a->current);
    sl_samples_expire(samples, now_ms(e));
    add_local_sample(e, samples);
    count_members(e, samples);
    exclude_cert_expired_members(e, samples);
    correct_sketch(samples);
    publish_samples(&a->published[a->current], samples);

    uint32_t capacity = SL_MAX(ROUND_BYTES / copies, SL_SAMPLES_RECORD_BYTES_MIN);
    uint32_t overhead = is_samples_only_frame(e, length_bytes, copies) ? length_bytes : 0;
    if (copies == 1)
        capacity -= overhead;
    if (length_bytes + capacity > limit_bytes ||
        !sl_budget_allows_samples(e, (uint64_t)capacity * copies))
        return length_bytes;
    uint32_t written =
        samples_write_record(e, &e->aggregates->interests[a->current], samples,
                             a->records[a->current]++, frame + length_bytes, capacity);
    charge_sample_bytes(e, (written + overhead) * copies);
    return length_bytes + written;
}

/* ---- receiving ---- */

static void receive_samples(struct sl_engine *e, const struct sl_input *input)
{
    const uint8_t *at = input->records, *end = at + input->records_bytes;
    struct sl_summary summary;
    if (sl_summary_read(at, end, &summary))
        at += SL_SUMMARY_BYTES;
    uint32_t length = sl_samples_bytes(at, end);
    if (length == 0 || e->aggregates == NULL)
        return;
    struct sl_samples_cursor cursor;
    if (!sl_samples_cursor_init(&cursor, at, length))
        return;
    if (cursor.head.key_bytes != 0)
        add_requested_key(e, cursor.head.key, cursor.head.key_bytes,
                          cursor.head.left_s * SL_SECOND_NS);
    const uint32_t sender_slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (sl_engine_slot_is_cert_expired(e, sender_slot))
        return;
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX && sender_slot != SL_SLOT_NONE; i++) {
        if (is_requested(e, i) && e->aggregates->interests[i].key_hash == cursor.head.key_hash)
            merge_sample_record(e, get_samples(e, i), &cursor, sender_slot);
    }
}

static void on_member_changed(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    if (e->aggregates == NULL || sl_word_is_live(word) || !sl_word_is_live(previous))
        return;
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX; i++)
        sl_samples_remove(&e->aggregates->samples[i], slot);
}

/* ---- readers ---- */

static uint32_t find_zone(const struct sl_engine *e, const struct sl_samples *samples,
                          const char *name)
{
    uint64_t id = sl_engine_zone_id(e, name, strlen(name));
    for (uint32_t i = 0; i < samples->zone_count; i++) {
        if (samples->zone_ids[i] == id)
            return i;
    }
    return samples->zone_count;
}

bool sl_aggregate_read(const struct sl_engine *e, const char *key, size_t key_bytes,
                       const char *zone, struct sl_aggregate *out)
{
    for (uint32_t i = 0; e->aggregates != NULL && i < SL_AGGREGATES_MAX; i++) {
        struct sl_samples samples;
        read_published_samples(&e->aggregates->published[i], &samples);
        if (key_bytes != 0 && samples.key_bytes == key_bytes &&
            memcmp(samples.key, key, key_bytes) == 0)
            return sl_estimate_aggregate(
                &samples, zone == NULL ? SL_ZONE_ALL : find_zone(e, &samples, zone), out);
    }
    return false;
}

/* ---- the module ---- */

static bool create_module(struct sl_engine *e, struct sl_arena *arena,
                          const struct sl_items_shared *shared)
{
    (void)shared;
    if (e->config.kv_max_keys == 0)
        return true;
    e->aggregates = sl_arena_alloc(arena, 1, sizeof(*e->aggregates));
    return e->aggregates != NULL;
}

const struct sl_module sl_aggregate_module = {
    .create = create_module,
    .after_frame = receive_samples,
    .has_piggyback = has_requests,
    .piggyback = piggyback_samples,
    .member_changed = on_member_changed,
    .key_changed = on_key_changed,
};
