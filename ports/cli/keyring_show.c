/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/keyring_show.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/starling/word.h"
#include "ports/cli/member_list.h"
#include "ports/cli/table.h"
#include "ports/cli/text.h"
#include "ports/control/sanitize.h"

static uint32_t shown_behind(const struct sl_node_keys *keys)
{
    return keys->behind_count < SL_NODE_KEYS_BEHIND_MAX ? keys->behind_count
                                                        : SL_NODE_KEYS_BEHIND_MAX;
}

static json_t *key_json(const struct sl_node_key *key)
{
    char id[8];
    snprintf(id, sizeof(id), "%04x", key->id);
    return json_pack("{s:s, s:o, s:o, s:b, s:I}", "id", id, "suite", sl_text_json(key->suite),
                     "library", sl_text_json(key->library), "used", key->used, "members",
                     (json_int_t)key->member_count);
}

static json_t *rotation_json(const struct sl_node_keys *keys)
{
    char id[8];
    if (keys->target == 0)
        return json_null();
    snprintf(id, sizeof(id), "%04x", keys->target);
    json_t *behind = json_array();
    for (uint32_t i = 0; i < shown_behind(keys); i++)
        json_array_append_new(behind,
                              json_pack("{s:o, s:s}", "name", sl_text_json(keys->behind[i].name),
                                        "status", sl_member_status_name(keys->behind[i].status)));
    return json_pack("{s:s, s:I, s:o}", "to", id, "waits_for", (json_int_t)keys->behind_count,
                     "first", behind);
}

static int print_json(const struct sl_cli *cli, const struct sl_node_keys *keys)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < keys->count; i++)
        json_array_append_new(list, key_json(&keys->keys[i]));
    return sl_cli_print_json(cli,
                             json_pack("{s:o, s:I, s:o}", "keys", list, "members",
                                       (json_int_t)keys->member_count, "rotation",
                                       rotation_json(keys)),
                             0);
}

static void print_behind(const struct sl_node_keys *keys)
{
    char clean[SL_TEXT_CLEAN_BYTES];
    uint32_t shown = shown_behind(keys);
    bool is_any_away = false;
    printf("waits for %u of %u members:", keys->behind_count, keys->member_count);
    for (uint32_t i = 0; i < shown; i++) {
        sl_text_sanitize(clean, sizeof(clean), keys->behind[i].name);
        printf("%s %s (%s)", i > 0 ? "," : "", clean,
               sl_member_status_name(keys->behind[i].status));
        is_any_away |= keys->behind[i].status == SL_STATUS_DEAD ||
                       keys->behind[i].status == SL_STATUS_MAINTENANCE;
    }
    puts(keys->behind_count > shown ? ", ..." : ".");
    if (is_any_away)
        puts(
            "Start the dead members again, or run `starling remove NAME` for those that are gone.");
}

static void print_rotation(const struct sl_node_keys *keys)
{
    printf("\nThe cluster changes to key %04x", keys->target);
    if (keys->behind_count == 0) {
        puts(".");
        return;
    }
    printf(", and ");
    print_behind(keys);
}

static int print_text(const struct sl_node_keys *keys)
{
    static const char *const headings[] = {"KEY", "USED", "MEMBERS", "SUITE", "LIBRARY", NULL};
    if (keys->count == 0) {
        puts("Frames are in the clear: the configuration says security.mode = off.");
        return SL_CLI_OK;
    }
    struct sl_cli_table *table = sl_cli_table_create(headings, 0x4);
    for (uint32_t i = 0; table != NULL && i < keys->count; i++) {
        const struct sl_node_key *key = &keys->keys[i];
        sl_cli_table_add(table, NULL, "%04x", key->id);
        sl_cli_table_add(table, NULL, "%s", key->used ? "yes" : "");
        sl_cli_table_add(table, NULL, "%u of %u", key->member_count, keys->member_count);
        sl_cli_table_add(table, NULL, "%s", key->suite);
        sl_cli_table_add(table, NULL, "%s", key->library);
    }
    if (table != NULL)
        sl_cli_table_print(table);
    if (keys->target != 0)
        print_rotation(keys);
    return SL_CLI_OK;
}

int sl_keyring_show(struct sl_cli *cli)
{
    struct sl_node_keys keys;
    int code = sl_cli_ask(cli, SL_CONTROL_KEY_LIST, NULL, 0, &keys, sizeof(keys));
    if (code != SL_CLI_OK)
        return code;
    sl_control_sanitize_keys(&keys);
    return cli->json ? print_json(cli, &keys) : print_text(&keys);
}

/* Names the first members with this status. Returns how many there are. */
static size_t print_away(const struct sl_member_list *members, enum sl_status status)
{
    char clean[SL_TEXT_CLEAN_BYTES];
    size_t count = 0;
    for (size_t i = 0; i < members->count; i++) {
        if (members->all[i].status != status || members->all[i].revoked || members->all[i].self)
            continue;
        sl_text_sanitize(clean, sizeof(clean), members->all[i].name);
        if (count < SL_NODE_KEYS_BEHIND_MAX)
            printf("%s%s", count > 0 ? ", " : "", clean);
        else if (count == SL_NODE_KEYS_BEHIND_MAX)
            fputs(", ...", stdout);
        count++;
    }
    return count;
}

int sl_keyring_show_away(struct sl_cli *cli)
{
    struct sl_member_list members = {0};
    const struct sl_query all = {0};
    int code = sl_cli_open(cli);
    if (code == SL_CLI_OK)
        code = sl_member_list_fetch(cli, &all, &members);
    sl_control_client_close(&cli->client);
    if (code == SL_CLI_OK && print_away(&members, SL_LEFT) > 0)
        puts(" left: each gets the new key when it returns, for 30 days.");
    if (code == SL_CLI_OK && print_away(&members, SL_DEAD) > 0)
        puts(" dead: the change waits; start each again, or run `starling remove NAME`.");
    free(members.all);
    return code;
}
