/* SPDX-License-Identifier: BSD-3-Clause */
/* Cluster key file I/O and permission checks. */
#include "ports/os/files/key_file.h"
#include "lib/base/errorf.h"
#include "lib/base/hex.h"
#include "lib/base/secret_memory.h"
#include "lib/crypto/seal/key_ring.h"
#include "ports/os/files/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- Reading ---- */

struct sl_key_user sl_key_file_current_user(void)
{
    struct sl_key_user user = {.uid = geteuid(), .groups = {getegid()}};
    const int more = getgroups(SL_KEY_USER_GROUPS_MAX - 1, &user.groups[1]);
    user.group_count = 1 + (more > 0 ? (uint32_t)more : 0);
    return user;
}

mode_t sl_key_file_forbidden_mode(const struct stat *file, const struct sl_key_user *user)
{
    bool is_own_group = user == NULL;
    for (uint32_t i = 0; user != NULL && i < user->group_count; i++)
        is_own_group |= user->groups[i] == file->st_gid;
    return file->st_uid == 0 && is_own_group ? 037 : 077;
}

static int report_read_error(const char *path, int error, char *errbuf)
{
    if (error == ENOENT)
        return sl_errorf(ENOENT, errbuf, SL_KEY_FILE_ERRBUF_SIZE,
                         "key file %s: not found; copy it from another member, or create one for a "
                         "new cluster with `starling keygen %s`",
                         path, path);
    if (error == EACCES)
        return sl_errorf(EACCES, errbuf, SL_KEY_FILE_ERRBUF_SIZE,
                         "key file %s: user %u is not permitted to read it; run as root, or make "
                         "this user the owner of the file and its directory (`chown %u`)",
                         path, geteuid(), geteuid());
    const char *reason =
        error == EISDIR   ? SL_EISDIR_TEXT
        : error == EINVAL ? "this is not a key file; replace it with a copy from another member"
        : error == ELOOP ? "the path contains a symbolic link loop, or a link that the node's user "
                           "can modify; use a path without symbolic links"
        : error == ETIMEDOUT ? "its file system or starling-broker is not responding"
                             : strerror(error);
    return sl_errorf(error, errbuf, SL_KEY_FILE_ERRBUF_SIZE, "key file %s: %s", path, reason);
}

static int check_file(const char *path, const struct stat *file, const struct sl_key_user *user,
                      char *errbuf)
{
    if (!S_ISREG(file->st_mode))
        return report_read_error(path, S_ISDIR(file->st_mode) ? EISDIR : EINVAL, errbuf);
    if (user != NULL && file->st_uid != user->uid && file->st_uid != 0)
        return sl_errorf(EPERM, errbuf, SL_KEY_FILE_ERRBUF_SIZE,
                         "key file %s: it belongs to another user (%u); run `chown %u %s`, and "
                         "rotate the key if that user is not trusted",
                         path, file->st_uid, user->uid, path);
    if ((file->st_mode & sl_key_file_forbidden_mode(file, user)) != 0)
        return sl_errorf(EPERM, errbuf, SL_KEY_FILE_ERRBUF_SIZE,
                         "key file %s: others may read or write it (mode %04o); run `chmod 600 "
                         "%s`, and rotate the key if it may have been exposed",
                         path, file->st_mode & 07777, path);
    return 0;
}

static int read_keys(const char *path, int fd, struct sl_key_ring *ring, char *errbuf)
{
    char text[SL_KEY_FILE_BYTES], parse_error[SL_KEY_FILE_ERRBUF_SIZE / 2];
    const ssize_t bytes =
        sl_text_file_read(fd, text, sizeof(text), parse_error, sizeof(parse_error));
    const int error =
        bytes < 0 ? (int)bytes
                  : sl_key_ring_parse(text, (size_t)bytes, ring, parse_error, sizeof(parse_error));
    explicit_bzero(text, sizeof(text));
    if (error == 0)
        return 0;
    explicit_bzero(ring, sizeof(*ring));
    return sl_errorf(-error, errbuf, SL_KEY_FILE_ERRBUF_SIZE, "key file %s: %s", path, parse_error);
}

/*
 * Load keys from `fd`, which may be -errno, and close it. *file is updated after the read, so that
 * it reveals a concurrent write.
 */
static int load_keys_and_close_fd(const char *path, int fd, const struct sl_key_user *user,
                                  struct stat *file, struct sl_key_ring *ring, char *errbuf)
{
    memset(file, 0, sizeof(*file));
    memset(ring, 0, sizeof(*ring));
    if (fd < 0)
        return report_read_error(path, -fd, errbuf);
    int error = fstat(fd, file) == 0 ? check_file(path, file, user, errbuf)
                                     : report_read_error(path, errno, errbuf);
    if (error == 0)
        error = read_keys(path, fd, ring, errbuf);
    (void)fstat(fd, file);
    close(fd);
    return error;
}

