/* SPDX-License-Identifier: BSD-3-Clause */
/* Implements starling/node.h: an engine and one lane, driven by the application's thread. */
#include "lib/libstarling/embedded.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "lib/crypto/seal/key_epoch.h"
#include "lib/engine/metrics.h"
#include "lib/host/fast.h"
#include "lib/host/planes.h"
#include "lib/libstarling/ecmp_copy.h"
#include "lib/libstarling/group_memory.h"
#include "lib/starling/node.h"

/* ---- Engine callbacks ---- */

static bool host_alloc_buffer(void *context, struct sl_buffer *buffer)
{
    struct sl_node *node = context;
    uint8_t *frame = node->own->frame;
    if (frame == NULL)
        frame = node->options.alloc_frame(node->options.context);
    *buffer = (struct sl_buffer){frame, node->own->frame_bytes, NULL, 0};
    return frame != NULL;
}

static void host_send(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                      enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count,
                      uint64_t to_id)
{
    struct sl_node *node = context;
    const struct sl_node_options *options = &node->options;
    uint8_t copy[SL_ECMP_COPY_BYTES_MAX] __attribute__((aligned(8)));
    const bool has_copy =
        options->send_ecmp != NULL &&
        sl_ecmp_should_copy(sl_engine_view(node->engine), buffer, length_bytes, to, to_id);
    (void)traffic;
    if (has_copy)
        memcpy(copy, buffer->bytes, length_bytes);
    sl_lane_seal_frame(&node->own->lane, buffer->bytes, length_bytes, to_id, to->plane);
    for (uint32_t i = 0; i < to_count; i++)
        options->send(options->context, buffer->bytes, length_bytes, &to[i]);
    if (options->free_frame != NULL)
        options->free_frame(options->context, buffer->bytes);
    if (!has_copy)
        return;
    sl_lane_seal_frame(&node->own->lane, copy, length_bytes, to_id, to->plane);
    node->own->spare_bytes += length_bytes;
    options->send_ecmp(options->context, copy, length_bytes, to,
                       (buffer->flow - 1) % SL_ECMP_PORTS);
}

static void host_queue_event(void *context, const struct sl_event *event)
{
    struct sl_node *node = context;
    struct sl_node_local *local = node->own;
    if (sl_feed_admit(node->feed, event, local->now_ns))
        sl_feed_add(node->feed, event, local->zero_ns + local->now_ns);
}

static uint64_t host_message_space(void *context, uint64_t sender_id)
{
    const struct sl_node *node = context;
    return sl_feed_message_space(node->feed, sender_id, node->own->now_ns);
}

void sl_node_retire(const struct sl_node *node, struct sl_retire_ticket *ticket)
{
    if (node->options.retire != NULL)
        node->options.retire(node->options.context, ticket);
    else
        sl_retire_done(ticket);
}

static void host_start_grace_period(void *context, struct sl_retire_ticket *ticket)
{
    const struct sl_node *node = context;
    const struct sl_retire_ticket **tickets = node->own->tickets;
    uint32_t i = 0;
    while (i < SL_EMBED_TICKETS && tickets[i] != NULL && tickets[i] != ticket)
        i++;
    SL_ASSERT(i < SL_EMBED_TICKETS);
    tickets[i] = ticket;
    sl_node_retire(node, ticket);
}

static void host_queue_verification(void *context, const struct sl_input *input)
{
    const struct sl_node *node = context;
    if (!sl_node_trust_enqueue(node->own->trust, input))
        sl_counter_add(&node->own->counters.drops[SL_DROP_VERIFY_QUEUE_FULL], 1);
}

static void host_sign(void *context, const uint8_t *message, size_t bytes,
                      uint8_t signature[SL_SIGNATURE_BYTES])
{
    const struct sl_node *node = context;
    sl_ed25519_sign(&node->own->trust->credentials.node_key, message, bytes, signature);
}

