/* SPDX-License-Identifier: BSD-3-Clause */
/* Requests that ask a query, and that pass queries to this node's handler. */
#include <errno.h>
#include <stdio.h>

#include "lib/host/query.h"
#include "lib/wire/identity.h"
#include "ports/management/control/node_requests.h"

#define POLL_NS \
    (5 * SL_MILLISECOND_NS) /* with SL_QUERY_BATCH, allows up to 12,800 requests per second */
#define DEFAULT_TIMEOUT_NS (5 * SL_SECOND_NS)

static int alloc_call_memory(struct sl_call *call, size_t bytes)
{
    if (call->node->queries == NULL)
        return sl_call_fail(call, ENOSYS, "an embedded node has no queries; use a starlingd node");
    if (call->memory == NULL)
        call->memory = calloc(1, bytes);
    return call->memory != NULL ? 0 : -ENOMEM;
}

/* Lend call->memory to an engine command. A pending call outlives its client. */
static int submit(struct sl_call *call, sl_command_run_fn run, sl_command_done_fn done)
{
    const struct sl_command command = {run, &call->memory, sizeof(call->memory), done, call, 0};
    const int error = call->node->submit(call->node->context, &command);
    if (error == -EAGAIN)
        sl_call_schedule_retry(call, POLL_NS);
    return error == 0 || error == -EAGAIN ? SL_CALL_PENDING : error;
}

static int parse_payload(struct sl_call *call, struct sl_query_message *m)
{
    const ssize_t bytes =
        sl_json_get_bytes(call->arguments, "payload", m->payload, SL_QUERY_BYTES_MAX);
    if (bytes < 0)
        return sl_call_fail(call, EINVAL, "the payload must be text or base64 of up to %d bytes",
                            SL_QUERY_BYTES_MAX);
    m->payload_bytes = (uint16_t)bytes;
    return 0;
}

/* ---- Asking ---- */

/*
 * Each query keeps polling through the engine's command ring. Together with SL_CALL_PIPELINE_MAX,
 * this limit leaves space for other commands, such as a drain.
 */
#define ACTIVE_QUERIES_MAX 32

static int admit_query(struct sl_call *call)
{
    static uint32_t active_count; /* only the daemon has queries, and it runs one node */
    if (active_count == ACTIVE_QUERIES_MAX)
        return sl_call_fail(call, EBUSY,
                            "this node is already asking %d queries; try again when one has ended",
                            ACTIVE_QUERIES_MAX);
    const int error = alloc_call_memory(call, sizeof(struct sl_query));
    if (error != 0)
        return error;
    active_count++;
    call->active_count = &active_count;
    return 0;
}

static int start_query(struct sl_call *call)
{
    struct sl_node_info node = {0};
    json_int_t timeout_ns = DEFAULT_TIMEOUT_NS;
    const char *name;
    if (sl_call_unpack_arguments(call, "{s:s, s?I}", "query", &name, "timeout_ns", &timeout_ns) !=
        0)
        return -EBADMSG;
    if (!sl_name_is_valid(name, strlen(name)))
        return sl_call_fail(call, EINVAL,
                            "invalid query name: expected 1 to %d bytes without control characters",
                            SL_NAME_BYTES_MAX);
    if (timeout_ns < (json_int_t)SL_MILLISECOND_NS ||
        timeout_ns / (json_int_t)SL_MILLISECOND_NS > SL_QUERY_TIMEOUT_MS_MAX)
        return sl_call_fail(call, EINVAL, "invalid timeout of %lld ms: expected 1 ms to %d s",
                            timeout_ns / (json_int_t)SL_MILLISECOND_NS,
                            SL_QUERY_TIMEOUT_MS_MAX / 1000);
    const int error = admit_query(call);
    if (error != 0)
        return error;
    /* With a partial member list, the query would seem complete. */
    if (call->node->info(call->node->context, &node) != 0 || node.phase < SL_PHASE_MEMBER)
        return -ENOTCONN;
    struct sl_query *q = call->memory;
    strcpy(q->request.name, name);
    q->request.timeout_ms = (uint32_t)(timeout_ns / (json_int_t)SL_MILLISECOND_NS);
    snprintf(call->text, sizeof(call->text), "query '%s'", name);
    sl_call_log_start(call);
    return parse_payload(call, &q->request);
}

static void add_target(struct sl_call *call, const struct sl_member_info *m)
{
    struct sl_query *q = call->memory;
    if (!sl_word_is_live(m->word) || m->revoked || ++q->target_count > SL_QUERY_TARGETS_MAX)
        return;
    q->targets[q->target_count - 1].member_id = m->id;
    strcpy(q->targets[q->target_count - 1].name, m->name);
}

