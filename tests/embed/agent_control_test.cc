/* SPDX-License-Identifier: BSD-3-Clause */
/* The control socket of an agent. */
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "ports/management/control/client.h"
#include "tests/embed/agent_fixture.h"
#include "tests/embed/keys.h"

namespace
{

std::string SocketPath(const char *name)
{
    return testing::TempDir() + "agent" + std::to_string(getpid()) + name + ".sock";
}

struct Client : sl_control_client {
    explicit Client(const std::string &path)
    {
        EXPECT_EQ(sl_control_client_open(this, path.c_str(), kTimeoutMs), 0);
    }
    ~Client()
    {
        sl_control_client_close(this);
    }
    /* Returns the reply's items and last line as JSON text, and sets `refusal`. */
    std::string Request(const char *request, const char *arguments = "{}")
    {
        json_auto_t *items = json_array();
        json_t *result = nullptr;
        EXPECT_EQ(
            sl_control_transact(this, request, json_loads(arguments, 0, nullptr), items, &result),
            0);
        json_array_append_new(items, result);
        char *text = json_dumps(items, 0);
        const std::string copy = text;
        free(text);
        return copy;
    }
    void Follow(const char *request, const char *arguments)
    {
        EXPECT_EQ(sl_control_send(this, request, json_loads(arguments, 0, nullptr)), 0);
    }
    /* Reads a stream up to an item whose field has this value. */
    bool Await(const char *field, const char *value)
    {
        for (bool is_found = false; !is_found;) {
            json_auto_t *item = nullptr;
            if (sl_control_receive(this, &item) != 1)
                return false;
            is_found = sl_json_field_equals(item, field, value);
        }
        return true;
    }
};

testing::AssertionResult Contains(const std::string &text, const char *part)
{
    return testing::AssertionResult(text.find(part) != std::string::npos) << text;
}

class AgentControl : public testing::Test
{
  protected:
    AgentControl()
    {
        a.options.control_socket = path.c_str();
    }

