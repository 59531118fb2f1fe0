/* SPDX-License-Identifier: BSD-3-Clause */
/* The commands about the node itself: `info`, `health`, `tags` and `reload`. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/api/macros.h"
#include "lib/api/service.h"
#include "lib/api/tags.h"
#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/cli/member.h"
#include "ports/cli/stats.h"
#include "ports/cli/text.h"
#include "ports/modules/authority/cli/revocation.h"
#include "ports/os/clocks.h"
#include "ports/os/plain_text.h"

/* ---- info ---- */

static void print_line(const char *label, const char *text)
{
    printf("%-12s %s\n", label, sl_text_safe(text).text);
}

static void print_alarm(const struct sl_alarm *t)
{
    char line[sizeof(*t)], since[16];
    time_t seconds = (time_t)(t->since_ns / SL_SECOND_NS);
    struct tm local;
    localtime_r(&seconds, &local);
    strftime(since, sizeof(since), "%T", &local);
    snprintf(line, sizeof(line), "%s since %s: %s; %s", t->kind, since, t->text, t->advice);
    print_line("alarm", line);
}

static void print_revocation(const struct sl_node_info *info)
{
    char text[SL_REVOCATION_TEXT_BYTES];
    if (!info->self.revoked)
        return;
    sl_revocation_text(text, info);
    print_line("revoked", text);
}

static void print_members(const struct sl_node_info *info)
{
    char counts[SL_MEMBER_COUNTS_BYTES];
    sl_member_counts_text(counts, info);
    printf("%-12s %s; room for %u\n", "members", counts, info->max_members);
}

static void print_state(const struct sl_stats_read *stats)
{
    char text[SL_STATS_LINE_BYTES];
    sl_stats_state_text(text, stats);
    print_line("state", text);
    if (sl_stats_ages_text(text, stats))
        print_line("age", text);
    if (sl_stats_spread_text(text, stats))
        print_line("spread", text);
}

static int print_text(const struct sl_cli *cli, const struct sl_node_info *info,
                      const struct sl_stats_read *stats)
{
    const struct sl_member_info *self = &info->self;
    char endpoint[SL_ENDPOINT_TEXT_BYTES], incarnation[SL_INCARNATION_TEXT_BYTES], uptime[32];
    sl_text_incarnation(incarnation, self->word);
    sl_text_duration(uptime, sizeof(uptime), info->uptime_ns);
    print_revocation(info);
    print_line("name", self->name);
    printf("%-12s %016" PRIx64 "\n", "id", self->id);
    print_line("cluster", info->cluster);
    print_line("zone", self->zone);
    print_line("phase", sl_phase_name(info->phase));
    if (info->phase == SL_PHASE_JOINING && info->waits_for[0] != '\0')
        print_line("progress", info->waits_for);
    print_line("service", self->revoked ? "none, because members refuse this node"
                                        : sl_service_name((enum sl_service)self->service));
    print_line("incarnation", incarnation);
    sl_text_endpoint(endpoint, sl_member_endpoint_of(self, false));
    if (endpoint[0] != '\0')
        print_line("address", endpoint);
    sl_text_endpoint(endpoint, sl_member_endpoint_of(self, true));
    if (endpoint[0] != '\0')
        print_line("address6", endpoint);
    print_line("profile", info->profile);
    print_line("port", info->port);
    print_line("link", info->link);
    if (info->second_port[0] != '\0') {
        print_line("port b", info->second_port);
        print_line("link b", info->second_link);
    }
    print_line("security", info->security);
    print_members(info);
    print_state(stats);
    printf("%-12s %016" PRIx64 "\n", "view hash", info->view_hash);
    printf("%-12s %u\n", "workers", info->workers);
    printf("%-12s %s, process %u\n", "running for", uptime, cli->client.pid);
    print_line("version", info->version);
    for (uint32_t i = 0; i < info->alarm_count; i++)
        print_alarm(&info->alarms[i]);
    return SL_CLI_OK;
}

