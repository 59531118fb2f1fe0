/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Tags are member labels stored as key-value state (kv_state.h): role=cache is the key "tag/role"
 * with the value "cache". The text form has one key=value line per tag.
 */
#include <stdint.h>

#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_kv;
struct sl_kv_item;

#define SL_TAG_PREFIX        "tag/"
#define SL_TAG_PREFIX_BYTES  4
#define SL_TAG_KEY_BYTES_MAX (SL_KEY_BYTES_MAX - SL_TAG_PREFIX_BYTES)
/* Maximum tags that an ALIVE record lists. A member is not up until those tags have arrived. */
#define SL_TAGS_NAMED_MAX    12
/* A node stops waiting for members' tags once it has made no progress for this long. */
#define SL_TAGS_TIMEOUT_NS   (5 * SL_SECOND_NS)

/*
 * Engine command: replace all of this node's tags with those in `text`. The cost is linear in this
 * node's keys. Return 0, -EINVAL for a malformed line or a value longer than SL_TAGS_BYTES_MAX, or
 * an error of sl_kv_set(). After an error, the tags are unchanged.
 */
int sl_tags_replace(struct sl_engine *engine, uint64_t now_ns, const void *text, uint32_t bytes);

/* The configured tags before and after a reload, in text form. */
struct sl_tags_change {
    char before[SL_TAGS_BYTES_MAX + 1], after[SL_TAGS_BYTES_MAX + 1];
};

/*
 * Engine command: apply only the differences in a struct sl_tags_change, which preserves tags set
 * at runtime. Returns like sl_tags_replace().
 */
int sl_tags_reconfigure(struct sl_engine *engine, uint64_t now_ns, const void *change,
                        uint32_t bytes);

/*
 * Format a member's tags, sorted by key. Newlines and NULs in values become '?'. Return false if
 * some tags did not fit. Requires an RCU read-side critical section.
 *
 * A new run hides the old tags before its own arrive. During a planned restart, the old values of
 * the tags that the member's ALIVE record lists fill that gap.
 */
bool sl_member_read_tags(const struct sl_engine *engine, uint64_t id, uint64_t now_ns,
                         char out[SL_TAGS_BYTES_MAX + 1]);

/* Like sl_kv_get(), but fill the same gap. `key` includes SL_TAG_PREFIX. */
bool sl_member_get_tag(const struct sl_engine *engine, uint64_t id, const char *key,
                       uint64_t now_ns, struct sl_kv_item *out);

__END_DECLS