/* `reply` is NULL if the query has timed out. */
static void send_outcome(struct sl_call *call, const struct sl_query_target *target,
                         const struct sl_query_message *reply)
{
    static const char *const outcomes[SL_QUERY_TYPES] = {"no-reply", "timed-out",  "busy",
                                                         "done",     "no-handler", "interrupted"};
    json_t *item = json_pack("{s:o, s:s}", "member", sl_json_from_text(target->name), "outcome",
                             outcomes[target->last_reply]);
    if (reply != NULL && reply->type == SL_QUERY_DONE) {
        json_object_set_new(item, "exit_status", json_integer(reply->exit_status));
        json_object_set_new(item, "truncated", json_boolean(reply->is_truncated));
        sl_json_set_bytes(item, "payload", reply->payload, reply->payload_bytes);
    }
    sl_call_send_item(call, item);
}

static void complete_poll(void *context, uint64_t token, int status)
{
    struct sl_call *call = context;
    struct sl_query *q = call->memory;
    if (status == -ESHUTDOWN)
        return sl_call_complete(call, token, status);
    for (uint32_t i = 0; i < q->reply_count; i++)
        send_outcome(call, sl_query_find_target(q, q->replies[i].member_id), &q->replies[i]);
    if (status == -EAGAIN)
        return sl_call_schedule_retry(call, POLL_NS);
    for (uint32_t i = 0; i < q->target_count; i++) {
        if (q->targets[i].last_reply < SL_QUERY_DONE)
            send_outcome(call, &q->targets[i], NULL);
    }
    sl_call_complete(call, token, status);
}

static int handle_query(struct sl_call *call)
{
    int status = call->is_first ? start_query(call) : 0;
    if (status == 0 && call->after != UINT64_MAX)
        status = sl_call_visit_members(call, NULL, add_target);
    if (status != 0)
        return status;
    call->after = UINT64_MAX; /* the list of targets is complete */
    const struct sl_query *q = call->memory;
    if (q->target_count == 0 || q->target_count > SL_QUERY_TARGETS_MAX)
        return sl_call_fail(call, EINVAL,
                            "%u live members match, but a query needs 1 to %d; change the filter",
                            q->target_count, SL_QUERY_TARGETS_MAX);
    return submit(call, sl_query_poll, complete_poll);
}

/* ---- Answering ---- */

static void complete_take(void *context, uint64_t token, int status)
{
    struct sl_call *call = context;
    const struct sl_query_job *job = call->memory;
    if (status == -EAGAIN)
        return sl_call_schedule_retry(call, 0);
    if (status == 0) {
        json_t *result = json_pack(
            "{s:s, s:I, s:o, s:o}", "type", "query", "number", (json_int_t)job->number, "query",
            sl_json_from_text(job->message.name), "name", sl_json_from_text(job->sender));
        sl_json_set_bytes(result, "payload", job->message.payload, job->message.payload_bytes);
        status = sl_call_set_result(call, result);
    }
    sl_call_complete(call, token, status);
}

static int handle_take_query(struct sl_call *call)
{
    const int error = alloc_call_memory(call, sizeof(struct sl_query_job));
    if (error != 0)
        return error;
    if (!sl_queries_may_have_job(call->node->queries))
        return SL_CALL_WAIT;
    return submit(call, sl_query_take_job, complete_take);
}

static int handle_answer_query(struct sl_call *call)
{
    int error = alloc_call_memory(call, sizeof(struct sl_query_job));
    if (error != 0)
        return error;
    struct sl_query_job *job = call->memory;
    job->number = sl_json_get_u64(call->arguments, "number");
    job->message.exit_status = (uint8_t)sl_json_get_u64(call->arguments, "exit_status");
    job->message.is_truncated = sl_json_get_bool(call->arguments, "truncated");
    error = parse_payload(call, &job->message);
    return error != 0 ? error : submit(call, sl_query_finish_job, sl_call_complete);
}

const struct sl_request sl_query_requests[] = {
    {"query", .needs_admin = true, .run = handle_query,
     .fields = SL_MEMBER_FILTER_FIELDS " query payload base64 timeout_ns"},
    {"take-query", .needs_admin = true, .run = handle_take_query, .is_frequent = true},
    {"answer-query", .needs_admin = true, .run = handle_answer_query, .is_frequent = true,
     .fields = "number exit_status truncated payload base64"},
    {.name = NULL},
};
