/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * BFD session table in asynchronous mode (RFC 5880), single-hop (RFC 5881) and multihop (RFC 5883).
 * It is single-threaded, and the caller supplies a monotonic time. Section numbers refer to RFC
 * 5880.
 *
 * Drain the RX queue with sl_bfd_receive() before calling sl_bfd_run_timers(). A late call is
 * treated as a local stall, which extends the Detection Time.
 *
 * Demand mode (6.6) is honored but never requested.
 *
 * Echo (6.4) is used for detection only after one echo has returned, because a peer may advertise
 * Echo without forwarding the packets. The peer's Control packets are then slowed to one per second
 * (6.8.3).
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/host/host.h"
#include "lib/modules/bfd/filter.h"
#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

#define SL_BFD_SLOW_US  1000000 /* minimum TX interval while not Up (6.8.3) */
#define SL_BFD_FIRE_MAX 64      /* maximum timers per call of sl_bfd_run_timers() */
#define SL_BFD_LATE_NS  1000000 /* timers that run later than this indicate a local stall */
#define SL_BFD_RETRY_NS 1000000

struct sl_bfd_sessions; /* opaque, in the arena */

/* Functions that the program provides. They must not call back into the table. */
struct sl_bfd_host {
    void *context;
    /*
     * Allocate a buffer of at least SL_BFD_PACKET_BYTES_MAX. If this returns false, a periodic
     * packet is retried after SL_BFD_RETRY_NS.
     */
    bool (*alloc_buffer)(void *context, struct sl_buffer *buffer);
    /* Send a packet with TTL 255 and free the buffer. */
    void (*send)(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                 const struct sl_bfd_path *path, uint16_t source_port);
    /*
     * Send an Echo packet with `remote` as the next hop, regardless of its destination address.
     * NULL disables Echo.
     */
    void (*send_echo)(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                      const uint8_t remote[16], const struct sl_bfd_echo_head *head);
    /*
     * Called when the session state changes. Also called when the peer's parameters change, except
     * for packets that arrive while the session is AdminDown.
     */
    void (*changed)(void *context, const struct sl_bfd_status *status);
    /* Optional. Called when a session enters or leaves Up, including on removal. */
    void (*on_transition)(void *context, const struct sl_bfd_transition *transition);
};

/*
 * Create a session table, or return NULL if the arena is too small or is only being sized. `secret`
 * seeds the random generator.
 */
struct sl_bfd_sessions *sl_bfd_sessions_create(struct sl_arena *arena, uint32_t capacity,
                                               const struct sl_bfd_host *host,
                                               struct sl_hash_key secret);

/*
 * Add a session or update the one with this discriminator. An existing session on the same path
 * adopts the new discriminator and keeps its state (6.3), so it survives a client restart. A
 * wildcard local address matches any. Return 0, -EINVAL, or -ENOSPC.
 */
int sl_bfd_add_or_update_session(struct sl_bfd_sessions *sessions,
                                 const struct sl_bfd_config *config, uint64_t now_ns);

/*
 * Change a session's discriminator and slot without changing its state. Does nothing if the session
 * does not exist or `other` is in use.
 */
void sl_bfd_change_discriminator(struct sl_bfd_sessions *sessions, uint32_t discriminator,
                                 uint32_t other, uint32_t slot, uint64_t now_ns);

/* Signal AdminDown to the host and the peer, and delete the session if it exists. */
void sl_bfd_remove_session(struct sl_bfd_sessions *sessions, uint32_t discriminator,
                           uint64_t now_ns);

/* Return a session's status, valid until the next call, or NULL if it does not exist. */
const struct sl_bfd_status *sl_bfd_status(const struct sl_bfd_sessions *sessions,
                                          uint32_t discriminator);

/* Return the discriminator of the session on `path`, or 0 if there is none. */
uint32_t sl_bfd_discriminator_for_path(const struct sl_bfd_sessions *sessions,
                                       const struct sl_bfd_path *path);

/*
 * Process a Control packet that arrived on `path` with `ttl`.
 *
 * If the peer is Up and uses the discriminator of a session that has not sent anything yet, that
 * session goes straight to Up. This resumes a session after a restart within the peer's Detection
 * Time.
 */
enum sl_bfd_drop sl_bfd_receive(struct sl_bfd_sessions *sessions, const uint8_t *bytes,
                                uint32_t length_bytes, const struct sl_bfd_path *path, uint8_t ttl,
                                uint64_t now_ns);

/*
 * Process an Echo packet. A peer's packet is looped back if it is at most SL_BFD_PACKET_BYTES_MAX
 * long.
 */
enum sl_bfd_drop sl_bfd_receive_echo(struct sl_bfd_sessions *sessions, const uint8_t *bytes,
                                     uint32_t length_bytes, const struct sl_bfd_echo_head *head,
                                     uint64_t now_ns);

/*
 * Extend all detection timers by a stall that the table cannot detect, such as an unpolled RX
 * queue.
 */
void sl_bfd_report_stall(struct sl_bfd_sessions *sessions, uint64_t lost_ns);

/*
 * Advance the clock without running timers, and account for any stall since the last call. While
 * deliberately delaying the timers, call this at least every SL_BFD_LATE_NS so that the delay is
 * not treated as a stall.
 */
void sl_bfd_advance_clock(struct sl_bfd_sessions *sessions, uint64_t now_ns);

/* Return the Bloom filter with which RX threads discard unrelated packets. It never moves. */
const struct sl_bfd_filter *sl_bfd_filter(const struct sl_bfd_sessions *sessions);

/* Return when to call sl_bfd_run_timers() next, or UINT64_MAX if no timer is set. */
uint64_t sl_bfd_deadline_ns(const struct sl_bfd_sessions *sessions);

/* Run up to SL_BFD_FIRE_MAX expired timers. */
void sl_bfd_run_timers(struct sl_bfd_sessions *sessions, uint64_t now_ns);

__END_DECLS
