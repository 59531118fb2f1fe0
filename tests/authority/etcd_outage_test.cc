// SPDX-License-Identifier: BSD-3-Clause
// Real etcd servers that stop, crash, hang, lose their leader or come back from a backup.
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>

#include "tests/authority/etcd_server.h"
#include "tests/authority/follower.h"

namespace authority
{
namespace
{
class EtcdOutage : public testing::Test
{
  protected:
    void SetUp() override
    {
        if (!has_etcd())
            GTEST_SKIP() << "etcd is not installed";
    }
    /* A deletion makes readers list all policy records. */
    static void list_again(Etcd &etcd)
    {
        etcd.put("/starling/murmuration/facts/set/a", "deleted soon");
        etcd.remove("/starling/murmuration/facts/set/a");
    }
};

TEST_F(EtcdOutage, ResumesAfterServerRestart)
{
    Etcd etcd;
    etcd.start();
    Authority issuer(etcd.endpoints());
    issuer.revoke("n1");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(issuer.revision(1)));
    for (int number : {SIGTERM, SIGKILL}) {
        etcd.server().signal(number);
        EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_UNREACHABLE, etcd.endpoints()));
        etcd.server().kill();
        etcd.start();
        uint64_t revision = issuer.revoke("n2");
        EXPECT_TRUE(reader.await_revision(revision));
        EXPECT_TRUE(reader.await_alarm_cleared(SL_AUTHORITY_UNREACHABLE));
    }
    EXPECT_EQ(reader.policies.size(), 3u);
}

TEST_F(EtcdOutage, HungServerRaisesAlarm)
{
    Etcd etcd;
    etcd.start();
    Authority issuer(etcd.endpoints());
    issuer.revoke("n1");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(issuer.revision(1)));
    etcd.server().signal(SIGSTOP);
    EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_UNREACHABLE, "Timeout"));
    etcd.server().signal(SIGCONT);
    EXPECT_TRUE(reader.await_alarm_cleared(SL_AUTHORITY_UNREACHABLE));
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n2")));
}

/* Without a majority, a server still answers requests that need no quorum. */
TEST_F(EtcdOutage, SurvivesOneServerFailureButNotQuorumLoss)
{
    Etcd etcd(3);
    etcd.start();
    Authority issuer(etcd.endpoints());
    issuer.revoke("n1");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(issuer.revision(1)));
    issuer.tries = 3; /* etcd may drop a write while it elects a leader */
    etcd.server(0).kill();
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n2")));
    etcd.server(1).kill();
    EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_UNREACHABLE, etcd.endpoints()));
    size_t heartbeats = reader.heartbeats.size();
    EXPECT_TRUE(reader.until("tries all servers",
                             [&, iterations = 0]() mutable { return ++iterations > 20; }));
    EXPECT_EQ(reader.heartbeats.size(), heartbeats);
    etcd.server(0).start();
    etcd.server(1).start();
    EXPECT_TRUE(reader.await_alarm_cleared(SL_AUTHORITY_UNREACHABLE));
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n3")));
}

TEST_F(EtcdOutage, RestoredBackupDoesNotRollBackPolicy)
{
    Etcd etcd;
    etcd.start();
    Authority issuer(etcd.endpoints());
    issuer.revoke("n1");
    etcd.server().kill();
    std::string data = etcd.server().data, copy = data + ".copy";
    std::filesystem::copy(data, copy, std::filesystem::copy_options::recursive);
    etcd.start();
    issuer.revoke("n2");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(issuer.revision(2)));
    etcd.server().kill();
    std::filesystem::remove_all(data);
    std::filesystem::rename(copy, data);
    etcd.start();
    EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_LOST, "ends at revision"));
    EXPECT_EQ(reader.policies.size(), 2u);
    while (time(nullptr) <= (time_t)issuer.revision(2))
        usleep(10000); /* a real restore never follows the last write immediately */
    EXPECT_GT(issuer.revoke("n3"), issuer.revision(2));
    EXPECT_TRUE(reader.await_revision(issuer.revision(3)));
    reader.set_known_revision(issuer.revision(3), 3); /* as the other members do */
    list_again(etcd);
    EXPECT_TRUE(
        reader.await_alarm(SL_AUTHORITY_LOST, "has 2 signed records, but previously had 3"));
    issuer.revoke("n2");
    list_again(etcd);
    EXPECT_TRUE(reader.await_alarm_cleared(SL_AUTHORITY_LOST));
}

