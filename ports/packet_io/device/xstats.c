/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/packet_io/device/xstats.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/*
 * A driver may repeat one of ethdev's generic names, which Prometheus would reject, so the later
 * statistic replaces the earlier one.
 */
static void add_statistic(struct sl_xstats_list *list, const char *name, uint64_t value)
{
    struct sl_xstat stat = {.name = "_", .value = value};
    uint32_t slot = 0;
    for (size_t i = 0; i < sizeof(stat.name) - 1 && name[i] != '\0'; i++)
        stat.name[i] = isalnum((unsigned char)name[i]) ? name[i] : '_';
    while (slot < list->count && strcmp(list->stats[slot].name, stat.name) != 0)
        slot++;
    if (slot == SL_XSTATS_MAX) {
        list->omitted++;
        return;
    }
    list->stats[slot] = stat;
    list->count += slot == list->count;
}

void sl_xstats_sample(struct sl_xstats *xstats, uint16_t ethdev_id)
{
    const int capacity = rte_eth_xstats_get_names(ethdev_id, NULL, 0);
    if (capacity <= 0)
        return;
    struct rte_eth_xstat_name *names = calloc((size_t)capacity, sizeof(*names));
    struct rte_eth_xstat *values = calloc((size_t)capacity, sizeof(*values));
    const int count = names != NULL && values != NULL
                          ? rte_eth_xstats_get_names(ethdev_id, names, (unsigned)capacity)
                          : 0;
    if (count > 0 && count <= capacity &&
        rte_eth_xstats_get(ethdev_id, values, (unsigned)capacity) == count) {
        pthread_mutex_lock(&xstats->lock);
        xstats->latest.count = xstats->latest.omitted = 0;
        for (int i = 0; i < count; i++)
            add_statistic(&xstats->latest, names[i].name, values[i].value);
        pthread_mutex_unlock(&xstats->lock);
    }
    free(values);
    free(names);
}
