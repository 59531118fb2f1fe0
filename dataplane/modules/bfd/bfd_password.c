/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_password.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ports/os/log.h"
#include "ports/os/opener.h"

/* In the order of the option's choices. */
static const uint8_t types[] = {SL_BFD_AUTH_NONE, SL_BFD_AUTH_SHA1, SL_BFD_AUTH_METICULOUS_SHA1};

/* A reload may name another file, so the opener looks it up in the configuration itself. */
int sl_bfd_password_open(const char *key, const void *arguments)
{
    static struct sl_options fresh; /* larger than a stack should hold */
    char *const *argv = arguments, why[SL_OPTIONS_WHY];
    int argc = 0;
    (void)key;
    while (argv[argc] != NULL)
        argc++;
    if (sl_options_load(&fresh, argc, argv, stderr, why, sizeof(why)) != SL_OPTIONS_RUN)
        return -EINVAL;
    return sl_opener_file(fresh.bfd.password_file, NULL);
}

/* Copies the first line. */
static int read_line(const char *path, uint8_t key[SL_BFD_KEY_BYTES_MAX])
{
    /* Has room for a newline, and for one byte too many. */
    char line[SL_BFD_KEY_BYTES_MAX + 3] = "";
    int fd = sl_opener_read(path);
    if (fd == -EACCES && sl_opener_has(sl_bfd_password_open, SL_BFD_PASSWORD_KEY))
        fd = sl_opener_run(sl_bfd_password_open, SL_BFD_PASSWORD_KEY, NULL);
    if (fd < 0)
        return fd;
    bool is_read = read(fd, line, sizeof(line) - 1) > 0;
    close(fd);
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
