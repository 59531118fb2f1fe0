/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/checks/verdict.h"

#include "lib/base/macros.h"

/*
 * Flap damping, needed because health changes are gossiped to all members. A failed check cannot
 * recover until its hold-down time has passed. That time doubles with each failure that follows
 * less than STABLE_NS of health. Failures are not delayed by it.
 */
#define HOLD_DOWN_NS_MIN (SL_SECOND_NS / 2)
#define HOLD_DOWN_NS_MAX (30 * SL_SECOND_NS)
#define STABLE_NS        (60 * SL_SECOND_NS)

void sl_check_record_result(struct sl_check_verdict *verdict, const struct sl_check_config *config,
                            bool has_passed, uint64_t now_ns)
{
    const uint64_t age_ns = now_ns - verdict->changed_ns;
    /* A pid_file check ignores `fall`, because a process exit is not a transient failure. */
    const uint32_t fall = config->pid_file[0] != '\0' ? 1 : config->fall;
    const uint32_t required_streak = has_passed ? config->rise : fall;
    verdict->streak = has_passed == verdict->is_working ? 0 : verdict->streak + 1;
    if (verdict->has_result && verdict->streak > 0 && verdict->streak < required_streak)
        return;
    verdict->is_working = has_passed;
    verdict->streak = 0;
    const bool is_held_down = has_passed && age_ns < verdict->hold_down_ns;
    if (verdict->has_result && (has_passed == verdict->is_passing || is_held_down))
        return;
    if (!has_passed) {
        const uint64_t doubled_ns = age_ns < STABLE_NS ? 2 * verdict->hold_down_ns : 0;
        verdict->hold_down_ns = SL_MIN(SL_MAX(doubled_ns, HOLD_DOWN_NS_MIN), HOLD_DOWN_NS_MAX);
    }
    verdict->is_passing = has_passed;
    verdict->has_result = true;
    verdict->changed_ns = now_ns;
}
