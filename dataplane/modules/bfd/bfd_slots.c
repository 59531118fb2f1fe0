/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_slots.h"

#include <errno.h>

/* A session carries the discriminator and the place of one client that wants it. The places of its
 * other clients are linked to that place in a ring. */
static bool is_wanted(const struct sl_bfd_speaker *s, const struct sl_bfd_status *status)
{
    return s->held[status->place] == status->discriminator;
}

void sl_bfd_places_write(struct sl_bfd_speaker *s, const struct sl_bfd_status *status, bool is_news)
{
    struct sl_bfd_status own = *status;
    if (!is_wanted(s, status))
        return;
    do {
        own.discriminator = s->held[own.place];
        sl_bfd_board_write(s->board, &own, s->now_ns, is_news);
        own.place = s->next[own.place];
    } while (own.place != status->place);
}

/* ---- sessions that nobody wants ---- */

static bool end_unwanted(struct sl_bfd_speaker *s)
{
    while (s->unwanted_count > 0) {
        uint32_t discriminator = s->unwanted[--s->unwanted_count];
        const struct sl_bfd_status *status = sl_bfd_status(s->sessions, discriminator);
        if (status == NULL || is_wanted(s, status))
            continue;
        sl_bfd_remove(s->sessions, discriminator, s->now_ns);
        return true;
    }
    return false;
}

/* Queues a session for removal. It ends later, if it still has this discriminator and nobody wants
 * it. */
static void put_aside(struct sl_bfd_speaker *s, uint32_t discriminator)
{
    s->unwanted_ns = s->now_ns;
    if (s->unwanted_count == s->capacity)
        (void)end_unwanted(s);
    s->unwanted[s->unwanted_count++] = discriminator;
}

/* ---- places ---- */

static void leave(struct sl_bfd_speaker *s, uint32_t place)
{
    uint32_t discriminator = s->held[place], other = s->next[place], before = other;
    const struct sl_bfd_status *status = sl_bfd_status(s->sessions, discriminator);
    while (s->next[before] != place)
        before = s->next[before];
    s->next[before] = other;
    s->held[place] = 0;
    sl_bfd_board_clear(s->board, place);
    if (other != place && status != NULL && status->place == place)
        sl_bfd_renumber(s->sessions, discriminator, s->held[other], other, s->now_ns);
    put_aside(s, discriminator);
}

/* Adds a free place to the ring of the session's places. */
static void join(struct sl_bfd_speaker *s, uint32_t place, const struct sl_bfd_status *status)
{
    s->next[place] = place;
    if (status == NULL || !is_wanted(s, status))
        return;
    s->next[place] = s->next[status->place];
    s->next[status->place] = place;
    sl_bfd_board_copy(s->board, status->place, place);
}

static bool has(const struct sl_bfd_speaker *s, uint32_t place, const struct sl_bfd_status *status)
{
    if (status == NULL || !is_wanted(s, status))
        return false;
    uint32_t at = status->place;
    while (at != place && s->next[at] != status->place)
        at = s->next[at];
    return at == place;
}

static int set(struct sl_bfd_speaker *s, const struct sl_bfd_config *wish)
{
    int error = sl_bfd_set(s->sessions, wish, s->now_ns);
    while (error == -ENOSPC && end_unwanted(s))
        error = sl_bfd_set(s->sessions, wish, s->now_ns);
    return error;
}

static void fulfil(struct sl_bfd_speaker *s, const struct sl_bfd_config *wish)
{
    uint32_t place = wish->place;
    const struct sl_bfd_status *same = sl_bfd_status(s->sessions, wish->discriminator);
    if (same != NULL && same->place != place && is_wanted(s, same))
        leave(s, same->place); /* the request to free that place is still queued */
    const struct sl_bfd_status *known =
        sl_bfd_status(s->sessions, sl_bfd_find(s->sessions, &wish->path));
    if (s->held[place] != 0 && (wish->discriminator == 0 || !has(s, place, known)))
        leave(s, place);
    if (wish->discriminator == 0)
        return;
    if (s->held[place] == 0)
        join(s, place, known);
    s->held[place] = wish->discriminator;
    if (set(s, wish) == 0)
        sl_bfd_places_write(s, sl_bfd_status(s->sessions, wish->discriminator), true);
    else
        s->held[place] = 0;
}

uint64_t sl_bfd_places_deadline(const struct sl_bfd_speaker *s)
{
    return s->unwanted_count > 0 ? s->unwanted_ns + SL_BFD_UNWANTED_NS : UINT64_MAX;
}

bool sl_bfd_places_fulfil(struct sl_bfd_speaker *s)
{
    struct sl_bfd_config wish;
    uint32_t done = 0;
    while (done < SL_BFD_TURN_WISHES && sl_bfd_board_next_wish(s->board, &wish)) {
        fulfil(s, &wish);
        done++;
    }
    while (done < SL_BFD_TURN_WISHES && s->now_ns >= sl_bfd_places_deadline(s) && end_unwanted(s))
        done++;
    return done > 0;
}
