/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Probes: PINGs to a member, then PING_REQs to helpers (SWIM, section 3.1). Probes may overlap, and
 * tries need not wait for a round trip: a late ACK of any try ends the probe with success. Every
 * PING carries the word that the prober holds of its target, so that an accused member learns of it
 * from the probe itself (Lifeguard's buddy system).
 */
#include <string.h>

#include "lib/gossip/detect/detect_state.h"

/* On the wire the number's low bits are the try, the next ones the probe's index. */
#define NUMBERS (SL_PROBES_MAX * SL_TRIES_MAX)

_Static_assert(SL_PROBES_MAX == 64, "one bit each says which probes are under way");
_Static_assert(SL_HELPERS_MAX <= 16, "one bit each says who sent a receipt");

static struct sl_probe *by_number(struct sl_engine *e, uint32_t number)
{
    struct sl_probe *p = &e->detect->probes[number % NUMBERS / SL_TRIES_MAX];
    const uint32_t first = number - number % SL_TRIES_MAX;
    bool same = p->purpose != SL_PROBE_FREE &&
                (p->number == first || (p->other.tries > 0 && p->other.number == first));
    return same ? p : NULL;
}

static void renumber(struct sl_engine *e, struct sl_probe *p)
{
    p->number = sl_answers_number(e, NUMBERS, p->timer.index * SL_TRIES_MAX);
    if (e->planes != NULL)
        p->other.number = sl_answers_number(e, NUMBERS, p->timer.index * SL_TRIES_MAX);
}

static struct sl_probe *take_free(struct sl_engine *e)
{
    if (e->detect->probes_used == UINT64_MAX)
        return NULL;
    uint32_t i = (uint32_t)__builtin_ctzll(~e->detect->probes_used);
    struct sl_probe *p = &e->detect->probes[i];
    struct sl_timer timer = p->timer;
    memset(p, 0, sizeof(*p));
    p->timer = timer;
    p->started_ns = e->now_ns;
    renumber(e, p);
    e->detect->probes_used |= 1ull << i;
    return p;
}

void sl_probe_release(struct sl_engine *e, struct sl_probe *p)
{
    sl_timer_cancel(&e->timers, &p->timer);
    p->purpose = SL_PROBE_FREE;
    e->detect->probes_used &= ~(1ull << p->timer.index);
}

bool sl_probe_is_under_way(const struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose)
{
    for (uint64_t left = e->detect->probes_used; left != 0; left &= left - 1) {
        const struct sl_probe *p = &e->detect->probes[__builtin_ctzll(left)];
        if (p->purpose == purpose && p->slot == slot)
            return true;
    }
    return false;
}

struct sl_round_trip *sl_probe_round_trip(struct sl_engine *e, uint32_t slot)
{
    return &e->detect
                ->round_trips[sl_zones_of(&e->zones, slot == SL_SLOT_NONE ? e->self_slot : slot)];
}

static struct sl_probe_plan plan_for(struct sl_engine *e, uint32_t slot,
                                     enum sl_probe_purpose purpose)
{
    return sl_probe_plan_make(&e->config, sl_probe_round_trip(e, slot), &e->health,
                              purpose == SL_PROBE_FINAL);
}

uint64_t sl_probe_window_ns(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose)
{
    struct sl_probe_plan plan = plan_for(e, slot, purpose);
    if (e->peers.count <= 1)
        plan.helpers = 0;
    return sl_probe_plan_window_ns(&plan);
}

/* ---- starting a probe ---- */

static uint32_t canary_helpers(const struct sl_engine *e)
{
    return e->config.probe_helpers < SL_CANARY_HELPERS ? e->config.probe_helpers
                                                       : SL_CANARY_HELPERS;
}

uint32_t sl_probe_pings(const struct sl_engine *e, uint32_t zone)
{
    return sl_probe_plan_make(&e->config, &e->detect->round_trips[zone], &e->health, false).tries +
           canary_helpers(e);
}

/* Helpers that replace one try of a bare probe. Without them, a young cluster that loses
 * frames would accuse members all the time. */
#define HELPERS_PER_TRY 2

/* A cheap probe, which expects no answer, sends one try and waits as long as for all of them. So
 * does a bare one. A probe of a whole zone asks helpers once. */
static void limit_plan(struct sl_engine *e, struct sl_probe *p)
{
    if (p->purpose == SL_PROBE_CANARY) {
        p->plan.helper_rounds = 1;
        p->plan.helpers = canary_helpers(e);
    }
    if (!p->cheap && !p->is_bare)
        return;
    if (!p->cheap && p->purpose != SL_PROBE_CANARY && p->plan.helpers > 0) {
        const uint32_t helpers = p->plan.helpers + HELPERS_PER_TRY * (p->plan.tries - 1);
        p->plan.helpers = helpers < SL_HELPERS_MAX ? helpers : SL_HELPERS_MAX;
    }
    p->plan.last_wait_ns += (p->plan.tries - 1) * p->plan.try_interval_ns;
    p->plan.tries = 1;
    if (p->cheap && p->purpose != SL_PROBE_CANARY)
        p->plan.helpers = 0;
}

static void prepare(struct sl_engine *e, struct sl_probe *p, enum sl_probe_purpose purpose,
                    uint32_t slot, uint64_t word)
{
    p->purpose = purpose;
    p->slot = slot;
    p->word = word;
    p->plan = plan_for(e, slot, purpose);
    limit_plan(e, p);
}

/* Does the member's address allow a probe now? */
static bool may_begin(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                      const struct sl_endpoint *at)
{
    if (!sl_endpoint_is_set(at)) /* a joining node may not know the bridges yet */
        return purpose != SL_PROBE_RECONNECT && purpose != SL_PROBE_CANARY &&
               e->phase == SL_PHASE_MEMBER;
    if (sl_view_is_validated_in(e->view, slot, at->plane))
        return true;
    if (purpose == SL_PROBE_RECONNECT)
        return sl_silent_addresses_is_free(&e->silent, at, e->now_ns);
    const enum sl_probe_urgency urgency = purpose == SL_PROBE_FINAL   ? SL_URGENCY_FINAL
                                          : purpose == SL_PROBE_CHECK ? SL_URGENCY_SAID_DEAD
                                                                      : SL_URGENCY_NONE;
    return sl_silent_addresses_probe(&e->silent, at, sl_view_slot_id(e->view, slot), e->now_ns,
                                     urgency);
}

/* A member that claims a crowded address in one plane is still probed in the other. */
static bool find_address(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                         struct sl_endpoint *at)
{
    *at = sl_probe_first_address(e, slot);
    if (may_begin(e, slot, purpose, at))
        return true;
    if (e->planes == NULL || !sl_endpoint_is_set(at))
        return false;
    *at = sl_engine_endpoint_in(e, slot, at->plane ^ 1u);
    return sl_endpoint_is_set(at) && may_begin(e, slot, purpose, at);
}

static void probe_try(struct sl_engine *e, struct sl_probe *p, uint64_t due_ns);

bool sl_probe_start(struct sl_engine *e, uint32_t slot, enum sl_probe_purpose purpose,
                    uint64_t word)
{
    struct sl_endpoint endpoint;
    if (sl_probe_is_under_way(e, slot, purpose) || sl_engine_denies_slot(e, slot) ||
        e->detect->probes_used == UINT64_MAX || !find_address(e, slot, purpose, &endpoint))
        return false;
    struct sl_probe *p = take_free(e);
    p->is_bare = !sl_view_is_validated_in(e->view, slot, endpoint.plane);
    p->target_id = sl_view_slot_id(e->view, slot);
    p->endpoint = endpoint;
    if (e->planes != NULL && sl_endpoint_is_set(&endpoint))
        p->other.at = sl_engine_endpoint_in(e, slot, endpoint.plane ^ 1u);
    p->zone = sl_zones_of(&e->zones, slot);
    p->cheap = purpose == SL_PROBE_RECONNECT || !sl_zones_is_open(&e->zones, slot);
    SL_STAT(e, probes);
    prepare(e, p, purpose, slot, word);
    if (sl_endpoint_is_set(&endpoint)) {
        sl_count(&e->detect->counts.started_v4, sl_endpoint_is_v4(&endpoint));
        probe_try(e, p, e->now_ns);
    } else {
        sl_bridges_begin(e, &p->bridges, slot);
        sl_timer_set(&e->timers, &p->timer, e->now_ns);
    }
    return true;
}

bool sl_probe_start_conflict(struct sl_engine *e, const struct sl_endpoint *endpoint, uint64_t word,
                             uint64_t wait_ns)
{
    if (sl_probe_is_under_way(e, SL_SLOT_NONE, SL_PROBE_CONFLICT))
        return false;
    struct sl_probe *p = take_free(e);
    if (p == NULL)
        return false;
    p->target_id = e->self_id;
    p->endpoint = *endpoint;
    if (endpoint->plane == 0)
        p->other.at = e->detect->rival_second;
    prepare(e, p, SL_PROBE_CONFLICT, SL_SLOT_NONE, word);
    sl_timer_set(&e->timers, &p->timer, e->now_ns + wait_ns);
    return true;
}

bool sl_probe_measures_health(const struct sl_probe *p)
{
    return p->purpose != SL_PROBE_CONFLICT && p->purpose != SL_PROBE_CANARY && !p->cheap;
}

/* ---- own stalls ---- */

static void start_over(struct sl_engine *e, struct sl_probe *p, uint64_t at_ns)
{
    renumber(e, p);
    p->tries = p->other.tries = 0;
    p->helper_rounds = 0;
    p->helper_count = 0;
    p->near_helpers = p->second_helpers = 0;
    p->receipts = 0;
    sl_timer_set(&e->timers, &p->timer, at_ns);
}

void sl_probe_put_off_all(struct sl_engine *e, uint64_t by_ns, bool answers_lost,
                          uint64_t patience_ns)
{
    for (uint64_t left = e->detect->probes_used; left != 0; left &= left - 1) {
        struct sl_probe *p = &e->detect->probes[__builtin_ctzll(left)];
        if (e->now_ns - p->started_ns >= patience_ns || !sl_timer_is_set(&p->timer))
            continue;
        /* The last probe before DEAD always starts over. */
        if (answers_lost || p->purpose == SL_PROBE_FINAL)
            start_over(e, p, e->now_ns + p->plan.try_interval_ns + (answers_lost ? by_ns : 0));
        else
            sl_timer_set(&e->timers, &p->timer, p->timer.deadline_ns + by_ns);
    }
}

/* ---- frames: PINGs to the target, PING_REQs to helpers, and who has answered ---- */

/* The word that the PING shows its target: the greater of the probe's word and the current one. */
static uint64_t shown_word(const struct sl_engine *e, const struct sl_probe *p)
{
    if (p->slot == SL_SLOT_NONE || sl_view_slot_id(e->view, p->slot) != p->target_id)
        return p->purpose == SL_PROBE_CONFLICT ? 0 : p->word;
    return sl_word_merge(p->word, sl_view_slot_word(e->view, p->slot));
}

/* Adds rumours, or padding that tests whether longer frames pass. */
static uint32_t load_first(struct sl_engine *e, const struct sl_probe *p, uint8_t *frame,
                           uint32_t length_bytes, struct sl_payload *payload)
{
    uint32_t zone = sl_pmtu_zone(e, p->slot);
    uint32_t test_bytes = sl_pmtu_test_bytes(e, zone);
    if (test_bytes == 0)
        return sl_gossip_load(e, frame, length_bytes, sl_pmtu_bytes(e, zone), payload);
    sl_record_write_pad(frame + length_bytes, test_bytes - length_bytes);
    return test_bytes;
}

/* Members do not pass this node's claim on if they hold another node's claim of this name with the
 * same word, or that node's key. So the PING itself shows the claim to that node. */
static bool shows_claim(const struct sl_engine *e, const struct sl_probe *p)
{
    return p->purpose == SL_PROBE_CONFLICT && e->phase == SL_PHASE_MEMBER &&
           p->word <= e->self_word;
}

/* An address that has not answered gets one PING a second. A probe that waits for its first PING
 * has not really begun. */
static bool is_due(struct sl_engine *e, struct sl_probe *p)
{
    if (!p->is_bare)
        return true;
    if (p->first_bytes == 0)
        p->started_ns = e->now_ns;
    return sl_silent_addresses_ping(&e->silent, &p->endpoint, e->now_ns,
                                    p->purpose != SL_PROBE_RECONNECT);
}

uint32_t sl_probe_ping(struct sl_engine *e, const struct sl_probe *p, const struct sl_endpoint *to,
                       uint32_t number, bool may_be_long)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_begin(e, SL_FRAME_PING, number | sl_answers_way(e, p->slot), &buffer, &length))
        return 0;
    struct sl_probe_body body = {p->target_id, e->self_id, shown_word(e, p)};
    sl_probe_body_write(buffer.bytes, &body);
    struct sl_payload payload = {.count = 0};
    if (may_be_long)
        length = load_first(e, p, buffer.bytes, length, &payload);
    if (shows_claim(e, p))
        length += sl_claim_write(e, buffer.bytes + length, SL_FRAME_BYTES_MIN - length,
                                 e->self_slot, SL_RECORD_ALIVE, 0);
    buffer.flow = number % SL_TRIES_MAX;
    sl_engine_send_for(e, &buffer, length, SL_CLASS_PROBE, to,
                       p->slot != SL_SLOT_NONE ? p->target_id : 0);
    sl_meter_add(&e->ping_meter, e->now_ns, length);
    sl_gossip_charge(e, &payload, 1);
    return length;
}

