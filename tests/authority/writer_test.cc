// SPDX-License-Identifier: BSD-3-Clause
// Writing facts to a file and to a real etcd.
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
    EXPECT_EQ(sl_writer_put(&wrong.writer, &policy), -EPERM);
    EXPECT_NE(std::string(wrong.writer.why).find("check --authority"), std::string::npos)
        << wrong.writer.why;
}

class Writer : public testing::TestWithParam<Kind>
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
        place = etcd ? etcd->place() : "file:" + folder.path + "/facts.json";
    }

    void lose_all()
    {
        if (!etcd) {
            std::filesystem::remove(place.substr(5));
            return;
        }
        for (const char *key : {"revision", "facts/member/n1", "facts/member/n2"})
            etcd->remove("/starling/murmuration/" + std::string(key));
    }
    /* Puts a fact that another key signed into the store. */
    void forge(uint64_t revision)
    {
        Authority stranger(place, 2);
        struct sl_policy forged = stranger.sign("member/n1", SL_POLICY_ALLOW, revision);
        struct sl_writer writer = {};
        writer.store = &stranger.store;
        writer.is_right_key = true;
        EXPECT_EQ(sl_writer_put(&writer, &forged), 0) << writer.why;
    }

    Folder folder;
    std::optional<Etcd> etcd;
    std::string place;
};

TEST_P(Writer, GivesEachRevisionOnceWhoeverElseWrites)
{
    const int writers = 4, policies = 10;
    const uint64_t begun_s = (uint64_t)time(nullptr);
    std::vector<uint64_t> given(writers * policies);
    std::vector<std::thread> threads;
    for (int i = 0; i < writers; i++)
        threads.emplace_back([&, i] {
            Authority owner(place);
            owner.tries = writers * policies; // a writer that loses each race is asked to try again
            for (int k = 0; k < policies; k++)
                given[i * policies + k] =
                    owner.write("set/" + std::to_string(k), SL_POLICY_SET, std::to_string(i));
        });
    for (std::thread &thread : threads)
        thread.join();
    std::sort(given.begin(), given.end());
    EXPECT_EQ(std::adjacent_find(given.begin(), given.end()), given.end());
    EXPECT_GE(given.front(), begun_s);
}

TEST_P(Writer, GoesOnFromTheGreatestRevisionThatANodeKnows)
{
    Authority owner(place);
    const uint64_t ahead = owner.revoke("n1") + 1000;
    owner.writer.known = ahead;
    EXPECT_EQ(owner.revoke("n2"), ahead + 1);
    owner.writer.known = 0;
    EXPECT_EQ(owner.revoke("n3"), ahead + 2);
}

TEST_P(Writer, NumbersByTheTimeWhenTheStoreHasLostAll)
{
    Authority owner(place);
    owner.revoke("n1");
    owner.revoke("n2");
    EXPECT_FALSE(owner.writer.is_first);
    lose_all();
    const uint64_t now_s = (uint64_t)time(nullptr);
    EXPECT_GE(owner.revoke("n1"), now_s);
    EXPECT_TRUE(owner.writer.is_first);
}

TEST_P(Writer, SaysWhichPolicyItReplaced)
{
    Authority owner(place);
    owner.revoke("n1");
    EXPECT_EQ(owner.writer.replaced, SL_POLICY_OPERATIONS);
    owner.write("member/n1", SL_POLICY_ALLOW);
    EXPECT_EQ(owner.writer.replaced, SL_POLICY_REVOKE);
}

TEST_P(Writer, WritesNothingAmongThePoliciesOfAnotherAuthority)
{
    Authority owner(place), stranger(place, 2);
    owner.revoke("n1");
    for (const char *key : {"member/n1", "member/n2"})
        expect_refusal(stranger, key);
    Follower reader(owner.store);
    EXPECT_TRUE(reader.is_complete(owner.revision(1)));
    EXPECT_EQ(reader.policies.size(), 1u);
}

TEST_P(Writer, WritesASignedPolicyBackUnlessThereIsANewerOne)
{
    Authority owner(place);
    struct sl_policy old = owner.sign("member/n1", SL_POLICY_ALLOW, 3);
    struct sl_policy latest = owner.sign("member/n1", SL_POLICY_REVOKE, 5);
    struct sl_writer writer = {};
    writer.store = &owner.store;
    EXPECT_EQ(sl_writer_put(&writer, &latest), 0);
    EXPECT_EQ(sl_writer_put(&writer, &old), 0);
    Follower reader(owner.store);
    EXPECT_TRUE(reader.is_complete(5));
    ASSERT_EQ(reader.policies.size(), 1u);
    EXPECT_EQ(reader.policies[0].operation, SL_POLICY_REVOKE);
}

TEST_P(Writer, WritesOverOneForgedPolicyAndDoesNotGoOnFromItsRevision)
{
    Authority owner(place);
    owner.revoke("n2");
    forge(owner.revision(1) + (1u << 19));
    struct sl_policy good = owner.sign("member/n1", SL_POLICY_REVOKE, owner.revision(1) + 5);
    struct sl_writer writer = {};
    writer.store = &owner.store;
    EXPECT_EQ(sl_writer_put(&writer, &good), 0) << writer.why;
    Follower reader(owner.store);
    EXPECT_TRUE(reader.hears(good.revision));
}

