/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Publishes this node's groups (lib/host/candidacies.h) and its terms (lib/host/owner_tag.h), and
 * follows the terms of the other candidates. They serve only reports, and never influence an
 * election.
 */
#include <errno.h>

#include "lib/failover/lease/lease_private.h"
#include "lib/gossip/items/items_state.h"
#include "lib/gossip/kv/kv.h"
#include "lib/host/candidacies.h"
#include "lib/host/owner_tag.h"

#define RETRY_NS         (SL_SECOND_NS / 10) /* if the store is full */
#define CANDIDACIES_PAGE 31 /* the bit of `stale_pages` that stands for the list of groups */

void sl_listings_mark_candidacies(struct sl_engine *e)
{
    e->lease->stale_pages |= 1u << CANDIDACIES_PAGE;
    sl_timer_set(&e->timers, &e->lease->listing_timer, e->now_ns);
}

void sl_listings_mark_own(struct sl_engine *e, const struct sl_group *group)
{
    e->lease->stale_pages |= 1u << sl_lease_group_index(e->lease, group) / SL_OWNER_PAGE_TERMS;
    sl_timer_set(&e->timers, &e->lease->listing_timer, e->now_ns);
}

void sl_listings_mark_member(struct sl_engine *e, uint64_t id)
{
    SL_FOR_EACH_GROUP (group, e->lease) {
        const uint32_t i = sl_group_candidate_index(group, id);
        if (i == SL_LEASE_NO_CANDIDATE || i == group->self)
            continue;
        group->stale_listings |= 1u << i;
        sl_timer_set(&e->timers, &e->lease->listing_timer, e->now_ns);
    }
}

void sl_listings_handle_key_change(struct sl_engine *e, const struct sl_items_change *change)
{
    const struct sl_items_cold *cold = change->cold;
    if (e->lease != NULL && sl_key_has_prefix(cold->text, cold->key_bytes, SL_OWNER_KEY_PREFIX))
        sl_listings_mark_member(e, cold->originator_id);
}

static int publish_page(struct sl_engine *e, uint32_t page)
{
    uint32_t names[SL_OWNER_PAGE_TERMS], count = 0;
    uint64_t terms[SL_OWNER_PAGE_TERMS];
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (group->term == 0 || sl_lease_group_index(e->lease, group) / SL_OWNER_PAGE_TERMS != page)
            continue;
        names[count] = group->ids.all[0].name;
        terms[count++] = group->term;
    }
    return sl_owner_tag_publish(e, page, names, terms, count);
}

static int publish_candidacies(struct sl_engine *e)
{
    const char *names[SL_GROUPS_MAX];
    uint32_t count = 0;
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (group->self != SL_LEASE_NO_CANDIDATE)
            names[count++] = group->config->name;
    }
    return sl_candidacies_publish(e, names, count);
}

static void publish_stale_pages(struct sl_engine *e)
{
    for (uint32_t *pages = &e->lease->stale_pages; *pages != 0; *pages &= *pages - 1) {
        const uint32_t page = (uint32_t)__builtin_ctz(*pages);
        const int error = page == CANDIDACIES_PAGE ? publish_candidacies(e) : publish_page(e, page);
        if (error != 0 && error != -EOPNOTSUPP && error != -ESHUTDOWN) {
            sl_timer_set(&e->timers, &e->lease->listing_timer, e->now_ns + RETRY_NS);
            return;
        }
    }
}

bool sl_listings_update(struct sl_engine *e)
{
    bool has_changed = false;
    publish_stale_pages(e);
    SL_FOR_EACH_GROUP (group, e->lease) {
        for (; group->stale_listings != 0; group->stale_listings &= group->stale_listings - 1) {
            const int i = __builtin_ctz(group->stale_listings);
            const uint64_t term =
                sl_owner_tag_read_listing(e, group->candidates[i], group->config->name, e->now_ns);
            has_changed |= term != group->listed_terms[i];
            group->listed_terms[i] = term;
        }
    }
    return has_changed;
}

uint64_t sl_listings_find_owner(const struct sl_engine *e, const struct sl_group *group)
{
    uint32_t best = SL_LEASE_NO_CANDIDATE;
    for (uint32_t i = 0; i < group->config->candidate_count; i++) {
        if (group->listed_terms[i] > group->listed_terms[best] &&
            !sl_engine_id_is_excluded(e, group->candidates[i]))
            best = i;
    }
    return best != SL_LEASE_NO_CANDIDATE ? group->candidates[best] : 0;
}
