/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The sections [owner NAME] of the configuration, of which there is one for each group. */
#include "dataplane/options/config_file.h"
#include "dataplane/options/option_table.h"

__BEGIN_DECLS

/* The keys of a group. Their offsets are those of the first group. */
extern const struct sl_option sl_group_table[SL_GROUP_KEYS];

/* Returns the key's row in sl_group_table, or -1. */
int sl_group_table_find(const char *key);

/* Returns a copy of a row whose offset is that of the group with this index. */
struct sl_option sl_group_table_row(uint32_t row, uint32_t group);

bool sl_groups_is_section(const char *section);

/* Takes an entry of such a section. Both functions return 0, or -EINVAL and one line in `why`. */
int sl_groups_take(struct sl_options *options, const struct sl_config_entry *entry, char *why,
                   size_t why_bytes);

/* Checks the groups and [owners] together, and hands them to options->config. */
int sl_groups_check(struct sl_options *options, char *why, size_t why_bytes);

/* Whether both have the same groups, in the same order. */
bool sl_groups_are_equal(const struct sl_options *a, const struct sl_options *b);

__END_DECLS
