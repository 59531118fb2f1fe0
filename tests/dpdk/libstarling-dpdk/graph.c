/* SPDX-License-Identifier: BSD-3-Clause */
/* An rte_graph pipeline: source -> "starling" -> sink. The graph headers do not compile as C++. */
#include "tests/dpdk/libstarling-dpdk/graph.h"

#define SL_GRAPH_NEXT "others"
#include "dataplane/libstarling-dpdk/graph.h"

static struct test_stream in, out;

static uint16_t source_process(struct rte_graph *graph, struct rte_node *node, void **packets,
                               uint16_t unused)
{
    const uint16_t count = in.count;
    (void)packets;
    (void)unused;
    rte_node_enqueue(graph, node, 0, (void **)in.packets, count);
    in.count = 0;
    return count;
}

static uint16_t sink_process(struct rte_graph *graph, struct rte_node *node, void **packets,
                             uint16_t count)
{
    (void)graph;
    (void)node;
    for (uint16_t i = 0; i < count; i++)
        out.packets[out.count++] = packets[i];
    return count;
}

static struct rte_node_register source = {.name = "source",
                                          .flags = RTE_NODE_SOURCE_F,
                                          .process = source_process,
                                          .nb_edges = 1,
                                          .next_nodes = {"starling"}};
RTE_NODE_REGISTER(source)

static struct rte_node_register others = {.name = "others", .process = sink_process};
RTE_NODE_REGISTER(others)

int test_graph_open(struct sl_dpdk *dpdk)
{
    const char *patterns[] = {"source", "starling", "others"};
    struct rte_graph_param parameters = {
        .socket_id = SOCKET_ID_ANY, .nb_node_patterns = 3, .node_patterns = patterns};
    if (rte_graph_create("test", &parameters) == RTE_GRAPH_ID_INVALID)
        return -ENOMEM;
    return sl_graph_attach("test", dpdk, 0);
}

struct test_stream *test_graph_walk(const struct test_stream *packets)
{
    in = *packets;
    out.count = 0;
    rte_graph_walk(rte_graph_lookup("test"));
    return &out;
}

void test_graph_close(void)
{
    rte_graph_destroy(rte_graph_from_name("test"));
}
