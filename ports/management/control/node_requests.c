/* SPDX-License-Identifier: BSD-3-Clause */
/* Requests about the node itself, its members and its events. */
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/version.h"
#include "lib/engine/device_metrics.h"
#include "lib/host/owner_tag.h"
#include "lib/host/tags.h"
#include "lib/wire/identity.h"
#include "ports/management/control/node_requests.h"
#include "ports/management/control/problems.h"
#include "ports/management/control/reports.h"
#include "ports/management/control/times.h"
#include "ports/os/plain_text.h"

#define PATTERN_BYTES_MAX 320   /* limits the time spent matching a filter pattern */
#define CAPTURED_BYTES    32768 /* captured data sent per handler invocation */
#define ROW_BYTES         1024  /* upper bound for a member in the compact "row" form */

#define DRAIN_POLL_NS \
    (20 * SL_MILLISECOND_NS) /* poll interval while a drain waits for a handover */

/* ---- Node ---- */

static int handle_hello(struct sl_call *call)
{
    return sl_call_set_result(call, json_pack("{s:s, s:i, s:I}", "version", sl_build_version, "pid",
                                              getpid(), "instance_id",
                                              (json_int_t)call->session->instance_id));
}

static int handle_info(struct sl_call *call)
{
    struct sl_node_info node = {0};
    const int error = call->node->info(call->node->context, &node);
    if (!call->is_admin || json_is_true(json_object_get(call->arguments, "redact")))
        sl_info_redact(&node);
    return error != 0 ? error : sl_call_set_result(call, sl_info_to_json(&node));
}

static int handle_checks(struct sl_call *call)
{
    const struct sl_checks_access *checks = SL_NODE_MODULE(call->node, checks);
    struct sl_node_check c;
    for (uint32_t i = 0; checks != NULL && checks->get(i, &c); i++)
        sl_call_send_item(call,
                          json_pack("{s:s, s:s, s:s, s:o, s:o}", "name", c.name, "state", c.state,
                                    "scope", c.scope, "tag", sl_json_from_text(c.tag), "output",
                                    sl_json_from_text(call->is_admin ? c.output : "")));
    return 0;
}

static void send_metric(void *call, const struct sl_metric *metric)
{
    sl_call_send_item(call, sl_metric_to_json(metric));
}

static int handle_stats(struct sl_call *call)
{
    struct sl_node_stats all = {0};
    const int error = call->node->stats(call->node->context, &all);
    if (error != 0)
        return error;
    sl_metrics_foreach(&all, send_metric, call);
    sl_device_metrics_foreach(call->node, send_metric, call);
    return sl_call_set_result(call, json_pack("{s:I}", "time_ns", (json_int_t)all.time_ns));
}

static int handle_histogram(struct sl_call *call)
{
#define NAME(constant, name, help) name,
    static const char *const names[] = {SL_HISTOGRAMS(NAME)};
    uint32_t which = 0;
    while (which < SL_HISTOGRAM_COUNT &&
           !sl_json_field_equals(call->arguments, "name", names[which]))
        which++;
    if (which == SL_HISTOGRAM_COUNT)
        return -ENOENT;
    struct sl_histogram *h = sl_latency_histogram_alloc();
    if (h == NULL)
        return -ENOMEM;
    call->node->histogram(call->node->context, (enum sl_node_histogram)which, h);
    for (uint32_t i = 0; i < h->slots; i++) {
        if (sl_histogram_count(h, i) > 0)
            sl_call_send_item(call, json_pack("{s:I, s:I}", "up_to_ns",
                                              (json_int_t)sl_histogram_slot_high(h, i), "count",
                                              (json_int_t)sl_histogram_count(h, i)));
    }
    free(h);
    return 0;
}

