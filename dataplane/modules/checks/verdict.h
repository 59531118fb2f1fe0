/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Turns the results of a check's runs into a verdict, with hysteresis and flap damping. */

#include "dataplane/modules/checks/check_options.h"

__BEGIN_DECLS

struct sl_check_verdict {
    bool is_passing, has_result;
    bool is_working; /* like is_passing, but without flap damping */
    uint32_t streak; /* consecutive results that differ from is_working */
    uint64_t changed_ns;
    uint64_t hold_down_ns; /* minimum time from a failure to the recovery */
};

/** Record the result of one run. The first result sets the verdict regardless of rise and fall. */
void sl_check_record_result(struct sl_check_verdict *verdict, const struct sl_check_config *config,
                            bool has_passed, uint64_t now_ns);

__END_DECLS
