// SPDX-License-Identifier: BSD-3-Clause
// Writing policy records to a file and to a real etcd.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <thread>

#include "tests/authority/etcd_server.h"
#include "tests/authority/fault_proxy.h"
#include "tests/authority/follower.h"

namespace authority
{
namespace
{
enum Kind { FILE_STORE, ETCD_STORE };

void expect_refusal(Authority &wrong, const char *key)
{
    struct sl_policy policy = wrong.sign(key, SL_POLICY_ALLOW, 1);
    wrong.writer.store = &wrong.store;
    EXPECT_EQ(sl_writer_put_policy(&wrong.writer, &policy), -EPERM);
    EXPECT_NE(std::string(wrong.writer.errbuf).find("check --authority"), std::string::npos)
        << wrong.writer.errbuf;
}

class PolicyWriter : public testing::TestWithParam<Kind>
{
  protected:
    void SetUp() override
    {
        if (GetParam() == ETCD_STORE && !has_etcd())
            GTEST_SKIP() << "etcd is not installed";
        if (GetParam() == ETCD_STORE) {
            etcd.emplace();
            etcd->start();
        }
        url = etcd ? etcd->endpoints() : "file:" + directory.path + "/facts.json";
    }

    void lose_all()
    {
        if (!etcd) {
            std::filesystem::remove(url.substr(5));
            return;
        }
        for (const char *key : {"revision", "facts/member/n1", "facts/member/n2"})
            etcd->remove("/starling/murmuration/" + std::string(key));
    }
    /* Stores a policy record signed with the wrong key. */
    void forge(uint64_t revision)
    {
        Authority stranger(url, 2);
        struct sl_policy forged = stranger.sign("member/n1", SL_POLICY_ALLOW, revision);
        struct sl_writer writer = {};
        writer.store = &stranger.store;
        writer.is_key_verified = true;
        EXPECT_EQ(sl_writer_put_policy(&writer, &forged), 0) << writer.errbuf;
    }

    TempDirectory directory;
    std::optional<Etcd> etcd;
    std::string url;
};

TEST_P(PolicyWriter, ConcurrentWritersGetUniqueRevisions)
{
    const int writers = 4, policies = 10;
    const uint64_t begun_s = (uint64_t)time(nullptr);
    std::vector<uint64_t> revisions(writers * policies);
    std::vector<std::thread> threads;
    for (int i = 0; i < writers; i++)
        threads.emplace_back([&, i] {
            Authority issuer(url);
            issuer.tries =
                writers * policies; // a writer that loses each race is asked to try again
            for (int k = 0; k < policies; k++)
                revisions[i * policies + k] =
                    issuer.write("set/" + std::to_string(k), SL_POLICY_SET, std::to_string(i));
        });
    for (std::thread &thread : threads)
        thread.join();
    std::sort(revisions.begin(), revisions.end());
    EXPECT_EQ(std::adjacent_find(revisions.begin(), revisions.end()), revisions.end());
    EXPECT_GE(revisions.front(), begun_s);
}

TEST_P(PolicyWriter, ContinuesFromHighestKnownRevision)
{
    Authority issuer(url);
    const uint64_t ahead = issuer.revoke("n1") + 1000;
    issuer.writer.known_revision = ahead;
    EXPECT_EQ(issuer.revoke("n2"), ahead + 1);
    issuer.writer.known_revision = 0;
    EXPECT_EQ(issuer.revoke("n3"), ahead + 2);
}

TEST_P(PolicyWriter, UsesTimeAsRevisionAfterDataLoss)
{
    Authority issuer(url);
    issuer.revoke("n1");
    issuer.revoke("n2");
    EXPECT_FALSE(issuer.writer.is_first);
    lose_all();
    const uint64_t now_s = (uint64_t)time(nullptr);
    EXPECT_GE(issuer.revoke("n1"), now_s);
    EXPECT_TRUE(issuer.writer.is_first);
}

TEST_P(PolicyWriter, ReportsWhetherOverwrittenRecordWasRevocation)
{
    Authority issuer(url);
    issuer.revoke("n1");
    EXPECT_EQ(issuer.writer.replaced, SL_POLICY_OPERATIONS);
    issuer.write("member/n1", SL_POLICY_ALLOW);
    EXPECT_EQ(issuer.writer.replaced, SL_POLICY_REVOKE);
}

TEST_P(PolicyWriter, RejectsStoreOfAnotherAuthority)
{
    Authority issuer(url), stranger(url, 2);
    issuer.revoke("n1");
    for (const char *key : {"member/n1", "member/n2"})
        expect_refusal(stranger, key);
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(issuer.revision(1)));
    EXPECT_EQ(reader.policies.size(), 1u);
}

TEST_P(PolicyWriter, RestoresSignedRecordUnlessSuperseded)
{
    Authority issuer(url);
    struct sl_policy old = issuer.sign("member/n1", SL_POLICY_ALLOW, 3);
    struct sl_policy latest = issuer.sign("member/n1", SL_POLICY_REVOKE, 5);
    struct sl_writer writer = {};
    writer.store = &issuer.store;
    EXPECT_EQ(sl_writer_put_policy(&writer, &latest), 0);
    EXPECT_EQ(sl_writer_put_policy(&writer, &old), 0);
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(5));
    ASSERT_EQ(reader.policies.size(), 1u);
    EXPECT_EQ(reader.policies[0].operation, SL_POLICY_REVOKE);
}

