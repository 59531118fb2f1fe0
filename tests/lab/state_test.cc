/* SPDX-License-Identifier: BSD-3-Clause */
/* Key-value state, tags, events and drain state, set and read through the CLI. */
#include <signal.h>
#include <sys/stat.h>
#include <time.h>

#include <cstdlib>

#include "tests/lab/fixture/hung_disk.h"
#include "tests/lab/fixture/node.h"
#include "tests/unit/service_manager.h"

namespace lab
{
namespace
{
/* Allows for the delays of a loaded machine. */
const Flags RELAXED_TIMING = {"--protocol.max_pause=500ms"};

class ReplicatedState : public LabTest
{
  protected:
    Cluster start_three_nodes()
    {
        build(3);
        Cluster cluster = start_cluster(net(), 3, RELAXED_TIMING);
        EXPECT_TRUE(formed(cluster));
        return cluster;
    }
    /* Returns a command's output, or its error if it fails. */
    static std::string cli_output(const Node &node, const Process::Command &command)
    {
        auto reply = node.run_cli(command);
        return reply->wait_exit() == 0 ? reply->out() : reply->err();
    }
    static testing::AssertionResult await_cli(const Node &node, const Process::Command &command,
                                              const std::string &text)
    {
        return await(node.name + " says " + text,
                     [&] { return cli_output(node, command).find(text) != std::string::npos; });
    }
};

/* Otherwise, peers could prefer the keys of a run that ended within the same second. */
TEST_F(ReplicatedState, VersionsOfInitialTagsDoNotPredateTheStart)
{
    build(1);
    Node node(net(), 1);
    const Process::Command get = {"kv", "get", node.name, "tag/role", "--json"};
    const std::string field = "\"version\": ";
    timespec started;
    clock_gettime(CLOCK_REALTIME, &started);
    node.start({"--node.tags=role=web"});
    ASSERT_TRUE(await_cli(node, get, field));
    const std::string reply = cli_output(node, get);
    EXPECT_GE(std::stoll(reply.substr(reply.find(field) + field.size())),
              started.tv_sec * 1000000 + started.tv_nsec / 1000);
}

TEST_F(ReplicatedState, ValueOfCrashedMemberIsKeptUntilItRestarts)
{
    Cluster cluster = start_three_nodes();
    Node &originator = *cluster[1], &reader = *cluster[2];
    const Process::Command get = {"kv", "get", originator.name, "load", "--json"};
    auto watch = reader.spawn_cli({"kv", "watch", "load"});
    const auto is_watched = [&](const std::string &text) {
        return await("watched: " + text,
                     [&] { return watch->out().find(text) != std::string::npos; });
    };
    cli_output(originator, {"kv", "set", "load", "42"});
    EXPECT_TRUE(await_cli(reader, get, "\"value\": \"42\","));
    EXPECT_TRUE(is_watched("  n2  load  42\n"));
    originator.crash();
    EXPECT_TRUE(await_cli(reader, get, "\"orphan\": true"));
    EXPECT_TRUE(await_cli(reader, {"kv", "list"}, "n2, gone  load"));
    originator.start(RELAXED_TIMING);
    EXPECT_TRUE(await_cli(reader, get, "no such key"));
    EXPECT_TRUE(is_watched("  drop    n2  load\n"));
    cli_output(originator, {"kv", "set", "load", "43"});
    EXPECT_TRUE(await_cli(reader, get, "\"value\": \"43\","));
    EXPECT_TRUE(is_watched("  n2  load  43\n"));
    watch->signal(SIGINT);
    EXPECT_EQ(watch->wait_exit(), 128 + SIGINT);
}

TEST_F(ReplicatedState, VersionsFollowWallClock)
{
    Cluster cluster = start_three_nodes();
    const long long tolerated_us = 100000; /* between two reads of clocks on a loaded machine */
    EXPECT_TRUE(await("a version of now", [&] {
        timespec now;
        clock_gettime(CLOCK_REALTIME, &now);
        cli_output(*cluster[0], {"kv", "set", "load", "1"});
        std::string item = cli_output(*cluster[0], {"kv", "get", "load", "--json"});
        size_t at = item.find("\"version\": ");
        long long version = at != std::string::npos ? atoll(item.c_str() + at + 11) : 0;
        long long error_us = version - (now.tv_sec * 1000000LL + now.tv_nsec / 1000);
        return error_us > -tolerated_us && error_us < 10 * tolerated_us;
    }));
}

TEST_F(ReplicatedState, EventsAndServicesReachAllMembers)
{
    Cluster cluster = start_three_nodes();
    cli_output(*cluster[0], {"send-event", "deploy", "v1.2"});
    cli_output(*cluster[1], {"drain"});
    for (const auto &node : cluster) {
        EXPECT_TRUE(await_cli(*node, {"events", "--user"}, "  n1  deploy  time 1  v1.2\n"));
        EXPECT_TRUE(await_cli(*node, {"members"}, "  draining  "));
    }
}

TEST_F(ReplicatedState, StartDrainedOptionAppliesToRestartsUntilFirstResume)
{
    build(2);
    Node other(net(), 1), node(net(), 2);
    auto flags = RELAXED_TIMING;
    flags.push_back("--node.start_drained=yes");
    other.start(RELAXED_TIMING);
    node.start(flags);
    EXPECT_TRUE(await("n2 drains", [&] {
        const std::string status = other.status_of("n2");
        EXPECT_NE(status, "alive");
        return status == "draining";
    }));
    node.crash();
    node.start(flags);
    EXPECT_TRUE(node.await_output({"health"}, "State: draining"));
    cli_output(node, {"resume"});
    node.crash();
    node.start(flags);
    EXPECT_TRUE(node.await_output({"health"}, "State: serving"));
}

/* Linux remounts a file system read-only after disk errors. */
TEST_F(ReplicatedState, DrainSurvivesRestartOnReadOnlyDisk)
{
    build(1);
    Node node(net(), 1);
    const std::string disk = run_dir() + "/disk";
    run({"mkdir", disk});
    const Process::Command writable = {"env", "STATE_DIRECTORY=" + disk};
    const std::string mount = "mount --bind " + disk + " " + disk +
                              " && mount -o remount,ro,bind " + disk + " && exec \"$@\"";
    const Process::Command read_only = {
        "env", "STATE_DIRECTORY=" + disk, "unshare", "-m", "sh", "-c", mount, "sh"};
    node.start(RELAXED_TIMING, writable);
    EXPECT_TRUE(node.await_output({"drain"}, "State: draining"));
    node.crash();
    node.start(RELAXED_TIMING, read_only);
    EXPECT_TRUE(node.await_output({"health"}, "State: draining"));
    EXPECT_EQ(node.alarm("save-failed"), "");
    cli_output(node, {"resume"});
    EXPECT_NE(node.alarm("save-failed").find("Read-only file system"), std::string::npos);
    EXPECT_TRUE(node.await_output({"health"}, "State: serving"));
    run({"rm", "-r", disk});
}

TEST_F(ReplicatedState, HungDiskDoesNotBlockCliEventsOrWatchdog)
{
    if (SL_SANITIZED)
        GTEST_SKIP() << "a sanitizer must be the first library of its process";
    build(2);
    Node node(net(), 1), other(net(), 2);
    const HungDisk disk;
    other.start(RELAXED_TIMING);
    const ServiceManager manager(run_dir() + "/notify");
    chmod((run_dir() + "/notify").c_str(), 0666); /* the daemon drops root */
    setenv("WATCHDOG_USEC", "1000000", 1);
    node.start(RELAXED_TIMING, disk.wrapper());
    ASSERT_TRUE(await("they meet", [&] { return node.alive({"n1", "n2"}); }));

    disk.hangs(true);
    cli_output(node, {"drain"});
    EXPECT_NE(node.alarm("save-failed").find("the disk is not responding"), std::string::npos);
    ASSERT_TRUE(node.await_alarm("key-file-invalid"));
    EXPECT_NE(node.run_cli({"keyring"})->out().find("its key file"), std::string::npos);
    other.crash();
    EXPECT_TRUE(await("n1 reports it", [&] { return node.reported("dead", "n2"); }));
    while (!manager.receive().empty())
        continue;
    EXPECT_TRUE(await("a keep-alive comes",
                      [&] { return manager.receive().find("WATCHDOG=1") != std::string::npos; }));
    cli_output(node, {"maintenance"}); /* while the first write still waits */

    disk.hangs(false);
    EXPECT_TRUE(node.await_alarm_cleared("save-failed"));
    EXPECT_TRUE(node.await_alarm_cleared("key-file-invalid"));
    node.crash();
    node.start(RELAXED_TIMING);
    EXPECT_TRUE(node.await_output({"health"}, "State: maintenance"));
    unlink((run_dir() + "/notify").c_str());
}

TEST_F(ReplicatedState, RuntimeTagsPropagateAndResetOnRestart)
{
    Cluster cluster = start_three_nodes();
    Node &originator = *cluster[1], &reader = *cluster[2];
    const auto shows = [&](const std::string &tags) {
        return await("n3 shows n2's tags " + tags,
                     [&] { return reader.members()["n2"].tags == tags; });
    };
    cli_output(originator, {"tags", "replace", "role=edge", "rack=7"});
    EXPECT_TRUE(shows("rack=7\nrole=edge"));
    EXPECT_EQ(cli_output(originator, {"tags"}), "rack=7\nrole=edge\n");
    EXPECT_EQ(cli_output(reader, {"kv", "get", "n2", "tag/role"}), "edge\n");
    std::string filtered = cli_output(reader, {"members", "--tag", "role=e*"});
    EXPECT_NE(filtered.find("n2"), std::string::npos) << filtered;
    EXPECT_EQ(filtered.find("n3"), std::string::npos) << filtered;
    originator.crash();
    Flags flags = RELAXED_TIMING;
    flags.push_back("--node.tags=role=core");
    originator.start(flags);
    EXPECT_TRUE(shows("role=core"));
    cli_output(originator, {"tags", "replace", ""});
    EXPECT_TRUE(shows(""));
}

TEST_F(ReplicatedState, RuntimeTagsSurviveReloadOfOtherTags)
{
    build(1);
    Node node(net(), 1);
    net().bash("printf '[node]\\ntags = role=db,version=1\\n' >>" + node.config);
    node.start(RELAXED_TIMING);
    ASSERT_TRUE(node.await_output({"tags"}, "version=1"));
    cli_output(node, {"tags", "replace", "role=db", "version=1", "primary=yes"});
    net().bash("sed -i s/role=db,version=1/version=2/ " + node.config);
    cli_output(node, {"reload"});
    EXPECT_EQ(cli_output(node, {"tags"}), "primary=yes\nversion=2\n");
}
} // namespace
} // namespace lab
