/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/kv/services.h"

#include <errno.h>
#include <stdio.h>

#include "lib/base/macros.h"
#include "lib/gossip/items/items_state.h"
#include "lib/gossip/kv/kv.h"
#include "lib/gossip/kv/pending.h"
#include "lib/gossip/member/merge.h"

#define WRITE_RETRY_NS (SL_SECOND_NS / 10) /* retry interval if the store is full */

bool sl_service_is_key(const char *key, uint32_t key_bytes)
{
    return key_bytes == sizeof(SL_SERVICE_KEY) - 1 && memcmp(key, SL_SERVICE_KEY, key_bytes) == 0;
}

/*
 * Parse the service key's value: the name of a state, optionally followed by a space and the failed
 * checks.
 */
static enum sl_service parse_service_state(const char *value, uint32_t value_bytes)
{
    const char *space = memchr(value, ' ', value_bytes);
    if (space != NULL)
        value_bytes = (uint32_t)(space - value);
    for (int s = 0; s < SL_SERVICE_COUNT; s++) {
        const char *name = sl_service_name((enum sl_service)s);
        if (strlen(name) == value_bytes && memcmp(name, value, value_bytes) == 0)
            return (enum sl_service)s;
    }
    return SL_SERVICE_SERVING; /* unknown state from a newer version */
}

/* Maintenance suspends failure detection, so it must have a time limit. */
bool sl_service_is_valid_record(const struct sl_state_record *record)
{
    if (record->has_ttl)
        return record->left_ms * SL_MILLISECOND_NS <= SL_MAINTENANCE_NS_MAX;
    return parse_service_state(record->text + record->key_bytes, record->value_bytes) !=
           SL_SERVICE_MAINTENANCE;
}

/* The reasons for which this node is out of service, as described in struct sl_engine. */
struct absence {
    uint64_t window_end_ns, drain_end_ns;
    bool is_drained;
};

static struct absence load_absence(const struct sl_engine *e)
{
    return (struct absence){__atomic_load_n(&e->window_end_ns, __ATOMIC_RELAXED),
                            __atomic_load_n(&e->drain_end_ns, __ATOMIC_RELAXED),
                            __atomic_load_n(&e->is_drained, __ATOMIC_RELAXED)};
}

/* Return this node's state at a given time, apart from health checks, and how long it lasts. */
static struct sl_service_command state_at(struct absence absence, uint64_t at_ns)
{
    if (at_ns < absence.window_end_ns)
        return (struct sl_service_command){.service = SL_SERVICE_MAINTENANCE,
                                           .for_ns = absence.window_end_ns - at_ns};
    if (absence.is_drained || absence.drain_end_ns == UINT64_MAX)
        return (struct sl_service_command){.service = SL_SERVICE_DRAINING};
    if (at_ns < absence.drain_end_ns)
        return (struct sl_service_command){.service = SL_SERVICE_DRAINING,
                                           .for_ns = absence.drain_end_ns - at_ns};
    return (struct sl_service_command){.service = SL_SERVICE_SERVING};
}

bool sl_service_drains_after_window(const struct sl_engine *e)
{
    const struct absence absence = load_absence(e);
    return state_at(absence, absence.window_end_ns).service == SL_SERVICE_DRAINING;
}

static void emit_service_event(struct sl_engine *e, uint32_t slot, enum sl_service service)
{
    const struct sl_event event = {
        .type = SL_EVENT_SERVICE_CHANGED,
        .id = sl_view_slot_id(e->view, slot),
        .word = sl_view_slot_word(e->view, slot),
        .cold = sl_view_cold_record(e->view, slot),
        .user = {.name = sl_service_name(service),
                 .name_bytes = (uint8_t)strlen(sl_service_name(service))},
    };
    e->host.event(e->host.context, &event);
}

static enum sl_service apply_health_checks(const struct sl_engine *e, enum sl_service service)
{
    if (service != SL_SERVICE_SERVING && service != SL_SERVICE_UNHEALTHY)
        return service;
    return e->checks.is_unhealthy ? SL_SERVICE_UNHEALTHY : SL_SERVICE_SERVING;
}

/*
 * Derive the service state from the member's ALIVE record, which can arrive before the service key.
 */
static uint8_t service_state_from_alive_record(const struct sl_engine *e, uint32_t slot)
{
    const bool was_in_maintenance =
        (e->services[slot] & ~SL_SERVICE_BY_CLAIM) == SL_SERVICE_MAINTENANCE;
    if (sl_member_has_field(e, slot, SL_FIELD_NOT_SERVING))
        return SL_SERVICE_BY_CLAIM |
               (was_in_maintenance ? SL_SERVICE_MAINTENANCE : SL_SERVICE_DRAINING);
    if (sl_member_has_field(e, slot, SL_FIELD_UNHEALTHY))
        return SL_SERVICE_BY_CLAIM | SL_SERVICE_UNHEALTHY;
    return SL_SERVICE_SERVING;
}