static void complete_set_service(void *context, uint64_t token, int status)
{
    struct sl_call *call = context;
    if (status == -EINPROGRESS) {
        sl_call_schedule_retry(call, DRAIN_POLL_NS);
        return;
    }
    struct sl_node_info node = {.needed_for = ""};
    (void)call->node->info(call->node->context, &node);
    if (status == 0 && sl_json_field_equals(call->arguments, "service", "maintenance")) {
        const enum sl_service next =
            node.drains_after_window ? SL_SERVICE_DRAINING : SL_SERVICE_SERVING;
        status =
            sl_call_set_result(call, json_pack("{s:s}", "next_service", sl_service_name(next)));
    } else if (status == -ENODATA) {
        status = sl_call_fail(call, EBUSY,
                              "this node has the only current copy of the table of %s; start or "
                              "resume another candidate and wait for its copy, or add --force",
                              node.needed_for);
    } else if (status == -EBUSY) {
        sl_call_fail(call, EBUSY,
                     "no other node can take over %s; make another candidate available first, with "
                     "the same addresses and current tables, or add --force",
                     node.needed_for[0] != '\0' ? node.needed_for : "one of this node's groups");
    } else if (status == -ENOLINK) {
        status = sl_call_fail(call, EBUSY,
                              "the groups would have no quorum without this voter; start or resume "
                              "the other voters first, with the same candidates, or add --force");
    }
    sl_call_complete(call, token, status);
}

static int handle_set_service(struct sl_call *call)
{
    const char *name;
    json_int_t for_ns = 0;
    int force = 0;
    if (sl_call_unpack_arguments(call, "{s:s, s?I, s?b}", "service", &name, "duration_ns", &for_ns,
                                 "force", &force) != 0)
        return -EBADMSG;
    const struct sl_service_command service = {(uint64_t)for_ns, sl_service_from_name(name),
                                               force ? SL_GUARD_OFF : SL_GUARD_ON};
    if (service.service >= SL_SERVICE_UNHEALTHY || service.for_ns > SL_MAINTENANCE_NS_MAX)
        return sl_call_fail(call, EINVAL,
                            "the service state is invalid, or duration_ns is too large");
    const int error =
        call->node->announce(call->node->context, &service, complete_set_service, call);
    return error != 0 ? error : SL_CALL_PENDING;
}

static int handle_may_stop(struct sl_call *call)
{
    const struct sl_service_command service = {SL_SECOND_NS, SL_SERVICE_MAINTENANCE, SL_GUARD_ONLY};
    const struct sl_command command = {.run = sl_service_announce,
                                       .arguments = &service,
                                       .bytes = sizeof(service),
                                       .done = complete_set_service,
                                       .context = call};
    const int error = call->node->submit(call->node->context, &command);
    return error != 0 ? error : SL_CALL_PENDING;
}

/* Convert a comma-separated list of option names to a JSON array. */
static json_t *split_to_json_array(const char *keys)
{
    json_t *list = json_array();
    for (size_t bytes; (bytes = strcspn(keys, ", ")) > 0;
         keys += bytes + strspn(keys + bytes, ", "))
        json_array_append_new(list, sl_json_from_text_bytes(keys, bytes));
    return list;
}

static void complete_reload(void *call, const struct sl_node_reloaded *r)
{
    sl_call_complete(
        call, 0,
        r->error[0] != '\0'
            ? sl_call_fail(call, EINVAL, "%s", r->error)
            : sl_call_set_result(call,
                                 json_pack("{s:o, s:o}", "applied", split_to_json_array(r->applied),
                                           "needs_restart", split_to_json_array(r->waiting))));
}

static int handle_reload(struct sl_call *call)
{
    if (sl_call_node_is_embedded(call))
        return -ENOSYS;
    int is_forced = 0, error = sl_call_unpack_arguments(call, "{s?b}", "force", &is_forced);
    if (error == 0)
        error = call->node->reload(call->node->context, is_forced, complete_reload, call);
    return error != 0 ? error : SL_CALL_PENDING;
}

/* ---- Joining and leaving ---- */

