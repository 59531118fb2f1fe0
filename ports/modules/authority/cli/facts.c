/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/api/macros.h"
#include "ports/cli/fail.h"
#include "ports/cli/table.h"
#include "ports/cli/text.h"
#include "ports/modules/authority/cli/authority.h"
#include "ports/modules/authority/cli/decision.h"
#include "ports/modules/authority/fact_file.h"
#include "ports/os/credential_file.h"

static const char OF_SET[] = "set/";

/* ---- what the node holds ---- */

struct facts {
    struct sl_fact *all; /* sorted by key; the caller frees it */
    size_t count;
};

static int fetch(struct sl_cli *cli, struct facts *facts)
{
    json_auto_t *list = NULL;
    char why[SL_FACT_WHY];
    const int code = sl_cli_list(cli, "policy", NULL, &list);
    if (code != SL_CLI_OK)
        return code;
    sl_json_sort(list, (const char *const[]){"key", NULL});
    facts->all = calloc(json_array_size(list) + 1, sizeof(*facts->all));
    if (facts->all == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory for %zu policy records",
                           json_array_size(list));
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (sl_fact_from_json(json_array_get(list, i), &facts->all[facts->count++], why,
                              sizeof(why)) != 0)
            return sl_cli_fail(cli, SL_CLI_REFUSED,
                               "cannot parse a policy record from the node: %s; use the same "
                               "version of `starling` as the daemon",
                               why);
    }
    return SL_CLI_OK;
}

/* ---- list ---- */

static bool is_unset(const struct sl_fact *fact)
{
    return fact->operation == SL_FACT_SET && fact->until_s == SL_FACT_UNSET_S;
}

static bool is_over(const struct sl_fact *fact)
{
    return fact->until_s != 0 && (time_t)fact->until_s <= time(NULL);
}

static void add_until(struct sl_cli_table *table, const struct sl_fact *fact)
{
    char text[SL_TIME_TEXT_BYTES] = "";
    if (fact->until_s != 0)
        sl_text_time(text, (uint64_t)fact->until_s * SL_SECOND_NS);
    /* Shows the time to the minute. */
    sl_cli_table_add(table, NULL, "%.16s%s", text, is_over(fact) ? ", expired" : "");
}

static void add_row(struct sl_cli_table *table, const struct sl_fact *fact)
{
    sl_cli_table_add(table, NULL, "%s", fact->key);
    sl_cli_table_add(table, NULL, "%s", sl_fact_operation_name(fact->operation));
    sl_cli_table_add(table, NULL, "%llu", (unsigned long long)fact->revision);
    sl_cli_table_add(table, NULL, "%04x", fact->signer_id);
    add_until(table, fact);
    sl_cli_table_add(table, NULL, "%.*s", (int)fact->value_bytes, (const char *)fact->value);
}

static int print_json(const struct sl_cli *cli, const struct facts *facts)
{
    json_t *list = json_array();
    for (size_t i = 0; i < facts->count; i++) {
        json_t *fact = sl_fact_to_json(&facts->all[i]);
        json_object_set_new(fact, "is_expired", json_boolean(is_over(&facts->all[i])));
        json_array_append_new(list, fact);
    }
    return sl_cli_print_json(cli, json_pack("{s:o}", "records", list), JSON_INDENT(2));
}

