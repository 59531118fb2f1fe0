/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A provider supplies the peer state that routing daemons see, either from real BFD sessions
 * (sessions.h) or from cluster membership. All calls come from one thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/modules/bfd/session.h"

struct sl_bfd_provider {
    void *context;
    /*
     * Like sl_bfd_add_or_update_session(). May also return -ENODEV, -ENOTUNIQ, or -EAFNOSUPPORT if
     * the peer is unreachable; the provider reports those errors to the operator itself.
     */
    int (*set)(void *context, const struct sl_bfd_config *config);
    /* Remove a session. Unknown discriminators are ignored. */
    void (*remove)(void *context, uint32_t discriminator);
    /* Copy a session's status. Return false if it does not exist. */
    bool (*status)(void *context, uint32_t discriminator, struct sl_bfd_status *out);
    /* Dequeue the next changed session. Return false if there is none. */
    bool (*next_changed)(void *context, uint32_t *discriminator);
};
