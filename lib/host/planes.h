/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Dual-homed nodes. A plane is one of a node's two networks, and a path is the connectivity to one
 * member on one plane. See lib/gossip/detect/PLANES.md.
 */
#include <stdint.h>
#include <sys/cdefs.h>

#include "lib/base/ip_address.h"

__BEGIN_DECLS

struct sl_engine;

enum sl_path_state {
    SL_PATH_NONE,    /* single-plane node, unknown member, or no usable address on this plane */
    SL_PATH_UNKNOWN, /* no reply on this plane since the member joined or returned */
    SL_PATH_UP,
    SL_PATH_DOWN, /* the member is unresponsive or gone, or the plane is down */
};

static inline const char *sl_path_state_name(uint32_t state)
{
    static const char *const names[] = {"none", "unknown", "up", "down"};
    return state <= SL_PATH_DOWN ? names[state] : "unknown";
}

static inline const char *sl_plane_name(uint32_t plane)
{
    return plane == 0 ? "a" : "b";
}

/*
 * Return the state of the path to a member, or of the plane itself for this node's ID. Callable
 * from any thread that may read the view.
 */
enum sl_path_state sl_engine_member_path_state(const struct sl_engine *engine, uint64_t id,
                                               uint32_t plane);
/* Return true if both nodes have this plane and its path is not down. Callable as above. */
bool sl_engine_has_usable_path(const struct sl_engine *engine, uint64_t id, uint32_t plane);
/*
 * Return the member's current destination address, or an unset endpoint. Callable from any thread
 * that may read the view.
 */
struct sl_endpoint sl_engine_member_endpoint_by_id(const struct sl_engine *engine, uint64_t id);
/*
 * Report a plane's link state on a dual-plane node. If both links are down, also call
 * sl_engine_report_stall(). Step the engine afterward.
 */
void sl_engine_set_link(struct sl_engine *engine, uint64_t now_ns, uint32_t plane, bool has_link);

__END_DECLS
