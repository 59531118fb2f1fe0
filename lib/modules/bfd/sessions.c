/* SPDX-License-Identifier: BSD-3-Clause */
#include <errno.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "lib/base/mix.h"
#include "lib/modules/bfd/sessions_private.h"

/* ---- sending (RFC 5880, 6.8.7) ---- */

/*
 * Return a random 75-90% of the interval. The jitter keeps sessions from synchronizing, and RFC
 * 5880 allows this range even for a Detect Mult of 1. The factor of 750-900 also converts us to ns.
 */
uint64_t sl_bfd_jittered_ns(struct sl_bfd_sessions *table, uint32_t interval_us)
{
    return (uint64_t)interval_us * (750 + sl_random_below(&table->random, 151));
}

/*
 * With a wildcard local address, send from the address that the peer targets, because it would
 * reject any other.
 */
struct sl_bfd_path sl_bfd_tx_path(const struct sl_bfd_session *session)
{
    struct sl_bfd_path path = session->config.path;
    if (sl_bfd_has_wildcard_local(&path))
        memcpy(path.local, session->learned_local, sizeof(path.local));
    return path;
}

/* Return false if no buffer is available. */
static bool send_control_packet(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                                bool is_final)
{
    struct sl_buffer buffer;
    const struct sl_bfd_config *config = &session->config;
    bool is_signed = config->auth.type != SL_BFD_AUTH_NONE;
    bool accepts_echo = !config->path.is_multihop && !sl_bfd_uses_restart_timers(table, session);
    const struct sl_bfd_packet packet = {
        .my_discriminator = session->status.discriminator,
        .your_discriminator = session->status.remote.discriminator,
        .desired_min_tx_us = session->desired_min_tx_us,
        .required_min_rx_us = session->required_min_rx_us,
        .required_min_echo_rx_us = accepts_echo ? config->min_echo_rx_us : 0,
        .state = session->status.state,
        .diagnostic = session->status.diagnostic,
        .detect_multiplier = config->detect_multiplier,
        .auth_bytes = is_signed ? SL_BFD_AUTH_BYTES_MAX : 0,
        .poll = session->poll.running && !is_final,
        .final = is_final,
        .control_plane_independent = config->control_plane_independent,
    };
    if (!table->host.alloc_buffer(table->host.context, &buffer))
        return false;
    const struct sl_bfd_path path = sl_bfd_tx_path(session);
    uint32_t length_bytes = SL_BFD_PACKET_BYTES + packet.auth_bytes;
    sl_bfd_packet_write(buffer.bytes, &packet);
    if (is_signed)
        sl_bfd_auth_sign(&config->auth, &session->auth, buffer.bytes);
    session->status.sent.packets++;
    session->status.sent.bytes += length_bytes;
    table->host.send(table->host.context, &buffer, length_bytes, &path, session->source_port);
    return true;
}

/* Reply to a Poll without affecting the periodic schedule. */
static void send_final(struct sl_bfd_sessions *table, struct sl_bfd_session *session)
{
    (void)send_control_packet(table, session, true); /* on failure, the peer polls again */
}

void sl_bfd_send(struct sl_bfd_sessions *table, struct sl_bfd_session *session, uint64_t now_ns)
{
    if (session->config.is_passive && session->status.remote.discriminator == 0)
        return;
    if (!send_control_packet(table, session, false)) {
        sl_timer_set(&table->timers, &session->send_timer, now_ns + SL_BFD_RETRY_NS);
        return;
    }
    session->sent_ns = now_ns;
    if (session->interval_us != 0)
        sl_timer_set(&table->timers, &session->send_timer,
                     now_ns + sl_bfd_jittered_ns(table, session->interval_us));
}

/* ---- Poll Sequences (6.5) ---- */

/* Start a Poll Sequence, or queue one behind the previous one. Skip it if the peer is unknown. */
static void start_poll_sequence(struct sl_bfd_session *session)
{
    if (session->status.remote.discriminator == 0)
        return;
    if (session->poll.running || session->poll.has_just_ended)
        session->poll.wanted = true;
    else
        session->poll.running = true;
}

