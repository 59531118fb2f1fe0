/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The fence: two BPF programs in the kernel. Once the deadline of an address has passed, one
 * program drops what comes for the address, and the other what leaves from it, also ARP and
 * neighbor advertisements. No process has to run for that. Needs Linux 5.8, and CAP_BPF and
 * CAP_NET_ADMIN to load. Addresses have the form of struct sl_endpoint.
 *
 * They run as tc filters on an interface's clsact hook. Filters outlive their process, which a
 * bpf_link does not. Filters of other programs are never changed. Because such a filter may accept
 * a frame for good, the fence takes a free priority before all of them. If priority 1 is taken by
 * BPF filters, it joins them under a handle of its own: the newest of them runs first.
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

/* ---- programs ---- */

#define SL_FENCE_NAME      "starling_fence" /* as `tc filter show` prints it */
#define SL_FENCE_DEADLINES 128u
#define SL_FENCE_BYTES     (SL_FENCE_DEADLINES * sizeof(uint64_t))
#define SL_FENCE_AHEAD_NS  (1ull << 32) /* a deadline this far ahead counts as passed */
#define SL_FENCE_MARKS     0xfffffu     /* the bits of a mark */

enum sl_fence_way { SL_FENCE_IN, SL_FENCE_OUT, SL_FENCE_WAYS };

struct sl_fence {
    uint32_t mark; /* says whose fence it is; the caller sets it */
    int addresses; /* a map from an address to the index of its deadline */
    int programs[SL_FENCE_WAYS];
    uint32_t program_ids[SL_FENCE_WAYS];
};

/* Creates the map of deadlines: times of CLOCK_BOOTTIME in ns, all 0 at first. A process that has
 * mapped its SL_FENCE_BYTES writes them without rights or system calls. Returns the descriptor, or
 * -errno. */
int sl_fence_create_deadlines(void);

/* Loads both programs; sl_filter_attach() attaches them. 0 or -errno. The descriptors stay open
 * until the process ends. */
int sl_fence_load(struct sl_fence *fence, int deadlines);

/* Makes the address depend on the deadline with this index. 0 or -errno. */
int sl_fence_guard(const struct sl_fence *fence, const uint8_t ip[16], uint32_t index);

/* ---- filters ---- */

enum sl_filter_state {
    SL_FILTER_MISSING,
    SL_FILTER_BEHIND, /* a program of somebody else runs first, and may let frames bypass it */
    SL_FILTER_FIRST,
};

struct sl_filter_place {
    enum sl_filter_state state; /* the worse of both ways */
    uint32_t priority;          /* on the way in */
    uint32_t mark;              /* as in struct sl_fence */
};

/* Looks for this fence on the interface with index `link`; fence NULL: for any fence. Needs no
 * rights. */
struct sl_filter_place sl_filter_find(int netlink, uint32_t link, const struct sl_fence *fence);

/* Attaches the fence as far ahead as possible, unless it is there. Then it removes all other
 * fences, so that the interface is never without one. 0 or -errno. */
int sl_filter_attach(int netlink, uint32_t link, const struct sl_fence *fence);

/** Add the clsact qdisc to @p link. Returns true only if this call created it. */
bool sl_filter_create_qdisc(int netlink, uint32_t link);

/** Remove the clsact qdisc from @p link, unless it has a filter. */
void sl_filter_remove_empty_qdisc(int netlink, uint32_t link);

/* ---- removing what a node has left; ask sl_address_lock_has_fence() first ---- */

/* Whether an interface has a fence with this mark (struct sl_fence). */
bool sl_fence_has_mark(uint32_t mark);

/* Removes all addresses that a node has added, and then the fence from all interfaces except those
 * whose indexes are in `kept`. Returns the number of interfaces that had a fence, or -errno. Needs
 * no rights if there is nothing to remove. */
int sl_fence_sweep(const uint32_t *kept, uint32_t kept_count);

__END_DECLS
