/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_providers.h"

#include <errno.h>
#include <stdlib.h>

#include "dataplane/config/options_check.h"
#include "lib/modules/bfd/planes.h"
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

int sl_bfd_providers_open(struct sl_bfd_providers *providers, const struct sl_options *options,
                          uint32_t capacity, struct sl_wake *wake)
{
    *providers = (struct sl_bfd_providers){.options = options, .capacity = capacity};
    if (capacity == 0)
        return 0;
    providers->packets = make_mailbox(capacity, wake, &providers->memory[0]);
    providers->members = make_mailbox(capacity, wake, &providers->memory[1]);
    return providers->packets != NULL && providers->members != NULL ? 0 : log_no_memory(capacity);
}

int sl_bfd_providers_start(struct sl_bfd_providers *providers, struct sl_runtime *runtime)
{
    if (providers->members == NULL)
        return 0;
    int error =
        sl_bfd_gossip_open(&providers->gossip, providers->members, providers->capacity, runtime);
    return error != 0 ? log_no_memory(providers->capacity) : 0;
}

void sl_bfd_providers_close(struct sl_bfd_providers *providers)
{
    sl_bfd_gossip_close(&providers->gossip);
    free(providers->memory[0]);
    free(providers->memory[1]);
}

/* On a guessed plane, gossip could report an unreachable address as up. BFD packets cannot. */
bool sl_bfd_providers_uses_gossip(const struct sl_bfd_providers *providers,
                                  const struct sl_bfd_path *path)
{
    const struct sl_plane_table table = sl_options_plane_table(providers->options);
    return sl_prefixes_contain(&providers->options->bfd.by_gossip, path->remote) &&
           (!path->is_multihop || sl_bfd_find_plane(&table, path, 0, true) >= 0);
}

/*
 * A session can switch between BFD packets and gossip, so first remove it from the mailbox that it
 * does not use.
 */
int sl_bfd_providers_set_session(struct sl_bfd_providers *providers,
                                 const struct sl_bfd_config *config)
{
    bool by_gossip = sl_bfd_providers_uses_gossip(providers, &config->path);
    sl_bfd_mailbox_remove_session(by_gossip ? providers->packets : providers->members,
                                  config->discriminator);
    providers->is_due = true;
    return sl_bfd_mailbox_set_session(by_gossip ? providers->members : providers->packets, config);
}

void sl_bfd_providers_remove_session(struct sl_bfd_providers *providers, uint32_t discriminator)
{
    sl_bfd_mailbox_remove_session(providers->packets, discriminator);
    sl_bfd_mailbox_remove_session(providers->members, discriminator);
    providers->is_due = true;
}

bool sl_bfd_providers_read_session(const struct sl_bfd_providers *providers, uint32_t discriminator,
                                   struct sl_bfd_report *out)
{
    return sl_bfd_mailbox_read_report(providers->packets, discriminator, out) ||
           sl_bfd_mailbox_read_report(providers->members, discriminator, out);
}

/* Evaluate gossip-backed sessions lazily, so that a burst of requests is handled in one batch. */
bool sl_bfd_providers_next_changed_session(struct sl_bfd_providers *providers,
                                           uint32_t *discriminator)
{
    if (providers->is_due)
        sl_bfd_providers_poll(providers);
    return sl_bfd_mailbox_next_changed(providers->packets, discriminator) ||
           sl_bfd_mailbox_next_changed(providers->members, discriminator);
}

/* Iterate over the sessions that exchange BFD packets first, then over those that follow gossip. */
bool sl_bfd_providers_next_session(const struct sl_bfd_providers *providers, uint64_t *after,
                                   struct sl_bfd_config *out)
{
    const uint64_t first = providers->capacity;
    if (*after < first && sl_bfd_mailbox_next_config(providers->packets, (uint32_t)*after, out)) {
        *after = out->slot + 1ull;
        return true;
    }
    uint64_t slot = *after > first ? *after - first : 0;
    if (slot >= providers->capacity ||
        !sl_bfd_mailbox_next_config(providers->members, (uint32_t)slot, out))
        return false;
    *after = first + out->slot + 1;
    return true;
}

void sl_bfd_providers_poll(struct sl_bfd_providers *providers)
{
    providers->is_due = false;
    sl_bfd_gossip_poll(&providers->gossip);
}