int sl_key_file_load(const char *path, const struct sl_key_user *user, struct sl_key_ring *ring,
                     char errbuf[SL_KEY_FILE_ERRBUF_SIZE])
{
    struct stat file;
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    return load_keys_and_close_fd(path, fd < 0 ? -errno : fd, user, &file, ring, errbuf);
}

/* ---- Polling for changes ---- */

int sl_key_file_watcher_read(const struct sl_key_file_watcher *watcher, struct sl_key_ring *ring,
                             char errbuf[SL_KEY_FILE_ERRBUF_SIZE])
{
    struct stat file;
    return load_keys_and_close_fd(watcher->path, watcher->open(watcher->context), &watcher->user,
                                  &file, ring, errbuf);
}

/*
 * Return true if the file is unchanged. Compare ctime, which also reflects mode and owner changes.
 */
static bool is_file_unchanged(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

int sl_key_file_watcher_poll(struct sl_key_file_watcher *watcher, uint64_t now_ns,
                             struct sl_key_ring *ring, char errbuf[SL_KEY_FILE_ERRBUF_SIZE])
{
    struct stat file;
    const int error = load_keys_and_close_fd(watcher->path, watcher->open(watcher->context),
                                             &watcher->user, &file, ring, errbuf);
    /* Also compare key fingerprints, because some file systems have coarse timestamps. */
    const struct sl_key_info keys = sl_key_ring_fingerprints(ring);
    if (error != watcher->error || !is_file_unchanged(&file, &watcher->file) ||
        memcmp(&keys, &watcher->keys, sizeof(keys)) != 0)
        watcher->since_ns = now_ns;
    watcher->error = error;
    watcher->file = file;
    watcher->keys = keys;
    if (now_ns - watcher->since_ns >= SL_KEY_FILE_SETTLE_NS)
        return error;
    explicit_bzero(ring, sizeof(*ring));
    return -EINPROGRESS;
}

/* ---- Writing ---- */

static size_t print_key(char *out, size_t size, const struct sl_cluster_key *key)
{
    char digits[2 * SL_SECRET_BYTES + 1];
    const int length = snprintf(out, size, "%s %s\n", sl_suite_name((enum sl_suite)key->suite),
                                sl_hex_encode(digits, key->secret, SL_SECRET_BYTES));
    explicit_bzero(digits, sizeof(digits));
    return (size_t)length;
}

size_t sl_key_file_print(const struct sl_key_ring *ring, char text[SL_KEY_FILE_BYTES])
{
    strcpy(text, "# Starling cluster keys. The first key encrypts packets; any key can decrypt.\n");
    size_t length = strlen(text);
    for (uint32_t i = 0; i < ring->count; i++)
        length += print_key(text + length, SL_KEY_FILE_BYTES - length, &ring->keys[i]);
    sl_secret_scrub();
    return length;
}

/* Write the keys to an empty file and sync it. Return 0 or -errno. */
static int write_keys(int fd, const struct sl_key_ring *ring)
{
    char text[SL_KEY_FILE_BYTES];
    const size_t length = sl_key_file_print(ring, text);
    errno = ENOSPC; /* preset errno, because a short write does not set it */
    const int error = write(fd, text, length) == (ssize_t)length && fsync(fd) == 0 ? 0 : -errno;
    explicit_bzero(text, sizeof(text));
    return error;
}

int sl_key_file_create(const char *path, enum sl_suite suite, struct sl_cluster_key *key_out)
{
    uint8_t secret[SL_SECRET_BYTES];
    struct sl_key_ring ring = {.count = 1};
    if (getrandom(secret, sizeof(secret), 0) != (ssize_t)sizeof(secret))
        return -EIO;
    ring.keys[0] = *key_out = sl_cluster_key_from_secret(suite, secret);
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

int sl_key_file_replace(const char *path, const struct sl_key_ring *ring)
{
    char temp_path[PATH_MAX];
    struct stat old;
    if (lstat(path, &old) != 0)
        return -errno;
    /* Reject a symbolic link, which the daemon's user could use to redirect a write by root. */
    if (S_ISLNK(old.st_mode))
        return -ELOOP;
    if (snprintf(temp_path, sizeof(temp_path), "%s.XXXXXX", path) >= (int)sizeof(temp_path))
        return -ENAMETOOLONG;
    const int fd = mkostemp(temp_path, O_CLOEXEC);
    if (fd < 0)
        return -errno;
    const bool has_metadata =
        fchown(fd, old.st_uid, old.st_gid) == 0 && fchmod(fd, old.st_mode & 0740) == 0;
    int error = has_metadata ? write_keys(fd, ring) : -errno;
    close(fd);
    if (error == 0 && rename(temp_path, path) != 0)
        error = -errno;
    if (error != 0)
        unlink(temp_path);
    return error;
}
