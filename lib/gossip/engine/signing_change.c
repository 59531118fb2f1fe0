/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/engine/signing_change.h"

#include "lib/api/macros.h"
#include "lib/gossip/engine/engine_state.h"

/* Slots searched in one step. Then three pauses: until the next step, after a question, and the
 * least one between two searches. */
#define SLOTS_PER_STEP 256
#define STEP_NS        1000000ull
#define ASKED_NS       100000000ull
#define SEARCHED_NS    5000000000ull

/* Questions a second that a member which does not sign gets from all nodes together. This many
 * nodes also rewrite their state per second. */
#define ASKED_PER_SECOND 8

/* Only the member itself surely has its signature. */
static bool ask(struct sl_engine *e, uint32_t slot)
{
    uint64_t id = sl_view_slot_id(e->view, slot);
    const struct sl_endpoint to = sl_engine_endpoint(e, slot);
    return sl_endpoint_is_set(&to) &&
           sl_request_range(e, &to, id, id, 0, true, SL_CLAIM_QUESTION_BYTES);
}

/* Asks the next member whose claim is unsigned here. false: none is among the next slots. */
static bool ask_next(struct sl_engine *e, struct sl_signing_change *c)
{
    for (uint32_t i = 0; i < SLOTS_PER_STEP && c->next_slot < e->config.max_members; i++) {
        uint32_t slot = c->next_slot++;
        if (!sl_word_is_live(sl_view_slot_word(e->view, slot)) || !sl_signing_is_missing(e, slot))
            continue;
        c->has_found = true;
        if (ask(e, slot))
            return true;
    }
    return false;
}

static void end_search(struct sl_engine *e, struct sl_signing_change *c)
{
    struct sl_owned *state = sl_owned_of(e, SL_STORE_SOFT);
    if (c->has_found) {
        c->has_written_state = false;
    } else if (!c->has_written_state) {
        c->has_written_state = true;
        if (state != NULL)
            sl_manifest_renew(e, state);
    }
    c->has_found = false;
    c->next_slot = 0;
}

static uint64_t pause_ns(const struct sl_engine *e)
{
    uint64_t turns_ns = e->peers.count * SL_SECOND_NS / ASKED_PER_SECOND;
    return turns_ns > SEARCHED_NS ? turns_ns : SEARCHED_NS;
}

/* From now on only signed claims count. Suspicions that began under the old rules restart. */
static void end_change(struct sl_engine *e)
{
    sl_evidence_set(&e->evidence, e->config.credentials, false);
    sl_suspicion_restart(e, SL_ZONES_MAX);
}

void sl_signing_change_start(struct sl_engine *e)
{
    if (!e->evidence.is_signed && e->evidence.keeps_signatures)
        sl_timer_set(&e->timers, &e->signing_change->timer, e->now_ns + ASKED_NS);
}

void sl_signing_change_fire(struct sl_engine *e)
{
    struct sl_signing_change *c = e->signing_change;
    uint64_t wait_ns = STEP_NS, lasted_ns = e->now_ns - e->started_ns;
    if (lasted_ns >= e->config.unsigned_for_ns) {
        end_change(e);
        return;
    }
    bool may_ask =
        e->phase == SL_PHASE_MEMBER && sl_engine_has_room(e, 2 * SL_CLAIM_QUESTION_BYTES);
    if (!may_ask || ask_next(e, c)) {
        wait_ns = ASKED_NS;
    } else if (c->next_slot == e->config.max_members) {
        end_search(e, c);
        wait_ns = pause_ns(e);
    }
    const uint64_t left_ns = e->config.unsigned_for_ns - lasted_ns;
    wait_ns = sl_engine_jitter(e, wait_ns);
    sl_timer_set(&e->timers, &c->timer, e->now_ns + (wait_ns < left_ns ? wait_ns : left_ns));
}
