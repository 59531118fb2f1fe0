/* SPDX-License-Identifier: BSD-3-Clause */
/* Joins an encrypted cluster and prints its events. */
#include <starling/agent.h>
#include <stdio.h>

int main(int argc, const char **argv)
{
    if (argc < 4)
        return fprintf(stderr, "usage: member NAME HOST:PORT KEYFILE [SEED...]\n"), 2;
    struct sl_node_options node = {sizeof(node), .cluster = "demo", .name = argv[1]};
    struct sl_agent_options options = {sizeof(options), &node, .listen = argv[2],
                                       .key_file = argv[3], .seeds = argv + 4};
    struct sl_agent *agent;
    char errbuf[SL_ERRBUF_SIZE];
    if (sl_agent_start(&options, &agent, errbuf) != 0)
        return fprintf(stderr, "%s\n", errbuf), 1;
    for (struct sl_node_event e = {.size_bytes = sizeof(e)}; !sl_agent_next_event(agent, -1, &e);)
        dprintf(1, "%s %s%s\n", sl_event_name(e.type), e.name, e.payload);
}
