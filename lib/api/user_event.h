/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * User events: a name and some bytes that one member sends and all members report once, as an event
 * of type USER (engine_event.h). Each has a Lamport time: greater than that of every event that its
 * sender had seen (Lamport 1978). Members remember an event for SL_USER_EVENT_KEPT_NS, so a member
 * that was out of reach for a shorter time gets it afterwards. A member that joins does not report
 * events from before. Senders use only half of the room that receivers have. If many members send
 * much at once, a receiver may still lack room: it counts SL_DROP_STATE_FULL then.
 */
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;

/* Arguments of the command below: the name comes first, then the payload, without gaps. */
struct sl_user_event {
    uint16_t payload_bytes; /* 0..SL_USER_EVENT_BYTES_MAX */
    uint8_t name_bytes;     /* 1..SL_NAME_BYTES_MAX; UTF-8 without control characters */
    char bytes[SL_NAME_BYTES_MAX + SL_USER_EVENT_BYTES_MAX];
};

/* Sends an event. A command (command.h) with a struct sl_user_event, which may be cut off after its
 * payload. 0; -EINVAL: malformed; -EDQUOT: this node has sent as many events lately as one member
 * may; -ENOSPC: all members together have reached their limit; -EMSGSIZE: longer than a frame of
 * this node; -EAGAIN: no room before a grace period ends; -EOPNOTSUPP: this node takes no part in
 * events; -ESHUTDOWN: leaving or left. */
int sl_user_event_send(struct sl_engine *engine, uint64_t now_ns, const void *event,
                       uint32_t bytes);
/* Checks that the event is well formed: 0 or -EINVAL. Pure. */
int sl_user_event_check(const struct sl_user_event *event, uint32_t bytes);

__END_DECLS
