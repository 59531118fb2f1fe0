/* SPDX-License-Identifier: BSD-3-Clause */
/* States' intervals, and how two sides agree on them (RFC 5880, 6.8.2 to 6.8.4). */
#include "lib/modules/bfd/sessions_private.h"

static uint32_t greater(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

/* ---- Poll Sequences (6.5) ---- */

/* While the other side is unknown, nobody could answer a Poll. */
static void poll_begin(struct sl_bfd_session *s)
{
    if (s->status.remote.discriminator == 0)
        return;
    if (s->poll.running || s->poll.ended_lately)
        s->poll.wanted = true;
    else
        s->poll.running = true;
}

void sl_bfd_poll_heard(struct sl_bfd_session *s, bool is_final)
{
    struct sl_bfd_poll *poll = &s->poll;
    if (!is_final) {
        poll->ended_lately = false;
        if (poll->wanted && !poll->running)
            *poll = (struct sl_bfd_poll){.running = true};
    } else if (poll->running) {
        poll->running = false;
        poll->ended_lately = true;
        if (!poll->wanted) {
            s->tx_us = s->desired_min_tx_us;
            s->rx_us = s->required_min_rx_us;
        }
    }
}

/* ---- intervals ---- */

/* The interval of periodic packets (6.8.7); 0: none are sent. */
static uint32_t interval_us(const struct sl_bfd_session *s)
{
    const struct sl_bfd_remote *remote = &s->status.remote;
    if (remote->discriminator == 0)
        return s->config.is_passive ? 0 : s->tx_us;
    bool is_demanded = remote->demand && s->status.state == SL_BFD_UP &&
                       s->remote_state == SL_BFD_UP && !s->poll.running;
    return remote->min_rx_us == 0 || is_demanded ? 0 : greater(s->tx_us, remote->min_rx_us);
}

static uint64_t later(uint64_t a_ns, uint64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

void sl_bfd_pace(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    uint32_t interval = interval_us(s);
    if (interval != s->interval_us) {
        s->interval_us = interval;
        if (interval == 0)
            sl_timer_cancel(&t->timers, &s->send_timer);
        else
            sl_timer_set(&t->timers, &s->send_timer,
                         later(now_ns, s->sent_ns + sl_bfd_jittered_ns(t, interval)));
    }
    const struct sl_bfd_remote *remote = &s->status.remote;
    if (remote->discriminator == 0)
        return;
    s->detection_ns =
        1000ull * remote->detect_multiplier * greater(s->rx_us, remote->min_tx_us); /* 6.8.4 */
    uint64_t silent_ns = s->heard_ns + s->detection_ns;
    if (!sl_timer_is_set(&s->detect_timer) || silent_ns < s->detect_timer.deadline_ns)
        sl_timer_set(&t->timers, &s->detect_timer, later(now_ns, silent_ns));
}

/* While the session is up, a longer send interval or a shorter receive interval takes effect only
 * once the other side knows it (6.8.3). */
void sl_bfd_set_intervals(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    bool is_up = s->status.state == SL_BFD_UP;
    uint32_t tx_us = is_up ? s->config.min_tx_us : greater(s->config.min_tx_us, SL_BFD_SLOW_US);
    bool has_echo = sl_bfd_plan_echo(t, s, now_ns);
    uint32_t rx_us = has_echo ? greater(s->config.min_rx_us, SL_BFD_SLOW_US) : s->config.min_rx_us;
    if (tx_us != s->desired_min_tx_us || rx_us != s->required_min_rx_us)
        poll_begin(s);
    s->desired_min_tx_us = tx_us;
    s->required_min_rx_us = rx_us;
    if (!is_up || tx_us < s->tx_us)
        s->tx_us = tx_us;
    if (!is_up || rx_us > s->rx_us)
        s->rx_us = rx_us;
    sl_bfd_pace(t, s, now_ns);
}

static void note_turn(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    const struct sl_bfd_path *path = &s->config.path;
    const struct sl_bfd_turn turn = {
        .remote = sl_bfd_remote_endpoint(path),
        .is_up = s->status.state == SL_BFD_UP,
        .diagnostic = s->status.diagnostic,
        .is_off_there = s->status.is_off_there,
        .lasted_ns = now_ns - s->turned_ns,
        .interface = path->interface,
    };
    s->turned_ns = now_ns;
    if (t->host.turned != NULL)
        t->host.turned(t->host.context, &turn);
}

void sl_bfd_enter(struct sl_bfd_sessions *t, struct sl_bfd_session *s, enum sl_bfd_state state,
                  enum sl_bfd_diagnostic diagnostic, uint64_t now_ns)
{
    bool was_up = s->status.state == SL_BFD_UP;
    s->status.state = (uint8_t)state;
    s->status.diagnostic = (uint8_t)diagnostic;
    sl_bfd_set_intervals(t, s, now_ns);
    t->host.changed(t->host.context, &s->status);
    if (was_up != (state == SL_BFD_UP))
        note_turn(t, s, now_ns);
}
