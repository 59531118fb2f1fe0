// SPDX-License-Identifier: BSD-3-Clause
// `starling events --exec`: a program for each event.
#include <sys/mman.h>

#include <fstream>

#include "lib/failover/lease/node_owners.h"
#include "ports/management/control/follower.h"
#include "tests/unit/cli/cli_fixture.h"

namespace
{
using namespace cli_test;

class CliExec : public Cli
{
  protected:
    std::string write_hook(const std::string &lines)
    {
        const std::string path = dir_.file("hook");
        std::ofstream(path) << "#!/bin/sh\n" << lines << "\n";
        chmod(path.c_str(), 0755);
        return path;
    }
    // Has no timeout: on failure, the test runner's time limit ends the wait.
    static void await_lines(const std::string &path, const std::string &lines)
    {
        for (std::string all; all != lines; usleep(10000)) {
            std::ifstream in(path);
            all.assign(std::istreambuf_iterator<char>(in), {});
        }
    }
};

TEST_F(CliExec, HookReceivesEventInEnvironmentAndStdin)
{
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "n2");
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "n2; reboot");
    serve();
    const std::string hook = write_hook(
        "echo \"$STARLING_EVENT,$STARLING_NAME,$STARLING_STATUS,$STARLING_MISSED\"; cat");
    ASSERT_EQ(run({"events", "--exec", hook}), 0) << err_;
    std::istringstream lines(out_);
    for (const char *expected : {"alive,n2,suspect,0", "dead,n2; reboot,suspect,0"}) {
        std::string line, json;
        ASSERT_TRUE(std::getline(lines, line) && std::getline(lines, json)) << out_;
        EXPECT_EQ(line, expected);
        EXPECT_NE(json.find("\"type\":\"" + line.substr(0, line.find(',')) + "\""),
                  std::string::npos)
            << json;
    }
    EXPECT_EQ(err_, "");
}

TEST_F(CliExec, CompromisedDaemonCannotPassQueryOrControlCharactersAsEvent)
{
    const std::string hook = write_hook("echo \"$STARLING_EVENT,$STARLING_QUERY,$STARLING_NAME\"");
    const std::string replies = R"({"sequence": 1, "type": "query", "query": "reboot"}
{"sequence": 2, "type": "dead", "query": "reboot", "name": "n2"}
{"sequence": 3, "type": "dead", "name": "n2\nn3"}
{"sequence": 4, "type": "dead", "name": "n4"}
{"ok": true}
)";
    ASSERT_EQ(run_scripted({"events", "--exec", hook}, replies), 0) << err_;
    EXPECT_EQ(out_, "dead,,n4\n");
}

TEST_F(CliExec, CompromisedDaemonCannotRunHookForUnlistedQueryOrEvent)
{
    const std::string hook = write_hook("echo \"$STARLING_EVENT,$STARLING_QUERY\" >&2");
    std::string replies;
    for (const char *fields : {R"("type": "query", "query": "reboot", "name": "n2")",
                               R"("type": "group-acquired", "query": "load", "name": "n2")",
                               R"("type": "query", "query": "load", "name": "n2\nn3")",
                               R"("type": "query", "query": "uptime", "name": "n2")"})
        replies += std::string(R"({"ok": true, "number": 1, )") + fields + "}\n{\"ok\": true}\n";
    replies += R"({"ok": false, "error": "EINVAL", "text": "end"})"
               "\n";
    run_scripted({"events", "--exec", hook, "--queries", "load,uptime"}, replies);
    EXPECT_EQ(err_.substr(0, err_.find("starling")), "query,uptime\n");
}

