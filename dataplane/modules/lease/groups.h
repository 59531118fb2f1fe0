/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The sections [vip NAME] of the configuration, of which there is one for each group. */
#include "dataplane/config/options.h"

__BEGIN_DECLS

/* Whether both have the same groups, in the same order. */
bool sl_groups_are_equal(const struct sl_options *a, const struct sl_options *b);

__END_DECLS
