/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/aggregate/aggregates.h"

#include "lib/api/soft_state.h"
#include "lib/gossip/items/rounds.h"
#include "lib/gossip/kv/interest.h"
#include "lib/gossip/node/core.h"
#include "lib/modules/aggregate/estimate.h"
#include "lib/modules/aggregate/published.h"
#include "lib/modules/aggregate/record.h"
#include "lib/wire/state_record.h"

/* Bytes of all copies of the samples that a node usually sends in a turn. Five turns a second make
 * 1,900 bytes; a longer turn delays the next. */
#define TURN_BYTES    380
/* Rounds do not come just when a turn is due, so a late turn lets the next one come earlier. */
#define TURN_EARLY_NS SL_RIDER_INTERVAL_NS

struct sl_aggregates {
    uint64_t next_turn_ns;
    uint32_t turn;                                /* the key that was last sent */
    uint32_t records[SL_AGGREGATES_MAX];          /* number of records written for each key */
    struct sl_samples samples[SL_AGGREGATES_MAX]; /* by the index of the interest */
    struct sl_published_samples published[SL_AGGREGATES_MAX];
};

void sl_aggregates_create(struct sl_engine *e, struct sl_arena *arena)
{
    if (e->config.max_keys != 0)
        e->aggregates = sl_arena_take(arena, 1, sizeof(*e->aggregates));
}

static bool is_asked(const struct sl_engine *e, uint32_t index)
{
    return e->interests->all[index].until_ns > e->now_ns;
}

bool sl_aggregates_are_asked(const struct sl_engine *e)
{
    bool any = false;
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX; i++)
        any |= is_asked(e, i);
    return any;
}

/* The samples of an interest, which has not ended. */
static struct sl_samples *samples_of(struct sl_engine *e, uint32_t index)
{
    const struct sl_interest *interest = &e->interests->all[index];
    struct sl_samples *s = &e->aggregates->samples[index];
    if (s->key_bytes != interest->key_bytes || memcmp(s->key, interest->key, s->key_bytes) != 0) {
        memset(s, 0, sizeof(*s));
        s->key_bytes = interest->key_bytes;
        memcpy(s->key, interest->key, s->key_bytes);
    }
    return s;
}

static uint32_t now_ms(const struct sl_engine *e)
{
    return (uint32_t)(e->now_ns / 1000000);
}

/* ---- sending ---- */

static void add_own(struct sl_engine *e, struct sl_samples *s)
{
    struct sl_soft_item item;
    bool has_value =
        sl_soft_get(sl_engine_soft(e), e->self_id, s->key, s->key_bytes, e->now_ns, &item) &&
        item.type == SL_VALUE_NUMBER;
    const struct sl_sample own = {
        .value = has_value ? item.number : 0,
        .born_ms = now_ms(e),
        .slot = e->self_slot & 0xffffff,
        .zone = sl_zones_of(&e->zones, e->self_slot) & 0x7f,
        .has_value = has_value,
        .by_slot = e->self_slot & 0xffffff,
    };
    sl_samples_put(s, &own);
    sl_samples_put_extreme(s, &own);
}

static void correct_outline(struct sl_samples *s)
{
    struct sl_aggregate own;
    if (sl_estimate_own(s, SL_ZONE_ALL, &own))
        sl_outline_correct(&s->outline, &own);
}

static void count_members(const struct sl_engine *e, struct sl_samples *s)
{
    uint32_t others = 0;
    s->zone_count = e->zones.count;
    for (uint32_t i = 1; i < e->zones.count; i++) {
        s->zone_ids[i] = e->zones.all[i].id;
        s->zone_members[i] = e->zones.all[i].live_count;
        others += s->zone_members[i];
    }
    s->zone_members[SL_ZONE_NONE] = e->peers.count + 1 - others;
}

/* Removes the published samples of keys that nobody asks for any more. */
static void end_old(struct sl_engine *e)
{
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX; i++) {
        struct sl_samples *s = &e->aggregates->samples[i];
        if (s->key_bytes == 0 || is_asked(e, i))
            continue;
        memset(s, 0, sizeof(*s));
        sl_published_write(&e->aggregates->published[i], s);
    }
}

/* A frame that is sent for the samples alone is charged to them. */
static bool leaves_alone(struct sl_engine *e, uint32_t length_bytes, uint32_t copies)
{
    return copies == 1 || sl_budget_soft(e) / copies <= length_bytes;
}

