/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/kv/services.h"

#include <errno.h>

#include "lib/gossip/items/owned_state.h"
#include "lib/gossip/kv/soft.h"
#include "lib/gossip/member/self.h"

bool sl_service_is_key(const char *key, uint32_t key_bytes)
{
    return key_bytes == sizeof(SL_SERVICE_KEY) - 1 && memcmp(key, SL_SERVICE_KEY, key_bytes) == 0;
}

static enum sl_service read(const char *value, uint32_t value_bytes)
{
    for (int s = 0; s < SL_SERVICE_COUNT; s++) {
        const char *name = sl_service_name((enum sl_service)s);
        if (strlen(name) == value_bytes && memcmp(name, value, value_bytes) == 0)
            return (enum sl_service)s;
    }
    return SL_SERVICE_SERVING; /* a service of a later version */
}

/* Nobody accuses a member in maintenance, so that must end. */
static bool is_valid(enum sl_service service, bool has_end, uint64_t for_ns)
{
    return has_end ? for_ns <= SL_MAINTENANCE_NS_MAX : service != SL_SERVICE_MAINTENANCE;
}

bool sl_service_keeps_limits(const struct sl_state_record *r)
{
    return is_valid(read(r->text + r->key_bytes, r->value_bytes), r->has_ttl,
                    r->left_ms * 1000000ull);
}

static bool claims_not_serving(const struct sl_engine *e, uint32_t slot)
{
    const struct sl_cold *cold = sl_view_cold(e->view, slot);
    if (cold == NULL || cold->fields_bytes == 0)
        return false;
    const struct sl_identity identity = sl_cold_identity(cold);
    return sl_identity_has_field(&identity, SL_FIELD_NOT_SERVING);
}

static void change(struct sl_engine *e, uint32_t slot, enum sl_service service)
{
    if (service == SL_SERVICE_SERVING && slot == e->self_slot) {
        sl_self_claim_not_serving(e, false);
    } else if (service == SL_SERVICE_SERVING && claims_not_serving(e, slot)) {
        __atomic_store_n(&e->services[slot], SL_SERVICE_BY_CLAIM, __ATOMIC_RELAXED);
        sl_engine_note_change(e);
        return;
    }
    __atomic_store_n(&e->services[slot], (uint8_t)service, __ATOMIC_RELAXED);
    sl_engine_note_change(e);
    const struct sl_event event = {
        .type = SL_EVENT_SERVICE,
        .id = sl_view_slot_id(e->view, slot),
        .word = sl_view_slot_word(e->view, slot),
        .cold = sl_view_cold(e->view, slot),
        .user = {.name = sl_service_name(service),
                 .name_bytes = (uint8_t)strlen(sl_service_name(service))},
    };
    e->host.event(e->host.context, &event);
}

/* ---- maintenance that has ended ---- */

#define LOOKS                4
/* On average each member is probed once per period, but chance may leave it out in some periods. */
#define PERIODS_UNTIL_PROBED 4

static uint64_t look_ns(const struct sl_engine *e)
{
    const struct sl_config *c = &e->config;
    return (PERIODS_UNTIL_PROBED * c->probe_period_ns + c->probe_tries * c->probe_try_interval_ns +
            c->probe_helper_rounds * c->probe_helper_wait_ns + c->suspicion_max_ns) /
           LOOKS;
}

static void await_looks(struct sl_engine *e, uint32_t slot)
{
    const uint8_t service = SL_SERVICE_MAINTENANCE | (LOOKS + 1) << SL_SERVICE_LOOKS_SHIFT;
    __atomic_store_n(&e->services[slot], service, __ATOMIC_RELAXED);
    if (!sl_timer_is_set(&e->service_timer))
        sl_timer_set(&e->timers, &e->service_timer, e->now_ns + look_ns(e));
}

