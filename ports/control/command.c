/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/control/command.h"

#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/api/engine.h"
#include "lib/api/service.h"
#include "lib/api/tags.h"
#include "lib/api/user_event.h"
#include "lib/modules/aggregate/aggregate.h"
#include "lib/wire/identity.h"
#include "ports/control/refusal.h"
#include "ports/control/session.h"
#include "ports/os/log_event.h"

/* Returns the number of seeds, or -EINVAL. */
static int split_seeds(const char *payload, size_t bytes, const char *seeds[SL_SEEDS_MAX])
{
    int count = 0;
    if (payload[bytes - 1] != '\0')
        return -EINVAL;
    for (const char *at = payload; at < payload + bytes; at += strlen(at) + 1) {
        if (count == SL_SEEDS_MAX || *at == '\0')
            return -EINVAL;
        seeds[count++] = at;
    }
    return count;
}

static int join(const struct sl_node_access *node, const void *payload, uint32_t bytes)
{
    const char *seeds[SL_SEEDS_MAX];
    int count = split_seeds(payload, bytes, seeds);
    return count < 0 ? count : node->join(node->context, seeds, (uint32_t)count);
}

static int check_tags(const void *tags, uint32_t bytes)
{
    return memchr(tags, '\0', bytes) == NULL ? 0 : -EINVAL;
}

/* Keeps names that no member can have out of the log. */
static int check_name(const void *name, uint32_t bytes)
{
    return sl_name_is_valid(name, bytes) ? 0 : -EILSEQ;
}

static int remove_member(struct sl_engine *engine, uint64_t now_ns, const void *name,
                         uint32_t bytes)
{
    return sl_engine_remove(engine, now_ns, name, bytes);
}

#define WRITE_BYTES offsetof(struct sl_soft_write, bytes)
_Static_assert(SL_KEY_BYTES_MAX == SL_NAME_BYTES_MAX, "sl_name_is_valid() checks keys too");

static int check_set(const void *payload, uint32_t bytes)
{
    struct sl_soft_write write;
    memcpy(&write, payload, bytes);
    if (WRITE_BYTES + write.key_bytes + write.value_bytes != bytes)
        return -EBADMSG;
    if (!sl_name_is_valid(write.bytes, write.key_bytes))
        return -EILSEQ;
    bool fits = write.type == SL_VALUE_NUMBER ? write.value_bytes == 0
                                              : write.type == SL_VALUE_BYTES && write.number == 0;
    return fits && write.value_bytes <= SL_VALUE_BYTES_MAX && write.ttl_ns <= SL_SOFT_TTL_NS_MAX
               ? 0
               : -EINVAL;
}

static int check_delete(const void *payload, uint32_t bytes)
{
    struct sl_soft_write write;
    memcpy(&write, payload, bytes);
    bool is_bare = write.ttl_ns == 0 && write.number == 0 && write.type == 0;
    return is_bare && write.value_bytes == 0 ? check_set(payload, bytes) : -EINVAL;
}

#define EVENT_BYTES offsetof(struct sl_user_event, bytes)

static int check_event(const void *payload, uint32_t bytes)
{
    struct sl_user_event event;
    memcpy(&event, payload, bytes);
    if (EVENT_BYTES + event.name_bytes + event.payload_bytes != bytes)
        return -EBADMSG;
    if (!sl_name_is_valid(event.bytes, event.name_bytes))
        return -EILSEQ;
    return event.payload_bytes <= SL_USER_EVENT_BYTES_MAX ? 0 : -EINVAL;
}

static int check_service(const void *payload, uint32_t bytes)
{
    struct sl_service_command service;
    memcpy(&service, payload, bytes);
    bool ends = service.for_ns != 0 || service.service != SL_SERVICE_MAINTENANCE;
    return service.service < SL_SERVICE_COUNT && service.for_ns <= SL_MAINTENANCE_NS_MAX && ends &&
                   service.reserved == 0
               ? 0
               : -EINVAL;
}

static int check_move(const void *payload, uint32_t bytes)
{
    struct sl_node_move move;
    memcpy(&move, payload, bytes);
    return sl_name_is_valid(move.group, strnlen(move.group, sizeof(move.group))) &&
                   sl_name_is_valid(move.to, strnlen(move.to, sizeof(move.to)))
               ? 0
               : -EILSEQ;
}

