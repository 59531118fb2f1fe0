/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/member_match.h"

#include <stdlib.h>
#include <string.h>

#include "ports/cli/member_list.h"
#include "ports/os/plain_text.h"

static void compare(const char *name, const struct sl_member_list *members,
                    struct sl_member_match *out)
{
    uint32_t least = sl_typo_tolerance(name) + 1;
    for (size_t i = 0; i < members->count; i++) {
        const struct sl_member_info *member = &members->all[i];
        uint32_t distance = sl_typo_distance(name, member->name);
        if (strcmp(name, member->name) == 0) {
            *out = (struct sl_member_match){.is_known = true, .is_self = member->self};
            return;
        }
        if (distance < least) {
            least = distance;
            strcpy(out->closest, member->name);
        }
    }
}

int sl_member_match(struct sl_cli *cli, const char *name, struct sl_member_match *out)
{
    const struct sl_query all = {0};
    struct sl_member_list members = {0};
    int code = sl_cli_open(cli);
    if (code == SL_CLI_OK)
        code = sl_member_list_fetch(cli, &all, &members);
    sl_control_client_close(&cli->client);
    *out = (struct sl_member_match){0};
    if (code == SL_CLI_OK)
        compare(name, &members, out);
    free(members.all);
    return code;
}
