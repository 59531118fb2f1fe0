/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * For programs built on DPDK's graph library: a graph node named "starling", which takes the
 * packets of a cluster member (dpdk.h) out of the stream, and passes the others on.
 *
 * Include this header in one C file of the program, which also defines ALLOW_EXPERIMENTAL_API,
 * because that library is experimental: the code is compiled for the version that the program has.
 *
 *   #define SL_GRAPH_NEXT "ip4_lookup"   where the others' packets go
 *   #include <starling/graph.h>
 *
 * Then call sl_graph_insert() for each node that receives from the member's port, create the
 * graphs, and call sl_graph_attach() for each. Call sl_dpdk_poll() after each walk.
 */
#include <errno.h>
#include <rte_graph.h>
#include <rte_graph_worker.h>
#include <string.h>

#include <starling/dpdk.h>

struct sl_graph_context {
    struct sl_dpdk *dpdk;
    uint16_t worker;
};

_Static_assert(sizeof(struct sl_graph_context) <= RTE_NODE_CTX_SZ, "it fits a node's context");

static uint16_t sl_graph_process(struct rte_graph *graph, struct rte_node *node, void **packets,
                                 uint16_t count)
{
    const struct sl_graph_context *context = (const struct sl_graph_context *)node->ctx;
    const uint16_t left =
        sl_dpdk_rx(context->dpdk, context->worker, (struct rte_mbuf **)packets, count);
    if (left == count)
        rte_node_next_stream_move(graph, node, 0);
    else if (left > 0)
        rte_node_enqueue(graph, node, 0, packets, left);
    return count;
}

static struct rte_node_register sl_graph_node = {
    .name = "starling",
    .process = sl_graph_process,
    .nb_edges = 1,
    .next_nodes = {SL_GRAPH_NEXT},
};

RTE_NODE_REGISTER(sl_graph_node)

#define SL_GRAPH_EDGES_MAX 16

/* Makes "starling" the next node on all edges of the node with this name, such as "ethdev_rx-0-0".
 * The former next nodes get new edges, because DPDK refuses a graph with an isolated node. 0;
 * -ENOENT: there is no such node; -E2BIG: it has more than SL_GRAPH_EDGES_MAX edges; -ENOMEM. */
static inline int sl_graph_insert(const char *after)
{
    char *former[SL_GRAPH_EDGES_MAX], copies[SL_GRAPH_EDGES_MAX][RTE_NODE_NAMESIZE];
    const char *next[2 * SL_GRAPH_EDGES_MAX];
    const rte_node_t id = rte_node_from_name(after);
    if (id == RTE_NODE_ID_INVALID)
        return -ENOENT;
    const rte_edge_t count = rte_node_edge_count(id);
    if (count > SL_GRAPH_EDGES_MAX)
        return -E2BIG;
    rte_node_edge_get(id, former);
    for (rte_edge_t edge = 0; edge < count; edge++) {
        next[edge] = sl_graph_node.name;
        next[count + edge] = (const char *)memcpy(copies[edge], former[edge], RTE_NODE_NAMESIZE);
    }
    return rte_node_edge_update(id, 0, next, (uint16_t)(2 * count)) == 2 * count ? 0 : -ENOMEM;
}

/* The graph with this name is walked by this worker. 0, or -ENOENT: it has no node "starling". */
static inline int sl_graph_attach(const char *graph, struct sl_dpdk *dpdk, uint16_t worker)
{
    struct rte_node *node = rte_graph_node_get_by_name(graph, sl_graph_node.name);
    if (node == NULL)
        return -ENOENT;
    *(struct sl_graph_context *)node->ctx = (struct sl_graph_context){dpdk, worker};
    return 0;
}
