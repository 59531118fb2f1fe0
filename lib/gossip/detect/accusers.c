/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/accusers.h"

#include <string.h>

#include "lib/api/macros.h"
#include "lib/gossip/detect/detect_state.h"

/*
 * How long accusations by a member that has never replied to this node are distrusted, in multiples
 * of the maximum suspicion timeout. A fake member that never replies would be accused well within
 * this time.
 */
#define PROBATION_TIMEOUTS 4
/* The minimum in probe periods, because such a member must be probed before it is accused. */
#define PROBATION_PERIODS  10

/* Return how many distinct accusers fully confirm a suspicion. */
static uint32_t accuser_threshold(const struct sl_engine *e)
{
    return e->evidence.accusers_needed != 0 ? e->evidence.accusers_needed
                                            : sl_suspicion_expected_confirmations(e) + 1;
}

/* ---- zones ---- */

/*
 * A zone set is encoded as SL_ZONE_NONE if empty, as the index of its only zone, or as
 * MULTIPLE_ZONES.
 */
#define MULTIPLE_ZONES UINT32_MAX

static uint32_t zone_set_add(uint32_t zones, uint32_t zone)
{
    if (zone == SL_ZONE_NONE || zone == zones)
        return zones;
    return zones == SL_ZONE_NONE ? zone : MULTIPLE_ZONES;
}

/*
 * Return the set of zones that still reply to this node. Small zones are left out, because they may
 * have no accuser.
 */
static uint32_t reachable_zones(const struct sl_engine *e)
{
    uint32_t zones = SL_ZONE_NONE;
    for (uint32_t i = 1; i < e->zones.count && zones != MULTIPLE_ZONES; i++) {
        if (e->zones.all[i].live_count >= SL_ZONE_RULE_MEMBERS_MIN && !e->zones.all[i].is_silent)
            zones = zone_set_add(zones, i);
    }
    return zones;
}

static uint32_t get_member_zone(const struct sl_engine *e, uint64_t id)
{
    uint32_t slot = sl_view_find(e->view, id, NULL);
    return slot == SL_SLOT_NONE ? SL_ZONE_NONE : sl_zones_get_index(&e->zones, slot);
}

/* Return the set of the accusers' zones, ignoring the accuser at `index`. */
static uint32_t accuser_zones_except(const struct sl_engine *e,
                                     const struct sl_suspicion *suspicion, uint32_t index)
{
    uint32_t zones = SL_ZONE_NONE;
    for (uint32_t i = 0; i < suspicion->accuser_count; i++)
        zones =
            i == index ? zones : zone_set_add(zones, get_member_zone(e, suspicion->accusers[i]));
    return zones;
}

static uint32_t accuser_zones(const struct sl_engine *e, const struct sl_suspicion *suspicion)
{
    return accuser_zones_except(e, suspicion, suspicion->accuser_count);
}

/* ---- Accuser eligibility ---- */

/* Return true if the member's state word has been unchanged for the whole probation. */
static bool is_past_probation(const struct sl_engine *e, uint32_t slot)
{
    uint64_t since_s = e->member->ages.since_s[slot];
    uint64_t probation_ns = SL_MAX(PROBATION_TIMEOUTS * e->config.suspicion_max_ns,
                                   PROBATION_PERIODS * e->config.probe_period_ns);
    return e->now_ns - e->started_ns >= since_s * SL_SECOND_NS + probation_ns;
}

bool sl_accusers_is_credible(const struct sl_engine *e, uint32_t slot)
{
    return !e->evidence.is_signed || e->evidence.is_certified ||
           !sl_admission_is_provisional(e, slot) || is_past_probation(e, slot);
}

/*
 * With signing enforced, an accuser must be this node, or an authenticated live member that is
 * unlikely to be fake (sl_accusers_is_credible()).
 */
static bool is_eligible_accuser(const struct sl_engine *e, const struct sl_accuser *accuser)
{
    uint64_t word = 0;
    if (!e->evidence.is_signed || accuser->id == e->self_id)
        return true;
    if (!accuser->is_authentic)
        return false;
    uint32_t slot = sl_view_find(e->view, accuser->id, &word);
    return slot != SL_SLOT_NONE && sl_word_is_live(word) && sl_accusers_is_credible(e, slot);
}

/*
 * All-zero signature of a local accusation that is not signed yet, or of an accusation that arrived
 * unsigned.
 */
