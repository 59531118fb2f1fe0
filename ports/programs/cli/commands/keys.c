/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `starling keygen` and `starling keyring`: manage cluster keys. Without an action, `keyring`
 * queries the daemon for the keys of all members. The actions edit a key file.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "lib/base/macros.h"
#include "ports/os/files/key_file.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/table.h"
#include "ports/programs/cli/text.h"

/* ---- keygen ---- */

static enum sl_suite parse_suite(const struct sl_cli *cli, const char *text)
{
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++) {
        if (strcasecmp(text, sl_suite_name((enum sl_suite)suite)) == 0)
            return (enum sl_suite)suite;
    }
    sl_cli_usage(
        cli, "invalid --cipher '%.80s': expected AES-128-GCM, AES-256-GCM, or ChaCha20-Poly1305",
        text);
}

static int report_keygen_error(const struct sl_cli *cli, const char *path, int error)
{
    if (error == -EEXIST)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "%s already exists; to rotate the keys of a running cluster, see "
                           "`starling help keyring`",
                           path);
    if (error == -ENOENT)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "%s: no such directory; create it with `install -d -m 700`", path);
    return sl_cli_fail(cli, SL_CLI_REFUSED, "%s: %s", path, strerror(-error));
}

static const struct option keygen_options[] = {{"cipher", required_argument, NULL, 'u'},
                                               SL_CLI_OPTIONS};

static int run_keygen(struct sl_cli *cli, int argc, char **argv)
{
    enum sl_suite suite = SL_SUITE_AES_128_GCM;
    struct sl_cluster_key key = {0};
    char clean[SL_TEXT_CLEAN_BYTES], id[8];
    while (sl_cli_next_option(cli, argc, argv) != -1)
        suite = parse_suite(cli, optarg);
    if (argc - optind > 1)
        sl_cli_usage(cli, "unexpected argument '%.80s'", argv[optind + 1]);
    const char *path = optind < argc ? argv[optind] : sl_cli_default_key_file(cli);
    /* Create the directory of the default key file, as systemd does when it starts the daemon. */
    if (strcmp(path, SL_KEY_FILE) == 0)
        (void)mkdir(SL_KEY_DIRECTORY, 0700);
    int error = sl_key_file_create(path, suite, &key);
    snprintf(id, sizeof(id), "%04x", key.id);
    explicit_bzero(&key, sizeof(key));
    if (error != 0)
        return report_keygen_error(cli, path, error);
    if (cli->json)
        return sl_cli_print_json(
            cli, json_pack("{s:o, s:s}", "file", sl_json_from_text(path), "key", id), 0);
    sl_text_sanitize(clean, sizeof(clean), path);
    printf("Wrote key %s (%s) to %s, readable only by you.\nCopy the file to every member of the "
           "cluster over a secure channel.\n",
           id, sl_suite_name(suite), clean);
    return SL_CLI_OK;
}

const struct sl_cli_command sl_cli_keygen = {
    .name = "keygen",
    .group = SL_CLI_GROUP_SECURITY,
    .arguments = "[FILE]",
    .summary = "Generate a cluster key",
    .help = "FILE defaults to the key file of --config, or " SL_KEY_FILE ".\n"
            "\n"
            "Options:\n"
            "  --cipher NAME        AES-128-GCM (default), AES-256-GCM, or ChaCha20-Poly1305.\n"
            "                       Use ChaCha20-Poly1305 on CPUs without AES instructions.\n",
    .examples = "  starling keygen new.keys\n",
    .options = keygen_options,
    .run = run_keygen,
};

/* ---- keyring: cluster status ---- */

static void print_keys(const json_t *keys, uint64_t members)
{
    static const char *const headings[] = {"KEY", "CIPHER", "ACCEPTED BY", "USED BY", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0xc);
    if (table == NULL)
        return;
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        sl_cli_table_add_field(table, key, "id");
        sl_cli_table_add_field(table, key, "cipher");
        sl_cli_table_add(table, NULL, "%" PRIu64 " of %" PRIu64,
                         sl_json_get_u64(key, "accepted_by"), members);
        sl_cli_table_add(table, NULL, "%" PRIu64 " of %" PRIu64, sl_json_get_u64(key, "used_by"),
                         members);
    }
    sl_cli_table_print(table);
    putchar('\n');
}

