/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mix.h"
#include "lib/modules/bfd/sessions_private.h"

#define FIRST_PORT 49152 /* lowest source port that a sender may use (RFC 5881, 4) */
/* Many sessions may begin at once, but their first packets are spread over this time. */
#define FIRST_NS   250000000u
/* Before its first packet, a session listens for LISTENS intervals. The other side may still regard
 * it as up (sl_bfd_receive()), and would go down if it received a packet in state Down. */
#define LISTENS    2

struct sl_bfd_sessions *sl_bfd_sessions_create(struct sl_arena *arena, uint32_t capacity,
                                               const struct sl_bfd_host *host,
                                               struct sl_hash_key secret)
{
    uint32_t heads = 1;
    while (heads < capacity)
        heads *= 2;
    struct sl_bfd_sessions dry, *t = sl_arena_take(arena, 1, sizeof(*t));
    struct sl_bfd_sessions *out = t != NULL ? t : &dry;
    sl_timers_create(&out->timers, arena, 3 * capacity);
    sl_slot_map_create(&out->by_discriminator, arena, capacity);
    sl_bfd_filter_create(&out->filter, arena, capacity);
    out->by_address = sl_arena_take(arena, heads, sizeof(out->by_address[0]));
    out->all = sl_arena_take(arena, capacity, sizeof(out->all[0]));
    if (out->all == NULL)
        return NULL;
    t->address_mask = heads - 1;
    for (uint32_t i = 0; i < heads; i++)
        t->by_address[i] = SL_ENTRY_NONE;
    t->host = *host;
    t->random.key = secret;
    t->filter.key = sl_random_key(&t->random);
    return t;
}

/* ---- which session ---- */

static uint32_t *chain(const struct sl_bfd_sessions *t, const struct sl_bfd_path *path)
{
    uint64_t high, low;
    memcpy(&high, path->remote, sizeof(high));
    memcpy(&low, path->remote + sizeof(high), sizeof(low));
    return &t->by_address[sl_mix(high, low) & t->address_mask];
}

static struct sl_bfd_session *find(const struct sl_bfd_sessions *t, uint32_t discriminator)
{
    uint32_t place = sl_slot_map_find(&t->by_discriminator, discriminator);
    return place != SL_ENTRY_NONE ? &t->all[place] : NULL;
}

static bool is_on(const struct sl_bfd_path *own, const struct sl_bfd_path *path)
{
    return own->is_multihop == path->is_multihop &&
           memcmp(own->remote, path->remote, sizeof(own->remote)) == 0 &&
           (own->interface == 0 || own->interface == path->interface) &&
           sl_bfd_is_local(own, path->local);
}

/* A path without a local address matches the neighbour's only session. */
static bool is_same(const struct sl_bfd_path *a, const struct sl_bfd_path *b)
{
    return a->is_multihop == b->is_multihop && a->interface == b->interface &&
           memcmp(a->remote, b->remote, sizeof(a->remote)) == 0 &&
           (sl_bfd_is_local(a, b->local) || sl_bfd_is_local(b, a->local));
}

static struct sl_bfd_session *
search(const struct sl_bfd_sessions *t, const struct sl_bfd_path *path,
       bool (*matches)(const struct sl_bfd_path *own, const struct sl_bfd_path *path))
{
    uint32_t place = *chain(t, path);
    while (place != SL_ENTRY_NONE && !matches(&t->all[place].config.path, path))
        place = t->all[place].next;
    return place != SL_ENTRY_NONE ? &t->all[place] : NULL;
}

struct sl_bfd_session *sl_bfd_find_path(const struct sl_bfd_sessions *t,
                                        const struct sl_bfd_path *path)
{
    return search(t, path, is_on);
}

static bool is_neighbour(const struct sl_bfd_path *own, const struct sl_bfd_path *path)
{
    return !own->is_multihop && memcmp(own->remote, path->remote, sizeof(own->remote)) == 0;
}

struct sl_bfd_session *sl_bfd_find_neighbour(const struct sl_bfd_sessions *t,
                                             const uint8_t remote[16])
{
    struct sl_bfd_path path = {.is_multihop = false};
    memcpy(path.remote, remote, sizeof(path.remote));
    return search(t, &path, is_neighbour);
}

uint32_t sl_bfd_find(const struct sl_bfd_sessions *t, const struct sl_bfd_path *path)
{
    const struct sl_bfd_session *s = search(t, path, is_same);
    return s != NULL ? s->status.discriminator : 0;
}

const struct sl_bfd_status *sl_bfd_status(const struct sl_bfd_sessions *t, uint32_t discriminator)
{
    const struct sl_bfd_session *s = find(t, discriminator);
    return s != NULL ? &s->status : NULL;
}

const struct sl_bfd_filter *sl_bfd_filter(const struct sl_bfd_sessions *t)
{
    return &t->filter;
}

/* ---- sessions come, change and go ---- */

static uint64_t first_packet_ns(struct sl_bfd_sessions *t, const struct sl_bfd_config *config)
{
    uint32_t longer_us =
        config->min_tx_us > config->min_rx_us ? config->min_tx_us : config->min_rx_us;
    uint64_t listens_us = (uint64_t)LISTENS * longer_us;
    return 1000 * (listens_us < SL_BFD_SLOW_US ? listens_us : SL_BFD_SLOW_US) +
           sl_random_below(&t->random, FIRST_NS);
}

