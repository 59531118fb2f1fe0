/* SPDX-License-Identifier: BSD-3-Clause */
/* Request parsing, dispatch, pipelining, and output buffering for one control client. */
#include "ports/management/control/call.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "lib/base/version.h"
#include "ports/management/control/modules.h"
#include "ports/os/local_peer.h"
#include "ports/os/log_event.h"

#define CALL_LINE             "control socket: %s by uid %u, process %u: %s"
#define OK_LINE               "{\"ok\": true}\n"
#define READER_WATCHES_MAX    8      /* of all read-only clients */
#define IDLE_BUFFER_BYTES_MAX 65536u /* larger output buffers are freed once they drain */

/*
 * Interval between writes to a full socket whose reader paces the senders of messages. POLLOUT
 * would show its progress too late: only once three quarters of the buffer are free.
 */
#define PACED_RETRY_NS (SL_SECOND_NS / 4)

#define DECLARE(name) extern const struct sl_request sl_##name##_requests[];
#define TABLE(name)   sl_##name##_requests,
SL_PORT_MODULES(DECLARE)
static const struct sl_request *const tables[] = {sl_node_requests, sl_state_requests,
                                                  sl_query_requests, SL_PORT_MODULES(TABLE) NULL};

/* ---- Output ---- */

static int append_output(const char *bytes, size_t count, void *context)
{
    struct sl_control_session *session = context;
    if (session->out_capacity - session->out_end < count) {
        const size_t capacity = (session->out_end + count) * 3 / 2 + 4096;
        char *grown = realloc(session->out, capacity);
        if (grown == NULL)
            return -1;
        session->out = grown;
        session->out_capacity = capacity;
    }
    memcpy(session->out + session->out_end, bytes, count);
    session->out_end += count;
    return 0;
}

static void queue_line(struct sl_control_session *session, json_t *line)
{
    if (json_dump_callback(line, append_output, session, 0) != 0 ||
        append_output("\n", 1, session) != 0)
        session->end = SL_CONTROL_END_MEMORY;
    json_decref(line);
}

/* Return 0 once all output is sent, -EAGAIN if the socket is full, or another -errno. */
static int flush_output(struct sl_control_session *session)
{
    while (session->out_at < session->out_end) {
        const ssize_t sent = send(session->source.fd, session->out + session->out_at,
                                  session->out_end - session->out_at, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent < 0)
            return -errno;
        session->out_at += (size_t)sent;
        session->deadline_ns = UINT64_MAX;
    }
    session->out_at = session->out_end = 0;
    if (session->out_capacity > IDLE_BUFFER_BYTES_MAX) {
        free(session->out);
        session->out = NULL;
        session->out_capacity = 0;
    }
    return 0;
}

/* ---- Input ---- */

/* Return the length of the first line, 0 at the end of input, -EMSGSIZE, or another -errno. */
static ssize_t buffer_line(struct sl_control_session *session)
{
    const char *end;
    while ((end = memchr(session->in, '\n', session->in_bytes)) == NULL) {
        if (session->in_bytes == sizeof(session->in))
            return -EMSGSIZE;
        const ssize_t got =
            sl_local_peer_receive(session->source.fd, session->in + session->in_bytes,
                                  sizeof(session->in) - session->in_bytes);
        if (got <= 0)
            return got;
        session->in_bytes += (size_t)got;
    }
    return end + 1 - session->in;
}

static void consume_input(struct sl_control_session *session, size_t bytes)
{
    session->in_bytes -= bytes;
    memmove(session->in, session->in + bytes, session->in_bytes);
}

int sl_call_receive_line(struct sl_call *call, json_t **line)
{
    const ssize_t bytes = buffer_line(call->session);
    if (bytes <= 0)
        return bytes == -EAGAIN ? SL_CALL_READ : bytes == 0 ? -EPIPE : (int)bytes;
    *line = json_loadb(call->session->in, (size_t)bytes, 0, NULL);
    consume_input(call->session, (size_t)bytes);
    return 0;
}

/* ---- Call completion ---- */

/*
 * Describe an errno value in the node's terms. strerror() is only the fallback, because text such
 * as "No space left on device" would suggest a full disk.
 */
