/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* One client of the control socket, and how its requests are answered. To add a request, write its
 * function and a row in a table, and describe it in PROTOCOL.md. Control thread. */
#include <sys/queue.h>

#include "ports/control/json.h"
#include "ports/control/protocol.h"
#include "ports/os/log_rate.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

/* Most items that one run of a function should put, so that others soon have their turn. */
#define SL_CALL_ITEMS 64

/* Maximum pipelined writes of all clients. The rest of the command ring is for each client's
 * current request, and for the node's own commands. */
#define SL_CALL_PIPELINE_MAX 64

/* A request's function returns 0 when it is done, -errno to refuse, or one of these. */
enum {
    SL_CALL_MORE = 1, /* run it again when the client has taken the items so far */
    SL_CALL_WAIT,     /* run it again when the node has news */
    SL_CALL_PENDING,  /* sl_call_done() brings the result, or has brought it */
};

/* A request while it is being answered. */
struct sl_call {
    const struct sl_node_access *node;
    json_t *arguments; /* the request's object */
    bool may_change;   /* the client may change the node */
    bool is_first;     /* the function runs for the first time */

    /* The function may set these: */
    json_t *result;  /* fields for the answer's last line */
    bool is_endless; /* the answer has no end, so the client may read it late */
    char text[160];  /* the command for the log; at first the request's name */
    char why[512];   /* the reason of a refusal; empty: the usual text of its errno */

    /* The function keeps its position in these, which are zero at first: */
    uint64_t after;
    void *memory; /* is freed with the call */
    struct sl_event_cursor cursor;
    bool has_event;  /* an event was put, so a later gap shows that the client is too slow */
    bool is_lagging; /* set when the client's socket is full; the function clears it */
    struct sl_event_cursor lookahead;
    uint64_t skip_messages_before; /* a sequence number */
    struct sl_soft_query query;
    struct sl_node_watch *watch; /* ends with the call */
    struct sl_capture *capture;  /* ends with the call */

    /* Only call.c uses these: */
    const struct sl_request *request;
    struct sl_control_session *session; /* NULL: the client has disconnected */
    uint32_t uid, pid;
    bool is_pending;
    int parse_error;          /* reported once all earlier requests have been answered */
    LIST_ENTRY(sl_call) link; /* in the session's pipeline, unless this is its current call */
    uint64_t retry_ns;        /* when to run the request again; 0 if no retry is scheduled */
};

struct sl_request {
    const char *name; /* NULL ends a table */
    bool needs_admin; /* clients that may only read are refused; each call is logged */
    int (*run)(struct sl_call *call);
    /* A frequent write, which is pipelined and logged only at level debug. Its function must either
     * return the result of sl_call_submit() or fail without side effects. */
    bool is_routine;
};

extern const struct sl_request sl_node_requests[], sl_state_requests[];

/* Reads the arguments as json_unpack() does. 0 or -EBADMSG. */
int sl_call_unpack(struct sl_call *call, const char *format, ...);

/* Sets `why`, and returns -error. */
int sl_call_refuse(struct sl_call *call, int error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Sends an item as a line, and frees it. NULL means that memory ran out, and ends the session. */
void sl_call_put(struct sl_call *call, json_t *item);

/* Sets `result`. 0; -ENOMEM: it is NULL. */
int sl_call_answer(struct sl_call *call, json_t *result);

/* Returns what a function returns after it asked the node for SL_CALL_ITEMS and got `count`. */
static inline int sl_call_page(int count)
{
    return count < 0 ? count : count == SL_CALL_ITEMS ? SL_CALL_MORE : 0;
}

/* Begins call->watch for call->query, in place of an earlier one. 0 or -errno. */
int sl_call_watch(struct sl_call *call);

/* Ends the answer with a new socket for the client, and closes the old connection. From then on,
 * sl_call_write() sends bytes to that socket. 0 or -errno. */
int sl_call_hand_over(struct sl_call *call);
void sl_call_write(struct sl_call *call, const void *bytes, size_t count);

/* Has the engine's thread run a command. The request's function returns what this returns. */
int sl_call_submit(struct sl_call *call, sl_command_run_fn run, const void *arguments,
                   size_t bytes);

/* An sl_command_done_fn whose context is a call. It frees the call. */
void sl_call_done(void *call, uint64_t token, int status);

/**
 * Run a pending call's request again later, instead of ending it with sl_call_done().
 *
 * @param call
 *   The call. It is freed if its client has disconnected.
 * @param delay_ns
 *   Minimum time until the next run.
 */
void sl_call_retry(struct sl_call *call, uint64_t delay_ns);

/* Whether the node runs inside another program, which alone joins, leaves and configures it. */
static inline bool sl_call_is_embedded(const struct sl_call *call)
{
    return call->node->join == NULL;
}

/* Identifies this process, whose events count from 1. */
uint32_t sl_control_life(void);

/* ---- what the server calls ---- */

enum sl_control_end {
    SL_CONTROL_OPEN,
    SL_CONTROL_END_PROTOCOL, /* it sent a line that is too long: ends after the output */
    SL_CONTROL_END_SLOW,     /* it missed events that the node had to forget: ends now */
    SL_CONTROL_END_MEMORY,   /* ends now */
};

/* What all clients that may only read have in common. */
struct sl_control_readers {
    struct sl_log_rate refusals;
    uint32_t watches;
};

struct sl_control_session {
    struct sl_source source;
    struct sl_control_readers *readers;
    const struct sl_node_access *node;
    uint32_t uid, pid;    /* the client's, from the kernel */
    bool may_change;      /* may change the node; otherwise it may only read */
    bool has_asked;       /* it has sent a whole line */
    uint64_t deadline_ns; /* for its first line, or for reading on; UINT64_MAX: none */
    enum sl_control_end end;
    struct sl_call *call;          /* under way; further requests wait for it */
    LIST_HEAD(, sl_call) pipeline; /* earlier writes, whose results arrive in order */
    uint32_t *pipelined_count;     /* shared by all sessions of the server */
    uint64_t recipient_id;         /* of the last message, or 0 */
    char recipient[SL_NAME_BYTES_MAX + 1];
    char *out;
    size_t out_at, out_end, out_room; /* out_at..out_end waits to be sent */
    size_t in_bytes;
    char in[SL_CONTROL_REQUEST_BYTES_MAX];
};

/** Return whether any request of the session is in progress. */
static inline bool sl_control_session_is_busy(const struct sl_control_session *session)
{
    return session->call != NULL || !LIST_EMPTY(&session->pipeline);
}

/* Sends what waits. If all is sent, runs a request's function once. Then sets what the source waits
 * for. An answer may stay unread for unread_ms. ready: what poll() reported. false: close the
 * session. */
bool sl_control_session_serve(struct sl_control_session *session, short ready, uint32_t unread_ms);

/* Sends what the kernel still takes, and closes the socket. A command under way goes on, but its
 * result is only logged. */
void sl_control_session_close(struct sl_control_session *session);

__END_DECLS
