/* SPDX-License-Identifier: BSD-3-Clause */
/* The crash notice of an attached node, which its companion sends through the kernel. */
#include <poll.h>

#include "dataplane/libstarling-dpdk/state.h"
#include "ports/os/socket_address.h"
#include "ports/programs/notice/shared.h"
#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"
#include "tests/unit/reserved_port.h"

using namespace attach_test;

namespace
{
using DpdkAttachCrashNotice = DpdkAttach;

TEST_F(DpdkAttachCrashNotice, IsSentOnDetachWithoutLeave)
{
    const char *settings[] = {"max_members=64", "crash_notice=yes", nullptr};
    const uint16_t port = reserve_port();
    node[0].v4 = endpoint[0] = frames::endpoint("127.74.9.1", port);
    node[1].v4 = endpoint[1] = frames::endpoint("127.74.9.2", port);
    node[1].settings = settings;
    /* Loopback addresses keep the notice on this host, but ARP does not resolve them. */
    for (int i = 0; i < 2; i++) {
        options[i].context = &options[1 - i].port_id;
        options[i].resolve = [](void *peer_port, const uint8_t *, uint8_t *mac) {
            rte_ether_addr address;
            rte_eth_macaddr_get(*static_cast<uint16_t *>(peer_port), &address);
            memcpy(mac, address.addr_bytes, sizeof(address.addr_bytes));
            return true;
        };
    }
    const sl_sockaddr address = sl_endpoint_to_sockaddr(&endpoint[0]);
    pollfd peer = {socket(AF_INET, SOCK_DGRAM, 0), POLLIN, 0};
    ASSERT_EQ(bind(peer.fd, &address.any, sizeof(address)), 0);
    ASSERT_NO_FATAL_FAILURE(form_cluster());
    const sl_notice_shared *shared = dpdk[1]->companion.shared;
    ASSERT_TRUE(until([&] {
        usleep(1000);
        return shared->notices[shared->sequence % 2].recipient_count > 0;
    }));

    ASSERT_EQ(sl_dpdk_detach(dpdk[1]), 0);
    dpdk[1] = nullptr;
    uint8_t frame[SL_FRAME_BYTES];
    ASSERT_EQ(poll(&peer, 1, 30000), 1);
    ASSERT_GT(recv(peer.fd, frame, sizeof(frame), 0), SL_HEADER_BYTES);
    EXPECT_EQ(frame[SL_HEADER_LANE_AT], SL_LANE_CRASH_NOTICE);
    close(peer.fd);
}
} // namespace
