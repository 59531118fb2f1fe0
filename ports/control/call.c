/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/control/call.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/api/macros.h"
#include "lib/base/version.h"
#include "ports/control/modules.h"
#include "ports/os/local_peer.h"
#include "ports/os/log_event.h"

#define CALL_LINE  "control socket: %s by uid %u, process %u: %s"
#define OK_LINE    "{\"ok\": true}\n"
#define KEPT_BYTES 65536u /* a larger buffer for output is freed when it is empty */

#define DECLARE(name) extern const struct sl_request sl_##name##_requests[];
#define TABLE(name)   sl_##name##_requests,
SL_PORT_MODULES(DECLARE)
static const struct sl_request *const tables[] = {sl_node_requests, sl_state_requests,
                                                  SL_PORT_MODULES(TABLE) NULL};

/* ---- output ---- */

static int append(const char *bytes, size_t count, void *session)
{
    struct sl_control_session *s = session;
    if (s->out_room - s->out_end < count) {
        const size_t room = (s->out_end + count) * 3 / 2 + 4096;
        char *grown = realloc(s->out, room);
        if (grown == NULL)
            return -1;
        s->out = grown;
        s->out_room = room;
    }
    memcpy(s->out + s->out_end, bytes, count);
    s->out_end += count;
    return 0;
}

static void put(struct sl_control_session *s, json_t *line)
{
    if (json_dump_callback(line, append, s, 0) != 0 || append("\n", 1, s) != 0)
        s->end = SL_CONTROL_END_MEMORY;
    json_decref(line);
}

/* 0: all is sent; -EAGAIN: the client must read first; or another -errno. */
static int flush(struct sl_control_session *s)
{
    while (s->out_at < s->out_end) {
        const ssize_t sent = send(s->source.fd, s->out + s->out_at, s->out_end - s->out_at,
                                  MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent < 0)
            return -errno;
        s->out_at += (size_t)sent;
        s->deadline_ns = UINT64_MAX;
    }
    s->out_at = s->out_end = 0;
    if (s->out_room > KEPT_BYTES) {
        free(s->out);
        s->out = NULL;
        s->out_room = 0;
    }
    return 0;
}

/* ---- the end of a call ---- */

/* strerror() would mislead: "No space left on device" would send an operator to the disk. */
static const char *refusal_text(int error)
{
    static const struct {
        int error;
        const char *text;
    } refusals[] = {
        {EACCES, "this user may only read; [control] admin_group names the group that may do more"},
        {EAGAIN, "the node is busy or has no room now"},
        {EALREADY, "the node is leaving already"},
        {EBUSY, "it is still in use"},
        {EDQUOT,
         "this node has as much state as one member may have ([protocol] kv_max_member_keys, "
         "kv_max_member_bytes, max_events)"},
        {EHOSTUNREACH, "that member is not alive"},
        {EILSEQ, "it is not a valid name: UTF-8 without control characters"},
        {EINPROGRESS, "the previous change is still running"},
        {EMSGSIZE, "it does not fit a frame"},
        {ENOENT, "nothing has this name"},
        {ENOLINK, "the node is neither a candidate nor a witness of the group"},
        {ENOSPC, "this node's room for the state of all members is full ([protocol] kv_max_keys, "
                 "max_events)"},
        {ENOSYS, "the node runs inside another program, and only that program can do this"},
        {ENOTCONN, "the node has not joined yet"},
        {ENXIO, "the node knows no such member"},
        {EOPNOTSUPP, "this node keeps no such state"},
        {EPERM, "the node keeps this key for itself"},
        {ESHUTDOWN, "the node is leaving"},
        {ESRCH, "no group has this name"},
    };
    for (size_t i = 0; i < SL_COUNT_OF(refusals); i++) {
        if (refusals[i].error == error)
            return refusals[i].text;
    }
    return strerror(error);
}

static void put_end(struct sl_control_session *s, int status, const char *why, json_t *result)
{
    if (status == 0 && result == NULL) { /* the reply to every write, so skip the encoder */
        if (append(OK_LINE, strlen(OK_LINE), s) != 0)
            s->end = SL_CONTROL_END_MEMORY;
        return;
    }
    json_t *line = json_pack("{s:b}", "ok", status == 0);
    if (status != 0)
        json_object_update_new(line, json_pack("{s:s?, s:o}", "error", strerrorname_np(-status),
                                               "text", sl_text_json(why)));
    else
        json_object_update(line, result);
    put(s, line);
}

