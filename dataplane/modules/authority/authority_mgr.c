/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/authority/authority_mgr.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "lib/modules/authority/policy.h"
#include "ports/modules/authority/policy_file.h"
#include "ports/modules/authority/store.h"
#include "ports/os/files/saved_file.h"
#include "ports/os/log.h"

/* Maximum outstanding commands, which leaves space in the ring for other submitters. */
#define IN_FLIGHT_MAX 16

/*
 * Number of polls, one per second, for which a record is retried while the engine's table has no
 * free entry (-EAGAIN). Entries that await an RCU grace period are freed much sooner, so by then
 * the table is really full.
 */
#define RETRY_POLLS_MAX 10

/*
 * Delay before rereading the store after the engine rejected a policy record. The record may fit in
 * the engine's table by then, if others were shortened or replaced.
 */
#define REREAD_DELAY_NS (60 * SL_SECOND_NS)

struct sl_waiting_policy {
    struct sl_waiting_policy *next;
    uint32_t queued_at; /* poll count when the record was queued */
    uint32_t bytes;
    uint8_t record[];
};

/* ---- Submission to the engine ---- */

static void append_policy(struct sl_authority_mgr *mgr, struct sl_waiting_policy *policy)
{
    policy->next = NULL;
    *mgr->end = policy;
    mgr->end = &policy->next;
}

static void report_rejection(struct sl_authority_mgr *mgr, int error)
{
    const char *reason = strerror(error), *advice = "check the node's memory limits";
    if (error == ENOSPC) {
        reason = "its record limit was reached";
        advice = "raise protocol.max_policy_records on every node";
    } else if (error == EMSGSIZE) {
        reason = "a record does not fit in one packet";
        advice = "raise protocol.max_udp_payload on every node, or shorten the record";
    }
    mgr->is_refused = true;
    sl_alarms_raise(mgr->alarms, SL_ALARM_STATE_FULL, "policy", 0, advice,
                    "this node is missing policy records: %s", reason);
}

static void submit_queued_policies(struct sl_authority_mgr *mgr);

/* -EAGAIN means that space may free up after an RCU grace period, so requeue the record. */
static void on_policy_applied(void *context, uint64_t token, int result)
{
    struct sl_authority_mgr *mgr = context;
    struct sl_waiting_policy *policy = (struct sl_waiting_policy *)(uintptr_t)token;
    mgr->in_flight--;
    if (result == -EAGAIN && mgr->poll_count - policy->queued_at < RETRY_POLLS_MAX) {
        append_policy(mgr, policy);
        return;
    }
    free(policy);
    if (result == -EAGAIN)
        result = -ENOSPC;
    if (result == -ESHUTDOWN)
        return;
    if (result != 0)
        report_rejection(mgr, -result);
    submit_queued_policies(mgr);
}

static bool submit_first_policy(struct sl_authority_mgr *mgr)
{
    struct sl_waiting_policy *policy = mgr->first;
    const struct sl_command command = {.run = sl_policies_put,
                                       .arguments = policy->record,
                                       .bytes = policy->bytes,
                                       .done = on_policy_applied,
                                       .context = mgr,
                                       .token = (uintptr_t)policy};
    if (mgr->node->submit(mgr->node->context, &command) != 0)
        return false;
    mgr->in_flight++;
    mgr->first = policy->next;
    if (mgr->first == NULL)
        mgr->end = &mgr->first;
    return true;
}

/*
 * Submit the queued policy records to the engine, followed by the heartbeat that says that the
 * policy is up to date. Submit the heartbeat even if a record was rejected; otherwise, one record
 * over the limit would eventually make every node treat its policy as stale.
 */
static void submit_queued_policies(struct sl_authority_mgr *mgr)
{
    while (mgr->first != NULL && mgr->in_flight < IN_FLIGHT_MAX && submit_first_policy(mgr))
        continue;
    if (mgr->first != NULL || mgr->in_flight > 0 || !mgr->has_heartbeat)
        return;
    const struct sl_command command = {.run = sl_policies_handle_heartbeat,
                                       .arguments = &mgr->heartbeat,
                                       .bytes = sizeof(mgr->heartbeat)};
    mgr->has_heartbeat = mgr->node->submit(mgr->node->context, &command) != 0;
    if (!mgr->is_refused && mgr->heartbeat.is_complete)
        sl_alarms_clear(mgr->alarms, SL_ALARM_STATE_FULL, "policy");
}

/* ---- Store callbacks ---- */

/* Queue a record for the engine. Its signature has already been verified. */
static void enqueue_policy(struct sl_authority_mgr *mgr, const struct sl_policy *policy)
{
    uint8_t record[SL_STATE_BYTES_MAX];
    uint32_t bytes = sl_policy_write(record, sizeof(record), &mgr->cluster, policy);
    struct sl_waiting_policy *waiting = bytes > 0 ? malloc(sizeof(*waiting) + bytes) : NULL;
    if (waiting == NULL) {
        report_rejection(mgr, bytes > 0 ? ENOMEM : EINVAL);
        return;
    }
    waiting->bytes = bytes;
    waiting->queued_at = mgr->poll_count;
    memcpy(waiting->record, record, bytes);
    append_policy(mgr, waiting);
    submit_queued_policies(mgr);
}

