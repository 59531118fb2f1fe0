/* SPDX-License-Identifier: BSD-3-Clause */
/* Blocking control socket client. */
#include "ports/management/control/client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static int send_all(int fd, const char *at, size_t bytes)
{
    while (bytes > 0) {
        ssize_t sent = send(fd, at, bytes, MSG_NOSIGNAL);
        if (sent < 0 && errno == EINTR)
            continue;
        if (sent < 0)
            return errno == EAGAIN ? -ETIMEDOUT : errno == EPIPE ? -ECONNRESET : -errno;
        at += sent;
        bytes -= (size_t)sent;
    }
    return 0;
}

int sl_control_send(struct sl_control_client *client, const char *request, json_t *arguments)
{
    char line[SL_CONTROL_REQUEST_BYTES_MAX];
    json_t *object = json_pack("{s:s}", "request", request);
    if (arguments != NULL)
        json_object_update_new(object, arguments);
    const size_t bytes = json_dumpb(object, line, sizeof(line), JSON_COMPACT);
    json_decref(object);
    client->refusal = 0;
    if (bytes == 0 || bytes >= sizeof(line))
        return bytes == 0 ? -ENOMEM : -EMSGSIZE;
    line[bytes] = '\n';
    return send_all(client->fd, line, bytes + 1);
}

/* Apply the client's timeout to its socket. Return 0 or -errno. */
static int set_socket_timeout(const struct sl_control_client *client)
{
    const struct timeval timeout = {client->timeout_ms / 1000, client->timeout_ms % 1000 * 1000};
    if (setsockopt(client->fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) != 0 ||
        setsockopt(client->fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) != 0)
        return -errno;
    return 0;
}

/* Read into the input buffer. Accept one passed descriptor; the kernel closes any others. */
static int receive_more(struct sl_control_client *client)
{
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
    client->end -= client->at;
    memmove(client->in, client->in + client->at, client->end);
    client->at = 0;
    struct iovec part = {client->in + client->end, SL_CONTROL_LINE_BYTES_MAX - client->end};
    struct msghdr message = {.msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = CMSG_LEN(sizeof(int))};
    if (part.iov_len == 0)
        return -EPROTO;
    const ssize_t got = recvmsg(client->fd, &message, MSG_CMSG_CLOEXEC);
    if (got < 0)
        return errno == EINTR ? 0 : errno == EAGAIN ? -ETIMEDOUT : -errno;
    client->end += (size_t)got;
    const struct cmsghdr *rights = CMSG_FIRSTHDR(&message);
    if (rights == NULL || rights->cmsg_type != SCM_RIGHTS)
        return got == 0 ? -ECONNRESET : 0;
    close(client->fd);
    memcpy(&client->fd, CMSG_DATA(rights), sizeof(int));
    return set_socket_timeout(client);
}

bool sl_control_has_line(const struct sl_control_client *client)
{
    return memchr(client->in + client->at, '\n', client->end - client->at) != NULL;
}

static int parse_errno_name(const char *name)
{
    for (int error = 1; error <= EHWPOISON; error++) {
        if (strerrorname_np(error) != NULL && strcmp(strerrorname_np(error), name) == 0)
            return error;
    }
    return EREMOTEIO;
}

int sl_control_receive(struct sl_control_client *client, json_t **line)
{
    *line = NULL;
    while (!sl_control_has_line(client)) {
        const int error = receive_more(client);
        if (error != 0)
            return error;
    }
    char *text = client->in + client->at, *end = rawmemchr(text, '\n');
    const size_t bytes = (size_t)(end - text);
    *end = '\0';
    client->at += bytes + 1;
    client->line = text;
    /*
     * Reject carriage returns. JSON allows them between values, but they would move the cursor if
     * the line is printed.
     */
    json_t *object = strcspn(text, "\r") == bytes ? json_loadb(text, bytes, 0, NULL) : NULL;
    if (!json_is_object(object)) {
        json_decref(object);
        return -EPROTO;
    }
    *line = object;
    if (json_object_get(object, "ok") == NULL)
        return 1;
    client->refusal =
        sl_json_get_bool(object, "ok") ? 0 : parse_errno_name(sl_json_get_text(object, "error"));
    SL_JSON_COPY(client->errbuf, object, "text");
    json_object_del(object, "ok");
    return 0;
}

int sl_control_transact(struct sl_control_client *client, const char *request, json_t *arguments,
                        json_t *items, json_t **result)
{
    json_t *line = NULL;
    int status = sl_control_send(client, request, arguments);
    /*
     * Read the reply even after a reset: a full server may send its refusal and close before the
     * request arrives.
     */
    if (status == 0 || status == -ECONNRESET) {
        while ((status = sl_control_receive(client, &line)) == 1) {
            if (json_array_append_new(items, line) != 0 && items != NULL)
                return -ENOMEM;
        }
    }
    if (result != NULL)
        *result = line;
    else
        json_decref(line);
    return status;
}

static int connect_unix_socket(int fd, const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof(address.sun_path))
        return -ENAMETOOLONG;
    memcpy(address.sun_path, path, strlen(path) + 1);
    if (connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
        return 0;
    return errno == EAGAIN ? -ETIMEDOUT : -errno;
}

int sl_control_client_open(struct sl_control_client *client, const char *path, uint32_t timeout_ms)
{
    json_auto_t *hello = NULL;
    *client = (struct sl_control_client){.timeout_ms = timeout_ms,
                                         .in = malloc(SL_CONTROL_LINE_BYTES_MAX)};
    client->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int error = client->fd < 0 ? -errno : client->in == NULL ? -ENOMEM : set_socket_timeout(client);
    if (error == 0)
        error = connect_unix_socket(client->fd, path);
    if (error == 0)
        error = sl_control_transact(client, "hello", NULL, NULL, &hello);
    if (error == 0)
        error = -client->refusal;
    client->pid = (uint32_t)sl_json_get_u64(hello, "pid");
    client->instance_id = (uint32_t)sl_json_get_u64(hello, "instance_id");
    if (error != 0)
        sl_control_client_close(client);
    return error;
}

void sl_control_client_close(struct sl_control_client *client)
{
    if (client->fd >= 0)
        close(client->fd);
    free(client->in);
    client->fd = -1;
    client->in = NULL;
}
