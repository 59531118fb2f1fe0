/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/programs/cli/group_reruns.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "lib/text/lines.h"
#include "lib/wire/identity.h"
#include "ports/os/files/saved_file.h"
#include "ports/os/files/text_file.h"
#include "ports/programs/cli/handler.h"

/* ---- Recording ---- */

/* Return the entry with this group name, or NULL. The empty name finds a free entry. */
static struct sl_group_reruns *find_entry(struct sl_follower *follower, const char *group)
{
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        if (strcmp(follower->reruns[i].group, group) == 0)
            return &follower->reruns[i];
    }
    return NULL;
}

/* Return the group's entry, which may be new, or NULL if all entries are in use. */
static struct sl_group_reruns *find_or_add_entry(struct sl_follower *follower, const char *group)
{
    struct sl_group_reruns *entry = find_entry(follower, group);
    if (entry == NULL)
        entry = find_entry(follower, "");
    if (entry != NULL)
        snprintf(entry->group, sizeof(entry->group), "%s", group);
    return entry;
}

static bool needs_rerun(const struct sl_group_reruns *entry)
{
    return entry->released[0] != '\0' || entry->owner[0] != '\0';
}

/* Store an event, or erase the text if `event` is NULL. */
static void store_event(char text[SL_FOLLOWER_EVENT_BYTES], const json_t *event)
{
    const size_t bytes =
        event != NULL ? json_dumpb(event, text, SL_FOLLOWER_EVENT_BYTES, JSON_COMPACT) : 0;
    text[bytes < SL_FOLLOWER_EVENT_BYTES ? bytes : 0] = '\0';
}

/* Free the entry if it has no event left, and update the totals that the daemon reads. */
static void publish_entry(struct sl_follower *follower, struct sl_group_reruns *entry)
{
    uint32_t groups = 0, releases = 0;
    if (!needs_rerun(entry) && entry->queued[0] == '\0')
        entry->group[0] = '\0';
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        groups += needs_rerun(&follower->reruns[i]);
        releases += follower->reruns[i].released[0] != '\0';
    }
    __atomic_store_n(&follower->failed_groups, groups, __ATOMIC_RELAXED);
    __atomic_store_n(&follower->failed_releases, releases, __ATOMIC_RELAXED);
}

static bool record_event(struct sl_follower *follower, const json_t *event, bool has_failed)
{
    const char *group = sl_json_get_text(event, "group");
    if (!sl_name_is_valid(group, strlen(group)))
        return false;
    struct sl_group_reruns *entry = find_or_add_entry(follower, group);
    if (entry == NULL)
        return true;
    const bool is_release = sl_json_field_equals(event, "type", "group-released");
    if (sl_json_get_u64(event, "sequence") >= entry->queued_sequence)
        store_event(entry->queued, NULL);
    if (!sl_json_field_equals(event, "type", "group-moved"))
        store_event(entry->released, is_release && has_failed ? event : NULL);
    const bool must_rerun = has_failed || entry->released[0] != '\0';
    store_event(entry->owner, !is_release && must_rerun ? event : NULL);
    publish_entry(follower, entry);
    return true;
}

/* ---- Saving ---- */

/*
 * Only group-released events are saved, one per line. A new daemon reports each owner again, but
 * knows nothing of what the previous one has released.
 */
#define SAVED_BYTES_MAX (SL_GROUPS_MAX * SL_FOLLOWER_EVENT_BYTES)
/* A crash during a write can leave further copies. */
#define FILE_BYTES_MAX  (4 * SAVED_BYTES_MAX)

static const char *event_to_save(const struct sl_group_reruns *entry)
{
    return entry->queued[0] != '\0' ? entry->queued : entry->released;
}

static uint32_t count_releases(const struct sl_follower *follower)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++)
        count += event_to_save(&follower->reruns[i])[0] != '\0';
    return count;
}

/* Save the events if there are no longer `old_count` of them. */
static void save_releases(const struct sl_follower *follower, uint32_t old_count)
{
    static char text[SAVED_BYTES_MAX + 1]; /* too large for the stack */
    size_t bytes = 0;
    if (count_releases(follower) == old_count || follower->released_path[0] == '\0')
        return;
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        const char *event = event_to_save(&follower->reruns[i]);
        if (event[0] != '\0')
            bytes += (size_t)snprintf(text + bytes, sizeof(text) - bytes, "%s\n", event);
    }
    const int fd = sl_saved_file_open(follower->released_path);
    const int error = fd < 0 ? fd : sl_saved_file_write(fd, text, bytes);
    if (fd >= 0)
        close(fd);
    if (error != 0)
        fprintf(stderr,
                "starling events: cannot save group-released events for a restart: %s: %s; "
                "give the node a writable state directory\n",
                follower->released_path, sl_saved_file_strerror(error));
}

