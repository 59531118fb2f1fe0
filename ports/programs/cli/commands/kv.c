/* SPDX-License-Identifier: BSD-3-Clause */
/* The `starling kv` commands: get, set, delete, sync, list, and watch. */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/host/kv_state.h"
#include "ports/management/control/key_text.h"
#include "ports/os/clocks.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/item.h"
#include "ports/programs/cli/payload.h"
#include "ports/programs/cli/table.h"
#include "ports/programs/cli/text.h"

#define TABLE_OPTION {"table", required_argument, NULL, 'b'}
#define TABLE_HELP   "  --table NAME         Use the table of a failover group.\n"

/* Direct a request to a table, unless that is NULL. */
static json_t *with_table(json_t *request, const char *table)
{
    if (table != NULL)
        json_object_set_new(request, "table", sl_json_from_text(table));
    return request;
}

#define TERM_OPTION {"term", required_argument, NULL, 'r'}
#define TERM_HELP \
    "  --term NUMBER        With --table, fail unless this is the node's current term.\n"

struct write_target {
    const char *table;
    json_int_t term; /* 0 for the current one */
};

static json_int_t parse_term(const struct sl_cli *cli, const char *text)
{
    char *end;
    const json_int_t term = strtoll(text, &end, 10);
    if (term <= 0 || *end != '\0')
        sl_cli_usage(cli, "invalid --term '%s': expected a positive integer", text);
    return term;
}

static json_t *with_target(json_t *request, struct write_target target)
{
    if (target.term != 0)
        json_object_set_new(request, "term", json_integer(target.term));
    return with_table(request, target.table);
}

/* ---- get ---- */

/* A NUL-terminated value. Numbers are in decimal. */
struct value {
    size_t count;
    char bytes[SL_ITEM_VALUE_BYTES];
};

static struct value decode_value(const json_t *item)
{
    struct value v = {0};
    const ssize_t count = sl_json_get_bytes(item, "value", v.bytes, SL_VALUE_BYTES_MAX);
    if (count < 0)
        sl_item_format_value(v.bytes, item);
    v.count = count < 0 ? strlen(v.bytes) : (size_t)count;
    return v;
}

/* Fail if standard output is a terminal and the value is not printable. */
static int check_printable(const struct sl_cli *cli, const struct value *value)
{
    if (!isatty(STDOUT_FILENO) || sl_payload_is_printable(value->bytes, value->count))
        return SL_CLI_OK;
    return sl_cli_fail(cli, SL_CLI_REFUSED,
                       "cannot display this value of %zu bytes on a terminal; write it to a file "
                       "with --file PATH, or use --json",
                       value->count);
}

static int write_file(const struct sl_cli *cli, const struct value *value, const char *path)
{
    if (strcmp(path, "-") == 0) {
        int code = check_printable(cli, value);
        if (code == SL_CLI_OK)
            fwrite(value->bytes, 1, value->count, stdout);
        return code;
    }
    FILE *file = fopen(path, "we");
    if (file != NULL)
        fwrite(value->bytes, 1, value->count, file);
    bool failed = file == NULL || ferror(file);
    if ((file != NULL && fclose(file) != 0) || failed)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "cannot write '%s': %s", path, strerror(errno));
    return SL_CLI_OK;
}

static int print_value(const struct sl_cli *cli, const struct value *value)
{
    int code = check_printable(cli, value);
    if (code != SL_CLI_OK)
        return code;
    fwrite(value->bytes, 1, value->count, stdout);
    if (sl_json_is_text(value->bytes, value->count))
        putchar('\n');
    return SL_CLI_OK;
}

/* Read a key. If it is missing, the error says where else it could be. Return an exit code. */
static int fetch_item(struct sl_cli *cli, const char *member, const char *table, const char *key,
                      json_t **item)
{
    char reason[SL_CLI_FAILURE_BYTES];
    json_t *wanted = with_table(sl_item_build_filter(cli, member, ""), table);
    json_object_set_new(wanted, "key", json_string(key));
    cli->failure = reason;
    const int code = sl_cli_request(cli, "get", wanted, item);
    cli->failure = NULL;
    if (code == SL_CLI_REFUSED && cli->client.refusal == ENOENT && member == NULL && table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "no such key on this node; for another member's key, run `starling kv "
                           "get MEMBER KEY`, or find it with `starling kv list`");
    return code == SL_CLI_OK ? code : sl_cli_fail(cli, (enum sl_cli_exit)code, "%s", reason);
}

