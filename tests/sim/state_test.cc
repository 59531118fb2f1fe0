// SPDX-License-Identifier: BSD-3-Clause
// Key-value state and user events in scenarios: syntax, metrics, and invariants.
#include <string>

#include "lib/wire/state_record.h"
#include "tests/sim/scenario_run.h"

namespace
{

const char *const kQuiet = "nodes 5\nprofile wan\nrtt 20ms\nstart formed\nrun 10s\n";

class ScenarioKvSyntax : public ::testing::Test
{
  protected:
    int parse(const std::string &lines)
    {
        return sim_scenario_parse(s.get(), "f", (kQuiet + lines).c_str(), errbuf, sizeof(errbuf));
    }
    std::string parse_error(const std::string &lines)
    {
        EXPECT_NE(parse(lines), 0) << lines;
        return errbuf;
    }
    std::unique_ptr<sim_scenario> s = std::make_unique<sim_scenario>();
    char errbuf[SIM_ERRBUF_SIZE] = "";
};

TEST_F(ScenarioKvSyntax, ParsesKeyRangeSizeTtlAndCount)
{
    ASSERT_EQ(parse("at 1s every 1ms until 2s set n1 load*100 of 8 bytes for 3s 10 times"), 0)
        << errbuf;
    const sim_action &action = s->actions[0];
    EXPECT_EQ(action.verb, SIM_SET);
    EXPECT_STREQ(action.text, "load");
    EXPECT_EQ(action.keys, 100u);
    EXPECT_EQ(action.number, 8u);
    EXPECT_EQ(action.duration_ns, 3000000000u);
    EXPECT_EQ(action.times, 10u);
}

TEST_F(ScenarioKvSyntax, AllocatesStateOnlyWhenUsed)
{
    ASSERT_EQ(parse(""), 0) << errbuf;
    EXPECT_EQ(s->options.config.max_kv_keys, 0u);
    EXPECT_EQ(s->options.config.max_events, 0u);
    ASSERT_EQ(parse("at 1s set n1 load*100\nat 1s set 2 nodes record"), 0) << errbuf;
    EXPECT_EQ(s->options.config.max_kv_keys, 100u + 5 + 5)
        << "and a run marker for each originator";
    EXPECT_EQ(s->options.config.max_events, 0u);
    ASSERT_EQ(parse("at 1s event n1 deploy"), 0) << errbuf;
    EXPECT_GT(s->options.config.max_events, 0u);
}

TEST_F(ScenarioKvSyntax, RejectsInvalidLines)
{
    EXPECT_EQ(parse_error("at 1s set n1"), "f:6: unexpected end of line, expected a key, such as "
                                           "load, or load*100 for load0 to load99");
    EXPECT_EQ(parse_error("at 1s set n1 load*0"),
              "f:6: invalid key count in 'load*0'; expected 1 to 8388608 after '*'");
    EXPECT_EQ(parse_error("at 1s set n1 load of 2000 bytes"),
              "f:6: 2000 is too large, expected at most 1024");
    EXPECT_EQ(parse_error("expect states equal at 50% within 1s"),
              "f:6: 'states equal' must apply to more than half of the nodes");
}

TEST(State, WriteAgeReflectsPropagationDelay)
{
    ScenarioRun run(std::string(kQuiet) + "at 1s set n1 load\nat 3s set n1 load\n"
                                          "expect state written at 99% within 1s\n"
                                          "expect state n1 at 20% within 1ms\n"
                                          "expect states equal at 100% within 1s\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_EQ(run.metric(SIM_METRIC_state_written), 2u);
    EXPECT_GE(run.metric(SIM_METRIC_state_age_p50), 10000000u) << "10 ms is one way";
    EXPECT_EQ(run.metric(SIM_METRIC_state_lost), 0u);
    EXPECT_GT(run.metric(SIM_METRIC_state_sent), 0u);
}

TEST(State, UndeliveredValueCountsAsLostUnlessPartitioned)
{
    const std::string late = "run 60s\nat 30s set n1 load\n", start = "nodes 5\nprofile wan\n"
                                                                      "rtt 20ms\nstart formed\n";
    ScenarioRun small_mtu(
        start + late + "mtu 100 all -> n5\nexpect state written at 99% within 20s\n", 1);
    EXPECT_FALSE(small_mtu.meets_expectations());
    EXPECT_EQ(small_mtu.metric(SIM_METRIC_state_lost), 1u);
    EXPECT_EQ(small_mtu.metric(SIM_METRIC_state_age_max), SIM_NEVER);
    ScenarioRun partitioned(start + late + "at 20s partition n5\n", 1);
    EXPECT_EQ(partitioned.metric(SIM_METRIC_state_lost), 0u);
}

TEST(State, ReceivingLaterVersionMarksEarlierOnesAsDelivered)
{
    ScenarioRun run(std::string(kQuiet) + "at 1s every 1ms until 1100ms set n1 load\n", 1);
    EXPECT_EQ(run.metric(SIM_METRIC_state_written), 101u);
    EXPECT_LT(run.metric(SIM_METRIC_state_age_max), 2000000000u);
}

TEST(State, DeletedKeysStayDeleted)
{
    ScenarioRun run(std::string(kQuiet) + "at 1s set n1 load*40 40 times\n"
                                          "at 3s delete n1 load*40 30 times\n"
                                          "expect states equal at 100% within 5s\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_EQ(run.metric(SIM_METRIC_violations), 0u);
    const sl_store *store =
        sl_engine_fast_path_state(run.world.nodes[4].engine)->stores[SL_STORE_KV];
    EXPECT_EQ(store->totals.live_count, 10u);
}

// Until the gossip backlog has drained, a joining node may still receive a key that was deleted.
TEST(State, DeliveryDeadlineFollowsBandwidthLimit)
{
    const std::string nodes = "nodes 20\nprofile wan\nstart formed\nrun 5s\n";
    ScenarioRun few(nodes + "at 1s every 1s set n1 load\n", 1);
    ScenarioRun many(nodes + "at 1s set all load*40 of 32 bytes 40 times\n", 1);
    EXPECT_LT(few.world.items.backlog_end_ns, 4100000000u);
    EXPECT_GT(many.world.items.backlog_end_ns, 10000000000u);
}

TEST(State, EveryMemberReportsAnEventOnce)
{
    ScenarioRun run(std::string(kQuiet) + "at 1s event all deploy\n", 1);
    EXPECT_EQ(run.metric(SIM_METRIC_events_sent), 5u);
    EXPECT_EQ(run.metric(SIM_METRIC_events_missed), 0u);
    EXPECT_EQ(run.metric(SIM_METRIC_events_twice), 0u);
    for (uint32_t i = 0; i < run.world.items.count; i++)
        EXPECT_EQ(run.world.items.all[i].reported[0], 31u) << "a bit for each node";
}

TEST(State, UndeliveredEventCountsAsMissed)
{
    ScenarioRun run("nodes 5\nprofile wan\nrtt 20ms\nstart formed\nrun 40s\nmtu 100 all -> n5\n"
                    "at 10s event n1 deploy\n",
                    1);
    EXPECT_EQ(run.metric(SIM_METRIC_events_missed), 1u);
}

// ---- invariant checkers ----

sim_item_change make_item_change(uint64_t before, uint64_t version)
{
    sim_item_change change = {};
    change.originator = 1;
    change.before = before << SL_ITEM_STATUS_BITS;
    change.word = version << SL_ITEM_STATUS_BITS;
    change.is_written = true;
    change.grace_ns = 60;
    return change;
}

TEST(StateRules, AcceptsValidInput)
{
    sim_invariants invariants = {};
    sim_item_change first = make_item_change(0, 5), expired = make_item_change(5, 5);
    expired.word |= SL_ITEM_DELETED;
    first.gone_ns = 60;
    EXPECT_TRUE(sim_check_item_change(&invariants, &first));
    EXPECT_TRUE(sim_check_item_change(&invariants, &expired));
    EXPECT_TRUE(sim_check_event_once(&invariants, 0, 0, 1, false));
    EXPECT_EQ(sim_count_violations(&invariants), 0u);
}

TEST(StateRules, DetectsDecreasingVersion)
{
    sim_invariants invariants = {};
    sim_item_change change = make_item_change(5, 4);
    EXPECT_FALSE(sim_check_item_change(&invariants, &change));
    EXPECT_EQ(invariants.broken[SIM_RULE_STATE_FALLS], 1u);
}

TEST(StateRules, DetectsUnwrittenVersion)
{
    sim_invariants invariants = {};
    sim_item_change change = make_item_change(0, 4);
    change.is_written = false;
    EXPECT_FALSE(sim_check_item_change(&invariants, &change));
    EXPECT_EQ(invariants.broken[SIM_RULE_STATE_WRITTEN], 1u);
}

TEST(StateRules, DetectsResurrectedKey)
{
    sim_invariants invariants = {};
    sim_item_change late = make_item_change(0, 4);
    late.gone_ns = 61;
    EXPECT_FALSE(sim_check_item_change(&invariants, &late));
    EXPECT_EQ(invariants.broken[SIM_RULE_STATE_RETURNS], 1u);
}

TEST(StateRules, DetectsDuplicateEvent)
{
    sim_invariants invariants = {};
    EXPECT_FALSE(sim_check_event_once(&invariants, 0, 0, 1, true));
    EXPECT_EQ(invariants.broken[SIM_RULE_EVENT_TWICE], 1u);
}

} // namespace
