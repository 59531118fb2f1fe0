/* SPDX-License-Identifier: BSD-3-Clause */
/* What happens when time passes. */
#include "lib/modules/bfd/sessions_private.h"

/* The time since both the last call and the next timer's deadline counts as a stall. */
void sl_bfd_note_time(struct sl_bfd_sessions *t, uint64_t now_ns)
{
    uint64_t due_ns = sl_timers_next_ns(&t->timers);
    uint64_t awaited_ns = due_ns > t->called_ns ? due_ns : t->called_ns;
    if (now_ns > awaited_ns && now_ns - awaited_ns > SL_BFD_LATE_NS)
        t->stood_still_ns += now_ns - awaited_ns;
    t->called_ns = now_ns;
}

void sl_bfd_excuse(struct sl_bfd_sessions *t, uint64_t lost_ns)
{
    t->stood_still_ns += lost_ns;
}

/* Checks the Detection Time (6.8.4). Once the other side is forgotten, packets go out at this
 * side's own rate again (6.8.18). */
static void check_silence(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    uint64_t end_ns = s->heard_ns + s->detection_ns + t->stood_still_ns - s->stood_still_ns;
    if (now_ns < end_ns) {
        sl_timer_set(&t->timers, &s->detect_timer, end_ns);
        return;
    }
    s->status.remote = (struct sl_bfd_remote){.discriminator = 0};
    s->poll = (struct sl_bfd_poll){.running = false};
    if (s->status.state == SL_BFD_INIT || s->status.state == SL_BFD_UP) {
        sl_bfd_enter(t, s, SL_BFD_DOWN, SL_BFD_DIAGNOSTIC_EXPIRED, now_ns);
        sl_bfd_send(t, s, now_ns);
    } else {
        sl_bfd_pace(t, s, now_ns);
        t->host.changed(t->host.context, &s->status);
    }
}

uint64_t sl_bfd_deadline_ns(const struct sl_bfd_sessions *t)
{
    return sl_timers_next_ns(&t->timers);
}

void sl_bfd_fire(struct sl_bfd_sessions *t, uint64_t now_ns)
{
    sl_bfd_note_time(t, now_ns);
    for (uint32_t i = 0; i < SL_BFD_FIRE_MAX; i++) {
        const struct sl_timer *timer = sl_timers_pop(&t->timers, now_ns);
        if (timer == NULL)
            return;
        struct sl_bfd_session *s = &t->all[timer->index];
        if (timer->kind == SL_BFD_TIMER_DETECT)
            check_silence(t, s, now_ns);
        else if (timer->kind == SL_BFD_TIMER_ECHO)
            sl_bfd_fire_echo(t, s, now_ns);
        else
            sl_bfd_send(t, s, now_ns);
    }
}
