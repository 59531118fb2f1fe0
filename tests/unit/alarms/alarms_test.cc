// SPDX-License-Identifier: BSD-3-Clause
#include "ports/management/alarms/alarms.h"

#include "tests/unit/captured_log.h"

namespace
{

constexpr uint64_t S = 1000000000, TODAY = 1700000000 * S;

class Alarms : public CapturedLog
{
  protected:
    void at(uint64_t ns)
    {
        sl_alarms_tick(&t_, ns, TODAY + ns);
    }
    void raise(const char *subject, const char *what, uint64_t lasts_ns = 0)
    {
        sl_alarms_raise(&t_, SL_ALARM_SEED_UNREACHABLE, subject, lasts_ns, "do it", "%s %s",
                        subject, what);
    }
    struct sl_alarms t_ = {};
};

TEST_F(Alarms, RaiseAndClearEachLogOneLine)
{
    at(S);
    raise("a", "is mute");
    EXPECT_EQ(lines(),
              std::vector<std::string>{"warning starlingd: seed-unreachable: a is mute; do it"});
    at(2 * S);
    raise("a", "is mute");
    ASSERT_EQ(t_.count, 1u);
    EXPECT_STREQ(t_.list[0].shown.text, "a is mute");
    EXPECT_STREQ(t_.list[0].shown.advice, "do it");
    EXPECT_EQ(t_.list[0].shown.since_ns, TODAY + S);
    EXPECT_TRUE(lines().empty());
    sl_alarms_clear(&t_, SL_ALARM_SEED_UNREACHABLE, "a");
    EXPECT_EQ(lines(),
              std::vector<std::string>{"notice starlingd: cleared (seed-unreachable): a is mute"});
    EXPECT_FALSE(sl_alarms_is_active(&t_, SL_ALARM_SEED_UNREACHABLE));
    sl_alarms_clear(&t_, SL_ALARM_SEED_UNREACHABLE, "a");
    EXPECT_TRUE(lines().empty());
}

TEST_F(Alarms, TextChangeIsLoggedAndKeepsStartTime)
{
    at(S);
    raise("a", "is mute");
    at(3 * S);
    raise("a", "has no address");
    EXPECT_EQ(lines(), (std::vector<std::string>{
                           "warning starlingd: seed-unreachable: a is mute; do it",
                           "warning starlingd: seed-unreachable: a has no address; do it"}));
    EXPECT_EQ(t_.count, 1u);
    EXPECT_EQ(t_.list[0].shown.since_ns, TODAY + S);
}

TEST_F(Alarms, LoggingIsLimitedToOneLinePerSecond)
{
    at(S);
    for (char name = 'a'; name < 'k'; name++)
        raise(std::string(1, name).c_str(), "is mute");
    EXPECT_EQ(t_.count, 10u);
    EXPECT_EQ(lines().size(), 1u);
    at(2 * S);
    EXPECT_EQ(lines(),
              std::vector<std::string>{
                  "warning starlingd: seed-unreachable: j is mute; do it (and 8 more like it)"});
    at(4 * S);
    sl_alarms_clear(&t_, SL_ALARM_SEED_UNREACHABLE, nullptr);
    EXPECT_EQ(t_.count, 0u);
    EXPECT_EQ(lines().size(), 1u);
}

TEST_F(Alarms, RateLimitedLogEndsWithFinalState)
{
    at(S);
    raise("a", "is mute");
    raise("a", "is gone");
    sl_alarms_clear(&t_, SL_ALARM_SEED_UNREACHABLE, "a");
    EXPECT_EQ(lines(),
              std::vector<std::string>{"warning starlingd: seed-unreachable: a is mute; do it"});
    at(2 * S);
    EXPECT_EQ(lines(),
              std::vector<std::string>{
                  "notice starlingd: cleared (seed-unreachable): a is gone (and 1 more like it)"});
}

TEST_F(Alarms, ExpiresUnlessRaisedAgain)
{
    at(S);
    raise("a", "is late", 10 * S);
    raise("b", "is mute");
    at(6 * S);
    raise("a", "is late", 10 * S);
    at(15 * S);
    EXPECT_EQ(t_.count, 2u);
    at(16 * S);
    ASSERT_EQ(t_.count, 1u);
    EXPECT_STREQ(t_.list[0].shown.subject, "b");
}

TEST_F(Alarms, OverflowIsLoggedAndShownUntilThereIsSpace)
{
    at(S);
    for (int i = 0; i <= SL_NODE_ALARMS_MAX; i++)
        raise(("s" + std::to_string(i)).c_str(), "is mute");
    EXPECT_EQ(t_.count, (uint32_t)SL_NODE_ALARMS_MAX);
    EXPECT_STREQ(t_.list[0].shown.subject, "s0");
    at(2 * S);
    EXPECT_NE(lines().back().find("s24 is mute"), std::string::npos);
    EXPECT_STREQ(t_.list[SL_NODE_ALARMS_MAX - 1].shown.subject, "alarms");
    sl_alarms_clear(&t_, SL_ALARM_SEED_UNREACHABLE, "s0");
    at(3 * S);
    EXPECT_FALSE(sl_alarms_is_active(&t_, SL_ALARM_LIMIT_REACHED));
}

TEST_F(Alarms, FullTableKeepsErrorsFirstAndThenOneAlarmOfEachKind)
{
    const auto flood = [&](sl_alarm_kind kind) {
        for (int i = 0; i < 2 * SL_NODE_ALARMS_MAX; i++)
            sl_alarms_raise(&t_, kind, std::to_string(i).c_str(), 0, "do it", "bad");
    };
    flood(SL_ALARM_SEED_UNREACHABLE);
    flood(SL_ALARM_TABLE_FULL);
    EXPECT_TRUE(sl_alarms_is_active(&t_, SL_ALARM_TABLE_FULL));
    flood(SL_ALARM_ZONE_UNREACHABLE);
    flood(SL_ALARM_NO_OWNER);
    flood(SL_ALARM_TABLE_FULL);
    EXPECT_EQ(t_.count, (uint32_t)SL_NODE_ALARMS_MAX);
    EXPECT_FALSE(sl_alarms_is_active(&t_, SL_ALARM_TABLE_FULL));
    for (sl_alarm_kind kind :
         {SL_ALARM_ZONE_UNREACHABLE, SL_ALARM_NO_OWNER, SL_ALARM_LIMIT_REACHED})
        EXPECT_TRUE(sl_alarms_is_active(&t_, kind)) << sl_alarm_name(kind);
}

TEST_F(Alarms, NodeHasNoLinkOnlyIfBothPlanesAreDown)
{
    sl_alarms_raise(&t_, SL_ALARM_LINK_DOWN, "b", 0, "plug it", "no link");
    EXPECT_FALSE(sl_alarms_all_links_down(&t_));
    sl_alarms_raise(&t_, SL_ALARM_LINK_DOWN, "a", 0, "plug it", "no link");
    EXPECT_TRUE(sl_alarms_all_links_down(&t_));
}

} // namespace
