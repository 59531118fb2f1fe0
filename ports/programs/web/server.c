/* SPDX-License-Identifier: BSD-3-Clause */
/* HTTP server of starling-web. MHD is libmicrohttpd. */
#include "ports/programs/web/server.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/os/local_peer.h"
#include "ports/programs/web/cache.h"
#include "ports/programs/web/request.h"
#include "ports/programs/web/stream.h"

/* ---- Listening socket ---- */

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

static socklen_t parse_listen_address(const char *spec, union address *out)
{
    char host[INET6_ADDRSTRLEN + 2];
    const char *colon = strrchr(spec, ':');
    *out = (union address){.any = {.sa_family = AF_UNSPEC}};
    if (spec[0] == '/' && strlen(spec) < sizeof(out->local.sun_path)) {
        out->local.sun_family = AF_UNIX;
        strcpy(out->local.sun_path, spec);
        return sizeof(out->local);
    }
    size_t bytes = colon != NULL ? (size_t)(colon - spec) : sizeof(host);
    if (bytes >= sizeof(host))
        return 0;
    memcpy(host, spec, bytes);
    host[bytes] = '\0';
    /*
     * Accept brackets around an IPv4 address too, so that a "[ADDRESS]:PORT" configuration template
     * works for both families.
     */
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
    if (bind(fd, &address->any, bytes) == 0 && sl_local_peer_listen(fd, BACKLOG) == 0)
        return fd;
    int error = -errno;
    close(fd);
    return error;
}

int sl_http_listen(const char *spec, bool *is_local, char errbuf[SL_SOCKET_FILE_ERRBUF_SIZE])
{
    union address address;
    socklen_t bytes = parse_listen_address(spec, &address);
    if (bytes == 0)
        return -EINVAL;
    *is_local = address.any.sa_family == AF_UNIX;
    int error = *is_local ? sl_socket_file_remove_stale(spec, errbuf) : 0;
    if (error != 0)
        return error;
    int fd = bind_and_listen(&address, bytes);
    /* On a kernel without IPv6, fall back from [::] to 0.0.0.0. */
    if (fd == -EAFNOSUPPORT && IN6_IS_ADDR_UNSPECIFIED(&address.v6.sin6_addr)) {
        const union address all = {.v4 = {.sin_family = AF_INET, .sin_port = address.v6.sin6_port}};
        fd = bind_and_listen(&all, sizeof(all.v4));
    }
    if (fd < 0)
        snprintf(errbuf, SL_SOCKET_FILE_ERRBUF_SIZE, "%s", strerror(-fd));
    return fd;
}

/* ---- Limits and state ---- */

#define CLIENTS_MAX     96 /* with more clients than this, slow ones are disconnected */
/* Maximum event stream clients. It is below CLIENTS_MAX to leave slots for other requests. */
#define SUBSCRIBERS_MAX 64
#define CONNECTIONS_MAX 128 /* further connections wait in the listen backlog */

#define FIRST_REQUEST_NS (10 * SL_SECOND_NS) /* time to send the first request */
#define IDLE_NS          (90 * SL_SECOND_NS) /* time to send each further request */
#define SEND_TIMEOUT_NS  (60 * SL_SECOND_NS) /* time allowed to read a response */
#define HEARTBEAT_NS     (15 * SL_SECOND_NS) /* heartbeat interval, to detect lost clients */
/* A client counts as slow if it takes longer than this to send a request or read a response. */
#define SLOW_NS          (5 * SL_MILLISECOND_NS)

#define ERROR_TYPE "application/json"
#define RETRY      "retry: 1000\n\n" /* a browser reconnects after 1,000 ms */
#define HEARTBEAT  ":\n\n"

enum state {
    READING,
    WAITING, /* waiting for a reader process to finish or to connect */
    SENDING,
    STREAMING,
    DROPPED, /* the socket is shut down, but libmicrohttpd has not closed it yet */
};