static struct sl_host make_host_callbacks(struct sl_node *node)
{
    return (struct sl_host){
        .context = node,
        .alloc_buffer = host_alloc_buffer,
        .send = host_send,
        .event = host_queue_event,
        .retire = host_start_grace_period,
        .check = host_queue_verification,
        .sign = host_sign,
        .message_space = host_message_space,
    };
}

/* Deliver queued events to the application's callback. Stop if the callback destroys the node. */
static void deliver_events(struct sl_node *node)
{
    const struct sl_node_options *options = &node->options;
    if (options->event == NULL)
        return;
    node->event.size_bytes = sizeof(node->event);
    node->own->is_reporting = true;
    while (!node->own->must_end && sl_node_next_event(node, &node->event) == 0)
        options->event(options->context, &node->event);
    node->own->is_reporting = false;
}

/* ---- counters ---- */

/*
 * Append a metric to the caller's array. Skip histogram buckets, because their `item` strings are
 * temporary.
 */
static void append_counter(void *context, const struct sl_metric *metric)
{
    const struct sl_counter counter = {
        .name = metric->name, .item = metric->item, .value = metric->value};
    if (strcmp(metric->label, "up_to_ns") != 0)
        sl_listing_add(context, &counter);
}

void sl_node_read_stats(const struct sl_node *node, const struct sl_engine *engine,
                        struct sl_node_stats *stats)
{
    sl_metrics_read(engine, stats);
    if (node->own != NULL)
        sl_metrics_add(&stats->counters, &node->own->counters, sizeof(stats->counters));
    else
        node->add_counters(node, &stats->counters);
    stats->counters.drops[SL_DROP_MESSAGE_UNREAD] = sl_feed_unread(node->feed);
    if (node->sealing != NULL)
        stats->keys = sl_key_store_stats(node->sealing);
}

int sl_node_counters(const struct sl_node *node, struct sl_counter *out, unsigned count)
{
    SL_NODE_READ(node);
    struct sl_node_stats stats;
    struct sl_listing listing;
    const struct sl_engine *engine = sl_node_engine(node);
    if (engine == NULL)
        return -EBADF;
    if (!SL_LISTING_BEGIN(&listing, out, count, value))
        return -EINVAL;
    sl_node_read_stats(node, engine, &stats);
    sl_metrics_foreach(&stats, append_counter, &listing);
    return (int)listing.count;
}

/* ---- Handles ---- */

#define ANONYMOUS (MAP_PRIVATE | MAP_ANONYMOUS)

void *sl_handle_create(size_t bytes)
{
    void *handle = mmap(NULL, bytes, PROT_READ | PROT_WRITE, ANONYMOUS, -1, 0);
    if (handle == MAP_FAILED)
        return NULL;
    sl_wipe_on_fork(handle, bytes);
    return handle;
}

void sl_handle_destroy(void *handle, size_t bytes)
{
    if (mmap(handle, bytes, PROT_READ, ANONYMOUS | MAP_FIXED, -1, 0) == MAP_FAILED)
        memset(handle, 0, bytes);
}

/* ---- Creation and destruction ---- */

static int check_callbacks(const struct sl_node_options *options, char *errbuf)
{
    if (options->send == NULL)
        return sl_node_fail_einval(errbuf, "options.send is NULL: a send callback is required");
    if ((options->alloc_frame == NULL) != (options->free_frame == NULL))
        return sl_node_fail_einval(
            errbuf, "options.alloc_frame and options.free_frame must both be set or both be NULL");
    if ((options->allocate == NULL) != (options->release == NULL))
        return sl_node_fail_einval(
            errbuf, "options.allocate and options.release must both be set or both be NULL");
    return 0;
}

