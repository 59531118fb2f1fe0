/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs one agent behind the few control requests that scripts/bench/detection uses, like
 * memberlist_node.go. The request "flood" makes it write keys as fast as it can.
 */
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <starling/agent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "ports/os/clocks.h"

#define DEATHS_MAX  65536
#define FLOOD_KEYS  8192
#define FLOOD_BURST 32

/* The event thread appends, and the main thread reads. */
static struct {
    char name[SL_NAME_BYTES_MAX + 1];
    uint64_t time_ns;
} deaths[DEATHS_MAX];
static unsigned death_count;

static void record_death(void *context, const struct sl_node_event *event)
{
    (void)context;
    if (event->type != SL_EVENT_MEMBER_DEAD)
        return;
    if (death_count == DEATHS_MAX)
        errx(EXIT_FAILURE, "more than %d deaths; use a shorter run", DEATHS_MAX);
    strcpy(deaths[death_count].name, event->name);
    deaths[death_count].time_ns = sl_time_ns(CLOCK_REALTIME);
    __atomic_store_n(&death_count, death_count + 1, __ATOMIC_RELEASE);
}

static void *write_keys(void *node)
{
    uint64_t keys[FLOOD_BURST], value[4] = {0};
    struct sl_write writes[FLOOD_BURST];
    for (;;) {
        for (unsigned i = 0; i < FLOOD_BURST; i++) {
            keys[i] = value[0]++ % FLOOD_KEYS;
            writes[i] = (struct sl_write){.key = &keys[i],
                                          .key_bytes = sizeof(keys[i]),
                                          .value = value,
                                          .value_bytes = sizeof(value)};
        }
        const int rc = sl_node_write_burst(node, 0, writes, FLOOD_BURST);
        if (rc == -EAGAIN)
            usleep(100);
        else if (rc < 0)
            errx(EXIT_FAILURE, "cannot write keys: %s", strerror(-rc));
    }
    return NULL;
}

static void list_members(const struct sl_node *node, int client)
{
    struct sl_member member = {.size_bytes = sizeof(member)};
    while (sl_node_members(node, member.id, &member, 1) > 0) {
        if (member.is_up)
            dprintf(client, "{\"name\": \"%s\"}\n", member.name);
    }
}

static void list_deaths(unsigned after, int client)
{
    for (unsigned i = after; i < __atomic_load_n(&death_count, __ATOMIC_ACQUIRE); i++)
        dprintf(client,
                "{\"type\": \"dead\", \"sequence\": %u, \"name\": \"%s\", \"time_ns\": %" PRIu64
                "}\n",
                i + 1, deaths[i].name, deaths[i].time_ns);
}

static void serve_client(struct sl_node *node, int client)
{
    char line[256];
    unsigned after;
    pthread_t writer;
    FILE *requests = fdopen(client, "r");
    if (requests == NULL)
        err(EXIT_FAILURE, "cannot accept a client");
    while (fgets(line, sizeof(line), requests) != NULL) {
        if (strstr(line, "\"members\"") != NULL)
            list_members(node, client);
        else if (sscanf(line, "{\"request\": \"events\", \"after\": %u", &after) == 1)
            list_deaths(after, client);
        else if (strstr(line, "\"flood\"") != NULL &&
                 pthread_create(&writer, NULL, write_keys, node) != 0)
            errx(EXIT_FAILURE, "cannot start a thread");
        dprintf(client, "{\"ok\": true, \"instance_id\": 1}\n");
    }
    fclose(requests);
}

static int listen_at(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    if (bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0 || listen(fd, 1) != 0)
        err(EXIT_FAILURE, "cannot listen on %s", path);
    return fd;
}

int main(int argc, char **argv)
{
    if (argc < 6)
        errx(2, "usage: [NODE_KEY=TEXT] embedded-node NAME ADDRESS KEY_FILE SOCKET SEED...");
    const struct sl_node_options node = {
        .size_bytes = sizeof(node),
        .cluster = "bench",
        .name = argv[1],
        .node_key = getenv("NODE_KEY"),
        .event = record_death,
        .settings = (const char *[]){"crash_notice=yes", NULL},
    };
    const struct sl_agent_options options = {
        .size_bytes = sizeof(options),
        .node = &node,
        .listen = argv[2],
        .key_file = argv[3],
        .seeds = (const char *const *)&argv[5],
    };
    char errbuf[SL_ERRBUF_SIZE];
    struct sl_agent *agent;
    if (sl_agent_start(&options, &agent, errbuf) != 0)
        errx(EXIT_FAILURE, "%s", errbuf);
    const int listener = listen_at(argv[4]);
    for (;;)
        serve_client(sl_agent_node(agent), accept(listener, NULL, NULL));
}