static int handle_join(struct sl_call *call)
{
    const char *texts[SL_SEEDS_MAX];
    const json_t *list = json_object_get(call->arguments, "seeds");
    uint32_t count = 0;
    if (sl_call_node_is_embedded(call))
        return -ENOSYS;
    for (; count < SL_SEEDS_MAX && json_string_length(json_array_get(list, count)) > 0; count++)
        texts[count] = json_string_value(json_array_get(list, count));
    if (count == 0 || count != json_array_size(list))
        return sl_call_fail(call, EINVAL, "'seeds' must be an array of 1 to %d strings",
                            SL_SEEDS_MAX);
    const int error = call->node->join(call->node->context, texts, count);
    if (error == -EINVAL)
        return sl_call_fail(call, EINVAL,
                            "each seed must be HOST or HOST:PORT, and the limit is %d seeds, "
                            "including the configured ones",
                            SL_SEEDS_MAX);
    return error;
}

static int handle_seeds(struct sl_call *call)
{
    static const char *const states[] = {"resolving", "resolved", "skipped"};
    struct sl_node_seed all[SL_SEEDS_MAX] = {0};
    const int count =
        sl_call_node_is_embedded(call) ? -ENOSYS : call->node->seeds(call->node->context, all);
    for (int i = 0; i < count; i++)
        sl_call_send_item(call, json_pack("{s:o, s:s, s:i, s:o}", "seed",
                                          sl_json_from_text(all[i].text), "state",
                                          states[all[i].state], "addresses", (int)all[i].addresses,
                                          "reason", sl_json_from_text_or_null(all[i].reason)));
    return SL_MIN(count, 0);
}

static int handle_leave(struct sl_call *call)
{
    return sl_call_node_is_embedded(call) ? -ENOSYS
                                          : sl_call_submit(call, sl_command_leave, NULL, 0);
}

static int run_remove_member(struct sl_engine *engine, uint64_t now_ns, const void *name,
                             uint32_t bytes)
{
    return sl_engine_remove_member(engine, now_ns, name, bytes);
}

static int handle_remove(struct sl_call *call)
{
    const char *name = sl_json_get_text(call->arguments, "name");
    /* Reject an invalid name early, so that it never reaches the log. */
    if (!sl_name_is_valid(name, strlen(name)))
        return -EILSEQ;
    snprintf(call->text, sizeof(call->text), "remove '%s'", name);
    return sl_call_submit(call, run_remove_member, name, strlen(name));
}

/* ---- Members ---- */

struct filter {
    const char *id, *name, *status, *zone; /* NULL matches any value */
    bool or_unhealthy;                     /* with is_up, also match unhealthy members */
    json_t *tags;                          /* required tags, each "key" or "key=pattern" */
    int is_up, is_silent;
};

static int parse_filter(struct sl_call *call, struct filter *f)
{
    if (sl_call_unpack_arguments(call, "{s?s, s?s, s?s, s?s, s?o, s?b, s?b}", "id", &f->id, "name",
                                 &f->name, "status", &f->status, "zone", &f->zone, "tags", &f->tags,
                                 "up", &f->is_up, "unresponsive", &f->is_silent) != 0)
        return -EBADMSG;
    f->or_unhealthy = sl_json_get_bool(call->arguments, "or_unhealthy");
    if (f->status != NULL && sl_member_status_from_name(f->status) == SL_STATUS_COUNT)
        return sl_call_fail(call, EINVAL, "invalid member status '%.40s'", f->status);
    bool is_valid = (f->name == NULL || strlen(f->name) <= PATTERN_BYTES_MAX) &&
                    (f->tags == NULL || json_is_array(f->tags)) &&
                    json_array_size(f->tags) <= SL_CONTROL_TAGS_MAX;
    for (size_t i = 0; i < json_array_size(f->tags); i++) {
        const json_t *tag = json_array_get(f->tags, i);
        is_valid &= json_is_string(tag) && json_string_length(tag) <= PATTERN_BYTES_MAX;
    }
    return is_valid
               ? 0
               : sl_call_fail(call, EINVAL,
                              "invalid filter: expected a name and at most %d tags, each up to "
                              "%d bytes long",
                              SL_CONTROL_TAGS_MAX, PATTERN_BYTES_MAX);
}

