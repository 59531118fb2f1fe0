/* SPDX-License-Identifier: BSD-3-Clause */
/* Soft state on its way from one node's command line to another's. */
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
const Flags PATIENT = {"--protocol.max_pause=500ms"};

class State : public LabTest
{
  protected:
    Cluster three()
    {
        build(3);
        Cluster cluster = start_cluster(net(), 3, PATIENT);
        EXPECT_TRUE(formed(cluster));
        return cluster;
    }
    /* Returns a command's output, or its error if it fails. */
    static std::string say(const Node &node, const Process::Command &command)
    {
        auto asked = node.ask(command);
        return asked->ends() == 0 ? asked->out() : asked->err();
    }
    static testing::AssertionResult comes(const Node &node, const Process::Command &command,
                                          const std::string &text)
    {
        return await(node.name + " says " + text,
                     [&] { return say(node, command).find(text) != std::string::npos; });
    }
};

TEST_F(State, AValueIsReadElsewhereOutlivesItsOwnerAndEndsWithTheOwnersNextLife)
{
    Cluster cluster = three();
    Node &owner = *cluster[1], &reader = *cluster[2];
    const Process::Command get = {"kv", "get", owner.name, "load", "--json"};
    auto watch = reader.begin({"kv", "watch", "load"});
    const auto is_watched = [&](const std::string &text) {
        return await("watched: " + text,
                     [&] { return watch->out().find(text) != std::string::npos; });
    };
    say(owner, {"kv", "set", "load", "42"});
    EXPECT_TRUE(comes(reader, get, "\"value\": 42,"));
    EXPECT_TRUE(is_watched("  n2  load  42\n"));
    owner.crash();
    EXPECT_TRUE(comes(reader, get, "\"orphan\": true"));
    EXPECT_TRUE(comes(reader, {"kv", "list"}, "n2, gone  load"));
    owner.start(PATIENT);
    EXPECT_TRUE(comes(reader, get, "no such key"));
    EXPECT_TRUE(is_watched("  reaped     n2  load\n"));
    say(owner, {"kv", "set", "load", "43"});
    EXPECT_TRUE(comes(reader, get, "\"value\": 43,"));
    EXPECT_TRUE(is_watched("  n2  load  43\n"));
    watch->signal(SIGINT);
    EXPECT_EQ(watch->ends(), 128 + SIGINT);
}

TEST_F(State, VersionsAreTheTimeOfTheMachine)
{
    Cluster cluster = three();
    const long long tolerated_us = 100000; /* between two reads of clocks on a loaded machine */
    EXPECT_TRUE(await("a version of now", [&] {
        timespec now;
        clock_gettime(CLOCK_REALTIME, &now);
        say(*cluster[0], {"kv", "set", "load", "1"});
        std::string item = say(*cluster[0], {"kv", "get", "load", "--json"});
        size_t at = item.find("\"version\": ");
        long long version = at != std::string::npos ? atoll(item.c_str() + at + 11) : 0;
        long long error_us = version - (now.tv_sec * 1000000LL + now.tv_nsec / 1000);
        return error_us > -tolerated_us && error_us < 10 * tolerated_us;
    }));
}

TEST_F(State, EventsAndServicesReachAllMembers)
{
    Cluster cluster = three();
    say(*cluster[0], {"send-event", "deploy", "v1.2"});
    say(*cluster[1], {"drain"});
    for (const auto &node : cluster) {
        EXPECT_TRUE(comes(*node, {"events", "--user"}, "  n1  deploy  time 1  v1.2\n"));
        EXPECT_TRUE(comes(*node, {"members"}, "  draining  "));
    }
}

TEST_F(State, ANewMachineStartsDrainedUntilItIsToldToServe)
{
    build(2);
    Node other(net(), 1), node(net(), 2);
    auto flags = PATIENT;
    flags.push_back("--node.start_drained=yes");
    other.start(PATIENT);
    node.start(flags);
    EXPECT_TRUE(await("n2 drains", [&] {
        const std::string status = other.status_of("n2");
        EXPECT_NE(status, "alive");
        return status == "draining";
    }));
    node.crash();
    node.start(flags);
    EXPECT_TRUE(node.says({"health"}, "State: draining"));
    say(node, {"resume"});
    node.crash();
    node.start(flags);
    EXPECT_TRUE(node.says({"health"}, "State: serving"));
}