static const char *default_error_text(int error)
{
    static const struct {
        int error;
        const char *text;
    } refusals[] = {
        {EACCES,
         "this user has read-only access; run as root or as a member of [control] admin_group"},
        {EAGAIN, "the node is busy or its queue is full; try again"},
        {EALREADY, "the node is already leaving"},
        {EBUSY, "the resource is still in use"},
        {EDQUOT,
         "the quota is used up: for this node, [protocol] max_kv_member_keys, max_kv_member_bytes, "
         "or max_events; for a table, table_max_keys or table_max_bytes"},
        {EHOSTDOWN,
         "no standby is running, or it is being refilled, so only this node has the changes"},
        {EHOSTUNREACH, "that member is not alive"},
        {EILSEQ, "invalid name: expected UTF-8 without control characters"},
        {EINPROGRESS, "the previous change is still in progress; try again later"},
        {EMFILE, "the node has reached its limit of 256 watches and subscriptions; close one and "
                 "try again"},
        {EMSGSIZE, "the data does not fit in one packet"},
        {ENODATA,
         "that member has no verified copy of the group's table yet; see `starling group`"},
        {ENOENT, "name not found"},
        {ENOLINK, "the node is neither a voter nor a candidate; use one that is"},
        {ENOSPC, "this node's key-value table is full ([protocol] max_kv_keys, max_events)"},
        {ENOSYS,
         "the node runs inside another program, and only that program can perform this operation"},
        {ENOTCONN, "the node has not joined yet"},
        {ENXIO, "no such member; run `starling members` to list members"},
        {EOPNOTSUPP, "the feature is not enabled on this node"},
        {EPERM, "the key is reserved for internal use"},
        {ESHUTDOWN, "the node is leaving"},
        {ESRCH, "unknown group"},
        {ESTALE, "this node does not own the table's group, or the term has ended; `starling "
                 "group` shows the owner"},
    };
    for (size_t i = 0; i < SL_COUNT_OF(refusals); i++) {
        if (refusals[i].error == error)
            return refusals[i].text;
    }
    return strerror(error);
}

static void queue_status_line(struct sl_control_session *session, int status, const char *message,
                              json_t *result)
{
    if (status == 0 && result == NULL) { /* fast path: skip the JSON encoder */
        if (append_output(OK_LINE, strlen(OK_LINE), session) != 0)
            session->end = SL_CONTROL_END_MEMORY;
        return;
    }
    json_t *line = json_pack("{s:b}", "ok", status == 0);
    if (status != 0)
        json_object_update_new(line, json_pack("{s:s?, s:o}", "error", strerrorname_np(-status),
                                               "text", sl_json_from_text(message)));
    json_object_update(line, result);
    queue_line(session, line);
}

static void log_call(const struct sl_call *call, int status, const char *outcome)
{
    if (call->request == NULL || !call->request->needs_admin)
        return;
    const bool is_frequent = call->request->can_pipeline || call->request->is_frequent;
    const enum sl_log_level level = is_frequent ? SL_LOG_DEBUG : SL_LOG_NOTICE;
    if (!sl_log_is_enabled(level))
        return;
    struct sl_log_event event = {.id = SL_LOG_ID_COMMAND};
    sl_log_add_field(&event, "command", "%s", call->text);
    sl_log_add_number_field(&event, "uid", call->uid);
    sl_log_add_number_field(&event, "process", call->pid);
    sl_log_add_number_field(&event, "error", (uint64_t)-status);
    if (call->is_admin)
        sl_log_event_line(level, &event, CALL_LINE, call->text, call->uid, call->pid, outcome);
    else
        sl_log_rate_limited_line(&call->session->readers->refusals, sl_loop_now_ns(), level, &event,
                                 CALL_LINE, call->text, call->uid, call->pid, outcome);
}

void sl_call_log_start(const struct sl_call *call)
{
    log_call(call, 0, "begins");
}

static void stop_kv_watch(struct sl_call *call)
{
    if (call->watch == NULL)
        return;
    call->node->unwatch(call->node->context, call->watch);
    call->session->readers->watches -= !call->is_admin;
    call->watch = NULL;
}

static void free_call(struct sl_call *call)
{
    stop_kv_watch(call);
    if (call->paces_messages)
        call->node->report_progress(call->node->context, call, UINT64_MAX);
    if (call->capture != NULL)
        call->node->capture_end(call->node->context, call->capture);
    if (call->active_count != NULL)
        --*call->active_count;
    json_decref(call->arguments);
    json_decref(call->result);
    free(call->memory);
    free(call);
}

static void detach_call_from_session(struct sl_call *call)
{
    struct sl_control_session *session = call->session;
    call->session = NULL;
    if (call == session->call) {
        session->call = NULL;
        return;
    }
    LIST_REMOVE(call, link);
    --*session->pipelined_count;
}

