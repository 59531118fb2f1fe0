/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/node/node.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "bench/sim/base/trace.h"
#include "bench/sim/language/settings.h"
#include "bench/sim/network/node_host.h"
#include "bench/sim/truth/joins.h"
#include "bench/sim/world/world.h"
#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "lib/fastpath/lane.h"
#include "lib/libstarling/ecmp_copy.h"
#include "lib/store/view/view.h"
#include "lib/wire/frame.h"
#include "lib/wire/input.h"
#include "lib/wire/record_prefix.h"

/* ---- host callbacks ---- */

static bool host_alloc_frame(void *context, struct sl_buffer *buffer)
{
    struct sim_world *world = ((struct sim_node *)context)->world;
    *buffer =
        (struct sl_buffer){world->tx_buffer, world->scenario->options.config.frame_bytes, NULL, 0};
    return true;
}

/*
 * Send a copy of a probe from an alternate UDP source port, to try another ECMP path. The copy is
 * charged to the engine's bandwidth budget after the engine step.
 */
static void send_ecmp_copy(struct sim_node *node, const struct sl_buffer *buffer,
                           uint32_t length_bytes, const struct sl_endpoint *to, uint64_t to_id)
{
    alignas(8) uint8_t copy[SL_ECMP_COPY_BYTES_MAX];
    memcpy(copy, buffer->bytes, length_bytes);
    sl_lane_seal_frame(node->lane, copy, length_bytes, to_id, to->plane);
    node->world->flow = (buffer->flow - 1) % SL_ECMP_PORTS + 1;
    node->ecmp_bytes += length_bytes;
    sim_world_send(node->world, node->number, to, copy, length_bytes);
}

static void host_send(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                      enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count,
                      uint64_t to_id)
{
    struct sim_node *node = context;
    if (traffic == SL_CLASS_BULK && buffer->bytes[SL_HEADER_TYPE_AT] == SL_FRAME_SYNC_REQUEST)
        sim_repairs_record_request(node, sim_find_node_by_address(node->world, to));
    const bool is_lease = sim_leases_count_frame(node, buffer->bytes, length_bytes, false);
    if (node->world->scenario->has_ecmp_ports &&
        sl_ecmp_should_copy(sl_engine_view(node->engine), buffer, length_bytes, to, to_id))
        send_ecmp_copy(node, buffer, length_bytes, to, to_id);
    sl_lane_seal_frame(node->lane, buffer->bytes, length_bytes, to_id, to->plane);
    node->sent += to_count;
    node->world->flow = 0;
    if (is_lease) { /* lease traffic is exempt from the bandwidth limit */
        sim_node_count_bytes(node, length_bytes, true);
        sim_world_send_unmetered(node->world, node->number, to, buffer->bytes, length_bytes);
        return;
    }
    for (uint32_t i = 0; i < to_count; i++)
        sim_world_send(node->world, node->number, &to[i], buffer->bytes, length_bytes);
}

static void host_event(void *context, const struct sl_event *event)
{
    struct sim_node *node = context;
    sim_oracle_handle_event(node->world, node, event);
}

static void host_retire(void *context, struct sl_retire_ticket *ticket)
{
    (void)context;
    sl_retire_done(ticket);
}

static void host_verify(void *context, const struct sl_input *input)
{
    sim_signer_queue_input(context, input);
}

static void host_sign(void *context, const uint8_t *message, size_t bytes,
                      uint8_t signature[SL_SIGNATURE_BYTES])
{
    const struct sim_node *node = context;
    sim_sign(&node->world->signer.credentials[node->number], message, bytes, signature);
}

static struct sl_host make_host_callbacks(struct sim_node *node)
{
    return (struct sl_host){node,        host_alloc_frame, host_send, host_event,   host_retire,
                            host_verify, host_sign,        NULL,      &sim_icmp_ops};
}

/* ---- crash notices ---- */

static void store_crash_notice(void *context, struct sl_crash_notice *notice)
{
    struct sim_node *node = context;
    sl_lane_seal_crash_notice(node->lane, notice);
    node->crash_notice = *notice;
}