static int print_table(const struct sl_cli *cli, const struct facts *facts)
{
    static const char *const headings[] = {"KEY",   "ACTION", "REVISION", "SIGNER",
                                           "UNTIL", "VALUE",  NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x4);
    if (table == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory");
    for (size_t i = 0; i < facts->count; i++) {
        if (!is_unset(&facts->all[i]))
            add_row(table, &facts->all[i]);
    }
    sl_cli_table_print(table);
    return SL_CLI_OK;
}

static int list(struct sl_cli *cli, struct sl_authority_wish *wish, char **none)
{
    struct facts facts = {0};
    (void)wish;
    (void)none;
    int code = fetch(cli, &facts);
    if (code == SL_CLI_OK)
        code = cli->json ? print_json(cli, &facts) : print_table(cli, &facts);
    free(facts.all);
    return code;
}

/* ---- set and unset ---- */

static void take_key(const struct sl_cli *cli, const char *key, struct sl_fact *fact)
{
    int bytes = snprintf(fact->key, sizeof(fact->key), "%s%s", OF_SET, key);
    if (key[0] == '\0' || bytes >= (int)sizeof(fact->key))
        sl_cli_usage(cli, "the key must be 1 to %zu bytes long", SL_KEY_BYTES_MAX - strlen(OF_SET));
    fact->key_bytes = (uint8_t)bytes;
}

/* `is`: the key's new state for the message, "set" or "unset". */
static int write_value(struct sl_cli *cli, struct sl_authority_wish *wish, struct sl_fact *fact,
                       const char *is)
{
    struct sl_cli_writer writer;
    char clean[SL_TEXT_CLEAN_BYTES], done[SL_TEXT_CLEAN_BYTES + 16];
    sl_text_sanitize(clean, sizeof(clean), fact->key + strlen(OF_SET));
    snprintf(done, sizeof(done), "'%s' is %s", clean, is);
    int code = sl_cli_writer_open(cli, &writer, wish, true);
    if (code == SL_CLI_OK)
        code = sl_cli_writer_put(cli, &writer, fact);
    if (code == SL_CLI_OK)
        code = sl_cli_print_decision(cli, &writer, fact, done, NULL);
    sl_cli_writer_close(&writer);
    return code;
}

static int set(struct sl_cli *cli, struct sl_authority_wish *wish, char **words)
{
    static struct sl_fact fact = {.operation = SL_FACT_SET};
    size_t value_bytes = strlen(words[1]);
    take_key(cli, words[0], &fact);
    if (value_bytes > sizeof(fact.value))
        sl_cli_usage(cli, "the value is longer than %zu bytes", sizeof(fact.value));
    fact.value_bytes = (uint16_t)value_bytes;
    memcpy(fact.value, words[1], value_bytes);
    return write_value(cli, wish, &fact, "set");
}

static int unset(struct sl_cli *cli, struct sl_authority_wish *wish, char **words)
{
    static struct sl_fact fact = {.operation = SL_FACT_SET, .until_s = SL_FACT_UNSET_S};
    take_key(cli, words[0], &fact);
    return write_value(cli, wish, &fact, "unset");
}

/* ---- restore ---- */

/* The facts are already signed, so no private key is needed. Newer facts in the store are kept. */
static int write_back(const struct sl_cli *cli, struct sl_writer *writer, const struct facts *facts)
{
    for (size_t i = 0; i < facts->count; i++) {
        if (sl_writer_put(writer, &facts->all[i]) != 0)
            return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", writer->why);
    }
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:I}", "records", (json_int_t)facts->count), 0);
    printf("Restored %s from %zu policy records. Newer records in the store were kept.\n",
           writer->store->place, facts->count);
    return SL_CLI_OK;
}

static int restore(struct sl_cli *cli, struct sl_authority_wish *wish, char **none)
{
    struct facts facts = {0};
    struct sl_cli_writer writer;
    (void)none;
    int code = sl_cli_writer_open(cli, &writer, wish, false);
    if (code == SL_CLI_OK)
        code = fetch(cli, &facts);
    if (code == SL_CLI_OK)
        code = write_back(cli, &writer.writer, &facts);
    free(facts.all);
    return code;
}

/* ---- sign ---- */

/* The node is not trusted: only what one of the operator's keys has signed is signed again. */
static int sign_again(const struct sl_cli *cli, struct sl_writer *writer, const struct facts *facts)
{
    const struct sl_cluster cluster = sl_cluster_from_name(writer->store->cluster);
    for (size_t i = 0; i < facts->count; i++) {
        if (!sl_fact_is_good(&facts->all[i], &cluster, &writer->store->authority))
            return sl_cli_fail(
                cli, SL_CLI_REFUSED,
                "a policy record is not signed by any key in that file, so nothing was written; "
                "pass a file that contains both the old and the new public key");
    }
    for (size_t i = 0; i < facts->count; i++) {
        writer->renewed_revision = facts->all[i].revision;
        if (sl_writer_put(writer, &facts->all[i]) != 0)
            return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", writer->why);
    }
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:I}", "records", (json_int_t)facts->count), 0);
    printf("The key %04x now signs all %zu policy records in %s.\n",
           sl_signer_id(sl_ed25519_public(writer->authority)), facts->count, writer->store->place);
    return SL_CLI_OK;
}

