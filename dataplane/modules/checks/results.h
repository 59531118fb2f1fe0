/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The current results of the health checks, for failover groups. Control thread only. */
#include "dataplane/modules/checks/check_options.h"
#include "ports/os/loop.h"

/**
 * Return the name of the first failing check that is in the list or affects the whole node, or
 * NULL. Flap damping is ignored, because it could hold down every candidate. Groups have their own
 * hold-down.
 * `only_impairs` selects the checks with or without on_failure = impair.
 */
const char *sl_checks_first_failing(const struct sl_check_list *list, bool only_impairs);

/** Run `source` whenever the results may have changed. There is only one subscriber. */
void sl_checks_subscribe(struct sl_source *source);
