/* SPDX-License-Identifier: BSD-3-Clause */
/* Schedules the adversary's frames and builds their headers and bodies. */
#include "bench/sim/faults/adversary_frame.h"
#include "lib/wire/record_prefix.h"

#define RECORDS_MAX 8

/* ---- records ---- */

static struct sim_recorded *random_capture_slot(struct sim_forgery *l, uint32_t topic)
{
    return &l->world->adversaries.recorded[topic][sim_forgery_rand_below(l, SIM_RECORDED_EACH)];
}

/* Save genuine records for replay. Random replacement lets some of them become very old. */
static void capture_records(struct sim_forgery *l, const struct sim_tapped *t)
{
    uint32_t at = sl_frame_records_offset(t->bytes[SL_HEADER_TYPE_AT]), length;
    for (; at + SL_RECORD_HEAD_BYTES <= t->length_bytes; at += length) {
        const uint8_t type = t->bytes[at];
        length = sl_be16_load(t->bytes + at + 2);
        if (length < SL_RECORD_HEAD_BYTES || length > t->length_bytes - at)
            return;
        struct sim_recorded *r = random_capture_slot(l, (uint32_t)(type >= SL_RECORD_SKIPPABLE) +
                                                            (type >= SL_RECORD_TRANSITIVE));
        if (length > SIM_RECORDED_BYTES || (r->length_bytes != 0 && sim_forgery_chance(l, 90)))
            continue;
        r->length_bytes = length;
        memcpy(r->bytes, t->bytes + at, length);
    }
}

/* Append a captured record, sometimes with a modified byte, type or signature. */
static void replay_record(struct sim_forgery *l, uint32_t topic)
{
    const struct sim_recorded *r = random_capture_slot(l, topic);
    uint8_t *out = sim_forgery_tail(l);
    if (r->length_bytes <= SL_RECORD_HEAD_BYTES || r->length_bytes > sim_forgery_tailroom(l))
        return;
    memcpy(out, r->bytes, r->length_bytes);
    l->length_bytes += r->length_bytes;
    if (*out == SL_RECORD_SUSPECT &&
        sim_forgery_chance(l, 50)) { /* a SUSPECT signature is also valid for DEAD */
        *out = SL_RECORD_DEAD;
        sl_be64_store(out + SL_RECORD_AT_WORD, sl_be64_load(out + SL_RECORD_AT_WORD) + 1);
    }
    if (!sim_forgery_should_fuzz(l))
        return;
    uint8_t *changed = out + SL_RECORD_HEAD_BYTES +
                       sim_forgery_rand_below(l, r->length_bytes - SL_RECORD_HEAD_BYTES);
    *changed = (uint8_t)sim_forgery_fuzz(l, *changed + 1u, UINT8_MAX);
    if (topic != 1 && sl_record_is_signed(out) && r->length_bytes > SL_SIGNATURE_BYTES + 20 &&
        sim_forgery_chance(l, 50))
        sim_signer_sign(l->world, l->attack->node, out, r->length_bytes);
}

static void add_records(struct sim_forgery *l)
{
    static void (*const invent[])(struct sim_forgery * l) = {sim_forgery_add_member_record,
                                                             sim_forgery_add_skippable_record,
                                                             sim_forgery_add_state_record};
    uint32_t topic = (uint32_t)l->attack->topic - SIM_ABOUT_MEMBERS;
    if (l->attack->topic > SIM_ABOUT_STATE)
        topic = sim_forgery_rand_below(l, 3);
    for (uint32_t left = sim_forgery_rand_below(l, RECORDS_MAX); left > 0; left--) {
        if (sim_forgery_chance(l, 25))
            replay_record(l, topic);
        else
            invent[topic](l);
    }
}

/* ---- header and body ---- */

static void write_header(struct sim_forgery *l, uint8_t type, uint32_t probe)
{
    struct sim_world *w = l->world;
    const struct sl_view *view = sl_engine_view(w->nodes[l->to].engine);
    const struct sl_header header = {
        .type = type,
        .cluster_id = w->directory.cluster.id,
        .sender_id = w->directory.entries[l->sender].id,
        .boot_salt = sl_engine_fast_path_state(w->nodes[l->attack->node].engine)->boot_salt,
        .probe = probe,
        .unsettled = (uint32_t)sim_forgery_fuzz(l, 0, SL_UNSETTLED_MASK),
        .view_hash = sim_forgery_fuzz(l, sl_view_summary(view)->view_hash, UINT64_MAX),
        .authority_revision = sim_forgery_fuzz(l, 0, 1ull << 34),
    };
    l->frame = w->tx_buffer;
    sl_header_write(l->frame, &header);
    l->length_bytes = sl_frame_records_offset(type);
}

