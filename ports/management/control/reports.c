/* SPDX-License-Identifier: BSD-3-Clause */
/* JSON encoders and decoders for control socket replies. */
#include "ports/management/control/reports.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/wire/placeholder.h"
#include "ports/management/control/key_text.h"
#include "ports/os/clocks.h"

/* ---- Member ---- */

void sl_text_format_incarnation(char out[SL_INCARNATION_TEXT_BYTES], uint64_t word)
{
    snprintf(out, SL_INCARNATION_TEXT_BYTES, "%" PRIu64 ".%" PRIu32, sl_word_generation(word),
             sl_word_refutations(word));
}

const struct sl_endpoint *sl_member_plane_endpoint(const struct sl_member_info *m, uint32_t plane)
{
    return plane != 0 ? &m->second : m->v4.port != 0 ? &m->v4 : &m->v6;
}

const struct sl_endpoint *sl_member_endpoint(const struct sl_member_info *m)
{
    return sl_member_plane_endpoint(m, sl_is_placeholder_address(&m->v4, m->id));
}

const struct sl_endpoint *sl_member_family_endpoint(const struct sl_member_info *m, bool is_v6)
{
    static const struct sl_endpoint none;
    if (!sl_is_placeholder_address(&m->v4, m->id))
        return is_v6 ? &m->v6 : &m->v4;
    return sl_endpoint_is_v4(&m->second) != is_v6 ? &m->second : &none;
}

/* Return the enum value with this name, or `count` if there is none. */
static uint32_t parse_enum(const char *name, const char *(*to_name)(uint32_t), uint32_t count)
{
    uint32_t number = 0;
    while (number < count && strcmp(name, to_name(number)) != 0)
        number++;
    return number;
}

uint32_t sl_member_status_from_name(const char *name)
{
    return parse_enum(name, sl_member_status_name, SL_STATUS_COUNT);
}

static const char *service_name(uint32_t service)
{
    return sl_service_name((enum sl_service)service);
}

uint32_t sl_service_from_name(const char *name)
{
    return parse_enum(name, service_name, SL_SERVICE_COUNT);
}

/*
 * List the state of the path to the member in each network plane that both nodes are attached to.
 */
static json_t *paths_json(const struct sl_member_info *m)
{
    json_t *paths = json_array();
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        if (m->paths[plane] != SL_PATH_NONE)
            json_array_append_new(
                paths, json_pack("{s:s, s:o, s:s}", "plane", sl_plane_name(plane), "address",
                                 sl_json_from_endpoint(sl_member_plane_endpoint(m, plane)), "state",
                                 sl_path_state_name(m->paths[plane])));
    }
    return paths;
}

json_t *sl_member_tags_to_json(const char *tags)
{
    json_t *object = json_object();
    while (*tags != '\0') {
        size_t bytes = strcspn(tags, "\n"), key_bytes = strcspn(tags, "=\n");
        size_t value_at = key_bytes + (key_bytes < bytes);
        json_t *key = sl_json_from_text_bytes(tags, key_bytes);
        json_t *value = sl_json_from_text_bytes(tags + value_at, bytes - value_at);
        json_object_set_new(object, json_string_value(key), value);
        json_decref(key);
        tags += bytes + (tags[bytes] == '\n');
    }
    return object;
}

static json_t *failed_checks_json(const char *names)
{
    json_t *list = json_array();
    for (size_t bytes; *names != '\0'; names += bytes + (names[bytes] == ',')) {
        bytes = strcspn(names, ",");
        json_array_append_new(list, sl_json_from_text_bytes(names, bytes));
    }
    return list;
}

