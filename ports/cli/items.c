/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/items.h"

#include <stdlib.h>
#include <string.h>

#include "ports/cli/fail.h"
#include "ports/cli/item.h"
#include "ports/control/sanitize.h"

static bool add(struct sl_items *items, const struct sl_soft_item *item)
{
    if (items->count == items->room) {
        size_t room = items->room != 0 ? 2 * items->room : 64;
        struct sl_soft_item **grown = realloc(items->all, room * sizeof(struct sl_soft_item *));
        if (grown == NULL)
            return false;
        items->all = grown;
        items->room = room;
    }
    size_t bytes = offsetof(struct sl_soft_item, value) + item->value_bytes + 1;
    struct sl_soft_item *copy = malloc(bytes);
    if (copy == NULL)
        return false;
    items->all[items->count++] = memcpy(copy, item, bytes);
    return true;
}

/* Reads the items of a page, and makes the request one for the next page. */
static int fetch_page(struct sl_cli *cli, struct sl_control_state *request, struct sl_items *items)
{
    bool more = true;
    int code = sl_cli_send(cli, SL_CONTROL_STATE, request, sizeof(*request));
    while (code == SL_CLI_OK && more) {
        struct sl_soft_item item;
        code = sl_cli_receive(cli, &item, sizeof(item), &more);
        if (code == SL_CLI_OK && !more)
            memcpy(&request->page, &item, sizeof(request->page));
        sl_control_sanitize_item(&item);
        if (code == SL_CLI_OK && more && !add(items, &item))
            code = sl_cli_fail(cli, SL_CLI_REFUSED, "no memory for %zu keys", items->count);
    }
    return code;
}

int sl_items_fetch(struct sl_cli *cli, const struct sl_control_state_key *key,
                   struct sl_items *items)
{
    struct sl_control_state request = {.page.most = SL_CONTROL_PAGE_ITEMS, .key = *key};
    int code = sl_cli_open(cli);
    while (code == SL_CLI_OK && request.page.most > 0)
        code = fetch_page(cli, &request, items);
    sl_control_client_close(&cli->client);
    return code;
}

void sl_items_hide_internal(struct sl_items *items)
{
    size_t kept = 0;
    for (size_t i = 0; i < items->count; i++) {
        if (sl_item_is_internal(items->all[i]->key))
            free(items->all[i]);
        else
            items->all[kept++] = items->all[i];
    }
    items->count = kept;
}

static int by_owner(const void *a, const void *b)
{
    const struct sl_soft_item *x = *(struct sl_soft_item *const *)a,
                              *y = *(struct sl_soft_item *const *)b;
    int order = strcmp(x->owner_name, y->owner_name);
    if (order == 0)
        order = (x->owner_id > y->owner_id) - (x->owner_id < y->owner_id);
    return order != 0 ? order : strcmp(x->key, y->key);
}

void sl_items_sort(struct sl_items *items)
{
    if (items->count > 0)
        qsort(items->all, items->count, sizeof(struct sl_soft_item *), by_owner);
}

void sl_items_free(struct sl_items *items)
{
    for (size_t i = 0; i < items->count; i++)
        free(items->all[i]);
    free(items->all);
}
