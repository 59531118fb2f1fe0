/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/commands.h"

const struct sl_cli_command *const sl_cli_commands[] = {
    &sl_cli_members,    &sl_cli_info,   &sl_cli_stats,     &sl_cli_events, &sl_cli_join,
    &sl_cli_leave,      &sl_cli_remove, &sl_cli_tags,      &sl_cli_get,    &sl_cli_set,
    &sl_cli_del,        &sl_cli_state,  &sl_cli_watch,     &sl_cli_event,  &sl_cli_health,
    &sl_cli_aggregate,  &sl_cli_keygen, &sl_cli_keyring,   &sl_cli_cert,   &sl_cli_revoke,
    &sl_cli_allow,      &sl_cli_facts,  &sl_cli_authority, &sl_cli_show,   &sl_cli_bfd,
    &sl_cli_neighbours, &sl_cli_owners, &sl_cli_capture,   &sl_cli_doctor, &sl_cli_reload,
    &sl_cli_top,        NULL,
};
