// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Runs a whole aggregate scan.
#include <cstring>
#include <numeric>
#include <string>
#include <vector>

#include "lib/modules/aggregate/aggregate.h"

struct AggregateScan {
    uint32_t pages, members, count, non_integers;
    int64_t sum;
};

inline AggregateScan scan_aggregate(const sl_engine *engine, uint64_t now_ns,
                                    const std::string &key, const char *zone = "")
{
    std::vector<int64_t> memory(sizeof(sl_aggregate) / sizeof(int64_t));
    const auto scan = [&] { return reinterpret_cast<sl_aggregate *>(memory.data()); };
    scan()->key_bytes = (uint8_t)key.copy(scan()->key, sizeof(scan()->key));
    strcpy(scan()->zone, zone);
    uint32_t pages = 0;
    do {
        memory.resize(memory.size() + SL_AGGREGATE_PAGE_MEMBERS);
        pages++;
    } while (sl_aggregate_scan_page(engine, now_ns, scan()));
    return {pages, scan()->member_count, scan()->value_count, scan()->non_integer_count,
            std::accumulate(scan()->values, scan()->values + scan()->value_count, int64_t{0})};
}
