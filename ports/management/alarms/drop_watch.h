/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Logs packet drops and raises alarms for those that need attention. The first drop of each reason
 * is logged immediately, and later ones are summarized once a minute. Runs on the control thread.
 */
#include <stdint.h>

#include "lib/host/node_access.h"
#include "ports/management/alarms/alarms.h"

__BEGIN_DECLS

#define SL_DROP_WATCH_SUMMARY_NS (60 * SL_SECOND_NS)

struct sl_drop_sender {
    struct sl_endpoint from;
    uint16_t key_id;   /* the unknown key that the sender used, or 0 */
    uint64_t until_ns; /* time until which alarms keep naming this sender */
};

struct sl_drop_watch {
    const struct sl_node_access *node; /* used to identify senders; may be NULL */
    uint64_t alarm_ttl_ns;    /* how long an alarm stays active after the last rejected frame */
    bool is_unencrypted;      /* set by the caller if encryption is off */
    bool is_signing;          /* set by the caller if this node has a signing key */
    bool is_rejected;         /* set by the caller if the members reject this node's signing key */
    bool has_no_peers;        /* set by the caller if no other member is live */
    uint8_t unsigned_history; /* one bit per recent poll that found unsigned records and no peer */
    uint64_t last_poll_ns;
    uint64_t grace_until_ns;    /* ignore bandwidth limit drops until then, after a stall or join */
    uint8_t rate_limit_history; /* one bit per recent poll that found unexplained bandwidth limit
                                   drops */
    uint64_t logged[SL_DROP_COUNT]; /* each drop counter when it was last logged */
    uint64_t seen[SL_DROP_COUNT];   /* each drop counter at the last poll */
    bool grew[SL_DROP_COUNT];       /* the count increased at the last poll */
    uint64_t due_ns[SL_DROP_COUNT];
    struct sl_drop_sender senders[SL_DROP_COUNT];
};

/* Initialize the watch. The configured join_retry_max_ns determines how long alarms last. */
void sl_drop_watch_open(struct sl_drop_watch *watch, const struct sl_node_access *node,
                        uint64_t join_retry_max_ns);

/* Process the cumulative drop counters. Call this once per second. */
void sl_drop_watch_poll(struct sl_drop_watch *watch, struct sl_alarms *alarms,
                        const uint64_t drops[SL_DROP_COUNT], uint64_t now_ns);

__END_DECLS
