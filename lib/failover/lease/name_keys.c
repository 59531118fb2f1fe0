/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The signing keys of the configured candidates and voters, if no authority binds keys to names.
 * The member table forgets a key with its member, which any holder of the cluster key can bring
 * about by filling the table. A configured name keeps its key until this node's operator removes
 * it.
 */
#include "lib/failover/lease/lease_private.h"

/* Return NULL if the name is not configured. A name in several lists uses its first entry. */
static struct sl_name_key *find_name_key(struct sl_lease *lease, uint64_t id)
{
    if (lease == NULL)
        return NULL;
    SL_FOR_EACH_GROUP (group, lease) {
        const uint32_t i = sl_group_candidate_index(group, id);
        if (i != SL_LEASE_NO_CANDIDATE)
            return &group->name_keys[i];
    }
    struct sl_voter *voter = sl_voters_find(lease, id);
    return voter != NULL ? &voter->name_key : NULL;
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
    struct sl_name_key *key = find_name_key(e->lease, id);
    if (key == NULL || key->is_set || !sl_word_is_live(sl_view_word(e->view, id)))
        return;
    const uint8_t *bytes = find_member_key(e, id);
    key->is_set = bytes != NULL;
    if (key->is_set)
        memcpy(key->bytes, bytes, sizeof(key->bytes));
}

/* While the member table has the key, the engine itself rejects and reports any other. */
bool sl_name_keys_reject_claim(const struct sl_engine *e, const struct sl_record *claim)
{
    const struct sl_name_key *key = find_name_key(e->lease, claim->id);
    return key != NULL && key->is_set && claim->signature != NULL &&
           find_member_key(e, claim->id) == NULL &&
           memcmp(key->bytes, claim->identity.signed_last.tail, sizeof(key->bytes)) != 0;
}

bool sl_name_keys_forget(struct sl_engine *e, uint64_t id)
{
    struct sl_name_key *key = find_name_key(e->lease, id);
    if (key == NULL || !key->is_set)
        return false;
    key->is_set = false;
    return true;
}
