/* SPDX-License-Identifier: BSD-3-Clause */
/* Generates the adversary's forged records. */
#include <stdio.h>

#include "bench/sim/faults/adversary_frame.h"
#include "bench/sim/network/node_host.h"
#include "lib/base/macros.h"
#include "lib/gossip/log/log.h"
#include "lib/gossip/member/signing.h"
#include "lib/modules/authority/policy.h"
#include "lib/wire/accusers_record.h"
#include "lib/wire/buckets.h"
#include "lib/wire/digest.h"
#include "lib/wire/have_record.h"
#include "lib/wire/record.h"
#include "lib/wire/state_record.h"

/* ---- field values ---- */

static uint64_t random_u64(struct sim_forgery *forgery)
{
    return sl_prng_next(&forgery->world->forgeries.prng);
}

uint32_t sim_forgery_rand_below(struct sim_forgery *forgery, uint32_t bound)
{
    return sl_prng_below(&forgery->world->forgeries.prng, bound);
}

bool sim_forgery_chance(struct sim_forgery *forgery, uint32_t percent)
{
    return sim_forgery_rand_below(forgery, 100) < percent;
}

bool sim_forgery_should_fuzz(struct sim_forgery *forgery)
{
    return sim_forgery_chance(forgery, forgery->attack->fuzz_percent);
}

uint32_t sim_forgery_pick_bit(struct sim_forgery *forgery, uint32_t mask, uint32_t count)
{
    uint32_t drawn;
    do
        drawn = sim_forgery_rand_below(forgery, count);
    while ((mask & ((1u << count) - 1)) != 0 && (mask >> drawn & 1) == 0);
    return drawn;
}

uint64_t sim_forgery_fuzz_value(struct sim_forgery *forgery, uint64_t usual, uint64_t max)
{
    if (!sim_forgery_should_fuzz(forgery))
        return usual;
    const uint64_t offset = sim_forgery_rand_below(forgery, 3), random = random_u64(forgery);
    const uint64_t choices[] = {
        usual + 1 + offset,
        usual - 1 - offset,
        offset,
        max - offset,
        max + 1,
        random >> (random & 63u),
        random,
        max / 2 + offset,
    };
    return choices[sim_forgery_rand_below(forgery, SL_COUNT_OF(choices))];
}

static void fill_fuzz_bytes(struct sim_forgery *forgery, void *out, size_t bytes)
{
    const bool is_uniform = sim_forgery_chance(forgery, 30);
    uint64_t random = sim_forgery_chance(forgery, 50) ? 0 : UINT64_MAX;
    for (size_t i = 0; i < bytes; i++) {
        if (i % 8 == 0 && !is_uniform)
            random = random_u64(forgery);
        ((uint8_t *)out)[i] = (uint8_t)(random >> i % 8 * 8);
    }
}

uint32_t sim_forgery_pick_member(struct sim_forgery *forgery)
{
    const uint32_t random = sim_forgery_rand_below(forgery, forgery->world->scenario->node_count);
    const uint32_t choices[] = {forgery->attack->node, forgery->attack->victim,
                                forgery->attack->victim, forgery->to, random};
    return choices[sim_forgery_rand_below(forgery, SL_COUNT_OF(choices))];
}

uint64_t sim_forgery_fuzz_member_id(struct sim_forgery *forgery, uint32_t node)
{
    const uint64_t id = forgery->world->directory.entries[node].id;
    return sim_forgery_chance(forgery, 10) ? sim_forgery_fuzz_value(forgery, id, UINT64_MAX) : id;
}

uint64_t sim_forgery_unix_time_s(const struct sim_forgery *forgery)
{
    return sim_world_unix_s(forgery->world);
}

/*
 * Return `usual` or a fuzzed generation. Fuzzing favors the boundary cases: the highest generation
 * that receivers accept, and 60 s and 120 s below it.
 */
static uint64_t fuzz_generation(struct sim_forgery *forgery, uint64_t usual)
{
    const uint64_t bound =
        sl_word_generation(sl_word_max_acceptable(sim_forgery_unix_time_s(forgery)));
    if (sim_forgery_should_fuzz(forgery))
        return bound + 2 - 60ull * sim_forgery_rand_below(forgery, 3) -
               sim_forgery_rand_below(forgery, 5);
    return sim_forgery_fuzz_value(forgery, usual, SL_GENERATION_MAX);
}