/* Advance the Poll Sequence for a received packet. */
static void update_poll_sequence(struct sl_bfd_session *session, bool is_final)
{
    struct sl_bfd_poll *poll = &session->poll;
    if (!is_final) {
        poll->has_just_ended = false;
        if (poll->wanted && !poll->running)
            *poll = (struct sl_bfd_poll){.running = true};
    } else if (poll->running) {
        poll->running = false;
        poll->has_just_ended = true;
        if (!poll->wanted) {
            session->tx_us = session->desired_min_tx_us;
            session->rx_us = session->required_min_rx_us;
        }
    }
}

/* ---- the intervals of each state (6.8.2 to 6.8.4) ---- */

/* Return the periodic TX interval (6.8.7), or 0 if periodic transmission is off. */
static uint32_t interval_us(const struct sl_bfd_session *session)
{
    const struct sl_bfd_remote *remote = &session->status.remote;
    if (remote->discriminator == 0)
        return session->config.is_passive ? 0 : session->tx_us;
    bool is_demanded = remote->demand && session->status.state == SL_BFD_UP &&
                       session->remote_state == SL_BFD_UP && !session->poll.running;
    return remote->min_rx_us == 0 || is_demanded ? 0 : SL_MAX(session->tx_us, remote->min_rx_us);
}

/* Recompute the TX interval and the Detection Time, and rearm their timers if needed. */
static void update_timers(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                          uint64_t now_ns)
{
    uint32_t interval = interval_us(session);
    if (interval != session->interval_us) {
        session->interval_us = interval;
        if (interval == 0) {
            sl_timer_cancel(&table->timers, &session->send_timer);
        } else {
            const uint64_t due_ns = session->sent_ns + sl_bfd_jittered_ns(table, interval);
            sl_timer_set(&table->timers, &session->send_timer, SL_MAX(now_ns, due_ns));
        }
    }
    const struct sl_bfd_remote *remote = &session->status.remote;
    if (remote->discriminator == 0)
        return;
    session->detection_ns =
        /* RFC 5880, 6.8.4 */
        1000ull * remote->detect_multiplier * SL_MAX(session->rx_us, remote->min_tx_us);
    uint64_t silent_ns = session->last_rx_ns + session->detection_ns;
    if (!sl_timer_is_set(&session->detect_timer) || silent_ns < session->detect_timer.deadline_ns)
        sl_timer_set(&table->timers, &session->detect_timer, SL_MAX(now_ns, silent_ns));
}

/*
 * While the session is up, a longer send interval or a shorter receive interval takes effect only
 * once the peer has acknowledged it with a Final (RFC 5880, 6.8.3).
 */
void sl_bfd_set_intervals(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                          uint64_t now_ns)
{
    bool is_up = session->status.state == SL_BFD_UP;
    uint32_t tx_us =
        is_up ? session->config.min_tx_us : SL_MAX(session->config.min_tx_us, SL_BFD_SLOW_US);
    if (sl_bfd_uses_restart_timers(table, session))
        tx_us = SL_MAX(tx_us, SL_BFD_RESTART_US / session->config.detect_multiplier);
    bool has_echo = sl_bfd_schedule_echo(table, session, now_ns);
    uint32_t rx_us =
        has_echo ? SL_MAX(session->config.min_rx_us, SL_BFD_SLOW_US) : session->config.min_rx_us;
    if (tx_us != session->desired_min_tx_us || rx_us != session->required_min_rx_us)
        start_poll_sequence(session);
    session->desired_min_tx_us = tx_us;
    session->required_min_rx_us = rx_us;
    if (!is_up || tx_us < session->tx_us)
        session->tx_us = tx_us;
    if (!is_up || rx_us > session->rx_us)
        session->rx_us = rx_us;
    update_timers(table, session, now_ns);
}

static void report_transition(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                              uint64_t now_ns)
{
    const struct sl_bfd_path *path = &session->config.path;
    const struct sl_bfd_transition transition = {
        .remote = sl_bfd_remote_endpoint(path),
        .is_up = session->status.state == SL_BFD_UP,
        .diagnostic = session->status.diagnostic,
        .is_remote_admin_down = session->status.is_remote_admin_down,
        .lasted_ns = now_ns - session->transition_ns,
        .interface = path->interface,
    };
    session->transition_ns = now_ns;
    if (table->host.on_transition != NULL)
        table->host.on_transition(table->host.context, &transition);
}

