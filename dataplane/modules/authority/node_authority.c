/* SPDX-License-Identifier: BSD-3-Clause */
/* Gives ports access to the authority and its hard facts. */
#include <errno.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/daemon/node_private.h"
#include "lib/modules/authority/fact.h"

int sl_node_facts(void *context, uint64_t *after, struct sl_fact *out, uint32_t count)
{
    const struct sl_node_context *n = context;
    if (n->options->config.authority == NULL)
        return -EOPNOTSUPP;
    urcu_qsbr_thread_online();
    uint32_t found = sl_facts_list(n->runtime->loop.engine, after, out, count);
    urcu_qsbr_thread_offline();
    return (int)found;
}

int sl_node_authority(void *context, struct sl_node_authority *out)
{
    const struct sl_node_context *n = context;
    out->store = n->options->store;
    out->is_reading = n->authority->source != NULL;
    urcu_qsbr_thread_online();
    bool is_known =
        sl_facts_status(n->runtime->loop.engine, sl_clock_now(&n->runtime->clock), &out->status);
    urcu_qsbr_thread_offline();
    return is_known ? 0 : -EOPNOTSUPP;
}

static void explain_own(const struct sl_node_context *n, struct sl_node_info *info)
{
    const struct sl_cluster cluster = sl_cluster_from_name(n->options->config.cluster_name);
    struct sl_fact key, fact;
    if (!sl_fact_name_member(&key, &cluster, info->self.name, strlen(info->self.name)) ||
        !sl_facts_get(n->runtime->loop.engine, key.key, key.key_bytes, &fact))
        return;
    size_t bytes = fact.value_bytes;
    if (bytes >= sizeof(info->revocation_reason))
        bytes = sizeof(info->revocation_reason) - 1;
    info->revocation = fact.revision;
    memcpy(info->revocation_reason, fact.value, bytes);
}

void sl_node_explain_revocation(const struct sl_node_context *n, struct sl_node_info *info)
{
    if (!info->self.revoked)
        return;
    urcu_qsbr_thread_online();
    explain_own(n, info);
    urcu_qsbr_thread_offline();
}