void sim_node_send_crash_notice(struct sim_node *node)
{
    const struct sl_crash_notice *notice = &node->crash_notice;
    node->world->flow = 0;
    for (uint32_t i = 0; i < notice->recipient_count; i++)
        sim_world_send_unmetered(node->world, node->number, &notice->recipients[i].to,
                                 notice->frame, notice->frame_bytes);
}

/* ---- start and stop ---- */

/*
 * How long the join bandwidth limit still applies after a joining node stops, because replies to it
 * are still in flight.
 */
#define LAST_REPLIES_NS 2000000000u

/* Record the node's new state word and update the ground-truth view hash. */
static void record_state_word(struct sim_node *node, uint64_t word)
{
    struct sim_world *world = node->world;
    uint64_t id = world->directory.entries[node->number].id;
    world->true_hash -= node->item_hash;
    node->item_hash = 0;
    if (sl_word_is_live(word))
        node->item_hash =
            sl_store_item_hash(sl_view_get_store(sl_engine_view(node->engine)), id, word);
    world->true_hash += node->item_hash;
    node->word = word;
    sim_generation_start(&world->history, node->number, sl_word_generation(word), world->now_ns);
    node->issued = sl_word_merge(node->issued, word);
}

struct sl_engine_layout sim_node_engine_layout(struct sim_world *world,
                                               const struct sl_items_shared *items,
                                               struct sl_arena *arrays)
{
    sl_cold_find_fn shared =
        world->scenario->changes_identities ? NULL : sim_directory_find_cold_record;
    return (struct sl_engine_layout){shared, &world->directory, arrays, items};
}

size_t sim_node_engine_offset(void)
{
    struct sl_arena before = sl_arena_for_sizing();
    sl_arena_alloc(&before, 1, sizeof(struct sl_lane));
    sl_arena_alloc(&before, 1, sizeof(struct sl_counters));
    return before.used_bytes;
}

const struct sl_engine *sim_node_engine_address(const struct sim_world *world, uint32_t number)
{
    return (const struct sl_engine *)(sim_memory_private_region(&world->memory, number) +
                                      sim_node_engine_offset());
}

/*
 * Add `delta` to the number of running nodes in the node's zone. If none is left, record a blackout
 * (a period of missed updates), because an empty zone looks partitioned until zone_timeout has
 * passed.
 */
static void update_zone_count(const struct sim_node *node, int delta)
{
    struct sim_world *world = node->world;
    uint32_t zone = world->directory.entries[node->number].zone;
    if (world->zone_up[zone] == 0)
        sim_blackout_end(&world->history, SIM_BLACKOUT_EMPTY_ZONE, zone, zone, world->now_ns);
    world->zone_up[zone] += (uint32_t)delta;
    if (world->zone_up[zone] > 0)
        return;
    struct sim_blackout blackout = {
        .from_ns = world->now_ns,
        .until_ns = world->now_ns + world->scenario->options.config.zone_timeout_ns,
        .kind = SIM_BLACKOUT_EMPTY_ZONE,
        .a = zone,
        .b = zone,
    };
    sim_blackout_start(&world->history, &blackout);
}

