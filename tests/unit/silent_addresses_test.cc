// SPDX-License-Identifier: BSD-3-Clause
// The traffic to an address that has never answered is limited, because it may be anybody's.
#include "lib/core/silent_addresses.h"

#include <gtest/gtest.h>

#include "puppet.h"

namespace
{

sl_endpoint at(uint8_t host, uint16_t port = 7947)
{
    const uint8_t ip[4] = {192, 0, 2, host};
    return sl_endpoint_v4(ip, port);
}

// Seconds at which an address gets a probe, if each second some member there is due.
std::vector<uint64_t> asked_s(uint64_t members)
{
    sl_silent_addresses all = {};
    const sl_endpoint one = at(1), same = at(1, 53);
    std::vector<uint64_t> seconds;
    EXPECT_EQ(sl_silent_addresses_ask(&all, &one, 1, 0, false), SL_ASK_FULLY);
    for (uint64_t ms = 500; ms <= 40000; ms += 500) {
        enum sl_asking how =
            sl_silent_addresses_ask(&all, &same, 1 + ms % members, ms * kMs, false);
        EXPECT_NE(how, SL_ASK_FULLY);
        if (how == SL_ASK_LITTLE)
            seconds.push_back(ms / 1000);
    }
    sl_silent_addresses_heard(&all, &one);
    EXPECT_EQ(sl_silent_addresses_ask(&all, &one, 1, 40 * kS, false), SL_ASK_FULLY);
    return seconds;
}

TEST(SilentAddresses, GetAProbeASecondOrFewerIfManyMembersClaimThem)
{
    EXPECT_EQ(asked_s(1).size(), 40u);
    EXPECT_EQ(asked_s(7), (std::vector<uint64_t>{4, 20, 36}));
}

TEST(SilentAddresses, GetTheLastProbeBeforeADeathAtOnce)
{
    sl_silent_addresses all = {};
    const sl_endpoint one = at(1);
    sl_silent_addresses_ask(&all, &one, 1, kS, false);
    EXPECT_EQ(sl_silent_addresses_ask(&all, &one, 1, kS + kMs, true), SL_ASK_LITTLE);
    EXPECT_EQ(sl_silent_addresses_ask(&all, &one, 2, kS + kMs, true), SL_ASK_LATER);
}

TEST(SilentAddresses, AreAskedOnceToCompareViews)
{
    sl_silent_addresses all = {};
    const sl_endpoint one = at(1), other = at(2);
    EXPECT_TRUE(sl_silent_addresses_sync(&all, &one));
    EXPECT_FALSE(sl_silent_addresses_sync(&all, &one));
    EXPECT_TRUE(sl_silent_addresses_sync(&all, &other));
}

// Whoever makes up members there sends a few hundred bytes, once.
TEST(SilentAddresses, GetLittleThoughManyMadeUpMembersClaimThem)
{
    Cluster cluster;
    form(cluster, 3);
    Puppet liar(cluster, 9, "liar"), victim(cluster, 50, "victim");
    for (int i = 0; i < 40; i++)
        liar.gossip(cluster.node(1 + i % 3), {liar.alive("m" + std::to_string(i), liar.word, 50)});
    cluster.run(15 * kS);
    EXPECT_GT(victim.received.size(), 0u);
    EXPECT_LT(victim.received.size(), 3u * 12);
    for (const sl_header &header : victim.received)
        EXPECT_TRUE(header.type <= SL_FRAME_NACK || header.type == SL_FRAME_SYNC_REQUEST)
            << header.type;
}

} // namespace