TEST_P(PolicyWriter, OverwritesForgedRecordAndIgnoresItsRevision)
{
    Authority issuer(url);
    issuer.revoke("n2");
    forge(issuer.revision(1) + (1u << 19));
    struct sl_policy good = issuer.sign("member/n1", SL_POLICY_REVOKE, issuer.revision(1) + 5);
    struct sl_writer writer = {};
    writer.store = &issuer.store;
    EXPECT_EQ(sl_writer_put_policy(&writer, &good), 0) << writer.errbuf;
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_revision(good.revision));
}

TEST_P(PolicyWriter, RejectsImplausibleRevisionJump)
{
    Authority issuer(url);
    issuer.revoke("n2");
    forge(SL_REVISION_MAX - 1);
    struct sl_policy policy = issuer.sign("member/n1", SL_POLICY_REVOKE, 1);
    EXPECT_EQ(sl_writer_put_policy(&issuer.writer, &policy), -ERANGE);
    EXPECT_NE(std::string(issuer.writer.errbuf).find("reports revision 17179869183"),
              std::string::npos)
        << issuer.writer.errbuf;
}

INSTANTIATE_TEST_SUITE_P(Stores, PolicyWriter, testing::Values(FILE_STORE, ETCD_STORE),
                         [](const auto &kind) {
                             return kind.param == FILE_STORE ? "File" : "Etcd";
                         });

/* Applies only to file stores: in etcd, each cluster has its own key prefix. */
TEST(PolicyWriterErrors, RejectsFileOfAnotherCluster)
{
    TempDirectory directory;
    Authority issuer("file:" + directory.path + "/facts.json"), mistaken = issuer;
    issuer.revoke("n1");
    strcpy(mistaken.store.cluster, "murmurations");
    expect_refusal(mistaken, "member/n1");
}

TEST(PolicyWriterErrors, RemovesStaleTemporaryFile)
{
    TempDirectory directory;
    Authority issuer("file:" + directory.path + "/facts.json");
    std::ofstream(directory.path + "/facts.json.new") << "{\"revision\"";
    issuer.revoke("n1");
    std::filesystem::directory_iterator files(directory.path);
    EXPECT_EQ(std::distance(begin(files), end(files)), 1);
}

/* An etcd call times out after 3 s unless the writer's timeout is longer. */
TEST(PolicyWriterErrors, WaitsForHungServerUntilTimeout)
{
    if (!has_etcd())
        GTEST_SKIP() << "etcd is not installed";
    Etcd etcd;
    etcd.start();
    Authority issuer(etcd.endpoints());
    etcd.server().signal(SIGSTOP);
    issuer.writer.timeout_ms = 60000;
    std::thread waker([&] {
        std::this_thread::sleep_for(std::chrono::milliseconds(3500));
        etcd.server().signal(SIGCONT);
    });
    EXPECT_NE(issuer.revoke("n1"), 0u);
    waker.join();
}

TEST(PolicyRevision, IsMaxOfTimeAndPreviousPlusOne)
{
    const uint64_t now_s = 1800000000;
    EXPECT_EQ(sl_revision_next(0, now_s), now_s);
    EXPECT_EQ(sl_revision_next(7, now_s), now_s);
    EXPECT_EQ(sl_revision_next(now_s - 1, now_s), now_s);
    EXPECT_EQ(sl_revision_next(now_s, now_s), now_s + 1);
    EXPECT_EQ(sl_revision_next(now_s + 9, now_s), now_s + 10);
}

TEST(PolicyRevision, RejectsImplausibleClock)
{
    EXPECT_EQ(sl_revision_next(7, 1000), 0u);
    EXPECT_EQ(sl_revision_next(7, UINT32_MAX + 1ull), 0u);
    EXPECT_NE(sl_revision_next(7, UINT32_MAX), 0u);
}

/* The writer retries, because the answer to a successful write may be lost. */
TEST(PolicyWriterErrors, RejectedWriteIsRetriedOnce)
{
    if (!has_etcd())
        GTEST_SKIP() << "etcd is not installed";
    Etcd etcd(1, {"--max-request-bytes=400"});
    etcd.start();
    FaultProxy proxy(etcd.server().client_port);
    Authority issuer(proxy.url());
    struct sl_policy policy = issuer.sign("set/a", SL_POLICY_SET, 1);
    policy.value_bytes = 900;
    issuer.writer.store = &issuer.store;
    EXPECT_NE(sl_writer_put_policy(&issuer.writer, &policy), 0);
    EXPECT_NE(std::string(issuer.writer.errbuf).find("too large"), std::string::npos)
        << issuer.writer.errbuf;
    EXPECT_EQ(proxy.count_requests("POST /v3/kv/txn "), 4); /* each reads before it writes */
}

TEST(PolicyWriterErrors, MessageStatesCause)
{
    TempDirectory directory;
    std::string path = directory.path + "/facts.json";
    std::ofstream(path) << "{";
    for (const auto &[url, reason] : std::vector<std::pair<std::string, std::string>>{
             {"http://127.0.0.1:1", "connect to server"},
             {"file:/nowhere/facts.json", "/nowhere: No such file"},
             {"file:" + path, "is damaged: it is not JSON"}}) {
        Authority issuer(url);
        struct sl_policy policy = issuer.sign("member/n1", SL_POLICY_REVOKE, 1);
        issuer.writer.store = &issuer.store;
        EXPECT_NE(sl_writer_put_policy(&issuer.writer, &policy), 0);
        EXPECT_NE(std::string(issuer.writer.errbuf).find(reason), std::string::npos)
            << issuer.writer.errbuf;
    }
}
} // namespace
} // namespace authority