/*
 * Return true if the member has a tag that matches `wanted`. If m->tags is truncated, also search
 * the member's key-value state.
 */
static bool has_tag(const struct sl_node_access *node, const struct sl_member_info *m,
                    const char *wanted)
{
    const char *group = sl_owner_tag_parse(wanted);
    if (group != NULL)
        return node->is_owner != NULL && node->is_owner(node->context, m->id, group);
    const size_t key_bytes = strcspn(wanted, "=");
    const char *pattern = wanted[key_bytes] == '=' ? wanted + key_bytes + 1 : "*";
    char lines[sizeof(m->tags)], *rest = strcpy(lines, m->tags), key[SL_KEY_BYTES_MAX + 1];
    for (const char *line; (line = strsep(&rest, "\n")) != NULL;) {
        if (strncmp(line, wanted, key_bytes) == 0 && line[key_bytes] == '=')
            return fnmatch(pattern, line + key_bytes + 1, 0) == 0;
    }
    if (!m->tags_truncated || key_bytes > SL_TAG_KEY_BYTES_MAX)
        return false;
    struct sl_kv_item item = {0};
    snprintf(key, sizeof(key), SL_TAG_PREFIX "%.*s", (int)key_bytes, wanted);
    if (node->get(node->context, m->id, key, strlen(key), &item) != 0)
        return false;
    return fnmatch(pattern, (const char *)item.value, 0) == 0;
}

static bool selects_owner(const struct filter *f)
{
    bool is_found = false;
    for (size_t i = 0; i < json_array_size(f->tags); i++)
        is_found |= sl_owner_tag_parse(json_string_value(json_array_get(f->tags, i))) != NULL;
    return is_found;
}

/* Show a member as unhealthy in a list that selects a tag whose check fails. */
static void apply_tag_checks(const struct filter *f, struct sl_member_info *m)
{
    for (size_t i = 0; m->up && i < json_array_size(f->tags); i++) {
        if (sl_failed_tags_contain(&m->failed_tags,
                                   json_string_value(json_array_get(f->tags, i)))) {
            m->up = false;
            m->status = SL_STATUS_UNHEALTHY;
        }
    }
}

static bool matches_filter(const struct sl_node_access *node, const struct filter *f,
                           const struct sl_member_info *m)
{
    bool is_match = (f->status != NULL ? strcmp(f->status, sl_member_status_name(m->status)) == 0
                                       : m->status != SL_STATUS_REMOVED) &&
                    (!f->is_up || m->up || (f->or_unhealthy && m->status == SL_STATUS_UNHEALTHY)) &&
                    (f->zone == NULL || strcmp(f->zone, m->zone) == 0) &&
                    (f->name == NULL || fnmatch(f->name, m->name, 0) == 0);
    if (f->is_silent)
        is_match &= m->status == SL_STATUS_SUSPECT || m->status == SL_STATUS_UNREACHABLE ||
                    m->status == SL_STATUS_DEAD;
    for (size_t i = 0; is_match && i < json_array_size(f->tags); i++)
        is_match = has_tag(node, m, json_string_value(json_array_get(f->tags, i)));
    return is_match;
}

/*
 * Record the event sequence number before reading members, so that the list is at least that
 * recent.
 */
