/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/banner/banner.h"

#include <errno.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/gossip/node/core.h"
#include "lib/gossip/rumor/transitives.h"
#include "lib/wire/record_prefix.h"

#define BANNER_ID 1                  /* shared ID: a new banner replaces the old one */
#define RESEND_NS (2 * SL_SECOND_NS) /* resend interval, for members that join later */

struct sl_banner {
    struct sl_timer resend;
    uint64_t word;
    char text[SL_BANNER_BYTES_MAX + 1];
};

/* ---- record handling ---- */

void sl_banner_receive(struct sl_engine *e, const uint8_t *record, uint32_t length_bytes)
{
    const uint32_t bytes = length_bytes - SL_RECORD_PREFIX_BYTES;
    if (bytes > SL_BANNER_BYTES_MAX)
        return;
    sl_timer_cancel(&e->timers, &e->banner->resend);
    e->banner->word = sl_be64_load(record + SL_RECORD_AT_WORD);
    memcpy(e->banner->text, record + SL_RECORD_PREFIX_BYTES, bytes);
    e->banner->text[bytes] = '\0';
    SL_STAT(e, banners_received);
}

static void publish(struct sl_engine *e, const void *text, uint32_t bytes)
{
    uint8_t record[SL_RECORD_PREFIX_BYTES + SL_BANNER_BYTES_MAX] = {SL_RECORD_BANNER};
    sl_be16_store(record + 2, (uint16_t)(SL_RECORD_PREFIX_BYTES + bytes));
    sl_be64_store(record + SL_RECORD_AT_ID, BANNER_ID);
    sl_be64_store(record + SL_RECORD_AT_WORD, e->banner->word + 1);
    memcpy(record + SL_RECORD_PREFIX_BYTES, text, bytes);
    sl_transitives_merge(e, record, SL_RECORD_PREFIX_BYTES + bytes);
    sl_timer_set(&e->timers, &e->banner->resend, e->now_ns + RESEND_NS);
}

/* ---- commands ---- */

int sl_banner_set(struct sl_engine *e, uint64_t now_ns, const void *text, uint32_t bytes)
{
    if (bytes > SL_BANNER_BYTES_MAX)
        return -EMSGSIZE;
    e->now_ns = now_ns;
    publish(e, text, bytes);
    return 0;
}

int sl_banner_copy(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    (void)now_ns, (void)bytes;
    strcpy(*(char *const *)arguments, e->banner->text);
    return 0;
}

/* ---- module callbacks ---- */

static uint32_t count_timers(const struct sl_config *config)
{
    (void)config;
    return 1;
}

static bool create(struct sl_engine *e, struct sl_arena *arena,
                   const struct sl_items_shared *shared)
{
    (void)shared;
    e->banner = sl_arena_alloc(arena, 1, sizeof(*e->banner));
    if (e->banner == NULL)
        return false;
    sl_module_timer_init(&e->banner->resend, SL_MODULE_banner, 0);
    return true;
}

static void fire(struct sl_engine *e, uint32_t index)
{
    (void)index;
    publish(e, e->banner->text, (uint32_t)strlen(e->banner->text));
}

const struct sl_module sl_banner_module = {
    .count_timers = count_timers,
    .create = create,
    .fire = fire,
};
