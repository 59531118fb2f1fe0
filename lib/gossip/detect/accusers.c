/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/accusers.h"

#include <string.h>

#include "lib/base/macros.h"
#include "lib/gossip/detect/detect_state.h"
#include "lib/wire/accusers_record.h"

/*
 * How long accusations by a member that has never replied to this node are distrusted, in multiples
 * of the maximum suspicion timeout. A fake member that never replies would be accused well within
 * this time.
 */
#define PROBATION_TIMEOUTS 4
/* The minimum in probe periods, because such a member must be probed before it is accused. */
#define PROBATION_PERIODS  10

struct sl_suspicion *sl_suspicion_find(const struct sl_engine *e, uint32_t slot)
{
    uint32_t entry = sl_slot_map_find(&e->detect->suspicion_map, slot);
    return entry == SL_ENTRY_NONE ? NULL : &e->detect->suspicions[entry];
}

uint32_t sl_accusers_expected_confirmations(const struct sl_engine *e)
{
    if (sl_health_is_mass_failure(&e->health))
        return 0;
    uint32_t other_peers = e->peers.count > 1 ? e->peers.count - 1 : 0;
    uint32_t expected = e->config.suspicion_confirmations;
    if (expected >= e->evidence.accusers_kept)
        expected = e->evidence.accusers_kept - 1u; /* not counting the first accuser */
    return other_peers < expected ? 0 : expected;
}

/* Return how many distinct accusers fully confirm a suspicion. */
static uint32_t accuser_threshold(const struct sl_engine *e)
{
    return e->evidence.accusers_needed != 0 ? e->evidence.accusers_needed
                                            : sl_accusers_expected_confirmations(e) + 1;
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
    if (suspicion->accuser_count < accuser_threshold(e))
        return false;
    const bool needs_two_zones =
        e->evidence.requires_two_zones && reachable_zones(e) == MULTIPLE_ZONES;
    return !needs_two_zones || accuser_zones(e, suspicion) == MULTIPLE_ZONES;
}

bool sl_accusers_allow_dead(const struct sl_engine *e, const struct sl_suspicion *suspicion)
{
    return e->evidence.accusers_needed == 0 || suspicion->has_failed_probe ||
           sl_accusers_meet_threshold(e, suspicion);
}

uint32_t sl_accusers_count_candidates(const struct sl_engine *e,
                                      const struct sl_suspicion *suspicion)
{
    const uint32_t zone = accuser_zones(e, suspicion);
    const uint32_t own = sl_zones_get_index(&e->zones, e->self_slot);
    const bool adds_second_zone =
        zone != MULTIPLE_ZONES && zone_set_add(zone, own) == MULTIPLE_ZONES;
    return e->peers.count - (adds_second_zone ? e->zones.all[zone].live_count : 0);
}

/* Return the accusers of the death that preceded the latest one by `age` deaths. */
static struct sl_accusers *get_saved_accusers(const struct sl_engine *e, uint32_t age)
{
    return &e->detect->accusers[(e->detect->next_accusers - 1 - age) % SL_ACCUSER_LISTS_MAX];
}

static struct sl_accusers *alloc_saved_accusers(struct sl_engine *e)
{
    e->detect->next_accusers++;
    struct sl_accusers *saved = get_saved_accusers(e, 0);
    saved->saved_ns = e->now_ns;
    return saved;
}

void sl_accusers_save_from_suspicion(struct sl_engine *e, const struct sl_suspicion *suspicion,
                                     uint32_t slot)
{
    if (!e->evidence.keeps_signatures)
        return;
    struct sl_accusers *saved = alloc_saved_accusers(e);
    saved->id = sl_view_slot_id(e->view, slot);
    saved->word = suspicion->word;
    saved->count = suspicion->accuser_count;
    memcpy(saved->accusers, suspicion->accusers, sizeof(saved->accusers));
    saved->signatures = e->detect->signatures[suspicion - e->detect->suspicions];
}

