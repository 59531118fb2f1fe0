/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Member status, as determined by the failure detector.
 *
 * The detector is SWIM (Das et al., DSN 2002) with the Lifeguard extensions (Dadgar et al., 2018).
 * To decide whether a member should receive traffic, use sl_node_is_up() instead of its status.
 */
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Status of a member in the local node's view. */
enum sl_liveness {
    /** The member is not known, or the event does not report a status. */
    SL_MEMBER_UNKNOWN,
    /** The member is not suspected of having failed. */
    SL_MEMBER_ALIVE,
    /** A probe failed. The member is declared dead unless it refutes the suspicion in time. */
    SL_MEMBER_SUSPECT,
    /** The member was declared dead. */
    SL_MEMBER_DEAD,
    /** The member left gracefully, or an operator removed it. */
    SL_MEMBER_LEFT,
};

/**
 * Get the name of a status. Thread-safe.
 *
 * @param status
 *   A value of #sl_liveness.
 * @return
 *   A static string such as "alive", or "unknown" if @p status is not recognized.
 */
const char *sl_liveness_name(uint32_t status);

#ifdef __cplusplus
}
#endif
