/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/lease_record.h"

#define NEEDS_VOTE 0x02 /* ASK flags */
#define STOPPING   0x04
#define RESTARTING 0x08
#define EMPTY_LIST 0x10
#define HAS_ROLES  0x10 /* GRANT flag: a role count and the roles precede the holders */
#define HAS_COPIES 0x40
#define SETS_MAX   ((1ull << 48) - 1)

static_assert(SL_GROUPS_MAX <= 8 * sizeof(struct sl_group_bits), "a bit for each group");
static_assert(sizeof(struct sl_group_id) == SL_GROUP_ID_BYTES, "callers size records by it");

static_assert(SL_ASK_BYTES >= SL_GRANT_BYTES + SL_HOLDER_BYTES,
              "a minimal GRANT must not be larger than an ASK");

static uint32_t write_head(uint8_t *out, uint8_t type, uint8_t flags, uint32_t bytes)
{
    out[0] = type;
    out[1] = flags;
    sl_be16_store(out + 2, (uint16_t)bytes);
    return bytes;
}

static bool read_ids(const uint8_t *at, uint32_t bytes, struct sl_group_ids *out)
{
    out->count = bytes / SL_GROUP_ID_BYTES;
    if (bytes % SL_GROUP_ID_BYTES != 0 || out->count > SL_GROUPS_MAX)
        return false;
    for (uint32_t i = 0; i < out->count; i++, at += SL_GROUP_ID_BYTES) {
        out->all[i] =
            (struct sl_group_id){sl_be32_load(at), sl_be32_load(at + 4), sl_be32_load(at + 8)};
        if (out->all[i].name == 0)
            return false;
    }
    return true;
}

static uint32_t write_ids(uint8_t *out, const struct sl_group_ids *ids)
{
    for (uint32_t i = 0; i < ids->count; i++, out += SL_GROUP_ID_BYTES) {
        sl_be32_store(out, ids->all[i].name);
        sl_be32_store(out + 4, ids->all[i].v4);
        sl_be32_store(out + 8, ids->all[i].v6);
    }
    return SL_GROUP_ID_BYTES * ids->count;
}

bool sl_ask_record_read(const uint8_t *at, uint32_t bytes, struct sl_ask *out)
{
    if (bytes < SL_ASK_BYTES || at[0] != SL_RECORD_ASK)
        return false;
    out->needs_vote = (at[1] & NEEDS_VOTE) != 0;
    out->intent = !(at[1] & STOPPING)  ? SL_INTENT_STAY
                  : at[1] & RESTARTING ? SL_INTENT_RESTART
                                       : SL_INTENT_STOP;
    out->voter_id = sl_be64_load(at + 4);
    out->instance_id = sl_be64_load(at + 12);
    out->number = sl_be32_load(at + 20);
    out->version = sl_be16_load(at + 24);
    out->lease_duration_ms = sl_be16_load(at + 26);
    out->voters_hash = sl_be64_load(at + 28);
    memcpy(&out->wanted, at + 36, sizeof(out->wanted));
    out->term = sl_be64_load(at + 48);
    out->list_number = sl_be16_load(at + 56);
    out->active_count = at[58];
    out->has_empty_list = (at[1] & EMPTY_LIST) != 0;
    return out->lease_duration_ms >= SL_FAILOVER_LEASE_NS_MIN / SL_MILLISECOND_NS &&
           out->lease_duration_ms <= SL_FAILOVER_LEASE_NS_MAX / SL_MILLISECOND_NS &&
           read_ids(at + SL_ASK_BYTES, bytes - SL_ASK_BYTES, &out->groups);
}

uint32_t sl_ask_record_write(uint8_t *out, const struct sl_ask *ask)
{
    sl_be64_store(out + 4, ask->voter_id);
    sl_be64_store(out + 12, ask->instance_id);
    sl_be32_store(out + 20, ask->number);
    sl_be16_store(out + 24, ask->version);
    sl_be16_store(out + 26, ask->lease_duration_ms);
    sl_be64_store(out + 28, ask->voters_hash);
    memcpy(out + 36, &ask->wanted, sizeof(ask->wanted));
    sl_be64_store(out + 48, ask->term);
    sl_be16_store(out + 56, ask->list_number);
    out[58] = ask->active_count;
    out[59] = 0;
    return write_head(out, SL_RECORD_ASK,
                      (ask->needs_vote ? NEEDS_VOTE : 0) | (ask->has_empty_list ? EMPTY_LIST : 0) |
                          (ask->intent != SL_INTENT_STAY ? STOPPING : 0) |
                          (ask->intent == SL_INTENT_RESTART ? RESTARTING : 0),
                      SL_ASK_BYTES + write_ids(out + SL_ASK_BYTES, &ask->groups));
}

/* Return the offset of what follows the copies, which may be beyond the record. */
static uint32_t read_copies(const uint8_t *at, uint32_t bytes, struct sl_grant *out)
{
    if (!(at[1] & HAS_COPIES))
        return SL_GRANT_BYTES;
    const uint32_t count = bytes > SL_GRANT_BYTES ? at[SL_GRANT_BYTES] : 0;
    const uint32_t end = SL_GRANT_BYTES + 1 + count * SL_COPY_REPORT_BYTES;
    if (count > SL_TABLES_MAX || end > bytes)
        return bytes + 1;
    for (const uint8_t *from = at + SL_GRANT_BYTES + 1; from < at + end;
         from += SL_COPY_REPORT_BYTES)
        out->copies[out->copy_count++] =
            (struct sl_copy_report){from[0],
                                    from[1],
                                    {sl_be64_load(from + 8), sl_be32_load(from + 16)},
                                    sl_be64_load(from) & SETS_MAX};
    return end;
}