/*
 * Recompute whether the member is serving, draining, in maintenance, or unhealthy. by_key is the
 * state in its SL_SERVICE_KEY, or SL_SERVICE_SERVING if it has no such key.
 */
static void update_service_state(struct sl_engine *e, uint32_t slot, enum sl_service by_key)
{
    const uint8_t stored = e->services[slot];
    if (slot == e->self_slot)
        by_key = apply_health_checks(e, by_key);
    uint8_t entry = (uint8_t)by_key;
    if (by_key == SL_SERVICE_SERVING && slot != e->self_slot)
        entry = service_state_from_alive_record(e, slot);
    if (entry == stored)
        return;
    __atomic_store_n(&e->services[slot], entry, __ATOMIC_RELAXED);
    sl_engine_mark_member_dirty(e, slot);
    if (slot == e->self_slot)
        sl_pending_update_claim(e);
    if (!(entry & SL_SERVICE_BY_CLAIM))
        emit_service_event(e, slot, by_key);
}

/*
 * Enter the next state at once, so that the ALIVE record shows no gap between a window and a drain.
 * The timer rewrites the key, because the store cannot be written from its own callback.
 */
static void handle_own_key_expiry(struct sl_engine *e)
{
    const enum sl_service next = state_at(load_absence(e), e->now_ns).service;
    update_service_state(e, e->self_slot, next);
    if (next != SL_SERVICE_SERVING || e->checks.failed_names[0] != '\0') {
        e->is_service_key_stale = true;
        sl_timer_set(&e->timers, &e->pending.claim_timer, e->now_ns);
    }
}

void sl_service_handle_key_change(struct sl_engine *e, const struct sl_items_change *change)
{
    const char *value = change->cold->text + change->cold->key_bytes;
    const uint32_t slot = sl_view_find(e->view, change->cold->originator_id, NULL);
    /* Always signal a change, because the key's list of failed health checks may differ. */
    sl_engine_mark_changed(e, change->cold->originator_id);
    if (slot == SL_SLOT_NONE)
        return;
    if (change->type == SL_ITEMS_SET)
        update_service_state(e, slot, parse_service_state(value, change->cold->value_bytes));
    else if (slot == e->self_slot)
        handle_own_key_expiry(e);
    else
        update_service_state(e, slot, SL_SERVICE_SERVING);
}

void sl_service_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    if (word == 0) /* the member is being reaped, so reset its slot for reuse */
        __atomic_store_n(&e->services[slot], SL_SERVICE_SERVING, __ATOMIC_RELAXED);
    else if (e->services[slot] == SL_SERVICE_SERVING || e->services[slot] & SL_SERVICE_BY_CLAIM)
        update_service_state(e, slot, SL_SERVICE_SERVING);
}

static int write_service_key(struct sl_engine *e, uint64_t now_ns, struct sl_service_command state)
{
    struct sl_kv_write write = {.ttl_ns = state.for_ns, .key_bytes = sizeof(SL_SERVICE_KEY) - 1};
    const int bytes =
        snprintf(write.bytes, sizeof(write.bytes), SL_SERVICE_KEY "%s%s%s",
                 sl_service_name(apply_health_checks(e, state.service)),
                 e->checks.failed_names[0] != '\0' ? " " : "", e->checks.failed_names);
    write.value_bytes = (uint16_t)(bytes - write.key_bytes);
    return sl_kv_write(e, now_ns, &write);
}

static bool read_service_key(const struct sl_engine *e, uint64_t id, uint64_t now_ns,
                             struct sl_kv_item *item)
{
    return sl_engine_kv_store(e) != NULL &&
           sl_kv_get_member_key(sl_engine_kv_store(e), id, SL_SERVICE_KEY,
                                sizeof(SL_SERVICE_KEY) - 1, now_ns, item);
}

void sl_service_refresh(struct sl_engine *e)
{
    sl_pending_update_claim(e);
    if (!e->is_service_key_stale || e->phase >= SL_PHASE_LEAVING)
        return;
    const struct sl_service_command state = state_at(load_absence(e), e->now_ns);
    e->is_service_key_stale = write_service_key(e, e->now_ns, state) != 0;
    if (e->is_service_key_stale) {
        /*
         * The key could not be written, so retry later. Update the ALIVE record now, which is
         * enough to take this node out of rotation.
         */
        update_service_state(e, e->self_slot, state.service);
        sl_timer_set(&e->timers, &e->pending.claim_timer, e->now_ns + WRITE_RETRY_NS);
    }
}

