/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/bfd/mailbox.h"

#include <errno.h>
#include <string.h>

#include "lib/base/slot_map.h"

/* ---- Seqlock ---- */

/*
 * Return true if the copy is consistent. Words are stored with release ordering, so a reader that
 * sees a new word also sees the version change.
 */
static bool seqlock_try_read(const uint64_t *version, const uint64_t *words, void *out,
                             size_t count)
{
    uint64_t before = __atomic_load_n(version, __ATOMIC_ACQUIRE), word;
    for (size_t i = 0; i < count; i++) {
        word = __atomic_load_n(&words[i], __ATOMIC_ACQUIRE);
        memcpy((uint8_t *)out + i * sizeof(word), &word, sizeof(word));
    }
    return before % 2 == 0 && __atomic_load_n(version, __ATOMIC_RELAXED) == before;
}

static void seqlock_write(uint64_t *version, uint64_t *words, const void *value, size_t count)
{
    uint64_t before = *version, word;
    __atomic_store_n(version, before + 1, __ATOMIC_RELAXED);
    for (size_t i = 0; i < count; i++) {
        memcpy(&word, (const uint8_t *)value + i * sizeof(word), sizeof(word));
        __atomic_store_n(&words[i], word, __ATOMIC_RELEASE);
    }
    __atomic_store_n(version, before + 2, __ATOMIC_RELEASE);
}

#define WORDS(type) ((sizeof(type) + 7) / 8)

union request {
    struct sl_bfd_config config;
    uint64_t words[WORDS(struct sl_bfd_config)];
};

union report {
    struct sl_bfd_report report;
    uint64_t words[WORDS(struct sl_bfd_report)];
};

struct slot {
    uint64_t request_version; /* seqlock, written by the configuring thread */
    union request request;
    uint64_t report_version; /* seqlock, written by the session thread */
    union report report;
};

/* ---- SPSC queue of changed slots ---- */

/* A slot is queued at most once, so the queue cannot overflow. */
struct queue {
    uint32_t *slots;
    uint32_t mask;
    bool *is_queued; /* indexed by slot; written by both threads */
    uint32_t head __attribute__((aligned(SL_CACHE_LINE))); /* written by the producer */
    uint32_t tail __attribute__((aligned(SL_CACHE_LINE))); /* private to the consumer */
};

static void queue_create(struct queue *q, struct sl_arena *arena, uint32_t capacity)
{
    uint32_t size = 1;
    while (size < capacity)
        size *= 2;
    q->slots = sl_arena_alloc(arena, size, sizeof(q->slots[0]));
    q->is_queued = sl_arena_alloc(arena, capacity, sizeof(q->is_queued[0]));
    q->mask = size - 1;
}

static void queue_push(struct queue *q, uint32_t slot)
{
    if (__atomic_exchange_n(&q->is_queued[slot], true, __ATOMIC_ACQ_REL))
        return;
    q->slots[q->head & q->mask] = slot;
    __atomic_store_n(&q->head, q->head + 1, __ATOMIC_RELEASE);
}

/* Clears is_queued before the caller reads the slot, so that no later write is missed. */
static bool queue_pop(struct queue *q, uint32_t *slot)
{
    if (q->tail == __atomic_load_n(&q->head, __ATOMIC_ACQUIRE))
        return false;
    *slot = q->slots[q->tail++ & q->mask];
    (void)__atomic_exchange_n(&q->is_queued[*slot], false, __ATOMIC_ACQ_REL);
    return true;
}

struct sl_bfd_mailbox {
    struct sl_wake *wake;
    /* Maps discriminators to slots. Private to the configuring thread. */
    struct sl_slot_map map;
    struct slot *slots;
    struct queue requests, changes;
};

struct sl_bfd_mailbox *sl_bfd_mailbox_create(struct sl_arena *arena, uint32_t capacity,
                                             struct sl_wake *wake)
{
    struct sl_bfd_mailbox dry, *b = sl_arena_alloc(arena, 1, sizeof(*b));
    struct sl_bfd_mailbox *out = b != NULL ? b : &dry;
    sl_slot_map_create(&out->map, arena, capacity);
    queue_create(&out->requests, arena, capacity);
    queue_create(&out->changes, arena, capacity);
    out->slots = sl_arena_alloc(arena, capacity, sizeof(out->slots[0]));
    out->wake = wake;
    return out->slots != NULL ? b : NULL;
}

/* ---- Configuring thread ---- */

static void post_request(struct sl_bfd_mailbox *mailbox, uint32_t slot,
                         const struct sl_bfd_config *config)
{
    union request one = {.config = *config};
    one.config.slot = slot;
    seqlock_write(&mailbox->slots[slot].request_version, mailbox->slots[slot].request.words,
                  one.words, WORDS(struct sl_bfd_config));
    queue_push(&mailbox->requests, slot);
}

