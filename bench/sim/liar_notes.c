/* SPDX-License-Identifier: BSD-3-Clause */
/* A liar's records that concern one frame alone: reports, comparisons, notes and samples. */
#include "bench/sim/liar_frame.h"
#include "lib/modules/aggregate/sample_record.h"
#include "lib/wire/buckets.h"
#include "lib/wire/digest.h"
#include "lib/wire/notes_record.h"

static uint8_t draw_store(struct sim_lie *l)
{
    return (uint8_t)sim_lie_number(l, 1 + sim_lie_below(l, SL_STORE_KINDS - 1), SL_STORE_KINDS);
}

static uint32_t write_zone_report(struct sim_lie *l)
{
    const struct sim_scenario *s = l->world->scenario;
    const char *zone = s->zones[sim_lie_below(l, s->zone_count)].name;
    const uint64_t id = sl_member_id(&l->world->directory.cluster, zone, strlen(zone));
    if (sim_lie_room(l) < SL_RECORD_ZONE_REPORT_BYTES)
        return 0;
    return sl_record_write_zone_report(sim_lie_end(l), id);
}

static uint32_t write_digest(struct sim_lie *l)
{
    struct sl_digest d = {.type = (uint8_t)(SL_RECORD_DIGESTS + sim_lie_below(l, 4))};
    const bool has_parts = d.type == SL_RECORD_DIGESTS || d.type == SL_RECORD_DIFFERS;
    d.bits = (uint8_t)(has_parts ? 3 + sim_lie_below(l, SL_DIGEST_BITS_MAX - 2) : 0);
    d.count = has_parts ? 1u << d.bits : sim_lie_below(l, 40);
    d.live_count = (uint16_t)(d.type == SL_RECORD_ITEMS ? sim_lie_below(l, d.count + 1) : 0);
    uint8_t *out = sim_lie_end(l);
    const uint32_t length = sl_digest_write(out, sim_lie_room(l), &d);
    if (length == 0)
        return 0;
    const uint32_t depth = sim_lie_below(l, 4);
    out[4] = (uint8_t)sim_lie_number(l, depth, SL_DIGEST_DEPTH_MAX - d.bits);
    sl_be32_store(out + 8, (uint32_t)sim_lie_number(l, sim_lie_below(l, 1u << depth), UINT32_MAX));
    sim_lie_fill(l, out + SL_DIGEST_HEAD_BYTES, length - SL_DIGEST_HEAD_BYTES);
    return length;
}

static uint32_t write_buckets(struct sim_lie *l)
{
    struct sl_buckets_writer writer = {.out = sim_lie_end(l)};
    const uint32_t depth = sim_lie_below(l, 4);
    for (uint32_t number = 0; number < 1u << depth; number += 1 + sim_lie_below(l, 2)) {
        const struct sl_bucket b = {.depth = depth,
                                    .number = number,
                                    .form = (uint8_t)sim_lie_below(l, SL_BUCKET_FORMS),
                                    .count = (uint8_t)(1 + sim_lie_below(l, 6))};
        uint8_t *contents = sl_buckets_add(&writer, sim_lie_room(l), &b);
        if (contents == NULL)
            break;
        sim_lie_fill(l, contents, (size_t)(writer.out + writer.length_bytes - contents));
    }
    if (writer.length_bytes != 0)
        writer.out[4] = (uint8_t)sim_lie_number(l, depth, SL_BUCKETS_DEPTH_MAX);
    return writer.length_bytes;
}

static uint32_t write_summary_of(struct sim_lie *l, uint8_t kind)
{
    struct sl_summary s = {.kind = kind, .unsettled = (uint32_t)sim_lie_number(l, 0, 0xffffff)};
    sim_lie_fill(l, &s.hash, sizeof(s.hash));
    return sim_lie_room(l) < SL_SUMMARY_BYTES ? 0 : sl_summary_write(sim_lie_end(l), &s);
}

static uint32_t write_summary(struct sim_lie *l)
{
    return write_summary_of(l, draw_store(l));
}

