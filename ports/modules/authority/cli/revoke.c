/* SPDX-License-Identifier: BSD-3-Clause */
/* The `starling policy revoke` and `starling policy unrevoke` commands. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/base/macros.h"
#include "ports/modules/authority/cli/authority.h"
#include "ports/modules/authority/cli/write_result.h"
#include "ports/modules/authority/policy_file.h"
#include "ports/os/plain_text.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/text.h"

/* Parse a duration such as "2h", or a local time such as "2026-12-24 18:00", into Unix time. */
static uint32_t parse_expiry(const struct sl_cli *cli, const char *text)
{
    static const char *const forms[] = {"%Y-%m-%d", "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M"};
    time_t now = time(NULL), at = 0;
    uint64_t duration_ns = 0;
    if (sl_quantity_parse(text, sl_time_units, &duration_ns))
        at = now + (time_t)(duration_ns / SL_SECOND_NS);
    for (size_t i = 0; at == 0 && i < SL_COUNT_OF(forms); i++) {
        struct tm local = {.tm_isdst = -1};
        const char *end = strptime(text, forms[i], &local);
        if (end != NULL && *end == '\0')
            at = mktime(&local);
    }
    if (at <= now || at > (time_t)UINT32_MAX)
        sl_cli_usage(cli,
                     "invalid --until '%.80s': expected a duration or a future time, such as 2h or "
                     "'2026-12-24 18:00'",
                     text);
    return (uint32_t)at;
}

static void parse_reason(const struct sl_cli *cli, const char *text, struct sl_policy *policy)
{
    size_t bytes = strlen(text);
    if (bytes > sizeof(policy->value))
        sl_cli_usage(cli, "--reason is longer than %zu bytes", sizeof(policy->value));
    memcpy(policy->value, text, bytes);
    policy->value_bytes = (uint16_t)bytes;
}

/*
 * Refuse to revoke the node that reads the file store. Members drop all packets from a revoked
 * node, so the record that lifts its revocation could never reach them.
 */
static int reject_self_revocation(const struct sl_cli *cli, const struct sl_cli_writer *writer,
                                  const char *name)
{
    return sl_cli_fail(
        cli, SL_CLI_REFUSED,
        "only this node reads %s, so revoking '%s' could never be undone; run this command on "
        "another member that has a copy of the file (authority.store), or use another --store",
        writer->args->store.url, name);
}

/*
 * Look up the member and reject likely mistakes. Set *member to NULL if no node of this cluster is
 * available.
 */
static int check_member(struct sl_cli *cli, const struct sl_cli_writer *writer, const char *name,
                        uint8_t operation, struct sl_member_name_lookup **member)
{
    bool is_file = sl_store_file_path_from_url(writer->args->store.url) != NULL;
    int code = SL_CLI_OK;
    if (!writer->has_node || strcmp(writer->node.store.cluster, writer->args->store.cluster) != 0)
        *member = NULL;
    else
        code = sl_member_name_lookup(cli, name, *member);
    if (code != SL_CLI_OK)
        return code;
    /* A member can choose any name that the wire format allows, and must still be revocable. */
    if (*member == NULL || !(*member)->is_known)
        sl_cli_check_name(cli, "the name matches no known member, and", name);
    if (operation == SL_POLICY_REVOKE && is_file && *member != NULL && (*member)->is_self &&
        sl_cli_writer_uses_node_store(writer))
        return reject_self_revocation(cli, writer, name);
    return SL_CLI_OK;
}

/* Consult the node's record too, because the store may have lost the revocation. */
static void inherit_cutoff_from_node(struct sl_cli *cli, const struct sl_authority_store *store,
                                     struct sl_policy *policy)
{
    const struct sl_cluster cluster = sl_cluster_from_name(store->cluster);
    json_auto_t *list = NULL;
    char errbuf[SL_POLICY_ERRBUF_SIZE];
    struct sl_policy known;
    (void)sl_cli_try_request(cli, "policy", NULL, &list);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (sl_policy_from_json(json_array_get(list, i), &known, errbuf, sizeof(errbuf)) == 0 &&
            strcmp(known.key, policy->key) == 0 &&
            sl_policy_verify(&known, &cluster, &store->authority))
            sl_policy_inherit_cutoff(policy, &known, (uint64_t)time(NULL));
    }
}

static int write_member_policy(struct sl_cli *cli, struct sl_cli_writer *writer, const char *name,
                               struct sl_policy *policy)
{
    const struct sl_cluster cluster = sl_cluster_from_name(writer->args->store.cluster);
    struct sl_member_name_lookup match, *member = &match;
    char clean[SL_TEXT_CLEAN_BYTES], done[SL_TEXT_CLEAN_BYTES + 40];
    if (!sl_policy_set_member_key(policy, &cluster, name, strlen(name)))
        sl_cli_usage(cli, "invalid member name '%.80s'", name);
    int code = check_member(cli, writer, name, policy->operation, &member);
    if (code == SL_CLI_OK && member != NULL)
        inherit_cutoff_from_node(cli, writer->writer.store, policy);
    if (code == SL_CLI_OK)
        code = sl_cli_writer_put_policy(cli, writer, policy);
    if (code != SL_CLI_OK)
        return code;
    sl_text_sanitize(clean, sizeof(clean), name);
    snprintf(done, sizeof(done), "Member '%s' is %s", clean,
             policy->operation == SL_POLICY_REVOKE ? "revoked" : "no longer revoked");
    return sl_cli_print_policy_result(cli, writer, policy, done, member);
}

static int run_member_policy(struct sl_cli *cli, struct sl_authority_args *args, const char *name,
                             enum sl_policy_operation operation)
{
    struct sl_policy policy = {.operation = (uint8_t)operation};
    struct sl_cli_writer writer;
    if (args->reason != NULL)
        parse_reason(cli, args->reason, &policy);
    if (args->until != NULL)
        policy.until_s = parse_expiry(cli, args->until);
    int code = sl_cli_writer_open(cli, &writer, args, true);
    if (code == SL_CLI_OK)
        code = write_member_policy(cli, &writer, name, &policy);
    sl_cli_writer_close(&writer);
    return code;
}

int sl_cli_policy_revoke(struct sl_cli *cli, struct sl_authority_args *args, char **words)
{
    return run_member_policy(cli, args, words[0], SL_POLICY_REVOKE);
}

int sl_cli_policy_unrevoke(struct sl_cli *cli, struct sl_authority_args *args, char **words)
{
    return run_member_policy(cli, args, words[0], SL_POLICY_ALLOW);
}
