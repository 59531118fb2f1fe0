/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A link on which no host answers ARP or ND, so that packets wait in the sender's buffer. */
#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include <cstdlib>

#include "lib/base/ip_address.h"

/* Moves the calling thread, and the threads that it starts, into a new network namespace. */
class SilentHosts
{
  public:
    SilentHosts()
    {
        exists = unshare(CLONE_NEWNET) == 0 &&
                 system("ip link set lo up && ip link add v0 up type veth peer name v1 && "
                        "ip link set v1 up && ip address add 10.77.0.1/16 dev v0 && "
                        "ip address add fd77::1/64 dev v0 nodad && "
                        "ip address add 10.77.0.2/16 dev v0 && "
                        "ip address add fd77::2/64 dev v0 nodad preferred_lft 0 && "
                        "ip ntable change name arp_cache dev v0 retrans 600000 && "
                        "ip ntable change name ndisc_cache dev v0 retrans 600000") == 0;
        /* Even without DAD, the kernel adds the route to a new IPv6 address asynchronously. */
        exists = exists && system("timeout 60 sh -c 'until ip -6 route show table local | "
                                  "grep -q fd77::2; do sleep 0.01; done'") == 0;
    }
    ~SilentHosts()
    {
        (void)setns(home, CLONE_NEWNET);
        close(home);
    }

    /* An address of this host that the kernel would not select as a source. */
    static sl_endpoint local(bool is_v6, uint16_t port)
    {
        return address(is_v6, 0, 2, port);
    }

    /* Together, the kernel's queues for these hosts hold more than the largest send buffer. */
    static constexpr unsigned COUNT = 60;
    static sl_endpoint host(bool is_v6, unsigned number)
    {
        return address(is_v6, 1, (uint8_t)(number % COUNT), 9);
    }

    bool exists = false; /* false without the right to create a namespace */

  private:
    static sl_endpoint address(bool is_v6, uint8_t high, uint8_t low, uint16_t port)
    {
        const uint8_t v4[4] = {10, 77, high, low};
        uint8_t v6[16] = {0xfd, 0x77};
        v6[14] = high;
        v6[15] = low;
        return is_v6 ? sl_endpoint_v6(v6, port) : sl_endpoint_v4(v4, port);
    }

    const int home = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
};
