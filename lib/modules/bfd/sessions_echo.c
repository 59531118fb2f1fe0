/* SPDX-License-Identifier: BSD-3-Clause */
/* Echo packets (RFC 5880, 6.4, 6.8.5 and 6.8.9; RFC 5881, 4). */
#include "lib/base/bytes.h"
#include "lib/modules/bfd/sessions_private.h"

/* Echo payload: discriminator, sequence number, and a keyed hash of both. */
#define NUMBER_AT  4
#define TAG_AT     8
#define ECHO_BYTES 16

/* Minimum TTL of a returned Echo packet. The peer that loops it back may decrement the TTL once. */
#define TTL_BACK_MIN (SL_BFD_TTL_DIRECT - 1)

/* Burst allowance for the peer's echoes, which delays on the path can bunch together. */
#define PEER_ECHO_BURST 8

/* ---- Locally originated echoes ---- */

/*
 * Return the negotiated Echo interval, or 0 if Echo cannot be used. A link-local address rules it
 * out, because the peer would not forward the packets.
 */
static uint32_t negotiated_echo_us(const struct sl_bfd_sessions *t, const struct sl_bfd_session *s)
{
    const struct sl_bfd_path path = sl_bfd_tx_path(s);
    uint32_t own_us = s->config.echo_tx_us, other_us = s->status.remote.min_echo_rx_us;
    if (t->host.send_echo == NULL || path.is_multihop || s->status.state != SL_BFD_UP ||
        own_us == 0 || other_us == 0 || sl_ip_is_link_local(path.local))
        return 0;
    return own_us > other_us ? own_us : other_us;
}

/* Until the first echo returns, send echoes at intervals of at least SL_BFD_SLOW_US. */
bool sl_bfd_schedule_echo(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    uint32_t allowed = negotiated_echo_us(t, s), interval = allowed;
    if (allowed == 0 || s->status.echo_us != 0)
        s->status.echo_us = allowed;
    else if (interval < SL_BFD_SLOW_US)
        interval = SL_BFD_SLOW_US;
    if (interval != s->echo.interval_us) {
        s->echo.interval_us = interval;
        s->echo.due_ns = now_ns; /* send the first echo at the new interval immediately */
        if (interval == 0)
            sl_timer_cancel(&t->timers, &s->echo.timer);
        else
            sl_timer_set(&t->timers, &s->echo.timer, now_ns);
    }
    return s->status.echo_us != 0;
}

static uint64_t compute_echo_tag(const struct sl_bfd_sessions *t, const uint8_t *packet)
{
    return sl_hash(&t->filter.key, packet, TAG_AT);
}

static void send_echo(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    const struct sl_bfd_path path = sl_bfd_tx_path(s);
    const struct sl_endpoint own = sl_endpoint_v6(path.local, SL_BFD_PORT_ECHO);
    const struct sl_bfd_echo_head head = {
        .from = own, .to = own, .ttl = SL_BFD_TTL_DIRECT, .interface = s->config.path.interface};
    struct sl_buffer buffer;
    if (!t->host.alloc_buffer(t->host.context, &buffer)) {
        s->echo.due_ns = now_ns + SL_BFD_RETRY_NS;
        s->echo.last_rx_ns += SL_BFD_RETRY_NS; /* do not count a local TX failure as loss */
        return;
    }
    s->echo.due_ns = now_ns + sl_bfd_jittered_ns(t, s->echo.interval_us);
    sl_be32_store(buffer.bytes, s->status.discriminator);
    sl_be32_store(buffer.bytes + NUMBER_AT, ++s->echo.sent);
    sl_be64_store(buffer.bytes + TAG_AT, compute_echo_tag(t, buffer.bytes));
    s->status.echo_sent.packets++;
    s->status.echo_sent.bytes += ECHO_BYTES;
    t->host.send_echo(t->host.context, &buffer, ECHO_BYTES, path.remote, &head);
}

/* Return the Echo detection deadline, or UINT64_MAX if Echo is not active. */
static uint64_t echo_deadline_ns(const struct sl_bfd_sessions *t, const struct sl_bfd_session *s)
{
    const struct sl_bfd_echo *e = &s->echo;
    uint64_t detection_ns = 1000ull * s->config.detect_multiplier * s->status.echo_us;
    return detection_ns != 0 ? e->last_rx_ns + detection_ns + t->stalled_ns - e->stalled_ns
                             : UINT64_MAX;
}

void sl_bfd_on_echo_timer(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns)
{
    if (now_ns >= echo_deadline_ns(t, s)) {
        sl_bfd_set_state(t, s, SL_BFD_DOWN, SL_BFD_DIAGNOSTIC_ECHO_FAILED, now_ns);
        sl_bfd_send(t, s, now_ns);
        return;
    }
    if (now_ns >= s->echo.due_ns)
        send_echo(t, s, now_ns);
    uint64_t end_ns = echo_deadline_ns(t, s);
    sl_timer_set(&t->timers, &s->echo.timer, end_ns < s->echo.due_ns ? end_ns : s->echo.due_ns);
}

