/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/member.h"

#include <stdio.h>
#include <string.h>

#include "lib/api/service.h"
#include "lib/starling/word.h"
#include "lib/wire/stand_in.h"
#include "ports/cli/text.h"

const struct sl_endpoint *sl_member_endpoint_in(const struct sl_member_info *m, uint32_t plane)
{
    return plane != 0 ? &m->second : m->v4.port != 0 ? &m->v4 : &m->v6;
}

const struct sl_endpoint *sl_member_endpoint(const struct sl_member_info *m)
{
    return sl_member_endpoint_in(m, sl_is_stand_in(&m->v4, m->id));
}

const struct sl_endpoint *sl_member_endpoint_of(const struct sl_member_info *m, bool is_v6)
{
    static const struct sl_endpoint none;
    if (!sl_is_stand_in(&m->v4, m->id))
        return is_v6 ? &m->v6 : &m->v4;
    return sl_endpoint_is_v4(&m->second) != is_v6 ? &m->second : &none;
}

const char *sl_member_status(const struct sl_member_info *m)
{
    return sl_member_status_name(m->status);
}

enum sl_text_colour sl_member_colour(const struct sl_member_info *m)
{
    static const enum sl_text_colour colours[SL_STATUS_COUNT] = {
        [SL_STATUS_ALIVE] = SL_TEXT_GREEN,       [SL_STATUS_SUSPECT] = SL_TEXT_YELLOW,
        [SL_STATUS_DEAD] = SL_TEXT_RED,          [SL_STATUS_LEFT] = SL_TEXT_FAINT,
        [SL_STATUS_REMOVED] = SL_TEXT_FAINT,     [SL_STATUS_REVOKED] = SL_TEXT_RED,
        [SL_STATUS_UNREACHABLE] = SL_TEXT_RED,   [SL_STATUS_PENDING] = SL_TEXT_YELLOW,
        [SL_STATUS_MAINTENANCE] = SL_TEXT_FAINT, [SL_STATUS_DRAINING] = SL_TEXT_FAINT,
    };
    return colours[m->status];
}

void sl_member_counts_text(char out[SL_MEMBER_COUNTS_BYTES], const struct sl_node_info *info)
{
    int at =
        snprintf(out, SL_MEMBER_COUNTS_BYTES, "%u alive", info->members_by_status[SL_STATUS_ALIVE]);
    for (uint32_t i = SL_STATUS_SUSPECT; i < SL_STATUS_COUNT; i++) {
        if (info->members_by_status[i] > 0)
            at += snprintf(out + at, SL_MEMBER_COUNTS_BYTES - (size_t)at, ", %u %s",
                           info->members_by_status[i], sl_member_status_name(i));
    }
}

static json_t *endpoint_json(const struct sl_endpoint *endpoint)
{
    char text[SL_ENDPOINT_TEXT_BYTES];
    sl_text_endpoint(text, endpoint);
    return endpoint->port != 0 ? json_string(text) : json_null();
}

/* A path for each plane in which the member and a node with two planes both have an address. */
static json_t *paths_json(const struct sl_member_info *m)
{
    json_t *paths = json_array();
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        if (m->paths[plane] != SL_PATH_NONE)
            json_array_append_new(paths, json_pack("{s:s, s:o, s:s}", "plane", sl_plane_name(plane),
                                                   "address",
                                                   endpoint_json(sl_member_endpoint_in(m, plane)),
                                                   "state", sl_path_state_name(m->paths[plane])));
    }
    return paths;
}

json_t *sl_member_tags_json(const char *tags)
{
    json_t *object = json_object();
    while (*tags != '\0') {
        size_t bytes = strcspn(tags, "\n"), key_bytes = strcspn(tags, "=\n");
        size_t value_at = key_bytes + (key_bytes < bytes);
        json_t *key = sl_text_json_bytes(tags, key_bytes);
        json_t *value = sl_text_json_bytes(tags + value_at, bytes - value_at);
        json_object_set_new(object, json_string_value(key), value);
        json_decref(key);
        tags += bytes + (tags[bytes] == '\n');
    }
    return object;
}

json_t *sl_member_json(const struct sl_member_info *m)
{
    char incarnation[SL_INCARNATION_TEXT_BYTES];
    sl_text_incarnation(incarnation, m->word);
    json_t *member = json_pack(
        "{s:o, s:o, s:s, s:s, s:I, s:I, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:s, s:I}", "name",
        sl_text_json(m->name), "id", sl_text_json_id(m->id), "status", sl_member_status(m),
        "incarnation", incarnation, "generation", (json_int_t)sl_word_generation(m->word),
        "refutations", (json_int_t)sl_word_refutations(m->word), "address",
        endpoint_json(sl_member_endpoint(m)), "address4",
        endpoint_json(sl_member_endpoint_of(m, false)), "address6",
        endpoint_json(sl_member_endpoint_of(m, true)), "zone", sl_text_json(m->zone), "tags",
        sl_member_tags_json(m->tags), "tags_text", sl_text_json(m->tags), "accuser",
        m->accuser_id != 0 ? sl_text_json_id(m->accuser_id) : json_null(), "accuser_name",
        m->accuser[0] != '\0' ? sl_text_json(m->accuser) : json_null(), "service",
        sl_service_name((enum sl_service)m->service), "refused_records", (json_int_t)m->refused);
    json_object_set_new(member, "paths", paths_json(m));
    json_object_set_new(member, "version", sl_text_json(m->version));
#define ADD_FLAG(name, help) json_object_set_new(member, #name, json_boolean(m->name));
    SL_MEMBER_FLAGS(ADD_FLAG)
#undef ADD_FLAG
    return member;
}
