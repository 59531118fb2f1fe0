/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling keyring` asks a node whether all members have its keys. Its actions edit a key file,
 * and ask no node. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/member_list.h"
#include "ports/cli/table.h"
#include "ports/cli/text.h"
#include "ports/control/sanitize.h"
#include "ports/os/key_file.h"

/* Ids of keys as people read and write them: "52e2,00a1". */
struct ids {
    char text[5 * SL_NODE_KEYS_MAX];
};

static void add_id(struct ids *ids, uint16_t id)
{
    const size_t used = strlen(ids->text);
    snprintf(ids->text + used, sizeof(ids->text) - used, "%s%04x", used > 0 ? "," : "", id);
}

/* ---- the members' keys ---- */

static uint32_t shown_behind(const struct sl_node_keys *keys)
{
    return keys->behind_count < SL_NODE_KEYS_BEHIND_MAX ? keys->behind_count
                                                        : SL_NODE_KEYS_BEHIND_MAX;
}

static struct ids ids_had(const struct sl_node_key_behind *member)
{
    struct ids ids = {""};
    for (uint32_t i = 0; i < member->count; i++)
        add_id(&ids, member->ids[i]);
    return ids;
}

/* The node's keys that a member lacks. None, if the member's keys are not known. */
static struct ids ids_lacked(const struct sl_node_keys *keys,
                             const struct sl_node_key_behind *member)
{
    struct ids ids = {""};
    for (uint32_t i = 0; i < keys->count && member->count > 0; i++) {
        bool has = false;
        for (uint32_t k = 0; k < member->count; k++)
            has |= member->ids[k] == keys->keys[i].id;
        if (!has)
            add_id(&ids, keys->keys[i].id);
    }
    return ids;
}

/* Returns why the next step is not safe, or NULL. expected: NULL: any keys will do. */
static const char *why_unsafe(const struct sl_node_keys *keys, const char *expected)
{
    struct ids own = {""};
    for (uint32_t i = 0; i < keys->count; i++)
        add_id(&own, keys->keys[i].id);
    if (keys->count == 0)
        return "frames are in the clear, because the configuration says security.mode = off";
    if (keys->obstacle == SL_KEYS_FILE_DIFFERS)
        return "this node does not have the keys of its key file; if this lasts for more than 2 s, "
               "`starling info` says why";
    if (expected != NULL && strcasecmp(expected, own.text) != 0)
        return "this node does not have the keys that --expect names, in that order; see whether "
               "its key file has arrived";
    if (keys->obstacle == SL_KEYS_STEP_SKIPPED)
        return "this node has just lost the key that it sealed with, so the members may not "
               "answer it any more; ask again in 10 s";
    if (keys->obstacle != SL_KEYS_NO_OBSTACLE)
        return "this node has not reached its cluster; `starling info` says why";
    if (keys->behind_count > 0)
        return "some members have other keys, or do not answer; give each the same key file and "
               "start it, or run `starling remove NAME` for a dead one that is gone";
    return NULL;
}

static json_t *keys_json(const struct sl_node_keys *keys, const char *unsafe)
{
    json_t *list = json_array(), *behind = json_array();
    for (uint32_t i = 0; i < keys->count; i++) {
        const struct sl_node_key *key = &keys->keys[i];
        struct ids id = {""};
        add_id(&id, key->id);
        json_array_append_new(list, json_pack("{s:s, s:o, s:I, s:I}", "id", id.text, "suite",
                                              sl_text_json(key->suite), "accepted_by",
                                              (json_int_t)key->accepting_count, "used_by",
                                              (json_int_t)key->sealing_count));
    }
    for (uint32_t i = 0; i < shown_behind(keys); i++) {
        const struct sl_node_key_behind *member = &keys->behind[i];
        const struct ids had = ids_had(member), lacked = ids_lacked(keys, member);
        json_array_append_new(behind,
                              json_pack("{s:o, s:s, s:s, s:s}", "name", sl_text_json(member->name),
                                        "status", sl_member_status_name(member->status), "keys",
                                        had.text, "lacks", lacked.text));
    }
    return json_pack("{s:b, s:s?, s:o, s:I, s:I, s:I, s:o}", "safe", unsafe == NULL, "why", unsafe,
                     "keys", list, "members", (json_int_t)keys->member_count, "left",
                     (json_int_t)keys->left_count, "behind", (json_int_t)keys->behind_count,
                     "first_behind", behind);
}

static void print_keys(const struct sl_node_keys *keys)
{
    static const char *const headings[] = {"KEY", "SUITE", "ACCEPTED BY", "USED BY", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0xc);
    if (table == NULL)
        return;
    for (uint32_t i = 0; i < keys->count; i++) {
        const struct sl_node_key *key = &keys->keys[i];
        sl_cli_table_add(table, NULL, "%04x", key->id);
        sl_cli_table_add(table, NULL, "%s", key->suite);
        sl_cli_table_add(table, NULL, "%u of %u", key->accepting_count, keys->member_count);
        sl_cli_table_add(table, NULL, "%u of %u", key->sealing_count, keys->member_count);
    }
    sl_cli_table_print(table);
    putchar('\n');
}

static void print_behind(const struct sl_node_keys *keys)
{
    static const char *const headings[] = {"MEMBER", "STATUS", "KEYS", "LACKS", NULL};
    struct sl_cli_table *table = sl_cli_table_create(headings, 0);
    if (table == NULL)
        return;
    for (uint32_t i = 0; i < shown_behind(keys); i++) {
        const struct sl_node_key_behind *member = &keys->behind[i];
        const struct ids had = ids_had(member), lacked = ids_lacked(keys, member);
        sl_cli_table_add(table, NULL, "%s", member->name);
        sl_cli_table_add(table, NULL, "%s", sl_member_status_name(member->status));
        sl_cli_table_add(table, NULL, "%s", member->count > 0 ? had.text : "unknown");
        sl_cli_table_add(table, NULL, "%s", lacked.text);
    }
    sl_cli_table_print(table);
    if (keys->behind_count > shown_behind(keys))
        printf("and %u more\n", keys->behind_count - shown_behind(keys));
    putchar('\n');
}

static void print_text(const struct sl_node_keys *keys, const char *unsafe)
{
    if (keys->count > 0)
        print_keys(keys);
    if (keys->behind_count > 0)
        print_behind(keys);
    if (keys->left_count > 0)
        printf("Members that have left do not count (%u). Each needs the key file before it "
               "returns.\n",
               keys->left_count);
    if (unsafe != NULL)
        printf("The next step is not safe: %s.\n", unsafe);
    else
        printf("All members have the same keys%s.\n",
               keys->count > 1 ? ", so the next step is safe" : "");
}

static int show(struct sl_cli *cli, const char *expected)
{
    struct sl_node_keys keys;
    int code = sl_cli_ask(cli, SL_CONTROL_KEY_LIST, NULL, 0, &keys, sizeof(keys));
    if (code != SL_CLI_OK)
        return code;
    sl_control_sanitize_keys(&keys);
    const char *unsafe = why_unsafe(&keys, expected);
    if (cli->json)
        code = sl_cli_print_json(cli, keys_json(&keys, unsafe), 0);
    else
        print_text(&keys, unsafe);
    return unsafe != NULL ? SL_CLI_REFUSED : code;
}

/* ---- a key file ---- */

/* These change the ring, and return an exit code. A change that is made already is no error. */

static int install(const struct sl_cli *cli, struct sl_key_ring *ring, const char *path)
{
    const struct sl_key_user user = sl_key_user_of_process();
    struct sl_key_ring added;
    char why[SL_KEY_FILE_WHY];
    if (sl_key_file_load(path, &user, &added, why) != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", why);
    int error = 0;
    for (uint32_t i = 0; i < added.count && (error == 0 || error == -EALREADY); i++)
        error = sl_key_ring_install(ring, &added.keys[i]);
    explicit_bzero(&added, sizeof(added));
    if (error == -EEXIST)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "the key file has another key with the same id; make a new one with "
                           "`starling keygen`");
    if (error == -ENOSPC)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "a key file has %d keys at most; run `starling keyring retire ID` for "
                           "one that no member uses",
                           SL_RING_KEYS_MAX);
    return SL_CLI_OK;
}

static uint16_t parse_id(const struct sl_cli *cli, const char *word)
{
    if (strlen(word) != 4 || strspn(word, "0123456789abcdefABCDEF") != 4)
        sl_cli_usage(cli, "'%.80s' is not a key id; expected four hex digits, such as 52e2", word);
    return (uint16_t)strtoul(word, NULL, 16);
}

static int explain(const struct sl_cli *cli, int error, const char *id)
{
    if (error == -ENOENT)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "the key file has no key %s; `starling keyring` lists the node's keys, "
                           "and --keys names another file",
                           id);
    if (error == -EBUSY)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "key %s seals the frames; run `starling keyring use ID` with another "
                           "one first",
                           id);
    return SL_CLI_OK;
}

static int use(const struct sl_cli *cli, struct sl_key_ring *ring, const char *id)
{
    return explain(cli, sl_key_ring_use(ring, parse_id(cli, id)), id);
}

static int retire(const struct sl_cli *cli, struct sl_key_ring *ring, const char *id)
{
    return explain(cli, sl_key_ring_retire(ring, parse_id(cli, id)), id);
}

static const struct action {
    const char *name;
    const char *question; /* shown if the argument is missing */
    int (*change)(const struct sl_cli *cli, struct sl_key_ring *ring, const char *argument);
} actions[] = {
    {"install", "which file? `starling keygen FILE` makes one", install},
    {"use", "which key? `starling keyring` lists them", use},
    {"retire", "which key? `starling keyring` lists them", retire},
};
#define ACTIONS (sizeof(actions) / sizeof(actions[0]))

static int save(const struct sl_cli *cli, const char *path, const struct sl_key_ring *ring)
{
    struct ids ids = {""};
    const int error = sl_key_file_replace(path, ring);
    if (error != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "key file %s is left as it is: %s; edit the file that it comes from "
                           "(--keys), as a user who may write its folder",
                           path, error == -ELOOP ? "it is a symbolic link" : strerror(-error));
    for (uint32_t i = 0; i < ring->count; i++)
        add_id(&ids, ring->keys[i].id);
    if (cli->json)
        return sl_cli_print_json(
            cli, json_pack("{s:o, s:s}", "file", sl_text_json(path), "keys", ids.text), 0);
    printf("The file now has the keys %s. Once every member has it, wait until\n"
           "`starling keyring --expect %s` succeeds.\n",
           ids.text, ids.text);
    return SL_CLI_OK;
}

static int edit(const struct sl_cli *cli, const char *path, const struct action *action,
                const char *argument)
{
    struct sl_key_ring ring;
    char why[SL_KEY_FILE_WHY];
    if (sl_key_file_load(path, NULL, &ring, why) != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", why);
    int code = action->change(cli, &ring, argument);
    if (code == SL_CLI_OK)
        code = save(cli, path, &ring);
    explicit_bzero(&ring, sizeof(ring));
    return code;
}

/* ---- the command ---- */

static const struct option options[] = {{"expect", required_argument, NULL, 'e'},
                                        {"keys", required_argument, NULL, 'k'},
                                        SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    const char *expected = NULL, *path = NULL;
    for (int option; (option = sl_cli_next_option(cli, argc, argv)) != -1;)
        *(option == 'e' ? &expected : &path) = optarg;
    if (optind == argc ? path != NULL : expected != NULL)
        sl_cli_usage(cli, "--keys needs an action, and --expect takes none");
    if (optind == argc)
        return show(cli, expected);
    size_t i = 0;
    while (i < ACTIONS && strcmp(argv[optind], actions[i].name) != 0)
        i++;
    if (i == ACTIONS)
        sl_cli_usage(cli, "'%.80s' is not one of install, use, retire", argv[optind]);
    if (argc - optind < 2)
        sl_cli_usage(cli, "%s", actions[i].question);
    if (argc - optind > 2)
        sl_cli_usage(cli, "unexpected argument '%.80s'", argv[optind + 2]);
    return edit(cli, path != NULL ? path : SL_KEY_FILE, &actions[i], argv[optind + 1]);
}

static const char *word(size_t i)
{
    return i < ACTIONS ? actions[i].name : NULL;
}

const struct sl_cli_command sl_cli_keyring = {
    .name = "keyring",
    .arguments = "[ACTION]",
    .summary = "Shows which members have which keys, or edits a key file.",
    .help = "  Without ACTION: succeeds if all members answer and have this node's keys. Then the\n"
            "  next step of a change is safe.\n"
            "  --expect IDS   these must be the keys, in the file's order, such as 52e2,00a1\n"
            "  ACTION edits a key file, and asks no node. The three steps of a change:\n"
            "    install FILE  adds the keys of a file that `starling keygen FILE` made\n"
            "    use ID        puts this key first, so that it seals frames\n"
            "    retire ID     removes this key\n"
            "  --keys FILE    the file to edit (" SL_KEY_FILE ")\n",
    .options = options,
    .word = word,
    .run = run,
};
