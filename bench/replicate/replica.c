/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/replicate/replica.h"

#include <err.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "lib/base/mix.h"
#include "lib/starling/members.h"
#include "lib/starling/state.h"

/* Capacities of a node with a table, whose memory is measured. Members have only control keys. */
#define PAIR_MEMBERS_SETTING "max_members=256"
#define PAIR_KEYS            1024

static volatile sig_atomic_t caught_signal;

static void record_signal(int number)
{
    caught_signal = number;
}

/* Exit from the polling loop instead of the handler, because the port must be closed. */
static void defer_signals(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGCHLD};
    const struct sigaction action = {.sa_handler = record_signal,
                                     .sa_flags = SA_NOCLDSTOP | SA_RESTART};
    for (size_t i = 0; i < SL_COUNT_OF(numbers); i++) {
        if (numbers[i] != SIGHUP || signal(SIGHUP, SIG_IGN) != SIG_IGN) /* respect nohup */
            sigaction(numbers[i], &action, NULL);
    }
}

void bench_replica_pin(const struct bench_replica *replica, enum bench_thread thread)
{
    if (replica->nodes > 2)
        return;
    int skip = (int)thread % CPU_COUNT(&replica->cpus);
    size_t cpu = CPU_SETSIZE - 1;
    while (!CPU_ISSET(cpu, &replica->cpus) || skip-- > 0)
        cpu--;
    cpu_set_t only;
    CPU_ZERO(&only);
    CPU_SET(cpu, &only);
    if (sched_setaffinity(0, sizeof(only), &only) != 0)
        err(1, "cannot run on CPU %zu", cpu);
}

bool bench_replica_shares_cpu(const struct bench_replica *replica, enum bench_thread thread,
                              bool uses_queue)
{
    const int cpus = CPU_COUNT(&replica->cpus);
    if (replica->nodes > 2)
        return (int)replica->nodes > cpus;
    return (int)thread % cpus + cpus <= (uses_queue ? BENCH_THREAD_PRODUCER : BENCH_THREAD_WRITER);
}

static void generate_node_key(char text[SL_CREDENTIAL_BYTES])
{
    struct sl_credential credential = {.kind = SL_CREDENTIAL_NODE_KEY};
    if (getentropy(credential.seed, sizeof(credential.seed)) != 0 ||
        sl_credential_print(&credential, text, SL_CREDENTIAL_BYTES) == 0)
        errx(1, "cannot generate a signing key");
}

static uint64_t read_clock(void *context)
{
    (void)context;
    return bench_now_ns();
}

/* The writer takes the group from a reader that has started first. */
static const struct sl_failover_config *configure_group(uint32_t max_keys)
{
    static struct sl_group_config group = {
        .size_bytes = sizeof(group),
        .name = "bench",
        .quorum = SL_QUORUM_OPTIONAL,
        .preempt_delay_ns = SL_MILLISECOND_NS,
        .candidate_count = 2,
        .candidates = {{"peer0", 2}, [BENCH_READER_CANDIDATE] = {"reader", 1}},
        .table = "bench"};
    static const struct sl_failover_config failover = {
        .size_bytes = sizeof(failover),
        .lease_duration_ns = SL_FAILOVER_LEASE_NS_MAX,
        .voters = {.version = 1, .count = 2, .names = {"peer0", "reader"}},
        .groups = &group,
        .group_count = 1,
        .read_clock = read_clock};
    group.table_max_keys = max_keys;
    group.table_max_bytes =
        max_keys * (sizeof(struct bench_update_key) + sizeof(struct bench_update));
    return &failover;
}

static void create_node(struct bench_replica *replica)
{
    char max_keys[48], max_member_keys[48], name[16] = "reader";
    const uint32_t capacity =
        replica->has_table ? PAIR_KEYS : replica->keys * 100 / BENCH_STORE_PERCENT;
    snprintf(max_keys, sizeof(max_keys), "max_kv_keys=%u", capacity);
    snprintf(max_member_keys, sizeof(max_member_keys), "max_kv_member_keys=%u", capacity);
    const char *const settings[] = {"bandwidth_limit=none",
                                    "state_bandwidth_limit=none",
                                    max_keys,
                                    max_member_keys,
                                    replica->has_table ? PAIR_MEMBERS_SETTING : NULL,
                                    NULL};
    if (replica->role != BENCH_THREAD_READER)
        snprintf(name, sizeof(name), "peer%u", replica->peer);
    struct sl_node_options options = {
        .size_bytes = sizeof(options),
        .cluster = "starling-bench",
        .name = name,
        .node_key = replica->signs ? replica->node_key : NULL,
        .keys = replica->cluster_keys,
        .settings = replica->has_default_limits ? &settings[2] : settings,
        .failover = replica->has_table ? configure_group(replica->keys) : NULL,
    };
    *(sl_endpoint_is_v4(&replica->address) ? &options.v4 : &options.v6) = replica->address;
    if (replica->spec.kind == SL_PORT_UDP)
        bench_replica_udp_create_node(replica, &options);
    else
        bench_replica_dpdk_create_node(replica, &options);
}

