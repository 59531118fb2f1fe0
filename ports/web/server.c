/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/web/server.h"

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

#include "lib/api/macros.h"
#include "ports/os/local_peer.h"
#include "ports/web/answer.h"
#include "ports/web/follow.h"
#include "ports/web/request.h"

/* ---- listening ---- */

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
    if (bind(fd, &address->any, bytes) == 0 && sl_local_peer_listen(fd, BACKLOG) == 0)
        return fd;
    int error = -errno;
    close(fd);
    return error;
}

int sl_http_listen(const char *place, bool *is_local, char errbuf[SL_SOCKET_FILE_WHY])
{
    union address address;
    socklen_t bytes = parse(place, &address);
    if (bytes == 0)
        return -EINVAL;
    *is_local = address.any.sa_family == AF_UNIX;
    int error = *is_local ? sl_socket_file_clear(place, errbuf) : 0;
    if (error != 0)
        return error;
    int fd = bind_and_listen(&address, bytes);
    /* [::] means all addresses, also on a kernel without IPv6. */
    if (fd == -EAFNOSUPPORT && IN6_IS_ADDR_UNSPECIFIED(&address.v6.sin6_addr)) {
        const union address all = {.v4 = {.sin_family = AF_INET, .sin_port = address.v6.sin6_port}};
        fd = bind_and_listen(&all, sizeof(all.v4));
    }
    if (fd < 0)
        snprintf(errbuf, SL_SOCKET_FILE_WHY, "%s", strerror(-fd));
    return fd;
}

/* ---- limits and state ---- */

#define CLIENTS_MAX     96  /* beyond it, the slowest clients are disconnected */
#define FOLLOWERS_MAX   64  /* clients of events; other requests keep the rest */
#define CONNECTIONS_MAX 128 /* beyond it, new clients wait in the listening socket's queue */

#define FIRST_NS  (10 * SL_SECOND_NS) /* time to send the first request */
#define IDLE_NS   90000000000ull      /* time to send each further request */
#define UNREAD_NS 60000000000ull      /* time to read an answer */
#define BEAT_NS   15000000000ull      /* between heartbeats, which detect lost clients */
#define SLOW_NS   5000000ull          /* a client counts as slow only after this time */

#define ERROR_TYPE "application/json"
#define RETRY      "retry: 1000\n\n" /* a browser reconnects after 1,000 ms */
#define BEAT       ":\n\n"

enum state {
    READING,
    WAITING, /* for an answer, or for the daemon's first response */
    SENDING,
    FOLLOWING,
    DROPPED, /* the library has yet to close the connection */
};

struct client {
    struct sl_source source; /* its deadline, and a hang-up while the connection is suspended */
    LIST_ENTRY(client) link;
    struct MHD_Connection *connection;
    struct in6_addr peer; /* see identify_peer() */
    enum state state;
    uint64_t since_ns; /* when it entered this state */
    bool is_suspended;
    bool has_body;              /* the request has one */
    struct MHD_Response *reply; /* ready, but not yet passed to the library */
    unsigned status;
    struct sl_http_answer *answer;
    bool is_follower;
    struct sl_http_cursor cursor;
    size_t event_at;    /* bytes already sent of the event at the cursor */
    const char *notice; /* RETRY or BEAT, to be sent before the next event; NULL: none */
};

static struct {
    struct sl_source source; /* the library's epoll descriptor */
    struct sl_loop *loop;
    struct MHD_Daemon *library;
    int family; /* of the listening socket */
    const char *const *names;
    struct sl_http_answers answers;
    struct sl_http_follow follow;
    LIST_HEAD(, client) clients;
    uint32_t count; /* clients that are not DROPPED */
} server;

/* ---- clients ---- */

static void enter(struct client *c, enum state state, uint64_t patience_ns)
{
    c->state = state;
    c->since_ns = sl_loop_now_ns();
    c->source.events = state == FOLLOWING ? POLLRDHUP : 0;
    c->source.due_ns = patience_ns != UINT64_MAX ? c->since_ns + patience_ns : UINT64_MAX;
}

