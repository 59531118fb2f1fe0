/* SPDX-License-Identifier: BSD-3-Clause */
/* Ties the leases to the engine: setup, its hooks, and the host's reports of blockers. */
#include <errno.h>

#include "lib/failover/lease/lease_private.h"
#include "lib/failover/tables/table_state.h"
#include "lib/gossip/detect/probe.h"
#include "lib/host/service.h"

enum { UPDATE_TIMER, LISTING_TIMER, TIMER_COUNT };

/* ---- Setup and commands ---- */

/*
 * Choose a new instance ID, so that votes granted to this node's previous run do not count. As a
 * voter, grant no votes until those that the previous run may have granted have expired. Wait as
 * long before serving without a majority, because the voters' addresses may not be known yet.
 */
static void start_instance(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    sl_random_reseed(&e->random, lease->now_ns ^ e->wall_us);
    lease->instance_id = sl_random_next(&e->random);
    lease->started_ns = lease->now_ns;
    lease->vote_table.ready_ns = lease->now_ns + SL_LEASE_WAIT_NS;
    SL_FOR_EACH_GROUP (group, lease)
        group->listen_ns = lease->vote_table.ready_ns;
    lease->must_send_ask = true;
}

static void start_module(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    if (lease == NULL)
        return;
    sl_module_timer_init(&lease->timer, SL_MODULE_lease, UPDATE_TIMER);
    sl_module_timer_init(&lease->listing_timer, SL_MODULE_lease, LISTING_TIMER);
    const struct sl_failover_config *config = e->config.failover;
    SL_ASSERT(config->read_clock != NULL && config->group_count <= SL_GROUPS_MAX);
    lease->current = *config;
    lease->current.groups = lease->configs;
    lease->current.group_count = 0;
    lease->config = &lease->current;
    sl_lease_read_clock(lease);
    lease->duration_ns = sl_lease_duration_ns(&e->config);
    start_instance(e);
    sl_voters_set(e, &config->voters);
    sl_groups_start(e, config, lease->initial_memory);
}

/*
 * Time that a switch port may need to forward after carrier returns. Until then, probes are lost.
 */
#define LINK_SETTLE_NS (1500 * SL_MILLISECOND_NS)

static void set_blocker(const struct sl_engine *e, struct sl_group *group, uint32_t reason,
                        bool is_set)
{
    const struct sl_lease *lease = e->lease;
    if ((group->blockers >> reason & 1) == is_set)
        return;
    if (reason == SL_GROUP_BLOCKER_NO_CARRIER && !is_set)
        group->listen_ns =
            SL_MAX(group->listen_ns, lease->now_ns + LINK_SETTLE_NS + lease->duration_ns);
    if (reason == SL_GROUP_BLOCKER_NO_GATEWAY && is_set)
        sl_tracking_record_loss(e, group);
    else if (reason == SL_GROUP_BLOCKER_NO_GATEWAY)
        group->probe.silent_since_ns = lease->now_ns;
    group->blockers ^= 1u << reason;
}

int sl_ownership_set_blocker(struct sl_engine *e, uint64_t now_ns, const void *arguments,
                             uint32_t bytes)
{
    const struct sl_owner_blocker *blocker = arguments;
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    const uint32_t count = e->lease->config->group_count;
    if (bytes != sizeof(*blocker) || blocker->reason < SL_GROUP_BLOCKER_NO_CARRIER ||
        blocker->reason > SL_GROUP_BLOCKER_APPLICATION ||
        (blocker->group >= count && blocker->group != SL_GROUP_ALL))
        return -EINVAL;
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (blocker->group == sl_lease_group_index(e->lease, group) ||
            blocker->group == SL_GROUP_ALL)
            set_blocker(e, group, blocker->reason, blocker->is_present);
    }
    sl_lease_update(e);
    return 0;
}

int sl_ownership_reemit_acquired(struct sl_engine *e, uint64_t now_ns, const void *group,
                                 uint32_t bytes)
{
    const uint32_t *index = group;
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    SL_ASSERT(bytes == sizeof(*index) && *index < SL_GROUPS_MAX);
    sl_group_reemit_acquired(e, &e->lease->groups[*index]);
    return 0;
}

int sl_ownership_report_snapshot(struct sl_engine *e, uint64_t now_ns, const void *none,
                                 uint32_t bytes)
{
    (void)none;
    (void)bytes;
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    struct sl_lease *lease = e->lease;
    for (uint32_t i = 0; i < lease->config->group_count; i++) {
        if (sl_group_is_wanted(&lease->groups[i]))
            sl_group_release(e, &lease->groups[i], SL_GROUP_REASON_EXPIRED);
    }
    for (uint32_t i = 0; i < lease->voter_count; i++)
        lease->voters[i].ask_sent_ns = 0;
    start_instance(e);
    sl_copies_renew_runs(e);
    sl_lease_update(e);
    return 0;
}

/* ---- the module ---- */

static int check_config(const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    return config->failover != NULL ? sl_lease_check_config(config, NULL, errbuf, errbuf_size) : 0;
}

static uint32_t count_timers(const struct sl_config *config)
{
    return config->failover != NULL ? TIMER_COUNT + 1 : 0; /* one more is for the tables */
}

