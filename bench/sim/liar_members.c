/* SPDX-License-Identifier: BSD-3-Clause */
/* A liar's claims and accusations. */
#include "bench/sim/liar_frame.h"
#include "lib/gossip/member/signing.h"
#include "lib/wire/record.h"

/* The liar has made the keys of members that never ran. No authority has certified those. */
static uint32_t signer_for(const struct sim_lie *l, uint32_t author)
{
    return l->world->nodes[author].life == 0 ? author : l->plot->node;
}

static bool is_to_be_signed(struct sim_lie *l)
{
    return l->world->origin.credentials != NULL && sim_lie_chance(l, 80);
}

/* Another member's address or nobody's, another zone, and fields that no node knows. */
static void bend_identity(struct sim_lie *l, struct sl_identity *identity, char *text)
{
    const struct sim_scenario *s = l->world->scenario;
    if (sim_lie_is_wild(l))
        identity->v4 = sim_endpoint_of(sim_lie_member(l), sim_lie_chance(l, 30));
    /* The first address stays. No node could probe a member without it, or find it dead. */
    if (sim_lie_is_wild(l) && sim_lie_chance(l, 30))
        identity->v6 = (struct sl_endpoint){.ip = {0x20, 0x01, 0x0d, 0xb8}, .port = SL_UDP_PORT};
    if (sim_lie_is_wild(l) && sim_lie_chance(l, 50)) {
        text[0] = (char)('a' + sim_lie_below(l, 26));
        text[1] = (char)('a' + sim_lie_below(l, 26));
        text[2] = '\0';
        identity->zone =
            sim_lie_chance(l, 50) ? text : s->zones[sim_lie_below(l, s->zone_count)].name;
        identity->zone_bytes = (uint8_t)strlen(identity->zone);
    }
    if (sim_lie_is_wild(l)) {
        identity->fields = text + 3;
        identity->fields_bytes = (uint8_t)(2 + sim_lie_below(l, SL_FIELDS_BYTES_MAX - 1));
        sim_lie_fill(l, text + 3, identity->fields_bytes);
        text[4] = (char)(identity->fields_bytes - 2);
    }
}

/* Another member's address in either plane, or nobody's, as the second one. */
static void bend_second(struct sim_lie *l, struct sl_identity *identity, char *fields)
{
    const uint32_t whose = sim_lie_member(l);
    const struct sl_endpoint second = sim_lie_chance(l, 80)
                                          ? sim_second_endpoint_of(whose, sim_lie_chance(l, 30))
                                          : sim_endpoint_of(whose, 0);
    identity->fields = fields;
    identity->fields_bytes = sl_fields_write_second(fields, &second);
}

static uint32_t write_signed_claim(struct sim_lie *l, uint32_t member, uint64_t word,
                                   struct sl_identity *identity)
{
    const struct sim_world *w = l->world;
    const uint32_t signer = signer_for(l, member);
    struct sl_credentials shown = w->origin.credentials[sim_lie_chance(l, 70) ? signer : member];
    uint8_t tail[SL_TAIL_BYTES_MAX] = {0};
    if (w->nodes[member].life == 0 || sim_lie_is_wild(l))
        shown.certificate = w->origin.credentials[l->plot->node].certificate;
    identity->signed_last = (struct sl_signed){word, tail, sl_signing_write_tail(tail, &shown)};
    const uint32_t length = sl_record_write_signed(sim_lie_end(l), sim_lie_room(l),
                                                   w->directory.entries[member].id, identity);
    if (length != 0)
        sim_origin_sign(w, signer, sim_lie_end(l), length);
    return length;
}

static uint32_t write_claim(struct sim_lie *l, enum sl_status status)
{
    const uint32_t member = sim_lie_member(l);
    const struct sim_entry *entry = &l->world->directory.entries[member];
    const uint64_t word = sim_lie_word(l, member, status);
    struct sl_identity identity = sl_cold_identity(entry->cold);
    char text[3 + SL_FIELDS_BYTES_MAX];
    bend_identity(l, &identity, text);
    if (sim_lie_has_planes(l, l->plot->node) && sim_lie_chance(l, 30))
        bend_second(l, &identity, text + 3);
    if (is_to_be_signed(l))
        return write_signed_claim(l, member, word, &identity);
    if (status == SL_LEFT)
        return sl_record_write_left(sim_lie_end(l), sim_lie_room(l), entry->id, word);
    return sl_record_write_alive(sim_lie_end(l), sim_lie_room(l), entry->id, word, &identity);
}

/* Status LEFT makes it a removal, which is never signed. */
static uint32_t write_accusation(struct sim_lie *l, enum sl_status status)
{
    const uint32_t member = sim_lie_member(l);
    const uint32_t accuser = sim_lie_chance(l, 60) ? l->sender : sim_lie_member(l);
    const uint64_t id = l->world->directory.entries[member].id, accuser_id = sim_lie_id(l, accuser);
    const bool is_signed = status != SL_LEFT && is_to_be_signed(l);
    if (accuser_id == 0 || accuser_id == id)
        return 0;
    return sim_origin_accuse(l->world, is_signed ? signer_for(l, accuser) : SIM_NODE_NONE, id,
                             sim_lie_word(l, member, status), accuser_id, sim_lie_end(l),
                             sim_lie_room(l));
}

void sim_lie_of_member(struct sim_lie *l)
{
    static const struct {
        uint32_t (*write)(struct sim_lie *l, enum sl_status status);
        enum sl_status status;
    } kinds[] = {
        {write_claim, SL_ALIVE},     {write_claim, SL_LEFT},      {write_accusation, SL_SUSPECT},
        {write_accusation, SL_DEAD}, {write_accusation, SL_LEFT},
    };
    const uint32_t i = sim_lie_among(l, l->plot->record_kinds, sizeof(kinds) / sizeof(kinds[0]));
    l->length_bytes += kinds[i].write(l, kinds[i].status);
}
