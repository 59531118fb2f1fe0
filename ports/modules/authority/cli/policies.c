/* SPDX-License-Identifier: BSD-3-Clause */
/* The `starling policy` command. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/base/macros.h"
#include "ports/modules/authority/cli/authority.h"
#include "ports/modules/authority/cli/write_result.h"
#include "ports/modules/authority/policy_file.h"
#include "ports/os/files/credential_file.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/table.h"
#include "ports/programs/cli/text.h"

static const char SETTING_PREFIX[] = "set/";

/* ---- Fetching the node's records ---- */

struct policies {
    struct sl_policy *all; /* sorted by key; the caller frees it */
    size_t count;
};

static int fetch_policies(struct sl_cli *cli, struct policies *policies)
{
    json_auto_t *list = NULL;
    char errbuf[SL_POLICY_ERRBUF_SIZE];
    const int code = sl_cli_request_list(cli, "policy", NULL, &list);
    if (code != SL_CLI_OK)
        return code;
    sl_json_sort(list, (const char *const[]){"key", NULL});
    policies->all = calloc(json_array_size(list) + 1, sizeof(*policies->all));
    if (policies->all == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory while loading %zu policy records",
                           json_array_size(list));
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (sl_policy_from_json(json_array_get(list, i), &policies->all[policies->count++], errbuf,
                                sizeof(errbuf)) != 0)
            return sl_cli_fail(cli, SL_CLI_REFUSED,
                               "cannot parse a policy record from the node: %s; use the same "
                               "version of `starling` as the daemon",
                               errbuf);
    }
    return SL_CLI_OK;
}

/* ---- list ---- */

static bool is_policy_unset(const struct sl_policy *policy)
{
    return policy->operation == SL_POLICY_SET && policy->until_s == SL_POLICY_UNSET_S;
}

static bool is_policy_expired(const struct sl_policy *policy)
{
    return policy->until_s != 0 && (time_t)policy->until_s <= time(NULL);
}

static void add_expiry_cell(struct sl_cli_table *table, const struct sl_policy *policy)
{
    char text[SL_TIME_TEXT_BYTES] = "";
    if (policy->until_s != 0)
        sl_text_format_time(text, (uint64_t)policy->until_s * SL_SECOND_NS);
    /* Truncate the timestamp to minutes. */
    sl_cli_table_add(table, NULL, "%.16s%s", text, is_policy_expired(policy) ? ", expired" : "");
}

static void add_row(struct sl_cli_table *table, const struct sl_policy *policy)
{
    sl_cli_table_add(table, NULL, "%s", policy->key);
    sl_cli_table_add(table, NULL, "%s", sl_policy_operation_name(policy->operation));
    sl_cli_table_add(table, NULL, "%llu", (unsigned long long)policy->revision);
    sl_cli_table_add(table, NULL, "%04x", policy->signer_id);
    add_expiry_cell(table, policy);
    sl_cli_table_add(table, NULL, "%.*s", (int)policy->value_bytes, (const char *)policy->value);
}

static int print_json(const struct sl_cli *cli, const struct policies *policies)
{
    json_t *list = json_array();
    for (size_t i = 0; i < policies->count; i++) {
        json_t *policy = sl_policy_to_json(&policies->all[i]);
        json_object_set_new(policy, "is_expired",
                            json_boolean(is_policy_expired(&policies->all[i])));
        json_array_append_new(list, policy);
    }
    return sl_cli_print_json(cli, json_pack("{s:o}", "records", list), JSON_INDENT(2));
}

