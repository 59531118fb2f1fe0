/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * What the candidates know about each other's copies, all of which comes from their reports, and
 * whom this node reads as a result. Engine thread only.
 */
#include "lib/failover/tables/table_state.h"
#include "lib/gossip/bulk/frames.h"

__BEGIN_DECLS

/* Return the bytes per second of an idle table's reports to one peer, with the longest history. */
uint64_t sl_peer_report_rate(uint64_t lease_duration_ns);

/* Return true if reports have recently passed in both directions. */
bool sl_peer_is_present(const struct sl_engine *e, const struct sl_table *table,
                        const struct sl_table_peer *peer);

/* Like sl_peer_is_present(), but false before a dead owner's lease can have ended. */
bool sl_peer_is_active(const struct sl_engine *e, const struct sl_table *table,
                       const struct sl_table_peer *peer);

/* Like sl_peer_is_present(), but false as soon as the peer is known to leave or to have stopped. */
bool sl_peer_is_running(const struct sl_engine *e, const struct sl_table *table,
                        const struct sl_table_peer *peer);

static inline bool sl_peer_is_owner(const struct sl_table_peer *peer)
{
    return (peer->report.flags & SL_REPORT_OWNER) != 0;
}

static inline bool sl_peer_is_leaving(const struct sl_table_peer *peer)
{
    return (peer->report.flags & SL_REPORT_LEAVING) != 0;
}

/* Return true if the peer may have entries that this node has never seen. */
static inline bool sl_peer_is_unseen(const struct sl_table *table, const struct sl_table_peer *peer)
{
    return !sl_history_has_seen(&table->history, &peer->report.history);
}

/* Return true if this node would gain by copying the peer, and lose nothing. */
static inline bool sl_peer_is_ahead(const struct sl_table *table, const struct sl_table_peer *peer)
{
    return sl_peer_is_unseen(table, peer) &&
           sl_history_has_seen(&peer->report.history, &table->history);
}

/* Store a report. Return false if a newer one has overtaken it. */
bool sl_peer_record_report(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer,
                           const struct sl_table_report *report);

/* Send the peer a report soon, to acknowledge its frames. Its window limits how often that is. */
void sl_peer_expedite_ack(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer);

/*
 * Send the peer a report for any other reason, one RTT after the last. A queue causes timeouts and
 * suspicions, so their reports would otherwise keep it full.
 */
void sl_peer_expedite_report(struct sl_engine *e, struct sl_table *table,
                             struct sl_table_peer *peer);

/* Send reports until the peer confirms one, which also brings a fresh report of its own. */
void sl_peer_announce(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer);
void sl_peers_announce(struct sl_engine *e, struct sl_table *table);

/* Complete a report with the fields that do not concern transfers, and send it. */
void sl_peer_send_report(struct sl_engine *e, struct sl_table *table, struct sl_table_peer *peer,
                         struct sl_table_report *report);

/*
 * Begin a frame to the peer, and return where its record goes, or NULL if it cannot be sent now.
 * Add the record to tx->length_bytes, and then call sl_bulk_tx_flush().
 */
uint8_t *sl_peer_begin_frame(struct sl_engine *e, const struct sl_table_peer *peer,
                             struct sl_bulk_tx *tx);

/* Return the candidate that this node should copy or, as the owner, merge. It may be NULL. */
struct sl_table_peer *sl_peers_choose_source(const struct sl_engine *e, struct sl_table *table);

__END_DECLS