static const uint8_t no_signature[SL_SIGNATURE_BYTES];

static void store_accuser(struct sl_engine *e, struct sl_suspicion *suspicion, uint32_t index,
                          const struct sl_accuser *accuser)
{
    suspicion->accusers[index] = accuser->id;
    if (e->evidence.keeps_signatures)
        memcpy(e->detect->signatures[suspicion - e->detect->suspicions].bytes[index],
               accuser->signature == NULL ? no_signature : accuser->signature, SL_SIGNATURE_BYTES);
}

/*
 * In a full list, return the entry to replace if the new accuser improves zone diversity. Otherwise
 * return the length of the list.
 */
static uint32_t find_replaceable_accuser(const struct sl_engine *e,
                                         const struct sl_suspicion *suspicion, uint64_t id)
{
    uint32_t index = suspicion->accuser_count;
    if (!e->evidence.requires_two_zones)
        return index;
    uint32_t zones = accuser_zones(e, suspicion);
    if (zone_set_add(zones, get_member_zone(e, id)) == zones)
        return index;
    do
        index--; /* there are more accusers than zones, so one of them adds no zone */
    while (accuser_zones_except(e, suspicion, index) != zones);
    return index;
}

bool sl_accusers_add(struct sl_engine *e, struct sl_suspicion *suspicion, struct sl_accuser accuser)
{
    for (uint32_t i = 0; i < suspicion->accuser_count; i++) {
        if (suspicion->accusers[i] == accuser.id)
            return false;
    }
    if (!is_eligible_accuser(e, &accuser))
        return false;
    uint32_t max = e->evidence.accusers_kept;
    uint32_t index = suspicion->accuser_count < max
                         ? suspicion->accuser_count++
                         : find_replaceable_accuser(e, suspicion, accuser.id);
    if (index == max)
        return false;
    store_accuser(e, suspicion, index, &accuser);
    return true;
}

bool sl_accusers_meet_threshold(const struct sl_engine *e, const struct sl_suspicion *suspicion)
{
    return suspicion->accuser_count >= accuser_threshold(e) &&
           (!e->evidence.requires_two_zones || reachable_zones(e) != MULTIPLE_ZONES ||
            accuser_zones(e, suspicion) == MULTIPLE_ZONES);
}

bool sl_accusers_allow_dead(const struct sl_engine *e, const struct sl_suspicion *suspicion)
{
    return e->evidence.accusers_needed == 0 || suspicion->has_failed_probe ||
           sl_accusers_meet_threshold(e, suspicion);
}

void sl_accusers_probe_to_confirm(struct sl_engine *e, const struct sl_suspicion *suspicion,
                                  uint32_t slot, bool from_accuser)
{
    if (!sl_accusers_allow_dead(e, suspicion) && sl_zones_is_responsive(&e->zones, slot) &&
        (from_accuser || sl_select_should_self_verify(e, SL_VERIFIERS)))
        sl_probe_start(e, slot, SL_PROBE_FINAL, suspicion->word);
}

void sl_accusers_save_from_suspicion(struct sl_engine *e, const struct sl_suspicion *suspicion,
                                     uint32_t slot)
{
    if (!e->evidence.keeps_signatures)
        return;
    struct sl_accusers *saved = &e->detect->accusers[slot % SL_ACCUSER_LISTS_MAX];
    saved->id = sl_view_slot_id(e->view, slot);
    saved->word = suspicion->word;
    saved->count = suspicion->accuser_count;
    memcpy(saved->accusers, suspicion->accusers, sizeof(saved->accusers));
    saved->signatures = e->detect->signatures[suspicion - e->detect->suspicions];
}

void sl_accusers_save_crash_notice(struct sl_engine *e, uint32_t slot,
                                   const struct sl_record *notice)
{
    if (notice->signature == NULL)
        return;
    struct sl_accusers *saved = &e->detect->accusers[slot % SL_ACCUSER_LISTS_MAX];
    saved->id = saved->accusers[0] = notice->id;
    saved->word = sl_word_with_status(notice->word, SL_SUSPECT);
    saved->count = 1;
    memcpy(saved->signatures.bytes[0], notice->signature, SL_SIGNATURE_BYTES);
}

/* ---- rumors ---- */

