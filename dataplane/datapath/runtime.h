/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The runtime ties together the engine, the workers, and their rings on ports that are already
 * open. A process may have several runtimes. Call these functions on the control thread, registered
 * with RCU and offline.
 */
#include <stdint.h>
#include <sys/cdefs.h>

#include <rte_mempool.h>

#include "dataplane/datapath/checker.h"
#include "dataplane/datapath/worker.h"
#include "lib/base/random.h"
#include "lib/base/secret_memory.h"
#include "lib/host/config.h"
#include "ports/packet_io/device/port.h"

__BEGIN_DECLS

/* One plane's port. See struct sl_runtime_config for the fields. */
struct sl_runtime_port {
    const struct sl_net *net;   /* NULL if the plane does not exist */
    const struct sl_port *port; /* with two planes, one port may not be open yet */
    struct rte_mempool *packets;
    bool (*resolve)(void *context, const uint8_t next_hop[16], uint8_t mac[6]);
    void *resolve_context;
    struct sl_ping *ping;
};

struct sl_runtime_config {
    const char *name; /* prefix of DPDK objects' names, unique in the process, at most 16 bytes */
    const struct sl_config *config;
    const struct sl_net *net;
    const struct sl_port *port; /* open, with one queue pair per worker */
    struct rte_mempool *packets;
    unsigned workers; /* 1..SL_WORKERS_MAX; the first also runs the engine */
    /* First of the workers' consecutive lcores, or LCORE_ID_ANY if the caller runs the workers. */
    unsigned first_lcore;
    bool busy;                 /* poll without sleeping */
    struct sl_hash_key secret; /* PRNG key; must differ on every start */
    uint64_t wall_s;           /* Unix time, from which the node's generation number is derived */
    struct sl_seal_node *sealing;          /* NULL if encryption is off */
    const struct sl_private_key *node_key; /* signing key, if any; must outlive the runtime */
    struct sl_bfd_mailbox *bfd;            /* NULL without BFD; must outlive the runtime */
    uint32_t bfd_sessions;
    /*
     * Next-hop resolver if the node shares the application's IP address (see struct
     * sl_neighbor_host), or NULL if it has its own.
     */
    bool (*resolve)(void *context, const uint8_t next_hop[16], uint8_t mac[6]);
    void *resolve_context;
    struct sl_ping *ping;          /* ICMP sockets for a kernel UDP port, or NULL */
    struct sl_wake *wake;          /* optional; signaled on events and command results */
    struct sl_runtime_port second; /* port of plane b, if there is one */
};

struct sl_runtime {
    struct sl_clock clock;
    struct sl_random random; /* generates each component's secret during setup */
    struct sl_net net;
    struct sl_port port;
    struct sl_net second_net;
    struct sl_port second_port;
    struct sl_handoff handoff;
    struct sl_command_ring commands; /* commands from other threads to the engine */
    struct sl_reclaim reclaim;
    struct sl_feed *feed;
    struct sl_slices slices;
    void *arena;
    size_t mapped_bytes;            /* size of `arena` if it was mapped with mmap(), or 0 */
    struct sl_idle_wakeup bell;     /* wakes worker 0; unused in an embedded node */
    struct sl_neighbors *neighbors; /* plane a's neighbor table */
    struct sl_engine_host host;
    struct sl_engine_loop loop;
    struct sl_bfd_speaker bfd;  /* valid only if loop.bfd is set */
    struct sl_checker checker;  /* runs if signing or an authority is configured */
    struct sl_capture *capture; /* active packet capture, or NULL */
    unsigned first_lcore;
    unsigned worker_count;
    unsigned launched;
    struct sl_worker *workers[SL_WORKERS_MAX];
    struct sl_secret_memory secrets[SL_WORKERS_MAX]; /* each worker's struct sl_seal */
    struct sl_secret_memory pairs; /* secrets shared with individual members, if any */
};

/*
 * Create the runtime without starting the workers. Return 0, or -errno with nothing allocated.
 * Errors are not logged, because the runtime may be embedded in an application.
 */
int sl_runtime_open(struct sl_runtime *r, const struct sl_runtime_config *config);

/*
 * Start or restart the workers. Return 0, or log the error and return -errno; the caller must then
 * stop and close the runtime.
 */
int sl_runtime_launch_workers(struct sl_runtime *r);

/*
 * Start only the signature checker, if needed, for an application that runs the workers itself.
 * Return 0 or -errno.
 */
int sl_runtime_start_signature_checker(struct sl_runtime *r);

/* Stop the workers and wait for them to finish their current iteration. Commands stay queued. */
void sl_runtime_stop(struct sl_runtime *r);

/* Free all mbufs in the handoff rings and neighbor tables. The workers must be stopped. */
void sl_runtime_drop_packets(struct sl_runtime *r);

/* Switch to a reopened port with the same queues and pools. The workers must be stopped. */
void sl_runtime_attach_port(struct sl_runtime *r, uint32_t plane, const struct sl_port *port,
                            const struct sl_net *net);

/*
 * Stop using a plane's port and pools, so that the port can be closed while the other plane keeps
 * running. Call with the workers stopped, after sl_runtime_drop_packets().
 */
void sl_runtime_detach_port(struct sl_runtime *r, uint32_t plane);

/* Wait for retired memory and free everything except the ports and mbuf pools. */
void sl_runtime_close(struct sl_runtime *r);

/*
 * Estimate the DPDK memory that a node needs, in MiB, including `packets` mbufs for payloads of up
 * to `payload_bytes`.
 */
uint32_t sl_runtime_memory_mb(const struct sl_config *config, unsigned workers, unsigned packets,
                              unsigned payload_bytes);

/* ---- lcores ---- */

/*
 * Return the NUMA node of an lcore's CPU set, or SOCKET_ID_ANY if it spans nodes or the lcore is
 * LCORE_ID_ANY. The EAL must be initialized.
 */
int sl_lcore_socket(unsigned lcore);

__END_DECLS