    const std::string path = SocketPath("a");
    Agent a{"a"}, b{"b"};
};

TEST_F(AgentControl, TwoAgentsInOneProcessServeTheirOwnMembersKeysAndEvents)
{
    const std::string other_path = SocketPath("b");
    b.options.control_socket = other_path.c_str();
    ASSERT_EQ(a.Start(), 0) << a.errbuf;
    Client of_a(path), events(path), changes(path);
    events.Follow("events", R"({"follow": true})");
    changes.Follow("watch", "{}");
    ASSERT_EQ(b.Start(a.At()), 0) << b.errbuf;
    Client of_b(other_path);
    EXPECT_NE(of_a.instance_id, of_b.instance_id);
    ASSERT_TRUE(events.Await("detail", "2 members are up"));
    EXPECT_TRUE(Contains(of_a.Request("members"), R"("name": "b")"));
    EXPECT_TRUE(Contains(of_b.Request("info"), "embedded:udp"));
    of_b.Request("set", R"({"key": "k", "value": "v"})");
    EXPECT_EQ(sl_node_get(b.Node(), b.Id(), "k", 1, nullptr, 0), 1);
    EXPECT_TRUE(changes.Await("key", "k"));
    for (const char *request : {"stats", "problems", "keyring", "checks", "tables"}) {
        of_a.Request(request);
        EXPECT_EQ(of_a.refusal, 0) << request;
    }
}

TEST_F(AgentControl, RefusesWhatOnlyOtherNodesCanDo)
{
    ASSERT_EQ(a.Start(), 0) << a.errbuf;
    Client client(path);
    for (const char *request :
         {"reload", "join", "seeds", "leave", "policy", "authority", "capture"}) {
        client.Request(request);
        EXPECT_EQ(client.refusal, ENOSYS) << request;
    }
    for (const char *request : {"bfd", "neighbors", "group", "move-group"}) {
        client.Request(request);
        EXPECT_EQ(client.refusal, EOPNOTSUPP) << request;
    }
}

TEST_F(AgentControl, ShowsGroupsAndTables)
{
    SoleOwner owner;
    owner.options.control_socket = path.c_str();
    memcpy(owner.group.address4, "\xc0\x00\x02\x01", 4);
    ASSERT_EQ(owner.Start(), 0) << owner.errbuf;
    ASSERT_TRUE(owner.Acquire());
    Client client(path);
    const std::string groups = client.Request("group");
    EXPECT_TRUE(Contains(groups, R"("owner": "a", "active": true)"));
    EXPECT_TRUE(Contains(groups, R"(["192.0.2.1"])"));
    EXPECT_TRUE(Contains(client.Request("tables"), "sessions"));
    client.Request("move-group", R"({"group": "pair", "to": "a"})");
    EXPECT_EQ(client.refusal, 0);
    client.Request("move-group", R"({"group": "other", "to": "a"})");
    EXPECT_EQ(client.refusal, ESRCH);
}

TEST_F(AgentControl, WriteOfEarlierTermFailsAfterGroupReturns)
{
    SoleOwner owner;
    owner.options.control_socket = path.c_str();
    ASSERT_EQ(owner.Start(), 0) << owner.errbuf;
    ASSERT_TRUE(owner.Acquire());
    Client client(path);
    const std::string term = "\"term\": " + std::to_string(sl_group_term(owner.Node(), 0));
    const std::string write = R"({"table": "sessions", "key": "k", "value": "v", )" + term + "}";
    EXPECT_TRUE(Contains(client.Request("group"), term.c_str()));
    EXPECT_TRUE(Contains(client.Request("events"), term.c_str()));
    client.Request("set", write.c_str());
    EXPECT_EQ(client.refusal, 0);
    for (bool is_blocked : {true, false})
        sl_group_set_blocker(owner.Node(), 0, 0, SL_GROUP_BLOCKER_CHECK_FAILED, is_blocked);
    ASSERT_TRUE(owner.Acquire());
    client.Request("set", write.c_str());
    EXPECT_EQ(client.refusal, ESTALE);
}

TEST_F(AgentControl, SyncFailsWithoutStandby)
{
    SoleOwner owner;
    owner.options.control_socket = path.c_str();
    ASSERT_EQ(owner.Start(), 0) << owner.errbuf;
    ASSERT_TRUE(owner.Acquire());
    ASSERT_EQ(owner.Write("v"), 2);
    Client client(path);
    client.Request("sync", R"({"table": "sessions"})");
    EXPECT_EQ(client.refusal, EHOSTDOWN);
    const uint64_t term = sl_group_term(owner.Node(), 0);
    EXPECT_EQ(sl_agent_sync(owner.agent, 0, term, UINT64_MAX, -1), -EHOSTDOWN);
    EXPECT_EQ(sl_agent_sync(owner.agent, 0, term - 1, UINT64_MAX, -1), -ESTALE);
    EXPECT_EQ(sl_agent_sync(owner.agent, 1, term, UINT64_MAX, -1), -ENOENT);
}

TEST_F(AgentControl, CandidateIsNotReadyUntilItHasTheTable)
{
    SoleOwner owner;
    owner.options.control_socket = path.c_str();
    strcpy(owner.group.candidates[owner.group.candidate_count++].name, "b");
    owner.group.blockers = 1u << SL_GROUP_BLOCKER_CHECK_FAILED;
    owner.failover.lease_duration_ns = 100 * SL_MILLISECOND_NS;
    ASSERT_EQ(owner.Start(), 0) << owner.errbuf;
    ASSERT_EQ(owner.Wait(), 0);
    Client client(path);
    const auto awaits = [&](const char *text) {
        for (int ms = 0; !Contains(client.Request("info"), text) && ms < kTimeoutMs; ms++)
            poll(nullptr, 0, 1);
        return Contains(client.Request("info"), text);
    };
    owner.skipped_ns += SL_FAILOVER_LEASE_NS_MAX;
    EXPECT_TRUE(awaits("no verified copy of table 'sessions'"));
    ASSERT_EQ(sl_group_set_blocker(owner.Node(), 0, 0, SL_GROUP_BLOCKER_CHECK_FAILED, false), 0);
    ASSERT_TRUE(owner.Acquire());
    EXPECT_FALSE(Contains(client.Request("info"), "verified copy"));
}

TEST_F(AgentControl, ReplacesStaleSocketButNotLiveOne)
{
    sockaddr_un address = {AF_UNIX, ""};
    strcpy(address.sun_path, path.c_str());
    const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    ASSERT_EQ(bind(fd, (sockaddr *)&address, sizeof(address)), 0);
    close(fd);
    ASSERT_EQ(a.Start(), 0) << a.errbuf;
    b.options.control_socket = path.c_str();
    EXPECT_EQ(b.Start(), -EADDRINUSE);
    EXPECT_TRUE(Contains(b.errbuf, path.c_str()));
    struct stat file;
    ASSERT_EQ(stat(path.c_str(), &file), 0);
    EXPECT_EQ(file.st_mode & 0777, 0660u);

    const uint32_t first_instance = Client(path).instance_id;
    sl_agent_stop(a.agent, 0);
    ASSERT_EQ(b.Start(), 0) << b.errbuf;
    sl_agent_destroy(a.agent);
    a.agent = nullptr;
    EXPECT_NE(Client(path).instance_id, first_instance);
}

TEST_F(AgentControl, ClientsThatNeverReadDelayNeitherWritesNorMessagesNorDestroy)
{
    ASSERT_EQ(a.Start(), 0) << a.errbuf;
    ASSERT_EQ(a.Wait(), 0);
    ASSERT_EQ(SetNumber(a.Node(), 0, "k", 0, 0), 0);
    Client idle(path), events(path), changes(path);
    events.Follow("events", R"({"follow": true})");
    changes.Follow("watch", "{}");
    ASSERT_TRUE(events.Await("type", "joined"));
    ASSERT_TRUE(changes.Await("key", "k"));
    for (int i = 0; i < 5000; i++) {
        const std::string value(500, (char)('a' + i % 2));
        ASSERT_EQ(sl_node_set(a.Node(), 0, "k", 1, value.data(), value.size(), 0), 0);
        ASSERT_EQ(sl_node_send(a.Node(), 0, a.Id(), value.data(), value.size(), 0), 0) << i;
        ASSERT_TRUE(a.WaitForEvent(SL_EVENT_MESSAGE));
    }
    sl_agent_destroy(a.agent);
    a.agent = nullptr;
    EXPECT_NE(access(path.c_str(), F_OK), 0);
    EXPECT_FALSE(idle.Await("type", "none"));
}

} // namespace
