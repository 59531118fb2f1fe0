/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/table_watch.h"

#include <inttypes.h>

/* How long a standby may lack a verified copy. It briefly does whenever the owner changes. */
#define LAG_NS  (2 * SL_SECOND_NS)
/* How long the loss of keys stays visible. */
#define LOSS_NS (300 * SL_SECOND_NS)

struct check {
    struct sl_alarms *alarms;
    const struct sl_node_table *table;
    struct sl_table_watch *watch;
    const char *name;
};

/* Return the first standby without a verified copy, or the number of candidates. */
static uint32_t find_lagging_standby(const struct sl_node_table *table)
{
    const uint32_t count = table->group.candidate_count;
    for (uint32_t i = 0; i < count && table->owner < count; i++) {
        if (sl_node_table_has_standby(table, i) &&
            table->status.copies[i].state != SL_COPY_VERIFIED)
            return i;
    }
    return count;
}

static void report_lagging_standby(const struct check *check)
{
    static const struct {
        const char *problem, *advice;
    } states[] = {
        [SL_COPY_UNKNOWN] =
            {"gets nothing from the owner",
             "check that both nodes run, reach each other, and list the same candidates and table"},
        [SL_COPY_INCOMPLETE] = {"is incomplete",
                                "wait for the transfer; if it does not end, write less often, or "
                                "check the standby's CPU load and its path to the owner"},
        [SL_COPY_NO_SPACE] = {"has no space for all keys",
                              "give all candidates the same table_max_keys and table_max_bytes"},
        [SL_COPY_BEHIND] =
            {"is more than a second behind",
             "write less often, or raise protocol.state_bandwidth_limit on the candidates"},
        [SL_COPY_SMALL_MTU] = {"is stuck, because the path from the owner drops large packets",
                               "raise the MTU between the candidates to at least 1280 bytes"},
    };
    const struct sl_group_config *group = &check->table->group;
    const uint32_t standby = find_lagging_standby(check->table);
    const uint64_t now_ns = check->alarms->now_ns;
    if (standby == group->candidate_count || check->watch->verified_ns == 0)
        check->watch->verified_ns = now_ns;
    if (now_ns - check->watch->verified_ns < LAG_NS) {
        sl_alarms_clear(check->alarms, SL_ALARM_TABLE_BEHIND, check->name);
        return;
    }
    const uint64_t state = check->table->status.copies[standby].state;
    sl_alarms_raise(check->alarms, SL_ALARM_TABLE_BEHIND, check->name, 0, states[state].advice,
                    "the copy of table '%s' on '%s' %s", check->name,
                    group->candidates[standby].name, states[state].problem);
}

static void report_lost_keys(const struct check *check)
{
    const struct sl_table_status *status = &check->table->status, *last = &check->watch->last;
    struct sl_table_watch *watch = check->watch;
    if (status->unverified_terms > last->unverified_terms)
        sl_alarms_raise(check->alarms, SL_ALARM_TABLE_KEYS_LOST, check->name, LOSS_NS,
                        "missing keys return with any candidate that still has them; to avoid "
                        "this, run `starling maintenance --check` before each restart",
                        "this node took over table '%s' with %" PRIu64
                        " keys but without a verified copy, so others may be missing",
                        check->name, status->unverified_keys);
    if (status->dropped_keys <= last->dropped_keys)
        return;
    if (check->alarms->now_ns - watch->dropped_ns >= LOSS_NS)
        watch->recently_dropped_keys = 0;
    watch->recently_dropped_keys += status->dropped_keys - last->dropped_keys;
    watch->dropped_ns = check->alarms->now_ns;
    sl_alarms_raise(check->alarms, SL_ALARM_TABLE_KEYS_LOST, check->name, LOSS_NS,
                    "expect those sessions to fail, and raise table_max_keys and table_max_bytes "
                    "on all candidates",
                    "table '%s' had no space for %" PRIu64 " keys of a copy that returned",
                    check->name, watch->recently_dropped_keys);
}