void sl_bfd_set_state(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                      enum sl_bfd_state state, enum sl_bfd_diagnostic diagnostic, uint64_t now_ns)
{
    bool was_up = session->status.state == SL_BFD_UP;
    session->status.state = (uint8_t)state;
    session->status.diagnostic = (uint8_t)diagnostic;
    sl_bfd_set_intervals(table, session, now_ns);
    table->host.changed(table->host.context, &session->status);
    if (was_up != (state == SL_BFD_UP))
        report_transition(table, session, now_ns);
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
    struct sl_bfd_sessions dry, *table = sl_arena_alloc(arena, 1, sizeof(*table));
    struct sl_bfd_sessions *out = table != NULL ? table : &dry;
    sl_timers_create(&out->timers, arena, 3 * capacity);
    sl_slot_map_create(&out->by_discriminator, arena, capacity);
    sl_bfd_filter_create(&out->filter, arena, capacity);
    out->by_address = sl_arena_alloc(arena, heads, sizeof(out->by_address[0]));
    out->all = sl_arena_alloc(arena, capacity, sizeof(out->all[0]));
    if (out->all == NULL)
        return NULL;
    table->address_mask = heads - 1;
    for (uint32_t i = 0; i < heads; i++)
        table->by_address[i] = SL_ENTRY_NONE;
    table->host = *host;
    table->random.key = secret;
    table->filter.key = sl_random_key(&table->random);
    return table;
}

static uint32_t *address_bucket(const struct sl_bfd_sessions *table, const struct sl_bfd_path *path)
{
    uint64_t high, low;
    memcpy(&high, path->remote, sizeof(high));
    memcpy(&low, path->remote + sizeof(high), sizeof(low));
    return &table->by_address[sl_hash_mix(high, low) & table->address_mask];
}

