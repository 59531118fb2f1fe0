/* SPDX-License-Identifier: BSD-3-Clause */
/* Option parsing, control requests, and JSON output for the CLI. */
#include "ports/programs/cli/cli.h"

#include <errno.h>
#include <math.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/options/value.h"
#include "ports/os/files/key_file.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/text.h"

void sl_cli_print_common_help(FILE *out)
{
    fputs("Global options:\n"
          "  -c, --config FILE    Use the control socket and key file set in this file.\n"
          "  --socket PATH        Control socket (default: $" SL_CLI_SOCKET_VARIABLE
          " or " SL_CONTROL_SOCKET ").\n"
          "  --json               Print output and errors as JSON.\n"
          "  --timeout DURATION   Time to wait for the daemon (default: 5s).\n"
          "  -h, --help           Show this help.\n\n"
          "A duration is a number followed by ns, us, ms, s, m, or h.\n"
          "Exit codes: 0 success, 1 failure, 2 usage error, 3 daemon unreachable.\n",
          out);
}

void sl_cli_print_help(const struct sl_cli_command *command)
{
    printf("Usage: starling %s%s%s [OPTION...]\n\n%s.\n\n", command->name,
           command->arguments[0] != '\0' ? " " : "", command->arguments, command->summary);
    if (command->help[0] != '\0')
        puts(command->help);
    printf("Examples:\n%s\n", command->examples);
    sl_cli_print_common_help(stdout);
}

uint64_t sl_cli_parse_duration(const struct sl_cli *cli, const char *option, const char *text,
                               uint64_t max_ns)
{
    char max[32];
    uint64_t ns;
    if (sl_quantity_parse(text, sl_time_units, &ns) && ns > 0 && ns <= max_ns)
        return ns;
    sl_quantity_format(max, sizeof(max), max_ns, sl_time_units);
    sl_cli_usage(
        cli, "invalid %s '%.80s': expected a positive duration of up to %s, such as 500ms or 30s",
        option, text, max);
}

static void parse_timeout(struct sl_cli *cli, const char *text)
{
    const uint64_t ns = sl_cli_parse_duration(cli, "--timeout", text, SL_CLI_DAY_NS);
    cli->timeout_ms = (uint32_t)((ns + SL_MILLISECOND_NS - 1) / SL_MILLISECOND_NS);
}

const struct option *sl_cli_long_options(const struct sl_cli_command *command)
{
    static const struct option common[] = {SL_CLI_OPTIONS};
    static const struct option top_level[] = {{"version", no_argument, NULL, 'V'}, SL_CLI_OPTIONS};
    if (command == NULL)
        return top_level;
    return command->options != NULL ? command->options : common;
}

int sl_cli_next_option(struct sl_cli *cli, int argc, char **argv)
{
    int opt;
    char optstring[16] = "+:c:hV";
    if (cli->command != NULL)
        snprintf(optstring, sizeof(optstring), ":c:h%s",
                 cli->command->short_options != NULL ? cli->command->short_options : "");
    opterr = 0;
    while ((opt = getopt_long(argc, argv, optstring, sl_cli_long_options(cli->command), NULL)) !=
           -1) {
        switch (opt) {
        case 's':
            cli->socket = optarg;
            cli->has_socket_option = true;
            break;
        case 'c':
            cli->config = optarg;
            break;
        case 'j':
            cli->json = true;
            break;
        case 't':
            parse_timeout(cli, optarg);
            break;
        case 'h':
            if (cli->command == NULL)
                return opt;
            sl_cli_print_help(cli->command);
            const int code = sl_cli_close(cli, SL_CLI_OK);
            fflush(NULL);
            _Exit(code); /* as in sl_cli_usage() */
        case ':':
            sl_cli_usage(cli, "option '%s' requires a value", argv[optind - 1]);
        case '?':
            if (optopt != 0 && strncmp(argv[optind - 1], "--", 2) != 0)
                sl_cli_usage(cli, "unexpected option '-%c'", optopt);
            sl_cli_usage(cli, "unexpected option '%s'", argv[optind - 1]);
        default:
            return opt;
        }
    }
    if (cli->command != NULL && cli->config != NULL)
        cli->load_config(cli);
    return -1;
}

void sl_cli_expect_no_arguments(struct sl_cli *cli, int argc, char **argv)
{
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
}

const char *sl_cli_default_key_file(const struct sl_cli *cli)
{
    if (cli->key_file == NULL)
        return SL_KEY_FILE;
    if (strchr(cli->key_file, '/') == NULL)
        sl_cli_usage(cli,
                     "security.key_file = %.80s is a systemd credential; pass the path of the file "
                     "from which the unit loads it",
                     cli->key_file);
    return cli->key_file;
}

int sl_cli_connect(struct sl_cli *cli)
{
    int error = sl_control_client_open(&cli->client, cli->socket, cli->timeout_ms);
    return error ? sl_cli_fail_connection(cli, error) : SL_CLI_OK;
}