static void suspend(struct client *c)
{
    c->is_suspended = true;
    MHD_suspend_connection(c->connection);
}

static void resume(struct client *c)
{
    if (!c->is_suspended)
        return;
    c->is_suspended = false;
    MHD_resume_connection(c->connection);
    server.source.due_ns = 0;
}

/* Releases all that the client's request holds. */
static void leave(struct client *c)
{
    if (c->reply != NULL)
        MHD_destroy_response(c->reply);
    if (c->answer != NULL)
        sl_http_answer_leave(c->answer);
    if (c->is_follower)
        sl_http_follow_leave(&server.follow);
    c->reply = NULL;
    c->answer = NULL;
    c->is_follower = c->has_body = false;
}

static void forget(struct client *c)
{
    server.count -= c->state != DROPPED;
    c->state = DROPPED;
    sl_loop_remove(server.loop, &c->source);
    leave(c);
}

/* The library has no call that closes a connection, but closes one that has been shut down. It
 * frees a stream that ends with an error only in its next run, and only if the connection has a
 * timeout of its own. */
static void drop(struct client *c)
{
    forget(c);
    shutdown(c->source.fd, SHUT_RDWR);
    MHD_set_connection_option(c->connection, MHD_CONNECTION_OPTION_TIMEOUT, 1u);
    resume(c);
    server.source.due_ns = 0;
}

/* An honest client needs only milliseconds to send or to read. */
static bool is_slow(const struct client *c)
{
    return (c->state == READING || c->state == SENDING) && sl_loop_now_ns() - c->since_ns > SLOW_NS;
}

/* Counts the connections of the same peer and kind. */
static uint32_t count_siblings(const struct client *c)
{
    const struct client *other;
    uint32_t count = 0;
    LIST_FOREACH(other, &server.clients, link)
    {
        count += other->state != DROPPED && other->is_follower == c->is_follower &&
                 IN6_ARE_ADDR_EQUAL(&other->peer, &c->peer);
    }
    return count;
}

/* Drops the oldest follower, or the oldest slow client, of the peer that has the most connections
 * of that kind. A greedy peer thus displaces only itself. Returns false if there is none. */
static bool drop_oldest(bool of_followers)
{
    struct client *oldest = NULL, *c;
    uint32_t max_siblings = 0;
    LIST_FOREACH(c, &server.clients, link)
    {
        if (c->state == DROPPED || c->is_follower != of_followers)
            continue;
        const uint32_t siblings = count_siblings(c);
        if (siblings > max_siblings) {
            max_siblings = siblings;
            oldest = NULL;
        }
        if (siblings == max_siblings && (of_followers || is_slow(c)) &&
            (oldest == NULL || c->since_ns < oldest->since_ns))
            oldest = c;
    }
    if (oldest != NULL)
        drop(oldest);
    return oldest != NULL;
}

static void run_client(struct sl_source *source, short ready)
{
    struct client *c = source->context;
    if (ready != 0 || c->state != FOLLOWING) {
        drop(c);
        return;
    }
    source->due_ns += BEAT_NS;
    if (c->is_suspended)
        c->notice = BEAT;
    resume(c);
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
    peer.s6_addr32[0] =
        address.any.sa_family == AF_INET ? address.v4.sin_addr.s_addr : sl_local_peer(fd).uid;
    return peer;
}

static struct client *add_client(struct MHD_Connection *connection)
{
    const int fd =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    struct client *c = calloc(1, sizeof(*c));
    if (c == NULL || sl_loop_add(server.loop, &c->source) != 0) {
        free(c);
        shutdown(fd, SHUT_RDWR);
        return NULL;
    }
    c->source = (struct sl_source){.fd = fd, .run = run_client, .context = c};
    c->connection = connection;
    c->peer = identify_peer(fd);
    enter(c, READING, FIRST_NS);
    LIST_INSERT_HEAD(&server.clients, c, link);
    server.count++;
    return c;
}

static void note_connection(void *context, struct MHD_Connection *connection, void **own,
                            enum MHD_ConnectionNotificationCode code)
{
    struct client *c = *own;
    (void)context;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        *own = add_client(connection);
    } else if (c != NULL) {
        forget(c);
        LIST_REMOVE(c, link);
        free(c);
    }
}

