/* SPDX-License-Identifier: BSD-3-Clause */
/* Request handlers for key-value state, user events, and messages. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/hash.h"
#include "lib/host/message.h"
#include "lib/host/tags.h"
#include "lib/host/user_event.h"
#include "lib/wire/identity.h"
#include "ports/management/control/call.h"
#include "ports/management/control/key_text.h"
#include "ports/management/control/reports.h"
#include "ports/management/control/watch_stream.h"

/* Decode a key or prefix argument, without a NUL. Return its length or -EILSEQ. */
static int parse_key(struct sl_call *call, const json_t *object, const char *field,
                     char out[SL_KEY_BYTES_MAX])
{
    const int bytes = sl_key_from_text(sl_json_get_text(object, field), out);
    if (bytes < 0)
        return sl_call_fail(call, EILSEQ, "invalid %s: expected " SL_KEY_TEXT_SYNTAX, field);
    return bytes;
}

/* Validate and copy a name argument, without a NUL. Return its length or -EILSEQ. */
static int parse_name(const struct sl_call *call, const char *field, char out[SL_NAME_BYTES_MAX])
{
    const char *name = sl_json_get_text(call->arguments, field);
    const size_t bytes = strlen(name);
    if (!sl_name_is_valid(name, bytes))
        return -EILSEQ;
    memcpy(out, name, bytes);
    return (int)bytes;
}

/* ---- Tables ---- */

static int list_tables(const struct sl_call *call, struct sl_node_table out[SL_TABLES_MAX])
{
    return call->node->tables != NULL ? call->node->tables(call->node->context, out) : 0;
}

/* Find the table that the argument "table" names. Return 0 or -errno. */
static int find_table(struct sl_call *call, struct sl_node_table *out)
{
    struct sl_node_table all[SL_TABLES_MAX];
    const char *name;
    if (sl_call_unpack_arguments(call, "{s:s}", "table", &name) != 0)
        return -EBADMSG;
    for (int i = list_tables(call, all) - 1; i >= 0; i--) {
        *out = all[i];
        if (strcmp(out->group.table, name) == 0)
            return 0;
    }
    return sl_call_fail(call, ENXIO,
                        "this node has no such table; only the candidates of a group store its "
                        "table, and `starling group` lists them");
}

static bool names_table(const struct sl_call *call)
{
    return json_object_get(call->arguments, "table") != NULL;
}

/* Set call->table_id and call->term from the arguments "table" and "term". Return 0 or -errno. */
static int parse_term(struct sl_call *call)
{
    struct sl_node_table table;
    const json_t *term = json_object_get(call->arguments, "term");
    if (term != NULL && (!json_is_integer(term) || !names_table(call)))
        return sl_call_fail(call, EBADMSG, "invalid term: expected an integer, and a table");
    if (!names_table(call))
        return 0;
    const int error = find_table(call, &table);
    if (error != 0)
        return error;
    call->table_id = table.status.id;
    call->term = term != NULL ? (uint64_t)json_integer_value(term) : table.status.term;
    return call->term != 0 ? 0 : -ESTALE;
}

static json_t *table_to_json(const struct sl_node_table *table)
{
    const struct sl_table_status *status = &table->status;
    const struct sl_group_config *group = &table->group;
    json_t *standbys = json_array();
    for (uint32_t i = 0; i < group->candidate_count; i++) {
        const struct sl_table_copy *copy = &status->copies[i];
        if (sl_node_table_has_standby(table, i))
            json_array_append_new(standbys,
                                  json_pack("{s:o, s:s, s:I, s:I}", "member",
                                            sl_json_from_text(group->candidates[i].name), "state",
                                            sl_copy_state_name(copy->state), "acknowledged",
                                            (json_int_t)copy->acknowledged, "lag_ns",
                                            (json_int_t)copy->lag_ns));
    }
    const char *owner =
        table->owner < group->candidate_count ? group->candidates[table->owner].name : "";
    return json_pack("{s:o, s:o, s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:o}", "table",
                     sl_json_from_text(group->table), "group", sl_json_from_text(group->name),
                     "owner", sl_json_from_text_or_null(owner), "term", (json_int_t)status->term,
                     "version", (json_int_t)status->version, "acknowledged",
                     (json_int_t)status->acknowledged, "keys", (json_int_t)status->keys, "max_keys",
                     (json_int_t)status->max_keys, "bytes", (json_int_t)status->bytes, "max_bytes",
                     (json_int_t)status->max_bytes, "rejected_writes",
                     (json_int_t)status->rejected_writes, "standbys", standbys);
}

