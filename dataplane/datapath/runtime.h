/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Engine, workers and the rings between them, over a port that is already open. Control thread,
 * registered with RCU and offline. Several may live in one process.
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

#include <rte_mempool.h>

#include "dataplane/datapath/checker.h"
#include "dataplane/datapath/worker.h"
#include "lib/api/config.h"
#include "lib/base/random.h"
#include "lib/base/secret_memory.h"
#include "ports/device/port.h"

__BEGIN_DECLS

/* A port of the runtime; the fields are like those of struct sl_runtime_config. */
struct sl_runtime_port {
    const struct sl_net *net;   /* NULL: there is none */
    const struct sl_port *port; /* one of two may be lost */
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
    unsigned workers;     /* 1..SL_WORKERS_MAX; the first also runs the engine */
    unsigned first_lcore; /* lcore of worker 0; the others follow. LCORE_ID_ANY: the caller runs the
                             workers */
    bool busy;            /* idle policy */
    struct sl_hash_key secret;    /* the key of all random numbers; it must differ at each start */
    uint64_t wall_s;              /* seconds since 1970, for the generation */
    struct sl_seal_node *sealing; /* NULL: frames are in the clear */
    const struct sl_private_key *node_key; /* with config->credentials; outlives the runtime */
    struct sl_bfd_mailbox *bfd; /* with room for bfd_sessions; outlives the runtime. NULL: no BFD */
    uint32_t bfd_sessions;
    /* Resolves next hops if this node shares a program's IP address (struct sl_neighbor_host).
     * NULL: the address is the node's own. */
    bool (*resolve)(void *context, const uint8_t next_hop[16], uint8_t mac[6]);
    void *resolve_context;
    struct sl_ping *ping; /* pings other hosts if the node uses the machine's address; or NULL */
    struct sl_wake *wake; /* called for events and results of commands; NULL: nobody sleeps */
    struct sl_runtime_port second; /* the port of config->second */
};

struct sl_runtime {
    struct sl_clock clock;
    struct sl_random random; /* draws the secrets of the parts, while they are made */
    struct sl_net net;
    struct sl_port port;
    struct sl_net second_net;
    struct sl_port second_port;
    struct sl_handoff handoff;
    struct sl_command_ring commands; /* submitter: the control thread */
    struct sl_reclaim reclaim;
    struct sl_feed *feed;
    struct sl_slices slices;
    void *arena;
    size_t mapped_bytes;      /* of `arena`, if that is not DPDK's memory; else 0 */
    struct sl_idle_bell bell; /* only if frames, commands and timers are all the node's work */
    struct sl_neighbors *neighbors; /* of plane a */
    struct sl_engine_host host;     /* host.ports has each plane's parts */
    struct sl_engine_loop loop;     /* loop.engine: the engine */
    struct sl_bfd_speaker bfd;      /* loop.bfd: NULL if there is no BFD */
    struct sl_checker checker;      /* runs if members sign their claims */
    struct sl_capture *capture;     /* capture of the ports' packets; NULL: nobody wants them */
    unsigned first_lcore;
    unsigned worker_count;
    unsigned launched;
    struct sl_worker *workers[SL_WORKERS_MAX];
    struct sl_secret_memory secrets[SL_WORKERS_MAX]; /* each worker's struct sl_seal */
    struct sl_secret_memory pairs;                   /* a struct sl_pairs, if there are any */
};

/* Creates everything, starts nothing. 0; -ENOMEM and others: nothing is left, and nothing logged,
 * because the program may not be ours. */
int sl_runtime_open(struct sl_runtime *r, const struct sl_runtime_config *config);

/* Starts the workers, the first time or again. 0 or -errno after logging one line (then stop and
 * close). */
int sl_runtime_launch(struct sl_runtime *r);

/* Starts only the thread that checks signatures, if it is needed, for a program that runs the
 * workers itself. 0 or -errno. */
int sl_runtime_start_checker(struct sl_runtime *r);

/* Ends the workers and waits for them: at most one loop each. Commands that wait stay. */
void sl_runtime_stop(struct sl_runtime *r);

/* Call it while the workers are stopped. It gives back all packets that are held or handed over. */
void sl_runtime_drop_packets(struct sl_runtime *r);

/* Call it while the workers are stopped. It continues with a port that was opened anew, with the
 * same queues and pools. */
void sl_runtime_use_port(struct sl_runtime *r, uint32_t plane, const struct sl_port *port,
                         const struct sl_net *net);

/* Call it while the workers are stopped, after sl_runtime_drop_packets(). From then on nothing uses
 * this plane's port and pools, so the port can be closed while the other plane works. */
void sl_runtime_lose_port(struct sl_runtime *r, uint32_t plane);

/* Waits for retired memory, frees everything except port and packet pool. Packets that were held or
 * handed over return to the pool. */
void sl_runtime_close(struct sl_runtime *r);

/* Returns the MB of DPDK memory that a node of this configuration takes, with `packets` packets for
 * payloads of up to `payload_bytes`. */
uint32_t sl_runtime_memory_mb(const struct sl_config *config, unsigned workers, unsigned packets,
                              unsigned payload_bytes);

/* ---- lcores ---- */

/* The NUMA node of the CPUs that an lcore may run on; SOCKET_ID_ANY if they are of several, or for
 * LCORE_ID_ANY. EAL must run. */
int sl_lcore_socket(unsigned lcore);

__END_DECLS