static int reload(const struct sl_node_access *node, struct sl_control_pending *pending,
                  const void *payload);
static int announce(const struct sl_node_access *node, struct sl_control_pending *pending,
                    const void *payload);
static int move_owner(const struct sl_node_access *node, struct sl_control_pending *pending,
                      const void *payload);

/* To add a command, write its function and a row here, and its type in protocol.h. */
static const struct {
    const char *name;                                  /* in the log */
    uint32_t least_bytes, most_bytes;                  /* the payload's size */
    int (*check)(const void *payload, uint32_t bytes); /* 0 or -errno; NULL: any is valid */
    /* Runs on the engine's thread; NULL: one of the next two functions is used. */
    sl_command_run_fn run;
    int (*run_here)(const struct sl_node_access *node, const void *payload, uint32_t bytes);
    /* Calls conclude() later, unless it returns an error. */
    int (*begin)(const struct sl_node_access *node, struct sl_control_pending *pending,
                 const void *payload);
    bool names_member; /* the payload names a member, for the log */
    bool is_routine;   /* frequent, so it is logged only at level debug */
    /* Runs instead of `run` if the client may only read; NULL: then the command is refused. */
    sl_command_run_fn run_for_reader;
} commands[SL_CONTROL_TYPES] = {
    [SL_CONTROL_JOIN] = {"join", 2, SL_CONTROL_REQUEST_BYTES_MAX, .run_here = join},
    [SL_CONTROL_LEAVE] = {"leave", .run = sl_command_leave},
    [SL_CONTROL_UPDATE] = {"tags", 0, SL_TAGS_BYTES_MAX, check_tags, .run = sl_tags_replace},
    [SL_CONTROL_REMOVE] = {"remove", 1, SL_NAME_BYTES_MAX, check_name, .run = remove_member,
                           .names_member = true},
    [SL_CONTROL_SET] = {"set", WRITE_BYTES + 1, WRITE_BYTES + SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX,
                        check_set, .run = sl_soft_set, .is_routine = true},
    [SL_CONTROL_DELETE] = {"del", WRITE_BYTES + 1, WRITE_BYTES + SL_KEY_BYTES_MAX, check_delete,
                           .run = sl_soft_delete, .is_routine = true},
    [SL_CONTROL_SEND] = {"event", EVENT_BYTES + 1,
                         EVENT_BYTES + SL_NAME_BYTES_MAX + SL_USER_EVENT_BYTES_MAX, check_event,
                         .run = sl_user_event_send, .is_routine = true},
    [SL_CONTROL_SERVICE] = {"health", sizeof(struct sl_service_command),
                            sizeof(struct sl_service_command), check_service, .begin = announce},
    [SL_CONTROL_ASK] = {"aggregate", 1, SL_AGGREGATE_KEY_BYTES_MAX, check_name,
                        .run = sl_aggregate_ask, .is_routine = true,
                        .run_for_reader = sl_aggregate_ask_as_reader},
    [SL_CONTROL_RELOAD] = {"reload", .begin = reload},
    [SL_CONTROL_MOVE] = {"owners move", sizeof(struct sl_node_move), sizeof(struct sl_node_move),
                         check_move, .begin = move_owner},
};

/* A command under way. It goes on if its client disconnects. */
struct sl_control_pending {
    struct sl_control_session *session; /* NULL: disconnected */
    enum sl_log_level level;
    uint32_t request_id, uid, pid;
    char text[2 * SL_NAME_BYTES_MAX + 24];
};

static void log_end(const struct sl_control_pending *pending, int error, const char *outcome)
{
    struct sl_log_event event = {.id = SL_LOG_ID_COMMAND};
    sl_log_field(&event, "command", "%s", pending->text);
    sl_log_field_number(&event, "uid", pending->uid);
    sl_log_field_number(&event, "process", pending->pid);
    sl_log_field_number(&event, "error", (uint64_t)error);
    sl_log_event_line(pending->level, &event, "control socket: %s by uid %u, process %u: %s",
                      pending->text, pending->uid, pending->pid, outcome);
}

static void conclude(struct sl_control_pending *pending, int status, const void *answer,
                     size_t answer_bytes)
{
    if (pending->session != NULL) {
        pending->session->pending = NULL;
        if (status != 0)
            sl_control_session_respond(pending->session, pending->request_id, status);
        else
            sl_control_session_put(pending->session, pending->request_id, 0, answer, answer_bytes);
    }
    free(pending);
}

