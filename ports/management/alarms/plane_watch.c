/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/management/alarms/plane_watch.h"

#include "lib/base/plane_table.h"
#include "lib/wire/placeholder.h"
#include "ports/os/plain_text.h"

#define SAMPLE_SIZE 8  /* number of members whose addresses are compared with this node's */
#define PAGES_MAX   16 /* bounds the search for live members in a table full of departed ones */

/*
 * Return true if the address of `m` in network plane b looks like a plane a address: it shares a
 * longer prefix with the plane a address of `other` than with its plane b address.
 */
static bool plane_b_matches_plane_a(const struct sl_member_info *m,
                                    const struct sl_member_info *other)
{
    const struct sl_endpoint *first = sl_endpoint_is_v4(&m->second) ? &other->v4 : &other->v6;
    return sl_plane_lookup_between(first, &other->second, m->second.ip) == SL_PLANE_SET_A;
}

/*
 * Return true if the member and this node appear to have their two network planes reversed. Ignore
 * members with a working path, because routed addresses can look reversed by chance.
 */
static bool are_planes_swapped(const struct sl_member_info *m, const struct sl_member_info *self)
{
    return m->paths[0] != SL_PATH_UP && m->paths[1] != SL_PATH_UP &&
           plane_b_matches_plane_a(m, self) && plane_b_matches_plane_a(self, m);
}

static void update_swap_alarm(struct sl_alarms *alarms, const struct sl_member_info *self,
                              const struct sl_member_info *all, int count)
{
    const struct sl_member_info *swapped = NULL;
    int swapped_margin = 0; /* count of swapped members minus count of unswapped members */
    for (const struct sl_member_info *m = all; m < all + count; m++) {
        if (m->self || !sl_endpoint_is_set(&m->second))
            continue;
        swapped = are_planes_swapped(m, self) ? m : swapped;
        swapped_margin += swapped == m ? 1 : -1;
    }
    if (swapped_margin <= 0)
        sl_alarms_clear(alarms, SL_ALARM_PLANES_SWAPPED, NULL);
    else
        sl_alarms_raise(alarms, SL_ALARM_PLANES_SWAPPED, "", 0,
                        "swap the [port] and [port.b] sections on the node that differs from the "
                        "others, and restart that node; `starling members --paths` shows each path",
                        "the two ports seem swapped: this node's address in plane b, %s, is in the "
                        "plane a subnet of member '%s', whose plane b address is %s",
                        sl_endpoint_text(&self->second).text, swapped->name,
                        sl_endpoint_text(&swapped->second).text);
}

/*
 * Without a common address family there is no path to probe, so nothing else would report that the
 * node lacks redundancy. A placeholder is always IPv4, and link-down already covers it.
 */
static void update_family_alarm(struct sl_alarms *alarms, const struct sl_member_info *self,
                                const struct sl_member_info *all, int count, uint32_t plane)
{
    const char *section = plane == 0 ? "port" : "port.b";
    const struct sl_endpoint *own = plane == 0 ? &self->v4 : &self->second;
    const struct sl_member_info *mismatched = NULL;
    int margin = 0; /* count of members without a path minus count of members with one */
    for (const struct sl_member_info *m = all; m < all + count; m++) {
        mismatched = m->paths[plane] == SL_PATH_NONE ? m : mismatched;
        margin += mismatched == m ? 1 : -1;
    }
    if (margin <= 0 || sl_is_placeholder_address(own, self->id))
        sl_alarms_clear(alarms, SL_ALARM_CONFIG_MISMATCH, section);
    else
        sl_alarms_raise(alarms, SL_ALARM_CONFIG_MISMATCH, section, 0,
                        "set `address` or `address6` in that section on the node that differs "
                        "from the others, and restart that node",
                        "member '%s' and this node have no address family in common in [%s], so "
                        "they cannot use plane %s",
                        mismatched->name, section, sl_plane_name(plane));
}

/* Copy the first live peers that have two planes to `out`, and return their number. */
static int sample_live_peers(const struct sl_node_access *node,
                             struct sl_member_info out[SAMPLE_SIZE])
{
    struct sl_member_info page[SAMPLE_SIZE];
    uint64_t after_id = 0;
    int count = 0, found = SAMPLE_SIZE;
    for (int i = 0; i < PAGES_MAX && found == SAMPLE_SIZE && count < SAMPLE_SIZE; i++) {
        found = node->members(node->context, after_id, page, SAMPLE_SIZE);
        for (const struct sl_member_info *m = page; m < page + found && count < SAMPLE_SIZE; m++) {
            after_id = m->id;
            if (!m->self && sl_endpoint_is_set(&m->second) && sl_word_is_live(m->word))
                out[count++] = *m;
        }
    }
    return count;
}

void sl_plane_watch_poll(struct sl_alarms *alarms, const struct sl_node_access *node,
                         const struct sl_member_info *self)
{
    struct sl_member_info all[SAMPLE_SIZE];
    if (!sl_endpoint_is_set(&self->second))
        return;
    /* A swapped node sees the others as dead, so this sample must include dead members. */
    update_swap_alarm(alarms, self, all, node->members(node->context, 0, all, SAMPLE_SIZE));
    const int count = sample_live_peers(node, all);
    for (uint32_t plane = 0; plane < SL_PLANES; plane++)
        update_family_alarm(alarms, self, all, count, plane);
}
