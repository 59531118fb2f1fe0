/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The starling-kube control loop: collects evidence about unresponsive hosts, evaluates it with
 * rules.h, and marks the pods of failed hosts as not ready. Runs on the main thread. R1 to R7 refer
 * to the safety rules in starling-kube(8).
 */
#include <netdb.h>

#include "lib/starling/sizes.h"
#include "ports/programs/kube/http_client.h"

/*
 * Maximum hosts tracked. Further unresponsive hosts still count toward the mass failure limit (rule
 * R4).
 */
#define SL_KUBE_HOSTS_MAX 1000

struct sl_kube_host {
    char name[SL_NAME_BYTES_MAX + 1];
    struct addrinfo *kubelet; /* kubelet address; NULL until the Node has been fetched */
    int probe_fd;             /* socket of the probe in progress, or 0 */
    struct sl_kube_evidence evidence;
    struct sl_kube_incident state;
    json_t *pods; /* pods still to be marked as not ready, or NULL if not listed yet */
    enum { SL_KUBE_EVENT_NONE, SL_KUBE_EVENT_DUE, SL_KUBE_EVENT_SENT } event;
};

/* The caller sets the first five fields, and the others to zero. */
struct sl_kube_controller {
    struct sl_kube_client api, starling;
    const char *own_name, *own_namespace;
    bool marks_pods; /* false with --dry-run */

    /* Written by the main thread and read by the metrics thread. */
    uint64_t outcomes[SL_KUBE_NO_OUTCOME], pods_marked;
    uint64_t last_round_ns;
    bool reaches_starling, reaches_api;

    uint64_t service_lookup_ns; /* when the local Service was last requested from the API server */

    /* Set of the names of alive members. NULL unless a host failure is being investigated. */
    json_t *live;
    /* A healthy host that is probed to verify this pod's own connectivity (safety rule R3). */
    struct sl_kube_host reference;
    /*
     * Number of failed probes of reference hosts. Reset when no host failure is being investigated.
     */
    uint32_t reference_failures;
    size_t count;
    struct sl_kube_host hosts[SL_KUBE_HOSTS_MAX];
};

/* Run one round. Returns the earliest start time of the next, on the sl_loop_now_ns() clock. */
uint64_t sl_kube_controller_run_round(struct sl_kube_controller *controller);