static int handle_tables(struct sl_call *call)
{
    struct sl_node_table all[SL_TABLES_MAX];
    const int count = list_tables(call, all);
    for (int i = 0; i < count; i++)
        sl_call_send_item(call, table_to_json(&all[i]));
    return SL_MIN(count, 0);
}

/* ---- Reading ---- */

static bool find_member(const struct sl_node_access *node, uint64_t id,
                        struct sl_member_info *member)
{
    return node->members(node->context, id - 1, member, 1) == 1 && member->id == id;
}

static int query_table(struct sl_call *call)
{
    struct sl_node_table table;
    const int error = find_table(call, &table);
    if (error == 0)
        call->query.originator_id = table.status.id;
    return error;
}

/* Sets call->query from the arguments "member" or "table", and "prefix". */
static int parse_query(struct sl_call *call)
{
    const char *name = "", *prefix = "";
    struct sl_node_info info = {0};
    struct sl_member_info member;
    if (sl_call_unpack_arguments(call, "{s?s, s?s}", "member", &name, "prefix", &prefix) != 0)
        return -EBADMSG;
    const int bytes =
        prefix[0] != '\0' ? parse_key(call, call->arguments, "prefix", call->query.prefix) : 0;
    if (bytes < 0)
        return bytes;
    call->query.prefix_bytes = (uint8_t)bytes;
    if (name[0] == '\0')
        return names_table(call) ? query_table(call) : 0;
    if (names_table(call))
        return sl_call_fail(call, EBADMSG,
                            "a key belongs to a member or to a table; name only one");
    const int error = call->node->info(call->node->context, &info);
    if (error != 0)
        return error;
    if (!sl_name_is_valid(name, strlen(name)))
        return -ENXIO;
    const struct sl_cluster cluster = sl_cluster_from_name(info.cluster);
    call->query.originator_id = sl_member_id(&cluster, name, strlen(name));
    return find_member(call->node, call->query.originator_id, &member) ? 0 : -ENXIO;
}

static json_t *item_json(const struct sl_call *call, struct sl_kv_item *item)
{
    item->value[item->value_bytes] = '\0';
    if (names_table(call))
        SL_JSON_COPY(item->originator_name, call->arguments, "table");
    return sl_item_to_json(item);
}

static int handle_get(struct sl_call *call)
{
    char key[SL_KEY_BYTES_MAX];
    struct sl_kv_item item = {0};
    const int key_bytes = parse_key(call, call->arguments, "key", key);
    int error = key_bytes < 0 ? key_bytes : parse_query(call);
    if (error == 0)
        error = call->node->get(call->node->context, call->query.originator_id, key,
                                (size_t)key_bytes, &item);
    return error != 0 ? error : sl_call_set_result(call, item_json(call, &item));
}

static int handle_list(struct sl_call *call)
{
    struct sl_kv_item items[SL_CALL_ITEMS] = {0};
    const int error = call->is_first ? parse_query(call) : 0;
    if (error != 0)
        return error;
    const int count = call->node->state(call->node->context, &call->query, items, SL_CALL_ITEMS);
    for (int i = 0; i < count; i++) {
        call->query.after_id = items[i].id;
        sl_call_send_item(call, item_json(call, &items[i]));
    }
    return sl_call_page_status(count);
}

