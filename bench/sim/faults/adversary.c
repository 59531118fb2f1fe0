/* SPDX-License-Identifier: BSD-3-Clause */
/* Schedules the adversary's frames and builds their headers and bodies. */
#include "bench/sim/faults/adversary_frame.h"
#include "lib/wire/record_prefix.h"

#define RECORDS_MAX 8
/* Percentage of LOG frames in an attack on state, and of captured ones that get a forged reply. */
#define LOG_PERCENT 40

/* ---- records ---- */

static struct sim_recorded *random_capture_slot(struct sim_forgery *forgery, uint32_t topic)
{
    return &forgery->world->adversaries
                .recorded[topic][sim_forgery_rand_below(forgery, SIM_RECORDED_EACH)];
}

/*
 * Save the records of a captured frame for later replay. Slots are overwritten at random, so some
 * saved records become very old.
 */
static void capture_records(struct sim_forgery *forgery, const struct sim_tapped *captured)
{
    uint32_t at = sl_frame_records_offset(captured->bytes[SL_HEADER_TYPE_AT]), length;
    for (; at + SL_RECORD_HEAD_BYTES <= captured->length_bytes; at += length) {
        const uint8_t type = captured->bytes[at];
        length = sl_be16_load(captured->bytes + at + 2);
        if (length < SL_RECORD_HEAD_BYTES || length > captured->length_bytes - at)
            return;
        struct sim_recorded *recorded = random_capture_slot(
            forgery, (uint32_t)(type >= SL_RECORD_SKIPPABLE) + (type >= SL_RECORD_TRANSITIVE));
        if (length > SIM_RECORDED_BYTES ||
            (recorded->length_bytes != 0 && sim_forgery_chance(forgery, 90)))
            continue;
        recorded->length_bytes = length;
        memcpy(recorded->bytes, captured->bytes + at, length);
    }
}

/* Append a captured record, sometimes with a modified byte, type or signature. */
static void replay_record(struct sim_forgery *forgery, uint32_t topic)
{
    const struct sim_recorded *recorded = random_capture_slot(forgery, topic);
    uint8_t *out = sim_forgery_tail(forgery);
    if (recorded->length_bytes <= SL_RECORD_HEAD_BYTES ||
        recorded->length_bytes > sim_forgery_tailroom(forgery))
        return;
    memcpy(out, recorded->bytes, recorded->length_bytes);
    forgery->length_bytes += recorded->length_bytes;
    if (*out == SL_RECORD_SUSPECT &&
        sim_forgery_chance(forgery, 50)) { /* a SUSPECT signature is also valid for DEAD */
        *out = SL_RECORD_DEAD;
        sl_be64_store(out + SL_RECORD_AT_WORD, sl_be64_load(out + SL_RECORD_AT_WORD) + 1);
    }
    if (!sim_forgery_should_fuzz(forgery))
        return;
    uint8_t *changed =
        out + SL_RECORD_HEAD_BYTES +
        sim_forgery_rand_below(forgery, recorded->length_bytes - SL_RECORD_HEAD_BYTES);
    *changed = (uint8_t)sim_forgery_fuzz_value(forgery, *changed + 1u, UINT8_MAX);
    if (topic != 1 && sl_record_is_signed(out) &&
        recorded->length_bytes > SL_SIGNATURE_BYTES + 20 && sim_forgery_chance(forgery, 50))
        sim_signer_sign_record(forgery->world, forgery->attack->node, out, recorded->length_bytes);
}

static void add_records(struct sim_forgery *forgery)
{
    static void (*const invent[])(struct sim_forgery *forgery) = {sim_forgery_add_member_record,
                                                                  sim_forgery_add_skippable_record,
                                                                  sim_forgery_add_state_record};
    uint32_t topic = (uint32_t)forgery->attack->topic - SIM_ABOUT_MEMBERS;
    if (forgery->attack->topic > SIM_ABOUT_STATE)
        topic = sim_forgery_rand_below(forgery, 3);
    for (uint32_t left = sim_forgery_rand_below(forgery, RECORDS_MAX); left > 0; left--) {
        if (sim_forgery_chance(forgery, 25))
            replay_record(forgery, topic);
        else
            invent[topic](forgery);
    }
}

/* ---- header and body ---- */

