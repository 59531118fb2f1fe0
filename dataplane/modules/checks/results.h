/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The current results of the health checks, for VIP groups. Control thread only. */
#include "dataplane/modules/checks/check_options.h"
#include "ports/os/loop.h"

/** Return the name of the first check in the list that is not passing, or NULL. */
const char *sl_checks_first_failing(const struct sl_check_list *list);

/** Run `source` whenever the results may have changed. There is only one subscriber. */
void sl_checks_subscribe(struct sl_source *source);