static int start_watch(struct sl_call *call)
{
    int joins_handovers = 0, error = parse_query(call);
    if (error == 0)
        error = sl_call_unpack_arguments(call, "{s?b}", "handovers", &joins_handovers);
    if (error != 0)
        return error;
    if (joins_handovers && !call->is_admin)
        return -EACCES;
    if (joins_handovers && !names_table(call))
        return sl_call_fail(call, EINVAL, "only a table has handovers; name one in 'table'");
    call->is_stream = true;
    return sl_call_start_kv_watch(call, &(struct sl_watch_config){.query = call->query,
                                                                  .is_table = names_table(call),
                                                                  .shows_reserved = true,
                                                                  .role = joins_handovers
                                                                              ? SL_WATCH_PARTICIPANT
                                                                              : SL_WATCH_PASSIVE});
}

static int handle_watch(struct sl_call *call)
{
    const int error = call->is_first ? start_watch(call) : 0;
    return error != 0 ? error : sl_watch_stream_continue(call);
}

/* ---- Writing ---- */

/* Set the key of `write`. Return 0 or -EILSEQ. */
static int parse_written_key(struct sl_call *call, const json_t *object, struct sl_kv_write *write)
{
    const int bytes = parse_key(call, object, "key", write->bytes);
    if (bytes < 0)
        return bytes;
    write->key_bytes = (uint8_t)bytes;
    if (sl_kv_validate_write(write, sizeof(*write)) == -EINVAL)
        return sl_call_fail(call, EILSEQ,
                            "invalid key: a binary key must not start with tag/ or starling/");
    return 0;
}

/* Fill in a zeroed `write` from the fields of a `set` request. Return 0 or -errno. */
static int parse_set(struct sl_call *call, const json_t *object, struct sl_kv_write *write)
{
    const json_t *ttl = json_object_get(object, "ttl_ns");
    if (ttl != NULL && !json_is_integer(ttl))
        return sl_call_fail(call, EBADMSG, "invalid ttl_ns: expected an integer");
    const int error = parse_written_key(call, object, write);
    if (error != 0)
        return error;
    const ssize_t bytes =
        sl_json_get_bytes(object, "value", write->bytes + write->key_bytes, SL_VALUE_BYTES_MAX);
    write->ttl_ns = (uint64_t)json_integer_value(ttl);
    if (bytes < 0 || write->ttl_ns > SL_KV_TTL_NS_MAX)
        return sl_call_fail(
            call, EINVAL,
            "the value must be a string of up to %d bytes, and ttl_ns must be 0 to %llu",
            SL_VALUE_BYTES_MAX, SL_KV_TTL_NS_MAX);
    write->value_bytes = (uint16_t)bytes;
    return 0;
}

static int write_to_table(struct sl_engine *engine, uint64_t now_ns, const void *write,
                          uint32_t bytes)
{
    const int result = sl_kv_write_batch(engine, now_ns, write, bytes);
    return SL_MIN(result, 0);
}

/* `run` applies the write if it is to one of this node's own keys. */
static int submit_write(struct sl_call *call, sl_command_run_fn run, struct sl_kv_write *write)
{
    int error = parse_term(call);
    if (error == 0 && call->table_id != 0) {
        write->table_id = call->table_id;
        write->term = call->term;
        error = sl_kv_validate_write(write, sizeof(*write));
        run = write_to_table;
    }
    return error != 0 ? error : sl_call_submit(call, run, write, sl_kv_write_bytes(write));
}

static int handle_set(struct sl_call *call)
{
    struct sl_kv_write write = {0};
    const int error = parse_set(call, call->arguments, &write);
    return error != 0 ? error : submit_write(call, sl_kv_set, &write);
}

static int handle_delete(struct sl_call *call)
{
    struct sl_kv_write write = {.is_delete = true};
    const int error = parse_written_key(call, call->arguments, &write);
    return error != 0 ? error : submit_write(call, sl_kv_delete, &write);
}

