/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Decides BFD sessions by gossip instead of packets: a neighbor is up while it is a live member,
 * so n members need no n^2 sessions. A member's addresses are the one at which it gossips and those
 * in its tag `bfd`. The tag is needed because other routers know a router by its kernel's address.
 * The control thread is both the reader and the writer of the board.
 */
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/datapath/runtime.h"
#include "dataplane/modules/bfd/bfd_notices.h"
#include "lib/api/macros.h"
#include "lib/modules/bfd/mailbox.h"

__BEGIN_DECLS

#define SL_BFD_TAG       "bfd" /* its value: addresses with '+' between them */
/* Time between two searches for members that are not known. */
#define SL_BFD_SEARCH_NS SL_SECOND_NS

#define SL_BFD_UNCLAIMED_NS \
    5000000000ull /* a session follows a live member this long after it gave up the address */

struct sl_bfd_follow {
    uint32_t discriminator; /* 0: there is no session at this place */
    uint8_t remote[16];
    uint16_t port;       /* the neighbor's BFD port */
    uint16_t plane;      /* the session is down while the path in this plane is */
    uint64_t member_id;  /* 0: no live member with that address is known */
    uint64_t claimed_ns; /* when that member was last seen to have the address */
    uint8_t state;       /* enum sl_bfd_state; as written to the board */
    bool is_admin_down;
    bool was_up;        /* as the latest event said */
    uint64_t turned_ns; /* time of the latest event, or of the session's start */
};

struct sl_bfd_gossip {
    struct sl_runtime *runtime;
    struct sl_bfd_notices notices;
    struct sl_bfd_mailbox *mailbox;
    struct sl_bfd_follow *all; /* by place */
    uint32_t *order;           /* places with sessions, by their remote addresses */
    uint32_t count;
    uint64_t search_ns; /* when to search again */
    uint64_t searched_ns;
};

/* board: with room for `capacity` sessions; outlives it. 0 or -ENOMEM. */
int sl_bfd_gossip_open(struct sl_bfd_gossip *g, struct sl_bfd_mailbox *mailbox, uint32_t capacity,
                       struct sl_runtime *runtime);
void sl_bfd_gossip_close(struct sl_bfd_gossip *g);

/* Takes over requested changes and evaluates all sessions. Call it for news, and once a second. */
void sl_bfd_gossip_turn(struct sl_bfd_gossip *g);

/* Whether the session at this place follows a member. */
bool sl_bfd_gossip_has_member(const struct sl_bfd_gossip *g, uint32_t place);

__END_DECLS
