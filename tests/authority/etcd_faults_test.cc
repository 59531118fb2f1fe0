// SPDX-License-Identifier: BSD-3-Clause
// A watch that loses, repeats or delays a real etcd's messages, or that ends silently.
#include <gtest/gtest.h>

#include "tests/authority/etcd_server.h"
#include "tests/authority/fault_proxy.h"
#include "tests/authority/follower.h"

namespace authority
{
namespace
{
bool has_events(const std::string &line)
{
    return line.find("\"events\"") != std::string::npos;
}

class EtcdFaults : public testing::Test
{
  protected:
    void SetUp() override
    {
        if (!has_etcd())
            GTEST_SKIP() << "etcd is not installed";
        etcd.start();
        issuer.revoke("n1");
        proxy = std::make_unique<FaultProxy>(etcd.server().client_port);
        Authority through(proxy->url());
        reader = std::make_unique<Follower>(through.store);
        EXPECT_TRUE(
            reader->until("watches", [&] { return proxy->has_received("\"created\":true"); }));
        EXPECT_TRUE(reader->await_complete(issuer.revision(1)));
    }

    Etcd etcd;
    Authority issuer{etcd.endpoints()};
    std::unique_ptr<FaultProxy> proxy;
    std::unique_ptr<Follower> reader;
};

/*
 * Relays must not list all records on every write. A list is only needed occasionally, when a
 * heartbeat overtakes the watch.
 */
TEST_F(EtcdFaults, RevisionGapsRarelyTriggerRelistingOfAllRecords)
{
    const int requests = proxy->count_requests("\"limit\"");
    uint64_t last = issuer.revision(1);
    for (int i = 0; i < 20; i++) {
        issuer.writer.known_revision = last + 1000; /* as if some time had gone by */
        last = issuer.revoke("n2");
        EXPECT_TRUE(reader->await_revision(last));
    }
    EXPECT_LT(proxy->count_requests("\"limit\"") - requests, 5);
}

TEST_F(EtcdFaults, LostEventIsDetectedAndFetched)
{
    proxy->set([](const std::string &line) {
        return has_events(line) ? std::vector<std::string>{} : std::vector<std::string>{line};
    });
    issuer.revoke("n2");
    EXPECT_TRUE(reader->await_revision(issuer.revision(2)));
    EXPECT_TRUE(reader->await_complete(issuer.revision(2)));
    EXPECT_TRUE(reader->alarms.empty());
}

TEST_F(EtcdFaults, DuplicateEventIsDeliveredOnce)
{
    proxy->set([](const std::string &line) { return std::vector<std::string>{line, line}; });
    issuer.revoke("n2");
    issuer.revoke("n3");
    EXPECT_TRUE(reader->await_complete(issuer.revision(3)));
    EXPECT_EQ(reader->policies.size(), 3u);
}

TEST_F(EtcdFaults, ReorderedEventDoesNotRollBackPolicy)
{
    std::string held;
    proxy->set([&held](const std::string &line) {
        if (!has_events(line))
            return std::vector<std::string>{line};
        std::vector<std::string> out;
        if (!held.empty())
            out = {line, held};
        held = line;
        return out;
    });
    issuer.revoke("n2");
    issuer.write("member/n2", SL_POLICY_ALLOW);
    EXPECT_TRUE(reader->await_revision(issuer.revision(3)));
    EXPECT_TRUE(reader->await_complete(issuer.revision(3)));
}

TEST_F(EtcdFaults, SilentWatchIsRecreatedAfterCompaction)
{
    proxy->set([](const std::string &) { return std::vector<std::string>{}; });
    issuer.revoke("n2");
    EXPECT_TRUE(reader->await_revision(issuer.revision(2))); /* found by relisting */
    issuer.revoke("n3");
    etcd.compact();
    EXPECT_TRUE(reader->until("watches from a revision that is gone",
                              [&] { return proxy->has_received("\"compact_revision\""); }));
    proxy->set([](const std::string &line) { return std::vector<std::string>{line}; });
    issuer.revoke("n4");
    EXPECT_TRUE(reader->await_revision(issuer.revision(4)));
    EXPECT_TRUE(reader->await_complete(issuer.revision(4)));
}

/* A deletion makes the reader list all policy records. */
TEST_F(EtcdFaults, SlowListDoesNotCauseBusyLoop)
{
    int iterations = 0;
    proxy->hold_lists(true);
    etcd.remove("/starling/murmuration/facts/member/n1");
    EXPECT_TRUE(reader->until("lists", [&] { return proxy->has_held_list(); }));
    etcd.put("/starling/murmuration/facts/set/a", "deleted soon");
    etcd.remove("/starling/murmuration/facts/set/a");
    size_t heartbeats = reader->heartbeats.size();
    EXPECT_TRUE(reader->until("goes on", [&] {
        iterations++;
        return reader->heartbeats.size() > heartbeats + 1;
    }));
    EXPECT_LT(iterations, 1000);
    proxy->hold_lists(false);
    EXPECT_TRUE(reader->await_alarm_cleared(SL_AUTHORITY_BAD_POLICY));
}

TEST_F(EtcdFaults, StaleListDoesNotRestartWatch)
{
    proxy->hold_lists(true);
    etcd.remove("/starling/murmuration/facts/member/n1");
    EXPECT_TRUE(reader->until("lists", [&] { return proxy->has_held_list(); }));
    issuer.revoke("n2");
    EXPECT_TRUE(reader->await_complete(issuer.revision(2)));
    proxy->hold_lists(false);
    size_t heartbeats = reader->heartbeats.size();
    EXPECT_TRUE(
        reader->until("goes on", [&] { return reader->heartbeats.size() > heartbeats + 3; }));
    EXPECT_EQ(proxy->count_received("\"created\":true"), 1);
}

TEST_F(EtcdFaults, NewSessionDoesNotUseIdleConnectionsOfFailedOne)
{
    const auto await_heartbeats = [&] {
        const size_t count = reader->heartbeats.size();
        return reader->until("goes on", [&] { return reader->heartbeats.size() > count + 1; });
    };
    /* A heartbeat during a listing opens a second connection. */
    proxy->hold_lists(true);
    etcd.remove("/starling/murmuration/facts/member/n1");
    EXPECT_TRUE(reader->until("lists", [&] { return proxy->has_held_list(); }));
    EXPECT_TRUE(await_heartbeats());
    proxy->hold_lists(false);
    EXPECT_TRUE(reader->await_alarm(SL_AUTHORITY_LOST, "policy store"));
    proxy->silence_all();
    EXPECT_TRUE(reader->await_revision(issuer.revoke("n2")));
    EXPECT_EQ(proxy->count_dropped("POST "), 1);
}

/* Newer servers ignore the progress requests of a watch that starts in the future. */
TEST_F(EtcdFaults, WatchStartsAndRestartsAtRevisionThatStoreHasReached)
{
    const auto count_watches_from_now = [&] {
        return proxy->count_requests(R"("start_revision":")" + std::to_string(etcd.revision()) +
                                     '"');
    };
    EXPECT_EQ(count_watches_from_now(), 1);
    issuer.revoke("n2");
    EXPECT_TRUE(reader->until("is notified", [&] {
        return proxy->has_received(base64("/starling/murmuration/facts/member/n2"));
    }));
    proxy->set([](const std::string &) { return std::vector<std::string>{}; });
    EXPECT_TRUE(reader->until("watches again",
                              [&] { return proxy->count_received("\"created\":true") > 1; }));
    EXPECT_EQ(count_watches_from_now(), 1);
}

TEST_F(EtcdFaults, ReconnectsAfterConnectionLoss)
{
    proxy->disconnect_all();
    issuer.revoke("n2");
    EXPECT_TRUE(reader->await_revision(issuer.revision(2)));
    EXPECT_TRUE(reader->await_complete(issuer.revision(2)));
    EXPECT_TRUE(reader->alarms.empty());
}
} // namespace
} // namespace authority
