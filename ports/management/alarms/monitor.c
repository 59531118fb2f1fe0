/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/management/alarms/monitor.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/host/clock_skew.h"
#include "lib/wire/frame.h"
#include "ports/management/alarms/certificate_watch.h"

/*
 * Poll interval for module alarms. It is under a second because a lease can be as short as 300
 * ms.
 */
#define MODULE_INTERVAL_NS (SL_SECOND_NS / 5)

bool sl_monitor_find_member(const struct sl_engine_reader *reader, uint64_t id, char *name)
{
    const struct sl_view *view = sl_engine_view(reader->engine);
    reader->rcu_online();
    const uint32_t slot = sl_view_find(view, id, NULL);
    const struct sl_cold *cold = slot != SL_SLOT_NONE ? sl_view_cold_record(view, slot) : NULL;
    if (cold != NULL && name != NULL)
        snprintf(name, SL_NAME_BYTES_MAX + 1, "%.*s", cold->name_bytes, cold->text);
    reader->rcu_offline();
    return cold != NULL;
}

static void check_seeds(struct sl_monitor *m, uint64_t now_ns)
{
    struct sl_reporter *reporter = m->reporter;
    struct sl_seed_state states[SL_SEEDS_MAX];
    const struct sl_view_summary *view = sl_view_summary(sl_engine_view(m->reader.engine));
    const struct sl_engine_stats *stats = sl_engine_stats(m->reader.engine);
    const enum sl_phase phase = (enum sl_phase)__atomic_load_n(&stats->phase, __ATOMIC_RELAXED);
    const uint32_t count =
        m->joiner != NULL ? sl_resolver_get_seed_states(m->joiner->resolver, states) : 0;
    m->seeds.is_manual = m->joiner == NULL;
    m->seeds.key_id = reporter->key_id;
    m->seeds.has_key_mismatch = __atomic_load_n(&stats->key_mismatch, __ATOMIC_RELAXED) != 0;
    m->seeds.has_rejected_member = sl_engine_has_rejected_member(m->reader.engine);
    m->seeds.has_reply =
        __atomic_load_n(&stats->join_members, __ATOMIC_RELAXED) != 0 ||
        !(__atomic_load_n(&view->unsettled, __ATOMIC_RELAXED) & SL_UNSETTLED_JOINING);
    m->seeds.has_no_known_peers = reporter->has_no_peers && !reporter->all_peers_dead;
    m->seeds.receives_own_frames = reporter->drops.seen[SL_DROP_FROM_SELF] > 0;
    sl_seed_watch_poll(&m->seeds, &reporter->alarms, phase, count > 0 ? states : NULL, count,
                       now_ns);
    if (m->joiner != NULL)
        sl_joiner_set_isolated(m->joiner, reporter->has_no_peers);
}

/*
 * Raise an alarm if a missing signature may explain why no probes arrive. Members that require
 * signatures silently drop an unsigned ALIVE record, and never probe its sender.
 */
static void check_own_signature(const struct sl_engine *engine, struct sl_alarms *alarms)
{
    if (sl_alarms_is_active(alarms, SL_ALARM_INBOUND_BLOCKED) &&
        sl_engine_is_unsigned_among_signers(engine))
        sl_alarms_raise(alarms, SL_ALARM_SIGNING_INCOMPLETE, "self", 0,
                        "give this node a signing key (`starling cert keygen`), and a certificate "
                        "if the cluster has an authority; for starlingd, set security.signing = on",
                        "this node lacks the signature or certificate that other members have, so "
                        "they may reject this node");
    else
        sl_alarms_clear(alarms, SL_ALARM_SIGNING_INCOMPLETE, "self");
}

static void check_clock_skew(const struct sl_engine_reader *reader, struct sl_alarms *alarms)
{
    struct sl_clock_skew skew;
    reader->rcu_online();
    const bool is_skewed = sl_engine_find_clock_skew(reader->engine, alarms->now_ns, &skew);
    reader->rcu_offline();
    if (!is_skewed) {
        sl_alarms_clear(alarms, SL_ALARM_CLOCK_SKEW, "");
        return;
    }
    sl_alarms_raise(alarms, SL_ALARM_CLOCK_SKEW, "", 0,
                    "synchronize the clocks of both hosts, for example with chrony",
                    "the clock of member '%s' is %lld s %s this node's, so %s", skew.name,
                    llabs(skew.offset_s), skew.offset_s > 0 ? "ahead of" : "behind",
                    reader->config->credentials != NULL
                        ? "signed events and keys with a TTL may be dropped as too old"
                        : "replay protection is weakened");
}