/* Allocate the node's buffers. With an arena from sl_arena_for_sizing(), only count their size. */
static void alloc_buffers(struct sl_node *node, struct sl_arena *arena,
                          const struct sl_config *config)
{
    const bool has_frame_allocator = node->options.alloc_frame != NULL;
    struct sl_node_local *local = sl_arena_alloc(arena, 1, sizeof(*local));
    struct sl_input *input = sl_arena_alloc(arena, 1, sl_input_bytes(config->frame_bytes));
    uint8_t *frame = sl_arena_alloc(arena, has_frame_allocator ? 0 : 1, config->frame_bytes);
    void *feed = sl_arena_alloc(arena, 1, sl_feed_bytes(SL_EMBED_FEED_BITS, SL_FEED_MESSAGE_BITS));
    if (local == NULL)
        return;
    *local = (struct sl_node_local){.frame_bytes = config->frame_bytes,
                                    .input = input,
                                    .frame = has_frame_allocator ? NULL : frame};
    node->own = local;
    node->feed = sl_feed_init(feed, SL_EMBED_FEED_BITS, SL_FEED_MESSAGE_BITS, NULL);
}

/* Create the engine in the rest of the arena. Return 0 or -errno. */
static int start_engine(struct sl_node *node, struct sl_arena *arena,
                        const struct sl_config *config, uint64_t now_ns)
{
    const struct sl_host host = make_host_callbacks(node);
    const uint64_t unix_ns = node->options.unix_time_ns,
                   zero_us = sl_node_wall_offset_us(now_ns, unix_ns);
    struct sl_node_local *local = node->own;
    node->cluster = sl_cluster_from_name(config->cluster_name);
    local->now_ns = local->step.next_deadline_ns = now_ns;
    local->zero_ns = unix_ns - now_ns;
    sl_lane_init(&local->lane, 0, 1, &local->counters);
    if (node->sealing != NULL) {
        local->lane.seal = &node->sealing->seal;
        sl_key_epoch_check_clock_jump(&node->sealing->node, zero_us);
    }
    node->engine =
        sl_engine_create(arena, config, NULL, &host, sl_node_generate_secret(&node->options),
                         unix_ns / SL_SECOND_NS, now_ns);
    SL_ASSERT(node->engine != NULL);
    sl_engine_add_lane(node->engine, &local->counters);
    if (local->trust != NULL)
        sl_node_trust_attach(local->trust, sl_engine_view(node->engine),
                             node->sealing != NULL ? node->sealing->node.pairs : NULL);
    return sl_engine_set_wall_clock(node->engine, now_ns, &zero_us, sizeof(zero_us));
}

/* Allocate the arena and the node's buffers. Return 0 or -ENOMEM. */
static int alloc_arena(struct sl_node *node, const struct sl_config *config, struct sl_arena *arena)
{
    *arena = sl_arena_for_sizing();
    alloc_buffers(node, arena, config);
    const size_t bytes = arena->used_bytes + sl_engine_arena_bytes(config, NULL);
    void *memory = sl_node_alloc_memory(&node->options, bytes + SL_CACHE_LINE);
    if (memory == NULL)
        return -ENOMEM;
    /* The tables are mostly empty, and a transparent hugepage would make 2 MB of each resident. */
    if (node->options.allocate == NULL)
        sl_memory_advise(memory, bytes, MADV_NOHUGEPAGE);
    uintptr_t at = ((uintptr_t)memory + SL_CACHE_LINE - 1) & ~(uintptr_t)(SL_CACHE_LINE - 1);
    *arena = (struct sl_arena){(uint8_t *)at, bytes, 0};
    alloc_buffers(node, arena, config);
    node->own->memory = memory;
    return 0;
}

struct creation {
    struct sl_node *node;
    struct sl_node_trust *trust;
    struct sl_config config;
    uint64_t now_ns;
    size_t buffer_bytes; /* the part of the arena that is not the engine's */
    char *errbuf;
};

static int init_node(void *argument)
{
    struct creation *c = argument;
    struct sl_node *node = c->node;
    const struct sl_node_options *options = &node->options;
    struct sl_arena arena = {0};
    int rc = sl_node_sealing_create(options, &c->config, &node->sealing, c->errbuf);
    if (rc == 0)
        rc = sl_node_trust_create(options, &c->config, &c->trust, c->errbuf);
    if (rc == 0 && node->sealing != NULL)
        rc = sl_key_store_open_lane(node->sealing, &c->config);
    if (rc == 0 && c->trust != NULL)
        rc = sl_node_trust_init_verifier(options, c->trust, &c->config);
    if (rc == 0)
        rc = alloc_arena(node, &c->config, &arena);
    c->buffer_bytes = arena.used_bytes;
    if (rc != 0)
        return rc;
    node->own->trust = c->trust;
    rc = start_engine(node, &arena, &c->config, c->now_ns);
    if (rc == 0 && c->config.start_drained)
        rc = sl_node_start_drained(node->engine, c->now_ns, NULL, 0);
    return rc;
}

