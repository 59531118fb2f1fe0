/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/bfd.h"

#include <stdlib.h>
#include <string.h>

#include "bench/sim/trace.h"
#include "bench/sim/world.h"
#include "lib/base/assert.h"
#include "ports/os/allocate.h"

/* A discriminator encodes the side and the life of its node. */
#define LIFE_SHIFT 20

/* ---- which sessions there are ---- */

static struct sim_speaker *speaker_of(const struct sim_node *node)
{
    struct sim_speaker *all = node->world->sessions.speakers;
    return all == NULL ? NULL : &all[node->number];
}

static void add(struct sim_sessions *s, const struct sim_bfd *asked, uint32_t node, uint32_t other)
{
    struct sim_speaker *speaker = &s->speakers[node];
    s->sides[s->count] =
        (struct sim_side){.asked = asked, .node = node, .other = other, .next = speaker->first};
    speaker->first = s->count++;
}

static bool have_session(const struct sim_bfd *asked, uint32_t a, uint32_t b)
{
    return (sim_pick_has(&asked->who, a) && sim_pick_has(&asked->whom, b)) ||
           (sim_pick_has(&asked->who, b) && sim_pick_has(&asked->whom, a));
}

/* Two nodes have one session, by the first line that names both. */
static const struct sim_bfd *asked_of(const struct sim_scenario *s, uint32_t a, uint32_t b)
{
    for (uint32_t i = 0; i < s->bfd_count; i++) {
        if (have_session(&s->bfd[i], a, b))
            return &s->bfd[i];
    }
    return NULL;
}

static uint32_t each_pair(const struct sim_scenario *s, struct sim_sessions *out)
{
    uint32_t count = 0;
    for (uint32_t a = 0; a < s->node_count; a++) {
        for (uint32_t b = a + 1; b < s->node_count; b++) {
            const struct sim_bfd *asked = asked_of(s, a, b);
            count += asked != NULL;
            if (asked == NULL || out == NULL)
                continue;
            add(out, asked, a, b);
            add(out, asked, b, a);
        }
    }
    return count;
}

bool sim_sessions_create(struct sim_world *w)
{
    const struct sim_scenario *scenario = w->scenario;
    struct sim_sessions *s = &w->sessions;
    if (scenario->bfd_count == 0)
        return true;
    s->sides = calloc(2ull * each_pair(scenario, NULL), sizeof(*s->sides));
    s->speakers = calloc(scenario->node_count, sizeof(*s->speakers));
    if (s->sides == NULL || s->speakers == NULL)
        return false;
    for (uint32_t i = 0; i < scenario->node_count; i++) {
        s->speakers[i].first = SIM_SIDE_NONE;
        s->speakers[i].wake = (struct sim_link){.kind = SIM_LINK_SESSIONS, .owner = i};
    }
    each_pair(scenario, s);
    return true;
}

void sim_sessions_destroy(struct sim_world *w)
{
    struct sim_sessions *s = &w->sessions;
    sim_times_destroy(&s->down);
    sim_times_destroy(&s->up);
    free(s->sides);
    free(s->speakers);
}

/* ---- the table's host ---- */

static bool lend(void *context, struct sl_buffer *buffer)
{
    static uint8_t bytes[SL_BFD_PACKET_BYTES_MAX];
    (void)context;
    *buffer = (struct sl_buffer){bytes, sizeof(bytes), NULL, 0};
    return true;
}

/* A path that has just become longer delays a packet, too. */
static void note_passage(const struct sim_world *w, struct sim_side *to,
                         const struct sim_fate *fate)
{
    uint64_t usual_ns = sim_places_between(&w->network.places, to->other, to->node)->delay_ns;
    uint64_t before_ns = to->delay_ns != 0 && to->delay_ns < usual_ns ? to->delay_ns : usual_ns;
    if (fate->copies == 0)
        to->lost_ns = w->now_ns;
    else if (fate->delay_ns[0] > before_ns + to->asked->interval_ns / SIM_MOMENTS)
        to->late_ns = w->now_ns;
    to->delay_ns = usual_ns;
}

/* The interface number identifies the sending side; the receiver is the session's other side. */
static void send_packet(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                        const struct sl_bfd_path *path, uint16_t source_port)
{
    struct sim_node *node = context;
    struct sim_world *w = node->world;
    uint32_t to = (path->interface - 1) ^ 1;
    (void)source_port;
    struct sim_fate fate = sim_world_send_session(w, node->number, to, buffer->bytes, length_bytes);
    note_passage(w, &w->sessions.sides[to], &fate);
}

