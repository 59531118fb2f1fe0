/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/lcore.h"

#include <rte_lcore.h>
#include <rte_memory.h>

int sl_lcore_socket(unsigned lcore)
{
    if (lcore == LCORE_ID_ANY)
        return SOCKET_ID_ANY;
    rte_cpuset_t cpus = rte_lcore_cpuset(lcore);
    int socket = SOCKET_ID_ANY;
    for (unsigned cpu = 0; cpu < RTE_MAX_LCORE; cpu++) {
        if (!CPU_ISSET(cpu, &cpus))
            continue;
        /* EAL keeps the node of CPU n under number n, not that of lcore n. */
        int here = (int)rte_lcore_to_socket_id(cpu);
        if (socket != SOCKET_ID_ANY && socket != here)
            return SOCKET_ID_ANY;
        socket = here;
    }
    return socket;
}
