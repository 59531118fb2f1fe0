/* SPDX-License-Identifier: BSD-3-Clause */
/* A liar's items: soft state, events and facts; and parcels. */
#include <stdio.h>

#include "bench/sim/liar_frame.h"
#include "lib/modules/authority/fact.h"
#include "lib/wire/state_record.h"

#define EVENT_KEY_BYTES 12

struct item {
    struct sl_state_record record;
    uint32_t owner;
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
};

/* A key that the scenario's users set at some time, or one that members set for each other. */
static uint8_t draw_key(struct sim_lie *l, char *key)
{
    static const char *const known[] = {
        "starling/proof",
        "starling/freshness",
        "starling/service",
        "starling/want/load",
        "tag/role",
        "starling/want/",
        "junk",
    };
    const struct sim_scenario *s = l->world->scenario;
    const struct sim_action *a = &s->actions[sim_lie_below(l, s->action_count)];
    const char *text = known[sim_lie_below(l, sizeof(known) / sizeof(known[0]))];
    uint32_t variants = sim_lie_chance(l, 30) ? 1000 : 0;
    if (a->verb == SIM_SET) {
        text = a->text;
        variants = a->keys;
    }
    if (variants == 0)
        return (uint8_t)snprintf(key, SL_KEY_BYTES_MAX, "%.50s", text);
    return (uint8_t)snprintf(key, SL_KEY_BYTES_MAX, "%.50s%u", text, sim_lie_below(l, variants));
}

static void begin_item(struct sim_lie *l, struct item *item)
{
    const uint64_t now_us = SIM_WALL_S * 1000000 + sim_world_ns(l->world) / 1000;
    const uint64_t version = sim_lie_number(l, now_us + 1000000, now_us + SL_ITEM_AHEAD_US);
    item->owner = sim_lie_chance(l, 50) ? l->plot->node : sim_lie_member(l);
    item->record = (struct sl_state_record){
        .word = version << SL_ITEM_STATUS_BITS,
        .owner_id = l->world->directory.entries[item->owner].id,
        .has_ttl = sim_lie_chance(l, 30),
        .left_ms = (uint32_t)sim_lie_number(l, sim_lie_below(l, 60000), UINT32_MAX),
        .hops = (uint8_t)sim_lie_number(l, 0, UINT8_MAX),
        .text = item->text,
    };
}

/* The id is that of the owner's key, of another member's key, or of a member's floor. */
static void name_item(struct sim_lie *l, struct item *item)
{
    struct sl_state_record *r = &item->record;
    const uint64_t owner_id = sim_lie_is_wild(l) ? sim_lie_id(l, sim_lie_member(l)) : r->owner_id;
    r->id = sl_item_id(&l->world->directory.cluster, owner_id, r->text, r->key_bytes);
    if (sim_lie_is_wild(l) && sim_lie_chance(l, 30))
        r->id = owner_id;
}

static uint32_t write_item(struct sim_lie *l, struct item *item, uint8_t type)
{
    const struct sim_world *w = l->world;
    uint8_t tail[SL_STATE_TAIL_BYTES] = {0};
    sl_be32_store(tail, (uint32_t)sim_lie_number(l, item->record.left_ms, UINT32_MAX));
    item->record.tail = w->origin.credentials != NULL && sim_lie_chance(l, 90) ? tail : NULL;
    const uint32_t length =
        sl_state_record_write(sim_lie_end(l), sim_lie_room(l), type, &item->record);
    if (length != 0 && item->record.tail != NULL)
        sim_origin_sign(w, w->nodes[item->owner].life == 0 ? item->owner : l->plot->node,
                        sim_lie_end(l), length);
    return length;
}

static uint32_t write_value(struct sim_lie *l)
{
    struct item item;
    struct sl_state_record *r = &item.record;
    begin_item(l, &item);
    r->key_bytes = draw_key(l, item.text);
    uint8_t *value = (uint8_t *)item.text + r->key_bytes;
    r->is_number = sim_lie_chance(l, 50);
    if (r->is_number) {
        r->value_bytes = (uint16_t)sl_number_write(value, (int64_t)sim_lie_number(l, 7, INT64_MAX));
    } else {
        r->value_bytes =
            (uint16_t)(sim_lie_number(l, 8, SL_VALUE_BYTES_MAX) % (SL_VALUE_BYTES_MAX + 1));
        sim_lie_fill(l, value, r->value_bytes);
    }
    name_item(l, &item);
    return write_item(l, &item, SL_RECORD_STATE);
}

static uint8_t draw_type(struct sim_lie *l)
{
    return sim_lie_chance(l, 80) ? SL_RECORD_STATE : SL_RECORD_EVENT;
}

