/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/path.h"

#include "lib/base/macros.h"
#include "lib/wire/table_record.h"

/* With more, paths that start together would queue too much to see their lowest RTT. */
#define INITIAL_WINDOW_FRAMES 1
#define RESTART_WINDOW_FRAMES 4
#define WINDOW_FRAMES_MAX     (SL_TABLES_MAX * SL_TRANSFER_FRAMES_MAX)
/* The window may exceed SL_WINDOW_FRAMES_MAX by what the path holds at this interval: 75 MB/s. */
#define FRAME_INTERVAL_NS     (16 * SL_MICROSECOND_NS)
/*
 * A round trip may lose one frame and 1/N of the others without shrinking the window, as in BBRv2.
 * Otherwise, random loss on a long path would make the owner refuse writes.
 */
#define TOLERATED_LOSS_SHARE  32
/* The highest RTT, which tells reordering from loss, fades by 1/N per round trip. */
#define HIGH_RTT_DECAY        16
/* Reordering delays a frame by at most this much more than the latest report. */
#define REORDERING_NS_MAX     (200 * SL_MILLISECOND_NS)
/* A loss is a sign of a shallow queue for this many round trips. */
#define LOSS_ROUNDS           24
/* Meanwhile, jitter counts up to 1/N of the RTT, because bursts into that queue look the same. */
#define LOSS_JITTER_SHARE     4
/* Paths that pause drain their queue in fewer RTTs than this. */
#define NEW_ROUTE_RTTS        16

struct sl_table_path *sl_table_paths_find_or_add(struct sl_table_paths *paths, uint64_t peer_id)
{
    for (uint32_t i = 0; i < paths->count; i++) {
        if (paths->all[i].peer_id == peer_id)
            return &paths->all[i];
    }
    struct sl_table_path *path = &paths->all[paths->count++];
    *path = (struct sl_table_path){.siblings = paths,
                                   .peer_id = peer_id,
                                   .sharing_count = 1,
                                   .window = sl_window_initial(INITIAL_WINDOW_FRAMES)};
    path->window.threshold = SL_TRANSFER_FRAMES_MAX;
    return path;
}

/* Return the RTT above which a queue makes PINGs time out. */
static uint64_t harmful_rtt_ns(const struct sl_table_path *path, const struct sl_config *config)
{
    return path->low_rtt_ns + config->probe_try_interval_ns;
}

/* ---- Sending ---- */

/*
 * With a pause of one RTT per path, all of them together have less than one frame in flight, so the
 * queue drains. A delay that neither loses frames nor endangers probes is often just jitter.
 */
static uint64_t pause_ns(const struct sl_table_path *path, const struct sl_config *config)
{
    const struct sl_window *window = &path->window;
    const bool is_harmful = path->loss_rounds > 0 || window->rtt_ns > harmful_rtt_ns(path, config);
    return is_harmful ? SL_MIN(window->pause_ns, path->sharing_count * window->rtt_ns) : 0;
}

uint64_t sl_table_path_ready_ns(const struct sl_table_path *path, const struct sl_config *config)
{
    return sl_table_path_is_full(path) ? UINT64_MAX : path->progress_ns + pause_ns(path, config);
}

/*
 * A pause of either node shows in the RTT of frames for many round trips. Without the bound, each
 * loss in that time would stall the transfer for as long as the pause did.
 */
uint64_t sl_table_path_loss_delay_ns(const struct sl_table_path *path)
{
    const uint64_t rtt_ns = SL_MAX(path->window.rtt_ns, path->high_rtt_ns);
    return SL_MIN(rtt_ns, path->last_rtt_ns + REORDERING_NS_MAX) * 5 / 4;
}

uint64_t sl_table_path_record_sent(struct sl_table_path *path, uint64_t now_ns)
{
    if (path->in_flight_count++ == 0)
        path->progress_ns = now_ns;
    path->is_full |= sl_table_path_is_full(path);
    return ++path->order;
}

/* ---- Round trips ---- */

/*
 * A path that starts behind a queue, or that pauses while others fill it, would take that queue for
 * its own delay. All paths yield to a harmful one, so only such a delay that lasts is a new route.
 */
void sl_table_path_record_report(struct sl_table_path *path, const struct sl_config *config,
                                 uint64_t rtt_ns, uint64_t now_ns)
{
    const bool is_new_route = rtt_ns > harmful_rtt_ns(path, config) && path->delayed_ns != 0 &&
                              now_ns - path->delayed_ns > NEW_ROUTE_RTTS * rtt_ns;
    path->last_rtt_ns = rtt_ns;
    if (is_new_route) {
        path->window.min_rtt_ns = rtt_ns;
        path->window.pause_ns = 0;
    }
    if (path->low_rtt_ns == 0 || rtt_ns < path->low_rtt_ns || is_new_route)
        path->low_rtt_ns = rtt_ns;
    if (rtt_ns <= harmful_rtt_ns(path, config))
        path->delayed_ns = 0;
    else if (path->delayed_ns == 0)
        path->delayed_ns = now_ns;
}

