/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The agent (lib/starling/agent.h): a node with its own thread for packets and timers. One mutex
 * protects the node. API calls run on the application's threads with the mutex held; application
 * callbacks always run without it.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "lib/api/certificates.h"
#include "lib/api/managed_pool.h"
#include "lib/embed/events.h"
#include "lib/gossip/node/core.h"
#include "ports/agent/agent_private.h"
#include "ports/os/clocks.h"
#include "ports/os/signal_mask.h"
#include "ports/os/udp_options.h"

#define MS_NS UINT64_C(1000000)

/*
 * Maximum steps of member pool rebuilding per call; together they take a few milliseconds. With up
 * to a few thousand members, a pool is then up to date before the application reads the event that
 * changed it.
 */
#define POOL_STEPS 512

/* ---- Node callbacks ---- */

static void lock_or_unlock(void *agent, bool acquire)
{
    struct sl_agent *a = agent;
    (acquire ? pthread_mutex_lock : pthread_mutex_unlock)(&a->mutex);
}

static uint64_t read_clock(const struct sl_node *node)
{
    (void)node;
    return sl_loop_now_ns();
}

static void wake_readers(struct sl_agent *a)
{
    a->is_readable = a->is_readable || eventfd_write(a->event_fd, 1) == 0;
    pthread_cond_broadcast(&a->changed);
}

/*
 * Queue a log line as an event for the application. Lines logged before the node exists are
 * dropped, because sl_agent_start() returns startup errors itself.
 */
static void add_log_line(void *agent, enum sl_log_level level, const char *text)
{
    struct sl_agent *a = agent;
    if (a->node == NULL)
        return;
    SL_NODE_LOCK(a->node);
    sl_node_monitor_log(a->node, level, text);
    wake_readers(a);
}

static void log_node_failure(void *agent, const char *reason)
{
    add_log_line(agent, SL_LOG_ERROR, reason);
}

/* Process a node event and wake the threads that wait for one. May run on an application thread. */
static void handle_node_event(void *agent, const struct sl_node_event *event)
{
    const struct sl_log_sink sink = {add_log_line, agent}, *before = sl_log_set_thread_sink(&sink);
    sl_agent_handle_event(agent, event);
    sl_log_set_thread_sink(before);
    wake_readers(agent);
}

/*
 * Rebuild the pools incrementally, and return true if work remains. Skip this while the seeds are
 * unresolved or all members have been rejected, because the pools would contain only this node.
 */
static bool refresh_pools(struct sl_agent *a)
{
    bool is_busy = a->node->engine->phase != SL_PHASE_STANDALONE && a->join_error != -EKEYREJECTED;
    for (int steps = 0; is_busy && steps < POOL_STEPS;) {
        const int before = steps;
        for (struct sl_pool *pool = a->node->pools; pool != NULL; pool = sl_pool_next(pool)) {
            const int rc = sl_pool_step(pool);
            steps += rc == -EINPROGRESS || rc == 1;
        }
        is_busy = steps > before;
    }
    return is_busy;
}

