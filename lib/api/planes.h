/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node in two networks, its planes. A path is the way to one member in one plane. The rule is in
 * lib/gossip/detect/PLANES.md. */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

#include "lib/api/ip_address.h"

__BEGIN_DECLS

struct sl_engine;

enum sl_path_state {
    SL_PATH_NONE,    /* this node has one plane, or the two have no address of one family there */
    SL_PATH_UNKNOWN, /* the member has not answered there yet */
    SL_PATH_UP,
    SL_PATH_DOWN, /* the member is silent there or gone, or the whole plane is down */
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

/* The state of the path to a member. This node's own paths have the states of its planes. Any
 * thread that may read the view. */
enum sl_path_state sl_engine_path(const struct sl_engine *engine, uint64_t id, uint32_t plane);
/* The address to which this node sends a member's frames now; port 0: none. Any thread that may
 * read the view. */
struct sl_endpoint sl_engine_address(const struct sl_engine *engine, uint64_t id);
/* Reports whether a plane of a node with two has its link. If no plane has one, the host also calls
 * sl_engine_note_stall(). Step the engine afterwards. */
void sl_engine_note_link(struct sl_engine *engine, uint64_t now_ns, uint32_t plane, bool has_link);

__END_DECLS
