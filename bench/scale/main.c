/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * starling-scale simulates crashes in clusters that are too large for starling-sim, using the real
 * engine and fast path. The cluster is preloaded, with the lan profile, one zone, no kv state and
 * no encryption. The network has a 1 ms RTT and 1% loss. There are two modes:
 *
 * Unfolded: each member has an engine, and all share one region (overlay.h). Memory use grows
 * with every view change, so this mode suits a few crashes.
 *
 * Folded: member m is copy m / engines of engine m % engines. The copies are symmetric, so one
 * engine computes them all: the member IDs in a frame for copy k are shifted back by k copies. Each
 * view still has all members. All copies of an engine crash together, so this mode suits mass
 * failures.
 */
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "bench/command_line.h"
#include "bench/output.h"
#include "bench/rate/emulated_members.h"
#include "bench/scale/overlay.h"
#include "lib/engine/preload.h"
#include "lib/fastpath/lane.h"
#include "lib/gossip/node/core.h"
#include "lib/host/fast.h"
#include "lib/host/profile.h"
#include "ports/os/clocks.h"

#define TICK_NS     (100 * SL_MICROSECOND_NS) /* all times are multiples of this */
#define TICKS_PER_S 10000u
#define CRASH_TICK  1000u
#define DELAY_TICKS 4u /* one-way delay, plus up to two ticks of jitter */
#define COLD_BYTES  40ull

static uint32_t member_count = 130000, engine_count, crash_count = 1, duration_ms = 60000, seed = 1;
static bool times_steps;

static const struct bench_option options[] = {
    {"members", BENCH_OPTION_NUMBER, &member_count, 100, BENCH_MEMBERS_MAX, NULL,
     "size of the cluster; default 130000"},
    {"fold", BENCH_OPTION_NUMBER, &engine_count, 10, 1000, NULL,
     "number of engines that represent the members; default: one per member"},
    {"crash", BENCH_OPTION_NUMBER, &crash_count, 0, BENCH_MEMBERS_MAX, NULL,
     "members that crash at once; default 1"},
    {"duration", BENCH_OPTION_DURATION, &duration_ms, 1000, 3600000, NULL,
     "maximum simulated time; default 60s"},
    {"seed", BENCH_OPTION_NUMBER, &seed, 1, UINT32_MAX, NULL, "random seed; default 1"},
    {"time-steps", BENCH_OPTION_FLAG, &times_steps, 0, 0, NULL,
     "also measure the CPU time of each engine step"},
    {0},
};

/* ---- members ---- */

static struct bench_members members;
static uint8_t *colds;  /* the members' identity (cold) records, shared by all views */
static uint32_t *by_id; /* hash table from ID to member index + 1 */

static struct sl_cold *member_cold_record(uint32_t member)
{
    return (void *)(colds + COLD_BYTES * member);
}

static uint32_t *find_id_bucket(uint64_t id)
{
    uint32_t cell = (uint32_t)id % (2 * member_count);
    while (by_id[cell] != 0 && members.ids[by_id[cell] - 1] != id)
        cell = (cell + 1) % (2 * member_count);
    return &by_id[cell];
}

static const struct sl_cold *find_cold_record(void *host, uint64_t id)
{
    (void)host;
    return member_cold_record(*find_id_bucket(id) - 1);
}

static void make_members(void)
{
    if (bench_members_create(&members, "bench", member_count, false) != 0)
        exit(1);
    by_id = overlay_map_zeroed(2 * member_count * sizeof(*by_id));
    colds = overlay_map_zeroed(COLD_BYTES * member_count);
    for (uint32_t m = 0; m < member_count; m++) {
        char name[BENCH_NAME_BYTES];
        const struct sl_identity identity = bench_member_identity(&members, m, name);
        SL_ASSERT(sl_cold_bytes(&identity) <= COLD_BYTES);
        sl_cold_write(member_cold_record(m), members.ids[m], &identity);
        *find_id_bucket(members.ids[m]) = m + 1;
    }
}

/* ---- folded mode: one engine stands in for several members ---- */

