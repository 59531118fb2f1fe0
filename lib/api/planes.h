/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Dual-homed nodes. A plane is one of a node's two networks, and a path is the connectivity to one
 * member on one plane. See lib/gossip/detect/PLANES.md.
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

#include "lib/api/ip_address.h"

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
 * Return true if the path to a live member has neither replied nor failed since the member joined
 * or returned. Callable as above.
 */
bool sl_engine_is_path_untested(const struct sl_engine *engine, uint64_t id, uint32_t plane);
/* Return true once this node has joined. Callable from any thread. */
bool sl_engine_has_joined(const struct sl_engine *engine);
/*
 * Return true if a gossip-backed BFD session with a member is up. The session depends on the path
 * in each of `planes`, a set of planes (plane_table.h). Callable as above.
 */
bool sl_engine_is_peer_reachable(const struct sl_engine *engine, uint64_t id, uint32_t planes,
                                 bool was_up);
/*
 * Deny a member the extra time of max_stall, because a gossip-backed BFD session depends on it. The
 * mark is lost when the member changes, so repeat this whenever the session is evaluated. Callable
 * as above.
 */
void sl_engine_mark_bfd_peer(struct sl_engine *engine, uint64_t id);
/*
 * Command (command.h) that probes members with untested paths ahead of their turn. Its argument is
 * an array of member IDs. Members are skipped while probes or bandwidth are short, so repeat the
 * command until their paths are tested.
 */
int sl_command_test_paths(struct sl_engine *engine, uint64_t now_ns, const void *ids,
                          uint32_t bytes);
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
