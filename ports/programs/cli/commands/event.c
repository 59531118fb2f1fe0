/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling send-event` and `starling send`. */
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/wire/identity.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/payload.h"
#include "ports/programs/cli/text.h"

static const char *explain_event_refusal(int error)
{
    switch (error) {
    case EDQUOT:
        return "this node has reached its event quota; try again in a few minutes, or raise "
               "protocol.max_events on every node";
    case ENOSPC:
        return "the cluster has reached its 10-minute event quota; try again later, or raise "
               "protocol.max_events on every node";
    case EAGAIN:
        return "the node is busy or its event store is full; try again, send a shorter payload, or "
               "raise protocol.max_events on every node";
    case EMSGSIZE:
        return "the event does not fit in one packet; send a shorter payload, or raise "
               "protocol.max_udp_payload";
    case EOPNOTSUPP:
        return "user events are disabled; set protocol.max_events above 0 and restart the node";
    default:
        return NULL;
    }
}

static const struct option options[] = {{"file", required_argument, NULL, 'f'}, SL_CLI_OPTIONS};

/* Parse the command line, and return the event name or the recipient's name. */
static const char *parse_arguments(struct sl_cli *cli, int argc, char **argv,
                                   struct sl_payload_source *payload)
{
    const bool is_event = cli->command == &sl_cli_event;
    payload->literal = sl_payload_extract_negative_arg(&argc, argv);
    while (sl_cli_next_option(cli, argc, argv) != -1)
        payload->path = optarg;
    if (optind == argc)
        sl_cli_usage(cli, "missing %s name", is_event ? "event" : "member");
    const char *name = argv[optind++];
    if (!sl_name_is_valid(name, strlen(name)))
        sl_cli_usage(
            cli, "invalid name '%.80s': %s name must be 1 to %d bytes without control characters",
            name, is_event ? "an event" : "a member", SL_NAME_BYTES_MAX);
    if (payload->literal == NULL && optind < argc)
        payload->literal = argv[optind++];
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    return name;
}

static int run_send_event(struct sl_cli *cli, int argc, char **argv)
{
    struct sl_payload_source payload = {.what = "payload", .max_bytes = SL_USER_EVENT_BYTES_MAX};
    char data[SL_USER_EVENT_BYTES_MAX + 1] = "";
    size_t bytes;
    const char *name = parse_arguments(cli, argc, argv, &payload);
    int code = sl_payload_read(cli, &payload, data, &bytes);
    if (code != SL_CLI_OK)
        return code;
    json_t *event = json_pack("{s:s}", "name", name);
    sl_json_set_bytes(event, "payload", data, bytes);
    code = sl_cli_request(cli, "send-event", event, NULL);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:o}", "sent", sl_json_from_text(name)), 0);
    printf("Sent event '%s'.\n", sl_text_sanitized(name).text);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_event = {
    .name = "send-event",
    .group = SL_CLI_GROUP_MESSAGING,
    .arguments = "NAME [PAYLOAD]",
    .summary = "Broadcast a user event to all members",
    .help = "Each member reports the event once in `starling events --user`. A member that is\n"
            "unreachable for less than five minutes receives the event when it reconnects,\n"
            "unless the member has restarted. Event names are limited to 63 bytes and payloads\n"
            "to 512 bytes.\n\n"
            "Options:\n"
            "  --file PATH          Read the payload from a file, or from standard input if\n"
            "                       PATH is -.\n",
    .examples = "  starling send-event deploy v1.2\n",
    .refusal = explain_event_refusal,
    .options = options,
    .run = run_send_event,
};

/* ---- Unicast messages ---- */

/* Retry for 2 s, because the daemon returns EAGAIN while it validates the recipient's address. */
#define SEND_TRIES    40
#define SEND_PAUSE_US 50000

static const char *explain_send_refusal(int error)
{
    if (error == EAGAIN || error == EHOSTUNREACH)
        return "the member is not responding, or protocol.message_bandwidth_limit was reached; "
               "check `starling members` and try again";
    return NULL;
}

static int run_send(struct sl_cli *cli, int argc, char **argv)
{
    struct sl_payload_source payload = {.what = "payload", .max_bytes = SL_MESSAGE_BYTES_MAX};
    char data[SL_MESSAGE_BYTES_MAX + 1] = "";
    size_t bytes;
    const char *name = parse_arguments(cli, argc, argv, &payload);
    int code = sl_payload_read(cli, &payload, data, &bytes);
    for (int i = 0; code == SL_CLI_OK && i < SEND_TRIES; i++) {
        json_t *message = json_pack("{s:s}", "member", name);
        sl_json_set_bytes(message, "payload", data, bytes);
        code = sl_cli_try_request(cli, "send", message, NULL);
        if (cli->client.refusal != EAGAIN)
            break;
        usleep(SEND_PAUSE_US);
    }
    if (code != SL_CLI_OK || cli->client.refusal != 0)
        return code != SL_CLI_OK ? code : sl_cli_fail_refused(cli);
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:o}", "sent_to", sl_json_from_text(name)), 0);
    printf("Sent message to '%s'.\n", sl_text_sanitized(name).text);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_message = {
    .name = "send",
    .group = SL_CLI_GROUP_MESSAGING,
    .arguments = "MEMBER [PAYLOAD]",
    .summary = "Send a best-effort message to one member",
    .help = "The message is sent once and may be lost. The recipient reports it in `starling\n"
            "events --user`. Payloads are limited to 512 bytes.\n"
            "\n"
            "Options:\n"
            "  --file PATH          Read the payload from a file, or from standard input if\n"
            "                       PATH is -.\n",
    .examples = "  starling send node2 flush-cache\n",
    .refusal = explain_send_refusal,
    .options = options,
    .run = run_send,
};