/* ---- replies ---- */

static void add_field(struct client *c, const char *name, const char *value)
{
    if (c->reply != NULL)
        MHD_add_response_header(c->reply, name, value);
}

/* reply: NULL if there was no memory for it; the connection is then closed. */
static void set_reply(struct client *c, int status, const char *type, const char *policy,
                      struct MHD_Response *reply)
{
    c->reply = reply;
    c->status = (unsigned)status;
    add_field(c, "Content-Type", type);
    add_field(c, "Cache-Control", "no-store");
    add_field(c, "Content-Security-Policy", policy);
    add_field(c, "Cross-Origin-Resource-Policy", "same-origin");
    add_field(c, "Referrer-Policy", "no-referrer");
    add_field(c, "X-Content-Type-Options", "nosniff");
    /* Busy keep-alive connections are never slow, and could hold every slot. */
    if (server.count > CLIENTS_MAX)
        add_field(c, "Connection", "close");
    enter(c, SENDING, UNREAD_NS);
    resume(c);
}

/* Replies with an error in the JSON of `starling`. advice must need no escaping. */
static void refuse(struct client *c, int status, const char *advice)
{
    char body[256];
    snprintf(body, sizeof(body),
             "{\"schema\":%d,\"error\":{\"command\":\"\",\"code\":%d,\"text\":\"%s\"}}\n",
             SL_CLI_SCHEMA, status < 500 ? SL_CLI_USAGE : SL_CLI_REFUSED, advice);
    set_reply(c, status, ERROR_TYPE, SL_HTTP_POLICY,
              MHD_create_response_from_buffer(strlen(body), body, MHD_RESPMEM_MUST_COPY));
    if (status == MHD_HTTP_METHOD_NOT_ALLOWED)
        add_field(c, "Allow", "GET, HEAD");
    if (status == MHD_HTTP_METHOD_NOT_ALLOWED || status == MHD_HTTP_BAD_REQUEST || c->has_body)
        add_field(c, "Connection", "close");
}

/* NULL: no descriptor or memory is left. */
static struct MHD_Response *reply_of_file(int fd, uint64_t bytes)
{
    const int own_fd = fcntl(fd, F_DUPFD_CLOEXEC, 0); /* the reply closes it */
    struct MHD_Response *reply = own_fd >= 0 ? MHD_create_response_from_fd64(bytes, own_fd) : NULL;
    if (reply == NULL && own_fd >= 0)
        close(own_fd);
    return reply;
}

/* Replies with what a reader that failed has written into the file `fd`. */
static void pass_error(struct client *c, int status, int fd)
{
    struct stat file;
    if (fstat(fd, &file) != 0 || file.st_size == 0)
        refuse(c, 500, "the command for this answer has crashed; try again");
    else
        set_reply(c, status, ERROR_TYPE, SL_HTTP_POLICY, reply_of_file(fd, (uint64_t)file.st_size));
}

static void pass_answer(struct client *c)
{
    const struct sl_http_answer *a = c->answer;
    if (a->status == 200)
        set_reply(c, 200, a->resource->type, a->resource->policy, reply_of_file(a->fd, a->bytes));
    else
        pass_error(c, a->status, a->fd);
}

static void note_answer(void *context, struct sl_http_answer *answer)
{
    struct client *c;
    (void)context;
    LIST_FOREACH(c, &server.clients, link)
    {
        if (c->answer == answer && answer->status == 0)
            drop(c);
        else if (c->answer == answer)
            pass_answer(c);
    }
}

/* ---- streams of events ---- */