static uint32_t translate_member_index(uint32_t member, uint32_t copy)
{
    return (member + member_count - copy * engine_count) % member_count;
}

static const struct sl_cold *translate_member_id(uint8_t *at, uint32_t copy)
{
    const struct sl_cold *cold =
        member_cold_record(translate_member_index(*find_id_bucket(sl_be64_load(at)) - 1, copy));
    sl_be64_store(at, cold->id);
    return cold;
}

/*
 * Rewrite the member IDs in a frame for copy `copy` of an engine, so that copy 0 can process it.
 * Sync records are left alone, because digests depend on the IDs.
 */
static void translate_frame_ids(uint8_t *frame, uint32_t bytes, uint32_t copy)
{
    enum { LENGTH_AT = 2, ID_AT = 4, WORD_AT = 12, ACCUSER_AT = 20 };
    const uint8_t type = frame[SL_HEADER_TYPE_AT];
    translate_member_id(frame + SL_HEADER_SENDER_AT, copy);
    if (type == SL_FRAME_SYNC || type == SL_FRAME_SYNC_REQUEST)
        return;
    if (type <= SL_FRAME_PING_REQ) { /* a probe's body begins with its target and its prober */
        translate_member_id(frame + SL_HEADER_BYTES, copy);
        translate_member_id(frame + SL_HEADER_BYTES + sizeof(uint64_t), copy);
    }
    for (uint8_t *r = frame + sl_frame_records_offset(type); r < frame + bytes;
         r += sl_be16_load(r + LENGTH_AT)) {
        if (r[0] >= SL_RECORD_SKIPPABLE)
            continue;
        const struct sl_cold *cold = translate_member_id(r + ID_AT, copy);
        const struct sl_identity identity = sl_cold_identity(cold);
        if (r[0] == SL_RECORD_ALIVE)
            sl_record_write_alive(r, sl_be16_load(r + LENGTH_AT), cold->id,
                                  sl_be64_load(r + WORD_AT), &identity);
        else
            translate_member_id(r + ACCUSER_AT, copy);
    }
}

/* ---- time and the network ---- */

struct node {
    struct sl_lane *lane; /* also the start of the node's memory */
    struct sl_engine *engine;
    struct overlay overlay;
    uint32_t wake_tick;
    uint32_t second, bytes; /* the current second, and the bytes sent and received in it */
};

/* A frame arrival, or a timer if `bytes` is 0. */
struct event {
    struct event *next;
    uint32_t to, from, bytes;
    uint8_t frame[];
};

static struct node *nodes, *node; /* all nodes, and the one that is running */
static struct event **calendar;   /* list of pending events for each tick */
static uint32_t tick, survivors;  /* engines with an index of `survivors` or more crash */
static uint32_t *informed_counts; /* for each member, how many survivors know of its death */
static struct sl_prng prng;

static struct {
    uint64_t known;        /* deaths known, summed over all survivors */
    uint32_t widely_known; /* deaths that 99 % of the survivors know of */
    uint64_t false_deaths, bytes, peak_bytes, longest_step_ns, trace;
} seen;

static uint64_t now_ns(void)
{
    return SL_SECOND_NS + tick * TICK_NS;
}

static double since_crash_s(void)
{
    return (double)(tick - CRASH_TICK) / TICKS_PER_S;
}

static bool is_member_down(uint32_t member)
{
    return tick >= CRASH_TICK && member % engine_count >= survivors;
}

static struct event *schedule_event(uint32_t at_tick, uint32_t to, uint32_t bytes)
{
    struct event *e = malloc(sizeof(*e) + bytes);
    if (e == NULL)
        err(1, "memory for a packet");
    *e = (struct event){.next = calendar[at_tick], .to = to, .bytes = bytes};
    return calendar[at_tick] = e;
}

static void count_bytes(uint32_t bytes)
{
    node->bytes = bytes + (node->second == tick / TICKS_PER_S ? node->bytes : 0);
    node->second = tick / TICKS_PER_S;
    seen.peak_bytes = SL_MAX(node->bytes, seen.peak_bytes);
    seen.bytes += bytes;
}

