/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Fetching, sorting, and formatting of the member list. */

#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/text.h"

/* Returns the member's status as text. */
const char *sl_member_status(const struct sl_member_info *member);

/*
 * Return the status color: green if alive, yellow if suspect or pending, red if failed, and faint
 * if deliberately out of service.
 */
enum sl_text_color sl_member_color(const struct sl_member_info *member);

/*
 * Format the member counts by status, such as "7 alive, 2 unreachable, 1 dead". Counts of zero are
 * omitted, except for "alive".
 */
#define SL_MEMBER_COUNTS_BYTES 256
void sl_member_format_status_counts(char out[SL_MEMBER_COUNTS_BYTES],
                                    const struct sl_node_info *info);

/* Enumerate the status names and sort field names. Both return NULL past the end. */
const char *sl_member_status_name_by_index(size_t index);
const char *sl_member_sort_field_by_index(size_t index);

/*
 * A qsort() comparator for members, with ties broken by name. sl_member_find_comparator() returns
 * the comparator for a sort field, or NULL if the field is unknown.
 */
typedef int (*sl_member_order)(const void *a, const void *b);
sl_member_order sl_member_find_comparator(const char *word);

/*
 * A list of members. They are stored as structs, because a million JSON objects would exhaust the
 * memory of a small host.
 */
struct sl_member_list {
    struct sl_member_info *all; /* sorted by ID; the caller must free it */
    size_t count, capacity;
    json_t *lines;          /* optional array that receives each member's raw JSON line */
    uint64_t sequence;      /* sequence number of the last event reflected in the list */
    uint64_t revision;      /* pass as `since` in the next filter to fetch only changes */
    bool slices[SL_SLICES]; /* the member ID ranges that the list covers */
};

/*
 * Add --up ('u'), --status ('S'), --zone ('z'), --name ('n'), or --tag ('T') to a filter, which
 * must have a "tags" array. Returns false for any other option.
 */
bool sl_member_parse_filter_option(const struct sl_cli *cli, int opt, json_t *filter);

/*
 * Append the members that match `filter` (see PROTOCOL.md), and free the filter. NULL matches all
 * members except removed ones. Returns SL_CLI_OK, or an exit code after printing an error.
 */
int sl_member_list_fetch(struct sl_cli *cli, json_t *filter, struct sl_member_list *members);

/* Result of looking up a member name typed by the user. */
struct sl_member_name_lookup {
    bool is_known, is_self;
    /* Suggested correction if the name looks like a typo; otherwise empty. */
    char closest[SL_NAME_BYTES_MAX + 1];
};

/* Look up a member by name. Returns SL_CLI_OK, or an exit code after printing an error. */
int sl_member_name_lookup(struct sl_cli *cli, const char *name, struct sl_member_name_lookup *out);
