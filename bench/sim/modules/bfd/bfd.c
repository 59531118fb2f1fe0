/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/modules/bfd/bfd.h"

#include <stdlib.h>
#include <string.h>

#include "bench/sim/base/trace.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/world/world.h"
#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "ports/os/allocate.h"

/* ---- tolerances and helpers ---- */

/* Allowance for tick rounding and scheduling delay. */
#define SLACK_NS            2000000u
/* Allow for 1% of clock drift. */
#define DRIFT_DIVISOR       100
#define SLOW_TX_INTERVAL_NS (1000ull * SL_BFD_SLOW_US)

static struct sim_bfd_side *peer_endpoint(const struct sim_world *world,
                                          const struct sim_bfd_side *side)
{
    return &world->sessions.sides[(side - world->sessions.sides) ^ 1];
}

static const struct sim_path *inbound_path(const struct sim_world *world,
                                           const struct sim_bfd_side *side)
{
    return sim_path_between_nodes(&world->network.segments, side->other, side->node);
}

/*
 * Return the longest peer pause that the session must survive: multiplier - 1 intervals, plus slack
 * for tick rounding.
 */
static uint64_t tolerated_pause_ns(const struct sim_bfd_side *side)
{
    uint64_t interval_ns = side->params->interval_ns;
    return (side->params->multiplier - 1) * interval_ns + interval_ns / SIM_BFD_SLACK_DIVISOR;
}

/* ---- faults ---- */

static uint64_t link_outage_start_ns(const struct sim_world *world, const struct sim_node *node)
{
    bool is_clogged = world->now_ns >= node->clog_from_ns && world->now_ns < node->clog_until_ns;
    return is_clogged ? node->clog_from_ns : SIM_NEVER;
}

/* Return the time since which packets cannot reach this BFD endpoint, or SIM_NEVER if they can. */
static uint64_t unreachable_since_ns(const struct sim_world *world, const struct sim_bfd_side *side)
{
    const struct sim_node *other = &world->nodes[side->other];
    const struct sim_path *path = inbound_path(world, side);
    uint64_t since_ns = SL_MIN(link_outage_start_ns(world, other),
                               link_outage_start_ns(world, &world->nodes[side->node]));
    if (path->is_partitioned)
        since_ns = SL_MIN(since_ns, path->partition_ns);
    if (other->state == SIM_NODE_DOWN)
        since_ns = SL_MIN(since_ns, other->down_ns);
    if (other->state == SIM_NODE_PAUSED &&
        world->now_ns - other->paused_ns > tolerated_pause_ns(side))
        since_ns = SL_MIN(since_ns, other->paused_ns);
    return since_ns;
}

/*
 * Return when a CPU-starved node is back to full speed, which can be one poll interval after the
 * starvation ends.
 */
static uint64_t starved_until_ns(const struct sim_node *node)
{
    return node->starved_until_ns + node->poll_every_ns;
}

/* Returns when the node recovered from its last fault. */
static uint64_t healthy_since_ns(const struct sim_node *node, uint64_t max_pause_ns)
{
    bool was_long = node->resumed_ns > node->paused_ns + max_pause_ns;
    uint64_t since_ns = SL_MAX(node->started_ns, was_long ? node->resumed_ns : 0);
    return SL_MAX(since_ns, SL_MAX(node->clog_until_ns, starved_until_ns(node)));
}

/* Return when the last fault on the session's paths or nodes ended, or will end. */
static uint64_t fault_free_since_ns(const struct sim_world *world, const struct sim_bfd_side *side)
{
    uint64_t nodes_ns =
        SL_MAX(healthy_since_ns(&world->nodes[side->node], tolerated_pause_ns(side)),
               healthy_since_ns(&world->nodes[side->other], tolerated_pause_ns(side)));
    return SL_MAX(nodes_ns, SL_MAX(inbound_path(world, side)->healed_ns,
                                   inbound_path(world, peer_endpoint(world, side))->healed_ns));
}