static void charge(struct sl_engine *e, uint32_t bytes)
{
    struct sl_aggregates *a = e->aggregates;
    uint64_t earliest_ns = e->now_ns - TURN_EARLY_NS;
    if (a->next_turn_ns < earliest_ns)
        a->next_turn_ns = earliest_ns;
    a->next_turn_ns += SL_RIDER_INTERVAL_NS * bytes / TURN_BYTES;
}

uint32_t sl_aggregates_write(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                             uint32_t limit_bytes, uint32_t copies)
{
    struct sl_aggregates *a = e->aggregates;
    if (e->now_ns < a->next_turn_ns)
        return length_bytes;
    end_old(e);
    if (!sl_aggregates_are_asked(e))
        return length_bytes;
    do {
        a->turn = (a->turn + 1) % SL_AGGREGATES_MAX;
    } while (!is_asked(e, a->turn));

    struct sl_samples *s = samples_of(e, a->turn);
    sl_samples_expire(s, now_ms(e));
    add_own(e, s);
    count_members(e, s);
    correct_outline(s);
    sl_published_write(&a->published[a->turn], s);

    uint32_t room = TURN_BYTES / copies > SL_SAMPLES_RECORD_BYTES_MIN ? TURN_BYTES / copies
                                                                      : SL_SAMPLES_RECORD_BYTES_MIN;
    uint32_t alone = leaves_alone(e, length_bytes, copies) ? length_bytes : 0;
    if (copies == 1)
        room -= alone;
    if (length_bytes + room > limit_bytes || !sl_budget_samples(e, (uint64_t)room * copies))
        return length_bytes;
    uint32_t written = sl_samples_write_record(e, &e->interests->all[a->turn], s,
                                               a->records[a->turn]++, frame + length_bytes, room);
    charge(e, (written + alone) * copies);
    return length_bytes + written;
}

/* ---- receiving ---- */

void sl_aggregates_heard(struct sl_engine *e, const struct sl_input *input)
{
    const uint8_t *at = input->records, *end = at + input->records_bytes;
    struct sl_summary summary;
    if (sl_summary_read(at, end, &summary))
        at += SL_SUMMARY_BYTES;
    uint32_t length = sl_samples_bytes(at, end);
    if (length == 0 || e->aggregates == NULL)
        return;
    struct sl_samples_cursor cursor;
    if (!sl_samples_begin(&cursor, at, length))
        return;
    if (cursor.head.key_bytes != 0)
        sl_interest_add(e, cursor.head.key, cursor.head.key_bytes,
                        cursor.head.left_s * 1000000000ull);
    const uint32_t by_slot = sl_view_find(e->view, input->header.sender_id, NULL);
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX && by_slot != SL_SLOT_NONE; i++) {
        if (is_asked(e, i) && e->interests->all[i].key_hash == cursor.head.key_hash)
            sl_samples_take_record(e, samples_of(e, i), &cursor, by_slot);
    }
}

void sl_aggregates_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    if (e->aggregates == NULL || sl_word_is_live(word) || !sl_word_is_live(previous))
        return;
    for (uint32_t i = 0; i < SL_AGGREGATES_MAX; i++)
        sl_samples_remove(&e->aggregates->samples[i], slot);
}

/* ---- readers ---- */

static uint32_t find_zone(const struct sl_engine *e, const struct sl_samples *s, const char *name)
{
    uint64_t id = sl_engine_zone_id(e, name, strlen(name));
    for (uint32_t i = 0; i < s->zone_count; i++) {
        if (s->zone_ids[i] == id)
            return i;
    }
    return s->zone_count;
}

bool sl_aggregate_read(const struct sl_engine *e, const char *key, size_t key_bytes,
                       const char *zone, struct sl_aggregate *out)
{
    for (uint32_t i = 0; e->aggregates != NULL && i < SL_AGGREGATES_MAX; i++) {
        struct sl_samples s;
        sl_published_read(&e->aggregates->published[i], &s);
        if (key_bytes != 0 && s.key_bytes == key_bytes && memcmp(s.key, key, key_bytes) == 0)
            return sl_estimate(&s, zone == NULL ? SL_ZONE_ALL : find_zone(e, &s, zone), out);
    }
    return false;
}