TEST_F(EtcdOutage, NewReaderDetectsMissingRecords)
{
    Etcd etcd;
    etcd.start();
    Authority issuer(etcd.endpoints());
    issuer.revoke("n1");
    Follower late(issuer.store);
    late.set_known_revision(issuer.revision(1) + 1);
    EXPECT_TRUE(late.await_alarm(SL_AUTHORITY_LOST, "ends at revision"));
    EXPECT_TRUE(late.await_complete(issuer.revision(1)));
    issuer.revoke("n2");
    etcd.remove("/starling/murmuration/facts/member/n2");
    Follower later(issuer.store);
    EXPECT_TRUE(later.await_alarm(SL_AUTHORITY_LOST, "store reports revision"));
    EXPECT_TRUE(later.await_complete(issuer.revision(2)));
    issuer.revoke("n2");
    EXPECT_TRUE(later.await_revision(issuer.revision(3)));
    list_again(etcd);
    EXPECT_TRUE(later.await_alarm_cleared(SL_AUTHORITY_LOST));
}

TEST_F(EtcdOutage, EndpointsOfDifferentClustersRaiseAlarm)
{
    Etcd etcds[2];
    for (Etcd &etcd : etcds) {
        etcd.start();
        Authority(etcd.endpoints()).revoke("n" + std::to_string(etcd.server().client_port));
    }
    Authority both(etcds[0].endpoints() + "," + etcds[1].endpoints());
    Follower reader(both.store);
    EXPECT_TRUE(reader.until("receives one of them", [&] { return !reader.policies.empty(); }));
    ASSERT_EQ(reader.policies.size(), 1u);
    size_t first = etcds[1].endpoints().find(reader.policies[0].key + sizeof("member/n") - 1) !=
                   std::string::npos;
    etcds[first].server().kill();
    EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_CLUSTER_MISMATCH, "different etcd clusters"));
    EXPECT_EQ(reader.policies.size(), 2u);
    list_again(etcds[!first]);
    EXPECT_TRUE(reader.await_alarm_cleared(
        SL_AUTHORITY_CLUSTER_MISMATCH)); /* the other one does not answer */
    Authority one(etcds[!first].endpoints());
    Follower next(one.store);
    EXPECT_TRUE(next.until("has all of one", [&] { return !next.heartbeats.empty(); }));
    EXPECT_EQ(next.alarms.count(SL_AUTHORITY_CLUSTER_MISMATCH), 0u);
}

TEST_F(EtcdOutage, ReplacedClusterDoesNotRollBackPolicy)
{
    Etcd etcd;
    etcd.start();
    Authority issuer(etcd.endpoints());
    issuer.revoke("n1");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(issuer.revision(1)));
    etcd.server().kill();
    std::filesystem::remove_all(etcd.server().data);
    etcd.start();
    EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_LOST, "ends at revision 0"));
    const struct sl_policy known = reader.policies[0];
    struct sl_writer restorer = {};
    struct sl_policy policy = known;
    restorer.store = &issuer.store;
    EXPECT_EQ(sl_writer_put_policy(&restorer, &policy), 0) << restorer.errbuf;
    EXPECT_TRUE(reader.await_alarm_cleared(SL_AUTHORITY_LOST));
    EXPECT_TRUE(reader.await_complete(issuer.revision(1)));
    EXPECT_EQ(reader.policies.size(), 1u);
}
} // namespace
} // namespace authority
