/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The interface through which the lease module asks the clients' network whether another host
 * serves a group's addresses. Like a client, a probe resolves each address with ARP or ND and pings
 * it. The module decides when to probe, and the host sends.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;

enum sl_address_echo {
    SL_ADDRESS_ECHO_MISSING,  /* some address has not replied since all of them last had */
    SL_ADDRESS_ECHO_COMPLETE, /* every address has replied since then */
    SL_ADDRESS_ECHO_SKIPPED,  /* no address is on a link with ARP or ND */
};

/* What a host has heard about a group's addresses since it was last asked. */
struct sl_address_answer {
    /*
     * MAC address of another host that claims one of them with ARP or ND, as a 48-bit number, or 0.
     * If several are claimed, the lowest one counts, so that two owners compare the same link.
     */
    uint64_t mac;
    uint64_t own_mac; /* of the interface that received the claim */
    enum sl_address_echo echo;
};

/* Both functions are called on the engine's thread, and must not block. */
struct sl_address_prober {
    void *context;
    /* Probe each of the group's addresses. If `is_first`, discard what was heard before. */
    void (*send)(void *context, uint32_t group, bool is_first);
    /* Store the answer, or return false if the host has not completed the probe yet. */
    bool (*collect)(void *context, uint32_t group, struct sl_address_answer *out);
};

/* Enable probing for a group. Call it for a new or reset group. */
void sl_ownership_set_prober(struct sl_engine *engine, uint32_t group,
                             struct sl_address_prober prober);

/*
 * Return true if the host should skip the group's periodic announcements, because clients would
 * alternate between two owners. Call it on the engine's thread.
 */
bool sl_ownership_should_keep_quiet(const struct sl_engine *engine, uint32_t group);

/* Return true if this standby's pings to a known owner's addresses fail. Any thread may call it. */
bool sl_ownership_is_unanswered(const struct sl_engine *engine, uint32_t group);

__END_DECLS
