/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/embed/network.h"

#include <gtest/gtest.h>

static uint64_t Counter(const Host &host, const std::string &name, const std::string &item = "")
{
    std::vector<struct sl_counter> all(sl_node_counters(host.node, nullptr, 0),
                                       Sized<sl_counter>());
    EXPECT_EQ((int)all.size(), sl_node_counters(host.node, all.data(), (unsigned)all.size()));
    for (const struct sl_counter &one : all) {
        if (name == one.name && item == one.item)
            return one.value;
    }
    ADD_FAILURE() << "no counter " << name << " " << item;
    return 0;
}

TEST(EmbeddedCounters, IncludeDropsProbesAndInstalledKeys)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), clear(network, "c", 3);
    a.options.keys = b.options.keys =
        "AES-128-GCM 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n";
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b) && b.Sees(a); }));
    EXPECT_EQ(0u, Counter(a, "drops.count", "UNENCRYPTED"));
    clear.Start({&a});
    network.Run(1000);
    EXPECT_GT(Counter(a, "drops.count", "UNENCRYPTED"), 0u);
    EXPECT_GT(Counter(a, "probes.started"), 0u);
    EXPECT_GT(Counter(a, "records.pings_answered"), 0u) << "by the fast path";
    EXPECT_EQ(1u, Counter(a, "keys.installed"));
    EXPECT_EQ(0u, Counter(clear, "keys.installed"));
}