json_t *sl_member_to_json(const struct sl_member_info *m)
{
    char incarnation[SL_INCARNATION_TEXT_BYTES];
    sl_text_format_incarnation(incarnation, m->word);
    json_t *member = json_pack(
        "{s:o, s:o, s:s, s:s, s:I, s:I, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:s, s:I}", "name",
        sl_json_from_text(m->name), "id", sl_json_from_id(m->id), "status",
        sl_member_status_name(m->status), "incarnation", incarnation, "generation",
        (json_int_t)sl_word_generation(m->word), "refutations",
        (json_int_t)sl_word_refutations(m->word), "address",
        sl_json_from_endpoint(sl_member_endpoint(m)), "address4",
        sl_json_from_endpoint(sl_member_family_endpoint(m, false)), "address6",
        sl_json_from_endpoint(sl_member_family_endpoint(m, true)), "zone",
        sl_json_from_text(m->zone), "tags", sl_member_tags_to_json(m->tags), "tags_text",
        sl_json_from_text(m->tags), "accuser",
        m->accuser_id != 0 ? sl_json_from_id(m->accuser_id) : json_null(), "accuser_name",
        sl_json_from_text_or_null(m->accuser), "service", service_name(m->service),
        "refused_records", (json_int_t)m->refused);
    if (m->second.port != 0)
        json_object_set_new(member, "address_b", sl_json_from_endpoint(&m->second));
    if (m->failed_checks[0] != '\0')
        json_object_set_new(member, "failed_checks", failed_checks_json(m->failed_checks));
    json_object_set_new(member, "rtt_ns",
                        m->rtt_ns != 0 ? json_integer((json_int_t)m->rtt_ns) : json_null());
    json_object_set_new(member, "paths", paths_json(m));
    json_object_set_new(member, "version", sl_json_from_text(m->version));
#define ADD_FLAG(name, help) json_object_set_new(member, #name, json_boolean(m->name));
    SL_MEMBER_FLAGS(ADD_FLAG)
#undef ADD_FLAG
    return member;
}

static void read_paths(const json_t *json, struct sl_member_info *m)
{
    const json_t *paths = json_object_get(json, "paths");
    m->v4 = sl_json_get_endpoint(json, "address4");
    m->v6 = sl_json_get_endpoint(json, "address6");
    m->second = sl_json_get_endpoint(json, "address_b");
    if (m->second.port != 0 &&
        sl_json_field_equals(json, "address", sl_json_get_text(json, "address_b"))) {
        m->v4 = sl_placeholder_address(m->id, m->second.port);
        m->v6 = (struct sl_endpoint){.port = 0};
    }
    for (size_t i = 0; i < json_array_size(paths); i++) {
        const json_t *path = json_array_get(paths, i);
        const uint32_t plane =
            parse_enum(sl_json_get_text(path, "plane"), sl_plane_name, SL_PLANES);
        if (plane < SL_PLANES)
            m->paths[plane] = (uint8_t)parse_enum(sl_json_get_text(path, "state"),
                                                  sl_path_state_name, SL_PATH_DOWN + 1);
    }
}

static void read_failed_checks(const json_t *json, struct sl_member_info *m)
{
    const json_t *names = json_object_get(json, "failed_checks");
    for (size_t i = 0; json_is_string(json_array_get(names, i)); i++) {
        const size_t used = strlen(m->failed_checks);
        snprintf(m->failed_checks + used, sizeof(m->failed_checks) - used, "%s%s", i > 0 ? "," : "",
                 json_string_value(json_array_get(names, i)));
    }
}

void sl_member_from_json(const json_t *json, struct sl_member_info *m)
{
    const uint32_t status = sl_member_status_from_name(sl_json_get_text(json, "status"));
    const uint32_t service = sl_service_from_name(sl_json_get_text(json, "service"));
    memset(m, 0, sizeof(*m));
#define READ_FLAG(name, help) m->name = sl_json_get_bool(json, #name);
    SL_MEMBER_FLAGS(READ_FLAG)
#undef READ_FLAG
    /* Map an unknown status from a newer release to alive or unreachable, depending on `up`. */
    m->status = (uint8_t)(status < SL_STATUS_COUNT ? status
                          : m->up                  ? SL_STATUS_ALIVE
                                                   : SL_STATUS_UNREACHABLE);
    m->service = (uint8_t)(service < SL_SERVICE_COUNT ? service : SL_SERVICE_SERVING);
    m->id = sl_json_get_id(json, "id");
    const uint32_t word_status = m->status <= SL_STATUS_LEFT      ? m->status
                                 : m->status <= SL_STATUS_REVOKED ? SL_LEFT
                                                                  : SL_ALIVE;
    m->word = sl_word(sl_json_get_u64(json, "generation"),
                      (uint32_t)sl_json_get_u64(json, "refutations"), (enum sl_status)word_status);
    m->accuser_id = sl_json_get_id(json, "accuser");
    m->rtt_ns = sl_json_get_u64(json, "rtt_ns");
    m->refused = (uint32_t)sl_json_get_u64(json, "refused_records");
    SL_JSON_COPY(m->name, json, "name");
    SL_JSON_COPY(m->zone, json, "zone");
    SL_JSON_COPY(m->version, json, "version");
    SL_JSON_COPY(m->accuser, json, "accuser_name");
    SL_JSON_COPY(m->tags, json, "tags_text");
    read_failed_checks(json, m);
    read_paths(json, m);
}