struct client {
    struct sl_source source; /* detects timeouts, and hangups of a suspended connection */
    LIST_ENTRY(client) link;
    struct MHD_Connection *connection;
    struct in6_addr peer; /* client's IP address, or its UID on a UNIX socket */
    enum state state;
    uint64_t since_ns; /* when the client entered `state` */
    bool is_suspended;
    bool has_body;              /* the request included a body */
    struct MHD_Response *reply; /* response not yet passed to libmicrohttpd */
    unsigned status;
    struct sl_http_response *response;
    bool is_subscriber;
    struct sl_http_cursor cursor;
    size_t event_at;    /* bytes already sent of the event at the cursor */
    const char *notice; /* RETRY or HEARTBEAT to send before the next event, or NULL */
};

static struct {
    struct sl_source source; /* libmicrohttpd's epoll descriptor */
    struct sl_loop *loop;
    struct MHD_Daemon *mhd;
    int family; /* address family of the listening socket */
    const char *const *names;
    struct sl_http_cache cache;
    struct sl_http_stream stream;
    LIST_HEAD(, client) clients;
    uint32_t count; /* clients that are not DROPPED */
} server;

/* ---- Clients ---- */

static void set_client_state(struct client *client, enum state state, uint64_t timeout_ns)
{
    client->state = state;
    client->since_ns = sl_loop_now_ns();
    client->source.events = state == STREAMING ? POLLRDHUP : 0;
    client->source.due_ns = timeout_ns != UINT64_MAX ? client->since_ns + timeout_ns : UINT64_MAX;
}

static void suspend_client(struct client *client)
{
    client->is_suspended = true;
    MHD_suspend_connection(client->connection);
}

static void resume_client(struct client *client)
{
    if (!client->is_suspended)
        return;
    client->is_suspended = false;
    MHD_resume_connection(client->connection);
    server.source.due_ns = 0;
}

/* Release the resources of the client's current request. */
static void release_request(struct client *client)
{
    if (client->reply != NULL)
        MHD_destroy_response(client->reply);
    if (client->response != NULL)
        sl_http_response_release(client->response);
    if (client->is_subscriber)
        sl_http_stream_unsubscribe(&server.stream);
    client->reply = NULL;
    client->response = NULL;
    client->is_subscriber = client->has_body = false;
}

static void detach_client(struct client *client)
{
    server.count -= client->state != DROPPED;
    client->state = DROPPED;
    sl_loop_remove(server.loop, &client->source);
    release_request(client);
}

/*
 * Disconnect a client. libmicrohttpd has no call for that, so shut the socket down and let the
 * library notice. Also set a timeout on the connection, because otherwise the library would not
 * free a failed event stream on its next run.
 */
static void drop_client(struct client *client)
{
    detach_client(client);
    shutdown(client->source.fd, SHUT_RDWR);
    MHD_set_connection_option(client->connection, MHD_CONNECTION_OPTION_TIMEOUT, 1u);
    resume_client(client);
    server.source.due_ns = 0;
}

/* Return true if the client has spent more than SLOW_NS sending a request or reading a response. */
static bool is_client_slow(const struct client *client)
{
    return (client->state == READING || client->state == SENDING) &&
           sl_loop_now_ns() - client->since_ns > SLOW_NS;
}

/* Count the peer's connections of the same kind (event stream or not), including this one. */
static uint32_t count_peer_connections(const struct client *client)
{
    const struct client *other;
    uint32_t count = 0;
    LIST_FOREACH(other, &server.clients, link)
    {
        count += other->state != DROPPED && other->is_subscriber == client->is_subscriber &&
                 IN6_ARE_ADDR_EQUAL(&other->peer, &client->peer);
    }
    return count;
}

/*
 * Find the peer with the most event streams (if subscribers) or the most other connections. Drop
 * its oldest stream or its oldest slow connection, respectively, so that a greedy peer displaces
 * only itself. Return false if nothing was dropped.
 */
static bool drop_oldest_client(bool subscribers)
{
    struct client *oldest = NULL, *client;
    uint32_t max_siblings = 0;
    LIST_FOREACH(client, &server.clients, link)
    {
        if (client->state == DROPPED || client->is_subscriber != subscribers)
            continue;
        const uint32_t siblings = count_peer_connections(client);
        if (siblings > max_siblings) {
            max_siblings = siblings;
            oldest = NULL;
        }
        if (siblings == max_siblings && (subscribers || is_client_slow(client)) &&
            (oldest == NULL || client->since_ns < oldest->since_ns))
            oldest = client;
    }
    if (oldest != NULL)
        drop_client(oldest);
    return oldest != NULL;
}

