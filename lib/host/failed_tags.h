/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The tags of a member whose health checks fail, as listed in its ALIVE record. */
#include <stddef.h>
#include <stdint.h>

#define SL_FAILED_TAGS_MAX 12 /* limited by the space in an ALIVE record */

/* Unused IDs are zero, so memcmp() can compare two lists. */
struct sl_failed_tags {
    uint32_t count;
    uint32_t ids[SL_FAILED_TAGS_MAX];
};

/* Return the 32-bit FNV-1a hash of a tag's key. `tag` is "KEY" or "KEY=VALUE". */
static inline uint32_t sl_failed_tag_id(const char *tag)
{
    uint32_t hash = 2166136261u;
    for (; *tag != '\0' && *tag != '='; tag++)
        hash = (hash ^ (uint8_t)*tag) * 16777619u;
    return hash;
}

/* If this is true, the member is unhealthy for every pool and list that selects `tag`. */
static inline bool sl_failed_tags_contain(const struct sl_failed_tags *failed, const char *tag)
{
    for (uint32_t i = 0; i < failed->count; i++) {
        if (failed->ids[i] == sl_failed_tag_id(tag))
            return true;
    }
    return false;
}

/* Add a tag unless it is listed. Return false if the list is full. */
static inline bool sl_failed_tags_add(struct sl_failed_tags *failed, const char *tag)
{
    if (sl_failed_tags_contain(failed, tag))
        return true;
    if (failed->count == SL_FAILED_TAGS_MAX)
        return false;
    failed->ids[failed->count++] = sl_failed_tag_id(tag);
    return true;
}
