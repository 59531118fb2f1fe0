// SPDX-License-Identifier: BSD-3-Clause
// How members treat one that the authority has revoked.
#include "lib/host/service.h"

#include <algorithm>

#include "lib/gossip/log/replication.h"
#include "tests/unit/modules/aggregate/scan.h"
#include "tests/unit/modules/authority/policies_fixture.h"

namespace
{

class Revocations : public PoliciesCluster
{
  protected:
    int revoke(int number, const std::string &name, uint64_t revision)
    {
        return put(number, policy(SL_POLICY_REVOKE, "member/" + name, revision, "stolen"));
    }
    int allow(int number, const std::string &name, uint64_t revision)
    {
        return put(number, policy(SL_POLICY_ALLOW, "member/" + name, revision));
    }
    size_t events(int number, sl_event_type type)
    {
        return cluster.node(number).count_events(type);
    }
};

TEST_F(Revocations, ReachAllMembersIncludingRevokedOne)
{
    form(cluster, 10);
    EXPECT_EQ(revoke(1, "n4", 7), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_deny("n4"); }, 2 * kS));
    EXPECT_EQ(status(9).revoked, 1u);
    EXPECT_EQ(cluster.node(9).count_events(SL_EVENT_REVOKED, "n4"), 1u);
    EXPECT_EQ(events(4, SL_EVENT_REVOKED), 1u);
}

TEST_F(Revocations, RevokedMemberIsIgnoredAndRequestsOnlyReadmission)
{
    form(cluster, 10);
    EXPECT_EQ(revoke(1, "n4", 7), 0);
    ASSERT_TRUE(cluster.run_until([&] { return all_deny("n4"); }, 2 * kS));
    cluster.run(kS); // frames in flight
    int sent = 0, requests = 0, others = 0;
    const sl_endpoint revoked_address = Cluster::address_of(4);
    cluster.tap = [&](const ClusterPacket &p) {
        sl_sync_body body;
        sent += sl_endpoint_equal(&p.to, &revoked_address);
        if (!sl_endpoint_equal(&p.from, &revoked_address) ||
            p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_PING)
            return;
        bool is_request = p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_STATE_REQUEST;
        sl_sync_body_read(p.bytes.data(), &body);
        bool is_for_one_id =
            p.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_SYNC_REQUEST && body.first_id == body.last_id;
        (is_for_one_id || (is_request && body.kind == SL_STORE_POLICIES) ? requests : others)++;
    };
    cluster.run(60 * kS);
    EXPECT_EQ(sent, 0);
    EXPECT_EQ(others, 0);
    EXPECT_LT(requests, 300);
}

TEST_F(Revocations, CauseNoDeaths)
{
    form(cluster, 10);
    EXPECT_EQ(revoke(1, "n4", 7), 0);
    cluster.run(60 * kS);
    for (auto &[number, node] : cluster.nodes) {
        EXPECT_EQ(sl_view_summary(sl_engine_view(node->engine))->count_by_status[SL_ALIVE], 10u)
            << number;
        EXPECT_EQ(node->count_events(SL_EVENT_MEMBER_DEAD), 0u) << number;
    }
}

TEST_F(Revocations, HigherRevisionReinstatesMember)
{
    form(cluster, 10);
    EXPECT_EQ(revoke(1, "n4", 7), 0);
    cluster.run(30 * kS);
    EXPECT_EQ(allow(2, "n4", 6), 0); // an older revision has no effect
    cluster.run(5 * kS);
    EXPECT_TRUE(all_deny("n4"));
    EXPECT_EQ(allow(2, "n4", 8), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_deny("n4", false); }, 10 * kS));
    EXPECT_EQ(events(4, SL_EVENT_UNREVOKED), 1u);
    EXPECT_EQ(set(4, "load", "5"), 0); // it takes part again
    EXPECT_TRUE(cluster.run_until([&] { return all_read(4, "load", "5"); }, 5 * kS));
}

TEST_F(Revocations, ApplyOnlyWithinValidityPeriod)
{
    form(cluster, 3);
    sl_policy f = policy(SL_POLICY_REVOKE, "member/n2", 7);
    uint64_t now_s = sl_engine_wall_us(cluster.node(1).engine) / 1000000;
    f.from_s = (uint32_t)now_s + 10;
    f.until_s = (uint32_t)now_s + 20;
    EXPECT_EQ(put(1, f), 0);
    cluster.run(5 * kS);
    EXPECT_TRUE(all_hold(7));
    EXPECT_TRUE(all_deny("n2", false));
    cluster.run(8 * kS);
    EXPECT_TRUE(all_deny("n2"));
    cluster.run(12 * kS);
    EXPECT_TRUE(all_deny("n2", false));
}