/* Parse an element of a `write` request. Return 0 or -errno. */
static int parse_write(struct sl_call *call, const json_t *object, struct sl_kv_write *write)
{
    const json_t *deletes = json_object_get(object, "delete");
    if (sl_call_check_fields(call, object, "key value base64 ttl_ns delete") != 0)
        return -EBADMSG;
    if (deletes != NULL && !json_is_boolean(deletes))
        return sl_call_fail(call, EBADMSG, "invalid delete: expected true or false");
    memset(write, 0, offsetof(struct sl_kv_write, bytes));
    write->is_delete = json_is_true(deletes);
    write->table_id = call->table_id;
    write->term = call->term;
    const int error =
        write->is_delete ? parse_written_key(call, object, write) : parse_set(call, object, write);
    return error != 0 ? error : sl_kv_validate_write(write, sizeof(*write));
}

/* call->after counts the writes that have been applied. */
static void continue_writing(void *context, uint64_t token, int status)
{
    struct sl_call *call = context;
    if (status == -EAGAIN && call->term != 0) { /* the standbys set the pace */
        sl_call_schedule_retry(call, SL_MILLISECOND_NS);
        return;
    }
    if (status < 0) {
        sl_call_complete(call, token, status);
        return;
    }
    call->after += (uint64_t)status;
    json_integer_set(json_object_get(call->result, "applied"), (json_int_t)call->after);
    sl_call_schedule_retry(call, 0);
}

/* Submit one batch at a time, so that no write is applied after one that has failed. */
static int handle_write(struct sl_call *call)
{
    alignas(struct sl_kv_write) uint8_t batch[SL_COMMAND_BYTES_MAX + sizeof(struct sl_kv_write)];
    struct sl_command command = {sl_kv_write_batch, batch, .done = continue_writing,
                                 .context = call};
    const json_t *writes = json_object_get(call->arguments, "writes");
    if (!json_is_array(writes))
        return sl_call_fail(call, EBADMSG, "invalid writes: expected an array of objects");
    int error = call->is_first ? sl_call_set_result(call, json_pack("{s:i}", "applied", 0)) : 0;
    if (error == 0 && call->is_first)
        error = parse_term(call);
    for (size_t i = call->after; error == 0 && i < json_array_size(writes); i++) {
        struct sl_kv_write *write = (void *)(batch + command.bytes);
        error = parse_write(call, json_array_get(writes, i), write);
        if (error != 0 || command.bytes + sl_kv_write_bytes(write) > SL_COMMAND_BYTES_MAX)
            break;
        command.bytes += sl_kv_write_bytes(write);
    }
    if (command.bytes == 0)
        return error;
    call->errbuf[0] = '\0'; /* an invalid write is reported once it is the first of a batch */
    error = call->node->submit(call->node->context, &command);
    return error != 0 ? error : SL_CALL_PENDING;
}

/* Set call->after to the version that a standby must have. */
static int start_sync(struct sl_call *call)
{
    struct sl_node_table table;
    json_int_t timeout_ns = 0;
    if (sl_call_unpack_arguments(call, "{s?I}", "timeout_ns", &timeout_ns) != 0)
        return -EBADMSG;
    const int error = find_table(call, &table);
    if (error != 0)
        return error;
    call->after = table.status.version;
    call->deadline_ns = timeout_ns > 0 ? sl_loop_now_ns() + (uint64_t)timeout_ns : 0;
    return parse_term(call);
}

static int handle_sync(struct sl_call *call)
{
    struct sl_node_table table;
    int error = call->is_first ? start_sync(call) : 0;
    if (error != 0)
        return error;
    call->node->await_tables(call->node->context);
    error = find_table(call, &table);
    if (error == 0)
        error = sl_table_check_sync(&table.status, table.can_acknowledge, call->term, call->after);
    if (error == 0)
        return sl_call_set_result(call,
                                  json_pack("{s:I}", "acknowledged", (json_int_t)call->after));
    if (error != -EINPROGRESS)
        return error;
    if (call->deadline_ns == 0 || sl_loop_now_ns() < call->deadline_ns)
        return SL_CALL_WAIT;
    return sl_call_fail(call, ETIMEDOUT,
                        "no standby has all changes yet; `starling group` shows their state");
}

