// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Two real nodes that synchronize views filled with preloaded members. All sync frames between them
// are counted.
#include "tests/unit/cluster.h"

#include "lib/engine/preload.h"
extern "C" {
#include "lib/engine/engine_state.h"
}

struct Pair {
    Cluster cluster{"lan", 5};
    sl_cluster keys = sl_cluster_from_name("test");
    uint64_t bytes = 0, frames = 0, requests = 0;
    uint64_t record_bytes = 0;

    explicit Pair(uint32_t max_members = 16384, uint32_t frame_bytes = SL_FRAME_BYTES)
    {
        cluster.configure = [=](sl_config &c) {
            c.max_members = max_members;
            c.frame_bytes = frame_bytes;
            c.max_rumors = 4096;
            c.bandwidth_limit = c.join_bandwidth_limit = 100000000;
            c.repair_delay_ns = 3600 * kS; // disable automatic repair
            c.probe_period_ns = 3600 * kS;
        };
        cluster.start(1, {});
        cluster.start(2, {});
        cluster.tap = [this](const ClusterPacket &p) {
            if (p.bytes[1] != SL_FRAME_SYNC && p.bytes[1] != SL_FRAME_SYNC_REQUEST)
                return;
            bytes += p.bytes.size();
            frames++;
            requests += p.bytes[1] == SL_FRAME_SYNC_REQUEST;
        };
        for (int at : {1, 2}) {
            ClusterNode &other = cluster.node(3 - at);
            sl_identity identity{};
            identity.v4 = other.endpoint;
            identity.name = other.config.name;
            identity.name_bytes = 2;
            identity.zone = "";
            add(at, identity, other.word());
        }
    }

    void add(int at, const sl_identity &identity, uint64_t word)
    {
        sl_preload_member m = {sl_member_id(&keys, identity.name, identity.name_bytes), word,
                               &identity};
        ASSERT_EQ(sl_engine_preload(cluster.node(at).engine, &m, 1), 0);
    }

    // Adds member number i with node 2's address, so that all sessions of node 1 are with node 2.
    void preload(int at, int i, uint64_t word = sl_word(1000000, 0, SL_ALIVE))
    {
        std::string name = "member-" + std::to_string(i);
        sl_identity identity{};
        identity.v4 = Cluster::address_of(2);
        identity.name = name.data();
        identity.name_bytes = (uint8_t)name.size();
        identity.zone = "";
        add(at, identity, word);
        record_bytes = sl_record_alive_bytes(&identity);
    }

    void preload_both(int from, int count)
    {
        for (int i = from; i < from + count; i++) {
            preload(1, i);
            preload(2, i);
        }
    }

    uint64_t hash(int at)
    {
        return sl_view_summary(sl_engine_view(cluster.node(at).engine))->view_hash;
    }

    bool sync()
    {
        bytes = frames = requests = 0;
        ClusterNode &n = cluster.node(1);
        sl_sync_start(n.engine, &cluster.node(2).endpoint, SL_SLOT_NONE, false);
        n.step(nullptr);
        auto done = [&] { return hash(1) == hash(2); };
        return cluster.run_until(done, 20 * kS);
    }
};