static int run_info(struct sl_cli *cli, int argc, char **argv)
{
    static struct sl_stats_read stats; /* larger than a stack should hold */
    struct sl_node_info info;
    sl_cli_no_arguments(cli, argc, argv);
    json_auto_t *answer = NULL;
    int code = sl_cli_ask(cli, "info", NULL, &answer);
    if (code == SL_CLI_OK)
        code = sl_stats_fetch(cli, &stats);
    if (code != SL_CLI_OK)
        return code;
    sl_info_read(answer, &info);
    if (!cli->json)
        return print_text(cli, &info, &stats);
    json_object_set_new(answer, "state", sl_stats_state_json(&stats));
    return sl_cli_print_json(cli, json_incref(answer), JSON_INDENT(2));
}

const struct sl_cli_command sl_cli_info = {
    .name = "info",
    .arguments = "",
    .summary = "Shows the node's identity, its state and its alarms.",
    .help = "",
    .run = run_info,
};

/* ---- health ---- */

#define MAINTENANCE_NS (30ull * 60 * SL_SECOND_NS)

static uint64_t parse_time(const struct sl_cli *cli, const char *text)
{
    uint64_t for_ns;
    if (!sl_quantity_parse(text, sl_time_units, &for_ns) || for_ns == 0 ||
        for_ns > SL_MAINTENANCE_NS_MAX)
        sl_cli_usage(cli,
                     "--for '%s' is not a time of up to %lluh; write a whole number and its unit, "
                     "such as 30m",
                     text, SL_MAINTENANCE_NS_MAX / 3600000000000);
    return for_ns;
}

static uint32_t parse_service(const struct sl_cli *cli, const char *word)
{
    const uint32_t service = sl_service_named(word);
    if (service == SL_SERVICE_COUNT)
        sl_cli_usage(cli, "'%s' is not one of serving, draining, maintenance", word);
    return service;
}

static const struct option options[] = {{"for", required_argument, NULL, 'f'},
                                        {"check", no_argument, NULL, 'c'},
                                        {"force", no_argument, NULL, 'F'},
                                        SL_CLI_OPTIONS};

/* Without a word, `service` is SL_SERVICE_COUNT. */
static struct sl_service_command take_arguments(struct sl_cli *cli, int argc, char **argv,
                                                bool *check, bool *force)
{
    struct sl_service_command out = {0};
    for (int option; (option = sl_cli_next_option(cli, argc, argv)) != -1;) {
        if (option == 'c')
            *check = true;
        else if (option == 'F')
            *force = true;
        else
            out.for_ns = parse_time(cli, optarg);
    }
    if (*check && (optind < argc || out.for_ns != 0))
        sl_cli_usage(cli, "--check announces nothing; leave out the other arguments");
    if (argc - optind > 1)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 1]);
    if (optind == argc && out.for_ns != 0)
        sl_cli_usage(cli, "--for: draining or maintenance?");
    if (optind == argc)
        return (struct sl_service_command){.service = SL_SERVICE_COUNT};
    out.service = parse_service(cli, argv[optind]);
    if (out.service == SL_SERVICE_SERVING && out.for_ns != 0)
        sl_cli_usage(cli, "--for does not apply to serving, which has no end");
    if (out.service == SL_SERVICE_MAINTENANCE && out.for_ns == 0)
        out.for_ns = MAINTENANCE_NS;
    return out;
}

/* Fails for a revoked node, because members ignore its announcements. */
static int check_revocation(struct sl_cli *cli, struct sl_node_info *info)
{
    char text[SL_REVOCATION_TEXT_BYTES];
    int code = sl_cli_ask_info(cli, info);
    if (code != SL_CLI_OK || !info->self.revoked)
        return code;
    sl_revocation_text(text, info);
    return sl_cli_fail(cli, SL_CLI_REFUSED, "this node is revoked %s", text);
}

/* for_ns 0: without an end. */
static int print_service(const struct sl_cli *cli, const char *name, uint64_t for_ns)
{
    struct tm local;
    char until[32];
    uint64_t until_ns = sl_time_ns(CLOCK_REALTIME) + for_ns;
    if (cli->json)
        return sl_cli_print_json(
            cli,
            json_pack("{s:s, s:o}", "service", name, "until_ns",
                      for_ns != 0 ? json_integer((json_int_t)until_ns) : json_null()),
            0);
    time_t seconds = (time_t)(until_ns / SL_SECOND_NS);
    localtime_r(&seconds, &local);
    strftime(until, sizeof(until), "%F %T", &local);
    if (for_ns != 0)
        printf("The node announces: %s until %s, then serving.\n", name, until);
    else
        printf("The node announces: %s.\n", name);
    return SL_CLI_OK;
}

