/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/cli/owner_list.h"

#include <errno.h>

#include "ports/cli/fail.h"
#include "ports/control/sanitize.h"

int sl_owner_list_fetch(struct sl_cli *cli, struct sl_owner_list *list, int *status)
{
    bool more = true;
    list->count = 0;
    *status = 0;
    int code = sl_cli_send(cli, SL_CONTROL_OWNERS, NULL, 0);
    while (code == SL_CLI_OK && more) {
        struct sl_node_owner one;
        int error = sl_control_receive(&cli->client, &one, sizeof(one), status, &more);
        if (error != 0)
            return sl_cli_fail_connection(cli, error);
        if (*status != 0 || !more)
            break;
        if (list->count == SL_OWNER_GROUPS_MAX)
            return sl_cli_fail_connection(cli, -EPROTO);
        sl_control_sanitize_owner(&one);
        list->all[list->count++] = one;
    }
    return code;
}
