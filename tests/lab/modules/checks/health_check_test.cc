/* SPDX-License-Identifier: BSD-3-Clause */
/* Health checks on n2, as n1 sees them. */
#include <signal.h>
#include <sys/inotify.h>

#include <fstream>
#include <regex>

#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"
#include "tests/unit/service_manager.h"

namespace lab
{
namespace
{
class HealthChecks : public LabTest
{
  protected:
    void prepare() override
    {
        build(2);
        for (int number : {1, 2})
            cluster.push_back(std::make_unique<Node>(net(), number, "udp"));
        cluster[0]->start(SLOW_PROBES);
        base_config = run({"cat", node().config});
        file = run_dir() + "/service";
    }
    void TearDown() override
    {
        if (IsSkipped())
            return;
        cluster.clear();
        unlink(file.c_str());
        EXPECT_TRUE(await("no check outlives the daemon",
                          [&] { return net().bash("ip netns pids \"${LAB}2\"").empty(); }));
    }
    Node &node()
    {
        return *cluster[1];
    }
    void start(const std::string &checks, const Process::Command &wrapper = {})
    {
        std::ofstream(node().config) << base_config << checks;
        node().start(SLOW_PROBES, wrapper);
    }
    std::string reload(const std::string &checks)
    {
        std::ofstream(node().config) << base_config << checks;
        const auto reply = node().run_cli({"reload"});
        return reply->out() + reply->err();
    }
    testing::AssertionResult becomes(const std::string &status)
    {
        return await("n2 is " + status, [&] { return cluster[0]->status_of("n2") == status; })
               << node().process().err();
    }
    testing::AssertionResult shows(const std::string &output)
    {
        return node().await_output({"info"}, output);
    }
    /* Returns a passing check whose runs marker_appears() detects. */
    std::string marker_check()
    {
        return "[check marker]\ntimeout = 1m\ncommand = touch " + file + "\n";
    }
    testing::AssertionResult marker_appears()
    {
        unlink(file.c_str());
        return await("the check runs", [&] { return access(file.c_str(), F_OK) == 0; });
    }
    bool has_metric(const std::string &name_and_value)
    {
        return std::regex_search(node().run_cli({"--json", "stats"})->out(),
                                 std::regex(name_and_value));
    }
    /* Returns a wrapper under which the wall clock appears to have shown `date` at boot. */
    static Process::Command booted_at(const std::string &date)
    {
        return {"unshare",
                "-m",
                "sh",
                "-c",
                "mount -t tmpfs none /dev/pts && touch -d \"$0\" /dev/pts && exec \"$@\"",
                date};
    }
    static pid_t child_of(pid_t parent, const std::string &name)
    {
        return std::stoi(run({"pgrep", "-P", std::to_string(parent), name}));
    }
    pid_t broker_pid()
    {
        return child_of(node().process().pid(), "starling-broker");
    }
    pid_t runner_pid()
    {
        return child_of(broker_pid(), "starling-check");
    }