// Each change takes engine time, which delays replies to other members.
TEST_F(Revocations, SimultaneousExpiriesAreProcessedInBatches)
{
    form(cluster, 1);
    sl_engine *e = cluster.node(1).engine;
    for (uint64_t i = 1; i <= 100; i++) {
        sl_policy f = policy(SL_POLICY_REVOKE, "member/x" + std::to_string(i), i);
        f.until_s = (uint32_t)(sl_engine_wall_us(e) / 1000000) + 1000;
        EXPECT_EQ(put(1, f), 0);
    }
    uint32_t left = status(1).revoked;
    EXPECT_EQ(left, 100u);
    e->wall_us += 5000000000ull;
    uint64_t seconds = cluster.node(1).stats().policy_stale_s;
    for (int i = 0; i < 100 && left > 0; i++) {
        sl_authority_module.fire(e, 0);
        EXPECT_LE(left - status(1).revoked, 10u);
        left = status(1).revoked;
    }
    EXPECT_EQ(left, 0u);
    EXPECT_LE(cluster.node(1).stats().policy_stale_s, seconds + 1);
}

// The clock may be set far ahead by mistake, and then back.
TEST_F(Revocations, ApplyAgainAfterClockRollback)
{
    form(cluster, 1);
    sl_engine *e = cluster.node(1).engine;
    sl_policy f = policy(SL_POLICY_REVOKE, "member/n2", 7);
    f.until_s = (uint32_t)(sl_engine_wall_us(e) / 1000000) + 1000;
    EXPECT_EQ(put(1, f), 0);
    e->wall_us += 5000000000ull;
    cluster.run(2 * kS);
    EXPECT_FALSE(denies(1, "n2"));
    e->wall_us -= 5000000000ull;
    cluster.run(2 * kS);
    EXPECT_TRUE(denies(1, "n2"));
}

TEST_F(Revocations, PartitionedMemberLearnsOfReinstatement)
{
    form(cluster, 6);
    EXPECT_EQ(revoke(1, "n4", 7), 0);
    cluster.run(10 * kS);
    partition(4, 4);
    EXPECT_EQ(allow(1, "n4", 8), 0);
    cluster.run(60 * kS); // peers declare it dead
    heal();
    EXPECT_TRUE(cluster.run_until([&] { return all_deny("n4", false); }, 120 * kS));
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 60 * kS));
}

TEST_F(Revocations, RevokedMemberDrainsUntilReinstated)
{
    form(cluster, 3);
    auto service = [&] { return sl_service_get_state(cluster.node(2).engine, id_of(2)); };
    EXPECT_EQ(revoke(1, "n2", 7), 0);
    EXPECT_TRUE(cluster.run_until([&] { return service() == SL_SERVICE_DRAINING; }, 5 * kS));
    EXPECT_EQ(allow(1, "n2", 8), 0);
    EXPECT_TRUE(cluster.run_until([&] { return service() == SL_SERVICE_SERVING; }, 20 * kS));
}

// The restarted member loads its revocation from its saved records.
TEST_F(Revocations, RestartedMemberLearnsOfReinstatement)
{
    form(cluster, 6);
    EXPECT_EQ(revoke(1, "n4", 7), 0);
    cluster.run(10 * kS);
    cluster.kill(4);
    cluster.start(4, {1});
    EXPECT_EQ(revoke(4, "n4", 7), 0);
    cluster.run(30 * kS);
    EXPECT_TRUE(all_deny("n4"));
    EXPECT_EQ(allow(1, "n4", 8), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_deny("n4", false); }, 120 * kS));
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 60 * kS));
}

TEST_F(Revocations, BlockMemberThatHasNotJoinedYet)
{
    form(cluster, 3);
    EXPECT_EQ(revoke(1, "n9", 7), 0);
    ASSERT_TRUE(cluster.run_until([&] { return all_hold(7); }, 2 * kS));
    cluster.start(9, {1});
    cluster.run(30 * kS);
    EXPECT_NE(cluster.node(9).stats().phase, SL_PHASE_MEMBER);
    EXPECT_EQ(cluster.node(2).word_of("n9"), 0u);
}

