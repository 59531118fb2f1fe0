/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/bfd/restart.h"

#include "lib/modules/bfd/sessions_private.h"

/* ---- Before the restart ---- */

/* These loops can scan every slot, because a free slot is in the AdminDown state. */
static void announce_restart(struct sl_bfd_sessions *table, uint64_t now_ns)
{
    table->is_restarting = true;
    for (uint32_t i = 0; i < table->by_discriminator.capacity; i++) {
        struct sl_bfd_session *session = &table->all[i];
        if (session->status.state != SL_BFD_UP)
            continue;
        /* Force a Poll Sequence even if only the Echo interval changes, to get a confirmation. */
        session->desired_min_tx_us = 0;
        sl_bfd_set_intervals(table, session, now_ns);
        sl_timer_set(&table->timers, &session->send_timer, now_ns);
    }
}

bool sl_bfd_prepare_restart(struct sl_bfd_sessions *table, uint64_t now_ns)
{
    if (!table->is_restarting)
        announce_restart(table, now_ns);
    for (uint32_t i = 0; i < table->by_discriminator.capacity; i++) {
        const struct sl_bfd_session *session = &table->all[i];
        if (session->status.state == SL_BFD_UP && (session->poll.running || session->poll.wanted))
            return false;
    }
    return true;
}

/* Skip sessions that are still resuming, so that repeated restarts cannot hide a dead peer. */
uint32_t sl_bfd_save_sessions(const struct sl_bfd_sessions *table, struct sl_bfd_saved_session *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < table->by_discriminator.capacity; i++) {
        const struct sl_bfd_session *session = &table->all[i];
        if (session->status.state != SL_BFD_UP || sl_bfd_is_resuming(session))
            continue;
        out[count++] = (struct sl_bfd_saved_session){
            .path = sl_bfd_tx_path(session),
            .discriminator = session->status.discriminator,
            .rx_us = session->rx_us,
            .source_port = session->source_port,
            .remote = session->status.remote,
            .auth = session->auth,
        };
    }
    return count;
}

/* ---- After the restart ---- */

void sl_bfd_restore_sessions(struct sl_bfd_sessions *table, struct sl_bfd_saved_session *saved,
                             uint32_t count, uint64_t until_ns)
{
    table->saved = saved;
    table->saved_count = count;
    table->resume_until_ns = until_ns;
}

/* An interface of 0 on either side matches, because the restart may add or remove a plane. */
static bool matches_saved_path(const struct sl_bfd_path *own, const struct sl_bfd_path *saved)
{
    return memcmp(own->remote, saved->remote, sizeof(own->remote)) == 0 &&
           own->is_multihop == saved->is_multihop &&
           (own->interface == 0 || saved->interface == 0 || own->interface == saved->interface) &&
           sl_bfd_matches_local_address(own, saved->local);
}

struct sl_bfd_saved_session *sl_bfd_find_saved_session(const struct sl_bfd_sessions *table,
                                                       const struct sl_bfd_path *path)
{
    for (uint32_t i = 0; i < table->saved_count; i++) {
        if (matches_saved_path(path, &table->saved[i].path))
            return &table->saved[i];
    }
    return NULL;
}

void sl_bfd_resume_saved_session(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                                 uint64_t now_ns)
{
    struct sl_bfd_saved_session *saved =
        now_ns < table->resume_until_ns ? sl_bfd_find_saved_session(table, &session->config.path)
                                        : NULL;
    if (saved == NULL)
        return;
    memcpy(session->learned_local, saved->path.local, sizeof(session->learned_local));
    session->rx_us = saved->rx_us;
    session->source_port = saved->source_port;
    session->status.remote = saved->remote;
    session->auth = saved->auth;
    *saved = table->saved[--table->saved_count];

    session->remote_state = SL_BFD_UP;
    session->last_rx_ns = now_ns;
    session->stalled_ns = table->stalled_ns;
    sl_bfd_set_state(table, session, SL_BFD_UP, SL_BFD_DIAGNOSTIC_NONE, now_ns);
    /* Always poll, because the configured intervals may have changed. */
    session->poll.running = true;
    sl_timer_set(&table->timers, &session->send_timer, now_ns);
}

bool sl_bfd_check_resumed_auth(struct sl_bfd_session *session, const uint8_t *bytes,
                               const struct sl_bfd_packet *packet)
{
    struct sl_bfd_auth_window window = {.sent = session->auth.sent};
    if (!sl_bfd_auth_check(&session->config.auth, &window, bytes, packet))
        return false;
    const int32_t ahead = (int32_t)(window.received - session->auth.received);
    const int32_t min_ahead = session->config.auth.type == SL_BFD_AUTH_METICULOUS_SHA1 ? 1 : 0;
    if (session->auth.received_known && ahead < min_ahead)
        return false;
    session->auth = window;
    return true;
}