static const struct option get_options[] = {
    {"file", required_argument, NULL, 'f'}, TABLE_OPTION, SL_CLI_OPTIONS};

static int run_get(struct sl_cli *cli, int argc, char **argv)
{
    const char *path = NULL, *table = NULL;
    json_auto_t *item = NULL;
    for (int opt; (opt = sl_cli_next_option(cli, argc, argv)) != -1;)
        *(opt == 'b' ? &table : &path) = optarg;
    if (optind == argc)
        sl_cli_usage(cli, "missing key");
    if (argc - optind > 2)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 2]);
    sl_item_check_key(cli, argv[argc - 1]);
    int code =
        fetch_item(cli, argc - optind == 2 ? argv[optind] : NULL, table, argv[argc - 1], &item);
    if (code != SL_CLI_OK)
        return code;
    const struct value value = decode_value(item);
    /* Warn on stderr if the value's originator is gone, so that stdout contains only the value. */
    if (sl_json_get_bool(item, "orphan") && !cli->json)
        fprintf(stderr, "starling kv get: %s is dead or has left; this is its last known value\n",
                sl_text_sanitized_json_field(item, "member").text);
    if (path != NULL)
        code = write_file(cli, &value, path);
    if (code == SL_CLI_OK && cli->json)
        return sl_cli_print_json(cli, json_incref(item), 0);
    return path != NULL ? code : print_value(cli, &value);
}

const struct sl_cli_command sl_cli_kv_get = {
    .name = "kv get",
    .group = SL_CLI_GROUP_DATA,
    .arguments = "[MEMBER] KEY",
    .summary = "Print the value of a key",
    .help = "MEMBER defaults to this node. In JSON output, a binary value is in the field\n"
            "'base64', and 'orphan' is true if the member is dead or has left.\n"
            "\n"
            "Options:\n"
            "  --file PATH          Write the raw value to a file, or to standard output if\n"
            "                       PATH is -.\n" TABLE_HELP,
    .examples = "  starling kv get node2 load\n",
    .options = get_options,
    .members = "any",
    .run = run_get,
};

/* ---- set ---- */

struct set_args {
    const char *key, *value;
    struct write_target target;
    const char *path; /* the file with the value, if `value` is NULL */
    uint64_t ttl_ns;
    bool from_stdin;
};

static const struct option set_options[] = {{"ttl", required_argument, NULL, 'l'},
                                            {"stdin", no_argument, NULL, 'i'},
                                            {"file", required_argument, NULL, 'f'},
                                            TABLE_OPTION,
                                            TERM_OPTION,
                                            SL_CLI_OPTIONS};

static void parse_set_options(struct sl_cli *cli, int argc, char **argv, struct set_args *set_args)
{
    int opt;
    while ((opt = sl_cli_next_option(cli, argc, argv)) != -1) {
        if (opt == 'l')
            set_args->ttl_ns = sl_cli_parse_duration(cli, "--ttl", optarg, SL_KV_TTL_NS_MAX);
        else if (opt == 'f')
            set_args->path = optarg;
        else if (opt == 'b')
            set_args->target.table = optarg;
        else if (opt == 'r')
            set_args->target.term = parse_term(cli, optarg);
        else
            set_args->from_stdin = true;
    }
}

static struct set_args parse_set_arguments(struct sl_cli *cli, int argc, char **argv)
{
    struct set_args set_args = {.value = sl_payload_extract_negative_arg(&argc, argv)};
    parse_set_options(cli, argc, argv, &set_args);
    if (set_args.from_stdin) {
        if (optind < argc || set_args.value != NULL || set_args.path != NULL)
            sl_cli_usage(cli, "--stdin cannot be combined with a key, a value, or --file");
        return set_args;
    }
    if (optind == argc)
        sl_cli_usage(cli, "missing key");
    set_args.key = argv[optind++];
    sl_item_check_key(cli, set_args.key);
    if (set_args.value == NULL && optind < argc)
        set_args.value = argv[optind++];
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    if (set_args.value == NULL && set_args.path == NULL)
        sl_cli_usage(cli, "missing value: pass '' for an empty value, or use --file PATH");
    return set_args;
}

static json_t *build_set_request(const struct set_args *set_args, const char *key,
                                 const char *value, size_t bytes)
{
    json_t *write = json_pack("{s:s, s:I}", "key", key, "ttl_ns", (json_int_t)set_args->ttl_ns);
    sl_json_set_bytes(write, "value", value, bytes);
    return with_target(write, set_args->target);
}

