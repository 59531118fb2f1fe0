/* SPDX-License-Identifier: BSD-3-Clause */
/* What any thread may read of fast neighbours. */
#include "lib/modules/fastprobe/near_state.h"

const char *sl_near_state_name(enum sl_near_state state)
{
    static const char *const names[SL_NEAR_STATES] = {"none", "starting", "up", "degraded", "down"};
    return state < SL_NEAR_STATES ? names[state] : "unknown";
}

static uint64_t load(const uint64_t *field)
{
    return __atomic_load_n(field, __ATOMIC_RELAXED);
}

enum sl_near_state sl_near_state(const struct sl_engine *e, uint64_t id)
{
    for (uint32_t i = 0; e->near != NULL && id != 0 && i < SL_NEAR_MAX; i++) {
        const struct sl_near_figures *f = &e->near->figures[i];
        if (__atomic_load_n(&f->id, __ATOMIC_ACQUIRE) == id)
            return (enum sl_near_state)load(&f->state);
    }
    return SL_NEAR_NONE;
}

uint32_t sl_near_list(const struct sl_engine *e, struct sl_near_figures out[SL_NEAR_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; e->near != NULL && i < SL_NEAR_MAX; i++) {
        const struct sl_near_figures *f = &e->near->figures[i];
        uint64_t id = __atomic_load_n(&f->id, __ATOMIC_ACQUIRE);
        if (id == 0)
            continue;
        out[count++] = (struct sl_near_figures){id,
                                                load(&f->state),
                                                load(&f->round_trip_ns),
                                                load(&f->usual_ns),
                                                load(&f->lost_ppm),
                                                load(&f->flaps)};
    }
    return count;
}
