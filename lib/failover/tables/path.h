/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Congestion control for the path to each other candidate. The transfers of all tables share it, as
 * the streams of a QUIC connection do (RFC 9002). With a window each, they would take each other's
 * queue for the path's own delay, and even one frame from each could overflow a slow link. Not
 * thread-safe.
 */
#include "lib/gossip/bulk/window.h"
#include "lib/host/tables.h"

__BEGIN_DECLS

struct sl_table_path {
    struct sl_table_paths *siblings; /* all paths of this node, including this one */
    uint64_t peer_id;
    uint32_t sharing_count; /* paths that may share its link: this node's, or the peer's if more */
    struct sl_window window;
    uint32_t in_flight_count;
    uint64_t order;       /* the number of transmissions so far */
    uint64_t progress_ns; /* when a frame last arrived, or was sent with no other in flight */
    uint64_t last_rtt_ns; /* that of the latest report */
    uint64_t low_rtt_ns;  /* the lowest of any report on the current route */
    uint64_t delayed_ns;  /* since when all reports have exceeded that by a PING's timeout, or 0 */
    uint64_t high_rtt_ns; /* the highest recent sample */
    uint32_t loss_rounds; /* round trips for which the last loss of any sibling counts */

    /* The current round trip, which ends when a transmission after round_order arrives. */
    uint64_t round_order, midway_order;
    uint64_t round_rtt_ns; /* its lowest sample after midway_order, or 0 */
    uint32_t round_lost_count;
    bool is_full;  /* the window has been full in it */
    bool was_full; /* the same for the previous one, whose frames give the samples */
};

struct sl_table_paths {
    uint32_t count;
    struct sl_table_path all[SL_TABLES_MAX * SL_GROUP_CANDIDATES_MAX];
};

struct sl_table_path *sl_table_paths_find_or_add(struct sl_table_paths *paths, uint64_t peer_id);

static inline bool sl_table_path_is_full(const struct sl_table_path *path)
{
    return path->in_flight_count >= path->window.frames;
}

/* Return when the next frame may be sent, or UINT64_MAX if one must arrive or be lost first. */
uint64_t sl_table_path_ready_ns(const struct sl_table_path *path, const struct sl_config *config);

/* Return the age at which a frame that a later transmission has overtaken counts as lost. */
uint64_t sl_table_path_loss_delay_ns(const struct sl_table_path *path);

/* Record a transmission, and return its order. */
uint64_t sl_table_path_record_sent(struct sl_table_path *path, uint64_t now_ns);

/* Record the RTT of a report. */
void sl_table_path_record_report(struct sl_table_path *path, const struct sl_config *config,
                                 uint64_t rtt_ns, uint64_t now_ns);

/* Adapt the window to the RTT of the transmission with this order. */
void sl_table_path_record_sample(struct sl_table_path *path, const struct sl_config *config,
                                 uint64_t order, uint64_t rtt_ns);

__END_DECLS
