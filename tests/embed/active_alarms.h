/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <gtest/gtest.h>
#include <starling/alarm.h>

#include <string>

/* Returns the text of the first active alarm with this name, or an empty string. */
inline std::string AlarmText(sl_node *node, const std::string &name)
{
    sl_node_alarm alarms[32] = {};
    alarms[0].size_bytes = sizeof(alarms[0]);
    const int count = sl_node_alarms(node, alarms, 32);
    EXPECT_GE(count, 0);
    for (int i = 0; i < count; i++) {
        if (alarms[i].name == name)
            return alarms[i].text;
    }
    return "";
}
