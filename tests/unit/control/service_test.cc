// SPDX-License-Identifier: BSD-3-Clause
// The messages that the service manager receives.
#include "ports/management/control/service_manager.h"

#include <ctime>

#include "tests/unit/captured_log.h"
#include "tests/unit/service_manager.h"
#include "tests/unit/temp_dir.h"

namespace
{

class SystemdNotify : public CapturedLog
{
  protected:
    TempDir dir_;
};

TEST_F(SystemdNotify, NotifiesThroughPathSocket)
{
    ServiceManager manager(dir_.file("notify"));
    sl_service_manager_notify(SL_SERVICE_READY);
    EXPECT_EQ(manager.receive(), "READY=1");
    sl_service_manager_notify(SL_SERVICE_STOPPING);
    EXPECT_EQ(manager.receive(), "STOPPING=1");
    EXPECT_TRUE(lines().empty());
}

TEST_F(SystemdNotify, NotifiesReloadTimeThroughAbstractSocket)
{
    ServiceManager manager("@starling-test-" + std::to_string(getpid()));
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    sl_service_manager_notify_reloading();
    unsigned long long began_us = 0;
    ASSERT_EQ(sscanf(manager.receive().c_str(), "RELOADING=1\nMONOTONIC_USEC=%llu", &began_us), 1);
    EXPECT_GE(began_us, (unsigned long long)now.tv_sec * 1000000 + now.tv_nsec / 1000);
    clock_gettime(CLOCK_MONOTONIC, &now);
    EXPECT_LE(began_us, (unsigned long long)now.tv_sec * 1000000 + now.tv_nsec / 1000);
}

TEST_F(SystemdNotify, IsSilentWithoutServiceManager)
{
    sl_service_manager_notify(SL_SERVICE_READY);
    setenv("NOTIFY_SOCKET", "", 1);
    sl_service_manager_notify(SL_SERVICE_READY);
    EXPECT_FALSE(sl_service_manager_is_present());
    unsetenv("NOTIFY_SOCKET");
    EXPECT_TRUE(lines().empty());
}

TEST_F(SystemdNotify, UnreachableManagerIsLoggedOncePerOutage)
{
    for (int i = 0; i < 2; i++) {
        setenv("NOTIFY_SOCKET", dir_.file("gone").c_str(), 1);
        sl_service_manager_notify(SL_SERVICE_READY);
        setenv("NOTIFY_SOCKET", std::string(200, 'x').c_str(), 1);
        sl_service_manager_notify(SL_SERVICE_READY);
        EXPECT_EQ(lines().size(), 1u);
        ServiceManager manager("@starling-test-" + std::to_string(getpid()));
        sl_service_manager_notify(SL_SERVICE_READY);
    }
}

TEST_F(SystemdNotify, WatchdogIsDisabledIfWatchdogPidIsAnotherProcess)
{
    setenv("WATCHDOG_USEC", "10000000", 1);
    EXPECT_EQ(sl_service_manager_watchdog_ns(), 0u) << "there is no manager";
    ServiceManager manager(dir_.file("notify"));
    EXPECT_EQ(sl_service_manager_watchdog_ns(), 10000000000u);
    setenv("WATCHDOG_PID", "1", 1);
    EXPECT_EQ(sl_service_manager_watchdog_ns(), 0u);
    setenv("WATCHDOG_PID", std::to_string(getpid()).c_str(), 1);
    EXPECT_EQ(sl_service_manager_watchdog_ns(), 10000000000u);
    unsetenv("WATCHDOG_USEC");
    EXPECT_EQ(sl_service_manager_watchdog_ns(), 0u);
}

} // namespace
