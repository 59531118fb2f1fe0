/* SPDX-License-Identifier: BSD-3-Clause */
/* The authority module: the local replica of the policy records, its commands, and its readers. */

#include <errno.h>

#include "lib/base/macros.h"
#include "lib/modules/authority/policies_state.h"

/* Storage per record (a key and a short value), plus an allowance for some long records. */
#define BYTES_MEAN 128
#define LONG_BYTES (1u << 15)

/* Storage for replaced records that await an RCU grace period. */
#define SPARE_BYTES (1u << 16)

#define POLL_INTERVAL_NS SL_SECOND_NS
#define RESUME_DELAY_NS \
    (50 * SL_MICROSECOND_NS) /* delay before continuing a scan of the revocations */

/*
 * Handle a stored policy record. If this version cannot parse it, the previous revocation state
 * stays in force.
 */
static void on_policy_changed(struct sl_engine *e, struct sl_items *items,
                              const struct sl_items_change *change)
{
    uint64_t revision = sl_policy_revision(change->word);
    struct sl_state_record record = sl_items_to_record(change->cold, change->word, e->now_ns);
    struct sl_policy policy;
    SL_ASSERT(change->type == SL_ITEMS_SET);
    if (revision > sl_policies_revision(e))
        __atomic_store_n(&sl_view_summary_mutable(e->view)->authority_revision, revision,
                         __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.policies, items->store.totals.live_count, __ATOMIC_RELAXED);
    __atomic_store_n(&e->policies->digest, items->store.totals.hash, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.policy_revision, sl_policies_revision(e), __ATOMIC_RELAXED);
    if (sl_policy_from_record(&record, &policy))
        sl_revocations_update(e, sl_store_find(&items->store, record.id, NULL), &policy);
}

static bool create_module(struct sl_engine *e, struct sl_arena *arena,
                          const struct sl_items_shared *shared)
{
    const struct sl_config *node_config = &e->config;
    if (node_config->authority == NULL)
        return true;
    const uint32_t reserved_slots = sl_revocations_reserved_slots(node_config->max_policy_records);
    const struct sl_items_config config = {
        .kind = SL_STORE_POLICIES,
        .record_type = SL_RECORD_POLICY,
        .sole_originator_id = sl_authority_id(&e->cluster),
        .max_items = node_config->max_policy_records,
        .reserve_items = reserved_slots,
        .reserve_bytes = reserved_slots * BYTES_MEAN,
        /* Apply no per-writer limit, because the authority writes all policy records. */
        .max_items_per_originator = SL_KEYS_MAX,
        .bytes = node_config->max_policy_records * BYTES_MEAN + LONG_BYTES,
        .bytes_per_originator = UINT32_MAX,
        .spare_bytes = SPARE_BYTES,
        .max_rumors = node_config->max_policy_records + reserved_slots,
        .changed = on_policy_changed,
        .is_urgent = sl_policy_is_member_key,
        .shared = shared,
    };
    e->policies = sl_arena_alloc(arena, 1, sizeof(*e->policies));
    bool is_allocated = sl_revocations_create(e, arena);
    return sl_items_create(e, arena, &config) && is_allocated;
}

/* Update time-dependent state: revocation periods, the relay election, and freshness. */
static void on_timer(struct sl_engine *e, uint32_t index)
{
    (void)index;
    bool is_resuming = e->policies->revocations.next_slot != 0;
    bool more = sl_revocations_poll(e);
    if (!is_resuming) {
        sl_relays_poll(e);
        sl_freshness_poll(e);
    }
    sl_timer_set(&e->timers, &e->policies->timer,
                 e->now_ns + (more ? RESUME_DELAY_NS : POLL_INTERVAL_NS));
}

/* ---- commands ---- */

static int check_accepts_commands(const struct sl_engine *e)
{
    if (e->phase >= SL_PHASE_LEAVING)
        return -ESHUTDOWN;
    return e->policies == NULL ? -EOPNOTSUPP : 0;
}

static bool is_authority_record(const struct sl_engine *e, const struct sl_items *items,
                                const struct sl_state_record *record)
{
    return record->originator_id == items->config.sole_originator_id &&
           record->id ==
               sl_item_id(&e->cluster, record->originator_id, record->text, record->key_bytes);
}

int sl_policies_put(struct sl_engine *e, uint64_t now_ns, const void *record, uint32_t bytes)
{
    struct sl_state_record item;
    struct sl_policy policy;
    int error = check_accepts_commands(e);
    if (error)
        return error;
    struct sl_items *items = sl_items_get_store(e, SL_STORE_POLICIES);
    if (!sl_policy_read(record, bytes, &policy) || !sl_state_record_read(record, bytes, &item) ||
        !is_authority_record(e, items, &item) ||
        sl_authority_key(e->config.authority, policy.signer_id) == NULL)
        return -EINVAL;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    bool is_new = item.word > sl_hashtable_word(&items->store.table, item.id);
    error = sl_items_inject(e, items, &item);
    if (error == 0 && is_new)
        sl_revocations_notify_member(e, sl_policy_member_id(&policy, &e->cluster), record, bytes);
    return error;
}

