/* SPDX-License-Identifier: BSD-3-Clause */
/* Defect (DPDK before 25.03): net_af_packet does not report ring overflows in `imissed`. */
#include "ports/packet_io/device/workarounds/kernel_missed.h"

#include <linux/if_packet.h>
#include <rte_version.h>
#include <string.h>
#include <sys/socket.h>

#include "ports/packet_io/device/workarounds/driver_socket.h"

static uint64_t read_and_clear_drops(int fd)
{
    struct tpacket_stats stats;
    socklen_t bytes = sizeof(stats);
    return getsockopt(fd, SOL_PACKET, PACKET_STATISTICS, &stats, &bytes) == 0 ? stats.tp_drops : 0;
}

void sl_kernel_drop_counter_init(struct sl_kernel_missed *missed, const struct sl_port_spec *spec)
{
    memset(missed, 0, sizeof(*missed));
    if (spec->kind == SL_PORT_AF_PACKET && RTE_VERSION < RTE_VERSION_NUM(25, 3, 0, 0))
        missed->count = sl_driver_sockets_find(spec, missed->fd, SL_WORKERS_MAX);
}

uint64_t sl_kernel_drop_counter_read(struct sl_kernel_missed *missed)
{
    uint64_t drops = 0;
    if (missed->count == 0)
        return 0;
    for (unsigned i = 0; i < missed->count; i++)
        drops += read_and_clear_drops(missed->fd[i]);
    return __atomic_add_fetch(&missed->total, drops, __ATOMIC_RELAXED);
}

void sl_kernel_drop_counter_close(struct sl_kernel_missed *missed)
{
    missed->count = 0;
}