static uint64_t fault_since_ns(const struct sim_world *world, const struct sim_bfd_side *side)
{
    return SL_MIN(unreachable_since_ns(world, side),
                  unreachable_since_ns(world, peer_endpoint(world, side)));
}

/* ---- session state changes ---- */

static struct sim_timed_condition make_timed_condition(const struct sim_world *world,
                                                       const struct sim_bfd_side *side,
                                                       uint64_t lasted_ns, uint64_t bound_ns)
{
    return (struct sim_timed_condition){sim_world_elapsed_ns(world), side->node, side->other,
                                        lasted_ns, bound_ns};
}

/* Return how long the BFD endpoint has received nothing, excluding most of its own node's pause. */
static uint64_t rx_silence_ns(const struct sim_world *world, const struct sim_bfd_side *side)
{
    const struct sim_node *node = &world->nodes[side->node];
    uint64_t rx_silence_ns = world->now_ns - side->last_rx_ns;
    if (node->resumed_ns <= side->last_rx_ns)
        return rx_silence_ns;
    /*
     * A node notices a pause only from its next timer deadline, so up to one interval of the pause
     * still counts as silence.
     */
    uint64_t stalled_ns = node->resumed_ns - SL_MAX(node->paused_ns, side->last_rx_ns);
    return rx_silence_ns - stalled_ns + SL_MIN(stalled_ns, side->params->interval_ns);
}

/*
 * Count a BFD timeout as a false positive unless a recent fault explains it. If lost or late
 * packets do not explain it either, also record an invariant violation.
 */
static void check_false_timeout(struct sim_world *world, const struct sim_bfd_side *side)
{
    uint64_t aftermath_ns = side->detection_ns + 2 * side->delay_ns;
    if (world->now_ns < fault_free_since_ns(world, side) + aftermath_ns ||
        !peer_endpoint(world, side)->is_up)
        return;
    if (world->nodes[side->other].has_left || sim_is_revoked(world, side->other))
        return;
    sim_metric_add(world, SIM_METRIC_sessions_false_down, 1);
    uint64_t fault_free_ns = world->now_ns - SL_MAX(side->lost_ns, side->late_ns);
    if (fault_free_ns > side->detection_ns + side->params->interval_ns + aftermath_ns)
        sim_record_bfd_pause_violation(&world->invariants, sim_world_elapsed_ns(world), side->node,
                                       side->other);
}

static void handle_session_down(struct sim_world *world, struct sim_bfd_side *side, bool is_timeout)
{
    uint64_t fault_ns = fault_since_ns(world, side);
    if (is_timeout) {
        struct sim_timed_condition silence =
            make_timed_condition(world, side, rx_silence_ns(world, side),
                                 side->detection_ns - side->detection_ns / DRIFT_DIVISOR);
        sim_check_bfd_early_timeout(&world->invariants, &silence);
    }
    if (fault_ns != SIM_NEVER)
        sim_times_add(&world->sessions.down, world->now_ns - fault_ns);
    else if (is_timeout)
        check_false_timeout(world, side);
}

/*
 * Record that a session endpoint went up or down. `is_timeout` is true if it went down because its
 * detection time expired.
 */
static void record_state_change(struct sim_world *world, struct sim_bfd_side *side, bool is_up,
                                bool is_timeout)
{
    if (side->is_up == is_up)
        return;
    side->is_up = is_up;
    if (!is_up)
        handle_session_down(world, side, is_timeout);
    else if (side->changed_ns != 0 && fault_free_since_ns(world, side) <= world->now_ns)
        sim_times_add(&world->sessions.up,
                      world->now_ns - SL_MAX(side->changed_ns, fault_free_since_ns(world, side)));
    side->changed_ns = world->now_ns;
}

/* ---- invariants ---- */

/* Return how long a BFD endpoint may stay up without receiving. */
static uint64_t max_silence_ns(const struct sim_bfd_side *side)
{
    return side->detection_ns + side->detection_ns / DRIFT_DIVISOR + SLACK_NS;
}

