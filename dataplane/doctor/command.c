/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling doctor`: collects the inputs for the checks and prints the findings. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/timex.h>
#include <unistd.h>

#include "dataplane/config/options_load.h"
#include "dataplane/doctor/doctor.h"
#include "dataplane/platform/host_info.h"
#include "lib/host/word.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/commands/stats.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/member.h"
#include "ports/programs/cli/text.h"

#define ARGUMENTS_MAX 128

struct arguments {
    int count;
    char *value[ARGUMENTS_MAX + 1];
    char text[65536];
};

/*
 * Read the running node's command line, so that its flags apply. Change to its working directory,
 * because paths may be relative.
 */
static void read_node_cmdline(const struct sl_doctor *d, struct arguments *args)
{
    char path[64];
    snprintf(path, sizeof(path), "/proc/%u/cmdline", d->pid);
    int count = 0;
    if (!sl_kernel_file_read(d->root, path, args->text, sizeof(args->text) - 1) ||
        strstr(args->text, "starlingd") == NULL)
        return;
    for (char *at = args->text; *at != '\0' && count < ARGUMENTS_MAX; at += strlen(at) + 1)
        args->value[count++] = at;
    args->count = count;
    snprintf(path, sizeof(path), "/proc/%u/cwd", d->pid);
    (void)!chdir(path);
}

/* If `file` is NULL, load the running node's configuration, or else the default file. */
static void load_options(struct sl_doctor *d, const char *file)
{
    static struct arguments args;
    args = (struct arguments){.count = 1, .value = {(char *)"starlingd"}};
    if (file != NULL)
        args = (struct arguments){3, {(char *)"starlingd", (char *)"--config", (char *)file}, ""};
    else if ((d->has & SL_HAS_NODE) != 0)
        read_node_cmdline(d, &args);
    if (sl_options_load(&d->options, args.count, args.value, stderr, d->load_error,
                        sizeof(d->load_error)) == SL_OPTIONS_RUN)
        d->has |= SL_HAS_OPTIONS;
}

static uint64_t sum_rx_packets(const struct sl_stats_snapshot *stats)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < stats->count; i++) {
        if (strcmp(stats->metrics[i].name, "classes.rx_packets") == 0)
            sum += stats->metrics[i].value;
    }
    return sum;
}

/* List the members that reply only to indirect probes, as many as fit in the buffer. */
static int fetch_indirect_members(struct sl_doctor *d, struct sl_cli *cli)
{
    struct sl_member_list members = {.count = 0};
    size_t at = 0;
    int code = sl_member_list_fetch(cli, NULL, &members);
    for (size_t i = 0; i < members.count; i++) {
        const struct sl_member_info *m = &members.all[i];
        char address[SL_ENDPOINT_TEXT_BYTES], one[SL_NAME_BYTES_MAX + 1 + SL_ENDPOINT_TEXT_BYTES];
        sl_text_format_address(address, sl_member_endpoint(m));
        int bytes = snprintf(one, sizeof(one), "%s%s (%s)", at > 0 ? ", " : "", m->name, address);
        if (!m->indirect || at + (size_t)bytes >= sizeof(d->indirect_names))
            continue;
        memcpy(d->indirect_names + at, one, (size_t)bytes + 1);
        at += (size_t)bytes;
    }
    free(members.all);
    return code;
}

/*
 * Select up to SL_SAMPLE_MAX live dual-plane members for the route check. Spread them evenly across
 * the list, because adjacent members may be in the same rack.
 */
static int fetch_member_sample(struct sl_doctor *d, struct sl_cli *cli)
{
    struct sl_member_list members = {.count = 0};
    int code = sl_member_list_fetch(cli, NULL, &members);
    for (size_t i = 0; i < members.count; i++) {
        const struct sl_member_info *m = &members.all[i];
        if (m->self || !sl_word_is_live(m->word) || !sl_endpoint_is_set(&m->second) ||
            i * SL_SAMPLE_MAX < d->sample_count * members.count)
            continue;
        struct sl_doctor_member *sampled = &d->sample[d->sample_count++];
        *sampled = (struct sl_doctor_member){.v4 = m->v4, .v6 = m->v6, .second = m->second};
        snprintf(sampled->name, sizeof(sampled->name), "%s", m->name);
    }
    free(members.all);
    return code;
}

static int fetch_stats(struct sl_doctor *d, struct sl_cli *cli)
{
    static struct sl_stats_snapshot stats;
    int code = sl_stats_fetch(cli, &stats);
    d->indirect = sl_stats_get_value(&stats, "path.indirect_members", "");
    d->missed = sl_stats_get_value(&stats, "drops.count", "RX_MISSED");
    d->received = sum_rx_packets(&stats);
    return code;
}

/*
 * Fetch the statistics of the fast-probe neighbors. The request fails if fast probing is disabled,
 * which is not an error.
 */
static int fetch_neighbors(struct sl_doctor *d, struct sl_cli *cli)
{
    json_auto_t *list = NULL;
    const int code = sl_cli_try_request(cli, "neighbors", NULL, &list);
    for (size_t i = 0; i < json_array_size(list) && i < SL_FASTPROBE_MAX; i++) {
        const json_t *json = json_array_get(list, i);
        struct sl_node_neighbor *n = &d->neighbors.all[d->neighbors.count++];
        SL_JSON_COPY(n->name, json, "name");
        n->figures = (struct sl_fastprobe_stats){
            .state = sl_json_field_equals(json, "state", "down")       ? SL_FASTPROBE_DOWN
                     : sl_json_field_equals(json, "state", "degraded") ? SL_FASTPROBE_DEGRADED
                                                                       : SL_FASTPROBE_UP,
            .round_trip_ns = sl_json_get_u64(json, "rtt_ns"),
            .usual_ns = sl_json_get_u64(json, "baseline_rtt_ns"),
            .lost_ppm = sl_json_get_u64(json, "loss_ppm"),
        };
    }
    return code;
}

/*
 * Return SL_CLI_OK even if no node is running. Other errors are printed, and the checks proceed
 * without the node's state.
 */
static int query_node(struct sl_doctor *d, struct sl_cli *cli)
{
    int error = sl_control_client_open(&cli->client, cli->socket, cli->timeout_ms);
    if (error == -ENOENT || error == -ECONNREFUSED) {
        d->has |= SL_HAS_NO_NODE;
        return SL_CLI_OK;
    }
    if (error != 0)
        return sl_cli_fail_connection(cli, error);
    int code = sl_cli_fetch_info(cli, &d->info);
    if (code == SL_CLI_OK)
        code = fetch_stats(d, cli);
    if (code == SL_CLI_OK)
        code = sl_cli_request(cli, "problems", NULL, &d->verdict);
    if (code == SL_CLI_OK && d->indirect > 0)
        code = fetch_indirect_members(d, cli);
    if (code == SL_CLI_OK && d->info.second_port[0] != '\0')
        code = fetch_member_sample(d, cli);
    if (code == SL_CLI_OK)
        code = fetch_neighbors(d, cli);
    d->pid = cli->client.pid;
    sl_control_client_close(&cli->client);
    if (code != SL_CLI_OK)
        return code;
    d->has |= SL_HAS_NODE;
    d->is_embedded = strstr(d->info.port, SL_CONTROL_EMBEDDED_PORT) == d->info.port;
    return SL_CLI_OK;
}

/*
 * Return true if this process runs as the user who started the node, who owns the control socket.
 * Assume that user is root if no node is running.
 */
static bool is_node_user(const struct sl_doctor *d, const char *socket)
{
    struct stat file;
    return (d->pid != 0 && stat(socket, &file) == 0 ? file.st_uid : 0) == geteuid();
}

/*
 * Compare inodes in /proc/PID/net, which differ per network namespace and are visible to any user.
 */
static bool is_in_node_netns(const struct sl_doctor *d)
{
    char path[64];
    struct stat own, node_netns;
    snprintf(path, sizeof(path), "/proc/%u/net/dev", d->pid);
    return stat(path, &node_netns) != 0 || stat("/proc/self/net/dev", &own) != 0 ||
           own.st_ino == node_netns.st_ino;
}

static int collect_inputs(struct sl_doctor *d, struct sl_cli *cli, const char *file)
{
    struct timex clock = {.modes = 0};
    d->root = "";
    if (file != NULL)
        load_options(d, file);
    int code = query_node(d, cli);
    if (file == NULL && !d->is_embedded)
        load_options(d, NULL);
    if (is_node_user(d, cli->socket))
        d->has |= SL_HAS_NODE_USER;
    if (is_in_node_netns(d))
        d->has |= SL_HAS_NODE_NETNS;
    d->find_usable_cpus = sl_cpus_get_usable;
    d->can_allocate_hugepages = sl_huge_pages_are_free;
    d->clock_is_unsynced = adjtimex(&clock) >= 0 && (clock.status & STA_UNSYNC) != 0;
    return code;
}

/*
 * Return true if a relevant check was skipped. Checks for a stopped node are irrelevant while one
 * is running, and vice versa.
 */
static bool is_check_skipped(const struct sl_doctor *d, const struct sl_doctor_check *check)
{
    uint32_t lacking = check->needs & ~d->has;
    return (lacking & (SL_HAS_OPTIONS | SL_HAS_NODE_USER | SL_HAS_NODE_NETNS)) != 0 ||
           (lacking != 0 && (d->has & (SL_HAS_NODE | SL_HAS_NO_NODE)) == 0);
}

static int print_json(const struct sl_cli *cli, const struct sl_doctor *d,
                      const struct sl_findings *f)
{
    json_t *findings = json_array(), *skipped = json_array();
    for (uint32_t i = 0; i < f->count; i++) {
        const struct sl_finding *one = &f->list[i];
        json_array_append_new(findings,
                              json_pack("{s:s, s:s, s:o}", "level", sl_log_level_name(one->level),
                                        "check", one->check, "text", sl_json_from_text(one->text)));
    }
    for (uint32_t i = 0; i < sl_doctor_check_count; i++) {
        if (is_check_skipped(d, &sl_doctor_checks[i]))
            json_array_append_new(skipped, json_string(sl_doctor_checks[i].name));
    }
    return sl_cli_print_json(cli,
                             json_pack("{s:b, s:o, s:o}", "node", (d->has & SL_HAS_NODE) != 0,
                                       "findings", findings, "skipped", skipped),
                             JSON_INDENT(2));
}

static void print_skipped_checks(const struct sl_doctor *d)
{
    uint32_t count = 0;
    if ((d->has & SL_HAS_OPTIONS) == 0) {
        puts(d->is_embedded
                 ? "The node is embedded in an application, so its configuration was not checked."
                 : "Most checks were skipped because the configuration could not be loaded.");
        return;
    }
    for (uint32_t i = 0; i < sl_doctor_check_count; i++) {
        if (is_check_skipped(d, &sl_doctor_checks[i]))
            printf("%s%s", count++ == 0 ? "Skipped: " : ", ", sl_doctor_checks[i].name);
    }
    if (count == 0)
        return;
    if ((d->has & SL_HAS_NODE_NETNS) == 0)
        printf("; the node is in another network namespace, so run this command under `nsenter -t "
               "%u -n`.\n",
               d->pid);
    else if ((d->has & SL_HAS_NODE_USER) == 0)
        puts("; run this command as the node's user.");
    else
        puts("; the node did not respond.");
}

