// SPDX-License-Identifier: BSD-3-Clause
// Hook alarms. See daemon_hook_test.cc for tests that run a hook.
#include "dataplane/daemon/hook.h"

#include <cerrno>
#include <memory>

#include "tests/unit/captured_log.h"

namespace
{
class Hook : public CapturedLog
{
  protected:
    Hook()
    {
        hook.program = "prog";
        hook.follower = &follower;
    }

    std::string alarm()
    {
        sl_hook_poll(&hook, alarms.get());
        return alarms->count == 1 ? alarms->list[0].shown.text : "";
    }

    sl_follower follower = {};
    sl_hook hook = {};
    std::unique_ptr<sl_alarms> alarms = std::make_unique<sl_alarms>();
};

TEST_F(Hook, UndeliveredEventsRaiseAlarm)
{
    EXPECT_EQ(alarm(), "");
    follower.is_gone = 1;
    EXPECT_EQ(alarm(), "events are not being delivered to prog (hook.program)");
    follower.error = ENOENT;
    EXPECT_EQ(alarm(), "the program prog (hook.program) cannot be started: No such file or "
                       "directory");
    follower = {};
    EXPECT_EQ(alarm(), "");
}

TEST_F(Hook, RepeatedFailuresRaiseAlarm)
{
    follower.failures = 1;
    EXPECT_EQ(alarm(), "");
    follower.failures = 4;
    EXPECT_NE(alarm().find("prog (hook.program) is failing"), std::string::npos);
    follower.failures = 0;
    EXPECT_EQ(alarm(), "");
}

TEST_F(Hook, NoAlarmWhenUnconfigured)
{
    const auto options = std::make_unique<sl_options>();
    ASSERT_EQ(sl_hook_init(&hook, options.get(), SL_HOOK_MEMBERS), 0);
    EXPECT_EQ(alarm(), "");
}
} // namespace
