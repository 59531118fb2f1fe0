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

/* 0 or -errno. */
int test_graph_open(struct sl_dpdk *dpdk);
/* Returns the packets that the program's own node got. */
struct test_stream *test_graph_walk(const struct test_stream *packets);
void test_graph_close(void);

#ifdef __cplusplus
}
#endif