TEST_F(CliExec, UpVariableReflectsMemberStatus)
{
    fake_.add_member("well", SL_ALIVE, 1);
    fake_.add_member("busy", SL_ALIVE, 2);
    fake_.members.back().status = SL_STATUS_DRAINING;
    fake_.add_member("next", SL_ALIVE, 4);
    for (uint64_t id : {1, 2, 3, 5}) { // the node has forgotten 3 and 5
        sl_feed_event event = {};
        event.type = SL_EVENT_MEMBER_ALIVE;
        event.id = id;
        event.word = sl_word(1700000000, 0, SL_ALIVE);
        fake_.add_event(event);
    }
    serve();
    ASSERT_EQ(run({"events", "--exec", write_hook("echo $STARLING_UP")}), 0) << err_;
    EXPECT_EQ(out_, "yes\nno\nno\nno\n");
}

TEST_F(CliExec, UpVariableIsEmptyWhileJoining)
{
    fake_.add_member("n1", SL_ALIVE, 1);
    fake_.add_member("n2", SL_ALIVE, 2);
    fake_.phase = SL_PHASE_JOINING;
    sl_feed_event event = {};
    event.type = SL_EVENT_MEMBER_ALIVE;
    event.id = 2;
    event.word = sl_word(1700000000, 0, SL_ALIVE);
    fake_.add_event(event);
    serve();
    ASSERT_EQ(run({"events", "--exec", write_hook("echo up=$STARLING_UP")}), 0) << err_;
    EXPECT_EQ(out_, "up=\n");
}

TEST_F(CliExec, HookFailureIsReportedAndProcessingContinues)
{
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "n2");
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "n2");
    serve();
    ASSERT_EQ(run({"events", "--exec", write_hook("[ $STARLING_EVENT = dead ] && echo yes")}), 0);
    EXPECT_EQ(out_, "yes\n");
    EXPECT_NE(err_.find("failed with status 1 on event 'alive'"), std::string::npos) << err_;
}

TEST_F(CliExec, MissingHookFailsCommand)
{
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "n2");
    serve();
    EXPECT_EQ(run({"events", "--exec", dir_.file("none")}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("No such file"), std::string::npos) << err_;
}

TEST_F(CliExec, WaitsForANodeThatHasNotStarted)
{
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "n2");
    const std::string log = dir_.file("log"), hook = write_hook("echo $STARLING_NAME >>" + log);
    start({"--socket", path_, "events", "--follow", "--exec", hook}); // before there is a node
    serve();
    await_lines(log, "n2\n\n"); // and the event 'resync', which has no name
    kill(pid_, SIGTERM);
    EXPECT_EQ(finish(), -SIGTERM);
}

TEST_F(CliExec, ResyncFollowsStartJoinAndMissedEvents)
{
    const std::string log = dir_.file("log");
    const std::string hook = write_hook("echo $STARLING_EVENT $STARLING_MISSED >>" + log);
    fake_.add_member("n1", SL_ALIVE);
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "n2");
    serve();
    start({"--socket", path_, "events", "--follow", "--exec", hook});
    std::string lines = "alive 0\nresync 0\n";
    await_lines(log, lines);
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "n2");
    await_lines(log, lines += "dead 0\n");
    fake_.add_event(SL_EVENT_SELF_JOINED, "n1");
    await_lines(log, lines += "joined 0\nresync 0\n");
    fake_.skip_event();
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "n2");
    await_lines(log, lines += "alive 1\nresync 0\n");
    kill(pid_, SIGTERM);
    finish();
}

TEST_F(CliExec, MembershipEventsRunBeforePendingMessages)
{
    const std::string log = dir_.file("log");
    std::string expected = "dead\nresync\n";
    fake_.add_member("n1", SL_ALIVE);
    for (int i = 0; i < 40; i++) { // the fake node reports 41 as its newest event
        fake_.add_event(SL_EVENT_MESSAGE, "n3");
        expected += "message\n";
    }
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "n2");
    serve();
    start({"--socket", path_, "events", "--follow", "--exec",
           write_hook("echo $STARLING_EVENT >>" + log)});
    await_lines(log, expected);
    kill(pid_, SIGTERM);
    finish();
}

