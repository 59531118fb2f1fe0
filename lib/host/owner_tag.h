/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The tag "starling/owner=GROUP", which selects the owner of a failover group. It is derived from
 * reserved keys in which each owner lists its terms, so users cannot set or replace it, and it
 * takes no space from other tags. Of the live members that list a group, only the one with the
 * highest term has the tag, because a paused or partitioned former owner cannot withdraw its entry.
 */
#include <stddef.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

#define SL_OWNER_TAG        "starling/owner"
/* The keys end in the number of a page, which has this many groups so that it fits in any frame. */
#define SL_OWNER_KEY_PREFIX "starling/terms/"
#define SL_OWNER_PAGE_TERMS 30

/* Return the group that a selector such as "role=cache" names, or NULL for an ordinary tag. */
const char *sl_owner_tag_parse(const char *selector);

/*
 * Publish the groups of a page that this node owns. `names` are their hashes, as in a group ID.
 * Return 0 or an error of sl_kv_set(). Engine thread only, and not from a callback of the store.
 */
int sl_owner_tag_publish(struct sl_engine *engine, uint32_t page, const uint32_t *names,
                         const uint64_t *terms, uint32_t count);

/* ---- Any thread, inside a read-side critical section; `now_ns` is engine time ---- */

/* Return the term that a member lists for the group, or 0 if it lists none or is not live. */
uint64_t sl_owner_tag_read_listing(const struct sl_engine *engine, uint64_t id, const char *group,
                                   uint64_t now_ns);

/* Like sl_owner_tag_read_listing(), but return 0 for a revoked or expired member. */
uint64_t sl_owner_tag_read_term(const struct sl_engine *engine, uint64_t id, const char *group,
                                uint64_t now_ns);

/* Return true if the member has the tag. If it lists the group, this scans all members. */
bool sl_owner_tag_matches(const struct sl_engine *engine, uint64_t id, const char *group,
                          uint64_t now_ns);

__END_DECLS
