/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/tables/path.h"

#include "lib/host/macros.h"
#include "lib/wire/table_record.h"

#define INITIAL_WINDOW_FRAMES 4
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

struct sl_table_path *sl_table_paths_find_or_add(struct sl_table_paths *paths, uint64_t peer_id)
{
    for (uint32_t i = 0; i < paths->count; i++) {
        if (paths->all[i].peer_id == peer_id)
            return &paths->all[i];
    }
    struct sl_table_path *path = &paths->all[paths->count++];
    *path = (struct sl_table_path){.peer_id = peer_id,
                                   .window = sl_window_initial(INITIAL_WINDOW_FRAMES)};
    path->window.threshold = SL_TRANSFER_FRAMES_MAX;
    for (uint32_t i = 0; i < paths->count; i++)
        paths->all[i].other_count = paths->count - 1;
    return path;
}

/* ---- Sending ---- */

/*
 * With a pause of one RTT for each other path, all of them together have about one frame in flight.
 * A longer one would only delay the recovery from a change of route.
 */
static uint64_t pause_ns(const struct sl_table_path *path)
{
    return SL_MIN(path->window.pause_ns, path->other_count * path->window.rtt_ns);
}

uint64_t sl_table_path_ready_ns(const struct sl_table_path *path)
{
    return sl_table_path_is_full(path) ? UINT64_MAX : path->progress_ns + pause_ns(path);
}

uint64_t sl_table_path_record_sent(struct sl_table_path *path, uint64_t now_ns)
{
    if (path->in_flight_count++ == 0)
        path->progress_ns = now_ns;
    path->is_full |= sl_table_path_is_full(path);
    return ++path->order;
}

/* ---- Round trips ---- */

static bool is_lossy(const struct sl_table_path *path)
{
    const uint64_t sent_count = path->order - path->round_order;
    return path->round_lost_count > 1 + sent_count / TOLERATED_LOSS_SHARE;
}

static void adapt_window(struct sl_table_path *path, const struct sl_config *config)
{
    struct sl_window *window = &path->window;
    /* Once the queue is gone, only the part of the pause that was in effect has to fade. */
    if (!sl_window_has_queue(window, config, path->round_rtt_ns))
        window->pause_ns = pause_ns(path);
    if (is_lossy(path))
        sl_window_record_loss(window);
    else
        sl_window_record_round_trip(window, config, path->round_rtt_ns, path->was_full);
    /* It has outgrown the size at which it was halved, so that congestion is over. */
    if (window->frames > 2 * window->threshold + 1)
        window->threshold = window->max_frames;
}

static void end_round_trip(struct sl_table_path *path, const struct sl_config *config)
{
    const uint64_t max_frames = SL_WINDOW_FRAMES_MAX + path->window.min_rtt_ns / FRAME_INTERVAL_NS;
    path->window.max_frames = (uint16_t)SL_MIN(max_frames, WINDOW_FRAMES_MAX);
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
    if (window->frames <= INITIAL_WINDOW_FRAMES ||
        rtt_ns <= 2 * window->min_rtt_ns + config->probe_try_interval_ns)
        return;
    sl_window_record_loss(window);
    window->frames = SL_MIN(window->frames, INITIAL_WINDOW_FRAMES);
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
