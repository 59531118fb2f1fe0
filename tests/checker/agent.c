/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checker's member: an application that embeds an agent. It answers each command on standard
 * input with one line, and leaves the cluster at the end of the input. Its options are environment
 * variables, and its arguments are settings. All times are seconds of CLOCK_MONOTONIC.
 */
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <starling/agent.h>
#include <starling/table.h>

#define BURST            32
#define MEMBERS_MAX      8
#define KEYS_MAX         32768
#define QUEUE_BYTES      65536 /* small, so that a stalled consumer overflows it */
#define LEAVE_TIMEOUT_MS 5000
#define DELAYED_MAX      256
#define DELAYED_PERCENT  25
#define TICK_US          20000
/* Half of the time for which a new owner waits for a silent candidate. */
#define STALL_S          0.125

static struct sl_agent *agent;
static struct sl_node *node;
static FILE *history;
/* The main thread writes these, and the others read them. */
static _Atomic double consumer_stall_end, delay_end;

static uint64_t read_clock(void *context)
{
    (void)context;
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
}

static double now(void)
{
    return (double)read_clock(NULL) / 1e9;
}

/* ---- Delayed packets ---- */

/* The sender fills a packet while `due` is 0, and the ticking thread sends it and resets `due`. */
static struct delayed_packet {
    _Atomic double due;
    int fd;
    size_t bytes;
    socklen_t to_bytes;
    struct sockaddr_storage to;
    char data[1500];
} delayed[DELAYED_MAX];

/* Replaces the C library's function, because not every kernel has netem. */
ssize_t sendto(int fd, const void *data, size_t bytes, int flags, __CONST_SOCKADDR_ARG to,
               socklen_t to_bytes)
{
    struct delayed_packet *packet = &delayed[random() % DELAYED_MAX];
    if (now() > delay_end || random() % 100 >= DELAYED_PERCENT || packet->due != 0 ||
        bytes > sizeof(packet->data))
        return syscall(SYS_sendto, fd, data, bytes, flags, to.__sockaddr__, to_bytes);
    packet->fd = fd;
    packet->bytes = bytes;
    packet->to_bytes = to_bytes;
    memcpy(packet->data, data, bytes);
    memcpy(&packet->to, to.__sockaddr__, to_bytes);
    packet->due = now() + 2.0 / (1 << random() % 9);
    return (ssize_t)bytes;
}

static void send_due_packets(double time)
{
    for (struct delayed_packet *packet = delayed; packet < delayed + DELAYED_MAX; packet++) {
        if (packet->due == 0 || packet->due > time)
            continue;
        syscall(SYS_sendto, packet->fd, packet->data, packet->bytes, 0, &packet->to,
                packet->to_bytes);
        packet->due = 0;
    }
}

/* ---- The history ---- */

/* The call takes the agent's lock, so a stall of the protocol's thread delays this one too. */
static void *tick(void *unused)
{
    for (double previous = now();; usleep(TICK_US)) {
        if (sl_agent_wait_joined(agent, 0, NULL) == -ENOTRECOVERABLE)
            errx(1, "the node was disabled by an internal error");
        const double time = now();
        if (time - previous > STALL_S)
            fprintf(history, "%f stall - - %f\n", time, previous);
        previous = time;
        send_due_packets(time);
    }
    return unused;
}

static void record_deadline(void *context, uint32_t group, uint64_t until_ns)
{
    (void)context;
    fprintf(history, "%f lease - %u %f\n", now(), group, (double)until_ns / 1e9);
}

