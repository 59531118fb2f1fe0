// SPDX-License-Identifier: BSD-3-Clause
// `starling neighbors`, and events about them.
#include "tests/unit/cli/cli_fixture.h"

namespace
{

using namespace cli_test;

class CliNeighbors : public Cli
{
  protected:
    void Add(const char *name, enum sl_fastprobe_state state, uint64_t round_trip_ns)
    {
        struct sl_node_neighbor n = {};
        n.figures = {fake_.neighbors.size() + 1, state, round_trip_ns, 90000, 12500, 2};
        n.interval_ns = 3300000;
        snprintf(n.name, sizeof(n.name), "%s", name);
        fake_.neighbors.push_back(n);
    }
};

TEST_F(CliNeighbors, ListsNeighborsSortedByName)
{
    Add("n3", SL_FASTPROBE_DOWN, 0);
    Add("n2", SL_FASTPROBE_DEGRADED, 123456);
    serve();
    ASSERT_EQ(run({"neighbors"}), 0) << err_;
    EXPECT_EQ(out_, "NAME  STATE     INTERVAL       RTT    LOSS  FLAPS\n"
                    "n2    degraded    3.3 ms  0.123 ms  1.25 %      2\n"
                    "n3    down        3.3 ms         -  1.25 %      2\n");
    ASSERT_EQ(run({"neighbors", "--json"}), 0) << err_;
    Json whole = parse(out_);
    const json_t *all = json_object_get(whole.get(), "neighbors");
    ASSERT_EQ(json_array_size(all), 2u);
    const json_t *n2 = json_array_get(all, 0), *n3 = json_array_get(all, 1);
    EXPECT_EQ(text_of(n2, "state"), "degraded");
    EXPECT_EQ(json_integer_value(json_object_get(n2, "interval_ns")), 3300000);
    EXPECT_EQ(json_integer_value(json_object_get(n2, "rtt_ns")), 123456);
    EXPECT_EQ(json_integer_value(json_object_get(n2, "loss_ppm")), 12500);
    EXPECT_TRUE(json_is_null(json_object_get(n3, "rtt_ns")));
}

TEST_F(CliNeighbors, ExplainsHowToEnableFastProbe)
{
    serve();
    EXPECT_EQ(run({"neighbors"}), 1);
    EXPECT_NE(err_.find("[neighbors]"), std::string::npos) << err_;
}

TEST_F(CliNeighbors, DegradedEventIncludesCause)
{
    struct sl_feed_event event = {};
    event.type = SL_EVENT_NEIGHBOR_DEGRADED;
    event.word = sl_word(1700000000, 1, SL_ALIVE);
    snprintf(event.name, sizeof(event.name), "n2");
    snprintf(event.detail, sizeof(event.detail), "loss");
    fake_.add_event(event);
    serve();
    ASSERT_EQ(run({"events", "--json"}), 0) << err_;
    Json line = parse(out_);
    EXPECT_EQ(text_of(line.get(), "type"), "neighbor-degraded");
    EXPECT_EQ(text_of(line.get(), "cause"), "loss");
}

} // namespace
