/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Control socket sessions and request dispatch. Runs on the control thread.
 *
 * To add a request, write a handler, list it in a request table, and document it in PROTOCOL.md.
 */
#include <sys/queue.h>

#include "ports/management/control/json.h"
#include "ports/management/control/protocol.h"
#include "ports/os/log_rate.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

/* Maximum items per handler invocation, which bounds the delay for other clients. */
#define SL_CALL_ITEMS 64

/*
 * Maximum pipelined write requests, summed over all clients. This leaves space in the engine's
 * command ring for each client's current request and for the node's own commands.
 */
#define SL_CALL_PIPELINE_MAX 64

/* A handler returns 0 on completion, a negative errno value on failure, or one of these. */
enum {
    SL_CALL_MORE = 1, /* call again once the queued output has been sent */
    SL_CALL_WAIT,     /* call again when the node signals an update */
    SL_CALL_READ,     /* call again when the client has sent more */
    SL_CALL_PENDING,  /* sl_call_complete() ends the call, maybe before the handler returns */
};

/* A request in progress. */
struct sl_call {
    const struct sl_node_access *node;
    json_t *arguments; /* the fields of the request line */
    bool is_admin;     /* the client has write access */
    bool is_first;     /* first invocation of the handler */

    /* Outputs that the handler may set: */
    json_t *result;   /* fields for the last line of the reply */
    bool is_stream;   /* the reply never ends, so the timeout for unread replies does not apply */
    char text[160];   /* description for the log; defaults to the request name */
    char errbuf[512]; /* error message; if empty, the default text for the errno is used */

    /* Handler state between invocations, initially zero: */
    uint64_t after;
    void *memory; /* freed with the call */
    struct sl_event_cursor cursor;
    bool has_event;      /* an event was sent, so a later gap means that the client is too slow */
    bool is_lagging;     /* set when the client's socket is full; cleared by the handler */
    bool paces_messages; /* the senders of messages wait for this subscriber */
    struct sl_event_cursor lookahead;
    uint64_t skip_messages_before; /* message events with a lower sequence number are dropped */
    struct sl_kv_query query;
    uint64_t table_id, term;     /* of the table that is being written */
    bool awaits_confirmation;    /* of the last marker that the watch has sent */
    struct sl_subscriber *watch; /* released with the call */
    struct sl_capture *capture;  /* released with the call */
    uint64_t deadline_ns;        /* if not 0, a waiting handler also runs at this time */
    uint32_t *active_count;      /* decremented when the call is freed */

    /* Private to call.c: */
    const struct sl_request *request;
    struct sl_control_session *session; /* NULL if the client has disconnected */
    uint32_t uid, pid;
    bool is_pending;
    /* Error from parsing the request. It is reported after the replies to all earlier requests. */
    int parse_error;
    LIST_ENTRY(sl_call) link; /* in the session's pipeline, unless this is its current call */
    uint64_t retry_ns;        /* when to run the request again; 0 if no retry is scheduled */
};

struct sl_request {
    const char *name; /* NULL ends a table */
    bool needs_admin; /* rejected for read-only clients; calls are logged */
    int (*run)(struct sl_call *call);
    /*
     * Set for frequent writes, which are pipelined and logged only at debug level. The handler must
     * either return the result of sl_call_submit() or fail without side effects.
     */
    bool can_pipeline;
    bool is_frequent; /* logged only at debug level, although it is not pipelined */
    /* The names of the fields that it accepts, separated by spaces, or NULL for none. */
    const char *fields;
};

extern const struct sl_request sl_node_requests[], sl_state_requests[], sl_query_requests[];

/* Log a call that has effects even if its client disconnects before the end. */
void sl_call_log_start(const struct sl_call *call);

/*
 * Return -EBADMSG if `object` has a field that is not among `known`, as in sl_request::fields. A
 * misspelled field would otherwise widen a filter, or send a write to the wrong place.
 */
int sl_call_check_fields(struct sl_call *call, const json_t *object, const char *known);

/* Parse the arguments like json_unpack(). Return 0 or -EBADMSG. */
int sl_call_unpack_arguments(struct sl_call *call, const char *format, ...);

