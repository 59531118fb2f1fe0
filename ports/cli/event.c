/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/api/limits.h"
#include "lib/wire/identity.h"
#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/payload.h"
#include "ports/cli/text.h"

static const char *refusal(int error)
{
    switch (error) {
    case EDQUOT:
        return "it has sent the most events that one member may send, by number or by bytes; try "
               "again "
               "in some minutes, or raise protocol.max_events of all nodes";
    case ENOSPC:
        return "all members together have sent the most events that they may send in ten "
               "minutes; try again later, or raise protocol.max_events of all nodes";
    case EAGAIN:
        return "it is busy, or has no room for the payload now; try again, send a shorter one, or "
               "raise protocol.max_events of all nodes";
    case EMSGSIZE:
        return "name and payload do not fit its frames; send a shorter payload, or raise "
               "protocol.max_udp_payload";
    case EOPNOTSUPP:
        return "it takes no part in events; set protocol.max_events, and restart it";
    default:
        return NULL;
    }
}

static const struct option options[] = {{"file", required_argument, NULL, 'f'}, SL_CLI_OPTIONS};

/* Returns the name of the event or of the member. */
static const char *take_arguments(struct sl_cli *cli, int argc, char **argv,
                                  struct sl_payload_source *payload)
{
    const bool is_event = cli->command == &sl_cli_event;
    payload->word = sl_payload_take_negative(&argc, argv);
    while (sl_cli_next_option(cli, argc, argv) != -1)
        payload->path = optarg;
    if (optind == argc)
        sl_cli_usage(cli, "which %s?", is_event ? "event" : "member");
    const char *name = argv[optind++];
    if (!sl_name_is_valid(name, strlen(name)))
        sl_cli_usage(cli,
                     "'%.80s' is not %s name, which has 1 to %d bytes and no control characters",
                     name, is_event ? "an event" : "a member", SL_NAME_BYTES_MAX);
    if (payload->word == NULL && optind < argc)
        payload->word = argv[optind++];
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    return name;
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    struct sl_payload_source payload = {.what = "payload", .most = SL_USER_EVENT_BYTES_MAX};
    char data[SL_USER_EVENT_BYTES_MAX + 1] = "";
    size_t bytes;
    const char *name = take_arguments(cli, argc, argv, &payload);
    int code = sl_payload_take(cli, &payload, data, &bytes);
    if (code != SL_CLI_OK)
        return code;
    json_t *event = json_pack("{s:s}", "name", name);
    sl_json_set_bytes(event, "payload", data, bytes);
    code = sl_cli_ask(cli, "send-event", event, NULL);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:o}", "sent", sl_text_json(name)), 0);
    printf("The node sends the event '%s' to all members.\n", sl_text_safe(name).text);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_event = {
    .name = "send-event",
    .arguments = "NAME [PAYLOAD]",
    .summary = "Sends an event, which every member reports once.",
    .help = "  --file PATH    takes the payload from a file, as it is; - is standard input\n"
            "  Names have up to 63 bytes, payloads up to 512. `starling events --user` shows the\n"
            "  events that have come. A member that is out of reach for less than five minutes\n"
            "  gets them afterwards; one that restarts gets none from before.\n",
    .refusal = refusal,
    .options = options,
    .run = run,
};

/* ---- a message to one member ---- */

/* The node first asks an address that has never answered it. */
#define SEND_TRIES    40
#define SEND_PAUSE_US 50000

static const char *send_refusal(int error)
{
    if (error == EAGAIN || error == EHOSTUNREACH)
        return "the member does not answer, or protocol.message_bandwidth_limit is reached; "
               "see `starling members`, and try again";
    return NULL;
}

static int run_send(struct sl_cli *cli, int argc, char **argv)
{
    struct sl_payload_source payload = {.what = "payload", .most = SL_MESSAGE_BYTES_MAX};
    char data[SL_MESSAGE_BYTES_MAX + 1] = "";
    size_t bytes;
    const char *name = take_arguments(cli, argc, argv, &payload);
    int code = sl_payload_take(cli, &payload, data, &bytes);
    for (int i = 0; code == SL_CLI_OK && i < SEND_TRIES; i++) {
        json_t *message = json_pack("{s:s}", "member", name);
        sl_json_set_bytes(message, "payload", data, bytes);
        code = sl_cli_try(cli, "send", message, NULL);
        if (cli->client.refusal != EAGAIN)
            break;
        usleep(SEND_PAUSE_US);
    }
    if (code != SL_CLI_OK || cli->client.refusal != 0)
        return code != SL_CLI_OK ? code : sl_cli_fail_refused(cli);
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:o}", "sent_to", sl_text_json(name)), 0);
    printf("The node has sent the message to '%s'.\n", sl_text_safe(name).text);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_message = {
    .name = "send",
    .arguments = "MEMBER [PAYLOAD]",
    .summary = "Sends a message to one member, once; it may be lost.",
    .help = "  --file PATH    takes the payload from a file, as it is; - is standard input\n"
            "  Payloads have up to 512 bytes. `starling events --user` shows those that came.\n",
    .refusal = send_refusal,
    .options = options,
    .run = run_send,
};