static void handle_client_timer_or_hangup(struct sl_source *source, short ready)
{
    struct client *client = source->context;
    if (ready != 0 || client->state != STREAMING) {
        drop_client(client);
        return;
    }
    source->due_ns += HEARTBEAT_NS;
    if (client->is_suspended)
        client->notice = HEARTBEAT;
    resume_client(client);
}

/* Returns the peer's IP address, or its user ID on a UNIX socket. */
static struct in6_addr identify_peer(int fd)
{
    union address address = {.local = {.sun_family = AF_UNSPEC}};
    socklen_t bytes = sizeof(address);
    struct in6_addr peer = in6addr_any;
    getpeername(fd, &address.any, &bytes);
    if (address.any.sa_family == AF_INET6)
        return address.v6.sin6_addr;
    peer.s6_addr32[0] = address.any.sa_family == AF_INET ? address.v4.sin_addr.s_addr
                                                         : sl_local_peer_credentials(fd).uid;
    return peer;
}

static struct client *add_client(struct MHD_Connection *connection)
{
    const int fd =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    struct client *client = calloc(1, sizeof(*client));
    if (client == NULL || sl_loop_add(server.loop, &client->source) != 0) {
        free(client);
        shutdown(fd, SHUT_RDWR);
        return NULL;
    }
    client->source =
        (struct sl_source){.fd = fd, .run = handle_client_timer_or_hangup, .context = client};
    client->connection = connection;
    client->peer = identify_peer(fd);
    set_client_state(client, READING, FIRST_REQUEST_NS);
    LIST_INSERT_HEAD(&server.clients, client, link);
    server.count++;
    return client;
}

static void handle_connection_change(void *context, struct MHD_Connection *connection,
                                     void **user_data, enum MHD_ConnectionNotificationCode code)
{
    struct client *client = *user_data;
    (void)context;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        *user_data = add_client(connection);
    } else if (client != NULL) {
        detach_client(client);
        LIST_REMOVE(client, link);
        free(client);
    }
}

/* ---- Responses ---- */

static void add_header(struct client *client, const char *name, const char *value)
{
    if (client->reply != NULL)
        MHD_add_response_header(client->reply, name, value);
}

/* Set the response. If `reply` is NULL (out of memory), the connection will be closed. */
static void set_reply(struct client *client, int status, const char *type, const char *policy,
                      struct MHD_Response *reply)
{
    client->reply = reply;
    client->status = (unsigned)status;
    add_header(client, "Content-Type", type);
    add_header(client, "Cache-Control", "no-store");
    add_header(client, "Content-Security-Policy", policy);
    add_header(client, "Cross-Origin-Resource-Policy", "same-origin");
    add_header(client, "Referrer-Policy", "no-referrer");
    add_header(client, "X-Content-Type-Options", "nosniff");
    /*
     * Disable keep-alive under load. Only slow clients are evicted, so fast ones could otherwise
     * occupy every connection slot.
     */
    if (server.count > CLIENTS_MAX)
        add_header(client, "Connection", "close");
    set_client_state(client, SENDING, SEND_TIMEOUT_NS);
    resume_client(client);
}

/* Respond with an error in the CLI's JSON format. `advice` must not need JSON escaping. */
static void send_error(struct client *client, int status, const char *advice)
{
    char body[256];
    snprintf(body, sizeof(body),
             "{\"schema\":%d,\"error\":{\"command\":\"\",\"code\":%d,\"text\":\"%s\"}}\n",
             SL_CLI_SCHEMA, status < 500 ? SL_CLI_USAGE : SL_CLI_REFUSED, advice);
    set_reply(client, status, ERROR_TYPE, SL_HTTP_POLICY,
              MHD_create_response_from_buffer(strlen(body), body, MHD_RESPMEM_MUST_COPY));
    if (status == MHD_HTTP_METHOD_NOT_ALLOWED)
        add_header(client, "Allow", "GET, HEAD");
    if (status == MHD_HTTP_METHOD_NOT_ALLOWED || status == MHD_HTTP_BAD_REQUEST || client->has_body)
        add_header(client, "Connection", "close");
}

