/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/api/macros.h"
#include "lib/gossip/node/core.h"

/* At 20 % packet loss, chance makes 5 % of exchanges look like this four times in a row. */
#define LONG_LOST_MIN    4
#define TEST_NS_MIN      (10 * SL_SECOND_NS)
#define TEST_NS_MAX      (600 * SL_SECOND_NS)
/* Size of a record or two: a longer frame is not worth a PING that may be lost. */
#define SEARCH_BYTES_MIN 64

/* At any rate of random loss, a reply to a full-size PING is likelier than a confirmation. At 40%
 * loss each way, three in ten million needless fallbacks collect this many confirmations first. */
#define CONFIRMATIONS_MIN 16

static bool is_confirmed(const struct sl_pmtu *pmtu)
{
    return pmtu->confirmations == CONFIRMATIONS_MIN;
}

static void set_bytes(struct sl_engine *e, uint32_t zone, uint32_t bytes)
{
    uint32_t least = e->config.frame_bytes;
    e->pmtu[zone].bytes = bytes;
    for (uint32_t i = 0; i < e->zones.capacity; i++)
        least = e->pmtu[i].bytes < least ? e->pmtu[i].bytes : least;
    __atomic_store_n(&e->fast.pmtu_bytes[zone], (uint16_t)bytes, __ATOMIC_RELAXED);
    __atomic_store_n(&e->fast.pmtu_bytes_least, least, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.pmtu_bytes, least, __ATOMIC_RELAXED);
}

static void notify(struct sl_engine *e, enum sl_event_type type, uint32_t zone)
{
    uint32_t own = sl_pmtu_zone(e, SL_SLOT_NONE);
    uint32_t slot = zone == own ? e->self_slot : sl_choice_member(e, zone, SL_SLOT_NONE);
    struct sl_event event = {
        .type = type,
        .id = e->zones.all[zone].id,
        .cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold(e->view, slot),
    };
    e->host.event(e->host.context, &event);
}

void sl_pmtu_create(struct sl_engine *e)
{
    for (uint32_t i = 0; i < e->zones.capacity; i++) {
        e->pmtu[i] = (struct sl_pmtu){.bytes = e->config.frame_bytes, .wait_ns = TEST_NS_MIN};
        e->fast.pmtu_bytes[i] = (uint16_t)e->config.frame_bytes;
    }
    set_bytes(e, SL_ZONE_NONE, e->config.frame_bytes);
}

uint32_t sl_pmtu_zone(const struct sl_engine *e, uint32_t slot)
{
    return sl_zones_of(&e->zones, slot == SL_SLOT_NONE ? e->self_slot : slot);
}

uint32_t sl_pmtu_bytes(const struct sl_engine *e, uint32_t zone)
{
    return e->pmtu[zone].bytes;
}

uint32_t sl_pmtu_least_bytes(const struct sl_engine *e)
{
    return e->fast.pmtu_bytes_least;
}

/* A much shorter frame says nothing about the longest frames. */
void sl_pmtu_passed(struct sl_engine *e, uint32_t zone, uint32_t bytes)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    if (bytes + SEARCH_BYTES_MIN < pmtu->bytes)
        return;
    if (pmtu->is_doubted)
        pmtu->test_ns = e->now_ns + sl_engine_jitter(e, TEST_NS_MIN);
    pmtu->long_lost = 0;
    pmtu->is_doubted = false;
}

void sl_pmtu_doubt(struct sl_engine *e, uint32_t zone)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    /* Otherwise tests are already running. */
    pmtu->is_doubted = pmtu->bytes == e->config.frame_bytes;
}

void sl_pmtu_long_lost(struct sl_engine *e, uint32_t zone)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    sl_pmtu_doubt(e, zone);
    if (pmtu->bytes == SL_FRAME_BYTES_MIN || ++pmtu->long_lost < LONG_LOST_MIN)
        return;
    pmtu->long_lost = 0;
    pmtu->is_doubted = false;
    pmtu->most_bytes = pmtu->bytes;
    pmtu->test_ns = e->now_ns + sl_engine_jitter(e, TEST_NS_MIN);
    set_bytes(e, zone, SL_FRAME_BYTES_MIN);
    SL_STAT(e, pmtu_black_holes);
}

void sl_pmtu_confirm(struct sl_engine *e, uint32_t zone, uint32_t bytes)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    if (bytes <= pmtu->bytes || is_confirmed(pmtu))
        return;
    pmtu->confirmations++;
    if (is_confirmed(pmtu))
        notify(e, SL_EVENT_PMTU_REDUCED, zone);
}

uint32_t sl_pmtu_test_bytes(struct sl_engine *e, uint32_t zone)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    if (e->now_ns < pmtu->test_ns)
        return pmtu->bytes < e->config.frame_bytes && !is_confirmed(pmtu) ? e->config.frame_bytes
                                                                          : 0;
    if (pmtu->bytes == e->config.frame_bytes)
        return pmtu->is_doubted ? pmtu->bytes : 0;
    uint32_t span = pmtu->most_bytes - pmtu->bytes;
    if (span > SEARCH_BYTES_MIN) {
        pmtu->test_ns = e->now_ns + sl_engine_jitter(e, TEST_NS_MIN);
        return pmtu->bytes + span / 2;
    }
    /* The frame that seemed too long may have been lost by chance, or the route has changed. */
    pmtu->most_bytes = e->config.frame_bytes;
    pmtu->test_ns = e->now_ns + sl_engine_jitter(e, pmtu->wait_ns);
    pmtu->wait_ns = 2 * pmtu->wait_ns < TEST_NS_MAX ? 2 * pmtu->wait_ns : TEST_NS_MAX;
    return e->config.frame_bytes;
}

void sl_pmtu_tested(struct sl_engine *e, uint32_t zone, uint32_t bytes, bool answered)
{
    struct sl_pmtu *pmtu = &e->pmtu[zone];
    if (bytes <= pmtu->bytes)
        return;
    if (!answered) {
        pmtu->most_bytes = bytes < pmtu->most_bytes ? bytes : pmtu->most_bytes;
        return;
    }
    set_bytes(e, zone, bytes);
    pmtu->test_ns = e->now_ns; /* after a repair all tests pass, so the next one need not wait */
    if (pmtu->most_bytes < bytes)
        pmtu->most_bytes = e->config.frame_bytes;
    if (bytes < e->config.frame_bytes)
        return;
    pmtu->wait_ns = TEST_NS_MIN;
    if (is_confirmed(pmtu))
        notify(e, SL_EVENT_PMTU_RESTORED, zone);
    pmtu->confirmations = 0;
}
