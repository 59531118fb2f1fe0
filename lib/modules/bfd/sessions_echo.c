/* SPDX-License-Identifier: BSD-3-Clause */
/* Echo packets (RFC 5880, 6.4, 6.8.5 and 6.8.9; RFC 5881, 4). */
#include "lib/base/bytes.h"
#include "lib/base/macros.h"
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
static uint32_t negotiated_echo_us(const struct sl_bfd_sessions *table,
                                   const struct sl_bfd_session *session)
{
    const struct sl_bfd_path path = sl_bfd_tx_path(session);
    uint32_t own_us = session->config.echo_tx_us, other_us = session->status.remote.min_echo_rx_us;
    if (table->host.send_echo == NULL || path.is_multihop || session->status.state != SL_BFD_UP ||
        own_us == 0 || other_us == 0 || sl_ip_is_link_local(path.local) ||
        sl_bfd_uses_restart_timers(table, session))
        return 0;
    return SL_MAX(own_us, other_us);
}

/* Until the first echo returns, send echoes at intervals of at least SL_BFD_SLOW_US. */
bool sl_bfd_schedule_echo(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                          uint64_t now_ns)
{
    uint32_t allowed = negotiated_echo_us(table, session), interval = allowed;
    if (allowed == 0 || session->status.echo_us != 0)
        session->status.echo_us = allowed;
    else if (interval < SL_BFD_SLOW_US)
        interval = SL_BFD_SLOW_US;
    if (interval != session->echo.interval_us) {
        session->echo.interval_us = interval;
        session->echo.due_ns = now_ns; /* send the first echo at the new interval immediately */
        if (interval == 0)
            sl_timer_cancel(&table->timers, &session->echo.timer);
        else
            sl_timer_set(&table->timers, &session->echo.timer, now_ns);
    }
    return session->status.echo_us != 0;
}

static uint64_t compute_echo_tag(const struct sl_bfd_sessions *table, const uint8_t *packet)
{
    return sl_hash(&table->filter.key, packet, TAG_AT);
}

static void send_echo(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                      uint64_t now_ns)
{
    const struct sl_bfd_path path = sl_bfd_tx_path(session);
    const struct sl_endpoint own = sl_endpoint_v6(path.local, SL_BFD_PORT_ECHO);
    const struct sl_bfd_echo_head head = {.from = own,
                                          .to = own,
                                          .ttl = SL_BFD_TTL_DIRECT,
                                          .interface = session->config.path.interface};
    struct sl_buffer buffer;
    if (!table->host.alloc_buffer(table->host.context, &buffer)) {
        session->echo.due_ns = now_ns + SL_BFD_RETRY_NS;
        session->echo.last_rx_ns += SL_BFD_RETRY_NS; /* do not count a local TX failure as loss */
        return;
    }
    session->echo.due_ns = now_ns + sl_bfd_jittered_ns(table, session->echo.interval_us);
    sl_be32_store(buffer.bytes, session->status.discriminator);
    sl_be32_store(buffer.bytes + NUMBER_AT, ++session->echo.sent);
    sl_be64_store(buffer.bytes + TAG_AT, compute_echo_tag(table, buffer.bytes));
    session->status.echo_sent.packets++;
    session->status.echo_sent.bytes += ECHO_BYTES;
    table->host.send_echo(table->host.context, &buffer, ECHO_BYTES, path.remote, &head);
}

/* Return the Echo detection deadline, or UINT64_MAX if Echo is not active. */
static uint64_t echo_deadline_ns(const struct sl_bfd_sessions *table,
                                 const struct sl_bfd_session *session)
{
    const struct sl_bfd_echo *echo = &session->echo;
    uint64_t detection_ns = 1000ull * session->config.detect_multiplier * session->status.echo_us;
    return detection_ns != 0
               ? echo->last_rx_ns + detection_ns + table->stalled_ns - echo->stalled_ns
               : UINT64_MAX;
}

void sl_bfd_on_echo_timer(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                          uint64_t now_ns)
{
    if (now_ns >= echo_deadline_ns(table, session)) {
        sl_bfd_set_state(table, session, SL_BFD_DOWN, SL_BFD_DIAGNOSTIC_ECHO_FAILED, now_ns);
        sl_bfd_send(table, session, now_ns);
        return;
    }
    if (now_ns >= session->echo.due_ns)
        send_echo(table, session, now_ns);
    uint64_t end_ns = echo_deadline_ns(table, session);
    sl_timer_set(&table->timers, &session->echo.timer, SL_MIN(end_ns, session->echo.due_ns));
}