int sl_service_set_check_results(struct sl_engine *e, uint64_t now_ns, const void *results,
                                 uint32_t bytes)
{
    if (bytes != sizeof(e->checks))
        return -EINVAL;
    if (sl_engine_kv_store(e) == NULL)
        return -EOPNOTSUPP;
    memcpy(&e->checks, results, bytes);
    e->now_ns = now_ns;
    /* Go down first, so that no claim shows a gap when a tag's failure becomes the node's. */
    if (e->checks.is_unhealthy && e->phase < SL_PHASE_LEAVING)
        update_service_state(e, e->self_slot, (enum sl_service)e->services[e->self_slot]);
    e->is_service_key_stale = true;
    sl_service_refresh(e);
    return 0;
}

int sl_service_set_failed_checks(struct sl_engine *e, uint64_t now_ns, const void *names,
                                 uint32_t bytes)
{
    struct sl_check_results results = {.is_unhealthy = bytes > 0};
    if (bytes >= sizeof(results.failed_names))
        return -EINVAL;
    memcpy(results.failed_names, names, bytes);
    return sl_service_set_check_results(e, now_ns, &results, sizeof(results));
}

struct sl_failed_tags sl_service_get_failed_tags(const struct sl_engine *e, uint64_t id)
{
    const uint32_t slot = sl_view_find(e->view, id, NULL);
    const struct sl_cold *cold = slot != SL_SLOT_NONE ? sl_view_cold_record(e->view, slot) : NULL;
    if (cold == NULL)
        return (struct sl_failed_tags){.count = 0};
    const struct sl_identity identity = sl_cold_identity(cold);
    return sl_identity_failed_tags(&identity);
}

void sl_service_get_failed_checks(const struct sl_engine *e, uint64_t id, uint64_t now_ns,
                                  char names[SL_FAILED_CHECKS_SIZE])
{
    struct sl_kv_item item;
    names[0] = '\0';
    const bool is_healthy = sl_service_get_state(e, id) == SL_SERVICE_SERVING &&
                            sl_service_get_failed_tags(e, id).count == 0;
    if (is_healthy || !read_service_key(e, id, now_ns, &item))
        return;
    item.value[item.value_bytes] = '\0';
    const char *space = strchr((const char *)item.value, ' ');
    if (space != NULL)
        snprintf(names, SL_FAILED_CHECKS_SIZE, "%s", space + 1);
}

static int publish_absence(struct sl_engine *e, uint64_t now_ns, struct absence absence)
{
    const int error = write_service_key(e, now_ns, state_at(absence, now_ns));
    if (error != 0)
        return error;
    __atomic_store_n(&e->window_end_ns, absence.window_end_ns, __ATOMIC_RELAXED);
    __atomic_store_n(&e->drain_end_ns, absence.drain_end_ns, __ATOMIC_RELAXED);
    __atomic_store_n(&e->is_drained, absence.is_drained, __ATOMIC_RELAXED);
    return 0;
}

int sl_service_set_policy_drain(struct sl_engine *e, bool is_drained)
{
    struct absence absence = load_absence(e);
    absence.is_drained = is_drained;
    return is_drained == e->is_drained ? 0 : publish_absence(e, e->now_ns, absence);
}

/* A maintenance window replaces only an earlier window. The other commands replace everything. */
static struct absence apply_command(struct absence earlier, uint64_t now_ns,
                                    const struct sl_service_command *command)
{
    /* A TTL counts from the start of a millisecond, and the key must not expire before its state.
     */
    const uint64_t start_ns = now_ns - now_ns % SL_MILLISECOND_NS;
    const uint64_t end_ns = command->for_ns != 0 ? start_ns + command->for_ns : UINT64_MAX;
    if (command->service != SL_SERVICE_MAINTENANCE)
        return (struct absence){.drain_end_ns =
                                    command->service == SL_SERVICE_DRAINING ? end_ns : 0};
    if (command->for_ns == 0)
        return (struct absence){start_ns + SL_MAINTENANCE_NS_DEFAULT, end_ns, earlier.is_drained};
    return (struct absence){end_ns, earlier.drain_end_ns, earlier.is_drained};
}

int sl_service_announce(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_service_command *command = arguments;
    if (bytes != sizeof(*command) || command->service >= SL_SERVICE_UNHEALTHY ||
        command->for_ns > SL_MAINTENANCE_NS_MAX)
        return -EINVAL;
    SL_MODULES_WITH (sl_modules, prepare_service, m) {
        const int error = m->prepare_service(e, now_ns, command);
        if (error != 0)
            return error;
    }
    if (command->guard == SL_GUARD_ONLY)
        return 0;
    return publish_absence(e, now_ns, apply_command(load_absence(e), now_ns, command));
}

enum sl_service sl_service_get_state(const struct sl_engine *e, uint64_t id)
{
    uint32_t slot = sl_view_find(e->view, id, NULL);
    return slot == SL_SLOT_NONE
               ? SL_SERVICE_SERVING
               : (enum sl_service)(__atomic_load_n(&e->services[slot], __ATOMIC_RELAXED) &
                                   (SL_SERVICE_BY_CLAIM - 1));
}
