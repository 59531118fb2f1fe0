/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling-bench replicate`: options, the local writer process, and reporting. */
#include <err.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench/rate/report.h"
#include "bench/rate/session.h"
#include "bench/replicate/reader.h"
#include "bench/replicate/writer.h"
#include "ports/os/dns/seed.h"
#include "ports/os/plain_text.h"
#include "ports/packet_io/device/host_guard.h"

#define LOADS_MAX      16
#define RATE_MAX       100000000
/* Default addresses on a poll-mode port, from the range for benchmarks (RFC 2544). */
#define READER_ADDRESS "198.18.0.1"
#define WRITER_ADDRESS "198.18.0.2"
/* An abstract socket leaves no file behind. */
#define LOCAL_MEMIF    "memif:/tmp/starling-bench.%d,socket-abstract=yes,role=%s"

enum role { ROLE_BOTH, ROLE_READER, ROLE_WRITER };
static const char *const role_names[] = {"both", "reader", "writer", NULL};

static struct {
    const char *port, *address, *peer, *key_file, *loads;
    uint32_t role, keys, window, trial_ms, repetitions;
    struct bench_files files;
    bool churn, write_queue, json, no_huge;
} options = {.port = "memif",
             .loads = "peak,90%,50%,10%,1000",
             .keys = 100000,
             .window = 2048,
             .trial_ms = 1000,
             .repetitions = 3};

static const struct bench_option option_table[] = {
    {"port", BENCH_OPTION_TEXT, &options.port, 0, 0, NULL,
     "memif (default) or udp; with --role, udp or a poll-mode port.device such as "
     "pci:0000:3b:00.0"},
    {"keys", BENCH_OPTION_NUMBER, &options.keys, 1000, 4000000, NULL,
     "number of keys, the same on both nodes; default 100000"},
    {"loads", BENCH_OPTION_TEXT, &options.loads, 0, 0, NULL,
     "list of peak, percentages of the peak, and writes per second (peak,90%,50%,10%,1000)"},
    {"churn", BENCH_OPTION_FLAG, &options.churn, 0, 0, NULL,
     "create and delete keys instead of overwriting them"},
    {"write-queue", BENCH_OPTION_FLAG, &options.write_queue, 0, 0, NULL,
     "write from another core than worker 0's; requires a poll-mode port"},
    {"window", BENCH_OPTION_NUMBER, &options.window, 128, 1000000, NULL,
     "updates in flight at the peak; default 2048"},
    {"trial-time", BENCH_OPTION_DURATION, &options.trial_ms, 20, 3600000, NULL,
     "duration of each trial"},
    {"repetitions", BENCH_OPTION_NUMBER, &options.repetitions, 1, BENCH_TRIALS_MAX, NULL,
     "trials per load"},
    {"role", BENCH_OPTION_WORD, &options.role, 0, 0, role_names,
     "the nodes to run; the reader chooses the workload and prints the results"},
    {"key-file", BENCH_OPTION_TEXT, &options.key_file, 0, 0, NULL,
     "a file from `starling keygen`, the same on both nodes; required with --role"},
    {"address", BENCH_OPTION_TEXT, &options.address, 0, 0, NULL,
     "this node's IP[:PORT]; on a poll-mode port, the reader defaults to " READER_ADDRESS
     " and the writer to " WRITER_ADDRESS},
    {"peer", BENCH_OPTION_TEXT, &options.peer, 0, 0, NULL,
     "for the writer: the reader's IP[:PORT]"},
    {"hdr", BENCH_OPTION_TEXT, &options.files.hdr, 0, 0, NULL,
     "write the latency in HdrHistogram format: NAME.hlog for all loads, or NAME.hgrm for the "
     "first"},
    {"json", BENCH_OPTION_FLAG, &options.json, 0, 0, NULL, "print the result as JSON"},
    {"no-huge", BENCH_OPTION_FLAG, &options.no_huge, 0, 0, NULL, "do not use hugepages"},
    {NULL, BENCH_OPTION_FLAG, NULL, 0, 0, NULL, NULL},
};

/* An element of --loads, and its results. */
struct load {
    char name[16];
    uint32_t percent; /* of the peak, or 0 if the rate is given */
    uint32_t rate;    /* 0 for the peak */
    struct bench_summary per_s;
    struct bench_delivery sum; /* of all trials, with the highest clock error */
    struct sl_histogram *latency_ns;
};

/* ---- options ---- */

static bool parse_load(struct load *load, bool follows_peak)
{
    char *unit;
    const unsigned long number = strtoul(load->name, &unit, 10);
    if (follows_peak && strcmp(unit, "%") == 0 && number <= 100)
        load->percent = (uint32_t)number;
    else if (*unit == '\0' && number <= RATE_MAX)
        load->rate = (uint32_t)number;
    return load->percent != 0 || load->rate != 0 || strcmp(load->name, "peak") == 0;
}

static uint32_t parse_loads(struct load loads[LOADS_MAX])
{
    const char *text = options.loads;
    for (uint32_t i = 0; i < LOADS_MAX; i++) {
        const size_t bytes = strcspn(text, ",");
        snprintf(loads[i].name, sizeof(loads[i].name), "%.*s", (int)bytes, text);
        if (!parse_load(&loads[i], strcmp(loads[0].name, "peak") == 0))
            break;
        if (text[bytes] == '\0')
            return i + 1;
        text += bytes + 1;
    }
    errx(2,
         "--loads %s: expected up to %d loads, such as peak,50%%,1000; percentages require that "
         "peak is first",
         options.loads, LOADS_MAX);
}

static void parse_port(struct sl_port_spec *spec)
{
    char errbuf[512], memif[128];
    const char *text = options.port;
    if (options.role == ROLE_BOTH && strcmp(text, "udp") != 0) {
        if (strcmp(text, "memif") != 0)
            errx(2,
                 "--port: expected memif or udp; for other devices, start each node with --role");
        snprintf(memif, sizeof(memif), LOCAL_MEMIF, getpid(), "server");
        text = memif;
    }
    if (sl_port_spec_parse(text, spec, errbuf, sizeof(errbuf)) != 0 ||
        sl_port_spec_check(spec, errbuf, sizeof(errbuf)) != 0 ||
        sl_host_guard_check_interface_unused(spec, errbuf, sizeof(errbuf)) != 0)
        errx(2, "--port: %s", errbuf);
    const bool names_interface = spec->kind == SL_PORT_UDP && strcmp(text, "udp") != 0;
    if (names_interface || spec->kind == SL_PORT_RING || spec->is_shared)
        errx(2, "--port %s: expected udp or a dedicated poll-mode device", spec->text);
    if (spec->kind == SL_PORT_UDP && options.write_queue)
        errx(2, "--write-queue requires a poll-mode --port");
}

static struct sl_endpoint parse_address(const char *option, const char *text, const char *fallback)
{
    char errbuf[512];
    struct sl_seed seed;
    text = text != NULL ? text : fallback;
    if (sl_seed_parse(text, SL_UDP_PORT, &seed, errbuf, sizeof(errbuf)) != 0 || !seed.numeric)
        errx(2, "--%s %s: expected an IP address, optionally with :PORT", option, text);
    return seed.endpoint;
}

static void choose_addresses(struct bench_replica *replica)
{
    const bool is_writer = options.role == ROLE_WRITER, is_udp = replica->spec.kind == SL_PORT_UDP;
    if (options.role == ROLE_BOTH && options.address != NULL)
        errx(2, "--address requires --role reader or --role writer");
    if (!is_writer && options.peer != NULL)
        errx(2, "--peer requires --role writer");
    if (is_udp && is_writer && options.peer == NULL)
        errx(2, "a writer with --port udp requires --peer");
    replica->address =
        parse_address("address", options.address, is_writer ? WRITER_ADDRESS : READER_ADDRESS);
    replica->seed = parse_address("peer", options.peer, READER_ADDRESS);
    if (!is_udp || options.address != NULL)
        return;
    if (options.role != ROLE_BOTH && !sl_seed_is_loopback(&replica->seed))
        errx(2, "--port udp with --role requires --address");
    replica->address = sl_endpoint_v4((const uint8_t[]){127, 0, 0, 1}, 0);
}

static void load_cluster_keys(char text[SL_KEY_FILE_BYTES])
{
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    struct sl_key_ring ring = {0};
    uint8_t secret[SL_SECRET_BYTES];
    if (options.key_file != NULL) {
        if (sl_key_file_load(options.key_file, NULL, &ring, errbuf) != 0)
            errx(2, "--key-file: %s", errbuf);
    } else if (options.role != ROLE_BOTH) {
        errx(2,
             "--role requires --key-file; run `starling keygen FILE`, and copy it to both hosts");
    } else {
        if (getentropy(secret, sizeof(secret)) != 0)
            err(1, "cannot generate a key");
        ring.keys[ring.count++] = sl_cluster_key_from_secret(SL_SUITE_AES_128_GCM, secret);
    }
    sl_key_file_print(&ring, text);
}

/* ---- the local writer ---- */

/* Run this program again as the writer. It inherits the cluster key in an anonymous file. */
static pid_t spawn_writer(const struct bench_replica *reader)
{
    char port[128] = "udp", key_file[32], keys[16], peer[64];
    const int fd = memfd_create("keys", 0);
    if (fd < 0 || fchmod(fd, 0600) != 0 || dprintf(fd, "%s", reader->cluster_keys) < 0)
        err(1, "cannot pass the key to the writer");
    if (reader->dpdk != NULL)
        snprintf(port, sizeof(port), LOCAL_MEMIF, getpid(), "client");
    snprintf(key_file, sizeof(key_file), "/proc/self/fd/%d", fd);
    snprintf(keys, sizeof(keys), "%u", reader->keys);
    snprintf(peer, sizeof(peer), "%s", sl_endpoint_text(&reader->address).text);
    const pid_t pid = fork();
    if (pid < 0)
        err(1, "cannot start the writer");
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        sched_setaffinity(0, sizeof(reader->cpus), &reader->cpus);
        execl("/proc/self/exe", "starling-bench", "replicate", "--role=writer", "--port", port,
              "--peer", peer, "--key-file", key_file, "--keys", keys,
              reader->hugepages ? NULL : "--no-huge", NULL);
        _exit(1);
    }
    close(fd);
    return pid;
}

/* ---- trials and results ---- */

static void add_trial(struct bench_delivery *sum, const struct bench_delivery *trial)
{
    sum->accepted += trial->accepted;
    sum->rejected += trial->rejected;
    sum->delivered += trial->delivered;
    sum->elapsed_ns += trial->elapsed_ns;
    sum->clock_error_ns = SL_MAX(sum->clock_error_ns, trial->clock_error_ns);
    sum->writer.cpu_ns += trial->writer.cpu_ns;
    sum->reader.cpu_ns += trial->reader.cpu_ns;
    sum->writer.sent_bytes += trial->writer.sent_bytes;
    sum->reader.sent_bytes += trial->reader.sent_bytes;
}

static void measure_load(struct bench_reader *reader, struct load *load, double peak_per_s)
{
    double per_s[BENCH_TRIALS_MAX] = {0};
    if (load->percent != 0)
        load->rate = (uint32_t)SL_MAX(peak_per_s * load->percent / 100, 1.0);
    const struct bench_request request = {
        .type = options.churn ? BENCH_REQUEST_CHURN : BENCH_REQUEST_OVERWRITE,
        .trial_ms = options.trial_ms,
        .rate = load->rate,
        .uses_queue = options.write_queue,
    };
    load->latency_ns = bench_histogram_create();
    for (uint32_t i = 0; i < options.repetitions; i++) {
        bench_progress("load %s: trial %u of %u", load->name, i + 1, options.repetitions);
        const struct bench_delivery trial =
            bench_reader_run_trial(reader, request, load->latency_ns);
        per_s[i] = (double)trial.delivered * 1e9 / (double)trial.elapsed_ns;
        add_trial(&load->sum, &trial);
    }
    if (load->sum.delivered == 0)
        errx(1, "no update arrived at load %s; raise --trial-time", load->name);
    load->per_s = bench_summarize_trials(per_s, options.repetitions);
}

static double per_update(const struct load *load, uint64_t total)
{
    return (double)total / (double)load->sum.delivered;
}

static double latency_ns(const struct load *load, double percentile)
{
    return (double)sl_histogram_percentile(load->latency_ns, percentile);
}

static bool shares_cpus(const struct bench_replica *replica)
{
    return options.role == ROLE_BOTH &&
           bench_replica_shares_cpu(replica, BENCH_THREAD_READER, options.write_queue);
}

static json_t *load_json(const struct load *load)
{
    const struct bench_delivery *sum = &load->sum;
    json_t *result = json_pack("{s:s, s:i, s:I, s:I, s:I, s:f, s:f, s:f}", "load", load->name,
                               "rate", load->rate, "accepted", (json_int_t)sum->accepted,
                               "rejected", (json_int_t)sum->rejected, "delivered",
                               (json_int_t)sum->delivered, "delivered_per_s", load->per_s.median,
                               "delivered_min", load->per_s.min, "delivered_max", load->per_s.max);
    json_t *costs = json_pack("{s:f, s:f, s:f, s:I, s:{s:f, s:f, s:f, s:f}}", "writer_cpu_ns",
                              per_update(load, sum->writer.cpu_ns), "reader_cpu_ns",
                              per_update(load, sum->reader.cpu_ns), "wire_bytes",
                              per_update(load, sum->writer.sent_bytes + sum->reader.sent_bytes),
                              "clock_error_ns", (json_int_t)sum->clock_error_ns, "latency_ns",
                              "p50", latency_ns(load, 50), "p99", latency_ns(load, 99), "p99.9",
                              latency_ns(load, 99.9), "max", latency_ns(load, 100));
    json_object_update_new(result, costs);
    return result;
}

static void print_json(const struct bench_replica *replica, const struct load *loads,
                       uint32_t count)
{
    json_t *rows = json_array();
    for (uint32_t i = 0; i < count; i++)
        json_array_append_new(rows, load_json(&loads[i]));
    bench_json_print(json_pack("{s:s, s:s%, s:i, s:i, s:b, s:b, s:b, s:b, s:i, s:i, s:o}", "kind",
                               "replicate", "port", options.port, strcspn(options.port, ":"),
                               "keys", options.keys, "window", options.window, "churn",
                               options.churn, "write_queue", options.write_queue, "hugepages",
                               replica->hugepages, "shares_cpus", shares_cpus(replica), "trials",
                               options.repetitions, "trial_ms", options.trial_ms, "loads", rows));
}

static void print_row(const struct load *load)
{
    const struct bench_delivery *sum = &load->sum;
    printf("  %-9s %11.0f %9.0f %9.0f %6.1f %9.1f %9.1f %9.1f %9.2f %9" PRIu64 "\n", load->name,
           load->per_s.median, per_update(load, sum->writer.cpu_ns),
           per_update(load, sum->reader.cpu_ns),
           per_update(load, sum->writer.sent_bytes + sum->reader.sent_bytes),
           latency_ns(load, 50) / 1e3, latency_ns(load, 99) / 1e3, latency_ns(load, 99.9) / 1e3,
           100 - 100 / per_update(load, sum->accepted), sum->rejected);
}

static void print_text(const struct bench_replica *replica, const struct load *loads,
                       uint32_t count)
{
    uint64_t clock_error_ns = 0;
    printf("%s %u keys%s over %.*s: encrypted, %s hugepages, %u trials of %u ms\n",
           options.churn ? "Creating and deleting" : "Overwriting", options.keys,
           options.write_queue ? " through a write queue" : "", (int)strcspn(options.port, ":"),
           options.port, replica->hugepages ? "with" : "without", options.repetitions,
           options.trial_ms);
    printf("  %-9s %11s %9s %9s %6s %9s %9s %9s %9s %9s\n", "load", "delivered/s", "writer ns",
           "reader ns", "bytes", "p50 us", "p99 us", "p99.9 us", "skipped %", "rejected");
    for (uint32_t i = 0; i < count; i++) {
        print_row(&loads[i]);
        clock_error_ns = SL_MAX(clock_error_ns, loads[i].sum.clock_error_ns);
    }
    printf("  CPU time%s and wire bytes are per delivered update.\n",
           replica->dpdk != NULL ? " (without empty polls)" : "");
    if (options.role != ROLE_BOTH)
        printf("  The writer's clock is estimated, so latencies can be off by %.1f us.\n",
               (double)clock_error_ns / 1e3);
    if (shares_cpus(replica))
        puts("  Threads share a CPU, so compare only CPU time and bytes.");
    printf("  %s\n", bench_host_description());
}

static int save_histograms(const struct load *loads, uint32_t count)
{
    struct sl_hdr_entry entries[LOADS_MAX];
    struct bench_report report = {.latencies = entries, .latency_count = count};
    for (uint32_t i = 0; i < count; i++) {
        entries[i] = (struct sl_hdr_entry){loads[i].name, loads[i].latency_ns, report.latency_s,
                                           (double)loads[i].sum.elapsed_ns / 1e9};
        report.latency_s += entries[i].length_s;
    }
    return bench_report_files_write(&options.files, &report);
}

static void run_reader(struct bench_replica *replica, struct load *loads, uint32_t count)
{
    const bool is_local = options.role == ROLE_BOTH;
    struct bench_reader reader = {
        .replica = replica, .shares_clock = is_local, .window = options.window};
    const pid_t writer = is_local ? spawn_writer(replica) : 0;
    bench_progress("waiting for the writer and its keys");
    bench_reader_prepare(&reader);
    for (uint32_t i = 0; i < count; i++)
        measure_load(&reader, &loads[i], loads[0].per_s.median);
    bench_progress_end();
    if (is_local) {
        kill(writer, SIGKILL);
        waitpid(writer, NULL, 0);
    } else {
        bench_reader_finish(&reader);
    }
}

static int run_replicate(char **argv)
{
    static struct bench_replica replica;
    static struct load loads[LOADS_MAX];
    const uint32_t count = parse_loads(loads);
    replica = (struct bench_replica){
        .role = options.role == ROLE_WRITER ? BENCH_THREAD_WRITER : BENCH_THREAD_READER,
        .keys = options.keys,
        .hugepages = !options.no_huge,
        .argv = argv,
    };
    parse_port(&replica.spec);
    choose_addresses(&replica);
    load_cluster_keys(replica.cluster_keys);
    if (bench_report_files_check(&options.files) != 0)
        return 2;
    bench_replica_open(&replica);
    if (options.role == ROLE_WRITER) {
        bench_writer_run(&replica);
        return 0;
    }
    run_reader(&replica, loads, count);
    (options.json ? print_json : print_text)(&replica, loads, count);
    return save_histograms(loads, count) == 0 ? 0 : 1;
}

const struct bench_command bench_replicate = {
    "replicate", "key updates from one embedded node to a consumer on another", option_table,
    run_replicate};