static struct sl_bfd_session *add(struct sl_bfd_sessions *t, const struct sl_bfd_config *config,
                                  uint64_t now_ns)
{
    uint32_t place = sl_slot_map_add(&t->by_discriminator, config->discriminator);
    if (place == SL_ENTRY_NONE)
        return NULL;
    struct sl_bfd_session *s = &t->all[place];
    uint32_t *head = chain(t, &config->path);
    *s = (struct sl_bfd_session){
        .status = {.discriminator = config->discriminator, .state = SL_BFD_DOWN},
        .config = *config,
        .remote_state = SL_BFD_DOWN,
        .source_port = (uint16_t)(FIRST_PORT + place),
        .turned_ns = now_ns,
        .sent_ns = now_ns,
        .auth = {.sent = (uint32_t)sl_random_next(&t->random)},
        .send_timer = {.kind = SL_BFD_TIMER_SEND, .index = place},
        .detect_timer = {.kind = SL_BFD_TIMER_DETECT, .index = place},
        .echo.timer = {.kind = SL_BFD_TIMER_ECHO, .index = place},
        .next = *head,
    };
    *head = place;
    sl_bfd_filter_add(&t->filter, config->path.remote, config->discriminator);
    sl_bfd_set_intervals(t, s, now_ns);
    if (s->interval_us != 0)
        sl_timer_set(&t->timers, &s->send_timer, now_ns + first_packet_ns(t, config));
    return s;
}

/* The map reuses the entry freed last, so the session keeps its index. */
static void renumber(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint32_t discriminator)
{
    uint32_t place = (uint32_t)(s - t->all);
    sl_slot_map_remove(&t->by_discriminator, place);
    SL_ASSERT(sl_slot_map_add(&t->by_discriminator, discriminator) == place);
    sl_bfd_filter_add(&t->filter, s->config.path.remote, discriminator);
    sl_bfd_filter_remove(&t->filter, s->config.path.remote, s->status.discriminator);
    s->status.discriminator = discriminator;
}

void sl_bfd_renumber(struct sl_bfd_sessions *t, uint32_t discriminator, uint32_t other,
                     uint32_t place, uint64_t now_ns)
{
    struct sl_bfd_session *s = find(t, discriminator);
    if (s == NULL || find(t, other) != NULL)
        return;
    renumber(t, s, other);
    s->status.place = place;
    sl_bfd_send(t, s, now_ns);
}

static void forget(struct sl_bfd_sessions *t, struct sl_bfd_session *s)
{
    uint32_t place = (uint32_t)(s - t->all), *link = chain(t, &s->config.path);
    while (*link != place)
        link = &t->all[*link].next;
    *link = s->next;
    sl_bfd_filter_remove(&t->filter, s->config.path.remote, s->status.discriminator);
    sl_timer_cancel(&t->timers, &s->send_timer);
    sl_timer_cancel(&t->timers, &s->detect_timer);
    sl_timer_cancel(&t->timers, &s->echo.timer);
    sl_slot_map_remove(&t->by_discriminator, place);
}

/* Switches the session off or on (6.8.16). Returns whether the state has changed. */
static bool set_admin_down(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    bool is_down = s->config.is_admin_down;
    if (is_down == (s->status.state == SL_BFD_ADMIN_DOWN))
        return false;
    sl_bfd_enter(t, s, is_down ? SL_BFD_ADMIN_DOWN : SL_BFD_DOWN,
                 is_down ? SL_BFD_DIAGNOSTIC_ADMIN_DOWN : SL_BFD_DIAGNOSTIC_NONE, now_ns);
    return true;
}

/* Without an AdminDown packet, the other side would detect a fault a Detection Time later. */
void sl_bfd_remove(struct sl_bfd_sessions *t, uint32_t discriminator, uint64_t now_ns)
{
    struct sl_bfd_session *s = find(t, discriminator);
    if (s == NULL)
        return;
    s->config.is_admin_down = true;
    if (set_admin_down(t, s, now_ns))
        sl_bfd_send(t, s, now_ns);
    forget(t, s);
}

/* The session that has this discriminator, or else this path. */
static struct sl_bfd_session *find_own(struct sl_bfd_sessions *t,
                                       const struct sl_bfd_config *config, uint64_t now_ns)
{
    struct sl_bfd_session *s = find(t, config->discriminator);
    if (s != NULL && is_same(&s->config.path, &config->path))
        return s;
    if (s != NULL)
        sl_bfd_remove(t, config->discriminator, now_ns);
    return search(t, &config->path, is_same);
}

static void change(struct sl_bfd_session *s, const struct sl_bfd_config *config)
{
    const struct sl_bfd_path before = s->config.path;
    s->config = *config;
    if (sl_bfd_is_local(&config->path, before.local)) /* an equal address, or any */
        s->config.path = before;
}

int sl_bfd_set(struct sl_bfd_sessions *t, const struct sl_bfd_config *config, uint64_t now_ns)
{
    if (!sl_bfd_config_is_valid(config))
        return -EINVAL;
    struct sl_bfd_session *s = find_own(t, config, now_ns);
    if (s == NULL)
        s = add(t, config, now_ns);
    if (s == NULL)
        return -ENOSPC;
    bool is_news = s->status.discriminator != config->discriminator;
    if (is_news)
        renumber(t, s, config->discriminator);
    change(s, config);
    s->status.place = config->place;
    is_news |= set_admin_down(t, s, now_ns);
    sl_bfd_set_intervals(t, s, now_ns);
    if (is_news)
        sl_bfd_send(t, s, now_ns);
    return 0;
}