static void on_store_policy(void *context, const struct sl_policy *policy)
{
    enqueue_policy(context, policy);
}

static void on_store_heartbeat(void *context, const struct sl_authority_heartbeat *heartbeat)
{
    struct sl_authority_mgr *mgr = context;
    mgr->heartbeat = *heartbeat;
    mgr->has_heartbeat = true;
    submit_queued_policies(mgr);
}

static const struct {
    enum sl_alarm_kind kind;
    const char *subject;
} store_alarms[SL_AUTHORITY_ALARMS] = {
    [SL_AUTHORITY_UNREACHABLE] = {SL_ALARM_STORE_UNREACHABLE, ""},
    [SL_AUTHORITY_BAD_POLICY] = {SL_ALARM_STORE_INCONSISTENT, "invalid"},
    [SL_AUTHORITY_LOST] = {SL_ALARM_STORE_INCONSISTENT, "lost"},
    [SL_AUTHORITY_CLUSTER_MISMATCH] = {SL_ALARM_STORE_INCONSISTENT, "split"},
};

static void on_store_alarm(void *context, enum sl_authority_alarm alarm, const char *text,
                           const char *advice)
{
    struct sl_authority_mgr *mgr = context;
    if (text != NULL)
        sl_alarms_raise(mgr->alarms, store_alarms[alarm].kind, store_alarms[alarm].subject, 0,
                        advice, "%s", text);
    else
        sl_alarms_clear(mgr->alarms, store_alarms[alarm].kind, store_alarms[alarm].subject);
}

/* ---- Polling ---- */

static void open_policy_source(struct sl_authority_mgr *mgr)
{
    const struct sl_authority_callbacks callbacks = {.context = mgr,
                                                     .policy = on_store_policy,
                                                     .heartbeat = on_store_heartbeat,
                                                     .alarm = on_store_alarm};
    mgr->is_refused = mgr->has_heartbeat = false;
    mgr->reread_ns = sl_loop_now_ns() + REREAD_DELAY_NS;
    int error = sl_authority_source_open(&mgr->source, mgr->loop, mgr->store, &callbacks);
    if (error != 0)
        sl_alarms_raise(mgr->alarms, SL_ALARM_STORE_UNREACHABLE, "", 0,
                        error == -ELIBACC ? "install libcurl4"
                                          : "check the limits on memory and open files",
                        "cannot read the policy store: %s", strerror(-error));
    else
        SL_LOG(SL_LOG_INFO, "reading policy records from %s", mgr->store->url);
}

static void close_policy_source(struct sl_authority_mgr *mgr)
{
    sl_authority_source_close(mgr->source);
    mgr->source = NULL;
    for (int i = 0; i < SL_AUTHORITY_ALARMS; i++)
        sl_alarms_clear(mgr->alarms, store_alarms[i].kind, store_alarms[i].subject);
}

void sl_authority_mgr_open(struct sl_authority_mgr *mgr, struct sl_loop *loop,
                           const struct sl_node_access *node, struct sl_alarms *alarms,
                           const struct sl_authority_store *store)
{
    *mgr = (struct sl_authority_mgr){.loop = loop, .node = node, .alarms = alarms, .store = store};
    mgr->end = &mgr->first;
    mgr->cluster = sl_cluster_from_name(store->cluster);
}

void sl_authority_mgr_poll(struct sl_authority_mgr *mgr)
{
    struct sl_node_authority now;
    mgr->poll_count++;
    if (mgr->store->url[0] == '\0' ||
        SL_NODE_MODULE(mgr->node, authority)->status(mgr->node->context, &now) != 0)
        return;
    /* Report an incomplete read, so that a store that never responds makes the policy stale. */
    mgr->has_heartbeat |= now.status.freshness == SL_NO_STORE;
    bool should_read = now.status.is_relay || sl_store_file_path_from_url(mgr->store->url) != NULL;
    bool is_due = mgr->is_refused && sl_loop_now_ns() >= mgr->reread_ns;
    if (mgr->source != NULL && (!should_read || is_due))
        close_policy_source(mgr);
    if (should_read && mgr->source == NULL)
        open_policy_source(mgr);
    else if (!should_read)
        sl_alarms_clear(mgr->alarms, SL_ALARM_STATE_FULL, "policy");
    if (mgr->source != NULL)
        sl_authority_source_expect_records(mgr->source, now.status.revision, now.status.policies);
    submit_queued_policies(mgr);
}

void sl_authority_mgr_close(struct sl_authority_mgr *mgr)
{
    sl_authority_source_close(mgr->source);
    mgr->source = NULL;
    while (mgr->first != NULL) {
        struct sl_waiting_policy *next = mgr->first->next;
        free(mgr->first);
        mgr->first = next;
    }
}

/* ---- Policy cache ---- */