static struct sl_bfd_session *find_by_discriminator(const struct sl_bfd_sessions *table,
                                                    uint32_t discriminator)
{
    uint32_t slot = sl_slot_map_find(&table->by_discriminator, discriminator);
    return slot != SL_ENTRY_NONE ? &table->all[slot] : NULL;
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
find_by_address(const struct sl_bfd_sessions *table, const struct sl_bfd_path *path,
                bool (*matches)(const struct sl_bfd_path *own, const struct sl_bfd_path *path))
{
    uint32_t slot = *address_bucket(table, path);
    while (slot != SL_ENTRY_NONE && !matches(&table->all[slot].config.path, path))
        slot = table->all[slot].next;
    return slot != SL_ENTRY_NONE ? &table->all[slot] : NULL;
}

/* Demultiplex a packet whose Your Discriminator is 0. Return NULL if no session matches. */
static struct sl_bfd_session *find_by_packet_path(const struct sl_bfd_sessions *table,
                                                  const struct sl_bfd_path *path)
{
    return find_by_address(table, path, matches_packet_path);
}

static bool is_single_hop_peer(const struct sl_bfd_path *own, const struct sl_bfd_path *path)
{
    return !own->is_multihop && memcmp(own->remote, path->remote, sizeof(own->remote)) == 0 &&
           (own->interface == 0 || own->interface == path->interface);
}

struct sl_bfd_session *sl_bfd_find_neighbor(const struct sl_bfd_sessions *table,
                                            const uint8_t remote[16], uint32_t interface)
{
    struct sl_bfd_path path = {.interface = interface};
    memcpy(path.remote, remote, sizeof(path.remote));
    return find_by_address(table, &path, is_single_hop_peer);
}

uint32_t sl_bfd_discriminator_for_path(const struct sl_bfd_sessions *table,
                                       const struct sl_bfd_path *path)
{
    const struct sl_bfd_session *session = find_by_address(table, path, is_same_path);
    return session != NULL ? session->status.discriminator : 0;
}

const struct sl_bfd_status *sl_bfd_status(const struct sl_bfd_sessions *table,
                                          uint32_t discriminator)
{
    const struct sl_bfd_session *session = find_by_discriminator(table, discriminator);
    return session != NULL ? &session->status : NULL;
}

const struct sl_bfd_filter *sl_bfd_filter(const struct sl_bfd_sessions *table)
{
    return &table->filter;
}

/* ---- Session lifecycle ---- */

static uint64_t first_packet_delay_ns(struct sl_bfd_sessions *table,
                                      const struct sl_bfd_config *config)
{
    uint32_t longer_us = SL_MAX(config->min_tx_us, config->min_rx_us);
    uint64_t listens_us = (uint64_t)LISTEN_INTERVALS * longer_us;
    return 1000 * SL_MIN(listens_us, SL_BFD_SLOW_US) +
           sl_random_below(&table->random, START_JITTER_NS);
}

static struct sl_bfd_session *add_session(struct sl_bfd_sessions *table,
                                          const struct sl_bfd_config *config, uint64_t now_ns)
{
    uint32_t slot = sl_slot_map_add(&table->by_discriminator, config->discriminator);
    if (slot == SL_ENTRY_NONE)
        return NULL;
    struct sl_bfd_session *session = &table->all[slot];
    uint32_t *head = address_bucket(table, &config->path);
    *session = (struct sl_bfd_session){
        .status = {.discriminator = config->discriminator,
                   .slot = config->slot,
                   .state = SL_BFD_DOWN},
        .config = *config,
        .remote_state = SL_BFD_DOWN,
        .source_port = (uint16_t)(FIRST_PORT + slot),
        .transition_ns = now_ns,
        .sent_ns = now_ns,
        .auth = {.sent = (uint32_t)sl_random_next(&table->random)},
        .send_timer = {.kind = SL_BFD_TIMER_SEND, .index = slot},
        .detect_timer = {.kind = SL_BFD_TIMER_DETECT, .index = slot},
        .echo.timer = {.kind = SL_BFD_TIMER_ECHO, .index = slot},
        .next = *head,
    };
    *head = slot;
    sl_bfd_filter_add(&table->filter, config->path.remote, config->discriminator);
    sl_bfd_set_intervals(table, session, now_ns);
    if (session->interval_us != 0)
        sl_timer_set(&table->timers, &session->send_timer,
                     now_ns + first_packet_delay_ns(table, config));
    sl_bfd_resume_saved_session(table, session, now_ns);
    return session;
}

/*
 * Change a session's discriminator. The session keeps its index, because the slot map reuses the
 * entry that was freed last.
 */
static void set_discriminator(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                              uint32_t discriminator)
{
    uint32_t slot = (uint32_t)(session - table->all);
    sl_slot_map_remove(&table->by_discriminator, slot);
    SL_ASSERT(sl_slot_map_add(&table->by_discriminator, discriminator) == slot);
    sl_bfd_filter_add(&table->filter, session->config.path.remote, discriminator);
    sl_bfd_filter_remove(&table->filter, session->config.path.remote,
                         session->status.discriminator);
    session->status.discriminator = discriminator;
}

void sl_bfd_change_discriminator(struct sl_bfd_sessions *table, uint32_t discriminator,
                                 uint32_t other, uint32_t slot, uint64_t now_ns)
{
    struct sl_bfd_session *session = find_by_discriminator(table, discriminator);
    if (session == NULL || find_by_discriminator(table, other) != NULL)
        return;
    set_discriminator(table, session, other);
    session->status.slot = slot;
    sl_bfd_send(table, session, now_ns);
}

static void free_session(struct sl_bfd_sessions *table, struct sl_bfd_session *session)
{
    uint32_t slot = (uint32_t)(session - table->all),
             *link = address_bucket(table, &session->config.path);
    while (*link != slot)
        link = &table->all[*link].next;
    *link = session->next;
    sl_bfd_filter_remove(&table->filter, session->config.path.remote,
                         session->status.discriminator);
    sl_timer_cancel(&table->timers, &session->send_timer);
    sl_timer_cancel(&table->timers, &session->detect_timer);
    sl_timer_cancel(&table->timers, &session->echo.timer);
    sl_slot_map_remove(&table->by_discriminator, slot);
}

/* Enter or leave AdminDown as configured (RFC 5880, 6.8.16). Return true if the state changed. */
static bool set_admin_down(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                           uint64_t now_ns)
{
    bool is_down = session->config.is_admin_down;
    if (is_down == (session->status.state == SL_BFD_ADMIN_DOWN))
        return false;
    sl_bfd_set_state(table, session, is_down ? SL_BFD_ADMIN_DOWN : SL_BFD_DOWN,
                     is_down ? SL_BFD_DIAGNOSTIC_ADMIN_DOWN : SL_BFD_DIAGNOSTIC_NONE, now_ns);
    return true;
}

/* Send AdminDown first, or the peer would report a failure one Detection Time later. */
void sl_bfd_remove_session(struct sl_bfd_sessions *table, uint32_t discriminator, uint64_t now_ns)
{
    struct sl_bfd_session *session = find_by_discriminator(table, discriminator);
    if (session == NULL)
        return;
    session->config.is_admin_down = true;
    if (set_admin_down(table, session, now_ns))
        sl_bfd_send(table, session, now_ns);
    free_session(table, session);
}

/*
 * Find the session to update. If the discriminator is in use on another path, remove that session.
 */
static struct sl_bfd_session *find_session_to_update(struct sl_bfd_sessions *table,
                                                     const struct sl_bfd_config *config,
                                                     uint64_t now_ns)
{
    struct sl_bfd_session *session = find_by_discriminator(table, config->discriminator);
    if (session != NULL && is_same_path(&session->config.path, &config->path))
        return session;
    if (session != NULL)
        sl_bfd_remove_session(table, config->discriminator, now_ns);
    return find_by_address(table, &config->path, is_same_path);
}

static void apply_config(struct sl_bfd_session *session, const struct sl_bfd_config *config)
{
    const struct sl_bfd_path before = session->config.path;
    session->config = *config;
    /* keep the old local address if the new one is a wildcard */
    if (sl_bfd_matches_local_address(&config->path, before.local))
        session->config.path = before;
}

int sl_bfd_add_or_update_session(struct sl_bfd_sessions *table, const struct sl_bfd_config *config,
                                 uint64_t now_ns)
{
    if (!sl_bfd_config_is_valid(config))
        return -EINVAL;
    struct sl_bfd_session *session = find_session_to_update(table, config, now_ns);
    if (session == NULL)
        session = add_session(table, config, now_ns);
    if (session == NULL)
        return -ENOSPC;
    bool must_send = session->status.discriminator != config->discriminator;
    if (must_send)
        set_discriminator(table, session, config->discriminator);
    apply_config(session, config);
    session->status.slot = config->slot;
    must_send |= set_admin_down(table, session, now_ns);
    sl_bfd_set_intervals(table, session, now_ns);
    if (must_send)
        sl_bfd_send(table, session, now_ns);
    return 0;
}

/* ---- timers ---- */

/*
 * If this call is late, record the delay as a local stall. It is measured from the previous call or
 * from the earliest timer deadline, whichever is later.
 */
void sl_bfd_advance_clock(struct sl_bfd_sessions *table, uint64_t now_ns)
{
    uint64_t due_ns = sl_timers_next_ns(&table->timers);
    uint64_t awaited_ns = SL_MAX(due_ns, table->called_ns);
    if (now_ns > awaited_ns && now_ns - awaited_ns > SL_BFD_LATE_NS)
        table->stalled_ns += now_ns - awaited_ns;
    table->called_ns = now_ns;
}

void sl_bfd_report_stall(struct sl_bfd_sessions *table, uint64_t lost_ns)
{
    table->stalled_ns += lost_ns;
}

/*
 * Check the Detection Time (6.8.4). On expiry, clear the remote state, which restores the local TX
 * rate (6.8.18).
 */
static void check_detection_timeout(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                                    uint64_t now_ns)
{
    uint64_t end_ns =
        session->last_rx_ns + session->detection_ns + table->stalled_ns - session->stalled_ns;
    if (sl_bfd_is_resuming(session))
        end_ns = SL_MAX(end_ns, table->resume_until_ns);
    if (now_ns < end_ns) {
        sl_timer_set(&table->timers, &session->detect_timer, end_ns);
        return;
    }
    session->status.remote = (struct sl_bfd_remote){.discriminator = 0};
    session->poll = (struct sl_bfd_poll){.running = false};
    if (session->status.state == SL_BFD_INIT || session->status.state == SL_BFD_UP) {
        sl_bfd_set_state(table, session, SL_BFD_DOWN, SL_BFD_DIAGNOSTIC_EXPIRED, now_ns);
        sl_bfd_send(table, session, now_ns);
    } else {
        update_timers(table, session, now_ns);
        table->host.changed(table->host.context, &session->status);
    }
}

uint64_t sl_bfd_deadline_ns(const struct sl_bfd_sessions *table)
{
    return sl_timers_next_ns(&table->timers);
}

void sl_bfd_run_timers(struct sl_bfd_sessions *table, uint64_t now_ns)
{
    sl_bfd_advance_clock(table, now_ns);
    for (uint32_t i = 0; i < SL_BFD_FIRE_MAX; i++) {
        const struct sl_timer *timer = sl_timers_pop(&table->timers, now_ns);
        if (timer == NULL)
            return;
        struct sl_bfd_session *session = &table->all[timer->index];
        if (timer->kind == SL_BFD_TIMER_DETECT)
            check_detection_timeout(table, session, now_ns);
        else if (timer->kind == SL_BFD_TIMER_ECHO)
            sl_bfd_on_echo_timer(table, session, now_ns);
        else
            sl_bfd_send(table, session, now_ns);
    }
}

/* ---- receiving (6.8.6) ---- */

/*
 * Find the session for a packet, or return NULL. Check the destination address too, because a
 * router may see other hosts' packets whose discriminators happen to match.
 */
static struct sl_bfd_session *demux_session(const struct sl_bfd_sessions *table,
                                            const struct sl_bfd_packet *packet,
                                            const struct sl_bfd_path *path)
{
    if (packet->your_discriminator == 0)
        return find_by_packet_path(table, path);
    uint32_t slot = sl_slot_map_find(&table->by_discriminator, packet->your_discriminator);
    if (slot == SL_ENTRY_NONE)
        return NULL;
    const struct sl_bfd_path *own = &table->all[slot].config.path;
    bool is_ours =
        own->is_multihop == path->is_multihop && sl_bfd_matches_local_address(own, path->local);
    return is_ours ? &table->all[slot] : NULL;
}

/*
 * Return true for a multihop packet without Your Discriminator while the session is Up. Such
 * packets are easy to spoof (RFC 5883, 6), so they are ignored, even though this delays a restarted
 * peer by one Detection Time.
 */
static bool may_be_spoofed(const struct sl_bfd_session *session, const struct sl_bfd_packet *packet)
{
    return session->config.path.is_multihop && session->status.state == SL_BFD_UP &&
           packet->your_discriminator == 0;
}

/*
 * Check the packet's authentication. After twice the Detection Time without a valid packet, accept
 * any sequence number (RFC 5880, 6.8.1, bfd.AuthSeqKnown).
 */
static bool is_authentic(struct sl_bfd_session *session, const uint8_t *bytes,
                         const struct sl_bfd_packet *packet, uint64_t now_ns)
{
    if (session->config.auth.type == SL_BFD_AUTH_NONE)
        return packet->auth_bytes == 0 && !may_be_spoofed(session, packet);
    if (sl_bfd_is_resuming(session))
        return sl_bfd_check_resumed_auth(session, bytes, packet);
    if (now_ns - session->last_rx_ns >= 2 * session->detection_ns)
        session->auth.received_known = false;
    return packet->auth_bytes != 0 &&
           sl_bfd_auth_check(&session->config.auth, &session->auth, bytes, packet);
}

/*
 * If the peer is still Up after an unplanned restart, skip to Init so that this packet completes
 * the handshake.
 */
static void resume_after_restart(struct sl_bfd_session *session, const struct sl_bfd_packet *packet)
{
    if (session->status.state == SL_BFD_DOWN && session->status.sent.packets == 0 &&
        packet->state == SL_BFD_UP && packet->your_discriminator == session->status.discriminator)
        session->status.state = SL_BFD_INIT;
}

/* Store the peer's parameters. Return true if they or its AdminDown status changed. */
static bool update_remote_state(struct sl_bfd_session *session, const struct sl_bfd_packet *packet)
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
    bool is_new = memcmp(&session->status.remote, &remote, sizeof(remote)) != 0 ||
                  session->status.is_remote_admin_down != is_off;
    session->status.remote = remote;
    session->status.is_remote_admin_down = is_off;
    session->remote_state = packet->state;
    return is_new;
}

