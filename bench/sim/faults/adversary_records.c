/* SPDX-License-Identifier: BSD-3-Clause */
/* Generates the adversary's forged records. */
#include <stdio.h>

#include "bench/sim/faults/adversary_frame.h"
#include "bench/sim/network/node_host.h"
#include "lib/api/macros.h"
#include "lib/gossip/member/signing.h"
#include "lib/modules/aggregate/sample_record.h"
#include "lib/modules/authority/policy.h"
#include "lib/wire/buckets.h"
#include "lib/wire/digest.h"
#include "lib/wire/have_record.h"
#include "lib/wire/record.h"
#include "lib/wire/state_record.h"

/* ---- field values ---- */

static uint64_t random_u64(struct sim_forgery *l)
{
    return sl_prng_next(&l->world->forgeries.prng);
}

uint32_t sim_forgery_rand_below(struct sim_forgery *l, uint32_t bound)
{
    return sl_prng_below(&l->world->forgeries.prng, bound);
}

bool sim_forgery_chance(struct sim_forgery *l, uint32_t percent)
{
    return sim_forgery_rand_below(l, 100) < percent;
}

bool sim_forgery_should_fuzz(struct sim_forgery *l)
{
    return sim_forgery_chance(l, l->attack->fuzz_percent);
}

uint32_t sim_forgery_pick_bit(struct sim_forgery *l, uint32_t mask, uint32_t count)
{
    uint32_t drawn;
    do
        drawn = sim_forgery_rand_below(l, count);
    while ((mask & ((1u << count) - 1)) != 0 && (mask >> drawn & 1) == 0);
    return drawn;
}

uint64_t sim_forgery_fuzz(struct sim_forgery *l, uint64_t usual, uint64_t max)
{
    if (!sim_forgery_should_fuzz(l))
        return usual;
    const uint64_t little = sim_forgery_rand_below(l, 3), random = random_u64(l);
    const uint64_t choices[] = {
        usual + 1 + little,
        usual - 1 - little,
        little,
        max - little,
        max + 1,
        random >> (random & 63u),
        random,
        max / 2 + little,
    };
    return choices[sim_forgery_rand_below(l, SL_COUNT_OF(choices))];
}

static void fill_fuzz_bytes(struct sim_forgery *l, void *out, size_t bytes)
{
    const bool is_even = sim_forgery_chance(l, 30);
    uint64_t random = sim_forgery_chance(l, 50) ? 0 : UINT64_MAX;
    for (size_t i = 0; i < bytes; i++) {
        if (i % 8 == 0 && !is_even)
            random = random_u64(l);
        ((uint8_t *)out)[i] = (uint8_t)(random >> i % 8 * 8);
    }
}

uint32_t sim_forgery_pick_member(struct sim_forgery *l)
{
    const uint32_t random = sim_forgery_rand_below(l, l->world->scenario->node_count);
    const uint32_t choices[] = {l->attack->node, l->attack->victim, l->attack->victim, l->to,
                                random};
    return choices[sim_forgery_rand_below(l, SL_COUNT_OF(choices))];
}

uint64_t sim_forgery_draw_member_id(struct sim_forgery *l, uint32_t node)
{
    const uint64_t id = l->world->directory.entries[node].id;
    return sim_forgery_chance(l, 10) ? sim_forgery_fuzz(l, id, UINT64_MAX) : id;
}

uint64_t sim_forgery_wall_s(const struct sim_forgery *l)
{
    return SIM_WALL_S + sim_world_elapsed_ns(l->world) / SL_SECOND_NS;
}

/*
 * Return `usual` or a fuzzed generation. Fuzzing favors the boundary cases: the highest generation
 * that receivers accept, and 60 s and 120 s below it.
 */
static uint64_t draw_generation(struct sim_forgery *l, uint64_t usual)
{
    const uint64_t bound = sl_word_generation(sl_word_max_acceptable(sim_forgery_wall_s(l)));
    if (sim_forgery_should_fuzz(l))
        return bound + 2 - 60ull * sim_forgery_rand_below(l, 3) - sim_forgery_rand_below(l, 5);
    return sim_forgery_fuzz(l, usual, SL_GENERATION_MAX);
}

