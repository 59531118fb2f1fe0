/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* One client's session: its requests in, its responses out, without sockets. Control thread. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/node_access.h"
#include "ports/control/protocol.h"

__BEGIN_DECLS

/* While more bytes than this wait for a client, its events stay in the node. */
#define SL_CONTROL_OUTPUT_BYTES 65536u

struct sl_control_output {
    uint8_t *bytes;
    size_t at, end, room; /* at..end waits to be sent */
};

enum sl_control_end {
    SL_CONTROL_OPEN,
    SL_CONTROL_END_PROTOCOL, /* it broke the protocol: ends after the output */
    SL_CONTROL_END_SLOW,     /* it missed events that the node had to forget: ends now */
    SL_CONTROL_END_MEMORY,   /* ends now */
};

struct sl_control_pending;

/* Soft state that the client watches. */
struct sl_control_watch {
    struct sl_node_watch *changes; /* NULL: none */
    bool is_listing;               /* present keys are still being sent */
    struct sl_soft_query query;    /* the selection, and the list's position */
};

struct sl_control_session {
    uint32_t uid, pid;      /* the client's, from the kernel */
    bool may_change;        /* may change the node; otherwise it may only read */
    bool is_reserved;       /* its slot is reserved for short requests */
    uint64_t refused_types; /* a bit for each type of request that this node does not serve */
    struct sl_control_output output;
    enum sl_control_end end;
    bool greeted;
    bool streaming; /* answers WATCH, CAPTURE, or EVENTS until none is left and `follow` is false */
    bool follow;
    bool counted; /* an event was sent: from now on, a gap shows that the client is too slow */
    uint32_t stream_id;
    struct sl_event_cursor cursor;
    struct sl_control_watch watch;
    struct sl_capture *capture;         /* the capture whose packets the client gets; NULL: none */
    struct sl_control_pending *pending; /* command under way; further requests wait for it */
};

/* Answers the first request in these bytes. Returns its length; 0: it is not complete. A request
   that is too long ends the session. */
size_t sl_control_session_take(struct sl_control_session *session,
                               const struct sl_node_access *node, const void *bytes, size_t count);

/* Adds new events, or changes that are watched, to the output as long as they fit. */
void sl_control_session_pump(struct sl_control_session *session, const struct sl_node_access *node);

/* A response without payload; status: 0 or -errno. */
void sl_control_session_respond(struct sl_control_session *session, uint32_t for_id, int status);

/* A response with a payload; flags: SL_CONTROL_MORE or 0. */
void sl_control_session_put(struct sl_control_session *session, uint32_t for_id, uint32_t flags,
                            const void *payload, size_t payload_bytes);

/* Ends its watch. A command under way goes on, but its result is only logged. */
void sl_control_session_close(struct sl_control_session *session,
                              const struct sl_node_access *node);

__END_DECLS