static void free_node(struct sl_node *node, struct sl_node_trust *trust)
{
    sl_key_store_destroy(node->sealing);
    if (trust != NULL)
        sl_node_trust_destroy(&node->options, trust);
    if (node->own != NULL)
        sl_node_free_memory(&node->options, node->own->memory);
    if (node->monitor != NULL)
        sl_node_free_memory(&node->options, node->monitor);
    sl_handle_destroy(node, sizeof(*node));
}

int sl_node_create_for_host(const struct sl_node_options *options, bool is_agent, uint64_t now_ns,
                            struct sl_node **out, char errbuf[SL_ERRBUF_SIZE])
{
    if (out == NULL)
        return sl_node_fail_einval(errbuf, "argument 'node' must not be NULL");
    *out = NULL;
    struct sl_node *node = sl_handle_create(sizeof(*node));
    struct creation c = {.node = node, .now_ns = now_ns, .errbuf = errbuf};
    if (node == NULL)
        return sl_node_fail_nomem(errbuf);
    int rc = sl_node_configure(options, &node->options, &c.config, &node->fastprobe,
                               &node->failover, errbuf);
    node->guard = (struct sl_guard){false, node->options.failed, node->options.context};
    if (rc == 0)
        rc = check_callbacks(&node->options, errbuf);
    if (rc == 0 && c.config.has_companion && !is_agent)
        rc = sl_node_fail_einval(errbuf, "invalid setting crash_notice=yes: this node performs no "
                                         "I/O; use sl_agent_start() or sl_dpdk_attach()");
    if (rc == 0)
        rc = sl_guard_run(&node->guard, init_node, &c);
    if (rc == 0) {
        *out = node;
        return 0;
    }
    if (rc == -ENOMEM && errbuf != NULL)
        snprintf(errbuf, SL_ERRBUF_SIZE, "out of memory: %s",
                 sl_engine_describe_memory(&c.config, c.buffer_bytes).text);
    free_node(node, c.trust);
    if (rc == -ENOTRECOVERABLE)
        (void)sl_node_fail_einval(errbuf, "an internal assertion failed; please report this bug "
                                          "and include the options that you used");
    return rc;
}

int sl_node_create(const struct sl_node_options *options, uint64_t now_ns, struct sl_node **out,
                   char errbuf[SL_ERRBUF_SIZE])
{
    return sl_node_create_for_host(options, false, now_ns, out, errbuf);
}

static void free_running_node(struct sl_node *node)
{
    /* Reads of an agent may still be in progress. Later ones find no engine. */
    struct sl_engine *engine = __atomic_exchange_n(&node->engine, NULL, __ATOMIC_RELAXED);
    if (node->settle != NULL)
        node->settle(node);
    sl_engine_release_all_tables(engine);
    sl_group_memory_collect(&node->options, engine, false);
    free_node(node, node->own->trust);
}

/* ---- Calls into a running node ---- */

/*
 * Start a public API call: mark the node busy and advance its clock. Return false on reentry from a
 * callback such as `send`, which would modify the tables in the middle of an operation.
 */
static bool begin_node_call(struct sl_node_local *local, uint64_t now_ns)
{
    if (local->is_working)
        return false;
    local->is_working = true;
    if (now_ns > local->now_ns)
        __atomic_store_n(&local->now_ns, now_ns, __ATOMIC_RELAXED);
    return true;
}

/* Return NULL if the node was destroyed or its engine runs on a DPDK worker. */
static struct sl_node_local *get_local_state(const struct sl_node *node)
{
    return node != NULL ? node->own : NULL;
}

