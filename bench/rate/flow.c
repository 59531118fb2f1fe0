/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Load generator for end-to-end benchmarks. It writes to one node's control socket and records when
 * each write arrives at another node's. With --rate, latency is measured from the time a write was
 * due, so a slow sender cannot hide its backlog (no coordinated omission). Without --rate, it is
 * measured from the time the write was queued.
 * Received JSON lines are scanned instead of parsed, so that the generator uses far less CPU than
 * the nodes.
 */
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "bench/rate/commands.h"
#include "bench/rate/report.h"
#include "bench/rate/session.h"
#include "lib/api/macros.h"
#include "ports/control/client.h"
#include "ports/os/clocks.h"

#define MS_NS             1000000ull
#define RATE_MAX          2000000u /* requests per second */
#define REQUEST_BYTES_MAX 192
#define SETUP_TIMEOUT_MS  60000
#define MARKER_RETRY_NS   (100 * MS_NS)

/* A payload has 32 bytes: a tag that is unique to the run, a sequence number, and the due time. */
#define PAYLOAD_FORMAT "%s%08x:%014" PRIx64
#define TAG_BYTES      9

enum request { REQUEST_SET, REQUEST_SEND, REQUEST_GET };
static const char *const request_names[] = {"set", "send", "get", NULL};

static struct {
    const char *sender, *receiver, *member;
    uint32_t request, rate, keys, trial_ms, deadline_ms;
    struct bench_files files;
} options = {.keys = 16000, .trial_ms = 3000, .deadline_ms = 500};

static const struct bench_option option_table[] = {
    {"sender", BENCH_OPTION_TEXT, &options.sender, 0, 0, NULL, "control socket to write to"},
    {"receiver", BENCH_OPTION_TEXT, &options.receiver, 0, 0, NULL,
     "control socket to consume from; without it, only replies are counted"},
    {"request", BENCH_OPTION_WORD, &options.request, 0, 0, request_names, "request to repeat"},
    {"member", BENCH_OPTION_TEXT, &options.member, 0, 0, NULL,
     "name of the receiving member, for --request send"},
    {"rate", BENCH_OPTION_NUMBER, &options.rate, 0, RATE_MAX, NULL,
     "requests per second; by default, as many as the sender accepts"},
    {"keys", BENCH_OPTION_NUMBER, &options.keys, 1, 1000000, NULL,
     "number of keys to cycle through"},
    {"trial-time", BENCH_OPTION_DURATION, &options.trial_ms, 20, 600000, NULL,
     "duration of the load"},
    {"deadline", BENCH_OPTION_DURATION, &options.deadline_ms, 1, 60000, NULL,
     "latency above which a delivery counts as late"},
    {"hdr", BENCH_OPTION_TEXT, &options.files.hdr, 0, 0, NULL,
     "write the latency histogram to this .hgrm or .hlog file"},
    {NULL, BENCH_OPTION_FLAG, NULL, 0, 0, NULL, NULL},
};

struct connection {
    struct sl_control_client client;
    const char *path;
    size_t in_bytes;
    char in[SL_CONTROL_LINE_BYTES_MAX + 1];
};

struct counts {
    uint32_t sent, accepted, refused, delivered, on_time;
    /* Deliveries in the last three quarters of the time for which load is offered. */
    uint32_t delivered_steady;
    uint32_t watch_overflows;
};

struct flow {
    struct connection sender, receiver;
    char tag[TAG_BYTES + 1];
    char out[32768];
    size_t out_bytes;
    uint32_t planned;
    bool is_listing; /* the watch is still listing existing keys */
    uint8_t *seen;   /* bitmap, indexed by sequence number */
    uint64_t start_ns;
    uint64_t now_ns, last_reply_ns, last_delivery_ns; /* relative to start_ns */
    struct counts counts;
    struct sl_histogram *latency_ns;
};

