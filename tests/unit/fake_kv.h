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

    // Stores the item, or removes it if `type` is not SL_CHANGE_SET, and notifies watches.
    void change(const struct sl_kv_item &item, uint32_t type = SL_CHANGE_SET, uint32_t flags = 0)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        if (type == SL_CHANGE_SET)
            items_[item.id] = item;
        else
            items_.erase(item.id);
        for (Watch &watch : watches_) {
            if (item.key_bytes == 0 || matches(watch.query, item))
                watch.changes.push_back({type, flags, item});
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

    int watch(const struct sl_kv_query &query, struct sl_subscriber **out)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        if (watches_.size() == max_watches)
            return -EMFILE;
        Watch &watch = watches_.emplace_back(Watch{query, {{SL_CHANGE_SNAPSHOT_BEGIN, 0, {}}}, {}});
        for (const auto &[id, item] : items_) {
            if (matches(query, item))
                watch.changes.push_back({SL_CHANGE_SET, 0, item});
        }
        watch.changes.push_back({SL_CHANGE_SNAPSHOT_END, 0, {}});
        *out = reinterpret_cast<struct sl_subscriber *>(&watch);
        return 0;
    }
    // Returns one change at a time.
    int watched(struct sl_subscriber *handle, struct sl_change *out)
    {
        std::lock_guard<std::mutex> lock(mutex_);
        Watch *watch = reinterpret_cast<Watch *>(handle);
        if (status != 0 || watch->changes.empty())
            return status != 0 ? status : -EAGAIN;
        const auto &[type, flags, item] = watch->last = watch->changes.front();
        watch->changes.pop_front();
        *out = {item.originator_id, item.key,         item.value, item.version, 0, item.left_ns,
                item.key_bytes,     item.value_bytes, type,       flags,        0};
        return 1;
    }
    void unwatch(struct sl_subscriber *handle)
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
    size_t max_watches = 16;
    std::vector<struct sl_kv_write> writes;
    std::vector<std::string> deleted;
    struct sl_wake *wake = nullptr;

  private:
    struct Change {
        uint32_t type, flags;
        struct sl_kv_item item;
    };
    struct Watch {
        struct sl_kv_query query;
        std::deque<Change> changes;
        Change last;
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