uint64_t sim_forgery_random_state_word(struct sim_forgery *forgery, uint32_t member,
                                       enum sl_status status)
{
    const struct sim_node *node = &forgery->world->nodes[member];
    const uint64_t id = forgery->world->directory.entries[member].id;
    uint64_t word = sl_view_word(sl_engine_view(forgery->world->nodes[forgery->to].engine), id);
    if (word == 0 || sim_forgery_chance(forgery, 50))
        word = node->issued != 0 ? node->issued
                                 : sl_word(sim_forgery_unix_time_s(forgery), 0, SL_ALIVE);
    const uint64_t usual = sl_word_refutations(word) + sim_forgery_chance(forgery, 40);
    const uint64_t refutations =
        sim_forgery_fuzz_value(forgery, usual, SL_REFUTATION_MAX) & SL_REFUTATION_MAX;
    return sl_word(fuzz_generation(forgery, sl_word_generation(word)), (uint32_t)refutations,
                   status);
}

/* ---- claims and accusations ---- */

/*
 * Return the node whose key signs a record forged in the name of `author`. The adversary has
 * uncertified keys for nodes that never ran. For all other authors, it uses its own key.
 */
static uint32_t choose_signing_node(const struct sim_forgery *forgery, uint32_t author)
{
    return forgery->world->nodes[author].start_count == 0 ? author : forgery->attack->node;
}

static bool should_sign(struct sim_forgery *forgery)
{
    return forgery->world->signer.credentials != NULL && sim_forgery_chance(forgery, 80);
}

/* Randomly substitute a wrong address, a different zone or unknown extension fields. */
static void fuzz_identity(struct sim_forgery *forgery, struct sl_identity *identity, char *text)
{
    const struct sim_scenario *scenario = forgery->world->scenario;
    if (sim_forgery_should_fuzz(forgery))
        identity->v4 =
            sim_make_endpoint(sim_forgery_pick_member(forgery), sim_forgery_chance(forgery, 30));
    /* Keep the IPv4 address: without it, no node could probe the member or declare it dead. */
    if (sim_forgery_should_fuzz(forgery) && sim_forgery_chance(forgery, 30))
        identity->v6 = (struct sl_endpoint){.ip = {0x20, 0x01, 0x0d, 0xb8}, .port = SL_UDP_PORT};
    if (sim_forgery_should_fuzz(forgery) && sim_forgery_chance(forgery, 50)) {
        text[0] = (char)('a' + sim_forgery_rand_below(forgery, 26));
        text[1] = (char)('a' + sim_forgery_rand_below(forgery, 26));
        text[2] = '\0';
        identity->zone =
            sim_forgery_chance(forgery, 50)
                ? text
                : scenario->zones[sim_forgery_rand_below(forgery, scenario->zone_count)].name;
        identity->zone_bytes = (uint8_t)strlen(identity->zone);
    }
    if (sim_forgery_should_fuzz(forgery)) {
        identity->fields = text + 3;
        identity->fields_bytes =
            (uint8_t)(2 + sim_forgery_rand_below(forgery, SL_FIELDS_BYTES_MAX - 1));
        fill_fuzz_bytes(forgery, text + 3, identity->fields_bytes);
        text[4] = (char)(identity->fields_bytes - 2);
    }
}

/* Set the second-plane address to that of another member, or to an unused one. */
static void fuzz_second_address(struct sim_forgery *forgery, struct sl_identity *identity,
                                char *fields)
{
    const uint32_t member = sim_forgery_pick_member(forgery);
    const struct sl_endpoint second =
        sim_forgery_chance(forgery, 80)
            ? sim_make_plane_b_endpoint(member, sim_forgery_chance(forgery, 30))
            : sim_make_endpoint(member, 0);
    identity->fields = fields;
    identity->fields_bytes = sl_fields_write_second_endpoint(fields, &second);
}

static uint32_t write_signed_claim(struct sim_forgery *forgery, uint32_t member, uint64_t word,
                                   struct sl_identity *identity)
{
    const struct sim_world *world = forgery->world;
    const uint32_t signer = choose_signing_node(forgery, member);
    struct sl_credentials shown =
        world->signer.credentials[sim_forgery_chance(forgery, 70) ? signer : member];
    uint8_t tail[SL_TAIL_BYTES_MAX] = {0};
    if (world->nodes[member].start_count == 0 || sim_forgery_should_fuzz(forgery))
        shown.certificate = world->signer.credentials[forgery->attack->node].certificate;
    identity->signed_last = (struct sl_signed){word, tail, sl_signing_write_tail(tail, &shown)};
    const uint32_t length =
        sl_record_write_signed(sim_forgery_tail(forgery), sim_forgery_tailroom(forgery),
                               world->directory.entries[member].id, identity);
    if (length != 0)
        sim_signer_sign_record(world, signer, sim_forgery_tail(forgery), length);
    return length;
}