/* Linux mounts a disk with errors read-only. */
TEST_F(State, AnAnnouncementHoldsWhenTheDiskIsReadOnlyAtTheNextStart)
{
    build(1);
    Node node(net(), 1);
    const std::string disk = folder() + "/disk";
    run({"mkdir", disk});
    const Process::Command writable = {"env", "STATE_DIRECTORY=" + disk};
    const std::string mount = "mount --bind " + disk + " " + disk +
                              " && mount -o remount,ro,bind " + disk + " && exec \"$@\"";
    const Process::Command read_only = {
        "env", "STATE_DIRECTORY=" + disk, "unshare", "-m", "sh", "-c", mount, "sh"};
    node.start(PATIENT, writable);
    EXPECT_TRUE(node.says({"drain"}, "State: draining"));
    node.crash();
    node.start(PATIENT, read_only);
    EXPECT_TRUE(node.says({"health"}, "State: draining"));
    EXPECT_EQ(node.alarm("drain-save-failed"), "");
    say(node, {"resume"});
    EXPECT_NE(node.alarm("drain-save-failed").find("Read-only file system"), std::string::npos);
    EXPECT_TRUE(node.says({"health"}, "State: serving"));
    run({"rm", "-r", disk});
}

TEST_F(State, ANodeWhoseDiskHangsAnswersReportsAndFeedsTheWatchdog)
{
    if (SL_SANITIZED)
        GTEST_SKIP() << "a sanitizer must be the first library of its process";
    build(2);
    Node node(net(), 1), other(net(), 2);
    const HungDisk disk;
    other.start(PATIENT);
    const ServiceManager manager(folder() + "/notify");
    chmod((folder() + "/notify").c_str(), 0666); /* the node becomes another user */
    setenv("WATCHDOG_USEC", "1000000", 1);
    node.start(PATIENT, disk.wrapper());
    ASSERT_TRUE(await("they meet", [&] { return node.alive({"n1", "n2"}); }));

    disk.hangs(true);
    say(node, {"drain"});
    EXPECT_NE(node.alarm("drain-save-failed").find("the disk is not responding"),
              std::string::npos);
    ASSERT_TRUE(node.suffers("key-file-invalid"));
    EXPECT_NE(node.ask({"keyring"})->out().find("its key file"), std::string::npos);
    other.crash();
    EXPECT_TRUE(await("n1 reports it", [&] { return node.reported("dead", "n2"); }));
    while (!manager.heard().empty())
        continue;
    EXPECT_TRUE(await("a keep-alive comes",
                      [&] { return manager.heard().find("WATCHDOG=1") != std::string::npos; }));
    say(node, {"maintenance"}); /* while the first write still waits */

    disk.hangs(false);
    EXPECT_TRUE(node.recovers("drain-save-failed"));
    EXPECT_TRUE(node.recovers("key-file-invalid"));
    node.crash();
    node.start(PATIENT);
    EXPECT_TRUE(node.says({"health"}, "State: maintenance"));
    unlink((folder() + "/notify").c_str());
}

TEST_F(State, TagsSetOnOneNodeAreShownByAnotherUntilARestartBringsThoseOfTheConfiguration)
{
    Cluster cluster = three();
    Node &owner = *cluster[1], &reader = *cluster[2];
    const auto shows = [&](const std::string &tags) {
        return await("n3 shows n2's tags " + tags,
                     [&] { return reader.members()["n2"].tags == tags; });
    };
    say(owner, {"tags", "replace", "role=edge", "rack=7"});
    EXPECT_TRUE(shows("rack=7\nrole=edge"));
    EXPECT_EQ(say(owner, {"tags"}), "rack=7\nrole=edge\n");
    EXPECT_EQ(say(reader, {"kv", "get", "n2", "tag/role"}), "edge\n");
    std::string filtered = say(reader, {"members", "--tag", "role=e*"});
    EXPECT_NE(filtered.find("n2"), std::string::npos) << filtered;
    EXPECT_EQ(filtered.find("n3"), std::string::npos) << filtered;
    owner.crash();
    Flags flags = PATIENT;
    flags.push_back("--node.tags=role=core");
    owner.start(flags);
    EXPECT_TRUE(shows("role=core"));
    say(owner, {"tags", "replace", ""});
    EXPECT_TRUE(shows(""));
}

TEST_F(State, TagsSetByHandOutlastAReloadThatChangesOthers)
{
    build(1);
    Node node(net(), 1);
    net().bash("printf '[node]\\ntags = role=db,version=1\\n' >>" + node.config);
    node.start(PATIENT);
    ASSERT_TRUE(node.says({"tags"}, "version=1"));
    say(node, {"tags", "replace", "role=db", "version=1", "primary=yes"});
    net().bash("sed -i s/role=db,version=1/version=2/ " + node.config);
    say(node, {"reload"});
    EXPECT_EQ(say(node, {"tags"}), "primary=yes\nversion=2\n");
}
} // namespace
} // namespace lab
