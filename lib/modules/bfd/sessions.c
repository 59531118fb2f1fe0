/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mix.h"
#include "lib/modules/bfd/sessions_private.h"

/* ---- sending (RFC 5880, 6.8.7) ---- */

/* Each interval is 75 to 90 % of the agreed one: then sessions do not fall into step, and it suits
 * a multiplier of 1 as well. A thousandth of a microsecond is a nanosecond. */
uint64_t sl_bfd_jittered_ns(struct sl_bfd_sessions *t, uint32_t interval_us)
{
    return (uint64_t)interval_us * (750 + sl_random_below(&t->random, 151));
}

/* A path without a local address uses the one by which the other side knows this host, because that
 * side would refuse packets from another. */
struct sl_bfd_path sl_bfd_path_out(const struct sl_bfd_session *s)
{
    struct sl_bfd_path path = s->config.path;
    if (sl_bfd_has_any_local(&path))
        memcpy(path.local, s->heard_at, sizeof(path.local));
    return path;
}

/* false: there was no buffer. */
static bool transmit(struct sl_bfd_sessions *t, struct sl_bfd_session *s, bool is_final)
{
    struct sl_buffer buffer;
    const struct sl_bfd_config *config = &s->config;
    bool is_signed = config->auth.type != SL_BFD_AUTH_NONE;
    const struct sl_bfd_packet packet = {
        .my_discriminator = s->status.discriminator,
        .your_discriminator = s->status.remote.discriminator,
        .desired_min_tx_us = s->desired_min_tx_us,
        .required_min_rx_us = s->required_min_rx_us,
        .required_min_echo_rx_us = config->path.is_multihop ? 0 : config->min_echo_rx_us,
        .state = s->status.state,
        .diagnostic = s->status.diagnostic,
        .detect_multiplier = config->detect_multiplier,
        .auth_bytes = is_signed ? SL_BFD_AUTH_BYTES_MAX : 0,
        .poll = s->poll.running && !is_final,
        .final = is_final,
        .control_plane_independent = config->control_plane_independent,
    };
    if (!t->host.lend(t->host.context, &buffer))
        return false;
    const struct sl_bfd_path path = sl_bfd_path_out(s);
    uint32_t length_bytes = SL_BFD_PACKET_BYTES + packet.auth_bytes;
    sl_bfd_packet_write(buffer.bytes, &packet);
    if (is_signed)
        sl_bfd_auth_sign(&config->auth, &s->auth, buffer.bytes);
    s->status.sent.packets++;
    s->status.sent.bytes += length_bytes;
    t->host.send(t->host.context, &buffer, length_bytes, &path, s->source_port);
    return true;
}

/* Sends the answer to a Poll; it does not change the times of periodic packets. */
static void bfd_send_final(struct sl_bfd_sessions *t, struct sl_bfd_session *s)
{
    (void)transmit(t, s, true); /* the next Poll asks again */
}

void sl_bfd_send(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    if (s->config.is_passive && s->status.remote.discriminator == 0)
        return;
    if (!transmit(t, s, false)) {
        sl_timer_set(&t->timers, &s->send_timer, now_ns + SL_BFD_RETRY_NS);
        return;
    }
    s->sent_ns = now_ns;
    if (s->interval_us != 0)
        sl_timer_set(&t->timers, &s->send_timer, now_ns + sl_bfd_jittered_ns(t, s->interval_us));
}

/* ---- how two sides agree on intervals: Poll Sequences (6.5) ---- */

