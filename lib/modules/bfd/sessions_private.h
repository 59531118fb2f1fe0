/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Internals of the BFD session table. Names such as bfd.DesiredMinTxInterval are from RFC 5880,
 * 6.8.1.
 */
#include <string.h>

#include "lib/base/random.h"
#include "lib/base/rate_limiter.h"
#include "lib/base/slot_map.h"
#include "lib/base/timers.h"
#include "lib/modules/bfd/restart.h"
#include "lib/modules/bfd/sessions.h"

enum sl_bfd_timer { SL_BFD_TIMER_SEND, SL_BFD_TIMER_DETECT, SL_BFD_TIMER_ECHO };

/*
 * Poll Sequence state (6.5). A change during a sequence requires another one. It starts only after
 * a packet without the Final bit, so that each Final is unambiguous (6.8.3).
 */
struct sl_bfd_poll {
    bool running;        /* periodic packets carry the Poll bit */
    bool wanted;         /* another sequence is pending */
    bool has_just_ended; /* a Poll Sequence ended, and only Final packets have arrived since */
};

struct sl_bfd_echo {
    uint32_t interval_us;    /* Echo TX interval before jitter, or 0 if Echo is off */
    uint32_t sent, received; /* last sequence numbers sent and returned */
    uint64_t due_ns;
    uint64_t last_rx_ns;
    uint64_t stalled_ns;                 /* snapshot of sl_bfd_sessions.stalled_ns at last_rx_ns */
    struct sl_rate_limiter peer_limiter; /* for the peer's echoes */
    struct sl_timer timer;
};

struct sl_bfd_session {
    struct sl_bfd_status status;
    struct sl_bfd_config config;
    uint8_t remote_state;        /* enum sl_bfd_state */
    uint8_t learned_local[16];   /* destination address of the peer's packets, or zeros */
    uint32_t desired_min_tx_us;  /* bfd.DesiredMinTxInterval, as sent in packets */
    uint32_t required_min_rx_us; /* bfd.RequiredMinRxInterval, as sent in packets */
    uint32_t tx_us, rx_us;       /* intervals in effect; some changes apply only after a Final */
    uint32_t interval_us;        /* TX interval before jitter, or 0 if not sending */
    uint64_t transition_ns;      /* time of creation or of the last up/down transition */
    uint64_t sent_ns;            /* when the last Control packet other than a Final was sent */
    uint64_t last_rx_ns;         /* when the last valid Control packet arrived */
    uint64_t detection_ns;       /* the Detection Time (6.8.4) */
    uint64_t stalled_ns;         /* snapshot of sl_bfd_sessions.stalled_ns at last_rx_ns */
    struct sl_bfd_poll poll;
    struct sl_bfd_auth_window auth;
    struct sl_bfd_echo echo;
    struct sl_timer send_timer;
    struct sl_timer detect_timer; /* rearmed lazily, so it may fire early */
    uint16_t source_port;
    uint32_t next; /* next session with the same hash of the remote address */
};

struct sl_bfd_sessions {
    struct sl_bfd_host host;
    struct sl_random random;
    struct sl_timers timers;
    struct sl_bfd_filter filter;
    struct sl_slot_map by_discriminator; /* maps to indexes in `all` */
    struct sl_bfd_session *all;
    uint32_t *by_address; /* hash chains, keyed by remote address */
    uint32_t address_mask;
    uint64_t stalled_ns; /* cumulative local stall time */
    uint64_t called_ns;  /* time of the last clock update */

    bool is_restarting;                 /* sl_bfd_prepare_restart() was called */
    struct sl_bfd_saved_session *saved; /* sessions from before a restart, not yet resumed */
    uint32_t saved_count;
    uint64_t resume_until_ns;
};

/* Return true if the session was resumed after a restart and still awaits its first packet. */
static inline bool sl_bfd_is_resuming(const struct sl_bfd_session *session)
{
    return session->status.state == SL_BFD_UP && session->status.received.packets == 0;
}

/*
 * Return true if the session uses a long TX interval, without Echo, for a restart. This lasts until
 * the peer responds to the new process. The link may still be coming up, and sending at the full
 * rate would move the authentication sequence number out of the peer's window.
 */
static inline bool sl_bfd_uses_restart_timers(const struct sl_bfd_sessions *table,
                                              const struct sl_bfd_session *session)
{
    return table->is_restarting || sl_bfd_is_resuming(session);
}

static inline bool sl_bfd_has_wildcard_local(const struct sl_bfd_path *path)
{
    static const uint8_t any[16] = {0};
    return memcmp(path->local, any, sizeof(any)) == 0;
}

/* Return true if `address` matches the path's local address or wildcard. */
static inline bool sl_bfd_matches_local_address(const struct sl_bfd_path *own,
                                                const uint8_t address[16])
{
    return sl_bfd_has_wildcard_local(own) || memcmp(own->local, address, sizeof(own->local)) == 0;
}

/* Return the single-hop session with this peer on this interface, or NULL. */
struct sl_bfd_session *sl_bfd_find_neighbor(const struct sl_bfd_sessions *table,
                                            const uint8_t remote[16], uint32_t interface);

/* Change state, update the intervals, and notify the host. The caller sends the packet. */
void sl_bfd_set_state(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                      enum sl_bfd_state state, enum sl_bfd_diagnostic diagnostic, uint64_t now_ns);

/*
 * Recompute the TX and RX intervals from the configuration and the session state, and start a Poll
 * Sequence if the advertised values change.
 */
void sl_bfd_set_intervals(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                          uint64_t now_ns);

/*
 * Send a Control packet now and restart the TX timer. A passive session sends nothing while its
 * peer is unknown.
 */
void sl_bfd_send(struct sl_bfd_sessions *table, struct sl_bfd_session *session, uint64_t now_ns);

/* Return the path for outgoing packets, with a wildcard local address resolved. */
struct sl_bfd_path sl_bfd_tx_path(const struct sl_bfd_session *session);

/* Update the Echo interval and timer. Return true if Echo is used for failure detection. */
bool sl_bfd_schedule_echo(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                          uint64_t now_ns);

/* Handle the Echo timer: send the next echo, or bring the session down on timeout. */
void sl_bfd_on_echo_timer(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                          uint64_t now_ns);

/* Bring a new session Up if it was saved before a restart. */
void sl_bfd_resume_saved_session(struct sl_bfd_sessions *table, struct sl_bfd_session *session,
                                 uint64_t now_ns);

/*
 * Authenticate the first packet of a resumed session. The peer kept sending during the restart, so
 * its sequence number may be beyond the usual window. Earlier numbers are still replays.
 */
bool sl_bfd_check_resumed_auth(struct sl_bfd_session *session, const uint8_t *bytes,
                               const struct sl_bfd_packet *packet);

/* Apply jitter to an interval and return it in ns. */
uint64_t sl_bfd_jittered_ns(struct sl_bfd_sessions *table, uint32_t interval_us);