/* Set the call's error message and return -error. */
int sl_call_fail(struct sl_call *call, int error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Queue an item as one reply line and free it. A NULL item (out of memory) ends the session. */
void sl_call_send_item(struct sl_call *call, json_t *item);

/* Set the call's result. Return 0, or -ENOMEM if `result` is NULL. */
int sl_call_set_result(struct sl_call *call, json_t *result);

/*
 * Convert the item count (or -errno) of one page to a handler status. A full page yields
 * SL_CALL_MORE.
 */
static inline int sl_call_page_status(int count)
{
    return count < 0 ? count : count == SL_CALL_ITEMS ? SL_CALL_MORE : 0;
}

/* Set call->watch. Return 0 or -errno. */
int sl_call_start_kv_watch(struct sl_call *call, const struct sl_watch_config *config);

/*
 * Take the client's next line during a call. *line is NULL if it is not JSON. Return 0,
 * SL_CALL_READ if it has not arrived, or -errno.
 */
int sl_call_receive_line(struct sl_call *call, json_t **line);

/*
 * End the reply by passing the client a new socket (SCM_RIGHTS), and close the old connection.
 * sl_call_write_stream() then writes to the new socket. Return 0 or -errno.
 */
int sl_call_pass_stream_socket(struct sl_call *call);

/* Queue output as it is. */
void sl_call_write_stream(struct sl_call *call, const void *bytes, size_t count);

/* Submit a command to the engine thread. The handler must return this function's result. */
int sl_call_submit(struct sl_call *call, sl_command_run_fn run, const void *arguments,
                   size_t bytes);

/* Complete and free a call. Can be used as an sl_command_done_fn. */
void sl_call_complete(void *call, uint64_t token, int status);

/**
 * Run a pending call's request again later, instead of ending it with sl_call_complete().
 *
 * @param call
 *   The call. It is freed if its client has disconnected.
 * @param delay_ns
 *   Minimum time until the next run.
 */
void sl_call_schedule_retry(struct sl_call *call, uint64_t delay_ns);

/* Return true if the node is embedded in an application, which controls join, leave, and reload. */
static inline bool sl_call_node_is_embedded(const struct sl_call *call)
{
    return call->node->join == NULL;
}

/* ---- Interface to server.c ---- */

enum sl_control_end {
    SL_CONTROL_OPEN,
    SL_CONTROL_END_PROTOCOL, /* request line too long; close after flushing the output */
    SL_CONTROL_END_SLOW,     /* unread events were overwritten; close immediately */
    SL_CONTROL_END_MEMORY,   /* out of memory; close immediately */
};

/* Limits shared by all read-only clients. */
struct sl_control_readers {
    struct sl_log_rate refusals;
    uint32_t watches;
};

struct sl_control_session {
    struct sl_source source;
    struct sl_control_readers *readers;
    const struct sl_node_access *node;
    uint32_t instance_id; /* identifies the server; event sequence numbers restart in each one */
    uint32_t uid, pid;    /* peer credentials */
    bool is_admin;        /* false for a read-only client */
    bool has_request;     /* at least one complete request has arrived */
    uint64_t deadline_ns; /* timeout for the first request or a blocked reply, or UINT64_MAX */
    enum sl_control_end end;
    struct sl_call *call; /* current request; later requests wait for it */
    /* Earlier write requests that still await their results, which arrive in order. */
    LIST_HEAD(, sl_call) pipeline;
    uint32_t *pipelined_count; /* pipelined requests of all the server's sessions */
    uint64_t recipient_id;     /* cached ID of the last message's recipient, or 0 */
    char recipient[SL_NAME_BYTES_MAX + 1];
    char *out;
    size_t out_at, out_end, out_capacity; /* bytes [out_at, out_end) are unsent */
    size_t in_bytes;
    char in[SL_CONTROL_REQUEST_BYTES_MAX];
};

/** Return whether any request of the session is in progress. */
static inline bool sl_control_session_is_busy(const struct sl_control_session *session)
{
    return session->call != NULL || !LIST_EMPTY(&session->pipeline);
}

/*
 * Flush pending output, run a handler if the output has drained, and rearm the event source.
 * `ready` is the poll() result, and `unread_ms` is how long the client may leave a reply unread.
 * Return false if the session must be closed.
 */
bool sl_control_session_serve(struct sl_control_session *session, short ready, uint32_t unread_ms);

/*
 * Flush without blocking and close the socket. Submitted commands still complete, but their results
 * are only logged.
 */
void sl_control_session_close(struct sl_control_session *session);

__END_DECLS
