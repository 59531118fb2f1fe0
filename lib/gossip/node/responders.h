/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Responders: the members that answered this node last, with their addresses. If most members are
 * dead or were invented, random picks reach no live one, but these probably answer. Pure; one
 * thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/random.h"
#include "lib/starling/endpoint.h"

__BEGIN_DECLS

#define SL_RESPONDERS_MAX 16

struct sl_responder {
    uint64_t id;
    struct sl_endpoint endpoint;
};

struct sl_responders {
    struct sl_responder all[SL_RESPONDERS_MAX];
    uint32_t count;
    uint32_t next; /* index of the oldest, which the next new one replaces */
};

void sl_responders_note(struct sl_responders *a, uint64_t id, const struct sl_endpoint *endpoint);

/* A random one; NULL: there is none. */
const struct sl_responder *sl_responders_pick(const struct sl_responders *a,
                                              struct sl_random *random);

__END_DECLS