void sl_service_fire(struct sl_engine *e)
{
    uint32_t waiting = 0, ended = 0;
    for (uint32_t slot = 0; slot < e->config.max_members && ended < SL_STEP_RECORDS_MAX; slot++) {
        if (e->services[slot] >> SL_SERVICE_LOOKS_SHIFT == 0)
            continue;
        const uint8_t left = (uint8_t)(e->services[slot] - (1 << SL_SERVICE_LOOKS_SHIFT));
        const bool is_over = left >> SL_SERVICE_LOOKS_SHIFT == 0;
        if (is_over)
            change(e, slot, SL_SERVICE_SERVING);
        else
            __atomic_store_n(&e->services[slot], left, __ATOMIC_RELAXED);
        ended += is_over;
        waiting += !is_over;
    }
    if (waiting > 0 || ended == SL_STEP_RECORDS_MAX)
        sl_timer_set(&e->timers, &e->service_timer, e->now_ns + look_ns(e));
}

/* ---- news ---- */

void sl_service_note(struct sl_engine *e, const struct sl_owned_change *news)
{
    bool is_set = news->type == SL_OWNED_SET;
    const char *value = news->cold->text + news->cold->key_bytes;
    enum sl_service service = is_set ? read(value, news->cold->value_bytes) : SL_SERVICE_SERVING;
    uint32_t slot = sl_view_find(e->view, news->cold->owner_id, NULL);
    if (slot == SL_SLOT_NONE || e->services[slot] == service)
        return;
    if (news->type == SL_OWNED_EXPIRED && e->services[slot] == SL_SERVICE_MAINTENANCE &&
        slot != e->self_slot)
        await_looks(e, slot);
    else
        change(e, slot, service);
}

void sl_service_observe_claim(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    if (e->services == NULL || word == 0 || sl_word_status(word) != SL_ALIVE)
        return;
    const uint8_t held = e->services[slot];
    if (held == SL_SERVICE_BY_CLAIM || (held == SL_SERVICE_SERVING && claims_not_serving(e, slot)))
        change(e, slot, SL_SERVICE_SERVING);
}

void sl_service_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    if (word == 0 && e->services != NULL) /* the slot will be another member's */
        __atomic_store_n(&e->services[slot], SL_SERVICE_SERVING, __ATOMIC_RELAXED);
}

int sl_service_write(struct sl_engine *e, uint64_t now_ns, const struct sl_service_command *command)
{
    const char *name = sl_service_name((enum sl_service)command->service);
    struct sl_soft_write write = {
        .ttl_ns = command->for_ns,
        .key_bytes = sizeof(SL_SERVICE_KEY) - 1,
        .value_bytes = (uint16_t)strlen(name),
    };
    memcpy(write.bytes, SL_SERVICE_KEY, write.key_bytes);
    memcpy(write.bytes + write.key_bytes, name, write.value_bytes);
    int error = sl_soft_write(e, now_ns, &write);
    if (error == 0)
        e->is_drained = false; /* a new announcement ends the automatic draining */
    return error;
}

int sl_service_announce(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_service_command *command = arguments;
    if (bytes != sizeof(*command) || command->service >= SL_SERVICE_COUNT ||
        !is_valid(command->service, command->for_ns != 0, command->for_ns))
        return -EINVAL;
    int error = sl_service_write(e, now_ns, command);
    const bool is_serving = command->service == SL_SERVICE_SERVING;
    if (error == 0 && (is_serving || e->phase < SL_PHASE_MEMBER))
        sl_self_claim_not_serving(e, !is_serving);
    return error;
}

enum sl_service sl_service_of(const struct sl_engine *e, uint64_t id)
{
    uint32_t slot = e->services == NULL ? SL_SLOT_NONE : sl_view_find(e->view, id, NULL);
    return slot == SL_SLOT_NONE
               ? SL_SERVICE_SERVING
               : (enum sl_service)(__atomic_load_n(&e->services[slot], __ATOMIC_RELAXED) &
                                   (SL_SERVICE_BY_CLAIM_BIT - 1));
}
