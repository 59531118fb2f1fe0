/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/bfd/cli/bfd_list.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "ports/cli/fail.h"

const char *sl_bfd_state_text(uint8_t state)
{
    static const char *const names[] = {"admin-down", "down", "init", "up"};
    return state < sizeof(names) / sizeof(names[0]) ? names[state] : "?";
}

static bool add(struct sl_bfd_list *s, const struct sl_node_bfd *session)
{
    if (s->count == s->room) {
        size_t room = s->room != 0 ? 2 * s->room : 64;
        struct sl_node_bfd *grown = realloc(s->all, room * sizeof(*grown));
        if (grown == NULL)
            return false;
        s->all = grown;
        s->room = room;
    }
    s->all[s->count++] = *session;
    return true;
}

/* Reads a page of sessions, and replaces *page with the request for the next one. *status: -errno
 * if the node refuses. */
static int fetch_page(struct sl_cli *cli, struct sl_bfd_list *s, struct sl_control_page *page,
                      int *status)
{
    bool more = true;
    int code = sl_cli_send(cli, SL_CONTROL_BFD, page, sizeof(*page));
    while (code == SL_CLI_OK && more) {
        struct sl_node_bfd session;
        int error = sl_control_receive(&cli->client, &session, sizeof(session), status, &more);
        if (error != 0)
            return sl_cli_fail_connection(cli, error);
        if (*status != 0)
            return SL_CLI_OK;
        if (!more)
            memcpy(page, &session, sizeof(*page));
        else if (!add(s, &session))
            code = sl_cli_fail(cli, SL_CLI_REFUSED, "no memory for %zu sessions", s->count);
    }
    return code;
}

int sl_bfd_list_fetch(struct sl_cli *cli, struct sl_bfd_list *s, int *status)
{
    struct sl_control_page page = {.most = SL_CONTROL_PAGE_BFD};
    int code = SL_CLI_OK;
    *status = 0;
    while (code == SL_CLI_OK && *status == 0 && page.most > 0)
        code = fetch_page(cli, s, &page, status);
    return code;
}
