/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/keys/key_file.h"
#include "lib/base/refuse.h"
#include "lib/seal/key_text.h"
#include "ports/text/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

static int check_file(const char *path, int fd, char *why, size_t why_bytes)
{
    struct stat file;
    if (fstat(fd, &file) != 0)
        return sl_refuse(errno, why, why_bytes, "key file %s: %s", path, strerror(errno));
    if (S_ISDIR(file.st_mode))
        return sl_refuse(EISDIR, why, why_bytes, "key file %s: " SL_IS_A_FOLDER, path);
    if (!S_ISREG(file.st_mode) || file.st_size > SL_KEY_FILE_BYTES)
        return sl_refuse(
            EINVAL, why, why_bytes,
            "key file %s: this is not a key file; replace it with a copy from another member",
            path);
    if (file.st_uid != geteuid() && file.st_uid != 0)
        return sl_refuse(
            EPERM, why, why_bytes,
            "key file %s: it belongs to another user (%u); run `chown %u %s`, and change "
            "the key if that user should not have it",
            path, file.st_uid, geteuid(), path);
    if ((file.st_mode & 077) != 0)
        return sl_refuse(
            EPERM, why, why_bytes,
            "key file %s: others may read or write it (mode %04o); run `chmod 600 %s`, "
            "and change the key if somebody may have read it",
            path, file.st_mode & 07777, path);
    return 0;
}

static int read_keys(const char *path, int fd, struct sl_key_ring *ring, char *why,
                     size_t why_bytes)
{
    char text[SL_KEY_FILE_BYTES], wrong[SL_KEY_FILE_WHY / 2];
    int error = check_file(path, fd, why, why_bytes);
    if (error != 0)
        return error;
    ssize_t bytes = read(fd, text, sizeof(text));
    if (bytes < 0)
        return sl_refuse(errno, why, why_bytes, "key file %s: %s", path, strerror(errno));
    memset(ring, 0, sizeof(*ring));
    error = sl_key_text_read(text, (size_t)bytes, ring, wrong, sizeof(wrong));
    explicit_bzero(text, sizeof(text));
    return error == 0 ? 0 : sl_refuse(-error, why, why_bytes, "key file %s: %s", path, wrong);
}

int sl_key_file_load(const char *path, struct sl_key_ring *ring, char *why, size_t why_bytes)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT)
        return sl_refuse(
            ENOENT, why, why_bytes,
            "key file %s: there is none; copy it from another member, or make the first "
            "with `starling keygen %s`",
            path, path);
    if (fd < 0 && errno == EACCES)
        return sl_refuse(EACCES, why, why_bytes,
                         "key file %s: user %u may not read it; give this user the file and its "
                         "folder (`chown %u`)",
                         path, geteuid(), geteuid());
    if (fd < 0)
        return sl_refuse(errno, why, why_bytes, "key file %s: %s", path, strerror(errno));
    int error = read_keys(path, fd, ring, why, why_bytes);
    close(fd);
    return error;
}

static size_t print_key(char *out, size_t room_bytes, const struct sl_group_key *key)
{
    size_t length =
        (size_t)snprintf(out, room_bytes, "%s ", sl_suite_name((enum sl_suite)key->suite));
    for (size_t i = 0; i < SL_SECRET_BYTES; i++)
        length += (size_t)snprintf(out + length, room_bytes - length, "%02x", key->secret[i]);
    return length + (size_t)snprintf(out + length, room_bytes - length, "\n");
}

/* Fills an empty file. 0 or -errno. */
static int write_keys(int fd, const struct sl_key_ring *ring)
{
    char text[SL_KEY_FILE_BYTES] =
        "# Keys of a Starling cluster. The first one seals frames; all are accepted.\n";
    size_t length = strlen(text);
    for (uint32_t i = 0; i < ring->count; i++)
        length += print_key(text + length, sizeof(text) - length, &ring->keys[i]);
    errno = ENOSPC; /* a short write sets none */
    const int error = write(fd, text, length) == (ssize_t)length && fsync(fd) == 0 ? 0 : -errno;
    explicit_bzero(text, sizeof(text));
    return error;
}

int sl_key_file_create(const char *path, enum sl_suite suite, struct sl_group_key *made)
{
    uint8_t secret[SL_SECRET_BYTES];
    struct sl_key_ring ring = {.count = 1};
    if (getrandom(secret, sizeof(secret), 0) != (ssize_t)sizeof(secret))
        return -EIO;
    ring.keys[0] = *made = sl_group_key_make(suite, secret);
    explicit_bzero(secret, sizeof(secret));
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int error = fd < 0 ? -errno : write_keys(fd, &ring);
    if (fd >= 0 && error != 0)
        unlink(path);
    if (fd >= 0)
        close(fd);
    explicit_bzero(&ring, sizeof(ring));
    return error;
}
