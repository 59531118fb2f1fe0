/* SPDX-License-Identifier: BSD-3-Clause */
/* The requests `group` and `move-group` of the control socket. */
#include <errno.h>
#include <string.h>

#include "lib/failover/lease/node_owners.h"
#include "lib/wire/identity.h"
#include "ports/management/control/call.h"
#include "ports/modules/lease/probe_packet.h"

static json_t *words_to_json(const char *text)
{
    json_t *words = json_array();
    for (const char *at = text; *at != '\0'; at += strspn(at, " ")) {
        const size_t bytes = strcspn(at, " ");
        json_array_append_new(words, sl_json_from_text_bytes(at, bytes));
        at += bytes;
    }
    return words;
}

static json_t *group_to_json(const struct sl_node_owner *group)
{
    const struct sl_mac_number_text mac = sl_mac_number_text(group->other_mac);
    return json_pack(
        "{s:o, s:o, s:b, s:s, s:o, s:b, s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:s?, s:o}", "group",
        sl_json_from_text(group->name), "owner", sl_json_from_text_or_null(group->owner), "active",
        group->serves != 0, "reason", sl_group_reason_name(group->reason), "addresses",
        words_to_json(group->addresses), "require_quorum", group->prefer == SL_QUORUM_REQUIRED,
        "candidates", words_to_json(group->candidates), "votes", (json_int_t)group->votes, "voters",
        (json_int_t)group->voters, "uptime_ns", (json_int_t)group->for_ns, "lease_remaining_ns",
        (json_int_t)group->left_ns, "changes", (json_int_t)group->changes, "term",
        (json_int_t)group->term, "other_mac", group->other_mac != 0 ? mac.text : NULL, "ineligible",
        words_to_json(group->ineligible));
}

static bool has_stalled(const struct sl_node_access *node)
{
    struct sl_node_stats stats = {0};
    return node->stats(node->context, &stats) == 0 && stats.is_engine_stalled;
}

static int handle_group(struct sl_call *call)
{
    struct sl_node_owner all[SL_GROUPS_MAX] = {0};
    const struct sl_lease_access *lease = SL_NODE_MODULE(call->node, lease);
    if (lease == NULL)
        return -EOPNOTSUPP;
    const int count = lease->owners(call->node->context, all);
    const bool is_current = !has_stalled(call->node);
    for (int i = 0; i < count; i++) {
        if (!is_current) {
            all[i].owner[0] = '\0';
            all[i].votes = 0;
        }
        sl_call_send_item(call, group_to_json(&all[i]));
    }
    return SL_MIN(count, 0);
}

/* Moving a group to its current owner counts as success. */
static void complete_move(void *call, uint64_t token, int status)
{
    sl_call_complete(call, token, status == -EALREADY ? 0 : status == -EPERM ? -ENOLINK : status);
}

static int handle_move_group(struct sl_call *call)
{
    const char *group = sl_json_get_text(call->arguments, "group");
    const char *to = sl_json_get_text(call->arguments, "to");
    struct sl_node_move request = {.group = ""};
    const struct sl_lease_access *lease = SL_NODE_MODULE(call->node, lease);
    if (lease == NULL)
        return -EOPNOTSUPP;
    if (!sl_name_is_valid(group, strlen(group)) || !sl_name_is_valid(to, strlen(to)))
        return -EILSEQ;
    strcpy(request.group, group);
    strcpy(request.to, to);
    snprintf(call->text, sizeof(call->text), "group move '%s' '%s'", request.group, request.to);
    const int error = lease->move(call->node->context, &request, complete_move, call);
    return error != 0 ? error : SL_CALL_PENDING;
}

const struct sl_request sl_lease_requests[] = {
    {"group", .run = handle_group},
    {"move-group", .needs_admin = true, .run = handle_move_group, .fields = "group to"},
    {.name = NULL}};
