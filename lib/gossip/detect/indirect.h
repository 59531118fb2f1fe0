/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Tracks members that reply only through helpers. They are alive, but the direct path is broken in
 * at least one direction. Engine thread only, except where noted.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_probe;

/*
 * Maximum number of tracked members. If more members reply only through helpers, the cause is
 * probably this node's own link.
 */
#define SL_INDIRECT_MEMBERS_MAX 64

struct sl_indirect {
    uint64_t id; /* 0 if unused; other threads use relaxed loads */
    uint32_t slot;
    /*
     * Direct PINGs lost in consecutive probes that succeeded indirectly. Also read by other
     * threads.
     */
    uint32_t lost_tries;
    uint64_t since_ns; /* when the first of the consecutive indirect probes ended */
    uint64_t due_ns;   /* time of the next extra probe */
};

/* Record a successful probe. `direct` is false if a helper relayed the ACK. */
void sl_indirect_record_result(struct sl_engine *e, const struct sl_probe *probe, bool direct);
/* Reprobe one tracked member, to notice a repaired path early. Call once per probe period. */
void sl_indirect_reprobe(struct sl_engine *e);
/* Return true if several consecutive probes reached the member only indirectly. Any thread. */
bool sl_indirect_is_only_path(const struct sl_engine *e, uint64_t id);

__END_DECLS