TEST_F(CliExec, MessagesDroppedFromHookQueueAreCountedAsUnread)
{
    const std::string log = dir_.file("log");
    for (int i = 0; i < 1024 + 300; i++)
        fake_.add_event(SL_EVENT_MESSAGE, "n3");
    serve();
    start({"--socket", path_, "events", "--follow", "--exec",
           write_hook("[ $STARLING_EVENT = message ] || exit 0; echo $STARLING_MISSED >" + log +
                      "; sleep 1000")});
    await_lines(log, "300\n");
    kill(pid_, SIGTERM);
    finish();
    server_.reset();
    EXPECT_EQ(fake_.unread, 300u);
}

TEST_F(CliExec, FloodFromOneMemberDropsNoMessageOfAnother)
{
    const std::string log = dir_.file("log");
    fake_.add_event(SL_EVENT_MESSAGE, "n2");
    for (int i = 0; i < 3000; i++)
        fake_.add_event(SL_EVENT_MESSAGE, "n3");
    serve();
    start({"--socket", path_, "events", "--follow", "--exec",
           write_hook("[ $STARLING_EVENT = message ] || exit 0; echo $STARLING_NAME >" + log +
                      "; echo ran >" + log + ".ran; sleep 1000")});
    await_lines(log + ".ran", "ran\n");
    kill(pid_, SIGTERM);
    finish();
    std::string first;
    std::ifstream(log) >> first;
    EXPECT_EQ(first, "n2");
}

TEST_F(CliExec, LostMessagesAreCountedOnlyIfHookReceivesMessages)
{
    // The fake node reports 41 as its newest event, so 42 to 49 are lost during the request.
    const_cast<sl_node_access *>(fake_.node())->event = [](void *, sl_event_cursor *cursor,
                                                           sl_feed_event *out) {
        if (cursor->sequence == 50)
            return 0;
        out->sequence = cursor->sequence = 50;
        out->type = SL_EVENT_MESSAGE;
        return 1;
    };
    for (const std::string filter : {"--members", "--up-set", "--user"}) {
        fake_.unread = 0;
        serve();
        start({"--socket", path_, "events", filter, "--exec", write_hook("true")});
        finish();
        server_.reset();
        EXPECT_EQ(fake_.unread, filter == "--user" ? 8u : 0u) << filter;
    }
}

TEST_F(CliExec, HookSkipsPastEventsIfOnlyNewOnesAreRequested)
{
    const std::string log = dir_.file("log");
    const std::string hook = write_hook("echo $STARLING_EVENT $STARLING_MISSED >>" + log);
    fake_.add_member("n1", SL_ALIVE);
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "n2");
    serve();
    start({"--socket", path_, "events", "--new", "--exec", hook});
    await_lines(log, "resync 0\n");
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "n2");
    await_lines(log, "resync 0\ndead 0\n");
    kill(pid_, SIGTERM);
    finish();
}

TEST_F(CliExec, HookInheritsSocketPath)
{
    fake_.add_member("n1", SL_ALIVE);
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "n2");
    serve();
    ASSERT_EQ(run({"events", "--exec", write_hook("exec starling members")}), 0) << err_;
    EXPECT_NE(out_.find("n1 *"), std::string::npos) << out_ << err_;
}

TEST_F(CliExec, QueuedUpSetChangedEventsRunHookOnce)
{
    for (int i = 0; i < 100; i++) {
        fake_.add_event(SL_EVENT_MEMBER_DEAD, "n2");
        fake_.add_event(SL_EVENT_UP_SET_CHANGED, "n1");
    }
    serve();
    const std::string hook = write_hook("echo $STARLING_EVENT $STARLING_MISSED");
    ASSERT_EQ(run({"events", "--up-set", "--exec", hook}), 0) << err_;
    EXPECT_EQ(out_, "up-set-changed 0\n");
    EXPECT_EQ(run({"events", "--up-set", "--members"}), 2);
}