uint64_t sim_forgery_draw_state_word(struct sim_forgery *l, uint32_t member, enum sl_status status)
{
    const struct sim_node *node = &l->world->nodes[member];
    const uint64_t id = l->world->directory.entries[member].id;
    uint64_t word = sl_view_word(sl_engine_view(l->world->nodes[l->to].engine), id);
    if (word == 0 || sim_forgery_chance(l, 50))
        word = node->issued != 0 ? node->issued : sl_word(sim_forgery_wall_s(l), 0, SL_ALIVE);
    const uint64_t usual = sl_word_refutations(word) + sim_forgery_chance(l, 40);
    const uint64_t refutations = sim_forgery_fuzz(l, usual, SL_REFUTATION_MAX) & SL_REFUTATION_MAX;
    return sl_word(draw_generation(l, sl_word_generation(word)), (uint32_t)refutations, status);
}

/* ---- claims and accusations ---- */

/*
 * Return the node whose key signs a record forged in the name of `author`. The adversary has
 * uncertified keys for nodes that never ran. For all other authors, it uses its own key.
 */
static uint32_t signer_for(const struct sim_forgery *l, uint32_t author)
{
    return l->world->nodes[author].start_count == 0 ? author : l->attack->node;
}

static bool should_sign(struct sim_forgery *l)
{
    return l->world->signer.credentials != NULL && sim_forgery_chance(l, 80);
}

/* Randomly substitute a wrong address, a different zone or unknown extension fields. */
static void fuzz_identity(struct sim_forgery *l, struct sl_identity *identity, char *text)
{
    const struct sim_scenario *s = l->world->scenario;
    if (sim_forgery_should_fuzz(l))
        identity->v4 = sim_make_endpoint(sim_forgery_pick_member(l), sim_forgery_chance(l, 30));
    /* Keep the IPv4 address: without it, no node could probe the member or declare it dead. */
    if (sim_forgery_should_fuzz(l) && sim_forgery_chance(l, 30))
        identity->v6 = (struct sl_endpoint){.ip = {0x20, 0x01, 0x0d, 0xb8}, .port = SL_UDP_PORT};
    if (sim_forgery_should_fuzz(l) && sim_forgery_chance(l, 50)) {
        text[0] = (char)('a' + sim_forgery_rand_below(l, 26));
        text[1] = (char)('a' + sim_forgery_rand_below(l, 26));
        text[2] = '\0';
        identity->zone = sim_forgery_chance(l, 50)
                             ? text
                             : s->zones[sim_forgery_rand_below(l, s->zone_count)].name;
        identity->zone_bytes = (uint8_t)strlen(identity->zone);
    }
    if (sim_forgery_should_fuzz(l)) {
        identity->fields = text + 3;
        identity->fields_bytes = (uint8_t)(2 + sim_forgery_rand_below(l, SL_FIELDS_BYTES_MAX - 1));
        fill_fuzz_bytes(l, text + 3, identity->fields_bytes);
        text[4] = (char)(identity->fields_bytes - 2);
    }
}

/* Set the second-plane address to that of another member, or to an unused one. */
static void fuzz_second_address(struct sim_forgery *l, struct sl_identity *identity, char *fields)
{
    const uint32_t whose = sim_forgery_pick_member(l);
    const struct sl_endpoint second =
        sim_forgery_chance(l, 80) ? sim_make_second_endpoint(whose, sim_forgery_chance(l, 30))
                                  : sim_make_endpoint(whose, 0);
    identity->fields = fields;
    identity->fields_bytes = sl_fields_write_second_endpoint(fields, &second);
}

static uint32_t write_signed_claim(struct sim_forgery *l, uint32_t member, uint64_t word,
                                   struct sl_identity *identity)
{
    const struct sim_world *w = l->world;
    const uint32_t signer = signer_for(l, member);
    struct sl_credentials shown =
        w->signer.credentials[sim_forgery_chance(l, 70) ? signer : member];
    uint8_t tail[SL_TAIL_BYTES_MAX] = {0};
    if (w->nodes[member].start_count == 0 || sim_forgery_should_fuzz(l))
        shown.certificate = w->signer.credentials[l->attack->node].certificate;
    identity->signed_last = (struct sl_signed){word, tail, sl_signing_write_tail(tail, &shown)};
    const uint32_t length = sl_record_write_signed(sim_forgery_tail(l), sim_forgery_tailroom(l),
                                                   w->directory.entries[member].id, identity);
    if (length != 0)
        sim_signer_sign(w, signer, sim_forgery_tail(l), length);
    return length;
}

