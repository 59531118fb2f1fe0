/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Tags: a few words with which operators describe a member, such as role=cache. Each is a key of
 * the member's soft state (soft_state.h): the value of tag/role is `cache`. Texts have a line
 * key=value for each tag.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_soft;

#define SL_TAG_PREFIX        "tag/"
#define SL_TAG_PREFIX_BYTES  4
#define SL_TAG_KEY_BYTES_MAX (SL_KEY_BYTES_MAX - SL_TAG_PREFIX_BYTES)
/* Most tags that a claim names. A member is up at a node once that has the named ones. */
#define SL_TAGS_NAMED_MAX    12
/* How long a node waits for members' tags, if none of them arrives. */
#define SL_TAGS_PATIENCE_NS  5000000000ull

/* Gives this node the tags of a text, and no others. A command (command.h). 0; -EINVAL: a line is
 * no tag; or an error of sl_soft_set(). After an error nothing has changed, except that after
 * -EAGAIN some tags may have changed: repeat the call to do the rest. Its time grows with the
 * number of this node's keys. */
int sl_tags_replace(struct sl_engine *engine, uint64_t now_ns, const void *text, uint32_t bytes);

/* The texts of the tags that the configuration had, and that it has now. */
struct sl_tags_change {
    char before[SL_TAGS_BYTES_MAX + 1], after[SL_TAGS_BYTES_MAX + 1];
};

/* Sets and deletes only the tags in which the two texts differ, so tags that were set otherwise
 * stay. A command with a struct sl_tags_change. Returns like sl_tags_replace(). */
int sl_tags_reconfigure(struct sl_engine *engine, uint64_t now_ns, const void *change,
                        uint32_t bytes);

/* Writes a member's tags in the order of their keys. Line breaks and zeroes in values become '?'.
 * soft may be NULL. false: some are left out, because they do not fit. Any thread inside a
 * read-side critical section. */
bool sl_tags_read(const struct sl_soft *soft, uint64_t owner_id, uint64_t now_ns,
                  char out[SL_TAGS_BYTES_MAX + 1]);

__END_DECLS
