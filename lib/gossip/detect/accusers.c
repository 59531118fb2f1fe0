/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/accusers.h"

#include <string.h>

#include "lib/api/macros.h"
#include "lib/gossip/detect/detect_state.h"

/* A member that answers nobody is accused within one longest suspicion time. */
#define SETTLED_SUSPICIONS 4

/* The number of accusers that is enough for a death. This many accusations are spread. */
static uint32_t accusers_wanted(const struct sl_engine *e)
{
    return e->evidence.accusers_needed != 0 ? e->evidence.accusers_needed
                                            : sl_suspicion_confirmations(e) + 1;
}

/* ---- zones ---- */

/* A set of zones is SL_ZONE_NONE, or the index of its only zone, or this. */
#define SEVERAL UINT32_MAX

static uint32_t with_zone(uint32_t zones, uint32_t zone)
{
    if (zone == SL_ZONE_NONE || zone == zones)
        return zones;
    return zones == SL_ZONE_NONE ? zone : SEVERAL;
}

/* Small zones do not count, because they may have no accuser. */
static uint32_t zones_in_reach(const struct sl_engine *e)
{
    uint32_t zones = SL_ZONE_NONE;
    for (uint32_t i = 1; i < e->zones.count && zones != SEVERAL; i++) {
        if (e->zones.all[i].live_count >= SL_ZONE_RULE_MEMBERS_MIN && !e->zones.all[i].is_silent)
            zones = with_zone(zones, i);
    }
    return zones;
}

static uint32_t zone_of(const struct sl_engine *e, uint64_t id)
{
    uint32_t slot = sl_view_find(e->view, id, NULL);
    return slot == SL_SLOT_NONE ? SL_ZONE_NONE : sl_zones_of(&e->zones, slot);
}

/* The zones of all accusers except the one at `place`. */
static uint32_t zones_without(const struct sl_engine *e, const struct sl_suspicion *s,
                              uint32_t place)
{
    uint32_t zones = SL_ZONE_NONE;
    for (uint32_t i = 0; i < s->accuser_count; i++)
        zones = i == place ? zones : with_zone(zones, zone_of(e, s->accusers[i]));
    return zones;
}

static uint32_t zones_of(const struct sl_engine *e, const struct sl_suspicion *s)
{
    return zones_without(e, s, s->accuser_count);
}

/* ---- whose accusations count ---- */

/* Has this member been free of accusations for a time in which it must have answered probes? */
static bool is_settled(const struct sl_engine *e, uint32_t slot)
{
    uint64_t since_s = e->member->ages.since_s[slot];
    return e->now_ns - e->started_ns >=
           since_s * SL_SECOND_NS + SETTLED_SUSPICIONS * e->config.suspicion_max_ns;
}

bool sl_accusers_is_real(const struct sl_engine *e, uint32_t slot)
{
    return !e->evidence.is_signed || e->evidence.is_certified ||
           !sl_admission_is_provisional(e, slot) || is_settled(e, slot);
}

/* Anybody can invent an id, so an accuser must be a live member that has said so itself. */
static bool counts_as_accuser(const struct sl_engine *e, const struct sl_accuser *accuser)
{
    uint64_t word = 0;
    if (!e->evidence.is_signed || accuser->id == e->self_id)
        return true;
    if (!accuser->is_authentic)
        return false;
    uint32_t slot = sl_view_find(e->view, accuser->id, &word);
    return slot != SL_SLOT_NONE && sl_word_is_live(word) && sl_accusers_is_real(e, slot);
}

/* Zeroes mean no signature: this node has not signed yet, or another accuser sent its accusation
 * only in an answer to this node. */
static const uint8_t no_signature[SL_SIGNATURE_BYTES];

static void put(struct sl_engine *e, struct sl_suspicion *s, uint32_t place,
                const struct sl_accuser *accuser)
{
    s->accusers[place] = accuser->id;
    if (e->evidence.keeps_signatures)
        memcpy(e->detect->signatures[s - e->detect->suspicions].bytes[place],
               accuser->signature == NULL ? no_signature : accuser->signature, SL_SIGNATURE_BYTES);
}

/* In a full list, an accuser replaces another if that adds a first or a second zone to the list.
 * Returns the length of the list if it replaces none. */
static uint32_t place_for(const struct sl_engine *e, const struct sl_suspicion *s, uint64_t id)
{
    uint32_t place = s->accuser_count;
    if (!e->evidence.is_of_two_zones)
        return place;
    uint32_t zones = zones_of(e, s);
    if (with_zone(zones, zone_of(e, id)) == zones)
        return place;
    do
        place--; /* there are more accusers than zones, so one of them adds no zone */
    while (zones_without(e, s, place) != zones);
    return place;
}

bool sl_accusers_add(struct sl_engine *e, struct sl_suspicion *s, struct sl_accuser accuser)
{
    for (uint32_t i = 0; i < s->accuser_count; i++) {
        if (s->accusers[i] == accuser.id)
            return false;
    }
    if (!counts_as_accuser(e, &accuser))
        return false;
    uint32_t most = e->evidence.accusers_kept;
    uint32_t place = s->accuser_count < most ? s->accuser_count++ : place_for(e, s, accuser.id);
    if (place == most)
        return false;
    put(e, s, place, &accuser);
    return true;
}

bool sl_accusers_are_enough(const struct sl_engine *e, const struct sl_suspicion *s)
{
    return s->accuser_count >= accusers_wanted(e) &&
           (!e->evidence.is_of_two_zones || zones_in_reach(e) != SEVERAL ||
            zones_of(e, s) == SEVERAL);
}

