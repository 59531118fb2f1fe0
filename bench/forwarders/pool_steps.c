/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Times the steps of sl_pool_refresh() for scripts/dev/try-forwarders. It fills the member table
 * directly, so it links against the internal libraries.
 */
#include <errno.h>
#include <stdio.h>
#include <time.h>

#include "lib/libstarling/embedded.h"
#include "lib/starling/members.h"
#include "lib/starling/pool.h"
#include "lib/store/view/view.h"
#include "ports/os/clocks.h"

#define STEPS_MAX 4096
#define RUNS      5 /* the fastest run of each step is used, to exclude interrupts */

static void send_nothing(void *context, const void *frame, size_t bytes,
                         const struct sl_endpoint *to)
{
    (void)context, (void)frame, (void)bytes, (void)to;
}

static void add_member(struct sl_node *node, unsigned number)
{
    const uint8_t ip[4] = {10, 1, (uint8_t)(number >> 8), (uint8_t)number};
    char name[16];
    uint32_t slot;
    const struct sl_identity identity = {.v4 = sl_endpoint_v4(ip, SL_UDP_PORT),
                                         .name = name,
                                         .name_bytes =
                                             (uint8_t)snprintf(name, sizeof(name), "m%u", number)};
    sl_view_add((struct sl_view *)sl_engine_view(node->engine), sl_node_member_id(node, name),
                sl_word(1, 0, SL_ALIVE), &identity, &slot);
}

/* Use a new pool for each run so that page faults are included. */
static unsigned time_steps(struct sl_node *node, uint64_t min_ns[STEPS_MAX])
{
    struct sl_pool *pool;
    unsigned steps = 0;
    sl_pool_create(node, NULL, &pool);
    for (int rc = -EINPROGRESS; rc == -EINPROGRESS && steps < STEPS_MAX; steps++) {
        const uint64_t begun_ns = sl_time_ns(CLOCK_MONOTONIC);
        rc = sl_pool_refresh(pool);
        const uint64_t took_ns = sl_time_ns(CLOCK_MONOTONIC) - begun_ns;
        if (min_ns[steps] == 0 || took_ns < min_ns[steps])
            min_ns[steps] = took_ns;
    }
    sl_pool_destroy(pool);
    return steps;
}

int main(void)
{
    static const unsigned counts[] = {2, 300, 16000};
    const uint8_t ip[4] = {10, 0, 0, 1};
    const struct sl_node_options options = {.size_bytes = sizeof(options),
                                            .cluster = "bench",
                                            .name = "self",
                                            .is_insecure = 1,
                                            .v4 = sl_endpoint_v4(ip, SL_UDP_PORT),
                                            .send = send_nothing};
    struct sl_node *node;
    if (sl_node_create(&options, 1, &node, NULL) != 0)
        return 1;
    for (unsigned i = 0, members = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
        uint64_t min_ns[STEPS_MAX] = {0}, longest_ns = 0, all_ns = 0;
        unsigned steps = 0;
        while (members < counts[i])
            add_member(node, members++);
        for (unsigned run = 0; run < RUNS; run++)
            steps = time_steps(node, min_ns);
        for (unsigned step = 0; step < steps; step++) {
            longest_ns = min_ns[step] > longest_ns ? min_ns[step] : longest_ns;
            all_ns += min_ns[step];
        }
        printf("%u members: a refresh has %u steps, the longest of %.1f us, and takes %.1f ms\n",
               members, steps, (double)longest_ns / 1e3, (double)all_ns / 1e6);
    }
    return sl_node_destroy(node);
}