static int handle_replace_tags(struct sl_call *call)
{
    const char *text;
    size_t bytes;
    if (sl_call_unpack_arguments(call, "{s:s%}", "tags_text", &text, &bytes) != 0)
        return -EBADMSG;
    if (bytes > SL_TAGS_BYTES_MAX)
        return sl_call_fail(call, EINVAL, "the tags have more than %d bytes", SL_TAGS_BYTES_MAX);
    return sl_call_submit(call, sl_tags_replace, text, bytes);
}

static int handle_send_event(struct sl_call *call)
{
    struct sl_user_event sent = {0};
    const int name_bytes = parse_name(call, "name", sent.bytes);
    if (name_bytes < 0)
        return name_bytes;
    const ssize_t bytes = sl_json_get_bytes(call->arguments, "payload", sent.bytes + name_bytes,
                                            SL_USER_EVENT_BYTES_MAX);
    if (bytes < 0)
        return sl_call_fail(
            call, EINVAL,
            "the payload must be text or base64, with a decoded size of up to %d bytes",
            SL_USER_EVENT_BYTES_MAX);
    sent.name_bytes = (uint8_t)name_bytes;
    sent.payload_bytes = (uint16_t)bytes;
    return sl_call_submit(call, sl_user_event_send, &sent,
                          offsetof(struct sl_user_event, bytes) + (size_t)(name_bytes + bytes));
}

/*
 * Resolve the recipient's name to an ID. The session caches the result, because a lookup costs more
 * than sending a message. Caching is safe: a name always has the same ID, and the engine checks
 * that the member still exists.
 */
static int resolve_recipient(struct sl_call *call)
{
    struct sl_control_session *session = call->session;
    const char *name = sl_json_get_text(call->arguments, "member");
    if (name[0] == '\0')
        return -ENXIO;
    if (strcmp(name, session->recipient) == 0)
        return 0;
    const int error = parse_query(call);
    if (error != 0)
        return error;
    session->recipient_id = call->query.originator_id;
    SL_JSON_COPY(session->recipient, call->arguments, "member");
    return 0;
}

static int send_message(struct sl_call *call)
{
    const int error = resolve_recipient(call);
    if (error != 0)
        return error;
    struct sl_user_message sent = {.to_id = call->session->recipient_id};
    const ssize_t bytes =
        sl_json_get_bytes(call->arguments, "payload", sent.payload, SL_MESSAGE_BYTES_MAX);
    if (bytes < 0)
        return sl_call_fail(
            call, EINVAL,
            "the payload must be text or base64, with a decoded size of up to %d bytes",
            SL_MESSAGE_BYTES_MAX);
    sent.payload_bytes = (uint16_t)bytes;
    return sl_call_submit(call, sl_message_send, &sent, sizeof(sent));
}

const struct sl_request sl_state_requests[] = {
    {"get", .run = handle_get, .fields = "key member table"},
    {"list", .run = handle_list, .fields = "member table prefix"},
    {"watch", .run = handle_watch, .fields = "member table prefix handovers"},
    {"tables", .run = handle_tables},
    {"sync", .run = handle_sync, .fields = "table term timeout_ns"},
    {"replace-tags", .needs_admin = true, .run = handle_replace_tags, .fields = "tags_text"},
    {"set", .needs_admin = true, .run = handle_set, .can_pipeline = true,
     .fields = "key value base64 ttl_ns table term"},
    {"delete", .needs_admin = true, .run = handle_delete, .can_pipeline = true,
     .fields = "key table term"},
    {"write", .needs_admin = true, .run = handle_write, .is_frequent = true,
     .fields = "writes table term"},
    {"send-event", .needs_admin = true, .run = handle_send_event, .can_pipeline = true,
     .fields = "name payload base64"},
    {"send", .needs_admin = true, .run = send_message, .can_pipeline = true,
     .fields = "member payload base64"},
    {.name = NULL},
};
