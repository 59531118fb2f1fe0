/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules by which a silent port counts as deaf, in virtual time. */
#include "dataplane/datapath/deaf_watch.h"

#include <gtest/gtest.h>

#include <vector>

namespace
{
class DeafWatch : public testing::Test
{
  protected:
    using Seconds = std::vector<unsigned>;

    DeafWatch()
    {
        sample.has_link = true;
    }

    /* Offers a packet every second. Returns the times of the faults, relative to the call. */
    Seconds run(unsigned seconds)
    {
        Seconds faults;
        for (unsigned second = 1; second <= seconds; second++) {
            now_ns += SL_SECOND_NS;
            sample.accepted++;
            sample.transmitted += transmits;
            sample.unresolved += seeks_neighbor;
            const sl_port_fault fault = sl_deaf_watch_update(&watch, &sample, now_ns);
            probes += sl_deaf_watch_claim_probe(&watch, now_ns);
            if (fault == SL_PORT_FAULT_NONE)
                continue;
            faults.push_back(second);
            last_fault = fault;
        }
        return faults;
    }

    void receive()
    {
        sample.received++;
        EXPECT_EQ(run(1), Seconds{});
    }

    void bounce_link()
    {
        sample.has_link = false;
        EXPECT_EQ(run(100), Seconds{});
        sample.has_link = true;
        EXPECT_EQ(run(1), Seconds{});
    }

    sl_deaf_watch watch = {};
    sl_deaf_sample sample = {};
    uint64_t now_ns = 0;
    bool transmits = true, seeks_neighbor = false;
    unsigned probes = 0;
    sl_port_fault last_fault = SL_PORT_FAULT_NONE;
};

TEST_F(DeafWatch, LoneNodeOnQuietNetworkIsNotDeafEvenAfterLinkBounce)
{
    receive();
    bounce_link();
    EXPECT_EQ(run(10000), Seconds{});
}

TEST_F(DeafWatch, SurvivorOfPairOnQuietNetworkIsNotDeaf)
{
    bounce_link();
    receive();
    seeks_neighbor = true;
    EXPECT_EQ(run(10000), Seconds{});
}

TEST_F(DeafWatch, PortThatNeverReceivedOrCountedIsNotDeaf)
{
    transmits = false;
    seeks_neighbor = true;
    bounce_link();
    EXPECT_EQ(run(10000), Seconds{});
}

TEST_F(DeafWatch, StuckTransmitterIsDeafAndThenHung)
{
    receive();
    transmits = false;
    EXPECT_EQ(run(5), Seconds{5});
    EXPECT_EQ(last_fault, SL_PORT_FAULT_DEAF);
    sample.transmitted = 0; /* the restart cleared the counter */
    EXPECT_EQ(run(9), Seconds{9});
    EXPECT_EQ(last_fault, SL_PORT_FAULT_HUNG);
}

TEST_F(DeafWatch, TransmitterThatRecoveredIsOnlyDeafNextTime)
{
    for (int round = 0; round < 2; round++) {
        transmits = true;
        EXPECT_EQ(run(SL_DEAF_FORGET_NS / SL_SECOND_NS), Seconds{});
        transmits = false;
        EXPECT_EQ(run(5), Seconds{5});
        EXPECT_EQ(last_fault, SL_PORT_FAULT_DEAF);
    }
}

TEST_F(DeafWatch, PortThatReceivesIsNeitherDeafNorProbed)
{
    sample.has_gateway_replied = true;
    receive();
    transmits = false;
    for (int i = 0; i < 100; i++)
        receive();
    EXPECT_EQ(probes, 0u);
}

TEST_F(DeafWatch, PauseOfNodeDoesNotCountAsSilence)
{
    sample.has_gateway_replied = true;
    receive();
    now_ns += 100 * SL_SECOND_NS;
    EXPECT_EQ(run(30), Seconds{});
}

TEST_F(DeafWatch, UnresolvedNeighborsAfterLinkBounceMeanDeaf)
{
    receive();
    seeks_neighbor = true;
    bounce_link();
    EXPECT_EQ(run(40), Seconds{35});
}

TEST_F(DeafWatch, SilentGatewayIsProbedAndMeansDeafWithBackoff)
{
    sample.has_gateway_replied = true;
    receive();
    sample.has_gateway_replied = false;
    EXPECT_EQ(run(30), Seconds{});
    EXPECT_EQ(probes, 6u);
    EXPECT_EQ(run(4000), (Seconds{5, 75, 215, 495, 1055, 2175, 3295}));
    EXPECT_EQ(last_fault, SL_PORT_FAULT_DEAF);
}
} // namespace