static int start_member_listing(struct sl_call *call, const struct filter *filter)
{
    struct sl_node_info node = {0};
    const int error = call->node->info(call->node->context, &node);
    if (error != 0)
        return error;
    /*
     * Refuse to list the members that are up before the join completes, because a client would
     * mistake the partial list for a complete one and drop the missing members.
     */
    if (filter->is_up && node.phase < SL_PHASE_MEMBER)
        return sl_call_fail(call, ENOTCONN,
                            "this node has not joined yet, so it does not know which members are "
                            "up; run `starling info` for the reason");
    bool *slices = call->memory = calloc(SL_SLICES, sizeof(bool));
    if (slices == NULL)
        return -ENOMEM;
    /* A former owner loses its tag through a change of another member. */
    const uint64_t since = selects_owner(filter) ? 0 : sl_json_get_u64(call->arguments, "since");
    const uint64_t revision = call->node->changes(call->node->context, since, slices);
    json_t *listed = sl_json_has_field(call->arguments, "since") ? json_array() : NULL;
    for (uint32_t i = 0; listed != NULL && i < SL_SLICES; i++) {
        if (slices[i])
            json_array_append_new(listed, json_integer(i));
    }
    return sl_call_set_result(call, json_pack("{s:I, s:I, s:I, s:o*}", "instance_id",
                                              (json_int_t)call->session->instance_id, "sequence",
                                              (json_int_t)node.last_event, "revision",
                                              (json_int_t)revision, "slices", listed));
}

/* Return true if every field that the compact "row" form omits has its default value. */
static bool can_use_compact_member_format(const struct sl_member_info *m)
{
    return m->status == SL_STATUS_ALIVE && m->up && !m->self && !m->indirect &&
           m->failed_tags.count == 0 && !m->tags_truncated && m->refused == 0 &&
           m->second.port == 0 && m->paths[0] == SL_PATH_NONE &&
           (m->v4.port == 0 || m->v6.port == 0);
}

/*
 * Send a JSON object with one string field. Format plain ASCII by hand, because jansson would
 * dominate the time needed to list members.
 */
static void send_single_field(struct sl_call *call, const char *field, const char *text)
{
    char line[2 * ROW_BYTES], *at = stpcpy(stpcpy(stpcpy(line, "{\""), field), "\": \"");
    const char *c = text;
    for (; *c == '\n' || (*c >= ' ' && *c <= '~' && *c != '"' && *c != '\\'); c++)
        at = *c == '\n' ? stpcpy(at, "\\n") : mempcpy(at, c, 1);
    if (*c == '\0')
        sl_call_write_stream(call, line, (size_t)(stpcpy(at, "\"}\n") - line));
    else
        sl_call_send_item(call, json_pack("{s:o}", field, sl_json_from_text(text)));
}

static void send_member(struct sl_call *call, const struct sl_member_info *m)
{
    const char *form = sl_json_get_text(call->arguments, "form");
    char row[ROW_BYTES];
    if (strcmp(form, "name") == 0 && !m->self)
        return send_single_field(call, "name", m->name);
    if (strcmp(form, "row") != 0 || !can_use_compact_member_format(m))
        return sl_call_send_item(call, sl_member_to_json(m));
    snprintf(row, sizeof(row), "%016" PRIx64 "\n%s\n%s\n%s\n%" PRIu64 "\n%" PRIu32 "\n%s\n%s",
             m->id, m->name, m->zone, sl_endpoint_text(sl_member_endpoint(m)).text,
             sl_word_generation(m->word), sl_word_refutations(m->word), m->version, m->tags);
    send_single_field(call, "row", row);
}

int sl_call_visit_members(struct sl_call *call, const bool *slices,
                          void (*visit)(struct sl_call *call, const struct sl_member_info *m))
{
    struct sl_member_info page[SL_CALL_ITEMS] = {0};
    struct filter filter = {0};
    const uint64_t id = sl_json_get_id(call->arguments, "id");
    int error = parse_filter(call, &filter);
    if (error != 0)
        return error;
    const struct sl_member_query query = {
        .after_id = filter.id != NULL ? id - 1 : call->after,
        .name = filter.name != NULL && strpbrk(filter.name, "*?[\\") == NULL ? filter.name : NULL,
        .slices = slices,
        .only_with_problems =
            filter.is_silent || (filter.status != NULL && strcmp(filter.status, "alive") != 0)};
    const int count = call->node->search(call->node->context, &query, page,
                                         filter.id != NULL ? 1 : SL_CALL_ITEMS);
    for (int i = 0; i < count; i++) {
        call->after = page[i].id;
        apply_tag_checks(&filter, &page[i]);
        if ((filter.id == NULL || page[i].id == id) &&
            matches_filter(call->node, &filter, &page[i]))
            visit(call, &page[i]);
    }
    return sl_call_page_status(count);
}