/* Only warns, because the announcement is in effect until the node restarts. */
static void warn_if_unsaved(struct sl_cli *cli)
{
    struct sl_node_info info;
    if (sl_cli_ask_info(cli, &info) != SL_CLI_OK)
        return;
    for (uint32_t i = 0; i < info.alarm_count; i++) {
        if (strcmp(info.alarms[i].kind, "health-unsaved") == 0)
            fprintf(stderr, "starling health: %s; %s\n", sl_text_safe(info.alarms[i].text).text,
                    sl_text_safe(info.alarms[i].advice).text);
    }
}

/* Implements --check, for probes that only see the exit code. */
static int check_readiness(struct sl_cli *cli, const struct sl_node_info *info)
{
    if (info->phase != SL_PHASE_MEMBER)
        return sl_cli_fail(
            cli, SL_CLI_REFUSED,
            "this node is not a member of its cluster now, but %s; `starling info` says why",
            sl_phase_name(info->phase));
    if (info->waits_for[0] != '\0')
        return sl_cli_fail(cli, SL_CLI_REFUSED, "this node is not ready yet: %s; try again",
                           info->waits_for);
    if (info->self.service != SL_SERVICE_SERVING)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "this node announces: %s",
                           sl_service_name((enum sl_service)info->self.service));
    if (info->self.status == SL_STATUS_EXPIRED)
        return sl_cli_fail(
            cli, SL_CLI_REFUSED,
            "this node's certificate has expired; renew it and run `starling reload`");
    if (info->self.status == SL_STATUS_UNREACHABLE)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "other members cannot reach this node; see `starling info`");
    return SL_CLI_OK;
}

static int run_health(struct sl_cli *cli, int argc, char **argv)
{
    bool check = false, force = false;
    struct sl_service_command service = take_arguments(cli, argc, argv, &check, &force);
    struct sl_node_info info;
    int code = check_revocation(cli, &info);
    if (code == SL_CLI_OK && check)
        code = check_readiness(cli, &info);
    if (code == SL_CLI_OK && service.service == SL_SERVICE_COUNT) {
        const char *present = sl_service_name((enum sl_service)info.self.service);
        if (cli->json)
            return sl_cli_print_json(cli, json_pack("{s:s}", "service", present), 0);
        return print_service(cli, present, 0);
    }
    if (code == SL_CLI_OK)
        code = sl_cli_ask(cli, "health",
                          json_pack("{s:b, s:s, s:I}", "force", force, "service",
                                    sl_service_name((enum sl_service)service.service), "for_ns",
                                    (json_int_t)service.for_ns),
                          NULL);
    if (code != SL_CLI_OK)
        return code;
    warn_if_unsaved(cli);
    return print_service(cli, sl_service_name((enum sl_service)service.service), service.for_ns);
}

static const char *word(size_t i)
{
    return i < SL_SERVICE_COUNT ? sl_service_name((enum sl_service)i) : NULL;
}

const struct sl_cli_command sl_cli_health = {
    .name = "health",
    .arguments = "[SERVICE]",
    .summary = "Announces whether this node is ready for work, or shows what it announces.",
    .help =
        "  Fails if the authority has revoked the node. SERVICE is one of\n"
        "    serving      ready, as a new node is\n"
        "    draining     reachable, but takes no new work\n"
        "    maintenance  may be silent: no member accuses it until the time is over\n"
        "  --for TIME     returns to serving after TIME; at most 24h. By default maintenance\n"
        "                 lasts 30m, and draining lasts until another SERVICE is announced.\n"
        "  An announcement survives a restart of the node, for the time that is left.\n"
        "  --force        announces it even if no other candidate can serve a group of this node\n"
        "  --check        announces nothing, and fails unless the node is a member and serving,\n"
        "                 for a load balancer or a probe\n"
        "  `starling members` shows what others announce.\n",
    .refusal = sl_item_refusal,
    .options = options,
    .word = word,
    .run = run_health,
};

/* ---- tags ---- */

static int print(const struct sl_cli *cli, char *tags)
{
    char clean[SL_TEXT_CLEAN_BYTES];
    if (cli->json)
        return sl_cli_print_json(cli,
                                 json_pack("{s:o, s:o}", "tags", sl_member_tags_json(tags),
                                           "tags_text", sl_text_json(tags)),
                                 0);
    if (*tags == '\0')
        puts("The node has no tags; `starling tags set KEY=VALUE...` gives it some.");
    for (char *line; (line = strsep(&tags, "\n")) != NULL && *line != '\0';) {
        sl_text_sanitize(clean, sizeof(clean), line);
        puts(clean);
    }
    return SL_CLI_OK;
}

