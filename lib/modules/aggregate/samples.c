/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/aggregate/samples.h"

#include <string.h>

/*
 * Lifetime of a gossiped minimum or maximum, which needs under two seconds to reach 99% of 10,000
 * members.
 */
#define EXTREME_MS 3000

static bool is_newer(const struct sl_sample *a, const struct sl_sample *b)
{
    return (int32_t)(a->born_ms - b->born_ms) > 0;
}

/*
 * How long a direct sample takes precedence over relayed ones. In a small cluster, each member
 * contacts every other several times in this period.
 */
#define DIRECT_MS 5000

/* A sender may add relayed samples for at most 1/N of the members that the table can sample. */
#define RELAYED_DIVISOR 16

static bool is_direct(const struct sl_sample *sample)
{
    return sample->sender_slot == sample->slot;
}

static bool may_replace(const struct sl_sample *sample, const struct sl_sample *held)
{
    if (is_direct(held) && !is_direct(sample) &&
        (int32_t)(sample->born_ms - held->born_ms) < DIRECT_MS)
        return false;
    return is_newer(sample, held);
}

static uint32_t relayed_sample_quota(const struct sl_samples *s)
{
    uint32_t members = 0;
    for (uint32_t zone = 0; zone < s->zone_count; zone++)
        members += s->zone_members[zone];
    const uint32_t quota = (members < SL_SAMPLES_MAX ? members : SL_SAMPLES_MAX) / RELAYED_DIVISOR;
    return quota == 0 ? 1 : quota;
}

static bool has_same_relay(const struct sl_sample *a, const struct sl_sample *b)
{
    return !is_direct(a) && !is_direct(b) && a->sender_slot == b->sender_slot;
}

static bool is_relay_at_quota(const struct sl_samples *s, const struct sl_sample *sample)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->count; i++)
        count += has_same_relay(sample, &s->all[i]);
    return count != 0 && count >= relayed_sample_quota(s);
}

/*
 * Choose the entry for a newly sampled member: a free one, or else the oldest. A sender at its
 * quota may evict only its own relayed samples.
 */
static struct sl_sample *choose_entry(struct sl_samples *s, const struct sl_sample *sample)
{
    const bool is_at_quota = is_relay_at_quota(s, sample);
    if (!is_at_quota && s->count < SL_SAMPLES_MAX)
        return &s->all[s->count];
    struct sl_sample *oldest = NULL;
    for (struct sl_sample *held = s->all; held < s->all + s->count; held++) {
        if (is_at_quota && !has_same_relay(sample, held))
            continue;
        if (oldest == NULL || is_newer(oldest, held))
            oldest = held;
    }
    return oldest;
}

void sl_samples_put(struct sl_samples *s, const struct sl_sample *sample)
{
    for (uint32_t i = 0; i < s->count; i++) {
        if (s->all[i].slot != sample->slot)
            continue;
        if (may_replace(sample, &s->all[i]) &&
            (has_same_relay(sample, &s->all[i]) || !is_relay_at_quota(s, sample)))
            s->all[i] = *sample;
        return;
    }
    struct sl_sample *entry = choose_entry(s, sample);
    const bool is_free = entry == &s->all[s->count];
    if (is_free || is_newer(sample, entry))
        *entry = *sample;
    s->count += is_free;
}

/* ---- extremes ---- */

static void remove_extreme_at(struct sl_extremes *x, uint64_t at)
{
    x->count--;
    memmove(&x->all[at], &x->all[at + 1], (x->count - at) * sizeof(x->all[0]));
}

static void remove_member_extreme(struct sl_extremes *x, uint32_t slot)
{
    for (uint64_t i = 0; i < x->count; i++) {
        if (x->all[i].slot == slot) {
            remove_extreme_at(x, i);
            return;
        }
    }
}

static bool has_newer_sample(const struct sl_extremes *x, const struct sl_sample *sample)
{
    for (uint64_t i = 0; i < x->count; i++) {
        if (x->all[i].slot == sample->slot)
            return !is_newer(sample, &x->all[i]);
    }
    return false;
}

static void insert_extreme(struct sl_extremes *x, const struct sl_sample *sample, bool greatest)
{
    if (has_newer_sample(x, sample))
        return;
    remove_member_extreme(x, sample->slot);
    uint64_t at = 0;
    while (at < x->count &&
           (greatest ? x->all[at].value >= sample->value : x->all[at].value <= sample->value))
        at++;
    if (!sample->has_value || at == SL_EXTREMES_MAX)
        return;
    if (x->count == SL_EXTREMES_MAX)
        x->count--;
    memmove(&x->all[at + 1], &x->all[at], (x->count - at) * sizeof(x->all[0]));
    x->all[at] = *sample;
    x->count++;
}

void sl_samples_put_extreme(struct sl_samples *s, const struct sl_sample *sample)
{
    insert_extreme(&s->minima, sample, false);
    insert_extreme(&s->maxima, sample, true);
}

static void expire_extremes(struct sl_extremes *x, uint32_t now_ms)
{
    for (uint64_t i = x->count; i-- > 0;) {
        if ((int32_t)(now_ms - x->all[i].born_ms) > EXTREME_MS)
            remove_extreme_at(x, i);
    }
}

void sl_samples_expire(struct sl_samples *s, uint32_t now_ms)
{
    expire_extremes(&s->minima, now_ms);
    expire_extremes(&s->maxima, now_ms);
}

/* ---- samples and extremes together ---- */

void sl_samples_remove(struct sl_samples *s, uint32_t slot)
{
    remove_member_extreme(&s->minima, slot);
    remove_member_extreme(&s->maxima, slot);
    for (uint32_t i = 0; i < s->count; i++) {
        if (s->all[i].slot == slot) {
            s->all[i] = s->all[--s->count];
            return;
        }
    }
}

uint32_t sl_samples_get_newest(const struct sl_samples *s, struct sl_sample *out, uint32_t count)
{
    uint32_t found = 0;
    for (uint32_t i = 0; i < s->count && count > 0; i++) {
        const struct sl_sample *sample = &s->all[i];
        uint32_t at = found;
        if (!is_direct(sample))
            continue;
        if (found == count && !is_newer(sample, &out[--at]))
            continue;
        for (; at > 0 && is_newer(sample, &out[at - 1]); at--)
            out[at] = out[at - 1];
        out[at] = *sample;
        found += found < count;
    }
    return found;
}
