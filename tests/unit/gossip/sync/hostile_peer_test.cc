// SPDX-License-Identifier: BSD-3-Clause
// Anti-entropy makes progress despite a peer that sends false replies or chooses colliding IDs.
#include "lib/gossip/sync/sync_state.h"
#include "tests/unit/gossip/kv/kv_fixture.h"

namespace
{

class HostilePeer : public KvCluster
{
  protected:
    // Starts a session from node 1 to a peer that echoes each request body, modified by `edit`.
    void sync_with_adversary(std::function<void(sl_sync_body &)> edit)
    {
        const sl_endpoint adversary = Cluster::address_of(9);
        form(cluster, 3);
        cluster.run(5 * kS);
        cluster.puppets[9] = [=, this](const ClusterPacket &request) {
            std::vector<uint8_t> frame = request.bytes;
            sl_header header;
            sl_sync_body body;
            ASSERT_EQ(sl_header_read(frame.data(), (uint32_t)frame.size(), &header), SL_WIRE_OK);
            sl_sync_body_read(frame.data(), &body);
            header.type = SL_FRAME_SYNC;
            header.sender_id = 9;
            edit(body);
            sl_header_write(frame.data(), &header);
            sl_sync_body_write(frame.data(), &body);
            cluster.send(adversary, request.from, frame.data(),
                         sl_frame_records_offset(SL_FRAME_SYNC));
        };
        sl_sync_start(cluster.node(1).engine, &adversary, SL_SLOT_NONE, false);
        cluster.node(1).step(nullptr);
    }
    bool ends_within(uint64_t limit_ns)
    {
        return cluster.run_until(
            [&] { return !sl_sync_get_run(cluster.node(1).engine, SL_STORE_MEMBERS)->active; },
            limit_ns);
    }
};

TEST_F(HostilePeer, InflatedMemberCountDoesNotProlongSyncSession)
{
    sync_with_adversary([](sl_sync_body &body) { body.live_count = UINT32_MAX; });
    EXPECT_TRUE(ends_within(5 * kS));
}

TEST_F(HostilePeer, SyncSessionEndsEvenIfPeerAdvancesOneIdPerReply)
{
    sync_with_adversary([](sl_sync_body &body) { body.last_id = body.first_id; });
    EXPECT_FALSE(ends_within(10 * kS));
    EXPECT_TRUE(ends_within(15 * kS));
}

TEST_F(HostilePeer, KeysCraftedToCollideDoNotBlockAnotherMembersKey)
{
    cluster.configure = [](sl_config &c) { c.max_kv_keys = 4096; };
    form(cluster, 3);
    const sl_cluster *hash = &cluster.node(1).engine->cluster;
    const uint64_t target = sl_item_id(hash, id_of(2), "role", 4), adversary = id_of(3);
    for (uint64_t number = 0, written = 0; written < 2000; number++) {
        const std::string key = std::to_string(number);
        if ((sl_item_id(hash, adversary, key.data(), key.size()) ^ target) >> 55 != 0)
            continue;
        ASSERT_EQ(set(3, key, ""), 0);
        written++;
    }
    ASSERT_TRUE(cluster.run_until([&] { return stores_are_equal(); }, 60 * kS));
    ASSERT_EQ(set(2, "role", "cache"), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(2, "role", "cache"); }, 5 * kS));

    cluster.start(4, {1});
    EXPECT_TRUE(cluster.run_until([&] { return stores_are_equal(); }, 60 * kS)) << "a join";
    partition(4, 4);
    ASSERT_EQ(set(2, "role", "store"), 0);
    cluster.run(30 * kS);
    heal();
    EXPECT_TRUE(cluster.run_until([&] { return all_read(2, "role", "store"); }, 30 * kS))
        << "a repair";
}

} // namespace
