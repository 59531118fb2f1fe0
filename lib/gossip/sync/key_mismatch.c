/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/sync/key_mismatch.h"

#include "lib/gossip/sync/sync_state.h"

/*
 * A key mismatch is reported for this many of the seeds' retry intervals after their last packet,
 * so that one lost packet does not clear it.
 */
#define EXPIRY_INTERVALS 3

/* Members can take this long to find a new seed's address in DNS. */
#define SEED_DISCOVERY_NS (60 * SL_SECOND_NS)

void sl_key_mismatch_publish_seeds(struct sl_engine *e)
{
    const struct sl_contacts *contacts = &e->sync->contacts;
    const uint32_t count = e->sync->key_mismatch.is_ruled_out ? 0 : contacts->seed_count;
    for (uint32_t i = 0; i < count; i++)
        __atomic_store_n(&e->fast.seed_hashes[i], sl_seed_hash(&contacts->all[i].endpoint),
                         __ATOMIC_RELAXED);
    __atomic_store_n(&e->fast.seed_count, count, __ATOMIC_RELAXED);
}

/*
 * Return true if a frame from another node has been accepted. Exclude this node's own frames, which
 * a load balancer at a seed address can send back.
 */
static bool has_authenticated_peer(const struct sl_engine *e)
{
    uint64_t frames = 0;
    for (int traffic = 0; traffic < SL_CLASS_COUNT; traffic++)
        frames += SL_LANE_TOTAL(e, rx_frames[traffic]);
    return frames > SL_LANE_TOTAL(e, drops[SL_DROP_FROM_SELF]);
}

static uint64_t lifetime_ns(const struct sl_config *config)
{
    const uint64_t member_ns = config->reconnect_interval_ns, joiner_ns = config->join_retry_max_ns;
    return EXPIRY_INTERVALS * SL_MAX(member_ns, joiner_ns);
}

/* Start or cancel the probation period. Return true if it has ended. */
static bool update_probation(struct sl_engine *e)
{
    struct sl_key_mismatch *m = &e->sync->key_mismatch;
    if (e->join_state != SL_JOIN_MEMBER) {
        m->probation_until_ns = 0;
        return false;
    }
    if (m->probation_until_ns == 0)
        m->probation_until_ns = e->now_ns + SEED_DISCOVERY_NS + lifetime_ns(&e->config);
    return e->now_ns >= m->probation_until_ns;
}

void sl_key_mismatch_poll(struct sl_engine *e)
{
    struct sl_key_mismatch *m = &e->sync->key_mismatch;
    if (m->is_ruled_out || e->phase >= SL_PHASE_LEAVING)
        return;
    const uint64_t packets = SL_LANE_TOTAL(e, seed_key_unknown);
    if (packets != m->packets)
        m->expires_ns = e->now_ns + lifetime_ns(&e->config);
    m->packets = packets;
    const bool is_established = update_probation(e);
    m->is_ruled_out = is_established || e->had_peers || has_authenticated_peer(e);
    if (m->is_ruled_out)
        sl_key_mismatch_publish_seeds(e);

    const bool is_mismatch =
        !m->is_ruled_out && e->sync->contacts.seed_count > 0 && e->now_ns < m->expires_ns;
    if (is_mismatch == e->has_key_mismatch)
        return;
    e->has_key_mismatch = is_mismatch;
    __atomic_store_n(&e->stats.key_mismatch, is_mismatch, __ATOMIC_RELAXED);
    sl_engine_mark_member_dirty(e, e->self_slot);
    if (is_mismatch || e->phase == SL_PHASE_JOINING)
        sl_join_restart(e);
}
