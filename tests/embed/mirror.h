/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A consumer of a subscription, and helpers that build writes. */
#include <gtest/gtest.h>
#include <starling/burst.h>

#include <map>
#include <set>
#include <string>

inline sl_write SetWrite(std::string_view name, std::string_view value)
{
    sl_write write = {};
    write.key = name.data();
    write.key_bytes = (uint32_t)name.size();
    write.value = value.data();
    write.value_bytes = (uint32_t)value.size();
    return write;
}

inline sl_write DeleteWrite(std::string_view name)
{
    sl_write write = SetWrite(name, {});
    write.type = SL_WRITE_DELETE;
    return write;
}

/* Keeps a copy of one writer's values, which must be numbers, and expects none to decrease. */
class Mirror
{
  public:
    Mirror(sl_node *node, std::string_view prefix, size_t queue_bytes = 0, uint64_t table_id = 0,
           uint64_t flags = 0)
        : is_table_(table_id != 0)
    {
        const sl_subscription_options options = {sizeof(options), table_id,    prefix.data(),
                                                 prefix.size(),   queue_bytes, flags};
        EXPECT_EQ(sl_subscription_create(node, &options, &subscription), 0);
    }
    ~Mirror()
    {
        EXPECT_EQ(sl_subscription_destroy(subscription), 0);
    }
    Mirror(const Mirror &) = delete;

    int Read(unsigned capacity = 32)
    {
        sl_change changes[32];
        const int count = sl_subscription_read_burst(subscription, changes, capacity);
        for (int i = 0; i < count; i++)
            Apply(changes[i]);
        return count;
    }

    /* The snapshot of a table can remain open, so give up on it after many empty reads. */
    void ReadAll()
    {
        for (unsigned misses = 0; misses == 0 || (is_in_snapshot_ && (!is_table_ || misses < 64));)
            misses = Read() > 0 ? 0 : misses + 1;
    }

    sl_subscription *subscription = nullptr;
    std::map<std::string, std::string> values;
    std::string log;
    uint64_t term = 0;      /* of the last marker */
    unsigned snapshots = 0; /* completed */

  private:
    void BeginSnapshot()
    {
        for (const auto &entry : values)
            stale_.insert(entry.first);
        is_in_snapshot_ = true;
        log += "begin ";
    }

    void EndSnapshot()
    {
        for (const std::string &name : stale_)
            values.erase(name);
        stale_.clear();
        is_in_snapshot_ = false;
        snapshots++;
        log += "end ";
    }

    // A term can end the first snapshot. Keys that predate the subscription then remain.
    void RemoveStaleReportedKeys()
    {
        for (const std::string &name : stale_) {
            if (highest_.count(name) != 0)
                values.erase(name);
        }
        stale_.clear();
    }

    void Apply(const sl_change &change)
    {
        if (change.type == SL_CHANGE_SNAPSHOT_BEGIN)
            return BeginSnapshot();
        if (change.type == SL_CHANGE_SNAPSHOT_END)
            return EndSnapshot();
        if (change.type >= SL_CHANGE_TERM_BEGIN) {
            static const char *const names[] = {"term ", "ended ", "ending ", "checkpoint "};
            log += names[change.type - SL_CHANGE_TERM_BEGIN];
            term = change.term;
            if (change.type == SL_CHANGE_TERM_BEGIN)
                RemoveStaleReportedKeys();
            return;
        }
        const std::string name((const char *)change.key, change.key_bytes);
        stale_.erase(name);
        if (change.type == SL_CHANGE_DELETE || change.type == SL_CHANGE_DROP) {
            values.erase(name);
            log += (change.type == SL_CHANGE_DROP ? "~" : "-") + name + " ";
            return;
        }
        const std::string value((const char *)change.value, change.value_bytes);
        EXPECT_GE(std::stol(value), highest_[name]) << name;
        highest_[name] = std::stol(value);
        values[name] = value;
        log += name + "=" + value + " ";
    }

    std::map<std::string, long> highest_;
    std::set<std::string> stale_;
    bool is_table_, is_in_snapshot_ = false;
};
