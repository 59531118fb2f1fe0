/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/engine/command_ring.h"

#include <errno.h>
#include <string.h>

#include "lib/base/assert.h"

#define WAKE_BATCH (SL_COMMANDS_MAX / 4)

static struct sl_command_slot *get_slot(struct sl_command_ring *ring, uint64_t number)
{
    return &ring->slots[number & (SL_COMMANDS_MAX - 1)];
}

/*
 * Request a wake-up for the next result. The submitter's loop rate-limits its wake-ups, but a
 * result must not wait for that limit.
 */
static void arm_result_wakeup(struct sl_command_ring *ring)
{
    if (ring->wake != NULL)
        sl_wake_arm(ring->wake);
}

int sl_command_submit(struct sl_command_ring *ring, const struct sl_command *command)
{
    SL_ASSERT(command->bytes <= SL_COMMAND_BYTES_MAX);
    if (ring->submitted - ring->delivered == SL_COMMANDS_MAX) {
        sl_limit_count_refusal(ring->limits, SL_LIMIT_COMMAND_QUEUE);
        return -EAGAIN;
    }
    struct sl_command_slot *slot = get_slot(ring, ring->submitted);
    slot->run = command->run;
    slot->done = command->done;
    slot->context = command->context;
    slot->token = command->token;
    slot->bytes = command->bytes;
    if (command->bytes > 0)
        memcpy(slot->arguments, command->arguments, command->bytes);
    if (ring->delivered == ring->submitted)
        arm_result_wakeup(ring);
    __atomic_store_n(&ring->submitted, ring->submitted + 1, __ATOMIC_RELEASE);
    sl_wake_signal(ring->wake_engine);
    return 0;
}

static void complete_command(struct sl_command_ring *ring, int result)
{
    get_slot(ring, ring->finished)->result = result;
    __atomic_store_n(&ring->finished, ring->finished + 1, __ATOMIC_RELEASE);
}

bool sl_command_run_next(struct sl_command_ring *ring, struct sl_engine *engine, uint64_t now_ns)
{
    if (ring->finished == __atomic_load_n(&ring->submitted, __ATOMIC_ACQUIRE))
        return false;
    const struct sl_command_slot *slot = get_slot(ring, ring->finished);
    complete_command(ring, slot->run(engine, now_ns, slot->arguments, slot->bytes));
    /* Waking costs a system call, so a batch of commands shares one. */
    if (ring->finished % WAKE_BATCH == 0 ||
        ring->finished == __atomic_load_n(&ring->submitted, __ATOMIC_ACQUIRE))
        sl_wake_signal(ring->wake);
    return true;
}

void sl_command_deliver_results(struct sl_command_ring *ring)
{
    if (ring->delivered != ring->submitted)
        arm_result_wakeup(ring);
    while (ring->delivered != __atomic_load_n(&ring->finished, __ATOMIC_ACQUIRE)) {
        const struct sl_command_slot *slot = get_slot(ring, ring->delivered);
        sl_command_done_fn done = slot->done;
        void *context = slot->context;
        uint64_t token = slot->token;
        int result = slot->result;
        ring->delivered++; /* free the slot first, since the callback may reuse it */
        if (done != NULL)
            done(context, token, result);
    }
}

void sl_command_ring_shutdown(struct sl_command_ring *ring)
{
    while (ring->finished != ring->submitted)
        complete_command(ring, -ESHUTDOWN);
    sl_command_deliver_results(ring);
}
