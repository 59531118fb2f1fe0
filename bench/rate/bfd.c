/* SPDX-License-Identifier: BSD-3-Clause */
/* Two tables of the same sessions, joined by memory, in virtual time. Only the first one's calls
 * are timed: a host that polls once a millisecond. */
#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/rate/commands.h"
#include "bench/rate/session.h"
#include "bench/rate/stats.h"
#include "lib/base/assert.h"
#include "lib/base/bytes.h"
#include "lib/modules/bfd/sessions.h"
#include "ports/os/allocate.h"
#include "ports/os/clocks.h"

#define TURN_NS       1000000ull
#define SECOND_NS     1000000000ull
/* Time for sessions to come up and Poll Sequences to end; not measured. */
#define START_SECONDS 3

static struct {
    uint32_t sessions, interval_ms, seconds;
    bool json;
} options = {.sessions = 10000, .interval_ms = 300, .seconds = 20};

static const struct bench_option known[] = {
    {"sessions", BENCH_OPTION_NUMBER, &options.sessions, 1, SL_BFD_SESSIONS_MAX, NULL,
     "sessions, each with its own neighbour"},
    {"interval-ms", BENCH_OPTION_NUMBER, &options.interval_ms, 3, 10000, NULL,
     "time between packets, in both directions; the multiplier is 3"},
    {"seconds", BENCH_OPTION_NUMBER, &options.seconds, 1, BENCH_TRIALS_MAX, NULL, "simulated time"},
    {"json", BENCH_OPTION_FLAG, &options.json, 0, 0, NULL, "one JSON object"},
    {NULL, BENCH_OPTION_FLAG, NULL, 0, 0, NULL, NULL},
};

struct packet {
    uint8_t bytes[SL_BFD_PACKET_BYTES_MAX];
    uint32_t length_bytes;
    uint32_t neighbour;
};

struct side {
    struct sl_bfd_sessions *table;
    void *memory;
    struct packet *out; /* packets that the other side receives next */
    uint32_t out_count;
    uint64_t received, sent, downs;
};

/* ---- a side as host ---- */

static bool lend(void *context, struct sl_buffer *buffer)
{
    struct side *side = context;
    struct packet *packet = &side->out[side->out_count];
    *buffer = (struct sl_buffer){.bytes = packet->bytes, .room_bytes = sizeof(packet->bytes)};
    return side->out_count < 2 * options.sessions;
}

static void keep(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                 const struct sl_bfd_path *path, uint16_t source_port)
{
    struct side *side = context;
    struct packet *packet = &side->out[side->out_count++];
    (void)buffer;
    (void)source_port;
    packet->length_bytes = length_bytes;
    packet->neighbour = sl_be32_load(path->remote + 12);
    side->sent++;
}

static void changed(void *context, const struct sl_bfd_status *status)
{
    struct side *side = context;
    side->downs += status->state == SL_BFD_DOWN;
}

/* Each neighbour is on a link of its own, so both ends can use one address. */
static struct sl_bfd_path path_to(uint32_t neighbour)
{
    struct sl_bfd_path path = {.interface = 1};
    sl_be32_store(path.remote + 12, neighbour);
    return path;
}

static int open_side(struct side *side, uint64_t seed)
{
    const struct sl_bfd_host host = {
        .context = side, .lend = lend, .send = keep, .changed = changed};
    struct sl_arena arena = sl_arena_dry();
    sl_bfd_sessions_create(&arena, options.sessions, &host, (struct sl_hash_key){seed, 0});
    side->memory = sl_arena_allocate(&arena);
    side->out = calloc(2 * options.sessions + 1, sizeof(side->out[0]));
    if (side->memory == NULL || side->out == NULL)
        return -1;
    side->table =
        sl_bfd_sessions_create(&arena, options.sessions, &host, (struct sl_hash_key){seed, 0});
    for (uint32_t i = 1; i <= options.sessions; i++) {
        const struct sl_bfd_config config = {.path = path_to(i),
                                             .discriminator = i * 2654435761u,
                                             .min_tx_us = options.interval_ms * 1000,
                                             .min_rx_us = options.interval_ms * 1000,
                                             .detect_multiplier = 3,
                                             .min_ttl = SL_BFD_TTL_DIRECT};
        SL_ASSERT(sl_bfd_set(side->table, &config, TURN_NS) == 0);
    }
    return 0;
}