/* Create a response from a file. Returns NULL if out of descriptors or memory. */
static struct MHD_Response *create_file_response(int fd, uint64_t bytes)
{
    /* Duplicate the descriptor, because libmicrohttpd closes the one that it is given. */
    const int own_fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    struct MHD_Response *reply = own_fd >= 0 ? MHD_create_response_from_fd64(bytes, own_fd) : NULL;
    if (reply == NULL && own_fd >= 0)
        close(own_fd);
    return reply;
}

/* Respond with the error that a failed reader process wrote to `fd`. */
static void send_reader_error(struct client *client, int status, int fd)
{
    struct stat file;
    if (fstat(fd, &file) != 0 || file.st_size == 0)
        send_error(client, 500, "the request handler crashed; try again");
    else
        set_reply(client, status, ERROR_TYPE, SL_HTTP_POLICY,
                  create_file_response(fd, (uint64_t)file.st_size));
}

static void send_cached_response(struct client *client)
{
    const struct sl_http_response *response = client->response;
    if (response->status == 200)
        set_reply(client, 200, response->resource->type, response->resource->policy,
                  create_file_response(response->fd, response->bytes));
    else
        send_reader_error(client, response->status, response->fd);
}

static void handle_cache_change(void *context, struct sl_http_response *response)
{
    struct client *client;
    (void)context;
    LIST_FOREACH(client, &server.clients, link)
    {
        if (client->response == response && response->status == 0)
            drop_client(client);
        else if (client->response == response)
            send_cached_response(client);
    }
}

/* ---- Event streams ---- */

/* MHD content reader callback: fill the buffer with the next part of the event stream. */
static ssize_t read_events(void *context, uint64_t position, char *out, size_t out_bytes)
{
    struct client *client = context;
    const struct sl_http_event *event;
    bool is_lost = !client->is_subscriber;
    (void)position;
    size_t bytes =
        client->notice != NULL ? (size_t)snprintf(out, out_bytes, "%s", client->notice) : 0;
    client->notice = NULL;
    while (!is_lost && bytes < out_bytes &&
           (event = sl_http_stream_peek(&server.stream, &client->cursor, &is_lost)) != NULL) {
        const size_t left = event->bytes - client->event_at;
        const size_t part = SL_MIN(left, out_bytes - bytes);
        memcpy(out + bytes, event->text + client->event_at, part);
        bytes += part;
        client->event_at = part < left ? client->event_at + part : 0;
        client->cursor.number += part == left;
    }
    if (is_lost) {
        drop_client(client);
        return MHD_CONTENT_READER_END_WITH_ERROR;
    }
    if (bytes == 0)
        suspend_client(client);
    return (ssize_t)bytes;
}

static void start_event_stream(struct client *client)
{
    set_reply(client, 200, "text/event-stream", SL_HTTP_POLICY,
              MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, SL_HTTP_EVENT_LINE_BYTES,
                                                read_events, client, NULL));
    add_header(client, "X-Accel-Buffering", "no"); /* nginx would otherwise buffer events */
    if (client->reply !=
        NULL) /* disable chunked encoding; closing the connection ends the stream */
        MHD_set_response_options(client->reply, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT, MHD_RO_END);
    client->notice = RETRY;
    client->event_at = 0;
    set_client_state(client, STREAMING, HEARTBEAT_NS);
}

static void handle_stream_change(void *context, int status, int error_fd)
{
    struct client *client;
    (void)context;
    LIST_FOREACH(client, &server.clients, link)
    {
        if (!client->is_subscriber)
            continue;
        if (client->state == STREAMING && error_fd >= 0) {
            drop_client(client);
        } else if (client->state == STREAMING) {
            resume_client(client);
        } else if (error_fd >= 0) {
            release_request(client);
            send_reader_error(client, status, error_fd);
        } else if (server.stream.is_connected) {
            start_event_stream(client);
        }
    }
}

