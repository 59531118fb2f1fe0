/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The seeds and saved members, and the schedule for querying them. A sweep marks contacts as due,
 * dequeues them in batches, and then backs off. Engine thread only.
 */
#include "lib/gossip/node/core.h"

__BEGIN_DECLS

#define SL_CONTACTS_MAX (SL_SEEDS_MAX + SL_FORMER_PEERS_MAX)

struct sl_contact {
    struct sl_endpoint endpoint;
    uint64_t id;  /* the member last seen at this address, or 0 */
    bool is_seed; /* otherwise, a member saved by the previous run */
    bool is_due;  /* the current sweep has yet to query it */
};

struct sl_contacts {
    uint32_t count, seed_count;
    bool are_seeds_unresolved; /* seeds are configured, but the host has not supplied any yet */
    uint64_t wait_ns;          /* pause before the next sweep */
    uint64_t seeds_set_ns;
    struct sl_contact all[SL_CONTACTS_MAX]; /* the seeds come first */
};

static inline uint32_t sl_contacts_count_saved(const struct sl_contacts *contacts)
{
    return contacts->count - contacts->seed_count;
}

static inline bool sl_contact_is_live(const struct sl_engine *e, const struct sl_contact *contact)
{
    return contact->id != 0 && sl_word_is_live(sl_view_word(e->view, contact->id));
}

/* Replace the seeds, as after each DNS lookup. Unchanged addresses keep their member IDs. */
void sl_contacts_set_seeds(struct sl_engine *e, const struct sl_endpoint *seeds, uint32_t count);
/* Randomize the order of the seeds, so that simultaneous joiners spread their load. */
void sl_contacts_shuffle_seeds(struct sl_contacts *contacts, struct sl_random *random);
void sl_contacts_add_saved(struct sl_engine *e, const struct sl_endpoint *address);
/* Record a live member's ID in the contacts that have its address. */
void sl_contacts_match_member(struct sl_engine *e, uint32_t slot);
/* Record who replied. Return true for a seed, or a saved member that is not in the view yet. */
bool sl_contacts_record_reply(struct sl_engine *e, const struct sl_input *input);
/* Request the record of one ID from a contact or a member. */
void sl_contacts_send_query(struct sl_engine *e, const struct sl_endpoint *to, uint64_t id,
                            uint32_t number, uint32_t pad_to_bytes);

/* Start a sweep of all contacts. */
void sl_contacts_mark_all_due(struct sl_contacts *contacts);
bool sl_contacts_are_due(const struct sl_contacts *contacts);
/* Dequeue a batch with both seeds and saved members from each plane. Return its size. */
uint32_t sl_contacts_dequeue(struct sl_contacts *contacts, bool is_one_by_one,
                             const struct sl_contact *batch[SL_CONTACTS_MAX]);
/* Return the pause before the next sweep, which doubles with each call up to max_ns. */
uint64_t sl_contacts_back_off(struct sl_contacts *contacts, uint64_t max_ns);

__END_DECLS
