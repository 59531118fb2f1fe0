/* SPDX-License-Identifier: BSD-3-Clause */
/* What all files that draw a draft use. */
#include "bench/sim/swarm_drawing.h"

#include <stdarg.h>

void sim_draft_add(struct sim_draft *draft, const struct sim_draft_event *event)
{
    if (draft->event_count < SIM_DRAFT_EVENTS_MAX)
        draft->events[draft->event_count++] = *event;
}

void sim_draw_once(struct sim_drawing *d, uint64_t at_ms, const char *format, ...)
{
    struct sim_draft_event event = {.at_ms = at_ms};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(event.what, sizeof(event.what), format, arguments);
    va_end(arguments);
    sim_draft_add(d->draft, &event);
}

void sim_draw_line(struct sim_drawing *d, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(d->draft->lines[d->draft->line_count++], sizeof(d->draft->lines[0]), format,
              arguments);
    va_end(arguments);
}

void sim_draw_some(struct sim_drawing *d, const struct sim_draw_kind *kinds, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (sim_draw_chance(d, kinds[i].percent))
            kinds[i].draw(d);
    }
}

/* A time among the faults, at least `rest_ms` before their end; often in the last seconds, so that
   healing meets faults that have just begun. */
uint64_t sim_draw_moment(struct sim_drawing *d, uint64_t rest_ms)
{
    uint64_t all = d->draft->faults_ms, last;
    if (rest_ms + 1000 >= all)
        return 500;
    last = all - rest_ms - 500;
    return sim_draw_between(d, last > 5000 && sim_draw_chance(d, 30) ? last - 4000 : 500, last);
}

void sim_draw_repeat(struct sim_drawing *d, uint64_t every_ms, uint64_t rest_ms)
{
    struct sim_draft *draft = d->draft;
    if (draft->event_count == 0 || rest_ms + 500 >= draft->faults_ms)
        return;
    struct sim_draft_event *last = &draft->events[draft->event_count - 1];
    uint64_t until_ms = draft->faults_ms - rest_ms - 500;
    if (until_ms < last->at_ms)
        return;
    last->every_ms = every_ms;
    last->until_ms = until_ms;
}