static uint32_t write_claim(struct sim_forgery *forgery, enum sl_status status)
{
    const uint32_t member = sim_forgery_pick_member(forgery);
    const struct sim_entry *entry = &forgery->world->directory.entries[member];
    const uint64_t word = sim_forgery_random_state_word(forgery, member, status);
    struct sl_identity identity = sl_cold_identity(entry->cold);
    char text[3 + SL_FIELDS_BYTES_MAX];
    fuzz_identity(forgery, &identity, text);
    if (sim_forgery_node_is_dual_plane(forgery, forgery->attack->node) &&
        sim_forgery_chance(forgery, 30))
        fuzz_second_address(forgery, &identity, text + 3);
    if (should_sign(forgery))
        return write_signed_claim(forgery, member, word, &identity);
    if (status == SL_LEFT)
        return sl_record_write_left(sim_forgery_tail(forgery), sim_forgery_tailroom(forgery),
                                    entry->id, word);
    return sl_record_write_alive(sim_forgery_tail(forgery), sim_forgery_tailroom(forgery),
                                 entry->id, word, &identity);
}

/* Write a SUSPECT or DEAD record. For status LEFT, write a removal, which is never signed. */
static uint32_t write_accusation(struct sim_forgery *forgery, enum sl_status status)
{
    const uint32_t member = sim_forgery_pick_member(forgery);
    const uint32_t accuser =
        sim_forgery_chance(forgery, 60) ? forgery->sender : sim_forgery_pick_member(forgery);
    const uint64_t id = forgery->world->directory.entries[member].id,
                   accuser_id = sim_forgery_fuzz_member_id(forgery, accuser);
    const bool is_signed = status != SL_LEFT && should_sign(forgery);
    if (accuser_id == 0 || (accuser_id == id && status != SL_DEAD))
        return 0;
    return sim_signer_write_accusation(
        forgery->world, is_signed ? choose_signing_node(forgery, accuser) : SIM_NODE_NONE, id,
        sim_forgery_random_state_word(forgery, member, status), accuser_id,
        sim_forgery_tail(forgery), sim_forgery_tailroom(forgery));
}

void sim_forgery_add_member_record(struct sim_forgery *forgery)
{
    static const struct {
        uint32_t (*write)(struct sim_forgery *forgery, enum sl_status status);
        enum sl_status status;
    } kinds[] = {
        {write_claim, SL_ALIVE},     {write_claim, SL_LEFT},      {write_accusation, SL_SUSPECT},
        {write_accusation, SL_DEAD}, {write_accusation, SL_LEFT},
    };
    const uint32_t i =
        sim_forgery_pick_bit(forgery, forgery->attack->record_kinds, SL_COUNT_OF(kinds));
    forgery->length_bytes += kinds[i].write(forgery, kinds[i].status);
}

/* ---- skippable records: zone reports, digests and HAVEs ---- */

static uint8_t random_store_kind(struct sim_forgery *forgery)
{
    return (uint8_t)sim_forgery_fuzz_value(
        forgery, 1 + sim_forgery_rand_below(forgery, SL_STORE_KINDS - 1), SL_STORE_KINDS);
}

static uint32_t write_zone_report(struct sim_forgery *forgery)
{
    const struct sim_scenario *scenario = forgery->world->scenario;
    const char *zone = scenario->zones[sim_forgery_rand_below(forgery, scenario->zone_count)].name;
    const uint64_t id =
        sl_derive_id(&forgery->world->directory.cluster, SL_HASH_ZONE_ID, zone, strlen(zone));
    if (sim_forgery_tailroom(forgery) < SL_RECORD_ZONE_REPORT_BYTES)
        return 0;
    return sl_record_write_zone_report(sim_forgery_tail(forgery), id);
}