static void print_text(const struct sl_cli *cli, const struct sl_doctor *d,
                       const struct sl_findings *findings)
{
    for (uint32_t i = 0; i < findings->count; i++) {
        char clean[SL_TEXT_CLEAN_BYTES];
        sl_text_sanitize(clean, sizeof(clean), findings->list[i].text);
        printf("%s: %s: %s\n", sl_log_level_name(findings->list[i].level), findings->list[i].check,
               clean);
    }
    if (findings->omitted > 0)
        printf("%u more findings are not shown.\n", findings->omitted);
    if ((d->has & SL_HAS_NO_NODE) != 0)
        printf("No node is running at %s; only the host and configuration were checked.\n",
               cli->socket);
    print_skipped_checks(d);
    if (findings->count == 0)
        puts("No findings.");
    else
        puts("See `man starling-alarms` for details.");
}

/*
 * Read the default paths from the configuration file. An invalid file is fatal, except to `doctor`,
 * which reports it as a finding.
 */
static void load_config(struct sl_cli *cli)
{
    static struct sl_doctor loaded;
    load_options(&loaded, cli->config);
    if ((loaded.has & SL_HAS_OPTIONS) == 0) {
        if (cli->command != &sl_cli_doctor)
            exit(sl_cli_fail(cli, SL_CLI_USAGE, "%s", loaded.load_error));
        return;
    }
    cli->key_file = loaded.options.key_file;
    if (!cli->has_socket_option)
        cli->socket = loaded.options.control_socket;
}

void (*const sl_cli_config_loader)(struct sl_cli *cli) = load_config;

static int run_doctor(struct sl_cli *cli, int argc, char **argv)
{
    static struct sl_doctor doctor;
    static struct sl_findings findings;
    sl_cli_expect_no_arguments(cli, argc, argv);
    int code = collect_inputs(&doctor, cli, cli->config);
    sl_doctor_run_checks(&doctor, &findings);
    if (cli->json)
        print_json(cli, &doctor, &findings);
    else
        print_text(cli, &doctor, &findings);
    return sl_findings_need_action(&findings) ? SL_CLI_REFUSED : code;
}

const struct sl_cli_command sl_cli_doctor = {
    .name = "doctor",
    .group = SL_CLI_GROUP_MONITORING,
    .arguments = "",
    .summary = "Diagnose problems with the host, configuration, and node",
    .help = "The command changes nothing. It exits with 1 if it reports an error or a warning;\n"
            "notices are advisory. Without --config, it checks the running node's configuration\n"
            "or, if there is none, " SL_OPTIONS_FILE ".\n",
    .examples = "  starling doctor\n"
                "  starling doctor -c starlingd.conf\n",
    .run = run_doctor,
};