static void check_synchronization(const struct sl_engine_reader *reader, struct sl_alarms *alarms)
{
    static const struct {
        const char *reason, *advice;
    } causes[] = {
        [SL_LAG_STORE_FULL] = {"they do not fit its store",
                               "delete keys, or raise protocol.max_kv_keys on every node"},
        [SL_LAG_SIGNATURES] = {"it cannot verify their signatures fast enough",
                               "update keys less often; a higher bandwidth limit does not help"},
        [SL_LAG_OWN_LIMIT] = {"it is at its bandwidth limit",
                              "update keys less often, or raise protocol.state_bandwidth_limit on "
                              "this node"},
        [SL_LAG_OTHER_ZONE] = {"they arrive slowly from another zone",
                               "check the link between the zones for congestion, loss, and a small "
                               "MTU; update keys less often, or add capacity"},
        [SL_LAG_SAME_ZONE] = {"its peers deliver them slowly",
                              "check all nodes for the state-throttled and pmtu-reduced "
                              "alarms, and the network for loss"},
    };
    enum sl_lag_cause cause;
    const uint64_t writer_id = sl_engine_awaited_writer(reader->engine, &cause);
    char name[SL_NAME_BYTES_MAX + 1];
    if (writer_id == 0 || !sl_monitor_find_member(reader, writer_id, name))
        sl_alarms_clear(alarms, SL_ALARM_STATE_INCOMPLETE, "");
    else
        sl_alarms_raise(alarms, SL_ALARM_STATE_INCOMPLETE, "", 0, causes[cause].advice,
                        "this node's copies of the keys of member '%s' are stale or missing, "
                        "because %s",
                        name, causes[cause].reason);
}

/*
 * Return true and advance *due_ns if the deadline has passed. Deadlines are whole intervals after
 * startup, so that a late poll does not delay the next one.
 */
static bool advance_deadline_if_due(const struct sl_monitor *m, uint64_t *due_ns,
                                    uint64_t interval_ns, uint64_t now_ns)
{
    if (now_ns < *due_ns)
        return false;
    *due_ns = now_ns + interval_ns - (now_ns - m->reporter->started_ns) % interval_ns;
    return true;
}

#define POLL_MODULE(name) sl_##name##_watch_poll(m);

void sl_monitor_poll(struct sl_monitor *m, uint64_t now_ns, uint64_t unix_time_ns)
{
    struct sl_alarms *alarms = &m->reporter->alarms;
    sl_census_update(m->census, &m->reader);
    m->reporter->lacks_signature = sl_engine_is_unsigned_among_signers(m->reader.engine);
    m->reporter->is_rejected = sl_engine_is_rejected(m->reader.engine);
    m->reporter->is_backlog_blocked = sl_engine_is_backlog_blocked(m->reader.engine);
    sl_reporter_poll(m->reporter, now_ns, unix_time_ns);
    sl_reporter_report_missing_tags(m->reporter, m->census->overdue);
    sl_setup_watch_report(&m->census->setup, alarms);
    check_own_signature(m->reader.engine, alarms);
    if (advance_deadline_if_due(m, &m->modules_due_ns, MODULE_INTERVAL_NS, now_ns)) {
        SL_MONITOR_MODULES(POLL_MODULE)
    }
    if (!advance_deadline_if_due(m, &m->checks_due_ns, SL_SECOND_NS, now_ns))
        return;
    sl_certificate_watch_poll(alarms, sl_engine_certificate_status(m->reader.engine));
    check_clock_skew(&m->reader, alarms);
    check_synchronization(&m->reader, alarms);
    sl_signing_mgr_poll(&m->signing, &m->reader, alarms);
    /*
     * Use the scheduled time instead of now_ns, so that poll jitter cannot extend the seed timeout
     * by a whole interval.
     */
    check_seeds(m, m->checks_due_ns);
}

void sl_monitor_report_key_file(struct sl_alarms *alarms, const char *error)
{
    if (error == NULL)
        sl_alarms_clear(alarms, SL_ALARM_KEY_FILE_INVALID, NULL);
    else
        sl_alarms_raise(alarms, SL_ALARM_KEY_FILE_INVALID, "", 0,
                        "fix the key file or replace it with a member's copy; until then, this "
                        "node keeps its current keys but would fail to restart",
                        "%s", error);
}

void sl_monitor_report_undersized_pools(struct sl_alarms *alarms, uint32_t outgrown_count)
{
    if (outgrown_count == 0)
        sl_alarms_clear(alarms, SL_ALARM_POOL_UNDERSIZED, NULL);
    else
        sl_alarms_raise(alarms, SL_ALARM_POOL_UNDERSIZED, "", 0,
                        "recreate the pool with a larger lookup table of the same size on all "
                        "nodes; resizing causes a one-time remapping of all hashes to members",
                        "a pool's load is uneven because its lookup table has fewer than four "
                        "entries per member");
}

void sl_monitor_report_failure(struct sl_alarms *alarms, const char *reason)
{
    sl_alarms_raise(
        alarms, SL_ALARM_NODE_FAILED, "", 0,
        "restart the application as soon as possible, because its member list is no longer updated",
        "this node has stopped after a fatal error: %.200s", reason);
}
