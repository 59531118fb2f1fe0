/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Merges records into the view, sends events about members to the host, and notes which members are
 * validated: they have answered this node at their address. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/engine_event.h"

__BEGIN_DECLS

struct sl_endpoint;
struct sl_engine;
struct sl_identity;
struct sl_input;
struct sl_record;
struct sl_record_prefix;

/* Where a record about a member comes from. */
struct sl_member_source {
    const struct sl_input *input; /* the frame */
    bool by_sync;                 /* it belongs to a sync, in either direction */
    bool asked_for;               /* it answers this node's request */
    bool by_asked_member;         /* the sender is the member that was asked */
    uint32_t seen_slot; /* where sl_merge_ahead() saw the record's member, or SL_SLOT_NONE */
};

/* Does a change of a member's word become a rumor? */
enum sl_merge_rumor {
    SL_RUMOR,        /* yes */
    SL_RUMOR_IF_FEW, /* only if few members changed lately: others may know what a sync brought */
    SL_RUMOR_NONE,   /* no: others detect it in the same way as this node */
};

static inline enum sl_merge_rumor sl_merge_rumor_of(const struct sl_member_source *source)
{
    return source->by_sync ? SL_RUMOR_IF_FEW : SL_RUMOR;
}

/* Merges a record if it is a claim that describes a known member as this view does. Most claims do,
 * and then nothing in them needs to be read again. false: nothing was done. */
bool sl_merge_known_claim(struct sl_engine *e, const struct sl_member_source *source,
                          const struct sl_record_prefix *claim);
/* Merges any other claim. */
void sl_merge_claim(struct sl_engine *e, const struct sl_member_source *source,
                    const struct sl_record *r);
/* Adds an unknown LEFT or DEAD member (sl_record_write_leaver()), if this node requested it. */
void sl_merge_leaver(struct sl_engine *e, const struct sl_member_source *source,
                     const struct sl_record *r);
/* Replaces a member's cold record. 0 or -ENOBUFS. */
int sl_merge_describe(struct sl_engine *e, uint32_t slot, const struct sl_identity *identity);
/* Does the claim's id belong to its name? Ids are hashes of names, so any other claim is forged.
 * slot: the id's, or SL_SLOT_NONE. */
bool sl_merge_is_of_its_name(const struct sl_engine *e, const struct sl_record *r, uint32_t slot);
/* Prefetches the memory that merging these records will read, and stores their members' slots,
 * which saves a second search (SL_SLOT_NONE: not known). */
void sl_merge_ahead(const struct sl_engine *e, const struct sl_record_prefix *records,
                    uint32_t count, uint32_t *slots);
/* Raises a known member's word, and updates everything that depends on it. LEFT with an accuser
 * means REMOVED, which may follow a LEFT with the same word. */
void sl_merge_word(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t accuser_id,
                   enum sl_merge_rumor rumor);

/* slot: the member's; SL_SLOT_NONE: this node itself. */
void sl_member_notify(struct sl_engine *e, enum sl_event_type type, uint32_t slot, uint64_t word,
                      uint64_t previous_word, uint64_t accuser_id);

/* Notes an answer by this member that validates its address, because only the receiver of this
 * node's request can have sent it. */
void sl_member_validate(struct sl_engine *e, uint64_t id, const struct sl_endpoint *from);

/* Return true if the member's claim has a field of this type. */
bool sl_member_has_field(const struct sl_engine *e, uint32_t slot, uint8_t type);

__END_DECLS
