/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Reports when a rotation of keys waits for a member, and when the key file differs from the ring.
 * Control thread. */
#include "dataplane/report/troubles.h"
#include "lib/api/node_keys.h"

__BEGIN_DECLS

/* A large cluster has changed its key after this time, if all members answer. */
#define SL_KEY_WATCH_PATIENCE_NS 60000000000ull

struct sl_key_watch {
    uint16_t target; /* of the rotation that is under way; 0: none */
    uint64_t since_ns;
};

/* Call it once a second. left_ns: how long the node will still accept frames in the clear; 0: it
 * accepts none. */
void sl_key_watch_clear(struct sl_troubles *troubles, uint64_t left_ns);

/* Call it once a second. file: the key file's path; file_error: why it could not be written, or
 * 0. */
void sl_key_watch_poll(struct sl_key_watch *watch, struct sl_troubles *troubles,
                       const struct sl_node_keys *keys, const char *file, int file_error);

__END_DECLS
