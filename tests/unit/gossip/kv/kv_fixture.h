// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A small cluster with helpers to write and read key-value state.
#include "lib/gossip/items/items_state.h"
#include "lib/gossip/log/replication.h"
#include "lib/host/kv_state.h"
#include "tests/unit/cluster.h"

class KvCluster : public ::testing::Test
{
  protected:
    explicit KvCluster(uint64_t seed = 1) : cluster("lan", seed)
    {
    }

    Cluster cluster;

    static struct sl_kv_write write(const std::string &key, const std::string &value,
                                    uint64_t ttl_ns = 0)
    {
        struct sl_kv_write w = {};
        w.ttl_ns = ttl_ns;
        w.key_bytes = (uint8_t)key.size();
        w.value_bytes = (uint16_t)value.size();
        memcpy(w.bytes, key.data(), key.size());
        memcpy(w.bytes + key.size(), value.data(), value.size());
        return w;
    }
    int set(int number, const std::string &key, const std::string &value, uint64_t ttl_ns = 0)
    {
        struct sl_kv_write w = write(key, value, ttl_ns);
        int error = sl_kv_set(cluster.node(number).engine, cluster.now(), &w, sizeof(w));
        cluster.node(number).step(nullptr);
        return error;
    }
    int del(int number, const std::string &key)
    {
        struct sl_kv_write w = write(key, "");
        int error = sl_kv_delete(cluster.node(number).engine, cluster.now(), &w, sizeof(w));
        cluster.node(number).step(nullptr);
        return error;
    }
    // Returns the value as seen by node `reader`, or "-" if the key is absent.
    std::string get(int reader, int originator, const std::string &key)
    {
        sl_kv_item item;
        if (!sl_kv_get(sl_engine_kv_store(cluster.node(reader).engine), id_of(originator),
                       key.data(), key.size(), cluster.now(), &item))
            return "-";
        std::string value((const char *)item.value, item.value_bytes);
        return item.is_orphan ? value + " (orphan)" : value;
    }
    uint64_t id_of(int number)
    {
        return sl_engine_self_id(cluster.node(number).engine);
    }
    bool all_read(int originator, const std::string &key, const std::string &value)
    {
        for (auto &[number, node] : cluster.nodes) {
            if (get(number, originator, key) != value)
                return false;
        }
        return true;
    }
    struct sl_items *kv_items(int number)
    {
        return sl_items_get_store(cluster.node(number).engine, SL_STORE_KV);
    }
    // Returns the versions and values that a node has of live members' keys, by item ID.
    std::map<uint64_t, std::string> contents(int number)
    {
        std::map<uint64_t, std::string> all;
        sl_kv_query query = {};
        sl_kv_item page[64];
        while (uint32_t count = sl_kv_list(sl_engine_kv_store(cluster.node(number).engine), &query,
                                           cluster.now(), page, 64)) {
            for (const sl_kv_item *item = page; item < page + count; item++) {
                if (!item->is_orphan)
                    all[item->id] = std::to_string(item->version) +
                                    std::string((const char *)item->value, item->value_bytes);
                query.after_id = item->id;
            }
        }
        return all;
    }
    bool stores_are_equal()
    {
        const auto &[first, reference] = *cluster.nodes.begin();
        for (auto &[number, node] : cluster.nodes) {
            if (sl_logs_state_hash(node->engine) != sl_logs_state_hash(reference->engine))
                return false;
        }
        const auto expected = contents(first);
        for (auto &[number, node] : cluster.nodes) {
            if (number != first && contents(number) != expected)
                return false;
        }
        return true;
    }
    // Collects a node's tombstones, as a shortage of space would.
    void collect_tombstones(int number)
    {
        sl_engine *e = cluster.node(number).engine;
        for (sl_items_result result = SL_ITEMS_FULL; e->logs->oldest_tombstone != 0;)
            sl_entries_make_space(e, e->logs->own, &result);
    }
    void partition(int first, int last)
    {
        cluster.reachable = [=](int a, int b) {
            return (a >= first && a <= last) == (b >= first && b <= last);
        };
    }
    void heal()
    {
        cluster.reachable = [](int, int) { return true; };
    }
};
