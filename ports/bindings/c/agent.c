/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The agent (lib/starling/agent.h): a node with its own thread for packets and timers. One mutex
 * serializes changes to the node, which API calls make on the application's threads. Reads use RCU
 * instead. Application callbacks always run without the mutex.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "lib/gossip/feed/watch.h"
#include "lib/gossip/node/core.h"
#include "lib/host/certificates.h"
#include "lib/host/managed_pool.h"
#include "lib/host/message.h"
#include "lib/host/ownership.h"
#include "lib/host/tables.h"
#include "lib/libstarling/events.h"
#include "lib/libstarling/subscription.h"
#include "ports/bindings/c/agent_private.h"
#include "ports/os/clocks.h"
#include "ports/os/signal_mask.h"
#include "ports/os/udp_options.h"

/*
 * Maximum sl_pool_refresh_step() calls per refresh of the load-balancing pools, which takes a few
 * milliseconds. With up to a few thousand members, a pool is then up to date before the application
 * reads the event that changed it.
 */
#define POOL_STEPS 512

/* Retired memory first waits for the previous batch's grace period, and then for its own. */
#define GRACE_PERIODS_MAX 2

/* ---- Node callbacks ---- */

static void lock_or_unlock(void *context, bool acquire)
{
    struct sl_agent *agent = context;
    (acquire ? pthread_mutex_lock : pthread_mutex_unlock)(&agent->mutex);
}

static uint64_t read_clock(const struct sl_node *node)
{
    (void)node;
    return sl_loop_now_ns();
}

static uint64_t read_coarse_clock(void)
{
    return sl_time_ns(CLOCK_MONOTONIC_COARSE);
}

static void wake_event_readers(struct sl_agent *agent)
{
    agent->is_readable = agent->is_readable || eventfd_write(agent->event_fd, 1) == 0;
    pthread_cond_broadcast(&agent->changed);
}

/*
 * Queue a log line as an event for the application. Lines logged before the node exists are
 * dropped, because sl_agent_start() returns startup errors itself.
 */
static void add_log_line(void *context, enum sl_log_level level, const char *text)
{
    struct sl_agent *agent = context;
    if (agent->node == NULL)
        return;
    SL_NODE_LOCK(agent->node);
    sl_node_monitor_log(agent->node, level, text);
    wake_event_readers(agent);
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
    wake_event_readers(agent);
}

/*
 * Rebuild the load-balancing pools incrementally, and return true if work remains. Skip this before
 * the join has started, because the pools would contain only this node.
 */
static bool refresh_pools(struct sl_agent *agent)
{
    bool is_busy = agent->node->engine->phase != SL_PHASE_STANDALONE;
    bool awaits_readers = false;
    for (int steps = 0; is_busy && steps < POOL_STEPS;) {
        const int before = steps;
        for (struct sl_pool *pool = agent->node->pools; pool != NULL; pool = sl_pool_next(pool)) {
            const int rc = sl_pool_refresh_step(pool);
            steps += rc == -EINPROGRESS || rc == 1;
            awaits_readers |= rc == -EAGAIN;
        }
        is_busy = steps > before;
    }
    return is_busy || awaits_readers;
}

