/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The sections [owner NAME] of the configuration, of which there is one for each group. */
#include "dataplane/config/config_file.h"
#include "dataplane/config/options.h"

__BEGIN_DECLS

bool sl_groups_is_section(const char *section);

/* Takes an entry of such a section. Returns 0, or -EINVAL and one line in `why`. */
int sl_groups_take(struct sl_options *options, const struct sl_config_entry *entry, char *why,
                   size_t why_bytes);

/* Whether both have the same groups, in the same order. */
bool sl_groups_are_equal(const struct sl_options *a, const struct sl_options *b);

__END_DECLS
