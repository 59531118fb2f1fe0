/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A candidate of the soak test: an application that embeds an agent, and opens and closes sessions
 * while it owns the group. It answers each command on standard input with one line, and leaves the
 * cluster at the end of the input. Its options are environment variables.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include <starling/agent.h>

#define SECOND_NS   1000000000ull
/* Sessions per call. */
#define BURST       32
/* The most steps that can be unacknowledged at a takeover. */
#define JOURNAL     (1u << 22)
/* How far a gateway may fall behind its schedule before it gives up on catching up. */
#define CATCH_UP_NS (SECOND_NS / 10)
#define RETRY_US    200
#define ALARMS_MAX  16
#define NO_SESSION  UINT64_MAX

struct key {
    char prefix[8];
    uint64_t session;
};

struct value {
    uint64_t words[4];
};

/* The longest time between two occurrences of an event. */
struct gap {
    uint64_t last_ns, longest_ns;
};

/*
 * What the clients know. Step N opens session N in a slot, and closes the slot's previous session.
 * Only the gateway that has locked the file takes steps. It can be killed between any two stores.
 */
struct ledger {
    uint64_t steps, step_limit;
    uint64_t safe_steps; /* their writes must never be lost, so they are never repeated */
    struct gap writes, acknowledgments;
    uint64_t closed[JOURNAL]; /* by each of the latest steps, or NO_SESSION */
    uint64_t slots[];
};

/* One period of ownership. */
struct term {
    uint64_t number; /* 0 on a standby */
    uint64_t written_steps;
    uint64_t awaited_steps, awaited_version; /* the steps are safe once this is acknowledged */
    uint64_t due_ns;                         /* of the next burst */
    bool is_moving;
};

static struct sl_agent *agent;
static struct sl_node *node;
static uint64_t table_id, slot_count, steps_per_s;
static int ledger_fd;
static volatile struct ledger *ledger;
static struct term term;

static uint64_t read_ns(clockid_t clock)
{
    struct timespec time;
    clock_gettime(clock, &time);
    return (uint64_t)time.tv_sec * SECOND_NS + (uint64_t)time.tv_nsec;
}

static uint64_t now_ns(void)
{
    return read_ns(CLOCK_BOOTTIME);
}

static void end_gap(volatile struct gap *gap)
{
    const uint64_t end_ns = now_ns();
    if (gap->last_ns != 0)
        gap->longest_ns = MAX(gap->longest_ns, end_ns - gap->last_ns);
    gap->last_ns = end_ns;
}

/* Return the longest gap since the previous call. */
static uint64_t take_gap_ns(volatile struct gap *gap)
{
    return __atomic_exchange_n(&gap->longest_ns, 0, __ATOMIC_RELAXED);
}

static struct sl_table_status read_status(void)
{
    struct sl_table_status status = {.size_bytes = sizeof(status)};
    if (sl_table_get_status(node, 0, &status) != 0)
        errx(1, "cannot read the table's status");
    return status;
}

/* ---- Sessions ---- */

/* The output function of SplitMix64. */
static uint64_t mix(uint64_t x)
{
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ull;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebull;
    return x ^ (x >> 31);
}

static volatile uint64_t *slot_of(uint64_t step)
{
    return &ledger->slots[step < slot_count ? step : mix(step) % slot_count];
}

static struct key key_of(uint64_t session)
{
    return (struct key){"s/flows", session};
}

static struct value value_of(uint64_t session)
{
    return (struct value){{session, mix(session), ~session, mix(~session)}};
}

