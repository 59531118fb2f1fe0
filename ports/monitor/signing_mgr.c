/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/monitor/signing_mgr.h"

#include <stdio.h>

#include "lib/api/engine.h"
#include "lib/store/view/view.h"
#include "ports/os/log.h"

/* Members read in one RCU critical section; between two sections, memory can be freed. */
#define LOOK_AT_ONCE 512

static void add(struct sl_signing_survey *s, const struct sl_view_item *member)
{
    s->member_count++;
    if (sl_cold_key(member->cold) != NULL)
        return;
    struct sl_identity identity = sl_cold_identity(member->cold);
    if (s->unsigned_count++ == 0)
        snprintf(s->unsigned_name, sizeof(s->unsigned_name), "%.*s", identity.name_bytes,
                 identity.name);
}

/* Looks at the members behind *after_id. Returns whether there may be more. */
static bool survey_some(const struct sl_engine_reader *reader, struct sl_signing_survey *s,
                        uint64_t *after_id)
{
    struct sl_view_range range;
    struct sl_view_item item;
    uint32_t count = 0;
    reader->rcu_online();
    sl_view_range_begin(&range, sl_engine_view(reader->engine), *after_id + 1, UINT64_MAX);
    for (; count < LOOK_AT_ONCE && sl_view_range_next(&range, &item); count++) {
        *after_id = item.id;
        if (sl_word_is_live(item.word))
            add(s, &item);
    }
    reader->rcu_offline();
    return count == LOOK_AT_ONCE && *after_id != UINT64_MAX;
}

void sl_signing_mgr_poll(struct sl_signing_mgr *k, const struct sl_engine_reader *reader,
                         struct sl_alarms *alarms)
{
    const uint64_t lasts_ns = reader->config->unsigned_for_ns;
    struct sl_signing_survey survey = {.member_count = 0};
    uint64_t after_id = 0;
    if (lasts_ns == 0 || k->is_over)
        return;
    while (survey_some(reader, &survey, &after_id))
        continue;
    k->is_over = !sl_signing_watch_look(&k->watch, alarms, &survey, lasts_ns);
    if (k->is_over)
        SL_LOG(SL_LOG_NOTICE,
               "security.permissive_for is over: claims count only if they are signed");
}
