/* SPDX-License-Identifier: BSD-3-Clause */
/* A healthy cluster with default timers, for longer than any of them. */
#include <starling/group.h>
#include <starling/state.h>

#include "tests/embed/active_alarms.h"
#include "tests/embed/lan_fixture.h"

namespace
{
class Endurance : public LanCluster
{
  protected:
    static constexpr uint32_t kHourS = 3600, kDayS = 24 * kHourS, kPollS = 5;

    /* The three nodes and the VIP of the guides, with the default certificate lifetime. */
    void SetUp() override
    {
        group = {sizeof(group),
                 "web",
                 SL_QUORUM_REQUIRED,
                 0,
                 0,
                 2,
                 {{"n1", 200}, {"n2", 100}},
                 {},
                 {},
                 "",
                 0,
                 0,
                 0};
        failover = {sizeof(failover), 0,      {1, 3, {"n1", "n2", "n3"}}, &group, 1, &network,
                    nullptr,          nullptr};
        failover.read_clock = [](void *context) { return static_cast<Network *>(context)->now_ns; };
        failover.set_deadline = [](void *, uint32_t, uint64_t) {};
        for (uint8_t number : {1, 2, 3}) {
            Node &host = At(number);
            host.options.failover = &failover;
            host.credentials = Credentials(host.name, number, kEpochS, 365 * kDayS);
            if (GetParam())
                host.credentials.ApplyTo(host.options);
        }
        Form(3, {1, 2});
    }

    void RunHourWithoutAlarm()
    {
        for (uint32_t second = 0; second < kHourS; second += kPollS) {
            network.FastForward(kPollS * 1000);
            for (auto &[number, host] : nodes) {
                auto alarm = Sized<sl_node_alarm>();
                ASSERT_EQ(sl_node_alarms(host.node, &alarm, 1), 0)
                    << host.name << ": " << alarm.text;
            }
        }
    }

    sl_group_config group;
    sl_failover_config failover;
};

INSTANTIATE_TEST_SUITE_P(Certificates, Endurance, testing::Values(true));
INSTANTIATE_TEST_SUITE_P(MoreSeeds, Endurance, testing::Values(false));

TEST_P(Endurance, ClusterStaysUpWithoutAlarmForTwoDays)
{
    for (uint32_t hour = 1; hour <= 48; hour++) {
        SCOPED_TRACE("hour " + std::to_string(hour));
        ASSERT_EQ(0, sl_node_set(At(2).node, network.now_ns, "k", 1, "v", 1, 600 * kSecondNs));
        ASSERT_EQ(0, sl_node_send_event(At(3).node, network.now_ns, "deploy", "", 0));
        ASSERT_NO_FATAL_FAILURE(RunHourWithoutAlarm());
        for (auto &[number, host] : nodes) {
            ASSERT_EQ(host.Count(SL_EVENT_USER, "n3"), hour);
            for (const RecordedEvent &event : host.events)
                ASSERT_TRUE(event.type != SL_EVENT_MEMBER_DOWN &&
                            event.type != SL_EVENT_GROUP_RELEASED)
                    << event.name;
        }
    }
    EXPECT_TRUE(MergesWithin(1));
    EXPECT_EQ(At(1).Count(SL_EVENT_GROUP_ACQUIRED, "n1") +
                  At(2).Count(SL_EVENT_GROUP_ACQUIRED, "n2"),
              1u);
}
} // namespace
