/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/aggregate/record.h"

#include <math.h>

#include "lib/gossip/node/core.h"

/* This time is added to a sample's age at each hop. Without it, an extreme that all nodes pass on
 * at once would hardly age, and outlive its member's value by far. */
#define HOP_MS 64

#define SAMPLES_SENT_MAX 64
#define NUMBER_MAX       0x1p62 /* greater numbers are clamped in outlines */

/* A node that receives samples of a key learns that members ask for it, for LESS_S seconds less
 * than the sender. Otherwise nodes would keep a question alive among themselves. */
#define LESS_S 2

_Static_assert(SL_OUTLINE_PARTS == SL_WIRE_OUTLINE_PARTS, "all parts are sent");

/* Numbers in an outline are whole: a share in 32,767ths, a mean in 256ths. */
static const double units[SL_OUTLINE_PARTS] = {1.0 / INT16_MAX, 1.0 / 256, 1, 1, 1, 1, 1};

static uint32_t now_ms(const struct sl_engine *e)
{
    return (uint32_t)(e->now_ns / 1000000);
}

/* ---- writing ---- */

struct writer {
    uint8_t *record;
    uint32_t length_bytes, room_bytes;
    uint32_t count;
};

/* Writes samples as far as there is room. */
static void write_samples(const struct sl_engine *e, struct writer *w,
                          const struct sl_sample *samples, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        const struct sl_wire_sample sample = {
            .member = (uint32_t)(sl_view_slot_id(e->view, samples[i].slot) >> 32),
            .age_ms = now_ms(e) - samples[i].born_ms + HOP_MS,
            .value = samples[i].value,
            .has_value = samples[i].has_value,
        };
        uint32_t bytes =
            sl_sample_write(w->record + w->length_bytes, w->room_bytes - w->length_bytes, &sample);
        if (bytes == 0)
            return;
        w->length_bytes += bytes;
        w->count++;
    }
}

static void write_extremes(const struct sl_engine *e, struct writer *w, const struct sl_samples *s,
                           uint64_t most)
{
    for (uint64_t i = 0; i < most; i++) {
        write_samples(e, w, &s->greatest.all[i], i < s->greatest.count);
        write_samples(e, w, &s->least.all[i], i < s->least.count);
    }
}

static void write_key(const struct sl_engine *e, struct writer *w,
                      const struct sl_interest *interest, struct sl_samples_head *head)
{
    uint64_t left_s = (interest->until_ns - e->now_ns) / 1000000000;
    if (left_s <= LESS_S)
        return;
    head->left_s = (uint8_t)(left_s - LESS_S);
    head->key_bytes = interest->key_bytes;
    memcpy(w->record + w->length_bytes, interest->key, interest->key_bytes);
    w->length_bytes += interest->key_bytes;
}

static void write_outline(struct writer *w, const struct sl_outline *outline,
                          struct sl_samples_head *head)
{
    struct sl_wire_outline whole;
    if (outline->weight == 0)
        return;
    for (int i = 0; i < SL_OUTLINE_PARTS; i++)
        whole.parts[i] = llround(fmin(fmax(outline->parts[i] / units[i], -NUMBER_MAX), NUMBER_MAX));
    uint32_t bytes =
        sl_outline_write(w->record + w->length_bytes, w->room_bytes - w->length_bytes, &whole);
    head->outline_bytes = (uint8_t)bytes;
    w->length_bytes += bytes;
}

uint32_t sl_samples_write_record(const struct sl_engine *e, const struct sl_interest *interest,
                                 const struct sl_samples *s, uint32_t number, uint8_t *out,
                                 uint32_t room_bytes)
{
    struct sl_sample youngest[SAMPLES_SENT_MAX];
    struct writer w = {out, SL_SAMPLES_HEAD_BYTES, room_bytes, 0};
    struct sl_samples_head head = {.key_hash = interest->key_hash};
    bool are_many = e->peers.count >= SL_SAMPLES_MAX; /* else readers have all members' samples */
    bool has_more_extremes = number % 4 == 2;
    if (number % 4 == 0)
        write_key(e, &w, interest, &head);
    else if (!has_more_extremes)
        write_outline(&w, &s->outline, &head);
    if (are_many)
        write_extremes(e, &w, s, has_more_extremes ? SL_EXTREMES_MAX : 1);
    head.extreme_count = (uint8_t)w.count;
    write_samples(e, &w, youngest, sl_samples_youngest(s, youngest, SAMPLES_SENT_MAX));
    sl_samples_write_head(out, w.length_bytes, &head);
    return w.length_bytes;
}

/* ---- taking ---- */

/* The live member whose id has this upper half; SL_SLOT_NONE if there is none. */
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

static void take_outline(struct sl_samples *s, const struct sl_samples_cursor *cursor)
{
    struct sl_wire_outline whole;
    struct sl_outline heard;
    if (!sl_samples_read_outline(cursor, &whole))
        return;
    for (int i = 0; i < SL_OUTLINE_PARTS; i++)
        heard.parts[i] = (double)whole.parts[i] * units[i];
    sl_outline_add(&s->outline, &heard);
}

void sl_samples_take_record(struct sl_engine *e, struct sl_samples *s,
                            struct sl_samples_cursor *cursor, uint32_t by_slot)
{
    struct sl_wire_sample sample;
    take_outline(s, cursor);
    for (uint32_t i = 0; i < 2 * SAMPLES_SENT_MAX && sl_samples_next(cursor, &sample); i++) {
        uint32_t slot = find_member(e, sample.member);
        if (slot == SL_SLOT_NONE || slot == e->self_slot)
            continue;
        const struct sl_sample one = {
            .value = sample.value,
            .born_ms = now_ms(e) - sample.age_ms,
            .slot = slot & 0xffffff,
            .zone = sl_zones_of(&e->zones, slot) & 0x7f,
            .has_value = sample.has_value,
            .by_slot = by_slot & 0xffffff,
        };
        if (i >= cursor->head.extreme_count)
            sl_samples_put(s, &one);
        sl_samples_put_extreme(s, &one);
    }
}