/* ---- Node ---- */

void sl_info_redact(struct sl_node_info *info)
{
    for (struct sl_alarm *alarm = info->alarms; alarm < info->alarms + info->alarm_count; alarm++) {
        if (strcmp(alarm->kind, "check-failed") ==
            0) /* the text is "check 'NAME' failed: OUTPUT" */
            alarm->text[strcspn(alarm->text, ":")] = '\0';
    }
}

static json_t *alarms_json(const struct sl_node_info *info)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < info->alarm_count; i++) {
        const struct sl_alarm *alarm = &info->alarms[i];
        json_array_append_new(list, json_pack("{s:o, s:o, s:o, s:o, s:I}", "kind",
                                              sl_json_from_text(alarm->kind), "subject",
                                              sl_json_from_text(alarm->subject), "text",
                                              sl_json_from_text(alarm->text), "advice",
                                              sl_json_from_text(alarm->advice), "since_ns",
                                              (json_int_t)alarm->since_ns));
    }
    return list;
}

/* Encode the revision and reason of this node's revocation, or JSON null if it is not revoked. */
static json_t *revocation_json(const struct sl_node_info *info)
{
    if (!info->self.revoked)
        return json_null();
    return json_pack("{s:o, s:o}", "revision",
                     info->revocation != 0 ? json_integer((json_int_t)info->revocation)
                                           : json_null(),
                     "reason", sl_json_from_text(info->revocation_reason));
}

static json_t *members_json(const struct sl_node_info *info)
{
    json_t *members = json_object();
    json_object_set_new(members, "up", json_integer(sl_node_up_count(info)));
    for (uint32_t i = 0; i < SL_STATUS_COUNT; i++)
        json_object_set_new(members, sl_member_status_name(i),
                            json_integer(info->members_by_status[i]));
    return members;
}

json_t *sl_info_to_json(const struct sl_node_info *info)
{
    json_t *object = sl_member_to_json(&info->self);
    json_t *rest = json_pack(
        "{s:o, s:o, s:s, s:o, s:o, s:o, s:I, s:i, s:o, s:I, s:I, s:o, s:o, s:o, s:o}", "cluster",
        sl_json_from_text(info->cluster), "profile", sl_json_from_text(info->profile), "phase",
        sl_phase_name(info->phase), "port", sl_json_from_text(info->port), "link",
        sl_json_from_text(info->link), "version", sl_json_from_text(info->version), "uptime_ns",
        (json_int_t)info->uptime_ns, "pid", getpid(), "view_hash", sl_json_from_id(info->view_hash),
        "max_members", (json_int_t)info->max_members, "workers", (json_int_t)info->workers,
        "members", members_json(info), "security", sl_json_from_text(info->security), "revocation",
        revocation_json(info), "alarms", alarms_json(info));
    json_object_set_new(rest, "sequence", json_integer((json_int_t)info->last_event));
    const char *waiting_for = info->waits_for[0] != '\0' ? info->waits_for : info->depends_on;
    if (waiting_for[0] != '\0')
        json_object_set_new(rest, "waiting_for", sl_json_from_text(waiting_for));
    if (info->second_port[0] != '\0') {
        json_object_set_new(rest, "port_b", sl_json_from_text(info->second_port));
        json_object_set_new(rest, "link_b", sl_json_from_text(info->second_link));
    }
    json_object_update_new(object, rest);
    return object;
}

static void read_alarms(const json_t *list, struct sl_node_info *info)
{
    for (size_t i = 0; i < json_array_size(list) && i < SL_NODE_ALARMS_MAX; i++) {
        const json_t *json = json_array_get(list, i);
        struct sl_alarm *alarm = &info->alarms[info->alarm_count++];
        alarm->since_ns = sl_json_get_u64(json, "since_ns");
        SL_JSON_COPY(alarm->kind, json, "kind");
        SL_JSON_COPY(alarm->subject, json, "subject");
        SL_JSON_COPY(alarm->text, json, "text");
        SL_JSON_COPY(alarm->advice, json, "advice");
    }
}

