/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/kv/services.h"

#include <errno.h>

#include "lib/api/macros.h"
#include "lib/gossip/items/owned_state.h"
#include "lib/gossip/kv/pending.h"
#include "lib/gossip/kv/soft.h"
#include "lib/gossip/member/merge.h"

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

static void report(struct sl_engine *e, uint32_t slot, enum sl_service service)
{
    const struct sl_event event = {
        .type = SL_EVENT_DRAIN_CHANGED,
        .id = sl_view_slot_id(e->view, slot),
        .word = sl_view_slot_word(e->view, slot),
        .cold = sl_view_cold(e->view, slot),
        .user = {.name = sl_service_name(service),
                 .name_bytes = (uint8_t)strlen(sl_service_name(service))},
    };
    e->host.event(e->host.context, &event);
}

/* by_key: what the member's key says; SERVING if this node has none. */
static void update(struct sl_engine *e, uint32_t slot, enum sl_service by_key)
{
    const uint8_t held = e->services[slot];
    uint8_t entry = (uint8_t)by_key;
    if (by_key == SL_SERVICE_SERVING && slot != e->self_slot &&
        sl_member_has_field(e, slot, SL_FIELD_NOT_SERVING))
        entry = SL_SERVICE_BY_CLAIM | (held == SL_SERVICE_SERVING ? SL_SERVICE_DRAINING : held);
    if (entry == held)
        return;
    __atomic_store_n(&e->services[slot], entry, __ATOMIC_RELAXED);
    sl_engine_note_member(e, slot);
    if (slot == e->self_slot)
        sl_pending_claim_fire(e);
    if (!(entry & SL_SERVICE_BY_CLAIM))
        report(e, slot, by_key);
}

void sl_service_note(struct sl_engine *e, const struct sl_owned_change *news)
{
    const char *value = news->cold->text + news->cold->key_bytes;
    const uint32_t slot = sl_view_find(e->view, news->cold->owner_id, NULL);
    if (slot != SL_SLOT_NONE)
        update(e, slot,
               news->type == SL_OWNED_SET ? read(value, news->cold->value_bytes)
                                          : SL_SERVICE_SERVING);
}

void sl_service_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous)
{
    (void)previous;
    if (word == 0) /* the slot will be another member's */
        __atomic_store_n(&e->services[slot], SL_SERVICE_SERVING, __ATOMIC_RELAXED);
    else if (e->services[slot] == SL_SERVICE_SERVING || e->services[slot] & SL_SERVICE_BY_CLAIM)
        update(e, slot, SL_SERVICE_SERVING);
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
    SL_MODULES_WITH (sl_modules, prepare_service, m) {
        const int error = m->prepare_service(e, now_ns, command);
        if (error != 0)
            return error;
    }
    return sl_service_write(e, now_ns, command);
}

enum sl_service sl_service_of(const struct sl_engine *e, uint64_t id)
{
    uint32_t slot = sl_view_find(e->view, id, NULL);
    return slot == SL_SLOT_NONE
               ? SL_SERVICE_SERVING
               : (enum sl_service)(__atomic_load_n(&e->services[slot], __ATOMIC_RELAXED) &
                                   (SL_SERVICE_BY_CLAIM - 1));
}
