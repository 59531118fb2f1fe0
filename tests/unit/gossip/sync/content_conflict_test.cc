// SPDX-License-Identifier: BSD-3-Clause
// Anti-entropy resolves records that have the same version but different contents.
#include "lib/host/service.h"
#include "tests/unit/gossip/kv/kv_fixture.h"

namespace
{

constexpr int kNodes = 8, kOriginator = 2, kVictim = 3;

// The parameter is true if the forgery wins the tie-break.
class ContentConflict : public KvCluster, public testing::WithParamInterface<bool>
{
  protected:
    void SetUp() override
    {
        form(cluster, kNodes);
        cluster.run(10 * kS);
    }

    // Replaces the fields of the originator's claim in the victim's view.
    void forge_claim()
    {
        sl_engine *e = cluster.node(kVictim).engine;
        const uint32_t slot = sl_view_find(e->view, id_of(kOriginator), nullptr);
        sl_identity claim = sl_cold_identity(sl_view_cold_record(e->view, slot));
        const uint64_t real_hash = sl_claim_content_hash(&e->cluster, &claim);
        uint8_t fields[] = {SL_FIELD_NOT_SERVING, 0, 99, 1, 0};
        claim.fields = (const char *)fields;
        claim.fields_bytes = sizeof(fields);
        while ((sl_claim_content_hash(&e->cluster, &claim) > real_hash) != GetParam())
            ASSERT_NE(++fields[4], 0);
        ASSERT_EQ(sl_view_set_identity(e->view, slot, &claim), 0);
    }

    int count_forged_claims()
    {
        int count = 0;
        for (auto &[number, node] : cluster.nodes) {
            const sl_view *view = sl_engine_view(node->engine);
            const sl_identity claim = sl_cold_identity(
                sl_view_cold_record(view, sl_view_find(view, node->id_of("n2"), nullptr)));
            count += sl_identity_has_field(&claim, 99);
        }
        return count;
    }

    // A member in maintenance stays in every view after it is powered off.
    void enter_maintenance()
    {
        sl_service_command command = {};
        command.service = SL_SERVICE_MAINTENANCE;
        command.for_ns = 600 * kS;
        ClusterNode &node = cluster.node(kOriginator);
        ASSERT_EQ(sl_service_announce(node.engine, cluster.now(), &command, sizeof(command)), 0);
        node.step(nullptr);
        cluster.run(5 * kS);
    }
};

TEST_P(ContentConflict, ForgedClaimIsReplacedByRealClaim)
{
    forge_claim();
    cluster.run(30 * kS);
    EXPECT_EQ(count_forged_claims(), 0);
    for (auto &[number, node] : cluster.nodes)
        EXPECT_TRUE(sl_engine_member_is_up(node->engine, id_of(kOriginator))) << number;
}

TEST_P(ContentConflict, ClaimsConvergeWithoutOriginator)
{
    enter_maintenance();
    forge_claim();
    cluster.kill(kOriginator);
    cluster.run(30 * kS);
    EXPECT_EQ(count_forged_claims(), GetParam() ? kNodes - 1 : 0);
}

INSTANTIATE_TEST_SUITE_P(Forgery, ContentConflict, testing::Bool(),
                         [](const auto &test) { return test.param ? "Wins" : "Loses"; });

TEST(ContentHash, IgnoresFieldsThatChangeInTransit)
{
    const sl_cluster cluster = sl_cluster_from_name("test");
    const uint8_t tail[SL_STATE_TAIL_BYTES] = {1};
    sl_state_record r = {};
    r.text = "kv";
    r.key_bytes = r.value_bytes = 1;
    r.has_ttl = true;
    const uint64_t original = sl_state_content_hash(&cluster, &r);
    r.hops = 3;
    r.left_ms = 5;
    r.tail = tail;
    EXPECT_EQ(sl_state_content_hash(&cluster, &r), original);
    r.has_ttl = false;
    EXPECT_NE(sl_state_content_hash(&cluster, &r), original);
}

} // namespace
