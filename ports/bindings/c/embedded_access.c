/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/bindings/c/embedded_access.h"

#include <stdio.h>

#include "ports/bindings/c/embedded_access_private.h"
#include "ports/management/control/server.h"

struct sl_key_stats sl_embedded_access_key_stats(const struct sl_embedded_access *e)
{
    e->inspection.reader.rcu_online();
    const struct sl_key_stats keys = sl_key_store_stats(e->node->sealing);
    e->inspection.reader.rcu_offline();
    return keys;
}

void sl_embedded_access_fill_info(struct sl_embedded_access *e, struct sl_node_info *info)
{
    sl_inspection_fill_node_info(&e->inspection, info);
    sl_embedded_access_fill_group_info(e, info);
    snprintf(info->profile, sizeof(info->profile), "%s", e->profile);
    if (e->node->sealing == NULL)
        snprintf(info->security, sizeof(info->security), "off");
    else
        snprintf(info->security, sizeof(info->security), "encrypted, key %04x%s",
                 (unsigned)sl_embedded_access_key_stats(e).used,
                 e->inspection.reader.config->credentials != NULL ? "; members sign" : "");
}

static int get_keys(void *context, struct sl_node_keys *out)
{
    const struct sl_embedded_access *e = context;
    const struct sl_key_store *sealing = e->node->sealing;
    sl_inspection_survey_keys(&e->inspection, sealing != NULL ? &sealing->node : NULL, out);
    return 0;
}

/* Run the command synchronously, so that `done` never runs on one of the application's threads. */
static int submit_command(void *context, const struct sl_command *command)
{
    const struct sl_embedded_access *e = context;
    const int rc =
        sl_node_run_command(e->node, 0, command->run, command->arguments, command->bytes);
    if (command->done != NULL)
        command->done(command->context, command->token, rc);
    return 0;
}

static int announce_service(void *context, const struct sl_service_command *service,
                            sl_command_done_fn done, void *done_context)
{
    const struct sl_command command = {sl_service_announce, service, sizeof(*service), done,
                                       done_context,        0};
    return submit_command(context, &command);
}

void sl_embedded_access_init(struct sl_embedded_access *e, struct sl_node *node,
                             const char *profile, struct sl_node_access base)
{
    e->node = node;
    snprintf(e->profile, sizeof(e->profile), "%s", profile != NULL ? profile : "lan");
    e->access = base;
    e->access.submit = submit_command;
    e->access.announce = announce_service;
    e->access.keys = get_keys;
    /* Messages are for the application. A slow client neither delays them nor raises an alarm. */
    e->access.report_progress = NULL;
    e->access.count_unread = NULL;
    sl_embedded_access_add_groups(e);
}

int sl_embedded_access_listen(const struct sl_embedded_access *e, struct sl_loop *loop,
                              const char *path, const char *group,
                              struct sl_control_server **server)
{
    const struct sl_control_socket_config config = {path, group, 0660, ""};
    return sl_control_server_create(server, loop, &config, SL_CONTROL_DEFAULT_TIMEOUTS, &e->access);
}
