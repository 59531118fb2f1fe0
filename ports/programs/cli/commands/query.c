/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling query`. */
#include "lib/host/query.h"

#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/member.h"
#include "ports/programs/cli/payload.h"

/* Start each line with the member's name, so that no output can pose as another member's. */
static void print_outcome(const json_t *item)
{
    const struct sl_text member = sl_text_sanitized_json_field(item, "member");
    const unsigned status = (unsigned)sl_json_get_u64(item, "exit_status");
    char output[SL_QUERY_BYTES_MAX + 1] = "", clean[10 * sizeof(output)];
    const ssize_t bytes = sl_json_get_bytes(item, "payload", output, SL_QUERY_BYTES_MAX);
    for (char *line = output; line - output < bytes; line += strlen(line) + 1) {
        *strchrnul(line, '\n') = '\0';
        sl_text_sanitize(clean, sizeof(clean), line);
        printf("%s: %s\n", member.text, clean);
    }
    if (sl_json_get_bool(item, "truncated"))
        printf("%s (truncated to %d bytes)\n", member.text, SL_QUERY_BYTES_MAX);
    if (status != 0)
        printf("%s (exit status %u)\n", member.text, status);
    else if (bytes <= 0)
        printf("%s (%s)\n", member.text, sl_text_sanitized_json_field(item, "outcome").text);
}

static int receive_outcomes(struct sl_cli *cli)
{
    json_auto_t *item = NULL;
    unsigned count = 0, failures = 0;
    bool more;
    int code;
    while ((code = sl_cli_receive(cli, &item, &more)) == SL_CLI_OK && more) {
        count++;
        failures += !sl_json_field_equals(item, "outcome", "done") ||
                    sl_json_get_u64(item, "exit_status") != 0;
        if (!cli->json)
            print_outcome(item);
        code = cli->json ? sl_cli_print_json(cli, json_incref(item), 0) : sl_cli_flush(cli);
        if (code != SL_CLI_OK)
            return code;
    }
    if (code != SL_CLI_OK || failures == 0)
        return code;
    return sl_cli_fail(cli, SL_CLI_REFUSED, "%u of %u members did not report success", failures,
                       count);
}

static const struct option options[] = {
    {"up", no_argument, NULL, 'u'},         {"status", required_argument, NULL, 'S'},
    {"zone", required_argument, NULL, 'z'}, {"name", required_argument, NULL, 'n'},
    {"tag", required_argument, NULL, 'T'},  SL_CLI_OPTIONS};

static int run_query(struct sl_cli *cli, int argc, char **argv)
{
    json_t *request = json_pack("{s:[]}", "tags");
    const char *payload = sl_payload_extract_negative_arg(&argc, argv);
    for (int opt; (opt = sl_cli_next_option(cli, argc, argv)) != -1;)
        sl_member_parse_filter_option(cli, opt, request);
    if (optind == argc)
        sl_cli_usage(cli, "missing query name");
    json_object_set_new(request, "query", sl_json_from_text(argv[optind++]));
    if (payload == NULL)
        payload = optind < argc ? argv[optind++] : "";
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    if (strlen(payload) > SL_QUERY_BYTES_MAX)
        sl_cli_usage(cli, "the payload is longer than %d bytes", SL_QUERY_BYTES_MAX);
    sl_json_set_bytes(request, "payload", payload, strlen(payload));
    json_object_set_new(request, "timeout_ns", json_integer(cli->timeout_ms * 1000000ll));
    cli->timeout_ms += SL_CLI_TIMEOUT_MS; /* the daemon names the missing members afterward */
    const int code = sl_cli_send(cli, "query", request);
    return code != SL_CLI_OK ? code : receive_outcomes(cli);
}

const struct sl_cli_command sl_cli_query = {
    .name = "query",
    .group = SL_CLI_GROUP_MESSAGING,
    .arguments = "NAME [PAYLOAD]",
    .summary = "Ask members a question and print their replies",
    .help = "Each live member that lists NAME in hook.queries runs its hook at most once, and\n"
            "replies with the output and exit status. The command ends when all have replied,\n"
            "or after --timeout (at most 60s). It fails unless the hook succeeded on every\n"
            "member. Payloads and replies are limited to 480 bytes.\n\n"
            "Options:\n"
            "  --up                 Ask only members that can receive traffic.\n"
            "  --status STATUS      Filter by status.\n"
            "  --zone ZONE          Filter by zone.\n"
            "  --name GLOB          Filter by name.\n"
            "  --tag KEY[=GLOB]     Filter by tag. If repeated, all tags must match.\n",
    .examples = "  starling query load --tag role=web\n",
    .options = options,
    .run = run_query,
};
