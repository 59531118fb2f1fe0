/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Values that hold a decimal number. */
#include <starling/state.h>

#include <cstring>
#include <string>

inline int SetNumber(sl_node *node, uint64_t now_ns, const char *key, int64_t number,
                     uint64_t ttl_ns)
{
    const std::string value = std::to_string(number);
    return sl_node_set(node, now_ns, key, strlen(key), value.data(), value.size(), ttl_ns);
}

/* Return 0, or the error of sl_node_get(). */
inline int GetNumber(const sl_node *node, uint64_t member_id, const char *key, int64_t *number)
{
    char value[32] = "";
    const int bytes = sl_node_get(node, member_id, key, strlen(key), value, sizeof(value) - 1);
    if (bytes < 0)
        return bytes;
    *number = std::stoll(value);
    return 0;
}
