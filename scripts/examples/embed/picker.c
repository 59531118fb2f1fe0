/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends jobs to the member that has the least to do: picker NAME IPV4 [SEED]
 *
 * Each member says how many jobs wait at it. To choose between two members drawn at random is
 * nearly as good as to ask all, and does not send everybody to the same one (Mitzenmacher, "The
 * Power of Two Choices", 2001). */
#include <errno.h>
#include <starling/pool.h>
#include <starling/state.h>
#include <stdio.h>
#include <stdlib.h>

#include "udp.h"

static int64_t waiting(const struct sl_node *node, const struct sl_pool_member *member)
{
    int64_t jobs = 0;
    (void)sl_node_get_number(node, member->id, "jobs", &jobs);
    return jobs;
}

static const struct sl_pool_member *pick(const struct sl_node *node, const struct sl_pool *pool)
{
    const struct sl_pool_member *one = sl_pool_pick(pool, (uint64_t)random());
    const struct sl_pool_member *other = sl_pool_pick(pool, (uint64_t)random());
    return one == NULL || waiting(node, one) <= waiting(node, other) ? one : other;
}

int main(int count, char **arguments)
{
    struct sl_endpoint own, seed = {.port = 0};
    if (count < 3 || !udp_address(arguments[2], &own) ||
        (count > 3 && !udp_address(arguments[3], &seed)))
        return fprintf(stderr, "usage: picker NAME IPV4 [SEED]\n"), 2;
    int fd = udp_open(&own);
    struct sl_node_options options = {.size_bytes = sizeof(options),
                                      .cluster = "demo",
                                      .name = arguments[1],
                                      .v4 = own,
                                      .is_insecure = 1, /* set .keys in production */
                                      .context = &fd,
                                      .send = udp_send};
    struct sl_node *node;
    struct sl_pool *pool;
    char errbuf[SL_ERRBUF_SIZE] = "there is no memory for the pool";
    if (fd < 0)
        return perror(arguments[2]), 1;
    if (sl_node_create(&options, udp_now_ns(), &node, errbuf) != 0 ||
        sl_pool_create(node, NULL, &pool) != 0)
        return fprintf(stderr, "%s\n", errbuf), 1;
    sl_node_join(node, udp_now_ns(), &seed, count > 3);
    for (int64_t jobs = 0;; jobs = random() % 100) {
        sl_node_set_number(node, udp_now_ns(), "jobs", jobs, 0);
        udp_serve(fd, node, udp_now_ns() + 1000000000);
        while (sl_pool_refresh(pool) == -EINPROGRESS)
            continue;
        const struct sl_pool_member *member = pick(node, pool);
        if (member != NULL)
            printf("next job: to member %u, where %lld wait\n", member->index,
                   (long long)waiting(node, member));
        fflush(stdout);
    }
}