/* Apply the peer's state to the session (RFC 5880, 6.2). Return true if the local state changed. */
static bool run_state_machine(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                              uint64_t now_ns)
{
    uint8_t own = session->status.state, other = session->remote_state;
    if (own == SL_BFD_DOWN && other == SL_BFD_DOWN)
        sl_bfd_set_state(table, session, SL_BFD_INIT, session->status.diagnostic, now_ns);
    else if ((own == SL_BFD_DOWN && other == SL_BFD_INIT) ||
             (own == SL_BFD_INIT && other >= SL_BFD_INIT))
        sl_bfd_set_state(table, session, SL_BFD_UP, SL_BFD_DIAGNOSTIC_NONE, now_ns);
    else if ((own == SL_BFD_UP && other <= SL_BFD_DOWN) ||
             (own == SL_BFD_INIT && other == SL_BFD_ADMIN_DOWN))
        sl_bfd_set_state(table, session, SL_BFD_DOWN, SL_BFD_DIAGNOSTIC_NEIGHBOR_DOWN, now_ns);
    else
        return false;
    return true;
}

static void update_and_reply(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                             bool is_poll, bool remote_changed, uint64_t now_ns)
{
    bool state_changed = run_state_machine(table, session, now_ns);
    if (!state_changed && remote_changed) {
        /* The Echo interval may have changed, or a restart may have ended. */
        sl_bfd_set_intervals(table, session, now_ns);
        table->host.changed(table->host.context, &session->status);
    } else if (!state_changed) {
        update_timers(table, session, now_ns);
    }
    if (is_poll)
        send_final(table, session);
    else if (state_changed) /* signal the new state immediately */
        sl_bfd_send(table, session, now_ns);
}