void sl_info_from_json(const json_t *json, struct sl_node_info *info)
{
    const json_t *revocation = json_object_get(json, "revocation");
    *info = (struct sl_node_info){
        .uptime_ns = sl_json_get_u64(json, "uptime_ns"),
        .view_hash = sl_json_get_id(json, "view_hash"),
        .last_event = sl_json_get_u64(json, "sequence"),
        .revocation = sl_json_get_u64(revocation, "revision"),
        .phase = parse_enum(sl_json_get_text(json, "phase"), sl_phase_name, SL_PHASE_LEFT + 1),
        .max_members = (uint32_t)sl_json_get_u64(json, "max_members"),
        .workers = (uint32_t)sl_json_get_u64(json, "workers"),
    };
    sl_member_from_json(json, &info->self);
    info->self.revoked = json_is_object(revocation);
    for (uint32_t i = 0; i < SL_STATUS_COUNT; i++)
        info->members_by_status[i] =
            (uint32_t)sl_json_get_u64(json_object_get(json, "members"), sl_member_status_name(i));
    SL_JSON_COPY(info->cluster, json, "cluster");
    SL_JSON_COPY(info->profile, json, "profile");
    SL_JSON_COPY(info->port, json, "port");
    SL_JSON_COPY(info->link, json, "link");
    SL_JSON_COPY(info->second_port, json, "port_b");
    SL_JSON_COPY(info->second_link, json, "link_b");
    SL_JSON_COPY(info->waits_for, json, "waiting_for");
    SL_JSON_COPY(info->version, json, "version");
    SL_JSON_COPY(info->security, json, "security");
    SL_JSON_COPY(info->revocation_reason, revocation, "reason");
    read_alarms(json_object_get(json, "alarms"), info);
}

void sl_key_ids_add(struct sl_key_ids *ids, uint16_t id)
{
    const size_t used = strlen(ids->text);
    snprintf(ids->text + used, sizeof(ids->text) - used, "%s%04x", used > 0 ? "," : "", id);
}

/* ---- Metrics ---- */

json_t *sl_metric_to_json(const struct sl_metric *m)
{
    return json_pack("{s:s, s:I, s:b, s:s, s:s, s:s, s:s}", "name", m->name, "value",
                     (json_int_t)m->value, "is_gauge", m->kind == SL_METRIC_GAUGE, "unit", m->unit,
                     "label", m->label, "item", m->item, "help", m->help);
}

static bool is_printable_token(const char *word)
{
    const char *end = word;
    while (*end > ' ' && *end <= '~')
        end++;
    return *end == '\0' && end != word;
}

int sl_metric_from_json(const json_t *json, struct sl_control_metric *m)
{
    m->value = sl_json_get_u64(json, "value");
    m->is_gauge = sl_json_get_bool(json, "is_gauge");
    SL_JSON_COPY(m->name, json, "name");
    SL_JSON_COPY(m->unit, json, "unit");
    SL_JSON_COPY(m->label, json, "label");
    SL_JSON_COPY(m->item, json, "item");
    SL_JSON_COPY(m->help, json, "help");
    const bool is_unlabeled = m->label[0] == '\0' && m->item[0] == '\0';
    const bool is_labeled =
        strchr(m->name, '.') != NULL && is_printable_token(m->label) && is_printable_token(m->item);
    return is_printable_token(m->name) && (is_unlabeled || is_labeled) ? 0 : -EPROTO;
}

/* ---- Event ---- */

/* Return the JSON field name for the `detail` text of this event type, or NULL for the default. */
static const char *event_detail_field_name(uint32_t type)
{
    switch (type) {
    case SL_EVENT_USER:
        return "event";
    case SL_EVENT_SERVICE_CHANGED:
        return "service";
    case SL_EVENT_NEIGHBOR_DEGRADED:
    case SL_EVENT_BFD_DOWN:
        return "cause";
    case SL_EVENT_PLANE_DOWN ... SL_EVENT_PATH_UP:
        return "plane";
    case SL_EVENT_GROUP_ACQUIRED ... SL_EVENT_GROUP_MOVED:
        return "group";
    default:
        return NULL;
    }
}

