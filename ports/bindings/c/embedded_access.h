/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The control socket and the parts of lib/host/node_access.h that agents and DPDK nodes share. The
 * application controls the seeds, keys, and shutdown, so operators cannot change them.
 */
#include "lib/libstarling/embedded.h"
#include "ports/management/alarms/inspection.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

struct sl_embedded_access {
    struct sl_inspection inspection; /* first, because it is the context of the accessors */
    struct sl_node *node;
    char profile[8];
    struct sl_node_access access;
};

/*
 * Set e->access to `base`, extended with commands, keys, and groups. e->inspection must be set.
 * `profile` may be NULL. The caller adds `info` and `stats`.
 */
void sl_embedded_access_init(struct sl_embedded_access *e, struct sl_node *node,
                             const char *profile, struct sl_node_access base);

/* Fill in everything except the ports, link states, and worker count. */
void sl_embedded_access_fill_info(struct sl_embedded_access *e, struct sl_node_info *info);

struct sl_key_stats sl_embedded_access_key_stats(const struct sl_embedded_access *e);

struct sl_control_server;

/* Like sl_control_server_create(), with the permissions of the daemon's socket. */
int sl_embedded_access_listen(const struct sl_embedded_access *e, struct sl_loop *loop,
                              const char *path, const char *group,
                              struct sl_control_server **server);

__END_DECLS
