/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_providers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ports/os/allocate.h"
#include "ports/os/log.h"

static int refuse(uint32_t capacity)
{
    SL_LOG(SL_LOG_ERROR, "no memory for %u BFD sessions", capacity);
    return -ENOMEM;
}

static struct sl_bfd_mailbox *make_mailbox(uint32_t capacity, struct sl_wake *wake, void **memory)
{
    struct sl_arena arena = sl_arena_dry();
    (void)sl_bfd_mailbox_create(&arena, capacity, wake);
    *memory = sl_arena_allocate(&arena);
    return sl_bfd_mailbox_create(&arena, capacity, wake);
}

int sl_bfd_providers_open(struct sl_bfd_providers *j, const struct sl_prefixes *by_gossip,
                          uint32_t capacity, struct sl_wake *wake)
{
    *j = (struct sl_bfd_providers){.by_gossip = by_gossip, .capacity = capacity};
    if (capacity == 0)
        return 0;
    j->packets = make_mailbox(capacity, wake, &j->memory[0]);
    j->members = make_mailbox(capacity, wake, &j->memory[1]);
    return j->packets != NULL && j->members != NULL ? 0 : refuse(capacity);
}

int sl_bfd_providers_start(struct sl_bfd_providers *j, struct sl_runtime *runtime)
{
    if (j->members == NULL)
        return 0;
    int error = sl_bfd_gossip_open(&j->gossip, j->members, j->capacity, runtime);
    return error != 0 ? refuse(j->capacity) : 0;
}

void sl_bfd_providers_close(struct sl_bfd_providers *j)
{
    sl_bfd_gossip_close(&j->gossip);
    free(j->memory[0]);
    free(j->memory[1]);
}

bool sl_bfd_providers_by_gossip(const struct sl_bfd_providers *j, const uint8_t remote[16])
{
    return sl_prefixes_have(j->by_gossip, remote);
}

/* Removes the session from the other judge, because a new neighbor address may change the
 * judge. */
int sl_bfd_providers_set(struct sl_bfd_providers *j, const struct sl_bfd_config *config)
{
    bool by_gossip = sl_bfd_providers_by_gossip(j, config->path.remote);
    sl_bfd_mailbox_remove(by_gossip ? j->packets : j->members, config->discriminator);
    j->is_due = true;
    return sl_bfd_mailbox_set(by_gossip ? j->members : j->packets, config);
}

void sl_bfd_providers_remove(struct sl_bfd_providers *j, uint32_t discriminator)
{
    sl_bfd_mailbox_remove(j->packets, discriminator);
    sl_bfd_mailbox_remove(j->members, discriminator);
    j->is_due = true;
}

bool sl_bfd_providers_read(const struct sl_bfd_providers *j, uint32_t discriminator,
                           struct sl_bfd_report *out)
{
    return sl_bfd_mailbox_read(j->packets, discriminator, out) ||
           sl_bfd_mailbox_read(j->members, discriminator, out);
}

/* Many sessions may be requested at once, so gossip evaluates them together here. */
bool sl_bfd_providers_next_changed(struct sl_bfd_providers *j, uint32_t *discriminator)
{
    if (j->is_due)
        sl_bfd_providers_turn(j);
    return sl_bfd_mailbox_next_changed(j->packets, discriminator) ||
           sl_bfd_mailbox_next_changed(j->members, discriminator);
}

/* Places of `members` are counted behind those of `packets`. */
bool sl_bfd_providers_next(const struct sl_bfd_providers *j, uint64_t *after,
                           struct sl_bfd_config *out)
{
    const uint64_t first = j->capacity;
    if (*after < first && sl_bfd_mailbox_next(j->packets, (uint32_t)*after, out)) {
        *after = out->place + 1ull;
        return true;
    }
    uint64_t place = *after > first ? *after - first : 0;
    if (place >= j->capacity || !sl_bfd_mailbox_next(j->members, (uint32_t)place, out))
        return false;
    *after = first + out->place + 1;
    return true;
}

void sl_bfd_providers_turn(struct sl_bfd_providers *j)
{
    j->is_due = false;
    sl_bfd_gossip_turn(&j->gossip);
}
