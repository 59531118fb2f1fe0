/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Defect (DPDK 22.11 to at least 26.07; since 25.03 only with several queues): net_af_packet
 * derives its fanout group ID from the PID and the interface index, which repeat across containers.
 * Two nodes then receive each other's packets, or the kernel rejects the second. No devarg sets the
 * ID, so this setsockopt() lets the kernel choose a free one. All other socket options pass
 * through.
 */
#include <linux/if_packet.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Group ID bits of the PACKET_FANOUT value. The other bits hold the mode and flags. */
#define GROUP_ID_MASK 0xffffu

static int real_setsockopt(int fd, int level, int option, const void *value, socklen_t bytes)
{
    return (int)syscall(SYS_setsockopt, fd, level, option, value, bytes);
}

/* Return the ifindex that a packet socket is bound to, or 0. */
static int get_bound_ifindex(int fd)
{
    struct sockaddr_ll address = {.sll_ifindex = 0};
    socklen_t bytes = sizeof(address);
    return getsockname(fd, (struct sockaddr *)&address, &bytes) == 0 ? address.sll_ifindex : 0;
}

/* Join the fanout group of the port's earlier queues, or create one. Runs on the control thread. */
static int join_fanout_group(int fd, uint32_t wanted)
{
    static int member = -1; /* last socket to join; may be closed or belong to another port */
    uint32_t group = 0;
    socklen_t bytes = sizeof(group);
    if (getsockopt(member, SOL_PACKET, PACKET_FANOUT, &group, &bytes) != 0 ||
        get_bound_ifindex(member) != get_bound_ifindex(fd))
        group = 0;
    wanted &= ~GROUP_ID_MASK;
    wanted |= group != 0 ? group & GROUP_ID_MASK : (uint32_t)PACKET_FANOUT_FLAG_UNIQUEID << 16;
    member = fd;
    return real_setsockopt(fd, SOL_PACKET, PACKET_FANOUT, &wanted, sizeof(wanted));
}

int setsockopt(int fd, int level, int option, const void *value, socklen_t bytes)
{
    uint32_t wanted;
    if (level != SOL_PACKET || option != PACKET_FANOUT || bytes != sizeof(wanted))
        return real_setsockopt(fd, level, option, value, bytes);
    memcpy(&wanted, value, sizeof(wanted));
    return join_fanout_group(fd, wanted);
}