int sl_policies_handle_heartbeat(struct sl_engine *e, uint64_t now_ns, const void *arguments,
                                 uint32_t bytes)
{
    const struct sl_authority_heartbeat *heartbeat = arguments;
    int error = check_accepts_commands(e);
    if (error)
        return error;
    if (bytes != sizeof(*heartbeat))
        return -EINVAL;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    __atomic_store_n(&e->policies->freshness.has_local_store, true, __ATOMIC_RELAXED);
    if (heartbeat->is_complete)
        sl_freshness_record_heartbeat(e, heartbeat->revision);
    return 0;
}

/* ---- Lock-free readers ---- */

bool sl_policies_status(const struct sl_engine *e, uint64_t now_ns, struct sl_authority_status *out)
{
    const struct sl_policies *policies = e->policies;
    if (policies == NULL)
        return false;
    uint64_t held = sl_policies_revision(e),
             unseen = __atomic_load_n(&policies->relays.unseen, __ATOMIC_RELAXED);
    uint64_t stored = __atomic_load_n(&e->policies->heartbeat.revision, __ATOMIC_RELAXED);
    uint64_t age_ns = sl_freshness_age_ns(e, now_ns);
    *out = (struct sl_authority_status){
        .revision = held,
        .advertised_revision = SL_MAX(held, SL_MAX(unseen, stored)),
        .store_revision = stored,
        .heartbeat_age_ns = age_ns,
        .digest = __atomic_load_n(&policies->digest, __ATOMIC_RELAXED),
        .freshness = sl_freshness_from_age(e, age_ns),
        .policies = (uint32_t)__atomic_load_n(&e->stats.policies, __ATOMIC_RELAXED),
        .revoked = (uint32_t)__atomic_load_n(&e->stats.policy_revoked_members, __ATOMIC_RELAXED),
        .bytes_max = e->config.frame_bytes - SL_FRAME_OVERHEAD_BYTES,
        .is_relay = sl_policies_is_relay(e),
        .is_closed = sl_freshness_must_drain(e, now_ns),
        .is_overdue = sl_freshness_is_overdue(e, now_ns),
        .drain_after_s = (uint32_t)(sl_freshness_drain_after_ns(e) / SL_SECOND_NS),
    };
    return true;
}

bool sl_policies_is_relay(const struct sl_engine *e)
{
    return e->policies != NULL && __atomic_load_n(&e->policies->relays.is_relay, __ATOMIC_RELAXED);
}

/* Return false if the record does not exist or this version cannot parse it. */
static bool copy_policy(const struct sl_items *items, uint64_t id, struct sl_policy *out)
{
    uint64_t word;
    const struct sl_items_cold *cold = sl_items_find_cold_record(&items->store, id, &word);
    if (cold == NULL)
        return false;
    const struct sl_state_record record = sl_items_to_record(cold, word, 0);
    return sl_policy_from_record(&record, out);
}

uint32_t sl_policies_list(const struct sl_engine *e, uint64_t *after, struct sl_policy *out,
                          uint32_t count)
{
    const struct sl_items *items = sl_items_get_store(e, SL_STORE_POLICIES);
    struct sl_store_range range;
    struct sl_item item;
    uint32_t found = 0;
    if (items == NULL || *after == UINT64_MAX)
        return 0;
    sl_store_range_begin(&range, &items->store, *after + 1, UINT64_MAX);
    while (found < count && sl_store_range_next(&range, &item)) {
        found += copy_policy(items, item.id, &out[found]);
        *after = item.id;
    }
    return found;
}

bool sl_policies_get(const struct sl_engine *e, const char *key, uint32_t key_bytes,
                     struct sl_policy *out)
{
    const struct sl_items *items = sl_items_get_store(e, SL_STORE_POLICIES);
    if (items == NULL || key_bytes == 0 || key_bytes > SL_KEY_BYTES_MAX)
        return false;
    return copy_policy(
        items, sl_item_id(&e->cluster, items->config.sole_originator_id, key, key_bytes), out);
}

/* ---- the module ---- */

static uint32_t count_timers(const struct sl_config *config)
{
    return config->authority != NULL;
}

static void start_module(struct sl_engine *e)
{
    if (e->policies == NULL)
        return;
    sl_module_timer_init(&e->policies->timer, SL_MODULE_authority, 0);
    sl_timer_set(&e->timers, &e->policies->timer,
                 e->now_ns + sl_random_next(&e->random) % POLL_INTERVAL_NS);
}

static void after_frame(struct sl_engine *e, const struct sl_input *input)
{
    if (e->policies != NULL)
        sl_relays_check_peer_revision(e, input);
}

const struct sl_module sl_authority_module = {
    .count_timers = count_timers,
    .create = create_module,
    .start = start_module,
    .fire = on_timer,
    .rejects_claim = sl_revocations_reject_claim,
    .after_frame = after_frame,
    .key_changed = sl_heartbeats_on_key_changed,
};
