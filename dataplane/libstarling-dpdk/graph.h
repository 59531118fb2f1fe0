/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * An rte_graph node named "starling", which passes each burst to sl_dpdk_rx() and forwards the
 * remaining packets.
 *
 * Include this header in exactly one C file, which must define ALLOW_EXPERIMENTAL_API. The code is
 * inline so that it is compiled against your version of the experimental graph library.
 * @code
 * #define SL_GRAPH_NEXT "ip4_lookup" // next node for your own packets
 * #include <starling/graph.h>
 * @endcode
 *
 * Call sl_graph_insert() for each graph node that receives from the port, create the graphs, and
 * call sl_graph_attach() for each. Both are setup functions and are not thread-safe. Call
 * sl_dpdk_poll() after each walk.
 */
#include <errno.h>
#include <rte_graph.h>
#include <rte_graph_worker.h>
#include <string.h>

#include <starling/dpdk.h>

/** @cond PRIVATE */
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
/** @endcond */

/** Maximum number of edges that sl_graph_insert() can redirect. */
#define SL_GRAPH_EDGES_MAX 16

/**
 * Redirect all edges of a graph node to "starling".
 *
 * The previous targets get new edges, because DPDK rejects a graph with an isolated node.
 *
 * @param after
 *   Name of the graph node, such as "ethdev_rx-0-0".
 * @return
 *   0 on success, or a negative errno value:
 *   - -ENOENT: The graph node does not exist.
 *   - -E2BIG: It has more than #SL_GRAPH_EDGES_MAX edges.
 *   - -ENOMEM: Out of memory.
 */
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

/**
 * Assign a graph to a worker.
 *
 * @param graph
 *   Name of the graph.
 * @param dpdk
 *   Handle from sl_dpdk_attach().
 * @param worker
 *   Index of the worker that walks the graph.
 * @return
 *   0 on success, or -ENOENT if the graph has no "starling" node.
 */
static inline int sl_graph_attach(const char *graph, struct sl_dpdk *dpdk, uint16_t worker)
{
    struct rte_node *node = rte_graph_node_get_by_name(graph, sl_graph_node.name);
    if (node == NULL)
        return -ENOENT;
    *(struct sl_graph_context *)node->ctx = (struct sl_graph_context){dpdk, worker};
    return 0;
}
