/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The table's inside. Names in comments, such as bfd.DesiredMinTxInterval, are those of RFC 5880,
 * 6.8.1. */
#include <string.h>

#include "lib/base/random.h"
#include "lib/base/slot_map.h"
#include "lib/base/timers.h"
#include "lib/modules/bfd/sessions.h"

enum sl_bfd_timer { SL_BFD_TIMER_SEND, SL_BFD_TIMER_DETECT, SL_BFD_TIMER_ECHO };

/* A Poll Sequence (6.5). Changes that come during one need another; before that begins, a packet
 * without the Final bit must come, so that each Final has one meaning (6.8.3). */
struct sl_bfd_poll {
    bool running;      /* our periodic packets ask for a Final */
    bool wanted;       /* another one is to follow */
    bool ended_lately; /* no packet without Final came since the last sequence ended */
};

struct sl_bfd_echo {
    uint32_t interval_us; /* between two echo packets, before jitter; 0: none are due */
    uint32_t sent, heard; /* numbers of the last echo packet sent, and of the last that came back */
    uint64_t due_ns;      /* when the next one is due */
    uint64_t heard_ns;    /* when one came back last */
    uint64_t stalled_ns;  /* the table's stalled_ns at heard_ns */
    uint64_t theirs_ns;   /* the other side has used up its rate until then */
    struct sl_timer timer;
};

struct sl_bfd_session {
    struct sl_bfd_status status;
    struct sl_bfd_config config;
    uint8_t remote_state;        /* enum sl_bfd_state */
    uint8_t heard_at[16];        /* the address to which the other side sends; zeros: not known */
    uint32_t desired_min_tx_us;  /* bfd.DesiredMinTxInterval, as sent in packets */
    uint32_t required_min_rx_us; /* bfd.RequiredMinRxInterval, as sent in packets */
    uint32_t tx_us, rx_us;       /* the two intervals in force: some changes wait for a Final */
    uint32_t interval_us;        /* between two of our packets, before jitter; 0: none are due */
    uint64_t turned_ns;          /* when it came up or went down last, or began */
    uint64_t sent_ns;            /* the last packet that was no answer */
    uint64_t heard_ns;           /* the last packet that was not discarded */
    uint64_t detection_ns;       /* the Detection Time (6.8.4) */
    uint64_t stalled_ns;         /* the table's stalled_ns at heard_ns */
    struct sl_bfd_poll poll;
    struct sl_bfd_auth_window auth;
    struct sl_bfd_echo echo;
    struct sl_timer send_timer;
    struct sl_timer detect_timer; /* may fire early: packets do not move it */
    uint16_t source_port;
    uint32_t next; /* next session with the same hash of the remote address */
};

struct sl_bfd_sessions {
    struct sl_bfd_host host;
    struct sl_random random;
    struct sl_timers timers;
    struct sl_bfd_filter filter;
    struct sl_slot_map by_discriminator; /* its entries are places in `all` */
    struct sl_bfd_session *all;
    uint32_t *by_address; /* first session of each hash of a remote address */
    uint32_t address_mask;
    uint64_t stalled_ns; /* time that the host lost, summed up */
    uint64_t called_ns;  /* the last call that brought the time */
};

static inline bool sl_bfd_has_any_local(const struct sl_bfd_path *path)
{
    static const uint8_t any[16] = {0};
    return memcmp(path->local, any, sizeof(any)) == 0;
}

/* Whether packets to that address are this session's. */
static inline bool sl_bfd_is_local(const struct sl_bfd_path *own, const uint8_t address[16])
{
    return sl_bfd_has_any_local(own) || memcmp(own->local, address, sizeof(own->local)) == 0;
}

/* The session with the neighbor at this address, over one hop; NULL: there is none. */
struct sl_bfd_session *sl_bfd_find_neighbor(const struct sl_bfd_sessions *t,
                                            const uint8_t remote[16]);

/* Moves to a state, with the intervals that belong to it, and notifies the host. The caller sends a
 * packet. */
void sl_bfd_enter(struct sl_bfd_sessions *t, struct sl_bfd_session *s, enum sl_bfd_state state,
                  enum sl_bfd_diagnostic diagnostic, uint64_t now_ns);

/* Applies the configured intervals, as far as the state allows it. */
void sl_bfd_set_intervals(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns);

/* Sends a periodic packet now instead of later. */
void sl_bfd_send(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns);

/* Where the session's packets come from and go to. */
struct sl_bfd_path sl_bfd_path_out(const struct sl_bfd_session *s);

/* Decides anew whether echo packets are due, and how often. Returns whether they decide the
 * session's state. */
bool sl_bfd_plan_echo(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns);

/* Sends the next echo packet, or finds out that too many are missing. */
void sl_bfd_fire_echo(struct sl_bfd_sessions *t, struct sl_bfd_session *s, uint64_t now_ns);

/* One of our intervals, with jitter. */
uint64_t sl_bfd_jittered_ns(struct sl_bfd_sessions *t, uint32_t interval_us);
