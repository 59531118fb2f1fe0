/* SPDX-License-Identifier: BSD-3-Clause */
/* Command table of the CLI. */
#include "ports/programs/cli/commands.h"

#include "ports/management/control/modules.h"

static const struct sl_cli_command *const core[] = {
    &sl_cli_members, &sl_cli_rtt,      &sl_cli_info,        &sl_cli_stats,
    &sl_cli_events,  &sl_cli_join,     &sl_cli_leave,       &sl_cli_remove,
    &sl_cli_tags,    &sl_cli_kv_get,   &sl_cli_kv_set,      &sl_cli_kv_delete,
    &sl_cli_kv_list, &sl_cli_kv_watch,

    &sl_cli_kv_sync, &sl_cli_event,    &sl_cli_message,     &sl_cli_query,
    &sl_cli_health,  &sl_cli_drain,    &sl_cli_maintenance, &sl_cli_resume,
    &sl_cli_keygen,  &sl_cli_keyring,  &sl_cli_cert,        &sl_cli_capture,
    &sl_cli_doctor,  &sl_cli_reload,   &sl_cli_top,         NULL,
};

#define DECLARE(name) extern const struct sl_cli_command *const sl_##name##_commands[];
#define TABLE(name)   sl_##name##_commands,
SL_PORT_MODULES(DECLARE)
static const struct sl_cli_command *const *const tables[] = {core, SL_PORT_MODULES(TABLE) NULL};

const struct sl_cli_command *sl_cli_command_by_index(size_t index)
{
    for (size_t i = 0; tables[i] != NULL; i++) {
        for (size_t k = 0; tables[i][k] != NULL; k++) {
            if (index-- == 0)
                return tables[i][k];
        }
    }
    return NULL;
}
