/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/api/contact.h"

#include "lib/gossip/engine/engine_state.h"

/* After a cut, members learn in reconnects that they were declared dead, and refute that. */
#define RECOVERY_RECONNECTS 5

struct sl_contact sl_engine_contact(const struct sl_engine *e)
{
    const uint64_t heard_ns = __atomic_load_n(&e->detect->heard_ns, __ATOMIC_RELAXED);
    return (struct sl_contact){
        .answered_ns = __atomic_load_n(&e->detect->answered_ns, __ATOMIC_RELAXED),
        .patience_ns = e->config.probe_period_ns + e->config.suspicion_min_ns,
        .recovery_ns = RECOVERY_RECONNECTS * e->config.reconnect_interval_ns,
        .is_joining = __atomic_load_n(&e->stats.phase, __ATOMIC_RELAXED) < SL_PHASE_MEMBER,
        .is_cut_off = __atomic_load_n(&e->stats.cut_off, __ATOMIC_RELAXED) != 0,
        .are_others_down = __atomic_load_n(&e->detect->others_down_ns, __ATOMIC_RELAXED) > heard_ns,
    };
}