static uint32_t write_claim(struct sim_forgery *l, enum sl_status status)
{
    const uint32_t member = sim_forgery_pick_member(l);
    const struct sim_entry *entry = &l->world->directory.entries[member];
    const uint64_t word = sim_forgery_draw_state_word(l, member, status);
    struct sl_identity identity = sl_cold_identity(entry->cold);
    char text[3 + SL_FIELDS_BYTES_MAX];
    fuzz_identity(l, &identity, text);
    if (sim_forgery_has_planes(l, l->attack->node) && sim_forgery_chance(l, 30))
        fuzz_second_address(l, &identity, text + 3);
    if (should_sign(l))
        return write_signed_claim(l, member, word, &identity);
    if (status == SL_LEFT)
        return sl_record_write_left(sim_forgery_tail(l), sim_forgery_tailroom(l), entry->id, word);
    return sl_record_write_alive(sim_forgery_tail(l), sim_forgery_tailroom(l), entry->id, word,
                                 &identity);
}

/* Write a SUSPECT or DEAD record. For status LEFT, write a removal, which is never signed. */
static uint32_t write_accusation(struct sim_forgery *l, enum sl_status status)
{
    const uint32_t member = sim_forgery_pick_member(l);
    const uint32_t accuser = sim_forgery_chance(l, 60) ? l->sender : sim_forgery_pick_member(l);
    const uint64_t id = l->world->directory.entries[member].id,
                   accuser_id = sim_forgery_draw_member_id(l, accuser);
    const bool is_signed = status != SL_LEFT && should_sign(l);
    if (accuser_id == 0 || accuser_id == id)
        return 0;
    return sim_signer_accuse(l->world, is_signed ? signer_for(l, accuser) : SIM_NODE_NONE, id,
                             sim_forgery_draw_state_word(l, member, status), accuser_id,
                             sim_forgery_tail(l), sim_forgery_tailroom(l));
}

void sim_forgery_add_member_record(struct sim_forgery *l)
{
    static const struct {
        uint32_t (*write)(struct sim_forgery *l, enum sl_status status);
        enum sl_status status;
    } kinds[] = {
        {write_claim, SL_ALIVE},     {write_claim, SL_LEFT},      {write_accusation, SL_SUSPECT},
        {write_accusation, SL_DEAD}, {write_accusation, SL_LEFT},
    };
    const uint32_t i = sim_forgery_pick_bit(l, l->attack->record_kinds, SL_COUNT_OF(kinds));
    l->length_bytes += kinds[i].write(l, kinds[i].status);
}

/* ---- skippable records: zone reports, digests, HAVEs and samples ---- */

static uint8_t draw_store(struct sim_forgery *l)
{
    return (uint8_t)sim_forgery_fuzz(l, 1 + sim_forgery_rand_below(l, SL_STORE_KINDS - 1),
                                     SL_STORE_KINDS);
}

static uint32_t write_zone_report(struct sim_forgery *l)
{
    const struct sim_scenario *s = l->world->scenario;
    const char *zone = s->zones[sim_forgery_rand_below(l, s->zone_count)].name;
    const uint64_t id =
        sl_derive_id(&l->world->directory.cluster, SL_HASH_ZONE_ID, zone, strlen(zone));
    if (sim_forgery_tailroom(l) < SL_RECORD_ZONE_REPORT_BYTES)
        return 0;
    return sl_record_write_zone_report(sim_forgery_tail(l), id);
}

static uint32_t write_digest(struct sim_forgery *l)
{
    struct sl_digest d = {.type = (uint8_t)(SL_RECORD_DIGESTS + sim_forgery_rand_below(l, 4))};
    const bool has_parts = d.type == SL_RECORD_DIGESTS || d.type == SL_RECORD_DIFFERS;
    d.bits = (uint8_t)(has_parts ? 3 + sim_forgery_rand_below(l, SL_DIGEST_BITS_MAX - 2) : 0);
    d.count = has_parts ? 1u << d.bits : sim_forgery_rand_below(l, 40);
    d.live_count =
        (uint16_t)(d.type == SL_RECORD_ITEMS ? sim_forgery_rand_below(l, d.count + 1) : 0);
    uint8_t *out = sim_forgery_tail(l);
    const uint32_t length = sl_digest_write(out, sim_forgery_tailroom(l), &d);
    if (length == 0)
        return 0;
    const uint32_t depth = sim_forgery_rand_below(l, 4);
    out[4] = (uint8_t)sim_forgery_fuzz(l, depth, SL_DIGEST_DEPTH_MAX - d.bits);
    sl_be32_store(
        out + 8, (uint32_t)sim_forgery_fuzz(l, sim_forgery_rand_below(l, 1u << depth), UINT32_MAX));
    fill_fuzz_bytes(l, out + SL_DIGEST_HEAD_BYTES, length - SL_DIGEST_HEAD_BYTES);
    return length;
}

