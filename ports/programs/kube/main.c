/* SPDX-License-Identifier: BSD-3-Clause */
/* Entry point of starling-kube: the controller, the init container, and the pruning sidecar. */
#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <microhttpd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/version.h"
#include "ports/management/control/socket_path.h"
#include "ports/os/dns/resolver.h"
#include "ports/os/log.h"
#include "ports/os/loop.h"
#include "ports/os/process.h"
#include "ports/programs/kube/connections.h"
#include "ports/programs/kube/controller.h"
#include "ports/programs/kube/prune.h"

#define ACCOUNT      "/var/run/secrets/kubernetes.io/serviceaccount"
#define METRICS_PORT 7981
#define SEED         "starling" /* seed name: the Helm chart's headless Service */
/* Maximum wait for the seed name to resolve. CoreDNS may cache a negative answer for 30 s. */
#define SEED_WAIT_NS (40 * SL_SECOND_NS)
/*
 * The liveness check fails if the control loop makes no progress for this long, which far exceeds
 * the request timeouts of one round.
 */
#define STALL_NS     (30 * SL_SECOND_NS)

static const char help[] =
    "Usage: starling-kube --node NAME [OPTION...]\n\n"
    "Remove the pods of failed Nodes from their Services. Deploy it with the Helm chart.\n\n"
    "  --node NAME                Name of the Kubernetes Node that this pod runs on\n"
    "  --dry-run                  Report failures without marking pods as not ready\n"
    "  --write-config FILE        Write the Node's name, zone, and $STARLINGD_CONFIG, then exit\n"
    "  --prune                    Only remove the dead members of deleted Nodes\n"
    "  --socket PATH              Control socket for --prune\n"
    "                             (default: $STARLING_SOCKET or " SL_CONTROL_SOCKET ")\n"
    "  --service-account-dir DIR  Directory that contains ca.crt and token\n"
    "                             (default: " ACCOUNT ")\n"
    "  -V, --version              Print the version\n"
    "  -h, --help                 Print this help\n\n"
    "Exit status: 1 on a startup failure, 2 on a usage error.\n";

static struct sl_kube_controller controller;

/* ---- Init container ---- */

/*
 * Write starlingd's configuration file and return an exit code. Retry until the API server
 * responds, because kube-proxy may not be running yet.
 */
static int write_daemon_config(const char *path)
{
    const char *zone = "", *common = getenv("STARLINGD_CONFIG");
    json_auto_t *node = NULL;
    struct sl_endpoint seed;
    while ((node = sl_kube_request(&controller.api, "GET", NULL, "/api/v1/nodes/%s",
                                   controller.own_name)) == NULL)
        sleep(1);
    json_unpack(node, "{s:{s:{s:s}}}", "metadata", "labels", "topology.kubernetes.io/zone", &zone);
    FILE *file = fopen(path, "we");
    if (file != NULL)
        fprintf(file, "[node]\nname = %s\nzone = %s\n[join]\nseeds = " SEED "\n%s\n",
                controller.own_name, zone[0] != '\0' ? zone : "default",
                common != NULL ? common : "");
    if (file == NULL || fclose(file) != 0) {
        SL_LOG(SL_LOG_ERROR, "%s: %s; mount a writable volume there", path, strerror(errno));
        return 1;
    }
    /* Wait until the seed name resolves. Otherwise the first pods would raise a DNS alarm. */
    const uint64_t until_ns = sl_loop_now_ns() + SEED_WAIT_NS;
    while (sl_dns_lookup_host(SEED, 1, &seed, 1) <= 0 && sl_loop_now_ns() < until_ns)
        sleep(1);
    return 0;
}

/* ---- Metrics and health endpoints (libmicrohttpd thread) ---- */

#define COUNTER(name, text) \
    "# HELP starling_kube_" name " " text "\n# TYPE starling_kube_" name " counter\n"

static void print_value(FILE *out, const char *name, const uint64_t *value)
{
    fprintf(out, "starling_kube_%s %" PRIu64 "\n", name, __atomic_load_n(value, __ATOMIC_RELAXED));
}

/*
 * Liveness ignores whether the servers are reachable: a restart would not fix that, and the restart
 * backoff would delay recovery.
 */
static bool is_live(void)
{
    return sl_loop_now_ns() <
           __atomic_load_n(&controller.last_round_ns, __ATOMIC_RELAXED) + STALL_NS;
}

static bool is_ready(void)
{
    return is_live() && __atomic_load_n(&controller.reaches_starling, __ATOMIC_RELAXED);
}

