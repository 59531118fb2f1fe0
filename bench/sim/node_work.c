/* SPDX-License-Identifier: BSD-3-Clause */
/* The work of a node that runs, is paused or starved. */
#include "bench/sim/node.h"
#include "bench/sim/trace.h"
#include "bench/sim/world.h"
#include "lib/wire/frame.h"
#include "lib/wire/input.h"
#include "lib/wire/record_prefix.h"

/* ---- the engine ---- */

static uint64_t due_ns(const struct sim_node *node)
{
    bool waits = node->backlog.count > 0 || node->deadline_ns < node->next_poll_ns;
    return node->is_starved && waits ? node->next_poll_ns : node->deadline_ns;
}

static void set_wake(struct sim_node *node)
{
    uint64_t tick = sim_tick_at(due_ns(node));
    if (!sim_link_is_set(&node->wake) || tick < node->wake.tick)
        sim_wheel_set(&node->world->wheel, &node->wake, tick);
}

void sim_node_step(struct sim_node *node, const struct sl_input *input)
{
    struct sim_world *w = node->world;
    uint32_t steps = 1;
    node->sent = 0;
    if (node->unplugged != node->reported_unplugged)
        sim_planes_report(node);
    uint64_t own_ns = sim_node_now_ns(node);
    struct sl_step step = sl_engine_step(node->engine, own_ns, input);
    while ((input = sim_origin_next(node)) != NULL)
        step = sl_engine_step(node->engine, own_ns, input);
    sim_sealing_work(node, true);
    for (; step.more; steps++)
        step = sl_engine_step(node->engine, own_ns, NULL);
    if (node->spare_bytes != 0)
        sl_engine_note_traffic(node->engine, own_ns, node->spare_bytes, 0);
    node->spare_bytes = 0;
    sim_check_work(&w->invariants, sim_world_ns(w), node->number, steps, node->sent);
    node->deadline_ns = sim_node_world_ns(node, step.next_deadline_ns);
    set_wake(node);
    uint64_t word = sl_engine_self_word(node->engine);
    if (word != node->word)
        sim_node_set_word(node, word);
    if (node == w->planes.pair.from)
        sim_planes_watch_pair(w);
    if (node->has_news)
        sim_sessions_judge(node);
    if (node->has_left)
        sim_node_stop(node);
}

/* ---- packets ---- */

/* A liar's accusation needs no answer if no other node accepts it either: it is about a later word
 * (lib/gossip/detect/refute.c), or it is in an answer from which false signatures are taken out
 * first. */
static bool may_be_refused(const struct sim_node *node, const struct sl_input *input, uint64_t word)
{
    const struct sim_scenario *s = node->world->scenario;
    if (s->signs_claims && sl_word_incarnation(word) > sl_word_incarnation(node->word))
        return true;
    return s->has_liar &&
           (sl_word_generation(sl_word_refute(word)) > sl_word_generation(node->word) ||
            (s->signs_claims && sl_origin_holds_frame(input->header.type)));
}

/* The greatest accusation of the node itself in the engine's input. */
static uint64_t accusation(const struct sim_node *node, const struct sl_input *input)
{
    uint64_t self_id = sl_engine_self_id(node->engine), worst = 0, id, word;
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    enum sl_wire_error error;
    uint8_t type;
    while (sl_record_next_prefix(&cursor, &type, &id, &word, &error)) {
        if (id == self_id && sl_word_is_accusation(word) && !may_be_refused(node, input, word))
            worst = sl_word_merge(worst, word);
    }
    return worst;
}

static void hand_to_engine(struct sim_node *node, const struct sl_input *input)
{
    struct sim_world *w = node->world;
    uint64_t accused = input->record_count > 0 ? accusation(node, input) : 0;
    sim_node_step(node, input);
    if (accused != 0 && node->state != SIM_NODE_DOWN)
        sim_check_refuted(&w->invariants, sim_world_ns(w), node->number, accused,
                          sl_engine_self_word(node->engine));
}

/* Returns whether the node accepted the packet. */
static bool accept_packet(struct sim_node *node, struct sim_packet *packet)
{
    struct sim_world *w = node->world;
    w->trace = sim_trace_mix(w->trace, w->now_ns ^ (uint64_t)node->number << 40);
    w->trace = sim_trace_bytes(w->trace, packet->bytes, packet->length_bytes);
    sim_world_count(w, SIM_METRIC_events, 1);
    struct sl_frame_io io = {
        .bytes = packet->bytes,
        .length_bytes = packet->length_bytes,
        .room_bytes = w->scenario->options.config.frame_bytes,
        .from = packet->plane == 0
                    ? sim_world_endpoint(w, packet->from)
                    : sim_second_endpoint_of(packet->from, w->nodes[packet->from].moves),
    };
    if (w->capture != NULL)
        sim_capture_frame(w->capture, w, node->number, &io.from, packet->bytes,
                          packet->length_bytes);
    sim_copies_received(w, packet->bytes, packet->length_bytes);
    uint64_t charged_before = node->counters->charged_bytes;
    uint64_t served_before = node->counters->served_bytes;
    uint64_t own_ns = sim_node_now_ns(node);
    enum sl_verdict verdict =
        sl_fast_frame(sl_engine_fast(node->engine), node->lane, own_ns, &io, w->input);
    sl_engine_note_traffic(node->engine, own_ns, node->counters->charged_bytes - charged_before,
                           node->counters->served_bytes - served_before);
    if (verdict == SL_VERDICT_ANSWER && io.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_SYNC)
        sim_world_count(w, SIM_METRIC_sync_bytes, io.length_bytes);
    w->flow = verdict == SL_VERDICT_ANSWER ? packet->flow : 0;
    if (verdict == SL_VERDICT_ANSWER)
        sim_world_send(w, node->number, &io.from, io.bytes, io.length_bytes);
    else if (verdict == SL_VERDICT_RELAY)
        sim_world_send(w, node->number, &io.to, io.bytes, io.length_bytes);
    if (io.to_engine)
        hand_to_engine(node, w->input);
    else
        sim_sealing_work(node, false);
    return verdict != SL_VERDICT_DROP;
}

