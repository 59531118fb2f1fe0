/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/telemetry/telemetry.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "ports/os/log.h"
#include "ports/telemetry/answers.h"

/* The control thread may be busy for a moment, such as with a port that is opened anew. */
#define PATIENCE_S 2

struct question {
    sl_telemetry_answer_fn answer;
    uint64_t page;
    struct rte_tel_data *out;
    int result;
    bool is_answered;
};

/* Both sides use it under `lock`; the control thread holds that while it answers. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct question *question; /* waits for the control thread; NULL: none */
    const struct sl_node_access *node;
    struct sl_source source; /* the control thread's; EAL's threads write to its descriptor */
    bool is_open;
    bool has_commands; /* DPDK never removes a command */
} desk = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

/* Runs on the control thread. */
static void answer(struct sl_source *source, short ready)
{
    eventfd_t count;
    (void)ready;
    pthread_mutex_lock(&desk.lock);
    eventfd_read(source->fd, &count);
    if (desk.question != NULL) {
        struct question *q = desk.question;
        q->result = q->answer(desk.node, q->page, q->out);
        q->is_answered = true;
        desk.question = NULL;
        pthread_cond_broadcast(&desk.changed);
    }
    pthread_mutex_unlock(&desk.lock);
}

static void close_desk(struct sl_source *source)
{
    pthread_mutex_lock(&desk.lock);
    desk.is_open = false;
    close(source->fd);
    pthread_cond_broadcast(&desk.changed);
    pthread_mutex_unlock(&desk.lock);
}

/* Runs on one of EAL's threads. Requests of several clients are served one at a time. */
static int ask(sl_telemetry_answer_fn function, const char *page, struct rte_tel_data *out)
{
    struct question q = {.answer = function,
                         .page = page != NULL ? strtoull(page, NULL, 10) : 0,
                         .out = out,
                         .result = -ETIMEDOUT};
    struct timespec until;
    int error = 0;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += PATIENCE_S;
    pthread_mutex_lock(&desk.lock);
    while (desk.is_open && desk.question != NULL && error == 0)
        error = pthread_cond_timedwait(&desk.changed, &desk.lock, &until);
    if (desk.is_open && desk.question == NULL) {
        desk.question = &q;
        eventfd_write(desk.source.fd, 1);
    }
    while (desk.is_open && desk.question == &q && error == 0)
        error = pthread_cond_timedwait(&desk.changed, &desk.lock, &until);
    if (desk.question == &q)
        desk.question = NULL;
    pthread_mutex_unlock(&desk.lock);
    return q.result;
}

static int show_info(const char *command, const char *page, struct rte_tel_data *out)
{
    (void)command;
    return ask(sl_telemetry_info, page, out);
}

static int show_members(const char *command, const char *page, struct rte_tel_data *out)
{
    (void)command;
    return ask(sl_telemetry_members, page, out);
}

static int show_stats(const char *command, const char *page, struct rte_tel_data *out)
{
    (void)command;
    return ask(sl_telemetry_stats, page, out);
}

static int add_commands(void)
{
    int rc = rte_telemetry_register_cmd("/starling/info", show_info, "This node. No parameters");
    if (rc == 0)
        rc = rte_telemetry_register_cmd("/starling/members", show_members,
                                        "Members. Parameter: `next` of the last answer");
    if (rc == 0)
        rc = rte_telemetry_register_cmd("/starling/stats", show_stats,
                                        "Figures. Parameter: `next` of the last answer");
    return rc;
}

static int open_desk(struct sl_loop *loop, const struct sl_node_access *node)
{
    int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    int rc = fd < 0 ? -errno : desk.has_commands ? 0 : add_commands();
    if (rc == 0) {
        desk.has_commands = true;
        desk.source = (struct sl_source){
            .fd = fd, .events = POLLIN, .due_ns = UINT64_MAX, .run = answer, .close = close_desk};
        desk.node = node;
        rc = sl_loop_add(loop, &desk.source);
    }
    if (rc != 0 && fd >= 0)
        close(fd);
    return rc;
}

int sl_telemetry_open(struct sl_loop *loop, const struct sl_node_access *node)
{
    pthread_mutex_lock(&desk.lock);
    const int rc = desk.is_open ? -EBUSY : open_desk(loop, node);
    desk.is_open |= rc == 0;
    pthread_mutex_unlock(&desk.lock);
    if (rc == -EBUSY)
        SL_LOG(SL_LOG_ERROR, "telemetry: another node of this process has it; only one node can");
    else if (rc != 0)
        SL_LOG(SL_LOG_ERROR, "telemetry: %s; set eal.telemetry = no", strerror(-rc));
    return rc;
}