/* ---- Requests ---- */

/* Return the value of a request header, or "" if it is absent. */
static const char *get_header(const struct client *client, const char *name)
{
    const char *value = MHD_lookup_connection_value(client->connection, MHD_HEADER_KIND, name);
    return value != NULL ? value : "";
}

/* Subscribe the client to events. Returns false if the reader process cannot be started. */
static bool subscribe_client(struct client *client, const struct sl_http_resource *resource)
{
    if (sl_http_stream_subscribe(&server.stream, resource) != 0)
        return false;
    /*
     * Dead subscribers take a while to detect, so evict an old one instead of rejecting the new
     * one. A live client can resume with Last-Event-ID.
     */
    if (server.stream.clients > SUBSCRIBERS_MAX)
        drop_oldest_client(true);
    client->is_subscriber = true;
    client->cursor = sl_http_stream_seek(&server.stream, get_header(client, "Last-Event-ID"));
    if (server.stream.is_connected)
        start_event_stream(client);
    return true;
}

/* Return the value of a query parameter, or "" if it is absent or the resource ignores it. */
static const char *get_parameter(const struct client *client, const char *name, bool is_accepted)
{
    const char *value =
        MHD_lookup_connection_value(client->connection, MHD_GET_ARGUMENT_KIND, name);
    return is_accepted && value != NULL ? value : "";
}

/* Attach a cached or pending response. Returns false if the cache cannot provide one. */
static bool fetch_response(struct client *client, const struct sl_http_resource *resource)
{
    const struct sl_http_query query = {
        .since = strtoull(get_parameter(client, "since", resource->accepts_since), NULL, 10),
        .name = get_parameter(client, "name", resource->accepts_filter),
        .tag = get_parameter(client, "tag", resource->accepts_filter)};
    client->response = sl_http_cache_get(&server.cache, resource, query);
    if (client->response != NULL && client->response->status != 0)
        send_cached_response(client);
    return client->response != NULL;
}

static enum MHD_Result count_host_headers(void *context, enum MHD_ValueKind kind, const char *name,
                                          const char *value)
{
    (void)kind, (void)value;
    *(unsigned *)context += strcasecmp(name, "Host") == 0;
    return MHD_YES;
}

static bool serve_resource(struct client *client, const struct sl_http_resource *resource)
{
    return resource->is_stream ? subscribe_client(client, resource)
                               : fetch_response(client, resource);
}

static void dispatch_request(struct client *client, const char *method, const char *target)
{
    char target_host[SL_HTTP_HOST_BYTES];
    /* Count the Host headers. libmicrohttpd already rejects a missing one, except in HTTP/1.0. */
    unsigned hosts = 0;
    MHD_get_connection_values(client->connection, MHD_HEADER_KIND, count_host_headers, &hosts);
    const char *path = sl_http_target_split(target, target_host);
    const char *host = target_host[0] != '\0' ? target_host : get_header(client, "Host");
    const struct sl_http_resource *resource =
        sl_http_resource_find(path, sl_http_wants_openmetrics(get_header(client, "Accept")));
    set_client_state(client, WAITING, UINT64_MAX);
    if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
        send_error(client, 405, "this server is read-only; use GET");
    else if (client->has_body)
        send_error(client, 413, "requests must not have a body");
    else if (hosts > 1 || path[0] != '/')
        send_error(client, 400, "malformed HTTP/1.1 request");
    else if (server.names != NULL && hosts > 0 && !sl_http_host_is_allowed(host, server.names))
        send_error(client, 403,
                   "the name in the Host header is not allowed; use the server's IP address, or "
                   "add the name with --allowed-host");
    else if (resource == NULL)
        send_error(client, 404, "no such path; /v1/openapi.json lists all paths");
    else if (!serve_resource(client, resource))
        send_error(client, 503, "the server is out of resources; try again");
}

/*
 * MHD calls this after the headers, for each part of a body, after the whole request, and again
 * after resume_client(). Drain any body first; otherwise the kernel would reset the connection, and
 * the client might lose the error response (RFC 9112, section 9.6).
 */
