/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/control/session.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "ports/control/answers.h"
#include "ports/control/capture.h"
#include "ports/control/command.h"
#include "ports/control/state.h"

static bool reserve(struct sl_control_output *o, size_t bytes)
{
    if (o->at > 0 && o->at == o->end)
        o->at = o->end = 0;
    if (o->room - o->end >= bytes)
        return true;
    size_t room = o->room != 0 ? o->room : 4096;
    while (room - o->end < bytes)
        room *= 2;
    uint8_t *grown = realloc(o->bytes, room);
    if (grown == NULL)
        return false;
    o->bytes = grown;
    o->room = room;
    return true;
}

static void put(struct sl_control_session *s, uint32_t for_id, int status, uint32_t flags,
                const void *payload, size_t payload_bytes)
{
    const uint8_t *bytes = payload;
    while (payload_bytes > 1 && bytes[payload_bytes - 1] == 0)
        payload_bytes--;
    struct sl_control_response response = {.for_id = for_id,
                                           .status = -status,
                                           .flags = flags,
                                           .payload_bytes = (uint32_t)payload_bytes};
    if (!reserve(&s->output, sizeof(response) + payload_bytes)) {
        s->end = SL_CONTROL_END_MEMORY;
        return;
    }
    memcpy(s->output.bytes + s->output.end, &response, sizeof(response));
    s->output.end += sizeof(response);
    if (payload_bytes > 0)
        memcpy(s->output.bytes + s->output.end, payload, payload_bytes);
    s->output.end += payload_bytes;
}

void sl_control_session_respond(struct sl_control_session *s, uint32_t for_id, int status)
{
    put(s, for_id, status, 0, NULL, 0);
}

void sl_control_session_put(struct sl_control_session *s, uint32_t for_id, uint32_t flags,
                            const void *payload, size_t payload_bytes)
{
    put(s, for_id, 0, flags, payload, payload_bytes);
}

/* A random number identifies this process, because neither its pid nor the time can: a container
 * starts with the same pid, and a clock may be set back. */
static uint32_t own_life(void)
{
    static uint32_t life;
    if (life == 0 && getrandom(&life, sizeof(life), 0) == sizeof(life))
        life |= 1;
    return life;
}

static void answer_hello(struct sl_control_session *s, const struct sl_node_access *node,
                         uint32_t id, const void *payload)
{
    (void)node;
    struct sl_control_hello theirs, mine = {.magic = SL_CONTROL_MAGIC,
                                            .version = SL_CONTROL_VERSION,
                                            .pid = (uint32_t)getpid(),
                                            .life = own_life()};
    memcpy(&theirs, payload, sizeof(theirs));
    s->greeted = theirs.magic == SL_CONTROL_MAGIC && theirs.version == SL_CONTROL_VERSION;
    if (!s->greeted)
        s->end = SL_CONTROL_END_PROTOCOL;
    put(s, id, s->greeted ? 0 : -EPROTONOSUPPORT, 0, &mine, sizeof(mine));
}

static void answer_events(struct sl_control_session *s, const struct sl_node_access *node,
                          uint32_t id, const void *payload)
{
    struct sl_control_events events;
    memcpy(&events, payload, sizeof(events));
    s->streaming = true;
    s->follow = events.follow != 0;
    s->counted = false;
    s->stream_id = id;
    s->cursor = (struct sl_event_cursor){.sequence = events.after};
    sl_control_session_pump(s, node);
}

/* Requests that change nothing; those that do are in command.c. To add one, write its answer and a
 * row. */
static const struct {
    uint32_t payload_bytes;
    sl_control_answer *answer;
} questions[SL_CONTROL_TYPES] = {
    [SL_CONTROL_HELLO] = {sizeof(struct sl_control_hello), answer_hello},
    [SL_CONTROL_INFO] = {0, sl_control_answer_info},
    [SL_CONTROL_STATS] = {0, sl_control_answer_stats},
    [SL_CONTROL_HISTOGRAM] = {sizeof(struct sl_control_histogram), sl_control_answer_histogram},
    [SL_CONTROL_MEMBERS] = {sizeof(struct sl_control_page), sl_control_answer_members},
    [SL_CONTROL_EVENTS] = {sizeof(struct sl_control_events), answer_events},
    [SL_CONTROL_SEEDS] = {0, sl_control_answer_seeds},
    [SL_CONTROL_GET] = {sizeof(struct sl_control_state_key), sl_control_answer_get},
    [SL_CONTROL_STATE] = {sizeof(struct sl_control_state), sl_control_answer_state},
    [SL_CONTROL_WATCH] = {sizeof(struct sl_control_state_key), sl_control_answer_watch},
    [SL_CONTROL_AGGREGATE] = {sizeof(struct sl_control_sampled), sl_control_answer_aggregate},
    [SL_CONTROL_KEY_LIST] = {0, sl_control_answer_keys},
    [SL_CONTROL_FACTS] = {sizeof(struct sl_control_page), sl_control_answer_facts},
    [SL_CONTROL_AUTHORITY] = {0, sl_control_answer_authority},
    [SL_CONTROL_BFD] = {sizeof(struct sl_control_page), sl_control_answer_bfd},
    [SL_CONTROL_NEIGHBOURS] = {0, sl_control_answer_neighbours},
    [SL_CONTROL_OWNERS] = {0, sl_control_answer_owners},
    [SL_CONTROL_CAPTURE] = {0, sl_control_answer_capture},
};

