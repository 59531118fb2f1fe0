/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/congestion.h"

#include "lib/base/macros.h"
#include "lib/gossip/detect/detect_state.h"

/*
 * Duration of a backoff, in multiples of suspicion_max_ns. It grows while the congestion keeps
 * returning, so that a link with little spare capacity is rarely put to the test.
 */
#define BACKOFF_TIMEOUTS_MIN 8
#define BACKOFF_TIMEOUTS_MAX 512
#define BACKOFF_GROWTH       4

static bool is_backing_off(const struct sl_engine *e, const struct sl_congestion *path)
{
    return e->now_ns < path->backoff_end_ns;
}

bool sl_congestion_affects(const struct sl_engine *e, uint32_t slot)
{
    if (slot == SL_SLOT_NONE)
        return false;
    return is_backing_off(e, &e->detect->own_congestion) ||
           is_backing_off(e, &e->detect->zone_congestion[sl_zones_get_index(&e->zones, slot)]) ||
           sl_member_has_field(e, slot, SL_FIELD_CONGESTED);
}

static uint64_t min_backoff_ns(const struct sl_engine *e)
{
    return BACKOFF_TIMEOUTS_MIN * e->config.suspicion_max_ns;
}

static void start_backoff(const struct sl_engine *e, struct sl_congestion *path)
{
    const uint64_t max_ns = BACKOFF_TIMEOUTS_MAX * e->config.suspicion_max_ns;
    const uint64_t grown_ns = SL_MIN(BACKOFF_GROWTH * path->backoff_ns, max_ns);
    const bool has_returned = e->now_ns - path->backoff_end_ns < grown_ns;
    path->backoff_ns = has_returned ? grown_ns : min_backoff_ns(e);
    path->backoff_end_ns = e->now_ns + path->backoff_ns;
    path->late_id = 0;
}

/*
 * A backoff needs late ACKs from two members, and no timely one since their probes started.
 * Otherwise the target may be slow, rather than the path.
 */
static void record_late_probe(const struct sl_engine *e, struct sl_congestion *path,
                              uint64_t target_id, uint64_t started_ns)
{
    if (started_ns <= path->timely_ns)
        return;
    if (is_backing_off(e, path))
        path->backoff_end_ns = SL_MAX(path->backoff_end_ns, e->now_ns + min_backoff_ns(e));
    else if (path->late_id == 0)
        path->late_id = target_id;
    else if (path->late_id != target_id)
        start_backoff(e, path);
}

static bool awaits_late_ack(const struct sl_engine *e, const struct sl_congestion *path)
{
    return path->failed_id != 0 && path->failed_started_ns > path->timely_ns &&
           e->now_ns - path->failed_started_ns < SL_BACKOFF_FACTOR * e->config.suspicion_min_ns;
}

/* Keep an older probe while its ACK can arrive, or a long queue would never be noticed. */
static void remember_failure(const struct sl_engine *e, struct sl_congestion *path,
                             const struct sl_probe *probe)
{
    if (awaits_late_ack(e, path))
        return;
    path->failed_number = probe->number;
    path->failed_id = probe->target_id;
    path->failed_started_ns = probe->started_ns;
    path->was_only_peer_sending =
        e->peers.count == 1 && e->detect->last_rx_ns > (probe->started_ns + e->now_ns) / 2;
}

void sl_congestion_record_failure(struct sl_engine *e, const struct sl_probe *probe)
{
    /* Its target is usually dead, so it would only displace a probe that gets a reply. */
    if (probe->purpose == SL_PROBE_RECONNECT)
        return;
    remember_failure(e, &e->detect->own_congestion, probe);
    remember_failure(e, &e->detect->zone_congestion[probe->zone], probe);
}

static void match_late_ack(const struct sl_engine *e, struct sl_congestion *path,
                           const struct sl_input *input)
{
    const uint32_t number = sl_reply_auth_request_number(e, input);
    if (!awaits_late_ack(e, path) || path->failed_id != input->body.probe.target_id ||
        path->failed_number != number - number % SL_TRIES_MAX)
        return;
    /* A paused member sends nothing, so a pair can tell a pause from a queue as well. */
    if (path->was_only_peer_sending && !is_backing_off(e, path))
        start_backoff(e, path);
    else
        record_late_probe(e, path, path->failed_id, path->failed_started_ns);
    path->failed_id = 0;
}

void sl_congestion_handle_late_ack(struct sl_engine *e, const struct sl_input *input)
{
    match_late_ack(e, &e->detect->own_congestion, input);
    /* Search all zones, because the target has none if it was declared dead in the meantime. */
    for (uint32_t zone = 0; zone < e->zones.count; zone++)
        match_late_ack(e, &e->detect->zone_congestion[zone], input);
}

/* Return how long a healthy node waits for a reply on a fast path. */
static uint64_t configured_window_ns(const struct sl_config *config)
{
    return config->probe_tries * config->probe_try_interval_ns +
           config->probe_helper_rounds * config->probe_helper_wait_ns;
}

/*
 * Timeouts adapt to a path that is merely long, up to about twice the configured window. But they
 * may have adapted only on this node, so any slow ACK is late if this node has just been accused.
 */
static void record_rtt(const struct sl_engine *e, struct sl_congestion *path,
                       const struct sl_probe *probe, uint64_t rtt_ns)
{
    const uint64_t window_ns = configured_window_ns(&e->config);
    const bool was_accused =
        sl_detect_is_recent(e, e->detect->refuted_ns, e->config.suspicion_max_ns);
    if (rtt_ns < window_ns) {
        path->timely_ns = e->now_ns;
        path->late_id = 0;
    } else if (was_accused || rtt_ns >= 2 * window_ns) {
        record_late_probe(e, path, probe->target_id, probe->started_ns);
    }
}

void sl_congestion_record_ack(struct sl_engine *e, const struct sl_probe *probe, uint64_t rtt_ns)
{
    record_rtt(e, &e->detect->own_congestion, probe, rtt_ns);
    record_rtt(e, &e->detect->zone_congestion[probe->zone], probe, rtt_ns);
}

void sl_congestion_poll(struct sl_engine *e)
{
    const bool is_congested = is_backing_off(e, &e->detect->own_congestion);
    if (is_congested != e->member->is_congested && e->phase < SL_PHASE_LEAVING)
        (void)sl_self_advertise_congested(e, is_congested);
}