static void check_up_session(struct sim_world *world, const struct sim_bfd_side *side)
{
    const struct sim_node *node = &world->nodes[side->node];
    uint64_t from_ns = SL_MAX(node->started_ns, SL_MAX(node->resumed_ns, starved_until_ns(node)));
    from_ns = SL_MAX(from_ns, SL_MAX(side->last_rx_ns, side->changed_ns));
    if (from_ns >= world->now_ns)
        return;
    struct sim_timed_condition rx_silence =
        make_timed_condition(world, side, world->now_ns - from_ns, max_silence_ns(side));
    sim_check_bfd_late_timeout(&world->invariants, &rx_silence);
}

/*
 * Return the deadline for recovery. The handshake needs three packets at the slow TX rate, and a
 * partial handshake may have to time out first. With authentication, a restarted peer is rejected
 * for up to two more detection times (RFC 5880, 6.8.1, bfd.AuthSeqKnown).
 */
static uint64_t recovery_deadline_ns(const struct sim_world *world, const struct sim_bfd_side *side)
{
    uint64_t slow_ns = SL_MAX(SLOW_TX_INTERVAL_NS, side->params->interval_ns);
    uint64_t path_ns = inbound_path(world, side)->delay_ns +
                       inbound_path(world, peer_endpoint(world, side))->delay_ns;
    uint32_t detections = world->scenario->is_sealed ? 3 : 1;
    return (3 + detections * side->params->multiplier) * slow_ns + 3 * path_ns;
}

static void check_down_session(struct sim_world *world, const struct sim_bfd_side *side)
{
    uint64_t lost_ns = SL_MAX(side->lost_ns, peer_endpoint(world, side)->lost_ns);
    uint64_t from_ns = SL_MAX(side->changed_ns, SL_MAX(fault_free_since_ns(world, side), lost_ns));
    if (from_ns >= world->now_ns || fault_since_ns(world, side) != SIM_NEVER)
        return;
    struct sim_timed_condition wait = make_timed_condition(world, side, world->now_ns - from_ns,
                                                           recovery_deadline_ns(world, side));
    sim_check_bfd_recovery(&world->invariants, &wait);
}

void sim_bfd_check_invariants(struct sim_world *world)
{
    for (uint32_t i = 0; i < world->sessions.count; i++) {
        const struct sim_bfd_side *side = &world->sessions.sides[i];
        if (world->nodes[side->node].state != SIM_NODE_UP)
            continue;
        if (side->is_up)
            check_up_session(world, side);
        else
            check_down_session(world, side);
    }
}

/* ---- metrics ---- */

void sim_bfd_set_metrics(struct sim_world *world)
{
    struct sim_sessions *sessions = &world->sessions;
    uint64_t *values = world->metrics.values;
    for (uint32_t i = 0; i < sessions->count; i++)
        values[SIM_METRIC_sessions_up] += sessions->sides[i].is_up;
    values[SIM_METRIC_session_down_p50] = sim_times_percentile(&sessions->down, 50);
    values[SIM_METRIC_session_down_p99] = sim_times_percentile(&sessions->down, 99);
    values[SIM_METRIC_session_down_max] = sim_times_percentile(&sessions->down, 100);
    values[SIM_METRIC_session_up_p50] = sim_times_percentile(&sessions->up, 50);
    values[SIM_METRIC_session_up_max] = sim_times_percentile(&sessions->up, 100);
}

/* ---- session setup ---- */

/*
 * A BFD discriminator holds the node's start count above this bit, and the endpoint index + 1
 * below.
 */
#define GENERATION_SHIFT 20

static struct sim_speaker *node_bfd_speaker(const struct sim_node *node)
{
    struct sim_speaker *all = node->world->sessions.speakers;
    return all == NULL ? NULL : &all[node->number];
}

static void add_session_endpoint(struct sim_sessions *sessions, const struct sim_bfd *params,
                                 uint32_t node, uint32_t other)
{
    struct sim_speaker *speaker = &sessions->speakers[node];
    sessions->sides[sessions->count] = (struct sim_bfd_side){
        .params = params, .node = node, .other = other, .next = speaker->first};
    speaker->first = sessions->count++;
}

