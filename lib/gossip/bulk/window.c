/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/bulk/window.h"

#include "lib/base/macros.h"

/* Transfers may delay a PING by this fraction of the time until it is repeated. */
#define QUEUE_DELAY_SHARE 10
/* Jitter may add this many deviations to that delay, up to JITTER_DELAYS_MAX times the delay. */
#define JITTER_DEVIATIONS 4
#define JITTER_DELAYS_MAX 2
/* Each sample has a weight of 1/SMOOTHING in the smoothed RTT, and less in the jitter. */
#define SMOOTHING         4
#define JITTER_SMOOTHING  32
/* Random loss rarely hits a window this small. Many transfers that overflow one queue do. */
#define CROWDED_FRAMES    4
/* The longest pause, in RTTs. A longer one lets more transfers share a link, but recovers later. */
#define PAUSE_RTTS_MAX    8
/* A window above SL_WINDOW_FRAMES_MAX grows by 1/GROWTH_SHARE per round trip. */
#define GROWTH_SHARE      8
/* The timeout doubles up to this many times. */
#define BACKOFF_SHIFT_MAX 6

static uint64_t max_queue_delay_ns(const struct sl_config *config)
{
    return config->probe_try_interval_ns / QUEUE_DELAY_SHARE;
}

static void halve(struct sl_window *window)
{
    window->frames = window->threshold = (uint16_t)((window->frames + 1) / 2);
}

/* A queue that overflows also makes the RTT vary, which must not pass for jitter. */
void sl_window_record_loss(struct sl_window *window)
{
    if (window->frames <= CROWDED_FRAMES)
        window->jitter_ns = 0;
    halve(window);
}

void sl_window_restart(struct sl_window *window, uint16_t frames)
{
    window->frames = SL_MAX(window->frames, frames);
    window->threshold = window->max_frames;
    window->pause_ns = 0;
}

void sl_window_record_delay(struct sl_window *window, uint64_t rtt_ns)
{
    if (window->min_rtt_ns == 0 || rtt_ns < window->min_rtt_ns)
        window->min_rtt_ns = rtt_ns;
}

/* A large window grows in proportion, as in Scalable TCP, or one loss would cost it seconds. */
static int growth_frames(const struct sl_window *window)
{
    if (window->frames < window->threshold)
        return window->frames;
    return window->frames < SL_WINDOW_FRAMES_MAX ? 1 : window->frames / GROWTH_SHARE;
}

void sl_window_update_estimates(struct sl_window *window, uint64_t rtt_ns)
{
    sl_window_record_delay(window, rtt_ns);
    if (window->rtt_ns == 0)
        window->rtt_ns = rtt_ns;
    /*
     * A delay that outlasts the longest pause means that the path has changed, or that traffic
     * which does not yield has built a queue. Accept it, or this transfer would starve.
     */
    if (window->pause_ns >= PAUSE_RTTS_MAX * window->rtt_ns)
        window->min_rtt_ns = rtt_ns;
    const uint64_t deviation_ns = SL_MAX(rtt_ns, window->rtt_ns) - SL_MIN(rtt_ns, window->rtt_ns);
    window->jitter_ns += deviation_ns / JITTER_SMOOTHING - window->jitter_ns / JITTER_SMOOTHING;
    window->rtt_ns += rtt_ns / SMOOTHING - window->rtt_ns / SMOOTHING;
}

bool sl_window_has_queue(const struct sl_window *window, const struct sl_config *config,
                         uint64_t rtt_ns)
{
    const uint64_t allowed_ns = max_queue_delay_ns(config);
    const uint64_t max_jitter_ns =
        SL_MIN(window->max_jitter_us * SL_MICROSECOND_NS, JITTER_DELAYS_MAX * allowed_ns);
    const uint64_t jitter_ns = SL_MIN(JITTER_DEVIATIONS * window->jitter_ns, max_jitter_ns);
    return rtt_ns > window->min_rtt_ns + allowed_ns + jitter_ns;
}

void sl_window_adapt(struct sl_window *window, const struct sl_config *config, uint64_t rtt_ns,
                     bool was_full)
{
    if (sl_window_has_queue(window, config, rtt_ns)) {
        if (window->frames == 1)
            window->pause_ns =
                SL_MIN(2 * window->pause_ns + window->rtt_ns / 2, PAUSE_RTTS_MAX * window->rtt_ns);
        halve(window);
    } else if (window->pause_ns > 0) {
        /* Shorten the time from one frame to the next by a quarter. */
        window->pause_ns -= SL_MIN(window->pause_ns, (window->pause_ns + window->rtt_ns) / 4);
    } else if (was_full) {
        const int frames = window->frames + growth_frames(window);
        window->frames = (uint16_t)SL_MIN(frames, window->max_frames);
    }
}

void sl_window_record_round_trip(struct sl_window *window, const struct sl_config *config,
                                 uint64_t rtt_ns, bool was_full)
{
    sl_window_update_estimates(window, rtt_ns);
    sl_window_adapt(window, config, rtt_ns, was_full);
}

uint64_t sl_window_timeout_ns(const struct sl_window *window, const struct sl_config *config,
                              uint32_t timeouts)
{
    const uint64_t base_ns = window->rtt_ns != 0 ? 2 * window->rtt_ns + max_queue_delay_ns(config)
                                                 : config->probe_try_interval_ns;
    const uint64_t backoff_ns = base_ns << SL_MIN(timeouts, BACKOFF_SHIFT_MAX);
    return SL_MIN(backoff_ns, base_ns + config->repair_delay_ns);
}