    Cluster cluster;
    std::string base_config, file;
};

TEST_F(HealthChecks, ProcessExitIsReportedWithoutPolling)
{
    Process service({"setpriv", "--reuid=1", "sleep", "600"});
    std::ofstream(file) << service.pid();
    /* Mimic the packaged systemd unit, which sets ProtectProc=invisible. */
    start("[check web]\ninterval = 1h\ntimeout = 1m\nfall = 100\npid_file = " + file,
          {"unshare", "-m", "sh", "-c",
           "mount -t proc -o hidepid=invisible proc /proc && exec \"$@\"", "sh"});
    ASSERT_TRUE(becomes("alive"));
    service.signal(SIGKILL);
    EXPECT_TRUE(becomes("unhealthy"));
    EXPECT_TRUE(cluster[0]->await_event("down", "n2"));
    EXPECT_TRUE(cluster[0]->await_output({"members"}, "web"));
    EXPECT_TRUE(shows("No such process"));
    EXPECT_TRUE(has_metric("failing\": 1\\b"));
    EXPECT_TRUE(has_metric("\"failures\": 1\\b"));
}

TEST_F(HealthChecks, PidFileIsFollowedWhileOldProcessStillRuns)
{
    Process old({"sleep", "600"}), successor({"sleep", "600"});
    std::ofstream(file) << old.pid();
    start("[check web]\ninterval = 50ms\npid_file = " + file);
    ASSERT_TRUE(becomes("alive"));
    std::ofstream(file) << successor.pid();
    successor.signal(SIGKILL);
    EXPECT_TRUE(becomes("unhealthy"));
}

TEST_F(HealthChecks, RestoredPidFileFailsIfListenerEndedWithSuccessor)
{
    Process old(net().inside("2", {"sleep", "600"}));
    std::ofstream(file) << old.pid();
    start("[check web]\ninterval = 50ms\npid_file = " + file);
    ASSERT_TRUE(becomes("alive"));
    run({"mv", file, file + ".old"});
    Process successor(net().inside(
        "2", {"python3", "-c",
              "import os, socket, sys, time; s = socket.create_server(('', 80)); "
              "print(os.getpid(), file=open(sys.argv[1], 'w'), flush=True); time.sleep(600)",
              file}));
    ASSERT_TRUE(await("the successor listens", [&] { return std::ifstream(file).peek() != EOF; }));
    /* The runner has switched to the successor by its third read of the file. */
    const int reads = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    inotify_add_watch(reads, file.c_str(), IN_OPEN);
    char event[sizeof(inotify_event)];
    for (int i = 0; i < 3; i++)
        EXPECT_TRUE(
            await("the file is read", [&] { return read(reads, event, sizeof(event)) > 0; }));
    close(reads);
    successor.signal(SIGKILL);
    successor.wait_exit();
    run({"mv", file + ".old", file});
    EXPECT_TRUE(shows("no longer listens"));
    reload("[check renamed]\ninterval = 50ms\npid_file = " + file);
    EXPECT_TRUE(shows("'renamed' failed"));
    run({"touch", file});
    EXPECT_TRUE(becomes("alive"));
}

TEST_F(HealthChecks, PgrepDoesNotMatchShellThatRunsIt)
{
    start("[check a]\ntimeout = 1m\ncommand = pgrep -f " + file + " || exit 7\n");
    EXPECT_TRUE(shows("exit code 7"));
}

TEST_F(HealthChecks, BfdSessionThatIsDownHasAlarmAndMetric)
{
    cluster[1].reset();
    run(net().inside("2", {"ip", "address", "flush", "dev", "eth0"}));
    cluster[1] = std::make_unique<Node>(net(), 2, "af_packet");
    base_config = run({"cat", node().config});
    start("[bfd]\npeers = 10.77.0.9\n");
    EXPECT_TRUE(node().await_alarm("bfd-session-down"));
    EXPECT_TRUE(has_metric("sessions_down\": 1\\b"));
    reload("");
    EXPECT_TRUE(node().await_alarm_cleared("bfd-session-down"));
}

TEST_F(HealthChecks, NodeWithStalePidFileIsNeverUpEvenAcrossRestart)
{
    Process unrelated({"sleep", "600"});
    std::ofstream(file) << unrelated.pid();
    run({"touch", "-d", "1 minute ago", file});
    start("[check web]\npid_file = " + file, booted_at("now"));
    ASSERT_TRUE(becomes("unhealthy"));
    /* Two runs that start in the same second can have the same claim, which hides the restart. */
    const auto generation = [&] { return cluster[0]->incarnation_of("n2").first; };
    const long long before = generation();
    ASSERT_TRUE(await("the next second begins", [&] { return time(nullptr) > before; }));
    node().crash();
    node().start(SLOW_PROBES, booted_at("now"));
    EXPECT_TRUE(await("n2 is back", [&] { return generation() > before; }));
    EXPECT_TRUE(shows("newer than the file"));
    EXPECT_FALSE(cluster[0]->reported("up", "n2"));
    run({"touch", file});
    EXPECT_TRUE(becomes("alive"));
}

TEST_F(HealthChecks, PidFileWrittenBeforeForwardClockStepIsValid)
{
    Process service({"sleep", "600"});
    std::ofstream(file) << service.pid();
    run({"touch", "-d", "1999-12-31", file});
    start("[check web]\npid_file = " + file, booted_at("2000-01-01"));
    EXPECT_TRUE(shows("newer than the file")) << "the file is from an earlier boot";
    run({"touch", "-d", "1 hour ago", file});
    EXPECT_TRUE(becomes("alive"));
}

TEST_F(HealthChecks, TcpAndHttpChecksTrackServerStateWithoutPrivileges)
{
    run(net().inside("2", {"ip", "link", "set", "lo", "up"}));
    start("[check port]\ntcp = 127.0.0.1:80\n[check page]\ntimeout = 1h\nhttp = "
          "http://127.0.0.1/service");
    EXPECT_TRUE(shows("Connection refused"));
    EXPECT_TRUE(cluster[0]->await_output({"members"}, "port,page"));
    Process server(net().inside(
        "2", {"python3", "-m", "http.server", "-b", "127.0.0.1", "-d", run_dir(), "80"}));
    EXPECT_TRUE(shows("HTTP status 404: <!DOCTYPE HTML> <html"));
    std::ofstream(file) << "ok";
    EXPECT_TRUE(becomes("alive"));
    server.signal(SIGSTOP);
    const std::string runner = std::to_string(runner_pid());
    EXPECT_TRUE(await("the request runs as a user of its own", [&] {
        return Process({"pgrep", "-P", runner, "-u", "65530"}).wait_exit() == 0;
    }));
    EXPECT_EQ(
        run({"cat", "/proc/" + std::to_string(node().process().pid()) + "/maps"}).find("libcurl"),
        std::string::npos);
}

TEST_F(HealthChecks, FailedCommandShowsItsOutput)
{
    start("[check a]\nuser = nobody\ntimeout = 1m\n"
          "command = seq 99999 && echo $(id -un) $(grep CapPrm /proc/self/status) >&2 && exit 7\n"
          "[check b]\nuser = nobody\ntimeout = 300ms\ncommand = echo slow && sleep 999\n"
          "[check c]\nuser = no-such\ncommand = true\n");
    EXPECT_TRUE(shows("exit code 7: nobody CapPrm: 0000000000000000"));
    EXPECT_TRUE(shows("timed out after 300 ms: slow"));
    EXPECT_TRUE(shows("no-such: no such user"));
}

TEST_F(HealthChecks, UnhealthyNodeCompletesItsStart)
{
    const ServiceManager manager(file);
    run({"chmod", "777", file});
    start("[check a]\ncommand = false\n");
    EXPECT_TRUE(await("n2 is ready", [&] { return manager.receive().find("READY=1") == 0; }));
    EXPECT_EQ(node().run_cli({"health", "--check"})->wait_exit(), 1);
}

TEST_F(HealthChecks, ResumeReportsThatNodeIsStillUnhealthy)
{
    start("[check a]\ncommand = false\n");
    ASSERT_TRUE(becomes("unhealthy"));
    EXPECT_EQ(node().run_cli({"drain"})->out(), "State: draining\n");
    EXPECT_EQ(node().run_cli({"resume"})->out(), "State: unhealthy\n");
}

TEST_F(HealthChecks, BackgroundProcessDoesNotOutliveItsCommand)
{
    start("[check a]\ncommand = sleep 600 &\n");
    EXPECT_TRUE(becomes("alive")); /* TearDown() looks for leftover processes */
}

TEST_F(HealthChecks, HungRunnerIsReplacedWithoutFailingTheChecks)
{
    start(marker_check());
    ASSERT_TRUE(becomes("alive"));
    const pid_t runner = runner_pid();
    kill(runner, SIGSTOP);
    ASSERT_TRUE(await("the runner is gone", [&] { return kill(runner, 0) != 0; }));
    EXPECT_TRUE(marker_appears());
    EXPECT_TRUE(marker_appears()); /* the first run has now been reported */
    EXPECT_FALSE(cluster[0]->reported("down", "n2"));
}

TEST_F(HealthChecks, NewRunnerToleratesOneFailureOfPassingCheck)
{
    /* The command fails once for each removal of the file. */
    start("[check a]\ntimeout = 1m\nfall = 3\ncommand = ! mkfifo " + file + "\n");
    ASSERT_TRUE(becomes("alive"));
    kill(runner_pid(), SIGSTOP);
    EXPECT_TRUE(marker_appears());
    EXPECT_TRUE(marker_appears());
    EXPECT_FALSE(cluster[0]->reported("down", "n2"));
}

TEST_F(HealthChecks, KeptResultEndsAfterOneTimeoutDespiteFall)
{
    const std::string check =
        "[check a]\ntimeout = 2s\nfall = 100\ninterval = 1h\ncommand = mkfifo " + file +
        " || { rm " + file + "; sleep 600; }\n";
    start(check);
    ASSERT_TRUE(becomes("alive"));
    node().process().signal(SIGUSR2);
    node().process().wait_exit();
    start(check);
    ASSERT_TRUE(await("the check hangs", [&] { return access(file.c_str(), F_OK) != 0; }));
    /* The stall makes the run and the grace period expire in the same poll. */
    kill(runner_pid(), SIGSTOP);
    sleep(2);
    kill(runner_pid(), SIGCONT);
    EXPECT_TRUE(becomes("unhealthy"));
}

TEST_F(HealthChecks, ReloadWhileRunnerHangsCausesNoInterruption)
{
    start("[check a]\ntimeout = 1m\ncommand = true\n");
    ASSERT_TRUE(becomes("alive"));
    kill(runner_pid(), SIGSTOP);
    reload(marker_check() + "[check slow]\ntimeout = 1m\ncommand = sleep 50\n");
    EXPECT_TRUE(marker_appears());
    EXPECT_TRUE(marker_appears());
    EXPECT_FALSE(cluster[0]->reported("down", "n2"));
}

TEST_F(HealthChecks, RunnerThatCannotBeReplacedFailsTheChecks)
{
    const auto began = std::chrono::steady_clock::now();
    start("[check a]\ntimeout = 1m\ncommand = true\n");
    ASSERT_TRUE(becomes("alive"));
    kill(broker_pid(), SIGSTOP);
    kill(runner_pid(), SIGSTOP);
    EXPECT_TRUE(becomes("unhealthy"));
    EXPECT_GE(std::chrono::steady_clock::now() - began, std::chrono::seconds(10))
        << "a shorter stall must be tolerated";
    kill(broker_pid(), SIGCONT);
    ASSERT_TRUE(becomes("alive"));
    const pid_t runner = runner_pid();
    kill(broker_pid(), SIGKILL);
    kill(runner, SIGKILL);
    EXPECT_EQ(node().process().wait_exit(), 1);
}

TEST_F(HealthChecks, SlowForkDoesNotCountTowardTimeout)
{
    if (SL_SANITIZED)
        GTEST_SKIP() << "a sanitizer must be the first library to load";
    start("[check a]\nrise = 1\ntimeout = 1s\ncommand = echo started && sleep 0.1\n",
          {"env", "LD_PRELOAD=" SL_SLOW_FORK_LIBRARY});
    EXPECT_TRUE(becomes("alive"));
}

TEST_F(HealthChecks, FailedChecksAreJsonArray)
{
    start("[check a]\ncommand = false\n[check b]\ncommand = false\n");
    ASSERT_TRUE(cluster[0]->await_output({"members"}, "a,b"));
    EXPECT_TRUE(std::regex_search(cluster[0]->run_cli({"--json", "members"})->out(),
                                  std::regex(R"("failed_checks":\s*\[\s*"a",\s*"b"\s*\])")));
    EXPECT_TRUE(shows(" 1 key, "));
}

TEST_F(HealthChecks, ReloadWithUnknownUserChangesNothing)
{
    const std::string check = "[check a]\ntimeout = 1m\ncommand = true\n";
    start(check);
    ASSERT_TRUE(becomes("alive"));
    EXPECT_NE(reload(check + "user = no-such\n[node]\ntags = a=b\n").find("no user 'no-such'"),
              std::string::npos);
    EXPECT_EQ(reload(check), "applied:         nothing\n");
    EXPECT_EQ(reload(check + "user = nobody\n"), "applied:         check.*\n");
    EXPECT_FALSE(cluster[0]->reported("down", "n2"));
}

TEST_F(HealthChecks, ReloadRejectsCommandFromFileThatAnotherUserCanChange)
{
    start("");
    ASSERT_TRUE(becomes("alive"));
    for (const char *change : {"chown 1 $0", "chmod o+w $0", "chgrp 1 $0; chmod g+w $0",
                               "mv $0 $1; ln -s $1 $0; chown -h 1 $0"}) {
        run({"sh", "-ec", change, node().config, file});
        EXPECT_NE(reload(marker_check()).find("another user can change"), std::string::npos)
            << change;
        run({"sh", "-ec", "rm $0; install -m 644 /dev/null $0", node().config});
    }
    EXPECT_EQ(reload(marker_check()), "applied:         check.*\n");
}

TEST_F(HealthChecks, ReloadAddsChangesAndRemovesChecks)
{
    const std::string first = "[check a]\ntimeout = 1m\ncommand = true\n";
    start(first);
    ASSERT_TRUE(becomes("alive"));
    EXPECT_NE(
        reload("[check b]\ntimeout = 1m\ncommand = touch " + file + "\n" + first).find("check.*"),
        std::string::npos);
    EXPECT_TRUE(await("the new check runs", [&] { return access(file.c_str(), F_OK) == 0; }));
    EXPECT_FALSE(cluster[0]->reported("down", "n2"));
    reload(first + "[check b]\ncommand = false\n");
    EXPECT_TRUE(becomes("unhealthy"));
    reload("");
    EXPECT_TRUE(becomes("alive"));
    EXPECT_TRUE(node().await_alarm_cleared("check-failed"));
}

TEST_F(HealthChecks, PipelineDoesNotOutliveKilledRunner)
{
    start("[check a]\ntimeout = 1h\ncommand = sleep 600 | (touch " + file + " && cat)\n");
    ASSERT_TRUE(await("the pipeline runs", [&] { return access(file.c_str(), F_OK) == 0; }));
    /* TearDown() looks for leftover processes. */
    kill(runner_pid(), SIGKILL);
}

TEST_F(HealthChecks, ReloadAddsFirstCheckWithoutInterruption)
{
    start("");
    ASSERT_TRUE(becomes("alive"));
    ASSERT_EQ(reload("[check a]\nuser = nobody\ntimeout = 1m\ncommand = true\n"
                     "[check b]\ntimeout = 1m\ncommand = touch " +
                     file + " && sleep 600\n"),
              "applied:         check.*\n");
    EXPECT_TRUE(await("the check runs", [&] { return access(file.c_str(), F_OK) == 0; }));
    EXPECT_TRUE(has_metric("failing\": 0\\b"));
    EXPECT_FALSE(cluster[0]->reported("down", "n2"));
    reload("[check c]\ncommand = false\n");
    EXPECT_TRUE(becomes("unhealthy"));
}

TEST_F(HealthChecks, NodeWithoutChecksHasNoRunner)
{
    start("");
    ASSERT_TRUE(becomes("alive"));
    reload("");
    EXPECT_EQ(Process({"pgrep", "-P", std::to_string(broker_pid()), "starling-check"}).wait_exit(),
              1);
}

TEST_F(HealthChecks, StalledBrokerDelaysReloadButNotDaemonOrChecks)
{
    const std::string failing = "[check a]\ncommand = false\n";
    start(marker_check());
    ASSERT_TRUE(becomes("alive"));
    kill(broker_pid(), SIGSTOP);
    std::ofstream(node().config) << base_config << failing;
    node().process().signal(SIGHUP);
    EXPECT_TRUE(await("the daemon replies",
                      [&] { return reload(failing).find("in progress") != std::string::npos; }));
    EXPECT_TRUE(marker_appears());
    kill(broker_pid(), SIGCONT);
    EXPECT_TRUE(node().logs("applied: check.*"));
    EXPECT_TRUE(becomes("unhealthy"));
}

TEST_F(HealthChecks, FirstCheckSurvivesCorruptedFileAndRunnerRestart)
{
    start("");
    ASSERT_TRUE(becomes("alive"));
    ASSERT_EQ(reload(marker_check()), "applied:         check.*\n");
    std::ofstream(node().config) << "corrupt\n";
    ASSERT_TRUE(marker_appears());
    EXPECT_FALSE(cluster[0]->reported("down", "n2"));
    kill(runner_pid(), SIGKILL);
    ASSERT_TRUE(cluster[0]->await_event("down", "n2"));
    ASSERT_TRUE(becomes("alive"));
    EXPECT_TRUE(marker_appears());
}

TEST_F(HealthChecks, StalledRunnerAppliesReloadAfterFileIsRemoved)
{
    start("[check a]\ntimeout = 1m\ncommand = true\n");
    ASSERT_TRUE(becomes("alive"));
    const pid_t runner = runner_pid();
    kill(runner, SIGSTOP);
    EXPECT_EQ(reload(marker_check()), "applied:         check.*\n");
    unlink(node().config.c_str());
    kill(runner, SIGCONT);
    EXPECT_TRUE(marker_appears());
}

TEST_F(HealthChecks, ReloadReadsConfigurationOnce)
{
    start(marker_check());
    ASSERT_TRUE(becomes("alive"));
    std::ofstream(node().config) << base_config;
    /* Also watch for closes, because the kernel merges identical consecutive events. */
    const int reads = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    inotify_add_watch(reads, node().config.c_str(), IN_ACCESS | IN_CLOSE);
    EXPECT_EQ(node().run_cli({"reload"})->out(), "applied:         check.*\n");
    int count = 0;
    for (inotify_event event; read(reads, &event, sizeof(event)) > 0;)
        count += event.mask == IN_ACCESS;
    close(reads);
    EXPECT_EQ(count, 1);
}

TEST_F(HealthChecks, RenamingFailedCheckDoesNotBringNodeUp)
{
    start("[check a]\ncommand = false\n");
    ASSERT_TRUE(becomes("unhealthy"));
    reload("[check renamed]\ntimeout = 1h\ncommand = sleep 600\n");
    EXPECT_TRUE(cluster[0]->await_output({"members"}, "renamed"));
    EXPECT_FALSE(cluster[0]->reported("up", "n2"));
}

TEST_F(HealthChecks, FirstResultOfChangedCheckDecides)
{
    const std::string check = "[check a]\ninterval = 1h\ntimeout = 1h\ncommand = ";
    start(check + "true\n");
    ASSERT_TRUE(becomes("alive"));
    reload(check + "false\n");
    EXPECT_TRUE(becomes("unhealthy"));
}

TEST_F(HealthChecks, RepeatedReloadsDoNotKeepHungCheckPassing)
{
    int seconds = 600;
    start(marker_check());
    ASSERT_TRUE(becomes("alive"));
    EXPECT_TRUE(await("n2 is unhealthy", [&] {
        reload("[check a]\ntimeout = 2s\ncommand = sleep " + std::to_string(seconds++) + "\n");
        return cluster[0]->status_of("n2") == "unhealthy";
    }));
}

TEST_F(HealthChecks, TimeoutKillsDescendantsInOtherSessions)
{
    start("[check a]\ncommand = setsid -f sleep 100 && echo started && timeout 100 sleep 100\n");
    EXPECT_TRUE(shows("1000 ms: started")); /* TearDown() looks for leftover processes */
}

TEST_F(HealthChecks, FailedTagCheckAffectsOnlyListsOfThatTag)
{
    Process service({"sleep", "600"});
    std::ofstream(file) << service.pid();
    start("[node]\ntags = web=80,cache=1\n[check redis]\ntag = cache\npid_file = " + file);
    ASSERT_TRUE(cluster[0]->await_output({"members", "--up", "--tag=cache"}, "n2"));
    ASSERT_TRUE(await("n2 has joined", [&] { return node().phase() == "member"; }));
    const auto changes = [&] { return cluster[0]->run_cli({"events", "--up-set"})->out(); };
    const std::string before = changes();
    service.signal(SIGKILL);
    for (const auto &viewer : cluster) {
        const auto list = [&](const char *tag, const char *flag = "--up") {
            return viewer->run_cli({"members", "--up", "--names", "--tag", tag, flag})->out();
        };
        EXPECT_TRUE(await("n2 leaves the list", [&] { return list("cache=1").empty(); }));
        EXPECT_EQ(list("web"), "n2\n");
        EXPECT_EQ(list("cache", "--fallback"), "n2\n");
        EXPECT_TRUE(viewer->await_output({"members"}, "redis"));
    }
    EXPECT_TRUE(await("hooks are told", [&] { return changes() != before; }));
    EXPECT_FALSE(cluster[0]->reported("down", "n2"));
}

TEST_F(HealthChecks, TagAddedByReloadWaitsForItsCheck)
{
    const std::string hung = "timeout = 1h\ncommand = sleep 600\n";
    const std::string both = "[node]\ntags = web=80,cache=1\n[check a]\ntag = web\n" + hung;
    const auto list = [&](const char *tag) {
        return node().run_cli({"members", "--up", "--names", "--tag", tag})->out();
    };
    start("[node]\ntags = web=80\n");
    ASSERT_TRUE(await("n2 serves web", [&] { return list("web") == "n2\n"; }));
    for (const std::string name : {"b", "renamed"}) {
        reload(both + "[check " + name + "]\ntag = cache\n" + hung);
        EXPECT_EQ(list("cache"), "") << name;
        EXPECT_EQ(list("web"), "n2\n") << name;
    }
    reload(both + marker_check() + "tag = cache\n");
    EXPECT_TRUE(cluster[0]->await_output({"members", "--up", "--tag=cache"}, "n2"));
}

TEST_F(HealthChecks, RemovingFailedTagCheckDoesNotInterruptOtherServices)
{
    start("[node]\ntags = cache=1\n[check b]\ntag = cache\ncommand = false\n" + marker_check());
    ASSERT_TRUE(becomes("alive"));
    reload("[check marker]\ntimeout = 1h\ncommand = sleep 600\n");
    ASSERT_TRUE(node().await_output({"health"}, "pending"));
    EXPECT_TRUE(has_metric("failing\": 0\\b"));
}

TEST_F(HealthChecks, FailureOfRemovedCheckLastsUntilTagRemovalCanSpread)
{
    const std::string tags = "[node]\ntags = cache=1\n";
    start(tags + "[check b]\ntag = cache\ncommand = false\n");
    ASSERT_TRUE(becomes("alive"));
    const auto began = std::chrono::steady_clock::now();
    reload(tags);
    EXPECT_TRUE(cluster[0]->await_output({"members", "--up", "--tag=cache"}, "n2"));
    EXPECT_GE(std::chrono::steady_clock::now() - began, std::chrono::seconds(2));
}

TEST_F(HealthChecks, OnlyPlannedRestartKeepsResultOfUnchangedCheck)
{
    /* The check passes while the file exists, and otherwise waits for it. */
    const std::string check =
        "[check a]\ninterval = 1h\ncommand = until test -e " + file + "; do sleep 0.1; done\n";
    const auto is_serving_after = [&](int signal, const std::string &next) {
        node().process().signal(signal);
        node().process().wait_exit();
        unlink(file.c_str());
        start(next);
        EXPECT_TRUE(await("n2 has joined", [&] { return node().phase() == "member"; }));
        return node().run_cli({"health"})->out().find("State: serving") == 0;
    };
    const auto pass = [&] {
        std::ofstream(file) << "";
        EXPECT_TRUE(node().await_output({"health", "--check"}, "serving"));
    };
    start(check);
    pass();
    EXPECT_TRUE(is_serving_after(SIGUSR2, check));
    EXPECT_FALSE(is_serving_after(SIGUSR2, check)) << "a kept result is not kept again";
    for (int signal : {SIGKILL, SIGTERM}) {
        pass();
        EXPECT_FALSE(is_serving_after(signal, check)) << signal;
    }
    pass();
    EXPECT_FALSE(is_serving_after(SIGUSR2, check + "user = root\n"));
}

TEST_F(HealthChecks, HttpsCheckVerifiesHostAgainstCaFileUnlessDisabled)
{
    run(net().inside("2", {"ip", "link", "set", "lo", "up"}));
    run({"openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=app.example",
         "-keyout", file, "-out", file});
    run({"chmod", "600", file});
    Process server(
        net().inside("2", {"openssl", "s_server", "-www", "-port", "8443", "-cert", file}));
    const std::string url = "timeout = 1m\nrise = 1\nhttp = https://127.0.0.1:8443/\n";
    const std::string host = "host = app.example\n", ca = "ca_file = " + file + "\n";
    start("[check both]\n" + url + host + ca + "[check unverified]\ntls_verify = no\n" + url);
    EXPECT_TRUE(becomes("alive"));
    reload("[check no-ca]\n" + url + host + "[check no-host]\n" + url + ca);
    EXPECT_TRUE(shows("'no-ca' failed: HTTP GET: SSL certificate"));
    EXPECT_TRUE(shows("'no-host' failed: HTTP GET: SSL: certificate subject name"));
}

TEST_F(HealthChecks, HealthListsEveryCheckAndDoctorNamesFailedOnes)
{
    start("[node]\ntags = t=1\n" + marker_check() +
          "[check b]\ntag = t\ncommand = exit 7\n[check c]\ntag = t\ntimeout = 1h\ncommand = sleep "
          "600\n");
    for (const char *row :
         {"marker  passing  node", "failing  tag t  exit code 7", "pending  tag t"})
        EXPECT_TRUE(node().await_output({"health"}, row));
    EXPECT_TRUE(await("doctor warns", [&] {
        return cluster[0]->run_cli({"doctor"})->out().find("n2 fails a health check: b,c") !=
               std::string::npos;
    }));
}
} // namespace
} // namespace lab