static void log_call(const struct sl_call *call, int status, const char *outcome)
{
    if (call->request == NULL || !call->request->needs_admin)
        return;
    const enum sl_log_level level = call->request->is_routine ? SL_LOG_DEBUG : SL_LOG_NOTICE;
    if (!sl_log_shows(level))
        return;
    struct sl_log_event event = {.id = SL_LOG_ID_COMMAND};
    sl_log_field(&event, "command", "%s", call->text);
    sl_log_field_number(&event, "uid", call->uid);
    sl_log_field_number(&event, "process", call->pid);
    sl_log_field_number(&event, "error", (uint64_t)-status);
    if (call->may_change)
        sl_log_event_line(level, &event, CALL_LINE, call->text, call->uid, call->pid, outcome);
    else
        sl_log_rate_line(&call->session->readers->refusals, sl_loop_now_ns(), level, &event,
                         CALL_LINE, call->text, call->uid, call->pid, outcome);
}

static void end_watch(struct sl_call *call)
{
    if (call->watch == NULL)
        return;
    call->node->unwatch(call->node->context, call->watch);
    call->session->readers->watches -= !call->may_change;
    call->watch = NULL;
}

static void free_call(struct sl_call *call)
{
    end_watch(call);
    if (call->capture != NULL)
        call->node->capture_end(call->node->context, call->capture);
    json_decref(call->arguments);
    json_decref(call->result);
    free(call->memory);
    free(call);
}

static void detach_call(struct sl_call *call)
{
    struct sl_control_session *s = call->session;
    call->session = NULL;
    if (call == s->call) {
        s->call = NULL;
        return;
    }
    LIST_REMOVE(call, link);
    --*s->pipelined_count;
}

void sl_call_done(void *context, uint64_t token, int status)
{
    struct sl_call *call = context;
    const char *why = status == 0 ? "done" : call->why[0] ? call->why : refusal_text(-status);
    (void)token;
    log_call(call, status, why);
    if (call->session != NULL) {
        put_end(call->session, status, why, call->result);
        call->session->source.due_ns = 0;
        end_watch(call);
        detach_call(call);
    }
    free_call(call);
}

void sl_call_retry(struct sl_call *call, uint64_t delay_ns)
{
    if (call->session == NULL) {
        sl_call_done(call, 0, -ECANCELED);
        return;
    }
    call->is_pending = false;
    call->retry_ns = sl_loop_now_ns() + delay_ns;
    call->session->source.due_ns = call->retry_ns;
}

/* ---- what a request's function may do ---- */

/* A random number identifies this process, because neither its pid nor the time can: a container
 * starts with the same pid, and a clock may be set back. */
uint32_t sl_control_life(void)
{
    static uint32_t life;
    if (life == 0 && getrandom(&life, sizeof(life), 0) == sizeof(life))
        life |= 1;
    return life;
}

int sl_call_refuse(struct sl_call *call, int error, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(call->why, sizeof(call->why), format, arguments);
    va_end(arguments);
    return -error;
}

int sl_call_unpack(struct sl_call *call, const char *format, ...)
{
    json_error_t error;
    va_list places;
    va_start(places, format);
    const int failed = json_vunpack_ex(call->arguments, &error, 0, format, places);
    va_end(places);
    return failed ? sl_call_refuse(call, EBADMSG, "a field is wrong or missing: %s", error.text)
                  : 0;
}

void sl_call_put(struct sl_call *call, json_t *item)
{
    put(call->session, item);
}

int sl_call_answer(struct sl_call *call, json_t *result)
{
    call->result = result;
    return result != NULL ? 0 : -ENOMEM;
}

int sl_call_watch(struct sl_call *call)
{
    struct sl_node_watch *begun = NULL;
    end_watch(call);
    if (!call->may_change && call->session->readers->watches == SL_WATCHES_MAX / 2)
        return sl_call_refuse(call, EMFILE, "readers have half of the node's watches; end one");
    const int error = call->node->watch(call->node->context, &call->query, &begun);
    call->watch = error == 0 ? begun : NULL;
    call->session->readers->watches += call->watch != NULL && !call->may_change;
    return error;
}

