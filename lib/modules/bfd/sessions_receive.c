/* SPDX-License-Identifier: BSD-3-Clause */
/* Packets that come in (RFC 5880, 6.8.6). */
#include <string.h>

#include "lib/modules/bfd/sessions_private.h"

/* A router may see packets for others, whose discriminators are not ours. */
static struct sl_bfd_session *select(const struct sl_bfd_sessions *t,
                                     const struct sl_bfd_packet *packet,
                                     const struct sl_bfd_path *path)
{
    if (packet->your_discriminator == 0)
        return sl_bfd_find_path(t, path);
    uint32_t place = sl_slot_map_find(&t->by_discriminator, packet->your_discriminator);
    if (place == SL_ENTRY_NONE)
        return NULL;
    const struct sl_bfd_path *own = &t->all[place].config.path;
    bool is_ours = own->is_multihop == path->is_multihop && sl_bfd_is_local(own, path->local);
    return is_ours ? &t->all[place] : NULL;
}

/* Over several hops anybody can send in a neighbour's name (RFC 5883, 6). A sender that knows our
 * discriminator has seen our packets. A neighbour that restarted is ignored for a Detection Time,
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
        sl_bfd_pace(t, s, now_ns);
    }
    if (is_poll)
        sl_bfd_send_final(t, s);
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
    s->stood_still_ns = t->stood_still_ns;
    memcpy(s->heard_at, path->local, sizeof(s->heard_at));
    resume(s, &packet);
    bool is_news = learn(s, &packet);
    sl_bfd_poll_heard(s, packet.final);
    if (s->status.state == SL_BFD_ADMIN_DOWN) {
        sl_bfd_pace(t, s, now_ns);
        return SL_BFD_DROP_ADMIN_DOWN;
    }
    answer(t, s, packet.poll, is_news, now_ns);
    return SL_BFD_TAKEN;
}
