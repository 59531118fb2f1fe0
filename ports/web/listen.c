/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/web/listen.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define BACKLOG 1024

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
    struct sockaddr_un local;
};

static bool parse_port(const char *text, in_port_t *port)
{
    char *end;
    unsigned long number = strtoul(text, &end, 10);
    *port = htons((in_port_t)number);
    return text[0] >= '0' && text[0] <= '9' && *end == '\0' && number <= UINT16_MAX;
}

static socklen_t parse(const char *place, union address *out)
{
    char host[INET6_ADDRSTRLEN + 2];
    const char *colon = strrchr(place, ':');
    *out = (union address){.any = {.sa_family = AF_UNSPEC}};
    if (place[0] == '/' && strlen(place) < sizeof(out->local.sun_path)) {
        out->local.sun_family = AF_UNIX;
        strcpy(out->local.sun_path, place);
        return sizeof(out->local);
    }
    size_t bytes = colon != NULL ? (size_t)(colon - place) : sizeof(host);
    if (bytes >= sizeof(host))
        return 0;
    memcpy(host, place, bytes);
    host[bytes] = '\0';
    /* IPv4 may have brackets, too, so that one template serves both families. */
    bool has_brackets = bytes >= 2 && host[0] == '[' && host[bytes - 1] == ']';
    if (has_brackets)
        host[bytes - 1] = '\0';
    if (inet_pton(AF_INET, host + has_brackets, &out->v4.sin_addr) == 1) {
        out->v4.sin_family = AF_INET;
        return parse_port(colon + 1, &out->v4.sin_port) ? sizeof(out->v4) : 0;
    }
    if (!has_brackets)
        return 0;
    out->v6.sin6_family = AF_INET6;
    return inet_pton(AF_INET6, host + 1, &out->v6.sin6_addr) == 1 &&
                   parse_port(colon + 1, &out->v6.sin6_port)
               ? sizeof(out->v6)
               : 0;
}

static int bind_and_listen(const union address *address, socklen_t bytes)
{
    const int on = 1;
    int fd = socket(address->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -errno;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (bind(fd, &address->any, bytes) == 0 && listen(fd, BACKLOG) == 0)
        return fd;
    int error = -errno;
    close(fd);
    return error;
}

int sl_http_listen(const char *place, bool *is_local, char why[SL_SOCKET_FILE_WHY])
{
    union address address;
    socklen_t bytes = parse(place, &address);
    if (bytes == 0)
        return -EINVAL;
    *is_local = address.any.sa_family == AF_UNIX;
    int error = *is_local ? sl_socket_file_clear(place, why) : 0;
    if (error != 0)
        return error;
    int fd = bind_and_listen(&address, bytes);
    if (fd < 0)
        snprintf(why, SL_SOCKET_FILE_WHY, "%s", strerror(-fd));
    return fd;
}
