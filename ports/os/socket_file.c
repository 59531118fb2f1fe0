/* SPDX-License-Identifier: BSD-3-Clause */
/* UNIX socket file helpers. */
#include "ports/os/socket_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/base/errorf.h"
#include "ports/os/local_peer.h"
#include "ports/os/process.h"

int sl_socket_file_connect(const char *path, int type)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof(address.sun_path))
        return -ENAMETOOLONG;
    strcpy(address.sun_path, path);
    const int fd = socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
        return fd < 0 ? -errno : fd;
    const int error = -errno;
    close(fd);
    return error;
}

/* Return 0 if a process is listening, -ECONNREFUSED if the socket is stale, or another -errno. */
static int find_listening_process(const char *path, struct sl_process_name *server)
{
    const int fd = sl_socket_file_connect(path, SOCK_STREAM);
    *server = sl_process_name(sl_local_peer_credentials(fd).pid);
    if (fd >= 0)
        sl_local_peer_close(fd);
    /* A full backlog or a different socket type, such as memif's, also indicates a listener. */
    return fd >= 0 || fd == -EAGAIN || fd == -EPROTOTYPE ? 0 : fd;
}

int sl_socket_file_remove_stale(const char *path, char errbuf[SL_SOCKET_FILE_ERRBUF_SIZE])
{
    struct stat file;
    struct sl_process_name server;
    int error = lstat(path, &file) == 0 ? 0 : -errno;
    if (error == -ENOENT)
        return 0;
    /* Check the file type first, because connect() cannot tell other files from a stale socket. */
    if (error == 0 && !S_ISSOCK(file.st_mode))
        return sl_errorf(EADDRINUSE, errbuf, SL_SOCKET_FILE_ERRBUF_SIZE,
                         "a file that is not a socket is there");
    if (error == 0)
        error = find_listening_process(path, &server);
    if (error == 0)
        return sl_errorf(EADDRINUSE, errbuf, SL_SOCKET_FILE_ERRBUF_SIZE, "%s listens there",
                         server.text);
    if (error == -ECONNREFUSED)
        error = unlink(path) == 0 ? 0 : -errno;
    snprintf(errbuf, SL_SOCKET_FILE_ERRBUF_SIZE, "%s", strerror(-error));
    return error;
}

int sl_socket_file_open_path_job(const char *path, const void *unused)
{
    struct stat file;
    const int fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    (void)unused;
    if (fd < 0 || (fstat(fd, &file) == 0 && S_ISSOCK(file.st_mode)))
        return fd < 0 ? -errno : fd;
    close(fd);
    return -ENOTSOCK;
}

int sl_socket_file_remove(const char *path, const void *unused)
{
    const int fd = sl_socket_file_open_path_job(path, unused);
    if (fd < 0)
        return fd;
    close(fd);
    return unlink(path) == 0 ? 0 : -errno;
}