static void add_event_details(json_t *line, const struct sl_feed_event *e)
{
    const char *name = event_detail_field_name(e->type);
    if (name != NULL || e->detail[0] != '\0')
        json_object_set_new(line, name != NULL ? name : "detail", sl_json_from_text(e->detail));
    if (e->type == SL_EVENT_USER)
        json_object_set_new(line, "lamport_time", json_integer((json_int_t)e->lamport_time));
    if (e->type == SL_EVENT_USER || e->type == SL_EVENT_MESSAGE)
        sl_json_set_bytes(line, "payload", e->payload, e->payload_bytes);
    if (sl_json_has_field(line, "group"))
        json_object_set_new(line, "cause", sl_json_from_text((const char *)e->payload));
    if (e->type == SL_EVENT_GROUP_ACQUIRED || e->type == SL_EVENT_GROUP_RELEASED)
        json_object_set_new(line, "term", json_integer((json_int_t)e->term));
    if (e->type == SL_EVENT_BFD_DOWN || e->type == SL_EVENT_BFD_UP)
        json_object_set_new(line, "duration_ns", json_integer((json_int_t)e->lasted_ns));
    if (e->type == SL_EVENT_SELF_SUSPECTED)
        json_object_set_new(line, "stall_ns", json_integer((json_int_t)e->lasted_ns));
}

json_t *sl_event_to_json(const struct sl_feed_event *e, uint32_t instance_id)
{
    char incarnation[SL_INCARNATION_TEXT_BYTES];
    const char *status = sl_member_status_name(
        e->type == SL_EVENT_MEMBER_REMOVED ? SL_STATUS_REMOVED : (uint32_t)sl_word_status(e->word));
    sl_text_format_incarnation(incarnation, e->word);
    json_t *line = json_pack(
        "{s:I, s:I, s:I, s:s, s:o, s:o, s:s, s:I, s:I, s:s?, s:s?, s:o, s:o, s:o}", "instance_id",
        (json_int_t)instance_id, "sequence", (json_int_t)e->sequence, "time_ns",
        (json_int_t)e->time_ns, "type", sl_event_name(e->type), "name", sl_json_from_text(e->name),
        "id", sl_json_from_id(e->id), "incarnation", incarnation, "generation",
        (json_int_t)sl_word_generation(e->word), "refutations",
        (json_int_t)sl_word_refutations(e->word), "status", e->word != 0 ? status : NULL,
        "previous_status",
        e->previous_word != 0 ? sl_status_name(sl_word_status(e->previous_word)) : NULL, "accuser",
        e->accuser_id != 0 ? sl_json_from_id(e->accuser_id) : json_null(), "accuser_name",
        sl_json_from_text_or_null(e->accuser), "endpoint", sl_json_from_endpoint(&e->endpoint));
    add_event_details(line, e);
    return line;
}

bool sl_event_json_redact(json_t *event)
{
    if (!sl_json_field_equals(event, "type", "message"))
        return false;
    json_object_set_new(event, "payload", json_null());
    json_object_set_new(event, "base64", json_null());
    return true;
}

/* ---- Key-value items ---- */

json_t *sl_item_to_json(const struct sl_kv_item *item)
{
    const char *type = sl_json_is_text(item->value, item->value_bytes) ? "text" : "binary";
    /* The item's version is its write time on the originator, so clock skew affects the age. */
    const uint64_t now_us = sl_time_ns(CLOCK_REALTIME) / 1000;
    const uint64_t age_ns = now_us > item->version ? (now_us - item->version) * 1000 : 0;
    json_t *json = json_pack(
        "{s:o, s:o, s:o, s:s, s:n, s:n, s:I, s:I, s:o, s:b}", "member",
        sl_json_from_text_or_null(item->originator_name), "member_id",
        sl_json_from_id(item->originator_id), "key",
        json_string(sl_key_to_text(item->key, item->key_bytes).text), "type", type, "value",
        "base64", "version", (json_int_t)item->version, "age_ns", (json_int_t)age_ns, "ttl_ns",
        item->left_ns != 0 ? json_integer((json_int_t)item->left_ns) : json_null(), "orphan",
        item->is_orphan);
    sl_json_set_bytes(json, "value", item->value, item->value_bytes);
    return json;
}