static bool send_ping(struct sl_engine *e, struct sl_probe *p)
{
    bool is_mute = e->is_revoked && !p->cheap; /* else it would accuse the members that refuse it */
    if (is_mute || !sl_budget_ping(e) || !is_due(e, p))
        return false;
    /* Further tries are short, because the path may have dropped a long first one. An address that
     * has not answered gets no news. */
    const bool may_be_long =
        p->purpose == SL_PROBE_ROUND && !p->cheap && p->tries == 0 && !p->is_bare;
    const uint32_t length = sl_probe_ping(e, p, &p->endpoint, p->number + p->tries, may_be_long);
    if (length == 0)
        return false;
    if (sl_probe_wants_both(p))
        sl_probe_try_other(e, p);
    if (p->tries == 0) {
        p->first_bytes = length;
        p->first_try_ns = e->now_ns;
    }
    p->sent_us[p->tries++] = (uint32_t)((e->now_ns - p->first_try_ns) / 1000);
    return true;
}

/* Sends the next PING, which was due at `due_ns`, and sets the time of the probe's next step. */
static void probe_try(struct sl_engine *e, struct sl_probe *p, uint64_t due_ns)
{
    /* Without a buffer, at the byte cap, or before the address's turn, no PING was sent, so the try
     * is put off and not counted. */
    bool is_last = send_ping(e, p) && p->tries == p->plan.tries;
    sl_timer_set(&e->timers, &p->timer,
                 due_ns + (is_last ? p->plan.last_wait_ns : p->plan.try_interval_ns));
}