static uint32_t write_deletion(struct sim_lie *l)
{
    const struct sim_items *items = &l->world->items;
    struct item item;
    begin_item(l, &item);
    item.record.key_bytes = draw_key(l, item.text);
    name_item(l, &item);
    if (items->count > 0 && sim_lie_is_wild(l))
        item.record.id = items->all[sim_lie_below(l, items->count)].id;
    item.record.key_bytes = sim_lie_chance(l, 50) ? 0 : item.record.key_bytes;
    item.record.has_ttl = sim_lie_is_wild(l) && item.record.has_ttl;
    item.record.word |= SL_ITEM_DELETED;
    return write_item(l, &item, draw_type(l));
}

static uint32_t write_floor(struct sim_lie *l)
{
    struct item item;
    begin_item(l, &item);
    struct sl_state_record *r = &item.record;
    const uint32_t bits = sim_lie_below(l, 3), index = sim_lie_below(l, 1u << bits);
    r->id = sl_floor_part_id(&l->world->directory.cluster, r->owner_id, index);
    r->value_bytes = sl_floor_part_begin((uint8_t *)item.text, bits, index);
    if (sim_lie_is_wild(l))
        sim_lie_fill(l, (uint8_t *)item.text, r->value_bytes);
    return write_item(l, &item, draw_type(l));
}

static uint32_t write_event(struct sim_lie *l)
{
    struct item item;
    struct sl_state_record *r = &item.record;
    const uint64_t most = sl_word_generation(sl_word_most(sim_lie_wall_s(l))) << 20;
    begin_item(l, &item);
    r->has_ttl = !sim_lie_is_wild(l);
    r->left_ms = (uint32_t)sim_lie_number(l, SL_USER_EVENT_KEPT_NS / 1000000, UINT32_MAX);
    r->key_bytes = EVENT_KEY_BYTES;
    r->value_bytes =
        (uint16_t)(sim_lie_number(l, 2, SL_VALUE_BYTES_MAX) % (SL_VALUE_BYTES_MAX + 1));
    sim_lie_fill(l, item.text, sizeof(item.text));
    sl_be64_store((uint8_t *)item.text, sim_lie_number(l, 1, most));
    item.text[EVENT_KEY_BYTES] = (char)sim_lie_number(l, 1, UINT8_MAX);
    item.text[EVENT_KEY_BYTES + 1] = 'x';
    name_item(l, &item);
    return write_item(l, &item, SL_RECORD_EVENT);
}

/* A decision that the authority did not sign. */
static uint32_t write_fact(struct sim_lie *l)
{
    const struct sim_world *w = l->world;
    const struct sl_cluster *cluster = &w->directory.cluster;
    struct sl_fact fact = {.revision = sim_lie_number(l, sim_lie_wall_s(l), 1ull << 34),
                           .operation = sim_lie_chance(l, 50) ? SL_FACT_REVOKE : SL_FACT_ALLOW};
    char name[SL_NAME_BYTES_MAX + 1];
    uint8_t key[SL_PUBLIC_KEY_BYTES] = {0};
    sl_be64_store(key, l->plot->node + 1);
    sl_fact_name_member(&fact, cluster, name, sim_node_name(&w->nodes[sim_lie_member(l)], name));
    fact.signer_id = sl_signer_id(sim_lie_chance(l, 70) ? sim_authority_keys.first : key);
    const uint32_t length = sl_fact_write(sim_lie_end(l), sim_lie_room(l), cluster, &fact);
    if (length != 0)
        sim_origin_sign(w, l->plot->node, sim_lie_end(l), length);
    return length;
}

static uint32_t write_parcel(struct sim_lie *l)
{
    uint8_t *out = sim_lie_end(l);
    const uint32_t type = (sim_lie_chance(l, 50) ? 193u : 226u) + sim_lie_below(l, 30);
    const uint32_t length = SL_RECORD_PREFIX_BYTES + sim_lie_below(l, SL_PARCEL_BYTES_MAX);
    if (length > sim_lie_room(l))
        return 0;
    sim_lie_fill(l, out, length);
    sl_be32_store(out, type << 24 | length);
    sl_be64_store(out + SL_RECORD_AT_ID, sim_lie_id(l, sim_lie_member(l)));
    sl_be64_store(out + SL_RECORD_AT_WORD, sim_lie_number(l, l->world->now_ns, UINT64_MAX));
    return length;
}

void sim_lie_of_state(struct sim_lie *l)
{
    static uint32_t (*const kinds[])(struct sim_lie * l) = {
        write_value, write_deletion, write_floor, write_event, write_fact, write_parcel,
    };
    const uint32_t i = sim_lie_among(l, l->plot->record_kinds, sizeof(kinds) / sizeof(kinds[0]));
    l->length_bytes += kinds[i](l);
}