static int print_table(const struct sl_cli *cli, const struct policies *policies)
{
    static const char *const headings[] = {"KEY",   "ACTION", "REVISION", "SIGNER",
                                           "UNTIL", "VALUE",  NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x4);
    if (table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory");
    for (size_t i = 0; i < policies->count; i++) {
        if (!is_policy_unset(&policies->all[i]))
            add_row(table, &policies->all[i]);
    }
    sl_cli_table_print(table);
    return SL_CLI_OK;
}

static int run_list(struct sl_cli *cli, struct sl_authority_args *args, char **unused)
{
    struct policies policies = {0};
    (void)args;
    (void)unused;
    int code = fetch_policies(cli, &policies);
    if (code == SL_CLI_OK)
        code = cli->json ? print_json(cli, &policies) : print_table(cli, &policies);
    free(policies.all);
    return code;
}

/* ---- set and delete ---- */

static void set_policy_key(const struct sl_cli *cli, const char *key, struct sl_policy *policy)
{
    int bytes = snprintf(policy->key, sizeof(policy->key), "%s%s", SETTING_PREFIX, key);
    if (key[0] == '\0' || bytes >= (int)sizeof(policy->key))
        sl_cli_usage(cli, "the key must be 1 to %zu bytes long",
                     SL_KEY_BYTES_MAX - strlen(SETTING_PREFIX));
    policy->key_bytes = (uint8_t)bytes;
}

/* Write the record and print the result. `outcome` is "set" or "deleted". */
static int write_value(struct sl_cli *cli, struct sl_authority_args *args, struct sl_policy *policy,
                       const char *outcome)
{
    struct sl_cli_writer writer;
    char clean[SL_TEXT_CLEAN_BYTES], done[SL_TEXT_CLEAN_BYTES + 16];
    sl_text_sanitize(clean, sizeof(clean), policy->key + strlen(SETTING_PREFIX));
    snprintf(done, sizeof(done), "'%s' is %s", clean, outcome);
    int code = sl_cli_writer_open(cli, &writer, args, true);
    if (code == SL_CLI_OK)
        code = sl_cli_writer_put_policy(cli, &writer, policy);
    if (code == SL_CLI_OK)
        code = sl_cli_print_policy_result(cli, &writer, policy, done, NULL);
    sl_cli_writer_close(&writer);
    return code;
}

static int run_set(struct sl_cli *cli, struct sl_authority_args *args, char **words)
{
    static struct sl_policy policy = {.operation = SL_POLICY_SET};
    size_t value_bytes = strlen(words[1]);
    set_policy_key(cli, words[0], &policy);
    if (value_bytes > sizeof(policy.value))
        sl_cli_usage(cli, "the value is longer than %zu bytes", sizeof(policy.value));
    policy.value_bytes = (uint16_t)value_bytes;
    memcpy(policy.value, words[1], value_bytes);
    return write_value(cli, args, &policy, "set");
}

static int run_delete(struct sl_cli *cli, struct sl_authority_args *args, char **words)
{
    static struct sl_policy policy = {.operation = SL_POLICY_SET, .until_s = SL_POLICY_UNSET_S};
    set_policy_key(cli, words[0], &policy);
    return write_value(cli, args, &policy, "deleted");
}

/* ---- restore ---- */

/*
 * Write the records back to the store, unless it has newer ones. They are already signed, so no
 * private key is needed.
 */
static int restore_records(const struct sl_cli *cli, struct sl_writer *writer,
                           const struct policies *policies)
{
    for (size_t i = 0; i < policies->count; i++) {
        if (sl_writer_put_policy(writer, &policies->all[i]) != 0)
            return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", writer->errbuf);
    }
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:I}", "records", (json_int_t)policies->count),
                                 0);
    printf("Restored %s from %zu policy records. Newer records in the store were kept.\n",
           writer->store->url, policies->count);
    return SL_CLI_OK;
}

static int run_restore(struct sl_cli *cli, struct sl_authority_args *args, char **unused)
{
    struct policies policies = {0};
    struct sl_cli_writer writer;
    (void)unused;
    int code = sl_cli_writer_open(cli, &writer, args, false);
    if (code == SL_CLI_OK)
        code = fetch_policies(cli, &policies);
    if (code == SL_CLI_OK)
        code = restore_records(cli, &writer.writer, &policies);
    free(policies.all);
    return code;
}

/* ---- sign ---- */

/*
 * The node is untrusted, so verify every record against the operator's keys before re-signing any.
 */
static int sign_with_new_key(const struct sl_cli *cli, struct sl_writer *writer,
                             const struct policies *policies)
{
    const struct sl_cluster cluster = sl_cluster_from_name(writer->store->cluster);
    for (size_t i = 0; i < policies->count; i++) {
        if (!sl_policy_verify(&policies->all[i], &cluster, &writer->store->authority))
            return sl_cli_fail(
                cli, SL_CLI_REFUSED,
                "a policy record is not signed by any key in the public key file, so nothing was "
                "written; pass a file that contains both the old and the new public key");
    }
    for (size_t i = 0; i < policies->count; i++) {
        writer->renewed_revision = policies->all[i].revision;
        if (sl_writer_put_policy(writer, &policies->all[i]) != 0)
            return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", writer->errbuf);
    }
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:I}", "records", (json_int_t)policies->count),
                                 0);
    printf("The key %04x now signs all %zu policy records in %s.\n",
           sl_signer_id(sl_ed25519_public_key(writer->authority)), policies->count,
           writer->store->url);
    return SL_CLI_OK;
}