static int create_engine(struct sim_node *node, const struct sl_config *base, uint64_t wall_s)
{
    struct sim_world *world = node->world;
    struct sl_config config = *base;
    struct sl_host host = make_host_callbacks(node);
    if (node->start_count > 0 && !sim_memory_clear(&world->memory, node->number))
        return -ENOMEM;
    struct sl_arena arena = {sim_memory_private_region(&world->memory, node->number),
                             world->memory.own_bytes, 0};
    struct sl_arena arrays = {sim_memory_array_region(&world->memory, node->number),
                              world->memory.array_bytes, 0};
    struct sl_engine_layout layout = sim_node_engine_layout(world, &node->items, &arrays);
    node->lane = sl_arena_alloc(&arena, 1, sizeof(*node->lane));
    node->counters = sl_arena_alloc(&arena, 1, sizeof(*node->counters));
    sim_node_fill_identity(node, &config);
    config.failover = sim_leases_build_config(node);
    node->engine = sl_engine_create(&arena, &config, &layout, &host,
                                    (struct sl_hash_key){sl_prng_next(&world->prng), 0}, wall_s,
                                    sim_node_now_ns(node));
    if (node->engine == NULL)
        return -ENOMEM;
    SL_ASSERT(arena.used_bytes <= arena.size_bytes && arrays.used_bytes <= arrays.size_bytes);
    if (config.failover != NULL)
        sim_leases_start(node);
    sl_lane_init(node->lane, 0, 1, node->counters);
    sl_engine_add_lane(node->engine, node->counters);
    if (world->scenario->has_crash_notices)
        sl_engine_enable_crash_notice(node->engine, store_crash_notice, node);
    if (sim_sealing_start(node, wall_s) != 0)
        return -ENOMEM;
    node->state = SIM_NODE_UP;
    node->kernel.outlives_process = false;
    memset(&node->kernel.log, 0, sizeof(node->kernel.log));
    node->start_count++;
    node->started_ns = world->now_ns;
    node->joined_ns = node->join_limit_until_ns = SIM_NEVER;
    node->has_left = node->was_full = false;
    node->exempt_until_ns = node->away.until_ns = node->up_sum = 0;
    node->is_starved = false;
    node->reported_unplugged = 0;
    node->overflowed = 0;
    node->sync_number = node->sync_began_ns = 0;
    memset(&node->meter, 0, sizeof(node->meter));
    memset(&node->refused, 0, sizeof(node->refused));
    memset(&node->mean, 0, sizeof(node->mean));
    world->up_count++;
    update_zone_count(node, 1);
    record_state_word(node, sl_engine_self_word(node->engine));
    return sim_bfd_start(node) ? 0 : -ENOMEM;
}

static uint32_t list_seeds(const struct sim_node *node, struct sl_endpoint *seeds, uint64_t *ids)
{
    const struct sim_selector *selector = &node->world->scenario->seeds;
    uint32_t count = 0;
    for (uint32_t r = 0; r < selector->count; r++) {
        for (uint32_t i = selector->ranges[r].first; i <= selector->ranges[r].last; i++) {
            seeds[count] = sim_node_endpoint(&node->world->nodes[i]);
            ids[count++] = node->world->directory.entries[i].id;
        }
    }
    /* Add the second-plane addresses. As in a real configuration, their plane is not specified. */
    for (uint32_t i = 0, firsts = count; i < firsts && count < SL_SEEDS_MAX; i++) {
        const uint32_t seed = sim_find_node_by_address(node->world, &seeds[i]);
        if (!sim_selector_has_node(&node->world->scenario->planes, seed))
            continue;
        seeds[count] = sim_make_plane_b_endpoint(seed, node->world->nodes[seed].moves);
        seeds[count].plane = 0;
        ids[count++] = ids[i];
    }
    return count;
}

static void set_initial_tags(struct sim_node *node)
{
    char text[SL_TAGS_BYTES_MAX];
    size_t bytes = 0;
    for (uint32_t i = 0; i < node->world->scenario->tag_count; i++)
        bytes += (size_t)snprintf(text + bytes, sizeof(text) - bytes, "t%u=life %u\n", i,
                                  node->start_count);
    node->has_tags = bytes > 0 && sl_tags_replace(node->engine, sim_node_now_ns(node), text,
                                                  (uint32_t)bytes) == 0;
}

static void set_wall_clock(struct sim_node *node, uint64_t wall_us)
{
    const uint64_t now_ns = sim_node_now_ns(node), zero_us = wall_us - now_ns / 1000;
    (void)sl_engine_set_wall_clock(node->engine, now_ns, &zero_us, sizeof(zero_us));
}

int sim_node_start(struct sim_node *node)
{
    struct sim_world *world = node->world;
    struct sl_endpoint seeds[SL_SEEDS_MAX];
    uint64_t ids[SL_SEEDS_MAX];
    int64_t wall_s = (int64_t)(sim_world_unix_s(world) + 1) + node->clock_s;
    sim_joins_start_timing(node);
    sim_node_apply_address_change(node);
    struct sl_config config;
    sim_build_node_config(world->scenario, node->number, &config);
    int error = create_engine(node, &config, (uint64_t)wall_s);
    if (error)
        return error;
    set_wall_clock(node, (uint64_t)wall_s * SL_SECOND_US +
                             sim_world_elapsed_ns(world) % SL_SECOND_NS / 1000);
    set_initial_tags(node);
    if (world->scenario->has_saved_state)
        sim_saved_state_load(node);
    uint32_t count = list_seeds(node, seeds, ids);
    error = sl_engine_join(node->engine, sim_node_now_ns(node), seeds, count);
    SL_ASSERT(error == 0);
    return 0;
}