static void transmit_frame(const uint8_t *frame, uint32_t bytes, const struct sl_endpoint *to)
{
    const uint32_t member = bench_member_from_ip(to->ip + 12), copy = member / engine_count;
    count_bytes(bytes);
    if (sl_prng_below(&prng, 100) == 0)
        return;
    struct event *e =
        schedule_event(tick + DELAY_TICKS + sl_prng_below(&prng, 3), member % engine_count, bytes);
    e->from = translate_member_index((uint32_t)(node - nodes), copy);
    memcpy(e->frame, frame, bytes);
    if (copy != 0)
        translate_frame_ids(e->frame, bytes, copy);
}

/* ---- host callbacks for the engines ---- */

static bool alloc_frame(void *context, struct sl_buffer *buffer)
{
    static alignas(SL_CACHE_LINE) uint8_t frame[SL_FRAME_BYTES];
    *buffer = (struct sl_buffer){frame, sizeof(frame), context, 0};
    return true;
}

static void send_frame(void *context, struct sl_buffer *buffer, uint32_t bytes,
                       enum sl_class traffic, const struct sl_endpoint *to, uint32_t count,
                       uint64_t to_id)
{
    (void)context, (void)traffic, (void)to_id;
    sl_header_set_counter(buffer->bytes, 0, 1);
    for (uint32_t i = 0; i < count; i++)
        transmit_frame(buffer->bytes, bytes, &to[i]);
}

static void handle_event(void *context, const struct sl_event *e)
{
    (void)context;
    if (e->type != SL_EVENT_MEMBER_DEAD || !sl_word_is_live(e->previous_word))
        return;
    const uint32_t member = *find_id_bucket(e->id) - 1;
    seen.false_deaths += !is_member_down(member);
    seen.known += is_member_down(member);
    /* Report the median, because detection time varies with the random time of the first probe. */
    if (is_member_down(member) && ++informed_counts[member] == (survivors * 99 + 99) / 100 &&
        ++seen.widely_known == (crash_count + 1) / 2)
        printf("median crash known to 99 %%: %.2f s\n", since_crash_s());
}

static void host_retire(void *context, struct sl_retire_ticket *ticket)
{
    (void)context;
    sl_retire_done(ticket);
}

static void step_engine(const struct sl_input *input)
{
    struct sl_step s = {.more = true};
    for (; s.more; input = NULL) {
        const uint64_t began_ns = times_steps ? sl_time_ns(CLOCK_THREAD_CPUTIME_ID) : 0;
        s = sl_engine_step(node->engine, now_ns(), input);
        const uint64_t took_ns = times_steps ? sl_time_ns(CLOCK_THREAD_CPUTIME_ID) - began_ns : 0;
        seen.longest_step_ns = SL_MAX(took_ns, seen.longest_step_ns);
    }
    const uint32_t wake_tick =
        tick + (uint32_t)((s.next_deadline_ns - now_ns() + TICK_NS - 1) / TICK_NS);
    if (wake_tick != node->wake_tick && wake_tick < (uint64_t)duration_ms * TICKS_PER_S / 1000)
        schedule_event(wake_tick, (uint32_t)(node - nodes), 0);
    node->wake_tick = wake_tick;
}

static void receive_frame(const struct event *e)
{
    static alignas(SL_CACHE_LINE) uint8_t frame[SL_FRAME_BYTES],
        input[sizeof(struct sl_input) + SL_FRAME_BYTES];
    const struct sl_counters *c = node->lane->counters;
    const uint64_t charged = c->charged_bytes, served = c->served_bytes;
    struct sl_frame_io io = {.bytes = memcpy(frame, e->frame, e->bytes),
                             .length_bytes = e->bytes,
                             .capacity_bytes = sizeof(frame),
                             .from = bench_member_ipv4_endpoint(e->from)};
    count_bytes(e->bytes);
    seen.trace = sl_hash_mix(seen.trace + tick,
                             sl_be64_load(frame + SL_HEADER_VIEW_HASH_AT) + e->bytes + e->to);
    const enum sl_verdict verdict = sl_fast_process_frame(sl_engine_fast_path_state(node->engine),
                                                          node->lane, now_ns(), &io, (void *)input);
    sl_engine_charge_traffic(node->engine, now_ns(), c->charged_bytes - charged,
                             c->served_bytes - served);
    if (verdict == SL_VERDICT_REPLY || verdict == SL_VERDICT_RELAY)
        transmit_frame(frame, io.length_bytes, verdict == SL_VERDICT_REPLY ? &io.from : &io.to);
    if (io.to_engine)
        step_engine((void *)input);
}