uint64_t sl_node_deadline(const struct sl_node *node)
{
    const struct sl_node_local *local = get_local_state(node);
    return local != NULL && !sl_guard_is_tripped(&node->guard) ? local->step.next_deadline_ns
                                                               : UINT64_MAX;
}

/* Clear the busy flag and deliver events. The event callback may destroy the node. */
static void end_node_call(struct sl_node *node)
{
    struct sl_node_local *local = node->own;
    local->is_working = false;
    if (local->is_reporting) /* reentered from the event callback */
        return;
    deliver_events(node);
    if (local->must_end)
        free_running_node(node);
}

uint64_t sl_node_now_ns(const struct sl_node *node)
{
    return node->read_clock == NULL ? __atomic_load_n(&node->own->now_ns, __ATOMIC_RELAXED)
                                    : node->read_clock(node);
}

uint64_t sl_node_lookup_time_ns(const struct sl_node *node)
{
    if (node->read_coarse_clock == NULL)
        return sl_node_now_ns(node);
    const uint64_t engine_ns = __atomic_load_n(&node->own->now_ns, __ATOMIC_RELAXED);
    const uint64_t coarse_ns = node->read_coarse_clock();
    return SL_MAX(engine_ns, coarse_ns);
}

static void step_engine(struct sl_node *node, const struct sl_input *input)
{
    struct sl_node_local *local = node->own;
    local->step = sl_engine_step(node->engine, local->now_ns, input);
    if (local->trust != NULL && (local->trust->count == 0 || local->defers_verification))
        (void)sl_pairing_derive_next(&local->trust->pairing, local->trust->count == 0);
    while (local->trust != NULL && !local->defers_verification &&
           (input = sl_node_trust_verify_next(local->trust, local->zero_ns + local->now_ns)) !=
               NULL)
        local->step = sl_engine_step(node->engine, local->now_ns, input);
    while (local->step.more)
        local->step = sl_engine_step(node->engine, local->now_ns, NULL);
    if (local->spare_bytes != 0)
        sl_engine_charge_traffic(node->engine, local->now_ns, local->spare_bytes, 0);
    local->spare_bytes = 0;
    sl_group_memory_collect(&node->options, node->engine, node->options.allocate == NULL);
}

/*
 * Capacity of the signature verification queue. It must hold the largest burst of full-size packets
 * that the CPU budgets admit, about 120.
 */
#define VERIFY_QUEUE_INPUTS 256

int sl_node_defer_verification(struct sl_node *node)
{
    struct sl_node_trust *trust = node->own->trust;
    if (trust == NULL)
        return 0;
    node->own->defers_verification = true;
    trust->check.lock = node->lock;
    trust->check.lock_context = node->options.context;
    return sl_node_trust_resize_queue(&node->options, trust, VERIFY_QUEUE_INPUTS);
}

bool sl_node_has_unverified_input(const struct sl_node *node)
{
    return node->own->trust != NULL && node->own->trust->count > 0 &&
           !sl_guard_is_tripped(&node->guard);
}

/*
 * Verify the oldest queued input and pass it to the engine. Other threads may use the node during
 * the verification, so call begin_node_call() only afterward.
 */
static int verify_and_merge(void *argument)
{
    struct sl_node *node = argument;
    struct sl_node_local *local = node->own;
    const struct sl_input *input =
        sl_node_trust_verify_next(local->trust, local->zero_ns + local->now_ns);
    if (!sl_guard_is_tripped(&node->guard) && begin_node_call(local, sl_node_now_ns(node)))
        step_engine(node, input);
    return 0;
}

void sl_node_verify_next(struct sl_node *node)
{
    if (!sl_node_has_unverified_input(node))
        return;
    (void)sl_guard_run(&node->guard, verify_and_merge, node);
    end_node_call(node);
}

struct command {
    struct sl_node *node;
    sl_command_run_fn run; /* NULL to run sl_engine_step() without a command */
    const void *arguments;
    uint32_t bytes;
};