static int join_result(const struct sl_agent *a)
{
    if (sl_guard_is_tripped(&a->node->guard))
        return -ENOTRECOVERABLE;
    if (a->must_stop || a->node->engine->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    if (a->node->engine->phase == SL_PHASE_MEMBER && a->join_error != -EKEYREJECTED)
        return 0;
    return a->join_error != 0 ? a->join_error : -EINPROGRESS;
}

/*
 * Populate a new member pool and link it to the node. This is slow in a large cluster, so release
 * the mutex between steps.
 */
static void adopt_pool(void *agent, struct sl_pool *pool)
{
    struct sl_agent *a = agent;
    for (int rc = -EINPROGRESS; rc == -EINPROGRESS;) {
        SL_NODE_LOCK(a->node);
        rc = join_result(a) == 0 ? sl_pool_step(pool) : 0;
    }
    SL_NODE_LOCK(a->node);
    sl_pool_link_to_node(pool);
    if (refresh_pools(a))
        sl_wake_signal(&a->loop.wake);
}

static int run_command(struct sl_node *node, sl_command_run_fn run, const void *arguments,
                       uint32_t bytes)
{
    struct sl_agent *a = node->options.context;
    SL_NODE_LOCK(node);
    if (a->must_stop)
        return -ESHUTDOWN;
    const uint64_t deadline_ns = sl_node_deadline(node);
    const int rc = sl_node_run_inline(node, sl_loop_now_ns(), run, arguments, bytes);
    if (refresh_pools(a) || sl_node_deadline(node) < deadline_ns)
        sl_wake_signal(&a->loop.wake);
    return rc;
}

/* ---- Threads ---- */

static int submit_command(void *node, const struct sl_command *command)
{
    return run_command(node, command->run, command->arguments, command->bytes);
}

static void handle_join_request(struct sl_agent *a)
{
    struct sl_join_request *request = a->join_request;
    request->result = sl_joiner_update_seeds(&a->joiner, request->seeds, request->count);
    a->join_request = NULL;
    pthread_cond_broadcast(&a->changed);
}

static void poll_node(struct sl_source *source, short ready)
{
    struct sl_agent *a = source->context;
    SL_NODE_LOCK(a->node);
    /* Verify pending signatures before the other work, because verification releases the mutex. */
    sl_node_verify_next(a->node);
    if (a->join_request != NULL)
        handle_join_request(a);
    if (ready != 0)
        sl_agent_udp_receive(a);
    source->due_ns = sl_node_poll(a->node, sl_loop_now_ns());
    /*
     * If member pool rebuilding is unfinished, resume it in 1 ms, so that other threads can acquire
     * the mutex in between.
     */
    if (refresh_pools(a))
        source->due_ns = sl_loop_now_ns() + MS_NS;
    if (sl_node_has_unverified(a->node))
        source->due_ns = 0;
    if (!a->must_stop)
        return;
    sl_reporter_finish(&a->node->monitor->reporter, sl_loop_now_ns(), sl_time_ns(CLOCK_REALTIME));
    a->tick.due_ns = UINT64_MAX;
    close(source->fd);
    source->fd = -1;
    a->is_stopped = true;
    wake_readers(a);
}

static void run_housekeeping(struct sl_source *source, short ready)
{
    struct sl_agent *a = source->context;
    (void)ready;
    SL_NODE_LOCK(a->node);
    const uint64_t now_ns = sl_loop_now_ns();
    source->due_ns = now_ns + SL_KEY_FILE_POLL_MS * MS_NS;
    (void)sl_node_set_unix_time(a->node, now_ns, sl_time_ns(CLOCK_REALTIME));
    sl_agent_run_periodic_checks(a);
}

static void *node_thread_main(void *agent)
{
    struct sl_agent *a = agent;
    const struct sl_log_sink sink = {add_log_line, a};
    sl_log_set_thread_sink(&sink);
    /* Read is_stopped without the mutex, because only this thread writes it. */
    while (!a->is_stopped)
        sl_loop_run_once(&a->loop, -1);
    return NULL;
}

static void free_agent(struct sl_agent *a)
{
    if (a->has_thread)
        pthread_join(a->thread, NULL);
    if (a->has_disk_thread)
        sl_disk_thread_close(&a->disk);
    sl_loop_close(&a->loop);
    while (a->node != NULL && a->node->pools != NULL)
        sl_pool_destroy(a->node->pools);
    if (a->node != NULL)
        a->node->lock = NULL; /* detach the node from the agent so that it can be destroyed */
    sl_node_destroy(a->node);
    if (a->socket.fd >= 0)
        close(a->socket.fd);
    if (a->event_fd >= 0)
        close(a->event_fd);
    pthread_cond_destroy(&a->changed);
    pthread_mutex_destroy(&a->mutex);
    sl_secret_memory_free(&a->memory);
}

static void *deliver_events(void *agent)
{
    struct sl_agent *a = agent;
    struct sl_node_event event = {.size_bytes = sizeof(event)};
    while (!a->is_abandoned && sl_agent_next_event(a, -1, &event) == 0)
        a->event(a->context, &event);
    if (a->is_abandoned) {
        pthread_detach(pthread_self());
        free_agent(a);
    }
    return NULL;
}

/* ---- Startup ---- */

/* Copy the node options, replacing the application's callbacks with the agent's. */
static int copy_node_options(struct sl_agent *a, const struct sl_agent_options *o,
                             struct sl_node_options *n, char *errbuf)
{
    if (sl_node_copy_options(o->node, n, errbuf) != 0)
        return -EINVAL;
    if ((o->key_file != NULL) + (n->keys != NULL) + o->is_insecure != 1)
        return sl_node_fail_invalid(errbuf,
                                    "set exactly one of: a key file (create it with `starling "
                                    "keygen FILE`), keys, or insecure mode");
    if (n->v4.port != 0 || n->v6.port != 0 || n->second.port != 0)
        return sl_node_fail_invalid(
            errbuf, "an agent can listen on only one address; set the address with options.listen");
    a->event = n->event;
    a->context = n->context;
    n->is_insecure = o->is_insecure;
    n->context = a;
    n->send = sl_agent_udp_send;
    n->event = handle_node_event;
    n->failed = log_node_failure;
    n->random = NULL;
    n->alloc_frame = NULL;
    n->free_frame = n->release = NULL;
    n->retire = NULL;
    n->allocate = NULL;
    n->send_ecmp = NULL;
    return 0;
}

/*
 * Parse the tags, and reject more than this node's ALIVE record can list. Peers wait only for the
 * listed tags before they report this node as up.
 */
static int parse_tags(char tags[SL_TAGS_BYTES_MAX + 1], const char *text, char *errbuf)
{
    const int rc = sl_tags_add(tags, text, errbuf, SL_ERRBUF_SIZE);
    uint32_t count = 1;
    for (const char *at = tags; *at != '\0'; at++)
        count += *at == '\n';
    if (count > SL_TAGS_NAMED_MAX)
        return sl_errorf(EINVAL, errbuf, SL_ERRBUF_SIZE,
                         "%u tags exceed the limit of %d; publish the rest as key-value entries",
                         count, SL_TAGS_NAMED_MAX);
    return rc;
}

static int publish_tags(struct sl_agent *a, const struct sl_tags_change *tags, char *errbuf)
{
    const int rc = run_command(a->node, sl_tags_reconfigure, tags, sizeof(*tags));
    if (rc == -ENOTSUP || rc == -EDQUOT || rc == -ENOSPC)
        return sl_node_fail_invalid(errbuf,
                                    "the tags exceed the key-value quota; raise kv_max_keys, "
                                    "kv_max_member_keys, kv_max_bytes, or kv_max_member_bytes");
    return rc;
}

static int create_node(struct sl_agent *a, const struct sl_agent_options *o, char *errbuf)
{
    char keys[SL_KEY_FILE_BYTES];
    struct sl_node_options node;
    struct sl_tags_change tags = {"", ""};
    int rc = copy_node_options(a, o, &node, errbuf);
    if (rc == 0 && o->tags != NULL)
        rc = parse_tags(tags.after, o->tags, errbuf);
    if (rc == 0)
        rc = sl_agent_udp_open(a, o, &node, errbuf);
    if (rc == 0 && o->key_file != NULL) {
        node.keys = keys;
        rc = sl_agent_watch_keys(a, o->key_file, keys, errbuf);
    }
    if (rc == 0)
        rc = sl_node_create(&node, sl_loop_now_ns(), &a->node, errbuf);
    explicit_bzero(keys, sizeof(keys));
    if (rc == 0)
        rc = sl_udp_set_ip_options(a->socket.fd, !sl_endpoint_is_v4(&node.bound),
                                   a->node->settings.dscp);
    if (rc == 0)
        rc = sl_node_monitor_create(a->node, &a->joiner);
    if (rc != 0)
        return rc;
    a->node->lock = lock_or_unlock;
    a->node->run = run_command;
    a->node->adopt_pool = adopt_pool;
    a->node->read_clock = read_clock;
    if (sl_node_defer_verification(a->node) != 0)
        return sl_node_fail_nomem(errbuf);
    SL_LOG(SL_LOG_NOTICE, "'%s' is listening on %s", node.name, sl_endpoint_text(&node.bound).text);
    return tags.after[0] != '\0' ? publish_tags(a, &tags, errbuf) : 0;
}

/* The new threads block on the mutex until this function has finished initializing. */
static int start_threads(struct sl_agent *a)
{
    const struct sl_joiner_options seeds = {&a->node->engine->config, a->seeds, &a->seed_count,
                                            a->seed_port};
    SL_NODE_LOCK(a->node);
    a->access = (struct sl_node_access){.context = a->node, .submit = submit_command};
    (void)sl_loop_add(&a->loop, &a->socket); /* cannot fail on a new loop */
    (void)sl_loop_add(&a->loop, &a->tick);
    int rc = sl_joiner_open(&a->joiner, &a->loop, &a->access, seeds);
    if (rc == 0)
        rc = sl_joiner_update_seeds(&a->joiner, NULL, 0);
    if (rc == 0)
        rc = -pthread_create(&a->thread, NULL, node_thread_main, a);
    a->has_thread = rc == 0;
    if (rc == 0 && a->event != NULL) {
        rc = -pthread_create(&a->event_thread, NULL, deliver_events, a);
        a->has_event_thread = rc == 0;
    }
    return rc;
}

static int init_agent(struct sl_agent *a, const struct sl_agent_options *options, char *errbuf)
{
    *a = (struct sl_agent){
        .memory = {a, sizeof(*a)},
        .event_fd = -1,
        .socket =
            {.fd = -1, .events = POLLIN, .run_on_wakeup = true, .run = poll_node, .context = a},
        .tick = {.fd = -1, .run = run_housekeeping, .context = a},
        .mutex = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP,
        .changed = PTHREAD_COND_INITIALIZER,
    };
    int rc = sl_loop_open(&a->loop);
    if (rc == 0 && (a->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) < 0)
        rc = -errno;
    if (rc == 0)
        rc = create_node(a, options, errbuf);
    return rc != 0 ? rc : start_threads(a);
}

int sl_agent_start(const struct sl_agent_options *options, struct sl_agent **out,
                   char errbuf[SL_ERRBUF_SIZE])
{
    char message[SL_ERRBUF_SIZE] = "";
    if (out == NULL)
        return sl_node_fail_invalid(errbuf, "argument 'agent' must not be NULL");
    struct sl_secret_memory memory;
    struct sl_agent_options copy;
    *out = NULL;
    if (!SL_SIZED_LOAD(&copy, options, 0, is_insecure))
        return sl_node_fail_invalid(errbuf, SL_SIZE_ERROR("options.", "sl_agent_options"));
    if (sl_secret_memory_alloc(&memory, sizeof(**out)) != 0)
        return sl_node_fail_nomem(errbuf);
    struct sl_agent *a = *out = memory.addr;
    const struct sl_log_sink sink = {add_log_line, a}, *sink_before = sl_log_set_thread_sink(&sink);
    const sigset_t mask_before = sl_block_signals();
    const int rc = init_agent(a, &copy, message);
    pthread_sigmask(SIG_SETMASK, &mask_before, NULL);
    sl_log_set_thread_sink(sink_before);
    if (rc == 0)
        return 0;
    sl_agent_destroy(a);
    *out = NULL;
    (void)sl_node_fail_invalid(errbuf, message[0] != '\0' ? message : strerror(-rc));
    return rc;
}

/* ---- API ---- */

/* Return false for NULL, and in a forked child, where the agent's memory is zeroed. */
static bool is_valid_agent(const struct sl_agent *a)
{
    return a != NULL && a->memory.addr != NULL;
}

static struct timespec timeout_to_deadline(int timeout_ms)
{
    const uint64_t ns =
        timeout_ms < 0 ? UINT64_MAX / 2 : sl_loop_now_ns() + (uint64_t)timeout_ms * MS_NS;
    return (struct timespec){(time_t)(ns / SL_SECOND_NS), (long)(ns % SL_SECOND_NS)};
}

/* Wait for a state change. Returns false on timeout or if the agent has stopped. */
static bool await_change(struct sl_agent *a, const struct timespec *deadline)
{
    return !a->is_stopped &&
           pthread_cond_clockwait(&a->changed, &a->mutex, CLOCK_MONOTONIC, deadline) == 0;
}

/* Return the number of seeds, or -EINVAL. */
static int check_added_seeds(const struct sl_agent *a, const char *const *seeds, char *errbuf)
{
    char all[SL_SEEDS_MAX][SL_SEED_BYTES_MAX + 1], message[SL_ERRBUF_SIZE];
    uint32_t total = a->seed_count;
    if (seeds == NULL || *seeds == NULL)
        return sl_node_fail_invalid(errbuf, "at least one seed is required");
    for (; *seeds != NULL; seeds++) {
        if (sl_seed_append(all, &total, *seeds, a->seed_port, message, sizeof(message)) != 0)
            return sl_node_fail_invalid(errbuf, message);
    }
    return (int)(total - a->seed_count);
}

int sl_agent_join(struct sl_agent *a, const char *const *seeds, char errbuf[SL_ERRBUF_SIZE])
{
    const int count = is_valid_agent(a) ? check_added_seeds(a, seeds, errbuf) : -EBADF;
    if (count < 0)
        return count;
    struct sl_join_request request = {seeds, (uint32_t)count, 0};
    SL_NODE_LOCK(a->node);
    while (a->join_request != NULL)
        pthread_cond_wait(&a->changed, &a->mutex);
    const int state = join_result(a);
    if (state == -ESHUTDOWN || state == -ENOTRECOVERABLE)
        return state;
    /*
     * Pass the seeds to the node's thread, which owns the joiner, and wait for the result. The wait
     * always ends, because that thread handles a pending request before it stops.
     */
    a->join_request = &request;
    sl_wake_signal(&a->loop.wake);
    while (a->join_request == &request)
        pthread_cond_wait(&a->changed, &a->mutex);
    return request.result;
}

/*
 * Like join_result(), but also check that the cluster has admitted this node. Members send their
 * member list even to a node that they reject, so only an incoming probe proves admission.
 */
static int admission_result(const struct sl_agent *a)
{
    const int rc = join_result(a);
    if (rc != 0 || !sl_engine_awaits_admission(a->node->engine))
        return rc;
    return a->node->engine->stats.unreachable != 0 ? -EKEYREJECTED : -EINPROGRESS;
}

static const char *describe_join_error(const struct sl_agent *a, int error)
{
    if (error == a->join_error)
        return a->join_errbuf;
    if (error == -EKEYREJECTED)
        return "no member probes this node because it lacks the signature or certificate that "
               "other members have; give it a node key and, if the cluster uses an authority, a "
               "certificate";
    return error == -EINPROGRESS ? "the node is still joining" : "the node has stopped";
}

int sl_agent_wait_joined(struct sl_agent *a, int timeout_ms, char errbuf[SL_ERRBUF_SIZE])
{
    const struct timespec deadline = timeout_to_deadline(timeout_ms);
    if (!is_valid_agent(a))
        return -EBADF;
    SL_NODE_LOCK(a->node);
    while (admission_result(a) == -EINPROGRESS && await_change(a, &deadline))
        continue;
    const int rc = admission_result(a);
    if (rc != 0)
        (void)sl_node_fail_invalid(errbuf, describe_join_error(a, rc));
    return rc;
}

struct sl_node *sl_agent_node(const struct sl_agent *a)
{
    return a != NULL ? a->node : NULL;
}

int sl_agent_fd(const struct sl_agent *a)
{
    return is_valid_agent(a) ? a->event_fd : -EBADF;
}

int sl_agent_next_event(struct sl_agent *a, int timeout_ms, struct sl_node_event *event)
{
    const struct timespec deadline = timeout_to_deadline(timeout_ms);
    eventfd_t unused;
    if (!is_valid_agent(a))
        return -EBADF;
    SL_NODE_LOCK(a->node);
    bool may_wait = timeout_ms != 0;
    int rc;
    while ((rc = sl_node_read_event(a->node, &a->cursor, event)) == -EAGAIN) {
        if (a->is_stopped)
            return -ESHUTDOWN;
        if (!may_wait) {
            a->is_readable = a->is_readable && eventfd_read(a->event_fd, &unused) != 0;
            return -EAGAIN;
        }
        may_wait = await_change(a, &deadline);
    }
    return rc;
}

void sl_agent_stop(struct sl_agent *a, int leave_ms)
{
    const struct timespec deadline = timeout_to_deadline(leave_ms);
    if (!is_valid_agent(a) || !a->has_thread)
        return;
    SL_NODE_LOCK(a->node);
    /*
     * Announce a leave only after joining. Before that, the announcement could apply to another
     * node with the same name.
     */
    if (leave_ms != 0 && join_result(a) == 0)
        (void)sl_node_leave(a->node, 0);
    while (a->node->engine->phase == SL_PHASE_LEAVING && !sl_guard_is_tripped(&a->node->guard) &&
           await_change(a, &deadline))
        continue;
    a->must_stop = true;
    a->node->are_pools_closed = true;
    sl_wake_signal(&a->loop.wake);
    while (!a->is_stopped)
        pthread_cond_wait(&a->changed, &a->mutex);
}

void sl_agent_destroy(struct sl_agent *a)
{
    if (!is_valid_agent(a))
        return;
    sl_agent_stop(a, 0);
    if (a->has_event_thread && pthread_equal(pthread_self(), a->event_thread)) {
        a->is_abandoned = true;
        return;
    }
    if (a->has_event_thread)
        pthread_join(a->event_thread, NULL);
    free_agent(a);
}