static int show(struct sl_cli *cli)
{
    struct sl_node_info info;
    int code = sl_cli_ask_info(cli, &info);
    if (code != SL_CLI_OK)
        return code;
    code = print(cli, info.self.tags);
    if (info.self.tags_are_cut)
        fprintf(stderr, "starling tags: there are more; `starling state --prefix %s` shows all\n",
                SL_TAG_PREFIX);
    return code;
}

/* A single empty word removes all tags. */
static void join_words(const struct sl_cli *cli, int count, char **words,
                       char tags[SL_TAGS_BYTES_MAX + 1])
{
    char why[2 * SL_TEXT_BYTES];
    tags[0] = '\0';
    if (count == 0)
        sl_cli_usage(cli, "which tags? An empty word, '', removes all");
    if (count == 1 && words[0][0] == '\0')
        return;
    for (int i = 0; i < count; i++) {
        if (sl_tags_add(tags, words[i], why, sizeof(why)) != 0)
            sl_cli_usage(cli, "%s", why);
    }
    if (tags[0] == '\0')
        sl_cli_usage(cli, "no tag is among the words; '' alone removes all");
}

static int set(struct sl_cli *cli, int count, char **words)
{
    char tags[SL_TAGS_BYTES_MAX + 1];
    join_words(cli, count, words, tags);
    int code = sl_cli_ask(cli, "tags", json_pack("{s:o}", "tags_text", sl_text_json(tags)), NULL);
    if (code != SL_CLI_OK || cli->json)
        return code != SL_CLI_OK ? code : print(cli, tags);
    puts(tags[0] != '\0' ? "The node announces its new tags."
                         : "The node announces that it has no tags.");
    return SL_CLI_OK;
}

static int run_tags(struct sl_cli *cli, int argc, char **argv)
{
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind == argc)
        return show(cli);
    if (strcmp(argv[optind], "set") != 0)
        sl_cli_usage(cli, "unexpected argument '%s'; only 'set' may follow", argv[optind]);
    return set(cli, argc - optind - 1, argv + optind + 1);
}

const struct sl_cli_command sl_cli_tags = {
    .name = "tags",
    .arguments = "[set TAG...]",
    .summary = "Shows the node's own tags, or replaces them all.",
    .help =
        "  set TAG...     replaces all tags: key=value pairs, separated by commas or blanks, 256\n"
        "                 bytes at most; every member sees them. set '' removes all. After a\n"
        "                 restart the node has those of node.tags in the configuration again.\n"
        "Each tag is a key of the node's soft state: `starling watch tag/` shows changes, and\n"
        "`starling set tag/KEY VALUE` changes one.\n",
    .run = run_tags,
};

/* ---- reload ---- */

static void print_keys(const char *label, const json_t *keys)
{
    printf("%-17s%s", label, json_array_size(keys) == 0 ? "nothing" : "");
    for (size_t i = 0; json_is_string(json_array_get(keys, i)); i++)
        printf("%s%s", i > 0 ? ", " : "",
               sl_text_safe(json_string_value(json_array_get(keys, i))).text);
    putchar('\n');
}

static int run_reload(struct sl_cli *cli, int argc, char **argv)
{
    json_auto_t *result = NULL;
    sl_cli_no_arguments(cli, argc, argv);
    const int code = sl_cli_ask(cli, "reload", NULL, &result);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_incref(result), 0);
    print_keys("taken over:", json_object_get(result, "taken"));
    print_keys("needs a restart:", json_object_get(result, "needs_restart"));
    return SL_CLI_OK;
}

static const char *refusal(int error)
{
    return error == EINPROGRESS ? "it is already reading its configuration; try again" : NULL;
}

const struct sl_cli_command sl_cli_reload = {
    .name = "reload",
    .arguments = "",
    .summary = "Makes the node read its configuration again.",
    .help = "The log level, seeds, tags and BFD neighbours change at once; settings that need a\n"
            "restart are listed. A file with an error changes nothing.\n",
    .refusal = refusal,
    .run = run_reload,
};