int sl_bfd_mailbox_set_session(struct sl_bfd_mailbox *mailbox, const struct sl_bfd_config *config)
{
    if (!sl_bfd_config_is_valid(config))
        return -EINVAL;
    uint32_t slot = sl_slot_map_find(&mailbox->map, config->discriminator);
    if (slot == SL_ENTRY_NONE)
        slot = sl_slot_map_add(&mailbox->map, config->discriminator);
    if (slot == SL_ENTRY_NONE)
        return -ENOSPC;
    post_request(mailbox, slot, config);
    return 0;
}

void sl_bfd_mailbox_remove_session(struct sl_bfd_mailbox *mailbox, uint32_t discriminator)
{
    const struct sl_bfd_config none = {.discriminator = 0};
    uint32_t slot = sl_slot_map_find(&mailbox->map, discriminator);
    if (slot == SL_ENTRY_NONE)
        return;
    sl_slot_map_remove(&mailbox->map, slot);
    post_request(mailbox, slot, &none);
}

bool sl_bfd_mailbox_read_report(const struct sl_bfd_mailbox *mailbox, uint32_t discriminator,
                                struct sl_bfd_report *out)
{
    uint32_t slot = sl_slot_map_find(&mailbox->map, discriminator);
    if (slot == SL_ENTRY_NONE)
        return false;
    const struct slot *at = &mailbox->slots[slot];
    while (
        !seqlock_try_read(&at->report_version, at->report.words, out, WORDS(struct sl_bfd_report)))
        continue;
    return out->status.discriminator == discriminator;
}

bool sl_bfd_mailbox_next_changed(struct sl_bfd_mailbox *mailbox, uint32_t *discriminator)
{
    uint32_t slot;
    while (queue_pop(&mailbox->changes, &slot)) {
        *discriminator = mailbox->slots[slot].request.config.discriminator;
        if (*discriminator != 0)
            return true;
    }
    return false;
}

bool sl_bfd_mailbox_next_config(const struct sl_bfd_mailbox *mailbox, uint32_t slot,
                                struct sl_bfd_config *out)
{
    while (slot < mailbox->map.capacity && mailbox->slots[slot].request.config.discriminator == 0)
        slot++;
    if (slot >= mailbox->map.capacity)
        return false;
    *out = mailbox->slots[slot].request.config;
    return true;
}

/* ---- Session thread ---- */

/* Skip a slot that is being written, because the writer queues it again when it finishes. */
bool sl_bfd_mailbox_next_request(struct sl_bfd_mailbox *mailbox, struct sl_bfd_config *out)
{
    uint32_t slot;
    union request one;
    while (queue_pop(&mailbox->requests, &slot)) {
        const struct slot *at = &mailbox->slots[slot];
        if (!seqlock_try_read(&at->request_version, at->request.words, one.words,
                              WORDS(struct sl_bfd_config)))
            continue;
        *out = one.config;
        return true;
    }
    return false;
}

static void write_report(struct sl_bfd_mailbox *mailbox, uint32_t slot,
                         const struct sl_bfd_report *report)
{
    struct slot *at = &mailbox->slots[slot];
    seqlock_write(&at->report_version, at->report.words, report, WORDS(struct sl_bfd_report));
}

void sl_bfd_mailbox_write_report(struct sl_bfd_mailbox *mailbox, const struct sl_bfd_status *status,
                                 uint64_t now_ns, bool notify)
{
    struct sl_bfd_report report = mailbox->slots[status->slot].report.report;
    bool is_first = report.status.discriminator == 0;
    uint8_t before = is_first ? SL_BFD_DOWN : report.status.state;
    if (is_first || before != status->state)
        report.since_ns = now_ns;
    report.ups += status->state == SL_BFD_UP && before != SL_BFD_UP;
    report.downs += status->state != SL_BFD_UP && before == SL_BFD_UP;
    report.status = *status;
    write_report(mailbox, status->slot, &report);
    if (!notify)
        return;
    queue_push(&mailbox->changes, status->slot);
    sl_wake_signal(mailbox->wake);
}

void sl_bfd_mailbox_clear_report(struct sl_bfd_mailbox *mailbox, uint32_t slot)
{
    const struct sl_bfd_report none = {.since_ns = 0};
    write_report(mailbox, slot, &none);
}

void sl_bfd_mailbox_copy_report(struct sl_bfd_mailbox *mailbox, uint32_t from, uint32_t to)
{
    write_report(mailbox, to, &mailbox->slots[from].report.report);
}
