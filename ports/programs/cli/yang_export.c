/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `starling info --yang`: print the node's state as JSON instance data for starling.yang. 64-bit
 * integers are encoded as strings (RFC 7951, section 6.1).
 */
#include "ports/programs/cli/yang_export.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/host/service.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/commands/stats.h"
#include "ports/programs/cli/member.h"
#include "ports/programs/cli/text.h"

static json_t *u64_to_json(uint64_t number)
{
    char text[24];
    snprintf(text, sizeof(text), "%" PRIu64, number);
    return json_string(text);
}

/* ---- Members ---- */

static void add_address(json_t *addresses, const struct sl_endpoint *endpoint)
{
    char text[SL_ENDPOINT_TEXT_BYTES];
    sl_text_format_address(text, endpoint);
    if (text[0] != '\0')
        json_array_append_new(addresses, json_string(text));
}

static json_t *member_json(const struct sl_member_info *m)
{
    json_t *addresses = json_array();
    add_address(addresses, sl_member_family_endpoint(m, false));
    add_address(addresses, sl_member_family_endpoint(m, true));
    return json_pack("{s:o, s:o, s:s, s:o, s:o, s:I, s:s, s:o, s:i}", "name",
                     sl_json_from_text(m->name), "id", sl_json_from_id(m->id), "status",
                     sl_member_status(m), "zone", sl_json_from_text(m->zone), "generation",
                     u64_to_json(sl_word_generation(m->word)), "refutations",
                     (json_int_t)sl_word_refutations(m->word), "service",
                     sl_service_name((enum sl_service)m->service), "address", addresses, "port",
                     sl_member_endpoint(m)->port);
}

static int compare_by_zone(const void *a, const void *b)
{
    return strcmp(((const struct sl_member_info *)a)->zone,
                  ((const struct sl_member_info *)b)->zone);
}

/* Build the list of zones with their member counts. `members` must be sorted by zone. */
static json_t *zones_json(const struct sl_member_list *members)
{
    json_t *zones = json_array();
    for (size_t first = 0, next = 0; first < members->count; first = next) {
        json_int_t alive = 0;
        for (; next < members->count &&
               compare_by_zone(&members->all[first], &members->all[next]) == 0;
             next++)
            alive += strcmp(sl_member_status(&members->all[next]), "alive") == 0;
        json_array_append_new(
            zones, json_pack("{s:o, s:I, s:I}", "name", sl_json_from_text(members->all[first].zone),
                             "members", (json_int_t)(next - first), "alive", alive));
    }
    return zones;
}

static json_t *members_json(const struct sl_member_list *members)
{
    json_t *list = json_array();
    for (size_t i = 0; i < members->count; i++)
        json_array_append_new(list, member_json(&members->all[i]));
    return list;
}

static json_t *sessions_json(const json_t *sessions)
{
    json_t *list = json_array();
    for (size_t i = 0; i < json_array_size(sessions); i++) {
        const json_t *session = json_array_get(sessions, i);
        const struct sl_endpoint remote = sl_json_get_endpoint(session, "peer");
        char address[SL_ENDPOINT_TEXT_BYTES];
        sl_text_format_address(address, &remote);
        json_array_append_new(
            list,
            json_pack(
                "{s:I, s:s, s:i, s:s, s:o, s:o}", "discriminator",
                (json_int_t)sl_json_get_u64(json_object_get(session, "local"), "discriminator"),
                "peer", address, "port", remote.port, "state", sl_json_get_text(session, "state"),
                "up-count", u64_to_json(sl_json_get_u64(session, "ups")), "down-count",
                u64_to_json(sl_json_get_u64(session, "downs"))));
    }
    return list;
}

/* ---- Node ---- */

static json_t *counters_json(const struct sl_stats_snapshot *stats)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < stats->count; i++) {
        const struct sl_control_metric *m = &stats->metrics[i];
        json_array_append_new(
            list, json_pack("{s:o, s:o, s:o, s:o, s:b}", "name", sl_json_from_text(m->name), "item",
                            sl_json_from_text(m->item), "value", u64_to_json(m->value), "unit",
                            sl_json_from_text(m->unit), "gauge", m->is_gauge));
    }
    return list;
}

static json_t *alarms_json(const struct sl_node_info *info)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < info->alarm_count; i++) {
        const struct sl_alarm *alarm = &info->alarms[i];
        json_array_append_new(list, json_pack("{s:o, s:o, s:o, s:o}", "kind",
                                              sl_json_from_text(alarm->kind), "subject",
                                              sl_json_from_text(alarm->subject), "text",
                                              sl_json_from_text(alarm->text), "advice",
                                              sl_json_from_text(alarm->advice)));
    }
    return list;
}

struct snapshot {
    struct sl_node_info info;
    struct sl_stats_snapshot stats;
    struct sl_member_list members;
    json_t *sessions;
};

static int print_snapshot(const struct sl_cli *cli, const struct snapshot *snapshot)
{
    json_t *node = json_pack(
        "{s:o, s:o, s:o, s:o, s:o}", "name", sl_json_from_text(snapshot->info.self.name), "cluster",
        sl_json_from_text(snapshot->info.cluster), "phase",
        json_string(sl_phase_name(snapshot->info.phase)), "version",
        sl_json_from_text(snapshot->info.version), "uptime", u64_to_json(snapshot->info.uptime_ns));
    json_object_set_new(node, "member", members_json(&snapshot->members));
    json_object_set_new(node, "zone", zones_json(&snapshot->members));
    json_object_set_new(node, "bfd-session", sessions_json(snapshot->sessions));
    json_object_set_new(node, "counter", counters_json(&snapshot->stats));
    json_object_set_new(node, "alarm", alarms_json(&snapshot->info));
    return sl_cli_print_bare_json(cli, json_pack("{s:o}", "starling:node", node), JSON_INDENT(1));
}

static int fetch_snapshot(struct sl_cli *cli, struct snapshot *snapshot)
{
    int code = sl_cli_fetch_info(cli, &snapshot->info);
    if (code == SL_CLI_OK)
        code = sl_stats_fetch(cli, &snapshot->stats);
    if (code == SL_CLI_OK)
        code = sl_member_list_fetch(cli, NULL, &snapshot->members);
    /* If the daemon rejects the BFD request, export an empty session list. */
    return code == SL_CLI_OK ? sl_cli_try_request(cli, "bfd", NULL, &snapshot->sessions) : code;
}

int sl_cli_print_yang(struct sl_cli *cli)
{
    static struct snapshot snapshot; /* too large for the stack */
    int code = fetch_snapshot(cli, &snapshot);
    if (code == SL_CLI_OK && snapshot.members.count > 0)
        qsort(snapshot.members.all, snapshot.members.count, sizeof(*snapshot.members.all),
              compare_by_zone);
    if (code == SL_CLI_OK)
        code = print_snapshot(cli, &snapshot);
    free(snapshot.members.all);
    json_decref(snapshot.sessions);
    return code;
}
