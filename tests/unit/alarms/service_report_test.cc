// SPDX-License-Identifier: BSD-3-Clause
// The messages that the service manager receives about a node's state.
#include "dataplane/inspection/service_report.h"

#include "ports/management/control/service_manager.h"
#include "tests/unit/captured_log.h"
#include "tests/unit/fake_node.h"
#include "tests/unit/service_manager.h"
#include "tests/unit/temp_dir.h"

namespace
{

constexpr uint64_t S = 1000000000;

class SystemdStatus : public CapturedLog
{
  protected:
    SystemdStatus()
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
    std::string poll_at(uint64_t ns)
    {
        sl_service_report_poll(&r_, ns);
        return manager_.receive();
    }
    // Advance the poll counters of the two workers.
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

TEST_F(SystemdStatus, NodeIsReadyWhenItHasJoined)
{
    fake_.phase = SL_PHASE_JOINING;
    EXPECT_EQ(poll_at(100 * S), "STATUS=cluster 'test': joining; members: 1 of 1 up, 0 dead");
    EXPECT_EQ(poll_at(100 * S + 1), "");
    fake_.phase = SL_PHASE_MEMBER;
    fake_.add_member("other", SL_SUSPECT);
    EXPECT_EQ(poll_at(100 * S + 2),
              "READY=1\nSTATUS=cluster 'test': member; members: 2 of 2 up, 0 dead");
    EXPECT_EQ(poll_at(102 * S), "");
}

TEST_F(SystemdStatus, RevokedMembersAreNotCountedAsAlive)
{
    fake_.add_member("revoked", SL_ALIVE);
    fake_.members.back().revoked = true;
    EXPECT_NE(poll_at(100 * S).find("members: 1 of 1 up"), std::string::npos);
}

TEST_F(SystemdStatus, UnjoinedNodeIsReadyAfterTimeout)
{
    fake_.phase = SL_PHASE_JOINING;
    poll_at(100 * S);
    EXPECT_EQ(poll_at(100 * S + SL_SERVICE_READY_TIMEOUT_NS - 1), "");
    EXPECT_EQ(poll_at(100 * S + SL_SERVICE_READY_TIMEOUT_NS).substr(0, 31),
              "READY=1\nSTATUS=cluster 'test': ");
}

TEST_F(SystemdStatus, NodeThatLeavesIsNeverReady)
{
    fake_.phase = SL_PHASE_LEAVING;
    EXPECT_EQ(poll_at(100 * S + 2 * SL_SERVICE_READY_TIMEOUT_NS).substr(0, 7), "STATUS=");
}

TEST_F(SystemdStatus, StatusShowsFirstAlarmOnOneLine)
{
    struct sl_alarm alarm = {};
    snprintf(alarm.text, sizeof(alarm.text), "nobody in zone 'a\nb' answers");
    fake_.alarms = {alarm};
    EXPECT_NE(poll_at(100 * S).find("0 dead; 1 alarm: nobody in zone 'a?b' answers"),
              std::string::npos);
    fake_.alarms = {alarm, alarm};
    EXPECT_NE(poll_at(101 * S).find("; 2 alarms, the first: nobody"), std::string::npos);
}

TEST_F(SystemdStatus, StatusOmitsOutputOfFailedCheck)
{
    fake_.alarms = {{0, "check-failed", "db", "check 'db' failed: exit code 1: secret", ""}};
    const std::string status = poll_at(100 * S);
    EXPECT_EQ(status.substr(status.rfind(": ")), ": check 'db' failed");
}

TEST_F(SystemdStatus, StalledWorkerStopsWatchdogKeepalives)
{
    poll_at(100 * S);
    poll();
    EXPECT_EQ(poll_at(102 * S), "WATCHDOG=1") << "four in each interval";
    EXPECT_EQ(poll_at(103 * S), "");
    poll();
    EXPECT_EQ(poll_at(104 * S), "WATCHDOG=1");
    for (uint64_t s = 106; s <= 110; s += 2) {
        poll(1, 0);
        EXPECT_EQ(poll_at(s * S), "");
    }
    std::vector<std::string> output = lines();
    ASSERT_EQ(output.size(), 1u);
    EXPECT_EQ(output[0].find("error starlingd: worker 1 has not run for 2000 ms"), 0u) << output[0];
    poll();
    EXPECT_EQ(poll_at(112 * S), "WATCHDOG=1");
}

TEST_F(SystemdStatus, SendsNoKeepalivesWithoutWatchdog)
{
    unsetenv("WATCHDOG_USEC");
    open();
    poll_at(100 * S);
    poll();
    EXPECT_EQ(poll_at(110 * S), "");
}

TEST_F(SystemdStatus, RetriesWhenManagerQueueIsFull)
{
    // Returns the messages that come once the queue is read again.
    auto later = [&](uint64_t ns) {
        std::string output;
        while ((output = manager_.receive()) == "FILLER")
            continue;
        return output + poll_at(ns);
    };
    auto fill = [] {
        while (sl_service_manager_notify("FILLER"))
            continue;
    };
    fill();
    sl_service_report_poll(&r_, 100 * S);
    EXPECT_EQ(later(100 * S + 1).substr(0, 15), "READY=1\nSTATUS=");
    fill();
    sl_service_report_reload(&r_, true);
    sl_service_report_reload(&r_, false);
    EXPECT_EQ(later(100 * S + 2).substr(0, 12), "RELOADING=1\n");
    EXPECT_EQ(manager_.receive(), "READY=1");
    EXPECT_EQ(poll_at(100 * S + 3), "");
}

TEST_F(SystemdStatus, ReloadIsReportedOnlyAfterReady)
{
    fake_.phase = SL_PHASE_JOINING;
    poll_at(100 * S);
    sl_service_report_reload(&r_, true);
    sl_service_report_reload(&r_, false);
    EXPECT_EQ(manager_.receive(), "");
    fake_.phase = SL_PHASE_MEMBER;
    poll_at(101 * S);
    sl_service_report_reload(&r_, true);
    EXPECT_EQ(manager_.receive().substr(0, 27), "RELOADING=1\nMONOTONIC_USEC=");
    sl_service_report_reload(&r_, false);
    EXPECT_EQ(manager_.receive(), "READY=1");
}

} // namespace