/* Fills the library's buffer with the next part of the stream. */
static ssize_t read_events(void *context, uint64_t position, char *out, size_t out_bytes)
{
    struct client *c = context;
    const struct sl_http_event *event;
    bool is_lost = !c->is_follower;
    (void)position;
    size_t bytes = c->notice != NULL ? (size_t)snprintf(out, out_bytes, "%s", c->notice) : 0;
    c->notice = NULL;
    while (!is_lost && bytes < out_bytes &&
           (event = sl_http_follow_event(&server.follow, &c->cursor, &is_lost)) != NULL) {
        const size_t left = event->bytes - c->event_at;
        const size_t part = left < out_bytes - bytes ? left : out_bytes - bytes;
        memcpy(out + bytes, event->text + c->event_at, part);
        bytes += part;
        c->event_at = part < left ? c->event_at + part : 0;
        c->cursor.number += part == left;
    }
    if (is_lost) {
        drop(c);
        return MHD_CONTENT_READER_END_WITH_ERROR;
    }
    if (bytes == 0)
        suspend(c);
    return (ssize_t)bytes;
}

static void begin_stream(struct client *c)
{
    set_reply(c, 200, "text/event-stream", SL_HTTP_POLICY,
              MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, SL_HTTP_EVENT_LINE_BYTES,
                                                read_events, c, NULL));
    add_field(c, "X-Accel-Buffering", "no"); /* nginx would hold back events */
    if (c->reply != NULL)                    /* no chunks: the stream ends with the connection */
        MHD_set_response_options(c->reply, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT, MHD_RO_END);
    c->notice = RETRY;
    c->event_at = 0;
    enter(c, FOLLOWING, BEAT_NS);
}

static void note_events(void *context, int status, int error_fd)
{
    struct client *c;
    (void)context;
    LIST_FOREACH(c, &server.clients, link)
    {
        if (!c->is_follower)
            continue;
        if (c->state == FOLLOWING && error_fd >= 0) {
            drop(c);
        } else if (c->state == FOLLOWING) {
            resume(c);
        } else if (error_fd >= 0) {
            leave(c);
            pass_error(c, status, error_fd);
        } else if (server.follow.is_connected) {
            begin_stream(c);
        }
    }
}

/* ---- requests ---- */

/* Returns "" if the request lacks the field. */
static const char *field_of(const struct client *c, const char *name)
{
    const char *value = MHD_lookup_connection_value(c->connection, MHD_HEADER_KIND, name);
    return value != NULL ? value : "";
}

/* False: there is no process or memory for the reader. */
static bool follow(struct client *c, const struct sl_http_resource *resource)
{
    if (sl_http_follow_join(&server.follow, resource) != 0)
        return false;
    /* A follower that has vanished is noticed only late, so the oldest one makes room. It misses
     * nothing if it reconnects with the id of its last event. */
    if (server.follow.clients > FOLLOWERS_MAX)
        drop_oldest(true);
    c->is_follower = true;
    c->cursor = sl_http_follow_from(&server.follow, field_of(c, "Last-Event-ID"));
    if (server.follow.is_connected)
        begin_stream(c);
    return true;
}

/* False: there is no process or memory for the reader. */
static bool fetch(struct client *c, const struct sl_http_resource *resource)
{
    const char *since = MHD_lookup_connection_value(c->connection, MHD_GET_ARGUMENT_KIND, "since");
    c->answer =
        sl_http_answers_get(&server.answers, resource,
                            resource->takes_since && since != NULL ? strtoull(since, NULL, 10) : 0);
    if (c->answer != NULL && c->answer->status != 0)
        pass_answer(c);
    return c->answer != NULL;
}

static enum MHD_Result count_host(void *context, enum MHD_ValueKind kind, const char *name,
                                  const char *value)
{
    (void)kind, (void)value;
    *(unsigned *)context += strcasecmp(name, "Host") == 0;
    return MHD_YES;
}

static void judge(struct client *c, const char *method, const char *target)
{
    char named[SL_HTTP_HOST_BYTES];
    unsigned hosts = 0; /* the library lets only HTTP/1.0 have none */
    MHD_get_connection_values(c->connection, MHD_HEADER_KIND, count_host, &hosts);
    const char *path = sl_http_target_split(target, named);
    const char *host = named[0] != '\0' ? named : field_of(c, "Host");
    const struct sl_http_resource *resource =
        sl_http_resource_find(path, sl_http_wants_openmetrics(field_of(c, "Accept")));
    enter(c, WAITING, UINT64_MAX);
    if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
        refuse(c, 405, "this server is read-only; use GET");
    else if (c->has_body)
        refuse(c, 413, "requests have no body here; leave it out");
    else if (hosts > 1 || path[0] != '/')
        refuse(c, 400, "this is not an HTTP/1.1 request");
    else if (server.names != NULL && hosts > 0 && !sl_http_host_is_known(host, server.names))
        refuse(c, 403,
               "this server is not known by the name in Host; use its address, or allow the name "
               "with --allowed-host");
    else if (resource == NULL)
        refuse(c, 404, "there is no such path; /v1/openapi.json lists all paths");
    else if (!(resource->is_endless ? follow(c, resource) : fetch(c, resource)))
        refuse(c, 503, "there is no room for another client now; try again");
}