/* The node's poll has found the packet. */
static void process_packet(struct sim_node *node, struct sim_packet *packet)
{
    uint32_t length_bytes = packet->length_bytes;
    if (packet->side != SIM_SIDE_NONE) {
        sim_sessions_receive(node, packet);
    } else {
        bool is_taken = accept_packet(node, packet);
        bool is_of_lease = is_taken && sim_leases_count(node, packet->bytes, length_bytes, true);
        if (!packet->is_metered)
            sim_node_meter(node, length_bytes,
                           !is_taken || is_of_lease || node->world->scenario->has_liar);
    }
    sim_packet_give(&node->world->pool, packet);
}

static void process_backlog(struct sim_node *node, uint32_t most)
{
    struct sim_packet *packet;
    while (most-- > 0 && node->state == SIM_NODE_UP &&
           (packet = sim_packet_queue_take(&node->backlog)) != NULL)
        process_packet(node, packet);
}

/* A late step gives the engine the time, but lost packets must be reported separately. */
static void step_late(struct sim_node *node)
{
    sim_node_step(node, NULL);
    if (node->state == SIM_NODE_UP && node->overflowed != 0) {
        sl_engine_note_stall(node->engine, sim_node_now_ns(node), SL_STALL_RX_OVERFLOW, 0);
        sim_node_step(node, NULL);
    }
    node->overflowed = 0;
}

/* Polls that found nothing were not simulated. */
static void skip_idle_polls(struct sim_node *node)
{
    uint64_t now_ns = node->world->now_ns;
    if (!node->is_starved || node->next_poll_ns > now_ns)
        return;
    uint64_t missed = (now_ns - node->next_poll_ns) / node->poll_every_ns + 1;
    node->next_poll_ns += missed * node->poll_every_ns;
}

static void wait_in_ring(struct sim_node *node, struct sim_packet *packet)
{
    struct sim_world *w = node->world;
    if (node->backlog.count < node->ring) {
        sim_packet_queue_add(&node->backlog, packet);
        return;
    }
    node->overflowed++;
    sim_world_count(w, SIM_METRIC_overflows, 1);
    sim_world_count(w, SIM_METRIC_frames_lost, 1);
    if (packet->side != SIM_SIDE_NONE)
        sim_sessions_lost(w, packet);
    sim_packet_give(&w->pool, packet);
}

void sim_node_receive(struct sim_node *node, struct sim_packet *packet)
{
    struct sim_world *w = node->world;
    if (node->state == SIM_NODE_DOWN) {
        if (packet->side == SIM_SIDE_NONE)
            sim_node_meter_down(node, packet->length_bytes);
        sim_world_count(w, SIM_METRIC_frames_lost, 1);
        sim_packet_give(&w->pool, packet);
        return;
    }
    if (node->state == SIM_NODE_PAUSED || node->is_starved) {
        /* A starved node's packet is metered at its next poll, when it is known whether the node
         * refuses it. */
        packet->is_metered = node->state == SIM_NODE_PAUSED;
        if (packet->is_metered && packet->side == SIM_SIDE_NONE)
            sim_node_meter(node, packet->length_bytes, w->scenario->has_liar);
        if (node->backlog.count == 0)
            skip_idle_polls(node);
        wait_in_ring(node, packet);
        if (node->state == SIM_NODE_UP)
            set_wake(node);
        return;
    }
    packet->is_metered = false;
    process_packet(node, packet);
}

/* ---- waking ---- */

void sim_node_catch_up(struct sim_node *node)
{
    process_backlog(node, UINT32_MAX);
    if (node->state == SIM_NODE_UP)
        step_late(node);
}

static void poll(struct sim_node *node)
{
    struct sim_world *w = node->world;
    node->is_starved = w->now_ns < node->starved_until_ns;
    node->next_poll_ns = w->now_ns + node->poll_every_ns;
    process_backlog(node, node->is_starved ? SIM_POLL_BURST : UINT32_MAX);
}

void sim_node_wake(struct sim_node *node)
{
    struct sim_world *w = node->world;
    if (due_ns(node) > w->now_ns && !(node->is_starved && node->next_poll_ns <= w->now_ns)) {
        set_wake(node); /* the deadline has moved meanwhile */
        return;
    }
    sim_world_count(w, SIM_METRIC_events, 1);
    if (node->is_starved)
        poll(node);
    if (node->state == SIM_NODE_UP)
        step_late(node);
}