static uint32_t write_copies(uint8_t *out, const struct sl_grant *grant)
{
    if (grant->copy_count == 0)
        return 0;
    *out = grant->copy_count;
    for (uint32_t i = 0; i < grant->copy_count; i++) {
        const struct sl_copy_report *copy = &grant->copies[i];
        uint8_t *to = out + 1 + i * SL_COPY_REPORT_BYTES;
        sl_be64_store(to, copy->sets < SETS_MAX ? copy->sets : SETS_MAX);
        to[0] = copy->index;
        to[1] = copy->relation;
        sl_be64_store(to + 8, copy->position.version);
        sl_be32_store(to + 16, copy->position.run);
    }
    return 1u + grant->copy_count * SL_COPY_REPORT_BYTES;
}

bool sl_grant_record_read(const uint8_t *at, uint32_t bytes, struct sl_grant *out)
{
    if (bytes < SL_GRANT_BYTES || at[0] != SL_RECORD_GRANT)
        return false;
    *out = (struct sl_grant){0};
    const uint32_t roles_at = read_copies(at, bytes, out);
    if (at[1] & HAS_ROLES && bytes <= roles_at)
        return false;
    out->role_count = at[1] & HAS_ROLES ? at[roles_at] : 0;
    const uint32_t holders_at = roles_at + (at[1] & HAS_ROLES ? 1u + out->role_count : 0);
    if (out->role_count > SL_GROUPS_MAX || bytes < holders_at ||
        (bytes - holders_at) % SL_HOLDER_BYTES != 0 ||
        bytes > holders_at + SL_HOLDERS_MAX * SL_HOLDER_BYTES)
        return false;
    for (uint32_t i = 0; i < out->role_count; i++) {
        const uint32_t role = at[roles_at + 1 + i];
        out->standings[i] =
            (struct sl_standing){role & 7, role >> 4 & 7, role >> 7 & 1, role >> 3 & 1};
    }
    out->flags =
        at[1] & (SL_GRANT_NO_VOTE | SL_GRANT_SAME_LIST | SL_GRANT_AWAY | SL_GRANT_COPIES_WITHHELD);
    out->instance_id = sl_be64_load(at + 4);
    out->number = sl_be32_load(at + 12);
    out->version = sl_be16_load(at + 16);
    memcpy(&out->granted, at + 18, sizeof(out->granted));
    out->prior_term = sl_be64_load(at + 30);
    out->holder_count = (uint8_t)((bytes - holders_at) / SL_HOLDER_BYTES);
    for (uint32_t i = 0; i < out->holder_count; i++) {
        const uint8_t *from = at + holders_at + i * SL_HOLDER_BYTES;
        struct sl_holder *holder = &out->holders[i];
        holder->id = sl_be64_load(from);
        holder->left_ms = sl_be16_load(from + 8);
        memcpy(&holder->groups, from + 10, sizeof(holder->groups));
    }
    return true;
}

uint32_t sl_grant_record_write(uint8_t *out, const struct sl_grant *grant)
{
    uint32_t bytes = SL_GRANT_BYTES + write_copies(out + SL_GRANT_BYTES, grant);
    sl_be64_store(out + 4, grant->instance_id);
    sl_be32_store(out + 12, grant->number);
    sl_be16_store(out + 16, grant->version);
    memcpy(out + 18, &grant->granted, sizeof(grant->granted));
    sl_be64_store(out + 30, grant->prior_term);
    if (grant->role_count > 0) {
        out[bytes++] = grant->role_count;
        for (const struct sl_standing *s = grant->standings;
             s < grant->standings + grant->role_count; s++)
            out[bytes++] =
                (uint8_t)(s->role | s->is_successor << 3 | s->fitness << 4 | s->has_caveat << 7);
    }
    for (uint32_t i = 0; i < grant->holder_count; i++, bytes += SL_HOLDER_BYTES) {
        const struct sl_holder *holder = &grant->holders[i];
        sl_be64_store(out + bytes, holder->id);
        sl_be16_store(out + bytes + 8, holder->left_ms);
        memcpy(out + bytes + 10, &holder->groups, sizeof(holder->groups));
    }
    const uint8_t parts =
        (grant->role_count > 0 ? HAS_ROLES : 0) | (grant->copy_count > 0 ? HAS_COPIES : 0);
    return write_head(out, SL_RECORD_GRANT, grant->flags | parts, bytes);
}

bool sl_handover_read(const uint8_t *at, uint32_t bytes, struct sl_handover *out)
{
    if (bytes <= SL_HANDOVER_BYTES || at[0] != SL_RECORD_HANDOVER)
        return false;
    const uint32_t step = sl_be32_load(at + 12);
    out->candidate_id = sl_be64_load(at + 4);
    out->step = (uint8_t)step;
    return step >= SL_HANDOVER_INVITE && step <= SL_HANDOVER_PREEMPT &&
           read_ids(at + SL_HANDOVER_BYTES, bytes - SL_HANDOVER_BYTES, &out->groups);
}

uint32_t sl_handover_write(uint8_t *out, const struct sl_handover *handover)
{
    sl_be64_store(out + 4, handover->candidate_id);
    sl_be32_store(out + 12, handover->step);
    return write_head(out, SL_RECORD_HANDOVER, 0,
                      SL_HANDOVER_BYTES + write_ids(out + SL_HANDOVER_BYTES, &handover->groups));
}