/*
 * Maximum write requests in flight. Their replies must fit in the socket buffer, or the CLI and the
 * daemon would wait for each other.
 */
#define WRITE_WINDOW 128

/* Longest valid input line: a key, a separator, a value, and a newline. */
#define LINE_BYTES_MAX (SL_KEY_TEXT_BYTES_MAX + 1 + SL_VALUE_BYTES_MAX + 1)

/*
 * Read a line, which may contain NUL bytes, and return its length. An overlong line is cut off one
 * byte past the limit. Returns 0 at the end of the input or on an error.
 */
static size_t read_line(char line[LINE_BYTES_MAX + 2])
{
    size_t bytes = 0;
    int c = 0;
    while (c != '\n' && bytes <= LINE_BYTES_MAX && (c = getchar_unlocked()) != EOF)
        line[bytes++] = (char)c;
    line[bytes] = '\0';
    return ferror(stdin) ? 0 : bytes;
}

/* Parse "KEY VALUE". Returns NULL if the line is invalid. */
static json_t *parse_line(const struct set_args *set_args, char *line, size_t bytes)
{
    if (line[bytes - 1] == '\n')
        line[--bytes] = '\0';
    const size_t key_bytes = strcspn(line, " \t");
    if (line[key_bytes] == '\0' || bytes - key_bytes - 1 > SL_VALUE_BYTES_MAX)
        return NULL;
    line[key_bytes] = '\0';
    char key[SL_KEY_BYTES_MAX];
    if (sl_key_from_text(line, key) < 0)
        return NULL;
    return build_set_request(set_args, line, line + key_bytes + 1, bytes - key_bytes - 1);
}

/* Read the daemon's replies until the first `count` write requests have been acknowledged. */
static int await_set_replies(struct sl_cli *cli, size_t *confirmed, size_t count)
{
    char reason[SL_CLI_FAILURE_BYTES];
    json_auto_t *reply = NULL;
    bool more;
    int code = SL_CLI_OK;
    cli->failure = reason;
    for (; code == SL_CLI_OK && *confirmed < count; ++*confirmed)
        code = sl_cli_receive(cli, &reply, &more);
    cli->failure = NULL;
    if (code != SL_CLI_OK)
        return sl_cli_fail(cli, (enum sl_cli_exit)code, "line %zu: %s", *confirmed, reason);
    return SL_CLI_OK;
}

static int set_from_stdin(struct sl_cli *cli, const struct set_args *set_args)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    char line[LINE_BYTES_MAX + 2];
    size_t bytes = 0, sent = 0, confirmed = 0;
    int code = SL_CLI_OK;
    while (code == SL_CLI_OK && (bytes = read_line(line)) > 0) {
        json_t *write = parse_line(set_args, line, bytes);
        if (write == NULL)
            break;
        code = sl_cli_send(cli, "set", write);
        sent++;
        /*
         * Read the replies when the window is full or stdin has no data, so that a slow producer
         * does not delay an error report.
         */
        if (code == SL_CLI_OK && (sent - confirmed == WRITE_WINDOW || poll(&input, 1, 0) == 0))
            code = await_set_replies(cli, &confirmed, sent);
    }
    const int read_error = errno;
    if (code == SL_CLI_OK)
        code = await_set_replies(cli, &confirmed, sent);
    if (code != SL_CLI_OK)
        return code;
    if (bytes > 0)
        return sl_cli_fail(
            cli, SL_CLI_USAGE,
            "line %zu%s: expected a key of 1 to %d bytes, a space, and a value of up to %d bytes",
            sent + 1, bytes > LINE_BYTES_MAX ? " is too long" : "", SL_KEY_BYTES_MAX,
            SL_VALUE_BYTES_MAX);
    if (!feof(stdin))
        return sl_cli_fail(cli, SL_CLI_REFUSED, "cannot read standard input: %s",
                           strerror(read_error));
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:I}", "count", (json_int_t)sent), 0);
    printf("Set %zu key%s.\n", sent, sent == 1 ? "" : "s");
    return SL_CLI_OK;
}

