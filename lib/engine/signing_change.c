/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/engine/signing_change.h"

#include "lib/base/macros.h"
#include "lib/engine/engine_state.h"

/*
 * The scan for unsigned ALIVE records checks SLOTS_PER_STEP member slots at a time, STEP_NS apart.
 * It waits longer after requesting a record, and between two full scans.
 */
#define SLOTS_PER_STEP       256
#define STEP_NS              SL_MILLISECOND_NS
#define REQUEST_INTERVAL_NS  (100 * SL_MILLISECOND_NS)
#define SCAN_INTERVAL_MIN_NS (5 * SL_SECOND_NS)

/*
 * Cluster-wide scan rate, which bounds the requests to each unsigned member and the rate at which
 * nodes republish their state.
 */
#define SCANS_PER_SECOND 8

/*
 * Request a member's ALIVE record from the member itself, since only it is sure to have the
 * signature.
 */
static bool request_alive_record(struct sl_engine *e, uint32_t slot)
{
    uint64_t id = sl_view_slot_id(e->view, slot);
    const struct sl_endpoint to = sl_engine_member_endpoint(e, slot);
    return sl_endpoint_is_set(&to) &&
           sl_request_range(e, &to, id, id, 0, true, SL_CLAIM_REQUEST_BYTES);
}

/* Continue the scan for unsigned ALIVE records. Return true if a request was sent. */
static bool request_next_unsigned_claim(struct sl_engine *e, struct sl_signing_change *migration)
{
    for (uint32_t i = 0; i < SLOTS_PER_STEP && migration->next_slot < e->config.max_members; i++) {
        uint32_t slot = migration->next_slot++;
        if (!sl_word_is_live(sl_view_slot_word(e->view, slot)) ||
            !sl_signing_is_claim_unsigned(e, slot))
            continue;
        migration->has_found = true;
        if (request_alive_record(e, slot))
            return true;
    }
    return false;
}

static void finish_scan(struct sl_engine *e, struct sl_signing_change *migration)
{
    if (migration->has_found) {
        migration->has_written_state = false;
    } else if (!migration->has_written_state) {
        migration->has_written_state = true;
        if (e->logs != NULL)
            sl_writer_republish(e);
    }
    migration->has_found = false;
    migration->next_slot = 0;
}

static uint64_t scan_interval_ns(const struct sl_engine *e)
{
    uint64_t paced_ns = e->peers.count * SL_SECOND_NS / SCANS_PER_SECOND;
    return SL_MAX(paced_ns, SCAN_INTERVAL_MIN_NS);
}

/*
 * Stop accepting unsigned records. Restart all suspicions, because their accusers were not
 * authenticated.
 */
static void enforce_signing(struct sl_engine *e)
{
    sl_evidence_configure(&e->evidence, e->config.credentials, false);
    __atomic_store_n(&e->fast.requires_pair_key, e->config.keys.count > 0, __ATOMIC_RELAXED);
    sl_suspicion_restart(e, SL_ZONES_MAX);
}

void sl_signing_change_start(struct sl_engine *e)
{
    if (!e->evidence.is_signed && e->evidence.keeps_signatures)
        sl_timer_set(&e->timers, &e->signing_change->timer, e->now_ns + REQUEST_INTERVAL_NS);
}

void sl_signing_change_handle_timer(struct sl_engine *e)
{
    struct sl_signing_change *migration = e->signing_change;
    uint64_t wait_ns = STEP_NS, lasted_ns = e->now_ns - e->started_ns;
    if (lasted_ns >= e->config.unsigned_for_ns) {
        enforce_signing(e);
        return;
    }
    bool may_request =
        e->phase == SL_PHASE_MEMBER && sl_budget_allows_member_sync(e, 2 * SL_CLAIM_REQUEST_BYTES);
    if (!may_request || request_next_unsigned_claim(e, migration)) {
        wait_ns = REQUEST_INTERVAL_NS;
    } else if (migration->next_slot == e->config.max_members) {
        finish_scan(e, migration);
        wait_ns = scan_interval_ns(e);
    }
    const uint64_t left_ns = e->config.unsigned_for_ns - lasted_ns;
    wait_ns = sl_engine_jitter(e, wait_ns);
    sl_timer_set(&e->timers, &migration->timer, e->now_ns + SL_MIN(wait_ns, left_ns));
}