static int sign(struct sl_cli *cli, struct sl_authority_wish *wish, char **words)
{
    struct facts facts = {0};
    struct sl_cli_writer writer;
    struct sl_credential both;
    char why[SL_CREDENTIAL_WHY];
    if (sl_credential_load(words[0], SL_CREDENTIAL_AUTHORITY, &both, why, sizeof(why)) != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", why);
    int code = sl_cli_writer_open(cli, &writer, wish, true);
    wish->store.authority = sl_credential_authority(&both);
    if (code == SL_CLI_OK &&
        !sl_authority_has_key(&wish->store.authority, sl_ed25519_public(&writer.key)))
        code =
            sl_cli_fail(cli, SL_CLI_REFUSED, "%s lacks the public key of %s; append its .pub file",
                        words[0], wish->authority);
    if (code == SL_CLI_OK)
        code = fetch(cli, &facts);
    if (code == SL_CLI_OK)
        code = sign_again(cli, &writer.writer, &facts);
    sl_cli_writer_close(&writer);
    free(facts.all);
    return code;
}

/* ---- the command ---- */

static const struct {
    const char *name;
    int arguments;
    int (*run)(struct sl_cli *cli, struct sl_authority_wish *wish, char **arguments);
} words[] = {{"list", 0, list},
             {"set", 2, set},
             {"unset", 1, unset},
             {"restore", 0, restore},
             {"sign", 1, sign}};
#define WORDS SL_COUNT_OF(words)

static const char *const takes[] = {"no arguments", "one argument", "a key and a value"};

static const struct option options[] = {SL_AUTHORITY_OPTIONS, SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    static struct sl_authority_wish wish;
    int letter;
    size_t i = 0;
    while ((letter = sl_cli_next_option(cli, argc, argv)) != -1)
        sl_authority_take_option(cli, letter, &wish);
    if (optind == argc)
        return list(cli, &wish, NULL);
    while (i < WORDS && strcmp(argv[optind], words[i].name) != 0)
        i++;
    if (i == WORDS)
        sl_cli_usage(cli, "unknown action '%.80s': expected list, set, unset, restore, or sign",
                     argv[optind]);
    if (argc - optind - 1 != words[i].arguments)
        sl_cli_usage(cli, "`policy %s` takes %s", words[i].name, takes[words[i].arguments]);
    return words[i].run(cli, &wish, argv + optind + 1);
}

static const char *word(size_t i)
{
    return i < WORDS ? words[i].name : NULL;
}

const struct sl_cli_command sl_cli_policy = {
    .name = "policy",
    .group = SL_CLI_GROUP_SECURITY,
    .arguments = "[ACTION]",
    .summary = "Show or change the policy records signed by the authority",
    .help = "Actions:\n"
            "  list                 List this node's policy records (default).\n"
            "  set KEY VALUE        Set a cluster-wide value.\n"
            "  unset KEY            Delete a cluster-wide value.\n"
            "  restore              Write this node's records back to a store that has lost\n"
            "                       data.\n"
            "  sign FILE            Re-sign this node's records with a new authority key. FILE\n"
            "                       must contain both the old and the new public key.\n"
            "\n"
            "Options:\n" SL_AUTHORITY_HELP,
    .examples = "  starling policy set limit 12 --authority ca.key\n",
    .refusal = sl_authority_refusal,
    .options = options,
    .word = word,
    .run = run,
};

const struct sl_cli_command *const sl_authority_commands[] = {
    &sl_cli_revoke, &sl_cli_unrevoke, &sl_cli_policy, &sl_cli_authority, NULL};
