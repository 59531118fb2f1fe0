/* SPDX-License-Identifier: BSD-3-Clause */
/* The lines are written without jansson, which would take several times as long. */
#include "ports/management/control/watch_stream.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "ports/management/control/key_text.h"

/* Changes per invocation, which bounds the delay for other clients. */
#define CHANGES_MAX    128
/* A byte of a name takes up to six in JSON, and one of a key or a value takes fewer. */
#define LINE_BYTES_MAX (256 + 6 * (SL_NAME_BYTES_MAX + SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX))

static const char *const CHANGE_NAMES[] = {
    [SL_CHANGE_SET] = "set",
    [SL_CHANGE_DELETE] = "delete",
    [SL_CHANGE_DROP] = "drop",
    [SL_CHANGE_SNAPSHOT_BEGIN] = "snapshot-begin",
    [SL_CHANGE_SNAPSHOT_END] = "snapshot-end",
    [SL_CHANGE_TERM_BEGIN] = "term-begin",
    [SL_CHANGE_TERM_END] = "term-end",
    [SL_CHANGE_TERM_ENDING] = "term-ending",
    [SL_CHANGE_CHECKPOINT] = "checkpoint",
};

/* ---- Encoding; each function returns the end of its output ---- */

/* The text must be valid UTF-8. */
static char *put_string(char *at, const char *text, size_t bytes)
{
    *at++ = '"';
    for (const char *end = text + bytes; text < end; text++) {
        if (*text == '"' || *text == '\\')
            *at++ = '\\';
        if ((unsigned char)*text >= ' ')
            *at++ = *text;
        else
            at += sprintf(at, "\\u%04x", (unsigned)*text);
    }
    return stpcpy(at, "\"");
}

static char *put_value(char *at, const struct sl_change *change)
{
    const int variant = sodium_base64_VARIANT_ORIGINAL;
    if (sl_json_is_text(change->value, change->value_bytes))
        return put_string(stpcpy(at, ",\"value\":"), change->value, change->value_bytes);
    const size_t size = sodium_base64_encoded_len(change->value_bytes, variant);
    at = sodium_bin2base64(stpcpy(at, ",\"base64\":\""), size, change->value, change->value_bytes,
                           variant);
    return stpcpy(at + size - 1, "\"");
}

static char *put_unless_zero(char *at, const char *name, uint64_t number)
{
    return number != 0 ? at + sprintf(at, ",\"%s\":%" PRIu64, name, number) : at;
}

static char *put_member(char *at, const struct sl_change *change, const char *name)
{
    if (name[0] != '\0')
        at = put_string(stpcpy(at, ",\"member\":"), name, strlen(name));
    return at + sprintf(at, ",\"member_id\":\"%016" PRIx64 "\"", change->member_id);
}

/* `member` is NULL for a table. */
static char *put_change(char *at, const struct sl_change *change, const char *member)
{
    at = stpcpy(stpcpy(stpcpy(at, "{\"change\":\""), CHANGE_NAMES[change->type]), "\"");
    if (change->key_bytes == 0)
        return stpcpy(put_unless_zero(at, "term", change->term), "}\n");
    if (member != NULL)
        at = put_member(at, change, member);
    const struct sl_key_text key = sl_key_to_text(change->key, change->key_bytes);
    at = put_string(stpcpy(at, ",\"key\":"), key.text, strlen(key.text));
    if (change->type == SL_CHANGE_SET)
        at = put_value(at, change);
    at = put_unless_zero(at, "version", change->version);
    at = put_unless_zero(at, "ttl_ns", change->ttl_ns);
    if (change->flags & SL_CHANGE_OWN_WRITE)
        at = stpcpy(at, ",\"own_write\":true");
    if (change->flags & SL_CHANGE_EXPIRED)
        at = stpcpy(at, ",\"expired\":true");
    return stpcpy(at, "}\n");
}

/* ---- The stream ---- */

/* Return 0 once the client has confirmed, or else like a handler. */
static int receive_confirmation(struct sl_call *call)
{
    json_auto_t *line = NULL;
    const int status = sl_call_receive_line(call, &line);
    if (status == 0 && !sl_json_field_equals(line, "request", "confirm"))
        return sl_call_fail(call, EBADMSG, "the watch expected {\"request\": \"confirm\"}");
    return status;
}

/* The next read confirms a marker, so it waits for the client. */
int sl_watch_stream_continue(struct sl_call *call)
{
    struct sl_change changes[CHANGES_MAX];
    char members[CHANGES_MAX][SL_NAME_BYTES_MAX + 1], line[LINE_BYTES_MAX];
    const bool is_table = json_object_get(call->arguments, "table") != NULL;
    const int status = call->awaits_confirmation ? receive_confirmation(call) : 0;
    if (status != 0)
        return status;
    call->awaits_confirmation = false;
    const int count = call->node->watched(call->node->context, call->watch, changes,
                                          is_table ? NULL : members, CHANGES_MAX);
    if (count == -ENOENT)
        return sl_call_fail(call, ENXIO, "this node no longer stores the table");
    if (count < 0)
        return count == -EAGAIN ? SL_CALL_WAIT : count;
    for (int i = 0; i < count; i++) {
        const char *end = put_change(line, &changes[i], is_table ? NULL : members[i]);
        sl_call_write_stream(call, line, (size_t)(end - line));
        call->awaits_confirmation =
            changes[i].type == SL_CHANGE_TERM_ENDING || changes[i].type == SL_CHANGE_CHECKPOINT;
    }
    return SL_CALL_MORE;
}