static void print_metrics(FILE *out)
{
    fputs(COUNTER("decisions_total", "Decisions about unresponsive nodes, by outcome."), out);
#define PRINT(name, label, text)                               \
    print_value(out, "decisions_total{outcome=\"" label "\"}", \
                &controller.outcomes[SL_KUBE_##name]);
    SL_KUBE_OUTCOMES(PRINT)
    fputs(COUNTER("pods_marked_total", "Pods that this replica has marked as not ready."), out);
    print_value(out, "pods_marked_total", &controller.pods_marked);
    fputs(COUNTER("failed_requests_total", "Number of requests that timed out or were refused."),
          out);
    print_value(out, "failed_requests_total{to=\"kubernetes\"}", &controller.api.failures);
    print_value(out, "failed_requests_total{to=\"starling\"}", &controller.starling.failures);
    fprintf(out,
            "# HELP starling_kube_operational Whether this replica reaches Starling and the API "
            "server.\n"
            "# TYPE starling_kube_operational gauge\n"
            "starling_kube_operational %d\n",
            is_ready() && __atomic_load_n(&controller.reaches_api, __ATOMIC_RELAXED));
}

static enum MHD_Result handle_http_request(void *context, struct MHD_Connection *connection,
                                           const char *path, const char *method,
                                           const char *version, const char *body,
                                           size_t *body_bytes, void **request_context)
{
    char text[4096];
    (void)context, (void)method, (void)version, (void)body, (void)body_bytes, (void)request_context;
    FILE *out = fmemopen(text, sizeof(text), "w");
    if (out == NULL)
        return MHD_NO;
    print_metrics(out);
    fclose(out);
    struct MHD_Response *reply =
        MHD_create_response_from_buffer(strlen(text), text, MHD_RESPMEM_MUST_COPY);
    if (reply == NULL)
        return MHD_NO;
    const bool is_ok =
        (strcmp(path, "/ready") != 0 || is_ready()) && (strcmp(path, "/live") != 0 || is_live());
    MHD_add_response_header(reply, "Content-Type", "text/plain; version=0.0.4");
    const enum MHD_Result result = MHD_queue_response(connection, is_ok ? 200 : 503, reply);
    MHD_destroy_response(reply);
    return result;
}

static bool serve_metrics(unsigned flags)
{
    return MHD_start_daemon(MHD_USE_AUTO_INTERNAL_THREAD | flags, METRICS_PORT, NULL, NULL,
                            handle_http_request, NULL, MHD_OPTION_CONNECTION_LIMIT,
                            2 * SL_KUBE_CONNECTIONS_MAX, MHD_OPTION_NOTIFY_CONNECTION,
                            sl_kube_track_connection, NULL, MHD_OPTION_CONNECTION_TIMEOUT, 5u,
                            MHD_OPTION_END) != NULL;
}

/* ---- Startup ---- */

/* Log without the daemon's usual prefix. Kubernetes adds the timestamp and container name. */
static void print_log_line(void *context, enum sl_log_level level, const char *text)
{
    (void)context;
    fprintf(stderr, "%s: %s\n", sl_log_level_name(level), text);
}

/* Run the control loop. Returns an exit code only if startup fails. */
static int run_controller(void)
{
    controller.own_namespace = getenv("POD_NAMESPACE");
    if (controller.own_namespace == NULL) {
        SL_LOG(SL_LOG_ERROR, "POD_NAMESPACE must be set; deploy this program with the Helm chart");
        return 1;
    }
    if (sl_kube_client_open(&controller.starling, NULL) != 0)
        return 1;
    if (!serve_metrics(MHD_USE_DUAL_STACK) && !serve_metrics(0)) {
        SL_LOG(SL_LOG_ERROR,
               "cannot listen on TCP port %d; check whether another program is using the port",
               METRICS_PORT);
        return 1;
    }
    SL_LOG(SL_LOG_NOTICE, "started%s", controller.marks_pods ? "" : " in dry-run mode");
    for (;;) {
        const uint64_t ns = sl_kube_controller_run_round(&controller);
        const struct timespec next = {(time_t)(ns / SL_SECOND_NS), (long)(ns % SL_SECOND_NS)};
        clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &next, NULL);
    }
}

int main(int argc, char **argv)
{
    static const struct option options[] = {{"node", required_argument, NULL, 'n'},
                                            {"dry-run", no_argument, NULL, 'd'},
                                            {"write-config", required_argument, NULL, 'c'},
                                            {"prune", no_argument, NULL, 'p'},
                                            {"socket", required_argument, NULL, 's'},
                                            {"service-account-dir", required_argument, NULL, 'A'},
                                            {"version", no_argument, NULL, 'V'},
                                            {"help", no_argument, NULL, 'h'},
                                            {NULL, 0, NULL, 0}};
    const char *account = ACCOUNT, *config_path = NULL, *socket_path = sl_control_default_socket();
    bool should_prune = false;
    int opt;
    controller.marks_pods = true;
    sl_process_ensure_stdio();
    while ((opt = getopt_long(argc, argv, "hV", options, NULL)) != -1 && opt != '?') {
        if (opt == 'n')
            controller.own_name = optarg;
        else if (opt == 'd')
            controller.marks_pods = false;
        else if (opt == 'c')
            config_path = optarg;
        else if (opt == 'p')
            should_prune = true;
        else if (opt == 's')
            socket_path = optarg;
        else if (opt == 'A')
            account = optarg;
        else if (opt == 'V')
            return printf("starling-kube %s\n", sl_build_version) < 0;
        else
            return fputs(help, stdout) < 0;
    }
    if (opt == '?' || optind < argc || controller.own_name == NULL) {
        fputs(help, stderr);
        return 2;
    }
    sl_log_set_thread_sink(&(const struct sl_log_sink){.on_message = print_log_line});
    signal(SIGPIPE, SIG_IGN);
    sl_process_exit_on_signals();
    if (sl_kube_client_open(&controller.api, account) != 0)
        return 1;
    if (should_prune)
        sl_kube_prune_run(&controller.api, socket_path);
    return config_path != NULL ? write_daemon_config(config_path) : run_controller();
}
