/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/window.h"

#include "lib/host/macros.h"

/* Transfers may delay a PING by this fraction of the time until it is repeated. */
#define QUEUE_DELAY_SHARE 10
/* Round trips with a single frame in which the minimum RTT may rise by that delay. */
#define RISE_ROUND_TRIPS  16
/* Each sample has a weight of 1/SMOOTHING in the smoothed RTT. */
#define SMOOTHING         4
/* The timeout doubles up to this many times. */
#define BACKOFF_SHIFT_MAX 6

static uint64_t max_queue_delay_ns(const struct sl_config *config)
{
    return config->probe_try_interval_ns / QUEUE_DELAY_SHARE;
}

void sl_window_record_loss(struct sl_window *window)
{
    window->frames = window->threshold = (uint16_t)((window->frames + 1) / 2);
}

void sl_window_record_delay(struct sl_window *window, uint64_t rtt_ns)
{
    if (window->min_rtt_ns == 0 || rtt_ns < window->min_rtt_ns)
        window->min_rtt_ns = rtt_ns;
}

void sl_window_record_round_trip(struct sl_window *window, const struct sl_config *config,
                                 uint64_t rtt_ns, bool was_full)
{
    /*
     * A single frame builds no queue, so a higher RTT then means that the path has changed, or that
     * other transfers have built one. Follow it slowly, or each would add its own on top.
     */
    if (window->frames == 1 && window->min_rtt_ns != 0)
        window->min_rtt_ns += max_queue_delay_ns(config) / RISE_ROUND_TRIPS;
    sl_window_record_delay(window, rtt_ns);
    if (window->rtt_ns == 0)
        window->rtt_ns = rtt_ns;
    window->rtt_ns += rtt_ns / SMOOTHING - window->rtt_ns / SMOOTHING;

    if (rtt_ns > window->min_rtt_ns + max_queue_delay_ns(config)) {
        sl_window_record_loss(window);
    } else if (was_full) {
        const int frames =
            window->frames < window->threshold ? 2 * window->frames : window->frames + 1;
        window->frames = (uint16_t)SL_MIN(frames, SL_WINDOW_FRAMES_MAX);
    }
}

uint64_t sl_window_timeout_ns(const struct sl_window *window, const struct sl_config *config,
                              uint32_t timeouts)
{
    const uint64_t base_ns = window->rtt_ns != 0 ? 2 * window->rtt_ns + max_queue_delay_ns(config)
                                                 : config->probe_try_interval_ns;
    const uint64_t backoff_ns = base_ns << SL_MIN(timeouts, BACKOFF_SHIFT_MAX);
    return SL_MIN(backoff_ns, base_ns + config->repair_delay_ns);
}
