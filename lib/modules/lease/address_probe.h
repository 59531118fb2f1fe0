/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The interface through which the lease module asks the clients' network, with ARP or ND, whether
 * another host has a group's addresses. The module decides when to probe, and the host sends.
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

/* What a host has heard about a group's addresses since it was last asked. */
struct sl_address_answer {
    /*
     * MAC address of another host that has one of them, as a 48-bit number, or 0. If several
     * addresses were answered, the lowest one counts, so that two owners compare the same link.
     */
    uint64_t mac;
    uint64_t own_mac; /* of the interface that received the answer */
    bool is_awaited;  /* another host is probing for one of them */
};

/* Both functions are called on the engine's thread, and must not block. */
struct sl_address_prober {
    void *context;
    /* Probe each of the group's addresses. If `is_first`, discard what was heard before. */
    void (*send)(void *context, uint32_t group, bool is_first);
    /* Store the answer, or return false if the host has not completed the probe yet. */
    bool (*collect)(void *context, uint32_t group, struct sl_address_answer *out);
};

/* Enable probing for a group. Call it before the first step. */
void sl_ownership_set_prober(struct sl_engine *engine, uint32_t group,
                             struct sl_address_prober prober);

__END_DECLS
