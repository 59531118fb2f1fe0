/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/member_tags.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/api/tags.h"
#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/cli/items.h"

static bool is_complete(const struct sl_member_list *members, const char *wanted)
{
    size_t i = 0;
    while (i < members->count && sl_query_has_tag(&members->all[i], wanted))
        i++;
    return i == members->count;
}

static int by_id(const void *id, const void *member)
{
    const uint64_t *a = id;
    const struct sl_member_info *b = member;
    return (*a > b->id) - (*a < b->id);
}

static void mark_owner(const struct sl_member_list *members, const struct sl_soft_item *item,
                       bool *has)
{
    const struct sl_member_info *owner =
        members->count == 0
            ? NULL
            : bsearch(&item->owner_id, members->all, members->count, sizeof(*owner), by_id);
    if (owner != NULL)
        has[owner - members->all] = true;
}

static void keep_marked(struct sl_member_list *members, const char *wanted, const bool *has)
{
    size_t kept = 0;
    for (size_t i = 0; i < members->count; i++) {
        if (has[i] || sl_query_has_tag(&members->all[i], wanted))
            members->all[kept++] = members->all[i];
    }
    members->count = kept;
}

/* wanted: "key" or "key=pattern". */
static int check(struct sl_cli *cli, const char *wanted, struct sl_member_list *members)
{
    struct sl_control_state_key key = {0};
    struct sl_items items = {0};
    size_t key_bytes = strcspn(wanted, "=");
    const char *pattern = wanted[key_bytes] == '=' ? wanted + key_bytes + 1 : "*";
    bool *has = calloc(members->count + 1, sizeof(*has));
    if (has == NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "no memory for %zu members", members->count);
    snprintf(key.key, sizeof(key.key), SL_TAG_PREFIX "%.*s", (int)key_bytes, wanted);
    int code = sl_items_fetch(cli, &key, &items);
    for (size_t i = 0; code == SL_CLI_OK && i < items.count; i++) {
        char value[SL_ITEM_VALUE_BYTES];
        sl_item_value(value, items.all[i]);
        if (strcmp(items.all[i]->key, key.key) == 0 && fnmatch(pattern, value, 0) == 0)
            mark_owner(members, items.all[i], has);
    }
    if (code == SL_CLI_OK)
        keep_marked(members, wanted, has);
    sl_items_free(&items);
    free(has);
    return code;
}

int sl_member_tags_check(struct sl_cli *cli, const struct sl_query *query,
                         struct sl_member_list *members)
{
    int code = SL_CLI_OK;
    for (uint32_t i = 0; code == SL_CLI_OK && i < query->tag_count; i++) {
        if (!is_complete(members, query->tags[i]))
            code = check(cli, query->tags[i], members);
    }
    return code;
}
