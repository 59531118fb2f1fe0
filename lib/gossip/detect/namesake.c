/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/detect_state.h"

/* Minimum interval between conflict events, which every frame could otherwise trigger. */
#define NOTIFY_INTERVAL_NS (10 * SL_SECOND_NS)

void sl_namesake_notify(struct sl_engine *e, enum sl_event_type type,
                        const struct sl_endpoint *endpoint, uint64_t other_initial_word)
{
    if (type == SL_EVENT_NAME_CONFLICT &&
        sl_detect_is_recent(e, e->detect->name_conflict_notified_ns, NOTIFY_INTERVAL_NS))
        return;
    e->detect->name_conflict_notified_ns = e->now_ns;
    struct sl_event event = {
        .type = type,
        .id = e->self_id,
        .word = e->self_word,
        .previous_word = other_initial_word,
        .endpoint = *endpoint,
    };
    e->host.event(e->host.context, &event);
}

/*
 * Maximum consecutive times that this node supersedes an ALIVE record that another run issued under
 * its name. One or two are normal if a previous run had a faster clock. A live duplicate would
 * respond each time and flood the cluster with rumors.
 */
#define SUPERSEDE_MAX       2
#define SUPERSEDE_WINDOW_NS (60 * SL_SECOND_NS)

bool sl_namesake_is_silent(const struct sl_engine *e, const struct sl_endpoint *address)
{
    return sl_endpoint_equal(address, &e->detect->silent_holder) &&
           e->now_ns - e->detect->silent_since_ns < e->config.join_retry_max_ns;
}

/*
 * Guess the address of the other node that uses this node's name. Return the address that recently
 * failed a conflict probe, or else this node's own.
 */
static const struct sl_endpoint *conflicting_node_endpoint(const struct sl_engine *e)
{
    const struct sl_endpoint *holder = &e->detect->silent_holder;
    if (sl_endpoint_is_set(holder) && sl_namesake_is_silent(e, holder))
        return holder;
    return sl_endpoint_is_set(&e->config.v4) ? &e->config.v4 : &e->config.v6;
}

bool sl_namesake_detect_duplicate(struct sl_engine *e, uint64_t word)
{
    struct sl_duplicate_node *duplicate = &e->detect->duplicate;
    if (sl_word_status(word) != SL_ALIVE || e->phase != SL_PHASE_MEMBER)
        return false;
    if (e->now_ns - duplicate->since_ns >= SUPERSEDE_WINDOW_NS)
        duplicate->superseded = 0;
    if (duplicate->superseded > SUPERSEDE_MAX)
        return true;
    duplicate->since_ns = e->now_ns;
    if (++duplicate->superseded <= SUPERSEDE_MAX)
        return false;
    sl_namesake_notify(e, SL_EVENT_NAME_CONFLICT, conflicting_node_endpoint(e), word);
    return true;
}
