/* SPDX-License-Identifier: BSD-3-Clause */
/* Control-plane accessors for the failover groups of an embedded node. */
#include <arpa/inet.h>

#include "lib/failover/lease/node_owners.h"
#include "ports/bindings/c/embedded_access_private.h"

/* Append an address to a space-separated list, unless it is all zeros. */
static void append_address(char *list, int family, const uint8_t *address, size_t bytes)
{
    char text[INET6_ADDRSTRLEN];
    if (memcmp(address, &in6addr_any, bytes) != 0)
        strcat(strcat(list, list[0] != '\0' ? " " : ""),
               inet_ntop(family, address, text, sizeof(text)));
}

static int list_groups(void *context, struct sl_node_owner out[SL_GROUPS_MAX])
{
    const struct sl_inspection *inspection = context;
    const struct sl_failover_config *config = inspection->reader.config->failover;
    const uint32_t count =
        sl_ownership_describe_groups(inspection->reader.engine, config->read_clock(config->context),
                                     sl_loop_now_ns() - inspection->started_ns, out);
    for (uint32_t i = 0; i < count; i++) {
        struct sl_group_config group;
        sl_ownership_read_group(inspection->reader.engine, out[i].index, &group);
        append_address(out[i].addresses, AF_INET, group.address4, sizeof(group.address4));
        append_address(out[i].addresses, AF_INET6, group.address6, sizeof(group.address6));
    }
    return (int)count;
}

void sl_embedded_access_add_groups(struct sl_embedded_access *e)
{
    if (e->inspection.reader.config->failover != NULL)
        SL_NODE_EXPOSE(&e->access, lease, .owners = list_groups);
}

void sl_embedded_access_fill_group_info(const struct sl_embedded_access *e,
                                        struct sl_node_info *info)
{
    const struct sl_failover_config *config = e->inspection.reader.config->failover;
    if (config != NULL)
        sl_ownership_fill_info(e->inspection.reader.engine, config->read_clock(config->context),
                               info);
}
