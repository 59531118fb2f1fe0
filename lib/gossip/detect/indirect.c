/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/indirect.h"

#include "lib/gossip/detect/detect_state.h"

/* With 5 % of the frames lost, three tries and their answers fail once in a thousand probes. So a
 * detour needs two usual probes, or four of those that have one try. */
#define TRIES_WANTED         4
#define TRIES_OF_A_PROBE_MAX (TRIES_WANTED - 1)

/* A member may be reachable only through helpers from everywhere. All nodes together then send it
 * SHARE times as many PINGs as other members get. */
#define SHARE        16
#define AGAIN_NS_MIN 1000000000ull /* between two probes of a member out of its turn */

static struct sl_indirect *find(struct sl_engine *e, uint64_t id)
{
    struct sl_indirect *all = e->detect->detours;
    uint32_t i = 0;
    while (i < SL_DETOURS_MAX && all[i].id != id)
        i++;
    return i < SL_DETOURS_MAX ? &all[i] : NULL;
}

static void set(struct sl_engine *e, struct sl_indirect *d, uint64_t id, uint32_t lost_tries)
{
    uint64_t needed = e->stats.detours;
    needed -= d->lost_tries >= TRIES_WANTED;
    needed += lost_tries >= TRIES_WANTED;
    if (needed != e->stats.detours)
        sl_engine_note_member(e, d->slot);
    __atomic_store_n(&d->lost_tries, lost_tries, __ATOMIC_RELAXED);
    __atomic_store_n(&d->id, id, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.detours, needed, __ATOMIC_RELAXED);
}

/* The path works, so the tries before were lost by chance. */
static void note_direct(struct sl_engine *e, struct sl_indirect *d)
{
    if (d->lost_tries < TRIES_WANTED) {
        sl_round_trip_note_tries(sl_probe_path(e, d->slot), d->lost_tries - d->counted, 0);
        sl_engine_publish_paths(e);
    }
    set(e, d, 0, 0);
}

static void note_helped(struct sl_engine *e, struct sl_indirect *d, const struct sl_probe *p)
{
    const uint32_t tries = p->tries < TRIES_OF_A_PROBE_MAX ? p->tries : TRIES_OF_A_PROBE_MAX;
    d->slot = p->slot;
    /* Each probe of a young node has one try. If its loss counted only after the next probe, the
     * node would ask too few helpers in its first seconds. */
    if (d->lost_tries == 0) {
        d->counted = p->is_bare && sl_round_trip_note_perhaps_lost(sl_probe_path(e, p->slot));
        d->since_ns = e->now_ns;
    }
    if (d->lost_tries < TRIES_WANTED)
        set(e, d, p->target_id, d->lost_tries + tries);
    /* An open question is settled soon. An address that has not answered gets one PING a second. */
    if (d->lost_tries < TRIES_WANTED)
        d->due_ns = e->now_ns + (p->is_bare ? AGAIN_NS_MIN : 0);
}

void sl_indirect_note(struct sl_engine *e, const struct sl_probe *p, bool direct)
{
    struct sl_indirect *d = find(e, p->target_id);
    if (direct) {
        if (d != NULL)
            note_direct(e, d);
        return;
    }
    /* The direct answers may have waited in this node's own queue. */
    if (p->cheap || p->first_try_ns < e->detect->stalled_ns)
        return;
    if (d == NULL)
        d = find(e, 0);
    if (d != NULL)
        note_helped(e, d, p);
}

/* The wait grows with the detour's age, so that a fault costs about as long as it lasts. */
static uint64_t again_ns(const struct sl_engine *e, const struct sl_indirect *d)
{
    const uint64_t most_ns = e->peers.count * e->config.probe_period_ns / SHARE;
    const uint64_t age_ns = e->now_ns - d->since_ns;
    const uint64_t wait_ns = age_ns < most_ns ? age_ns : most_ns;
    return wait_ns > AGAIN_NS_MIN ? wait_ns : AGAIN_NS_MIN;
}

void sl_indirect_turn(struct sl_engine *e)
{
    struct sl_indirect *all = e->detect->detours, *next = NULL;
    for (struct sl_indirect *d = all; d < all + SL_DETOURS_MAX; d++) {
        if (d->id == 0)
            continue;
        if (sl_view_slot_id(e->view, d->slot) != d->id ||
            !sl_word_is_live(sl_view_slot_word(e->view, d->slot)))
            set(e, d, 0, 0);
        else if (next == NULL || d->due_ns < next->due_ns)
            next = d;
    }
    if (next == NULL || e->now_ns < next->due_ns)
        return;
    next->due_ns = e->now_ns + again_ns(e, next);
    /* One PING is enough to find a repaired path. Helpers and checks of the zone would overload the
     * members behind a cut of one direction, which get every PING. */
    const enum sl_probe_purpose purpose =
        next->lost_tries < TRIES_WANTED ? SL_PROBE_ROUND : SL_PROBE_RECONNECT;
    (void)sl_probe_start(e, next->slot, purpose, sl_view_slot_word(e->view, next->slot));
}

bool sl_indirect_is_needed(const struct sl_engine *e, uint64_t id)
{
    const struct sl_indirect *all = e->detect->detours;
    for (uint32_t i = 0; i < SL_DETOURS_MAX; i++) {
        if (__atomic_load_n(&all[i].id, __ATOMIC_RELAXED) == id)
            return __atomic_load_n(&all[i].lost_tries, __ATOMIC_RELAXED) >= TRIES_WANTED;
    }
    return false;
}

/* ---- members of another address family ---- */

#define SLOTS_PER_STEP 1024