static void report_full_table(const struct check *check)
{
    const struct sl_table_status *status = &check->table->status;
    const struct sl_limit_usage keys = {status->keys, status->max_keys},
                                bytes = {status->bytes, status->max_bytes};
    const bool is_keys = keys.used * bytes.max >= bytes.used * keys.max;
    const bool has_rejected =
        sl_refusal_watch_poll(&check->watch->rejections, status->rejected_writes,
                              check->alarms->now_ns) > 0;
    const struct sl_limit_usage usage = is_keys ? keys : bytes;
    if (!has_rejected && !sl_limit_is_near(usage)) {
        sl_alarms_clear(check->alarms, SL_ALARM_TABLE_FULL, check->name);
        return;
    }
    sl_alarms_raise(check->alarms, SL_ALARM_TABLE_FULL, check->name, 0,
                    is_keys ? "raise table_max_keys on all candidates, or delete idle keys sooner"
                            : "raise table_max_bytes on all candidates, or delete idle keys sooner",
                    "table '%s' %s its quota of %" PRIu64 " %s", check->name,
                    has_rejected              ? "has rejected writes at"
                    : usage.used >= usage.max ? "has reached"
                                              : "has nearly reached",
                    usage.max, is_keys ? "keys" : "bytes");
}

static void report_overload(const struct check *check)
{
    if (check->table->status.throttled_writes > check->watch->last.throttled_writes)
        sl_alarms_raise(
            check->alarms, SL_ALARM_TABLE_OVERLOADED, check->name, SL_REFUSAL_NS,
            "write less often, or raise protocol.state_bandwidth_limit on all "
            "candidates; if that is not reached, check the standbys' CPU load and paths",
            "writes to table '%s' wait or fail, because no standby can keep up", check->name);
}

static void report_unequal_quotas(const struct check *check)
{
    const struct sl_node_table *table = check->table;
    for (uint32_t i = 0; i < table->group.candidate_count; i++) {
        const struct sl_table_quota *quota = &table->quotas[i];
        if (quota->max_keys == 0 || (quota->max_keys == table->status.max_keys &&
                                     quota->max_bytes == table->status.max_bytes))
            continue;
        sl_alarms_raise(check->alarms, SL_ALARM_TABLE_MISMATCH, check->name, 0,
                        "give all candidates the same table_max_keys and table_max_bytes",
                        "table '%s' has a quota of %" PRIu64 " keys and %" PRIu64
                        " bytes here, but of %" PRIu64 " and %" PRIu64 " on '%s'",
                        check->name, table->status.max_keys, table->status.max_bytes,
                        quota->max_keys, quota->max_bytes, table->group.candidates[i].name);
        return;
    }
    sl_alarms_clear(check->alarms, SL_ALARM_TABLE_MISMATCH, check->name);
}

static void forget_table(struct sl_alarms *alarms, struct sl_table_watch *watch)
{
    static const enum sl_alarm_kind kinds[] = {SL_ALARM_TABLE_BEHIND, SL_ALARM_TABLE_FULL,
                                               SL_ALARM_TABLE_MISMATCH};
    for (size_t i = 0; i < SL_COUNT_OF(kinds); i++)
        sl_alarms_clear(alarms, kinds[i], watch->name);
    *watch = (struct sl_table_watch){};
}

static void forget_removed_tables(struct sl_monitor *m, const struct sl_node_table *tables,
                                  uint32_t count)
{
    for (auto watch = m->lease.tables + 0; watch < m->lease.tables + SL_TABLES_MAX; watch++) {
        bool exists = false;
        for (uint32_t i = 0; i < count; i++)
            exists |= strcmp(watch->name, tables[i].group.table) == 0;
        if (!exists && watch->name[0] != '\0')
            forget_table(&m->reporter->alarms, watch);
    }
}

/* Return the table's entry, or else a free one, or else the last. */
static struct sl_table_watch *find_watch(struct sl_monitor *m, const char *name)
{
    struct sl_table_watch *found = &m->lease.tables[SL_TABLES_MAX - 1];
    for (auto watch = m->lease.tables + 0; watch < m->lease.tables + SL_TABLES_MAX; watch++) {
        if (strcmp(watch->name, name) == 0)
            return watch;
        if (watch->name[0] == '\0')
            found = watch;
    }
    strcpy(found->name, name);
    return found;
}

void sl_table_watch_poll(struct sl_monitor *m)
{
    struct sl_node_table tables[SL_TABLES_MAX];
    const uint32_t count = sl_engine_list_tables(m->reader.engine, tables);
    forget_removed_tables(m, tables, count);
    for (uint32_t i = 0; i < count; i++) {
        const char *name = tables[i].group.table;
        const struct check check = {&m->reporter->alarms, &tables[i], find_watch(m, name), name};
        report_lagging_standby(&check);
        report_lost_keys(&check);
        report_full_table(&check);
        report_overload(&check);
        report_unequal_quotas(&check);
        check.watch->last = tables[i].status;
    }
}
