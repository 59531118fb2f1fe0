/* SPDX-License-Identifier: BSD-3-Clause */
/* Member list helpers for the CLI. */
#include "ports/programs/cli/member.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/host/word.h"
#include "ports/os/plain_text.h"
#include "ports/programs/cli/fail.h"

const char *sl_member_status(const struct sl_member_info *m)
{
    return sl_member_status_name(m->status);
}

enum sl_text_color sl_member_color(const struct sl_member_info *m)
{
    static const enum sl_text_color colors[SL_STATUS_COUNT] = {
        [SL_STATUS_ALIVE] = SL_TEXT_GREEN,       [SL_STATUS_SUSPECT] = SL_TEXT_YELLOW,
        [SL_STATUS_DEAD] = SL_TEXT_RED,          [SL_STATUS_LEFT] = SL_TEXT_FAINT,
        [SL_STATUS_REMOVED] = SL_TEXT_FAINT,     [SL_STATUS_REVOKED] = SL_TEXT_RED,
        [SL_STATUS_UNREACHABLE] = SL_TEXT_RED,   [SL_STATUS_PENDING] = SL_TEXT_YELLOW,
        [SL_STATUS_MAINTENANCE] = SL_TEXT_FAINT, [SL_STATUS_DRAINING] = SL_TEXT_FAINT,
        [SL_STATUS_EXPIRED] = SL_TEXT_RED,       [SL_STATUS_UNHEALTHY] = SL_TEXT_RED,
    };
    return colors[m->status];
}

void sl_member_format_status_counts(char out[SL_MEMBER_COUNTS_BYTES],
                                    const struct sl_node_info *info)
{
    int at =
        snprintf(out, SL_MEMBER_COUNTS_BYTES, "%u alive", info->members_by_status[SL_STATUS_ALIVE]);
    for (uint32_t i = SL_STATUS_SUSPECT; i < SL_STATUS_COUNT; i++) {
        if (info->members_by_status[i] > 0)
            at += snprintf(out + at, SL_MEMBER_COUNTS_BYTES - (size_t)at, ", %u %s",
                           info->members_by_status[i], sl_member_status_name(i));
    }
}

const char *sl_member_status_name_by_index(size_t index)
{
    return index < SL_STATUS_COUNT ? sl_member_status_name((uint32_t)index) : NULL;
}

/* ---- Sorting ---- */