static void print_out_of_sync_members(const json_t *first, uint64_t count)
{
    static const char *const headings[] = {"MEMBER", "STATUS", "KEYS", "MISSING", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0);
    if (table == NULL)
        return;
    for (size_t i = 0; i < json_array_size(first); i++) {
        const json_t *member = json_array_get(first, i);
        const char *key_ids = sl_json_get_text(member, "keys");
        sl_cli_table_add_field(table, member, "name");
        sl_cli_table_add_field(table, member, "status");
        sl_cli_table_add(table, NULL, "%s", key_ids[0] != '\0' ? key_ids : "unknown");
        sl_cli_table_add_field(table, member, "missing_keys");
    }
    sl_cli_table_print(table);
    if (count > json_array_size(first))
        printf("and %" PRIu64 " more\n", count - json_array_size(first));
    putchar('\n');
}

static void print_keyring(const json_t *ring)
{
    const json_t *keys = json_object_get(ring, "keys");
    if (json_array_size(keys) > 0)
        print_keys(keys, sl_json_get_u64(ring, "members"));
    if (sl_json_get_u64(ring, "out_of_sync") > 0)
        print_out_of_sync_members(json_object_get(ring, "out_of_sync_members"),
                                  sl_json_get_u64(ring, "out_of_sync"));
    if (sl_json_get_u64(ring, "left") > 0)
        printf("Members that have left are not counted (%" PRIu64
               "). Update their key files before they rejoin.\n",
               sl_json_get_u64(ring, "left"));
    if (!sl_json_get_bool(ring, "safe"))
        printf("The next step is not safe: %s.\n",
               sl_text_sanitized_json_field(ring, "reason").text);
    else
        printf("All members have the same keys%s.\n",
               json_array_size(keys) > 1 ? ", so the next step is safe" : "");
}

static int show_keyring(struct sl_cli *cli, const char *expected)
{
    json_auto_t *ring = NULL;
    json_t *arguments =
        expected != NULL ? json_pack("{s:o}", "expect", sl_json_from_text(expected)) : NULL;
    int code = sl_cli_request(cli, "keyring", arguments, &ring);
    if (code != SL_CLI_OK)
        return code;
    if (cli->json)
        code = sl_cli_print_json(cli, json_incref(ring), 0);
    else
        print_keyring(ring);
    return sl_json_get_bool(ring, "safe") ? code : SL_CLI_REFUSED;
}

/* ---- keyring: key file editing ---- */

/* Add the keys in the file at `path` to the ring, skipping those already present. */
static int install_keys(const struct sl_cli *cli, struct sl_key_ring *ring, const char *path)
{
    const struct sl_key_user user = sl_key_file_current_user();
    struct sl_key_ring added;
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    if (sl_key_file_load(path, &user, &added, errbuf) != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", errbuf);
    int error = 0;
    for (uint32_t i = 0; i < added.count && (error == 0 || error == -EALREADY); i++)
        error = sl_key_ring_install(ring, &added.keys[i]);
    explicit_bzero(&added, sizeof(added));
    if (error == -EEXIST)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "the key file already contains a different key with this ID; generate a "
                           "new key with `starling keygen`");
    if (error == -ENOSPC)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "a key file can hold at most %d keys; run `starling keyring remove ID` "
                           "to remove an unused key",
                           SL_RING_KEYS_MAX);
    return SL_CLI_OK;
}

static uint16_t parse_key_id(const struct sl_cli *cli, const char *word)
{
    if (strlen(word) != 4 || strspn(word, "0123456789abcdefABCDEF") != 4)
        sl_cli_usage(cli, "invalid key ID '%.80s': expected four hexadecimal digits, such as 52e2",
                     word);
    return (uint16_t)strtoul(word, NULL, 16);
}

static int report_keyring_error(const struct sl_cli *cli, int error, const char *id)
{
    if (error == -ENOENT)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "key %s is not in the key file; run `starling keyring` to list keys, or "
                           "select another file with --key-file",
                           id);
    if (error == -EBUSY)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "cannot remove primary key %s; first switch to another key with "
                           "`starling keyring use ID`",
                           id);
    return SL_CLI_OK;
}

static int set_primary_key(const struct sl_cli *cli, struct sl_key_ring *ring, const char *id)
{
    return report_keyring_error(cli, sl_key_ring_set_primary(ring, parse_key_id(cli, id)), id);
}

static int remove_key(const struct sl_cli *cli, struct sl_key_ring *ring, const char *id)
{
    return report_keyring_error(cli, sl_key_ring_retire(ring, parse_key_id(cli, id)), id);
}

