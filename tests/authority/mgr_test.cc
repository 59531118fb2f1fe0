// SPDX-License-Identifier: BSD-3-Clause
// How policy records get from a store to the engine.
#include "dataplane/modules/authority/authority_mgr.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <deque>
#include <filesystem>

#include "tests/authority/etcd_server.h"
#include "tests/authority/follower.h"

namespace authority
{
namespace
{
/* Queues commands, like the engine's command ring, until the test runs them. */
class AuthorityManager : public testing::Test
{
  protected:
    AuthorityManager()
    {
        node.context = this;
        node.submit = [](void *context, const struct sl_command *command) {
            AuthorityManager *t = static_cast<AuthorityManager *>(context);
            if (t->commands.size() >= t->capacity)
                return -EAGAIN;
            t->commands.push_back(*command);
            if (command->run == sl_policies_handle_heartbeat)
                memcpy(&t->heartbeat, command->arguments, sizeof(t->heartbeat));
            return 0;
        };
        const auto read_status = [](void *context, struct sl_node_authority *out) {
            out->status.is_relay = static_cast<AuthorityManager *>(context)->is_relay;
            out->status.digest = 1 + static_cast<AuthorityManager *>(context)->held.size();
            return 0;
        };
        const auto list_policies = [](void *context, uint64_t *after, struct sl_policy *out,
                                      uint32_t count) {
            const std::vector<struct sl_policy> &held =
                static_cast<AuthorityManager *>(context)->held;
            uint32_t found = 0;
            while (found < count && *after < held.size())
                out[found++] = held[(*after)++];
            return (int)found;
        };
        SL_NODE_EXPOSE(&node, authority, list_policies, read_status);
        EXPECT_EQ(sl_loop_open(&loop), 0);
    }
    ~AuthorityManager() override
    {
        sl_authority_mgr_close(&mgr);
        sl_loop_close(&loop);
    }
    void open()
    {
        sl_authority_mgr_open(&mgr, &loop, &node, &alarms, &issuer.store);
        sl_authority_mgr_poll(&mgr);
    }
    /*
     * Complete commands with `result` up to the next heartbeat. Returns the number of records
     * accepted.
     */
    int run(int result = 0)
    {
        int policies = 0;
        for (bool has_heartbeat = false; !has_heartbeat;) {
            if (commands.empty())
                sl_loop_run_once(&loop, 1000);
            if (commands.empty())
                continue;
            struct sl_command command = commands.front();
            commands.pop_front();
            has_heartbeat = command.run == sl_policies_handle_heartbeat;
            policies += !has_heartbeat && result == 0;
            if (command.done != nullptr)
                command.done(command.context, command.token, result);
        }
        return policies;
    }

