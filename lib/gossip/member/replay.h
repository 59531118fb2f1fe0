/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Replay protection beyond the workers' replay windows (WIRE.md, "Freshness"). A window rejects
 * only frames that its own worker has seen in this run, which is not enough for records that
 * trigger an action. Engine thread only.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/*
 * Maximum difference between a frame's timestamp and this node's clock. It covers transit
 * time and ordinary clock skew, and bounds the age of a replay that can succeed.
 */
#define SL_TIMESTAMP_TOLERANCE_S 3

/* Senders whose delivered messages are remembered. A new sender costs a scan of all of them. */
#define SL_MESSAGE_WINDOWS 256

struct sl_message_window {
    uint64_t sender_id;
    uint64_t boot_salt, counter; /* of the delivered frame with the highest counter */
    uint64_t delivered;          /* bit n is set if frame `counter` - n was delivered */
    uint64_t delivered_ns;       /* time of the latest delivery, or 0 if the window is unused */
};

struct sl_message_windows {
    struct sl_message_window all[SL_MESSAGE_WINDOWS];
    bool has_evicted;
};

/* Return true if the frame has a timestamp that is within the tolerance of this node's clock. */
bool sl_replay_has_current_timestamp(const struct sl_engine *e, const struct sl_input *input);

/* Record the delivery of a message. Return false if another worker may have delivered it before. */
bool sl_replay_admit_message(struct sl_engine *e, const struct sl_input *input);

__END_DECLS