static enum MHD_Result handle_request(void *context, struct MHD_Connection *connection,
                                      const char *target, const char *method, const char *version,
                                      const char *body, size_t *body_bytes, void **user_data)
{
    struct client *client =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    (void)context, (void)version, (void)body;
    if (client == NULL || client->state == DROPPED)
        return MHD_NO;
    if (*user_data == NULL || *body_bytes > 0) {
        *user_data = client;
        client->has_body = *body_bytes > 0;
        *body_bytes = 0;
        return MHD_YES;
    }
    if (client->state == READING)
        dispatch_request(client, method, target);
    if (client->state == WAITING) {
        suspend_client(client);
        return MHD_YES;
    }
    if (client->reply == NULL)
        return MHD_NO;
    const enum MHD_Result result = MHD_queue_response(connection, client->status, client->reply);
    MHD_destroy_response(client->reply);
    client->reply = NULL;
    return result;
}

static void finish_request(void *context, struct MHD_Connection *connection, void **user_data,
                           enum MHD_RequestTerminationCode code)
{
    struct client *client = *user_data;
    (void)context, (void)connection, (void)code;
    if (client == NULL || client->state == DROPPED)
        return;
    release_request(client);
    set_client_state(client, READING, IDLE_NS);
}

/* ---- Event loop integration ---- */

static void run_mhd(struct sl_source *source, short ready)
{
    MHD_UNSIGNED_LONG_LONG wait_ms;
    (void)ready;
    source->due_ns = UINT64_MAX;
    /*
     * Interrupt MHD with a timer, because its recv() and close() can block while releasing
     * descriptors that a client passed (SCM_RIGHTS).
     */
    timer_t timer;
    const bool has_timer = server.family == AF_UNIX && sl_local_peer_start_sigurg_timer(&timer);
    MHD_run(server.mhd);
    if (has_timer)
        timer_delete(timer);
    while (server.count > CLIENTS_MAX && drop_oldest_client(false))
        continue;
    uint64_t wait_ns = server.count > CLIENTS_MAX ? SLOW_NS : UINT64_MAX;
    if (MHD_get_timeout(server.mhd, &wait_ms) == MHD_YES && wait_ms * SL_MILLISECOND_NS < wait_ns)
        wait_ns = wait_ms * SL_MILLISECOND_NS;
    if (source->due_ns != 0 && wait_ns != UINT64_MAX)
        source->due_ns = sl_loop_now_ns() + wait_ns;
}

int sl_http_serve(struct sl_loop *loop, int listen_fd, const struct sl_cli *cli,
                  const char *const *names)
{
    struct MHD_OptionItem options[] = {
        {MHD_OPTION_LISTEN_SOCKET, listen_fd, NULL},
        {MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX, NULL},
        {MHD_OPTION_STRICT_FOR_CLIENT, 1, NULL},
        {MHD_OPTION_SIGPIPE_HANDLED_BY_APP, 1, NULL},
        {MHD_OPTION_NOTIFY_CONNECTION, (intptr_t)handle_connection_change, NULL},
        {MHD_OPTION_NOTIFY_COMPLETED, (intptr_t)finish_request, NULL},
        {MHD_OPTION_END, 0, NULL},
    };
    getsockopt(listen_fd, SOL_SOCKET, SO_DOMAIN, &server.family, &(socklen_t){sizeof(int)});
    server.loop = loop;
    server.names = names;
    server.cache = (struct sl_http_cache){.loop = loop, .cli = cli, .changed = handle_cache_change};
    server.stream.loop = loop;
    server.stream.cli = cli;
    server.stream.changed = handle_stream_change;
    errno = ENOMEM; /* preset errno, because libmicrohttpd does not always set it */
    server.mhd = MHD_start_daemon(MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME, 0, NULL, NULL,
                                  handle_request, NULL, MHD_OPTION_ARRAY, options, MHD_OPTION_END);
    if (server.mhd == NULL)
        return -errno;
    server.source = (struct sl_source){
        .fd = MHD_get_daemon_info(server.mhd, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd,
        .events = POLLIN,
        .run = run_mhd};
    return sl_loop_add(loop, &server.source);
}
