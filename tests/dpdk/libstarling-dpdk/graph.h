/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct rte_mbuf;
struct sl_dpdk;

struct test_stream {
    uint16_t count;
    struct rte_mbuf *packets[64];
};

/* Create the graph. Returns 0 or a negative errno value. */
int test_graph_open(struct sl_dpdk *dpdk);
/* Walk the graph once and return the packets that reached the application's sink node. */
struct test_stream *test_graph_walk(const struct test_stream *packets);
void test_graph_close(void);

#ifdef __cplusplus
}
#endif