static struct sl_bfd_session *find_originating_session(const struct sl_bfd_sessions *t,
                                                       const uint8_t *bytes, uint32_t length_bytes)
{
    if (length_bytes != ECHO_BYTES || sl_be64_load(bytes + TAG_AT) != compute_echo_tag(t, bytes))
        return NULL;
    uint32_t slot = sl_slot_map_find(&t->by_discriminator, sl_be32_load(bytes));
    return slot != SL_ENTRY_NONE ? &t->all[slot] : NULL;
}

static enum sl_bfd_drop handle_returned_echo(struct sl_bfd_sessions *t, struct sl_bfd_session *s,
                                             uint32_t number, uint64_t now_ns)
{
    struct sl_bfd_echo *e = &s->echo;
    uint32_t ahead = number - e->received; /* modulo 2^32 */
    if (e->interval_us == 0 || ahead == 0 || ahead > e->sent - e->received)
        return SL_BFD_DROP_ECHO_OLD;
    sl_bfd_advance_clock(t, now_ns);
    e->received = number;
    e->last_rx_ns = now_ns;
    e->stalled_ns = t->stalled_ns;
    s->status.echo_received.packets++;
    s->status.echo_received.bytes += ECHO_BYTES;
    if (s->status.echo_us == 0) {
        s->status.echo_us = negotiated_echo_us(t, s);
        sl_bfd_set_intervals(t, s, now_ns);
    }
    return SL_BFD_ACCEPTED;
}

/* ---- Loopback of the peer's echoes ---- */

/* Rate-limit the peer's echoes, allowing for 25% jitter (6.8.9). */
static bool admit_peer_echo(struct sl_bfd_session *s, uint64_t now_ns)
{
    uint64_t each_ns = 750ull * s->config.min_echo_rx_us, *used_ns = &s->echo.peer_limiter_ns;
    if (*used_ns < now_ns)
        *used_ns = now_ns;
    if (*used_ns - now_ns >= PEER_ECHO_BURST * each_ns)
        return false;
    *used_ns += each_ns;
    return true;
}

/*
 * Find the session of the peer that sent an echo. An echo is normally addressed to its sender. FRR
 * addresses IPv6 echoes to this host instead, so in that case swap the addresses in `head` for the
 * return trip.
 */
static struct sl_bfd_session *find_sender(const struct sl_bfd_sessions *t,
                                          struct sl_bfd_echo_head *head)
{
    struct sl_bfd_session *s = sl_bfd_find_neighbor(t, head->to.ip);
    if (s != NULL)
        return s;
    s = sl_bfd_find_neighbor(t, head->from.ip);
    if (s == NULL || !sl_bfd_matches_local_address(&s->config.path, head->to.ip))
        return NULL;
    const struct sl_endpoint from = head->from;
    head->from = head->to;
    head->to = from;
    return s;
}

static enum sl_bfd_drop loop_back_echo(struct sl_bfd_sessions *t, const uint8_t *bytes,
                                       uint32_t length_bytes, struct sl_bfd_echo_head head,
                                       uint64_t now_ns)
{
    struct sl_buffer buffer;
    struct sl_bfd_session *s = find_sender(t, &head);
    if (s == NULL)
        return SL_BFD_DROP_NO_SESSION;
    if (head.ttl != SL_BFD_TTL_DIRECT)
        return SL_BFD_DROP_TTL;
    if (s->status.state == SL_BFD_ADMIN_DOWN)
        return SL_BFD_DROP_ADMIN_DOWN;
    if (s->config.min_echo_rx_us == 0 || t->host.send_echo == NULL)
        return SL_BFD_DROP_ECHO_OFF;
    if (!admit_peer_echo(s, now_ns))
        return SL_BFD_DROP_ECHO_FAST;
    if (!t->host.alloc_buffer(t->host.context, &buffer))
        return SL_BFD_ACCEPTED; /* the host counts the allocation failure */
    head.ttl--;                 /* FRR recognizes returned packets by their TTL */
    head.interface = s->config.path.interface;
    memcpy(buffer.bytes, bytes, length_bytes);
    t->host.send_echo(t->host.context, &buffer, length_bytes, s->config.path.remote, &head);
    return SL_BFD_ACCEPTED;
}

enum sl_bfd_drop sl_bfd_receive_echo(struct sl_bfd_sessions *t, const uint8_t *bytes,
                                     uint32_t length_bytes, const struct sl_bfd_echo_head *head,
                                     uint64_t now_ns)
{
    if (length_bytes > SL_BFD_PACKET_BYTES_MAX)
        return SL_BFD_DROP_LENGTH;
    struct sl_bfd_session *s = find_originating_session(t, bytes, length_bytes);
    if (s == NULL)
        return loop_back_echo(t, bytes, length_bytes, *head, now_ns);
    return head->ttl >= TTL_BACK_MIN
               ? handle_returned_echo(t, s, sl_be32_load(bytes + NUMBER_AT), now_ns)
               : SL_BFD_DROP_TTL;
}
