/* SPDX-License-Identifier: BSD-3-Clause */
/* Verification and deduplication of policy records from a store. */
#include "ports/modules/authority/intake.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "lib/base/macros.h"
#include "lib/modules/authority/policy.h"
#include "ports/modules/authority/policy_file.h"

#define CACHE_SLOTS_MIN 256u
/* At this size, the cache of verified records is cleared when it fills, instead of growing. */
#define CACHE_SLOTS_MAX (1u << 20)

int sl_intake_open(struct sl_intake *in, const struct sl_authority_store *store,
                   const struct sl_authority_callbacks *callbacks)
{
    *in = (struct sl_intake){
        .store = store, .callbacks = *callbacks, .cluster = sl_cluster_from_name(store->cluster)};
    if (!sl_ed25519_init() ||
        getrandom(&in->secret, sizeof(in->secret), 0) != (ssize_t)sizeof(in->secret))
        return -EIO;
    return 0;
}

void sl_intake_close(struct sl_intake *in)
{
    free(in->seen);
    in->seen = NULL;
}

/* ---- Alarms ---- */

static void raise_alarm(struct sl_intake *in, enum sl_authority_alarm alarm, const char *text,
                        const char *advice)
{
    in->raised[alarm] = true;
    in->callbacks.alarm(in->callbacks.context, alarm, text, advice);
}

static void clear_alarm(struct sl_intake *in, enum sl_authority_alarm alarm)
{
    if (in->raised[alarm])
        in->callbacks.alarm(in->callbacks.context, alarm, NULL, NULL);
    in->raised[alarm] = false;
}

void sl_intake_report_unreachable(struct sl_intake *in, const char *reason, const char *advice)
{
    char text[SL_STORE_URL_BYTES + 400], whole[300];
    snprintf(text, sizeof(text), "cannot read the policy store: %s: %s", in->store->url, reason);
    snprintf(whole, sizeof(whole), "%s; known policy records remain in effect", advice);
    raise_alarm(in, SL_AUTHORITY_UNREACHABLE, text, whole);
}

void sl_intake_report_reachable(struct sl_intake *in)
{
    clear_alarm(in, SL_AUTHORITY_UNREACHABLE);
}

void sl_intake_report_cluster_mismatch(struct sl_intake *in, bool is_mismatch)
{
    char text[SL_STORE_URL_BYTES + 100];
    if (!is_mismatch) {
        clear_alarm(in, SL_AUTHORITY_CLUSTER_MISMATCH);
        return;
    }
    snprintf(text, sizeof(text), "the policy store's servers belong to different etcd clusters: %s",
             in->store->url);
    raise_alarm(in, SL_AUTHORITY_CLUSTER_MISMATCH, text,
                "list the servers of only one etcd cluster in authority.store, restart the node, "
                "and run `starling policy restore` to copy the missing records to that cluster");
}

static void report_invalid_record(struct sl_intake *in, const char *where, const char *reason)
{
    char text[400];
    in->list_has_bad = true;
    snprintf(text, sizeof(text), "%.120s in the policy store has no effect: %s", where, reason);
    raise_alarm(in, SL_AUTHORITY_BAD_POLICY, text,
                "find out who wrote the record, then overwrite it with `starling policy revoke`, "
                "`starling policy unrevoke`, or `starling policy set`");
}

/* ---- Cache of verified records ---- */

/* Return the slot with this digest, or the free slot where it belongs (linear probing). */
static struct sl_intake_cache_entry *find_cache_slot(struct sl_intake_cache_entry *seen,
                                                     uint32_t capacity, uint64_t digest)
{
    uint32_t at = (uint32_t)digest & (capacity - 1);
    while (seen[at].digest != 0 && seen[at].digest != digest)
        at = (at + 1) & (capacity - 1);
    return &seen[at];
}

/* Ensure capacity for one more entry. Return false if out of memory; the cache is then bypassed. */
static bool reserve_cache_slot(struct sl_intake *in)
{
    if (2 * in->seen_count < in->seen_capacity)
        return true;
    if (in->seen_capacity == CACHE_SLOTS_MAX) {
        memset(in->seen, 0, CACHE_SLOTS_MAX * sizeof(*in->seen));
        in->seen_count = 0;
        return true;
    }
    uint32_t capacity = in->seen_capacity != 0 ? 2 * in->seen_capacity : CACHE_SLOTS_MIN;
    struct sl_intake_cache_entry *grown = calloc(capacity, sizeof(*grown));
    if (grown == NULL)
        return false;
    for (uint32_t i = 0; i < in->seen_capacity; i++) {
        if (in->seen[i].digest != 0)
            *find_cache_slot(grown, capacity, in->seen[i].digest) = in->seen[i];
    }
    free(in->seen);
    in->seen = grown;
    in->seen_capacity = capacity;
    return true;
}

