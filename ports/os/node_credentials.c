/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/node_credentials.h"

#include <string.h>

#include "ports/os/credential_file.h"

int sl_node_credentials_load(const struct sl_credential_names *paths,
                             const struct sl_config *config, uint64_t wall_s,
                             struct sl_node_credentials *out, char *why, size_t why_bytes)
{
    struct sl_credential_set set = {.names = *paths, .has_authority = paths->authority[0] != '\0'};
    int error =
        sl_credential_load(paths->node_key, SL_CREDENTIAL_NODE_KEY, &set.node_key, why, why_bytes);
    if (error == 0 && set.has_authority)
        error = sl_credential_load(paths->authority, SL_CREDENTIAL_AUTHORITY, &set.authority, why,
                                   why_bytes);
    if (error == 0 && set.has_authority)
        error = sl_credential_load(paths->certificate, SL_CREDENTIAL_CERTIFICATE, &set.certificate,
                                   why, why_bytes);
    if (error == 0)
        error = sl_node_credentials_take(&set, config, wall_s, out, why, why_bytes);
    explicit_bzero(&set.node_key, sizeof(set.node_key));
    return error;
}
