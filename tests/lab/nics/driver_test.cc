/* SPDX-License-Identifier: BSD-3-Clause */
/* Filters, buffers, offloads, and queues, as particular drivers and hosts have them. */
#include "tests/lab/nics/model_fixture.h"

namespace lab
{
namespace
{
using NicDriver = ModelNic;

TEST_F(NicDriver, VlanPassesFilterThatStripsTags)
{
    Node node(net(), 1), peer(net(), 2);
    start_on_nic(node, "vlan-filter", {"--port.vlan=100"});
    start_on_nic(peer, "", {"--port.vlan=100"});
    EXPECT_TRUE(meet(node, peer));
}

TEST_F(NicDriver, JumboFrameFitsBufferThatIsRoundedDown)
{
    shell("sw", "for port in p1 p3 br0; do ip link set $port mtu 9000; done");
    for (const char *host : {"1", "3"})
        shell(host, "ip link set eth0 mtu 9000");
    Node node(net(), 1);
    start_on_nic(node, "rx-unit=1024", {"--port.mtu=9000"});
    EXPECT_TRUE(answers("-M do -s 8972 10.77.0.1"));
}

/* The peer's kernel verifies every checksum. */
class NicOffloads : public ModelNic
{
  protected:
    void expect_meeting_over_ipv6(Node &node, const std::string &traits, const std::string &workers)
    {
        Node peer(net(), 2, "udp");
        shell("2", "sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0\n"
                   "ip address add fd77::2/64 dev eth0 nodad");
        for (const Node *each : {&node, &peer})
            run({"sed", "-i",
                 "s|^address = 10.77.0.\\(.\\)/24|address6 = fd77::\\1/64|; s|10.77.0.|fd77::|",
                 each->config});
        start_on_nic(node, traits, {"--workers.count=" + workers, "--eal.memory=256MiB"});
        peer.start({LONG_MAX_PAUSE});
        expect_meeting(node, peer);
    }

    void expect_meeting(Node &node, const Node &peer)
    {
        ASSERT_TRUE(meet(node, peer));
        stop(node);
        EXPECT_EQ(shell("2", "nstat -as | grep -E 'InCsumErrors|InHdrErrors' || true"), "");
    }
};

TEST_F(NicOffloads, Ipv6WorksIfChecksumOffloadCoversOnlyIpv4)
{
    Node node(net(), 1);
    expect_meeting_over_ipv6(node, "no-ipv6-checksum", "1");
}

TEST_F(NicOffloads, ShortRedirectionTableIsReadAndIpv6ChecksumsAreValid)
{
    Node node(net(), 1);
    expect_meeting_over_ipv6(node, "small-reta", "4");
    EXPECT_TRUE(has_logged(node, "redirection table of 4 read"));
}

TEST_F(NicOffloads, EightQueuesSendValidIpv4Checksums)
{
    Node node(net(), 1), peer(net(), 2, "udp");
    start_on_nic(node, "", {"--workers.count=8", "--eal.memory=256MiB"});
    peer.start({LONG_MAX_PAUSE});
    expect_meeting(node, peer);
}

using ManyCpus = ModelNic;

TEST_F(ManyCpus, UnpinnedWorkersStart)
{
    Node node(net(), 1, "udp");
    node.start({"--workers.count=4"}, {"env", "LD_PRELOAD=" SL_MANY_CPUS_LIBRARY});
    EXPECT_TRUE(node.logs("is up"));
}
} // namespace
} // namespace lab
