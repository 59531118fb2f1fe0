/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What a node knows of its own contact with the cluster. Without contact, the silence of a member
 * says nothing about that member. */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

struct sl_contact {
    uint64_t answered_ns; /* when another member last answered a frame of this node */
    uint64_t patience_ns; /* a node in contact gets an answer within this time */
    uint64_t recovery_ns; /* time in which members that were held dead return after a cut */
    bool is_joining;      /* the node does not have the view yet */
    bool is_isolated;     /* between the events ISOLATED and RECONNECTED */
    bool are_others_down; /* the network works, and the members' machines are silent */
};

/* Any thread. */
struct sl_contact sl_engine_contact(const struct sl_engine *engine);

__END_DECLS