static bool is_taken(const struct sl_probe *p, const struct sl_endpoint *chosen, uint32_t count,
                     const struct sl_endpoint *endpoint)
{
    bool taken =
        sl_endpoint_equal(endpoint, &p->endpoint) || sl_endpoint_equal(endpoint, &p->other.at);
    for (uint32_t i = 0; i < count; i++)
        taken |= sl_endpoint_equal(endpoint, &chosen[i]);
    return taken;
}

/* The helper's place among those asked; SL_HELPERS_MAX if it was not. */
static uint32_t helper_place(const struct sl_probe *p, uint64_t id)
{
    uint32_t i = 0;
    while (i < p->helper_count && p->helper_ids[i] != id)
        i++;
    return i < p->helper_count ? i : SL_HELPERS_MAX;
}

static uint32_t pick_helpers(struct sl_engine *e, const struct sl_probe *p, uint32_t *slots,
                             uint32_t wanted)
{
    if (!sl_endpoint_is_set(&p->endpoint))
        return sl_bridges_pick(e, &p->bridges, slots, wanted);
    uint32_t picked = p->purpose == SL_PROBE_CANARY ? sl_choice_outsiders(e, p->slot, slots, wanted)
                                                    : sl_choice_helpers(e, p->slot, slots, wanted);
    return sl_choice_validated(e, p->slot, slots, picked);
}