static int run_command(void *argument)
{
    const struct command *c = argument;
    struct sl_node *node = c->node;
    const int rc =
        c->run != NULL ? c->run(node->engine, node->own->now_ns, c->arguments, c->bytes) : 0;
    step_engine(node, NULL);
    return rc;
}

int sl_node_run_command(struct sl_node *node, uint64_t now_ns, sl_command_run_fn run,
                        const void *arguments, uint32_t bytes)
{
    if (sl_node_engine(node) == NULL)
        return -EBADF;
    if (node->run != NULL)
        return node->run(node, run, arguments, bytes);
    return sl_node_run_inline(node, now_ns, run, arguments, bytes);
}

int sl_node_run_inline(struct sl_node *node, uint64_t now_ns, sl_command_run_fn run,
                       const void *arguments, uint32_t bytes)
{
    struct command command = {node, run, arguments, bytes};
    if (!begin_node_call(node->own, now_ns))
        return -EDEADLK;
    const int rc = sl_guard_run(&node->guard, run_command, &command);
    end_node_call(node);
    return rc;
}

static int join_command(struct sl_engine *engine, uint64_t now_ns, const void *seeds,
                        uint32_t bytes)
{
    return sl_engine_join(engine, now_ns, seeds, bytes / (uint32_t)sizeof(struct sl_endpoint));
}

int sl_node_join(struct sl_node *node, uint64_t now_ns, const struct sl_endpoint *seeds,
                 unsigned count)
{
    if (count > SL_SEEDS_MAX || (seeds == NULL && count > 0))
        return -EINVAL;
    for (unsigned i = 0; i < count; i++) {
        if (!sl_endpoint_is_set(&seeds[i]))
            return -EINVAL;
    }
    return sl_node_run_command(node, now_ns, join_command, seeds, count * (uint32_t)sizeof(*seeds));
}

struct link {
    uint32_t plane, has_link;
};

static int set_link(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                    uint32_t bytes)
{
    const struct link *link = arguments;
    (void)bytes;
    if (link->plane >= SL_PLANES || sl_engine_fast_path_state(engine)->paths == NULL)
        return -EINVAL;
    sl_engine_set_link(engine, now_ns, link->plane, link->has_link != 0);
    return 0;
}

int sl_node_set_link(struct sl_node *node, uint64_t now_ns, unsigned plane, bool has_link)
{
    const struct link link = {plane, has_link};
    return sl_node_run_command(node, now_ns, set_link, &link, sizeof(link));
}

int sl_node_leave(struct sl_node *node, uint64_t now_ns)
{
    return sl_node_run_command(node, now_ns, sl_command_leave, NULL, 0);
}

int sl_node_set_cluster_keys(struct sl_node *node, const char *keys, char errbuf[SL_ERRBUF_SIZE])
{
    SL_NODE_LOCK(node);
    if (sl_node_engine(node) == NULL)
        return -EBADF;
    if (sl_guard_is_tripped(&node->guard))
        return -ENOTRECOVERABLE;
    /* Refuse calls from a callback, because the interrupted operation may be using the keys. */
    if (node->own != NULL && node->own->is_working)
        return -EDEADLK;
    struct sl_key_store *sealing = node->sealing;
    if (keys == NULL)
        return sl_node_fail_einval(errbuf, "argument 'keys' must not be NULL");
    if (sealing == NULL)
        return sl_node_fail_einval(errbuf,
                                   "cannot set keys on a node that was created without keys");
    if (node->readers != NULL && sl_retire_is_pending(&sealing->ticket))
        node->settle(node);
    if (sl_retire_is_pending(&sealing->ticket))
        return -EAGAIN;
    int rc = sl_node_sealing_set_keys(sealing, keys, sl_node_now_ns(node), errbuf);
    if (rc != 0)
        return rc;
    sealing->ticket.pending = 1;
    sl_node_retire(node, &sealing->ticket);
    const struct sl_key_info info = sl_key_ring_fingerprints(sealing->node.ring);
    return sl_node_run_command(node, 0, sl_engine_advertise_keys, &info, sizeof(info));
}