static bool create_module(struct sl_engine *e, struct sl_arena *arena,
                          const struct sl_items_shared *shared)
{
    (void)shared;
    if (e->config.failover == NULL)
        return true;
    e->lease = sl_arena_alloc(arena, 1, sizeof(*e->lease));
    return sl_copies_create(e, arena) && e->lease != NULL;
}

static void on_timer(struct sl_engine *e, uint32_t index)
{
    if (index == UPDATE_TIMER || sl_listings_update(e))
        sl_lease_update(e);
}

/*
 * GRANTs to an unvalidated address are shortened and rate-limited, and a dead member cannot fetch a
 * table. A PING ends either condition sooner than routine probes would.
 */
static void probe_requester(struct sl_engine *e, uint64_t id)
{
    uint64_t word;
    const uint32_t slot = sl_view_find(e->view, id, &word);
    if (slot == SL_SLOT_NONE)
        return;
    sl_probe_validate_address(e, slot);
    if (sl_word_status(word) == SL_DEAD && sl_engine_has_tables(e))
        (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, word);
}

/* Consume a lease frame, or return false for any other frame. */
static bool handle_frame(struct sl_engine *e, const struct sl_input *input)
{
    if (!sl_is_lease_record(input->records, input->records_bytes))
        return false;
    if (sl_lease_handle_input(e, input))
        probe_requester(e, input->header.sender_id);
    return true;
}

static void on_member_changed(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    if (e->lease == NULL || word == 0)
        return;
    sl_name_keys_record(e, sl_view_slot_id(e->view, slot));
    sl_voters_handle_member_change(e, sl_view_slot_id(e->view, slot));
    if (sl_word_is_live(word) != sl_word_is_live(previous))
        sl_listings_mark_member(e, sl_view_slot_id(e->view, slot));
    if (word == previous || sl_word_status(word) != SL_LEFT)
        return;
    const struct sl_contender *contender =
        sl_contenders_find(e->lease, sl_view_slot_id(e->view, slot));
    if (sl_contender_has_departed(e, contender))
        sl_contenders_handle_roles(e, contender);
    /* An owner sends FREE only to the candidates that it lists, so poll the voters. */
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (group->state != SL_GROUP_STANDBY ||
            group->report.owner_id != sl_view_slot_id(e->view, slot))
            continue;
        e->lease->repeats = SL_LEASE_SENDS;
        sl_timer_set(&e->timers, &e->lease->timer, e->now_ns);
    }
}

/* Update the SL_GROUP_REASON_UNREACHABLE blocker, and reevaluate which groups this node may own. */
static void on_eligibility_changed(struct sl_engine *e)
{
    if (e->lease == NULL)
        return;
    SL_FOR_EACH_GROUP (group, e->lease)
        set_blocker(e, group, SL_GROUP_REASON_UNREACHABLE, e->stats.unreachable != 0);
    sl_lease_update(e);
}

static int poll_drain(struct sl_engine *e, const struct sl_service_command *command)
{
    const int result = sl_drain_request(e, command);
    if (result != -EINPROGRESS)
        return result == -EAGAIN ? -EINPROGRESS : result;
    sl_lease_update(e);
    return sl_drain_get_result(e);
}

/*
 * Before a guarded drain or maintenance, return -EINPROGRESS until other candidates serve this
 * node's groups, or the error of the guard (service.h). Return 0 if the announcement may proceed.
 */
static int prepare_service(struct sl_engine *e, uint64_t now_ns,
                           const struct sl_service_command *command)
{
    if (e->phase >= SL_PHASE_LEAVING || !sl_lease_begin_command(e, now_ns))
        return 0;
    struct sl_lease *lease = e->lease;
    const bool is_guarded =
        command->guard != SL_GUARD_OFF && command->service != SL_SERVICE_SERVING;
    if (sl_lease_is_stopping(lease))
        return is_guarded ? -ESHUTDOWN : 0;
    const int result = is_guarded ? poll_drain(e, command) : 0;
    if (result != -EINPROGRESS && lease->drain.phase != SL_DRAIN_IDLE) {
        lease->drain.phase = SL_DRAIN_IDLE;
        /*
         * Defer the lease update to a timer, so that it runs after the caller has announced the new
         * service state.
         */
        sl_timer_set(&e->timers, &lease->timer, e->now_ns);
    }
    return result;
}

/* Return true if a vote release or a HANDOVER has yet to be delivered. */
static bool delays_leave(const struct sl_engine *e)
{
    return e->lease != NULL && (e->lease->repeats > 0 || e->lease->handover_ns != 0);
}

const struct sl_module sl_lease_module = {
    .check = check_config,
    .count_timers = count_timers,
    .create = create_module,
    .start = start_module,
    .fire = on_timer,
    .consume_frame = handle_frame,
    .rejects_claim = sl_name_keys_reject_claim,
    .forget_name = sl_name_keys_forget,
    .key_changed = sl_listings_handle_key_change,
    .member_changed = on_member_changed,
    .traffic_changed = on_eligibility_changed,
    .prepare_service = prepare_service,
    .delays_leave = delays_leave,
};