static uint32_t write_buckets(struct sim_forgery *l)
{
    struct sl_buckets_writer writer = {.out = sim_forgery_tail(l)};
    const uint32_t depth = sim_forgery_rand_below(l, 4);
    for (uint32_t number = 0; number < 1u << depth; number += 1 + sim_forgery_rand_below(l, 2)) {
        const struct sl_bucket b = {.depth = depth,
                                    .number = number,
                                    .form = (uint8_t)sim_forgery_rand_below(l, SL_BUCKET_FORMS),
                                    .count = (uint8_t)(1 + sim_forgery_rand_below(l, 6))};
        uint8_t *contents = sl_buckets_add(&writer, sim_forgery_tailroom(l), &b);
        if (contents == NULL)
            break;
        fill_fuzz_bytes(l, contents, (size_t)(writer.out + writer.length_bytes - contents));
    }
    if (writer.length_bytes != 0)
        writer.out[4] = (uint8_t)sim_forgery_fuzz(l, depth, SL_BUCKETS_DEPTH_MAX);
    return writer.length_bytes;
}

static uint32_t write_store_summary(struct sim_forgery *l, uint8_t kind)
{
    struct sl_summary s = {.kind = kind, .unsettled = (uint32_t)sim_forgery_fuzz(l, 0, 0xffffff)};
    fill_fuzz_bytes(l, &s.hash, sizeof(s.hash));
    return sim_forgery_tailroom(l) < SL_SUMMARY_BYTES ? 0
                                                      : sl_summary_write(sim_forgery_tail(l), &s);
}

static uint32_t write_summary(struct sim_forgery *l)
{
    return write_store_summary(l, draw_store(l));
}

static uint32_t write_have_or_want_record(struct sim_forgery *l)
{
    const struct sim_items *items = &l->world->items;
    struct sl_haves haves = {
        .type = sim_forgery_chance(l, 50) ? SL_RECORD_HAVE : SL_RECORD_WANT_ITEMS,
        .kind = draw_store(l),
        .count = (uint8_t)(1 + sim_forgery_rand_below(l, SL_HAVES_MAX)),
    };
    fill_fuzz_bytes(l, haves.all, sizeof(haves.all));
    for (uint32_t i = 0; i < haves.count && items->count > 0 && !sim_forgery_should_fuzz(l); i++) {
        const struct sim_item *item = &items->all[sim_forgery_rand_below(l, items->count)];
        haves.all[i] = sl_have_from_item(item->id, items->versions[item->latest].word);
        haves.all[i].time = (uint16_t)(haves.all[i].time + sim_forgery_rand_below(l, 50));
    }
    return sl_haves_write(sim_forgery_tail(l), sim_forgery_tailroom(l), &haves);
}

/* Enough space for the key name and the largest sketch. */
#define SAMPLES_MIN_BYTES 100

/*
 * Write a summary followed by forged aggregation samples. Receivers ignore samples unless a summary
 * precedes them.
 */