/* Adds new helpers, distinct by id and address. A member at this node's or the target's address is
 * of no help. */
static uint32_t choose_helpers(struct sl_engine *e, struct sl_probe *p, uint32_t wanted,
                               struct sl_endpoint *to, uint64_t *slowest_ns)
{
    uint32_t slots[SL_HELPERS_MAX];
    uint32_t picked = pick_helpers(e, p, slots, wanted);
    uint32_t count = 0;
    for (uint32_t i = 0; i < picked && p->helper_count < SL_HELPERS_MAX; i++) {
        uint64_t id = sl_view_slot_id(e->view, slots[i]);
        uint32_t zone = sl_zones_of(&e->zones, slots[i]);
        uint64_t timeout_ns = sl_round_trip_timeout_ns(&e->detect->round_trips[zone]);
        struct sl_endpoint endpoint = sl_engine_endpoint(e, slots[i]);
        if (!sl_endpoint_is_set(&endpoint) || sl_self_has_endpoint(e, &endpoint) ||
            helper_place(p, id) != SL_HELPERS_MAX || is_taken(p, to, count, &endpoint))
            continue;
        if (zone == sl_zones_of(&e->zones, e->self_slot))
            p->near_helpers |= (uint16_t)(1u << p->helper_count);
        p->second_helpers |= (uint16_t)(endpoint.plane << p->helper_count);
        if (timeout_ns > *slowest_ns)
            *slowest_ns = timeout_ns;
        p->helper_ids[p->helper_count++] = id;
        to[count++] = endpoint;
    }
    return count;
}

static bool ask_helper(struct sl_engine *e, const struct sl_probe *p, const struct sl_endpoint *to,
                       uint32_t place)
{
    const uint64_t id = p->helper_ids[place];
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_begin(e, SL_FRAME_PING_REQ, p->number | sl_answers_way(e, p->slot), &buffer,
                         &length))
        return false;
    struct sl_probe_body body = {p->target_id, e->self_id, shown_word(e, p)};
    sl_probe_body_write(buffer.bytes, &body);
    if (e->now_ns < e->validated_ns) {
        sl_record_write_pad(buffer.bytes + length, SL_PING_REQ_PADDED_BYTES - length);
        length = SL_PING_REQ_PADDED_BYTES;
    }
    sl_engine_send_for(e, &buffer, length, SL_CLASS_PROBE, to,
                       sl_answers_way(e, sl_view_find(e->view, id, NULL)) == 0 ? id : 0);
    return true;
}

/* Asks the next round of helpers. Returns the time to wait for them, or for a buffer; 0: no helper
 * is left. */
static uint64_t ask_helpers(struct sl_engine *e, struct sl_probe *p)
{
    if (p->helper_rounds == p->plan.helper_rounds || p->slot == SL_SLOT_NONE)
        return 0;
    struct sl_endpoint to[SL_HELPERS_MAX];
    uint32_t rounds_left = p->plan.helper_rounds - p->helper_rounds;
    uint32_t wanted = p->plan.helpers - p->helper_count;
    uint32_t asked_before = p->helper_count;
    uint64_t slowest_ns = 0;
    uint32_t now = sl_budget_helpers(e, (wanted + rounds_left - 1) / rounds_left);
    uint32_t count = choose_helpers(e, p, now, to, &slowest_ns);
    if (count == 0)
        return 0;
    uint32_t asked = 0;
    while (asked < count && ask_helper(e, p, &to[asked], asked_before + asked))
        asked++;
    p->helper_count = asked_before + asked;
    p->near_helpers &= (uint16_t)((1u << p->helper_count) - 1);
    p->second_helpers &= (uint16_t)((1u << p->helper_count) - 1);
    if (asked == 0)
        return p->plan.try_interval_ns;
    p->helper_rounds++;
    uint64_t target_ns = sl_round_trip_timeout_ns(sl_probe_round_trip(e, p->slot));
    return sl_probe_plan_helper_wait(&e->config, &p->plan, slowest_ns, target_ns);
}

