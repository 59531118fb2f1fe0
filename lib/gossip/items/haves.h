/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * After a few sends of an item most members have it, and further ones would mostly repeat it. So
 * the later sends only name the item, and members that lack it ask for it (as in Plumtree: Leitao,
 * Pereira, Rodrigues 2007). One thread.
 */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/* Handles a frame's HAVEs: requests the items that the sender names, or sends those that it
 * requests. */
void sl_haves_heard(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
