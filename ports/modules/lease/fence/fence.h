/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * VIP fencing with two BPF programs. Once an address's lease deadline passes, they drop packets to
 * it and from it, including outgoing ARP and neighbor advertisements, even if no Starling process
 * is running. Loading requires Linux 5.8, CAP_BPF, and CAP_NET_ADMIN. IPv4 addresses are
 * IPv4-mapped.
 *
 * The programs are tc filters on the clsact qdisc, because filters outlive their process and a
 * bpf_link does not. Other programs' filters are never modified. Since they can accept a packet and
 * end classification, the fence uses a free priority ahead of them. If BPF filters occupy priority
 * 1, it shares that priority, where the newest filter runs first.
 */
#include <stdint.h>
#include <sys/cdefs.h>

__BEGIN_DECLS

/* ---- Programs ---- */

#define SL_FENCE_NAME      "starling_fence" /* program name shown by `tc filter show` */
#define SL_FENCE_DEADLINES 128u
#define SL_FENCE_BYTES     (SL_FENCE_DEADLINES * sizeof(uint64_t))
#define SL_FENCE_AHEAD_NS  (1ull << 32) /* a deadline this far in the future counts as expired */
#define SL_FENCE_MARKS     0xfffffu     /* mask of the valid bits of sl_fence.mark */

enum sl_fence_direction { SL_FENCE_IN, SL_FENCE_OUT, SL_FENCE_DIRECTIONS };

struct sl_fence {
    uint32_t mark; /* identifies the node that installed the fence; set by the caller */
    int addresses; /* fd of the BPF map from a VIP to the index of its deadline */
    int programs[SL_FENCE_DIRECTIONS];
    uint32_t program_ids[SL_FENCE_DIRECTIONS];
};

/*
 * Create the zero-filled map of deadlines, in CLOCK_BOOTTIME nanoseconds. After mapping its
 * SL_FENCE_BYTES, a process can update it without privileges or system calls. Return a descriptor
 * or -errno.
 */
int sl_fence_create_deadline_map(void);

/*
 * Load the ingress and egress programs for sl_filter_attach_fence(). Return 0 or -errno. Their
 * descriptors stay open until the process exits.
 */
int sl_fence_load(struct sl_fence *fence, int deadlines);

/* Bind an address to the deadline at `index`. Return 0 or -errno. */
int sl_fence_add_address(const struct sl_fence *fence, const uint8_t ip[16], uint32_t index);

/* Let an address pass. */
void sl_fence_remove_address(const struct sl_fence *fence, const uint8_t ip[16]);

/* ---- Filters ---- */

enum sl_filter_state {
    SL_FILTER_MISSING,
    SL_FILTER_BEHIND, /* another program runs first and may bypass the fence */
    SL_FILTER_FIRST,
};

struct sl_filter_position {
    enum sl_filter_state state; /* the worse of ingress and egress */
    uint32_t priority;          /* tc priority of the ingress filter */
    uint32_t mark;              /* identifies the node that installed the fence */
};

/*
 * Find `fence`, or any fence if it is NULL, on the interface with index `link`. Requires no
 * privileges.
 */
struct sl_filter_position sl_filter_find_fence_position(int netlink, uint32_t link,
                                                        const struct sl_fence *fence);

/*
 * Attach the fence ahead of other filters if possible. Older fences are removed afterward, so the
 * interface is never unprotected. Return 0 or -errno.
 */
int sl_filter_attach_fence(int netlink, uint32_t link, const struct sl_fence *fence);

/** Add the clsact qdisc to @p link. Returns true only if this call created it. */
bool sl_filter_create_qdisc(int netlink, uint32_t link);

/** Remove the clsact qdisc from @p link, unless it has a filter. */
void sl_filter_remove_empty_qdisc(int netlink, uint32_t link);

/* ---- Cleanup after a stopped node; check sl_address_lock_is_fence_held() first ---- */

/* Return true if any interface has a fence installed by the node that `mark` identifies. */
bool sl_fence_is_attached_with_mark(uint32_t mark);

/*
 * Remove all VIPs that Starling added, and then the fence from all interfaces whose indexes are not
 * in `kept`. Return the number of interfaces from which a fence was removed, or -errno. Requires no
 * privileges if there is nothing to remove.
 */
int sl_fence_remove_vips_and_filters(const uint32_t *kept, uint32_t kept_count);

__END_DECLS