static uint32_t write_want_accusers(struct sim_forgery *forgery)
{
    const struct sl_want_accusers want = {
        .id = sim_forgery_fuzz_member_id(forgery, sim_forgery_pick_member(forgery))};
    if (sim_forgery_tailroom(forgery) < SL_WANT_ACCUSERS_BYTES)
        return 0;
    return sl_want_accusers_write(sim_forgery_tail(forgery), &want);
}

static uint32_t write_digest(struct sim_forgery *forgery)
{
    struct sl_digest d = {.type =
                              (uint8_t)(SL_RECORD_DIGESTS + sim_forgery_rand_below(forgery, 4))};
    const bool has_parts = d.type == SL_RECORD_DIGESTS || d.type == SL_RECORD_DIFFERS;
    d.bits = (uint8_t)(has_parts ? 3 + sim_forgery_rand_below(forgery, SL_DIGEST_BITS_MAX - 2) : 0);
    d.count = has_parts ? 1u << d.bits : sim_forgery_rand_below(forgery, 40);
    d.live_count =
        (uint16_t)(d.type == SL_RECORD_ITEMS ? sim_forgery_rand_below(forgery, d.count + 1) : 0);
    uint8_t *out = sim_forgery_tail(forgery);
    const uint32_t length = sl_digest_write(out, sim_forgery_tailroom(forgery), &d);
    if (length == 0)
        return 0;
    const uint32_t depth = sim_forgery_rand_below(forgery, 4);
    out[4] = (uint8_t)sim_forgery_fuzz_value(forgery, depth, SL_DIGEST_DEPTH_MAX - d.bits);
    sl_be32_store(out + 8, (uint32_t)sim_forgery_fuzz_value(
                               forgery, sim_forgery_rand_below(forgery, 1u << depth), UINT32_MAX));
    fill_fuzz_bytes(forgery, out + SL_DIGEST_HEAD_BYTES, length - SL_DIGEST_HEAD_BYTES);
    return length;
}

static uint32_t write_buckets(struct sim_forgery *forgery)
{
    struct sl_buckets_writer writer = {.out = sim_forgery_tail(forgery)};
    const uint32_t depth = sim_forgery_rand_below(forgery, 4);
    for (uint32_t number = 0; number < 1u << depth;
         number += 1 + sim_forgery_rand_below(forgery, 2)) {
        const struct sl_bucket b = {.depth = depth,
                                    .number = number,
                                    .form =
                                        (uint8_t)sim_forgery_rand_below(forgery, SL_BUCKET_FORMS),
                                    .count = (uint8_t)(1 + sim_forgery_rand_below(forgery, 6))};
        uint8_t *contents = sl_buckets_add(&writer, sim_forgery_tailroom(forgery), &b);
        if (contents == NULL)
            break;
        fill_fuzz_bytes(forgery, contents, (size_t)(writer.out + writer.length_bytes - contents));
    }
    if (writer.length_bytes != 0)
        writer.out[4] = (uint8_t)sim_forgery_fuzz_value(forgery, depth, SL_BUCKETS_DEPTH_MAX);
    return writer.length_bytes;
}

static uint32_t write_store_summary(struct sim_forgery *forgery, uint8_t kind)
{
    struct sl_summary s = {.kind = kind,
                           .unsettled = (uint32_t)sim_forgery_fuzz_value(forgery, 0, 0xffffff)};
    fill_fuzz_bytes(forgery, &s.hash, sizeof(s.hash));
    return sim_forgery_tailroom(forgery) < SL_SUMMARY_BYTES
               ? 0
               : sl_summary_write(sim_forgery_tail(forgery), &s);
}

static uint32_t write_summary(struct sim_forgery *forgery)
{
    return write_store_summary(forgery, random_store_kind(forgery));
}

static uint32_t write_have_or_want_record(struct sim_forgery *forgery)
{
    const struct sim_items *items = &forgery->world->items;
    struct sl_haves haves = {
        .type = sim_forgery_chance(forgery, 50) ? SL_RECORD_HAVE : SL_RECORD_WANT_ITEMS,
        .kind = random_store_kind(forgery),
        .count = (uint8_t)(1 + sim_forgery_rand_below(forgery, SL_HAVES_MAX)),
    };
    fill_fuzz_bytes(forgery, haves.all, sizeof(haves.all));
    for (uint32_t i = 0; i < haves.count && items->count > 0 && !sim_forgery_should_fuzz(forgery);
         i++) {
        const struct sim_item *item = &items->all[sim_forgery_rand_below(forgery, items->count)];
        haves.all[i] = sl_have_from_item(haves.kind == SL_STORE_POLICIES, item->id,
                                         items->versions[item->latest].word);
        haves.all[i].time = (uint16_t)(haves.all[i].time + sim_forgery_rand_below(forgery, 50));
    }
    return sl_haves_write(sim_forgery_tail(forgery), sim_forgery_tailroom(forgery), &haves);
}

