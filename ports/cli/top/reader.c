/* SPDX-License-Identifier: BSD-3-Clause */
/* Polling thread of `starling top`. */
#include "ports/cli/top/reader.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "ports/cli/fail.h"
#include "ports/os/clocks.h"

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
    json_t *problems, *neighbors, *sessions;
};

static int fetch_events(struct poller *w)
{
    json_auto_t *event = NULL;
    bool more = true;
    if (w->info.last_event > w->last_event + SL_TOP_EVENTS)
        w->last_event = w->info.last_event - SL_TOP_EVENTS;
    int code =
        sl_cli_send(&w->cli, "events", json_pack("{s:I}", "after", (json_int_t)w->last_event));
    while (code == SL_CLI_OK && (code = sl_cli_receive(&w->cli, &event, &more)) == SL_CLI_OK &&
           more) {
        w->last_event = sl_json_number(event, "sequence");
        sl_top_events_add(&w->events, event);
    }
    return code;
}

/*
 * Refetch the problem list only if the members or alarms have changed, because the request is
 * expensive after a mass failure.
 */
static int fetch_problems(struct poller *w)
{
    const struct sl_node_info *before = &w->reader->node.info;
    if (w->revision != 0 && w->revision == w->members.revision &&
        before->members_by_status[SL_STATUS_ALIVE] == w->info.members_by_status[SL_STATUS_ALIVE] &&
        memcmp(before->alarms, w->info.alarms, sizeof(before->alarms)) == 0)
        return SL_CLI_OK;
    json_decref(w->problems);
    w->problems = NULL;
    return sl_cli_request(&w->cli, "problems", NULL, &w->problems);
}

/* Fetch fast-probe neighbors and BFD sessions. The daemon may reject either if it has none. */
static int fetch_neighbors_and_bfd(struct poller *w)
{
    json_decref(w->neighbors);
    json_decref(w->sessions);
    w->sessions = NULL;
    const int code = sl_cli_try_request(&w->cli, "neighbors", NULL, &w->neighbors);
    return code == SL_CLI_OK ? sl_cli_try_request(&w->cli, "bfd", NULL, &w->sessions) : code;
}

/*
 * Reset the event position if the daemon has restarted, because its sequence numbers then start
 * over.
 */
static void detect_daemon_restart(struct poller *w)
{
    if (w->instance_id == w->cli.client.instance_id)
        return;
    w->instance_id = w->cli.client.instance_id;
    w->last_event = 0;
}

static int fetch_all(struct poller *w)
{
    int code = SL_CLI_OK;
    if (w->cli.client.fd < 0) {
        code = sl_cli_open(&w->cli);
        if (code != SL_CLI_OK)
            return code;
        detect_daemon_restart(w);
    }
    code = sl_cli_fetch_info(&w->cli, &w->info);
    if (code == SL_CLI_OK)
        code = sl_stats_fetch(&w->cli, &w->stats);
    if (code == SL_CLI_OK)
        code = fetch_events(w);
    if (code == SL_CLI_OK)
        code = sl_member_list_fetch(&w->cli, json_pack("{s:I}", "since", (json_int_t)w->revision),
                                    &w->members);
    if (code == SL_CLI_OK)
        code = fetch_problems(w);
    return code == SL_CLI_OK ? fetch_neighbors_and_bfd(w) : code;
}

static int publish_snapshot(struct poller *w, bool is_same_process)
{
    struct sl_top_node *node = &w->reader->node;
    uint64_t now_ns = sl_time_ns(CLOCK_REALTIME);
    pthread_mutex_lock(&w->reader->lock);
    node->failure[0] = '\0';
    node->read_ns = now_ns;
    node->info = w->info;
    node->before = node->after;
    if (!is_same_process)
        node->before.count = 0;
    node->after = w->stats;
    node->events = w->events;
    json_t *neighbors = node->neighbors, *sessions = node->sessions;
    node->neighbors = w->neighbors;
    w->neighbors = neighbors;
    node->sessions = w->sessions;
    w->sessions = sessions;
    if (w->problems != NULL) {
        json_decref(node->problems);
        node->problems = w->problems;
        w->problems = NULL;
    }
    const int error = sl_top_roster_update(&node->roster, &w->members, &w->events, now_ns);
    pthread_mutex_unlock(&w->reader->lock);
    return error == 0 ? SL_CLI_OK : sl_cli_fail(&w->cli, SL_CLI_REFUSED, "out of memory");
}

static void poll_daemon(struct poller *w)
{
    uint32_t instance_id = w->instance_id;
    int code = fetch_all(w);
    if (code == SL_CLI_OK)
        code = publish_snapshot(w, instance_id == w->instance_id);
    w->revision = code == SL_CLI_OK ? w->members.revision : 0;
    free(w->members.all);
    w->members = (struct sl_member_list){0};
    if (code != SL_CLI_OK) {
        sl_control_client_close(&w->cli.client);
        pthread_mutex_lock(&w->reader->lock);
        memcpy(w->reader->node.failure, w->failure, sizeof(w->failure));
        pthread_mutex_unlock(&w->reader->lock);
    }
    eventfd_write(w->reader->update_fd, 1);
}

static void *reader_main(void *context)
{
    struct poller *w = context;
    struct timespec next;
    clock_gettime(CLOCK_MONOTONIC, &next);
    for (;;) {
        poll_daemon(w);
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