static int preload_all_members(struct sim_node *node)
{
    const struct sim_directory *directory = &node->world->directory;
    const struct sim_selector *formed = &node->world->scenario->formed;
    for (uint32_t i = 0; i < directory->count; i++) {
        uint32_t other = directory->by_id[i];
        if (!sim_selector_has_node(formed, other))
            continue;
        struct sl_identity identity = sl_cold_identity(directory->entries[other].cold);
        uint8_t tail[SL_TAIL_BYTES_MAX];
        sim_signer_sign_claim(node->world, other, node->word, &identity, tail);
        struct sl_preload_member member = {directory->entries[other].id, node->word, &identity};
        node->up_sum += member.id;
        int error = sl_engine_preload(node->engine, &member, 1);
        if (error)
            return error;
    }
    return 0;
}

int sim_node_start_preloaded(struct sim_node *node, const struct sim_node *model)
{
    struct sl_config config;
    struct sl_endpoint seeds[SL_SEEDS_MAX];
    uint64_t ids[SL_SEEDS_MAX];
    sim_build_node_config(node->world->scenario, node->number, &config);
    config.join_grace_ns = 0; /* a preloaded node does not join, so it needs no grace period */
    /* Backdate the node's start by a day, or by a second with signing or an adversary. */
    const bool is_recent = config.credentials != NULL || node->world->scenario->has_adversary;
    int error = create_engine(node, &config, SIM_WALL_S - (is_recent ? 1 : 86400));
    if (error)
        return error;
    set_wall_clock(node, (SIM_WALL_S - 1) * SL_SECOND_US);
    node->joined_ns = node->started_ns;
    node->join_limit_until_ns = 0;
    struct sim_memory *memory = &node->world->memory;
    bool has_private_view = node->world->scenario->changes_identities;
    if (model == NULL || has_private_view) {
        error = preload_all_members(node);
        if (error == 0 && !has_private_view && !sim_memory_save_image(memory, node->number))
            error = -ENOMEM;
    } else if (sim_memory_map_image(memory, node->number)) {
        sl_engine_preload_clone(node->engine, model->engine);
        node->up_sum = model->up_sum;
    } else {
        error = -ENOMEM;
    }
    if (error)
        return error;
    sl_engine_preload_seeds(node->engine, seeds, ids, list_seeds(node, seeds, ids));
    return 0;
}

void sim_node_collect_stats(struct sim_node *node)
{
    struct sim_world *world = node->world;
    if (node->state == SIM_NODE_DOWN)
        return;
    const struct sl_engine_stats *stats = sl_engine_stats(node->engine);
    const struct sl_counters *counters = sl_engine_counters(node->engine);
    sim_metric_add(world, SIM_METRIC_suspicions, stats->suspicions_raised);
    sim_metric_add(world, SIM_METRIC_refutations, stats->refutations);
    sim_metric_add(world, SIM_METRIC_probes, stats->probes);
    sim_metric_add(world, SIM_METRIC_probes_failed, stats->probes_failed);
    sim_metric_add(world, SIM_METRIC_probes_indirect, stats->probes_indirect);
    sim_metric_add(world, SIM_METRIC_stalls, stats->stalls);
    sim_metric_add(world, SIM_METRIC_rumors_sent, stats->rumors_sent);
    sim_metric_add(world, SIM_METRIC_syncs, stats->syncs_started);
    sim_metric_add(world, SIM_METRIC_syncs_failed, stats->syncs_failed);
    sim_metric_add(world, SIM_METRIC_syncs_updates_received, stats->syncs_updates_received);
    sim_metric_add(world, SIM_METRIC_sync_bytes, counters->tx_bytes[SL_CLASS_BULK]);
    sim_metric_add(world, SIM_METRIC_refused,
                   counters->drops[SL_DROP_RUMOR_QUEUE_FULL] +
                       counters->drops[SL_DROP_SUSPICIONS_FULL]);
    sim_metric_add(world, SIM_METRIC_state_sent, counters->tx_frames[SL_CLASS_STATE]);
    sim_metric_add(world, SIM_METRIC_state_refused, counters->drops[SL_DROP_STATE_FULL]);
    const uint64_t *drops = node->counters->drops;
    sim_metric_add(world, SIM_METRIC_seal_refused,
                   drops[SL_DROP_UNENCRYPTED] + drops[SL_DROP_KEY_UNKNOWN] +
                       drops[SL_DROP_PAIR_KEY_UNKNOWN] + drops[SL_DROP_AUTH_FAILED]);
    sim_metric_add(world, SIM_METRIC_replays_refused,
                   drops[SL_DROP_REPLAYED] + drops[SL_DROP_TOO_LATE] +
                       drops[SL_DROP_OLD_KEY_EPOCH]);
    sim_leases_collect_stats(node);
    world->state_bytes += counters->tx_bytes[SL_CLASS_STATE];
    world->node_ns += world->now_ns - node->started_ns;
}