static uint32_t write_samples(struct sim_forgery *l)
{
    static const char key[] = "load";
    l->length_bytes += write_store_summary(l, SL_STORE_SOFT);
    uint8_t *out = sim_forgery_tail(l);
    uint32_t length = SL_SAMPLES_HEAD_BYTES + sizeof(key) - 1;
    if (sim_forgery_tailroom(l) < SAMPLES_MIN_BYTES)
        return 0;
    struct sl_wire_sketch sketch;
    for (uint32_t i = 0; i < SL_WIRE_SKETCH_PARTS; i++)
        sketch.parts[i] = (int64_t)sim_forgery_fuzz(l, 100 * i, INT64_MAX);
    const struct sl_samples_head head = {
        .key_hash = (uint32_t)(sl_cluster_hash(&l->world->directory.cluster, SL_HASH_SAMPLE_KEY,
                                               key, sizeof(key) - 1) >>
                               32),
        .extreme_count = (uint8_t)sim_forgery_fuzz(l, 1, UINT8_MAX),
        .left_s = (uint8_t)sim_forgery_fuzz(l, 30, UINT8_MAX),
        .key_bytes = sizeof(key) - 1,
        .sketch_bytes =
            (uint8_t)sl_sketch_write(out + length, sim_forgery_tailroom(l) - length, &sketch),
        .key = key,
    };
    memcpy(out + SL_SAMPLES_HEAD_BYTES, key, head.key_bytes);
    length += head.sketch_bytes;
    for (uint32_t left = sim_forgery_rand_below(l, 20); left > 0; left--) {
        const struct sl_wire_sample sample = {
            .member = (uint32_t)(sim_forgery_draw_member_id(l, sim_forgery_pick_member(l)) >> 32),
            .age_ms = sim_forgery_rand_below(l, SL_SAMPLE_AGE_MS_MAX),
            .value = (int64_t)sim_forgery_fuzz(l, 100, INT64_MAX),
            .has_value = sim_forgery_chance(l, 90),
        };
        length += sl_sample_write(out + length, sim_forgery_tailroom(l) - length, &sample);
    }
    sl_samples_write_head(out, length, &head);
    return length;
}

/* Write padding or another skippable record with random length and contents. */
static uint32_t write_filler(struct sim_forgery *l)
{
    if (sim_forgery_tailroom(l) <= SL_RECORD_HEAD_BYTES)
        return 0;
    const uint32_t length =
        SL_RECORD_HEAD_BYTES +
        sim_forgery_rand_below(l, sim_forgery_tailroom(l) - SL_RECORD_HEAD_BYTES);
    fill_fuzz_bytes(l, sim_forgery_tail(l), length);
    sl_be32_store(sim_forgery_tail(l),
                  (SL_RECORD_PAD + sim_forgery_rand_below(l, 16)) << 24 | length);
    if (*sim_forgery_tail(l) == SL_RECORD_MESSAGE && length >= SL_RECORD_PREFIX_BYTES) {
        const uint64_t generation = sl_word_generation(l->world->nodes[l->to].word);
        sl_be64_store(sim_forgery_tail(l) + SL_RECORD_AT_ID, l->world->directory.entries[l->to].id);
        sl_be64_store(sim_forgery_tail(l) + SL_RECORD_AT_ID + 8, generation << 24);
    }
    return length;
}

void sim_forgery_add_skippable_record(struct sim_forgery *l)
{
    static uint32_t (*const kinds[])(struct sim_forgery * l) = {
        write_zone_report,         write_digest,  write_buckets, write_summary,
        write_have_or_want_record, write_samples, write_filler,
    };
    const uint32_t i = sim_forgery_pick_bit(l, l->attack->record_kinds, SL_COUNT_OF(kinds));
    const uint32_t length = kinds[i](l);
    l->length_bytes += length;
}

/* ---- kv, event, policy and transitive records ---- */

#define EVENT_KEY_BYTES 12

struct item {
    struct sl_state_record record;
    uint32_t owner;
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
};

/* Choose a key that the scenario writes, or a well-known one such as a reserved key. */
static uint8_t draw_key(struct sim_forgery *l, char *key)
{
    static const char *const known[] = {
        "starling/heartbeat",
        "starling/freshness",
        "starling/service",
        "starling/want/load",
        "tag/role",
        "starling/want/",
        "junk",
    };
    const struct sim_scenario *s = l->world->scenario;
    const struct sim_action *a = &s->actions[sim_forgery_rand_below(l, s->action_count)];
    const char *text = known[sim_forgery_rand_below(l, SL_COUNT_OF(known))];
    uint32_t variants = sim_forgery_chance(l, 30) ? 1000 : 0;
    if (a->verb == SIM_SET) {
        text = a->text;
        variants = a->keys;
    }
    if (variants == 0)
        return (uint8_t)snprintf(key, SL_KEY_BYTES_MAX, "%.50s", text);
    return (uint8_t)snprintf(key, SL_KEY_BYTES_MAX, "%.50s%u", text,
                             sim_forgery_rand_below(l, variants));
}

