/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * After a few sends of an item most members have it, and further ones would mostly repeat it. So
 * the later sends only name the item, and members that lack it ask for it (as in Plumtree: Leitao,
 * Pereira, Rodrigues 2007). One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/wire/notes_record.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_owned;
struct sl_state_record;

#define SL_ASKED_MAX 256 /* number of recent requests for items that are remembered */

/* What this node asked for, so that it asks only one of the members that have it. */
struct sl_asked {
    uint64_t at_ns;
    struct sl_note note;
};

/* Did this node ask for this record lately? */
bool sl_notes_has_asked(const struct sl_owned *o, const struct sl_state_record *r);
/* Handles a frame's notes: requests the items that the sender names, or sends those that it
 * requests. */
void sl_notes_heard(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
