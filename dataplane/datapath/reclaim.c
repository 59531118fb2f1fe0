/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/reclaim.h"

#include <errno.h>
#include <stddef.h>
#include <urcu/urcu-qsbr.h>

static_assert(sizeof(struct rcu_head) <= sizeof(((struct sl_retire_ticket *)0)->host_private),
              "the rcu_head must fit in a ticket");

int sl_reclaim_start(struct sl_reclaim *r, bool polls)
{
    r->helper = urcu_qsbr_create_call_rcu_data(polls ? URCU_CALL_RCU_RT : 0, -1);
    return r->helper != NULL ? 0 : -ENOMEM;
}

void sl_reclaim_stop(struct sl_reclaim *r)
{
    if (r->helper == NULL)
        return;
    urcu_qsbr_barrier();
    urcu_qsbr_call_rcu_data_free(r->helper);
    r->helper = NULL;
}

static void reclaim_done(struct rcu_head *head)
{
    uint64_t (*private)[4] = (void *)head;
    sl_retire_done((struct sl_retire_ticket *)((char *)private -
                                               offsetof(struct sl_retire_ticket, host_private)));
}

void sl_reclaim_retire(struct sl_reclaim *r, struct sl_retire_ticket *ticket)
{
    sl_reclaim_call_rcu(r, (struct rcu_head *)ticket->host_private, reclaim_done);
}

void sl_reclaim_call_rcu(struct sl_reclaim *r, struct rcu_head *head,
                         void (*done)(struct rcu_head *head))
{
    struct call_rcu_data *saved = urcu_qsbr_get_thread_call_rcu_data();
    urcu_qsbr_set_thread_call_rcu_data(r->helper);
    urcu_qsbr_call_rcu(head, done);
    urcu_qsbr_set_thread_call_rcu_data(saved);
}
