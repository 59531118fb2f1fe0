/* SPDX-License-Identifier: BSD-3-Clause */
/* Loading and saving of signing keys and certificates. */
#include "ports/os/files/credential_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/errorf.h"
#include "lib/base/secret_memory.h"
#include "ports/os/broker.h"
#include "ports/os/files/key_file.h"
#include "ports/os/files/text_file.h"

/*
 * Return the permission bits that a credential file must not have. Other users must not read a
 * private key or modify a trust anchor. A node key follows the rule for the cluster key file,
 * because both are deployed alike.
 */
static mode_t forbidden_mode(const struct stat *file, enum sl_credential_kind kind)
{
    const struct sl_key_user user = sl_key_file_current_user();
    if (kind == SL_CREDENTIAL_NODE_KEY)
        return sl_key_file_forbidden_mode(file, &user);
    return sl_credential_is_private(kind) ? 077 : 022;
}

static int check_file(const char *path, enum sl_credential_kind kind, int fd, char *errbuf,
                      size_t errbuf_size)
{
    struct stat file;
    bool is_private = sl_credential_is_private(kind);
    if (fstat(fd, &file) != 0)
        return sl_errorf(errno, errbuf, errbuf_size, "%s: %s", path, strerror(errno));
    if (S_ISDIR(file.st_mode))
        return sl_errorf(EISDIR, errbuf, errbuf_size, "%s: " SL_EISDIR_TEXT, path);
    if (!S_ISREG(file.st_mode))
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "%s: not a valid %s; create one with `starling cert`", path,
                         sl_credential_kind_name(kind));
    if ((file.st_mode & forbidden_mode(&file, kind)) != 0)
        return sl_errorf(EPERM, errbuf, errbuf_size,
                         "%s: others may %s it (mode %04o); run `chmod %s %s`%s", path,
                         is_private ? "read or write" : "write", file.st_mode & 07777,
                         is_private ? "600" : "644", path,
                         is_private ? ", and replace the key if it may have been exposed" : "");
    return 0;
}

static int read_file(const char *path, enum sl_credential_kind kind, int fd,
                     struct sl_credential *out, char *errbuf, size_t errbuf_size)
{
    char text[SL_CREDENTIAL_BYTES], parse_error[SL_CREDENTIAL_ERRBUF_SIZE / 2];
    int error = check_file(path, kind, fd, errbuf, errbuf_size);
    if (error != 0)
        return error;
    const ssize_t bytes =
        sl_text_file_read(fd, text, sizeof(text), parse_error, sizeof(parse_error));
    error = bytes < 0
                ? (int)bytes
                : sl_credential_parse(text, (size_t)bytes, out, parse_error, sizeof(parse_error));
    explicit_bzero(text, sizeof(text));
    if (error != 0)
        return sl_errorf(-error, errbuf, errbuf_size,
                         "%s: %s; create a valid file with `starling cert`", path, parse_error);
    if (out->kind != kind)
        return sl_errorf(EBADMSG, errbuf, errbuf_size,
                         "%s: wrong credential type '%s': expected '%s'", path,
                         sl_credential_kind_name(out->kind), sl_credential_kind_name(kind));
    return 0;
}

int sl_credential_load(const char *path, enum sl_credential_kind kind, struct sl_credential *out,
                       char *errbuf, size_t errbuf_size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return sl_errorf(errno, errbuf, errbuf_size,
                         "%s: %s; see `starling help cert` for how to create the %s", path,
                         strerror(errno), sl_credential_kind_name(kind));
    int error = read_file(path, kind, fd, out, errbuf, errbuf_size);
    close(fd);
    return error;
}

int sl_credential_save(const char *path, const struct sl_credential *credential)
{
    char text[SL_CREDENTIAL_BYTES];
    size_t bytes = sl_credential_print(credential, text, sizeof(text));
    mode_t mode = sl_credential_is_private(credential->kind) ? 0600 : 0644;
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0) {
        explicit_bzero(text, sizeof(text));
        return -errno;
    }
    bool is_written = bytes > 0 && write(fd, text, bytes) == (ssize_t)bytes && fsync(fd) == 0;
    int error = is_written ? 0 : errno != 0 ? -errno : -EIO;
    explicit_bzero(text, sizeof(text));
    close(fd);
    if (error != 0)
        unlink(path);
    return error;
}

/* ---- Node's credentials ---- */

int sl_node_credentials_load(const struct sl_credential_names *paths,
                             const struct sl_config *config, struct sl_node_credentials *out,
                             char *errbuf, size_t errbuf_size)
{
    struct sl_credential_set set = {.names = *paths, .has_authority = paths->authority[0] != '\0'};
    int error = sl_credential_load(paths->node_key, SL_CREDENTIAL_NODE_KEY, &set.node_key, errbuf,
                                   errbuf_size);
    if (error == 0 && set.has_authority)
        error = sl_credential_load(paths->authority, SL_CREDENTIAL_AUTHORITY, &set.authority,
                                   errbuf, errbuf_size);
    if (error == 0 && set.has_authority)
        error = sl_credential_load(paths->certificate, SL_CREDENTIAL_CERTIFICATE, &set.certificate,
                                   errbuf, errbuf_size);
    if (error == 0)
        error = sl_node_credentials_init(&set, config, out, errbuf, errbuf_size);
    explicit_bzero(&set.node_key, sizeof(set.node_key));
    sl_secret_scrub();
    return error;
}

int sl_certificate_reload(const char *path, struct sl_credential *out, char *errbuf,
                          size_t errbuf_size)
{
    const int fd = sl_broker_open_readonly(path);
    if (fd < 0)
        return sl_errorf(-fd, errbuf, errbuf_size,
                         "%s: %s; restore the certificate, and reload again", path, strerror(-fd));
    const int rc = read_file(path, SL_CREDENTIAL_CERTIFICATE, fd, out, errbuf, errbuf_size);
    close(fd);
    /* Wipe the parsed data, because the file may hold a private key by mistake. */
    if (rc != 0)
        explicit_bzero(out, sizeof(*out));
    return rc;
}