/* No output waits while a function runs for the first time, so the line may be sent directly. */
int sl_call_hand_over(struct sl_call *call)
{
    static char line[] = OK_LINE;
    _Alignas(struct cmsghdr) char room[CMSG_SPACE(sizeof(int))] = {0};
    struct iovec part = {line, sizeof(line) - 1};
    struct msghdr message = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = room, .msg_controllen = sizeof(room)};
    struct cmsghdr *rights = CMSG_FIRSTHDR(&message);
    int ends[2], *own = &call->session->source.fd;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return -errno;
    *rights = (struct cmsghdr){
        .cmsg_len = CMSG_LEN(sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(CMSG_DATA(rights), &ends[1], sizeof(int));
    const int error = sendmsg(*own, &message, MSG_NOSIGNAL | MSG_DONTWAIT) < 0 ? -errno : 0;
    close(ends[1]);
    sl_local_peer_close(error == 0 ? *own : ends[0]);
    if (error == 0) {
        *own = ends[0];
        log_call(call, 0, "begins");
    }
    return error;
}

void sl_call_write(struct sl_call *call, const void *bytes, size_t count)
{
    if (append(bytes, count, call->session) != 0)
        call->session->end = SL_CONTROL_END_MEMORY;
}

int sl_call_submit(struct sl_call *call, sl_command_run_fn run, const void *arguments, size_t bytes)
{
    const struct sl_command command = {run, arguments, (uint32_t)bytes, sl_call_done, call, 0};
    const int error = call->node->submit(call->node->context, &command);
    return error != 0 ? error : SL_CALL_PENDING;
}

/* ---- a client's turn ---- */

enum turn {
    TURN_AGAIN, /* go on as soon as the loop's other sources have run */
    TURN_NEXT,  /* a write was pipelined, so start the next request immediately */
    TURN_READ,  /* wait for more input */
    TURN_WRITE, /* wait until the client has read */
    TURN_WAIT,  /* wait for the node */
    TURN_CLOSE,
};

static const struct sl_request *find(const char *name)
{
    for (size_t i = 0; tables[i] != NULL; i++) {
        for (const struct sl_request *request = tables[i]; request->name != NULL; request++) {
            if (strcmp(request->name, name) == 0)
                return request;
        }
    }
    return NULL;
}

/* Finds the request that a line names. 0 or -errno. */
static int parse(struct sl_call *call, const char *line, size_t bytes)
{
    json_error_t error;
    const char *name;
    call->arguments = json_loadb(line, bytes, 0, &error);
    if (call->arguments == NULL)
        return sl_call_refuse(call, EBADMSG, "the line is not JSON: %s", error.text);
    if (sl_call_unpack(call, "{s:s}", "request", &name) != 0)
        return -EBADMSG;
    call->request = find(name);
    if (call->request == NULL)
        return sl_call_refuse(call, EBADRQC,
                              "starlingd %s has no request '%.40s'; correct the name, "
                              "or upgrade the daemon",
                              sl_build_version, name);
    snprintf(call->text, sizeof(call->text), "%s", name);
    return call->request->needs_admin && !call->may_change ? -EACCES : 0;
}

/* Move the current call to the pipeline, if possible, so that the next request can start. */
static bool pipeline_call(struct sl_control_session *s)
{
    if (!s->call->request->is_routine || *s->pipelined_count == SL_CALL_PIPELINE_MAX)
        return false;
    LIST_INSERT_HEAD(&s->pipeline, s->call, link);
    ++*s->pipelined_count;
    s->call = NULL;
    return true;
}

/* Only a write may start behind other writes, so that reads see their effects. If it fails, it runs
 * again later, which keeps replies in order. */
static enum turn run(struct sl_control_session *s)
{
    const bool is_behind = !LIST_EMPTY(&s->pipeline);
    const int error = s->call->parse_error;
    if (is_behind && (error != 0 || !s->call->request->is_routine))
        return TURN_WAIT;
    if (s->call->retry_ns != 0 && sl_loop_now_ns() < s->call->retry_ns)
        return TURN_WAIT;
    s->call->retry_ns = 0;
    const int status = error != 0 ? error : s->call->request->run(s->call);
    if (s->call == NULL) /* the node has called sl_call_done() at once */
        return TURN_AGAIN;
    if (is_behind && status < 0)
        return TURN_WAIT;
    s->call->is_first = false;
    s->call->is_pending = status == SL_CALL_PENDING && s->call->retry_ns == 0;
    if (s->call->is_pending && pipeline_call(s))
        return TURN_NEXT;
    if (status <= 0)
        sl_call_done(s->call, 0, status);
    return status > SL_CALL_MORE ? TURN_WAIT : TURN_AGAIN;
}

/* Begins to answer the first `bytes` of the input. */
static enum turn begin(struct sl_control_session *s, size_t bytes)
{
    s->call = malloc(sizeof(*s->call));
    if (s->call == NULL)
        return TURN_CLOSE;
    *s->call = (struct sl_call){.node = s->node,
                                .may_change = s->may_change,
                                .is_first = true,
                                .session = s,
                                .uid = s->uid,
                                .pid = s->pid};
    s->call->parse_error = parse(s->call, s->in, bytes);
    s->in_bytes -= bytes;
    memmove(s->in, s->in + bytes, s->in_bytes);
    s->has_asked = true;
    return run(s);
}

static enum turn take_line(struct sl_control_session *s)
{
    const char *end;
    while ((end = memchr(s->in, '\n', s->in_bytes)) == NULL && s->in_bytes < sizeof(s->in)) {
        const ssize_t got =
            sl_local_peer_receive(s->source.fd, s->in + s->in_bytes, sizeof(s->in) - s->in_bytes);
        if (got == 0 && !LIST_EMPTY(&s->pipeline)) /* a half-closed client still reads replies */
            return TURN_WAIT;
        if (got <= 0)
            return got == -EAGAIN ? TURN_READ : TURN_CLOSE;
        s->in_bytes += (size_t)got;
    }
    if (end != NULL)
        return begin(s, (size_t)(end + 1 - s->in));
    if (!LIST_EMPTY(&s->pipeline))
        return TURN_WAIT;
    s->end = SL_CONTROL_END_PROTOCOL;
    put_end(s, -EMSGSIZE, "the line is longer than any request", NULL);
    return TURN_AGAIN;
}

/* While output waits, events stay in the node, which may have to forget some. */
static bool has_missed_events(const struct sl_call *call)
{
    struct sl_feed_event event;
    struct sl_event_cursor ahead = call->cursor;
    return call->has_event &&
           (ahead.lost > 0 ||
            (call->node->event(call->node->context, &ahead, &event) > 0 && ahead.lost > 0));
}

/* Output goes before work, so that a client that does not read costs one run's output at most. */
static enum turn take_turn(struct sl_control_session *s)
{
    enum turn turn = TURN_WAIT;
    if (s->call != NULL && has_missed_events(s->call))
        s->end = SL_CONTROL_END_SLOW;
    int error = s->end > SL_CONTROL_END_PROTOCOL ? -ECANCELED : flush(s);
    if (error == 0 && s->end != SL_CONTROL_OPEN)
        return TURN_CLOSE;
    if (error == 0 && (s->call == NULL || !s->call->is_pending || pipeline_call(s))) {
        turn = s->call != NULL ? run(s) : take_line(s);
        while (turn == TURN_NEXT)
            turn = take_line(s);
        error = s->end == SL_CONTROL_END_MEMORY ? -ENOMEM : flush(s);
    }
    return error == 0 ? turn : error == -EAGAIN ? TURN_WRITE : TURN_CLOSE;
}

bool sl_control_session_serve(struct sl_control_session *s, short ready, uint32_t unread_ms)
{
    const enum turn turn = take_turn(s);
    if (turn == TURN_CLOSE || (sl_control_session_is_busy(s) && (ready & (POLLHUP | POLLERR)) != 0))
        return false;
    if (turn == TURN_WRITE && s->call != NULL)
        s->call->is_lagging = true;
    const bool is_unread = turn == TURN_WRITE && (s->call == NULL || !s->call->is_endless);
    if (s->has_asked && !is_unread)
        s->deadline_ns = UINT64_MAX;
    else if (s->deadline_ns == UINT64_MAX)
        s->deadline_ns = sl_loop_now_ns() + unread_ms * 1000000ull;
    s->source.due_ns = turn == TURN_AGAIN ? 0 : s->deadline_ns;
    if (turn == TURN_WAIT && s->call != NULL && s->call->retry_ns != 0)
        s->source.due_ns = s->call->retry_ns;
    s->source.events = turn == TURN_READ ? POLLIN : turn == TURN_WRITE ? POLLOUT : 0;
    s->source.wants_news = s->call != NULL;
    return true;
}

void sl_control_session_close(struct sl_control_session *s)
{
    if (s->end == SL_CONTROL_OPEN)
        flush(s);
    while (!LIST_EMPTY(&s->pipeline))
        detach_call(LIST_FIRST(&s->pipeline));
    if (s->call != NULL && s->call->is_pending)
        detach_call(s->call);
    else if (s->call != NULL)
        free_call(s->call);
    sl_local_peer_close(s->source.fd);
    free(s->out);
}
