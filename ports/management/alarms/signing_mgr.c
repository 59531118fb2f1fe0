/* SPDX-License-Identifier: BSD-3-Clause */
/* Scans the member table for members that do not sign their ALIVE records. */
#include "ports/management/alarms/signing_mgr.h"

#include <stdio.h>

#include "lib/host/engine.h"
#include "lib/store/view/view.h"
#include "ports/os/log.h"

/* Members read per RCU critical section, so that a long scan does not delay reclamation. */
#define SCAN_BATCH 512

static void count_member(struct sl_signing_survey *survey, const struct sl_view_item *member)
{
    survey->member_count++;
    if (sl_cold_public_key(member->cold) != NULL)
        return;
    struct sl_identity identity = sl_cold_identity(member->cold);
    if (survey->unsigned_count++ == 0)
        snprintf(survey->unsigned_name, sizeof(survey->unsigned_name), "%.*s", identity.name_bytes,
                 identity.name);
}

/* Count the next batch of members after *after_id. Return true if more may follow. */
static bool scan_member_batch(const struct sl_engine_reader *reader,
                              struct sl_signing_survey *survey, uint64_t *after_id)
{
    struct sl_view_range range;
    struct sl_view_item item;
    uint32_t count = 0;
    reader->rcu_online();
    sl_view_range_begin(&range, sl_engine_view(reader->engine), *after_id + 1, UINT64_MAX);
    for (; count < SCAN_BATCH && sl_view_range_next(&range, &item); count++) {
        *after_id = item.id;
        if (sl_word_is_live(item.word))
            count_member(survey, &item);
    }
    reader->rcu_offline();
    return count == SCAN_BATCH && *after_id != UINT64_MAX;
}

void sl_signing_mgr_poll(struct sl_signing_mgr *mgr, const struct sl_engine_reader *reader,
                         struct sl_alarms *alarms)
{
    const uint64_t permissive_ns = reader->config->unsigned_for_ns;
    struct sl_signing_survey survey = {.member_count = 0};
    uint64_t after_id = 0;
    if (permissive_ns == 0 || mgr->is_over)
        return;
    while (scan_member_batch(reader, &survey, &after_id))
        continue;
    mgr->is_over = !sl_signing_watch_poll(&mgr->watch, alarms, &survey, permissive_ns);
    if (mgr->is_over)
        SL_LOG(SL_LOG_NOTICE,
               "security.permissive_for has elapsed: unsigned claims are now rejected");
}