/* Write padding or another skippable record with random length and contents. */
static uint32_t write_random_skippable_record(struct sim_forgery *forgery)
{
    if (sim_forgery_tailroom(forgery) <= SL_RECORD_HEAD_BYTES)
        return 0;
    const uint32_t length =
        SL_RECORD_HEAD_BYTES +
        sim_forgery_rand_below(forgery, sim_forgery_tailroom(forgery) - SL_RECORD_HEAD_BYTES);
    fill_fuzz_bytes(forgery, sim_forgery_tail(forgery), length);
    sl_be32_store(sim_forgery_tail(forgery),
                  (SL_RECORD_PAD + sim_forgery_rand_below(forgery, 16)) << 24 | length);
    if (*sim_forgery_tail(forgery) == SL_RECORD_MESSAGE && length >= SL_RECORD_PREFIX_BYTES) {
        const uint64_t generation = sl_word_generation(forgery->world->nodes[forgery->to].word);
        sl_be64_store(sim_forgery_tail(forgery) + SL_RECORD_AT_ID,
                      forgery->world->directory.entries[forgery->to].id);
        sl_be64_store(sim_forgery_tail(forgery) + SL_RECORD_AT_ID + 8, generation << 24);
    }
    return length;
}

void sim_forgery_add_skippable_record(struct sim_forgery *forgery)
{
    static uint32_t (*const kinds[])(struct sim_forgery *forgery) = {
        write_zone_report,
        write_digest,
        write_buckets,
        write_summary,
        write_have_or_want_record,
        write_random_skippable_record,
        write_want_accusers,
    };
    const uint32_t i =
        sim_forgery_pick_bit(forgery, forgery->attack->record_kinds, SL_COUNT_OF(kinds));
    const uint32_t length = kinds[i](forgery);
    forgery->length_bytes += length;
}

/* ---- kv, event, policy and transitive records ---- */

#define EVENT_KEY_BYTES 12

struct item {
    struct sl_state_record record;
    uint32_t originator;
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
};

/* Choose a key that the scenario writes, or a well-known one such as a reserved key. */
static uint8_t random_kv_key(struct sim_forgery *forgery, char *key)
{
    static const char *const known[] = {
        "starling/heartbeat", "starling/freshness", "starling/service",
        "starling/unknown",   "tag/role",           "junk",
    };
    const struct sim_scenario *scenario = forgery->world->scenario;
    const struct sim_action *action =
        &scenario->actions[sim_forgery_rand_below(forgery, scenario->action_count)];
    const char *text = known[sim_forgery_rand_below(forgery, SL_COUNT_OF(known))];
    uint32_t variants = sim_forgery_chance(forgery, 30) ? 1000 : 0;
    if (action->verb == SIM_SET) {
        text = action->text;
        variants = action->keys;
    }
    if (variants == 0)
        return (uint8_t)snprintf(key, SL_KEY_BYTES_MAX, "%.50s", text);
    return (uint8_t)snprintf(key, SL_KEY_BYTES_MAX, "%.50s%u", text,
                             sim_forgery_rand_below(forgery, variants));
}

struct sl_log_head sim_forgery_log_head(const struct sim_forgery *forgery, uint32_t writer)
{
    const struct sim_node *node = &forgery->world->nodes[writer];
    if (node->state != SIM_NODE_DOWN && node->engine->logs != NULL)
        return node->engine->logs->own->head;
    return (struct sl_log_head){.writer_id = forgery->world->directory.entries[writer].id,
                                .run = SL_MAX(node->highest_run, 1u),
                                .newest = sl_item_version(node->highest_word)};
}

