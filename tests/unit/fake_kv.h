// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Key-value state and watches of a FakeNode.
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "lib/base/hash.h"
#include "lib/host/node_access.h"

class FakeKv
{
  public:
    // The id of a member of the fake node's cluster.
    static uint64_t owner_id(const std::string &name)
    {
        struct sl_cluster cluster = sl_cluster_from_name("test");
        return sl_member_id(&cluster, name.data(), name.size());
    }

    static struct sl_kv_item item(const std::string &originator, const std::string &key,
                                  const std::string &value)
    {
        struct sl_kv_item item = {};
        item.originator_id = owner_id(originator);
        item.id = std::hash<std::string>()(originator + "/" + key) | 1;
        item.version = 1700000000123456;
        item.key_bytes = (uint8_t)key.size();
        item.value_bytes = (uint16_t)value.size();
        memcpy(item.key, key.data(), key.size());
        memcpy(item.value, value.data(), value.size());
        return item;
    }
    static struct sl_kv_item item(const std::string &originator, const std::string &key,
                                  int64_t number)
    {
        return item(originator, key, std::to_string(number));
    }

    // Stores the item, or removes it if `type` is not SL_NODE_CHANGE_SET, and notifies watches.
    void change(const struct sl_kv_item &item, uint32_t type = SL_NODE_CHANGE_SET)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        if (type == SL_NODE_CHANGE_SET)
            items_[item.id] = item;
        else
            items_.erase(item.id);
        for (Watch &watch : watches_) {
            if (!matches(watch.query, item))
                continue;
            if (watch.changes.size() == watch_capacity) {
                watch.lost++;
                continue;
            }
            watch.changes.push_back({watch.lost, 1700000001000000000, type, item});
            watch.lost = 0;
        }
        sl_wake_signal(wake);
    }

    int get(uint64_t originator, const std::string &key, struct sl_kv_item *out)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        for (const auto &[id, item] : items_) {
            if (item.originator_id == originator && std::string(item.key, item.key_bytes) == key) {
                *out = item;
                return status;
            }
        }
        return status != 0 ? status : -ENOENT;
    }

    int list(const struct sl_kv_query &query, struct sl_kv_item *out, uint32_t count)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        uint32_t copied = 0;
        for (auto at = items_.upper_bound(query.after_id); at != items_.end() && copied < count;
             at++) {
            if (matches(query, at->second))
                out[copied++] = at->second;
        }
        return status != 0 ? status : (int)copied;
    }

    int watch(const struct sl_kv_query &query, struct sl_node_watch **out)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        if (watches_.size() == max_watches)
            return -EMFILE;
        watches_.push_back({query, {}, 0});
        *out = reinterpret_cast<struct sl_node_watch *>(&watches_.back());
        return 0;
    }
    int watched(struct sl_node_watch *handle, struct sl_node_change *out)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        Watch *watch = reinterpret_cast<Watch *>(handle);
        if (watch->changes.empty())
            return 0;
        *out = watch->changes.front();
        watch->changes.pop_front();
        return 1;
    }
    void unwatch(struct sl_node_watch *handle)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        Watch *watch = reinterpret_cast<Watch *>(handle);
        watches_.remove_if([watch](const Watch &other) { return &other == watch; });
    }
    size_t watches()
    {
        std::lock_guard<std::mutex> lock(mutex_);
        return watches_.size();
    }

    // Set these fields before starting a server. Read the recorded ones only after it has stopped.
    int status = 0;       // result of reads
    int write_status = 0; // result of write commands
    size_t watch_capacity = 64, max_watches = 16;
    std::vector<struct sl_kv_write> writes;
    std::vector<std::string> deleted;
    struct sl_wake *wake = nullptr;

  private:
    struct Watch {
        struct sl_kv_query query;
        std::deque<struct sl_node_change> changes;
        uint64_t lost;
    };

    static bool matches(const struct sl_kv_query &query, const struct sl_kv_item &item)
    {
        return (query.originator_id == 0 || query.originator_id == item.originator_id) &&
               item.key_bytes >= query.prefix_bytes &&
               memcmp(item.key, query.prefix, query.prefix_bytes) == 0;
    }

    std::mutex mutex_;
    std::map<uint64_t, struct sl_kv_item> items_;
    std::list<Watch> watches_;
};