TEST_F(CliExec, FailedUpSetHookIsRetried)
{
    const std::string log = dir_.file("log"); // the second and third run fail
    const std::string hook =
        write_hook("echo $STARLING_EVENT >>" + log + "; ! wc -l <" + log + " | grep -qx '[23]'");
    fake_.add_member("n1", SL_ALIVE);
    serve();
    start({"--socket", path_, "events", "--follow", "--up-set", "--exec", hook});
    await_lines(log, "resync\n");
    fake_.add_event(SL_EVENT_UP_SET_CHANGED, "n1");
    await_lines(log, "resync\nup-set-changed\nresync\nresync\n");
    kill(pid_, SIGTERM);
    finish();
}

// Node n1 has the groups a and b. The hook logs each run, and fails as often as fail() has set.
class CliGroupRerun : public CliExec
{
  protected:
    void SetUp() override
    {
        CliExec::SetUp();
        owners_[0] = owners_[1] = "";
        SL_NODE_EXPOSE(const_cast<sl_node_access *>(fake_.node()), lease, list_groups);
        fake_.add_member("n1", SL_ALIVE);
    }
    void TearDown() override
    {
        kill(pid_, SIGTERM);
        finish();
    }
    static int list_groups(void *, sl_node_owner *out)
    {
        for (int i = 0; i < 2; i++) {
            out[i].name[0] = (char)('a' + i);
            out[i].term = kTerm;
            strcpy(out[i].owner, owners_[i]);
        }
        return 2;
    }
    void add_event(sl_event_type type, char group, const char *member = "n1", uint64_t term = kTerm)
    {
        sl_feed_event event = {};
        event.type = type;
        event.term = term;
        event.detail[0] = group;
        strcpy(event.name, member);
        owners_[group - 'a'] = type == SL_EVENT_GROUP_RELEASED ? "" : member;
        fake_.add_event(event);
    }
    void fail(const std::string &run, int times, const std::string &how = "exit 1")
    {
        failures_ += "[ \"$run\" = '" + run + "' ] && [ $(grep -cx \"$run\" " + log_ + ") -le " +
                     std::to_string(times) + " ] && " + how + "\n";
    }
    std::string write_group_hook()
    {
        return write_hook("[ -n \"$STARLING_GROUP\" ] || exit 0\n"
                          "run=$(echo ${STARLING_EVENT#group-} $STARLING_GROUP $STARLING_TERM)\n"
                          "echo $run >>" +
                          log_ + "\n" + failures_ + "exit 0");
    }
    void follow(const std::string &hook)
    {
        serve();
        start({"--socket", path_, "events", "--follow", "--members", "--exec", hook});
    }
    // Waits for as many bytes as `lines` has.
    void expect_runs(const std::string &lines)
    {
        std::string all;
        for (; all.size() < lines.size(); usleep(10000)) {
            std::ifstream in(log_);
            all.assign(std::istreambuf_iterator<char>(in), {});
        }
        EXPECT_EQ(all.substr(0, lines.size()), lines);
    }

    static constexpr uint64_t kTerm = 7;
    static inline std::atomic<const char *> owners_[2];
    const std::string log_ = dir_.file("log");
    std::string failures_;
};

TEST_F(CliGroupRerun, GroupsTakeTurnsUntilEachSucceeds)
{
    add_event(SL_EVENT_GROUP_ACQUIRED, 'a');
    add_event(SL_EVENT_GROUP_MOVED, 'b', "n2");
    fail("acquired a 7", 3);
    fail("moved b", 1, "kill -KILL $$");
    follow(write_group_hook());
    expect_runs("acquired a 7\nmoved b\nacquired a 7\nmoved b\nacquired a 7\nacquired a 7\n");
}