/* The accusers of a SUSPECT or DEAD member. */
struct accuser_list {
    const uint64_t *accusers;
    struct sl_signatures *signatures;
    uint32_t count;
};

static struct accuser_list find_accusers(const struct sl_engine *e, uint32_t slot,
                                         uint64_t suspected)
{
    struct sl_detect_state *detect = e->detect;
    struct sl_accusers *saved = &detect->accusers[slot % SL_ACCUSER_LISTS_MAX];
    struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    if (suspicion != NULL)
        return (struct accuser_list){suspicion->accusers,
                                     &detect->signatures[suspicion - detect->suspicions],
                                     suspicion->accuser_count};
    bool is_kept = saved->id == sl_view_slot_id(e->view, slot) && saved->word == suspected;
    return (struct accuser_list){saved->accusers, &saved->signatures, is_kept ? saved->count : 0};
}

static bool is_signed(const struct accuser_list *list, uint32_t index)
{
    return memcmp(list->signatures->bytes[index], no_signature, SL_SIGNATURE_BYTES) != 0;
}

/*
 * Sign this node's accusation if it is in the list and still unsigned. Return false if the limit on
 * signatures per engine step has been reached.
 */
static bool sign_own_accusation(struct sl_engine *e, const struct accuser_list *list, uint64_t id,
                                uint64_t suspected)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->accusers[i] == e->self_id && !is_signed(list, i))
            return sl_signing_sign_accusation(e, id, suspected, list->signatures->bytes[i]);
    }
    return true;
}

#define NO_INDEX SL_ACCUSERS_NEEDED

/*
 * Return the index of the next signed accusation, starting at `from` and wrapping around. Skip the
 * index `except`. Return NO_INDEX if there is none.
 */
static uint32_t find_signed_accusation(const struct accuser_list *list, uint32_t from,
                                       uint32_t except)
{
    for (uint32_t i = 0; i < list->count; i++) {
        uint32_t index = (from + i) % list->count;
        if (index != except && is_signed(list, index))
            return index;
    }
    return NO_INDEX;
}

static uint32_t write_accusation(const struct accuser_list *list, uint32_t index, uint8_t *out,
                                 uint32_t capacity, uint64_t id, uint64_t word)
{
    return sl_record_write_signed_accusation(out, capacity, id, word, list->accusers[index],
                                             list->signatures->bytes[index]);
}

uint32_t sl_accusers_write_record(struct sl_engine *e, uint8_t *out, uint32_t capacity,
                                  uint32_t slot, uint8_t record_type, uint64_t accuser_id)
{
    if (!e->evidence.keeps_signatures ||
        (record_type != SL_RECORD_SUSPECT && record_type != SL_RECORD_DEAD))
        return sl_claim_write(e, out, capacity, slot, record_type, accuser_id);
    uint64_t id = sl_view_slot_id(e->view, slot), word = sl_view_slot_word(e->view, slot);
    uint64_t suspected = sl_word_with_status(word, SL_SUSPECT);
    const struct accuser_list list = find_accusers(e, slot, suspected);
    uint32_t first = 0, other = NO_INDEX, bytes = 0;
    if (!sign_own_accusation(e, &list, id, suspected))
        return 0;
    while (first < list.count && list.accusers[first] != accuser_id)
        first++;
    uint32_t index = find_signed_accusation(&list, first, NO_INDEX);
    /*
     * While signing is enabled but not enforced, an unsigned accusation counts as a confirmation,
     * so forward it as is instead of substituting a signed one.
     */
    bool is_only_unsigned =
        first < list.count && !is_signed(&list, first) && !e->evidence.is_signed;
    if (index == NO_INDEX || is_only_unsigned)
        return sl_claim_write(e, out, capacity, slot, record_type, accuser_id);
    /*
     * Send one more random accuser with each DEAD. Receivers collect the rest from other copies,
     * and more DEAD records fit in a frame.
     */
    if (record_type == SL_RECORD_DEAD)
        other = find_signed_accusation(&list, sl_random_below(&e->random, list.count), index);
    if (capacity < (other == NO_INDEX ? 1 : 2) * SL_RECORD_SIGNED_ACCUSATION_BYTES)
        return 0;
    if (other != NO_INDEX)
        bytes = write_accusation(&list, other, out, capacity, id, suspected);
    return bytes + write_accusation(&list, index, out + bytes, capacity - bytes, id, word);
}