static void init_item(struct sim_forgery *l, struct item *item)
{
    const uint64_t now_us = SIM_WALL_S * 1000000 + sim_world_elapsed_ns(l->world) / 1000;
    const uint64_t version = sim_forgery_fuzz(l, now_us + 1000000, now_us + SL_ITEM_AHEAD_US);
    item->owner = sim_forgery_chance(l, 50) ? l->attack->node : sim_forgery_pick_member(l);
    item->record = (struct sl_state_record){
        .word = version << SL_ITEM_STATUS_BITS,
        .originator_id = l->world->directory.entries[item->owner].id,
        .has_ttl = sim_forgery_chance(l, 30),
        .left_ms = (uint32_t)sim_forgery_fuzz(l, sim_forgery_rand_below(l, 60000), UINT32_MAX),
        .hops = (uint8_t)sim_forgery_fuzz(l, 0, UINT8_MAX),
        .text = item->text,
    };
}

/* Derive the item ID. Fuzzing may substitute the ID of another member's key or of a manifest. */
static void set_item_id(struct sim_forgery *l, struct item *item)
{
    struct sl_state_record *r = &item->record;
    const uint64_t owner_id = sim_forgery_should_fuzz(l)
                                  ? sim_forgery_draw_member_id(l, sim_forgery_pick_member(l))
                                  : r->originator_id;
    r->id = sl_item_id(&l->world->directory.cluster, owner_id, r->text, r->key_bytes);
    if (sim_forgery_should_fuzz(l) && sim_forgery_chance(l, 30))
        r->id = owner_id;
}

static uint32_t write_item(struct sim_forgery *l, struct item *item, uint8_t type)
{
    const struct sim_world *w = l->world;
    uint8_t tail[SL_STATE_TAIL_BYTES] = {0};
    sl_be32_store(tail, (uint32_t)sim_forgery_fuzz(l, item->record.left_ms, UINT32_MAX));
    item->record.tail = w->signer.credentials != NULL && sim_forgery_chance(l, 90) ? tail : NULL;
    const uint32_t length =
        sl_state_record_write(sim_forgery_tail(l), sim_forgery_tailroom(l), type, &item->record);
    if (length != 0 && item->record.tail != NULL)
        sim_signer_sign(w, w->nodes[item->owner].start_count == 0 ? item->owner : l->attack->node,
                        sim_forgery_tail(l), length);
    return length;
}

static uint32_t write_value(struct sim_forgery *l)
{
    struct item item;
    struct sl_state_record *r = &item.record;
    init_item(l, &item);
    r->key_bytes = draw_key(l, item.text);
    uint8_t *value = (uint8_t *)item.text + r->key_bytes;
    r->is_number = sim_forgery_chance(l, 50);
    if (r->is_number) {
        r->value_bytes =
            (uint16_t)sl_number_write(value, (int64_t)sim_forgery_fuzz(l, 7, INT64_MAX));
    } else {
        r->value_bytes =
            (uint16_t)(sim_forgery_fuzz(l, 8, SL_VALUE_BYTES_MAX) % (SL_VALUE_BYTES_MAX + 1));
        fill_fuzz_bytes(l, value, r->value_bytes);
    }
    set_item_id(l, &item);
    return write_item(l, &item, SL_RECORD_STATE);
}

static uint8_t draw_type(struct sim_forgery *l)
{
    return sim_forgery_chance(l, 80) ? SL_RECORD_STATE : SL_RECORD_EVENT;
}

static uint32_t write_deletion(struct sim_forgery *l)
{
    const struct sim_items *items = &l->world->items;
    struct item item;
    init_item(l, &item);
    item.record.key_bytes = draw_key(l, item.text);
    set_item_id(l, &item);
    if (items->count > 0 && sim_forgery_should_fuzz(l))
        item.record.id = items->all[sim_forgery_rand_below(l, items->count)].id;
    item.record.key_bytes = sim_forgery_chance(l, 50) ? 0 : item.record.key_bytes;
    item.record.has_ttl = sim_forgery_should_fuzz(l) && item.record.has_ttl;
    item.record.word |= SL_ITEM_DELETED;
    return write_item(l, &item, draw_type(l));
}

