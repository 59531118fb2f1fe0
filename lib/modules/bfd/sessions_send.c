/* SPDX-License-Identifier: BSD-3-Clause */
/* Packets that go out (RFC 5880, 6.8.7). */
#include "lib/modules/bfd/sessions_private.h"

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

void sl_bfd_send_final(struct sl_bfd_sessions *t, struct sl_bfd_session *s)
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
