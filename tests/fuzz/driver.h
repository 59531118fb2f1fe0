/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Drives one engine, which knows three other members, with the actions in a fuzzer's input. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/macros.h"
#include "lib/engine/preload.h"
#include "lib/fastpath/lane.h"
#include "lib/host/engine.h"
#include "lib/host/fast.h"
#include "lib/host/profile.h"
#include "lib/wire/input.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/input.h"

enum {
    MEMBERS = 4,
    STEPS_MAX = 100, /* consecutive steps that report more work */
    GENERATION = 1735689600,
};

/* The engine is the first member. */
static const char *const names[MEMBERS] = {"merlin", "kestrel", "hobby", "saker"};

/* The context of the host's callbacks. */
struct driver {
    void *memory;
    struct sl_engine *engine;
    struct sl_cluster cluster;
    struct sl_counters counters;
    struct sl_lane lane;
    uint64_t now_ns;
    uint8_t lent[SL_FRAME_BYTES];
};

static inline uint64_t id_of(const struct driver *d, const char *name)
{
    return sl_member_id(&d->cluster, name, strlen(name));
}

static inline struct sl_endpoint address_of(uint64_t number)
{
    const uint8_t v4[4] = {192, 0, 2, (uint8_t)(1 + number)};
    return sl_endpoint_v4(v4, SL_UDP_PORT);
}

static inline bool alloc_buffer(void *context, struct sl_buffer *buffer)
{
    struct driver *d = context;
    *buffer = (struct sl_buffer){d->lent, sizeof(d->lent), NULL, 0};
    return true;
}

static inline void on_event(void *context, const struct sl_event *event)
{
    (void)context;
    SL_ASSERT(event->type < SL_EVENT_COUNT);
}

static inline void retire(void *context, struct sl_retire_ticket *ticket)
{
    (void)context;
    sl_retire_done(ticket);
}

static inline void step(struct driver *d, const struct sl_input *input)
{
    struct sl_step done = sl_engine_step(d->engine, d->now_ns, input);
    for (int i = 0; done.more; i++) {
        SL_ASSERT(i < STEPS_MAX);
        done = sl_engine_step(d->engine, d->now_ns, NULL);
    }
}

/*
 * Deliver the records in a frame from a member. The frame has the exact size, so that
 * AddressSanitizer sees every byte read past its end.
 */
static inline void receive(struct driver *d, uint64_t sender, uint8_t type, const uint8_t *records,
                           uint32_t bytes)
{
    const uint32_t length = SL_HEADER_BYTES + bytes;
    uint8_t *frame = calloc(1, length);
    struct sl_input *input = malloc(sl_input_bytes(SL_FRAME_BYTES));
    const struct sl_header header = {.type = type,
                                     .cluster_id = d->cluster.id,
                                     .sender_id = id_of(d, names[sender]),
                                     .counter = 1,
                                     .probe =
                                         GENERATION + (uint32_t)(d->now_ns / SL_SECOND_NS) - 1};
    SL_ASSERT(frame != NULL && input != NULL);
    sl_header_write(frame, &header);
    memcpy(frame + SL_HEADER_BYTES, records, bytes);
    struct sl_frame_io io = {.bytes = frame,
                             .length_bytes = length,
                             .capacity_bytes = length,
                             .from = address_of(sender)};
    (void)sl_fast_process_frame(sl_engine_fast_path_state(d->engine), &d->lane, d->now_ns, &io,
                                input);
    step(d, io.to_engine ? input : NULL);
    free(input);
    free(frame);
}

static inline void add_members(struct driver *d)
{
    for (uint32_t i = 0; i < MEMBERS; i++) {
        const struct sl_identity identity = {.v4 = address_of(i),
                                             .name = names[i],
                                             .zone = "",
                                             .name_bytes = (uint8_t)strlen(names[i])};
        const struct sl_preload_member member = {id_of(d, names[i]), sl_engine_self_word(d->engine),
                                                 &identity};
        SL_ASSERT(sl_engine_preload(d->engine, &member, 1) == 0);
    }
}

/* `failover` may be NULL. The caller frees d->memory. */
static inline void create(struct driver *d, typeof(((struct sl_host *)NULL)->send) on_send,
                          const struct sl_failover_config *failover)
{
    const struct sl_host host = {.context = d,
                                 .alloc_buffer = alloc_buffer,
                                 .send = on_send,
                                 .event = on_event,
                                 .retire = retire};
    struct sl_config config;
    SL_ASSERT(sl_profile_load(&config, "lan") == 0);
    strcpy(config.cluster_name, "murmuration");
    strcpy(config.name, names[0]);
    config.v4 = address_of(0);
    config.max_members = config.max_rumors = config.max_suspicions = 16;
    config.max_kv_keys = failover != NULL ? 64 : 0; /* tables need the store's streams */
    config.max_events = 0;
    sl_config_derive_kv_quotas(&config);
    config.failover = failover;
    struct sl_arena arena = {.size_bytes = sl_engine_arena_bytes(&config, NULL)};
    arena.base = d->memory = aligned_alloc(SL_CACHE_LINE, arena.size_bytes);
    SL_ASSERT(arena.base != NULL);
    memset(arena.base, 0, arena.size_bytes);
    d->now_ns = SL_SECOND_NS;
    d->cluster = sl_cluster_from_name(config.cluster_name);
    d->engine = sl_engine_create(&arena, &config, NULL, &host, (struct sl_hash_key){1, 0},
                                 GENERATION, d->now_ns);
    SL_ASSERT(d->engine != NULL);
    sl_lane_init(&d->lane, 0, 1, &d->counters);
    add_members(d);
}
