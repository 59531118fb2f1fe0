/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Port manager. Reports link changes and address conflicts, and reopens the port when its interface
 * is recreated, the host's address changes, or a memif server returns. If reopening needs
 * privileges that the sandbox has dropped, the node exits instead. Runs on the control thread.
 */
#include "dataplane/config/host_address.h"
#include "dataplane/config/options.h"
#include "dataplane/datapath/runtime.h"
#include "dataplane/platform/platform.h"
#include "ports/management/alarms/alarms.h"
#include "ports/os/dns/joiner.h"
#include "ports/packet_io/device/link_watch.h"
#include "ports/packet_io/device/port_fault.h"

__BEGIN_DECLS

struct sl_port_mgr {
    struct sl_options *options;   /* this plane's options */
    struct sl_config *config;     /* node configuration, covering both planes */
    struct sl_engine_port *plane; /* this plane's state in the runtime */
    struct sl_platform *platform;
    struct sl_runtime *runtime;
    struct sl_alarms *alarms;
    struct sl_link_watch watch;
    struct sl_port_sampler sampler;
    uint64_t address_ns;      /* udp: time of the next host address check */
    uint64_t address_wait_ns; /* current interval between host address checks */
    uint64_t holdoff_ns;      /* no host address check before this time, even after a change */
    struct sl_address_search search;
    uint64_t attempt_end_ns;  /* when to try the next candidate address */
    uint32_t tries;           /* addresses abandoned because no member replied */
    uint64_t seed_results;    /* joiner->results when the seeds were last recorded */
    unsigned interface;       /* ifindex of a udp:IF port, to detect a recreated interface */
    enum sl_port_fault fault; /* a device fault that only a restart of the daemon clears */
    enum sl_link reported_link;
    uint64_t reopen_ns;         /* earliest retry after a failed reopen of the port */
    uint64_t reopen_wait_ns;    /* current retry backoff, or 0 if no attempt has failed */
    uint64_t redial_ns;         /* memif: time of the next connection attempt */
    uint64_t xdp_ns;            /* af_xdp: when to check the XDP program and queues next */
    uint64_t reported_conflict; /* MAC address of the conflicting host, or 0 */
    bool is_exiting;            /* the fault has been reported as fatal */
    bool was_up;                /* the link has been up since the port was opened */
    bool reported_small_mtu;    /* udp: the interface's MTU is too small */
    bool reported_waiting;      /* the node was reported as waiting for its address */
};

/* Call before the workers start. Return 0, or log the error and return -errno. */
int sl_port_mgr_open(struct sl_port_mgr *mgr, struct sl_options *options, struct sl_config *config,
                     struct sl_platform *platform, struct sl_runtime *runtime,
                     struct sl_alarms *alarms);

/* Wait up to one second for duplicate address detection to finish. The workers must be running. */
void sl_port_mgr_wait_for_dad(const struct sl_port_mgr *mgr);

/* Return true if the node's address has passed duplicate address detection. */
bool sl_port_mgr_has_address(const struct sl_port_mgr *mgr);

/* Return a descriptor that is readable when sl_port_mgr_poll() has work, or -1 if there is none. */
int sl_port_mgr_fd(const struct sl_port_mgr *mgr);

/*
 * Update the alarms and reopen the port if necessary. A failed reopen is retried; until then the
 * workers stay stopped, unless there is another plane. `joiner` supplies the seed addresses for
 * source address selection.
 *
 * Return 0, or log a fatal error and return -errno. -ENETRESET means that the device has failed and
 * no other plane is up; the workers are still running, so the caller can shut down gracefully.
 */
int sl_port_mgr_poll(struct sl_port_mgr *mgr, struct sl_joiner *joiner);

void sl_port_mgr_close(struct sl_port_mgr *mgr);

__END_DECLS
