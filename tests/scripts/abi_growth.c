/* SPDX-License-Identifier: BSD-3-Clause */
/* Passes every extensible struct to the library. abi_growth_test.py links this program with a
 * library whose structs have grown. Arrays have two elements, so that a wrong stride fails too. */
#include <assert.h>
#include <errno.h>
#include <rte_eal.h>
#include <rte_ethdev.h>
#include <starling/agent.h>
#include <starling/burst.h>
#include <starling/dpdk.h>
#include <starling/group.h>
#include <stdio.h>

#define TIMEOUT_MS 60000

static char errbuf[SL_ERRBUF_SIZE];

static void check(int rc)
{
    if (rc != 0)
        fprintf(stderr, "%s: %s\n", strerror(-rc), errbuf);
    assert(rc == 0);
}

static struct sl_endpoint address(uint8_t subnet, uint8_t host)
{
    return sl_endpoint_v4((const uint8_t[]){127, 74, subnet, host}, SL_UDP_PORT);
}

static struct sl_node_options node_options(const char *name)
{
    static const char *const settings[] = {"max_members=64", NULL};
    return (struct sl_node_options){.size_bytes = sizeof(struct sl_node_options),
                                    .cluster = "abi",
                                    .name = name,
                                    .settings = settings,
                                    .is_insecure = true};
}

static struct sl_agent *start_agent(const char *name, const char *listen, const char *seed)
{
    const struct sl_node_options node = node_options(name);
    const struct sl_agent_options options = {.size_bytes = sizeof(options),
                                             .node = &node,
                                             .listen = listen,
                                             .seeds = (const char *[]){seed, NULL},
                                             .is_insecure = true};
    struct sl_agent *agent;
    check(sl_agent_start(&options, &agent, errbuf));
    return agent;
}

static void test_keys(struct sl_node *node)
{
    struct sl_key keys[2] = {{.size_bytes = sizeof(keys[0])}};
    check(sl_node_set(node, 0, "k1", 2, "", 0, 0));
    check(sl_node_set(node, 0, "k2", 2, "", 0, 0));
    assert(sl_node_list_keys(node, sl_node_member_id(node, "b"), 0, keys, 2) == 2);
    assert(keys[0].id < keys[1].id && keys[1].length_bytes == 2);

    const struct sl_subscription_options options = {.size_bytes = sizeof(options)};
    struct sl_subscription *subscription;
    check(sl_subscription_create(node, &options, &subscription));
    check(sl_subscription_destroy(subscription));
}

static void test_readers(const struct sl_node *node)
{
    struct sl_member members[2] = {{.size_bytes = sizeof(members[0])}};
    struct sl_member member = {.size_bytes = sizeof(member)};
    struct sl_counter counters[2] = {{.size_bytes = sizeof(counters[0])}};
    assert(sl_node_members(node, 0, members, 2) == 2);
    assert(sl_node_member(node, members[1].id, &member));
    assert(member.size_bytes == sizeof(member) && strcmp(member.name, members[1].name) == 0);
    assert(sl_node_counters(node, counters, 2) == 2 && counters[1].name[0] != '\0');
}

static void test_alarms(void)
{
    const struct sl_node_options node = node_options("lonely");
    const struct sl_agent_options options = {
        .size_bytes = sizeof(options),
        .node = &node,
        .listen = "127.74.9.1:0",
        .seeds = (const char *[]){"127.74.9.2:9", "127.74.9.3:9", NULL},
        .is_insecure = true};
    struct sl_node_alarm alarms[2] = {{.size_bytes = sizeof(alarms[0])}};
    struct sl_node_event event = {.size_bytes = sizeof(event)};
    struct sl_agent *agent;
    check(sl_agent_start(&options, &agent, errbuf));
    /* Each silent seed raises an alarm, which is also a log event. */
    while (sl_node_alarms(sl_agent_node(agent), alarms, 2) < 2)
        check(sl_agent_next_event(agent, TIMEOUT_MS, &event));
    assert(alarms[1].size_bytes == sizeof(alarms[1]) && alarms[1].name[0] != '\0');
    sl_agent_destroy(agent);
}

static void test_agents(struct sl_pool_member saved[2])
{
    struct sl_agent *a = start_agent("a", "127.74.86.1:7947", NULL);
    struct sl_agent *b = start_agent("b", "127.74.86.2:7947", "127.74.86.1");
    struct sl_node_event event = {.size_bytes = sizeof(event)};
    while (event.type != SL_EVENT_SELF_JOINED)
        check(sl_agent_next_event(b, TIMEOUT_MS, &event));
    test_readers(sl_agent_node(b));
    test_keys(sl_agent_node(b));

    const struct sl_pool_options options = {.size_bytes = sizeof(options), .include_self = true};
    struct sl_pool *pool;
    check(sl_pool_create(sl_agent_node(b), &options, &pool));
    while (sl_pool_members(pool, 0, saved, 2) != 2)
        check(sl_agent_next_event(b, TIMEOUT_MS, &event));
    sl_agent_destroy(a);
    sl_agent_destroy(b);
}

