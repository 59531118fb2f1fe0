/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The members that a node knows: their list, their orders, and how a status is shown. */

#include "ports/cli/cli.h"
#include "ports/cli/text.h"

/* Returns the member's status as text. */
const char *sl_member_status(const struct sl_member_info *member);

/* Green: traffic may go to it. Yellow: it may fail. Red: it has failed. Faint: it is out of service
 * on purpose. */
enum sl_text_color sl_member_color(const struct sl_member_info *member);

/* Counts members by status, such as "7 alive, 2 unreachable, 1 dead". Omits counts of zero. */
#define SL_MEMBER_COUNTS_BYTES 256
void sl_member_counts_text(char out[SL_MEMBER_COUNTS_BYTES], const struct sl_node_info *info);

/* These list the valid words for a status and for an order; NULL after the last. */
const char *sl_member_status_word(size_t index);
const char *sl_member_order_word(size_t index);

/* Order for qsort() by name, status, zone, address or incarnation, and then by name; NULL: unknown
 * word. */
typedef int (*sl_member_order)(const void *a, const void *b);
sl_member_order sl_member_order_of(const char *word);

/* Members are kept as structs, because the JSON trees of a million would not fit into the memory of
 * a small machine. */
struct sl_member_list {
    struct sl_member_info *all; /* in the order of ids; the caller frees it */
    size_t count, room;
    json_t *lines;          /* an array that gets each member's JSON as a string; or NULL */
    uint64_t sequence;      /* the members include the event with this number */
    uint64_t revision;      /* for `since` in the next filter */
    bool slices[SL_SLICES]; /* those that the list covers */
};

/* Adds the members that match `filter` (PROTOCOL.md), and frees that; NULL: all. SL_CLI_OK, or an
 * exit code after printing why. */
int sl_member_list_fetch(struct sl_cli *cli, json_t *filter, struct sl_member_list *members);

/* Whether the node knows a member with a name that somebody typed. */
struct sl_member_match {
    bool is_known, is_self;
    /* The most similar name, if a typing error may explain it; or empty. */
    char closest[SL_NAME_BYTES_MAX + 1];
};

/* Asks the node. SL_CLI_OK, or an exit code after printing why. */
int sl_member_match(struct sl_cli *cli, const char *name, struct sl_member_match *out);
