/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The location of the files that the daemon keeps across restarts. */
#include <limits.h>

#include "dataplane/config/options.h"

__BEGIN_DECLS

/*
 * Resolve `name` relative to the state directory, unless it is absolute. That directory is
 * systemd's STATE_DIRECTORY if set, or else the directory of the key file.
 */
void sl_state_path_resolve(const struct sl_options *options, const char *name, char path[PATH_MAX]);

/*
 * Build the path of CLUSTER.NODE.`extension` in the state directory. It has both names, because
 * several nodes may share the directory.
 */
void sl_state_path_for_node(const struct sl_options *options, const char *extension,
                            char path[PATH_MAX]);

__END_DECLS
