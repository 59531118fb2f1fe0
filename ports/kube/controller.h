/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Gathers the evidence for rules.h, and carries out its verdicts. One thread. */
#include <netdb.h>

#include "lib/starling/sizes.h"
#include "ports/kube/http_client.h"

#define SL_KUBE_MACHINES_MAX 1000 /* further silent members get no case, but count for R4 */

struct sl_kube_machine {
    char name[SL_NAME_BYTES_MAX + 1];
    struct addrinfo *kubelet; /* NULL: not looked up yet */
    int probe_fd;             /* 0: no probe is under way */
    struct sl_kube_evidence evidence;
    struct sl_kube_case state;
    json_t *pods; /* those that are still to be marked; NULL: not listed yet */
    enum { SL_KUBE_EVENT_NONE, SL_KUBE_EVENT_DUE, SL_KUBE_EVENT_SENT } event;
};

/* The caller sets the first five fields, and the others to zero. */
struct sl_kube_controller {
    struct sl_kube_client api, starling;
    const char *own_name, *own_namespace;
    bool acts; /* false: it only reports */

    /* Written by the controller's thread, read by that of the metrics. */
    uint64_t outcomes[SL_KUBE_NO_OUTCOME], pods_marked;
    uint64_t last_round_ns;
    bool follows_node, reaches_api;

    uint64_t service_lookup_ns; /* when the local Service was last requested from the API server */

    json_t *live; /* its keys are the names of live members; NULL while no case is open */
    struct sl_kube_machine control; /* the third machine of R3 */
    uint32_t control_failures;      /* its failed probes, since no case was open */
    size_t count;
    struct sl_kube_machine machines[SL_KUBE_MACHINES_MAX];
};

/* Runs one round. Returns the time of sl_loop_now_ns() before which the next one must not begin. */
uint64_t sl_kube_controller_round(struct sl_kube_controller *controller);