static void write_probe(struct sim_forgery *l, uint32_t target, uint32_t prober)
{
    const bool is_ack = l->frame[SL_HEADER_TYPE_AT] == SL_FRAME_ACK;
    const uint32_t status =
        is_ack && !sim_forgery_should_fuzz(l) ? SL_ALIVE : sim_forgery_rand_below(l, 4);
    const struct sl_probe_body body = {
        .target_id = sim_forgery_draw_member_id(l, target),
        .prober_id = sim_forgery_draw_member_id(l, prober),
        .target_word = sim_forgery_draw_state_word(l, target, (enum sl_status)status),
    };
    sl_probe_body_write(l->frame, &body);
}

/* Write a sync body with some of its fields fuzzed. */
static void write_sync(struct sim_forgery *l, struct sl_sync_body body)
{
    const bool is_of_state = sl_frame_is_state(l->frame[SL_HEADER_TYPE_AT]);
    body.first_id =
        sim_forgery_chance(l, 30) ? sim_forgery_fuzz(l, body.first_id, UINT64_MAX) : body.first_id;
    body.last_id =
        sim_forgery_fuzz(l, body.last_id, sim_forgery_chance(l, 50) ? body.first_id : UINT64_MAX);
    body.live_count = (uint32_t)sim_forgery_fuzz(l, body.live_count, UINT32_MAX);
    body.max_reply_bytes = (uint16_t)sim_forgery_fuzz(l, body.max_reply_bytes, UINT16_MAX);
    body.kind = is_of_state ? body.kind : 0;
    sl_sync_body_write(l->frame, &body);
}

static void write_body(struct sim_forgery *l)
{
    const uint8_t type = l->frame[SL_HEADER_TYPE_AT];
    const bool is_reply = type == SL_FRAME_ACK || type == SL_FRAME_NACK;
    if (type <= SL_FRAME_PING_REQ) {
        const uint32_t target = type == SL_FRAME_PING ? l->to : sim_forgery_pick_member(l);
        const uint32_t prober = is_reply ? l->to : l->sender;
        write_probe(l, target, sim_forgery_chance(l, 30) ? sim_forgery_pick_member(l) : prober);
    } else if (!sl_frame_is_gossip(type)) {
        write_sync(l, (struct sl_sync_body){
                          .last_id = UINT64_MAX,
                          .salt = sl_frame_is_state(type) || sim_forgery_chance(l, 50),
                          .live_count = l->world->up_count,
                          .kind = (uint8_t)(1 + sim_forgery_rand_below(l, SL_STORE_KINDS - 1)),
                      });
    }
}

/* ---- sealing ---- */

/* Choose a TX counter near the real one, or near a limit that replay protection checks. */
static uint64_t draw_counter(struct sim_forgery *l, uint64_t usual)
{
    static const uint64_t ahead_s[] = {0, 16, 4096, SL_KEY_EPOCH_AHEAD_S, SL_GENERATION_AHEAD_S};
    if (sim_forgery_chance(l, 50))
        return sim_forgery_fuzz(l, usual + sim_forgery_rand_below(l, 3000), SL_COUNTER_MAX);
    const uint64_t start_s = sim_forgery_wall_s(l) + ahead_s[sim_forgery_rand_below(l, 5)];
    return (start_s + 2 - sim_forgery_rand_below(l, 5)) << SL_KEY_FRAMES_BITS | 1;
}

/* Convert the frame to an OLD_COUNTER, which tells the receiver to advance its TX counter. */
static void write_old_counter(struct sim_forgery *l)
{
    const uint64_t id = l->world->directory.entries[l->to].id;
    const uint64_t counter = draw_counter(l, l->world->nodes[l->to].sealing.seal.counter);
    const struct sl_old_counter_body body = {id, counter & SL_COUNTER_MAX};
    l->frame[SL_HEADER_TYPE_AT] = SL_FRAME_OLD_COUNTER;
    l->length_bytes = sl_frame_records_offset(SL_FRAME_OLD_COUNTER);
    sl_old_counter_body_write(l->frame, &body);
}

/*
 * Choose the boot salt, lane and TX counter of a forged frame. Unless the attack targets counters,
 * use a lane that the spoofed member does not use, so that the member's real frames are not dropped
 * as replays.
 */