static struct sl_bfd_session *find_originating_session(const struct sl_bfd_sessions *table,
                                                       const uint8_t *bytes, uint32_t length_bytes)
{
    if (length_bytes != ECHO_BYTES ||
        sl_be64_load(bytes + TAG_AT) != compute_echo_tag(table, bytes))
        return NULL;
    uint32_t slot = sl_slot_map_find(&table->by_discriminator, sl_be32_load(bytes));
    return slot != SL_ENTRY_NONE ? &table->all[slot] : NULL;
}

static enum sl_bfd_drop handle_returned_echo(struct sl_bfd_sessions *table,
                                             struct sl_bfd_session *session, uint32_t number,
                                             uint64_t now_ns)
{
    struct sl_bfd_echo *echo = &session->echo;
    uint32_t ahead = number - echo->received; /* modulo 2^32 */
    if (echo->interval_us == 0 || ahead == 0 || ahead > echo->sent - echo->received)
        return SL_BFD_DROP_ECHO_OLD;
    sl_bfd_advance_clock(table, now_ns);
    echo->received = number;
    echo->last_rx_ns = now_ns;
    echo->stalled_ns = table->stalled_ns;
    session->status.echo_received.packets++;
    session->status.echo_received.bytes += ECHO_BYTES;
    if (session->status.echo_us == 0) {
        session->status.echo_us = negotiated_echo_us(table, session);
        sl_bfd_set_intervals(table, session, now_ns);
    }
    return SL_BFD_ACCEPTED;
}

/* ---- Loopback of the peer's echoes ---- */

/* Rate-limit the peer's echoes, allowing for 25% jitter (6.8.9). */
static bool admit_peer_echo(struct sl_bfd_session *session, uint64_t now_ns)
{
    const uint64_t each_ns = 750ull * session->config.min_echo_rx_us;
    if (sl_rate_debt_ns(&session->echo.peer_limiter, now_ns) >= PEER_ECHO_BURST * each_ns)
        return false;
    sl_rate_charge(&session->echo.peer_limiter, now_ns, each_ns);
    return true;
}

/*
 * Find the session of the peer that sent an echo. An echo is normally addressed to its sender. FRR
 * addresses IPv6 echoes to this host instead, so in that case swap the addresses in `head` for the
 * return trip.
 */
static struct sl_bfd_session *find_sender(const struct sl_bfd_sessions *table,
                                          struct sl_bfd_echo_head *head)
{
    struct sl_bfd_session *session = sl_bfd_find_neighbor(table, head->to.ip, head->interface);
    if (session != NULL)
        return session;
    session = sl_bfd_find_neighbor(table, head->from.ip, head->interface);
    if (session == NULL || !sl_bfd_matches_local_address(&session->config.path, head->to.ip))
        return NULL;
    const struct sl_endpoint from = head->from;
    head->from = head->to;
    head->to = from;
    return session;
}

static enum sl_bfd_drop loop_back_echo(struct sl_bfd_sessions *table, const uint8_t *bytes,
                                       uint32_t length_bytes, struct sl_bfd_echo_head head,
                                       uint64_t now_ns)
{
    struct sl_buffer buffer;
    struct sl_bfd_session *session = find_sender(table, &head);
    if (session == NULL)
        return SL_BFD_DROP_NO_SESSION;
    if (head.ttl != SL_BFD_TTL_DIRECT)
        return SL_BFD_DROP_TTL;
    if (session->status.state == SL_BFD_ADMIN_DOWN)
        return SL_BFD_DROP_ADMIN_DOWN;
    if (session->config.min_echo_rx_us == 0 || table->host.send_echo == NULL)
        return SL_BFD_DROP_ECHO_OFF;
    if (!admit_peer_echo(session, now_ns))
        return SL_BFD_DROP_ECHO_FAST;
    if (!table->host.alloc_buffer(table->host.context, &buffer))
        return SL_BFD_ACCEPTED; /* the host counts the allocation failure */
    head.ttl--;                 /* FRR recognizes returned packets by their TTL */
    head.interface = session->config.path.interface;
    memcpy(buffer.bytes, bytes, length_bytes);
    table->host.send_echo(table->host.context, &buffer, length_bytes, session->config.path.remote,
                          &head);
    return SL_BFD_ACCEPTED;
}

enum sl_bfd_drop sl_bfd_receive_echo(struct sl_bfd_sessions *table, const uint8_t *bytes,
                                     uint32_t length_bytes, const struct sl_bfd_echo_head *head,
                                     uint64_t now_ns)
{
    if (length_bytes > SL_BFD_PACKET_BYTES_MAX)
        return SL_BFD_DROP_LENGTH;
    struct sl_bfd_session *session = find_originating_session(table, bytes, length_bytes);
    if (session == NULL)
        return loop_back_echo(table, bytes, length_bytes, *head, now_ns);
    return head->ttl >= TTL_BACK_MIN
               ? handle_returned_echo(table, session, sl_be32_load(bytes + NUMBER_AT), now_ns)
               : SL_BFD_DROP_TTL;
}