/* Follow the members' keys, or the table. A marker has the table's ID, or 0, as its writer. */
static void *consume(void *table_id)
{
    static const char *const kinds[] = {"set",  "delete", "drop",   "begin",     "end",
                                        "term", "ended",  "ending", "checkpoint"};
    const uint64_t id = *(const uint64_t *)table_id;
    const struct sl_subscription_options options = {.size_bytes = sizeof(options),
                                                    .table_id = id,
                                                    .queue_bytes = QUEUE_BYTES,
                                                    .flags = id != 0 ? SL_SUBSCRIBE_HANDOVERS : 0};
    struct sl_subscription *subscription;
    struct sl_change changes[BURST];
    const int rc = sl_subscription_create(node, &options, &subscription);
    struct pollfd ready = {sl_subscription_fd(subscription), POLLIN, 0};
    if (rc != 0 || ready.fd < 0)
        errx(1, "cannot subscribe");
    for (int count = 0; count >= 0; (void)poll(&ready, 1, -1)) {
        while (now() < consumer_stall_end)
            usleep(TICK_US);
        count = sl_subscription_read_burst(subscription, changes, BURST);
        for (int i = 0; i < count; i++) {
            const struct sl_change *change = &changes[i];
            fprintf(history, "%f %s %" PRIu64 " %.*s %.*s\n", now(), kinds[change->type],
                    change->key_bytes != 0 ? change->member_id : id, (int)change->key_bytes,
                    (const char *)change->key, (int)change->value_bytes,
                    (const char *)change->value);
        }
    }
    return NULL;
}

static void log_event(void *context, const struct sl_node_event *event)
{
    (void)context;
    fprintf(stderr, "%f %s %s %s\n", now(), sl_event_name(event->type), event->name,
            (const char *)event->payload);
}

/* ---- Commands ---- */

static char *next_word(void)
{
    return strtok(NULL, " \n");
}

static uint64_t next_number(void)
{
    return strtoull(next_word(), NULL, 10);
}

/* write TERM [KEY VALUE TTL_MS]...: the value "-" deletes. Prints the errno of each write. */
static void run_write(void)
{
    static struct sl_write writes[KEYS_MAX];
    const uint64_t term = next_number();
    struct sl_table_status table = {.size_bytes = sizeof(table)};
    (void)sl_table_get_status(node, 0, &table);
    unsigned count = 0;
    for (const char *name; count < KEYS_MAX && (name = next_word()) != NULL; count++) {
        const char *value = next_word();
        writes[count] = (struct sl_write){.type = *value == '-' ? SL_WRITE_DELETE : SL_WRITE_SET,
                                          .term = term,
                                          .table_id = term != 0 ? table.id : 0,
                                          .key = name,
                                          .key_bytes = (uint32_t)strlen(name),
                                          .value = value,
                                          .value_bytes = (uint32_t)strlen(value),
                                          .ttl_ns = next_number() * 1000000};
    }
    for (unsigned done = 0; done < count;) {
        const int result = sl_node_write_burst(node, 0, writes + done, count - done);
        for (int i = 0; i < (result < 0 ? 1 : result); i++, done++)
            printf("%d ", result < 0 ? -result : 0);
    }
}

/* dump ID: prints the keys of a member or table. */
static void run_dump(void)
{
    static struct sl_key names[KEYS_MAX];
    const uint64_t id = next_number();
    names[0].size_bytes = sizeof(*names);
    const int count = sl_node_list_keys(node, id, 0, names, KEYS_MAX);
    for (int i = 0; i < count; i++) {
        char value[SL_VALUE_BYTES_MAX];
        const int bytes =
            sl_node_get(node, id, names[i].bytes, names[i].length_bytes, value, sizeof(value));
        if (bytes >= 0)
            printf("%s=%.*s ", names[i].bytes, bytes, value);
    }
}

/* The fields of the table are 0 unless this node is a candidate. */
static void run_status(void)
{
    struct sl_table_status table = {.size_bytes = sizeof(table)};
    (void)sl_table_get_status(node, 0, &table);
    printf("%" PRIu64 " %d %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64,
           sl_node_member_id(node, getenv("NAME")), sl_node_is_synchronized(node), table.id,
           table.term, table.version, table.acknowledged, table.dropped_keys);
    for (unsigned i = 0; i < SL_GROUP_CANDIDATES_MAX; i++)
        printf(" %" PRIu64, table.copies[i].acknowledged);
}

