/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Evidence of a namesake, which is another node that uses this node's name. Engine thread only. */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/starling/event.h"

__BEGIN_DECLS

struct sl_engine;

/*
 * Detects a duplicate node that cannot be probed, usually because it also has this node's address.
 * The duplicate reveals itself by repeatedly superseding this node's ALIVE record.
 */
struct sl_duplicate_node {
    uint32_t superseded; /* ALIVE records with this node's name that it superseded recently */
    uint64_t since_ns;   /* when `superseded` was last incremented */
};

/* Emit an event about the namesake at `endpoint`. SL_EVENT_NAME_CONFLICT is rate-limited. */
void sl_namesake_notify(struct sl_engine *e, enum sl_event_type type,
                        const struct sl_endpoint *endpoint, uint64_t other_initial_word);
/* Return true if a conflict probe of this address failed recently. */
bool sl_namesake_is_silent(const struct sl_engine *e, const struct sl_endpoint *address);
/*
 * Count an ALIVE record that has this node's name but was not issued by this run. Return true if
 * such records are so frequent that a live duplicate must exist; the caller must then not supersede
 * the record. Return false if `word` is not ALIVE.
 */
bool sl_namesake_detect_duplicate(struct sl_engine *e, uint64_t word);

__END_DECLS