static bool is_from_target(const struct sl_probe *p, const struct sl_endpoint *asked,
                           const struct sl_input *input)
{
    /* Only the address counts: an answer leaves from the port of the lane that took the PING. */
    return input->header.sender_id == p->target_id && sl_ip_equal(&input->from, asked);
}

/* The sender's index among the helpers that were asked; SL_HELPERS_MAX: it is none of them, or sent
 * from another address. */
static uint32_t helper_of(const struct sl_engine *e, const struct sl_probe *p,
                          const struct sl_input *input)
{
    uint32_t place = helper_place(p, input->header.sender_id);
    uint64_t word;
    uint32_t slot = place == SL_HELPERS_MAX ? SL_SLOT_NONE
                                            : sl_view_find(e->view, input->header.sender_id, &word);
    return slot != SL_SLOT_NONE && sl_engine_is_at(e, slot, &input->from) ? place : SL_HELPERS_MAX;
}

/* The asker may have lost its other plane, and the target's ACK is to reach it. If the path of the
 * request is held silent, it may be the asker's last one, so its test does not wait for a turn. */
static void prefer_plane(struct sl_engine *e, const struct sl_input *input)
{
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (slot == SL_SLOT_NONE)
        return;
    sl_planes_prefer(e->planes, slot, input->from.plane);
    if (sl_paths_is_down(&e->planes->paths, slot, input->from.plane))
        sl_path_tests_begin(e, slot, input->from.plane, SL_TEST_TURN);
}

void sl_probe_receipt(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (e->planes != NULL)
        prefer_plane(e, input);
    sl_errands_take(e, input);
    if (sl_engine_answer_bytes(e, input, SL_CLASS_PROBE) < sl_frame_records_at(SL_FRAME_NACK) ||
        !sl_engine_begin(e, SL_FRAME_NACK, input->header.probe, &buffer, &length))
        return;
    sl_probe_body_write(buffer.bytes, &input->body.probe);
    sl_engine_answer(e, input, &buffer, length, SL_CLASS_PROBE,
                     input->is_by_group ? 0 : input->header.sender_id);
}

/* ---- steps: tries, then helpers, then what follows if nobody has answered ---- */

/* If helpers in this node's own zone were asked, only they count, because the others may be silent
 * because of the path. */
static int32_t health_of_failure(const struct sl_probe *p)
{
    uint32_t all = (1u << p->helper_count) - 1;
    uint32_t due = p->near_helpers != 0 ? p->near_helpers : all;
    return sl_health_of_failure((uint32_t)__builtin_popcount(due),
                                (uint32_t)__builtin_popcount(due & p->receipts));
}

static bool is_where_probed(const struct sl_engine *e, const struct sl_probe *p)
{
    const struct sl_endpoint first = sl_engine_endpoint_in(e, p->slot, p->endpoint.plane);
    const struct sl_endpoint other = sl_engine_endpoint_in(e, p->slot, p->endpoint.plane ^ 1u);
    return sl_endpoint_equal(&first, &p->endpoint) && sl_endpoint_equal(&other, &p->other.at);
}

/* Is the silent member still the same life at the same address? A CHECK may be about a later life
 * than this view knows. */
static bool still_accuses(const struct sl_engine *e, const struct sl_probe *p)
{
    uint64_t held = sl_view_slot_word(e->view, p->slot);
    /* The slot of a forgotten member has no address to compare. */
    if (sl_view_slot_id(e->view, p->slot) != p->target_id || !sl_word_is_live(held))
        return false;
    bool is_meant = p->purpose == SL_PROBE_CHECK
                        ? sl_word_incarnation(held) <= sl_word_incarnation(p->word)
                        : sl_word_incarnation(held) == sl_word_incarnation(p->word);
    return is_meant && is_where_probed(e, p);
}

/* Is the silence evidence against the target? Not if this node expected no answer, if the target
 * has a new incarnation or address, if perhaps nobody in its zone answers, or if this node received
 * nothing from any member meanwhile. For the final probe, sl_suspicion_final() checks that last
 * condition. */
static bool is_evidence(struct sl_engine *e, const struct sl_probe *p)
{
    bool final = p->purpose == SL_PROBE_FINAL;
    return !p->cheap && still_accuses(e, p) &&
           sl_zone_rule_lets_accuse(e, p->slot, p->word, p->started_ns, final) &&
           (final || !sl_engine_is_cut_off(e, p->started_ns));
}

static void accuse(struct sl_engine *e, const struct sl_probe *p)
{
    if (p->purpose == SL_PROBE_FINAL)
        sl_suspicion_final(e, p->slot, p->started_ns, false);
    else
        sl_suspicion_raise_own(e, p->slot, p->word);
}

/* A member that has restarted cannot open a PING under the pair key until it has this node's claim
 * again. Waiting for its death would not help if it is exempt from failure detection. */