int sl_node_set_unix_time(struct sl_node *node, uint64_t now_ns, uint64_t unix_time_ns)
{
    if (sl_node_engine(node) == NULL)
        return -EBADF;
    const uint64_t at_ns = node->own != NULL ? now_ns : node->read_clock(node);
    const uint64_t zero_us = sl_node_wall_offset_us(at_ns, unix_time_ns);
    if (node->own != NULL)
        node->own->zero_ns = unix_time_ns - now_ns;
    if (node->sealing != NULL)
        sl_key_epoch_check_clock_jump(&node->sealing->node, zero_us);
    return sl_node_run_command(node, now_ns, sl_engine_set_wall_clock, &zero_us, sizeof(zero_us));
}

struct arrival {
    struct sl_node *node;
    struct sl_frame_io io;
};

static int process_frame(void *argument)
{
    struct arrival *a = argument;
    struct sl_node *node = a->node;
    const struct sl_node_options *options = &node->options;
    struct sl_node_local *local = node->own;
    const uint64_t charged_bytes = local->counters.charged_bytes;
    const uint64_t served_bytes = local->counters.served_bytes;
    enum sl_verdict verdict = sl_fast_process_frame(
        sl_engine_fast_path_state(node->engine), &local->lane, local->now_ns, &a->io, local->input);
    sl_engine_charge_traffic(node->engine, local->now_ns,
                             local->counters.charged_bytes - charged_bytes,
                             local->counters.served_bytes - served_bytes);
    if (verdict == SL_VERDICT_REPLY)
        options->send(options->context, a->io.bytes, a->io.length_bytes, &a->io.from);
    else if (verdict == SL_VERDICT_RELAY)
        options->send(options->context, a->io.bytes, a->io.length_bytes, &a->io.to);
    if (a->io.to_engine)
        step_engine(node, local->input);
    return 0;
}

void sl_node_receive(struct sl_node *node, uint64_t now_ns, void *frame, size_t frame_bytes,
                     size_t capacity_bytes, const struct sl_endpoint *from)
{
    struct sl_node_local *local = get_local_state(node);
    if (local == NULL || frame == NULL || from == NULL || frame_bytes > capacity_bytes ||
        !begin_node_call(local, now_ns))
        return;
    struct arrival a = {node,
                        {.bytes = frame,
                         .length_bytes = (uint32_t)frame_bytes,
                         .capacity_bytes = (uint32_t)capacity_bytes,
                         .from = *from}};
    a.io.from.plane = from->plane != 0 && sl_endpoint_is_set(&node->options.second);
    (void)sl_guard_run(&node->guard, process_frame, &a);
    local->is_working = false;
    if (a.io.to_engine)
        end_node_call(node);
}

uint64_t sl_node_poll(struct sl_node *node, uint64_t now_ns)
{
    if (get_local_state(node) != NULL)
        (void)sl_node_run_inline(node, now_ns, NULL, NULL, 0);
    return sl_node_deadline(node);
}

static bool has_pending_grace_period(const struct sl_node *node)
{
    const struct sl_retire_ticket *const *tickets = node->own->tickets;
    uint32_t i = 0;
    while (i < SL_EMBED_TICKETS && tickets[i] != NULL && !sl_retire_is_pending(tickets[i]))
        i++;
    return (i < SL_EMBED_TICKETS && tickets[i] != NULL) ||
           (node->sealing != NULL && sl_retire_is_pending(&node->sealing->ticket));
}

int sl_node_destroy(struct sl_node *node)
{
    if (sl_node_engine(node) == NULL)
        return node == NULL ? 0 : -EBADF;
    struct sl_node_local *local = node->own;
    if (local == NULL || node->lock != NULL)
        return -EPERM;
    if (local->is_working)
        return -EDEADLK;
    if (has_pending_grace_period(node))
        return -EBUSY;
    local->must_end = true;
    /* If called from the event callback, leave it to end_node_call() to free the node. */
    if (!local->is_reporting)
        free_running_node(node);
    return 0;
}
