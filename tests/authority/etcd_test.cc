// SPDX-License-Identifier: BSD-3-Clause
// Policy records in a real etcd, from writer to reader.
#include <gtest/gtest.h>

#include <cstring>

#include "ports/modules/authority/policy_file.h"
#include "tests/authority/etcd_server.h"
#include "tests/authority/follower.h"

namespace authority
{
namespace
{
std::string to_json_text(const struct sl_policy &policy)
{
    json_t *json = sl_policy_to_json(&policy);
    char *dumped = json_dumps(json, JSON_COMPACT);
    std::string text = dumped;
    free(dumped);
    json_decref(json);
    return text;
}

class EtcdStore : public testing::Test
{
  protected:
    void SetUp() override
    {
        if (!has_etcd())
            GTEST_SKIP() << "etcd is not installed";
        etcd.start();
    }

    Etcd etcd;
    Authority issuer{etcd.endpoints()};
};

TEST_F(EtcdStore, DeliversExistingAndNewRecords)
{
    issuer.revoke("n1");
    issuer.write("set/limit", SL_POLICY_SET, "12");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_revision(issuer.revision(1)));
    EXPECT_TRUE(reader.await_complete(issuer.revision(2)));
    issuer.write("member/n1", SL_POLICY_ALLOW, "found again");
    EXPECT_TRUE(reader.await_revision(issuer.revision(3)));
    EXPECT_TRUE(reader.await_complete(issuer.revision(3)));
    ASSERT_EQ(reader.policies.size(), 3u);
    EXPECT_STREQ(reader.policies[2].key, "member/n1");
    EXPECT_EQ(reader.policies[2].operation, SL_POLICY_ALLOW);
    EXPECT_EQ(std::string((const char *)reader.policies[2].value, reader.policies[2].value_bytes),
              "found again");
    EXPECT_TRUE(reader.alarms.empty());
}

TEST_F(EtcdStore, ListsMultiplePages)
{
    const uint64_t count = 300;
    for (uint64_t i = 1; i <= count; i++)
        etcd.put("/starling/murmuration/facts/set/" + std::to_string(i),
                 to_json_text(issuer.sign("set/" + std::to_string(i), SL_POLICY_SET, i)));
    etcd.put("/starling/murmuration/revision", std::to_string(count));
    etcd.put("/starling/murmurations/facts/set/0", "another cluster's");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(count));
    EXPECT_EQ(reader.policies.size(), count);
    EXPECT_TRUE(reader.alarms.empty());
}

/* A page has 128 keys. */
TEST_F(EtcdStore, OverlongKeyDoesNotBreakPaging)
{
    const std::string at = "/starling/murmuration/facts/set/";
    for (int i = 101; i <= 300; i++)
        etcd.put(at + std::to_string(i),
                 to_json_text(issuer.sign("set/a", SL_POLICY_SET, (uint64_t)i)));
    etcd.put(at + "227" + std::string(300, '\xff'), "no fact");
    etcd.put("/starling/murmuration/revision", "300");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(300));
    EXPECT_EQ(reader.policies.size(), 200u);
}

TEST_F(EtcdStore, IgnoresRecordWithInvalidSignature)
{
    const std::string at = "/starling/murmuration/facts/member/n1";
    Authority stranger(etcd.endpoints(), 2);
    struct sl_policy changed = issuer.sign("member/n1", SL_POLICY_REVOKE, 1);
    changed.revision = 7;
    const std::string bad[] = {
        to_json_text(stranger.sign("member/n1", SL_POLICY_REVOKE, 1)),
        to_json_text(issuer.sign("member/n1", SL_POLICY_REVOKE, 1, "another")),
        to_json_text(changed),
        R"({"key":"member/n1","operation":"revoke","revision":1})",
        "no JSON",
    };
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(0));
    for (const std::string &text : bad) {
        etcd.put(at, text);
        EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_BAD_POLICY, at));
        etcd.remove(at);
        EXPECT_TRUE(reader.await_alarm_cleared(SL_AUTHORITY_BAD_POLICY));
    }
    EXPECT_TRUE(reader.policies.empty());
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n1")));
}

TEST_F(EtcdStore, DeletedRecordStaysInEffect)
{
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n1")));
    etcd.remove("/starling/murmuration/facts/member/n1");
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n2")));
    EXPECT_TRUE(reader.await_complete(issuer.revision(2)));
    EXPECT_EQ(reader.policies.size(), 2u);
}
} // namespace
} // namespace authority