void sim_node_stop(struct sim_node *node)
{
    struct sim_world *world = node->world;
    struct sim_packet *packet;
    if (node->state == SIM_NODE_DOWN)
        return;
    record_state_word(node, sl_word_with_status(node->word, SL_LEFT));
    node->issued = sl_word_merge(node->issued, sl_engine_self_word(node->engine));
    sim_node_collect_stats(node);
    if (world->scenario->has_saved_state)
        sim_saved_state_store(node);
    node->is_misadvertised = false;
    sim_items_on_node_stop(node);
    sim_fences_on_node_stop(node);
    node->frozen_at_ns = 0;
    while ((packet = sim_packet_dequeue(&node->backlog)) != NULL)
        sim_packet_free(&world->pool, packet);
    sim_wheel_cancel_timer(&node->wake);
    sim_wheel_cancel_timer(&node->task_timer);
    sim_sealing_stop(node);
    sim_bfd_stop(node);
    sim_lists_free_tables(node);
    node->engine = NULL;
    node->crash_notice.recipient_count = 0;
    node->state = SIM_NODE_DOWN;
    node->down_ns = world->now_ns;
    memset(&node->meter, 0, sizeof(node->meter));
    memset(&node->refused, 0, sizeof(node->refused));
    node->join_limit_until_ns = SL_MIN(node->join_limit_until_ns, world->now_ns + LAST_REPLIES_NS);
    world->up_count--;
    sim_generation_end(&world->history, node->number, world->now_ns);
    update_zone_count(node, -1);
}

/* ---- running the engine ---- */

static uint64_t next_wakeup_ns(const struct sim_node *node)
{
    bool waits = node->backlog.count > 0 || node->deadline_ns < node->next_poll_ns;
    return node->is_starved && waits ? node->next_poll_ns : node->deadline_ns;
}

static void arm_timer(struct sim_node *node)
{
    uint64_t tick = sim_ns_to_tick(next_wakeup_ns(node));
    if (!sim_timer_is_armed(&node->wake) || tick < node->wake.tick)
        sim_wheel_arm_timer(&node->world->wheel, &node->wake, tick);
}

void sim_node_run_engine(struct sim_node *node, const struct sl_input *input)
{
    struct sim_world *world = node->world;
    uint32_t steps = 1;
    node->sent = 0;
    if (node->unplugged != node->reported_unplugged)
        sim_planes_report_links(node);
    if (node->leases.reload_until_ns != 0)
        sim_leases_poll_reload(node);
    uint64_t own_ns = sim_node_now_ns(node);
    struct sl_step step = sl_engine_step(node->engine, own_ns, input);
    while ((input = sim_signer_verify_pending(node)) != NULL)
        step = sl_engine_step(node->engine, own_ns, input);
    sim_sealing_derive_pair_keys(node, true);
    for (; step.more; steps++)
        step = sl_engine_step(node->engine, own_ns, NULL);
    if (node->ecmp_bytes != 0)
        sl_engine_charge_traffic(node->engine, own_ns, node->ecmp_bytes, 0);
    node->ecmp_bytes = 0;
    sim_check_bounded_work(&world->invariants, sim_world_elapsed_ns(world), node->number, steps,
                           node->sent);
    node->deadline_ns = sim_node_to_world_ns(node, step.next_deadline_ns);
    arm_timer(node);
    uint64_t word = sl_engine_self_word(node->engine);
    if (word != node->word)
        record_state_word(node, word);
    if (node == world->planes.pair.from)
        sim_planes_track_path_failover(world);
    sim_tables_observe(node);
    if (!node->has_left)
        return;
    sim_node_stop(node);
    sim_operator_handle_exit(node);
}