static void reintroduce(struct sl_engine *e, const struct sl_probe *p)
{
    if (!e->evidence.keeps_signatures || p->is_bare || !still_accuses(e, p))
        return;
    sl_self_introduce(e, &p->endpoint);
    if (sl_view_is_validated_in(e->view, p->slot, p->other.at.plane))
        sl_self_introduce(e, &p->other.at);
}

static void failed(struct sl_engine *e, struct sl_probe *p)
{
    struct sl_probe silent = *p;
    sl_probe_release(e, p);
    if (silent.purpose == SL_PROBE_CONFLICT) {
        sl_name_conflict_silence(e, &silent.endpoint, silent.word);
        return;
    }
    reintroduce(e, &silent);
    if (silent.purpose == SL_PROBE_CANARY) {
        sl_zone_rule_probe_ended(e, silent.zone);
        return;
    }
    SL_STAT(e, probes_failed);
    if (silent.purpose == SL_PROBE_ROUND && !silent.cheap && sl_accusers_is_real(e, silent.slot))
        sl_health_note_probe(&e->health, false);
    if (sl_probe_measures_health(&silent))
        sl_stall_note_health(e, health_of_failure(&silent));
    if (silent.purpose == SL_PROBE_RECONNECT)
        sl_room_silent(e, &silent);
    else
        sl_stall_unanswered(e, silent.started_ns);
    if (is_evidence(e, &silent))
        accuse(e, &silent);
}

/* Long final probes of many silent members would take all probes, and real crashes would wait. */
static bool are_probes_scarce(const struct sl_engine *e)
{
    return __builtin_popcountll(e->detect->probes_used) > SL_PROBES_MAX / 4 * 3;
}

/* PINGs that the target must have missed, from this node and from helpers together. One lost frame
 * must not be enough for an accusation, so these are as many as a usual probe has tries. A death
 * needs more on a lossy path, and twice that if no other node vouches for it. */
static uint32_t pings_wanted(struct sl_engine *e, const struct sl_probe *p)
{
    const uint32_t usual = e->config.probe_tries;
    if (p->purpose != SL_PROBE_FINAL || are_probes_scarce(e))
        return usual;
    const uint32_t tries = sl_round_trip_tries(sl_probe_round_trip(e, p->slot), usual, 2 * usual);
    return sl_suspicion_is_lone(e, p->slot) ? 2 * tries : tries;
}

/* A bare probe has one try, and a joining node has few helpers and has not measured the loss yet.
 * Their probes go on until they are evidence enough; a bare one with a PING a second. */
static bool needs_another_try(struct sl_engine *e, const struct sl_probe *p)
{
    const bool is_weak = p->is_bare || e->phase == SL_PHASE_JOINING;
    return is_weak && sl_probe_measures_health(p) && p->tries < SL_TRIES_MAX &&
           p->tries + (uint32_t)__builtin_popcount(p->receipts) < pings_wanted(e, p);
}

/* A member that shares no address family with this node is silent if no bridge exists, or if one
 * has asked it without success. */
static void end_by_bridges(struct sl_engine *e, struct sl_probe *p)
{
    const struct sl_probe silent = *p;
    sl_probe_release(e, p);
    if (silent.bridges.has_found ? silent.receipts != 0 && is_evidence(e, &silent)
                                 : still_accuses(e, &silent))
        accuse(e, &silent);
}

/* Bridges probe such a member in their own turns, and with more tries. So they are asked only if it
 * is accused already. Without bridges, the probe lasts as long as any other. */
static void step_by_bridges(struct sl_engine *e, struct sl_probe *p)
{
    const bool needs_help = p->purpose != SL_PROBE_ROUND;
    uint64_t wait_ns = 0;
    if (!sl_bridges_search(e, &p->bridges, needs_help))
        wait_ns = SL_BRIDGE_STEP_NS;
    else if (p->bridges.has_found)
        wait_ns = needs_help ? ask_helpers(e, p) : 0;
    else if (p->tries++ == 0)
        wait_ns = sl_probe_plan_window_ns(&p->plan);
    if (wait_ns == 0)
        end_by_bridges(e, p);
    else
        sl_timer_set(&e->timers, &p->timer, e->now_ns + wait_ns);
}

void sl_probe_fire(struct sl_engine *e, uint32_t index)
{
    struct sl_probe *p = &e->detect->probes[index];
    uint64_t due_ns = p->timer.deadline_ns; /* a late step does not make the probe longer */
    SL_ASSERT(p->purpose != SL_PROBE_FREE);
    if (!sl_endpoint_is_set(&p->endpoint)) {
        step_by_bridges(e, p);
        return;
    }
    if (p->tries < p->plan.tries) {
        probe_try(e, p, due_ns);
        return;
    }
    const bool awaits_other = sl_probe_awaits_other(e, p);
    if (p->helper_rounds == 0 || awaits_other)
        sl_probe_try_other(e, p);
    if (p->helper_rounds == 0 && sl_probe_measures_health(p)) /* else it accuses nobody */
        sl_zone_rule_unanswered(e, p->slot, p->started_ns);
    uint64_t wait_ns = ask_helpers(e, p);
    if (wait_ns != 0) {
        sl_timer_set(&e->timers, &p->timer, due_ns + wait_ns);
    } else if (needs_another_try(e, p)) {
        p->plan.tries = p->tries + 1;
        probe_try(e, p, due_ns);
    } else if (awaits_other) {
        sl_timer_set(&e->timers, &p->timer, due_ns + p->plan.last_wait_ns);
    } else {
        failed(e, p);
    }
}