static int get_join_status(const struct sl_agent *agent)
{
    if (sl_guard_is_tripped(&agent->node->guard))
        return -ENOTRECOVERABLE;
    if (agent->must_stop || agent->node->engine->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    if (agent->node->engine->phase == SL_PHASE_MEMBER)
        return 0;
    return agent->join_error != 0 ? agent->join_error : -EINPROGRESS;
}

/*
 * Populate a new member pool and link it to the node. This is slow in a large cluster, so release
 * the mutex between steps.
 */
static void adopt_pool(void *context, struct sl_pool *pool)
{
    struct sl_agent *agent = context;
    for (int rc = -EINPROGRESS; rc == -EINPROGRESS;) {
        /* SL_NODE_LOCK() accepts NULL, so GCC 14 would warn that get_join_status() does not. */
        SL_ASSERT(agent->node != NULL);
        SL_NODE_LOCK(agent->node);
        rc = get_join_status(agent) == 0 ? sl_pool_refresh_step(pool) : 0;
    }
    SL_NODE_LOCK(agent->node);
    sl_pool_link_to_node(pool);
    if (refresh_pools(agent))
        sl_wake_signal(&agent->loop.wake);
}

/* Wake the subscribers and the threads in sl_agent_sync(), because values may have changed. */
static void wake_readers(struct sl_agent *agent)
{
    sl_subscriptions_wake(agent->node);
    if (agent->sync_waiters > 0)
        pthread_cond_broadcast(&agent->changed);
}

static int try_command(struct sl_agent *agent, const struct sl_command *command,
                       bool *awaits_readers)
{
    struct sl_node *node = agent->node;
    SL_NODE_LOCK(node);
    if (agent->must_stop)
        return -ESHUTDOWN;
    const bool had_tickets = agent->retired != 0;
    const uint64_t deadline_ns = sl_node_deadline(node);
    sl_agent_reclaim(agent);
    const int rc = sl_node_run_inline(node, sl_loop_now_ns(), command->run, command->arguments,
                                      command->bytes);
    *awaits_readers = rc == -EAGAIN && (had_tickets || agent->retired != 0);
    wake_readers(agent);
    if (refresh_pools(agent) || sl_node_deadline(node) < deadline_ns)
        sl_wake_signal(&agent->loop.wake);
    return rc;
}

/* If readers may hold the memory that a command needs, wait for them without the mutex. */
static int run_command(struct sl_node *node, sl_command_run_fn run, const void *arguments,
                       uint32_t bytes)
{
    const struct sl_command command = {.run = run, .arguments = arguments, .bytes = bytes};
    for (int waits = 0;; waits++) {
        bool awaits_readers = false;
        const int rc = try_command(node->options.context, &command, &awaits_readers);
        if (!awaits_readers || waits == GRACE_PERIODS_MAX)
            return rc;
        sl_agent_settle(node);
    }
}

/* ---- Threads ---- */

static int submit_command(void *node, const struct sl_command *command)
{
    return run_command(node, command->run, command->arguments, command->bytes);
}

static void handle_join_request(struct sl_agent *agent)
{
    struct sl_join_request *request = agent->join_request;
    request->result = sl_joiner_update_seeds(&agent->joiner, request->seeds, request->count);
    agent->join_request = NULL;
    pthread_cond_broadcast(&agent->changed);
}

static void poll_node(struct sl_source *source, short ready)
{
    struct sl_agent *agent = source->context;
    SL_NODE_LOCK(agent->node);
    sl_agent_reclaim(agent);
    /* Verify pending signatures before the other work, because verification releases the mutex. */
    sl_node_verify_next(agent->node);
    if (agent->join_request != NULL)
        handle_join_request(agent);
    if ((ready & POLLERR) != 0)
        (void)sl_udp_errors_read(source->fd, &agent->closed_ports, sl_loop_now_ns());
    if (ready != 0)
        sl_agent_udp_receive(agent);
    source->due_ns = sl_node_poll(agent->node, sl_loop_now_ns());
    wake_readers(agent);
    /*
     * If member pool rebuilding is unfinished, resume it in 1 ms, so that other threads can acquire
     * the mutex in between.
     */
    if (refresh_pools(agent))
        source->due_ns = sl_loop_now_ns() + SL_MILLISECOND_NS;
    if (sl_node_has_unverified_input(agent->node))
        source->due_ns = 0;
    agent->is_loop_done = agent->must_stop;
}

static void run_housekeeping(struct sl_source *source, short ready)
{
    struct sl_agent *agent = source->context;
    (void)ready;
    SL_NODE_LOCK(agent->node);
    if (agent->is_loop_done)
        return;
    const uint64_t now_ns = sl_loop_now_ns();
    source->due_ns = now_ns + SL_KEY_FILE_POLL_MS * SL_MILLISECOND_NS;
    (void)sl_node_set_unix_time(agent->node, now_ns, sl_time_ns(CLOCK_REALTIME));
    sl_agent_udp_count_drops(agent);
    if (sl_agent_reselect_address(agent))
        sl_agent_udp_move(agent, agent->address.candidate);
    sl_agent_run_periodic_checks(agent);
}

static void *node_thread_main(void *context)
{
    struct sl_agent *agent = context;
    const struct sl_log_sink sink = {add_log_line, agent};
    sl_log_set_thread_sink(&sink);
    while (!agent->is_loop_done)
        sl_loop_run_once(&agent->loop, -1);
    sl_agent_control_stop(agent->control);

    SL_NODE_LOCK(agent->node);
    sl_reporter_finish(&agent->node->monitor->reporter, sl_loop_now_ns(),
                       sl_time_ns(CLOCK_REALTIME));
    close(agent->socket.fd);
    agent->socket.fd = -1;
    agent->is_stopped = true;
    __atomic_store_n(&agent->node->has_agent_stopped, true, __ATOMIC_RELEASE);
    sl_subscriptions_wake(agent->node);
    wake_event_readers(agent);
    return NULL;
}

static void free_agent(struct sl_agent *agent)
{
    if (agent->has_thread)
        pthread_join(agent->thread, NULL);
    sl_agent_control_destroy(agent->control);
    if (agent->has_disk_thread)
        sl_disk_thread_close(&agent->disk);
    sl_loop_close(&agent->loop);
    while (agent->node != NULL && agent->node->pools != NULL)
        sl_pool_destroy(agent->node->pools);
    if (agent->node != NULL) {
        sl_agent_settle(agent->node);
        agent->node->lock = NULL; /* detach the node from the agent so that it can be destroyed */
    }
    sl_node_destroy(agent->node);
    sl_companion_close(&agent->companion);
    if (agent->socket.fd >= 0)
        close(agent->socket.fd);
    sl_ping_close(&agent->ping);
    if (agent->event_fd >= 0)
        close(agent->event_fd);
    pthread_cond_destroy(&agent->changed);
    pthread_mutex_destroy(&agent->mutex);
    sl_secret_memory_free(&agent->memory);
}

static void *deliver_events(void *context)
{
    struct sl_agent *agent = context;
    struct sl_node_event event = {.size_bytes = sizeof(event)};
    while (!agent->is_abandoned && sl_agent_next_event(agent, -1, &event) == 0)
        agent->event(agent->context, &event);
    if (agent->is_abandoned) {
        pthread_detach(pthread_self());
        free_agent(agent);
    }
    return NULL;
}

/* ---- Startup ---- */

/* Copy the node options, replacing the application's callbacks with the agent's. */
static int copy_node_options(struct sl_agent *agent, const struct sl_agent_options *options,
                             struct sl_node_options *node_options, char *errbuf)
{
    if (sl_node_copy_options(options->node, node_options, errbuf) != 0)
        return -EINVAL;
    if ((options->key_file != NULL) + (node_options->keys != NULL) + options->is_insecure != 1)
        return sl_node_fail_einval(errbuf,
                                   "set exactly one of: a key file (create it with `starling "
                                   "keygen FILE`), keys, or insecure mode");
    if (node_options->v4.port != 0 || node_options->v6.port != 0 || node_options->second.port != 0)
        return sl_node_fail_einval(
            errbuf, "an agent can listen on only one address; set the address with options.listen");
    agent->event = node_options->event;
    agent->context = node_options->context;
    node_options->is_insecure = options->is_insecure;
    node_options->context = agent;
    node_options->send = sl_agent_udp_send;
    node_options->event = handle_node_event;
    node_options->failed = log_node_failure;
    node_options->random = NULL;
    node_options->alloc_frame = NULL;
    node_options->free_frame = node_options->release = NULL;
    node_options->retire = sl_agent_retire;
    node_options->allocate = NULL;
    node_options->send_ecmp = NULL;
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

static int publish_tags(struct sl_agent *agent, const struct sl_tags_change *tags, char *errbuf)
{
    const int rc = run_command(agent->node, sl_tags_reconfigure, tags, sizeof(*tags));
    if (rc == -ENOTSUP || rc == -EDQUOT || rc == -ENOSPC)
        return sl_node_fail_einval(errbuf,
                                   "the tags exceed the key-value quota; raise max_kv_keys, "
                                   "max_kv_member_keys, max_kv_bytes, or max_kv_member_bytes");
    return rc;
}

static int create_node(struct sl_agent *agent, const struct sl_agent_options *options, char *errbuf)
{
    char keys[SL_KEY_FILE_BYTES];
    struct sl_node_options node;
    struct sl_tags_change tags = {"", ""};
    int rc = copy_node_options(agent, options, &node, errbuf);
    if (rc == 0 && options->tags != NULL)
        rc = parse_tags(tags.after, options->tags, errbuf);
    if (rc == 0)
        rc = sl_agent_udp_open(agent, options, &node, errbuf);
    if (rc == 0 && options->key_file != NULL) {
        node.keys = keys;
        rc = sl_agent_watch_keys(agent, options->key_file, keys, errbuf);
    }
    if (rc == 0)
        rc = sl_node_create_for_host(&node, true, sl_loop_now_ns(), &agent->node, errbuf);
    explicit_bzero(keys, sizeof(keys));
    if (rc == 0)
        rc = sl_udp_set_ip_options(agent->socket.fd, !sl_endpoint_is_v4(&node.bound),
                                   agent->node->engine->config.dscp);
    if (rc == 0)
        rc = sl_node_monitor_create(agent->node, &agent->joiner);
    if (rc == 0)
        rc = sl_companion_open(&agent->companion, agent->node, &agent->node->own->lane, errbuf);
    if (rc != 0)
        return rc;
    agent->node->lock = lock_or_unlock;
    agent->node->run = run_command;
    agent->node->adopt_pool = adopt_pool;
    agent->node->read_clock = read_clock;
    agent->node->read_coarse_clock = read_coarse_clock;
    agent->node->readers = sl_agent_readers();
    agent->node->settle = sl_agent_settle;
    if (sl_node_defer_verification(agent->node) != 0)
        return sl_node_fail_nomem(errbuf);
    SL_LOG(SL_LOG_NOTICE, "'%s' is listening on %s", node.name, sl_endpoint_text(&node.bound).text);
    sl_agent_icmp_open(agent);
    return tags.after[0] != '\0' ? publish_tags(agent, &tags, errbuf) : 0;
}

/* The new threads block on the mutex until this function has finished initializing. */
static int start_threads(struct sl_agent *agent, const struct sl_agent_options *options,
                         char *errbuf)
{
    const struct sl_joiner_options seeds = {&agent->node->engine->config, agent->seeds,
                                            &agent->seed_count, agent->seed_port};
    SL_NODE_LOCK(agent->node);
    agent->access = (struct sl_node_access){.context = agent->node, .submit = submit_command};
    (void)sl_loop_add(&agent->loop, &agent->socket); /* cannot fail: the loop is still empty */
    (void)sl_loop_add(&agent->loop, &agent->tick);
    int rc = sl_joiner_open(&agent->joiner, &agent->loop, &agent->access, seeds);
    if (rc == 0)
        rc = sl_joiner_update_seeds(&agent->joiner, NULL, 0);
    if (rc == 0 && options->control_socket != NULL)
        rc = sl_agent_control_start(agent, options->control_socket, agent->node->options.profile,
                                    (struct sl_log_sink){add_log_line, agent}, errbuf);
    if (rc == 0)
        rc = -pthread_create(&agent->thread, NULL, node_thread_main, agent);
    agent->has_thread = rc == 0;
    if (rc == 0 && agent->event != NULL) {
        rc = -pthread_create(&agent->event_thread, NULL, deliver_events, agent);
        agent->has_event_thread = rc == 0;
    }
    return rc;
}

static int init_agent(struct sl_agent *agent, const struct sl_agent_options *options, char *errbuf)
{
    *agent = (struct sl_agent){
        .memory = {agent, sizeof(*agent)},
        .event_fd = -1,
        .ping = {.v4_fd = -1, .v6_fd = -1},
        .socket =
            {.fd = -1, .events = POLLIN, .run_on_wakeup = true, .run = poll_node, .context = agent},
        .tick = {.fd = -1, .run = run_housekeeping, .context = agent},
        .mutex = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP,
        .changed = PTHREAD_COND_INITIALIZER,
    };
    int rc = sl_loop_open(&agent->loop);
    if (rc == 0 && (agent->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) < 0)
        rc = -errno;
    if (rc == 0)
        rc = create_node(agent, options, errbuf);
    return rc != 0 ? rc : start_threads(agent, options, errbuf);
}

int sl_agent_start(const struct sl_agent_options *options, struct sl_agent **out,
                   char errbuf[SL_ERRBUF_SIZE])
{
    char message[SL_ERRBUF_SIZE] = "";
    if (out == NULL)
        return sl_node_fail_einval(errbuf, "argument 'agent' must not be NULL");
    struct sl_secret_memory memory;
    struct sl_agent_options copy;
    *out = NULL;
    if (!SL_SIZED_LOAD_PADDED(&copy, options, 0, is_insecure))
        return sl_node_fail_einval(errbuf, SL_PADDED_ERROR("options.", "sl_agent_options"));
    if (sl_agent_readers() == NULL || sl_secret_memory_alloc(&memory, sizeof(**out)) != 0)
        return sl_node_fail_nomem(errbuf);
    struct sl_agent *agent = *out = memory.addr;
    const struct sl_log_sink sink = {add_log_line, agent},
                             *sink_before = sl_log_set_thread_sink(&sink);
    const sigset_t mask_before = sl_block_signals();
    const int rc = init_agent(agent, &copy, message);
    pthread_sigmask(SIG_SETMASK, &mask_before, NULL);
    sl_log_set_thread_sink(sink_before);
    if (rc == 0)
        return 0;
    sl_agent_destroy(agent);
    *out = NULL;
    (void)sl_node_fail_einval(errbuf, message[0] != '\0' ? message : strerror(-rc));
    return rc;
}

/* ---- API ---- */

/* Return false if the agent is NULL, or in a forked child, where the agent's memory is zeroed. */
static bool is_valid_agent(const struct sl_agent *agent)
{
    return agent != NULL && agent->memory.addr != NULL;
}

static struct timespec timeout_to_deadline(int timeout_ms)
{
    const uint64_t ns = timeout_ms < 0
                            ? UINT64_MAX / 2
                            : sl_loop_now_ns() + (uint64_t)timeout_ms * SL_MILLISECOND_NS;
    return (struct timespec){(time_t)(ns / SL_SECOND_NS), (long)(ns % SL_SECOND_NS)};
}

/* Wait for a state change. Returns false on timeout or if the agent has stopped. */
static bool await_state_change(struct sl_agent *agent, const struct timespec *deadline)
{
    return !agent->is_stopped &&
           pthread_cond_clockwait(&agent->changed, &agent->mutex, CLOCK_MONOTONIC, deadline) == 0;
}

/* Validate the seeds passed to sl_agent_join(). Return their number, or -EINVAL. */
static int check_added_seeds(const struct sl_agent *agent, const char *const *seeds, char *errbuf)
{
    char all[SL_SEEDS_MAX][SL_SEED_BYTES_MAX + 1], message[SL_ERRBUF_SIZE];
    uint32_t total = agent->seed_count;
    if (seeds == NULL || *seeds == NULL)
        return sl_node_fail_einval(errbuf, "at least one seed is required");
    for (; *seeds != NULL; seeds++) {
        if (sl_seed_append(all, &total, *seeds, agent->seed_port, message, sizeof(message)) != 0)
            return sl_node_fail_einval(errbuf, message);
    }
    return (int)(total - agent->seed_count);
}

int sl_agent_join(struct sl_agent *agent, const char *const *seeds, char errbuf[SL_ERRBUF_SIZE])
{
    const int count = is_valid_agent(agent) ? check_added_seeds(agent, seeds, errbuf) : -EBADF;
    if (count < 0)
        return count;
    struct sl_join_request request = {seeds, (uint32_t)count, 0};
    SL_NODE_LOCK(agent->node);
    while (agent->join_request != NULL)
        pthread_cond_wait(&agent->changed, &agent->mutex);
    const int state = get_join_status(agent);
    if (state == -ESHUTDOWN || state == -ENOTRECOVERABLE)
        return state;
    /*
     * Pass the seeds to the node's thread, which owns the joiner, and wait for the result. The wait
     * always ends, because that thread handles a pending request before it stops.
     */
    agent->join_request = &request;
    sl_wake_signal(&agent->loop.wake);
    do {
        pthread_cond_wait(&agent->changed, &agent->mutex);
    } while (agent->join_request == &request);
    return request.result;
}

/*
 * Like get_join_status(), but also check that the cluster has admitted this node. Members send
 * their member list even to a node that they reject, so only an incoming probe proves admission.
 */
static int get_admission_status(const struct sl_agent *agent)
{
    const int rc = get_join_status(agent);
    if (rc != 0 || !sl_engine_awaits_admission(agent->node->engine))
        return rc;
    return agent->node->engine->stats.unreachable != 0 ? -EKEYREJECTED : -EINPROGRESS;
}

static const char *describe_join_error(const struct sl_agent *agent, int error)
{
    if (error == agent->join_error)
        return agent->join_errbuf;
    if (error == -EKEYREJECTED)
        return "no member probes this node because it lacks the signature or certificate that "
               "other members have; give it a node key and, if the cluster uses an authority, a "
               "certificate";
    return error == -EINPROGRESS ? "the node is still joining" : "the node has stopped";
}

int sl_agent_wait_joined(struct sl_agent *agent, int timeout_ms, char errbuf[SL_ERRBUF_SIZE])
{
    const struct timespec deadline = timeout_to_deadline(timeout_ms);
    if (!is_valid_agent(agent))
        return -EBADF;
    SL_NODE_LOCK(agent->node);
    while (get_admission_status(agent) == -EINPROGRESS && await_state_change(agent, &deadline))
        continue;
    const int rc = get_admission_status(agent);
    if (rc != 0)
        (void)sl_node_fail_einval(errbuf, describe_join_error(agent, rc));
    return rc == -EINPROGRESS ? -ETIMEDOUT : rc;
}

struct sl_node *sl_agent_node(const struct sl_agent *agent)
{
    return agent != NULL ? agent->node : NULL;
}

int sl_agent_fd(const struct sl_agent *agent)
{
    return is_valid_agent(agent) ? agent->event_fd : -EBADF;
}

int sl_agent_next_event(struct sl_agent *agent, int timeout_ms, struct sl_node_event *event)
{
    const struct timespec deadline = timeout_to_deadline(timeout_ms);
    eventfd_t unused;
    if (!is_valid_agent(agent))
        return -EBADF;
    SL_NODE_LOCK(agent->node);
    bool may_wait = timeout_ms != 0;
    int rc;
    while ((rc = sl_node_read_event(agent->node, &agent->cursor, event)) == -EAGAIN) {
        if (agent->is_stopped)
            return -ESHUTDOWN;
        if (!may_wait) {
            agent->is_readable = agent->is_readable && eventfd_read(agent->event_fd, &unused) != 0;
            return -ETIMEDOUT;
        }
        may_wait = await_state_change(agent, &deadline);
    }
    return rc;
}

/* Lower *version to the current one. The caller must hold the mutex. */
static int check_sync(struct sl_agent *agent, uint32_t group, uint64_t term, uint64_t *version)
{
    struct sl_table_status status = {.size_bytes = sizeof(status)};
    if (sl_guard_is_tripped(&agent->node->guard))
        return -ENOTRECOVERABLE;
    const int error = sl_table_get_status(agent->node, group, &status);
    if (error != 0)
        return error;
    *version = SL_MIN(*version, status.version);
    const struct sl_table *table = sl_ownership_table(agent->node->engine, group);
    return sl_table_check_sync(&status, sl_table_can_acknowledge(table), term, *version);
}

int sl_agent_sync(struct sl_agent *agent, uint32_t group, uint64_t term, uint64_t version,
                  int timeout_ms)
{
    const struct timespec deadline = timeout_to_deadline(timeout_ms);
    if (!is_valid_agent(agent))
        return -EBADF;
    SL_NODE_LOCK(agent->node);
    int rc;
    agent->sync_waiters++;
    while ((rc = check_sync(agent, group, term, &version)) == -EINPROGRESS &&
           await_state_change(agent, &deadline))
        continue;
    agent->sync_waiters--;
    if (rc != -EINPROGRESS)
        return rc;
    return agent->is_stopped ? -ESHUTDOWN : -ETIMEDOUT;
}

void sl_agent_stop(struct sl_agent *agent, int leave_ms)
{
    const struct timespec deadline = timeout_to_deadline(leave_ms);
    if (!is_valid_agent(agent) || !agent->has_thread)
        return;
    SL_NODE_LOCK(agent->node);
    struct sl_engine *engine = agent->node->engine;
    const uint64_t timeout_ns = (uint64_t)leave_ms * SL_MILLISECOND_NS;
    sl_watches_excuse_thread(&engine->watches);
    /*
     * Announce a leave only if this node has joined. Before the join, the announcement could apply
     * to another node with the same name.
     */
    if (leave_ms != 0 && get_join_status(agent) == 0)
        (void)sl_node_leave(agent->node, 0);
    if (leave_ms > 0)
        (void)sl_node_run_command(agent->node, 0, sl_engine_limit_leave, &timeout_ns,
                                  sizeof(timeout_ns));
    while (sl_engine_is_leaving(engine) && engine->phase != SL_PHASE_LEFT &&
           !sl_guard_is_tripped(&agent->node->guard) && await_state_change(agent, &deadline))
        continue;
    (void)run_command(agent->node, sl_message_flush, NULL, 0);
    agent->must_stop = true;
    __atomic_store_n(&agent->node->are_pools_closed, true, __ATOMIC_RELAXED);
    sl_wake_signal(&agent->loop.wake);
    while (!agent->is_stopped)
        pthread_cond_wait(&agent->changed, &agent->mutex);
}

void sl_agent_destroy(struct sl_agent *agent)
{
    if (!is_valid_agent(agent))
        return;
    sl_agent_stop(agent, 0);
    if (agent->has_event_thread && pthread_equal(pthread_self(), agent->event_thread)) {
        agent->is_abandoned = true;
        return;
    }
    if (agent->has_event_thread)
        pthread_join(agent->event_thread, NULL);
    free_agent(agent);
}