/* ---- packets ---- */

/*
 * Return true if the node need not refute a forged accusation: it is for a future incarnation or
 * generation, or it is in a frame whose signatures are verified first.
 */
static bool may_ignore_accusation(const struct sim_node *node, const struct sl_input *input,
                                  uint64_t word)
{
    const struct sim_scenario *scenario = node->world->scenario;
    if (scenario->signs_claims && sl_word_incarnation(word) > sl_word_incarnation(node->word))
        return true;
    return scenario->has_adversary &&
           (sl_word_generation(sl_word_refute(word)) > sl_word_generation(node->word) ||
            (scenario->signs_claims && sl_sign_must_defer_frame(input->header.type)));
}

/* Return the highest accusation against this node in the input, or 0. */
static uint64_t find_accusation_against_self(const struct sim_node *node,
                                             const struct sl_input *input)
{
    uint64_t self_id = sl_engine_self_id(node->engine), worst = 0, id, word;
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    enum sl_wire_error error;
    uint8_t type;
    while (sl_record_next_prefix(&cursor, &type, &id, &word, &error)) {
        if (id == self_id && sl_word_is_accusation(word) &&
            !may_ignore_accusation(node, input, word))
            worst = sl_word_merge(worst, word);
    }
    return worst;
}

static void deliver_to_engine(struct sim_node *node, const struct sl_input *input)
{
    struct sim_world *world = node->world;
    uint64_t accused = input->record_count > 0 ? find_accusation_against_self(node, input) : 0;
    sim_node_run_engine(node, input);
    if (accused != 0 && node->state != SIM_NODE_DOWN)
        sim_check_accusation_refuted(&world->invariants, sim_world_elapsed_ns(world), node->number,
                                     accused, sl_engine_self_word(node->engine));
}

/* Pass a gossip packet through the fast path and the engine. Return false if it was dropped. */
static bool accept_packet(struct sim_node *node, struct sim_packet *packet)
{
    struct sim_world *world = node->world;
    world->trace = sim_trace_mix(world->trace, world->now_ns ^ (uint64_t)node->number << 40);
    world->trace = sim_trace_mix_bytes(world->trace, packet->bytes, packet->length_bytes);
    sim_metric_add(world, SIM_METRIC_events, 1);
    struct sl_frame_io io = {
        .bytes = packet->bytes,
        .length_bytes = packet->length_bytes,
        .capacity_bytes = world->scenario->options.config.frame_bytes,
        .from = packet->plane == 0
                    ? sim_world_node_endpoint(world, packet->from)
                    : sim_make_plane_b_endpoint(packet->from, world->nodes[packet->from].moves),
    };
    if (world->capture != NULL)
        sim_capture_frame(world->capture, world, node->number, &io.from, packet->bytes,
                          packet->length_bytes);
    sim_overhead_count_rx(world, packet->bytes, packet->length_bytes);
    uint64_t charged_before = node->counters->charged_bytes;
    uint64_t served_before = node->counters->served_bytes;
    uint64_t own_ns = sim_node_now_ns(node);
    enum sl_verdict verdict = sl_fast_process_frame(sl_engine_fast_path_state(node->engine),
                                                    node->lane, own_ns, &io, world->input);
    sl_engine_charge_traffic(node->engine, own_ns, node->counters->charged_bytes - charged_before,
                             node->counters->served_bytes - served_before);
    if (verdict == SL_VERDICT_REPLY && io.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_SYNC)
        sim_metric_add(world, SIM_METRIC_sync_bytes, io.length_bytes);
    world->flow = verdict == SL_VERDICT_REPLY ? packet->flow : 0;
    if (verdict == SL_VERDICT_REPLY)
        sim_world_send(world, node->number, &io.from, io.bytes, io.length_bytes);
    else if (verdict == SL_VERDICT_RELAY)
        sim_world_send(world, node->number, &io.to, io.bytes, io.length_bytes);
    if (io.to_engine)
        deliver_to_engine(node, world->input);
    else
        sim_sealing_derive_pair_keys(node, false);
    return verdict != SL_VERDICT_DROP;
}