/* Exit unless the local copy has these sessions, of which there are at most BURST. */
static void expect_sessions(const uint64_t *sessions, unsigned count)
{
    struct key keys[BURST];
    struct value values[BURST];
    struct sl_lookup lookups[BURST] = {0};
    for (unsigned i = 0; i < count; i++) {
        keys[i] = key_of(sessions[i]);
        lookups[i] = (struct sl_lookup){.member_id = table_id,
                                        .key = &keys[i],
                                        .key_bytes = sizeof(keys[i]),
                                        .value = &values[i],
                                        .capacity_bytes = sizeof(values[i])};
    }
    sl_node_lookup_burst(node, lookups, count);
    for (unsigned i = 0; i < count; i++) {
        const struct value expected = value_of(sessions[i]);
        if (lookups[i].result != sizeof(expected) ||
            memcmp(&values[i], &expected, sizeof(expected)) != 0)
            errx(1, "session %" PRIu64 " is %s at step %" PRIu64, sessions[i],
                 lookups[i].result < 0 ? "lost" : "damaged", ledger->steps);
    }
}

/* ---- Writing ---- */

struct burst {
    struct key keys[2 * BURST];
    struct value values[2 * BURST];
    struct sl_write writes[2 * BURST];
    unsigned count;
};

static void add_write(struct burst *burst, enum sl_write_type type, uint64_t session)
{
    const unsigned i = burst->count++;
    burst->keys[i] = key_of(session);
    burst->values[i] = value_of(session);
    burst->writes[i] = (struct sl_write){.type = type,
                                         .term = term.number,
                                         .table_id = table_id,
                                         .key = &burst->keys[i],
                                         .key_bytes = sizeof(burst->keys[i]),
                                         .value = &burst->values[i],
                                         .value_bytes = sizeof(burst->values[i])};
}

/* Return false if the term has ended. */
static bool write_burst(const struct burst *burst)
{
    for (unsigned done = 0; done < burst->count;) {
        const int rc = sl_node_write_burst(node, 0, burst->writes + done, burst->count - done);
        if (rc == -ESTALE)
            return false;
        if (rc == -EAGAIN)
            usleep(RETRY_US);
        else if (rc < 0)
            errx(1, "a write failed at step %" PRIu64 ": %s", ledger->steps, strerror(-rc));
        else
            done += (unsigned)rc;
    }
    return true;
}

static bool write_one(enum sl_write_type type, uint64_t session)
{
    struct burst burst;
    burst.count = 0;
    add_write(&burst, type, session);
    return write_burst(&burst);
}

/* Record the next step in the ledger, and return the session that it closes, or NO_SESSION. */
static uint64_t record_step(void)
{
    const uint64_t step = ledger->steps, closed = step < slot_count ? NO_SESSION : *slot_of(step);
    ledger->closed[step % JOURNAL] = closed;
    ledger->steps = step + 1;
    *slot_of(step) = step;
    __builtin_prefetch((const void *)(uintptr_t)slot_of(step + BURST));
    return closed;
}

/* Each session is looked up before it is closed, or the churn would hide its loss. */
static void take_steps(void)
{
    const uint64_t first = ledger->steps, end = MIN(first + BURST, ledger->step_limit);
    uint64_t existing[BURST];
    unsigned existing_count = 0;
    struct burst burst;
    burst.count = 0;
    for (uint64_t step = first; step < end; step++) {
        const uint64_t closed = record_step();
        if (closed < first)
            existing[existing_count++] = closed;
        if (closed != NO_SESSION)
            add_write(&burst, SL_WRITE_DELETE, closed);
        add_write(&burst, SL_WRITE_SET, step);
    }
    expect_sessions(existing, existing_count);
    if (!write_burst(&burst))
        return;
    term.written_steps = end;
    end_gap(&ledger->writes);
}

/* Return false if the term has ended. Deletions go first, so that the quota suffices. */
static bool repeat_unsafe_steps(void)
{
    const uint64_t first = ledger->safe_steps, end = ledger->steps;
    if (end - first >= JOURNAL)
        errx(1, "%" PRIu64 " steps are unacknowledged: expected fewer than %u", end - first,
             JOURNAL);
    if (first < end)
        *slot_of(end - 1) = end - 1; /* the last store of record_step() */
    for (uint64_t step = first; step < end; step++) {
        const uint64_t closed = ledger->closed[step % JOURNAL];
        if (closed != NO_SESSION && !write_one(SL_WRITE_DELETE, closed))
            return false;
    }
    for (uint64_t step = first; step < end; step++) {
        if (*slot_of(step) == step && !write_one(SL_WRITE_SET, step))
            return false;
    }
    return true;
}