/* ---- answers, and helpers' receipts ---- */

static void note_agreement(struct sl_engine *e, const struct sl_header *header)
{
    const struct sl_view_summary *mine = sl_view_summary(e->view);
    if (header->view_hash != mine->view_hash) {
        e->member->settle.differed_ns = e->now_ns;
        return;
    }
    e->member->settle.agreed_ns = e->now_ns;
    if (!e->member->settle.awaiting_agreement)
        return;
    e->member->settle.awaiting_agreement = false;
    sl_histogram_record(e->detect->convergence, e->now_ns - e->member->settle.changed_ns);
}

/* Members send no rumours to a node that they have not probed yet, and in a large cluster that
 * takes hours. Meanwhile most of this node's own probes are first ones, too. So after a first probe
 * it pulls from a member with another view. The padding makes room for the answer. */
static void pull_news(struct sl_engine *e, const struct sl_probe *p, const struct sl_header *ack)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (!p->is_bare || p->purpose != SL_PROBE_ROUND || e->phase != SL_PHASE_MEMBER ||
        ack->view_hash == sl_view_summary(e->view)->view_hash)
        return;
    if (!sl_engine_has_room(e, 2 * SL_SMALL_FRAME_BYTES) ||
        !sl_engine_begin(e, SL_FRAME_PULL, 0, &buffer, &length))
        return;
    sl_record_write_pad(buffer.bytes + length, SL_SMALL_FRAME_BYTES - length);
    sl_engine_send(e, &buffer, SL_SMALL_FRAME_BYTES, SL_CLASS_MEMBERSHIP, &p->endpoint, 1);
}

/* A member that is back after a long pause answers all probers at once. On average, this many of
 * them request its claim and spread it. */
#define FETCHERS 8

/* The ACK shows a newer word than the one held, but it is no claim: request the claim. */
static void fetch_claim(struct sl_engine *e, const struct sl_probe *p, uint64_t its_word)
{
    const uint64_t held = sl_view_slot_word(e->view, p->slot);
    bool is_newer = sl_word_status(its_word) == SL_ALIVE && its_word > held;
    /* Few nodes try to reconnect at once. A member that restarted may know nobody to gossip to. */
    bool is_my_turn = p->purpose == SL_PROBE_RECONNECT ||
                      sl_word_generation(its_word) != sl_word_generation(held) ||
                      sl_random_below(&e->random, e->peers.count + 1) < FETCHERS;
    if (is_newer && is_my_turn && sl_view_is_validated_in(e->view, p->slot, p->endpoint.plane) &&
        sl_endpoint_is_set(&p->endpoint))
        sl_request_range(e, &p->endpoint, p->target_id, p->target_id, 0, true,
                         SL_CLAIM_QUESTION_BYTES);
}

/* Only a probe's first try is long. */
static void learn_of_length(struct sl_engine *e, const struct sl_probe *p, uint32_t answered_try)
{
    uint32_t zone = sl_pmtu_zone(e, p->slot);
    if (answered_try == 1)
        sl_pmtu_confirm(e, zone, p->first_bytes);
    if (p->first_bytes > sl_pmtu_bytes(e, zone))
        sl_pmtu_tested(e, zone, p->first_bytes, answered_try == 0);
    else if (answered_try == 0)
        sl_pmtu_passed(e, zone, p->first_bytes);
    else
        sl_pmtu_long_lost(e, zone);
}

/* Each try has its own number, so even a late answer shows which try arrived. Earlier tries count
 * as lost if their answers would be late by now. Answers through helpers are not counted. If all
 * tries were lost, the path is probably cut, and if all nodes then used more tries, they would
 * overload the member. */
static void learn_of_path(struct sl_engine *e, const struct sl_probe *p,
                          const struct sl_input *input)
{
    /* The answer may have waited in this node's own queue. */
    if (p->first_try_ns < e->detect->stalled_ns)
        return;
    struct sl_round_trip *trip = sl_probe_round_trip(e, p->slot);
    uint64_t timeout_ns = sl_round_trip_timeout_ns(trip);
    uint32_t answered_try = input->header.probe % SL_TRIES_MAX;
    uint32_t lost = 0;
    for (uint32_t i = 0; i < p->tries; i++) {
        uint64_t sent_ns = p->first_try_ns + p->sent_us[i] * 1000ull;
        uint64_t took_ns = input->received_ns > sent_ns ? input->received_ns - sent_ns : 0;
        if (i == answered_try) {
            sl_histogram_record(e->detect->probe_rtt, took_ns);
            sl_round_trip_note(trip, took_ns);
            sl_round_trip_note_tries(trip, 0, 1);
        } else if (i < answered_try && timeout_ns != 0 && took_ns > timeout_ns) {
            lost++;
        }
    }
    sl_round_trip_note_tries(trip, lost, 0);
    sl_engine_publish_paths(e);
    if (p->first_bytes > SL_FRAME_BYTES_MIN)
        learn_of_length(e, p, answered_try);
}

