// SPDX-License-Identifier: BSD-3-Clause
// The messages that the service manager receives about a node's state.
#include "dataplane/monitor/service_report.h"

#include "ports/control/service_manager.h"
#include "tests/unit/captured_log.h"
#include "tests/unit/fake_node.h"
#include "tests/unit/service_manager.h"
#include "tests/unit/temp_dir.h"

namespace
{

constexpr uint64_t S = 1000000000;

class ServiceReport : public CapturedLog
{
  protected:
    ServiceReport()
    {
        fake_.plain_stats = true;
        fake_.next_stats.worker_count = 2;
        fake_.add_member("me", SL_ALIVE);
        setenv("WATCHDOG_USEC", "8000000", 1);
        open();
    }
    void open()
    {
        sl_service_report_open(&r_, fake_.node(), 100 * S);
    }
    std::string turn(uint64_t ns)
    {
        sl_service_report_poll(&r_, ns);
        return manager_.heard();
    }
    // Both packet cores have polled since the last sign.
    void poll(uint64_t of_0 = 1, uint64_t of_1 = 1)
    {
        fake_.next_stats.workers[0].polls += of_0;
        fake_.next_stats.workers[1].polls += of_1;
    }

    TempDir dir_;
    ServiceManager manager_{dir_.file("notify")};
    FakeNode fake_;
    struct sl_service_report r_;
};

TEST_F(ServiceReport, ANodeIsReadyWhenItHasJoined)
{
    fake_.phase = SL_PHASE_JOINING;
    EXPECT_EQ(turn(100 * S), "STATUS=cluster 'test': joining; members: 1 of 1 up, 0 dead");
    EXPECT_EQ(turn(100 * S + 1), "");
    fake_.phase = SL_PHASE_MEMBER;
    fake_.add_member("other", SL_SUSPECT);
    EXPECT_EQ(turn(100 * S + 2),
              "READY=1\nSTATUS=cluster 'test': member; members: 2 of 2 up, 0 dead");
    EXPECT_EQ(turn(102 * S), "");
}

TEST_F(ServiceReport, RevokedMembersAreNotCountedAsAlive)
{
    fake_.add_member("revoked", SL_ALIVE);
    fake_.members.back().revoked = true;
    EXPECT_NE(turn(100 * S).find("members: 1 of 1 up"), std::string::npos);
}

TEST_F(ServiceReport, ANodeWhoseSeedsAreSilentIsReadyAfterSomeTime)
{
    fake_.phase = SL_PHASE_JOINING;
    turn(100 * S);
    EXPECT_EQ(turn(100 * S + SL_SERVICE_REPORT_PATIENCE_NS - 1), "");
    EXPECT_EQ(turn(100 * S + SL_SERVICE_REPORT_PATIENCE_NS).substr(0, 31),
              "READY=1\nSTATUS=cluster 'test': ");
}

TEST_F(ServiceReport, ANodeThatLeavesIsNeverReady)
{
    fake_.phase = SL_PHASE_LEAVING;
    EXPECT_EQ(turn(100 * S + 2 * SL_SERVICE_REPORT_PATIENCE_NS).substr(0, 7), "STATUS=");
}

TEST_F(ServiceReport, TheStatusHasTheFirstAlarmAndNoLineBreak)
{
    struct sl_alarm alarm = {};
    snprintf(alarm.text, sizeof(alarm.text), "nobody in zone 'a\nb' answers");
    fake_.alarms = {alarm};
    EXPECT_NE(turn(100 * S).find("0 dead; 1 alarm: nobody in zone 'a?b' answers"),
              std::string::npos);
    fake_.alarms = {alarm, alarm};
    EXPECT_NE(turn(101 * S).find("; 2 alarms, the first: nobody"), std::string::npos);
}

TEST_F(ServiceReport, TheManagerHearsNoSignOfLifeWhileOneCoreStandsStill)
{
    turn(100 * S);
    poll();
    EXPECT_EQ(turn(102 * S), "WATCHDOG=1") << "four in each interval";
    EXPECT_EQ(turn(103 * S), "");
    poll();
    EXPECT_EQ(turn(104 * S), "WATCHDOG=1");
    for (uint64_t s = 106; s <= 110; s += 2) {
        poll(1, 0);
        EXPECT_EQ(turn(s * S), "");
    }
    std::vector<std::string> said = lines();
    ASSERT_EQ(said.size(), 1u);
    EXPECT_EQ(said[0].find("error starlingd: worker 1 has not run for 2000 ms"), 0u) << said[0];
    poll();
    EXPECT_EQ(turn(112 * S), "WATCHDOG=1");
}

TEST_F(ServiceReport, AManagerThatWantsNoSignsGetsNone)
{
    unsetenv("WATCHDOG_USEC");
    open();
    turn(100 * S);
    poll();
    EXPECT_EQ(turn(110 * S), "");
}

TEST_F(ServiceReport, WhatDoesNotFitTheManagersQueueIsSaidLater)
{
    // Returns the messages that come once the queue is read again.
    auto later = [&](uint64_t ns) {
        std::string said;
        while ((said = manager_.heard()) == "FILLER")
            continue;
        return said + turn(ns);
    };
    auto fill = [] {
        while (sl_service_notify("FILLER"))
            continue;
    };
    fill();
    sl_service_report_poll(&r_, 100 * S);
    EXPECT_EQ(later(100 * S + 1).substr(0, 15), "READY=1\nSTATUS=");
    fill();
    sl_service_report_reload(&r_, true);
    sl_service_report_reload(&r_, false);
    EXPECT_EQ(later(100 * S + 2).substr(0, 12), "RELOADING=1\n");
    EXPECT_EQ(manager_.heard(), "READY=1");
    EXPECT_EQ(turn(100 * S + 3), "");
}

TEST_F(ServiceReport, ReloadingIsSaidOnlyOfANodeThatIsReady)
{
    fake_.phase = SL_PHASE_JOINING;
    turn(100 * S);
    sl_service_report_reload(&r_, true);
    sl_service_report_reload(&r_, false);
    EXPECT_EQ(manager_.heard(), "");
    fake_.phase = SL_PHASE_MEMBER;
    turn(101 * S);
    sl_service_report_reload(&r_, true);
    EXPECT_EQ(manager_.heard().substr(0, 27), "RELOADING=1\nMONOTONIC_USEC=");
    sl_service_report_reload(&r_, false);
    EXPECT_EQ(manager_.heard(), "READY=1");
}

} // namespace