static int run_set(struct sl_cli *cli, int argc, char **argv)
{
    const struct set_args set_args = parse_set_arguments(cli, argc, argv);
    if (set_args.from_stdin)
        return set_from_stdin(cli, &set_args);
    const struct sl_payload_source source = {.what = "value",
                                             .literal = set_args.value,
                                             .path = set_args.path,
                                             .max_bytes = SL_VALUE_BYTES_MAX};
    char value[SL_ITEM_VALUE_BYTES] = "";
    size_t bytes;
    int code = sl_payload_read(cli, &source, value, &bytes);
    if (code != SL_CLI_OK)
        return code;
    code =
        sl_cli_request(cli, "set", build_set_request(&set_args, set_args.key, value, bytes), NULL);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:s}", "set", set_args.key), 0);
    printf("Set '%s'.\n", sl_item_sanitize_key(set_args.key).text);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_kv_set = {
    .name = "kv set",
    .group = SL_CLI_GROUP_DATA,
    .arguments = "KEY VALUE",
    .summary = "Set a key on this node and publish it to all members",
    .help =
        "Keys are limited to 63 bytes and values to 1,024 bytes. Setting a key replaces its\n"
        "value and TTL. A restart discards this node's keys, but not those in a table.\n"
        "\n"
        "In a key, \\xHH stands for any byte, and \\\\ for a backslash.\n"
        "\n"
        "Options:\n"
        "  --ttl DURATION       Expire the key after this time unless it is set again.\n"
        "  --file PATH          Read the value from a file, or from standard input if PATH\n"
        "                       is -.\n"
        "  --stdin              Read one KEY VALUE pair per line from standard input.\n" TABLE_HELP
            TERM_HELP,
    .examples = "  starling kv set load 75 --ttl 30s\n",
    .refusal = sl_item_explain_refusal,
    .options = set_options,
    .run = run_set,
};

/* ---- delete ---- */

static const struct option table_options[] = {TABLE_OPTION, TERM_OPTION, SL_CLI_OPTIONS};

static struct write_target parse_write_target(struct sl_cli *cli, int argc, char **argv)
{
    struct write_target target = {NULL, 0};
    for (int opt; (opt = sl_cli_next_option(cli, argc, argv)) != -1;) {
        if (opt == 'b')
            target.table = optarg;
        else
            target.term = parse_term(cli, optarg);
    }
    return target;
}

static int run_delete(struct sl_cli *cli, int argc, char **argv)
{
    const struct write_target target = parse_write_target(cli, argc, argv);
    if (optind == argc)
        sl_cli_usage(cli, "missing key");
    if (argc - optind > 1)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 1]);
    const char *key = argv[optind];
    sl_item_check_key(cli, key);
    /* Deleting a missing key succeeds, so look first, to reveal a misspelled key. */
    json_auto_t *request = with_table(json_pack("{s:s}", "key", key), target.table);
    int code = sl_cli_try_request(cli, "get", json_incref(request), NULL);
    const bool was_missing = cli->client.refusal == ENOENT;
    if (code == SL_CLI_OK)
        code = sl_cli_request(cli, "delete", with_target(json_incref(request), target), NULL);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:o}", "deleted", sl_json_from_text(key)), 0);
    printf(was_missing ? "'%s' was not set.\n" : "Deleted '%s'.\n", sl_item_sanitize_key(key).text);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_kv_delete = {
    .name = "kv delete",
    .group = SL_CLI_GROUP_DATA,
    .arguments = "KEY",
    .summary = "Delete one of this node's keys",
    .help = "Options:\n" TABLE_HELP TERM_HELP,
    .examples = "  starling kv delete load\n",
    .refusal = sl_item_explain_refusal,
    .options = table_options,
    .run = run_delete,
};

/* ---- sync ---- */

/* Extra time for the daemon's reply that the wait has timed out. */
#define SYNC_REPLY_MS 1000

