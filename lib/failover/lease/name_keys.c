/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The signing keys of the configured candidates and voters, if no authority binds keys to names.
 * The member table forgets a key with its member, which any holder of the cluster key can bring
 * about by filling the table. A configured name keeps its key until this node's operator removes
 * it.
 */
#include "lib/failover/lease/lease_private.h"

/* The entries of one name, in all lists that have it. */
struct entries {
    uint32_t count;
    struct sl_name_key *all[SL_GROUPS_MAX + 1];
    const struct sl_name_key *known; /* one that is set, or NULL */
};

static void add_entry(struct entries *entries, struct sl_name_key *key)
{
    entries->all[entries->count++] = key;
    entries->known = key->is_set ? key : entries->known;
}

static void find_entries(struct sl_lease *lease, uint64_t id, struct entries *out)
{
    out->count = 0;
    out->known = NULL;
    if (lease == NULL)
        return;
    SL_FOR_EACH_GROUP (group, lease) {
        const uint32_t i = sl_group_candidate_index(group, id);
        if (i != SL_LEASE_NO_CANDIDATE)
            add_entry(out, &group->name_keys[i]);
    }
    struct sl_voter *voter = sl_voters_find(lease, id);
    if (voter != NULL)
        add_entry(out, &voter->name_key);
}

/* Return the key that the member table has for the member, or NULL. */
static const uint8_t *find_member_key(const struct sl_engine *e, uint64_t id)
{
    const uint32_t slot = sl_view_find(e->view, id, NULL);
    return slot != SL_SLOT_NONE ? sl_cold_public_key(sl_view_cold_record(e->view, slot)) : NULL;
}

void sl_name_keys_record(struct sl_engine *e, uint64_t id)
{
    if (!e->evidence.is_signed || e->evidence.is_certified)
        return;
    struct entries entries;
    find_entries(e->lease, id, &entries);
    const uint8_t *bytes = entries.known != NULL ? entries.known->bytes : NULL;
    if (bytes == NULL && sl_word_is_live(sl_view_word(e->view, id)))
        bytes = find_member_key(e, id);
    for (uint32_t i = 0; bytes != NULL && i < entries.count; i++) {
        entries.all[i]->is_set = true;
        memmove(entries.all[i]->bytes, bytes, SL_PUBLIC_KEY_BYTES);
    }
}

/* While the member table has the key, the engine itself rejects and reports any other. */
bool sl_name_keys_reject_claim(const struct sl_engine *e, const struct sl_record *claim)
{
    struct entries entries;
    find_entries(e->lease, claim->id, &entries);
    const struct sl_name_key *key = entries.known;
    return key != NULL && claim->signature != NULL && find_member_key(e, claim->id) == NULL &&
           memcmp(key->bytes, claim->identity.signed_last.tail, sizeof(key->bytes)) != 0;
}

bool sl_name_keys_forget(struct sl_engine *e, uint64_t id)
{
    struct entries entries;
    find_entries(e->lease, id, &entries);
    for (uint32_t i = 0; i < entries.count; i++)
        entries.all[i]->is_set = false;
    return entries.known != NULL;
}
