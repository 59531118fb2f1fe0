/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/files/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/errorf.h"
#include "lib/text/lines.h"
#include "lib/text/names.h"
#include "ports/os/broker.h"

static ssize_t read_to_end(int fd, char *text, size_t max_bytes)
{
    struct stat file;
    if (fstat(fd, &file) != 0)
        return -errno;
    if (S_ISREG(file.st_mode) && (size_t)file.st_size > max_bytes)
        return -EFBIG;
    for (size_t bytes = 0; bytes <= max_bytes;) {
        char excess;
        const ssize_t count = TEMP_FAILURE_RETRY(
            bytes < max_bytes ? read(fd, text + bytes, max_bytes - bytes) : read(fd, &excess, 1));
        if (count <= 0)
            return count == 0 ? (ssize_t)bytes : -errno;
        bytes += (size_t)count;
    }
    return -EFBIG;
}

ssize_t sl_text_file_read(int fd, char *text, size_t max_bytes, char *errbuf, size_t errbuf_size)
{
    const ssize_t bytes = fd < 0 ? fd : read_to_end(fd, text, max_bytes);
    if (bytes == -EFBIG)
        return sl_errorf(EFBIG, errbuf, errbuf_size, "the file exceeds the limit of %zu bytes",
                         max_bytes);
    if (bytes < 0)
        return sl_errorf((int)-bytes, errbuf, errbuf_size, "%s",
                         bytes == -EISDIR ? SL_EISDIR_TEXT : strerror((int)-bytes));
    return bytes;
}

static int parse_password(const char *text, size_t bytes, void *out, size_t max_bytes, char *errbuf,
                          size_t errbuf_size)
{
    struct sl_lines line;
    if (sl_lines_open(&line, text, bytes, errbuf, errbuf_size) != 0)
        return -EBADMSG;
    if (!sl_lines_next(&line) || line.bytes == 0 || line.bytes > max_bytes)
        return sl_errorf(line.bytes == 0 ? ENODATA : EMSGSIZE, errbuf, errbuf_size,
                         "the first line must be a password of 1 to %zu bytes", max_bytes);
    if (sl_text_check_visible("the password", line.text, line.bytes, errbuf, errbuf_size) != 0)
        return -EBADMSG;
    memcpy(out, line.text, line.bytes);
    return (int)line.bytes;
}

int sl_password_file_read(const char *path, void *out, size_t max_bytes, char *errbuf,
                          size_t errbuf_size)
{
    char text[SL_PASSWORD_FILE_BYTES];
    const int fd = sl_broker_open_readonly(path);
    ssize_t rc = sl_text_file_read(fd, text, sizeof(text), errbuf, errbuf_size);
    if (fd >= 0)
        close(fd);
    if (rc >= 0)
        rc = parse_password(text, (size_t)rc, out, max_bytes, errbuf, errbuf_size);
    explicit_bzero(text, sizeof(text));
    return (int)rc;
}

int sl_text_file_check(const char *path, size_t max_bytes, char *errbuf, size_t errbuf_size)
{
    struct stat file;
    if (stat(path, &file) == 0 && !S_ISREG(file.st_mode) && !S_ISDIR(file.st_mode))
        return 0; /* a pipe can be read only once */
    struct sl_lines lines;
    char *text = malloc(max_bytes);
    if (text == NULL)
        return sl_errorf(ENOMEM, errbuf, errbuf_size, "out of memory");
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t bytes =
        sl_text_file_read(fd >= 0 ? fd : -errno, text, max_bytes, errbuf, errbuf_size);
    if (fd >= 0)
        close(fd);
    int error = (int)bytes;
    if (bytes >= 0) {
        error = sl_lines_open(&lines, text, (size_t)bytes, errbuf, errbuf_size);
        explicit_bzero(text, (size_t)bytes);
    }
    free(text);
    return error;
}
