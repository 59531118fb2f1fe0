/* SPDX-License-Identifier: BSD-3-Clause */
/* The `starling policy status` command. */
#include <inttypes.h>
#include <stdio.h>

#include "ports/modules/authority/cli/authority.h"
#include "ports/programs/cli/text.h"

static void print_freshness(const json_t *status)
{
    char age[32];
    sl_text_format_duration(age, sizeof(age), sl_json_get_u64(status, "heartbeat_age_ns"));
    printf("%-12s %s: ", "freshness", sl_text_sanitized_json_field(status, "freshness").text);
    if (sl_json_has_field(status, "heartbeat_age_ns"))
        printf("a member reached the store %s ago\n", age);
    else if (sl_json_field_equals(status, "freshness", "none"))
        puts("no policy store is known");
    else
        puts("no member has reached the store yet");
    if (sl_json_get_bool(status, "is_drained"))
        printf("%-12s no: this node is drained because its policy is stale\n", "serving");
}

static void print_revision(const json_t *status)
{
    const uint64_t own = sl_json_get_u64(status, "revision"),
                   peer = sl_json_get_u64(status, "peer_revision"),
                   stored = sl_json_get_u64(status, "store_revision");
    printf("%-12s %" PRIu64, "revision", own);
    if (peer > own)
        printf("; other members have %" PRIu64, peer);
    if (sl_json_has_field(status, "heartbeat_age_ns") && stored < own)
        printf("; the store has only %" PRIu64 ", so run `starling policy restore`", stored);
    putchar('\n');
}

static int print_text(const json_t *status)
{
    const struct sl_text store = sl_text_sanitized_json_field(status, "store");
    printf("%-12s %s\n", "authority", sl_text_sanitized_json_field(status, "authority").text);
    if (sl_json_has_field(status, "second_authority"))
        printf("%-12s %s\n", "and", sl_text_sanitized_json_field(status, "second_authority").text);
    printf("%-12s %s\n", "store",
           store.text[0] != '\0' ? store.text : "none (policy arrives by gossip)");
    printf("%-12s %s\n", "reads store",
           sl_json_get_bool(status, "is_reading") ? "yes" : "no (policy arrives by gossip)");
    print_freshness(status);
    print_revision(status);
    const uint64_t revoked = sl_json_get_u64(status, "revoked");
    printf("%-12s %" PRIu64 ", %" PRIu64 " member%s revoked\n", "records",
           sl_json_get_u64(status, "records"), revoked, revoked == 1 ? "" : "s");
    return SL_CLI_OK;
}

int sl_cli_policy_status(struct sl_cli *cli, struct sl_authority_args *args, char **words)
{
    json_auto_t *authority = NULL;
    (void)args;
    (void)words;
    int code = sl_cli_request(cli, "authority", NULL, &authority);
    if (code != SL_CLI_OK)
        return code;
    return cli->json ? sl_cli_print_json(cli, json_incref(authority), JSON_INDENT(2))
                     : print_text(authority);
}