/* A bit for each plane and address family in which a node has an address. */
static uint8_t networks(bool has_v4, bool has_v6, struct sl_endpoint second)
{
    const int in_second = !sl_endpoint_is_set(&second) ? 0 : sl_endpoint_is_v4(&second) ? 4 : 8;
    return (uint8_t)(has_v4 | has_v6 << 1 | in_second);
}

static uint8_t networks_of(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_cold *cold = sl_view_cold(e->view, slot);
    return networks(cold->v4_port != 0, cold->v6_port != 0, sl_cold_second(cold));
}

static bool is_bridge(const struct sl_engine *e, const struct sl_bridge_search *s, uint32_t slot)
{
    if (!sl_word_is_live(sl_view_slot_word(e->view, slot)) || sl_engine_denies_slot(e, slot))
        return false;
    const uint8_t its = networks_of(e, slot);
    return (its & s->own_networks) != 0 && (its & s->target_networks) != 0;
}

void sl_bridges_begin(struct sl_engine *e, struct sl_bridge_search *s, uint32_t target_slot)
{
    const struct sl_config *c = &e->config;
    *s = (struct sl_bridge_search){.slot = sl_random_below(&e->random, e->config.max_members),
                                   .slots_left = e->config.max_members,
                                   .own_networks =
                                       networks(c->v4.port != 0, c->v6.port != 0, c->second),
                                   .target_networks = networks_of(e, target_slot)};
}

bool sl_bridges_search(struct sl_engine *e, struct sl_bridge_search *s, bool needs_help)
{
    for (uint32_t i = 0; i < SLOTS_PER_STEP && s->slots_left > 0; i++, s->slots_left--) {
        if (is_bridge(e, s, s->slot)) {
            s->has_found = true;
            if (!needs_help || sl_view_is_proven(e->view, s->slot))
                return true;
            sl_probe_prove(e, s->slot);
        }
        s->slot = (s->slot + 1) % e->config.max_members;
    }
    return s->slots_left == 0;
}

uint32_t sl_bridges_pick(const struct sl_engine *e, const struct sl_bridge_search *s, uint32_t *out,
                         uint32_t count)
{
    uint32_t picked = 0;
    for (uint32_t i = 0; i < SLOTS_PER_STEP && i < s->slots_left && picked < count; i++) {
        const uint32_t slot = (s->slot + i) % e->config.max_members;
        if (is_bridge(e, s, slot) && sl_view_is_proven(e->view, slot))
            out[picked++] = slot;
    }
    return picked;
}

/* ---- relays that wait for the engine ---- */

/* The PING, and its ACK in and out. */
#define ERRAND_BYTES (3 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))

static struct sl_errand errand_of(const struct sl_engine *e, const struct sl_input *input)
{
    return (struct sl_errand){
        .body = input->body.probe,
        .until_ns = e->now_ns + SL_WAIT_STRETCH_MAX * e->config.probe_helper_wait_ns,
        /* The PING is sealed as a worker would seal it: see answers.h. */
        .number = input->header.probe | (input->is_by_group ? SL_PROBE_EITHER : 0),
    };
}

static bool relay(struct sl_engine *e, const struct sl_errand *errand, const struct sl_endpoint *to)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_begin(e, SL_FRAME_PING, errand->number, &buffer, &length))
        return false;
    sl_probe_body_write(buffer.bytes, &errand->body);
    sl_count(&e->counters.relays, 1);
    sl_engine_send_for(e, &buffer, length, SL_CLASS_PROBE, to, errand->body.target_id);
    return true;
}

/* A worker has relayed the PING in one plane. Asker and target may have lost different planes, and
 * this node may not know that yet. An asker that is not proven must not get two ACKs. */
static void relay_in_other_plane(struct sl_engine *e, const struct sl_input *input, uint32_t slot)
{
    const struct sl_cold *cold = sl_view_cold(e->view, slot);
    const uint32_t plane =
        sl_paths_choose(&e->fast, slot, cold, input->from.plane, false).plane ^ 1u;
    const struct sl_endpoint to = sl_engine_endpoint_in(e, slot, plane);
    if (!sl_endpoint_is_set(&to) || !sl_view_is_proven_in(e->view, slot, plane) ||
        sl_paths_is_down(&e->planes->paths, slot, plane) || !sl_engine_is_from_proven(e, input) ||
        !sl_engine_has_room(e, ERRAND_BYTES))
        return;
    const struct sl_errand errand = errand_of(e, input);
    (void)relay(e, &errand, &to);
}

void sl_errands_take(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_errands *errands = &e->detect->errands;
    const uint32_t slot = sl_view_find(e->view, input->body.probe.target_id, NULL);
    if (slot == SL_SLOT_NONE || slot == e->self_slot)
        return;
    if (sl_view_is_proven(e->view, slot)) {
        if (e->planes != NULL)
            relay_in_other_plane(e, input, slot);
        return;
    }
    const struct sl_endpoint at = sl_engine_endpoint(e, slot);
    if (sl_silent_addresses_is_crowded(&e->silent, &at, e->now_ns))
        return;
    errands->all[errands->next++ % SL_ERRANDS_MAX] = errand_of(e, input);
    (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot));
}

void sl_errands_run(struct sl_engine *e, uint64_t member_id, const struct sl_endpoint *at)
{
    for (uint32_t i = 0; i < SL_ERRANDS_MAX; i++) {
        struct sl_errand *errand = &e->detect->errands.all[i];
        if (errand->body.target_id == member_id && e->now_ns < errand->until_ns &&
            relay(e, errand, at))
            errand->until_ns = 0;
    }
}