static void finish(void *context, uint64_t token, int status)
{
    (void)token;
    log_end(context, -status, status == 0 ? "done" : sl_control_refusal(-status));
    conclude(context, status, NULL, 0);
}

static void finish_reload(void *context, const struct sl_node_reloaded *reloaded)
{
    bool is_refused = reloaded->error[0] != '\0';
    log_end(context, is_refused ? EINVAL : 0, is_refused ? reloaded->error : "done");
    conclude(context, 0, reloaded, sizeof(*reloaded));
}

static int reload(const struct sl_node_access *node, struct sl_control_pending *pending,
                  const void *payload)
{
    (void)payload;
    return node->reload(node->context, finish_reload, pending);
}

static int announce(const struct sl_node_access *node, struct sl_control_pending *pending,
                    const void *payload)
{
    struct sl_service_command service;
    memcpy(&service, payload, sizeof(service));
    return node->announce(node->context, &service, finish, pending);
}

/* A group that is already where it shall go is no error. */
static void finish_move(void *context, uint64_t token, int status)
{
    finish(context, token, status == -EALREADY ? 0 : status == -EPERM ? -ENOLINK : status);
}

static int move_owner(const struct sl_node_access *node, struct sl_control_pending *pending,
                      const void *payload)
{
    struct sl_node_move move;
    memcpy(&move, payload, sizeof(move));
    snprintf(pending->text, sizeof(pending->text), "owners move '%s' '%s'", move.group, move.to);
    return node->move != NULL ? node->move(node->context, &move, finish_move, pending)
                              : -EOPNOTSUPP;
}

/* Returns 0 if the result was or will be delivered. */
static int begin(struct sl_control_pending *pending, const struct sl_node_access *node,
                 uint16_t type, const void *payload, uint32_t bytes)
{
    int status = commands[type].check != NULL ? commands[type].check(payload, bytes) : 0;
    if (status != 0)
        return status;
    if (commands[type].names_member)
        snprintf(pending->text, sizeof(pending->text), "%s '%.*s'", commands[type].name, (int)bytes,
                 (const char *)payload);
    if (commands[type].begin != NULL)
        return commands[type].begin(node, pending, payload);
    if (commands[type].run == NULL) {
        finish(pending, 0, commands[type].run_here(node, payload, bytes));
        return 0;
    }
    struct sl_command command = {
        .run = pending->session->may_change ? commands[type].run : commands[type].run_for_reader,
        .arguments = payload,
        .bytes = bytes,
        .done = finish,
        .context = pending};
    return node->submit(node->context, &command);
}

static int check_request(const struct sl_control_request *request)
{
    if (request->type >= SL_CONTROL_TYPES || commands[request->type].name == NULL)
        return -EOPNOTSUPP;
    bool fits = request->payload_bytes >= commands[request->type].least_bytes &&
                request->payload_bytes <= commands[request->type].most_bytes;
    return fits ? 0 : -EBADMSG;
}

void sl_control_command(struct sl_control_session *s, const struct sl_node_access *node,
                        const struct sl_control_request *request, const void *payload)
{
    int status = check_request(request);
    struct sl_control_pending *pending = status == 0 ? calloc(1, sizeof(*pending)) : NULL;
    if (pending == NULL) {
        sl_control_session_respond(s, request->id, status != 0 ? status : -ENOMEM);
        return;
    }
    *pending = (struct sl_control_pending){
        .session = s,
        .level = commands[request->type].is_routine ? SL_LOG_DEBUG : SL_LOG_NOTICE,
        .request_id = request->id,
        .uid = s->uid,
        .pid = s->pid,
    };
    snprintf(pending->text, sizeof(pending->text), "%s", commands[request->type].name);
    s->pending = pending;
    bool is_allowed = s->may_change || commands[request->type].run_for_reader != NULL;
    status =
        is_allowed ? begin(pending, node, request->type, payload, request->payload_bytes) : -EACCES;
    if (status != 0)
        finish(pending, 0, status);
}

void sl_control_command_abandon(struct sl_control_session *s)
{
    if (s->pending != NULL)
        s->pending->session = NULL;
    s->pending = NULL;
}