TEST_F(CliGroupRerun, NewerEventEndsReruns)
{
    add_event(SL_EVENT_GROUP_MOVED, 'a', "n2");
    add_event(SL_EVENT_GROUP_ACQUIRED, 'a', "n1", 5);
    add_event(SL_EVENT_GROUP_RELEASED, 'a', "n1", 5);
    add_event(SL_EVENT_GROUP_ACQUIRED, 'a');
    add_event(SL_EVENT_GROUP_ACQUIRED, 'b');
    for (const char *run : {"moved a", "acquired a 5", "released a 5", "acquired b 7"})
        fail(run, 2);
    follow(write_group_hook());
    expect_runs("moved a\nacquired a 5\nreleased a 5\nacquired a 7\n"
                "acquired b 7\nacquired b 7\nacquired b 7\n");
}

TEST_F(CliGroupRerun, ReleaseIsRepeatedAfterMoveAndFollowedByIt)
{
    add_event(SL_EVENT_GROUP_RELEASED, 'a');
    add_event(SL_EVENT_GROUP_MOVED, 'a', "n2");
    fail("released a 7", 2);
    follow(write_group_hook());
    expect_runs("released a 7\nmoved a\nreleased a 7\nmoved a\nreleased a 7\nmoved a\n");
}

TEST_F(CliGroupRerun, RerunFollowsPresentStateIfNewerEventsAreLost)
{
    add_event(SL_EVENT_GROUP_ACQUIRED, 'a');
    add_event(SL_EVENT_GROUP_ACQUIRED, 'b', "n1", 5);
    owners_[0] = "n2";
    fail("acquired a 7", 9);
    fail("acquired b 5", 9);
    fail("acquired b 7", 1);
    follow(write_group_hook());
    expect_runs("acquired a 7\nacquired b 5\nacquired b 7\nacquired b 7\n");
}

TEST_F(CliGroupRerun, WorksWithSmallerSharedMemoryOfEarlierDaemon)
{
    const int memory = memfd_create("follower", 0);
    ASSERT_EQ(ftruncate(memory, 32), 0);
    add_event(SL_EVENT_GROUP_ACQUIRED, 'a');
    fail("acquired a 7", 1);
    setenv(SL_FOLLOWER_VARIABLE, std::to_string(memory).c_str(), 1);
    follow(write_group_hook());
    unsetenv(SL_FOLLOWER_VARIABLE);
    close(memory);
    expect_runs("acquired a 7\nacquired a 7\n");
}

TEST_F(CliGroupRerun, HookThatCouldNotBeStartedGetsEventOnceItExists)
{
    char message;
    add_event(SL_EVENT_GROUP_ACQUIRED, 'a');
    follow(dir_.file("later"));
    ASSERT_EQ(read(err_fd_, &message, 1), 1);
    ASSERT_EQ(rename(write_group_hook().c_str(), dir_.file("later").c_str()), 0);
    expect_runs("acquired a 7\n");
}

TEST_F(CliExec, MembersOptionSkipsUserEvents)
{
    for (int i = 0; i < 100; i++)
        fake_.add_event(SL_EVENT_USER, "n3");
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "n2");
    serve();
    const std::string hook = write_hook("echo $STARLING_EVENT $STARLING_MISSED");
    ASSERT_EQ(run({"events", "--members", "--exec", hook}), 0) << err_;
    EXPECT_EQ(out_, "dead 0\n");
    EXPECT_EQ(run({"events", "--members", "--user"}), 2);
}

TEST_F(CliExec, SignalTerminatesHookAndItsChildren)
{
    fake_.add_event(SL_EVENT_MEMBER_ALIVE, "n2");
    serve();
    const std::string log = dir_.file("log");
    for (int signal : {SIGTERM, SIGINT, SIGHUP}) {
        unlink(log.c_str());
        start({"--socket", path_, "events", "--exec",
               write_hook("echo begun >>" + log + "; sleep 1000; echo over")});
        await_lines(log, "begun\n");
        kill(pid_, signal);
        EXPECT_EQ(finish(), -signal); // Blocks until every process has closed the pipe.
    }
}
} // namespace
