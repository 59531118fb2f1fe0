/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_providers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ports/os/allocate.h"
#include "ports/os/log.h"

static int log_no_memory(uint32_t capacity)
{
    SL_LOG(SL_LOG_ERROR, "cannot allocate memory for %u BFD sessions", capacity);
    return -ENOMEM;
}

static struct sl_bfd_mailbox *make_mailbox(uint32_t capacity, struct sl_wake *wake, void **memory)
{
    struct sl_arena arena = sl_arena_for_sizing();
    (void)sl_bfd_mailbox_create(&arena, capacity, wake);
    *memory = sl_arena_allocate(&arena);
    return sl_bfd_mailbox_create(&arena, capacity, wake);
}

int sl_bfd_providers_open(struct sl_bfd_providers *p, const struct sl_prefixes *by_gossip,
                          uint32_t capacity, struct sl_wake *wake)
{
    *p = (struct sl_bfd_providers){.by_gossip = by_gossip, .capacity = capacity};
    if (capacity == 0)
        return 0;
    p->packets = make_mailbox(capacity, wake, &p->memory[0]);
    p->members = make_mailbox(capacity, wake, &p->memory[1]);
    return p->packets != NULL && p->members != NULL ? 0 : log_no_memory(capacity);
}

int sl_bfd_providers_start(struct sl_bfd_providers *p, struct sl_runtime *runtime)
{
    if (p->members == NULL)
        return 0;
    int error = sl_bfd_gossip_open(&p->gossip, p->members, p->capacity, runtime);
    return error != 0 ? log_no_memory(p->capacity) : 0;
}

void sl_bfd_providers_close(struct sl_bfd_providers *p)
{
    sl_bfd_gossip_close(&p->gossip);
    free(p->memory[0]);
    free(p->memory[1]);
}

bool sl_bfd_providers_uses_gossip(const struct sl_bfd_providers *p, const uint8_t remote[16])
{
    return sl_prefixes_contain(p->by_gossip, remote);
}

/*
 * A session can switch between BFD packets and gossip, so first remove it from the mailbox that it
 * does not use.
 */
int sl_bfd_providers_set_session(struct sl_bfd_providers *p, const struct sl_bfd_config *config)
{
    bool by_gossip = sl_bfd_providers_uses_gossip(p, config->path.remote);
    sl_bfd_mailbox_remove_session(by_gossip ? p->packets : p->members, config->discriminator);
    p->is_due = true;
    return sl_bfd_mailbox_set_session(by_gossip ? p->members : p->packets, config);
}

void sl_bfd_providers_remove_session(struct sl_bfd_providers *p, uint32_t discriminator)
{
    sl_bfd_mailbox_remove_session(p->packets, discriminator);
    sl_bfd_mailbox_remove_session(p->members, discriminator);
    p->is_due = true;
}

bool sl_bfd_providers_read_session(const struct sl_bfd_providers *p, uint32_t discriminator,
                                   struct sl_bfd_report *out)
{
    return sl_bfd_mailbox_read_report(p->packets, discriminator, out) ||
           sl_bfd_mailbox_read_report(p->members, discriminator, out);
}

/* Evaluate gossip-backed sessions lazily, so that a burst of requests is handled in one batch. */
bool sl_bfd_providers_next_changed(struct sl_bfd_providers *p, uint32_t *discriminator)
{
    if (p->is_due)
        sl_bfd_providers_poll(p);
    return sl_bfd_mailbox_next_changed(p->packets, discriminator) ||
           sl_bfd_mailbox_next_changed(p->members, discriminator);
}

/* The cursor covers the slots of `packets` first, then those of `members`. */
bool sl_bfd_providers_next_session(const struct sl_bfd_providers *p, uint64_t *after,
                                   struct sl_bfd_config *out)
{
    const uint64_t first = p->capacity;
    if (*after < first && sl_bfd_mailbox_next_config(p->packets, (uint32_t)*after, out)) {
        *after = out->slot + 1ull;
        return true;
    }
    uint64_t slot = *after > first ? *after - first : 0;
    if (slot >= p->capacity || !sl_bfd_mailbox_next_config(p->members, (uint32_t)slot, out))
        return false;
    *after = first + out->slot + 1;
    return true;
}

void sl_bfd_providers_poll(struct sl_bfd_providers *p)
{
    p->is_due = false;
    sl_bfd_gossip_poll(&p->gossip);
}
