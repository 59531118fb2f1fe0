// SPDX-License-Identifier: BSD-3-Clause
// A member knows the probe numbers that it has received. It must not be able to use them to
// validate a victim's address that it claims later.
#include <gtest/gtest.h>

#include <utility>

#include "lib/modules/fastprobe/fast_neighbors.h"
#include "lib/wire/frame.h"
#include "tests/unit/cluster.h"

namespace
{
constexpr int kAdversary = 3, kVictim = 99;

class AdversaryAddressChange : public testing::Test
{
  protected:
    // Intercepts the adversary's next frame of this type. An ACK must be addressed to n1.
    void Intercept(uint8_t type)
    {
        cluster.tap = [this, type](const ClusterPacket &p) {
            if (held.bytes.empty() && p.from.ip[15] == kAdversary &&
                p.bytes[SL_HEADER_TYPE_AT] == type && (type != SL_FRAME_ACK || p.to.ip[15] == 1)) {
                held = p;
                is_held_now = true;
            }
        };
        cluster.reachable = [this](int, int) { return !std::exchange(is_held_now, false); };
        ASSERT_TRUE(cluster.run_until([&] { return !held.bytes.empty(); }, 10 * kS));
    }

    bool IsValidated()
    {
        ClusterNode &requester = cluster.node(held.to.ip[15]);
        const sl_view *view = sl_engine_view(requester.engine);
        return sl_view_is_validated(view, sl_view_find(view, requester.id_of("n3"), nullptr));
    }

    void ReplyFromVictimAddress()
    {
        sl_engine_addresses addresses = {};
        addresses.v4 = Cluster::address_of(kVictim);
        ClusterNode &adversary = cluster.node(kAdversary);
        ASSERT_EQ(
            sl_engine_set_addresses(adversary.engine, cluster.now(), &addresses, sizeof(addresses)),
            0);
        adversary.step(nullptr);
        ASSERT_TRUE(cluster.run_until([&] { return !IsValidated(); }, kS));
        cluster.run(15 * kMs);
        cluster.send(addresses.v4, held.to, held.bytes.data(), (uint32_t)held.bytes.size());
        cluster.run(2 * kMs);
    }

    Cluster cluster;
    ClusterPacket held = {};
    bool is_held_now = false;
};

TEST_F(AdversaryAddressChange, DelayedNackDoesNotValidateNewAddress)
{
    form(cluster, 5);
    cluster.run(10 * kS);
    cluster.kill(5);
    Intercept(SL_FRAME_NACK);
    ReplyFromVictimAddress();
    EXPECT_FALSE(IsValidated());
}

TEST_F(AdversaryAddressChange, DelayedFastProbeAckDoesNotValidateNewAddress)
{
    sl_fastprobe_config fastprobe = {};
    fastprobe.interval_ns = 10 * kMs;
    fastprobe.multiplier = 3;
    strcpy(fastprobe.names[fastprobe.name_count++], "n3");
    cluster.configure = [&](sl_config &c) {
        c.fastprobe = strcmp(c.name, "n1") == 0 ? &fastprobe : nullptr;
        c.bandwidth_limit = c.join_bandwidth_limit = 50000000;
    };
    form(cluster, 4);
    cluster.run(10 * kS);
    Intercept(SL_FRAME_ACK);
    ReplyFromVictimAddress();
    EXPECT_FALSE(IsValidated());
}
} // namespace
