/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <gtest/gtest.h>
#include <starling/alarm.h>

#include <string>
#include <vector>

#include "tests/embed/sized_struct.h"

/* Returns the first active alarm with this name, and with this subject unless that is NULL. */
inline sl_node_alarm FindAlarm(sl_node *node, const std::string &name, const char *subject)
{
    sl_node_alarm alarms[32] = {};
    alarms[0].size_bytes = sizeof(alarms[0]);
    const int count = sl_node_alarms(node, alarms, 32);
    EXPECT_GE(count, 0);
    for (int i = 0; i < count; i++) {
        if (alarms[i].name == name &&
            (subject == nullptr || alarms[i].subject == std::string(subject)))
            return alarms[i];
    }
    return {};
}

/* Returns the text of the first active alarm with this name, or an empty string. */
inline std::string AlarmText(sl_node *node, const std::string &name)
{
    return FindAlarm(node, name, nullptr).text;
}

inline uint64_t Refusals(const sl_node *node, const std::string &limit)
{
    std::vector<sl_counter> all(sl_node_counters(node, nullptr, 0), Sized<sl_counter>());
    sl_node_counters(node, all.data(), (unsigned)all.size());
    for (const sl_counter &counter : all) {
        if (counter.name == std::string("refusals.count") && counter.item == limit)
            return counter.value;
    }
    ADD_FAILURE() << "no counter for " << limit;
    return 0;
}
