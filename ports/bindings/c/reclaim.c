/* SPDX-License-Identifier: BSD-3-Clause */
/* RCU grace periods for the readers of agents (lib/libstarling/readers.h). */
#include <unistd.h>

#include "ports/bindings/c/agent_private.h"

/* Polling interval while waiting for a reader. A reader that takes this long was preempted. */
#define WAIT_US 50

/* Indexes into sl_retire_ticket.host_private. */
enum { TICKET_EPOCH, TICKET_NEXT };

/*
 * Shared by all agents and never freed, so that a read may overlap the destruction of its node. It
 * is wiped on fork, because the threads that occupy its slots do not exist in the child.
 */
static struct sl_readers *readers;

static void create_readers(void)
{
    readers = sl_handle_create(sizeof(*readers));
}

struct sl_readers *sl_agent_readers(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, create_readers);
    return readers;
}

static uint64_t begin_grace_period(void)
{
    return __atomic_add_fetch(&readers->epoch, 1, __ATOMIC_SEQ_CST);
}

static bool has_grace_period_ended(uint64_t epoch)
{
    const uint32_t count = __atomic_load_n(&readers->used_count, __ATOMIC_SEQ_CST);
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t state = __atomic_load_n(&readers->slots[i].state, __ATOMIC_SEQ_CST);
        if (state != 0 && state <= epoch)
            return false;
    }
    return true;
}

/* Return the tickets whose grace period has ended. That is known for those up to `ended_epoch`. */
static void return_tickets(struct sl_agent *agent, uint64_t ended_epoch)
{
    for (uint64_t *link = &agent->retired; *link != 0;) {
        struct sl_retire_ticket *ticket = (struct sl_retire_ticket *)(uintptr_t)*link;
        const uint64_t epoch = ticket->host_private[TICKET_EPOCH];
        if (epoch <= ended_epoch || has_grace_period_ended(epoch)) {
            *link = ticket->host_private[TICKET_NEXT];
            sl_retire_done(ticket);
        } else {
            link = &ticket->host_private[TICKET_NEXT];
        }
    }
}

void sl_agent_reclaim(struct sl_agent *agent)
{
    return_tickets(agent, 0);
}

void sl_agent_retire(void *context, struct sl_retire_ticket *ticket)
{
    struct sl_agent *agent = context;
    ticket->host_private[TICKET_EPOCH] = begin_grace_period();
    ticket->host_private[TICKET_NEXT] = agent->retired;
    agent->retired = (uintptr_t)ticket;
    sl_agent_reclaim(agent);
}

void sl_agent_settle(struct sl_node *node)
{
    const uint64_t epoch = begin_grace_period();
    while (!has_grace_period_ended(epoch))
        usleep(WAIT_US);
    SL_NODE_LOCK(node);
    return_tickets(node->options.context, epoch);
}