static int handle_members(struct sl_call *call)
{
    struct filter filter = {0};
    int error = parse_filter(call, &filter);
    if (error == 0 && call->is_first && filter.id == NULL)
        error = start_member_listing(call, &filter);
    return error != 0 ? error : sl_call_visit_members(call, call->memory, send_member);
}

/* ---- Keyring ---- */

static uint32_t out_of_sync_list_length(const struct sl_node_keys *keys)
{
    return SL_MIN(keys->behind_count, SL_NODE_KEYS_BEHIND_MAX);
}

static struct sl_key_ids member_key_ids(const struct sl_node_key_behind *member)
{
    struct sl_key_ids ids = {""};
    for (uint32_t i = 0; i < member->count; i++)
        sl_key_ids_add(&ids, member->ids[i]);
    return ids;
}

/*
 * Return the IDs of this node's keys that a member lacks. The list is empty if its keys are
 * unknown.
 */
static struct sl_key_ids missing_key_ids(const struct sl_node_keys *keys,
                                         const struct sl_node_key_behind *member)
{
    struct sl_key_ids ids = {""};
    for (uint32_t i = 0; i < keys->count && member->count > 0; i++) {
        bool has_key = false;
        for (uint32_t k = 0; k < member->count; k++)
            has_key |= member->ids[k] == keys->keys[i].id;
        if (!has_key)
            sl_key_ids_add(&ids, keys->keys[i].id);
    }
    return ids;
}

/*
 * Return the reason why the next key rotation step is unsafe, or NULL if it is safe. `expected`
 * optionally lists the key IDs that this node must have.
 */
static const char *check_rotation_safety(const struct sl_node_keys *keys, const char *expected)
{
    struct sl_key_ids own = {""};
    for (uint32_t i = 0; i < keys->count; i++)
        sl_key_ids_add(&own, keys->keys[i].id);
    if (keys->count == 0)
        return "packets are not encrypted (security.encryption = off)";
    if (keys->blocker == SL_KEYS_FILE_DIFFERS)
        return "this node has not loaded the keys in its key file; if this persists for more than "
               "2 s, run `starling info`";
    if (expected != NULL && strcasecmp(expected, own.text) != 0)
        return "this node's keys or their order do not match --expect; check that its key file has "
               "been updated";
    if (keys->blocker == SL_KEYS_STEP_SKIPPED)
        return "this node's active key was just removed, so members may no longer respond; try "
               "again in 10 s";
    if (keys->blocker == SL_KEYS_SEEDS_ABSENT)
        return "no other seed is a member; start them, or delete those that are permanently down "
               "from join.seeds and run `starling reload`";
    if (keys->blocker != SL_KEYS_NO_BLOCKER)
        return "this node has not reached its cluster; run `starling info` for the reason";
    if (keys->behind_count > 0)
        return "some members have different keys or are not responding; install the same key file "
               "on each member and start it, or run `starling remove NAME` for a member that is "
               "permanently down, and delete it from join.seeds";
    return NULL;
}

static json_t *keys_json(const struct sl_node_keys *keys, const char *unsafe)
{
    json_t *list = json_array(), *behind = json_array();
    for (uint32_t i = 0; i < keys->count; i++) {
        const struct sl_node_key *key = &keys->keys[i];
        struct sl_key_ids id = {""};
        sl_key_ids_add(&id, key->id);
        json_array_append_new(list, json_pack("{s:s, s:o, s:I, s:I}", "id", id.text, "cipher",
                                              sl_json_from_text(key->suite), "accepted_by",
                                              (json_int_t)key->accepting_count, "used_by",
                                              (json_int_t)key->sealing_count));
    }
    for (uint32_t i = 0; i < out_of_sync_list_length(keys); i++) {
        const struct sl_node_key_behind *member = &keys->behind[i];
        const struct sl_key_ids key_ids = member_key_ids(member),
                                missing_ids = missing_key_ids(keys, member);
        json_array_append_new(behind, json_pack("{s:o, s:s, s:s, s:s}", "name",
                                                sl_json_from_text(member->name), "status",
                                                sl_member_status_name(member->status), "keys",
                                                key_ids.text, "missing_keys", missing_ids.text));
    }
    return json_pack("{s:b, s:s?, s:o, s:I, s:I, s:I, s:o}", "safe", unsafe == NULL, "reason",
                     unsafe, "keys", list, "members", (json_int_t)keys->member_count, "left",
                     (json_int_t)keys->left_count, "out_of_sync", (json_int_t)keys->behind_count,
                     "out_of_sync_members", behind);
}

