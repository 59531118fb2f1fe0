/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The entries of a table, without an engine. */
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "lib/failover/tables/contents.h"
#include "tests/unit/arena_memory.h"

class ContentsFixture : public ::testing::Test
{
  protected:
    static void retire_at_once(void *, sl_retire_ticket *ticket)
    {
        sl_retire_done(ticket);
    }

    void create(uint32_t max_keys, uint64_t max_bytes, sl_retire_fn retire = retire_at_once)
    {
        sl_arena sizing = sl_arena_for_sizing();
        contents.max_keys = max_keys;
        contents.max_bytes = max_bytes;
        (void)sl_contents_create(&contents, &sizing, retire, nullptr);
        memory = std::make_unique<ArenaMemory>(sizing.used_bytes);
        ASSERT_TRUE(sl_contents_create(&contents, memory->arena(), retire, nullptr));
    }

    /* The key is the first byte of the text. */
    sl_table_op make_op(uint64_t id, const std::string &text)
    {
        sl_table_op op = {};
        op.dot = {++version, 1};
        op.id = id;
        op.text = text.data();
        op.key_bytes = 1;
        op.value_bytes = (uint16_t)(text.size() - 1);
        return op;
    }

    int put(uint64_t id, const std::string &text)
    {
        const sl_table_op op = make_op(id, text);
        const sl_table_entry *old;
        const int result = sl_contents_put(&contents, &op, 0, &old);
        sl_contents_reclaim(&contents);
        return result;
    }

    std::vector<uint64_t> scan_ids(uint64_t after_id, uint64_t last_id) const
    {
        std::vector<uint64_t> ids;
        while (after_id < last_id) {
            const sl_table_entry *entries[7];
            const uint32_t count = sl_contents_scan(&contents, &after_id, last_id, entries, 7);
            for (uint32_t i = 0; i < count; i++)
                ids.push_back(entries[i]->id);
        }
        return ids;
    }

    sl_contents contents = {};
    std::unique_ptr<ArenaMemory> memory;
    uint64_t version = 0;
};