/* Return true if every member accepts key `id`. `status` is the reply to a `keyring` request. */
static bool is_accepted_by_all(const json_t *status, const char *id)
{
    const json_t *keys = json_object_get(status, "keys");
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        if (strcasecmp(sl_json_get_text(key, "id"), id) == 0)
            return sl_json_get_u64(key, "accepted_by") == sl_json_get_u64(status, "members");
    }
    return false;
}

/* Return true if every member is known to encrypt with a key other than `id`. */
static bool is_used_by_none(const json_t *status, const char *id)
{
    const json_t *keys = json_object_get(status, "keys");
    uint64_t others = 0;
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        if (strcasecmp(sl_json_get_text(key, "id"), id) != 0)
            others += sl_json_get_u64(key, "used_by");
    }
    return others == sl_json_get_u64(status, "members");
}

/* These take a member's key IDs, which start with its primary key, or are empty if unknown. */
static bool may_lack_key(const char *key_ids, const char *id)
{
    return strcasestr(key_ids, id) == NULL;
}

static bool may_use_key(const char *key_ids, const char *id)
{
    return key_ids[0] == '\0' || strcasestr(key_ids, id) == key_ids;
}

static const struct action {
    const char *name;
    const char *missing_message; /* shown if the argument is missing */
    int (*change)(const struct sl_cli *cli, struct sl_key_ring *ring, const char *argument);
    bool (*is_safe)(const json_t *status, const char *id); /* NULL if the action always is */
    bool (*is_endangered)(const char *key_ids, const char *id);
    const char *danger; /* followed by the key's ID */
} actions[] = {
    {"install", "missing key file; create one with `starling keygen FILE`", install_keys, NULL,
     NULL, NULL},
    {"use", "missing key ID; run `starling keyring` to list keys", set_primary_key,
     is_accepted_by_all, may_lack_key, "not every member is known to accept key"},
    {"remove", "missing key ID; run `starling keyring` to list keys", remove_key, is_used_by_none,
     may_use_key, "some members may still encrypt with key"},
};
#define ACTIONS SL_COUNT_OF(actions)

static int save_keyring(const struct sl_cli *cli, const char *path, const struct sl_key_ring *ring)
{
    struct sl_key_ids ids = {""};
    char clean[SL_TEXT_CLEAN_BYTES];
    const int error = sl_key_file_replace(path, ring);
    if (error != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "cannot update key file %s: %s; pass the file's real path to "
                           "--key-file, and run as a user who can write to its directory",
                           path, error == -ELOOP ? "it is a symbolic link" : strerror(-error));
    for (uint32_t i = 0; i < ring->count; i++)
        sl_key_ids_add(&ids, ring->keys[i].id);
    if (cli->json)
        return sl_cli_print_json(
            cli, json_pack("{s:o, s:s}", "file", sl_json_from_text(path), "keys", ids.text), 0);
    sl_text_sanitize(clean, sizeof(clean), path);
    printf("%s now contains %s. Copy it to every member, then wait until\n`starling "
           "keyring --expect %s` succeeds.\n",
           clean, ids.text, ids.text);
    return SL_CLI_OK;
}

/* Refuse an unsafe step, and name the first listed member that it would cut off. */
static int refuse_step(const struct sl_cli *cli, const struct action *action, const char *id,
                       const json_t *status)
{
    const json_t *members = json_object_get(status, "out_of_sync_members");
    char who[2 * SL_NAME_BYTES_MAX] = "a member";
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        if (action->is_endangered(sl_json_get_text(member, "keys"), id)) {
            snprintf(who, sizeof(who), "'%.*s' (%.20s)", SL_NAME_BYTES_MAX,
                     sl_text_sanitized_json_field(member, "name").text,
                     sl_text_sanitized_json_field(member, "status").text);
            break;
        }
    }
    return sl_cli_fail(cli, SL_CLI_REFUSED,
                       "%s %s, so this step could cut this node off from %s; copy the key file to "
                       "every member and wait until `starling keyring` succeeds, or add --force",
                       action->danger, id, who);
}

