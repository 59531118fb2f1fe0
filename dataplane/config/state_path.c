/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/config/state_path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ports/os/files/key_file.h"

void sl_state_path_resolve(const struct sl_options *options, const char *name, char path[PATH_MAX])
{
    const char *state = getenv("STATE_DIRECTORY"), *keys = options->key_file;
    const char *slash = strrchr(keys, '/');
    if (name[0] == '/')
        snprintf(path, PATH_MAX, "%s", name);
    else if (state != NULL && state[0] == '/') /* systemd separates several paths with colons */
        snprintf(path, PATH_MAX, "%.*s/%s", (int)strcspn(state, ":"), state, name);
    else if (slash != NULL)
        snprintf(path, PATH_MAX, "%.*s/%s", (int)(slash - keys), keys, name);
    else /* the key file is a systemd credential */
        snprintf(path, PATH_MAX, SL_KEY_DIRECTORY "/%s", name);
}

void sl_state_path_for_node(const struct sl_options *options, const char *extension,
                            char path[PATH_MAX])
{
    char name[NAME_MAX + 1];
    snprintf(name, sizeof(name), "%s.%s.%s", options->config.cluster_name, options->config.name,
             extension);
    for (char *slash = name; (slash = strchr(slash, '/')) != NULL;)
        *slash = '_';
    sl_state_path_resolve(options, name, path);
}
