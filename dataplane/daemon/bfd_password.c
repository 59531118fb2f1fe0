/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/bfd_password.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "ports/text/log.h"

/* In the order of the option's choices. */
static const uint8_t types[] = {SL_BFD_AUTH_NONE, SL_BFD_AUTH_SHA1, SL_BFD_AUTH_METICULOUS_SHA1};

/* Copies the first line. */
static int read_line(const char *path, uint8_t key[SL_BFD_KEY_BYTES_MAX])
{
    /* Has room for a newline, and for one byte too many. */
    char line[SL_BFD_KEY_BYTES_MAX + 3] = "";
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return -errno;
    setvbuf(file, NULL, _IONBF, 0); /* no copy stays in memory */
    bool is_read = fgets(line, sizeof(line), file) != NULL;
    fclose(file);
    size_t bytes = strcspn(line, "\n");
    int error = bytes > SL_BFD_KEY_BYTES_MAX ? -EMSGSIZE : 0;
    if (!is_read || bytes == 0)
        error = -ENODATA;
    if (error == 0)
        memcpy(key, line, bytes);
    explicit_bzero(line, sizeof(line));
    return error;
}

int sl_bfd_password_read(const struct sl_options_bfd *options, struct sl_bfd_auth *out)
{
    struct sl_bfd_auth auth = {.type = types[options->auth], .key_id = (uint8_t)options->key_id};
    int error = auth.type == SL_BFD_AUTH_NONE ? 0 : read_line(options->password_file, auth.key);
    if (error == 0)
        *out = auth;
    else
        SL_LOG(
            SL_LOG_ERROR,
            "bfd.password_file: %s: %s; its first line must be the neighbours' password, of 1 to "
            "%d bytes",
            options->password_file, strerror(-error), SL_BFD_KEY_BYTES_MAX);
    explicit_bzero(&auth, sizeof(auth));
    return error;
}
