/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Selects and sorts the members that are shown. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ports/control/protocol.h"

#define SL_QUERY_TAGS_MAX 8

struct sl_query {
    const char *status, *zone, *name;    /* NULL: any; the name may be a pattern */
    const char *tags[SL_QUERY_TAGS_MAX]; /* "key" or "key=pattern" */
    uint32_t tag_count;
    bool is_up; /* only members that traffic may go to */
};

typedef int (*sl_query_order)(const void *a, const void *b);

/* Also returns true if the member's tags are cut short; sl_member_tags_check() then decides
 * (member_tags.h). */
bool sl_query_matches(const struct sl_query *query, const struct sl_member_info *member);

/* Returns whether the member's record has this tag. wanted: "key" or "key=pattern". */
bool sl_query_has_tag(const struct sl_member_info *member, const char *wanted);

/* Returns whether the word is one of SL_MEMBER_STATUSES, such as "alive". */
bool sl_query_is_status(const char *word);

/* These list the valid words for a status and for an order; NULL after the last. */
const char *sl_query_status_word(size_t index);
const char *sl_query_order_word(size_t index);

/* Order for qsort() by name, status, zone, address or incarnation, and then by name; NULL: unknown
 * word. */
sl_query_order sl_query_order_of(const char *word);