/* ---- Records and listings ---- */

static bool verify_record(struct sl_intake *in, const char *where, const char *text, size_t bytes,
                          struct sl_policy *policy)
{
    json_error_t parse_error;
    char reason[SL_POLICY_ERRBUF_SIZE];
    json_t *json = json_loadb(text, bytes, 0, &parse_error);
    int error = sl_policy_from_json(json, policy, reason, sizeof(reason));
    json_decref(json);
    if (error == 0 && sl_policy_verify(policy, &in->cluster, &in->store->authority))
        return true;
    report_invalid_record(
        in, where,
        error != 0 ? reason : "this cluster's authority did not sign the record under that name");
    return false;
}

uint64_t sl_intake_process_record(struct sl_intake *in, const char *where, const char *text,
                                  size_t bytes)
{
    struct sl_policy policy;
    /* Set the low bit of the digest, because 0 marks a free cache slot. */
    uint64_t digest = sl_hash(&in->secret, text, bytes) | 1;
    struct sl_intake_cache_entry *seen =
        reserve_cache_slot(in) ? find_cache_slot(in->seen, in->seen_capacity, digest) : NULL;
    if (seen != NULL && seen->digest == digest)
        return seen->revision;
    if (!verify_record(in, where, text, bytes, &policy))
        return 0;
    if (seen != NULL) {
        *seen = (struct sl_intake_cache_entry){digest, policy.revision};
        in->seen_count++;
    }
    in->max_revision = SL_MAX(in->max_revision, policy.revision);
    in->callbacks.policy(in->callbacks.context, &policy);
    return policy.revision;
}

void sl_intake_begin_store_listing(struct sl_intake *in)
{
    in->list_has_bad = false;
    in->list_min_revision = in->max_revision;
    in->list_min_count = in->max_count;
}

/*
 * Raise or clear the alarm for records missing from the store. Such records remain in effect until
 * a newer revision replaces them. A store that has lost data still counts as reachable; otherwise,
 * anyone with write access could stop the cluster by deleting a key.
 */
void sl_intake_end_store_listing(struct sl_intake *in, uint64_t revision, uint32_t count)
{
    char text[400];
    if (!in->list_has_bad)
        clear_alarm(in, SL_AUTHORITY_BAD_POLICY);
    in->max_count = SL_MAX(in->max_count, count);
    in->has_lost = revision < in->list_min_revision || revision > in->max_revision ||
                   count < in->list_min_count;
    if (!in->has_lost) {
        clear_alarm(in, SL_AUTHORITY_LOST);
        return;
    }
    if (revision > in->max_revision)
        snprintf(text, sizeof(text),
                 "the policy store reports revision %" PRIu64
                 ", but the latest signed record has revision %" PRIu64
                 ": records are missing or invalid, or the revision was altered",
                 revision, in->max_revision);
    else if (revision < in->list_min_revision)
        snprintf(text, sizeof(text),
                 "the policy store ends at revision %" PRIu64
                 ", but previously reached revision %" PRIu64
                 ": the store was restored from an old backup or replaced",
                 revision, in->list_min_revision);
    else
        snprintf(text, sizeof(text),
                 "the policy store has %" PRIu32 " signed records, but previously had %" PRIu32
                 ": records were deleted or replaced, or the store was reset",
                 count, in->list_min_count);
    raise_alarm(
        in, SL_AUTHORITY_LOST, text,
        in->list_has_bad
            ? "run `starling policy restore` to write known records back to the store; invalid "
              "records, such as revocations that Starling 0.9 signed, are not in effect, so issue "
              "them again"
            : "known policy records remain in effect; run `starling policy restore` to write "
              "them back to the store");
}

void sl_intake_report_heartbeat(struct sl_intake *in, uint64_t revision, bool is_complete)
{
    const struct sl_authority_heartbeat heartbeat = {.revision = revision,
                                                     .is_complete = is_complete};
    in->callbacks.heartbeat(in->callbacks.context, &heartbeat);
}
