/* SPDX-License-Identifier: BSD-3-Clause */
/* Handoff of telemetry requests to the control thread. */
#include "ports/management/telemetry/telemetry.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "ports/management/telemetry/handlers.h"
#include "ports/os/log.h"

/* Time to wait for the control thread, which may be busy, for example reopening a port. */
#define TIMEOUT_S 2

struct request {
    sl_telemetry_handler_fn handler;
    uint64_t page;
    struct rte_tel_data *out;
    int result;
};

/* Protected by `lock`, which the control thread holds while it runs a handler. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct request *request; /* pending request, or NULL */
    const struct sl_node_access *node;
    struct sl_source source; /* eventfd that wakes the control thread */
    bool is_open;
    bool has_commands; /* the commands are registered; DPDK cannot unregister them */
} mailbox = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

/*
 * Run the pending telemetry request on the control thread, and wake the thread that submitted it.
 */
static void serve_request(struct sl_source *source, short ready)
{
    eventfd_t count;
    (void)ready;
    pthread_mutex_lock(&mailbox.lock);
    eventfd_read(source->fd, &count);
    if (mailbox.request != NULL) {
        struct request *request = mailbox.request;
        request->result = request->handler(mailbox.node, request->page, request->out);
        mailbox.request = NULL;
        pthread_cond_broadcast(&mailbox.changed);
    }
    pthread_mutex_unlock(&mailbox.lock);
}

static void close_mailbox(struct sl_source *source)
{
    pthread_mutex_lock(&mailbox.lock);
    mailbox.is_open = false;
    close(source->fd);
    pthread_cond_broadcast(&mailbox.changed);
    pthread_mutex_unlock(&mailbox.lock);
}

/* Pass a request to the control thread and wait for the result. Runs on a telemetry thread. */
static int call_on_control_thread(sl_telemetry_handler_fn function, const char *page,
                                  struct rte_tel_data *out)
{
    struct request request = {.handler = function,
                              .page = page != NULL ? strtoull(page, NULL, 10) : 0,
                              .out = out,
                              .result = -ETIMEDOUT};
    struct timespec until;
    int error = 0;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += TIMEOUT_S;
    pthread_mutex_lock(&mailbox.lock);
    while (mailbox.is_open && mailbox.request != NULL && error == 0)
        error = pthread_cond_timedwait(&mailbox.changed, &mailbox.lock, &until);
    if (mailbox.is_open && mailbox.request == NULL) {
        mailbox.request = &request;
        eventfd_write(mailbox.source.fd, 1);
    }
    while (mailbox.is_open && mailbox.request == &request && error == 0)
        error = pthread_cond_timedwait(&mailbox.changed, &mailbox.lock, &until);
    if (mailbox.request == &request)
        mailbox.request = NULL;
    pthread_mutex_unlock(&mailbox.lock);
    return request.result;
}

static int handle_info_command(const char *command, const char *page, struct rte_tel_data *out)
{
    (void)command;
    return call_on_control_thread(sl_telemetry_handle_info, page, out);
}

static int handle_members_command(const char *command, const char *page, struct rte_tel_data *out)
{
    (void)command;
    return call_on_control_thread(sl_telemetry_handle_members, page, out);
}

static int handle_stats_command(const char *command, const char *page, struct rte_tel_data *out)
{
    (void)command;
    return call_on_control_thread(sl_telemetry_handle_stats, page, out);
}

static int register_commands(void)
{
    int rc = rte_telemetry_register_cmd("/starling/info", handle_info_command,
                                        "Returns node information. Takes no parameters");
    if (rc == 0)
        rc = rte_telemetry_register_cmd(
            "/starling/members", handle_members_command,
            "Returns members. Parameter: the `next` value from the previous reply");
    if (rc == 0)
        rc = rte_telemetry_register_cmd(
            "/starling/stats", handle_stats_command,
            "Returns metrics. Parameter: the `next` value from the previous reply");
    return rc;
}

static int open_mailbox(struct sl_loop *loop, const struct sl_node_access *node)
{
    int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    int rc = fd < 0 ? -errno : mailbox.has_commands ? 0 : register_commands();
    if (rc == 0) {
        mailbox.has_commands = true;
        mailbox.source = (struct sl_source){.fd = fd,
                                            .events = POLLIN,
                                            .due_ns = UINT64_MAX,
                                            .run = serve_request,
                                            .close = close_mailbox};
        mailbox.node = node;
        rc = sl_loop_add(loop, &mailbox.source);
    }
    if (rc != 0 && fd >= 0)
        close(fd);
    return rc;
}

int sl_telemetry_open(struct sl_loop *loop, const struct sl_node_access *node)
{
    pthread_mutex_lock(&mailbox.lock);
    const int rc = mailbox.is_open ? -EBUSY : open_mailbox(loop, node);
    mailbox.is_open |= rc == 0;
    pthread_mutex_unlock(&mailbox.lock);
    if (rc == -EBUSY)
        SL_LOG(SL_LOG_ERROR, "telemetry: already in use by another node in this process; enable "
                             "telemetry for only one node");
    else if (rc != 0)
        SL_LOG(SL_LOG_ERROR, "telemetry: %s; to run without telemetry, set eal.telemetry = no",
               strerror(-rc));
    return rc;
}
