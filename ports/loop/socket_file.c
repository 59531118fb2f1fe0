/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/loop/socket_file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "ports/text/process_name.h"

/* Returns 0 if a process serves the socket; -ECONNREFUSED: none does. */
static int find_server(const char *path, struct sl_process_name *server)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct ucred peer = {0};
    socklen_t bytes = sizeof(peer);
    if (strlen(path) >= sizeof(address.sun_path))
        return -ENAMETOOLONG;
    strcpy(address.sun_path, path);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -errno;
    int error = connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 ? 0 : errno;
    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes);
    close(fd);
    *server = sl_process_name(peer.pid);
    /* A full backlog, and a socket of another type, such as a memif's. */
    return error == EAGAIN || error == EPROTOTYPE ? 0 : -error;
}

int sl_socket_file_clear(const char *path, char why[SL_SOCKET_FILE_WHY])
{
    struct stat file;
    struct sl_process_name server;
    int error = lstat(path, &file) == 0 ? 0 : -errno;
    if (error == -ENOENT)
        return 0;
    if (error == 0 && !S_ISSOCK(file.st_mode)) { /* connect() refuses it like a dead socket */
        snprintf(why, SL_SOCKET_FILE_WHY, "a file that is not a socket is there");
        return -EADDRINUSE;
    }
    if (error == 0)
        error = find_server(path, &server);
    if (error == 0) {
        snprintf(why, SL_SOCKET_FILE_WHY, "%s listens there", server.text);
        return -EADDRINUSE;
    }
    if (error == -ECONNREFUSED)
        error = unlink(path) == 0 ? 0 : -errno;
    snprintf(why, SL_SOCKET_FILE_WHY, "%s", strerror(-error));
    return error;
}