static void open_connection(struct connection *c, const char *path)
{
    c->path = path;
    c->client.fd = -1;
    const int error = path != NULL ? sl_control_client_open(&c->client, path, SETUP_TIMEOUT_MS) : 0;
    if (error != 0)
        errx(1, "cannot connect to %s: %s; check that the node is running", path, strerror(-error));
}

static double cpu_ns(uint32_t pid)
{
    clockid_t clock;
    return pid != 0 && clock_getcpuclockid((pid_t)pid, &clock) == 0 ? (double)sl_time_ns(clock) : 0;
}

/*
 * Reset the counters and choose a new payload tag, so that earlier values and events are ignored.
 */
static void reset_trial(struct flow *f)
{
    f->start_ns = sl_time_ns(CLOCK_MONOTONIC);
    f->now_ns = f->last_reply_ns = f->last_delivery_ns = 0;
    f->counts = (struct counts){0};
    snprintf(f->tag, sizeof(f->tag), "@%08x", (uint32_t)(f->start_ns / 1000));
    sl_histogram_reset(f->latency_ns);
    free(f->seen);
    f->seen = calloc((size_t)RATE_MAX / 8000 * options.trial_ms + 1, 1);
    if (f->seen == NULL)
        errx(1, "out of memory; use a shorter --trial-time");
}

static bool queue_request(struct flow *f, uint64_t due_ns)
{
    if (f->out_bytes + REQUEST_BYTES_MAX > sizeof(f->out))
        return false;
    char *at = f->out + f->out_bytes;
    const uint32_t sequence = f->counts.sent++, key = sequence % options.keys;
    int bytes;
    if (options.request == REQUEST_GET)
        bytes = snprintf(at, REQUEST_BYTES_MAX, "{\"request\":\"get\",\"key\":\"k%u\"}\n", key);
    else if (options.request == REQUEST_SET)
        bytes = snprintf(at, REQUEST_BYTES_MAX,
                         "{\"request\":\"set\",\"key\":\"k%u\",\"value\":\"" PAYLOAD_FORMAT "\"}\n",
                         key, f->tag, sequence, due_ns);
    else
        bytes = snprintf(at, REQUEST_BYTES_MAX,
                         "{\"request\":\"send\",\"member\":\"%.64s\",\"payload\":\"" PAYLOAD_FORMAT
                         "\"}\n",
                         options.member, f->tag, sequence, due_ns);
    f->out_bytes += (size_t)bytes;
    return true;
}

static void handle_reply(struct flow *f, const char *line)
{
    if (strstr(line, "\"ok\": true") != NULL)
        f->counts.accepted++;
    else
        f->counts.refused++;
    f->last_reply_ns = f->now_ns;
}

static void handle_delivery(struct flow *f, const char *line)
{
    const uint64_t trial_ns = options.trial_ms * MS_NS;
    const char *payload = strstr(line, f->tag);
    char *end;
    f->is_listing = strstr(line, "\"change\": \"present\"") != NULL;
    if (payload == NULL) {
        f->counts.watch_overflows += strstr(line, "\"change\": \"lost\"") != NULL;
        return;
    }
    const uint64_t sequence = strtoull(payload + TAG_BYTES, &end, 16);
    if (*end != ':' || sequence >= f->counts.sent || (f->seen[sequence / 8] >> sequence % 8 & 1))
        return;
    const uint64_t latency_ns = f->now_ns - strtoull(end + 1, NULL, 16);
    f->seen[sequence / 8] |= (uint8_t)(1u << sequence % 8);
    f->counts.delivered++;
    f->counts.on_time += latency_ns <= options.deadline_ms * MS_NS;
    f->counts.delivered_steady += f->now_ns >= trial_ns / 4 && f->now_ns < trial_ns;
    f->last_delivery_ns = f->now_ns;
    sl_histogram_record(f->latency_ns, latency_ns);
}

