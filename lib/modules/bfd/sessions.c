/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mix.h"
#include "lib/modules/bfd/sessions_private.h"

/* ---- sending (RFC 5880, 6.8.7) ---- */

/*
 * Use 75-90% of the negotiated interval, which avoids synchronization and is also valid for a
 * Detect Mult of 1. Multiplying microseconds by per mille gives nanoseconds.
 */
uint64_t sl_bfd_jittered_ns(struct sl_bfd_sessions *t, uint32_t interval_us)
{
    return (uint64_t)interval_us * (750 + sl_random_below(&t->random, 151));
}

/*
 * With a wildcard local address, send from the address that the peer targets, because it would
 * reject any other.
 */
struct sl_bfd_path sl_bfd_tx_path(const struct sl_bfd_session *s)
{
    struct sl_bfd_path path = s->config.path;
    if (sl_bfd_has_wildcard_local(&path))
        memcpy(path.local, s->learned_local, sizeof(path.local));
    return path;
}

/* Return false if no buffer is available. */
static bool send_control_packet(struct sl_bfd_sessions *t, struct sl_bfd_session *s, bool is_final)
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
    if (!t->host.alloc_buffer(t->host.context, &buffer))
        return false;
    const struct sl_bfd_path path = sl_bfd_tx_path(s);
    uint32_t length_bytes = SL_BFD_PACKET_BYTES + packet.auth_bytes;
    sl_bfd_packet_write(buffer.bytes, &packet);
    if (is_signed)
        sl_bfd_auth_sign(&config->auth, &s->auth, buffer.bytes);
    s->status.sent.packets++;
    s->status.sent.bytes += length_bytes;
    t->host.send(t->host.context, &buffer, length_bytes, &path, s->source_port);
    return true;
}

/* Reply to a Poll without affecting the periodic schedule. */
static void send_final(struct sl_bfd_sessions *t, struct sl_bfd_session *s)
{
    (void)send_control_packet(t, s, true); /* on failure, the peer polls again */
}

void sl_bfd_send(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    if (s->config.is_passive && s->status.remote.discriminator == 0)
        return;
    if (!send_control_packet(t, s, false)) {
        sl_timer_set(&t->timers, &s->send_timer, now_ns + SL_BFD_RETRY_NS);
        return;
    }
    s->sent_ns = now_ns;
    if (s->interval_us != 0)
        sl_timer_set(&t->timers, &s->send_timer, now_ns + sl_bfd_jittered_ns(t, s->interval_us));
}

/* ---- Poll Sequences (6.5) ---- */