TEST_P(Writer, RefusesToFollowACounterThatLeaps)
{
    Authority owner(place);
    owner.revoke("n2");
    forge(SL_REVISION_MAX - 1);
    struct sl_policy policy = owner.sign("member/n1", SL_POLICY_REVOKE, 1);
    EXPECT_EQ(sl_writer_put(&owner.writer, &policy), -ERANGE);
    EXPECT_NE(std::string(owner.writer.why).find("reports revision 17179869183"), std::string::npos)
        << owner.writer.why;
}

INSTANTIATE_TEST_SUITE_P(Stores, Writer, testing::Values(FILE_STORE, ETCD_STORE),
                         [](const auto &kind) {
                             return kind.param == FILE_STORE ? "File" : "Etcd";
                         });

/* In etcd each cluster has keys of its own. */
TEST(WriterErrors, AFileOfAnotherClusterIsLeftAsItIs)
{
    Folder folder;
    Authority owner("file:" + folder.path + "/facts.json"), mistaken = owner;
    owner.revoke("n1");
    strcpy(mistaken.store.cluster, "murmurations");
    expect_refusal(mistaken, "member/n1");
}

TEST(WriterErrors, WhatAKilledWriterLeftIsRemovedByTheNext)
{
    Folder folder;
    Authority owner("file:" + folder.path + "/facts.json");
    std::ofstream(folder.path + "/facts.json.new") << "{\"revision\"";
    owner.revoke("n1");
    std::filesystem::directory_iterator files(folder.path);
    EXPECT_EQ(std::distance(begin(files), end(files)), 1);
}

/* A call of etcd lasts 3 s at most, unless the writer may wait for longer. */
TEST(WriterErrors, AServerThatHangsIsWaitedForAsLongAsIsWished)
{
    if (!has_etcd())
        GTEST_SKIP() << "etcd is not installed";
    Etcd etcd;
    etcd.start();
    Authority owner(etcd.place());
    etcd.server().signal(SIGSTOP);
    owner.writer.timeout_ms = 60000;
    std::thread waker([&] {
        std::this_thread::sleep_for(std::chrono::milliseconds(3500));
        etcd.server().signal(SIGCONT);
    });
    EXPECT_NE(owner.revoke("n1"), 0u);
    waker.join();
}

TEST(Revision, IsTheTimeOrOneMoreThanTheLast)
{
    const uint64_t now_s = 1800000000;
    EXPECT_EQ(sl_revision_next(0, now_s), now_s);
    EXPECT_EQ(sl_revision_next(7, now_s), now_s);
    EXPECT_EQ(sl_revision_next(now_s - 1, now_s), now_s);
    EXPECT_EQ(sl_revision_next(now_s, now_s), now_s + 1);
    EXPECT_EQ(sl_revision_next(now_s + 9, now_s), now_s + 10);
}

TEST(Revision, IsNotMadeFromAClockThatIsNotSet)
{
    EXPECT_EQ(sl_revision_next(7, 1000), 0u);
    EXPECT_EQ(sl_revision_next(7, UINT32_MAX + 1ull), 0u);
    EXPECT_NE(sl_revision_next(7, UINT32_MAX), 0u);
}

/* The writer retries, because the answer to a successful write may be lost. */
TEST(WriterErrors, AWriteThatTheServerRefusesIsTriedOnceMore)
{
    if (!has_etcd())
        GTEST_SKIP() << "etcd is not installed";
    Etcd etcd(1, {"--max-request-bytes=400"});
    etcd.start();
    FaultProxy proxy(etcd.server().client_port);
    Authority owner(proxy.url());
    struct sl_policy policy = owner.sign("set/a", SL_POLICY_SET, 1);
    policy.value_bytes = 900;
    owner.writer.store = &owner.store;
    EXPECT_NE(sl_writer_put(&owner.writer, &policy), 0);
    EXPECT_NE(std::string(owner.writer.why).find("too large"), std::string::npos)
        << owner.writer.why;
    EXPECT_EQ(proxy.times_asked("POST /v3/kv/txn "), 4); /* each reads before it writes */
}

TEST(WriterErrors, SayWhereAndWhy)
{
    Folder folder;
    std::string path = folder.path + "/facts.json";
    std::ofstream(path) << "{";
    for (const auto &[place, why] : std::vector<std::pair<std::string, std::string>>{
             {"http://127.0.0.1:" + std::to_string(free_ports(1)[0]), "connect to server"},
             {"file:/nowhere/facts.json", "/nowhere: No such file"},
             {"file:" + path, "is damaged: it is not JSON"}}) {
        Authority owner(place);
        struct sl_policy policy = owner.sign("member/n1", SL_POLICY_REVOKE, 1);
        owner.writer.store = &owner.store;
        EXPECT_NE(sl_writer_put(&owner.writer, &policy), 0);
        EXPECT_NE(std::string(owner.writer.why).find(why), std::string::npos) << owner.writer.why;
    }
}
} // namespace
} // namespace authority