static uint32_t write_manifest(struct sim_forgery *l)
{
    struct item item;
    init_item(l, &item);
    struct sl_state_record *r = &item.record;
    const uint32_t bits = sim_forgery_rand_below(l, 3),
                   index = sim_forgery_rand_below(l, 1u << bits);
    r->id = sl_manifest_part_id(&l->world->directory.cluster, r->originator_id, index);
    r->value_bytes = sl_manifest_write_header((uint8_t *)item.text, bits, index);
    if (sim_forgery_should_fuzz(l))
        fill_fuzz_bytes(l, (uint8_t *)item.text, r->value_bytes);
    return write_item(l, &item, draw_type(l));
}

static uint32_t write_event(struct sim_forgery *l)
{
    struct item item;
    struct sl_state_record *r = &item.record;
    const uint64_t max = sl_word_generation(sl_word_max_acceptable(sim_forgery_wall_s(l))) << 20;
    init_item(l, &item);
    r->has_ttl = !sim_forgery_should_fuzz(l);
    r->left_ms = (uint32_t)sim_forgery_fuzz(l, SL_USER_EVENT_RETENTION_NS / 1000000, UINT32_MAX);
    r->key_bytes = EVENT_KEY_BYTES;
    r->value_bytes =
        (uint16_t)(sim_forgery_fuzz(l, 2, SL_VALUE_BYTES_MAX) % (SL_VALUE_BYTES_MAX + 1));
    fill_fuzz_bytes(l, item.text, sizeof(item.text));
    sl_be64_store((uint8_t *)item.text, sim_forgery_fuzz(l, 1, max));
    item.text[EVENT_KEY_BYTES] = (char)sim_forgery_fuzz(l, 1, UINT8_MAX);
    item.text[EVENT_KEY_BYTES + 1] = 'x';
    set_item_id(l, &item);
    return write_item(l, &item, SL_RECORD_EVENT);
}

/* Write a policy record that is signed by the adversary instead of the authority. */
static uint32_t write_policy(struct sim_forgery *l)
{
    const struct sim_world *w = l->world;
    const struct sl_cluster *cluster = &w->directory.cluster;
    struct sl_policy policy = {.revision = sim_forgery_fuzz(l, sim_forgery_wall_s(l), 1ull << 34),
                               .operation =
                                   sim_forgery_chance(l, 50) ? SL_POLICY_REVOKE : SL_POLICY_ALLOW};
    char name[SL_NAME_BYTES_MAX + 1];
    uint8_t key[SL_PUBLIC_KEY_BYTES] = {0};
    sl_be64_store(key, l->attack->node + 1);
    sl_policy_set_member_key(&policy, cluster, name,
                             sim_node_name(&w->nodes[sim_forgery_pick_member(l)], name));
    policy.signer_id = sl_signer_id(sim_forgery_chance(l, 70) ? sim_authority_keys.first : key);
    const uint32_t length =
        sl_policy_write(sim_forgery_tail(l), sim_forgery_tailroom(l), cluster, &policy);
    if (length != 0)
        sim_signer_sign(w, l->attack->node, sim_forgery_tail(l), length);
    return length;
}

static uint32_t write_transitive_record(struct sim_forgery *l)
{
    uint8_t *out = sim_forgery_tail(l);
    const uint32_t type = (sim_forgery_chance(l, 50) ? 193u : 226u) + sim_forgery_rand_below(l, 30);
    const uint32_t length =
        SL_RECORD_PREFIX_BYTES + sim_forgery_rand_below(l, SL_TRANSITIVE_BYTES_MAX);
    if (length > sim_forgery_tailroom(l))
        return 0;
    fill_fuzz_bytes(l, out, length);
    sl_be32_store(out, type << 24 | length);
    sl_be64_store(out + SL_RECORD_AT_ID, sim_forgery_draw_member_id(l, sim_forgery_pick_member(l)));
    sl_be64_store(out + SL_RECORD_AT_WORD, sim_forgery_fuzz(l, l->world->now_ns, UINT64_MAX));
    return length;
}

void sim_forgery_add_state_record(struct sim_forgery *l)
{
    static uint32_t (*const kinds[])(struct sim_forgery * l) = {
        write_value, write_deletion, write_manifest,
        write_event, write_policy,   write_transitive_record,
    };
    const uint32_t i = sim_forgery_pick_bit(l, l->attack->record_kinds, SL_COUNT_OF(kinds));
    l->length_bytes += kinds[i](l);
}