static void write_header(struct sim_forgery *forgery, uint8_t type, uint32_t probe)
{
    struct sim_world *world = forgery->world;
    const struct sl_view *view = sl_engine_view(world->nodes[forgery->to].engine);
    const struct sl_header header = {
        .type = type,
        .cluster_id = world->directory.cluster.id,
        .sender_id = world->directory.entries[forgery->sender].id,
        .boot_salt =
            sl_engine_fast_path_state(world->nodes[forgery->attack->node].engine)->boot_salt,
        .probe = probe,
        .unsettled = (uint32_t)sim_forgery_fuzz_value(forgery, 0, SL_UNSETTLED_MASK),
        .view_hash = sim_forgery_fuzz_value(forgery, sl_view_summary(view)->view_hash, UINT64_MAX),
        .authority_revision = sim_forgery_fuzz_value(forgery, 0, 1ull << 34),
    };
    forgery->frame = world->tx_buffer;
    sl_header_write(forgery->frame, &header);
    forgery->length_bytes = sl_frame_records_offset(type);
}

static void write_probe_body(struct sim_forgery *forgery, uint32_t target, uint32_t prober)
{
    const bool is_ack = forgery->frame[SL_HEADER_TYPE_AT] == SL_FRAME_ACK;
    const uint32_t status =
        is_ack && !sim_forgery_should_fuzz(forgery) ? SL_ALIVE : sim_forgery_rand_below(forgery, 4);
    const struct sl_probe_body body = {
        .target_id = sim_forgery_fuzz_member_id(forgery, target),
        .prober_id = sim_forgery_fuzz_member_id(forgery, prober),
        .target_word = sim_forgery_random_state_word(forgery, target, (enum sl_status)status),
    };
    sl_probe_body_write(forgery->frame, &body);
}

/* Write a sync body with some of its fields fuzzed. */
static void write_sync_body(struct sim_forgery *forgery, struct sl_sync_body body)
{
    const bool is_kv_sync = sl_frame_is_state(forgery->frame[SL_HEADER_TYPE_AT]);
    body.first_id = sim_forgery_chance(forgery, 30)
                        ? sim_forgery_fuzz_value(forgery, body.first_id, UINT64_MAX)
                        : body.first_id;
    body.last_id = sim_forgery_fuzz_value(
        forgery, body.last_id, sim_forgery_chance(forgery, 50) ? body.first_id : UINT64_MAX);
    body.live_count = (uint32_t)sim_forgery_fuzz_value(forgery, body.live_count, UINT32_MAX);
    body.max_reply_bytes =
        (uint16_t)sim_forgery_fuzz_value(forgery, body.max_reply_bytes, UINT16_MAX);
    body.kind = is_kv_sync ? body.kind : 0;
    sl_sync_body_write(forgery->frame, &body);
}

static void write_body(struct sim_forgery *forgery)
{
    const uint8_t type = forgery->frame[SL_HEADER_TYPE_AT];
    const bool is_reply = type == SL_FRAME_ACK || type == SL_FRAME_NACK;
    if (type <= SL_FRAME_PING_REQ) {
        const uint32_t target =
            type == SL_FRAME_PING ? forgery->to : sim_forgery_pick_member(forgery);
        const uint32_t prober = is_reply ? forgery->to : forgery->sender;
        write_probe_body(forgery, target,
                         sim_forgery_chance(forgery, 30) ? sim_forgery_pick_member(forgery)
                                                         : prober);
    } else if (!sl_frame_is_gossip(type)) {
        write_sync_body(
            forgery, (struct sl_sync_body){
                         .last_id = UINT64_MAX,
                         .salt = sl_frame_is_state(type) || sim_forgery_chance(forgery, 50),
                         .live_count = forgery->world->up_count,
                         .kind = (uint8_t)(1 + sim_forgery_rand_below(forgery, SL_STORE_KINDS - 1)),
                     });
    }
}

/* ---- sealing ---- */

/* Choose a TX counter near the real one, or near a limit that replay protection checks. */
static uint64_t choose_tx_counter(struct sim_forgery *forgery, uint64_t usual)
{
    static const uint64_t ahead_s[] = {0, 16, 4096, SL_KEY_EPOCH_AHEAD_S, SL_GENERATION_AHEAD_S};
    if (sim_forgery_chance(forgery, 50))
        return sim_forgery_fuzz_value(forgery, usual + sim_forgery_rand_below(forgery, 3000),
                                      SL_COUNTER_MAX);
    const uint64_t start_s =
        sim_forgery_unix_time_s(forgery) + ahead_s[sim_forgery_rand_below(forgery, 5)];
    return (start_s + 2 - sim_forgery_rand_below(forgery, 5)) << SL_KEY_FRAMES_BITS | 1;
}