static bool is_exempt_from_limit(const struct sim_node *node, const struct sim_packet *packet)
{
    return node->world->scenario->has_adversary || sim_has_state_limit(node, packet->bytes);
}

/* Pass a received packet to BFD or the fast path, and free it. */
static void process_packet(struct sim_node *node, struct sim_packet *packet)
{
    uint32_t length_bytes = packet->length_bytes;
    if (packet->side != SIM_SIDE_NONE) {
        sim_bfd_receive(node, packet);
    } else {
        bool is_accepted = accept_packet(node, packet);
        bool is_lease =
            is_accepted && sim_leases_count_frame(node, packet->bytes, length_bytes, true);
        if (!packet->is_metered)
            sim_node_count_bytes(node, length_bytes,
                                 !is_accepted || is_lease || is_exempt_from_limit(node, packet));
    }
    sim_packet_free(&node->world->pool, packet);
}

static void process_backlog(struct sim_node *node, uint32_t max)
{
    struct sim_packet *packet;
    while (max-- > 0 && node->state == SIM_NODE_UP &&
           (packet = sim_packet_dequeue(&node->backlog)) != NULL)
        process_packet(node, packet);
}

/*
 * Step the engine and report any RX overflow to it. Unlike a pause, an overflow cannot be inferred
 * from the clock.
 */
static void step_and_report_overflow(struct sim_node *node)
{
    sim_node_run_engine(node, NULL);
    if (node->state == SIM_NODE_UP && node->overflowed != 0) {
        sl_engine_report_stall(node->engine, sim_node_now_ns(node), SL_STALL_RX_OVERFLOW, 0);
        sim_node_run_engine(node, NULL);
    }
    node->overflowed = 0;
}

/* Advance a CPU-starved node's poll schedule past the idle polls, which are not simulated. */
static void skip_idle_polls(struct sim_node *node)
{
    uint64_t now_ns = node->world->now_ns;
    if (!node->is_starved || node->next_poll_ns > now_ns)
        return;
    uint64_t missed = (now_ns - node->next_poll_ns) / node->poll_every_ns + 1;
    node->next_poll_ns += missed * node->poll_every_ns;
}

static void enqueue_rx(struct sim_node *node, struct sim_packet *packet)
{
    struct sim_world *world = node->world;
    if (node->backlog.count < node->ring) {
        sim_packet_enqueue(&node->backlog, packet);
        return;
    }
    node->overflowed++;
    sim_metric_add(world, SIM_METRIC_overflows, 1);
    sim_metric_add(world, SIM_METRIC_frames_lost, 1);
    if (packet->side != SIM_SIDE_NONE)
        sim_bfd_record_drop(world, packet);
    sim_packet_free(&world->pool, packet);
}

void sim_node_receive(struct sim_node *node, struct sim_packet *packet)
{
    struct sim_world *world = node->world;
    if (node->state == SIM_NODE_DOWN) {
        if (packet->side == SIM_SIDE_NONE) {
            sim_node_count_bytes_while_down(node, packet->bytes, packet->length_bytes);
            sim_icmp_refuse(node, packet);
        }
        sim_metric_add(world, SIM_METRIC_frames_lost, 1);
        sim_packet_free(&world->pool, packet);
        return;
    }
    if (node->state == SIM_NODE_PAUSED || node->is_starved) {
        /*
         * Count a paused node's packet now. Count a starved node's packet at its next poll, because
         * rejected packets are exempt from the bandwidth limit.
         */
        const bool is_lease =
            node->lane->seal == NULL && sim_is_lease_frame(packet->bytes, packet->length_bytes);
        packet->is_metered = node->state == SIM_NODE_PAUSED;
        if (packet->is_metered && packet->side == SIM_SIDE_NONE)
            sim_node_count_bytes(node, packet->length_bytes,
                                 is_lease || is_exempt_from_limit(node, packet));
        if (node->backlog.count == 0)
            skip_idle_polls(node);
        enqueue_rx(node, packet);
        if (node->state == SIM_NODE_UP)
            arm_timer(node);
        return;
    }
    packet->is_metered = false;
    process_packet(node, packet);
}

