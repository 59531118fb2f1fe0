/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/macros.h"
#include "lib/gossip/node/core.h"

/*
 * Consecutive losses of large PINGs before falling back to the minimum frame size. A lower value
 * would trigger more often on random loss.
 */
#define LONG_LOST_MIN    4
#define TEST_NS_MIN      (10 * SL_SECOND_NS)
#define TEST_NS_MAX      (600 * SL_SECOND_NS)
/* Resolution of the path MTU search, about two records. A smaller gain is not worth a lost PING. */
#define SEARCH_BYTES_MIN 64

/*
 * Lost test PINGs required to report a black hole after a fallback. At any rate of random loss, a
 * full-size PING is more likely to be acknowledged than to add to this count. At 40% loss each way,
 * three in ten million needless fallbacks reach it.
 */
#define CONFIRMATIONS_MIN 16

static bool is_black_hole_confirmed(const struct sl_pmtu *pmtu)
{
    return pmtu->confirmations == CONFIRMATIONS_MIN;
}

static bool awaits_confirmation(const struct sl_pmtu *pmtu)
{
    return pmtu->is_path_verified && !is_black_hole_confirmed(pmtu);
}

static void set_zone_pmtu(struct sl_engine *e, uint32_t zone, uint32_t bytes)
{
    uint32_t min = e->config.frame_bytes;
    e->pmtu[zone].bytes = bytes;
    for (uint32_t i = 0; i < e->zones.capacity; i++)
        min = SL_MIN(e->pmtu[i].bytes, min);
    __atomic_store_n(&e->fast.pmtu_bytes[zone], (uint16_t)bytes, __ATOMIC_RELAXED);
    __atomic_store_n(&e->fast.pmtu_bytes_min, min, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.pmtu_bytes, min, __ATOMIC_RELAXED);
}

static void emit_pmtu_event(struct sl_engine *e, enum sl_event_type type, uint32_t zone)
{
    uint32_t own = sl_pmtu_zone_index(e, SL_SLOT_NONE);
    uint32_t slot = zone == own ? e->self_slot : sl_select_zone_member(e, zone, SL_SLOT_NONE);
    struct sl_event event = {
        .type = type,
        .id = e->zones.all[zone].id,
        .cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold_record(e->view, slot),
    };
    e->host.event(e->host.context, &event);
}

void sl_pmtu_create(struct sl_engine *e)
{
    for (uint32_t i = 0; i < e->zones.capacity; i++) {
        e->pmtu[i] = (struct sl_pmtu){.bytes = e->config.frame_bytes, .wait_ns = TEST_NS_MIN};
        e->fast.pmtu_bytes[i] = (uint16_t)e->config.frame_bytes;
    }
    set_zone_pmtu(e, SL_ZONE_NONE, e->config.frame_bytes);
}

uint32_t sl_pmtu_zone_index(const struct sl_engine *e, uint32_t slot)
{
    return sl_zones_get_index(&e->zones, slot == SL_SLOT_NONE ? e->self_slot : slot);
}

uint32_t sl_pmtu_bytes(const struct sl_engine *e, uint32_t zone)
{
    return e->pmtu[zone].bytes;
}

uint32_t sl_pmtu_min_bytes(const struct sl_engine *e)
{
    return e->fast.pmtu_bytes_min;
}

/* Ignore frames well below the current limit, since they do not test it. */
void sl_pmtu_record_delivery(struct sl_engine *e, uint32_t zone, uint32_t bytes)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    if (bytes + SEARCH_BYTES_MIN < pmtu->bytes)
        return;
    if (pmtu->needs_test)
        pmtu->test_ns = e->now_ns + sl_engine_jitter(e, TEST_NS_MIN);
    pmtu->long_lost = 0;
    pmtu->needs_test = false;
}

void sl_pmtu_verify_path(struct sl_engine *e, uint32_t zone)
{
    e->pmtu[zone].is_path_verified = true;
}

void sl_pmtu_request_test(struct sl_engine *e, uint32_t zone)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    /* If the limit is already reduced, the search is sending test PINGs anyway. */
    pmtu->needs_test = pmtu->bytes == e->config.frame_bytes;
}

void sl_pmtu_record_large_loss(struct sl_engine *e, uint32_t zone)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    sl_pmtu_request_test(e, zone);
    if (pmtu->bytes == SL_FRAME_BYTES_MIN || ++pmtu->long_lost < LONG_LOST_MIN)
        return;
    pmtu->long_lost = 0;
    pmtu->needs_test = false;
    pmtu->is_path_verified = false;
    pmtu->search_max_bytes = pmtu->bytes;
    pmtu->test_ns = e->now_ns + sl_engine_jitter(e, TEST_NS_MIN);
    set_zone_pmtu(e, zone, SL_FRAME_BYTES_MIN);
    SL_STAT(e, pmtu_black_holes);
}

void sl_pmtu_confirm_black_hole(struct sl_engine *e, uint32_t zone, uint32_t bytes)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    if (bytes <= pmtu->bytes || !awaits_confirmation(pmtu))
        return;
    pmtu->confirmations++;
    if (is_black_hole_confirmed(pmtu))
        emit_pmtu_event(e, SL_EVENT_PMTU_REDUCED, zone);
}

uint32_t sl_pmtu_test_bytes(struct sl_engine *e, uint32_t zone)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    if (e->now_ns < pmtu->test_ns)
        return pmtu->bytes < e->config.frame_bytes && awaits_confirmation(pmtu)
                   ? e->config.frame_bytes
                   : 0;
    if (pmtu->bytes == e->config.frame_bytes)
        return pmtu->needs_test ? pmtu->bytes : 0;
    uint32_t span = pmtu->search_max_bytes - pmtu->bytes;
    if (span > SEARCH_BYTES_MIN) {
        pmtu->test_ns = e->now_ns + sl_engine_jitter(e, TEST_NS_MIN);
        return pmtu->bytes + span / 2;
    }
    /* The search has converged. Retry the full size, in case the loss was random or is over. */
    pmtu->search_max_bytes = e->config.frame_bytes;
    pmtu->test_ns = e->now_ns + sl_engine_jitter(e, pmtu->wait_ns);
    pmtu->wait_ns = SL_MIN(2 * pmtu->wait_ns, TEST_NS_MAX);
    return e->config.frame_bytes;
}

void sl_pmtu_record_test_result(struct sl_engine *e, uint32_t zone, uint32_t bytes, bool acked)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    if (bytes <= pmtu->bytes)
        return;
    if (!acked) {
        pmtu->search_max_bytes = SL_MIN(bytes, pmtu->search_max_bytes);
        return;
    }
    set_zone_pmtu(e, zone, bytes);
    pmtu->test_ns = e->now_ns; /* this size works, so test a larger one immediately */
    if (pmtu->search_max_bytes < bytes)
        pmtu->search_max_bytes = e->config.frame_bytes;
    if (bytes < e->config.frame_bytes)
        return;
    pmtu->wait_ns = TEST_NS_MIN;
    if (is_black_hole_confirmed(pmtu))
        emit_pmtu_event(e, SL_EVENT_PMTU_RESTORED, zone);
    pmtu->confirmations = 0;
}
