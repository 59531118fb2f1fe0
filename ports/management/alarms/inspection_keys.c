/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares this node's key ring with the key fingerprints that the members advertise. */
#include <stdio.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/crypto/seal/seal.h"
#include "lib/host/service.h"
#include "ports/management/alarms/inspection.h"

static_assert(SL_NODE_KEYS_MAX == SL_RING_KEYS_MAX, "the report must hold a full ring");

/* Members per RCU read-side critical section, which bounds the delay to reclamation. */
#define MEMBER_BATCH 512

/*
 * How long to report that a key file change skipped a stage of key rotation. After this time, any
 * member that can no longer decrypt this node's packets shows up as suspect instead.
 */
#define SKIPPED_STAGE_REPORT_NS (10 * SL_SECOND_NS)

struct survey {
    const struct sl_engine_reader *reader;
    struct sl_key_info own;
    struct sl_node_keys *out;
};

/*
 * A member that advertises no fingerprints has a single key. If it is alive, that must be this
 * node's primary key.
 */
static struct sl_key_info member_key_info(const struct survey *survey,
                                          const struct sl_view_item *member)
{
    const struct sl_identity identity = sl_cold_identity(member->cold);
    struct sl_key_info info = sl_identity_key_info(&identity);
    if (info.count == 0 && sl_word_status(member->word) == SL_ALIVE)
        info = (struct sl_key_info){.count = 1, .fingerprints = {survey->own.fingerprints[0]}};
    return info;
}

static bool has_key(const struct sl_key_info *info, uint32_t fingerprint)
{
    for (uint32_t i = 0; i < info->count; i++) {
        if (info->fingerprints[i] == fingerprint)
            return true;
    }
    return false;
}

/*
 * Add a member to the count of each key that it has. Return true if it has the same keys and the
 * same primary key as this node.
 */
static bool count_keys(const struct survey *survey, const struct sl_key_info *info)
{
    uint32_t shared = 0;
    for (uint32_t i = 0; i < survey->own.count; i++) {
        if (!has_key(info, survey->own.fingerprints[i]))
            continue;
        shared++;
        survey->out->keys[i].accepting_count++;
        survey->out->keys[i].sealing_count += info->fingerprints[0] == survey->own.fingerprints[i];
    }
    return shared == survey->own.count && shared == info->count &&
           info->fingerprints[0] == survey->own.fingerprints[0];
}

static void add_out_of_sync_member(struct sl_node_keys *out, const struct sl_view_item *member,
                                   enum sl_member_status status, const struct sl_key_info *info)
{
    const struct sl_identity identity = sl_cold_identity(member->cold);
    if (out->behind_count++ >= SL_NODE_KEYS_BEHIND_MAX)
        return;
    struct sl_node_key_behind *behind = &out->behind[out->behind_count - 1];
    snprintf(behind->name, sizeof(behind->name), "%.*s", identity.name_bytes, identity.name);
    behind->status = (uint8_t)status;
    behind->count = (uint8_t)info->count;
    for (uint32_t i = 0; i < info->count; i++)
        behind->ids[i] = sl_key_id(info->fingerprints[i]);
}

/*
 * Treat an unresponsive member as out of sync regardless of its fingerprints, because it may have
 * restarted with a different key file.
 */
static void tally_member_keys(const struct survey *survey, const struct sl_view_item *member)
{
    const struct sl_engine *engine = survey->reader->engine;
    enum sl_member_status status = sl_census_member_status(engine, member);
    /* A member that has stopped for maintenance will return, with the key file that it had. */
    if (status == SL_STATUS_LEFT &&
        sl_service_get_state(engine, member->id) == SL_SERVICE_MAINTENANCE)
        status = SL_STATUS_MAINTENANCE;
    if (status == SL_STATUS_REVOKED || status == SL_STATUS_REMOVED)
        return;
    if (status == SL_STATUS_LEFT) {
        survey->out->left_count++;
        return;
    }
    const struct sl_key_info info = member_key_info(survey, member);
    survey->out->member_count++;
    if (!count_keys(survey, &info) || sl_word_status(member->word) != SL_ALIVE ||
        status == SL_STATUS_MAINTENANCE)
        add_out_of_sync_member(survey->out, member, status, &info);
}

/* Survey a batch of members with IDs above *after_id. Return true if there may be more. */
static bool survey_member_batch(const struct survey *survey, uint64_t *after_id)
{
    struct sl_view_range range;
    struct sl_view_item member;
    uint32_t count = 0;
    survey->reader->rcu_online();
    sl_view_range_begin(&range, sl_engine_view(survey->reader->engine), *after_id + 1, UINT64_MAX);
    for (; count < MEMBER_BATCH && sl_view_range_next(&range, &member); count++) {
        *after_id = member.id;
        tally_member_keys(survey, &member);
    }
    survey->reader->rcu_offline();
    return count == MEMBER_BATCH && *after_id != UINT64_MAX;
}

/* Add the local key ring to `out`, and return its fingerprints. */
static struct sl_key_info describe_local_key_ring(const struct sl_inspection *inspection,
                                                  const struct sl_seal_node *sealing,
                                                  struct sl_node_keys *out)
{
    const uint64_t now_ns = inspection->read_clock(inspection);
    inspection->reader.rcu_online();
    const struct sl_key_ring *ring = __atomic_load_n(&sealing->ring, __ATOMIC_ACQUIRE);
    const struct sl_key_info info = sl_key_ring_fingerprints(ring);
    out->count = ring->count;
    for (uint32_t i = 0; i < ring->count; i++) {
        out->keys[i].id = ring->keys[i].id;
        snprintf(out->keys[i].suite, sizeof(out->keys[i].suite), "%s",
                 sl_suite_name((enum sl_suite)ring->keys[i].suite));
    }
    if (ring->skipped_ns != 0 && now_ns < ring->skipped_ns + SKIPPED_STAGE_REPORT_NS)
        out->blocker = SL_KEYS_STEP_SKIPPED;
    inspection->reader.rcu_offline();
    return info;
}

void sl_inspection_survey_keys(const struct sl_inspection *inspection,
                               const struct sl_seal_node *sealing, struct sl_node_keys *out)
{
    struct survey survey = {.reader = &inspection->reader, .out = out};
    uint64_t after_id = 0;
    memset(out, 0, sizeof(*out));
    if (sealing == NULL)
        return;
    survey.own = describe_local_key_ring(inspection, sealing, out);
    if (__atomic_load_n(&sl_engine_stats(inspection->reader.engine)->phase, __ATOMIC_RELAXED) !=
        SL_PHASE_MEMBER)
        out->blocker = SL_KEYS_NOT_JOINED;
    while (survey_member_batch(&survey, &after_id))
        continue;
}