static int run_sign(struct sl_cli *cli, struct sl_authority_args *args, char **words)
{
    struct policies policies = {0};
    struct sl_cli_writer writer;
    struct sl_credential authority_keys;
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
    if (sl_credential_load(words[0], SL_CREDENTIAL_AUTHORITY, &authority_keys, errbuf,
                           sizeof(errbuf)) != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", errbuf);
    int code = sl_cli_writer_open(cli, &writer, args, true);
    args->store.authority = sl_credential_authority(&authority_keys);
    if (code == SL_CLI_OK &&
        !sl_authority_has_key(&args->store.authority, sl_ed25519_public_key(&writer.key)))
        code = sl_cli_fail(cli, SL_CLI_REFUSED,
                           "%s lacks the public key of %s; append the matching .pub file", words[0],
                           args->authority);
    if (code == SL_CLI_OK)
        code = fetch_policies(cli, &policies);
    if (code == SL_CLI_OK)
        code = sign_with_new_key(cli, &writer.writer, &policies);
    sl_cli_writer_close(&writer);
    free(policies.all);
    return code;
}

/* ---- the command ---- */

static const struct action {
    const char *name;
    int arguments;
    const char *expected; /* describes the arguments */
    int (*run)(struct sl_cli *cli, struct sl_authority_args *args, char **arguments);
    const char *members; /* statuses of the members to complete, or NULL if it takes no member */
} actions[] = {
    {"list", 0, "no arguments", run_list, NULL},
    {"status", 0, "no arguments", sl_cli_policy_status, NULL},
    {"revoke", 1, "one member name", sl_cli_policy_revoke, "any"},
    {"unrevoke", 1, "one member name", sl_cli_policy_unrevoke, "revoked"},
    {"set", 2, "a key and a value", run_set, NULL},
    {"delete", 1, "one key", run_delete, NULL},
    {"restore", 0, "no arguments", run_restore, NULL},
    {"sign", 1, "one file", run_sign, NULL},
};
#define ACTION_COUNT SL_COUNT_OF(actions)

static const struct action *find_action(const struct sl_cli *cli, const char *name)
{
    for (size_t i = 0; i < ACTION_COUNT; i++) {
        if (strcmp(name, actions[i].name) == 0)
            return &actions[i];
    }
    sl_cli_usage(cli,
                 "unknown action '%.80s': expected 'list', 'status', 'revoke', 'unrevoke', "
                 "'set', 'delete', 'restore', or 'sign'",
                 name);
}

static const struct option options[] = {{"until", required_argument, NULL, 'U'},
                                        {"reason", required_argument, NULL, 'r'},
                                        SL_AUTHORITY_OPTIONS,
                                        SL_CLI_OPTIONS};

static int run_policy(struct sl_cli *cli, int argc, char **argv)
{
    static struct sl_authority_args args;
    int opt;
    while ((opt = sl_cli_next_option(cli, argc, argv)) != -1) {
        if (opt == 'U')
            args.until = optarg;
        else if (opt == 'r')
            args.reason = optarg;
        else
            sl_authority_parse_option(cli, opt, &args);
    }
    const struct action *action = find_action(cli, optind < argc ? argv[optind++] : "list");
    if (argc - optind != action->arguments)
        sl_cli_usage(cli, "`policy %s` takes %s", action->name, action->expected);
    if (args.until != NULL && action->run != sl_cli_policy_revoke)
        sl_cli_usage(cli, "--until applies only to `policy revoke`");
    if (args.reason != NULL && action->members == NULL)
        sl_cli_usage(cli, "--reason applies only to `policy revoke` and `policy unrevoke`");
    return action->run(cli, &args, argv + optind);
}

static const char *action_members_by_index(size_t i)
{
    return actions[i].members;
}

static const char *action_name_by_index(size_t i)
{
    return i < ACTION_COUNT ? actions[i].name : NULL;
}

const struct sl_cli_command sl_cli_policy = {
    .name = "policy",
    .group = SL_CLI_GROUP_SECURITY,
    .arguments = "[ACTION]",
    .summary = "Revoke members, and show or change other signed policy records",
    .help = "Actions:\n"
            "  list                 List this node's policy records (default).\n"
            "  status               Show whether these records are up to date.\n"
            "  revoke NAME          Make all nodes drop a member's packets. NAME does not have\n"
            "                       to be a current member.\n"
            "  unrevoke NAME        Lift a revocation. Certificates issued before it stay\n"
            "                       invalid, unless it had --until.\n"
            "  set KEY VALUE        Set a cluster-wide value.\n"
            "  delete KEY           Delete a cluster-wide value.\n"
            "  restore              Write this node's records back to a store that has lost\n"
            "                       data.\n"
            "  sign FILE            Re-sign this node's records with a new authority key. FILE\n"
            "                       must contain both the old and the new public key.\n"
            "\n"
            "Options:\n"
            "  --until TIME         End a revocation after a duration such as 2h, or at a\n"
            "                       local time such as '2026-12-24 18:00'.\n"
            "  --reason TEXT        A note to store with revoke or unrevoke.\n" SL_AUTHORITY_HELP,
    .examples = "  starling policy revoke node3 --authority ca.key --reason stolen\n"
                "  starling policy set limit 12 --authority ca.key\n",
    .refusal = sl_authority_describe_error,
    .options = options,
    .complete = action_name_by_index,
    .action_members = action_members_by_index,
    .run = run_policy,
};

const struct sl_cli_command *const sl_authority_commands[] = {&sl_cli_policy, NULL};
