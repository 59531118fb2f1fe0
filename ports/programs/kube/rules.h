/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Decides when the pods of an unresponsive host may be marked as not ready. An incident is the
 * investigation of one host. These are pure state machines, without I/O or a clock.
 * starling-kube(8) explains the safety rules R1 to R7.
 */
#include <sys/cdefs.h>

#include "lib/base/macros.h"

__BEGIN_DECLS

/* Duration of one round of the control loop, which is also the timeout of a kubelet probe. */
#define SL_KUBE_ROUND_NS       (SL_SECOND_NS / 4)
#define SL_KUBE_ROUND_REQUESTS 12 /* API requests per round (48 per second) */

/* Outcomes of investigating a host failure: X(name, metric label, log message). */
#define SL_KUBE_OUTCOMES(X)                                                                      \
    X(CONFIRMED, "confirmed", "the member is down and the kubelet is not responding")            \
    X(RECOVERED, "recovered", "the member has recovered")                                        \
    X(NOT_DEAD, "not_dead", "the member was not declared dead")                                  \
    X(KUBELET_REACHABLE, "kubelet_reachable", "the member is unresponsive, but the host is up")  \
    X(NODE_NOT_FOUND, "node_not_found", "the Kubernetes Node is unknown or has no InternalIP")   \
    X(CONTROLLER_ISOLATED, "controller_isolated", "this replica cannot reach any other kubelet") \
    X(MASS_FAILURE, "mass_failure", "too many hosts are unresponsive")                           \
    X(COOLDOWN, "cooldown", "the last confirmed failure was less than 30 s ago")                 \
    X(ERROR, "error", "requests or probes failed or timed out")

enum sl_kube_outcome {
#define SL_KUBE_OUTCOME_ENUM(name, label, text) SL_KUBE_##name,
    SL_KUBE_OUTCOMES(SL_KUBE_OUTCOME_ENUM) SL_KUBE_NO_OUTCOME
};

/* The result of a probe: one attempt to connect to a kubelet's port. */
enum sl_kube_probe { SL_KUBE_NOT_PROBED, SL_KUBE_NO_RESPONSE, SL_KUBE_RESPONDED };

/* Observations about one host in the current round. */
struct sl_kube_evidence {
    bool is_unresponsive, is_dead; /* member status; is_dead implies is_unresponsive */
    bool has_left;                 /* the member left gracefully; excludes is_unresponsive */
    enum sl_kube_probe probe;
    bool reference_responded; /* a healthy reference host answered its probe in this round */
    size_t live, recent;      /* number of alive members and of recent failures */
};

enum sl_kube_stage {
    SL_KUBE_IDLE,     /* the member is responsive */
    SL_KUBE_LEFT,     /* the member has left; its kubelet has not responded since */
    SL_KUBE_OPEN,     /* the member is unresponsive or has left, and its host may be down */
    SL_KUBE_WATCHING, /* the host responds, but may still fail */
    SL_KUBE_CLOSED,   /* no further action until the member's status changes */
};

/* Per-host state. Zero-initialize it. */
struct sl_kube_incident {
    enum sl_kube_stage stage;
    bool may_write; /* the host's pods may be marked as not ready in this round */
    bool was_opened, was_confirmed;
    bool has_left;          /* the host's member has left gracefully */
    uint32_t failed_probes; /* consecutive failed probes while the reference host responded */
    uint64_t opened_ns, next_probe_ns, cooldown_until_ns;
    uint64_t watch_until_ns; /* when to stop watching the host; applies only if has_left is set */
};

/*
 * Advance a host's state by one round. Returns the outcome reached in this round, or
 * SL_KUBE_NO_OUTCOME. One host failure can yield several outcomes, and can repeat one if the
 * investigation is reopened.
 */
enum sl_kube_outcome sl_kube_incident_advance(struct sl_kube_incident *incident,
                                              const struct sl_kube_evidence *evidence,
                                              uint64_t now_ns);

/* Stop investigating a host until its member's status changes. */
void sl_kube_incident_close(struct sl_kube_incident *incident);

bool sl_kube_incident_needs_probe(const struct sl_kube_incident *incident, uint64_t now_ns);

/*
 * Return true if the host failed recently enough to count toward the mass failure limit (rule R4).
 * Call this before sl_kube_incident_advance().
 */
bool sl_kube_incident_is_recent(const struct sl_kube_incident *incident,
                                const struct sl_kube_evidence *evidence, uint64_t now_ns);

/* Rate limiter for API server requests. Zero-initialize it. */
struct sl_kube_limit {
    uint32_t used;
    uint64_t round_ns, pause_until_ns;
};

void sl_kube_limit_begin_round(struct sl_kube_limit *limit, uint64_t now_ns);

/*
 * Consume one request from the round's budget. Returns false if the budget is spent, the limiter is
 * paused, or the round is over, which makes its evidence stale.
 */
bool sl_kube_limit_try_acquire(struct sl_kube_limit *limit, uint64_t now_ns);

/* Back off after HTTP status 429 or 5xx. Pass the Retry-After header's value, or 0. */
void sl_kube_limit_pause(struct sl_kube_limit *limit, uint64_t retry_after_s, uint64_t now_ns);

__END_DECLS