static uint32_t max_u32(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

/* Start a Poll Sequence, or queue one behind the previous one. Skip it if the peer is unknown. */
static void start_poll_sequence(struct sl_bfd_session *s)
{
    if (s->status.remote.discriminator == 0)
        return;
    if (s->poll.running || s->poll.ended_lately)
        s->poll.wanted = true;
    else
        s->poll.running = true;
}

/* Advance the Poll Sequence for a received packet. */
static void update_poll_sequence(struct sl_bfd_session *s, bool is_final)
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

/* Return the periodic TX interval (6.8.7), or 0 if periodic transmission is off. */
static uint32_t interval_us(const struct sl_bfd_session *s)
{
    const struct sl_bfd_remote *remote = &s->status.remote;
    if (remote->discriminator == 0)
        return s->config.is_passive ? 0 : s->tx_us;
    bool is_demanded = remote->demand && s->status.state == SL_BFD_UP &&
                       s->remote_state == SL_BFD_UP && !s->poll.running;
    return remote->min_rx_us == 0 || is_demanded ? 0 : max_u32(s->tx_us, remote->min_rx_us);
}

static uint64_t max_u64(uint64_t a_ns, uint64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

/* Recalculates when the next packet is due, and the Detection Time. */
static void update_timers(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    uint32_t interval = interval_us(s);
    if (interval != s->interval_us) {
        s->interval_us = interval;
        if (interval == 0)
            sl_timer_cancel(&t->timers, &s->send_timer);
        else
            sl_timer_set(&t->timers, &s->send_timer,
                         max_u64(now_ns, s->sent_ns + sl_bfd_jittered_ns(t, interval)));
    }
    const struct sl_bfd_remote *remote = &s->status.remote;
    if (remote->discriminator == 0)
        return;
    s->detection_ns =
        /* RFC 5880, 6.8.4 */
        1000ull * remote->detect_multiplier * max_u32(s->rx_us, remote->min_tx_us);
    uint64_t silent_ns = s->last_rx_ns + s->detection_ns;
    if (!sl_timer_is_set(&s->detect_timer) || silent_ns < s->detect_timer.deadline_ns)
        sl_timer_set(&t->timers, &s->detect_timer, max_u64(now_ns, silent_ns));
}

/* While the session is up, a longer send interval or a shorter receive interval takes effect only
 * once the other side knows it (6.8.3). */
void sl_bfd_set_intervals(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    bool is_up = s->status.state == SL_BFD_UP;
    uint32_t tx_us = is_up ? s->config.min_tx_us : max_u32(s->config.min_tx_us, SL_BFD_SLOW_US);
    bool has_echo = sl_bfd_schedule_echo(t, s, now_ns);
    uint32_t rx_us = has_echo ? max_u32(s->config.min_rx_us, SL_BFD_SLOW_US) : s->config.min_rx_us;
    if (tx_us != s->desired_min_tx_us || rx_us != s->required_min_rx_us)
        start_poll_sequence(s);
    s->desired_min_tx_us = tx_us;
    s->required_min_rx_us = rx_us;
    if (!is_up || tx_us < s->tx_us)
        s->tx_us = tx_us;
    if (!is_up || rx_us > s->rx_us)
        s->rx_us = rx_us;
    update_timers(t, s, now_ns);
}

static void report_transition(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    const struct sl_bfd_path *path = &s->config.path;
    const struct sl_bfd_transition transition = {
        .remote = sl_bfd_remote_endpoint(path),
        .is_up = s->status.state == SL_BFD_UP,
        .diagnostic = s->status.diagnostic,
        .is_remote_admin_down = s->status.is_remote_admin_down,
        .lasted_ns = now_ns - s->transition_ns,
        .interface = path->interface,
    };
    s->transition_ns = now_ns;
    if (t->host.on_transition != NULL)
        t->host.on_transition(t->host.context, &transition);
}

void sl_bfd_set_state(struct sl_bfd_sessions *t, struct sl_bfd_session *s, enum sl_bfd_state state,
                      enum sl_bfd_diagnostic diagnostic, uint64_t now_ns)
{
    bool was_up = s->status.state == SL_BFD_UP;
    s->status.state = (uint8_t)state;
    s->status.diagnostic = (uint8_t)diagnostic;
    sl_bfd_set_intervals(t, s, now_ns);
    t->host.changed(t->host.context, &s->status);
    if (was_up != (state == SL_BFD_UP))
        report_transition(t, s, now_ns);
}

/* ---- the table, and finding a session in it ---- */

#define FIRST_PORT       49152 /* lowest source port that a sender may use (RFC 5881, 4) */
/* Many sessions may begin at once, but their first packets are spread over this time. */
#define START_JITTER_NS  250000000u
/*
 * Intervals to wait before a session's first packet. After a restart, the peer may still be Up (see
 * sl_bfd_receive()), and a Down packet would reset it.
 */
#define LISTEN_INTERVALS 2

struct sl_bfd_sessions *sl_bfd_sessions_create(struct sl_arena *arena, uint32_t capacity,
                                               const struct sl_bfd_host *host,
                                               struct sl_hash_key secret)
{
    uint32_t heads = 1;
    while (heads < capacity)
        heads *= 2;
    struct sl_bfd_sessions dry, *t = sl_arena_alloc(arena, 1, sizeof(*t));
    struct sl_bfd_sessions *out = t != NULL ? t : &dry;
    sl_timers_create(&out->timers, arena, 3 * capacity);
    sl_slot_map_create(&out->by_discriminator, arena, capacity);
    sl_bfd_filter_create(&out->filter, arena, capacity);
    out->by_address = sl_arena_alloc(arena, heads, sizeof(out->by_address[0]));
    out->all = sl_arena_alloc(arena, capacity, sizeof(out->all[0]));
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

static uint32_t *address_bucket(const struct sl_bfd_sessions *t, const struct sl_bfd_path *path)
{
    uint64_t high, low;
    memcpy(&high, path->remote, sizeof(high));
    memcpy(&low, path->remote + sizeof(high), sizeof(low));
    return &t->by_address[sl_hash_mix(high, low) & t->address_mask];
}

static struct sl_bfd_session *find_by_discriminator(const struct sl_bfd_sessions *t,
                                                    uint32_t discriminator)
{
    uint32_t slot = sl_slot_map_find(&t->by_discriminator, discriminator);
    return slot != SL_ENTRY_NONE ? &t->all[slot] : NULL;
}

static bool matches_packet_path(const struct sl_bfd_path *own, const struct sl_bfd_path *path)
{
    return own->is_multihop == path->is_multihop &&
           memcmp(own->remote, path->remote, sizeof(own->remote)) == 0 &&
           (own->interface == 0 || own->interface == path->interface) &&
           sl_bfd_matches_local_address(own, path->local);
}

/* A wildcard local address on either side matches any address. */
static bool is_same_path(const struct sl_bfd_path *a, const struct sl_bfd_path *b)
{
    return a->is_multihop == b->is_multihop && a->interface == b->interface &&
           memcmp(a->remote, b->remote, sizeof(a->remote)) == 0 &&
           (sl_bfd_matches_local_address(a, b->local) || sl_bfd_matches_local_address(b, a->local));
}

static struct sl_bfd_session *
find_by_address(const struct sl_bfd_sessions *t, const struct sl_bfd_path *path,
                bool (*matches)(const struct sl_bfd_path *own, const struct sl_bfd_path *path))
{
    uint32_t slot = *address_bucket(t, path);
    while (slot != SL_ENTRY_NONE && !matches(&t->all[slot].config.path, path))
        slot = t->all[slot].next;
    return slot != SL_ENTRY_NONE ? &t->all[slot] : NULL;
}

/* Demultiplex a packet whose Your Discriminator is 0. Return NULL if no session matches. */
static struct sl_bfd_session *find_by_packet_path(const struct sl_bfd_sessions *t,
                                                  const struct sl_bfd_path *path)
{
    return find_by_address(t, path, matches_packet_path);
}

static bool is_single_hop_peer(const struct sl_bfd_path *own, const struct sl_bfd_path *path)
{
    return !own->is_multihop && memcmp(own->remote, path->remote, sizeof(own->remote)) == 0;
}

struct sl_bfd_session *sl_bfd_find_neighbor(const struct sl_bfd_sessions *t,
                                            const uint8_t remote[16])
{
    struct sl_bfd_path path = {.is_multihop = false};
    memcpy(path.remote, remote, sizeof(path.remote));
    return find_by_address(t, &path, is_single_hop_peer);
}

uint32_t sl_bfd_discriminator_for_path(const struct sl_bfd_sessions *t,
                                       const struct sl_bfd_path *path)
{
    const struct sl_bfd_session *s = find_by_address(t, path, is_same_path);
    return s != NULL ? s->status.discriminator : 0;
}

const struct sl_bfd_status *sl_bfd_status(const struct sl_bfd_sessions *t, uint32_t discriminator)
{
    const struct sl_bfd_session *s = find_by_discriminator(t, discriminator);
    return s != NULL ? &s->status : NULL;
}

const struct sl_bfd_filter *sl_bfd_filter(const struct sl_bfd_sessions *t)
{
    return &t->filter;
}

/* ---- Session lifecycle ---- */

static uint64_t first_packet_delay_ns(struct sl_bfd_sessions *t, const struct sl_bfd_config *config)
{
    uint32_t longer_us =
        config->min_tx_us > config->min_rx_us ? config->min_tx_us : config->min_rx_us;
    uint64_t listens_us = (uint64_t)LISTEN_INTERVALS * longer_us;
    return 1000 * (listens_us < SL_BFD_SLOW_US ? listens_us : SL_BFD_SLOW_US) +
           sl_random_below(&t->random, START_JITTER_NS);
}

static struct sl_bfd_session *add_session(struct sl_bfd_sessions *t,
                                          const struct sl_bfd_config *config, uint64_t now_ns)
{
    uint32_t slot = sl_slot_map_add(&t->by_discriminator, config->discriminator);
    if (slot == SL_ENTRY_NONE)
        return NULL;
    struct sl_bfd_session *s = &t->all[slot];
    uint32_t *head = address_bucket(t, &config->path);
    *s = (struct sl_bfd_session){
        .status = {.discriminator = config->discriminator, .state = SL_BFD_DOWN},
        .config = *config,
        .remote_state = SL_BFD_DOWN,
        .source_port = (uint16_t)(FIRST_PORT + slot),
        .transition_ns = now_ns,
        .sent_ns = now_ns,
        .auth = {.sent = (uint32_t)sl_random_next(&t->random)},
        .send_timer = {.kind = SL_BFD_TIMER_SEND, .index = slot},
        .detect_timer = {.kind = SL_BFD_TIMER_DETECT, .index = slot},
        .echo.timer = {.kind = SL_BFD_TIMER_ECHO, .index = slot},
        .next = *head,
    };
    *head = slot;
    sl_bfd_filter_add(&t->filter, config->path.remote, config->discriminator);
    sl_bfd_set_intervals(t, s, now_ns);
    if (s->interval_us != 0)
        sl_timer_set(&t->timers, &s->send_timer, now_ns + first_packet_delay_ns(t, config));
    return s;
}

/*
 * Change a session's discriminator. The session keeps its index, because the slot map reuses the
 * entry that was freed last.
 */
static void set_discriminator(struct sl_bfd_sessions *t, struct sl_bfd_session *s,
                              uint32_t discriminator)
{
    uint32_t slot = (uint32_t)(s - t->all);
    sl_slot_map_remove(&t->by_discriminator, slot);
    SL_ASSERT(sl_slot_map_add(&t->by_discriminator, discriminator) == slot);
    sl_bfd_filter_add(&t->filter, s->config.path.remote, discriminator);
    sl_bfd_filter_remove(&t->filter, s->config.path.remote, s->status.discriminator);
    s->status.discriminator = discriminator;
}

void sl_bfd_change_discriminator(struct sl_bfd_sessions *t, uint32_t discriminator, uint32_t other,
                                 uint32_t slot, uint64_t now_ns)
{
    struct sl_bfd_session *s = find_by_discriminator(t, discriminator);
    if (s == NULL || find_by_discriminator(t, other) != NULL)
        return;
    set_discriminator(t, s, other);
    s->status.slot = slot;
    sl_bfd_send(t, s, now_ns);
}

static void free_session(struct sl_bfd_sessions *t, struct sl_bfd_session *s)
{
    uint32_t slot = (uint32_t)(s - t->all), *link = address_bucket(t, &s->config.path);
    while (*link != slot)
        link = &t->all[*link].next;
    *link = s->next;
    sl_bfd_filter_remove(&t->filter, s->config.path.remote, s->status.discriminator);
    sl_timer_cancel(&t->timers, &s->send_timer);
    sl_timer_cancel(&t->timers, &s->detect_timer);
    sl_timer_cancel(&t->timers, &s->echo.timer);
    sl_slot_map_remove(&t->by_discriminator, slot);
}

/* Apply the administrative state (6.8.16). Return true if the state changed. */
static bool set_admin_down(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    bool is_down = s->config.is_admin_down;
    if (is_down == (s->status.state == SL_BFD_ADMIN_DOWN))
        return false;
    sl_bfd_set_state(t, s, is_down ? SL_BFD_ADMIN_DOWN : SL_BFD_DOWN,
                     is_down ? SL_BFD_DIAGNOSTIC_ADMIN_DOWN : SL_BFD_DIAGNOSTIC_NONE, now_ns);
    return true;
}

/* Send AdminDown first, or the peer would report a failure one Detection Time later. */
void sl_bfd_remove_session(struct sl_bfd_sessions *t, uint32_t discriminator, uint64_t now_ns)
{
    struct sl_bfd_session *s = find_by_discriminator(t, discriminator);
    if (s == NULL)
        return;
    s->config.is_admin_down = true;
    if (set_admin_down(t, s, now_ns))
        sl_bfd_send(t, s, now_ns);
    free_session(t, s);
}

/*
 * Find the session to update. If the discriminator is in use on another path, remove that session.
 */
static struct sl_bfd_session *find_session_to_update(struct sl_bfd_sessions *t,
                                                     const struct sl_bfd_config *config,
                                                     uint64_t now_ns)
{
    struct sl_bfd_session *s = find_by_discriminator(t, config->discriminator);
    if (s != NULL && is_same_path(&s->config.path, &config->path))
        return s;
    if (s != NULL)
        sl_bfd_remove_session(t, config->discriminator, now_ns);
    return find_by_address(t, &config->path, is_same_path);
}

static void apply_config(struct sl_bfd_session *s, const struct sl_bfd_config *config)
{
    const struct sl_bfd_path before = s->config.path;
    s->config = *config;
    /* keep the old local address if the new one is a wildcard */
    if (sl_bfd_matches_local_address(&config->path, before.local))
        s->config.path = before;
}

int sl_bfd_add_or_update_session(struct sl_bfd_sessions *t, const struct sl_bfd_config *config,
                                 uint64_t now_ns)
{
    if (!sl_bfd_config_is_valid(config))
        return -EINVAL;
    struct sl_bfd_session *s = find_session_to_update(t, config, now_ns);
    if (s == NULL)
        s = add_session(t, config, now_ns);
    if (s == NULL)
        return -ENOSPC;
    bool must_send = s->status.discriminator != config->discriminator;
    if (must_send)
        set_discriminator(t, s, config->discriminator);
    apply_config(s, config);
    s->status.slot = config->slot;
    must_send |= set_admin_down(t, s, now_ns);
    sl_bfd_set_intervals(t, s, now_ns);
    if (must_send)
        sl_bfd_send(t, s, now_ns);
    return 0;
}

/* ---- timers ---- */

/*
 * If this call is late, record the delay as a local stall. It is measured from the previous call or
 * from the earliest timer deadline, whichever is later.
 */
void sl_bfd_advance_clock(struct sl_bfd_sessions *t, uint64_t now_ns)
{
    uint64_t due_ns = sl_timers_next_ns(&t->timers);
    uint64_t awaited_ns = due_ns > t->called_ns ? due_ns : t->called_ns;
    if (now_ns > awaited_ns && now_ns - awaited_ns > SL_BFD_LATE_NS)
        t->stalled_ns += now_ns - awaited_ns;
    t->called_ns = now_ns;
}

void sl_bfd_report_stall(struct sl_bfd_sessions *t, uint64_t lost_ns)
{
    t->stalled_ns += lost_ns;
}

/*
 * Check the Detection Time (6.8.4). On expiry, clear the remote state, which restores the local TX
 * rate (6.8.18).
 */
static void check_detection_timeout(struct sl_bfd_sessions *t, struct sl_bfd_session *s,
                                    uint64_t now_ns)
{
    uint64_t end_ns = s->last_rx_ns + s->detection_ns + t->stalled_ns - s->stalled_ns;
    if (now_ns < end_ns) {
        sl_timer_set(&t->timers, &s->detect_timer, end_ns);
        return;
    }
    s->status.remote = (struct sl_bfd_remote){.discriminator = 0};
    s->poll = (struct sl_bfd_poll){.running = false};
    if (s->status.state == SL_BFD_INIT || s->status.state == SL_BFD_UP) {
        sl_bfd_set_state(t, s, SL_BFD_DOWN, SL_BFD_DIAGNOSTIC_EXPIRED, now_ns);
        sl_bfd_send(t, s, now_ns);
    } else {
        update_timers(t, s, now_ns);
        t->host.changed(t->host.context, &s->status);
    }
}

uint64_t sl_bfd_deadline_ns(const struct sl_bfd_sessions *t)
{
    return sl_timers_next_ns(&t->timers);
}

void sl_bfd_run_timers(struct sl_bfd_sessions *t, uint64_t now_ns)
{
    sl_bfd_advance_clock(t, now_ns);
    for (uint32_t i = 0; i < SL_BFD_FIRE_MAX; i++) {
        const struct sl_timer *timer = sl_timers_pop(&t->timers, now_ns);
        if (timer == NULL)
            return;
        struct sl_bfd_session *s = &t->all[timer->index];
        if (timer->kind == SL_BFD_TIMER_DETECT)
            check_detection_timeout(t, s, now_ns);
        else if (timer->kind == SL_BFD_TIMER_ECHO)
            sl_bfd_on_echo_timer(t, s, now_ns);
        else
            sl_bfd_send(t, s, now_ns);
    }
}

/* ---- receiving (6.8.6) ---- */

/*
 * Find the session for a packet, or return NULL. Check the destination address too, because a
 * router may see other hosts' packets whose discriminators happen to match.
 */
static struct sl_bfd_session *demux_session(const struct sl_bfd_sessions *t,
                                            const struct sl_bfd_packet *packet,
                                            const struct sl_bfd_path *path)
{
    if (packet->your_discriminator == 0)
        return find_by_packet_path(t, path);
    uint32_t slot = sl_slot_map_find(&t->by_discriminator, packet->your_discriminator);
    if (slot == SL_ENTRY_NONE)
        return NULL;
    const struct sl_bfd_path *own = &t->all[slot].config.path;
    bool is_ours =
        own->is_multihop == path->is_multihop && sl_bfd_matches_local_address(own, path->local);
    return is_ours ? &t->all[slot] : NULL;
}

/*
 * Return true for a multihop packet without Your Discriminator while the session is Up. Such
 * packets are easy to spoof (RFC 5883, 6), so they are ignored, even though this delays a restarted
 * peer by one Detection Time.
 */
static bool may_be_spoofed(const struct sl_bfd_session *s, const struct sl_bfd_packet *packet)
{
    return s->config.path.is_multihop && s->status.state == SL_BFD_UP &&
           packet->your_discriminator == 0;
}

/*
 * Check the packet's authentication. After twice the Detection Time without a valid packet, accept
 * any sequence number (RFC 5880, 6.8.1, bfd.AuthSeqKnown).
 */
static bool is_authentic(struct sl_bfd_session *s, const uint8_t *bytes,
                         const struct sl_bfd_packet *packet, uint64_t now_ns)
{
    if (s->config.auth.type == SL_BFD_AUTH_NONE)
        return packet->auth_bytes == 0 && !may_be_spoofed(s, packet);
    if (now_ns - s->last_rx_ns >= 2 * s->detection_ns)
        s->auth.received_known = false;
    return packet->auth_bytes != 0 && sl_bfd_auth_check(&s->config.auth, &s->auth, bytes, packet);
}

/*
 * If the peer is still Up after a local restart, skip to Init so that this packet completes the
 * handshake.
 */
static void resume_after_restart(struct sl_bfd_session *s, const struct sl_bfd_packet *packet)
{
    if (s->status.state == SL_BFD_DOWN && s->status.sent.packets == 0 &&
        packet->state == SL_BFD_UP && packet->your_discriminator == s->status.discriminator)
        s->status.state = SL_BFD_INIT;
}

/* Store the peer's parameters. Return true if they or its AdminDown status changed. */
static bool update_remote_state(struct sl_bfd_session *s, const struct sl_bfd_packet *packet)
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
    bool is_new = memcmp(&s->status.remote, &remote, sizeof(remote)) != 0 ||
                  s->status.is_remote_admin_down != is_off;
    s->status.remote = remote;
    s->status.is_remote_admin_down = is_off;
    s->remote_state = packet->state;
    return is_new;
}

/* The state machine (6.2). Returns whether the state has changed. */
static bool run_state_machine(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    uint8_t own = s->status.state, other = s->remote_state;
    if (own == SL_BFD_DOWN && other == SL_BFD_DOWN)
        sl_bfd_set_state(t, s, SL_BFD_INIT, s->status.diagnostic, now_ns);
    else if ((own == SL_BFD_DOWN && other == SL_BFD_INIT) ||
             (own == SL_BFD_INIT && other >= SL_BFD_INIT))
        sl_bfd_set_state(t, s, SL_BFD_UP, SL_BFD_DIAGNOSTIC_NONE, now_ns);
    else if ((own == SL_BFD_UP && other <= SL_BFD_DOWN) ||
             (own == SL_BFD_INIT && other == SL_BFD_ADMIN_DOWN))
        sl_bfd_set_state(t, s, SL_BFD_DOWN, SL_BFD_DIAGNOSTIC_NEIGHBOR_DOWN, now_ns);
    else
        return false;
    return true;
}

static void update_and_reply(struct sl_bfd_sessions *t, struct sl_bfd_session *s, bool is_poll,
                             bool remote_changed, uint64_t now_ns)
{
    bool state_changed = run_state_machine(t, s, now_ns);
    if (!state_changed && remote_changed) {
        sl_bfd_set_intervals(t, s, now_ns); /* the Echo interval may have changed */
        t->host.changed(t->host.context, &s->status);
    } else if (!state_changed) {
        update_timers(t, s, now_ns);
    }
    if (is_poll)
        send_final(t, s);
    else if (state_changed) /* signal the new state immediately */
        sl_bfd_send(t, s, now_ns);
}

enum sl_bfd_drop sl_bfd_receive(struct sl_bfd_sessions *t, const uint8_t *bytes,
                                uint32_t length_bytes, const struct sl_bfd_path *path, uint8_t ttl,
                                uint64_t now_ns)
{
    struct sl_bfd_packet packet;
    enum sl_bfd_drop drop = sl_bfd_packet_read(bytes, length_bytes, &packet);
    if (drop != SL_BFD_ACCEPTED)
        return drop;
    struct sl_bfd_session *s = demux_session(t, &packet, path);
    if (s == NULL)
        return SL_BFD_DROP_NO_SESSION;
    if (ttl < s->config.min_ttl)
        return SL_BFD_DROP_TTL;
    if (!is_authentic(s, bytes, &packet, now_ns))
        return SL_BFD_DROP_AUTH;
    sl_bfd_advance_clock(t, now_ns);
    s->status.received.packets++;
    s->status.received.bytes += SL_BFD_PACKET_BYTES + packet.auth_bytes;
    s->last_rx_ns = now_ns;
    s->stalled_ns = t->stalled_ns;
    memcpy(s->learned_local, path->local, sizeof(s->learned_local));
    resume_after_restart(s, &packet);
    bool remote_changed = update_remote_state(s, &packet);
    update_poll_sequence(s, packet.final);
    if (s->status.state == SL_BFD_ADMIN_DOWN) {
        update_timers(t, s, now_ns);
        return SL_BFD_DROP_ADMIN_DOWN;
    }
    update_and_reply(t, s, packet.poll, remote_changed, now_ns);
    return SL_BFD_ACCEPTED;
}
