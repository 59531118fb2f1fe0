/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * BFD provider that derives session state from gossip instead of BFD packets, which avoids a full
 * mesh of BFD traffic. A session is up while its peer is an up member, the path on the session's
 * plane has replied, and this node has joined and has a link.
 *
 * A peer address is matched against each member's gossip addresses and its `bfd` tag; the tag lists
 * kernel addresses, which routing protocols use. The control thread is on both ends of the mailbox.
 */
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/datapath/runtime.h"
#include "dataplane/modules/bfd/bfd_notices.h"
#include "lib/api/macros.h"

__BEGIN_DECLS

#define SL_BFD_TAG       "bfd" /* member tag whose value is a '+'-separated list of addresses */
/* Interval between scans that match peer addresses to members. */
#define SL_BFD_SEARCH_NS SL_SECOND_NS

/* How long a session stays bound to a live member that no longer lists the address. */
#define SL_BFD_UNCLAIMED_NS (5 * SL_SECOND_NS)

struct sl_bfd_gossip_session {
    uint32_t discriminator; /* 0 if the slot is unused */
    uint8_t remote[16];
    uint16_t port;         /* the neighbor's BFD port */
    uint16_t plane;        /* the session is down if the member's path on this plane is down */
    uint16_t remote_plane; /* plane of `remote`; can differ if multihop or in a shared subnet */
    uint64_t member_id;    /* member that the session tracks, or 0 */
    uint64_t claimed_ns;   /* when the member was last seen to advertise the address `remote` */
    uint64_t next_test_ns; /* earliest time to request another test of the member's paths */
    uint8_t state;         /* enum sl_bfd_state last written to the mailbox */
    bool is_admin_down;
    bool was_up;         /* state reported by the last event */
    uint64_t changed_ns; /* time of the latest event, or of the session's start */
};

struct sl_bfd_gossip {
    struct sl_runtime *runtime;
    struct sl_bfd_notices notices;
    struct sl_bfd_mailbox *mailbox;
    struct sl_bfd_gossip_session *all; /* indexed by mailbox slot */
    uint32_t *order;                   /* slots in use, sorted by remote address */
    uint32_t count;
    uint32_t test_cursor; /* index in `order` where the last search for untested paths ended */
    uint64_t search_ns;   /* time of the next scan that matches addresses to members */
    uint64_t searched_ns;
};

/* `mailbox` must have `capacity` slots and outlive the provider. Return 0 or -ENOMEM. */
int sl_bfd_gossip_open(struct sl_bfd_gossip *gossip, struct sl_bfd_mailbox *mailbox,
                       uint32_t capacity, struct sl_runtime *runtime);
void sl_bfd_gossip_close(struct sl_bfd_gossip *gossip);

/* Apply pending requests and evaluate all sessions. Call on every wakeup, and once per second. */
void sl_bfd_gossip_poll(struct sl_bfd_gossip *gossip);

/* Return true if the session in this slot is bound to a member. */
bool sl_bfd_gossip_has_member(const struct sl_bfd_gossip *gossip, uint32_t slot);

__END_DECLS