static void init_item(struct sim_forgery *forgery, struct item *item)
{
    const uint64_t now_us = SIM_WALL_S * 1000000 + sim_world_elapsed_ns(forgery->world) / 1000;
    const uint64_t version = sim_forgery_fuzz_value(forgery, sl_version_from_us(now_us + 1000000),
                                                    sl_version_from_us(now_us + SL_ITEM_AHEAD_US));
    item->originator =
        sim_forgery_chance(forgery, 50) ? forgery->attack->node : sim_forgery_pick_member(forgery);
    item->record = (struct sl_state_record){
        .word = version << SL_ITEM_STATUS_BITS,
        .originator_id = forgery->world->directory.entries[item->originator].id,
        .has_ttl = sim_forgery_chance(forgery, 30),
        .left_ms = (uint32_t)sim_forgery_fuzz_value(forgery, sim_forgery_rand_below(forgery, 60000),
                                                    UINT32_MAX),
        .hops = (uint8_t)sim_forgery_fuzz_value(forgery, 0, UINT8_MAX),
        .text = item->text,
        .run = sim_forgery_log_head(forgery, item->originator).run,
        .digest = sim_forgery_rand_below(forgery, UINT32_MAX),
    };
}

/*
 * Derive the forged item's ID. Fuzzing may substitute the ID of another member's key, or of a
 * member.
 */
static void set_item_id(struct sim_forgery *forgery, struct item *item)
{
    struct sl_state_record *record = &item->record;
    const uint64_t id_source =
        sim_forgery_should_fuzz(forgery)
            ? sim_forgery_fuzz_member_id(forgery, sim_forgery_pick_member(forgery))
            : record->originator_id;
    record->id =
        sl_item_id(&forgery->world->directory.cluster, id_source, record->text, record->key_bytes);
    if (sim_forgery_should_fuzz(forgery) && sim_forgery_chance(forgery, 30))
        record->id = id_source;
}

static uint32_t write_item(struct sim_forgery *forgery, struct item *item, uint8_t type)
{
    const struct sim_world *world = forgery->world;
    uint8_t tail[SL_STATE_TAIL_BYTES] = {0};
    sl_be32_store(tail,
                  (uint32_t)sim_forgery_fuzz_value(forgery, item->record.left_ms, UINT32_MAX));
    item->record.tail =
        world->signer.credentials != NULL && sim_forgery_chance(forgery, 90) ? tail : NULL;
    const uint32_t length = sl_state_record_write(
        sim_forgery_tail(forgery), sim_forgery_tailroom(forgery), type, &item->record);
    if (length != 0 && item->record.tail != NULL)
        sim_signer_sign_record(world,
                               world->nodes[item->originator].start_count == 0
                                   ? item->originator
                                   : forgery->attack->node,
                               sim_forgery_tail(forgery), length);
    return length;
}

static uint32_t write_value(struct sim_forgery *forgery)
{
    struct item item;
    struct sl_state_record *record = &item.record;
    init_item(forgery, &item);
    record->key_bytes = random_kv_key(forgery, item.text);
    uint8_t *value = (uint8_t *)item.text + record->key_bytes;
    record->value_bytes = (uint16_t)(sim_forgery_fuzz_value(forgery, 8, SL_VALUE_BYTES_MAX) %
                                     (SL_VALUE_BYTES_MAX + 1));
    fill_fuzz_bytes(forgery, value, record->value_bytes);
    set_item_id(forgery, &item);
    return write_item(forgery, &item, SL_RECORD_STATE);
}

static uint8_t random_item_record_type(struct sim_forgery *forgery)
{
    return sim_forgery_chance(forgery, 80) ? SL_RECORD_STATE : SL_RECORD_EVENT;
}

static uint32_t write_deletion(struct sim_forgery *forgery)
{
    const struct sim_items *items = &forgery->world->items;
    struct item item;
    init_item(forgery, &item);
    item.record.key_bytes = random_kv_key(forgery, item.text);
    set_item_id(forgery, &item);
    if (items->count > 0 && sim_forgery_should_fuzz(forgery))
        item.record.id = items->all[sim_forgery_rand_below(forgery, items->count)].id;
    item.record.key_bytes = sim_forgery_chance(forgery, 50) ? 0 : item.record.key_bytes;
    item.record.has_ttl = sim_forgery_should_fuzz(forgery) && item.record.has_ttl;
    item.record.word |= SL_ITEM_DELETED;
    return write_item(forgery, &item, random_item_record_type(forgery));
}

/* Write a tombstone that claims to be the only entry of a new run, which would void all keys. */
static uint32_t write_new_run(struct sim_forgery *forgery)
{
    struct item item;
    init_item(forgery, &item);
    struct sl_state_record *record = &item.record;
    record->word |= SL_ITEM_DELETED;
    record->key_bytes = random_kv_key(forgery, item.text);
    record->run = sim_forgery_rand_below(forgery, UINT32_MAX);
    record->digest = record->left_ms = 0;
    set_item_id(forgery, &item);
    return write_item(forgery, &item, SL_RECORD_STATE);
}

