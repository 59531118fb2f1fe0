/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads of hard facts from any thread: no lock, nothing written. */
#include "lib/modules/authority/facts_state.h"

static uint64_t greatest(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

bool sl_facts_status(const struct sl_engine *e, uint64_t now_ns, struct sl_authority_status *out)
{
    const struct sl_facts *f = e->facts;
    if (f == NULL)
        return false;
    uint64_t held = sl_facts_revision(e),
             unseen = __atomic_load_n(&f->relays.unseen, __ATOMIC_RELAXED);
    uint64_t stored = __atomic_load_n(&e->proof.revision, __ATOMIC_RELAXED);
    uint64_t age_ns = sl_freshness_age_ns(e, now_ns);
    *out = (struct sl_authority_status){
        .revision = held,
        .heard_revision = greatest(held, greatest(unseen, stored)),
        .store_revision = stored,
        .proof_age_ns = age_ns,
        .digest = __atomic_load_n(&f->digest, __ATOMIC_RELAXED),
        .freshness = sl_freshness_of(e, age_ns),
        .facts = (uint32_t)__atomic_load_n(&e->stats.facts, __ATOMIC_RELAXED),
        .revoked = (uint32_t)__atomic_load_n(&e->stats.facts_revoked, __ATOMIC_RELAXED),
        .bytes_max = e->config.frame_bytes - SL_HEADER_BYTES - SL_SYNC_BODY_BYTES,
        .is_relay = sl_facts_is_relay(e),
        .is_closed = sl_freshness_is_closed(e, now_ns),
    };
    return true;
}

bool sl_facts_is_relay(const struct sl_engine *e)
{
    return e->facts != NULL && __atomic_load_n(&e->facts->relays.is_relay, __ATOMIC_RELAXED);
}

bool sl_is_denied(const struct sl_engine *e, uint64_t id)
{
    return sl_engine_denies(e, id);
}

/* false: the fact is gone, or needs a later version of this program. */
static bool copy(const struct sl_owned *o, uint64_t id, struct sl_fact *out)
{
    uint64_t word;
    const struct sl_owned_cold *cold = sl_owned_read(o, id, &word);
    if (cold == NULL)
        return false;
    const struct sl_state_record record = sl_owned_record(cold, word, 0);
    return sl_fact_of_record(&record, out);
}

uint32_t sl_facts_list(const struct sl_engine *e, uint64_t *after, struct sl_fact *out,
                       uint32_t count)
{
    const struct sl_owned *o = sl_owned_of(e, SL_STORE_FACTS);
    struct sl_store_range range;
    struct sl_item item;
    uint32_t found = 0;
    if (o == NULL || *after == UINT64_MAX)
        return 0;
    sl_store_range_begin(&range, &o->store, *after + 1, UINT64_MAX);
    while (found < count && sl_store_range_next(&range, &item)) {
        found += copy(o, item.id, &out[found]);
        *after = item.id;
    }
    return found;
}

bool sl_facts_get(const struct sl_engine *e, const char *key, uint32_t key_bytes,
                  struct sl_fact *out)
{
    const struct sl_owned *o = sl_owned_of(e, SL_STORE_FACTS);
    if (o == NULL || key_bytes == 0 || key_bytes > SL_KEY_BYTES_MAX)
        return false;
    return copy(o, sl_item_id(&e->cluster, o->config.sole_owner_id, key, key_bytes), out);
}
