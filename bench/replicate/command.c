/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling-bench replicate`: options, the local peer processes, and reporting. */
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
/* Defaults of --keys and --window. Each signed update takes over a millisecond. */
#define SESSIONS       1000000
#define KEYS           100000
#define SIGNED_KEYS    2000
#define WINDOW         2048
#define SIGNED_WINDOW  128
/* Default addresses on a poll-mode port, from the range for benchmarks (RFC 2544). */
#define READER_ADDRESS "198.18.0.1"
#define WRITER_ADDRESS "198.18.0.2"
/* An abstract socket leaves no file behind. */
#define LOCAL_MEMIF    "memif:/tmp/starling-bench.%d,socket-abstract=yes,role=%s"

enum role { ROLE_BOTH, ROLE_READER, ROLE_WRITER };
static const char *const role_names[] = {"both", "reader", "writer", NULL};

static struct {
    const char *port, *address, *peer, *key_file, *loads;
    uint32_t role, nodes, writers, peer_number, keys, window, trial_ms, repetitions;
    struct bench_files files;
    bool overwrite, sign, default_limits, write_queue, json, no_huge;
} options = {.port = "memif",
             .loads = "peak,90%,50%,10%,1000",
             .nodes = 2,
             .writers = 1,
             .trial_ms = 1000,
             .repetitions = 3};

static const struct bench_option option_table[] = {
    {"port", BENCH_OPTION_TEXT, &options.port, 0, 0, NULL,
     "memif (default) or udp; with --role, udp or a poll-mode port.device such as "
     "pci:0000:3b:00.0"},
    {"nodes", BENCH_OPTION_NUMBER, &options.nodes, 2, BENCH_PEERS_MAX + 1, NULL,
     "processes on this host, including the reader; more than 2 require --overwrite and --port "
     "udp"},
    {"writers", BENCH_OPTION_NUMBER, &options.writers, 1, BENCH_PEERS_MAX, NULL,
     "nodes that share the keys and the load; default 1, and at most all but the reader"},
    {"sign", BENCH_OPTION_FLAG, &options.sign, 0, 0, NULL,
     "enable signing, which covers each update only with --overwrite; the same on all nodes"},
    {"overwrite", BENCH_OPTION_FLAG, &options.overwrite, 0, 0, NULL,
     "overwrite the writers' own keys, instead of opening and closing sessions in a table; the "
     "same on all nodes"},
    {"default-limits", BENCH_OPTION_FLAG, &options.default_limits, 0, 0, NULL,
     "keep the bandwidth limits of the lan profile; the same on all nodes"},
    {"keys", BENCH_OPTION_NUMBER, &options.keys, 1000, 4000000, NULL,
     "live keys in total, the same on all nodes; default 1000000 sessions, or with --overwrite "
     "100000 keys (2000 if signed)"},
    {"loads", BENCH_OPTION_TEXT, &options.loads, 0, 0, NULL,
     "list of peak, percentages of the peak, and writes per second (peak,90%,50%,10%,1000)"},
    {"write-queue", BENCH_OPTION_FLAG, &options.write_queue, 0, 0, NULL,
     "write from another core than worker 0's; requires a poll-mode port"},
    {"window", BENCH_OPTION_NUMBER, &options.window, 128, 1000000, NULL,
     "updates in flight at the peak; default 2048, or 128 with --overwrite --sign"},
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
    {"peer-number", BENCH_OPTION_NUMBER, &options.peer_number, 0, BENCH_PEERS_MAX - 1, NULL,
     "set by --nodes for the processes that it starts"},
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

/* What is measured after all loads. */
struct outcome {
    uint64_t compared_keys;
    struct bench_memory memory; /* the reader's */
    uint64_t refill_ns;         /* 0 without a table */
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

static void check_node_counts(void)
{
    if (options.writers >= options.nodes)
        errx(2,
             "--writers %u: expected at most %u, because the reader does not write; raise --nodes",
             options.writers, options.nodes - 1);
    if (options.nodes > 2 && (options.role == ROLE_READER || strcmp(options.port, "udp") != 0))
        errx(2, "--nodes %u requires --port udp, without --role", options.nodes);
    if (options.nodes > 2 && !options.overwrite)
        errx(2, "--nodes %u requires --overwrite", options.nodes);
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

/* ---- the local peers ---- */

/* Replace this process with a peer. It inherits the cluster key in the anonymous file `key_fd`. */
static void exec_peer(const struct bench_replica *reader, uint32_t peer, int key_fd, pid_t parent)
{
    char port[128] = "udp", seed[64], key_file[32], keys[32], nodes[32], number[32];
    if (reader->dpdk != NULL)
        snprintf(port, sizeof(port), LOCAL_MEMIF, parent, "client");
    snprintf(seed, sizeof(seed), "%s", sl_endpoint_text(&reader->address).text);
    snprintf(key_file, sizeof(key_file), "/proc/self/fd/%d", key_fd);
    snprintf(keys, sizeof(keys), "--keys=%u", reader->keys);
    snprintf(nodes, sizeof(nodes), "--nodes=%u", reader->nodes);
    snprintf(number, sizeof(number), "--peer-number=%u", peer);
    const char *flags[4] = {NULL}, **flag = flags;
    if (!reader->hugepages)
        *flag++ = "--no-huge";
    if (reader->signs)
        *flag++ = "--sign";
    if (!reader->has_table)
        *flag++ = "--overwrite";
    if (reader->has_default_limits)
        *flag++ = "--default-limits";
    execl("/proc/self/exe", "starling-bench", "replicate", "--role=writer", "--port", port,
          "--peer", seed, "--key-file", key_file, keys, nodes, number, flags[0], flags[1], flags[2],
          flags[3], NULL);
}

static pid_t spawn_peer(const struct bench_replica *reader, uint32_t peer)
{
    const int key_fd = memfd_create("keys", 0);
    if (key_fd < 0 || fchmod(key_fd, 0600) != 0 || dprintf(key_fd, "%s", reader->cluster_keys) < 0)
        err(1, "cannot pass the key to peer %u", peer);
    const pid_t parent = getpid(), pid = fork();
    if (pid < 0)
        err(1, "cannot start peer %u", peer);
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        sched_setaffinity(0, sizeof(reader->cpus), &reader->cpus);
        exec_peer(reader, peer, key_fd, parent);
        _exit(1);
    }
    close(key_fd);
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
    sum->peers.cpu_ns += trial->peers.cpu_ns;
    sum->reader.cpu_ns += trial->reader.cpu_ns;
    sum->peers.sent_bytes += trial->peers.sent_bytes;
    sum->reader.sent_bytes += trial->reader.sent_bytes;
}

static void measure_load(struct bench_reader *reader, struct load *load, double peak_per_s)
{
    double per_s[BENCH_TRIALS_MAX] = {0};
    if (load->percent != 0)
        load->rate = (uint32_t)SL_MAX(peak_per_s * load->percent / 100, 1.0);
    const struct bench_request request = {
        .type = options.overwrite ? BENCH_REQUEST_OVERWRITE : BENCH_REQUEST_CHURN,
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

/* Return the mean over the nodes other than the reader. */
static double peer_cpu_ns(const struct load *load)
{
    return per_update(load, load->sum.peers.cpu_ns) / (options.nodes - 1);
}

/* Return the bytes that all nodes sent, per update and node that receives it. */
static double wire_bytes(const struct load *load)
{
    return per_update(load, load->sum.peers.sent_bytes + load->sum.reader.sent_bytes) /
           (options.nodes - 1);
}

static double per_cpu_s(const struct load *load)
{
    return 1e9 / per_update(load, load->sum.peers.cpu_ns + load->sum.reader.cpu_ns);
}

static double per_key(uint64_t total)
{
    return (double)total / options.keys;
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
    json_t *costs =
        json_pack("{s:f, s:f, s:f, s:I, s:{s:f, s:f, s:f, s:f}}", "writer_cpu_ns",
                  peer_cpu_ns(load), "reader_cpu_ns", per_update(load, sum->reader.cpu_ns),
                  "wire_bytes", wire_bytes(load), "clock_error_ns", (json_int_t)sum->clock_error_ns,
                  "latency_ns", "p50", latency_ns(load, 50), "p99", latency_ns(load, 99), "p99.9",
                  latency_ns(load, 99.9), "max", latency_ns(load, 100));
    json_object_update_new(result, costs);
    return result;
}

static void print_json(const struct bench_replica *replica, const struct load *loads,
                       uint32_t count, const struct outcome *outcome)
{
    json_t *rows = json_array();
    for (uint32_t i = 0; i < count; i++)
        json_array_append_new(rows, load_json(&loads[i]));
    json_t *result = json_pack("{s:s, s:s%, s:i, s:i, s:b, s:b, s:b}", "kind", "replicate", "port",
                               options.port, strcspn(options.port, ":"), "nodes", options.nodes,
                               "writers", options.writers, "signed", options.sign, "overwrite",
                               options.overwrite, "default_limits", options.default_limits);
    json_t *trials = json_pack(
        "{s:i, s:i, s:b, s:b, s:b, s:i, s:i, s:I, s:o}", "keys", options.keys, "window",
        options.window, "write_queue", options.write_queue, "hugepages", replica->hugepages,
        "shares_cpus", shares_cpus(replica), "trials", options.repetitions, "trial_ms",
        options.trial_ms, "compared_keys", (json_int_t)outcome->compared_keys, "loads", rows);
    json_object_update_new(result, trials);
    if (!options.overwrite)
        json_object_update_new(result,
                               json_pack("{s:f, s:f, s:f}", "reserved_bytes",
                                         per_key(outcome->memory.reserved_bytes), "resident_bytes",
                                         per_key(outcome->memory.resident_bytes), "refill_s",
                                         (double)outcome->refill_ns / 1e9));
    bench_json_print(result);
}

static void print_row(const struct load *load)
{
    const struct bench_delivery *sum = &load->sum;
    printf("  %-9s %11.0f %9.0f %9.0f %9.0f %6.1f %9.1f %9.1f %9.1f %9.2f %9" PRIu64 "\n",
           load->name, load->per_s.median, per_cpu_s(load), peer_cpu_ns(load),
           per_update(load, sum->reader.cpu_ns), wire_bytes(load), latency_ns(load, 50) / 1e3,
           latency_ns(load, 99) / 1e3, latency_ns(load, 99.9) / 1e3,
           100 - 100 / per_update(load, sum->accepted), sum->rejected);
}

static void print_text(const struct bench_replica *replica, const struct load *loads,
                       uint32_t count, const struct outcome *outcome)
{
    uint64_t clock_error_ns = 0;
    printf("%s %u %s%s over %.*s: encrypted, %s hugepages, %u trials of %u ms\n",
           options.overwrite ? "Overwriting" : "Opening and closing", options.keys,
           options.overwrite ? "keys" : "live sessions in a table",
           options.write_queue ? " through a write queue" : "", (int)strcspn(options.port, ":"),
           options.port, replica->hugepages ? "with" : "without", options.repetitions,
           options.trial_ms);
    printf("  %u nodes, of which %u write%s, %s, %s bandwidth limits\n", options.nodes,
           options.writers, options.writers == 1 ? "s" : "", options.sign ? "signed" : "unsigned",
           options.default_limits ? "with the default" : "without");
    printf("  %-9s %11s %9s %9s %9s %6s %9s %9s %9s %9s %9s\n", "load", "delivered/s", "per CPU s",
           "writer ns", "reader ns", "bytes", "p50 us", "p99 us", "p99.9 us", "skipped %",
           "rejected");
    for (uint32_t i = 0; i < count; i++) {
        print_row(&loads[i]);
        clock_error_ns = SL_MAX(clock_error_ns, loads[i].sum.clock_error_ns);
    }
    printf("  CPU time%s and wire bytes are per delivered update.\n",
           replica->dpdk != NULL ? " (without empty polls)" : "");
    if (options.nodes > 2)
        puts("  \"writer ns\" and \"bytes\" are divided by the number of the reader's peers.");
    if (!options.overwrite)
        printf("  Per session, the standby has reserved %.0f bytes, and %.0f are resident. After a "
               "restart, it was refilled in %.2f s.\n",
               per_key(outcome->memory.reserved_bytes), per_key(outcome->memory.resident_bytes),
               (double)outcome->refill_ns / 1e9);
    printf("  At the end, all nodes had the same %" PRIu64 " keys and values.\n",
           outcome->compared_keys);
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

static struct outcome run_reader(struct bench_replica *replica, struct load *loads, uint32_t count)
{
    const bool is_local = options.role == ROLE_BOTH;
    const uint32_t local_peers = is_local ? options.nodes - 1 : 0;
    struct bench_reader reader = {.replica = replica,
                                  .shares_clock = is_local,
                                  .writers = options.writers,
                                  .window = options.window};
    pid_t pids[BENCH_PEERS_MAX];
    for (uint32_t peer = 0; peer < local_peers; peer++)
        pids[peer] = spawn_peer(replica, peer);
    bench_progress("waiting for the other nodes and their keys");
    bench_reader_prepare(&reader);
    for (uint32_t i = 0; i < count; i++)
        measure_load(&reader, &loads[i], loads[0].per_s.median);
    bench_progress("comparing the copies");
    struct outcome outcome = {.memory = bench_replica_memory(replica)};
    outcome.compared_keys = bench_reader_compare_copies(&reader);
    if (replica->has_table) {
        bench_progress("refilling a restarted standby");
        outcome.refill_ns = bench_reader_measure_refill(&reader);
        outcome.compared_keys = bench_reader_compare_copies(&reader);
    }
    bench_progress_end();
    if (!is_local)
        bench_reader_finish(&reader);
    for (uint32_t peer = 0; peer < local_peers; peer++) {
        kill(pids[peer], SIGKILL);
        waitpid(pids[peer], NULL, 0);
    }
    return outcome;
}

static int run_replicate(char **argv)
{
    static struct bench_replica replica;
    static struct load loads[LOADS_MAX];
    const uint32_t count = parse_loads(loads);
    check_node_counts();
    const bool signs_updates = options.sign && options.overwrite;
    if (options.keys == 0 && !options.overwrite)
        options.keys = SESSIONS;
    if (options.keys == 0)
        options.keys = signs_updates ? SIGNED_KEYS : KEYS;
    if (options.window == 0)
        options.window = signs_updates ? SIGNED_WINDOW : WINDOW;
    replica = (struct bench_replica){
        .role = options.role == ROLE_WRITER ? BENCH_THREAD_WRITER : BENCH_THREAD_READER,
        .keys = options.keys,
        .nodes = options.nodes,
        .peer = options.peer_number,
        .hugepages = !options.no_huge,
        .signs = options.sign,
        .has_table = !options.overwrite,
        .has_default_limits = options.default_limits,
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
    const struct outcome outcome = run_reader(&replica, loads, count);
    (options.json ? print_json : print_text)(&replica, loads, count, &outcome);
    return save_histograms(loads, count) == 0 ? 0 : 1;
}

const struct bench_command bench_replicate = {
    "replicate", "sessions or key updates from embedded nodes to a consumer on another",
    option_table, run_replicate};
