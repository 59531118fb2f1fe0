// SPDX-License-Identifier: BSD-3-Clause
// Policy records in a file, and their JSON.
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <fstream>

#include "ports/modules/authority/policy_file.h"
#include "tests/authority/etcd_server.h"
#include "tests/authority/follower.h"

namespace authority
{
namespace
{
class PolicyFile : public testing::Test
{
  protected:
    TempDirectory directory;
    std::string path = directory.path + "/facts.json";
    Authority issuer{"file:" + path};
};

TEST_F(PolicyFile, IsReadOnceCreated)
{
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_UNREACHABLE, "No such file"));
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n1")));
    EXPECT_TRUE(reader.await_alarm_cleared(SL_AUTHORITY_UNREACHABLE));
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n2")));
    EXPECT_TRUE(reader.await_complete(issuer.revision(2)));
    EXPECT_EQ(reader.policies.size(), 2u);
}

TEST_F(PolicyFile, CorruptOrMissingFileDoesNotRollBackPolicy)
{
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n1")));
    for (const char *text : {"", "[]", "{\"revision\":1", "{\"revision\":1}"}) {
        std::ofstream(path) << text;
        EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_UNREACHABLE, "; move it away"));
    }
    std::filesystem::remove(path);
    EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_UNREACHABLE, "No such file"));
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n2")));
    EXPECT_TRUE(reader.await_alarm_cleared(SL_AUTHORITY_UNREACHABLE));
    EXPECT_EQ(reader.policies.size(), 2u);
}

TEST_F(PolicyFile, ReadIsRetriedAfterDescriptorExhaustion)
{
    struct rlimit usual, tight;
    issuer.revoke("n1");
    Follower reader(issuer.store);
    int next = dup(0);
    close(next);
    getrlimit(RLIMIT_NOFILE, &usual);
    tight = usual;
    tight.rlim_cur = (rlim_t)next;
    setrlimit(RLIMIT_NOFILE, &tight);
    EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_UNREACHABLE, "Too many open files"));
    setrlimit(RLIMIT_NOFILE, &usual);
    EXPECT_TRUE(reader.await_revision(issuer.revision(1)));
    EXPECT_TRUE(reader.await_alarm_cleared(SL_AUTHORITY_UNREACHABLE));
}

TEST_F(PolicyFile, ReportsBadRecordAndAcceptsOthers)
{
    Authority stranger("file:" + path, 2);
    stranger.revoke("n1");
    issuer.writer.is_key_verified = true;
    issuer.revoke("n2");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_revision(issuer.revision(1)));
    EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_BAD_POLICY, "record 1 of " + path));
    issuer.revoke("n1");
    EXPECT_TRUE(reader.await_alarm_cleared(SL_AUTHORITY_BAD_POLICY));
    EXPECT_EQ(reader.policies.size(), 2u);
}

TEST_F(PolicyFile, InvalidRecordsMustBeReissuedRatherThanRestored)
{
    Authority("file:" + path, 2).revoke("n1");
    Follower reader(issuer.store);
    ASSERT_TRUE(reader.await_alarm(SL_AUTHORITY_LOST, "store reports revision"));
    EXPECT_NE(reader.alarms[SL_AUTHORITY_LOST].find("issue them again"), std::string::npos);
    issuer.writer.is_key_verified = true;
    issuer.revoke("n1");
    EXPECT_TRUE(reader.await_alarm_cleared(SL_AUTHORITY_LOST));
}

TEST(PolicyJson, TextAndBinaryValuesRoundTrip)
{
    Authority issuer("");
    for (const std::string &value : {std::string("grün"), std::string("\xff\x00\x01", 3),
                                     std::string("a\0b", 3), std::string()}) {
        char errbuf[SL_POLICY_ERRBUF_SIZE];
        struct sl_policy policy = issuer.sign("set/a", SL_POLICY_SET, SL_REVISION_MAX), back;
        policy.until_s = UINT32_MAX;
        policy.value_bytes = (uint16_t)value.size();
        memcpy(policy.value, value.data(), value.size());
        json_t *json = sl_policy_to_json(&policy);
        ASSERT_EQ(sl_policy_from_json(json, &back, errbuf, sizeof(errbuf)), 0) << errbuf;
        EXPECT_EQ(memcmp(&policy, &back, sizeof(policy)), 0);
        EXPECT_EQ(json_object_get(json, "value") != nullptr,
                  value != "\xff\x00\x01" && value.find('\0') == std::string::npos);
        json_decref(json);
    }
}

TEST(PolicyJson, RejectsMalformedRecords)
{
    const std::string signature = base64(std::string(SL_SIGNATURE_BYTES, 's'));
    const std::string good =
        R"({"key":"set/a","operation":"set","revision":1,"signer":"00ff","signature":")" +
        signature + "\"";
    struct sl_policy policy;
    char errbuf[SL_POLICY_ERRBUF_SIZE];
    auto read = [&](const std::string &text) {
        json_t *json = json_loads(text.c_str(), JSON_DECODE_ANY, nullptr);
        int error = sl_policy_from_json(json, &policy, errbuf, sizeof(errbuf));
        json_decref(json);
        return error;
    };
    EXPECT_EQ(read(good + "}"), 0);
    for (const std::string &bad :
         {std::string("7"), std::string("{}"), good + R"(,"revision":0})",
          good + R"(,"revision":-1})", good + R"(,"revision":"1"})", good + R"(,"until":-1})",
          good + R"(,"until":4294967296})", good + R"(,"operation":"forget"})",
          good + R"(,"value":1})", good + R"(,"value":"a","value_base64":"YQ=="})",
          good + R"(,"value_base64":"Y"})", good + R"(,"value":")" + std::string(2000, 'a') + "\"}",
          good + R"(,"key":")" + std::string(64, 'a') + "\"}", good + R"(,"signature":"YQ=="})",
          good + R"(,"signer":"0ff"})", good + R"(,"signer":"-0ff"})"})
        EXPECT_NE(read(bad), 0) << bad;
}
} // namespace
} // namespace authority
