/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Decides when the pods of a silent machine may be marked as not ready. These are pure state
 * machines, without I/O or a clock. starling-kube(8) gives the reasons for the rules R1 to R7. */
#include <stdbool.h>
#include <sys/cdefs.h>

#include "lib/api/macros.h"

__BEGIN_DECLS

#define SL_KUBE_ROUND_NS       (SL_SECOND_NS / 4) /* a connection has this time to be answered */
#define SL_KUBE_ROUND_REQUESTS 12                 /* to the API server, so 48 a second */

/* How a case ends: its label in the metrics, and its text in the log. */
#define SL_KUBE_OUTCOMES(X)                                                                    \
    X(CONFIRMED, "confirmed", "its member is down, and its kubelet's port is silent")          \
    X(RECOVERED, "recovered", "its member is no longer silent")                                \
    X(NOT_DEAD, "not_dead", "its member was not declared dead")                                \
    X(KUBELET_REACHABLE, "kubelet_reachable", "its member is silent, but the machine answers") \
    X(NODE_NOT_FOUND, "node_not_found", "it is not a Node with an InternalIP")                 \
    X(CONTROLLER_ISOLATED, "controller_isolated",                                              \
      "no third machine answers at its kubelet's port")                                        \
    X(MASS_FAILURE, "mass_failure", "too many machines fell silent")                           \
    X(COOLDOWN, "cooldown", "its last verdict is less than 30 s old")                          \
    X(ERROR, "error", "requests or connections failed, or took too long")

enum sl_kube_outcome {
#define SL_KUBE_OUTCOME_ENUM(name, label, text) SL_KUBE_##name,
    SL_KUBE_OUTCOMES(SL_KUBE_OUTCOME_ENUM) SL_KUBE_NO_OUTCOME
};

/* The result of a probe: one attempt to connect to a kubelet's port. */
enum sl_kube_probe { SL_KUBE_NOT_PROBED, SL_KUBE_UNANSWERED, SL_KUBE_ANSWERED };

/* What one round has found out about a machine. */
struct sl_kube_evidence {
    bool is_silent, is_dead; /* its member; a dead one is silent, too */
    bool has_left;           /* its member left gracefully; never set together with is_silent */
    enum sl_kube_probe probe;
    bool control_answers; /* a third machine has answered in the same round */
    size_t live, recent;  /* live members, and cases for which sl_kube_case_is_recent() holds */
};

enum sl_kube_stage {
    SL_KUBE_IDLE,     /* the member is not silent, and has not left */
    SL_KUBE_LEFT,     /* the member has left, and its kubelet has not answered since */
    SL_KUBE_OPEN,     /* the member is silent or has left, and its machine does not answer */
    SL_KUBE_WATCHING, /* the machine answers, but may still fail */
    SL_KUBE_CLOSED,   /* nothing more is done until the member has lived again */
};

/* One for each machine. Begins as zeros. */
struct sl_kube_case {
    enum sl_kube_stage stage;
    bool may_write; /* until the next step */
    bool was_opened, was_confirmed;
    bool has_left;       /* the case is about a member that has left */
    uint32_t unanswered; /* probes in a row, each while a third machine answered */
    uint64_t opened_ns, next_probe_ns, rest_until_ns;
    uint64_t watch_until_ns; /* applies only if has_left is set */
};

/* Call it once a round. Returns an outcome only in the step that reaches it. */
enum sl_kube_outcome sl_kube_case_step(struct sl_kube_case *c, const struct sl_kube_evidence *e,
                                       uint64_t now_ns);

/* Ends a case in which nothing is left to do. */
void sl_kube_case_close(struct sl_kube_case *c);

bool sl_kube_case_wants_probe(const struct sl_kube_case *c, uint64_t now_ns);

/* Returns whether a member counts for R4. Call it before the round's step. */
bool sl_kube_case_is_recent(const struct sl_kube_case *c, const struct sl_kube_evidence *e,
                            uint64_t now_ns);

/* The limit on requests to the API server. Begins as zeros. */
struct sl_kube_limit {
    uint32_t used;
    uint64_t round_ns, pause_until_ns;
};

void sl_kube_limit_begin_round(struct sl_kube_limit *limit, uint64_t now_ns);

/* Returns whether a request may begin. None may once the round's evidence is old. */
bool sl_kube_limit_take(struct sl_kube_limit *limit, uint64_t now_ns);

/* Call it after status 429 or 5xx. retry_after_s: the answer's header field, or 0. */
void sl_kube_limit_pause(struct sl_kube_limit *limit, uint64_t retry_after_s, uint64_t now_ns);

__END_DECLS