bool sl_accusers_suffice(const struct sl_engine *e, const struct sl_suspicion *s)
{
    return e->evidence.accusers_needed == 0 || s->mine || sl_accusers_are_enough(e, s);
}

void sl_accusers_seek(struct sl_engine *e, const struct sl_suspicion *s, uint32_t slot,
                      bool first_hand)
{
    if (!sl_accusers_suffice(e, s) && sl_zones_is_open(&e->zones, slot) &&
        (first_hand || sl_choice_is_verifier(e, SL_VERIFIERS)))
        sl_probe_start(e, slot, SL_PROBE_FINAL, s->word);
}

void sl_accusers_keep(struct sl_engine *e, const struct sl_suspicion *s, uint32_t slot)
{
    if (!e->evidence.keeps_signatures)
        return;
    struct sl_accusers *w = &e->detect->accusers[slot % SL_ACCUSER_LISTS_MAX];
    w->id = sl_view_slot_id(e->view, slot);
    w->word = s->word;
    w->count = s->accuser_count;
    memcpy(w->accusers, s->accusers, sizeof(w->accusers));
    w->signatures = e->detect->signatures[s - e->detect->suspicions];
}

/* ---- rumors ---- */

/* The accusers that this node knows of a suspected or dead member. */
struct known {
    const uint64_t *accusers;
    struct sl_signatures *signatures;
    uint32_t count;
};

static struct known find(const struct sl_engine *e, uint32_t slot, uint64_t suspected)
{
    struct sl_detect_state *d = e->detect;
    struct sl_accusers *w = &d->accusers[slot % SL_ACCUSER_LISTS_MAX];
    struct sl_suspicion *s = sl_suspicion_of(e, slot);
    if (s != NULL)
        return (struct known){s->accusers, &d->signatures[s - d->suspicions], s->accuser_count};
    bool is_kept = w->id == sl_view_slot_id(e->view, slot) && w->word == suspected;
    return (struct known){w->accusers, &w->signatures, is_kept ? w->count : 0};
}

static bool is_signed(const struct known *k, uint32_t place)
{
    return memcmp(k->signatures->bytes[place], no_signature, SL_SIGNATURE_BYTES) != 0;
}

/* Signs this node's own accusation, once. false: this step has signed enough. */
static bool sign_own(struct sl_engine *e, const struct known *k, uint64_t id, uint64_t suspected)
{
    for (uint32_t i = 0; i < k->count; i++) {
        if (k->accusers[i] == e->self_id && !is_signed(k, i))
            return sl_signing_accuse(e, id, suspected, k->signatures->bytes[i]);
    }
    return true;
}

#define NO_PLACE SL_ACCUSERS_NEEDED

/* The first accuser with a signature, searching from `from` and wrapping around. */
static uint32_t find_signed(const struct known *k, uint32_t from, uint32_t except)
{
    for (uint32_t i = 0; i < k->count; i++) {
        uint32_t place = (from + i) % k->count;
        if (place != except && is_signed(k, place))
            return place;
    }
    return NO_PLACE;
}

static uint32_t write_one(const struct known *k, uint32_t place, uint8_t *out, uint32_t room_bytes,
                          uint64_t id, uint64_t word)
{
    return sl_record_write_signed_accusation(out, room_bytes, id, word, k->accusers[place],
                                             k->signatures->bytes[place]);
}

uint32_t sl_accusers_write(struct sl_engine *e, uint8_t *out, uint32_t room_bytes, uint32_t slot,
                           uint8_t record_type, uint64_t accuser_id)
{
    if (!e->evidence.keeps_signatures ||
        (record_type != SL_RECORD_SUSPECT && record_type != SL_RECORD_DEAD))
        return sl_claim_write(e, out, room_bytes, slot, record_type, accuser_id);
    uint64_t id = sl_view_slot_id(e->view, slot), word = sl_view_slot_word(e->view, slot);
    uint64_t suspected = sl_word_with_status(word, SL_SUSPECT);
    const struct known k = find(e, slot, suspected);
    uint32_t first = 0, other = NO_PLACE, bytes = 0;
    if (!sign_own(e, &k, id, suspected))
        return 0;
    while (first < k.count && k.accusers[first] != accuser_id)
        first++;
    uint32_t place = find_signed(&k, first, NO_PLACE);
    /* Where members sign, an unsigned accusation is only a reason to probe. Elsewhere it counts,
     * and distinct accusers shorten the suspicion. */
    bool is_only_unsigned = first < k.count && !is_signed(&k, first) && !e->evidence.is_signed;
    if (place == NO_PLACE || is_only_unsigned)
        return sl_claim_write(e, out, room_bytes, slot, record_type, accuser_id);
    /* A DEAD carries one more accuser, a different one each time, because receivers get it several
     * times. With all accusers, few deaths would fit into a frame. */
    if (record_type == SL_RECORD_DEAD)
        other = find_signed(&k, sl_random_below(&e->random, k.count), place);
    if (room_bytes < (other == NO_PLACE ? 1 : 2) * SL_RECORD_SIGNED_ACCUSATION_BYTES)
        return 0;
    if (other != NO_PLACE)
        bytes = write_one(&k, other, out, room_bytes, id, suspected);
    return bytes + write_one(&k, place, out + bytes, room_bytes - bytes, id, word);
}
