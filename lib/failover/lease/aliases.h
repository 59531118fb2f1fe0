/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A group ID holds one address of each family, so a group with more addresses has additional IDs,
 * its aliases. Voters treat an alias as an ordinary group, with the candidates of its group. The
 * candidate requests it together with its group, and counts only the votes that cover both.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

/*
 * Extend a group's lease to another IPv4 and IPv6 address, either of which may be NULL. Call it
 * before the first step, in the order of the groups. Groups and aliases together must fit in an
 * ASK. Return 0, or -EEXIST if the alias has the same hash as another of this node's IDs.
 */
int sl_ownership_add_alias(struct sl_engine *engine, uint32_t group, const uint8_t *address4,
                           const uint8_t *address6);

__END_DECLS
