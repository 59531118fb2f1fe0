/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Makes this node the data plane of FRR's bfdd ("distributed BFD"). bfdd keeps the configuration
 * and notifies BGP, OSPF and other clients; this node's judge decides which neighbors are up. bfdd
 * must run with `--dplaneaddr unix:PATH`. This node connects there and reconnects when needed;
 * sessions continue meanwhile. A source of the control thread's loop. */
#include "lib/api/macros.h"
#include "lib/modules/bfd/provider.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

#define SL_BFDD_RETRY_NS   SL_SECOND_NS   /* between two attempts to connect */
#define SL_BFDD_BURST_NS   10000000ull    /* time for bfdd to fill a link with sessions */
#define SL_BFDD_QUIET_NS   5000000000ull  /* a bfdd that is silent this long is logged */
#define SL_BFDD_START_NS   60000000000ull /* sessions wait this long for bfdd to start */
#define SL_BFDD_ROUND_NS   5000000000ull  /* pause between rounds that resend all states */
#define SL_BFDD_TOLD_AGAIN 100            /* states per second in such a round */
#define SL_BFDD_LINKS_MAX  200
#define SL_BFDD_DESCRIPTOR 1000 /* descriptor of the first link; later links count down */
#define SL_BFDD_LINK_FILL  58   /* sessions that FRR hands over on one link: its buffer has 8 KB */

struct sl_bfdd; /* opaque */

/* Connects early, while the node still starts. This keeps bfdd's own BFD implementation off, which
 * would send Down to the neighbors a second after the previous node ended. Returns the descriptor
 * or -errno. */
int sl_bfdd_dial(const char *path);

/* The job behind sl_bfdd_dial(), for the opener (ports/os/broker.h). */
int sl_bfdd_dial_and_hold(const char *path, const void *none);

/* `loop`, `path` and `judge` must outlive it. It takes over `dialled`, a connection, unless that is
 * negative. The loop's news mean that sessions have changed. Returns 0, or -errno, in which case
 * the caller keeps the connection. */
int sl_bfdd_open(struct sl_bfdd **bfdd, struct sl_loop *loop, const char *path, int dialled,
                 const struct sl_bfd_provider *judge);

__END_DECLS
