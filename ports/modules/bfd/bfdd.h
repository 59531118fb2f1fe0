/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Data plane for FRR's bfdd ("distributed BFD"). bfdd holds the configuration and notifies clients
 * such as BGP and OSPF, while this node runs the sessions.
 *
 * bfdd must run with `--dplaneaddr unix:PATH`. Each connection to that socket is called a link.
 * Sessions keep running while the node reconnects. Runs on the control thread.
 */
#include "lib/base/macros.h"
#include "lib/modules/bfd/session.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

#define SL_BFDD_RETRY_NS SL_SECOND_NS /* interval between connection attempts */
/*
 * Delay before opening another connection, so that bfdd can finish its burst of session requests.
 */
#define SL_BFDD_BURST_NS (10 * SL_MILLISECOND_NS)
#define SL_BFDD_QUIET_NS (5 * SL_SECOND_NS) /* log a notice if bfdd sends nothing for this long */
/* Maximum time for which session expiry is suspended while bfdd is starting. */
#define SL_BFDD_START_NS (60 * SL_SECOND_NS)
#define SL_BFDD_ROUND_NS (5 * SL_SECOND_NS) /* pause between rounds that resend all states */
#define SL_BFDD_RESENDS_PER_SEC 100         /* states resent per second during a round */
#define SL_BFDD_LINKS_MAX       200
#define SL_BFDD_DESCRIPTOR      1000 /* fd number of the first connection; later ones count down */
#define SL_BFDD_SESSIONS_PER_LINK 58 /* sessions per connection that fit in FRR's 8 KB buffer */

struct sl_bfdd; /* opaque */

/* Callbacks into the session manager, which runs the sessions that bfdd requests. */
struct sl_bfdd_ops {
    void *context;
    /*
     * Like sl_bfd_add_or_update_session(). May also return -ENODEV, -ENOTUNIQ, or -EAFNOSUPPORT if
     * the peer is unreachable; the manager reports those errors to the operator itself.
     */
    int (*set)(void *context, const struct sl_bfd_config *config);
    /* Remove a session. Unknown discriminators are ignored. */
    void (*remove)(void *context, uint32_t discriminator);
    /* Copy a session's status. Return false if it does not exist. */
    bool (*status)(void *context, uint32_t discriminator, struct sl_bfd_status *out);
    /* Dequeue the next changed session. Return false if there is none. */
    bool (*next_changed)(void *context, uint32_t *discriminator);
};

/*
 * Connect to bfdd, and return the descriptor or -errno. Call this early during startup: after one
 * second without a data plane, bfdd's built-in BFD implementation sends Down to the neighbors.
 */
int sl_bfdd_connect(const char *path);

/* Broker job (ports/os/broker.h) that implements sl_bfdd_connect(). */
int sl_bfdd_connect_job(const char *path, const void *unused);

/*
 * Start the data plane on `loop`, which the session manager must wake when a session changes.
 * `loop`, `path`, and `ops` must outlive the instance. `initial_fd` is a connection from
 * sl_bfdd_connect(), or negative; the instance owns it on success. Return 0 or -errno.
 */
int sl_bfdd_open(struct sl_bfdd **bfdd, struct sl_loop *loop, const char *path, int initial_fd,
                 const struct sl_bfdd_ops *ops);

/* Open enough connections for bfdd to hand over `sessions` at once. Errors are logged. */
void sl_bfdd_reserve_links(struct sl_bfdd *bfdd, uint32_t sessions);

/* Pass all connections to the broker, so that bfdd does not notice when this process exits. */
void sl_bfdd_keep_links_open(const struct sl_bfdd *bfdd);

__END_DECLS
