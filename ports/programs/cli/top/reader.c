/* SPDX-License-Identifier: BSD-3-Clause */
/* Polling thread of `starling top`. */
#include "ports/programs/cli/top/reader.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>

#include "ports/os/clocks.h"
#include "ports/programs/cli/event_show.h"
#include "ports/programs/cli/fail.h"

/* State that only the reader's thread uses. */
struct poller {
    struct sl_top_reader *reader;
    struct sl_cli cli;
    char failure[SL_CLI_FAILURE_BYTES];
    uint32_t instance_id; /* identifies the daemon process that was polled last */
    uint64_t last_event;  /* sequence number of the last event received */
    uint64_t revision;    /* revision of the cached member list, or 0 to fetch it in full */
    struct sl_node_info info;
    struct sl_stats_snapshot stats;
    struct sl_member_list members;
    struct sl_top_events events;
    json_t *problems, *lists[SL_TOP_LISTS];
};

static int fetch_events(struct poller *poller)
{
    json_auto_t *event = NULL;
    bool more = true;
    if (poller->info.last_event > poller->last_event + SL_TOP_EVENTS)
        poller->last_event = poller->info.last_event - SL_TOP_EVENTS;
    int code = sl_cli_send(&poller->cli, "events",
                           json_pack("{s:I}", "after", (json_int_t)poller->last_event));
    while (code == SL_CLI_OK && (code = sl_cli_receive(&poller->cli, &event, &more)) == SL_CLI_OK &&
           more) {
        poller->last_event = sl_json_get_u64(event, "sequence");
        if (!sl_event_is_derived(event))
            sl_top_events_add(&poller->events, event);
    }
    return code;
}

/*
 * Refetch the problem list only if the members or alarms have changed, because the request is
 * expensive after a mass failure.
 */
static int fetch_problems(struct poller *poller)
{
    const struct sl_node_info *before = &poller->reader->node.info;
    if (poller->revision != 0 && poller->revision == poller->members.revision &&
        before->members_by_status[SL_STATUS_ALIVE] ==
            poller->info.members_by_status[SL_STATUS_ALIVE] &&
        memcmp(before->alarms, poller->info.alarms, sizeof(before->alarms)) == 0)
        return SL_CLI_OK;
    json_decref(poller->problems);
    poller->problems = NULL;
    return sl_cli_request(&poller->cli, "problems", NULL, &poller->problems);
}

/* The node may reject each of these requests if it does not use that feature. */
static int fetch_lists(struct poller *poller)
{
    static const char *const requests[SL_TOP_LISTS] = {[SL_TOP_NEIGHBORS] = "neighbors",
                                                       [SL_TOP_BFD_SESSIONS] = "bfd",
                                                       [SL_TOP_TABLES] = "tables"};
    int code = SL_CLI_OK;
    for (int i = 0; code == SL_CLI_OK && i < SL_TOP_LISTS; i++) {
        json_decref(poller->lists[i]);
        code = sl_cli_try_request(&poller->cli, requests[i], NULL, &poller->lists[i]);
    }
    return code;
}

/*
 * Reset the event position if the daemon has restarted, because its sequence numbers then start
 * over.
 */
static void detect_daemon_restart(struct poller *poller)
{
    if (poller->instance_id == poller->cli.client.instance_id)
        return;
    poller->instance_id = poller->cli.client.instance_id;
    poller->last_event = 0;
}

static int fetch_node_snapshot(struct poller *poller)
{
    int code = SL_CLI_OK;
    if (poller->cli.client.fd < 0) {
        code = sl_cli_connect(&poller->cli);
        if (code != SL_CLI_OK)
            return code;
        detect_daemon_restart(poller);
    }
    code = sl_cli_fetch_info(&poller->cli, &poller->info);
    if (code == SL_CLI_OK)
        code = sl_stats_fetch(&poller->cli, &poller->stats);
    if (code == SL_CLI_OK)
        code = fetch_events(poller);
    if (code == SL_CLI_OK)
        code = sl_member_list_fetch(&poller->cli,
                                    json_pack("{s:I}", "since", (json_int_t)poller->revision),
                                    &poller->members);
    if (code == SL_CLI_OK)
        code = fetch_problems(poller);
    return code == SL_CLI_OK ? fetch_lists(poller) : code;
}

static int publish_snapshot(struct poller *poller, bool is_same_process)
{
    struct sl_top_node *node = &poller->reader->node;
    uint64_t now_ns = sl_time_ns(CLOCK_REALTIME);
    pthread_mutex_lock(&poller->reader->lock);
    node->failure[0] = '\0';
    node->read_ns = now_ns;
    node->info = poller->info;
    node->before = node->after;
    if (!is_same_process)
        node->before.count = 0;
    node->after = poller->stats;
    node->events = poller->events;
    for (int i = 0; i < SL_TOP_LISTS; i++) {
        json_t *previous = node->lists[i];
        node->lists[i] = poller->lists[i];
        poller->lists[i] = previous;
    }
    if (poller->problems != NULL) {
        json_decref(node->problems);
        node->problems = poller->problems;
        poller->problems = NULL;
    }
    const int error =
        sl_top_roster_update(&node->roster, &poller->members, &poller->events, now_ns);
    pthread_mutex_unlock(&poller->reader->lock);
    return error == 0 ? SL_CLI_OK : sl_cli_fail(&poller->cli, SL_CLI_REFUSED, "out of memory");
}

static void poll_daemon(struct poller *poller)
{
    uint32_t instance_id = poller->instance_id;
    int code = fetch_node_snapshot(poller);
    if (code == SL_CLI_OK)
        code = publish_snapshot(poller, instance_id == poller->instance_id);
    poller->revision = code == SL_CLI_OK ? poller->members.revision : 0;
    free(poller->members.all);
    poller->members = (struct sl_member_list){0};
    if (code != SL_CLI_OK) {
        sl_control_client_close(&poller->cli.client);
        pthread_mutex_lock(&poller->reader->lock);
        memcpy(poller->reader->node.failure, poller->failure, sizeof(poller->failure));
        pthread_mutex_unlock(&poller->reader->lock);
    }
    eventfd_write(poller->reader->update_fd, 1);
}

static void *reader_main(void *context)
{
    struct poller *poller = context;
    struct timespec next;
    clock_gettime(CLOCK_MONOTONIC, &next);
    for (;;) {
        poll_daemon(poller);
        struct timespec now;
        clock_gettime(CLOCK_MONOTONIC, &now);
        /* After a slow poll, skip the missed intervals instead of catching up. */
        next.tv_sec = now.tv_sec > next.tv_sec ? now.tv_sec + 1 : next.tv_sec + 1;
        clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &next, NULL);
    }
    return NULL;
}

int sl_top_reader_start(struct sl_top_reader *reader, const struct sl_cli *cli)
{
    static struct poller poller; /* too large for the stack */
    pthread_t thread;
    poller.reader = reader;
    poller.cli = *cli;
    poller.cli.failure = poller.failure;
    pthread_mutex_init(&reader->lock, NULL);
    reader->update_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (reader->update_fd < 0)
        return -errno;
    return -pthread_create(&thread, NULL, reader_main, &poller);
}