void sl_call_complete(void *context, uint64_t token, int status)
{
    struct sl_call *call = context;
    const char *message = status == 0       ? "done"
                          : call->errbuf[0] ? call->errbuf
                                            : default_error_text(-status);
    (void)token;
    log_call(call, status, message);
    if (call->session != NULL) {
        queue_status_line(call->session, status, message, call->result);
        call->session->source.due_ns = 0;
        stop_kv_watch(call);
        detach_call_from_session(call);
    }
    free_call(call);
}

void sl_call_schedule_retry(struct sl_call *call, uint64_t delay_ns)
{
    if (call->session == NULL) {
        sl_call_complete(call, 0, -ECANCELED);
        return;
    }
    call->is_pending = false;
    call->retry_ns = sl_loop_now_ns() + delay_ns;
    call->session->source.due_ns = call->retry_ns;
}

/* ---- Handler API ---- */

int sl_call_fail(struct sl_call *call, int error, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(call->errbuf, sizeof(call->errbuf), format, arguments);
    va_end(arguments);
    return -error;
}

static bool has_word(const char *words, const char *word)
{
    for (const char *at = words; *at != '\0'; at += strspn(at, " ")) {
        const size_t bytes = strcspn(at, " ");
        if (strncmp(at, word, bytes) == 0 && word[bytes] == '\0')
            return true;
        at += bytes;
    }
    return false;
}

int sl_call_check_fields(struct sl_call *call, const json_t *object, const char *known)
{
    const char *name;
    const json_t *value;
    json_object_foreach ((json_t *)object, name, value) {
        if (known == NULL || !has_word(known, name))
            return sl_call_fail(
                call, EBADMSG, "request '%s' has no field '%.40s' in starlingd %s; it accepts: %s",
                call->request->name, name, sl_build_version, known != NULL ? known : "no fields");
    }
    return 0;
}

int sl_call_unpack_arguments(struct sl_call *call, const char *format, ...)
{
    json_error_t error;
    va_list args;
    va_start(args, format);
    const int failed = json_vunpack_ex(call->arguments, &error, 0, format, args);
    va_end(args);
    return failed ? sl_call_fail(call, EBADMSG, "invalid or missing field: %s", error.text) : 0;
}

void sl_call_send_item(struct sl_call *call, json_t *item)
{
    if (call->session != NULL)
        queue_line(call->session, item);
    else /* the client of a pending call has disconnected */
        json_decref(item);
}

int sl_call_set_result(struct sl_call *call, json_t *result)
{
    call->result = result;
    return result != NULL ? 0 : -ENOMEM;
}

/* A read-only client must not be able to raise an alarm. */
static void count_refusal(const struct sl_call *call, enum sl_limit limit)
{
    if (call->is_admin && call->node->count_refusal != NULL)
        call->node->count_refusal(call->node->context, limit);
}

int sl_call_start_kv_watch(struct sl_call *call, const struct sl_watch_config *config)
{
    struct sl_subscriber *watch = NULL;
    if (!call->is_admin && call->session->readers->watches == READER_WATCHES_MAX)
        return sl_call_fail(
            call, EMFILE,
            "read-only clients have reached their limit of %d watches; close one and try again",
            READER_WATCHES_MAX);
    struct sl_watch_config own_config = *config;
    own_config.is_read_only = !call->is_admin;
    const int error = call->node->watch(call->node->context, &own_config, &watch);
    call->watch = error == 0 ? watch : NULL;
    call->session->readers->watches += call->watch != NULL && !call->is_admin;
    return error;
}

/*
 * Send the reply with sendmsg() instead of through the output buffer. This cannot reorder output,
 * because the buffer is empty on a handler's first invocation.
 */