static int handle_keyring(struct sl_call *call)
{
    struct sl_node_keys keys = {0};
    const char *expected = NULL;
    int error = sl_call_unpack_arguments(call, "{s?s}", "expect", &expected);
    if (error == 0)
        error = call->node->keys(call->node->context, &keys);
    return error != 0
               ? error
               : sl_call_set_result(call, keys_json(&keys, check_rotation_safety(&keys, expected)));
}

/* ---- Streams ---- */

/*
 * Maximum events that skip_message_backlog() scans per call, which bounds the delay for other
 * clients.
 */
#define LOOKAHEAD_ENTRIES 4096

/*
 * Events per write to a subscriber that paces the senders. The kernel frees socket space only in
 * whole writes, so a slow reader of large ones would appear to have stopped.
 */
#define PACED_ITEMS 8

/*
 * For a lagging subscriber, skip the unicast messages that are queued ahead of a cluster event, so
 * that they do not delay it. The event cannot be sent first, because clients resume by sequence
 * number. A subscriber that paces the senders is exempt, because they rely on it to get them all.
 */
static void skip_message_backlog(struct sl_call *call)
{
    const struct sl_node_access *node = call->node;
    struct sl_feed_event event;
    if (call->lookahead.sequence < call->cursor.sequence)
        call->lookahead = call->cursor;
    for (int i = 0;
         i < LOOKAHEAD_ENTRIES && node->event(node->context, &call->lookahead, &event) > 0; i++) {
        if (event.type != SL_EVENT_MESSAGE && event.type != SL_EVENT_USER)
            call->skip_messages_before = event.sequence;
    }
}

static uint64_t newest_event_sequence(const struct sl_node_access *node)
{
    struct sl_node_info info = {0};
    return node->info != NULL && node->info(node->context, &info) == 0 ? info.last_event : 0;
}

/* Clients that may not read payloads lose nothing, and must not raise an alarm. */
static void count_unread(const struct sl_call *call, uint64_t messages)
{
    if (call->is_admin && call->node->count_unread != NULL)
        call->node->count_unread(call->node->context, messages);
}

/*
 * Count the messages that were overwritten or skipped before the event with this sequence number.
 * call->after starts at the newest event, because a gap in the history is not a loss. If the client
 * resumes a subscription, it starts at the last event that the client received.
 */
static void count_unread_messages(struct sl_call *call, uint64_t sequence)
{
    if (sequence <= call->after)
        return;
    if (sequence > call->after + 1)
        count_unread(call, sequence - call->after - 1);
    call->after = sequence;
}

