/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Bidirectional Forwarding Detection, asynchronous mode (RFC 5880; over one hop RFC 5881, over
 * several RFC 5883): a table of sessions. One thread. Time comes in with each call and never goes
 * back.
 *
 * The host first hands over the packets that wait, with sl_bfd_receive(), then calls sl_bfd_fire()
 * when the deadline has come: a packet that waits in a queue does not count as received. If the
 * host comes late, this node stood still, and may have lost packets: that time does not count as
 * silence of others.
 *
 * A neighbor that asks for demand mode gets it (6.6); this side never asks for it.
 *
 * Echo packets (6.4) are addressed to their own sender, whose neighbor returns them as a router
 * does, without its BFD. This side's echo packets decide a session's state only once one has come
 * back, because a neighbor that allows them may still not forward them. From then on control
 * packets of the other side are needed once a second only (6.8.3).
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/api/host.h"
#include "lib/modules/bfd/filter.h"
#include "lib/modules/bfd/session.h"

__BEGIN_DECLS

#define SL_BFD_SLOW_US  1000000 /* least interval of a session that is not up (6.8.3) */
#define SL_BFD_FIRE_MAX 64      /* timers that one call fires */
#define SL_BFD_LATE_NS  1000000 /* the host may be this late without a stall being assumed */
#define SL_BFD_RETRY_NS 1000000

struct sl_bfd_sessions; /* opaque, in the arena */

/* Functions that the program provides. They must not call back into the table. */
struct sl_bfd_host {
    void *context;
    /* Lends an empty buffer of SL_BFD_PACKET_BYTES_MAX at least. false: none is free now; a
     * periodic packet is tried again after SL_BFD_RETRY_NS. */
    bool (*lend)(void *context, struct sl_buffer *buffer);
    /* Sends a packet with TTL 255 and takes the buffer back. */
    void (*send)(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                 const struct sl_bfd_path *path, uint16_t source_port);
    /* Sends an echo packet, which goes to the neighbor at `remote` whatever its own address says.
     * NULL: there are no echo packets. */
    void (*send_echo)(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                      const uint8_t remote[16], const struct sl_bfd_echo_head *head);
    /* The session's state has changed, or the other side has sent new values. */
    void (*changed)(void *context, const struct sl_bfd_status *status);
    /* The session came up or went down, also if it is removed here. NULL: not needed. */
    void (*turned)(void *context, const struct sl_bfd_turn *turn);
};

/* Returns NULL if the arena is dry or too small. secret: the key of all random numbers. */
struct sl_bfd_sessions *sl_bfd_sessions_create(struct sl_arena *arena, uint32_t capacity,
                                               const struct sl_bfd_host *host,
                                               struct sl_hash_key secret);

/* Adds a session, or changes the one with this discriminator. A session of the same path gets a new
   discriminator and stays as it is (6.3), so that it survives a restart of the program that chose
   it. `any` local address is the same path as one that is known. 0; -EINVAL: a value that is not
   allowed; -ENOSPC. */
int sl_bfd_set(struct sl_bfd_sessions *sessions, const struct sl_bfd_config *config,
               uint64_t now_ns);

/* The session goes on as it is under another discriminator and place. Nothing happens if there is
 * none, or if another one has that discriminator. */
void sl_bfd_renumber(struct sl_bfd_sessions *sessions, uint32_t discriminator, uint32_t other,
                     uint32_t place, uint64_t now_ns);

/* Switches the session off, notifies the host and the other side, and forgets it. Nothing happens
 * if there is none. */
void sl_bfd_remove(struct sl_bfd_sessions *sessions, uint32_t discriminator, uint64_t now_ns);

/* NULL: there is none. Valid until the next call. */
const struct sl_bfd_status *sl_bfd_status(const struct sl_bfd_sessions *sessions,
                                          uint32_t discriminator);

/* The discriminator of the session with this very path; 0: there is none. */
uint32_t sl_bfd_find(const struct sl_bfd_sessions *sessions, const struct sl_bfd_path *path);

/* path: the packet's addresses, interface and port. ttl: with which it came.
 *
 * If the other side is up under the discriminator of a session that has sent nothing yet, the
 * session is up, too: this host had it before a restart. The other side has received that session's
 * packets within its Detection Time, and will soon report it if they stop. */
enum sl_bfd_drop sl_bfd_receive(struct sl_bfd_sessions *sessions, const uint8_t *bytes,
                                uint32_t length_bytes, const struct sl_bfd_path *path, uint8_t ttl,
                                uint64_t now_ns);

/* Like sl_bfd_receive(), for a packet to SL_BFD_PORT_ECHO: one of this side's own, or a
 * neighbor's, which is returned if it is at most SL_BFD_PACKET_BYTES_MAX long. */
enum sl_bfd_drop sl_bfd_receive_echo(struct sl_bfd_sessions *sessions, const uint8_t *bytes,
                                     uint32_t length_bytes, const struct sl_bfd_echo_head *head,
                                     uint64_t now_ns);

/* Reports a stall of `lost_ns` that had another cause than late calls, such as a queue that nobody
 * read. That time does not count as silence of others. */
void sl_bfd_excuse(struct sl_bfd_sessions *sessions, uint64_t lost_ns);

/* The host is running but fires later on purpose, so its delay does not count as a stall. */
void sl_bfd_note_time(struct sl_bfd_sessions *sessions, uint64_t now_ns);

/* The filter for the threads that receive packets. Its address is constant. */
const struct sl_bfd_filter *sl_bfd_filter(const struct sl_bfd_sessions *sessions);

/* When sl_bfd_fire() is to be called next; UINT64_MAX: never. */
uint64_t sl_bfd_deadline_ns(const struct sl_bfd_sessions *sessions);

/* Fires what is due, up to SL_BFD_FIRE_MAX timers. */
void sl_bfd_fire(struct sl_bfd_sessions *sessions, uint64_t now_ns);

__END_DECLS
