/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/authority/fact_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ports/os/opener.h"

json_t *sl_fact_file_read(const char *path, int *error, char *why, size_t why_bytes)
{
    json_error_t wrong;
    int fd = sl_opener_read(path);
    *error = fd < 0 ? fd : -EBADMSG;
    if (fd < 0) {
        snprintf(why, why_bytes, "%s", strerror(-*error));
        return NULL;
    }
    json_t *whole = json_loadfd(fd, 0, &wrong);
    close(fd);
    if (whole == NULL) {
        snprintf(why, why_bytes, "it is not JSON: %.200s, line %d", wrong.text, wrong.line);
        return NULL;
    }
    if (json_is_array(json_object_get(whole, "facts")) &&
        json_is_integer(json_object_get(whole, "revision"))) {
        *error = 0;
        return whole;
    }
    snprintf(why, why_bytes, "it has no \"revision\" or no list of \"facts\"");
    json_decref(whole);
    return NULL;
}

static int write_whole(int fd, const json_t *whole)
{
    errno = 0;
    bool is_written = json_dumpfd(whole, fd, JSON_INDENT(1)) == 0 && write(fd, "\n", 1) == 1 &&
                      fchmod(fd, 0644) == 0 && fsync(fd) == 0;
    return is_written ? 0 : errno != 0 ? -errno : -EIO;
}

int sl_fact_file_write(const char *path, const json_t *whole)
{
    char fresh[PATH_MAX];
    if (snprintf(fresh, sizeof(fresh), "%s.new", path) >= (int)sizeof(fresh))
        return -ENAMETOOLONG;
    unlink(fresh); /* left by a writer that was killed */
    int fd = open(fresh, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return -errno;
    int error = write_whole(fd, whole);
    close(fd);
    if (error == 0 && rename(fresh, path) != 0)
        error = -errno;
    if (error != 0)
        unlink(fresh);
    return error;
}