/* Return 0, which selects the members' keys, if there is no table. */
static uint64_t read_table_id(const struct bench_replica *replica)
{
    struct sl_table_status status = {.size_bytes = sizeof(status)};
    (void)sl_table_get_status(replica->node, 0, &status);
    return status.id;
}

static int subscribe(struct bench_replica *replica, uint64_t table_id, const char *prefix,
                     struct sl_subscription **out)
{
    const struct sl_subscription_options options = {.size_bytes = sizeof(options),
                                                    .table_id = table_id,
                                                    .prefix = prefix,
                                                    .prefix_bytes = strlen(prefix)};
    return sl_subscription_create(replica->node, &options, out);
}

static void start_node(struct bench_replica *replica, unsigned seed_count)
{
    const char *prefix = replica->role == BENCH_THREAD_READER ? BENCH_PREFIX : BENCH_CONTROL_PREFIX;
    create_node(replica);
    int rc = subscribe(replica, 0, prefix, &replica->subscription);
    if (rc == 0 && replica->has_table && replica->role == BENCH_THREAD_READER)
        rc = subscribe(replica, read_table_id(replica), prefix, &replica->table_subscription);
    if (rc == 0)
        rc = sl_node_join(replica->node, bench_now_ns(), &replica->seed, seed_count);
    if (rc != 0)
        errx(1, "cannot start the node: %s", strerror(-rc));
}

/*
 * EAL maps its memory in advance. Hugepages are always resident, but the kernel's RSS omits them.
 */
static struct bench_memory read_memory(const struct bench_replica *replica)
{
    uint64_t mapped_pages, resident_pages;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file == NULL || fscanf(file, "%" SCNu64 " %" SCNu64, &mapped_pages, &resident_pages) != 2)
        err(1, "cannot read /proc/self/statm");
    fclose(file);
    const uint64_t page_bytes = (uint64_t)getpagesize();
    const uint64_t reserved_bytes = replica->spec.kind == SL_PORT_UDP
                                        ? mapped_pages * page_bytes
                                        : bench_replica_dpdk_heap_bytes();
    return (struct bench_memory){reserved_bytes,
                                 replica->hugepages ? reserved_bytes : resident_pages * page_bytes};
}

struct bench_memory bench_replica_memory(const struct bench_replica *replica)
{
    const struct bench_memory now = read_memory(replica), base = replica->base_memory;
    return (struct bench_memory){now.reserved_bytes - base.reserved_bytes,
                                 now.resident_bytes - base.resident_bytes};
}

void bench_replica_open(struct bench_replica *replica)
{
    if (sched_getaffinity(0, sizeof(replica->cpus), &replica->cpus) != 0)
        err(1, "cannot read the CPU affinity");
    defer_signals();
    if (replica->signs)
        generate_node_key(replica->node_key);
    if (replica->spec.kind == SL_PORT_UDP)
        bench_replica_udp_open(replica);
    else
        bench_replica_dpdk_open(replica);
    replica->base_memory = read_memory(replica);
    start_node(replica, replica->role == BENCH_THREAD_READER ? 0 : 1);
    bench_replica_pin(replica, replica->role);
    bench_replica_usage_start(replica, false);
}

void bench_replica_restart(struct bench_replica *replica)
{
    struct sl_member peer = {.size_bytes = sizeof(peer)};
    if (!sl_node_member(replica->node, sl_node_member_id(replica->node, "peer0"), &peer))
        errx(1, "the writer is no longer a member; check the link");
    int rc = sl_subscription_destroy(replica->subscription);
    if (rc == 0)
        rc = sl_subscription_destroy(replica->table_subscription);
    if (rc == 0)
        rc = replica->dpdk != NULL ? sl_dpdk_detach(replica->dpdk) : sl_node_destroy(replica->node);
    if (rc != 0)
        errx(1, "cannot stop the node: %s", strerror(-rc));
    replica->seed = sl_endpoint_is_v4(&replica->address) ? peer.v4 : peer.v6;
    start_node(replica, 1);
}