/* ---- Terms ---- */

static void begin_term(uint64_t number)
{
    if (flock(ledger_fd, LOCK_EX | LOCK_NB) != 0)
        return;
    term = (struct term){.number = number, .written_steps = ledger->safe_steps};
    fprintf(stderr, "term %" PRIu64 " repeats %" PRIu64 " steps\n", number,
            ledger->steps - ledger->safe_steps);
    if (repeat_unsafe_steps())
        term.written_steps = ledger->steps;
}

/* A move must lose no write, whether or not it was acknowledged. */
static void end_term(void)
{
    if (term.is_moving)
        ledger->safe_steps = term.written_steps;
    term = (struct term){0};
    flock(ledger_fd, LOCK_UN);
}

static void record_acknowledgment(void)
{
    const struct sl_table_status status = read_status();
    if (status.term != term.number || status.acknowledged < term.awaited_version)
        return;
    if (term.awaited_steps > ledger->safe_steps) {
        ledger->safe_steps = term.awaited_steps;
        end_gap(&ledger->acknowledgments);
    }
    term.awaited_steps = term.written_steps;
    term.awaited_version = status.version;
}

/* Return true if there may be more to do at once. */
static bool serve(void)
{
    const uint64_t number = sl_group_term(node, 0);
    if (term.number != 0 && term.number != number)
        end_term();
    if (term.number == 0 && number != 0)
        begin_term(number);
    if (term.number == 0 || term.written_steps < ledger->steps)
        return false;
    record_acknowledgment();
    if (ledger->steps == ledger->step_limit || now_ns() < term.due_ns)
        return false;
    term.due_ns = MAX(term.due_ns, now_ns() - CATCH_UP_NS) + BURST * SECOND_NS / steps_per_s;
    take_steps();
    return true;
}

/* ---- Commands ---- */

static void print_status(void)
{
    static struct sl_node_alarm alarms[ALARMS_MAX] = {{.size_bytes = sizeof(alarms[0])}};
    const struct sl_table_status status = read_status();
    const int alarm_count = sl_node_alarms(node, alarms, ALARMS_MAX);
    printf("{\"term\": %" PRIu64 ", \"steps\": %" PRIu64 ", \"safe_steps\": %" PRIu64
           ", \"cpu_ns\": %" PRIu64 ", \"write_gap_ns\": %" PRIu64
           ", \"acknowledgment_gap_ns\": %" PRIu64
           ", \"copies\": {\"a\": \"%s\", \"b\": \"%s\"}, \"alarms\": \"",
           term.number, ledger->steps, ledger->safe_steps, read_ns(CLOCK_PROCESS_CPUTIME_ID),
           take_gap_ns(&ledger->writes), take_gap_ns(&ledger->acknowledgments),
           sl_copy_state_name(status.copies[0].state), sl_copy_state_name(status.copies[1].state));
    for (int i = 0; i < MIN(alarm_count, ALARMS_MAX); i++)
        printf("%s ", alarms[i].name);
    printf("\"}");
}

/* Exit unless the local copy has every open session. Print its number of keys. */
static void verify_copy(void)
{
    for (uint64_t first = 0; first < slot_count; first += BURST) {
        const unsigned count = (unsigned)MIN(slot_count - first, BURST);
        uint64_t sessions[BURST];
        for (unsigned i = 0; i < count; i++)
            sessions[i] = ledger->slots[first + i];
        expect_sessions(sessions, count);
    }
    printf("%" PRIu64, read_status().keys);
}

/* Only the owner may get this command. It prints the new limit. */
static void limit_steps(uint64_t limit)
{
    ledger->step_limit = MAX(limit, ledger->steps);
    printf("%" PRIu64, ledger->step_limit);
}

