/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * This node's connectivity to the cluster. An isolated node cannot conclude that an unresponsive
 * member has failed.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

struct sl_contact_times {
    uint64_t last_reply_ns;    /* time of the last reply from any member */
    uint64_t reply_timeout_ns; /* a connected node receives a reply within this time */
    uint64_t recovery_ns;      /* time for members declared dead to return after a partition */
    bool is_joining;           /* the node has not joined or bootstrapped a cluster yet */
    bool is_isolated;          /* between the events ISOLATED and RECONNECTED */
    bool are_others_down;      /* the network works, but the members' hosts do not respond */
};

/* Return the current connectivity. Thread-safe. */
struct sl_contact_times sl_engine_peer_contact_times(const struct sl_engine *engine);

__END_DECLS