/* Convert the frame to an OLD_COUNTER, which tells the receiver to advance its TX counter. */
static void write_old_counter(struct sim_forgery *forgery)
{
    const uint64_t id = forgery->world->directory.entries[forgery->to].id;
    const uint64_t counter =
        choose_tx_counter(forgery, forgery->world->nodes[forgery->to].sealing.seal.counter);
    const struct sl_old_counter_body body = {id, counter & SL_COUNTER_MAX};
    forgery->frame[SL_HEADER_TYPE_AT] = SL_FRAME_OLD_COUNTER;
    forgery->length_bytes = sl_frame_records_offset(SL_FRAME_OLD_COUNTER);
    sl_old_counter_body_write(forgery->frame, &body);
}

/*
 * Choose the boot salt, lane and TX counter of a forged frame. Unless the attack targets TX
 * counters, use a lane (counter sequence) that the spoofed member does not use, so that the
 * member's real frames are not dropped as replays.
 */
static struct sim_envelope choose_envelope(struct sim_forgery *forgery)
{
    const struct sl_seal *real_seal = &forgery->world->nodes[forgery->sender].sealing.seal;
    struct sim_envelope envelope = {
        .boot_salt = 1,
        .lane = 1,
        .counter = (SIM_WALL_S << SL_KEY_FRAMES_BITS) + ++forgery->world->adversaries.counter,
    };
    if (forgery->attack->topic != SIM_ABOUT_COUNTERS)
        return envelope;
    envelope.boot_salt = sim_forgery_fuzz_value(forgery, real_seal->boot_salt, UINT64_MAX);
    envelope.lane =
        sim_forgery_should_fuzz(forgery) ? (uint8_t)sim_forgery_rand_below(forgery, 256) : 0;
    envelope.counter = choose_tx_counter(forgery, real_seal->counter) & SL_COUNTER_MAX;
    return envelope;
}

static void send_forgery(struct sim_forgery *forgery)
{
    struct sim_world *world = forgery->world;
    struct sim_node *adversary = &world->nodes[forgery->attack->node];
    const struct sl_endpoint to =
        sim_forgery_node_is_dual_plane(forgery, forgery->to) && sim_forgery_chance(forgery, 50)
            ? sim_make_plane_b_endpoint(forgery->to, world->nodes[forgery->to].moves)
            : sim_world_node_endpoint(world, forgery->to);
    const uint64_t to_id = world->directory.entries[forgery->to].id;
    if (forgery->sender == adversary->number && forgery->attack->topic != SIM_ABOUT_COUNTERS) {
        sl_lane_seal_frame(adversary->lane, forgery->frame, forgery->length_bytes,
                           sim_forgery_chance(forgery, 70) ? to_id : 0, to.plane);
    } else {
        const struct sim_envelope envelope = choose_envelope(forgery);
        sim_sealing_seal_forged_frame(adversary, &envelope, forgery->frame, forgery->length_bytes,
                                      to_id);
    }
    sim_metric_add(world, SIM_METRIC_forgeries_sent, 1);
    sim_world_send_unmetered(world,
                             sim_forgery_should_fuzz(forgery) && sim_forgery_chance(forgery, 20)
                                 ? sim_forgery_pick_member(forgery)
                                 : forgery->sender,
                             &to, forgery->frame, forgery->length_bytes);
}

/* ---- attacks ---- */

static bool is_valid_target(const struct sim_world *world, const struct sim_attack *attack,
                            uint32_t node)
{
    return node < world->scenario->node_count && node != attack->node &&
           world->nodes[node].state != SIM_NODE_DOWN;
}

static void send_unsolicited_log_frame(struct sim_forgery *forgery)
{
    static const uint8_t types[] = {SL_RECORD_STREAM, SL_RECORD_RANGE_REQUEST, SL_RECORD_AUDIT};
    const uint8_t type = types[sim_forgery_pick_bit(forgery, forgery->attack->frame_types >> 16,
                                                    SL_COUNT_OF(types))];
    write_header(forgery, SL_FRAME_LOG, sim_forgery_rand_below(forgery, UINT32_MAX));
    sim_forgery_add_log_record(forgery, sim_forgery_pick_member(forgery), type);
    send_forgery(forgery);
}

