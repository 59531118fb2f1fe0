/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/bfd/mailbox.h"

#include <errno.h>
#include <string.h>

#include "lib/base/slot_map.h"

/* ---- values that one thread writes and another copies ---- */

/* Returns whether the copy is whole: the version is the same before and after, and even. A reader
 * that sees a new word sees the odd version too, because words are stored with release. */
static bool copy_out(const uint64_t *version, const uint64_t *words, void *out, size_t count)
{
    uint64_t before = __atomic_load_n(version, __ATOMIC_ACQUIRE), word;
    for (size_t i = 0; i < count; i++) {
        word = __atomic_load_n(&words[i], __ATOMIC_ACQUIRE);
        memcpy((uint8_t *)out + i * sizeof(word), &word, sizeof(word));
    }
    return before % 2 == 0 && __atomic_load_n(version, __ATOMIC_RELAXED) == before;
}

static void copy_in(uint64_t *version, uint64_t *words, const void *value, size_t count)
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

union wish {
    struct sl_bfd_config config;
    uint64_t words[WORDS(struct sl_bfd_config)];
};

union report {
    struct sl_bfd_report report;
    uint64_t words[WORDS(struct sl_bfd_report)];
};

struct place {
    uint64_t wish_version; /* writer of this and the wish: the thread that wants sessions */
    union wish wish;
    uint64_t report_version; /* writer of this and the report: the thread that runs sessions */
    union report report;
};

/* ---- places with news ---- */

/* Each place waits at most once, so there is always room. */
struct queue {
    uint32_t *places;
    uint32_t mask;
    bool *waits;                                            /* by place; both threads write */
    uint32_t added __attribute__((aligned(SL_CACHE_LINE))); /* writer: the thread that adds */
    uint32_t taken __attribute__((aligned(SL_CACHE_LINE))); /* used only by the thread that takes */
};

static void queue_create(struct queue *q, struct sl_arena *arena, uint32_t capacity)
{
    uint32_t size = 1;
    while (size < capacity)
        size *= 2;
    q->places = sl_arena_take(arena, size, sizeof(q->places[0]));
    q->waits = sl_arena_take(arena, capacity, sizeof(q->waits[0]));
    q->mask = size - 1;
}

static void queue_add(struct queue *q, uint32_t place)
{
    if (__atomic_exchange_n(&q->waits[place], true, __ATOMIC_ACQ_REL))
        return;
    q->places[q->added & q->mask] = place;
    __atomic_store_n(&q->added, q->added + 1, __ATOMIC_RELEASE);
}

/* A later write queues the place again. */
static bool queue_take(struct queue *q, uint32_t *place)
{
    if (q->taken == __atomic_load_n(&q->added, __ATOMIC_ACQUIRE))
        return false;
    *place = q->places[q->taken++ & q->mask];
    (void)__atomic_exchange_n(&q->waits[*place], false, __ATOMIC_ACQ_REL);
    return true;
}

struct sl_bfd_mailbox {
    struct sl_wake *wake;
    /* From discriminators to places; used by the thread that wants sessions. */
    struct sl_slot_map map;
    struct place *places;
    struct queue wishes, changes;
};

struct sl_bfd_mailbox *sl_bfd_mailbox_create(struct sl_arena *arena, uint32_t capacity,
                                             struct sl_wake *wake)
{
    struct sl_bfd_mailbox dry, *b = sl_arena_take(arena, 1, sizeof(*b));
    struct sl_bfd_mailbox *out = b != NULL ? b : &dry;
    sl_slot_map_create(&out->map, arena, capacity);
    queue_create(&out->wishes, arena, capacity);
    queue_create(&out->changes, arena, capacity);
    out->places = sl_arena_take(arena, capacity, sizeof(out->places[0]));
    out->wake = wake;
    return out->places != NULL ? b : NULL;
}

/* ---- the thread that wants sessions ---- */

static void wish(struct sl_bfd_mailbox *b, uint32_t place, const struct sl_bfd_config *config)
{
    union wish one = {.config = *config};
    one.config.place = place;
    copy_in(&b->places[place].wish_version, b->places[place].wish.words, one.words,
            WORDS(struct sl_bfd_config));
    queue_add(&b->wishes, place);
}