static int handle_events(struct sl_call *call)
{
    json_int_t after = 0;
    int follows = 0, counts_unread = 1;
    int error = sl_call_unpack_arguments(call, "{s?I, s?b, s?b}", "after", &after, "follow",
                                         &follows, "count_unread", &counts_unread);
    call->is_stream = follows;
    if (error != 0)
        return error;
    if (call->is_first) {
        call->paces_messages =
            follows && counts_unread && call->is_admin && call->node->report_progress != NULL;
        const bool is_resuming = follows && after > 0;
        const uint64_t newest = is_resuming ? 0 : newest_event_sequence(call->node);
        call->cursor.sequence = (uint64_t)after;
        call->after = SL_MAX(newest, (uint64_t)after);
    }
    if (follows && call->is_lagging && !call->paces_messages)
        skip_message_backlog(call);
    const int max_items = call->paces_messages ? PACED_ITEMS : SL_CALL_ITEMS;
    for (int i = 0; i < max_items; i++) {
        struct sl_feed_event event = {0};
        const int found = call->node->event(call->node->context, &call->cursor, &event);
        if (call->paces_messages)
            call->node->report_progress(call->node->context, call, call->cursor.message_position);
        if (found <= 0) {
            call->is_lagging = false;
            return found == 0 && follows ? SL_CALL_WAIT : found;
        }
        if (call->has_event && call->cursor.lost > 0)
            /* Events were lost, so stop sending. The session then disconnects the slow client. */
            break;
        if (call->cursor.lost > 0 && call->after < event.sequence)
            call->after = event.sequence - 1; /* this gap may not contain any messages */
        call->cursor.lost = 0;
        call->has_event = true;
        if (event.type == SL_EVENT_MESSAGE && event.sequence < call->skip_messages_before)
            continue;
        if (counts_unread)
            count_unread_messages(call, event.sequence);
        json_t *line = sl_event_to_json(&event, call->session->instance_id);
        if (!call->is_admin)
            sl_event_json_redact(line);
        sl_call_send_item(call, line);
    }
    return SL_CALL_MORE;
}

/*
 * Count messages that a subscriber dropped from its own queue. This request does not set
 * needs_admin, because logging every call would flood the log.
 */
static int handle_count_unread(struct sl_call *call)
{
    json_int_t messages;
    const int error = sl_call_unpack_arguments(call, "{s:I}", "messages", &messages);
    if (error != 0)
        return error;
    if (messages < 0 || messages > UINT32_MAX)
        return -EINVAL;
    count_unread(call, (uint64_t)messages);
    return 0;
}

static int handle_capture(struct sl_call *call)
{
    const struct sl_node_access *node = call->node;
    if (node->capture == NULL)
        return sl_call_fail(call, ENOSYS, "an agent cannot capture packets; use tcpdump");
    if (call->is_first) {
        struct sl_capture *started;
        int error = node->capture(node->context, &started);
        if (error == 0) {
            call->is_stream = true;
            call->capture = started;
            error = sl_call_pass_stream_socket(call);
        }
        if (error != 0)
            return error;
    }
    for (size_t sum = 0, bytes; sum < CAPTURED_BYTES; sum += bytes) {
        const struct sl_node_packet *packet = node->captured(node->context, call->capture);
        if (packet == NULL)
            return SL_CALL_WAIT;
        bytes = offsetof(struct sl_node_packet, data) + packet->bytes;
        sl_call_write_stream(call, packet, bytes);
    }
    return SL_CALL_MORE;
}

const struct sl_request sl_node_requests[] = {
    {"hello", .run = handle_hello},
    {"info", .run = handle_info, .fields = "redact"},
    {"stats", .run = handle_stats},
    {"histogram", .run = handle_histogram, .fields = "name"},
    {"seeds", .run = handle_seeds},
    {"members", .run = handle_members, .fields = SL_MEMBER_FILTER_FIELDS " since form"},
    {"checks", .run = handle_checks},
    {"problems", .run = sl_problems_handle_request},
    {"keyring", .run = handle_keyring, .fields = "expect"},
    {"events", .run = handle_events, .fields = "after follow count_unread"},
    {"count-unread", .run = handle_count_unread, .fields = "messages"},
    {"set-service", .needs_admin = true, .run = handle_set_service,
     .fields = "service duration_ns force"},
    {"may-stop", .needs_admin = true, .run = handle_may_stop},
    {"reload", .needs_admin = true, .run = handle_reload, .fields = "force"},
    {"join", .needs_admin = true, .run = handle_join, .fields = "seeds"},
    {"leave", .needs_admin = true, .run = handle_leave},
    {"remove", .needs_admin = true, .run = handle_remove, .fields = "name"},
    {"capture", .needs_admin = true, .run = handle_capture},
    {.name = NULL},
};