/* ---- building the initial cluster ---- */

static struct sl_config config;
/*
 * Sizes of the two parts of a node's memory: its fast-path state and engine, and the engine's
 * arrays.
 */
static size_t own_bytes, array_bytes;
static uint8_t *region; /* region that all nodes time-share; NULL with --fold */

static void switch_to_node(uint32_t number)
{
    node = &nodes[number];
    if (region != NULL)
        overlay_load_node(&node->overlay);
}

static void save_node(size_t kept_bytes)
{
    if (region != NULL)
        overlay_save_node(kept_bytes);
}

static void init_config(bool is_unfolded)
{
    struct sl_arena own = sl_arena_for_sizing(), arrays = sl_arena_for_sizing();
    sl_profile_load(&config, "lan");
    strcpy(config.cluster_name, "bench");
    config.max_members = member_count;
    sl_config_scale(&config);
    config.max_kv_keys = config.max_events = 0;
    config.join_grace_ns = 0;
    /*
     * Without --fold, shrink the rumor and suspicion tables, because larger ones would stay empty
     * and take minutes to set up.
     */
    if (is_unfolded)
        config.max_rumors = config.max_suspicions = 64 + crash_count;
    sl_arena_alloc(&own, 1, sizeof(struct sl_lane));
    sl_arena_alloc(&own, 1, sizeof(struct sl_counters));
    own_bytes =
        own.used_bytes +
        sl_engine_arena_bytes(&config, &(struct sl_engine_layout){.shared_cold = find_cold_record,
                                                                  .array_arena = &arrays});
    array_bytes = arrays.used_bytes;
}

/*
 * Create a member's engine in `memory`, which must be zeroed or hold another newly created engine.
 */
static struct sl_engine *create_engine(uint32_t member, uint8_t *memory)
{
    static const struct sl_host host = {.alloc_buffer = alloc_frame,
                                        .send = send_frame,
                                        .event = handle_event,
                                        .retire = host_retire};
    struct sl_arena own = {memset(memory, 0, own_bytes), own_bytes, 0},
                    arrays = {memory + own_bytes, array_bytes, 0};
    const struct sl_engine_layout layout = {.shared_cold = find_cold_record,
                                            .array_arena = &arrays};
    struct sl_lane *lane = sl_arena_alloc(&own, 1, sizeof(*lane));
    sl_lane_init(lane, 0, 1, sl_arena_alloc(&own, 1, sizeof(struct sl_counters)));
    config.v4 = bench_member_identity(&members, member, config.name).v4;
    return sl_engine_create(&own, &config, &layout, &host, (struct sl_hash_key){seed, member},
                            BENCH_GENERATION, now_ns());
}

static void create_engines(bool is_unfolded)
{
    if (is_unfolded) { /* new engines are nearly identical, so use one as the base image */
        region = overlay_create_region(own_bytes + array_bytes);
        create_engine(0, region);
        memset(region + own_bytes, 0, array_bytes);
        overlay_set_base_image();
    }
    for (uint32_t i = 0; i < engine_count; i++) {
        switch_to_node(i);
        node->lane = is_unfolded ? (void *)region : overlay_map_zeroed(own_bytes + array_bytes);
        node->engine = create_engine(i, (uint8_t *)node->lane);
        save_node(own_bytes);
    }
}