/* Ask the daemon whether the step would cut it off. One that is not running has nothing to lose. */
static int check_step(struct sl_cli *cli, const struct action *action, const char *id)
{
    json_auto_t *status = NULL;
    const int error = sl_control_client_open(&cli->client, cli->socket, cli->timeout_ms);
    if (error == -ENOENT || error == -ECONNREFUSED)
        return SL_CLI_OK;
    const int code = error != 0 ? sl_cli_fail_connection(cli, error)
                                : sl_cli_request(cli, "keyring", NULL, &status);
    if (code != SL_CLI_OK || json_array_size(json_object_get(status, "keys")) == 0)
        return code;
    if (!action->is_safe(status, id))
        return refuse_step(cli, action, id, status);
    /* If no member is to blame, the daemon itself lacks the information. */
    if (!sl_json_get_bool(status, "safe") && sl_json_get_u64(status, "out_of_sync") == 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "this step is not safe without --force: %s",
                           sl_text_sanitized_json_field(status, "reason").text);
    return SL_CLI_OK;
}

static int edit_key_file(struct sl_cli *cli, const char *path, const struct action *action,
                         const char *argument, bool is_checked)
{
    struct sl_key_ring ring;
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    if (sl_key_file_load(path, NULL, &ring, errbuf) != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", errbuf);
    const uint32_t old_count = ring.count, old_primary = ring.keys[0].id;
    int code = action->change(cli, &ring, argument);
    const bool has_changed = ring.count != old_count || ring.keys[0].id != old_primary;
    if (code == SL_CLI_OK && has_changed && is_checked && action->is_safe != NULL)
        code = check_step(cli, action, argument);
    if (code == SL_CLI_OK)
        code = save_keyring(cli, path, &ring);
    explicit_bzero(&ring, sizeof(ring));
    return code;
}

/* ---- keyring: command ---- */

static const struct option keyring_options[] = {{"expect", required_argument, NULL, 'e'},
                                                {"key-file", required_argument, NULL, 'k'},
                                                {"force", no_argument, NULL, 'f'},
                                                SL_CLI_OPTIONS};

static int run_keyring(struct sl_cli *cli, int argc, char **argv)
{
    const char *expected = NULL, *path = NULL;
    bool is_forced = false;
    for (int option; (option = sl_cli_next_option(cli, argc, argv)) != -1;) {
        if (option == 'f')
            is_forced = true;
        else
            *(option == 'e' ? &expected : &path) = optarg;
    }
    const bool has_stray_option = optind == argc ? path != NULL || is_forced : expected != NULL;
    if (has_stray_option)
        sl_cli_usage(
            cli, "--key-file and --force are valid only with 'install', 'use', or 'remove', and "
                 "--expect is valid only without an action");
    if (optind == argc)
        return show_keyring(cli, expected);
    size_t i = 0;
    while (i < ACTIONS && strcmp(argv[optind], actions[i].name) != 0)
        i++;
    if (i == ACTIONS)
        sl_cli_usage(cli, "unknown action '%.80s': expected 'install', 'use', or 'remove'",
                     argv[optind]);
    if (argc - optind < 2)
        sl_cli_usage(cli, "%s", actions[i].missing_message);
    if (argc - optind > 2)
        sl_cli_usage(cli, "unexpected argument '%.80s'", argv[optind + 2]);
    return edit_key_file(cli, path != NULL ? path : sl_cli_default_key_file(cli), &actions[i],
                         argv[optind + 1], path == NULL && !is_forced);
}

static const char *action_name_by_index(size_t i)
{
    return i < ACTIONS ? actions[i].name : NULL;
}

const struct sl_cli_command sl_cli_keyring = {
    .name = "keyring",
    .group = SL_CLI_GROUP_SECURITY,
    .arguments = "[ACTION]",
    .summary = "Check or rotate the cluster keys",
    .help = "Without an action, the command succeeds if all members respond and have the same\n"
            "keys as this node. It is then safe to continue a key rotation. The actions below\n"
            "edit a key file. If the daemon is running, `use` and `remove` refuse a step that\n"
            "would cut it off from a member.\n\n"
            "Actions:\n"
            "  install FILE         Add the keys from a file created by `starling keygen`.\n"
            "  use ID               Make this key the primary key, which encrypts outgoing\n"
            "                       packets.\n"
            "  remove ID            Remove this key.\n\n"
            "Options:\n"
            "  --expect IDS         Also require exactly these key IDs, in file order.\n"
            "  --force              Take the step without asking the daemon.\n"
            "  --key-file FILE      Edit this file without asking the daemon (default: the key\n"
            "                       file of --config, or " SL_KEY_FILE ").\n",
    .examples = "  starling keyring install new.keys\n"
                "  starling keyring --expect 52e2,00a1\n",
    .options = keyring_options,
    .complete = action_name_by_index,
    .run = run_keyring,
};