#define PAGE_POLICIES 16
#define PAUSE_FACTOR  10 /* pause between saves, as a multiple of the serialization time */
#define RETRY_NS      SL_SECOND_NS

static void on_cached_policy(void *context, const struct sl_policy *policy)
{
    enqueue_policy(context, policy);
}

static void update_save_alarm(const struct sl_policy_saver *saver, int error)
{
    struct sl_alarms *alarms = saver->mgr->alarms;
    if (error == 0)
        sl_alarms_clear(alarms, SL_ALARM_SAVE_FAILED, "policy");
    else
        sl_alarms_raise(alarms, SL_ALARM_SAVE_FAILED, "policy", 0,
                        "set authority.cache_file to a writable file that no other node uses",
                        "cannot save the policy, so a restart may lose revocations: %s: %s",
                        saver->path, sl_saved_file_strerror(error));
}

/* Write the serialized policy records to the cache file. Runs on the disk thread. */
static int write_cache_file(void *context)
{
    const struct sl_policy_saver *saver = context;
    return sl_saved_file_write(saver->fd, saver->text, saver->text_bytes);
}

int sl_policy_saver_open(struct sl_policy_saver *saver, const char *path,
                         struct sl_authority_mgr *mgr)
{
    *saver = (struct sl_policy_saver){.mgr = mgr, .path = path, .fd = sl_saved_file_open(path)};
    int bad =
        saver->fd < 0 ? 0 : sl_saved_policies_read(saver->fd, mgr->store, on_cached_policy, mgr);
    if (bad > 0)
        SL_LOG(SL_LOG_WARNING,
               "%s: ignored %d line%s without a policy record signed by this cluster's authority",
               path, bad, bad == 1 ? "" : "s");
    update_save_alarm(saver, saver->fd < 0 ? saver->fd : SL_MIN(bad, 0));
    saver->disk = (struct sl_disk_thread){
        .job = write_cache_file, .context = saver, .wake = &mgr->loop->wake};
    return saver->fd < 0 ? 0 : sl_disk_thread_open(&saver->disk);
}

static int write_policy_lines(const struct sl_node_access *node, FILE *out)
{
    struct sl_policy page[PAGE_POLICIES];
    uint64_t after = 0;
    int count = PAGE_POLICIES;
    while (count == PAGE_POLICIES) {
        count =
            SL_NODE_MODULE(node, authority)->policies(node->context, &after, page, PAGE_POLICIES);
        for (int i = 0; i < count; i++) {
            json_t *json = sl_policy_to_json(&page[i]);
            bool is_written =
                json != NULL && json_dumpf(json, out, JSON_COMPACT) == 0 && fputc('\n', out) != EOF;
            json_decref(json);
            if (!is_written)
                return -ENOMEM;
        }
    }
    return SL_MIN(count, 0);
}

/*
 * Serialize the records if they have changed, and return true if there is text to write. Wait until
 * the manager is idle, or records still queued for the engine would be missing from the file.
 */
static bool serialize_if_changed(struct sl_policy_saver *saver)
{
    struct sl_node_authority now;
    if (!sl_authority_mgr_is_idle(saver->mgr) ||
        SL_NODE_MODULE(saver->mgr->node, authority)->status(saver->mgr->node->context, &now) != 0 ||
        now.status.digest == saver->digest)
        return false;
    free(saver->text);
    saver->text = NULL;
    saver->text_digest = now.status.digest;
    FILE *out = open_memstream(&saver->text, &saver->text_bytes);
    int error = out == NULL ? -ENOMEM : write_policy_lines(saver->mgr->node, out);
    if (out != NULL && fclose(out) != 0)
        error = -ENOMEM;
    if (error != 0)
        update_save_alarm(saver, error);
    return error == 0;
}

static void collect_write_result(struct sl_policy_saver *saver)
{
    int error;
    if (!sl_disk_thread_poll_result(&saver->disk, &error))
        return;
    update_save_alarm(saver, error);
    if (error == 0)
        saver->digest = saver->text_digest;
    else
        saver->due_ns = sl_loop_now_ns() + RETRY_NS;
}

void sl_policy_saver_poll(struct sl_policy_saver *saver)
{
    if (saver->mgr == NULL || saver->fd < 0)
        return;
    collect_write_result(saver);
    const uint64_t begun_ns = sl_loop_now_ns();
    if (saver->disk.began_ns != 0 || begun_ns < saver->due_ns || !serialize_if_changed(saver))
        return;
    saver->due_ns = sl_loop_now_ns() + PAUSE_FACTOR * (sl_loop_now_ns() - begun_ns);
    sl_disk_thread_submit(&saver->disk);
}

void sl_policy_saver_close(struct sl_policy_saver *saver)
{
    if (saver->mgr == NULL || saver->fd < 0)
        return;
    sl_disk_thread_close(&saver->disk);
    collect_write_result(saver);
    if (serialize_if_changed(saver))
        update_save_alarm(saver, write_cache_file(saver));
    free(saver->text);
    close(saver->fd);
}
