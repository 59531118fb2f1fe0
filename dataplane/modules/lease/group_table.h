/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The one list of keys that a section [owner NAME] may have. */
#include "dataplane/config/option_table.h"

/* The keys of a group. Their offsets are those of the first group. */
extern const struct sl_option sl_group_table[SL_GROUP_KEYS];

/* Returns the key's row in sl_group_table, or -1. */
int sl_group_table_find(const char *key);

/* Returns a copy of a row whose offset is that of the group with this index. */
struct sl_option sl_group_table_row(uint32_t row, uint32_t group);