enum sl_bfd_drop sl_bfd_receive(struct sl_bfd_sessions *table, const uint8_t *bytes,
                                uint32_t length_bytes, const struct sl_bfd_path *path, uint8_t ttl,
                                uint64_t now_ns)
{
    struct sl_bfd_packet packet;
    enum sl_bfd_drop drop = sl_bfd_packet_read(bytes, length_bytes, &packet);
    if (drop != SL_BFD_ACCEPTED)
        return drop;
    struct sl_bfd_session *session = demux_session(table, &packet, path);
    if (session == NULL)
        return SL_BFD_DROP_NO_SESSION;
    if (ttl < session->config.min_ttl)
        return SL_BFD_DROP_TTL;
    if (!is_authentic(session, bytes, &packet, now_ns))
        return SL_BFD_DROP_AUTH;
    sl_bfd_advance_clock(table, now_ns);
    bool was_resuming = sl_bfd_is_resuming(session);
    session->status.received.packets++;
    session->status.received.bytes += SL_BFD_PACKET_BYTES + packet.auth_bytes;
    session->last_rx_ns = now_ns;
    session->stalled_ns = table->stalled_ns;
    memcpy(session->learned_local, path->local, sizeof(session->learned_local));
    resume_after_restart(session, &packet);
    bool remote_changed = update_remote_state(session, &packet) || was_resuming;
    update_poll_sequence(session, packet.final);
    if (session->status.state == SL_BFD_ADMIN_DOWN) {
        update_timers(table, session, now_ns);
        return SL_BFD_DROP_ADMIN_DOWN;
    }
    update_and_reply(table, session, packet.poll, remote_changed, now_ns);
    return SL_BFD_ACCEPTED;
}
