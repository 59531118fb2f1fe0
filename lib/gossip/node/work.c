/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/node/work.h"

#include "lib/gossip/node/core.h"

struct sl_cpu_account sl_work_select_cpu_account(struct sl_engine *e, const struct sl_input *input,
                                                 bool is_reply)
{
    const uint64_t id = input->header.sender_id;
    if (is_reply || (input->header.lane & SL_LANE_PAIR) != 0)
        return (struct sl_cpu_account){&e->work[SL_WORK_AUTHENTICATED], SL_CPU_PERCENT_MEMBERS, id};
    const uint32_t slot = sl_view_find(e->view, id, NULL);
    if (slot != SL_SLOT_NONE && sl_engine_member_has_address(e, slot, &input->from))
        return (struct sl_cpu_account){&e->work[SL_WORK_MEMBER], SL_CPU_PERCENT_MEMBERS, id};
    return (struct sl_cpu_account){&e->work[SL_WORK_UNVALIDATED], SL_CPU_PERCENT_UNVALIDATED,
                                   sl_cpu_sender_from_address(&input->from)};
}

bool sl_work_is_exempt(const struct sl_engine *e, bool is_reply)
{
    return is_reply && e->phase == SL_PHASE_JOINING;
}

bool sl_work_try_charge_cpu(struct sl_engine *e, struct sl_cpu_account account, uint64_t cost_ns)
{
    if (!sl_cpu_has_credit(account, e->now_ns)) {
        sl_engine_count_drop(e, SL_DROP_CPU_BUDGET);
        return false;
    }
    sl_cpu_charge(account, e->now_ns, cost_ns);
    return true;
}

bool sl_work_admit_refutation(struct sl_engine *e, const struct sl_input *input, uint64_t word)
{
    /* Each incarnation needs a signature for its claim, and one for its crash notice. */
    const uint64_t cost_ns = e->has_crash_notice ? 2 * SL_COST_SIGN_NS : SL_COST_SIGN_NS;
    return !e->evidence.keeps_signatures || word <= e->self_word ||
           sl_work_try_charge_cpu(e, sl_work_select_cpu_account(e, input, false), cost_ns);
}
