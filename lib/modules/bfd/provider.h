/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A judge decides whether a neighbor is up, as routing daemons see it: by the sessions of
 * sessions.h in another thread, or by what the cluster knows of a member. All calls come from one
 * thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/bfd/session.h"

struct sl_bfd_provider {
    void *context;
    /* Like sl_bfd_set(). It may also return -ENODEV or -EAFNOSUPPORT if it cannot reach the
     * neighbor; the judge reports these to people itself. */
    int (*set)(void *context, const struct sl_bfd_config *config);
    /* Nothing happens if there is no such session. */
    void (*remove)(void *context, uint32_t discriminator);
    /* false: there is no such session. */
    bool (*status)(void *context, uint32_t discriminator, struct sl_bfd_status *out);
    /* Takes the next session that has changed; false: there is none. */
    bool (*next_changed)(void *context, uint32_t *discriminator);
};