static int compare_u64(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int compare_by_name(const void *a, const void *b)
{
    const struct sl_member_info *x = a, *y = b;
    int order = strcmp(x->name, y->name);
    return order != 0 ? order : compare_u64(x->id, y->id);
}

static int compare_by_status(const void *a, const void *b)
{
    const struct sl_member_info *x = a, *y = b;
    int order = compare_u64(x->status, y->status);
    return order != 0 ? order : compare_by_name(a, b);
}

static int compare_by_zone(const void *a, const void *b)
{
    const struct sl_member_info *x = a, *y = b;
    int order = strcmp(x->zone, y->zone);
    return order != 0 ? order : compare_by_name(a, b);
}

static int compare_by_address(const void *a, const void *b)
{
    const struct sl_endpoint *x = sl_member_endpoint(a), *y = sl_member_endpoint(b);
    int order = memcmp(x->ip, y->ip, sizeof(x->ip));
    order = order != 0 ? order : compare_u64(x->port, y->port);
    return order != 0 ? order : compare_by_name(a, b);
}

static int compare_by_incarnation(const void *a, const void *b)
{
    const struct sl_member_info *x = a, *y = b;
    int order = compare_u64(sl_word_incarnation(x->word), sl_word_incarnation(y->word));
    return order != 0 ? order : compare_by_name(a, b);
}

/* An unknown RTT is 0, which wraps around and sorts last. */
static int compare_by_rtt(const void *a, const void *b)
{
    const struct sl_member_info *x = a, *y = b;
    int order = compare_u64(x->rtt_ns - 1, y->rtt_ns - 1);
    return order != 0 ? order : compare_by_name(a, b);
}

static const struct {
    const char *word;
    sl_member_order order;
} sort_fields[] = {
    {"name", compare_by_name},
    {"status", compare_by_status},
    {"zone", compare_by_zone},
    {"address", compare_by_address},
    {"incarnation", compare_by_incarnation},
    {"rtt", compare_by_rtt},
};
#define SORT_FIELD_COUNT SL_COUNT_OF(sort_fields)

const char *sl_member_sort_field_by_index(size_t index)
{
    return index < SORT_FIELD_COUNT ? sort_fields[index].word : NULL;
}

sl_member_order sl_member_find_comparator(const char *word)
{
    for (size_t i = 0; i < SORT_FIELD_COUNT; i++) {
        if (strcmp(word, sort_fields[i].word) == 0)
            return sort_fields[i].order;
    }
    return NULL;
}

/* ---- Fetching ---- */

/* Check a pattern like a name, but allow its wildcards and character classes. */
static json_t *parse_glob(const struct sl_cli *cli, const char *option, const char *glob)
{
    char *name = strdupa(glob);
    for (char *at = name; (at = strpbrk(at, "*?[]")) != NULL;)
        *at = 'x';
    sl_cli_check_name(cli, option, name);
    return sl_json_from_text(glob);
}

bool sl_member_parse_filter_option(const struct sl_cli *cli, int opt, json_t *filter)
{
    json_t *tags = json_object_get(filter, "tags");
    switch (opt) {
    case 'S':
        if (sl_member_status_from_name(optarg) == SL_STATUS_COUNT)
            sl_cli_usage(
                cli,
                "invalid --status '%s': expected alive, suspect, dead, left, removed, "
                "revoked, unreachable, pending, maintenance, draining, expired, or unhealthy",
                optarg);
        json_object_set_new(filter, "status", sl_json_from_text(optarg));
        break;
    case 'u':
        json_object_set_new(filter, "up", json_true());
        break;
    case 'z':
        sl_cli_check_name(cli, "--zone", optarg);
        json_object_set_new(filter, "zone", sl_json_from_text(optarg));
        break;
    case 'n':
        json_object_set_new(filter, "name", parse_glob(cli, "--name", optarg));
        break;
    case 'T':
        if (json_array_size(tags) == SL_CONTROL_TAGS_MAX)
            sl_cli_usage(cli, "--tag can be used at most %d times", SL_CONTROL_TAGS_MAX);
        json_array_append_new(tags, parse_glob(cli, "--tag", optarg));
        break;
    default:
        return false;
    }
    return true;
}

static bool append_member(struct sl_member_list *members, const json_t *member, const char *line)
{
    if (members->count == members->capacity) {
        const size_t capacity = members->capacity != 0 ? 2 * members->capacity : 64;
        struct sl_member_info *grown = realloc(members->all, capacity * sizeof(*grown));
        if (grown == NULL)
            return false;
        members->all = grown;
        members->capacity = capacity;
    }
    sl_member_from_json(member, &members->all[members->count++]);
    return members->lines == NULL ||
           json_array_append_new(members->lines, json_string_nocheck(line)) == 0;
}

int sl_member_list_fetch(struct sl_cli *cli, json_t *filter, struct sl_member_list *members)
{
    json_auto_t *line = NULL;
    bool more = true;
    int code = sl_cli_send(cli, "members", filter);
    while (code == SL_CLI_OK && (code = sl_cli_receive(cli, &line, &more)) == SL_CLI_OK && more) {
        if (!append_member(members, line, cli->client.line))
            code = sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory while listing %zu members",
                               members->count);
    }
    members->sequence = sl_json_get_u64(line, "sequence");
    members->revision = sl_json_get_u64(line, "revision");
    const json_t *slices = json_object_get(line, "slices");
    memset(members->slices, slices == NULL, sizeof(members->slices));
    for (size_t i = 0; i < json_array_size(slices); i++)
        members->slices[(size_t)json_integer_value(json_array_get(slices, i)) % SL_SLICES] = true;
    return code;
}

static void find_closest_name(const char *name, const struct sl_member_list *members,
                              struct sl_member_name_lookup *out)
{
    uint32_t min_distance = sl_typo_tolerance(name) + 1;
    for (size_t i = 0; i < members->count; i++) {
        const struct sl_member_info *member = &members->all[i];
        uint32_t distance = sl_typo_distance(name, member->name);
        if (strcmp(name, member->name) == 0) {
            *out = (struct sl_member_name_lookup){.is_known = true, .is_self = member->self};
            return;
        }
        if (distance < min_distance) {
            min_distance = distance;
            strcpy(out->closest, member->name);
        }
    }
}

int sl_member_name_lookup(struct sl_cli *cli, const char *name, struct sl_member_name_lookup *out)
{
    struct sl_member_list members = {0};
    int code =
        sl_member_list_fetch(cli, json_pack("{s:o}", "name", sl_json_from_text(name)), &members);
    if (code == SL_CLI_OK && (members.count != 1 || strcmp(members.all[0].name, name) != 0))
        code = sl_member_list_fetch(cli, json_pack("{s:s}", "form", "name"), &members);
    *out = (struct sl_member_name_lookup){0};
    if (code == SL_CLI_OK)
        find_closest_name(name, &members, out);
    free(members.all);
    return code;
}
