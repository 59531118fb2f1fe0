/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/keyring_show.h"
#include "ports/keys/key_file.h"

static const char *explain(int error)
{
    switch (error) {
    case ENOKEY:
        return "its frames are in the clear; give it a key file, set security.mode = sealed, and "
               "restart it, as all members";
    case ENOENT:
        return "it has no such key; `starling keyring` lists those it has";
    case EBUSY:
        return "it uses this key; run `starling keyring use ID` with another one first";
    case ESRCH:
        return "not all members have this key, and the others could no longer read this node's "
               "frames; `starling keyring` counts them (news takes a second); --force overrides "
               "this check";
    case EUSERS:
        return "other members still seal their frames with this key; run `starling keyring use ID` "
               "there with another key, or override this check with --force";
    case EEXIST:
        return "it has another key with the same id; make a new one with `starling keygen`";
    case ENOBUFS:
        return "it has as many keys as it can; run `starling keyring retire ID` for one that no "
               "member uses";
    case ENOPKG:
        return "no library on its machine supports this key's suite; make one of another suite "
               "with `starling keygen --suite`";
    case EINPROGRESS:
        return "a rotation is under way; `starling keyring` shows what it waits for";
    case ENOTCONN:
        return "it has not joined its cluster yet; `starling info` says why";
    case EOPNOTSUPP:
        return "it keeps no soft state, by which a rotation spreads; set protocol.max_keys, or "
               "change the key by hand: `starling help keyring`";
    default:
        return NULL;
    }
}

static bool is_forced;

static int install_one(struct sl_cli *cli, const struct sl_group_key *key)
{
    struct sl_node_new_key sent = {.suite = key->suite};
    memcpy(sent.secret, key->secret, sizeof(sent.secret));
    int code = sl_cli_ask(cli, SL_CONTROL_KEY_INSTALL, &sent, sizeof(sent), NULL, 0);
    explicit_bzero(&sent, sizeof(sent));
    return code;
}

static int install_all(struct sl_cli *cli, const struct sl_key_ring *ring)
{
    json_t *ids = json_array();
    int code = SL_CLI_OK;
    for (uint32_t i = 0; i < ring->count && code == SL_CLI_OK; i++) {
        char id[8];
        snprintf(id, sizeof(id), "%04x", ring->keys[i].id);
        json_array_append_new(ids, json_string(id));
        code = install_one(cli, &ring->keys[i]);
        if (code == SL_CLI_OK && !cli->json)
            printf("The node accepts frames under key %s.\n", id);
    }
    if (code == SL_CLI_OK && cli->json)
        return sl_cli_print_json(cli, json_pack("{s:o}", "installed", ids), 0);
    json_decref(ids);
    return code;
}

static int install(struct sl_cli *cli, const char *path)
{
    struct sl_key_ring ring = {0};
    char why[SL_KEY_FILE_WHY];
    if (sl_key_file_load(path, &ring, why, sizeof(why)) != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", why);
    int code = install_all(cli, &ring);
    explicit_bzero(&ring, sizeof(ring));
    return code;
}

/* Sends a request about the key id in `word`. The result is reported with `done` in text, and under
 * `name` in JSON. */
static int change(struct sl_cli *cli, enum sl_control_type type, const char *word, const char *name,
                  const char *done)
{
    char id[8];
    unsigned long number = strtoul(word, NULL, 16);
    if (strlen(word) != 4 || strspn(word, "0123456789abcdefABCDEF") != 4 || number == 0)
        sl_cli_usage(cli, "'%.80s' is not a key id; expected four hex digits, such as 52e2", word);
    const struct sl_control_key_id key = {.id = (uint16_t)number, .is_forced = is_forced};
    int code = sl_cli_ask(cli, type, &key, sizeof(key), NULL, 0);
    if (code != SL_CLI_OK)
        return code;
    snprintf(id, sizeof(id), "%04x", key.id);
    if (cli->json)
        return sl_cli_print_json(cli, json_pack("{s:s}", name, id), 0);
    printf("The node %s key %s.\n", done, id);
    return SL_CLI_OK;
}

static int use(struct sl_cli *cli, const char *id)
{
    return change(cli, SL_CONTROL_KEY_USE, id, "used", "now seals its frames with");
}

static int retire(struct sl_cli *cli, const char *id)
{
    return change(cli, SL_CONTROL_KEY_RETIRE, id, "retired", "has forgotten, and now refuses,");
}

static int list(struct sl_cli *cli, const char *none)
{
    (void)none;
    return sl_keyring_show(cli);
}

static int rotate(struct sl_cli *cli, const char *none)
{
    int code = cli->json ? SL_CLI_OK : sl_keyring_show_away(cli);
    if (code == SL_CLI_OK)
        code = sl_cli_ask(cli, SL_CONTROL_KEY_ROTATE, NULL, 0, NULL, 0);
    if (code != SL_CLI_OK || cli->json)
        return code != SL_CLI_OK ? code : list(cli, none);
    puts("The members change to a new key, step by step; `starling keyring` shows how far they "
         "are.");
    return SL_CLI_OK;
}

static const struct {
    const char *name;
    const char *question; /* shown if the argument is missing; NULL: takes none */
    int (*run)(struct sl_cli *cli, const char *argument);
} words[] = {
    {"list", NULL, list},
    {"rotate", NULL, rotate},
    {"install", "which file? `starling keygen FILE` makes one", install},
    {"use", "which key? `starling keyring` lists them", use},
    {"retire", "which key? `starling keyring` lists them", retire},
};
#define WORDS (sizeof(words) / sizeof(words[0]))

static const struct option options[] = {{"force", no_argument, NULL, 'f'}, SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    size_t i = 0;
    while (sl_cli_next_option(cli, argc, argv) != -1)
        is_forced = true;
    if (optind == argc)
        return list(cli, NULL);
    while (i < WORDS && strcmp(argv[optind], words[i].name) != 0)
        i++;
    if (i == WORDS)
        sl_cli_usage(cli, "'%.80s' is not one of list, rotate, install, use, retire", argv[optind]);
    int wanted = words[i].question != NULL, given = argc - optind - 1;
    if (given < wanted)
        sl_cli_usage(cli, "%s", words[i].question);
    if (given > wanted)
        sl_cli_usage(cli, "unexpected argument '%.80s'", argv[optind + 1 + wanted]);
    return words[i].run(cli, wanted ? argv[optind + 1] : NULL);
}

static const char *word(size_t i)
{
    return i < WORDS ? words[i].name : NULL;
}

const struct sl_cli_command sl_cli_keyring = {
    .name = "keyring",
    .arguments = "[ACTION]",
    .summary = "Shows the keys that frames are sealed with, or changes them.",
    .help =
        "  ACTION is one of\n"
        "    list          the keys that the node accepts: ids, never secrets (default)\n"
        "    rotate        makes a new key, and has all members change to it without losing a\n"
        "                  frame. It waits for dead members. Members that have left get the new\n"
        "                  key if they return within 30 days.\n"
        "                  Whoever had the old key can read the new one: after a theft, change "
        "the\n"
        "                  key by hand instead.\n"
        "  By hand, run each step on all members before the next step:\n"
        "    install FILE  accepts the keys of a file that `starling keygen FILE` made\n"
        "    use ID        seals frames with this key\n"
        "    retire ID     forgets this key, and refuses frames under it\n"
        "  --force        use or retire: even if that cuts this node off from some members\n",
    .refusal = explain,
    .options = options,
    .word = word,
    .run = run,
};