    TempDirectory directory;
    Authority issuer{"file:" + directory.path + "/facts.json"};
    struct sl_loop loop;
    struct sl_node_access node = {};
    struct sl_alarms alarms = {};
    struct sl_authority_mgr mgr = {};
    std::deque<struct sl_command> commands;
    std::vector<struct sl_policy> held; /* records stored by the fake engine */
    struct sl_authority_heartbeat heartbeat = {};
    size_t capacity = 64;
    bool is_relay = false;
};

TEST_F(AuthorityManager, SubmitsAllRecordsBeforeHeartbeat)
{
    const int count = 50; /* more than may be in flight */
    for (int i = 0; i < count; i++)
        issuer.write("set/" + std::to_string(i), SL_POLICY_SET);
    open();
    EXPECT_EQ(run(), count);
    EXPECT_EQ(heartbeat.revision, issuer.revision(count));
    EXPECT_TRUE(heartbeat.is_complete);
}

TEST_F(AuthorityManager, RejectedRecordRaisesAlarmButHeartbeatReportsCompleteRead)
{
    issuer.revoke("n1");
    for (int error : {ENOSPC, EMSGSIZE}) {
        open();
        EXPECT_EQ(run(-error), 0);
        EXPECT_TRUE(heartbeat.is_complete);
        EXPECT_TRUE(sl_alarms_is_active(&alarms, SL_ALARM_STATE_FULL));
        sl_authority_mgr_close(&mgr);
    }
}

TEST_F(AuthorityManager, ManyRejectedRecordsDoNotBlockHeartbeat)
{
    for (int i = 0; i < 50; i++)
        issuer.write("set/" + std::to_string(i), SL_POLICY_SET);
    open();
    while (commands.empty())
        sl_loop_run_once(&loop, 1000);
    while (!commands.empty()) {
        struct sl_command command = commands.front();
        commands.pop_front();
        if (command.done != nullptr)
            command.done(command.context, command.token, -ENOSPC);
    }
    EXPECT_EQ(heartbeat.revision, issuer.revision(50));
}

TEST_F(AuthorityManager, RejectedRecordIsResubmittedAndAlarmClears)
{
    issuer.revoke("n1");
    open();
    EXPECT_EQ(run(-ENOSPC), 0);
    sl_authority_mgr_poll(&mgr);
    EXPECT_EQ(run(), 0);
    EXPECT_TRUE(sl_alarms_is_active(&alarms, SL_ALARM_STATE_FULL));
    mgr.reread_ns = 0;
    sl_authority_mgr_poll(&mgr);
    EXPECT_EQ(run(), 1);
    EXPECT_FALSE(sl_alarms_is_active(&alarms, SL_ALARM_STATE_FULL));
}

TEST_F(AuthorityManager, RetriesRecordAfterEagain)
{
    issuer.revoke("n1");
    open();
    while (commands.empty())
        sl_loop_run_once(&loop, 1000);
    struct sl_command command = commands.front();
    commands.pop_front();
    command.done(command.context, command.token, -EAGAIN);
    EXPECT_TRUE(commands.empty());
    sl_authority_mgr_poll(&mgr);
    EXPECT_EQ(run(), 1);
    EXPECT_TRUE(heartbeat.is_complete);
}

/* When a restarted node first reads the store, the policy records from its file are still in
 * flight. */
TEST_F(AuthorityManager, SavedRecordsAreRestoredOnRestart)
{
    const std::string path = directory.path + "/saved";
    const int count = 40; /* more than may be in flight, and than a page holds */
    for (int i = 1; i <= count; i++)
        held.push_back(issuer.sign("member/n" + std::to_string(i), SL_POLICY_REVOKE, (uint64_t)i));
    issuer.store.url[0] = '\0';
    for (int start = 0; start < 3; start++) {
        struct sl_policy_saver saver = {};
        open();
        sl_policy_saver_open(&saver, path.c_str(), &mgr);
        if (start > 0)
            held.clear();
        do
            sl_policy_saver_poll(&saver);
        while (saver.disk.began_ns != 0);
        EXPECT_GT(std::filesystem::file_size(path), 0u) << "the engine has none yet";
        for (int i = 0; start > 0 && i < count; i++) {
            ASSERT_FALSE(commands.empty());
            struct sl_command command = commands.front();
            commands.pop_front();
            struct sl_policy policy;
            ASSERT_TRUE(sl_policy_read(static_cast<const uint8_t *>(command.arguments),
                                       command.bytes, &policy));
            held.push_back(policy);
            command.done(command.context, command.token, 0);
        }
        EXPECT_TRUE(commands.empty());
        EXPECT_EQ(held.size(), (size_t)count);
        sl_policy_saver_close(&saver);
        sl_authority_mgr_close(&mgr);
    }
}

TEST_F(AuthorityManager, UnwritableFileRaisesAlarm)
{
    struct sl_policy_saver saver = {};
    open();
    sl_policy_saver_open(&saver, (directory.path + "/none/saved").c_str(), &mgr);
    EXPECT_TRUE(sl_alarms_is_active(&alarms, SL_ALARM_SAVE_FAILED));
    sl_policy_saver_poll(&saver);
    sl_policy_saver_close(&saver);
}

/* The store of policy records is full, and no grace period will change that. */
TEST_F(AuthorityManager, PersistentEagainDoesNotBlockHeartbeat)
{
    issuer.revoke("n1");
    open();
    while (commands.empty())
        sl_loop_run_once(&loop, 1000);
    int tries = 0;
    while (commands.front().run != sl_policies_handle_heartbeat) {
        struct sl_command command = commands.front();
        commands.pop_front();
        command.done(command.context, command.token, -EAGAIN);
        sl_authority_mgr_poll(&mgr);
        ASSERT_LT(++tries, 100);
        ASSERT_FALSE(commands.empty());
    }
    EXPECT_TRUE(sl_alarms_is_active(&alarms, SL_ALARM_STATE_FULL));
}

TEST_F(AuthorityManager, ReadsEtcdOnlyWhileNodeIsPolicyRelay)
{
    issuer = Authority("http://127.0.0.1:1");
    open();
    EXPECT_EQ(mgr.source, nullptr);
    is_relay = true;
    sl_authority_mgr_poll(&mgr);
    EXPECT_NE(mgr.source, nullptr);
    while (!sl_alarms_is_active(&alarms, SL_ALARM_STORE_UNREACHABLE))
        sl_loop_run_once(&loop, 1000);
    is_relay = false;
    sl_authority_mgr_poll(&mgr);
    EXPECT_EQ(mgr.source, nullptr);
    EXPECT_FALSE(sl_alarms_is_active(&alarms, SL_ALARM_STORE_UNREACHABLE));
}
} // namespace
} // namespace authority
