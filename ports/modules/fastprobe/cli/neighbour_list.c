/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/fastprobe/cli/neighbour_list.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ports/cli/fail.h"
#include "ports/control/sanitize.h"

static int by_name(const void *one, const void *other)
{
    const struct sl_node_neighbour *a = one, *b = other;
    return strcmp(a->name, b->name);
}

int sl_neighbour_list_fetch(struct sl_cli *cli, struct sl_neighbour_list *n, int *status)
{
    bool more = true;
    n->count = 0;
    *status = 0;
    int code = sl_cli_send(cli, SL_CONTROL_NEIGHBOURS, NULL, 0);
    while (code == SL_CLI_OK && more) {
        struct sl_node_neighbour one;
        int error = sl_control_receive(&cli->client, &one, sizeof(one), status, &more);
        if (error != 0)
            return sl_cli_fail_connection(cli, error);
        if (*status != 0 || !more)
            break;
        if (n->count == SL_NEAR_MAX)
            return sl_cli_fail_connection(cli, -EPROTO);
        sl_control_sanitize_neighbour(&one);
        n->all[n->count++] = one;
    }
    qsort(n->all, n->count, sizeof(n->all[0]), by_name);
    return code;
}
