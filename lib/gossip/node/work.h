/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * CPU budgets for the expensive work that a frame can cause in the engine or the signature checker.
 * Probing and timers are not charged, but signatures that a PING or ACK causes to be verified or
 * created are. Engine thread only.
 */
#include "lib/base/cpu_budget.h"
#include "lib/base/macros.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/* Modeled CPU times. */
#define SL_COST_VERIFY_NS (60 * SL_MICROSECOND_NS)
#define SL_COST_SIGN_NS   (25 * SL_MICROSECOND_NS)
#define SL_COST_REPLY_NS  (5 * SL_MICROSECOND_NS) /* build, seal, and send one frame */

/*
 * The part of a CPU budget's burst that keys and events cannot use. Otherwise a high write rate
 * would displace suspicions, refutations, and revocations.
 */
#define SL_VERIFY_RESERVE_NS (50 * SL_MILLISECOND_NS)

/* Each class has its own budget, so spoofed senders cannot starve authenticated ones. */
enum sl_work_class {
    SL_WORK_UNVALIDATED,   /* the sender is unknown, or is not at its advertised address */
    SL_WORK_MEMBER,        /* the sender has a member's ID and address, which can be spoofed */
    SL_WORK_AUTHENTICATED, /* sealed with a pair key, or a reply to an open request */
    SL_WORK_CLASSES
};

/** Return the account to charge for @p input. Set @p is_reply if it matches an open request. */
struct sl_cpu_account sl_work_select_cpu_account(struct sl_engine *e, const struct sl_input *input,
                                                 bool is_reply);

/** Return true for a reply to a joining node, which serves nobody yet and paces its requests. */
bool sl_work_is_exempt(const struct sl_engine *e, bool is_reply);

/** Charge @p cost_ns and return true, or count a drop and return false if there is no credit. */
bool sl_work_try_charge_cpu(struct sl_engine *e, struct sl_cpu_account account, uint64_t cost_ns);

/**
 * Like sl_work_try_charge_cpu(), for the signature that refuting the state word @p word would need.
 */
bool sl_work_admit_refutation(struct sl_engine *e, const struct sl_input *input, uint64_t word);

__END_DECLS