static bool is_endless(uint16_t type, const void *payload)
{
    struct sl_control_events events = {0};
    if (type == SL_CONTROL_EVENTS)
        memcpy(&events, payload, sizeof(events));
    return type == SL_CONTROL_WATCH || type == SL_CONTROL_CAPTURE || events.follow != 0;
}

static void answer(struct sl_control_session *s, const struct sl_node_access *node,
                   const struct sl_control_request *request, const void *payload)
{
    uint16_t type = request->type;
    if (!s->greeted && type != SL_CONTROL_HELLO) {
        s->end = SL_CONTROL_END_PROTOCOL;
        sl_control_session_respond(s, request->id, -EPROTO);
    } else if (type < SL_CONTROL_TYPES && (s->refused_types >> type & 1) != 0) {
        sl_control_session_respond(s, request->id, -ENOSYS);
    } else if (type >= SL_CONTROL_TYPES || questions[type].answer == NULL) {
        sl_control_command(s, node, request, payload);
    } else if (request->payload_bytes != questions[type].payload_bytes) {
        sl_control_session_respond(s, request->id, -EBADMSG);
    } else if (s->is_reserved && is_endless(type, payload)) {
        sl_control_session_respond(s, request->id, -EUSERS);
    } else {
        questions[type].answer(s, node, request->id, payload);
    }
}

size_t sl_control_session_take(struct sl_control_session *s, const struct sl_node_access *node,
                               const void *bytes, size_t count)
{
    struct sl_control_request request;
    if (count < sizeof(request))
        return 0;
    memcpy(&request, bytes, sizeof(request));
    if (request.payload_bytes > SL_CONTROL_REQUEST_BYTES_MAX) {
        s->end = SL_CONTROL_END_PROTOCOL;
        sl_control_session_respond(s, request.id, -EMSGSIZE);
        return count;
    }
    if (count - sizeof(request) < request.payload_bytes)
        return 0;
    answer(s, node, &request, (const uint8_t *)bytes + sizeof(request));
    return sizeof(request) + request.payload_bytes;
}

/* The node forgot an event before this client read it. */
static bool has_lost(const struct sl_control_session *s, const struct sl_event_cursor *cursor)
{
    return s->counted && cursor->lost > 0;
}

/* While much output waits, events stay in the node, which may have to forget some. */
static bool is_output_full(struct sl_control_session *s, const struct sl_node_access *node)
{
    struct sl_node_event event;
    struct sl_event_cursor ahead = s->cursor;
    if (s->output.end - s->output.at < SL_CONTROL_OUTPUT_BYTES)
        return false;
    if (node->event(node->context, &ahead, &event) > 0 && has_lost(s, &ahead))
        s->end = SL_CONTROL_END_SLOW;
    return true;
}

void sl_control_session_pump(struct sl_control_session *s, const struct sl_node_access *node)
{
    struct sl_node_event event = {0};
    if (s->watch.changes != NULL) {
        sl_control_watch_pump(s, node);
        return;
    }
    if (s->capture != NULL) {
        sl_control_capture_pump(s, node);
        return;
    }
    while (s->streaming && s->end == SL_CONTROL_OPEN && !is_output_full(s, node)) {
        int found = node->event(node->context, &s->cursor, &event);
        if (found > 0 && has_lost(s, &s->cursor)) {
            s->end = SL_CONTROL_END_SLOW;
        } else if (found > 0) {
            put(s, s->stream_id, 0, SL_CONTROL_MORE, &event, sizeof(event));
            s->counted = true;
        } else {
            if (found < 0 || !s->follow) {
                s->streaming = false;
                sl_control_session_respond(s, s->stream_id, found);
            }
            return;
        }
    }
}

void sl_control_session_close(struct sl_control_session *s, const struct sl_node_access *node)
{
    sl_control_watch_end(s, node);
    sl_control_capture_end(s, node);
    sl_control_command_abandon(s);
    free(s->output.bytes);
    memset(s, 0, sizeof(*s));
}