static bool have_session(const struct sim_bfd *params, uint32_t a, uint32_t b)
{
    return (sim_selector_has_node(&params->selector, a) &&
            sim_selector_has_node(&params->peers, b)) ||
           (sim_selector_has_node(&params->selector, b) &&
            sim_selector_has_node(&params->peers, a));
}

/* Return the first `bfd` statement that covers both nodes, or NULL. */
static const struct sim_bfd *find_session_params(const struct sim_scenario *scenario, uint32_t a,
                                                 uint32_t b)
{
    for (uint32_t i = 0; i < scenario->bfd_count; i++) {
        if (have_session(&scenario->bfd[i], a, b))
            return &scenario->bfd[i];
    }
    return NULL;
}

static uint32_t enumerate_sessions(const struct sim_scenario *scenario, struct sim_sessions *out)
{
    uint32_t count = 0;
    for (uint32_t a = 0; a < scenario->node_count; a++) {
        for (uint32_t b = a + 1; b < scenario->node_count; b++) {
            const struct sim_bfd *params = find_session_params(scenario, a, b);
            count += params != NULL;
            if (params == NULL || out == NULL)
                continue;
            add_session_endpoint(out, params, a, b);
            add_session_endpoint(out, params, b, a);
        }
    }
    return count;
}

bool sim_bfd_create(struct sim_world *world)
{
    const struct sim_scenario *scenario = world->scenario;
    struct sim_sessions *sessions = &world->sessions;
    if (scenario->bfd_count == 0)
        return true;
    sessions->sides = calloc(2ull * enumerate_sessions(scenario, NULL), sizeof(*sessions->sides));
    sessions->speakers = calloc(scenario->node_count, sizeof(*sessions->speakers));
    if (sessions->sides == NULL || sessions->speakers == NULL)
        return false;
    for (uint32_t i = 0; i < scenario->node_count; i++) {
        sessions->speakers[i].first = SIM_SIDE_NONE;
        sessions->speakers[i].wake = (struct sim_timer){.kind = SIM_TIMER_BFD, .owner = i};
    }
    enumerate_sessions(scenario, sessions);
    return true;
}

void sim_bfd_destroy(struct sim_world *world)
{
    struct sim_sessions *sessions = &world->sessions;
    sim_times_destroy(&sessions->down);
    sim_times_destroy(&sessions->up);
    free(sessions->sides);
    free(sessions->speakers);
}

/* ---- host callbacks ---- */

static bool alloc_packet(void *context, struct sl_buffer *buffer)
{
    static uint8_t bytes[SL_BFD_PACKET_BYTES_MAX];
    (void)context;
    *buffer = (struct sl_buffer){bytes, sizeof(bytes), NULL, 0};
    return true;
}

/* Record whether a packet will be lost or late. An increase in path delay also makes it late. */
static void record_loss_or_delay(const struct sim_world *world, struct sim_bfd_side *to,
                                 const struct sim_delivery *delivery)
{
    uint64_t usual_ns =
        sim_path_between_nodes(&world->network.segments, to->other, to->node)->delay_ns;
    uint64_t before_ns = to->delay_ns != 0 && to->delay_ns < usual_ns ? to->delay_ns : usual_ns;
    if (delivery->copies == 0)
        to->lost_ns = world->now_ns;
    else if (delivery->delay_ns[0] > before_ns + to->params->interval_ns / SIM_BFD_SLACK_DIVISOR)
        to->late_ns = world->now_ns;
    to->delay_ns = usual_ns;
}

/* Send a BFD packet. The interface number identifies the sending endpoint, and thus its peer. */
static void send_packet(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                        const struct sl_bfd_path *path, uint16_t source_port)
{
    struct sim_node *node = context;
    struct sim_world *world = node->world;
    uint32_t to = (path->interface - 1) ^ 1;
    (void)source_port;
    struct sim_delivery delivery =
        sim_world_send_bfd(world, node->number, to, buffer->bytes, length_bytes);
    record_loss_or_delay(world, &world->sessions.sides[to], &delivery);
}

