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
        owner.revoke("n1");
        proxy = std::make_unique<FaultProxy>(etcd.server().client_port);
        Authority through(proxy->url());
        reader = std::make_unique<Follower>(through.store);
        EXPECT_TRUE(reader->until("watches", [&] { return proxy->heard("\"created\":true"); }));
        EXPECT_TRUE(reader->is_complete(owner.revision(1)));
    }

    Etcd etcd;
    Authority owner{etcd.place()};
    std::unique_ptr<FaultProxy> proxy;
    std::unique_ptr<Follower> reader;
};

/* Otherwise each relay would read all facts whenever one is written. That happens only now and
 * then, when a heartbeat overtakes the watch. */
TEST_F(EtcdFaults, NewPoliciesNeedNoLists)
{
    const int asked = proxy->times_asked("\"limit\"");
    uint64_t last = owner.revision(1);
    for (int i = 0; i < 20; i++) {
        owner.writer.known = last + 1000; /* as if some time had gone by */
        last = owner.revoke("n2");
        EXPECT_TRUE(reader->hears(last));
    }
    EXPECT_LT(proxy->times_asked("\"limit\"") - asked, 5);
}

TEST_F(EtcdFaults, ALostEventIsMissedAndRead)
{
    proxy->set([](const std::string &line) {
        return has_events(line) ? std::vector<std::string>{} : std::vector<std::string>{line};
    });
    owner.revoke("n2");
    EXPECT_TRUE(reader->hears(owner.revision(2)));
    EXPECT_TRUE(reader->is_complete(owner.revision(2)));
    EXPECT_TRUE(reader->alarms.empty());
}

TEST_F(EtcdFaults, ARepeatedEventIsOnePolicy)
{
    proxy->set([](const std::string &line) { return std::vector<std::string>{line, line}; });
    owner.revoke("n2");
    owner.revoke("n3");
    EXPECT_TRUE(reader->is_complete(owner.revision(3)));
    EXPECT_EQ(reader->policies.size(), 3u);
}

TEST_F(EtcdFaults, ALateEventTakesNothingBack)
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
    owner.revoke("n2");
    owner.write("member/n2", SL_POLICY_ALLOW);
    EXPECT_TRUE(reader->hears(owner.revision(3)));
    EXPECT_TRUE(reader->is_complete(owner.revision(3)));
}

TEST_F(EtcdFaults, ASilentWatchIsMadeAnewAlsoAfterACompaction)
{
    proxy->set([](const std::string &) { return std::vector<std::string>{}; });
    owner.revoke("n2");
    EXPECT_TRUE(reader->hears(owner.revision(2))); /* by a list */
    owner.revoke("n3");
    etcd.compact();
    EXPECT_TRUE(reader->until("watches from a revision that is gone",
                              [&] { return proxy->heard("\"compact_revision\""); }));
    proxy->set([](const std::string &line) { return std::vector<std::string>{line}; });
    owner.revoke("n4");
    EXPECT_TRUE(reader->hears(owner.revision(4)));
    EXPECT_TRUE(reader->is_complete(owner.revision(4)));
}

/* A deletion makes the reader list all facts. */
TEST_F(EtcdFaults, ASlowListIsWaitedForWithoutHaste)
{
    int turns = 0;
    proxy->hold_lists(true);
    etcd.remove("/starling/murmuration/facts/member/n1");
    EXPECT_TRUE(reader->until("lists", [&] { return proxy->has_held_list(); }));
    etcd.put("/starling/murmuration/facts/set/a", "deleted soon");
    etcd.remove("/starling/murmuration/facts/set/a");
    size_t heartbeats = reader->heartbeats.size();
    EXPECT_TRUE(reader->until("goes on", [&] {
        turns++;
        return reader->heartbeats.size() > heartbeats + 1;
    }));
    EXPECT_LT(turns, 1000);
    proxy->hold_lists(false);
    EXPECT_TRUE(reader->recovers(SL_AUTHORITY_BAD_POLICY));
}

TEST_F(EtcdFaults, ASlowListMayBeOlderThanWhatWasReadMeanwhile)
{
    proxy->hold_lists(true);
    etcd.remove("/starling/murmuration/facts/member/n1");
    EXPECT_TRUE(reader->until("lists", [&] { return proxy->has_held_list(); }));
    owner.revoke("n2");
    EXPECT_TRUE(reader->is_complete(owner.revision(2)));
    proxy->hold_lists(false);
    size_t heartbeats = reader->heartbeats.size();
    EXPECT_TRUE(
        reader->until("goes on", [&] { return reader->heartbeats.size() > heartbeats + 3; }));
    EXPECT_EQ(proxy->times_heard("\"created\":true"), 1);
}

TEST_F(EtcdFaults, ACutConnectionIsMadeAnew)
{
    proxy->cut();
    owner.revoke("n2");
    EXPECT_TRUE(reader->hears(owner.revision(2)));
    EXPECT_TRUE(reader->is_complete(owner.revision(2)));
    EXPECT_TRUE(reader->alarms.empty());
}
} // namespace
} // namespace authority
