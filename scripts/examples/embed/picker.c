/* SPDX-License-Identifier: BSD-3-Clause */
/* Picks a lightly loaded member for each job. Usage: picker NAME IPV4 [SEED]
 *
 * Each member publishes its queue length. Choosing the better of two random members is nearly as
 * good as comparing all, and avoids herding (Mitzenmacher, "The Power of Two Choices", 2001). */
#include <errno.h>
#include <starling/pool.h>
#include <starling/state.h>
#include <stdio.h>
#include <stdlib.h>

#include "udp.h"

static long queue_length(const struct sl_node *node, const struct sl_pool_member *member)
{
    char jobs[16] = "";
    (void)sl_node_get(node, member->id, "jobs", 4, jobs, sizeof(jobs) - 1);
    return strtol(jobs, NULL, 10);
}

static bool pick(const struct sl_node *node, const struct sl_pool *pool,
                 struct sl_pool_member *best)
{
    struct sl_pool_member other = {.size_bytes = sizeof(other)};
    if (sl_pool_pick(pool, (uint64_t)random(), best, 1) != 1)
        return false;
    if (sl_pool_pick(pool, (uint64_t)random(), &other, 1) == 1 &&
        queue_length(node, &other) < queue_length(node, best))
        *best = other;
    return true;
}

int main(int argc, char **argv)
{
    struct sl_endpoint local, seed = {.port = 0};
    if (argc < 3 || !udp_parse_address(argv[2], &local) ||
        (argc > 3 && !udp_parse_address(argv[3], &seed)))
        return fprintf(stderr, "usage: picker NAME IPV4 [SEED]\n"), 2;
    int fd = udp_open(&local);
    struct sl_node_options options = {.size_bytes = sizeof(options),
                                      .cluster = "demo",
                                      .name = argv[1],
                                      .v4 = local,
                                      .is_insecure = 1, /* set .keys in production */
                                      .context = &fd,
                                      .send = udp_send};
    struct sl_node *node;
    struct sl_pool *pool;
    char errbuf[SL_ERRBUF_SIZE] = "cannot allocate the pool";
    if (fd < 0)
        return perror(argv[2]), 1;
    if (sl_node_create(&options, udp_now_ns(), &node, errbuf) != 0 ||
        sl_pool_create(node, NULL, &pool) != 0)
        return fprintf(stderr, "%s\n", errbuf), 1;
    sl_node_join(node, udp_now_ns(), &seed, argc > 3);
    for (long jobs = 0;; jobs = random() % 100) {
        char text[24];
        const int text_bytes = snprintf(text, sizeof(text), "%ld", jobs);
        sl_node_set(node, udp_now_ns(), "jobs", 4, text, (size_t)text_bytes, 0);
        udp_serve(fd, node, udp_now_ns() + 1000000000);
        while (sl_pool_refresh(pool) == -EINPROGRESS)
            continue;
        struct sl_pool_member member = {.size_bytes = sizeof(member)};
        if (pick(node, pool, &member))
            printf("next job: to member %u, where %ld wait\n", member.index,
                   queue_length(node, &member));
        fflush(stdout);
    }
}
