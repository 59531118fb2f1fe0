/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Merges membership records into the view, emits member events, and tracks address validation. An
 * address is validated once the member has replied from it. Engine thread only.
 */
#include <stdint.h>

#include "lib/host/engine_event.h"

__BEGIN_DECLS

struct sl_endpoint;
struct sl_engine;
struct sl_identity;
struct sl_input;
struct sl_record;
struct sl_record_prefix;

/* Origin of a membership record. */
struct sl_member_source {
    const struct sl_input *input;
    bool via_sync;     /* part of a sync request or reply */
    bool is_solicited; /* part of a reply to this node's request */
    /* signing is enforced, and sl_sync_is_from_peer() authenticates the sender */
    bool is_from_sync_peer;
    uint32_t slot_hint; /* lookup hint from sl_merge_prefetch(), or SL_SLOT_NONE */
};

/* Whether to gossip a change to a member's state word. */
enum sl_merge_rumor {
    SL_RUMOR,              /* always gossip the change */
    SL_RUMOR_IF_LOW_CHURN, /* gossip only refutations, or if recent changes are few; for syncs */
    SL_RUMOR_NONE,         /* do not gossip, because other nodes detect the change themselves */
};

static inline enum sl_merge_rumor sl_merge_rumor_mode(const struct sl_member_source *source)
{
    return source->via_sync ? SL_RUMOR_IF_LOW_CHURN : SL_RUMOR;
}

/*
 * Fast path for the common case of an unsigned ALIVE record whose contents match the stored ones,
 * which avoids parsing it. Return false if the record needs the general path.
 */
bool sl_merge_known_claim(struct sl_engine *e, const struct sl_member_source *source,
                          const struct sl_record_prefix *claim);
/* Merge a fully parsed ALIVE record about another member. */
void sl_merge_claim(struct sl_engine *e, const struct sl_member_source *source,
                    const struct sl_record *record);
/*
 * Merge the claim of a LEFT or DEAD member (sl_record_write_departed()). An unknown member is added
 * only if this node requested it.
 */
void sl_merge_tombstone(struct sl_engine *e, const struct sl_member_source *source,
                        const struct sl_record *record, bool is_outdated);
/*
 * Merge the outdated claim of a member that the sender suspects (lib/store/view/outdated.h). Return
 * the member's slot if it has become SUSPECT, or else SL_SLOT_NONE.
 */
uint32_t sl_merge_outdated_claim(struct sl_engine *e, const struct sl_member_source *source,
                                 const struct sl_record *record);
/* Replace a member's stored name, zone, addresses, and extension fields. Return 0 or -ENOBUFS. */
int sl_merge_set_identity(struct sl_engine *e, uint32_t slot, const struct sl_identity *identity);
/*
 * Return true if the ALIVE record's ID is the hash of its name. `slot` is the slot that holds this
 * ID, or SL_SLOT_NONE.
 */
bool sl_merge_id_matches_name(const struct sl_engine *e, const struct sl_record *record,
                              uint32_t slot);
/*
 * Prefetch the memory needed to merge these records. Store each member's slot (or SL_SLOT_NONE) in
 * `slots` to save a second lookup.
 */
void sl_merge_prefetch(const struct sl_engine *e, const struct sl_record_prefix *records,
                       uint32_t count, uint32_t *slots);
/*
 * Advance a known member's state word and update all dependent state. LEFT with a nonzero
 * accuser_id is a removal, which may have the same word as the current LEFT.
 */
void sl_merge_state_word(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t accuser_id,
                         enum sl_merge_rumor rumor);

/* Emit an event about the member in `slot`, or about this node if that is SL_SLOT_NONE. */
void sl_member_emit_event(struct sl_engine *e, enum sl_event_type type, uint32_t slot,
                          uint64_t word, uint64_t previous_word, uint64_t accuser_id);

/*
 * Mark `from` as validated if it is the member's address. Call this only for a reply that echoes
 * the nonce of one of this node's requests.
 */
void sl_member_validate_address(struct sl_engine *e, uint64_t id, const struct sl_endpoint *from);

__END_DECLS