/* The library calls this after the head, for each part of a body, after the whole request, and
 * again after resume(). A body is read to its end, because the kernel would otherwise reset the
 * connection, and the client might lose the refusal (RFC 9112, 9.6). */
static enum MHD_Result take_request(void *context, struct MHD_Connection *connection,
                                    const char *target, const char *method, const char *version,
                                    const char *body, size_t *body_bytes, void **own)
{
    struct client *c =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    (void)context, (void)version, (void)body;
    if (c == NULL || c->state == DROPPED)
        return MHD_NO;
    if (*own == NULL || *body_bytes > 0) {
        *own = c;
        c->has_body = *body_bytes > 0;
        *body_bytes = 0;
        return MHD_YES;
    }
    if (c->state == READING)
        judge(c, method, target);
    if (c->state == WAITING) {
        suspend(c);
        return MHD_YES;
    }
    if (c->reply == NULL)
        return MHD_NO;
    const enum MHD_Result result = MHD_queue_response(connection, c->status, c->reply);
    MHD_destroy_response(c->reply);
    c->reply = NULL;
    return result;
}

static void end_request(void *context, struct MHD_Connection *connection, void **own,
                        enum MHD_RequestTerminationCode code)
{
    struct client *c = *own;
    (void)context, (void)connection, (void)code;
    if (c == NULL || c->state == DROPPED)
        return;
    leave(c);
    enter(c, READING, IDLE_NS);
}

/* ---- the library in the loop ---- */

static void run_library(struct sl_source *source, short ready)
{
    MHD_UNSIGNED_LONG_LONG wait_ms;
    (void)ready;
    source->due_ns = UINT64_MAX;
    /* The library's recv() and close() drop any descriptors that a client has passed. */
    timer_t timer;
    const bool has_timer = server.family == AF_UNIX && sl_local_peer_start_interrupts(&timer);
    MHD_run(server.library);
    if (has_timer)
        timer_delete(timer);
    while (server.count > CLIENTS_MAX && drop_oldest(false))
        continue;
    uint64_t wait_ns = server.count > CLIENTS_MAX ? SLOW_NS : UINT64_MAX;
    if (MHD_get_timeout(server.library, &wait_ms) == MHD_YES && wait_ms * 1000000 < wait_ns)
        wait_ns = wait_ms * 1000000;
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
        {MHD_OPTION_NOTIFY_CONNECTION, (intptr_t)note_connection, NULL},
        {MHD_OPTION_NOTIFY_COMPLETED, (intptr_t)end_request, NULL},
        {MHD_OPTION_END, 0, NULL},
    };
    getsockopt(listen_fd, SOL_SOCKET, SO_DOMAIN, &server.family, &(socklen_t){sizeof(int)});
    server.loop = loop;
    server.names = names;
    server.answers = (struct sl_http_answers){.loop = loop, .cli = cli, .changed = note_answer};
    server.follow.loop = loop;
    server.follow.cli = cli;
    server.follow.changed = note_events;
    errno = ENOMEM; /* the library does not always set it */
    server.library =
        MHD_start_daemon(MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME, 0, NULL, NULL, take_request,
                         NULL, MHD_OPTION_ARRAY, options, MHD_OPTION_END);
    if (server.library == NULL)
        return -errno;
    server.source = (struct sl_source){
        .fd = MHD_get_daemon_info(server.library, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd,
        .events = POLLIN,
        .run = run_library};
    return sl_loop_add(loop, &server.source);
}