static uint64_t read_clock(void *context)
{
    return 1;
}

static void drop_frame(void *context, const void *frame, size_t bytes, const struct sl_endpoint *to)
{
}

/* The configuration goes out of scope, so the node must have copied it. */
static struct sl_node *create_candidate(void)
{
    const struct sl_group_config groups[2] = {
        {sizeof(groups[0]), "ours", .candidate_count = 1, .candidates = {{"c"}}, .table = "t"},
        {sizeof(groups[0]), "theirs", .candidate_count = 1, .candidates = {{"a"}}},
    };
    const struct sl_failover_config failover = {.size_bytes = sizeof(failover),
                                                .voters = {1, 3, {"a", "b", "c"}},
                                                .groups = groups,
                                                .group_count = 2,
                                                .read_clock = read_clock};
    struct sl_node_options options = node_options("c");
    struct sl_node *node;
    options.v4 = address(86, 3);
    options.send = drop_frame;
    options.failover = &failover;
    check(sl_node_create(&options, 1, &node, errbuf));
    return node;
}

static void test_node(const struct sl_pool_member saved[2])
{
    struct sl_node *node = create_candidate();
    struct sl_group_report reports[2] = {{.size_bytes = sizeof(reports[0])}};
    assert(sl_group_list(node, reports, 2) == 2 &&
           reports[1].reason == SL_GROUP_REASON_NO_CANDIDATE);
    struct sl_table_status table = {.size_bytes = sizeof(table)};
    check(sl_table_get_status(node, 0, &table));
    assert(table.max_keys != 0);

    struct sl_pool *pool;
    struct sl_pool_member picked[2] = {{.size_bytes = sizeof(picked[0])}};
    check(sl_pool_create(node, NULL, &pool));
    check(sl_pool_restore(pool, saved, 2));
    check(sl_node_join(node, 1, &saved[0].v4, 1));
    while (sl_pool_refresh(pool) == -EINPROGRESS)
        continue;
    assert(sl_pool_pick(pool, 7, picked, 1) == 1);
    const uint64_t first_id = picked[0].id;
    assert(sl_pool_pick(pool, 7, picked, 2) == 2 && picked[0].id == first_id);
    assert(picked[1].id == saved[picked[1].index].id);

    struct sl_node_event event = {.size_bytes = sizeof(event)};
    check(sl_node_send(node, 1, sl_node_member_id(node, "c"), "text", 4, 0));
    while (event.type != SL_EVENT_MESSAGE)
        check(sl_node_next_event(node, &event));
    assert(strcmp((const char *)event.payload, "text") == 0);
    check(sl_pool_destroy(pool));
    check(sl_node_destroy(node));
}

static void test_dpdk(void)
{
    struct rte_mempool *packets =
        rte_pktmbuf_pool_create("abi", 1023, 0, 0, RTE_MBUF_DEFAULT_BUF_SIZE, SOCKET_ID_ANY);
    for (uint16_t port = 0; port < 2; port++) {
        check(rte_eth_dev_configure(port, 1, 1, &(struct rte_eth_conf){0}));
        check(rte_eth_rx_queue_setup(port, 0, 64, SOCKET_ID_ANY, NULL, packets));
        check(rte_eth_tx_queue_setup(port, 0, 64, SOCKET_ID_ANY, NULL));
        check(rte_eth_dev_start(port));
    }
    struct sl_node_options node = node_options("d");
    node.v4 = address(86, 4);
    node.second = address(87, 4);
    const struct sl_dpdk_bfd_peer peers[2] = {{sizeof(peers[0]), "router1", address(86, 5)},
                                              {sizeof(peers[0]), "router2", address(86, 6)}};
    const struct sl_dpdk_second_port second = {
        .size_bytes = sizeof(second), .route.prefix_bits = 24, .packets = packets, .port_id = 1};
    const struct sl_dpdk_options options = {.size_bytes = sizeof(options),
                                            .node = &node,
                                            .v4.prefix_bits = 24,
                                            .packets = packets,
                                            .workers = 1,
                                            .bfd_peers = peers,
                                            .bfd_peer_count = 2,
                                            .second = &second};
    struct sl_dpdk *dpdk;
    check(sl_dpdk_attach(&options, &dpdk, errbuf));
    check(sl_dpdk_detach(dpdk));
}

int main(int argc, char **argv)
{
    struct sl_pool_member saved[2] = {{.size_bytes = sizeof(saved[0])}};
    assert(sl_version() > SL_API_VERSION);
    test_alarms();
    test_agents(saved);
    test_node(saved);
    assert(rte_eal_init(argc, argv) >= 0);
    test_dpdk();
    return 0;
}