static struct sim_envelope draw_envelope(struct sim_forgery *l)
{
    const struct sl_seal *real_seal = &l->world->nodes[l->sender].sealing.seal;
    struct sim_envelope e = {
        .boot_salt = 1,
        .lane = 1,
        .counter = (SIM_WALL_S << SL_KEY_FRAMES_BITS) + ++l->world->adversaries.counter,
    };
    if (l->attack->topic != SIM_ABOUT_COUNTERS)
        return e;
    e.boot_salt = sim_forgery_fuzz(l, real_seal->boot_salt, UINT64_MAX);
    e.lane = sim_forgery_should_fuzz(l) ? (uint8_t)sim_forgery_rand_below(l, 256) : 0;
    e.counter = draw_counter(l, real_seal->counter) & SL_COUNTER_MAX;
    return e;
}

static void send_forgery(struct sim_forgery *l)
{
    struct sim_world *w = l->world;
    struct sim_node *adversary = &w->nodes[l->attack->node];
    const struct sl_endpoint to = sim_forgery_has_planes(l, l->to) && sim_forgery_chance(l, 50)
                                      ? sim_make_second_endpoint(l->to, w->nodes[l->to].moves)
                                      : sim_world_node_endpoint(w, l->to);
    const uint64_t to_id = w->directory.entries[l->to].id;
    if (l->sender == adversary->number && l->attack->topic != SIM_ABOUT_COUNTERS) {
        sl_lane_seal_frame(adversary->lane, l->frame, l->length_bytes,
                           sim_forgery_chance(l, 70) ? to_id : 0);
    } else {
        const struct sim_envelope envelope = draw_envelope(l);
        sim_sealing_forge(adversary, &envelope, l->frame, l->length_bytes, to_id);
    }
    sim_metric_add(w, SIM_METRIC_forgeries_sent, 1);
    sim_world_send_unmetered(w,
                             sim_forgery_should_fuzz(l) && sim_forgery_chance(l, 20)
                                 ? sim_forgery_pick_member(l)
                                 : l->sender,
                             &to, l->frame, l->length_bytes);
}

/* ---- attacks ---- */

static bool is_valid_target(const struct sim_world *w, const struct sim_attack *p, uint32_t node)
{
    return node < w->scenario->node_count && node != p->node &&
           w->nodes[node].state != SIM_NODE_DOWN;
}

static void send_unsolicited(struct sim_world *w, const struct sim_attack *p)
{
    struct sim_forgery l = {.world = w, .attack = p};
    l.to = sim_forgery_chance(&l, 20) ? p->victim
                                      : sim_forgery_rand_below(&l, w->scenario->node_count);
    if (!is_valid_target(w, p, l.to))
        return;
    l.sender = sim_forgery_chance(&l, p->spoof_percent) ? sim_forgery_pick_member(&l) : p->node;
    const uint32_t type = 1 + sim_forgery_pick_bit(&l, p->frame_types, SL_FRAME_STATE);
    write_header(&l, (uint8_t)type,
                 (uint32_t)sim_forgery_fuzz(&l, sim_forgery_rand_below(&l, 1u << 30), UINT32_MAX));
    write_body(&l);
    if (p->topic == SIM_ABOUT_COUNTERS && type == SL_FRAME_NACK)
        write_old_counter(&l);
    if (p->topic != SIM_ABOUT_COUNTERS)
        add_records(&l);
    send_forgery(&l);
}

/*
 * Send a spoofed reply ahead of the real one. The type and probe number of a request are visible
 * even if the adversary cannot decrypt it.
 */
static void send_forged_reply(struct sim_world *w, const struct sim_attack *p,
                              const struct sim_tapped *t, bool is_open)
{
    struct sim_forgery l = {.world = w, .attack = p, .sender = t->to, .to = t->from};
    const uint8_t request_type = t->bytes[SL_HEADER_TYPE_AT];
    const uint32_t probe = sl_be32_load(t->bytes + SL_HEADER_PROBE_AT);
    if (request_type == SL_FRAME_PING || request_type == SL_FRAME_PING_REQ) {
        struct sl_probe_body body;
        sl_probe_body_read(t->bytes, &body);
        const uint32_t target = sim_directory_find(&w->directory, body.target_id);
        const uint32_t prober = sim_directory_find(&w->directory, body.prober_id);
        write_header(&l, sim_forgery_chance(&l, 90) ? SL_FRAME_ACK : SL_FRAME_NACK, probe);
        write_probe(&l, target != SIM_NODE_NONE ? target : t->to,
                    prober != SIM_NODE_NONE ? prober : t->from);
    } else {
        struct sl_sync_body body = {.last_id = UINT64_MAX, .salt = 1, .kind = SL_STORE_SOFT};
        if (is_open)
            sl_sync_body_read(t->bytes, &body);
        write_header(&l, (uint8_t)(request_type + 1), probe);
        write_sync(&l, body);
    }
    if (sim_forgery_chance(&l, 50))
        add_records(&l);
    send_forgery(&l);
}

