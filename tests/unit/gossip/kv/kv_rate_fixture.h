// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A kv cluster in which tests can write items without gossiping them, and advertise them to
// individual nodes with HAVE records.
#include <algorithm>
#include <set>

#include "lib/store/diff/compare.h"
#include "lib/store/view/view_private.h"
#include "tests/unit/gossip/kv/kv_fixture.h"

class KvRate : public KvCluster
{
  protected:
    KvRate()
    {
        cluster.configure = [](sl_config &c) { c.state_bandwidth_limit = 0; };
    }

    // Returns the node's successor in member ID order. All members must be alive.
    int successor(int number)
    {
        int next = 0;
        for (auto &[other, node] : cluster.nodes) {
            const uint64_t distance = id_of(other) - id_of(number);
            if (other != number && (next == 0 || distance < id_of(next) - id_of(number)))
                next = other;
        }
        return next;
    }
    static bool is_between(const ClusterPacket &packet, int from, int to)
    {
        const sl_endpoint a = Cluster::address_of(from), b = Cluster::address_of(to);
        return sl_ip_equal(&packet.from, &a) && sl_ip_equal(&packet.to, &b);
    }
    static bool begins_with(const ClusterPacket &packet, uint8_t record_type)
    {
        return packet.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_GOSSIP &&
               packet.bytes.size() > SL_HEADER_BYTES &&
               packet.bytes[SL_HEADER_BYTES] == record_type;
    }
    static bool has_text(const ClusterPacket &packet, const std::string &text)
    {
        return std::search(packet.bytes.begin(), packet.bytes.end(), text.begin(), text.end()) !=
               packet.bytes.end();
    }
    sl_haves make_have(int originator, const std::string &key)
    {
        sl_engine *e = cluster.node(originator).engine;
        const uint64_t id = sl_item_id(&e->cluster, e->self_id, key.data(), key.size());
        sl_haves haves = {SL_RECORD_HAVE, SL_STORE_KV, 1, {}};
        haves.all[0] =
            sl_have_from_item(false, id, sl_hashtable_word(&kv_items(originator)->store.table, id));
        return haves;
    }
    // Writes a value without gossiping it.
    void set_silently(int originator, const std::string &key, const std::string &value)
    {
        const struct sl_kv_write w = write(key, value);
        ASSERT_EQ(sl_kv_set(cluster.node(originator).engine, cluster.now(), &w, sizeof(w)), 0);
        sl_engine *e = cluster.node(originator).engine;
        sl_streams &streams = e->logs->streams;
        sl_timer_cancel(&e->timers, &e->logs->timers[SL_LOG_TIMER_STREAMS]);
        streams.routed = streams.confirmed = e->logs->own->head.newest;
        sl_log_publish_head(e, e->logs->own);
    }
    // Sends node `to` a HAVE from node `from` that lists nonexistent items.
    void advertise_fake_items(int from, int to, uint32_t first)
    {
        sl_haves haves = {SL_RECORD_HAVE, SL_STORE_KV, SL_HAVES_MAX, {}};
        for (uint32_t i = 0; i < SL_HAVES_MAX; i++)
            haves.all[i] = {first + i, 1};
        advertise(from, to, haves);
    }
    void advertise(int from, int to, sl_haves haves)
    {
        sl_engine *e = cluster.node(to).engine;
        cluster.node(to).step(nullptr); // brings its clock up to date
        sl_input input = {};
        input.header.sender_id = id_of(from);
        input.from = cluster.node(from).endpoint;
        input.reply_credit_bytes = SL_FRAME_BYTES;
        sl_wants_request_missing(e, kv_items(to), sl_view_find(e->view, id_of(from), nullptr),
                                 &input, &haves);
        cluster.node(to).step(nullptr);
    }
    // Writes enough data that transferring it takes seconds at the bandwidth limit.
    void fill(int originator)
    {
        for (int i = 0; i < 100; i++)
            ASSERT_EQ(set(originator, "long" + std::to_string(i), std::string(1000, 'x')), 0);
        ASSERT_TRUE(cluster.run_until([&] { return stores_are_equal(); }, 60 * kS));
        cluster.run(20 * kS);
    }
    void form_validated(int count)
    {
        form(cluster, count);
        cluster.run(2 * (uint64_t)count * cluster.node(1).config.probe_period_ns);
    }
};