static bool is_lossy(const struct sl_table_path *path)
{
    const uint64_t sent_count = path->order - path->round_order;
    return path->round_lost_count > 1 + sent_count / TOLERATED_LOSS_SHARE;
}

/* The paths that lose nothing may be those that fill the queue, so a loss counts for all. */
static void track_losses(struct sl_table_path *path)
{
    path->loss_rounds -= path->loss_rounds > 0;
    for (uint32_t i = 0; path->round_lost_count > 0 && i < path->siblings->count; i++)
        path->siblings->all[i].loss_rounds = LOSS_ROUNDS;
    const uint64_t max_jitter_us = path->low_rtt_ns / LOSS_JITTER_SHARE / SL_MICROSECOND_NS;
    path->window.max_jitter_us = path->loss_rounds > 0 ? (uint32_t)max_jitter_us : UINT32_MAX;
}

static void adapt_window(struct sl_table_path *path, const struct sl_config *config)
{
    struct sl_window *window = &path->window;
    /* Once the queue is gone, only the part of the pause that was in effect has to fade. */
    if (!sl_window_has_queue(window, config, path->round_rtt_ns))
        window->pause_ns = pause_ns(path, config);
    if (is_lossy(path)) {
        sl_window_record_loss(window);
    } else {
        sl_window_update_estimates(window, path->round_rtt_ns);
        window->min_rtt_ns = SL_MIN(window->min_rtt_ns, harmful_rtt_ns(path, config));
        sl_window_adapt(window, config, path->round_rtt_ns, path->was_full);
    }
    /* It has outgrown the size at which it was halved, so that congestion is over. */
    if (window->frames > 2 * window->threshold + 1)
        window->threshold = WINDOW_FRAMES_MAX;
}

/*
 * If the link is full, a window that grows by 1/N queues 1/N of an RTT, which shows only two round
 * trips later. The paths share a PING's timeout for that, so that leases survive on a long path.
 */
static uint16_t max_frames(const struct sl_table_path *path, const struct sl_config *config)
{
    const struct sl_window *window = &path->window;
    const uint64_t share_ns = config->probe_try_interval_ns / path->sharing_count;
    const uint64_t grown = window->frames + 1 + window->frames * share_ns / path->round_rtt_ns;
    const uint64_t useful = SL_WINDOW_FRAMES_MAX + window->min_rtt_ns / FRAME_INTERVAL_NS;
    return (uint16_t)SL_MIN(SL_MIN(grown, useful), WINDOW_FRAMES_MAX);
}

static void end_round_trip(struct sl_table_path *path, const struct sl_config *config)
{
    path->window.max_frames = max_frames(path, config);
    track_losses(path);
    adapt_window(path, config);
    path->round_order = path->order;
    path->midway_order = path->order - path->in_flight_count / 2;
    path->high_rtt_ns -= path->high_rtt_ns / HIGH_RTT_DECAY;
    path->round_rtt_ns = 0;
    path->round_lost_count = 0;
    path->was_full = path->is_full;
    path->is_full = false;
}

/*
 * If a path suddenly slows down, halving a large window would take many round trips, each as long
 * as the queue. Slow start begins again instead, as after a timeout in RFC 5681.
 */
static void restart_if_overloaded(struct sl_table_path *path, const struct sl_config *config,
                                  uint64_t rtt_ns)
{
    struct sl_window *window = &path->window;
    if (window->frames <= RESTART_WINDOW_FRAMES ||
        rtt_ns <= 2 * window->min_rtt_ns + config->probe_try_interval_ns)
        return;
    sl_window_record_loss(window);
    window->frames = SL_MIN(window->frames, RESTART_WINDOW_FRAMES);
    path->round_order = path->midway_order = path->order;
    path->round_rtt_ns = 0;
}

/*
 * Jitter raises only some samples, so a round trip takes the lowest. It ignores the first half,
 * which passed before the window had built its queue.
 */
void sl_table_path_record_sample(struct sl_table_path *path, const struct sl_config *config,
                                 uint64_t order, uint64_t rtt_ns)
{
    sl_window_record_delay(&path->window, rtt_ns);
    restart_if_overloaded(path, config, rtt_ns);
    if (order <= path->midway_order)
        return;
    if (path->round_rtt_ns == 0 || rtt_ns < path->round_rtt_ns)
        path->round_rtt_ns = rtt_ns;
    if (order > path->round_order)
        end_round_trip(path, config);
}