static uint32_t greater(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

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

/* A packet came, with or without the Final bit. */
static void bfd_poll_heard(struct sl_bfd_session *s, bool is_final)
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

/* ---- the intervals of each state (6.8.2 to 6.8.4) ---- */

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

/* Recalculates when the next packet is due, and the Detection Time. */
static void bfd_pace(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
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
    bfd_pace(t, s, now_ns);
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

/* ---- the table, and finding a session in it ---- */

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

/* A path without a local address matches the neighbor's only session. */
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

/* The session of a packet that names none; NULL: there is none. */
static struct sl_bfd_session *bfd_find_path(const struct sl_bfd_sessions *t,
                                            const struct sl_bfd_path *path)
{
    return search(t, path, is_on);
}

static bool is_neighbor(const struct sl_bfd_path *own, const struct sl_bfd_path *path)
{
    return !own->is_multihop && memcmp(own->remote, path->remote, sizeof(own->remote)) == 0;
}

struct sl_bfd_session *sl_bfd_find_neighbor(const struct sl_bfd_sessions *t,
                                            const uint8_t remote[16])
{
    struct sl_bfd_path path = {.is_multihop = false};
    memcpy(path.remote, remote, sizeof(path.remote));
    return search(t, &path, is_neighbor);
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

/* ---- timers ---- */

/* The time since both the last call and the next timer's deadline counts as a stall. */
void sl_bfd_note_time(struct sl_bfd_sessions *t, uint64_t now_ns)
{
    uint64_t due_ns = sl_timers_next_ns(&t->timers);
    uint64_t awaited_ns = due_ns > t->called_ns ? due_ns : t->called_ns;
    if (now_ns > awaited_ns && now_ns - awaited_ns > SL_BFD_LATE_NS)
        t->stalled_ns += now_ns - awaited_ns;
    t->called_ns = now_ns;
}

void sl_bfd_excuse(struct sl_bfd_sessions *t, uint64_t lost_ns)
{
    t->stalled_ns += lost_ns;
}

/* Checks the Detection Time (6.8.4). Once the other side is forgotten, packets go out at this
 * side's own rate again (6.8.18). */
static void check_silence(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    uint64_t end_ns = s->heard_ns + s->detection_ns + t->stalled_ns - s->stalled_ns;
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
        bfd_pace(t, s, now_ns);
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

/* ---- receiving (6.8.6) ---- */

/* A router may see packets for others, whose discriminators are not ours. */
static struct sl_bfd_session *select(const struct sl_bfd_sessions *t,
                                     const struct sl_bfd_packet *packet,
                                     const struct sl_bfd_path *path)
{
    if (packet->your_discriminator == 0)
        return bfd_find_path(t, path);
    uint32_t place = sl_slot_map_find(&t->by_discriminator, packet->your_discriminator);
    if (place == SL_ENTRY_NONE)
        return NULL;
    const struct sl_bfd_path *own = &t->all[place].config.path;
    bool is_ours = own->is_multihop == path->is_multihop && sl_bfd_is_local(own, path->local);
    return is_ours ? &t->all[place] : NULL;
}

/* Over several hops anybody can send in a neighbor's name (RFC 5883, 6). A sender that knows our
 * discriminator has seen our packets. A neighbor that restarted is ignored for a Detection Time,
 * then accepted. */
static bool is_blind(const struct sl_bfd_session *s, const struct sl_bfd_packet *packet)
{
    return s->config.path.is_multihop && s->status.state == SL_BFD_UP &&
           packet->your_discriminator == 0;
}

/* After twice the Detection Time any number may follow (6.8.1, bfd.AuthSeqKnown). */
static bool is_authentic(struct sl_bfd_session *s, const uint8_t *bytes,
                         const struct sl_bfd_packet *packet, uint64_t now_ns)
{
    if (s->config.auth.type == SL_BFD_AUTH_NONE)
        return packet->auth_bytes == 0 && !is_blind(s, packet);
    if (now_ns - s->heard_ns >= 2 * s->detection_ns)
        s->auth.received_known = false;
    return packet->auth_bytes != 0 && sl_bfd_auth_check(&s->config.auth, &s->auth, bytes, packet);
}

/* This host was restarted, and the other side has not noticed. Then the state is that of a
 * handshake whose last packet has just come. */
static void resume(struct sl_bfd_session *s, const struct sl_bfd_packet *packet)
{
    if (s->status.state == SL_BFD_DOWN && s->status.sent.packets == 0 &&
        packet->state == SL_BFD_UP && packet->your_discriminator == s->status.discriminator)
        s->status.state = SL_BFD_INIT;
}

/* Returns whether the other side has sent new values. Its state alone is no news. */
static bool learn(struct sl_bfd_session *s, const struct sl_bfd_packet *packet)
{
    const struct sl_bfd_remote remote = {
        .discriminator = packet->my_discriminator,
        .min_tx_us = packet->desired_min_tx_us,
        .min_rx_us = packet->required_min_rx_us,
        .min_echo_rx_us = packet->required_min_echo_rx_us,
        .diagnostic = packet->diagnostic,
        .detect_multiplier = packet->detect_multiplier,
        .demand = packet->demand,
        .control_plane_independent = packet->control_plane_independent,
    };
    bool is_off = packet->state == SL_BFD_ADMIN_DOWN;
    bool is_new =
        memcmp(&s->status.remote, &remote, sizeof(remote)) != 0 || s->status.is_off_there != is_off;
    s->status.remote = remote;
    s->status.is_off_there = is_off;
    s->remote_state = packet->state;
    return is_new;
}

/* The state machine (6.2). Returns whether the state has changed. */
static bool advance(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    uint8_t own = s->status.state, other = s->remote_state;
    if (own == SL_BFD_DOWN && other == SL_BFD_DOWN)
        sl_bfd_enter(t, s, SL_BFD_INIT, s->status.diagnostic, now_ns);
    else if ((own == SL_BFD_DOWN && other == SL_BFD_INIT) ||
             (own == SL_BFD_INIT && other >= SL_BFD_INIT))
        sl_bfd_enter(t, s, SL_BFD_UP, SL_BFD_DIAGNOSTIC_NONE, now_ns);
    else if ((own == SL_BFD_UP && other <= SL_BFD_DOWN) ||
             (own == SL_BFD_INIT && other == SL_BFD_ADMIN_DOWN))
        sl_bfd_enter(t, s, SL_BFD_DOWN, SL_BFD_DIAGNOSTIC_NEIGHBOR_DOWN, now_ns);
    else
        return false;
    return true;
}

static void answer(struct sl_bfd_sessions *t, struct sl_bfd_session *s, bool is_poll, bool is_news,
                   uint64_t now_ns)
{
    bool has_moved = advance(t, s, now_ns);
    if (!has_moved && is_news) {
        sl_bfd_set_intervals(t, s, now_ns); /* it may allow other echo packets */
        t->host.changed(t->host.context, &s->status);
    } else if (!has_moved) {
        bfd_pace(t, s, now_ns);
    }
    if (is_poll)
        bfd_send_final(t, s);
    else if (has_moved) /* the other side need not wait for it */
        sl_bfd_send(t, s, now_ns);
}

enum sl_bfd_drop sl_bfd_receive(struct sl_bfd_sessions *t, const uint8_t *bytes,
                                uint32_t length_bytes, const struct sl_bfd_path *path, uint8_t ttl,
                                uint64_t now_ns)
{
    struct sl_bfd_packet packet;
    enum sl_bfd_drop drop = sl_bfd_packet_read(bytes, length_bytes, &packet);
    if (drop != SL_BFD_TAKEN)
        return drop;
    struct sl_bfd_session *s = select(t, &packet, path);
    if (s == NULL)
        return SL_BFD_DROP_NO_SESSION;
    if (ttl < s->config.min_ttl)
        return SL_BFD_DROP_TTL;
    if (!is_authentic(s, bytes, &packet, now_ns))
        return SL_BFD_DROP_AUTH;
    sl_bfd_note_time(t, now_ns);
    s->status.received.packets++;
    s->status.received.bytes += SL_BFD_PACKET_BYTES + packet.auth_bytes;
    s->heard_ns = now_ns;
    s->stalled_ns = t->stalled_ns;
    memcpy(s->heard_at, path->local, sizeof(s->heard_at));
    resume(s, &packet);
    bool is_news = learn(s, &packet);
    bfd_poll_heard(s, packet.final);
    if (s->status.state == SL_BFD_ADMIN_DOWN) {
        bfd_pace(t, s, now_ns);
        return SL_BFD_DROP_ADMIN_DOWN;
    }
    answer(t, s, packet.poll, is_news, now_ns);
    return SL_BFD_TAKEN;
}
