/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * User events: named broadcasts that each member delivers once, as a USER event (engine_event.h),
 * with a Lamport timestamp (Lamport 1978).
 *
 * Events are retained for SL_USER_EVENT_RETENTION_NS, so they survive shorter partitions. A new
 * member does not deliver events that were sent before it started. Senders use only half of the
 * receivers' capacity, but concurrent bursts can still cause SL_DROP_STATE_FULL.
 */
#include <stdint.h>

#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;

/* Argument of sl_user_event_send(). `bytes` holds the name, directly followed by the payload. */
struct sl_user_event {
    uint16_t payload_bytes; /* 0..SL_USER_EVENT_BYTES_MAX */
    uint8_t name_bytes;     /* 1..SL_NAME_BYTES_MAX; UTF-8 without control characters */
    char bytes[SL_NAME_BYTES_MAX + SL_USER_EVENT_BYTES_MAX];
};

/*
 * Engine command: broadcast an event. The argument is a struct sl_user_event, which may be
 * truncated after the payload. Return 0 or:
 * - -EINVAL: The event is malformed.
 * - -EDQUOT: The per-member limit on recent events is reached.
 * - -ENOSPC: The cluster-wide limit is reached.
 * - -EMSGSIZE: The event does not fit in a frame.
 * - -EAGAIN: No space is available until an RCU grace period ends.
 * - -EOPNOTSUPP: User events are disabled.
 * - -ESHUTDOWN: The node is leaving or has left.
 */
int sl_user_event_send(struct sl_engine *engine, uint64_t now_ns, const void *event,
                       uint32_t bytes);
/* Validate an event without an engine. Return 0 or -EINVAL. */
int sl_user_event_check(const struct sl_user_event *event, uint32_t bytes);

__END_DECLS