static void changed(void *context, const struct sl_bfd_status *status)
{
    struct sim_world *w = ((struct sim_node *)context)->world;
    sim_sessions_changed(w, &w->sessions.sides[status->place], status->state == SL_BFD_UP,
                         status->diagnostic == SL_BFD_DIAGNOSTIC_EXPIRED);
}

/* ---- a node's life ---- */

static struct sl_bfd_config configure(const struct sim_node *node, uint32_t at)
{
    const struct sim_side *side = &node->world->sessions.sides[at];
    struct sl_endpoint remote = sim_endpoint_of(side->other, 0);
    uint32_t interval_us = (uint32_t)(side->asked->interval_ns / 1000);
    struct sl_bfd_config config = {
        .discriminator = node->life << LIFE_SHIFT | (at + 1),
        .place = at,
        .min_tx_us = interval_us,
        .min_rx_us = interval_us,
        .detect_multiplier = (uint8_t)side->asked->multiplier,
        .min_ttl = SL_BFD_TTL_DIRECT,
    };
    if (node->world->scenario->is_sealed)
        config.auth = (struct sl_bfd_auth){SL_BFD_AUTH_METICULOUS_SHA1, 1, "secret"};
    config.path.interface = at + 1;
    memcpy(config.path.remote, remote.ip, sizeof(remote.ip));
    return config;
}

static uint32_t count_spoken(const struct sim_node *node)
{
    const struct sim_side *sides = node->world->sessions.sides;
    uint32_t count = 0;
    for (uint32_t at = speaker_of(node)->first; at != SIM_SIDE_NONE; at = sides[at].next)
        count += !sim_side_is_by_gossip(&sides[at]);
    return count;
}

static struct sl_bfd_sessions *create_table(struct sim_node *node, struct sim_speaker *speaker,
                                            uint32_t count)
{
    const struct sl_bfd_host host = {
        .context = node, .lend = lend, .send = send_packet, .changed = changed};
    const struct sl_hash_key secret = {sl_prng_next(&node->world->prng), 0};
    struct sl_arena arena = sl_arena_dry();
    sl_bfd_sessions_create(&arena, count, &host, secret);
    speaker->memory = sl_arena_allocate(&arena);
    return sl_bfd_sessions_create(&arena, count, &host, secret);
}

bool sim_sessions_start(struct sim_node *node)
{
    const struct sim_side *sides = node->world->sessions.sides;
    struct sim_speaker *speaker = speaker_of(node);
    uint32_t count = speaker == NULL ? 0 : count_spoken(node);
    node->has_news = true;
    if (count == 0)
        return true;
    speaker->table = create_table(node, speaker, count);
    if (speaker->table == NULL)
        return false;
    for (uint32_t at = speaker->first; at != SIM_SIDE_NONE; at = sides[at].next) {
        struct sl_bfd_config config = configure(node, at);
        if (!sim_side_is_by_gossip(&sides[at]))
            SL_ASSERT(sl_bfd_set(speaker->table, &config, sim_node_now_ns(node)) == 0);
    }
    sim_sessions_turn(node);
    return true;
}

void sim_sessions_pause(struct sim_node *node)
{
    if (speaker_of(node) != NULL)
        sim_wheel_cancel(&speaker_of(node)->wake);
}

void sim_sessions_stop(struct sim_node *node)
{
    struct sim_speaker *speaker = speaker_of(node);
    struct sim_side *sides = node->world->sessions.sides;
    if (speaker == NULL)
        return;
    sim_wheel_cancel(&speaker->wake);
    free(speaker->memory);
    speaker->memory = speaker->table = NULL;
    for (uint32_t at = speaker->first; at != SIM_SIDE_NONE; at = sides[at].next)
        sides[at].is_up = false;
}

/* ---- packets and time ---- */

static void set_wake(struct sim_node *node, struct sim_speaker *speaker)
{
    uint64_t due_ns = sl_bfd_deadline_ns(speaker->table);
    if (due_ns == UINT64_MAX)
        return;
    uint64_t tick = sim_tick_at(sim_node_world_ns(node, due_ns));
    if (!sim_link_is_set(&speaker->wake) || tick < speaker->wake.tick)
        sim_wheel_set(&node->world->wheel, &speaker->wake, tick);
}

