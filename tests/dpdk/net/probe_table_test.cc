/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which packets count as answers to an address probe. The test plays the other hosts on the link.
 */
#include "ports/modules/lease/probe_table.h"

#include <gtest/gtest.h>

#include <memory>

#include "tests/dpdk/frames.h"

namespace probe_table_test
{
using namespace frames;

constexpr uint32_t LINK = 7;
constexpr uint64_t OWN = 0x020000000001, PEER = 0x020000000002, STRANGER = 0x020000000003;

/* The parameter is true for IPv6. */
class ProbeTable : public testing::TestWithParam<bool>
{
  protected:
    void SetUp() override
    {
        sl_probe_table_init(table.get(), record_packet, this);
        add_address(vip);
    }

    static void record_packet(void *self, uint32_t link, const sl_probe_packet *packet)
    {
        EXPECT_EQ(link, LINK);
        static_cast<ProbeTable *>(self)->sent.push_back(*packet);
    }

    void add_address(const std::string &ip)
    {
        sl_probe_table_add(table.get(), 0, frames::endpoint(ip, 0));
        sl_probed_address_set_link(&table->all[table->count - 1], LINK, OWN,
                                   GetParam() ? nullptr : address(MY_V4).data());
    }

    void probe(bool is_first = false)
    {
        sent.clear();
        sl_probe_table_send(table.get(), 0, is_first);
    }

    sl_address_answer collect()
    {
        return sl_probe_table_collect(table.get(), 0);
    }

    void receive(uint16_t type, const Bytes &l3, uint64_t from = PEER, uint32_t link = LINK)
    {
        const sl_probe_reply reply = sl_probe_packet_parse(type, l3.data(), l3.size());
        sl_probe_table_receive(table.get(), link, from, &reply);
    }

    void claim(const std::string &ip, uint64_t from = PEER)
    {
        const Ip header = {ip, source, 58, 0, 255};
        if (GetParam())
            receive(0x86dd, packet(header, nd(header, 136, 0x60, ip, 2, PEER_MAC)), from);
        else
            receive(0x0806, arp(2, PEER_MAC, ip, MY_MAC, MY_V4), from);
    }

    /* Return the ICMP message of the reply to a request. */
    Bytes echo_of(const sl_probe_packet &request) const
    {
        Bytes icmp(request.l3 + (GetParam() ? 40 : 20), request.l3 + request.length_bytes);
        icmp[0] = GetParam() ? 129 : 0;
        return icmp;
    }

    Bytes wrap(Bytes icmp, const std::string &from, const std::string &to) const
    {
        const Ip header = {from, to, GetParam() ? 58u : 1u};
        set16(icmp, 2, 0);
        set16(icmp, 2, checksum(icmp));
        return packet(header, GetParam() ? summed(header, icmp, 2) : icmp);
    }

    /* Let the peer claim the VIP, send a probe, and return the peer's reply. */
    Bytes solicit_reply()
    {
        claim(vip);
        probe();
        return wrap(echo_of(sent.back()), vip, source);
    }

    bool counts(const Bytes &reply, uint64_t from = PEER, uint32_t link = LINK)
    {
        receive(ip_type, reply, from, link);
        return collect().echo == SL_ADDRESS_ECHO_COMPLETE;
    }