static uint32_t write_event(struct sim_forgery *forgery)
{
    struct item item;
    struct sl_state_record *record = &item.record;
    const uint64_t max =
        sl_word_generation(sl_word_max_acceptable(sim_forgery_unix_time_s(forgery))) << 20;
    init_item(forgery, &item);
    record->has_ttl = !sim_forgery_should_fuzz(forgery);
    record->left_ms = (uint32_t)sim_forgery_fuzz_value(
        forgery, SL_USER_EVENT_RETENTION_NS / SL_MILLISECOND_NS, UINT32_MAX);
    record->key_bytes = EVENT_KEY_BYTES;
    record->value_bytes = (uint16_t)(sim_forgery_fuzz_value(forgery, 2, SL_VALUE_BYTES_MAX) %
                                     (SL_VALUE_BYTES_MAX + 1));
    fill_fuzz_bytes(forgery, item.text, sizeof(item.text));
    sl_be64_store((uint8_t *)item.text, sim_forgery_fuzz_value(forgery, 1, max));
    item.text[EVENT_KEY_BYTES] = (char)sim_forgery_fuzz_value(forgery, 1, UINT8_MAX);
    item.text[EVENT_KEY_BYTES + 1] = 'x';
    set_item_id(forgery, &item);
    return write_item(forgery, &item, SL_RECORD_EVENT);
}

/* Write a policy record that is signed by the adversary instead of the authority. */
static uint32_t write_policy(struct sim_forgery *forgery)
{
    const struct sim_world *world = forgery->world;
    const struct sl_cluster *cluster = &world->directory.cluster;
    struct sl_policy policy = {
        .revision = sim_forgery_fuzz_value(forgery, sim_forgery_unix_time_s(forgery), 1ull << 34),
        .operation = sim_forgery_chance(forgery, 50) ? SL_POLICY_REVOKE : SL_POLICY_ALLOW};
    char name[SL_NAME_BYTES_MAX + 1];
    uint8_t key[SL_PUBLIC_KEY_BYTES] = {0};
    sl_be64_store(key, forgery->attack->node + 1);
    sl_policy_set_member_key(&policy, cluster, name,
                             sim_node_name(&world->nodes[sim_forgery_pick_member(forgery)], name));
    policy.signer_id =
        sl_signer_id(sim_forgery_chance(forgery, 70) ? sim_authority_keys.first : key);
    const uint32_t length =
        sl_policy_write(sim_forgery_tail(forgery), sim_forgery_tailroom(forgery), cluster, &policy);
    if (length != 0)
        sim_signer_sign_record(world, forgery->attack->node, sim_forgery_tail(forgery), length);
    return length;
}

static uint32_t write_transitive_record(struct sim_forgery *forgery)
{
    uint8_t *out = sim_forgery_tail(forgery);
    const uint32_t type =
        (sim_forgery_chance(forgery, 50) ? 193u : 226u) + sim_forgery_rand_below(forgery, 30);
    const uint32_t length =
        SL_RECORD_PREFIX_BYTES + sim_forgery_rand_below(forgery, SL_TRANSITIVE_BYTES_MAX);
    if (length > sim_forgery_tailroom(forgery))
        return 0;
    fill_fuzz_bytes(forgery, out, length);
    sl_be32_store(out, type << 24 | length);
    sl_be64_store(out + SL_RECORD_AT_ID,
                  sim_forgery_fuzz_member_id(forgery, sim_forgery_pick_member(forgery)));
    sl_be64_store(out + SL_RECORD_AT_WORD,
                  sim_forgery_fuzz_value(forgery, forgery->world->now_ns, UINT64_MAX));
    return length;
}

void sim_forgery_add_state_record(struct sim_forgery *forgery)
{
    static uint32_t (*const kinds[])(struct sim_forgery *forgery) = {
        write_value, write_deletion, write_new_run,
        write_event, write_policy,   write_transitive_record,
    };
    const uint32_t i =
        sim_forgery_pick_bit(forgery, forgery->attack->record_kinds, SL_COUNT_OF(kinds));
    forgery->length_bytes += kinds[i](forgery);
}