/* Like dataplane/modules/bfd/bfd_speaker.h, this times a session out only when no packets wait, or
 * SL_BFD_LATE_NS after the deadline. */
void sim_sessions_turn(struct sim_node *node)
{
    struct sim_speaker *speaker = speaker_of(node);
    uint64_t now_ns = sim_node_now_ns(node), due_ns;
    if (speaker == NULL || speaker->table == NULL || node->state != SIM_NODE_UP)
        return;
    while ((due_ns = sl_bfd_deadline_ns(speaker->table)) <= now_ns) {
        if (node->backlog.count > 0 && now_ns - due_ns <= SL_BFD_LATE_NS) {
            sl_bfd_note_time(speaker->table, now_ns);
            break;
        }
        sl_bfd_fire(speaker->table, now_ns);
    }
    set_wake(node, speaker);
}

/* Records the packet's arrival and the detection time that it implies. */
static void note_heard(struct sim_side *side, const struct sl_bfd_packet *packet, uint64_t now_ns)
{
    uint64_t desired_ns = 1000ull * packet->desired_min_tx_us, own_ns = side->asked->interval_ns;
    side->heard_ns = now_ns;
    side->detection_ns = packet->detect_multiplier * (desired_ns > own_ns ? desired_ns : own_ns);
}

/* An overtaken packet carries its sender's earlier interval, which may be shorter than the present
 * one. */
static void note_order(struct sim_side *side, const struct sim_packet *packet, uint64_t now_ns)
{
    if (packet->sent_ns < side->newest_ns)
        side->late_ns = now_ns;
    else
        side->newest_ns = packet->sent_ns;
}

void sim_sessions_receive(struct sim_node *node, const struct sim_packet *packet)
{
    struct sim_world *w = node->world;
    struct sim_speaker *speaker = speaker_of(node);
    struct sim_side *side = &w->sessions.sides[packet->side];
    struct sl_bfd_path path = {.interface = packet->side + 1};
    struct sl_bfd_packet said;
    struct sl_endpoint from = sim_endpoint_of(packet->from, 0);
    bool was_up = side->is_up;
    w->trace = sim_trace_mix(w->trace, w->now_ns ^ (uint64_t)node->number << 40);
    w->trace = sim_trace_bytes(w->trace, packet->bytes, packet->length_bytes);
    memcpy(path.remote, from.ip, sizeof(path.remote));
    note_order(side, packet, w->now_ns);
    if (sl_bfd_receive(speaker->table, packet->bytes, packet->length_bytes, &path,
                       SL_BFD_TTL_DIRECT, sim_node_now_ns(node)) != SL_BFD_TAKEN) {
        side->late_ns = w->now_ns;
        return;
    }
    SL_ASSERT(sl_bfd_packet_read(packet->bytes, packet->length_bytes, &said) == SL_BFD_TAKEN);
    note_heard(side, &said, w->now_ns);
    sim_check_agreement(&w->invariants, sim_world_ns(w), side->node, side->other,
                        said.state >= SL_BFD_INIT ? !was_up || side->is_up : !side->is_up);
    set_wake(node, speaker);
}

void sim_sessions_lost(struct sim_world *w, const struct sim_packet *packet)
{
    w->sessions.sides[packet->side].lost_ns = w->now_ns;
}

void sim_sessions_judge(struct sim_node *node)
{
    struct sim_world *w = node->world;
    const struct sim_speaker *speaker = speaker_of(node);
    node->has_news = false;
    if (speaker == NULL || node->state != SIM_NODE_UP)
        return;
    for (uint32_t at = speaker->first; at != SIM_SIDE_NONE; at = w->sessions.sides[at].next) {
        struct sim_side *side = &w->sessions.sides[at];
        uint64_t id = w->directory.entries[side->other].id;
        if (sim_side_is_by_gossip(side))
            sim_sessions_changed(w, side, sl_engine_member_is_up(node->engine, id), true);
    }
}

void sim_sessions_judge_all(struct sim_world *w)
{
    for (uint32_t i = 0; w->sessions.speakers != NULL && i < w->scenario->node_count; i++)
        sim_sessions_judge(&w->nodes[i]);
}
