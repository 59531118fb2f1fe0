/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <string.h>

#include "lib/base/hex.h"
#include "lib/modules/authority/hard_facts.h"
#include "ports/cli/fail.h"
#include "ports/cli/text.h"
#include "ports/control/sanitize.h"
#include "ports/modules/authority/cli/authority.h"

#define HEX_BYTES (2 * SL_PUBLIC_KEY_BYTES + 1)

static const char *freshness_of(const struct sl_node_authority *a)
{
    static const char *const names[] = {
        [SL_FRESH] = "fresh", [SL_DEGRADED] = "degraded", [SL_STALE] = "stale"};
    return names[a->status.freshness <= SL_STALE ? a->status.freshness : SL_STALE];
}

static int print_json(const struct sl_cli *cli, const struct sl_node_authority *a)
{
    char key[HEX_BYTES], second[HEX_BYTES];
    sl_hex_write(key, a->store.authority.first, SL_PUBLIC_KEY_BYTES);
    sl_hex_write(second, a->store.authority.second, SL_PUBLIC_KEY_BYTES);
    bool is_proven = a->status.proof_age_ns != UINT64_MAX;
    json_t *object = json_pack(
        "{s:s, s:s?, s:o, s:s, s:o, s:I, s:I, s:I, s:I, s:I, s:b, s:b, s:b}", "authority", key,
        "second_authority", sl_public_key_is_set(a->store.authority.second) ? second : NULL,
        "store", a->store.place[0] != '\0' ? sl_text_json(a->store.place) : json_null(),
        "freshness", freshness_of(a), "proof_age_ns",
        is_proven ? json_integer((json_int_t)a->status.proof_age_ns) : json_null(), "revision",
        (json_int_t)a->status.revision, "heard_revision", (json_int_t)a->status.heard_revision,
        "store_revision", (json_int_t)a->status.store_revision, "facts",
        (json_int_t)a->status.facts, "revoked", (json_int_t)a->status.revoked, "is_relay",
        a->status.is_relay, "is_reading", a->is_reading, "is_closed", a->status.is_closed);
    return sl_cli_print_json(cli, object, JSON_INDENT(2));
}

static void print_freshness(const struct sl_node_authority *a)
{
    char age[32];
    sl_text_duration(age, sizeof(age), a->status.proof_age_ns);
    if (a->status.proof_age_ns == UINT64_MAX)
        printf("%-12s %s: no member has reached the store yet\n", "freshness", freshness_of(a));
    else
        printf("%-12s %s: a member reached the store %s ago\n", "freshness", freshness_of(a), age);
    if (a->status.is_closed)
        printf("%-12s no: this node does not serve, because its facts are stale\n", "serving");
}

static void print_revision(const struct sl_node_authority *a)
{
    printf("%-12s %llu", "revision", (unsigned long long)a->status.revision);
    if (a->status.heard_revision > a->status.revision)
        printf("; other members have %llu", (unsigned long long)a->status.heard_revision);
    if (a->status.proof_age_ns != UINT64_MAX && a->status.store_revision < a->status.revision)
        printf("; the store has only %llu, and `starling facts restore` writes the rest back",
               (unsigned long long)a->status.store_revision);
    putchar('\n');
}

static int print_text(const struct sl_node_authority *a)
{
    char key[HEX_BYTES], clean[SL_TEXT_CLEAN_BYTES];
    sl_hex_write(key, a->store.authority.first, SL_PUBLIC_KEY_BYTES);
    sl_text_sanitize(clean, sizeof(clean), a->store.place);
    printf("%-12s %s\n", "authority", key);
    sl_hex_write(key, a->store.authority.second, SL_PUBLIC_KEY_BYTES);
    if (sl_public_key_is_set(a->store.authority.second))
        printf("%-12s %s\n", "and", key);
    printf("%-12s %s\n", "store", clean[0] != '\0' ? clean : "none: other members bring the facts");
    printf("%-12s %s\n", "reads it",
           a->is_reading ? "yes" : "no: other members do, and bring the facts");
    print_freshness(a);
    print_revision(a);
    printf("%-12s %u, %u members revoked\n", "facts", a->status.facts, a->status.revoked);
    return SL_CLI_OK;
}

static int run(struct sl_cli *cli, int argc, char **argv)
{
    struct sl_node_authority authority;
    while (sl_cli_next_option(cli, argc, argv) != -1)
        continue;
    if (optind < argc && (strcmp(argv[optind], "status") != 0 || argc - optind > 1))
        sl_cli_usage(cli, "expected `authority status`");
    int code = sl_cli_ask(cli, SL_CONTROL_AUTHORITY, NULL, 0, &authority, sizeof(authority));
    if (code != SL_CLI_OK)
        return code;
    sl_control_sanitize_authority(&authority);
    return cli->json ? print_json(cli, &authority) : print_text(&authority);
}

const struct sl_cli_command sl_cli_authority = {
    .name = "authority",
    .arguments = "[status]",
    .summary = "Shows how fresh the node's copy of its authority's facts is.",
    .help = "",
    .refusal = sl_authority_refusal,
    .run = run,
};