// Peers cannot tell whether a revoked member is still running, so an operator may remove it.
TEST_F(Revocations, RevokedMemberCanBeRemovedAndAllowedAgain)
{
    form(cluster, 10);
    ClusterNode &node = cluster.node(1);
    EXPECT_EQ(revoke(1, "n4", 7), 0);
    ASSERT_TRUE(cluster.run_until([&] { return all_deny("n4"); }, 2 * kS));
    EXPECT_EQ(sl_engine_remove_member(node.engine, cluster.now(), "n4", 2), 0);
    node.step(nullptr);
    auto is_removed = [&](auto &pair) { return pair.first == 4 || pair.second->is_removed("n4"); };
    auto all_have_it_removed = [&] {
        return std::all_of(cluster.nodes.begin(), cluster.nodes.end(), is_removed);
    };
    EXPECT_TRUE(cluster.run_until(all_have_it_removed, node.config.dissemination_ns));
    cluster.run(60 * kS);
    EXPECT_TRUE(all_have_it_removed());
    EXPECT_EQ(allow(2, "n4", 8), 0);
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 120 * kS));
}

TEST_F(Revocations, KeysLeaveAggregatesAtOnceAndAreOrphanedOnRemoval)
{
    form(cluster, 4);
    ClusterNode &node = cluster.node(1);
    ASSERT_EQ(set(4, "load", "100"), 0);
    ASSERT_TRUE(cluster.run_until([&] { return all_read(4, "load", "100"); }, 2 * kS));
    EXPECT_EQ(revoke(1, "n4", 7), 0);
    ASSERT_TRUE(cluster.run_until([&] { return all_deny("n4"); }, 2 * kS));
    EXPECT_EQ(scan_aggregate(node.engine, cluster.now(), "load").members, 3u);
    EXPECT_EQ(get(2, 4, "load"), "100") << "a revocation can be lifted";
    EXPECT_EQ(sl_engine_remove_member(node.engine, cluster.now(), "n4", 2), 0);
    node.step(nullptr);
    EXPECT_TRUE(cluster.run_until([&] { return get(2, 4, "load") == "100 (orphan)"; }, 5 * kS));
}

// An operator may have revoked the member by name, by ID, or both.
TEST_F(Revocations, ByNameAndByIdApplyIndependently)
{
    form(cluster, 3);
    char key[32];
    snprintf(key, sizeof(key), "id/%016lx", (unsigned long)id_of(2));
    EXPECT_EQ(revoke(1, "n2", 7), 0);
    EXPECT_EQ(put(1, policy(SL_POLICY_REVOKE, key, 8)), 0);
    EXPECT_EQ(status(1).revoked, 1u);
    EXPECT_EQ(allow(1, "n2", 9), 0);
    EXPECT_TRUE(denies(1, "n2"));
    EXPECT_EQ(put(1, policy(SL_POLICY_ALLOW, key, 10)), 0);
    EXPECT_FALSE(denies(1, "n2"));
    EXPECT_EQ(status(1).revoked, 0u);
}

TEST_F(Revocations, UnreadableNewerRecordDoesNotLiftRevocation)
{
    form(cluster, 1);
    EXPECT_EQ(revoke(1, "n2", 7), 0);
    Bytes later = record_of(policy(SL_POLICY_REVOKE, "member/n2", 8), authority);
    later[SL_STATE_HEAD_BYTES + strlen("member/n2") + 2] = 77; // its operation
    sl_state_record r;
    ASSERT_TRUE(sl_state_record_read(later.data(), (uint32_t)later.size(), &r));
    sl_engine *e = cluster.node(1).engine;
    sl_items_merge(e, later.data(), (uint32_t)later.size(),
                   {true, false, 0, sl_replica_merge_entry});
    EXPECT_EQ(status(1).revision, 8u);
    EXPECT_TRUE(denies(1, "n2"));
}

// The deny list cannot represent this ID.
TEST_F(Revocations, ReservedIdIsRejected)
{
    form(cluster, 1);
    sl_cluster c = sl_cluster_from_name("test");
    sl_policy f = policy(SL_POLICY_REVOKE, "id/ffffffffffffffff", 7);
    EXPECT_FALSE(sl_policy_sign(&f, &c, &authority));
    EXPECT_EQ(sl_policy_member_id(&f, &c), 0u);
}

} // namespace