    const std::string vip = GetParam() ? "fd00::100" : "10.0.0.100";
    const std::string second_vip = GetParam() ? "fd00::101" : "10.0.0.101";
    const std::string source = GetParam() ? MY_LINK_LOCAL : MY_V4;
    const uint16_t ip_type = GetParam() ? 0x86dd : 0x0800;
    const std::unique_ptr<sl_probe_table> table = std::make_unique<sl_probe_table>();
    std::vector<sl_probe_packet> sent;
};

INSTANTIATE_TEST_SUITE_P(Families, ProbeTable, testing::Bool());

TEST_P(ProbeTable, ClaimWithoutEchoReplyNamesHostButIsIncomplete)
{
    claim(vip);
    const sl_address_answer answer = collect();
    EXPECT_EQ(answer.mac, PEER);
    EXPECT_EQ(answer.echo, SL_ADDRESS_ECHO_MISSING);
}

TEST_P(ProbeTable, PingsOnlyRecentClaimantsAndNeverBeyondRouter)
{
    probe();
    EXPECT_EQ(sent.size(), 1u) << "only the solicitation";
    claim(vip);
    for (int i = 0; i < 6; i++) {
        probe();
        ASSERT_EQ(sent.size(), 2u);
        EXPECT_EQ(sent[1].to_mac, PEER);
        EXPECT_EQ(sent[1].l3[GetParam() ? 7 : 8], 1) << "the hop limit";
    }
    probe();
    EXPECT_EQ(sent.size(), 1u);
}

TEST_P(ProbeTable, SendsNoBroadcastWhileAddressReplies)
{
    ASSERT_TRUE(counts(solicit_reply()));
    probe();
    ASSERT_EQ(sent.size(), 2u);
    EXPECT_EQ(sent[0].to_mac, PEER);
    collect();
    probe();
    EXPECT_NE(sent[0].to_mac, PEER);
}

TEST_P(ProbeTable, FloodOfClaimsNeitherDisplacesOwnerNorMultipliesPings)
{
    claim(vip);
    for (uint64_t i = 0; i < 100; i++)
        claim(vip, STRANGER + i);
    probe();
    ASSERT_EQ(sent.size(), 1u + SL_PROBE_CLAIMANTS);
    EXPECT_EQ(sent[1].to_mac, PEER);
}

TEST_P(ProbeTable, ReplyCountsOnlyWithWholeToken)
{
    solicit_reply();
    const Bytes echo = echo_of(sent.back());
    for (size_t at = 4; at < echo.size(); at++) {
        Bytes forged = echo;
        forged[at] ^= 1;
        EXPECT_FALSE(counts(wrap(forged, vip, source))) << "byte " << at;
    }
    EXPECT_TRUE(counts(wrap(echo, vip, source)));
}

TEST_P(ProbeTable, TokenExpiresAfterNextProbeOrFirstOne)
{
    Bytes reply = solicit_reply();
    probe();
    EXPECT_TRUE(counts(reply));
    probe();
    EXPECT_FALSE(counts(reply));
    reply = solicit_reply();
    probe(true);
    EXPECT_FALSE(counts(reply));
}

TEST_P(ProbeTable, ReplyCountsOnlyIfIpStackWouldAcceptItOnThatLink)
{
    const Bytes reply = solicit_reply();
    Bytes corrupt = reply;
    corrupt[(GetParam() ? 40 : 20) + 2] ^= 1;
    EXPECT_FALSE(counts(corrupt)) << "wrong checksum";
    EXPECT_FALSE(counts(Bytes(reply.begin(), reply.end() - 1))) << "truncated";
    EXPECT_FALSE(counts(wrap(echo_of(sent.back()), vip, second_vip))) << "for another host";
    EXPECT_FALSE(counts(reply, PEER, LINK + 1)) << "on another link";
    EXPECT_FALSE(counts(reply, OWN)) << "from this host";
    EXPECT_TRUE(counts(reply));
}

TEST_P(ProbeTable, RoutedAdvertisementOrOrdinaryArpRequestIsNoClaim)
{
    const Ip routed = {vip, source, 58, 0, 254};
    if (GetParam())
        receive(0x86dd, packet(routed, nd(routed, 136, 0x60, vip, 2, PEER_MAC)));
    else
        receive(0x0806, arp(1, PEER_MAC, vip, Bytes(6), GATEWAY_V4));
    EXPECT_EQ(collect().mac, 0u);
}

TEST_P(ProbeTable, EveryAddressMustReplyButNotToSameProbe)
{
    add_address(second_vip);
    claim(second_vip);
    probe();
    EXPECT_FALSE(counts(wrap(echo_of(sent.back()), second_vip, source)));
    claim(vip);
    probe();
    const Bytes reply = wrap(echo_of(sent[1]), vip, source);
    EXPECT_TRUE(counts(reply));
    EXPECT_FALSE(counts(reply)) << "the second address must reply again";
}

TEST_P(ProbeTable, AddressOnLinkWithoutArpIsSkipped)
{
    table->all[0].link = 0;
    probe();
    EXPECT_TRUE(sent.empty());
    EXPECT_EQ(collect().echo, SL_ADDRESS_ECHO_SKIPPED);
}
} // namespace probe_table_test