/* If `error` is a negative errno value, close the connection and report it. */
static int fail_on_connection_error(struct sl_cli *cli, int error)
{
    if (error == 0)
        return SL_CLI_OK;
    sl_control_client_close(&cli->client);
    return sl_cli_fail_connection(cli, error);
}

static int fail_if_refused(const struct sl_cli *cli, int code)
{
    return code == SL_CLI_OK && cli->client.refusal != 0 ? sl_cli_fail_refused(cli) : code;
}

static int connect_and_request(struct sl_cli *cli, const char *request, json_t *arguments,
                               json_t *items, json_t **result)
{
    const int code = cli->client.fd < 0 ? sl_cli_connect(cli) : SL_CLI_OK;
    if (code == SL_CLI_OK)
        return fail_on_connection_error(
            cli, sl_control_transact(&cli->client, request, arguments, items, result));
    json_decref(arguments);
    return code;
}

int sl_cli_request(struct sl_cli *cli, const char *request, json_t *arguments, json_t **result)
{
    return fail_if_refused(cli, connect_and_request(cli, request, arguments, NULL, result));
}

int sl_cli_try_request(struct sl_cli *cli, const char *request, json_t *arguments, json_t **items)
{
    if (items != NULL)
        *items = json_array();
    return connect_and_request(cli, request, arguments, items != NULL ? *items : NULL, NULL);
}

int sl_cli_request_list(struct sl_cli *cli, const char *request, json_t *arguments, json_t **items)
{
    return fail_if_refused(cli, sl_cli_try_request(cli, request, arguments, items));
}

int sl_cli_fetch_info(struct sl_cli *cli, struct sl_node_info *info)
{
    json_auto_t *result = NULL;
    const int code = sl_cli_request(cli, "info", NULL, &result);
    sl_info_from_json(result, info);
    return code;
}

int sl_cli_send(struct sl_cli *cli, const char *request, json_t *arguments)
{
    const int code = cli->client.fd < 0 ? sl_cli_connect(cli) : SL_CLI_OK;
    if (code == SL_CLI_OK)
        return fail_on_connection_error(cli, sl_control_send(&cli->client, request, arguments));
    json_decref(arguments);
    return code;
}

int sl_cli_receive(struct sl_cli *cli, json_t **line, bool *more)
{
    json_decref(*line);
    const int status = sl_control_receive(&cli->client, line);
    *more = status == 1;
    return *more ? SL_CLI_OK : fail_if_refused(cli, fail_on_connection_error(cli, status));
}

bool sl_cli_wait_for_reply(const struct sl_cli *cli, int timeout_ms)
{
    struct pollfd fds[] = {{.fd = cli->client.fd, .events = POLLIN}, {.fd = STDOUT_FILENO}};
    if (sl_control_has_line(&cli->client))
        return true;
    int ready = poll(fds, 2, timeout_ms);
    if (ready > 0 && (fds[1].revents & POLLERR) != 0)
        raise(SIGPIPE);
    return ready != 0;
}

/* Recursively round floating-point values to three decimal places. */
static void round_json_reals(json_t *value)
{
    const char *key;
    json_t *inner;
    size_t index;
    if (json_is_real(value))
        json_real_set(value, round(json_real_value(value) * 1000) / 1000);
    json_object_foreach (value, key, inner)
        round_json_reals(inner);
    json_array_foreach(value, index, inner) round_json_reals(inner);
}

int sl_cli_print_json(const struct sl_cli *cli, json_t *value, size_t flags)
{
    json_t *root = json_pack("{s:i}", "schema", SL_CLI_SCHEMA);
    round_json_reals(value);
    if (json_object_update(root, value) != 0) {
        json_decref(root);
        root = NULL;
    }
    json_decref(value);
    return sl_cli_print_bare_json(cli, root, flags);
}

int sl_cli_print_list(const struct sl_cli *cli, const char *name, json_t *items)
{
    return sl_cli_print_json(cli, json_pack("{s:O}", name, items), JSON_INDENT(2));
}

int sl_cli_print_bare_json(const struct sl_cli *cli, json_t *value, size_t flags)
{
    int error = value != NULL ? sl_text_json_write(value, flags, stdout) : -1;
    json_decref(value);
    if (error != 0 && !ferror(stdout))
        return sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory");
    putchar('\n');
    return sl_cli_flush(cli);
}

int sl_cli_flush(const struct sl_cli *cli)
{
    if (fflush(stdout) == 0 && !ferror(stdout))
        return SL_CLI_OK;
    return sl_cli_fail(cli, SL_CLI_REFUSED, "cannot write to standard output: %s", strerror(errno));
}

int sl_cli_close(struct sl_cli *cli, int code)
{
    sl_control_client_close(&cli->client);
    /* Check for output errors only on success, because a failed command has already printed one. */
    return code == SL_CLI_OK ? sl_cli_flush(cli) : code;
}