int sl_bfd_mailbox_set(struct sl_bfd_mailbox *b, const struct sl_bfd_config *config)
{
    if (!sl_bfd_config_is_valid(config))
        return -EINVAL;
    uint32_t place = sl_slot_map_find(&b->map, config->discriminator);
    if (place == SL_ENTRY_NONE)
        place = sl_slot_map_add(&b->map, config->discriminator);
    if (place == SL_ENTRY_NONE)
        return -ENOSPC;
    wish(b, place, config);
    return 0;
}

void sl_bfd_mailbox_remove(struct sl_bfd_mailbox *b, uint32_t discriminator)
{
    const struct sl_bfd_config none = {.discriminator = 0};
    uint32_t place = sl_slot_map_find(&b->map, discriminator);
    if (place == SL_ENTRY_NONE)
        return;
    sl_slot_map_remove(&b->map, place);
    wish(b, place, &none);
}

bool sl_bfd_mailbox_read(const struct sl_bfd_mailbox *b, uint32_t discriminator,
                         struct sl_bfd_report *out)
{
    uint32_t place = sl_slot_map_find(&b->map, discriminator);
    if (place == SL_ENTRY_NONE)
        return false;
    const struct place *at = &b->places[place];
    while (!copy_out(&at->report_version, at->report.words, out, WORDS(struct sl_bfd_report)))
        continue;
    return out->status.discriminator == discriminator;
}

bool sl_bfd_mailbox_next_changed(struct sl_bfd_mailbox *b, uint32_t *discriminator)
{
    uint32_t place;
    while (queue_take(&b->changes, &place)) {
        *discriminator = b->places[place].wish.config.discriminator;
        if (*discriminator != 0)
            return true;
    }
    return false;
}

bool sl_bfd_mailbox_next(const struct sl_bfd_mailbox *b, uint32_t place, struct sl_bfd_config *out)
{
    while (place < b->map.capacity && b->places[place].wish.config.discriminator == 0)
        place++;
    if (place >= b->map.capacity)
        return false;
    *out = b->places[place].wish.config;
    return true;
}

/* ---- the thread that runs sessions ---- */

/* If a configuration is being written, its place is queued again when the write is complete. */
bool sl_bfd_mailbox_next_wish(struct sl_bfd_mailbox *b, struct sl_bfd_config *out)
{
    uint32_t place;
    union wish one;
    while (queue_take(&b->wishes, &place)) {
        const struct place *at = &b->places[place];
        if (!copy_out(&at->wish_version, at->wish.words, one.words, WORDS(struct sl_bfd_config)))
            continue;
        *out = one.config;
        return true;
    }
    return false;
}

static void write_report(struct sl_bfd_mailbox *b, uint32_t place,
                         const struct sl_bfd_report *report)
{
    struct place *at = &b->places[place];
    copy_in(&at->report_version, at->report.words, report, WORDS(struct sl_bfd_report));
}

void sl_bfd_mailbox_write(struct sl_bfd_mailbox *b, const struct sl_bfd_status *status,
                          uint64_t now_ns, bool is_news)
{
    struct sl_bfd_report report = b->places[status->place].report.report;
    bool is_first = report.status.discriminator == 0;
    uint8_t before = is_first ? SL_BFD_DOWN : report.status.state;
    if (is_first || before != status->state)
        report.since_ns = now_ns;
    report.ups += status->state == SL_BFD_UP && before != SL_BFD_UP;
    report.downs += status->state != SL_BFD_UP && before == SL_BFD_UP;
    report.status = *status;
    write_report(b, status->place, &report);
    if (!is_news)
        return;
    queue_add(&b->changes, status->place);
    sl_wake_call(b->wake);
}

void sl_bfd_mailbox_clear(struct sl_bfd_mailbox *b, uint32_t place)
{
    const struct sl_bfd_report none = {.since_ns = 0};
    write_report(b, place, &none);
}

void sl_bfd_mailbox_copy(struct sl_bfd_mailbox *b, uint32_t from, uint32_t to)
{
    write_report(b, to, &b->places[from].report.report);
}
