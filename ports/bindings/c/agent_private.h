/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* State and functions shared by the files that implement the agent. */
#include <limits.h>

#include "lib/base/errorf.h"
#include "lib/libstarling/embedded.h"
#include "lib/starling/agent.h"
#include "ports/bindings/c/node_monitor.h"
#include "ports/os/dns/joiner.h"
#include "ports/os/files/disk_thread.h"
#include "ports/os/files/key_file.h"
#include "ports/os/icmp/ping.h"
#include "ports/os/icmp/udp_errors.h"
#include "ports/os/log.h"
#include "ports/os/plain_text.h"
#include "ports/programs/notice/companion.h"

/* A call to sl_agent_join() that waits for the node's thread. */
struct sl_join_request {
    const char *const *seeds;
    uint32_t count;
    int result;
};

/* The inputs and the progress of automatic address selection. */
struct sl_agent_address {
    bool may_change;               /* `listen` names no host, and the node has never had a peer */
    bool allows_family[2];         /* IPv4 first */
    struct sl_endpoint advertised; /* the host of the option `advertise`, or unset */
    struct sl_endpoint candidate;  /* result of the last selection */
};

struct sl_agent {
    /* Constant after startup. */
    struct sl_node *node;
    void (*event)(void *context, const struct sl_node_event *event);
    void *context;
    /* The mapping that holds this struct. It is wiped on fork, so a child sees only zeros. */
    struct sl_secret_memory memory;
    struct sl_companion companion;
    struct sl_agent_control *control; /* NULL without a control socket */
    int event_fd;
    pthread_t thread, event_thread;
    bool has_thread, has_event_thread, has_disk_thread;
    char key_path[PATH_MAX];
    uint16_t seed_port; /* default UDP port for seeds */
    uint32_t seed_count;
    char seeds[SL_SEEDS_MAX][SL_SEED_BYTES_MAX + 1];

    /*
     * Used by the node's thread, except that any thread may signal loop.wake or query
     * joiner.resolver. While a `disk` job runs, the disk thread owns key_file, file_keys, and
     * key_file_errbuf.
     */
    struct sl_loop loop;
    struct sl_source socket, tick;
    uint32_t socket_drops; /* the kernel's drop counter when it was last read */
    struct sl_node_access access;
    struct sl_joiner joiner;
    struct sl_agent_address address;
    struct sl_disk_thread disk;
    struct sl_key_file_watcher key_file;
    struct sl_key_ring file_keys;
    char key_file_errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    bool must_retry_keys; /* the last attempt to apply file_keys failed */
    bool is_loop_done;    /* the last iteration has seen must_stop */

    /* The event callback called sl_agent_destroy(). Used only by the event thread. */
    bool is_abandoned;

    /* Protects the node and the fields below. Recursive, because node functions also lock it. */
    pthread_mutex_t mutex;
    /*
     * Broadcast on a new event, on completion of a join request, when the join status may have
     * changed, and when the agent stops.
     */
    pthread_cond_t changed;
    uint64_t retired;      /* address of the newest pending RCU ticket, which links to the others */
    unsigned sync_waiters; /* threads in sl_agent_sync() */
    struct sl_feed_reader cursor;
    bool is_readable; /* event_fd has been signaled */
    bool must_stop, is_stopped;
    int send_error, logged_send_error; /* errno of the last failed send, except for a full buffer */
    struct sl_ping ping;
    struct sl_icmp_log closed_ports;
    struct sl_join_request *join_request;
    int join_error; /* negative errno value that explains a failing join, or 0 */
    char join_errbuf[SL_ERRBUF_SIZE];
};

/* ---- addresses.c ---- */

/**
 * Store the seeds and select the local and advertised addresses, whose ports may be 0. Returns 0,
 * or a negative errno value with a message in @p errbuf.
 */
int sl_agent_parse_addresses(struct sl_agent *agent, const struct sl_agent_options *options,
                             struct sl_endpoint *local, struct sl_endpoint *advertised,
                             char *errbuf);

/**
 * Select the local address again, because seeds may have been resolved or added. Return true if the
 * node should move to agent->address.candidate. The caller must hold the mutex.
 */
bool sl_agent_reselect_address(struct sl_agent *agent);

/* ---- control.c ---- */

/*
 * Open the control socket and start its thread, which logs to `sink`. Returns 0 or -errno, usually
 * with a message in `errbuf`. Even after a failure, agent->control must be destroyed.
 */
int sl_agent_control_start(struct sl_agent *agent, const char *path, const char *profile,
                           struct sl_log_sink sink, char *errbuf);
/* Disconnect the clients and remove the socket. Do not hold the mutex. NULL is allowed. */
void sl_agent_control_stop(struct sl_agent_control *control);
/* Free the control state once nothing else uses the node. NULL is allowed. */
void sl_agent_control_destroy(struct sl_agent_control *control);

/* ---- reclaim.c ---- */

/* Return the process's table of readers, or NULL if out of memory. Call it before the others. */
struct sl_readers *sl_agent_readers(void);
/* Implements sl_node_options.retire. The caller must hold the mutex. */
void sl_agent_retire(void *agent, struct sl_retire_ticket *ticket);
/* Return the tickets whose readers have finished, without waiting. The caller holds the mutex. */
void sl_agent_reclaim(struct sl_agent *agent);
/* Wait for the reads that are in progress, and return all tickets that were pending. */
void sl_agent_settle(struct sl_node *node);

/* ---- udp.c ---- */

/* Open agent->socket.fd and set the addresses in `node`. Returns 0, or -errno with a message. */
int sl_agent_udp_open(struct sl_agent *agent, const struct sl_agent_options *options,
                      struct sl_node_options *node, char *errbuf);
/* Open the ICMP sockets and let the engine use them, unless stalled_process_timeout is 0. */
void sl_agent_icmp_open(struct sl_agent *agent);
/* Move the socket and the node to another local address. If it cannot be bound, nothing changes. */
void sl_agent_udp_move(struct sl_agent *agent, struct sl_endpoint to);
void sl_agent_udp_send(void *agent, const void *frame, size_t bytes, const struct sl_endpoint *to);
/* Read a burst of datagrams from the socket and pass them to the node. */
void sl_agent_udp_receive(struct sl_agent *agent);
/* Count the datagrams that the kernel dropped from the socket as RX_MISSED. */
void sl_agent_udp_count_drops(struct sl_agent *agent);

/* ---- watch.c ---- */

/*
 * Make a path absolute, in case of a later chdir(). Keep symlinks, which may be replaced. Returns 0
 * or -ENAMETOOLONG.
 */
int sl_agent_make_absolute(const char *path, char out[PATH_MAX]);
/*
 * Read the key file into `keys` and start the thread that reloads it. Returns 0, or a negative
 * errno value with a message in `errbuf`.
 */
int sl_agent_watch_keys(struct sl_agent *agent, const char *path, char keys[SL_KEY_FILE_BYTES],
                        char *errbuf);
/* Log an event and update the join status. The caller must hold the mutex. */
void sl_agent_handle_event(struct sl_agent *agent, const struct sl_node_event *event);
/* Update alarms, keys, and join status. Call every SL_KEY_FILE_POLL_MS with the mutex held. */
void sl_agent_run_periodic_checks(struct sl_agent *agent);