static uint32_t write_notes(struct sim_lie *l)
{
    const struct sim_items *items = &l->world->items;
    struct sl_notes notes = {
        .type = sim_lie_chance(l, 50) ? SL_RECORD_HAVE : SL_RECORD_WANT_ITEMS,
        .kind = draw_store(l),
        .count = (uint8_t)(1 + sim_lie_below(l, SL_NOTES_MAX)),
    };
    sim_lie_fill(l, notes.all, sizeof(notes.all));
    for (uint32_t i = 0; i < notes.count && items->count > 0 && !sim_lie_is_wild(l); i++) {
        const struct sim_item *item = &items->all[sim_lie_below(l, items->count)];
        notes.all[i] = sl_note_of(item->id, items->versions[item->latest].word);
        notes.all[i].time = (uint16_t)(notes.all[i].time + sim_lie_below(l, 50));
    }
    return sl_notes_write(sim_lie_end(l), sim_lie_room(l), &notes);
}

/* Room for the key's name and the longest outline. */
#define SAMPLES_LEAST_BYTES 100

/* Samples count only behind a summary. */
static uint32_t write_samples(struct sim_lie *l)
{
    static const char key[] = "load";
    l->length_bytes += write_summary_of(l, SL_STORE_SOFT);
    uint8_t *out = sim_lie_end(l);
    uint32_t length = SL_SAMPLES_HEAD_BYTES + sizeof(key) - 1;
    if (sim_lie_room(l) < SAMPLES_LEAST_BYTES)
        return 0;
    struct sl_wire_outline outline;
    for (uint32_t i = 0; i < SL_WIRE_OUTLINE_PARTS; i++)
        outline.parts[i] = (int64_t)sim_lie_number(l, 100 * i, INT64_MAX);
    const struct sl_samples_head head = {
        .key_hash =
            (uint32_t)(sl_hash(&l->world->directory.cluster.key, key, sizeof(key) - 1) >> 32),
        .extreme_count = (uint8_t)sim_lie_number(l, 1, UINT8_MAX),
        .left_s = (uint8_t)sim_lie_number(l, 30, UINT8_MAX),
        .key_bytes = sizeof(key) - 1,
        .outline_bytes =
            (uint8_t)sl_outline_write(out + length, sim_lie_room(l) - length, &outline),
        .key = key,
    };
    memcpy(out + SL_SAMPLES_HEAD_BYTES, key, head.key_bytes);
    length += head.outline_bytes;
    for (uint32_t left = sim_lie_below(l, 20); left > 0; left--) {
        const struct sl_wire_sample sample = {
            .member = (uint32_t)(sim_lie_id(l, sim_lie_member(l)) >> 32),
            .age_ms = sim_lie_below(l, SL_SAMPLE_AGE_MS_MAX),
            .value = (int64_t)sim_lie_number(l, 100, INT64_MAX),
            .has_value = sim_lie_chance(l, 90),
        };
        length += sl_sample_write(out + length, sim_lie_room(l) - length, &sample);
    }
    sl_samples_write_head(out, length, &head);
    return length;
}

/* Padding up to a whole frame, or any skippable type with any bytes. */
static uint32_t write_filler(struct sim_lie *l)
{
    if (sim_lie_room(l) <= SL_RECORD_HEAD_BYTES)
        return 0;
    const uint32_t length =
        SL_RECORD_HEAD_BYTES + sim_lie_below(l, sim_lie_room(l) - SL_RECORD_HEAD_BYTES);
    sim_lie_fill(l, sim_lie_end(l), length);
    sl_be32_store(sim_lie_end(l), (SL_RECORD_PAD + sim_lie_below(l, 16)) << 24 | length);
    return length;
}

void sim_lie_of_notes(struct sim_lie *l)
{
    static uint32_t (*const kinds[])(struct sim_lie * l) = {
        write_zone_report, write_digest,  write_buckets, write_summary,
        write_notes,       write_samples, write_filler,
    };
    const uint32_t i = sim_lie_among(l, l->plot->record_kinds, sizeof(kinds) / sizeof(kinds[0]));
    const uint32_t length = kinds[i](l);
    l->length_bytes += length;
}