/* ---- timer wakeups ---- */

/* Process all packets in the RX ring, and then run the engine. */
static void process_backlog_after_pause(struct sim_node *node)
{
    process_backlog(node, UINT32_MAX);
    if (node->state == SIM_NODE_UP)
        step_and_report_overflow(node);
}

static void poll_starved_node(struct sim_node *node)
{
    struct sim_world *world = node->world;
    node->is_starved = world->now_ns < node->starved_until_ns;
    node->next_poll_ns = world->now_ns + node->poll_every_ns;
    process_backlog(node, node->is_starved ? SIM_POLL_BURST : UINT32_MAX);
}

void sim_node_wake(struct sim_node *node)
{
    struct sim_world *world = node->world;
    if (next_wakeup_ns(node) > world->now_ns &&
        !(node->is_starved && node->next_poll_ns <= world->now_ns)) {
        arm_timer(node); /* the deadline was postponed after the timer was set */
        return;
    }
    sim_metric_add(world, SIM_METRIC_events, 1);
    if (node->is_starved)
        poll_starved_node(node);
    if (node->state == SIM_NODE_UP)
        step_and_report_overflow(node);
}

/* ---- pauses, starvation and clock drift ---- */

/*
 * After a long pause, a node replies to probes from all peers at once. Allow it the join bandwidth
 * limit for this long.
 */
#define RESUME_GRACE_NS 2000000000u

void sim_node_pause(struct sim_node *node)
{
    node->state = SIM_NODE_PAUSED;
    node->paused_ns = node->world->now_ns;
    sim_wheel_cancel_timer(&node->wake);
    sim_bfd_pause(node);
}

void sim_node_freeze(struct sim_node *node)
{
    sim_fences_update_stats(node->world);
    node->frozen_at_ns = sim_node_now_ns(node);
    sim_node_pause(node);
}

static void unfreeze_clock(struct sim_node *node)
{
    sim_fences_update_stats(node->world);
    node->drift_at_ns = node->frozen_at_ns;
    node->drift_from_ns = node->world->now_ns;
    node->frozen_at_ns = 0;
    sim_leases_exempt_after_freeze(node);
}

void sim_node_resume(struct sim_node *node)
{
    struct sim_world *world = node->world;
    if (node->frozen_at_ns != 0)
        unfreeze_clock(node);
    node->state = SIM_NODE_UP;
    node->kernel.outlives_process = false;
    node->resumed_ns = world->now_ns;
    if (world->now_ns - node->paused_ns > world->scenario->options.config.max_pause_ns) {
        node->exempt_until_ns = world->now_ns + sim_fault_aftermath_ns(world);
        sim_node_extend_join_bandwidth_limit(node, world->now_ns + RESUME_GRACE_NS);
    }
    process_backlog_after_pause(node);
    sim_bfd_run_timers(node);
}

void sim_node_starve_cpu(struct sim_node *node, uint32_t millionths, uint64_t until_ns)
{
    node->is_starved = true;
    node->starved_until_ns = until_ns;
    node->poll_every_ns = SIM_POLL_NS * SIM_MILLION / millionths;
    node->next_poll_ns = node->world->now_ns + node->poll_every_ns;
}

void sim_node_set_clock_drift(struct sim_node *node, int32_t ppm)
{
    sim_fences_update_stats(node->world);
    node->drift_at_ns = sim_node_now_ns(node);
    node->drift_from_ns = node->world->now_ns;
    node->drift_ppm = ppm;
    if (node->state == SIM_NODE_UP)
        sim_node_run_engine(node, NULL); /* reschedule the wakeup for the new clock rate */
    sim_bfd_run_timers(node);
}