void sl_accusers_save_crash_notice(struct sl_engine *e, const struct sl_record *notice)
{
    if (notice->signature == NULL)
        return;
    struct sl_accusers *saved = alloc_saved_accusers(e);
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
    struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    if (suspicion != NULL)
        return (struct accuser_list){suspicion->accusers,
                                     &detect->signatures[suspicion - detect->suspicions],
                                     suspicion->accuser_count};
    const uint64_t id = sl_view_slot_id(e->view, slot);
    for (uint32_t age = 0; age < SL_ACCUSER_LISTS_MAX; age++) {
        struct sl_accusers *saved = get_saved_accusers(e, age);
        if (saved->id == id && saved->word == suspected)
            return (struct accuser_list){saved->accusers, &saved->signatures, saved->count};
    }
    return (struct accuser_list){.count = 0};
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

/* Return the index of the next signed accusation from `from` on, wrapping around, or NO_INDEX. */
static uint32_t find_signed_accusation(const struct accuser_list *list, uint32_t from)
{
    for (uint32_t i = 0; i < list->count; i++) {
        uint32_t index = (from + i) % list->count;
        if (is_signed(list, index))
            return index;
    }
    return NO_INDEX;
}

#define ACCUSATION_BYTES SL_RECORD_SIGNED_ACCUSATION_BYTES
#define FULL_LIST_BYTES  (SL_ACCUSERS_NEEDED * ACCUSATION_BYTES)

static bool is_known_accuser(const struct sl_want_accusers *want, uint64_t id)
{
    bool is_known = false;
    for (uint32_t i = 0; i < SL_KNOWN_ACCUSERS_MAX; i++)
        is_known |= want->known[i] == sl_accuser_fingerprint(id);
    return is_known;
}

/*
 * Write the accusation at `index` with the given word. Precede a DEAD with SUSPECT records of as
 * many other wanted accusers as fit.
 */
static uint32_t write_accusations(const struct accuser_list *list, uint32_t index,
                                  const struct sl_want_accusers *want, uint64_t word, uint8_t *out,
                                  uint32_t capacity)
{
    const uint64_t suspected = sl_word_with_status(word, SL_SUSPECT);
    uint32_t bytes = 0;
    for (uint32_t i = 0; word != suspected && i < list->count; i++) {
        const bool is_wanted =
            i != index && is_signed(list, i) && !is_known_accuser(want, list->accusers[i]);
        if (is_wanted && bytes + 2 * ACCUSATION_BYTES <= capacity)
            bytes += sl_record_write_signed_accusation(out + bytes, capacity - bytes, want->id,
                                                       suspected, list->accusers[i],
                                                       list->signatures->bytes[i]);
    }
    return bytes + sl_record_write_signed_accusation(out + bytes, capacity - bytes, want->id, word,
                                                     list->accusers[index],
                                                     list->signatures->bytes[index]);
}

/* Simultaneous deaths whose signatures fit in one gossip round at the default bandwidth limits. */
#define PUSHED_DEATHS_MAX 2

static bool has_many_deaths(const struct sl_engine *e)
{
    const struct sl_accusers *earlier = get_saved_accusers(e, PUSHED_DEATHS_MAX);
    return earlier->id != 0 &&
           get_saved_accusers(e, 0)->saved_ns - earlier->saved_ns < e->config.suspicion_max_ns;
}

/* A crash notice always carries its signature, which is the only one that it needs. */
static bool should_push_signatures(const struct sl_engine *e, uint8_t record_type,
                                   bool is_crash_notice)
{
    if (record_type == SL_RECORD_DEAD && e->evidence.is_signed)
        return is_crash_notice || !has_many_deaths(e);
    return e->evidence.keeps_signatures &&
           (record_type == SL_RECORD_SUSPECT || record_type == SL_RECORD_DEAD);
}

uint32_t sl_accusers_write_record(struct sl_engine *e, uint8_t *out, uint32_t capacity,
                                  uint32_t slot, uint8_t record_type, uint64_t accuser_id)
{
    uint64_t id = sl_view_slot_id(e->view, slot), word = sl_view_slot_word(e->view, slot);
    if (!should_push_signatures(e, record_type, accuser_id == id))
        return sl_claim_write(e, out, capacity, slot, record_type, accuser_id);
    uint64_t suspected = sl_word_with_status(word, SL_SUSPECT);
    const struct accuser_list list = find_accusers(e, slot, suspected);
    uint32_t first = 0;
    if (!sign_own_accusation(e, &list, id, suspected))
        return 0;
    while (first < list.count && list.accusers[first] != accuser_id)
        first++;
    uint32_t index = find_signed_accusation(&list, first);
    /*
     * While signing is enabled but not enforced, an unsigned accusation counts as a confirmation,
     * so forward it as is instead of substituting a signed one.
     */
    bool is_only_unsigned =
        first < list.count && !is_signed(&list, first) && !e->evidence.is_signed;
    if (index == NO_INDEX || is_only_unsigned)
        return sl_claim_write(e, out, capacity, slot, record_type, accuser_id);
    return write_accusations(&list, index, &(struct sl_want_accusers){.id = id}, word, out,
                             capacity);
}

/* ---- Requests for signatures ---- */

static_assert(SL_KNOWN_ACCUSERS_MAX < SL_ACCUSERS_NEEDED, "a reply must have space for the DEAD");

static uint32_t reply_bytes(const struct sl_want_accusers *want)
{
    uint32_t bytes = FULL_LIST_BYTES;
    for (uint32_t i = 0; i < SL_KNOWN_ACCUSERS_MAX; i++)
        bytes -= want->known[i] != 0 ? ACCUSATION_BYTES : 0;
    return bytes;
}

/*
 * Return true and fill in `want` if the record is an unsigned DEAD that signatures would confirm.
 */
static bool make_request(const struct sl_engine *e, const struct sl_record *record,
                         struct sl_want_accusers *want)
{
    uint64_t stored = 0;
    if (record->type != SL_RECORD_DEAD || record->signature != NULL || record->id == e->self_id)
        return false;
    const uint32_t slot = sl_view_find(e->view, record->id, &stored);
    if (slot == SL_SLOT_NONE || !sl_word_is_live(stored) || record->word < stored)
        return false;
    *want = (struct sl_want_accusers){.id = record->id};
    const struct sl_suspicion *suspicion = sl_suspicion_find(e, slot);
    if (suspicion == NULL)
        return true;
    /* Accusers of an incarnation that this node has missed can only make the DEAD pending. */
    if (sl_signing_is_future_incarnation(e, stored, record->word))
        return suspicion->death_accuser_id == 0;
    const bool has_enough = sl_accusers_meet_threshold(e, suspicion);
    if (!has_enough && suspicion->accuser_count == SL_ACCUSERS_NEEDED)
        return true; /* a zone is missing, so request the whole list */
    for (uint32_t i = 0; i < suspicion->accuser_count && i < SL_KNOWN_ACCUSERS_MAX; i++)
        want->known[i] = sl_accuser_fingerprint(suspicion->accusers[i]);
    return !has_enough || suspicion->death_accuser_id == 0;
}

static void send_requests(struct sl_engine *e, const struct sl_input *input,
                          const struct sl_want_accusers *wants, uint32_t count)
{
    struct sl_buffer buffer;
    uint32_t length;
    const uint32_t request_bytes = SL_HEADER_BYTES + count * SL_WANT_ACCUSERS_BYTES;
    if (sl_engine_max_reply_bytes(e, input, SL_CLASS_SUSPICION) < request_bytes ||
        !sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    for (uint32_t i = 0; i < count; i++)
        length += sl_want_accusers_write(buffer.bytes + length, &wants[i]);
    sl_engine_send_reply(e, input, &buffer, length, SL_CLASS_SUSPICION, 0);
}

void sl_accusers_request_missing(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    struct sl_want_accusers wants[SL_WANT_ACCUSERS_MAX];
    struct sl_record record;
    enum sl_wire_error error;
    uint32_t count = 0, expected_bytes = 0;
    /* Anti-entropy also delivers the other side's deaths after a partition, which need a probe. */
    const uint8_t type = input->header.type;
    if (!e->evidence.is_signed || type == SL_FRAME_SYNC || type == SL_FRAME_SYNC_REQUEST)
        return;
    while (count < SL_WANT_ACCUSERS_MAX && sl_record_next(&cursor, &record, &error)) {
        if (!make_request(e, &record, &wants[count]))
            continue;
        expected_bytes += reply_bytes(&wants[count]);
        if (expected_bytes > sl_budget_accuser_bytes(e))
            break;
        count++;
    }
    if (count > 0)
        send_requests(e, input, wants, count);
}

/* Write up to FULL_LIST_BYTES of accusations, or nothing unless the member is DEAD. */
static uint32_t write_reply(struct sl_engine *e, const struct sl_want_accusers *want, uint8_t *out)
{
    uint64_t word = 0;
    const uint32_t slot = sl_view_find(e->view, want->id, &word);
    if (slot == SL_SLOT_NONE || sl_word_status(word) != SL_DEAD)
        return 0;
    const uint64_t suspected = sl_word_with_status(word, SL_SUSPECT);
    const struct accuser_list list = find_accusers(e, slot, suspected);
    (void)sign_own_accusation(e, &list, want->id, suspected);
    uint32_t first = 0;
    while (first < list.count && is_known_accuser(want, list.accusers[first]))
        first++;
    const uint32_t index = find_signed_accusation(&list, first);
    return index == NO_INDEX ? 0
                             : write_accusations(&list, index, want, word, out, reply_bytes(want));
}

static void send_accusations(struct sl_engine *e, const struct sl_input *input,
                             const uint8_t *records, uint32_t bytes)
{
    for (uint32_t at = 0; at < bytes;) {
        const uint32_t limit = sl_engine_max_reply_bytes(e, input, SL_CLASS_SUSPICION);
        struct sl_buffer buffer;
        uint32_t length;
        if (limit < SL_HEADER_BYTES + ACCUSATION_BYTES ||
            !sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
            return;
        for (; at < bytes && length + ACCUSATION_BYTES <= limit; at += ACCUSATION_BYTES) {
            memcpy(buffer.bytes + length, records + at, ACCUSATION_BYTES);
            length += ACCUSATION_BYTES;
        }
        sl_engine_send_reply(e, input, &buffer, length, SL_CLASS_SUSPICION, 0);
    }
}

void sl_accusers_handle_requests(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    uint8_t records[SL_WANT_ACCUSERS_MAX * FULL_LIST_BYTES];
    struct sl_want_accusers want;
    uint32_t bytes = 0;
    if (!e->evidence.keeps_signatures)
        return;
    for (uint32_t i = 0; i < SL_WANT_ACCUSERS_MAX && sl_want_accusers_next(&cursor, &want); i++) {
        if (!sl_work_try_charge_cpu(e, sl_work_select_cpu_account(e, input, false),
                                    SL_COST_REPLY_NS))
            break;
        bytes += write_reply(e, &want, records + bytes);
    }
    send_accusations(e, input, records, bytes);
}
