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
        "{s:o, s:o, s:b, s:s, s:o, s:b, s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:s?, s:o, s:o, s:o, "
        "s:o}",
        "group", sl_json_from_text(group->name), "owner", sl_json_from_text_or_null(group->owner),
        "active", group->serves != 0, "reason", sl_group_reason_name(group->reason), "addresses",
        words_to_json(group->addresses), "require_quorum", group->prefer == SL_QUORUM_REQUIRED,
        "candidates", words_to_json(group->candidates), "votes", (json_int_t)group->votes, "voters",
        (json_int_t)group->voters, "uptime_ns", (json_int_t)group->for_ns, "lease_remaining_ns",
        (json_int_t)group->left_ns, "changes", (json_int_t)group->changes, "term",
        (json_int_t)group->term, "other_mac", group->other_mac != 0 ? mac.text : NULL, "ineligible",
        words_to_json(group->ineligible), "retiring", words_to_json(group->retiring), "retired",
        words_to_json(group->retired), "waits_for", sl_json_from_text_or_null(group->waits_for));
}

static bool has_stalled(const struct sl_node_access *node)
{
    struct sl_node_stats stats = {0};
    return node->stats(node->context, &stats) == 0 && stats.is_engine_stalled;
}

/* Add to the object of the groups that this node has no configuration for. */
static void add_candidacy(void *groups, const struct sl_candidacy *candidacy, const char *member)
{
    json_t *group = json_object_get(groups, candidacy->group);
    if (group == NULL) {
        struct sl_node_owner unknown = {.reason = SL_GROUP_REASON_NO_CANDIDATE};
        strcpy(unknown.name, candidacy->group);
        group = group_to_json(&unknown);
        json_object_set_new(group, "require_quorum", json_null());
        if (json_object_set_new_nocheck(groups, candidacy->group, group) != 0)
            return;
    }
    json_array_append_new(json_object_get(group, "candidates"), sl_json_from_text(member));
    if (candidacy->term <= sl_json_get_u64(group, "term"))
        return;
    json_object_set_new(group, "term", json_integer((json_int_t)candidacy->term));
    json_object_set_new(group, "owner", sl_json_from_text(member));
}

/* Return an object with a member for each of this node's groups, and then for the cluster's others.
 */
static json_t *list_groups(const struct sl_node_access *node, bool includes_others)
{
    struct sl_node_owner all[SL_GROUPS_MAX] = {0};
    const struct sl_lease_access *lease = SL_NODE_MODULE(node, lease);
    const int count = lease != NULL ? lease->owners(node->context, all) : 0;
    const bool is_current = !has_stalled(node);
    json_t *groups = json_object();
    json_auto_t *listed = json_object();
    for (int i = 0; i < count; i++) {
        if (!is_current) {
            all[i].owner[0] = '\0';
            all[i].votes = 0;
        }
        json_object_set_new_nocheck(groups, all[i].name, group_to_json(&all[i]));
    }
    if (includes_others && is_current && node->candidacies != NULL)
        node->candidacies(node->context, add_candidacy, listed);
    json_object_update_missing(groups, listed);
    return groups;
}

static int handle_group(struct sl_call *call)
{
    json_auto_t *groups = list_groups(call->node, sl_json_get_bool(call->arguments, "all"));
    const char *name;
    json_t *group;
    json_object_foreach (groups, name, group)
        sl_call_send_item(call, json_incref(group));
    return json_object_size(groups) > 0 ? 0 : -EOPNOTSUPP;
}

/* Moving a group to its current owner counts as success. */
static void complete_move(void *call, uint64_t token, int status)
{
    sl_call_complete(call, token, status == -EALREADY ? 0 : status == -EPERM ? -ENOLINK : status);
}

/* Return 0, or the error for a move that names no group, or no candidate of it. */
static int check_move(const struct sl_node_access *node, const char *name, const char *to)
{
    json_auto_t *groups = list_groups(node, true);
    const json_t *group = json_object_get(groups, name);
    if (json_object_size(groups) == 0)
        return -EOPNOTSUPP;
    if (!sl_name_is_valid(name, strlen(name)) || !sl_name_is_valid(to, strlen(to)))
        return -EILSEQ;
    if (group == NULL)
        return -ESRCH;
    return sl_json_array_has_text(json_object_get(group, "candidates"), to) ? 0 : -ENOENT;
}

static int handle_move_group(struct sl_call *call)
{
    const char *group = sl_json_get_text(call->arguments, "group");
    const char *to = sl_json_get_text(call->arguments, "to");
    struct sl_owner_named_move move = {.group = ""};
    const struct sl_command command = {.run = sl_ownership_move_by_name,
                                       .arguments = &move,
                                       .bytes = sizeof(move),
                                       .done = complete_move,
                                       .context = call};
    int error = check_move(call->node, group, to);
    if (error != 0)
        return error;
    strcpy(move.group, group);
    strcpy(move.to, to);
    snprintf(call->text, sizeof(call->text), "group move '%s' '%s'", move.group, move.to);
    error = call->node->submit(call->node->context, &command);
    return error != 0 ? error : SL_CALL_PENDING;
}

const struct sl_request sl_lease_requests[] = {
    {"group", .run = handle_group, .fields = "all"},
    {"move-group", .needs_admin = true, .run = handle_move_group, .fields = "group to"},
    {.name = NULL}};