/* Return true if there were any changes. */
static bool read_changes(struct sl_subscription *subscription, bench_changes_fn handle,
                         void *context)
{
    struct sl_change changes[BENCH_REPLICA_BURST];
    bool had_changes = false;
    int count;
    while ((count = sl_subscription_read_burst(subscription, changes, BENCH_REPLICA_BURST)) > 0) {
        handle(context, changes, (unsigned)count);
        had_changes = true;
    }
    if (count < 0)
        errx(1, "cannot read changes: %s", strerror(-count));
    return had_changes;
}

void bench_replica_poll(struct bench_replica *replica, uint64_t wake_ns, bench_changes_fn handle,
                        void *context)
{
    bool had_work = wake_ns == 0;
    if (caught_signal != 0)
        errx(1, caught_signal == SIGCHLD ? "another node has exited" : "interrupted");
    if (replica->dpdk != NULL)
        had_work |= bench_replica_dpdk_poll(replica);
    else
        bench_replica_udp_poll(replica, wake_ns);
    if (replica->table_subscription != NULL)
        had_work |= read_changes(replica->table_subscription, handle, context);
    had_work |= read_changes(replica->subscription, handle, context);
    if (replica->dpdk != NULL)
        bench_busy_meter_record(&replica->meter, had_work);
}

bool bench_replica_publish(struct bench_replica *replica, const char *name, const void *value,
                           size_t bytes)
{
    return sl_node_set(replica->node, bench_now_ns(), name, strlen(name), value, bytes, 0) == 0;
}

bool bench_change_read(const struct sl_change *change, const char *name, void *value, size_t bytes)
{
    if (change->value_bytes != bytes || change->key_bytes != strlen(name) ||
        memcmp(change->key, name, change->key_bytes) != 0)
        return false;
    memcpy(value, change->value, bytes);
    return true;
}

void bench_replica_read_reply(struct bench_replica *replica, const struct sl_change *change)
{
    struct bench_reply reply;
    if (bench_change_read(change, BENCH_REPLY_KEY, &reply, sizeof(reply)) &&
        reply.peer < BENCH_PEERS_MAX)
        replica->replies[reply.peer] = reply;
}

bool bench_replica_has_replies(const struct bench_replica *replica, uint32_t peers, uint32_t number)
{
    for (uint32_t peer = 0; peer < peers; peer++) {
        if (replica->replies[peer].number < number)
            return false;
    }
    return true;
}

static uint64_t hash_bytes(uint64_t hash, const uint8_t *bytes, size_t count)
{
    for (size_t i = 0; i < count; i++)
        hash = sl_hash_mix(hash, bytes[i]);
    return hash;
}

struct bench_digest bench_replica_digest(struct bench_replica *replica, bench_changes_fn handle,
                                         void *context)
{
    struct bench_digest digest = {0};
    struct sl_subscription *snapshot;
    struct sl_change change = {0};
    int rc = subscribe(replica, read_table_id(replica), BENCH_UPDATE_PREFIX, &snapshot);
    while (rc >= 0 && change.type != SL_CHANGE_SNAPSHOT_END &&
           change.type != SL_CHANGE_TERM_BEGIN) {
        rc = sl_subscription_read_burst(snapshot, &change, 1);
        if (rc == 1 && change.type == SL_CHANGE_SET) {
            const uint64_t name_hash = hash_bytes(change.member_id, change.key, change.key_bytes);
            digest.hash += hash_bytes(name_hash, change.value, change.value_bytes);
            digest.keys++;
        }
        if (rc == 0 || digest.keys % BENCH_REPLICA_BURST == 0)
            bench_replica_poll(replica, 0, handle, context);
    }
    if (rc < 0)
        errx(1, "cannot read the local copy: %s", strerror(-rc));
    sl_subscription_destroy(snapshot);
    return digest;
}

struct bench_usage bench_replica_usage_start(struct bench_replica *replica, bool uses_queue)
{
    const struct bench_usage start = {sl_time_ns(CLOCK_PROCESS_CPUTIME_ID), replica->sent_bytes};
    replica->meter =
        bench_busy_meter_start(bench_replica_shares_cpu(replica, replica->role, uses_queue));
    return start;
}

struct bench_usage bench_replica_usage_since(const struct bench_replica *replica,
                                             struct bench_usage start)
{
    const uint64_t idle_ns = replica->dpdk != NULL ? bench_busy_meter_idle_ns(&replica->meter) : 0;
    return (struct bench_usage){sl_time_ns(CLOCK_PROCESS_CPUTIME_ID) - start.cpu_ns - idle_ns,
                                replica->sent_bytes - start.sent_bytes};
}
