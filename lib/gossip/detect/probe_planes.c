/* SPDX-License-Identifier: BSD-3-Clause */
/* How a probe uses two planes (PLANES.md). */
#include "lib/gossip/detect/detect_state.h"

/*
 * Maximum time to wait for the tries in the other plane. An unvalidated address gets one PING per
 * second, which other traffic may consume.
 */
#define OTHER_PLANE_TIMEOUT_NS 4000000000ull
/* On-demand probes leave most probe entries to failure detection. */
#define ON_DEMAND_PROBES_MAX   (SL_PROBES_MAX / 4)

struct sl_endpoint sl_probe_first_address(struct sl_engine *e, uint32_t slot)
{
    if (e->planes == NULL)
        return sl_engine_member_endpoint(e, slot);
    return sl_paths_choose(&e->fast, slot, sl_view_cold_record(e->view, slot),
                           sl_planes_next_probe_plane(e->planes), true);
}

/*
 * The first try of a routine probe usually succeeds, so it uses one plane unless it is the only
 * try.
 */
bool sl_probe_needs_both_planes(const struct sl_probe *probe)
{
    return probe->tries > 0 || probe->plan.tries == 1 || probe->purpose != SL_PROBE_ROUND;
}

/* Return true if the probe has an address in the other plane and the target still uses it. */
static bool has_other_address(const struct sl_engine *e, const struct sl_probe *probe)
{
    return sl_endpoint_is_set(&probe->other.at) &&
           (probe->slot == SL_SLOT_NONE ||
            (sl_view_slot_id(e->view, probe->slot) == probe->target_id &&
             sl_engine_member_has_address(e, probe->slot, &probe->other.at)));
}

void sl_probe_ping_other_plane(struct sl_engine *e, struct sl_probe *probe)
{
    const uint32_t max_tries =
        probe->plan.tries > e->config.probe_tries ? probe->plan.tries : e->config.probe_tries;
    if (has_other_address(e, probe) &&
        probe->other.tries < (probe->is_lightweight ? 1 : max_tries) &&
        sl_path_tests_may_ping(e, probe->slot, &probe->other.at) &&
        sl_probe_send_ping(e, probe, &probe->other.at, probe->other.number + probe->other.tries,
                           false) != 0)
        probe->other.tries++;
}

/*
 * If no member has replied in the first plane since the probe started, that plane may have just
 * failed. The other path must then get all of its tries, even if it is rate-limited or a path test
 * has validated it in the meantime.
 */
bool sl_probe_awaits_other_plane(const struct sl_engine *e, const struct sl_probe *probe)
{
    return has_other_address(e, probe) && sl_probe_affects_health(probe) &&
           probe->other.tries < e->config.probe_tries &&
           e->now_ns - probe->started_ns < OTHER_PLANE_TIMEOUT_NS &&
           e->planes->all[probe->endpoint.plane].last_reply_ns < probe->started_ns &&
           !sl_paths_is_down(&e->planes->paths, probe->slot, probe->other.at.plane) &&
           (!sl_view_is_validated_in_plane(e->view, probe->slot, probe->other.at.plane) ||
            e->planes->all[probe->other.at.plane].last_reply_ns >= probe->started_ns);
}

bool sl_probe_is_other_plane_ack(const struct sl_engine *e, const struct sl_probe *probe,
                                 const struct sl_input *input)
{
    return sl_reply_auth_request_number(e, input) / SL_TRIES_MAX != probe->number / SL_TRIES_MAX;
}

void sl_probe_test_remaining_path(struct sl_engine *e, const struct sl_probe *probe,
                                  bool via_other_plane)
{
    if (!has_other_address(e, probe) || probe->slot == SL_SLOT_NONE)
        return;
    if (!via_other_plane && probe->other.tries > 0)
        sl_path_tests_continue_probe(e, probe->slot, &probe->other.at, probe->other.number);
    else if (via_other_plane && probe->tries > 0)
        sl_path_tests_continue_probe(e, probe->slot, &probe->endpoint, probe->number);
    else
        sl_path_tests_start_validation(
            e, probe->slot, via_other_plane ? probe->endpoint.plane : probe->other.at.plane);
}

/*
 * Use a probe rather than a path test, which could mistake a crash for a path failure. The reply in
 * one plane starts the test of the other. The probe is lightweight, because all BFD peers of a
 * member may send one at once.
 */
static void probe_untested_paths(struct sl_engine *e, uint64_t id)
{
    uint64_t word;
    const uint32_t slot = sl_view_find(e->view, id, &word);
    bool is_untested = false;
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        if (!sl_engine_is_path_untested(e, id, plane))
            continue;
        if (e->planes != NULL)
            sl_planes_mark_stale(e->planes, slot, plane); /* so that the reply wakes the caller */
        is_untested = true;
    }
    if (!is_untested)
        sl_engine_mark_changed(e, id); /* the result arrived after the caller looked */
    else if (__builtin_popcountll(e->detect->probes_used) < ON_DEMAND_PROBES_MAX &&
             sl_budget_allows_ping(e))
        (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, word);
}

int sl_command_test_paths(struct sl_engine *e, uint64_t now_ns, const void *ids, uint32_t bytes)
{
    const uint64_t *id = ids;
    e->now_ns = now_ns;
    for (uint32_t i = 0; i < bytes / sizeof(*id) && e->phase == SL_PHASE_MEMBER; i++)
        probe_untested_paths(e, id[i]);
    return 0;
}