static void on_state_change(void *context, const struct sl_bfd_status *status)
{
    struct sim_world *world = ((struct sim_node *)context)->world;
    record_state_change(world, &world->sessions.sides[status->slot], status->state == SL_BFD_UP,
                        status->diagnostic == SL_BFD_DIAGNOSTIC_EXPIRED);
}

/* ---- node lifecycle ---- */

static struct sl_bfd_config make_session_config(const struct sim_node *node, uint32_t at)
{
    const struct sim_bfd_side *side = &node->world->sessions.sides[at];
    struct sl_endpoint remote = sim_make_endpoint(side->other, 0);
    uint32_t interval_us = (uint32_t)(side->params->interval_ns / 1000);
    struct sl_bfd_config config = {
        .discriminator = node->start_count << GENERATION_SHIFT | (at + 1),
        .slot = at,
        .min_tx_us = interval_us,
        .min_rx_us = interval_us,
        .detect_multiplier = (uint8_t)side->params->multiplier,
        .min_ttl = SL_BFD_TTL_DIRECT,
    };
    if (node->world->scenario->is_sealed)
        config.auth = (struct sl_bfd_auth){SL_BFD_AUTH_METICULOUS_SHA1, 1, "secret"};
    config.path.interface = at + 1;
    memcpy(config.path.remote, remote.ip, sizeof(remote.ip));
    return config;
}

static uint32_t count_sessions(const struct sim_node *node)
{
    const struct sim_bfd_side *sides = node->world->sessions.sides;
    uint32_t count = 0;
    for (uint32_t at = node_bfd_speaker(node)->first; at != SIM_SIDE_NONE; at = sides[at].next)
        count++;
    return count;
}

static struct sl_bfd_sessions *create_session_table(struct sim_node *node,
                                                    struct sim_speaker *speaker, uint32_t count)
{
    const struct sl_bfd_host host = {.context = node,
                                     .alloc_buffer = alloc_packet,
                                     .send = send_packet,
                                     .changed = on_state_change};
    const struct sl_hash_key secret = {sl_prng_next(&node->world->prng), 0};
    struct sl_arena arena = sl_arena_for_sizing();
    sl_bfd_sessions_create(&arena, count, &host, secret);
    speaker->memory = sl_arena_allocate(&arena);
    return sl_bfd_sessions_create(&arena, count, &host, secret);
}

bool sim_bfd_start(struct sim_node *node)
{
    const struct sim_bfd_side *sides = node->world->sessions.sides;
    struct sim_speaker *speaker = node_bfd_speaker(node);
    uint32_t count = speaker == NULL ? 0 : count_sessions(node);
    if (count == 0)
        return true;
    speaker->table = create_session_table(node, speaker, count);
    if (speaker->table == NULL)
        return false;
    for (uint32_t at = speaker->first; at != SIM_SIDE_NONE; at = sides[at].next) {
        struct sl_bfd_config config = make_session_config(node, at);
        SL_ASSERT(sl_bfd_add_or_update_session(speaker->table, &config, sim_node_now_ns(node)) ==
                  0);
    }
    sim_bfd_run_timers(node);
    return true;
}

void sim_bfd_pause(struct sim_node *node)
{
    if (node_bfd_speaker(node) != NULL)
        sim_wheel_cancel_timer(&node_bfd_speaker(node)->wake);
}

void sim_bfd_stop(struct sim_node *node)
{
    struct sim_speaker *speaker = node_bfd_speaker(node);
    struct sim_bfd_side *sides = node->world->sessions.sides;
    if (speaker == NULL)
        return;
    sim_wheel_cancel_timer(&speaker->wake);
    free(speaker->memory);
    speaker->memory = speaker->table = NULL;
    for (uint32_t at = speaker->first; at != SIM_SIDE_NONE; at = sides[at].next)
        sides[at].is_up = false;
}