/* Preload all members into a template engine, and copy its arrays to the others. */
static void form_cluster(void)
{
    uint8_t *memory = overlay_map_zeroed(own_bytes + array_bytes);
    struct sl_engine *model = create_engine(member_count - 1, memory);
    for (uint32_t m = 0; m < member_count; m++)
        SL_ASSERT(sl_engine_preload(
                      model, &(struct sl_preload_member){members.ids[m], model->self_word, NULL},
                      1) == 0);
    for (uint32_t i = 0; i < (region != NULL ? 1 : engine_count); i++)
        memcpy((uint8_t *)nodes[i].lane + own_bytes, memory + own_bytes, array_bytes);
    if (region != NULL)
        overlay_set_base_image();
    for (uint32_t i = 0; i < engine_count; i++) {
        switch_to_node(i);
        sl_engine_preload_clone(node->engine, model);
        sl_peers_remove(&node->engine->peers,
                        node->engine->self_slot); /* the template may list this node as a peer */
        step_engine(NULL);
        save_node(SIZE_MAX);
    }
}

/* ---- main loop ---- */

static void run_tick(void)
{
    for (struct event *e; (e = calendar[tick]) != NULL; free(e)) {
        calendar[tick] = e->next;
        if (is_member_down(e->to) || (e->bytes == 0 && nodes[e->to].wake_tick != tick))
            continue;
        switch_to_node(e->to);
        if (e->bytes > 0)
            receive_frame(e);
        else
            step_engine(NULL);
        save_node(SIZE_MAX);
    }
}

/* Run the simulation and print its results. Return true if survivors learned 99% of the deaths. */
static bool run_simulation(void)
{
    static const uint32_t percents[] = {50, 90, 99};
    const uint64_t pairs = (uint64_t)crash_count * survivors;
    uint32_t reached = 0;
    for (; tick < (uint64_t)duration_ms * TICKS_PER_S / 1000 && reached < SL_COUNT_OF(percents);
         tick++) {
        run_tick();
        if (pairs > 0 && seen.known * 100 >= pairs * percents[reached])
            printf("%u %% of all deaths known: %.2f s\n", percents[reached++], since_crash_s());
    }
    printf("false deaths: %" PRIu64 "\n", seen.false_deaths);
    printf("mean traffic: %.2f KB/s\n", (double)seen.bytes / survivors / tick * TICKS_PER_S / 1e3);
    printf("peak traffic: %.1f KB/s\n", (double)seen.peak_bytes / 1e3);
    if (times_steps)
        printf("longest step: %.2f ms\n", (double)seen.longest_step_ns / 1e6);
    printf("trace: %016" PRIx64 "\n", seen.trace);
    return seen.known * 100 >= pairs * 99;
}

int main(int argc, char **argv)
{
    bench_check_stdout_at_exit();
    bench_options_read(argc, argv, options,
                       "usage: starling-scale [OPTION...]\n"
                       "simulates crashes in a large cluster, until 99 % of the deaths are known\n",
                       0);
    const bool is_unfolded = engine_count == 0;
    engine_count = is_unfolded ? member_count : engine_count;
    if (member_count % engine_count != 0)
        errx(2, "--members must be a multiple of --fold");
    const uint32_t copies = member_count / engine_count;
    if (crash_count % copies != 0 || crash_count >= member_count)
        errx(2, "--crash must be a multiple of %u, and less than --members", copies);
    survivors = engine_count - crash_count / copies;
    prng.state = seed;
    nodes = overlay_map_zeroed(engine_count * sizeof(*nodes));
    informed_counts = overlay_map_zeroed(member_count * sizeof(*informed_counts));
    calendar = overlay_map_zeroed((duration_ms / 1000 + 2) * TICKS_PER_S * sizeof(*calendar));
    make_members();
    init_config(is_unfolded);
    create_engines(is_unfolded);
    form_cluster();
    if (!run_simulation())
        errx(1, "fewer than 99 %% of the deaths are known after %u ms; raise --duration",
             duration_ms);
    return seen.false_deaths > 0;
}