static void move_group(const char *to)
{
    const int rc = sl_group_move(node, 0, 0, to);
    term.is_moving |= rc == 0;
    printf("%d", rc);
}

static void run_command(char *line)
{
    const char *name = strtok(line, " \n"), *argument = strtok(NULL, " \n");
    if (strcmp(name, "status") == 0)
        print_status();
    else if (strcmp(name, "limit") == 0)
        limit_steps(strtoull(argument, NULL, 10));
    else if (strcmp(name, "move") == 0)
        move_group(argument);
    else if (strcmp(name, "verify") == 0)
        verify_copy();
    else
        errx(1, "unknown command '%s'", name);
    putchar('\n');
    fflush(stdout);
}

/* ---- Setup ---- */

static void open_ledger(const char *path)
{
    const size_t bytes = sizeof(*ledger) + slot_count * sizeof(ledger->slots[0]);
    ledger_fd = open(path, O_RDWR);
    if (ledger_fd < 0 || ftruncate(ledger_fd, (off_t)bytes) != 0)
        err(1, "cannot open %s", path);
    ledger = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, ledger_fd, 0);
    if (ledger == MAP_FAILED)
        err(1, "cannot map %s", path);
}

static uint64_t read_clock(void *context)
{
    (void)context;
    return now_ns();
}

static void log_event(void *context, const struct sl_node_event *event)
{
    (void)context;
    fprintf(stderr, "%.3f %s %s %s\n", (double)now_ns() / 1e9, sl_event_name(event->type),
            event->name, (const char *)event->payload);
}

/* The longest lease keeps a busy host from causing failovers of its own. */
static void start_agent(void)
{
    const uint64_t quota = slot_count * 5 / 4;
    const struct sl_group_config group = {
        .size_bytes = sizeof(group),
        .name = "gateway",
        .quorum = SL_QUORUM_OPTIONAL,
        .candidate_count = 2,
        .candidates = {{.name = "a"}, {.name = "b"}},
        .table = "sessions",
        .table_max_keys = (uint32_t)quota,
        .table_max_bytes = quota * (sizeof(struct key) + sizeof(struct value)),
    };
    const struct sl_failover_config failover = {
        .size_bytes = sizeof(failover),
        .lease_duration_ns = SL_FAILOVER_LEASE_NS_MAX,
        .voters = {.version = 1, .count = 2, .names = {"a", "b"}},
        .groups = &group,
        .group_count = 1,
        .read_clock = read_clock,
    };
    const struct sl_node_options member = {
        .size_bytes = sizeof(member),
        .cluster = "soak",
        .name = getenv("NAME"),
        .event = log_event,
        .failover = &failover,
        .settings = (const char *const[]){getenv("SETTING"), NULL},
    };
    const struct sl_agent_options options = {
        .size_bytes = sizeof(options),
        .node = &member,
        .listen = getenv("LISTEN"),
        .seeds = (const char *const[]){getenv("LISTEN"), getenv("PEER"), NULL},
        .key_file = getenv("KEY_FILE"),
    };
    char errbuf[SL_ERRBUF_SIZE];
    if (sl_agent_start(&options, &agent, errbuf) != 0)
        errx(1, "cannot start the agent: %s", errbuf);
    node = sl_agent_node(agent);
    table_id = read_status().id;
}

int main(void)
{
    char line[64];
    slot_count = strtoull(getenv("SESSIONS"), NULL, 10);
    steps_per_s = strtoull(getenv("RATE"), NULL, 10);
    open_ledger(getenv("LEDGER"));
    start_agent();
    for (;;) {
        const int timeout_ms = serve() ? 0 : 1;
        if (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, timeout_ms) <= 0)
            continue;
        if (fgets(line, sizeof(line), stdin) == NULL)
            break;
        run_command(line);
    }
    sl_agent_stop(agent, -1);
    sl_agent_destroy(agent);
    return 0;
}