static int run_sync(struct sl_cli *cli, int argc, char **argv)
{
    const struct write_target target = parse_write_target(cli, argc, argv);
    json_auto_t *result = NULL;
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    if (target.table == NULL)
        sl_cli_usage(cli, "missing --table NAME");
    json_t *request =
        json_pack("{s:I}", "timeout_ns", (json_int_t)(cli->timeout_ms * SL_MILLISECOND_NS));
    cli->timeout_ms += SYNC_REPLY_MS;
    const int code = sl_cli_request(cli, "sync", with_target(request, target), &result);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(
            cli, json_pack("{s:O}", "acknowledged", json_object_get(result, "acknowledged")), 0);
    printf("A standby has all changes of '%s'.\n", target.table);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_kv_sync = {
    .name = "kv sync",
    .group = SL_CLI_GROUP_DATA,
    .arguments = "",
    .summary = "Wait until a standby has all changes of a table",
    .help = "Run it on the owner of the table's group. It succeeds once a standby has the\n"
            "changes made so far, and fails as soon as no standby can acknowledge.\n"
            "\n"
            "Options:\n" TABLE_HELP TERM_HELP,
    .examples = "  starling kv sync --table sessions\n",
    .options = table_options,
    .run = run_sync,
};

/* ---- list ---- */

/* Maximum display width of a value, so that long values do not distort the table. */
#define VALUE_COLUMNS 64

/* Print the items as JSON, one per line. */
static int print_json(const json_t *items)
{
    printf("{\"schema\": %d, \"items\": [", SL_CLI_SCHEMA);
    for (size_t i = 0; i < json_array_size(items); i++) {
        fputs(i > 0 ? ",\n  " : "\n  ", stdout);
        sl_text_json_write(json_array_get(items, i), 0, stdout);
    }
    puts(json_array_size(items) > 0 ? "\n]}" : "]}");
    return SL_CLI_OK;
}

static void add_row(struct sl_cli_table *table, const json_t *item, bool show_ttl)
{
    char member[SL_ITEM_MEMBER_BYTES], value[SL_ITEM_VALUE_BYTES], time[SL_ITEM_TIME_BYTES];
    sl_item_format_member(member, item);
    sl_item_format_value(value, item);
    sl_cli_table_add(table, NULL, "%s", member);
    sl_cli_table_add_sanitized(table, NULL,
                               sl_item_sanitize_key(sl_json_get_text(item, "key")).text);
    sl_item_format_duration(time, sl_json_get_u64(item, "age_ns"));
    sl_cli_table_add(table, NULL, "%s", time);
    sl_item_format_duration(time, sl_json_get_u64(item, "ttl_ns"));
    if (show_ttl)
        sl_cli_table_add(table, NULL, "%s", sl_json_has_field(item, "ttl_ns") ? time : "");
    sl_cli_table_add(table, NULL, "%s", value);
}

static int print_table(const struct sl_cli *cli, const json_t *items)
{
    /* Put the VALUE column last, so that one long value does not add padding to every row. */
    const char *headings[SL_CLI_TABLE_COLUMNS_MAX + 1] = {"MEMBER", "KEY", "AGE", "VALUE"};
    bool show_ttl = false;
    for (size_t i = 0; i < json_array_size(items); i++)
        show_ttl |= sl_json_has_field(json_array_get(items, i), "ttl_ns");
    if (show_ttl) {
        headings[3] = "TTL";
        headings[4] = "VALUE";
    }
    struct sl_cli_table *table = sl_cli_table_create(headings, 0);
    if (table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory");
    for (size_t i = 0; i < json_array_size(items); i++)
        add_row(table, json_array_get(items, i), show_ttl);
    sl_cli_table_limit_width(table, show_ttl ? 4 : 3, VALUE_COLUMNS);
    sl_cli_table_print(table);
    return SL_CLI_OK;
}

static const struct option list_options[] = {{"member", required_argument, NULL, 'o'},
                                             {"prefix", required_argument, NULL, 'p'},
                                             {"all", no_argument, NULL, 'a'},
                                             TABLE_OPTION,
                                             SL_CLI_OPTIONS};

static json_t *parse_list_filter(struct sl_cli *cli, int argc, char **argv, bool *all)
{
    const char *member = NULL, *prefix = NULL, *table = NULL;
    int opt;
    while ((opt = sl_cli_next_option(cli, argc, argv)) != -1) {
        if (opt == 'a')
            *all = true;
        else if (opt == 'b')
            table = optarg;
        else
            *(opt == 'o' ? &member : &prefix) = optarg;
    }
    if (prefix == NULL && optind < argc)
        prefix = argv[optind++];
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    *all |= prefix != NULL && sl_item_is_internal(prefix);
    return with_table(sl_item_build_filter(cli, member, prefix != NULL ? prefix : ""), table);
}

static int run_list(struct sl_cli *cli, int argc, char **argv)
{
    json_auto_t *items = NULL, *shown = json_array();
    bool all = false;
    const int code =
        sl_cli_request_list(cli, "list", parse_list_filter(cli, argc, argv, &all), &items);
    if (code != SL_CLI_OK)
        return code;
    for (size_t i = 0; i < json_array_size(items); i++) {
        if (all || !sl_item_is_internal(sl_json_get_text(json_array_get(items, i), "key")))
            json_array_append(shown, json_array_get(items, i));
    }
    sl_json_sort(shown, (const char *const[]){"member", "member_id", "key", NULL});
    return cli->json ? print_json(shown) : print_table(cli, shown);
}

const struct sl_cli_command sl_cli_kv_list = {
    .name = "kv list",
    .group = SL_CLI_GROUP_DATA,
    .arguments = "[PREFIX]",
    .summary = "List the keys and values of all members",
    .help =
        "Members that are dead or have left are marked as 'gone'. Long values are\n"
        "truncated; use `starling kv get` or --json to see them in full.\n\n"
        "Options:\n"
        "  --prefix PREFIX      Filter by key prefix (same as the PREFIX argument).\n"
        "  --member NAME        Filter by member.\n"
        "  --all                Include internal keys, which start with starling/.\n" TABLE_HELP,
    .examples = "  starling kv list --member node2 tag/\n",
    .options = list_options,
    .run = run_list,
};

/* ---- watch ---- */

static int print_change_text(const struct sl_cli *cli, const json_t *change)
{
    const bool has_value = sl_json_field_equals(change, "change", "set");
    char when[SL_TIME_TEXT_BYTES], left[SL_ITEM_TIME_BYTES];
    char member[SL_ITEM_MEMBER_BYTES], value[SL_ITEM_VALUE_BYTES], clean[10 * SL_ITEM_VALUE_BYTES];
    sl_text_format_time(when, has_value ? sl_json_get_u64(change, "version") * 1000
                                        : sl_time_ns(CLOCK_REALTIME));
    sl_item_format_member(member, change);
    sl_item_format_value(value, change);
    sl_text_sanitize(clean, sizeof(clean), value);
    printf("%s  %-6s", when, sl_text_sanitized_json_field(change, "change").text);
    if (member[0] != '\0')
        printf("  %s", sl_text_sanitized(member).text);
    if (sl_json_has_field(change, "key"))
        printf("  %s", sl_item_sanitize_key(sl_json_get_text(change, "key")).text);
    if (sl_json_has_field(change, "term"))
        printf("  %" PRIu64, sl_json_get_u64(change, "term"));
    if (has_value)
        printf("  %s", clean);
    sl_item_format_duration(left, sl_json_get_u64(change, "ttl_ns"));
    if (has_value && sl_json_has_field(change, "ttl_ns"))
        printf("  for %s", left);
    putchar('\n');
    return sl_cli_flush(cli);
}

static int stream_changes(struct sl_cli *cli, bool all)
{
    json_auto_t *change = NULL;
    bool more = true;
    int code = SL_CLI_OK;
    while (code == SL_CLI_OK && more) {
        sl_cli_wait_for_reply(cli, -1);
        code = sl_cli_receive(cli, &change, &more);
        if (more && (all || !sl_item_is_internal(sl_json_get_text(change, "key"))))
            code = cli->json ? sl_cli_print_json(cli, json_incref(change), JSON_COMPACT)
                             : print_change_text(cli, change);
    }
    return code;
}

static const struct option watch_options[] = {{"member", required_argument, NULL, 'o'},
                                              {"all", no_argument, NULL, 'a'},
                                              TABLE_OPTION,
                                              SL_CLI_OPTIONS};

static int run_watch(struct sl_cli *cli, int argc, char **argv)
{
    const char *member = NULL, *table = NULL;
    bool all = false;
    int opt;
    while ((opt = sl_cli_next_option(cli, argc, argv)) != -1) {
        all |= opt == 'a';
        member = opt == 'o' ? optarg : member;
        table = opt == 'b' ? optarg : table;
    }
    if (argc - optind > 1)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind + 1]);
    const char *prefix = optind < argc ? argv[optind] : "";
    setvbuf(stdout, NULL, _IOLBF, 0); /* line-buffer output to pipes too */
    const int code =
        sl_cli_send(cli, "watch", with_table(sl_item_build_filter(cli, member, prefix), table));
    return code != SL_CLI_OK ? code : stream_changes(cli, all || sl_item_is_internal(prefix));
}

const struct sl_cli_command sl_cli_kv_watch = {
    .name = "kv watch",
    .group = SL_CLI_GROUP_DATA,
    .arguments = "[PREFIX]",
    .summary = "List keys, then print changes as they occur",
    .help =
        "The command runs until interrupted. The list follows 'snapshot-begin', which\n"
        "repeats if the command cannot keep up with the changes.\n\n"
        "Options:\n"
        "  --member NAME        Filter by member.\n"
        "  --all                Include internal keys, which start with starling/.\n" TABLE_HELP,
    .examples = "  starling kv watch tag/\n",
    .options = watch_options,
    .run = run_watch,
};
