/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node's credentials, from the files that its configuration names. Control thread. */
#include "lib/crypto/sign/certified.h"

__BEGIN_DECLS

/* Reads the files and calls sl_node_credentials_take(). paths->authority is "" if there is none.
 * Returns 0, or -errno and one line in `why`. */
int sl_node_credentials_load(const struct sl_credential_names *paths,
                             const struct sl_config *config, uint64_t wall_s,
                             struct sl_node_credentials *out, char *why, size_t why_bytes);

__END_DECLS