static void read_lines(struct flow *f, struct connection *c,
                       void (*handle)(struct flow *, const char *))
{
    const ssize_t bytes = read(c->client.fd, c->in + c->in_bytes, sizeof(c->in) - c->in_bytes);
    if (bytes <= 0)
        errx(1, "%s closed the connection; see the node's log", c->path);
    f->now_ns = sl_time_ns(CLOCK_MONOTONIC) - f->start_ns;
    char *line = c->in, *limit = c->in + c->in_bytes + bytes, *end;
    for (; (end = memchr(line, '\n', (size_t)(limit - line))) != NULL; line = end + 1) {
        *end = '\0';
        handle(f, line);
    }
    c->in_bytes = (size_t)(limit - line);
    memmove(c->in, line, c->in_bytes);
}

/* Write the queued requests, and wait up to a millisecond for input. */
static void poll_connections(struct flow *f)
{
    struct pollfd fds[] = {{f->sender.client.fd, POLLIN, 0}, {f->receiver.client.fd, POLLIN, 0}};
    const ssize_t sent =
        f->out_bytes > 0 ? send(fds[0].fd, f->out, f->out_bytes, MSG_DONTWAIT | MSG_NOSIGNAL) : 0;
    if (sent > 0) {
        f->out_bytes -= (size_t)sent;
        memmove(f->out, f->out + sent, f->out_bytes);
    }
    if (poll(fds, SL_COUNT_OF(fds), 1) < 0 && errno != EINTR)
        err(1, "poll");
    if (fds[0].revents != 0)
        read_lines(f, &f->sender, handle_reply);
    if (fds[1].revents != 0)
        read_lines(f, &f->receiver, handle_delivery);
    f->now_ns = sl_time_ns(CLOCK_MONOTONIC) - f->start_ns;
}

static bool has_pending_replies(const struct flow *f)
{
    return f->counts.accepted + f->counts.refused < f->counts.sent;
}

/*
 * Subscribe on the receiver. A subscription first lists the existing keys or events, so send marker
 * requests until one is delivered and the listing has ended.
 */
static void subscribe(struct flow *f)
{
    const int error =
        options.request == REQUEST_SET
            ? sl_control_send(&f->receiver.client, "watch", NULL)
            : sl_control_send(&f->receiver.client, "events", json_pack("{s:b}", "follow", 1));
    reset_trial(f);
    while (f->counts.delivered == 0 || has_pending_replies(f) || f->is_listing) {
        if (error != 0 || f->now_ns > SETUP_TIMEOUT_MS * MS_NS)
            errx(1, "nothing was delivered to %s; check that both nodes are in the same cluster",
                 options.receiver);
        if (!has_pending_replies(f) && f->now_ns >= f->counts.sent * MARKER_RETRY_NS)
            queue_request(f, f->now_ns);
        poll_connections(f);
    }
}

/*
 * Send the trial's requests. They are due in batches, one per millisecond, which keeps the number
 * of system calls low.
 */
static void offer_load(struct flow *f)
{
    const uint32_t rate = options.rate != 0 ? options.rate : RATE_MAX;
    const uint64_t end_ms = options.trial_ms + (options.rate != 0 ? options.deadline_ms : 0);
    f->planned = (uint32_t)((uint64_t)rate * options.trial_ms / 1000);
    while (f->counts.sent < f->planned && f->now_ns < end_ms * MS_NS) {
        const uint64_t due_ns = (uint64_t)f->counts.sent * 1000 / rate * MS_NS;
        if (due_ns > f->now_ns || !queue_request(f, options.rate != 0 ? due_ns : f->now_ns))
            poll_connections(f);
    }
    if (options.rate == 0)
        f->planned = f->counts.sent;
}

/*
 * Wait for outstanding replies and deliveries. Give up on the deliveries, which then count as lost,
 * after no progress for twice the deadline.
 */