/* ---- packets and timers ---- */

static void arm_timer(struct sim_node *node, struct sim_speaker *speaker)
{
    uint64_t due_ns = sl_bfd_deadline_ns(speaker->table);
    if (due_ns == UINT64_MAX)
        return;
    uint64_t tick = sim_ns_to_tick(sim_node_to_world_ns(node, due_ns));
    if (!sim_timer_is_armed(&speaker->wake) || tick < speaker->wake.tick)
        sim_wheel_arm_timer(&node->world->wheel, &speaker->wake, tick);
}

/*
 * As in dataplane/modules/bfd/bfd_speaker.h, postpone expired timers while received packets are
 * waiting, but by no more than SL_BFD_LATE_NS.
 */
void sim_bfd_run_timers(struct sim_node *node)
{
    struct sim_speaker *speaker = node_bfd_speaker(node);
    uint64_t now_ns = sim_node_now_ns(node), due_ns;
    if (speaker == NULL || speaker->table == NULL || node->state != SIM_NODE_UP)
        return;
    while ((due_ns = sl_bfd_deadline_ns(speaker->table)) <= now_ns) {
        if (node->backlog.count > 0 && now_ns - due_ns <= SL_BFD_LATE_NS) {
            sl_bfd_advance_clock(speaker->table, now_ns);
            break;
        }
        sl_bfd_run_timers(speaker->table, now_ns);
    }
    arm_timer(node, speaker);
}

/* Records the packet's arrival and the detection time that it implies. */
static void record_rx(struct sim_bfd_side *side, const struct sl_bfd_packet *packet,
                      uint64_t now_ns)
{
    uint64_t desired_ns = 1000ull * packet->desired_min_tx_us, own_ns = side->params->interval_ns;
    side->last_rx_ns = now_ns;
    side->detection_ns = packet->detect_multiplier * SL_MAX(desired_ns, own_ns);
}

/* Treat a reordered packet as late: it may advertise an older, shorter TX interval. */
static void detect_reordering(struct sim_bfd_side *side, const struct sim_packet *packet,
                              uint64_t now_ns)
{
    if (packet->sent_ns < side->newest_ns)
        side->late_ns = now_ns;
    else
        side->newest_ns = packet->sent_ns;
}

void sim_bfd_receive(struct sim_node *node, const struct sim_packet *packet)
{
    struct sim_world *world = node->world;
    struct sim_speaker *speaker = node_bfd_speaker(node);
    struct sim_bfd_side *side = &world->sessions.sides[packet->side];
    struct sl_bfd_path path = {.interface = packet->side + 1};
    struct sl_bfd_packet parsed;
    struct sl_endpoint from = sim_make_endpoint(packet->from, 0);
    bool was_up = side->is_up;
    world->trace = sim_trace_mix(world->trace, world->now_ns ^ (uint64_t)node->number << 40);
    world->trace = sim_trace_mix_bytes(world->trace, packet->bytes, packet->length_bytes);
    memcpy(path.remote, from.ip, sizeof(path.remote));
    detect_reordering(side, packet, world->now_ns);
    if (sl_bfd_receive(speaker->table, packet->bytes, packet->length_bytes, &path,
                       SL_BFD_TTL_DIRECT, sim_node_now_ns(node)) != SL_BFD_ACCEPTED) {
        side->late_ns = world->now_ns;
        return;
    }
    SL_ASSERT(sl_bfd_packet_read(packet->bytes, packet->length_bytes, &parsed) == SL_BFD_ACCEPTED);
    record_rx(side, &parsed, world->now_ns);
    sim_check_bfd_follows_peer(&world->invariants, sim_world_elapsed_ns(world), side->node,
                               side->other,
                               parsed.state >= SL_BFD_INIT ? !was_up || side->is_up : !side->is_up);
    arm_timer(node, speaker);
}

void sim_bfd_record_drop(struct sim_world *world, const struct sim_packet *packet)
{
    world->sessions.sides[packet->side].lost_ns = world->now_ns;
}