/* The target itself has answered, in one of its planes. */
static void validate_target(struct sl_engine *e, const struct sl_probe *p, bool is_by_other)
{
    const struct sl_endpoint *at = is_by_other ? &p->other.at : &p->endpoint;
    sl_count(&e->detect->counts.answered, 1);
    sl_count(&e->detect->counts.answered_v4, sl_endpoint_is_v4(at));
    sl_member_validate(e, p->target_id, at);
    if (p->is_bare)
        sl_errands_run(e, p->target_id, at);
    sl_probe_hand_over(e, p, is_by_other);
}

/* What an answer means for the member, which may have been forgotten meanwhile. */
static void conclude(struct sl_engine *e, const struct sl_probe *p, const struct sl_input *input,
                     bool direct)
{
    bool same_member = sl_view_slot_id(e->view, p->slot) == p->target_id;
    if (same_member) {
        if (!input->is_by_group || sl_word_is_live(sl_view_slot_word(e->view, p->slot)))
            sl_zone_rule_answered(e, p->slot);
        if (sl_endpoint_is_set(&p->endpoint))
            sl_indirect_note(e, p, direct);
    }
    if (p->purpose == SL_PROBE_CANARY)
        sl_zone_rule_probe_ended(e, p->zone);
    if (!same_member)
        return;
    fetch_claim(e, p, input->body.probe.target_word);
    /* A dead member that replies without the pair key has forgotten this node. */
    if (direct && input->is_by_group && sl_word_status(p->word) == SL_DEAD)
        sl_self_introduce(e, &p->endpoint);
    if (p->purpose != SL_PROBE_FINAL)
        return;
    if (e->evidence.is_signed && (input->is_by_group || !direct))
        sl_suspicion_withdraw(e, p->slot);
    else
        sl_suspicion_final(e, p->slot, p->started_ns, true);
}

static void take_answer(struct sl_engine *e, struct sl_probe *p, const struct sl_input *input,
                        bool direct, bool is_by_other)
{
    if (direct)
        validate_target(e, p, is_by_other);
    note_agreement(e, &input->header);
    struct sl_probe answered = *p;
    sl_probe_release(e, p);
    if (answered.purpose == SL_PROBE_CONFLICT) {
        sl_name_conflict_answer(e, &answered, input);
        return;
    }
    if (!direct)
        SL_STAT(e, probes_saved);
    if (sl_probe_measures_health(&answered))
        sl_stall_note_health(e, -1);
    if (answered.purpose == SL_PROBE_ROUND)
        sl_health_note_probe(&e->health, true);
    /* A plane that is down says nothing about losses and lengths in the one that works. */
    if (is_by_other)
        answered.endpoint = answered.other.at;
    else if (direct)
        learn_of_path(e, &answered, input);
    if (direct) {
        sl_name_conflict_check(e, &answered.endpoint);
        pull_news(e, &answered, &input->header);
    }
    conclude(e, &answered, input, direct);
}

void sl_probe_answered(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_probe *p = by_number(e, sl_answers_asked(e, input));
    if (p == NULL || input->body.probe.target_id != p->target_id) {
        if (sl_path_tests_answered(e, input))
            return;
        sl_answers_note_late(e, input);
        sl_engine_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    sl_budget_answered(e, input);
    const bool is_by_other = sl_probe_is_by_other(e, p, input);
    const bool direct = is_from_target(p, is_by_other ? &p->other.at : &p->endpoint, input);
    if (!direct && (is_by_other || helper_of(e, p, input) == SL_HELPERS_MAX))
        sl_engine_drop(e, SL_DROP_SENDER_UNVALIDATED);
    else if (sl_answers_count(e, p->slot, input))
        take_answer(e, p, input, direct, is_by_other);
}

void sl_probe_helper_heard(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_probe *p = by_number(e, sl_answers_asked(e, input));
    uint32_t place = p == NULL || input->body.probe.target_id != p->target_id
                         ? SL_HELPERS_MAX
                         : helper_of(e, p, input);
    if (place == SL_HELPERS_MAX) {
        sl_engine_drop(e, SL_DROP_UNSOLICITED);
        return;
    }
    const uint32_t slot = sl_view_find(e->view, input->header.sender_id, NULL);
    if (!sl_answers_count(e, slot, input))
        return;
    /* The helper knows the number, so it could send it in the name of its other address, or of one
     * that it has claimed since. It was asked where it was validated. */
    if (input->from.plane == (p->second_helpers >> place & 1) && slot != SL_SLOT_NONE &&
        sl_engine_is_validated_at(e, slot, &input->from))
        sl_member_validate(e, input->header.sender_id, &input->from);
    p->receipts |= (uint16_t)(1u << place);
    sl_zone_rule_answered(e, slot);
}