static void wait_for_deliveries(struct flow *f)
{
    const uint64_t quiet_ns = 2 * options.deadline_ms * MS_NS, from_ns = f->now_ns;
    while (has_pending_replies(f)) {
        if (f->now_ns > from_ns + SETUP_TIMEOUT_MS * MS_NS)
            errx(1, "%s stopped replying; see the node's log", options.sender);
        poll_connections(f);
    }
    while (options.receiver != NULL && f->counts.delivered < f->counts.accepted &&
           (f->now_ns < f->last_delivery_ns + quiet_ns || f->now_ns < f->last_reply_ns + quiet_ns))
        poll_connections(f);
}

static json_t *result_json(const struct flow *f)
{
    const struct counts *c = &f->counts;
    json_t *result = json_pack("{s:s, s:s, s:i, s:i, s:i, s:i, s:i, s:f}", "kind", "flow",
                               "request", request_names[options.request], "rate", options.rate,
                               "trial_ms", options.trial_ms, "offered", f->planned, "unsent",
                               f->planned - c->sent, "refused", c->refused, "accepted_per_s",
                               c->accepted * 1e9 / (double)(f->last_reply_ns + 1));
    if (options.receiver == NULL)
        return result;
    json_object_update_new(
        result, json_pack("{s:i, s:i, s:i, s:i, s:f, s:I, s:I}", "delivered", c->delivered,
                          "on_time", c->on_time, "lost", c->accepted - c->delivered,
                          "watch_overflows", c->watch_overflows, "delivered_per_s",
                          c->delivered_steady / (0.75e-3 * options.trial_ms), "p50_ns",
                          (json_int_t)sl_histogram_percentile(f->latency_ns, 50), "p99_ns",
                          (json_int_t)sl_histogram_percentile(f->latency_ns, 99)));
    bench_search_add_latency(result, f->latency_ns, options.rate);
    return result;
}

static int run_trial(struct flow *f)
{
    static const char *const names[] = {"sender_cpu_ns", "receiver_cpu_ns", "generator_cpu_ns"};
    const uint32_t pids[] = {f->sender.client.pid, f->receiver.client.pid, (uint32_t)getpid()};
    double before_ns[SL_COUNT_OF(pids)];
    for (size_t i = 0; i < SL_COUNT_OF(pids); i++)
        before_ns[i] = cpu_ns(pids[i]);
    reset_trial(f);
    offer_load(f);
    wait_for_deliveries(f);
    json_t *result = result_json(f);
    for (size_t i = 0; i < SL_COUNT_OF(pids); i++)
        json_object_set_new(result, names[i], json_real(cpu_ns(pids[i]) - before_ns[i]));
    bench_json_print(result);
    const struct sl_hdr_entry latency = {.histogram = f->latency_ns};
    const struct bench_report report = {
        .latencies = &latency, .latency_count = 1, .latency_s = (double)f->now_ns / 1e9};
    return bench_report_files_write(&options.files, &report) == 0 ? 0 : 1;
}

static int run_flow(char **argv)
{
    static struct flow flow; /* static because it is too large for the stack */
    (void)argv;
    if (options.sender == NULL)
        errx(2, "flow requires --sender SOCKET");
    if (options.request == REQUEST_SEND && options.member == NULL)
        errx(2, "--request send requires --member NAME");
    if (options.request == REQUEST_GET && options.receiver != NULL)
        errx(2,
             "--receiver cannot be used with --request get, which delivers nothing to other nodes");
    if (bench_report_files_check(&options.files) != 0)
        return 2;
    flow.latency_ns = bench_histogram_create();
    open_connection(&flow.sender, options.sender);
    open_connection(&flow.receiver, options.receiver);
    if (options.receiver != NULL)
        subscribe(&flow);
    return run_trial(&flow);
}

const struct bench_command bench_flow_command = {
    "flow", "updates or messages from one running node to another; prints JSON", option_table,
    run_flow};
