// SPDX-License-Identifier: BSD-3-Clause
// Priority of rumor classes when a frame is filled from a large backlog.
#include "tests/unit/single_engine.h"

namespace
{

using namespace single_engine;

TEST_F(SingleEngine, MembershipFloodDoesNotDelaySuspicion)
{
    start();
    receive_updates(1, 1500);
    run(500 * kMs);
    receive({suspect(id_of(1900), kWord)});
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_TRUE(has_record(*round, id_of(1900), SL_RECORD_SUSPECT));
}

TEST_F(SingleEngine, FrameHoldsNoMoreRecordsThanOneEngineStepProcesses)
{
    config.max_suspicions = 2048;
    config.frame_bytes = SL_FRAME_BYTES_MAX;
    config.bandwidth_limit = config.join_bandwidth_limit = 100000000;
    start();
    for (uint32_t i = 1; i <= 200; i++)
        receive({dead(i)});
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_EQ(round->records.size(), (size_t)SL_STEP_RECORDS_MAX);
}

TEST_F(SingleEngine, FullRumorQueueDoesNotDelaySuspicion)
{
    config.max_rumors = 256;
    start();
    receive_updates(1, 1500);
    receive({suspect(id_of(1900), kWord)});
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_TRUE(has_record(*round, id_of(1900), SL_RECORD_SUSPECT));
}

TEST_F(SingleEngine, SuspicionFloodDoesNotDelayRefutation)
{
    config.max_suspicions = 2048;
    start();
    receive_suspicions(1, 1500);
    run(500 * kMs);
    receive({suspect(id_of(1900), kWord)});
    receive({alive(1900, kWord + 4)});
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_TRUE(has_record(*round, id_of(1900), SL_RECORD_ALIVE));
}

TEST_F(SingleEngine, OwnRefutationIsSentFirst)
{
    config.max_suspicions = 2048;
    start();
    for (uint32_t i = 1; i <= 1500; i++)
        receive({suspect(id_of(i), kWord), alive(i, kWord + 4)});
    run(500 * kMs);
    receive({suspect(sl_engine_self_id(e), sl_engine_self_word(e))});
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_EQ(round->records[0].id, sl_engine_self_id(e));
}

TEST_F(SingleEngine, AccusationFloodDoesNotStarveMembership)
{
    config.max_suspicions = 2048;
    start();
    receive_suspicions(1, 900);
    for (uint32_t i = 901; i <= 1500; i++)
        receive({suspect(id_of(i), kWord), alive(i, kWord + 4)});
    receive_updates(1600, 100);
    sent.clear();
    run(2 * kS);
    size_t sent_count = 0;
    for (uint32_t i = 1600; i < 1700; i++) {
        for (const Sent &s : sent)
            sent_count += has_record(s, id_of(i), SL_RECORD_ALIVE);
    }
    EXPECT_GE(sent_count, 20u);
}

TEST_F(SingleEngine, DeathHasPriorityOverSuspicions)
{
    config.max_suspicions = 2048;
    start();
    receive({dead(1900)});
    run(config.dissemination_ns + 10 * kMs); /* it has been accepted and sent once */
    receive_suspicions(1, 1500);
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    EXPECT_TRUE(has_record(*round, id_of(1900), SL_RECORD_DEAD));
}

} // namespace