void sl_group_reruns_restore(struct sl_follower *follower)
{
    static char text[FILE_BYTES_MAX]; /* too large for the stack */
    char reason[SL_TEXT_FILE_ERRBUF_SIZE];
    if (follower->instance_id != 0 || access(follower->released_path, F_OK) != 0)
        return;
    const int fd = sl_saved_file_open(follower->released_path);
    const ssize_t bytes = sl_text_file_read(fd, text, sizeof(text), reason, sizeof(reason));
    if (fd >= 0)
        close(fd);
    if (bytes < 0) {
        fprintf(stderr, "starling events: %s: %s; check that the hook has released all groups\n",
                follower->released_path, reason);
        return;
    }
    for (struct sl_lines at = {.next = text, .end = text + bytes}; sl_lines_next_entry(&at);) {
        json_auto_t *event = json_loadb(at.text, at.bytes, 0, NULL);
        if (sl_json_field_equals(event, "type", "group-released"))
            (void)record_event(follower, event, true);
    }
}

static void record_queued_event(struct sl_follower *follower, const json_t *event)
{
    const char *group = sl_json_get_text(event, "group");
    follower->last_scanned = sl_json_get_u64(event, "sequence");
    if (!sl_json_field_equals(event, "type", "group-released") ||
        !sl_name_is_valid(group, strlen(group)))
        return;
    struct sl_group_reruns *entry = find_or_add_entry(follower, group);
    if (entry != NULL) {
        store_event(entry->queued, event);
        entry->queued_sequence = follower->last_scanned;
    }
}

void sl_group_reruns_save_queued(struct sl_follower *follower, const struct sl_cli *cli)
{
    if (follower->released_path[0] == '\0')
        return;
    json_auto_t *event = NULL;
    const uint32_t old_count = count_releases(follower);
    const uint64_t after = SL_MAX(follower->last, follower->last_scanned);
    struct sl_control_client client = {.fd = -1};
    if (sl_control_client_open(&client, cli->socket, cli->timeout_ms) == 0 &&
        sl_control_send(
            &client, "events",
            json_pack("{s:I, s:b}", "after", (json_int_t)after, "count_unread", false)) == 0) {
        while (sl_control_receive(&client, &event) == 1) {
            record_queued_event(follower, event);
            json_decref(event);
            event = NULL;
        }
    }
    sl_control_client_close(&client);
    save_releases(follower, old_count);
}

bool sl_group_reruns_record(struct sl_follower *follower, const json_t *event, bool has_failed)
{
    const uint32_t old_count = count_releases(follower);
    const bool is_recorded = record_event(follower, event, has_failed);
    save_releases(follower, old_count);
    return is_recorded;
}

/* ---- Repeating ---- */

/* Fetch the group's present state, which is NULL if the node no longer has the group. */
static int fetch_group(const struct sl_cli *cli, const char *name, json_t **group)
{
    json_auto_t *groups = NULL;
    struct sl_cli other = *cli;
    other.client = (struct sl_control_client){.fd = -1};
    const int code = sl_cli_try_request(&other, "group", NULL, &groups);
    sl_control_client_close(&other.client);
    json_t *item;
    size_t i;
    json_array_foreach(groups, i, item)
    {
        if (sl_json_field_equals(item, "group", name))
            *group = json_incref(item);
    }
    return code;
}

/* A node that has stalled names no owner, although the lease continues. */
static bool is_owner_withheld(const json_t *group)
{
    return sl_json_get_text(group, "owner")[0] == '\0' &&
           sl_json_get_u64(group, "lease_remaining_ns") > 0;
}

/* Ask the present state, because the event that outdates this one may be unread, or lost. */
static bool is_outdated(const json_t *event, const json_t *group)
{
    const bool is_owner = sl_json_field_equals(group, "owner", sl_json_get_text(event, "name"));
    return is_owner == sl_json_field_equals(event, "type", "group-released");
}

/* Run the handler for a stored event, if there is one. Return true if no further run is needed. */
static bool rerun_event(const struct sl_cli *cli, const char *program, const char *text)
{
    json_auto_t *event = json_loads(text, 0, NULL), *group = NULL;
    bool has_failed = true;
    if (event == NULL)
        return true;
    if (fetch_group(cli, sl_json_get_text(event, "group"), &group) != SL_CLI_OK ||
        is_owner_withheld(group))
        return false;
    if (is_outdated(event, group))
        return true;
    if (sl_json_field_equals(event, "type", "group-acquired"))
        json_object_set(event, "term", json_object_get(group, "term"));
    sl_handler_run_event(cli, program, event, 0, &has_failed);
    return !has_failed;
}

bool sl_group_reruns_run_next(struct sl_follower *follower, uint32_t *cursor,
                              const struct sl_cli *cli, const char *program)
{
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        struct sl_group_reruns *entry = &follower->reruns[*cursor];
        *cursor = (*cursor + 1) % SL_GROUPS_MAX;
        if (!needs_rerun(entry))
            continue;
        if (rerun_event(cli, program, entry->released)) {
            const uint32_t old_count = count_releases(follower);
            store_event(entry->released, NULL);
            save_releases(follower, old_count);
        }
        if (rerun_event(cli, program, entry->owner) && entry->released[0] == '\0')
            store_event(entry->owner, NULL);
        publish_entry(follower, entry);
        return !needs_rerun(entry);
    }
    return true;
}