static void run_command(const char *name)
{
    if (strcmp(name, "write") == 0)
        run_write();
    else if (strcmp(name, "dump") == 0)
        run_dump();
    else if (strcmp(name, "status") == 0)
        run_status();
    else if (strcmp(name, "move") == 0)
        printf("%d", sl_group_move(node, 0, 0, next_word()));
    else if (strcmp(name, "stall-consumer") == 0)
        consumer_stall_end = now() + atof(next_word());
    else if (strcmp(name, "delay-packets") == 0)
        delay_end = now() + atof(next_word());
    else
        errx(1, "unknown command '%s'", name);
}

/* ---- Setup ---- */

/* Each letter of CANDIDATES and VOTERS is a member's name. */
static void start_agent(const char *const *settings)
{
    struct sl_group_config group = {
        .size_bytes = sizeof(group),
        .name = "group",
        .quorum = atoi(getenv("QUORUM")) ? SL_QUORUM_REQUIRED : SL_QUORUM_OPTIONAL,
        .table = "table",
        .table_max_keys = (uint32_t)atoi(getenv("TABLE_KEYS")),
    };
    struct sl_failover_config failover = {
        .size_bytes = sizeof(failover),
        .lease_duration_ns = strtoull(getenv("LEASE_MS"), NULL, 10) * 1000000,
        .voters.version = 1,
        .groups = &group,
        .group_count = 1,
        .read_clock = read_clock,
        .set_deadline = record_deadline,
    };
    for (const char *name = getenv("CANDIDATES"); *name != '\0'; name++)
        group.candidates[group.candidate_count++].name[0] = *name;
    for (const char *name = getenv("VOTERS"); *name != '\0'; name++)
        failover.voters.names[failover.voters.count++][0] = *name;
    const char *seeds[MEMBERS_MAX + 1] = {strtok(getenv("SEEDS"), " ")};
    for (unsigned i = 1; i < MEMBERS_MAX; i++)
        seeds[i] = next_word();

    const struct sl_node_options member = {
        .size_bytes = sizeof(member),
        .cluster = "checker",
        .name = getenv("NAME"),
        .node_key = getenv("NODE_KEY"),
        .authority_key = getenv("AUTHORITY_KEY"),
        .certificate = getenv("CERTIFICATE"),
        .event = log_event,
        .failover = strchr(getenv("VOTERS"), *getenv("NAME")) != NULL ? &failover : NULL,
        .settings = settings,
    };
    const struct sl_agent_options options = {
        .size_bytes = sizeof(options),
        .node = &member,
        .listen = getenv("LISTEN"),
        .seeds = seeds,
        .key_file = getenv("KEY_FILE"),
    };
    char errbuf[SL_ERRBUF_SIZE];
    if (sl_agent_start(&options, &agent, errbuf) != 0)
        errx(1, "cannot start the agent: %s", errbuf);
    node = sl_agent_node(agent);
}

int main(int argc, char **argv)
{
    (void)argc;
    history = fopen(getenv("HISTORY"), "w");
    if (history == NULL)
        err(1, "cannot create the history");
    setlinebuf(history);
    start_agent((const char *const *)argv + 1);

    static uint64_t no_table;
    static struct sl_table_status table = {.size_bytes = sizeof(table)};
    pthread_t thread;
    if (pthread_create(&thread, NULL, consume, &no_table) != 0 ||
        (sl_table_get_status(node, 0, &table) == 0 &&
         pthread_create(&thread, NULL, consume, &table.id) != 0) ||
        pthread_create(&thread, NULL, tick, NULL) != 0)
        errx(1, "cannot start a thread");
    char *line = NULL;
    for (size_t capacity = 0; getline(&line, &capacity, stdin) > 0; fflush(stdout)) {
        run_command(strtok(line, " \n"));
        putchar('\n');
    }
    sl_agent_stop(agent, LEAVE_TIMEOUT_MS);
    _exit(0);
}