int sl_call_pass_stream_socket(struct sl_call *call)
{
    static char line[] = OK_LINE;
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {0};
    struct iovec part = {line, sizeof(line) - 1};
    struct msghdr message = {.msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof(control)};
    struct cmsghdr *rights = CMSG_FIRSTHDR(&message);
    int ends[2], *session_fd = &call->session->source.fd;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return -errno;
    *rights = (struct cmsghdr){
        .cmsg_len = CMSG_LEN(sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(CMSG_DATA(rights), &ends[1], sizeof(int));
    const int error = sendmsg(*session_fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT) < 0 ? -errno : 0;
    close(ends[1]);
    sl_local_peer_close(error == 0 ? *session_fd : ends[0]);
    if (error == 0) {
        *session_fd = ends[0];
        sl_call_log_start(call);
    }
    return error;
}

void sl_call_write_stream(struct sl_call *call, const void *bytes, size_t count)
{
    if (append_output(bytes, count, call->session) != 0)
        call->session->end = SL_CONTROL_END_MEMORY;
}

int sl_call_submit(struct sl_call *call, sl_command_run_fn run, const void *arguments, size_t bytes)
{
    const struct sl_command command = {run, arguments, (uint32_t)bytes, sl_call_complete, call, 0};
    const int error = call->node->submit(call->node->context, &command);
    return error != 0 ? error : SL_CALL_PENDING;
}

/* ---- Session processing ---- */

enum step {
    STEP_AGAIN, /* continue after the loop's other sources have run */
    STEP_NEXT,  /* a write was pipelined, so start the next request immediately */
    STEP_READ,  /* wait for more input */
    STEP_WRITE, /* wait until the client's socket is writable */
    STEP_WAIT,  /* wait for a command result or an update from the node */
    STEP_CLOSE,
};

static const struct sl_request *find_request(const char *name)
{
    for (size_t i = 0; tables[i] != NULL; i++) {
        for (const struct sl_request *request = tables[i]; request->name != NULL; request++) {
            if (strcmp(request->name, name) == 0)
                return request;
        }
    }
    return NULL;
}

/* Parse a request line, find its handler, and check access and fields. Return 0 or -errno. */
static int parse_request(struct sl_call *call, const char *line, size_t bytes)
{
    json_error_t error;
    const char *name;
    call->arguments = json_loadb(line, bytes, 0, &error);
    if (call->arguments == NULL)
        return sl_call_fail(call, EBADMSG, "the line is not JSON: %s", error.text);
    if (sl_call_unpack_arguments(call, "{s:s}", "request", &name) != 0)
        return -EBADMSG;
    call->request = find_request(name);
    if (call->request == NULL)
        return sl_call_fail(call, EBADRQC,
                            "starlingd %s has no request '%.40s'; correct the name, "
                            "or upgrade the daemon",
                            sl_build_version, name);
    snprintf(call->text, sizeof(call->text), "%s", name);
    if (call->request->needs_admin && !call->is_admin)
        return -EACCES;
    json_object_del(call->arguments, "request");
    return sl_call_check_fields(call, call->arguments, call->request->fields);
}

/*
 * Move the current call to the list of in-flight writes, so that the next request can start. Return
 * false if this type of request cannot be pipelined or the list is full.
 */
static bool try_move_call_to_pipeline(struct sl_control_session *session)
{
    if (!session->call->request->can_pipeline || *session->pipelined_count == SL_CALL_PIPELINE_MAX)
        return false;
    LIST_INSERT_HEAD(&session->pipeline, session->call, link);
    ++*session->pipelined_count;
    session->call = NULL;
    return true;
}

/*
 * Run the handler of the current request. While earlier writes are in flight, only another
 * pipelined write may start, so that reads see the effects of those writes. If the new write fails
 * immediately, rerun it later to keep the replies in order.
 */
static enum step run_handler(struct sl_control_session *session)
{
    const bool has_writes_in_flight = !LIST_EMPTY(&session->pipeline);
    const int error = session->call->parse_error;
    if (has_writes_in_flight && (error != 0 || !session->call->request->can_pipeline))
        return STEP_WAIT;
    if (session->call->retry_ns != 0 && sl_loop_now_ns() < session->call->retry_ns)
        return STEP_WAIT;
    session->call->retry_ns = 0;
    const int status = error != 0 ? error : session->call->request->run(session->call);
    if (session->call == NULL) /* the call completed synchronously */
        return STEP_AGAIN;
    if (has_writes_in_flight && status < 0)
        return STEP_WAIT;
    session->call->is_first = false;
    session->call->is_pending = status == SL_CALL_PENDING && session->call->retry_ns == 0;
    if (session->call->is_pending && try_move_call_to_pipeline(session))
        return STEP_NEXT;
    if (status <= 0)
        sl_call_complete(session->call, 0, status);
    if (status == SL_CALL_READ)
        return STEP_READ;
    return status > SL_CALL_MORE ? STEP_WAIT : STEP_AGAIN;
}

/* Start a call for the request line in the first `bytes` of the input buffer. */
static enum step start_call(struct sl_control_session *session, size_t bytes)
{
    session->call = malloc(sizeof(*session->call));
    if (session->call == NULL)
        return STEP_CLOSE;
    *session->call = (struct sl_call){.node = session->node,
                                      .is_admin = session->is_admin,
                                      .is_first = true,
                                      .session = session,
                                      .uid = session->uid,
                                      .pid = session->pid};
    session->call->parse_error = parse_request(session->call, session->in, bytes);
    consume_input(session, bytes);
    session->has_request = true;
    return run_handler(session);
}

static enum step read_request(struct sl_control_session *session)
{
    const ssize_t bytes = buffer_line(session);
    if (bytes > 0)
        return start_call(session, (size_t)bytes);
    /* Before the end, wait for the pipelined writes, because the client may still read replies. */
    if ((bytes == 0 || bytes == -EMSGSIZE) && !LIST_EMPTY(&session->pipeline))
        return STEP_WAIT;
    if (bytes != -EMSGSIZE)
        return bytes == -EAGAIN ? STEP_READ : STEP_CLOSE;
    session->end = SL_CONTROL_END_PROTOCOL;
    queue_status_line(session, -EMSGSIZE, "the request line is too long", NULL);
    return STEP_AGAIN;
}

/*
 * Return true if the node overwrote events that this client has not read, which can happen while
 * its socket is full.
 */
static bool has_missed_events(const struct sl_call *call)
{
    struct sl_feed_event event;
    struct sl_event_cursor ahead = call->cursor;
    return call->has_event &&
           (ahead.lost > 0 ||
            (call->node->event(call->node->context, &ahead, &event) > 0 && ahead.lost > 0));
}

/* Flush before running a handler, so that a stalled client buffers at most one batch of output. */
static enum step process_session(struct sl_control_session *session)
{
    enum step step = STEP_WAIT;
    if (session->call != NULL && has_missed_events(session->call)) {
        session->end = SL_CONTROL_END_SLOW;
        count_refusal(session->call, SL_LIMIT_EVENT_QUEUE);
    }
    int error = session->end > SL_CONTROL_END_PROTOCOL ? -ECANCELED : flush_output(session);
    if (error == 0 && session->end != SL_CONTROL_OPEN)
        return STEP_CLOSE;
    if (error == 0 && (session->call == NULL || !session->call->is_pending ||
                       try_move_call_to_pipeline(session))) {
        step = session->call != NULL ? run_handler(session) : read_request(session);
        while (step == STEP_NEXT)
            step = read_request(session);
        error = session->end == SL_CONTROL_END_MEMORY ? -ENOMEM : flush_output(session);
    }
    return error == 0 ? step : error == -EAGAIN ? STEP_WRITE : STEP_CLOSE;
}

static uint64_t next_run_ns(const struct sl_control_session *session, enum step step)
{
    const struct sl_call *call = session->call;
    if (step == STEP_AGAIN)
        return 0;
    if (call == NULL)
        return session->deadline_ns;
    if (step == STEP_WAIT && call->retry_ns != 0)
        return call->retry_ns;
    if (step == STEP_WAIT && call->deadline_ns != 0)
        return call->deadline_ns;
    if (step == STEP_WRITE && call->paces_messages)
        return sl_loop_now_ns() + PACED_RETRY_NS;
    return session->deadline_ns;
}

bool sl_control_session_serve(struct sl_control_session *session, short ready, uint32_t unread_ms)
{
    const enum step step = process_session(session);
    if (step == STEP_CLOSE ||
        (sl_control_session_is_busy(session) && (ready & (POLLHUP | POLLERR)) != 0))
        return false;
    if (step == STEP_WRITE && session->call != NULL)
        session->call->is_lagging = true;
    const bool is_unread =
        step == STEP_WRITE && (session->call == NULL || !session->call->is_stream);
    if (session->has_request && !is_unread)
        session->deadline_ns = UINT64_MAX;
    else if (session->deadline_ns == UINT64_MAX)
        session->deadline_ns = sl_loop_now_ns() + unread_ms * SL_MILLISECOND_NS;
    session->source.due_ns = next_run_ns(session, step);
    session->source.events = step == STEP_READ ? POLLIN : step == STEP_WRITE ? POLLOUT : 0;
    session->source.run_on_wakeup = session->call != NULL;
    return true;
}

void sl_control_session_close(struct sl_control_session *session)
{
    if (session->end == SL_CONTROL_OPEN)
        flush_output(session);
    while (!LIST_EMPTY(&session->pipeline))
        detach_call_from_session(LIST_FIRST(&session->pipeline));
    if (session->call != NULL && session->call->is_pending)
        detach_call_from_session(session->call);
    else if (session->call != NULL)
        free_call(session->call);
    sl_local_peer_close(session->source.fd);
    free(session->out);
}
