/* SPDX-License-Identifier: BSD-3-Clause */
/* Interoperability of lib/modules/bfd (on node 1) with FRR and BIRD, over IPv4 and IPv6. */
#include <algorithm>

#include "tests/lab/modules/bfd/bfd_speaker.h"
#include "tests/lab/modules/bfd/router.h"

namespace lab
{
namespace
{
constexpr uint8_t UP = SL_BFD_UP, DOWN = SL_BFD_DOWN;

template <typename Daemon>
class BfdTest : public RouterTest<Daemon>, public testing::WithParamInterface<const char *>
{
  protected:
    std::string address(int node) const
    {
        return GetParam() + std::to_string(node);
    }

    std::unique_ptr<BfdSpeaker> speaker(const sl_bfd_config &config)
    {
        auto made = std::make_unique<BfdSpeaker>(this->net().name_of("1"));
        made->set(config);
        return made;
    }

    sl_bfd_config neighbor() const
    {
        return BfdSpeaker::neighbor(address(2));
    }

    static void becomes(BfdSpeaker &speaker, uint8_t state)
    {
        ASSERT_TRUE(await("state " + std::to_string(state), [&] { return speaker.is(state); }));
    }
};

/* ---- FRR ---- */

class FrrBfd : public BfdTest<Bfdd>
{
  protected:
    void SetUp() override
    {
        BfdTest::SetUp();
        if (IsSkipped())
            return;
        bfdd = std::make_unique<Bfdd>(
            net(), "2",
            peer() + "\n detect-multiplier 20\n transmit-interval 60\n receive-interval 70");
        ours = speaker(neighbor());
        becomes(*ours, UP);
        await_router("Status", "up");
    }

    std::string peer() const
    {
        return "peer " + address(1) + " local-address " + address(2);
    }

    void await_router(const std::string &field, const std::string &value)
    {
        ASSERT_TRUE(await("bfdd says " + field + ": " + value, [&] {
            return bfdd->field(field) == value;
        })) << bfdd->show("bfd peers");
    }

    std::unique_ptr<Bfdd> bfdd;
    std::unique_ptr<BfdSpeaker> ours;
};

TEST_P(FrrBfd, IntervalChangesAreNegotiatedWithoutFlap)
{
    auto intervals = [&](uint32_t tx_us, uint32_t rx_us) {
        return await("its intervals", [&] {
            auto remote = ours->status().remote;
            return remote.min_tx_us == tx_us && remote.min_rx_us == rx_us;
        });
    };
    EXPECT_TRUE(intervals(60000, 70000));
    bfdd->configure(peer(), "transmit-interval 200");
    EXPECT_TRUE(intervals(200000, 70000));
    auto config = neighbor();
    config.min_tx_us = 120000;
    config.min_rx_us = 80000;
    config.detect_multiplier = 21;
    ours->set(config);
    ASSERT_TRUE(await("bfdd knows ours", [&] {
        std::string all = bfdd->show("bfd peers"), remote = all.substr(all.find("Remote timers"));
        return remote.find("Transmission interval: 120ms") != std::string::npos &&
               remote.find("Receive interval: 80ms") != std::string::npos &&
               remote.find("Detect-multiplier: 21") != std::string::npos;
    }));
    EXPECT_EQ(ours->downs(), 0u);
    EXPECT_EQ(bfdd->field("Status"), "up");
}

TEST_P(FrrBfd, AdminDownIsSignaledInBothDirections)
{
    bfdd->configure(peer(), "shutdown");
    becomes(*ours, DOWN);
    EXPECT_EQ(ours->status().diagnostic, SL_BFD_DIAGNOSTIC_NEIGHBOR_DOWN);
    bfdd->configure(peer(), "no shutdown");
    becomes(*ours, UP);
    await_router("Status", "up");
    auto config = neighbor();
    config.is_admin_down = true;
    ours->set(config);
    await_router("Status", "down");
    await_router("Remote diagnostics", "administratively down");
    config.is_admin_down = false;
    ours->set(config);
    becomes(*ours, UP);
    await_router("Status", "up");
}

TEST_P(FrrBfd, PartitionIsDetectedByBothSides)
{
    net().bash("lab_partition 1");
    becomes(*ours, DOWN);
    EXPECT_EQ(ours->status().diagnostic, SL_BFD_DIAGNOSTIC_EXPIRED);
    await_router("Status", "down");
    await_router("Diagnostics", "control detection time expired");
    net().bash("lab_partition");
    becomes(*ours, UP);
    await_router("Status", "up");
}

TEST_P(FrrBfd, SessionRecoversAfterEitherSideRestarts)
{
    bfdd->restart();
    ASSERT_TRUE(await("a new session", [&] { return ours->downs() == 1 && ours->is(UP); }));
    await_router("Status", "up");
    ours.reset();
    ours = speaker(neighbor());
    becomes(*ours, UP);
    await_router("Status", "up");
}

INSTANTIATE_TEST_SUITE_P(V4, FrrBfd, testing::Values("10.9.0."));
INSTANTIATE_TEST_SUITE_P(V6, FrrBfd, testing::Values("fd09::"));

/* ---- BIRD ---- */

class BirdBfd : public BfdTest<Bird>
{
  protected:
    std::string configuration(const std::string &options) const
    {
        return "interface \"eth0\" { " + options + " };\nneighbor " + address(1) +
               " dev \"eth0\" local " + address(2) + ";";
    }