static void send_unsolicited_forgery(struct sim_world *world, const struct sim_attack *attack)
{
    struct sim_forgery forgery = {.world = world, .attack = attack};
    forgery.to = sim_forgery_chance(&forgery, 20)
                     ? attack->victim
                     : sim_forgery_rand_below(&forgery, world->scenario->node_count);
    if (!is_valid_target(world, attack, forgery.to))
        return;
    forgery.sender = sim_forgery_chance(&forgery, attack->spoof_percent)
                         ? sim_forgery_pick_member(&forgery)
                         : attack->node;
    if (attack->topic == SIM_ABOUT_STATE && sim_forgery_chance(&forgery, LOG_PERCENT)) {
        send_unsolicited_log_frame(&forgery);
        return;
    }
    const uint32_t type = 1 + sim_forgery_pick_bit(&forgery, attack->frame_types, SL_FRAME_STATE);
    const uint32_t probe = (uint32_t)sim_forgery_fuzz_value(
        &forgery, sim_forgery_rand_below(&forgery, 1u << 30), UINT32_MAX);
    write_header(&forgery, (uint8_t)type,
                 sl_frame_is_gossip((uint8_t)type) ? (uint32_t)sim_world_unix_s(world) : probe);
    write_body(&forgery);
    if (attack->topic == SIM_ABOUT_COUNTERS && type == SL_FRAME_NACK)
        write_old_counter(&forgery);
    if (attack->topic != SIM_ABOUT_COUNTERS)
        add_records(&forgery);
    send_forgery(&forgery);
}

/* Reply to the first record of a LOG frame, or guess what it was if it could not be decrypted. */
static void add_log_reply(struct sim_forgery *forgery, const struct sim_tapped *captured,
                          bool is_decrypted)
{
    const uint8_t *record = captured->bytes + SL_HEADER_BYTES;
    const uint32_t guess =
        sim_forgery_chance(forgery, 50) ? SL_RECORD_STREAM : SL_RECORD_RANGE_REQUEST;
    const uint32_t type = is_decrypted ? *record : guess;
    struct sl_position request = {.writer_id = 0};
    if (is_decrypted && type == SL_RECORD_RANGE_REQUEST)
        (void)sl_position_read(record, captured->length_bytes - SL_HEADER_BYTES, &request);
    uint32_t writer = sim_directory_find(&forgery->world->directory, request.writer_id);
    if (writer == SIM_NODE_NONE || sim_forgery_should_fuzz(forgery))
        writer = sim_forgery_pick_member(forgery);
    if (type == SL_RECORD_STREAM)
        sim_forgery_add_log_record(forgery, forgery->to, SL_RECORD_STREAM_ACK);
    else if (type == SL_RECORD_RANGE_REQUEST)
        sim_forgery_add_range(forgery, writer, request.version,
                              sim_forgery_chance(forgery, 70) ? SL_RANGE_LAST : 0);
    else /* a false audit provokes further requests */
        sim_forgery_add_log_record(forgery, writer, SL_RECORD_AUDIT);
}

/*
 * Send a spoofed reply ahead of the real one. The type and probe number of a request are visible
 * even if the adversary cannot decrypt it.
 */
static void send_forged_reply(struct sim_world *world, const struct sim_attack *attack,
                              const struct sim_tapped *captured, bool is_decrypted)
{
    struct sim_forgery forgery = {
        .world = world, .attack = attack, .sender = captured->to, .to = captured->from};
    const uint8_t request_type = captured->bytes[SL_HEADER_TYPE_AT];
    const uint32_t probe = sl_be32_load(captured->bytes + SL_HEADER_PROBE_AT);
    if (request_type == SL_FRAME_PING || request_type == SL_FRAME_PING_REQ) {
        struct sl_probe_body body;
        sl_probe_body_read(captured->bytes, &body);
        const uint32_t target = sim_directory_find(&world->directory, body.target_id);
        const uint32_t prober = sim_directory_find(&world->directory, body.prober_id);
        write_header(&forgery, sim_forgery_chance(&forgery, 90) ? SL_FRAME_ACK : SL_FRAME_NACK,
                     probe);
        write_probe_body(&forgery, target != SIM_NODE_NONE ? target : captured->to,
                         prober != SIM_NODE_NONE ? prober : captured->from);
    } else if (request_type == SL_FRAME_LOG) {
        write_header(&forgery, SL_FRAME_LOG, probe);
        add_log_reply(&forgery, captured, is_decrypted);
    } else {
        struct sl_sync_body body = {.last_id = UINT64_MAX, .salt = 1, .kind = SL_STORE_KV};
        if (is_decrypted)
            sl_sync_body_read(captured->bytes, &body);
        write_header(&forgery, (uint8_t)(request_type + 1), probe);
        write_sync_body(&forgery, body);
    }
    if (sim_forgery_chance(&forgery, request_type == SL_FRAME_LOG ? 10 : 50))
        add_records(&forgery);
    send_forgery(&forgery);
}

