// SPDX-License-Identifier: BSD-3-Clause
// Freshness of policy records, selection of the relays that read the authority's store, and
// behavior when no node can reach it.
#include "lib/host/service.h"
#include "lib/modules/authority/heartbeats.h"
#include "tests/unit/modules/authority/policies_fixture.h"

namespace
{

class PolicyFreshness : public PoliciesCluster
{
  protected:
    void configure(uint32_t on_stale)
    {
        cluster.configure = [=, this](sl_config &c) {
            c.authority = &public_keys;
            c.on_stale = on_stale;
        };
    }
    // Runs the cluster while `readers` report a successful store read every second.
    void run_with_readers(const std::vector<int> &readers, int seconds, uint64_t revision = 0)
    {
        for (int i = 0; i < seconds; i++) {
            for (int n : readers)
                report_heartbeat(n, revision);
            cluster.run(kS);
        }
    }
    bool all_are(sl_freshness level)
    {
        for (auto &[number, node] : cluster.nodes) {
            if (status(number).freshness != level)
                return false;
        }
        return true;
    }
    int relays()
    {
        int count = 0;
        for (auto &[number, node] : cluster.nodes)
            count += sl_policies_is_relay(node->engine);
        return count;
    }
};

TEST_F(PolicyFreshness, DegradesThenGoesStaleWithoutHeartbeatsAndRecovers)
{
    form(cluster, 10);
    EXPECT_TRUE(all_are(SL_NO_STORE)) << "nobody has ever reached the store";
    run_with_readers({3}, 20, 5);
    EXPECT_TRUE(all_are(SL_FRESH));
    EXPECT_EQ(status(8).store_revision, 5u);
    cluster.run(8 * kS);
    EXPECT_TRUE(all_are(SL_DEGRADED));
    cluster.run(60 * kS);
    EXPECT_TRUE(all_are(SL_STALE));
    EXPECT_EQ(cluster.node(8).count_events(SL_EVENT_POLICY_STALE), 1u);
    run_with_readers({3}, 3);
    EXPECT_TRUE(all_are(SL_FRESH));
    EXPECT_EQ(cluster.node(8).count_events(SL_EVENT_POLICY_FRESH), 1u);
}

// The store responded, but this node is missing some of its records.
TEST_F(PolicyFreshness, StaysStaleAfterIncompleteReadOfStore)
{
    form(cluster, 1);
    const sl_authority_heartbeat partial = {5, false};
    EXPECT_EQ(sl_policies_handle_heartbeat(cluster.node(1).engine, cluster.now(), &partial,
                                           sizeof(partial)),
              0);
    EXPECT_TRUE(all_are(SL_STALE));
    run_with_readers({1}, 1, 5);
    EXPECT_TRUE(all_are(SL_FRESH));
}

TEST_F(PolicyFreshness, JoiningNodeDoesNotTreatOldHeartbeatAsFresh)
{
    form(cluster, 3);
    run_with_readers({1}, 5);
    cluster.run(30 * kS);
    cluster.start(4, {2});
    cluster.run(10 * kS);
    EXPECT_EQ(status(4).freshness, SL_DEGRADED);
    EXPECT_GE(status(4).heartbeat_age_ns, 39 * kS);
}

TEST_F(PolicyFreshness, IsPublishedUnderReadOnlyKvKey)
{
    form(cluster, 4);
    run_with_readers({1}, 5);
    partition(4, 4);
    run_with_readers({1}, 70);
    EXPECT_EQ(get(4, 4, "starling/freshness"), "stale");
    heal();
    run_with_readers({1}, 10);
    EXPECT_TRUE(all_read(4, "starling/freshness", "fresh"));
    EXPECT_EQ(set(4, "starling/freshness", "stale"), -EPERM);
}

TEST_F(PolicyFreshness, ThreeMembersRelayStoreAndAreReplacedIfTheyDie)
{
    form(cluster, 12);
    run_with_readers({1}, 20); // let relay selection settle
    EXPECT_EQ(relays(), SL_RELAYS_PER_ZONE);
    for (int n = 2; n <= 12; n++) {
        if (sl_policies_is_relay(cluster.node(n).engine))
            cluster.kill(n);
    }
    run_with_readers({1}, 20);
    EXPECT_EQ(relays(), SL_RELAYS_PER_ZONE);
}

TEST_F(PolicyFreshness, RevokedRelaysAreReplaced)
{
    form(cluster, 12);
    run_with_readers({1}, 20);
    uint64_t revision = 0;
    for (int n = 2; n <= 12; n++) {
        const std::string name = "member/n" + std::to_string(n);
        if (sl_policies_is_relay(cluster.node(n).engine)) {
            EXPECT_EQ(put(1, policy(SL_POLICY_REVOKE, name, ++revision)), 0);
        }
    }
    ASSERT_GT(revision, 0u);
    run_with_readers({1}, 20);
    int readers = 0;
    for (auto &[number, node] : cluster.nodes)
        readers += sl_policies_is_relay(node->engine) && !denies(1, "n" + std::to_string(number));
    EXPECT_EQ(readers, SL_RELAYS_PER_ZONE);
}

// A joiner knows no peers yet. After a power outage, thousands would read the store at once.
TEST_F(PolicyFreshness, JoinerReadsStoreOnlyIfJoinIsSlow)
{
    cluster.start(1, {2}); // the seed is not running
    cluster.run(9 * kS);
    EXPECT_EQ(relays(), 0);
    cluster.run(25 * kS);
    EXPECT_EQ(relays(), 1);
}

TEST_F(PolicyFreshness, RelaysRotateWhileStoreIsUnreachable)
{
    form(cluster, 12);
    std::set<int> seen;
    size_t max_relays = 0;
    for (int i = 0; i < 300; i++) {
        std::set<int> now;
        cluster.run(kS);
        for (auto &[number, node] : cluster.nodes) {
            if (sl_policies_is_relay(node->engine))
                now.insert(number);
        }
        seen.insert(now.begin(), now.end());
        max_relays = std::max(max_relays, now.size());
    }
    EXPECT_GT(seen.size(), SL_RELAYS_PER_ZONE + 4u);
    EXPECT_LE(max_relays, SL_RELAYS_PER_ZONE + 5u);
}

TEST_F(PolicyFreshness, OnlyRelaysPublishHeartbeats)
{
    form(cluster, 12);
    run_with_readers({1}, 5);
    std::vector<int> all;
    for (int n = 1; n <= 12; n++)
        all.push_back(n);
    run_with_readers(all, 100); // as if each host had a file store
    int publishers = 0;
    for (int n : all)
        publishers += get(1, n, "starling/heartbeat") != "-";
    EXPECT_GE(publishers, 1);
    EXPECT_LE(publishers, SL_RELAYS_PER_ZONE);
}

TEST_F(PolicyFreshness, StalePolicyDrainsNodeAfterGracePeriodInGraceMode)
{
    configure(SL_STALE_GRACE);
    form(cluster, 3);
    run_with_readers({1}, 5);
    cluster.run(250 * kS);
    EXPECT_FALSE(status(2).is_closed);
    cluster.run(60 * kS);
    EXPECT_TRUE(status(2).is_closed);
    EXPECT_EQ(sl_service_get_state(cluster.node(3).engine, id_of(2)), SL_SERVICE_DRAINING);
    run_with_readers({1}, 5);
    EXPECT_FALSE(status(2).is_closed);
    EXPECT_EQ(sl_service_get_state(cluster.node(3).engine, id_of(2)), SL_SERVICE_SERVING);
}

TEST_F(PolicyFreshness, RecoveryDoesNotUndoOperatorDrain)
{
    configure(SL_STALE_GRACE);
    form(cluster, 2);
    run_with_readers({1}, 5);
    const sl_service_command command = {0, SL_SERVICE_DRAINING, 0};
    sl_engine *e = cluster.node(2).engine;
    EXPECT_EQ(sl_service_announce(e, cluster.now(), &command, sizeof(command)), 0);
    cluster.run(310 * kS);
    EXPECT_TRUE(status(2).is_closed);
    run_with_readers({1}, 5);
    EXPECT_FALSE(status(2).is_closed);
    EXPECT_EQ(sl_service_get_state(e, id_of(2)), SL_SERVICE_DRAINING);
}

TEST_F(PolicyFreshness, DrainOutlastsMaintenanceWindowAndRecoveryDoesNotEndOne)
{
    configure(SL_STALE_GRACE);
    form(cluster, 2);
    run_with_readers({1}, 5);
    cluster.run(310 * kS);
    const sl_service_command window = {30 * kS, SL_SERVICE_MAINTENANCE, 0};
    sl_engine *e = cluster.node(2).engine;
    ASSERT_EQ(sl_service_announce(e, cluster.now(), &window, sizeof(window)), 0);
    cluster.run(35 * kS);
    EXPECT_EQ(sl_service_get_state(e, id_of(2)), SL_SERVICE_DRAINING);
    ASSERT_EQ(sl_service_announce(e, cluster.now(), &window, sizeof(window)), 0);
    run_with_readers({1}, 5);
    EXPECT_EQ(sl_service_get_state(e, id_of(2)), SL_SERVICE_MAINTENANCE);
    run_with_readers({1}, 30);
    EXPECT_EQ(sl_service_get_state(e, id_of(2)), SL_SERVICE_SERVING);
}

TEST_F(PolicyFreshness, DrainIsRetriedIfStoreIsFull)
{
    configure(SL_STALE_GRACE);
    form(cluster, 2);
    run_with_readers({1}, 5);
    cluster.run(290 * kS);
    cluster.grace_ns = 1000 * kS; // a stalled RCU reader blocks reclamation
    for (size_t bytes : {1000, 100, 10}) {
        while (set(2, "log", std::string(bytes, 'x')) == 0) {
        }
    }
    cluster.run(20 * kS);
    EXPECT_TRUE(status(2).is_closed);
    EXPECT_EQ(sl_service_get_state(cluster.node(1).engine, id_of(2)), SL_SERVICE_SERVING);
    cluster.grace_ns = 5 * kMs;
    cluster.run(5 * kS);
    EXPECT_EQ(sl_service_get_state(cluster.node(1).engine, id_of(2)), SL_SERVICE_DRAINING);
}

TEST_F(PolicyFreshness, StalePolicyDrainsNodeInDrainModeButNotInServeMode)
{
    configure(SL_STALE_DRAIN);
    form(cluster, 2);
    EXPECT_TRUE(status(2).is_closed) << "before the first heartbeat";
    run_with_readers({1}, 5);
    EXPECT_FALSE(status(2).is_closed);
    cluster.run(62 * kS);
    EXPECT_TRUE(status(2).is_closed);
    configure(SL_STALE_SERVE);
    cluster.start(3, {1});
    run_with_readers({1}, 5);
    cluster.run(400 * kS);
    EXPECT_FALSE(status(3).is_closed);
    EXPECT_GT(cluster.node(3).stats().policy_stale_s, 300u);
}

// A member's heartbeats from before its revocation stay known for a while.
TEST_F(PolicyFreshness, HeartbeatOfRevokedMemberIsIgnored)
{
    form(cluster, 4);
    run_with_readers({2}, 5);
    ASSERT_EQ(put(1, policy(SL_POLICY_REVOKE, "member/n3", 7)), 0);
    ASSERT_TRUE(cluster.run_until([&] { return all_deny("n3"); }, 2 * kS));
    cluster.run(10 * kS);
    EXPECT_EQ(status(1).freshness, SL_DEGRADED);
    sl_cluster c = sl_cluster_from_name("test");
    const char key[] = "starling/heartbeat";
    sl_state_record r = {};
    r.run = 1;
    r.id = sl_item_id(&c, id_of(3), key, sizeof(key) - 1);
    r.word = sl_version_from_us(sl_engine_wall_us(cluster.node(1).engine)) << SL_ITEM_STATUS_BITS;
    r.originator_id = id_of(3);
    r.left_ms = SL_HEARTBEAT_TTL_NS / 1000000;
    r.has_ttl = true;
    r.key_bytes = sizeof(key) - 1;
    r.value_bytes = 1;
    r.text = "starling/heartbeat7";
    Bytes record(SL_STATE_BYTES_MAX);
    record.resize(
        sl_state_record_write(record.data(), (uint32_t)record.size(), SL_RECORD_STATE, &r));
    sl_items_merge(cluster.node(1).engine, record.data(), (uint32_t)record.size(),
                   {false, false, 0, sl_replica_merge_entry});
    EXPECT_NE(get(1, 3, key), "-"); // peers still forward it
    EXPECT_EQ(status(1).freshness, SL_DEGRADED);
}

TEST_F(PolicyFreshness, ForgedRevisionDoesNotPropagate)
{
    form(cluster, 3);
    sl_view_summary_mutable(cluster.node(1).engine->view)->authority_revision = 1000; // forged
    cluster.run(5 * kS);
    EXPECT_EQ(status(2).advertised_revision, 1000u);
    EXPECT_EQ(status(2).revision, 0u);
    cluster.kill(1);
    run_with_readers({2}, 10, 3);
    EXPECT_EQ(status(3).advertised_revision, 3u);
}

} // namespace
