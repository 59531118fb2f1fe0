/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Seeds at a node with two planes. An operator names a seed by its address alone, so the node has
 * to find out which plane that is in. One thread. */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

#include "lib/starling/endpoint.h"

__BEGIN_DECLS

struct sl_engine;

/* The seed, in the plane in which this node's own address is more like the seed's. */
struct sl_endpoint sl_seed_in_its_plane(const struct sl_engine *e, const struct sl_endpoint *seed);
/* Does the member have this address and port, in any plane? */
bool sl_seed_is_of(const struct sl_engine *e, const struct sl_endpoint *seed, uint32_t slot);
/* What to ask in the other plane, beside list[asked]: the next seed of that plane. is_late: no seed
 * has answered, maybe because it was asked in the wrong plane, so the same one is asked there. Port
 * 0: nothing. */
struct sl_endpoint sl_seed_beside(const struct sl_endpoint *list, uint32_t count, uint32_t asked,
                                  bool is_late);

__END_DECLS