/*
 * Decide whether to forge a reply to a captured request. Replies are rate-limited, except those to
 * a LOG frame, a PING_REQ, or a request for a stopped node or for the adversary itself.
 */
static bool should_forge_reply(struct sim_world *world, struct sim_attack *attack,
                               const struct sim_tapped *captured)
{
    const uint8_t type = captured->bytes[SL_HEADER_TYPE_AT];
    const bool is_request = type == SL_FRAME_PING || type == SL_FRAME_PING_REQ ||
                            type == SL_FRAME_SYNC_REQUEST || type == SL_FRAME_STATE_REQUEST ||
                            type == SL_FRAME_LOG;
    if (attack->topic != SIM_ABOUT_REPLIES || !is_request ||
        captured->to >= world->scenario->node_count ||
        !is_valid_target(world, attack, captured->from) ||
        (attack->spoof_percent == 0 && captured->to != attack->node))
        return false;
    if (type == SL_FRAME_LOG) /* the far more frequent PINGs would use up the rate limit */
        return sl_prng_below(&world->forgeries.prng, 100) < LOG_PERCENT;
    if (type == SL_FRAME_PING_REQ || !is_valid_target(world, attack, captured->to))
        return true;
    if (world->now_ns < attack->next_ns)
        return false;
    attack->next_ns = world->now_ns + attack->every_ns;
    return true;
}

static void process_captured_frames(struct sim_world *world, struct sim_attack *first)
{
    struct sim_adversaries *all = &world->adversaries;
    for (uint32_t i = 0; i < all->tap.count; i++) {
        struct sim_tapped *captured = &all->tap.frames[i];
        struct sim_forgery forgery = {.world = world, .attack = first};
        const bool is_decrypted = sim_sealing_decrypt(&world->nodes[first->node], captured->bytes,
                                                      captured->length_bytes);
        if (is_decrypted)
            capture_records(&forgery, captured);
        for (struct sim_attack *attack = first; attack < all->attacks + all->count; attack++) {
            if (attack->node == first->node && should_forge_reply(world, attack, captured))
                send_forged_reply(world, attack, captured, is_decrypted);
        }
    }
}

void sim_attack_start(struct sim_world *world, uint32_t node, const struct sim_action *action)
{
    static const uint32_t fuzz_percents[] = {0, 5, 20, 50}, spoof_percents[] = {0, 50, 50, 100};
    struct sim_adversaries *all = &world->adversaries;
    struct sl_prng *prng = &world->forgeries.prng;
    if (all->count == SIM_ATTACKS_MAX)
        return;
    struct sim_attack *attack = &all->attacks[all->count++];
    *attack = (struct sim_attack){
        .node = node, .topic = action->forgery_mode, .every_ns = action->interval_ns};
    attack->next_ns = all->next_ns = world->now_ns;
    attack->until_ns = world->now_ns + action->duration_ns;
    attack->victim = sl_prng_below(prng, world->scenario->node_count);
    attack->frame_types = (uint32_t)sl_prng_next(prng);
    attack->record_kinds = (uint32_t)sl_prng_next(prng);
    attack->fuzz_percent = fuzz_percents[sl_prng_below(prng, 4)];
    attack->spoof_percent = spoof_percents[sl_prng_below(prng, 4)];
    world->nodes[node].has_forged = world->nodes[node].is_adversary = true;
    all->tap.is_on = true;
}

void sim_adversaries_run(struct sim_world *world)
{
    struct sim_adversaries *all = &world->adversaries;
    for (uint32_t i = all->count; i-- > 0;) {
        const struct sim_attack *attack = &all->attacks[i];
        if (world->now_ns >= attack->until_ns || world->nodes[attack->node].state == SIM_NODE_DOWN)
            all->attacks[i] = all->attacks[--all->count];
    }
    all->tap.is_on = all->count > 0;
    if (all->tap.is_on)
        process_captured_frames(world, &all->attacks[0]);
    all->tap.count = 0;
    all->next_ns = SIM_NEVER;
    for (struct sim_attack *attack = all->attacks; attack < all->attacks + all->count; attack++) {
        if (attack->topic == SIM_ABOUT_REPLIES)
            continue;
        for (; attack->next_ns <= world->now_ns; attack->next_ns += attack->every_ns)
            send_unsolicited_forgery(world, attack);
        all->next_ns = SL_MIN(attack->next_ns, all->next_ns);
    }
}