/* ---- turns ---- */

static void turn(struct side *side, const struct packet *in, uint32_t count, uint64_t now_ns)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_bfd_path path = path_to(in[i].neighbour);
        enum sl_bfd_drop drop = sl_bfd_receive(side->table, in[i].bytes, in[i].length_bytes, &path,
                                               SL_BFD_TTL_DIRECT, now_ns);
        SL_ASSERT(drop == SL_BFD_TAKEN);
    }
    side->received += count;
    while (sl_bfd_deadline_ns(side->table) <= now_ns)
        sl_bfd_fire(side->table, now_ns);
}

/* Simulates one second. Returns the CPU time of the first side, in ns. */
static uint64_t run_second(struct side *sides, uint64_t begin_ns)
{
    uint64_t spent_ns = 0;
    for (uint64_t now_ns = begin_ns; now_ns < begin_ns + SECOND_NS; now_ns += TURN_NS) {
        uint32_t from_second = sides[1].out_count;
        sides[0].out_count = 0;
        uint64_t start_ns = sl_time_ns(CLOCK_THREAD_CPUTIME_ID);
        turn(&sides[0], sides[1].out, from_second, now_ns);
        spent_ns += sl_time_ns(CLOCK_THREAD_CPUTIME_ID) - start_ns;
        sides[1].out_count = 0;
        turn(&sides[1], sides[0].out, sides[0].out_count, now_ns);
    }
    return spent_ns;
}

static int report(const struct side *side, struct bench_spread percent)
{
    double packets = (double)(side->received + side->sent) / options.seconds;
    double ns = percent.median * 1e7 / packets;
    if (options.json)
        bench_json_print(json_pack(
            "{s:s, s:i, s:i, s:f, s:f, s:f, s:f, s:f, s:I}", "kind", "bfd", "sessions",
            (int)options.sessions, "interval_ms", (int)options.interval_ms, "core_percent",
            percent.median, "core_percent_min", percent.least, "core_percent_max", percent.most,
            "packets_a_second", packets, "packet_ns", ns, "downs", (json_int_t)side->downs));
    else
        printf("bfd: %u sessions at 3 x %u ms: %.2f %% of a core [%.2f .. %.2f]; %.0f packets a "
               "second, %.0f ns each; %llu went down\n",
               options.sessions, options.interval_ms, percent.median, percent.least, percent.most,
               packets, ns, (unsigned long long)side->downs);
    return side->downs == 0 ? 0 : 1;
}

static int run(char **argv)
{
    struct side sides[2] = {{.downs = 0}};
    double percents[BENCH_TRIALS_MAX];
    uint64_t now_ns = 2 * TURN_NS;
    (void)argv;
    int rc = open_side(&sides[0], 1) == 0 && open_side(&sides[1], 2) == 0 ? 0 : 1;
    for (uint32_t i = 0; rc == 0 && i < START_SECONDS + options.seconds; i++) {
        if (i == START_SECONDS)
            sides[0].received = sides[0].sent = 0;
        uint64_t spent_ns = run_second(sides, now_ns);
        if (i >= START_SECONDS)
            percents[i - START_SECONDS] = (double)spent_ns * 100 / SECOND_NS;
        now_ns += SECOND_NS;
    }
    if (rc == 0)
        rc = report(&sides[0], bench_spread_of(percents, options.seconds));
    for (int i = 0; i < 2; i++) {
        free(sides[i].memory);
        free(sides[i].out);
    }
    return rc;
}

const struct bench_command bench_bfd = {"bfd", "the share of a core that BFD sessions need", known,
                                        run};