/*
 * Decide whether to forge a reply to a captured request. Replies are rate-limited, except those to
 * a PING_REQ or to a request for a stopped node or for the adversary itself.
 */
static bool should_forge_reply(const struct sim_world *w, struct sim_attack *p,
                               const struct sim_tapped *t)
{
    const uint8_t type = t->bytes[SL_HEADER_TYPE_AT];
    const bool is_request = type == SL_FRAME_PING || type == SL_FRAME_PING_REQ ||
                            type == SL_FRAME_SYNC_REQUEST || type == SL_FRAME_STATE_REQUEST;
    if (p->topic != SIM_ABOUT_REPLIES || !is_request || t->to >= w->scenario->node_count ||
        !is_valid_target(w, p, t->from) || (p->spoof_percent == 0 && t->to != p->node))
        return false;
    if (type == SL_FRAME_PING_REQ || !is_valid_target(w, p, t->to))
        return true;
    if (w->now_ns < p->next_ns)
        return false;
    p->next_ns = w->now_ns + p->every_ns;
    return true;
}

static void process_captured_frames(struct sim_world *w, struct sim_attack *first)
{
    struct sim_adversaries *all = &w->adversaries;
    for (uint32_t i = 0; i < all->tap.count; i++) {
        struct sim_tapped *t = &all->tap.frames[i];
        struct sim_forgery l = {.world = w, .attack = first};
        const bool is_open = sim_sealing_decrypt(&w->nodes[first->node], t->bytes, t->length_bytes);
        if (is_open)
            capture_records(&l, t);
        for (struct sim_attack *p = first; p < all->attacks + all->count; p++) {
            if (p->node == first->node && should_forge_reply(w, p, t))
                send_forged_reply(w, p, t, is_open);
        }
    }
}

void sim_attack_start(struct sim_world *w, uint32_t node, const struct sim_action *a)
{
    static const uint32_t wild[] = {0, 5, 20, 50}, disguised[] = {0, 50, 50, 100};
    struct sim_adversaries *all = &w->adversaries;
    struct sl_prng *prng = &w->forgeries.prng;
    if (all->count == SIM_ATTACKS_MAX)
        return;
    struct sim_attack *p = &all->attacks[all->count++];
    *p = (struct sim_attack){.node = node, .topic = a->forgery_mode, .every_ns = a->interval_ns};
    p->next_ns = all->next_ns = w->now_ns;
    p->until_ns = w->now_ns + a->duration_ns;
    p->victim = sl_prng_below(prng, w->scenario->node_count);
    p->frame_types = (uint32_t)sl_prng_next(prng);
    p->record_kinds = (uint32_t)sl_prng_next(prng);
    p->fuzz_percent = wild[sl_prng_below(prng, 4)];
    p->spoof_percent = disguised[sl_prng_below(prng, 4)];
    w->nodes[node].has_forged = w->nodes[node].is_adversary = true;
    all->tap.is_on = true;
}

void sim_adversaries_run(struct sim_world *w)
{
    struct sim_adversaries *all = &w->adversaries;
    for (uint32_t i = all->count; i-- > 0;) {
        const struct sim_attack *p = &all->attacks[i];
        if (w->now_ns >= p->until_ns || w->nodes[p->node].state == SIM_NODE_DOWN)
            all->attacks[i] = all->attacks[--all->count];
    }
    all->tap.is_on = all->count > 0;
    if (all->tap.is_on)
        process_captured_frames(w, &all->attacks[0]);
    all->tap.count = 0;
    all->next_ns = SIM_NEVER;
    for (struct sim_attack *p = all->attacks; p < all->attacks + all->count; p++) {
        if (p->topic == SIM_ABOUT_REPLIES)
            continue;
        for (; p->next_ns <= w->now_ns; p->next_ns += p->every_ns)
            send_unsolicited(w, p);
        all->next_ns = p->next_ns < all->next_ns ? p->next_ns : all->next_ns;
    }
}