    static void await_router(const Bird &bird, const std::string &text)
    {
        ASSERT_TRUE(await("bird says " + text, [&] {
            return bird.show("bfd sessions").find(text) != std::string::npos;
        })) << bird.show("bfd sessions");
    }
};

TEST_P(BirdBfd, SessionNegotiatesIntervalsAndRecoversFromRestarts)
{
    Bird bird(net(), "2",
              configuration("min rx interval 60 ms; min tx interval 50 ms; multiplier 20;"));
    auto ours = speaker(neighbor());
    becomes(*ours, UP);
    await_router(bird, "Up ");
    await_router(bird, "1.200"); /* BIRD's detection time: 20 x 60 ms */
    auto config = neighbor();
    config.min_tx_us = 100000;
    ours->set(config);
    await_router(bird, "2.000");
    bird.configure(configuration("min rx interval 90 ms; min tx interval 80 ms; multiplier 20;"));
    ASSERT_TRUE(await("its interval", [&] {
        return ours->status().remote.min_tx_us == 80000 && ours->status().remote.min_rx_us == 90000;
    }));
    EXPECT_EQ(ours->downs(), 0u);

    config.is_admin_down = true;
    ours->set(config);
    await_router(bird, "Down ");
    config.is_admin_down = false;
    ours->set(config);
    becomes(*ours, UP);

    bird.stop();
    becomes(*ours, DOWN);
    bird.restart();
    becomes(*ours, UP);
    ours.reset();
    await_router(bird, "Down ");
    ours = speaker(neighbor());
    becomes(*ours, UP);
    await_router(bird, "Up ");
}

TEST_P(BirdBfd, Sha1AuthenticationInteroperates)
{
    for (auto type : {SL_BFD_AUTH_SHA1, SL_BFD_AUTH_METICULOUS_SHA1}) {
        bool is_meticulous = type == SL_BFD_AUTH_METICULOUS_SHA1;
        Bird bird(net(), "2",
                  configuration("interval 50 ms; multiplier 20; authentication " +
                                std::string(is_meticulous ? "meticulous " : "") +
                                "keyed sha1; password \"starling\" { id 7; };"));
        auto config = neighbor();
        config.auth.type = static_cast<uint8_t>(type);
        config.auth.key_id = 7;
        std::copy_n("starling", 8, config.auth.key);
        auto ours = speaker(config);
        becomes(*ours, UP);
        await_router(bird, "Up ");
    }
}

INSTANTIATE_TEST_SUITE_P(V4, BirdBfd, testing::Values("10.9.0."));
INSTANTIATE_TEST_SUITE_P(V6, BirdBfd, testing::Values("fd09::"));
} // namespace
} // namespace lab
