/* SPDX-License-Identifier: BSD-3-Clause */
/* The broker process and its client, connected by a SOCK_SEQPACKET socket pair. */
#include "ports/os/broker.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "ports/os/children.h"
#include "ports/os/clocks.h"
#include "ports/os/process.h"

#define JOBS_MAX 24

/* Requests for a child, to which its index is added. Lower numbers are jobs. */
enum { REQUEST_START = JOBS_MAX, REQUEST_REPLACE = 128 };

#define HOLD_MS 1000

#define LINGER_POLL_MS 10 /* adds up to this much to a planned restart */

static struct {
    struct {
        sl_broker_job run;
        const char *path;
        const void *context;
    } jobs[JOBS_MAX];
    uint8_t count;
    uid_t node;
    int socket;         /* the daemon's end; -1 in the broker or if there is no broker */
    bool has_timed_out; /* the last request timed out, and its reply is outstanding */
    bool is_running;    /* this process is the broker or one of its children */
    int held;
    int linger_file; /* valid only if linger_ms is nonzero */
    unsigned linger_ms;
} broker = {.socket = -1, .held = -1};

static pthread_mutex_t request_lock =
    PTHREAD_MUTEX_INITIALIZER; /* guards the socket and has_timed_out */

/* A job's result, with a control buffer for its descriptor. */
struct reply {
    int result;
    struct iovec data;
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
    struct msghdr message;
};

static void init_reply(struct reply *reply, int result)
{
    *reply = (struct reply){.result = result, .data = {&reply->result, sizeof(reply->result)}};
    reply->message = (struct msghdr){.msg_iov = &reply->data,
                                     .msg_iovlen = 1,
                                     .msg_control = reply->control,
                                     .msg_controllen = result > 0 ? sizeof(reply->control) : 0};
}

/*
 * Send `result`. A positive value is a descriptor, which is attached to the message. Never block,
 * because the peer may not be reading.
 */
static void send_result(int peer, int result)
{
    struct reply reply;
    init_reply(&reply, result);
    struct cmsghdr *header = CMSG_FIRSTHDR(&reply.message);
    if (header != NULL) {
        *header = (struct cmsghdr){
            .cmsg_len = CMSG_LEN(sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
        memcpy(CMSG_DATA(header), &result, sizeof(int));
    }
    (void)sendmsg(peer, &reply.message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

/* ---- Broker side ---- */

/*
 * Serve requests until the daemon exits or closes its socket. A request is a one-byte number, or a
 * descriptor to keep open. Return true if there were any such descriptors.
 */
static bool serve_requests(int node)
{
    bool has_descriptors = false;
    for (;;) {
        struct reply request;
        init_reply(&request, 1);
        sl_children_supervise(node);
        const ssize_t bytes = recvmsg(node, &request.message, MSG_CMSG_CLOEXEC);
        if (bytes > 1) {
            has_descriptors = true;
            continue;
        }
        const uint8_t i = *(const uint8_t *)request.data.iov_base;
        if (bytes == 1 && i >= REQUEST_REPLACE && sl_children_replace(i - REQUEST_REPLACE))
            continue;
        if (bytes == 1 && i >= REQUEST_START && sl_children_request(i - REQUEST_START))
            continue;
        if (bytes != 1 || i >= broker.count)
            return has_descriptors;
        const int result = broker.jobs[i].run(broker.jobs[i].path, broker.jobs[i].context);
        send_result(node, result);
        if (result > 0)
            close(result);
    }
}

static void wait_until_deleted(int fd, unsigned timeout_ms)
{
    const uint64_t until_ns = sl_time_ns(CLOCK_MONOTONIC) + timeout_ms * SL_MILLISECOND_NS;
    struct stat file;
    while (sl_time_ns(CLOCK_MONOTONIC) < until_ns && fstat(fd, &file) == 0 && file.st_nlink > 0)
        poll(NULL, 0, LINGER_POLL_MS);
}

/*
 * Run the jobs that the daemon requests on the socket `node`. Termination signals stay blocked.
 * CAP_CHOWN is kept for setting the control socket's group.
 */
[[noreturn]] static void broker_main(int node)
{
    broker.is_running = true;
    prctl(PR_SET_NAME, "starling-broker");
    prctl(PR_SET_DUMPABLE, 0);
    sl_children_attach(node, SL_CAP_BIT(DAC_OVERRIDE) | SL_CAP_BIT(CHOWN));
    const bool has_descriptors = serve_requests(node);
    sl_children_stop();
    /* Close the standard descriptors now, so that programs reading the daemon's log see EOF. */
    close_range(STDIN_FILENO, STDERR_FILENO, 0);
    if (has_descriptors) {
        wait_until_deleted(broker.linger_file, broker.linger_ms);
        sl_process_close_other_fds(node, broker.held);
    }
    struct pollfd held = {.fd = broker.held, .events = POLLIN};
    if (held.fd >= 0)
        poll(&held, 1, HOLD_MS);
    _exit(0);
}

void sl_broker_hold_connection(int connection)
{
    if (!broker.is_running)
        return;
    if (broker.held >= 0)
        close(broker.held);
    broker.held = dup(connection);
}

void sl_broker_linger_until_deleted(int fd, unsigned timeout_ms)
{
    if (!broker.is_running || broker.linger_ms != 0)
        return;
    broker.linger_file = dup(fd);
    broker.linger_ms = timeout_ms;
}

int sl_broker_open_file_job(const char *path, const void *unused)
{
    (void)unused;
    return sl_privilege_open_trusted_path(path, O_RDONLY, broker.node);
}

/* ---- Daemon side ---- */

void sl_broker_add_job(sl_broker_job job, const char *path, const void *context)
{
    SL_ASSERT(broker.socket < 0 && broker.count < JOBS_MAX);
    if (path != NULL && path[0] != '\0')
        broker.jobs[broker.count++] = (typeof(broker.jobs[0])){job, path, context};
}

/* Return the job's index, or broker.count if it is not registered. */
static uint8_t find_job(sl_broker_job job, const char *path)
{
    uint8_t i = 0;
    while (i < broker.count &&
           (broker.jobs[i].run != job || strcmp(broker.jobs[i].path, path) != 0))
        i++;
    return i;
}

bool sl_broker_has_job(sl_broker_job job, const char *path)
{
    return broker.socket >= 0 && find_job(job, path) < broker.count;
}

int sl_broker_start(uid_t node)
{
    int ends[2];
    broker.node = node;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return -errno;
    const pid_t child = fork();
    if (child == 0)
        broker_main(ends[1]);
    const int error = child < 0 ? -errno : 0;
    close(ends[1]);
    sl_children_detach();
    broker.socket = ends[0];
    return error;
}

static int receive_result(int timeout_ms)
{
    struct pollfd ready = {.fd = broker.socket, .events = POLLIN};
    struct reply reply;
    broker.has_timed_out = TEMP_FAILURE_RETRY(poll(&ready, 1, timeout_ms)) <= 0;
    if (broker.has_timed_out)
        return -ETIMEDOUT;
    init_reply(&reply, 1);
    const bool has_exited = recvmsg(broker.socket, &reply.message, MSG_CMSG_CLOEXEC) <= 0;
    if (has_exited || reply.result <= 0)
        return has_exited ? -EPIPE : reply.result;
    const struct cmsghdr *header = CMSG_FIRSTHDR(&reply.message);
    if (header == NULL)
        return -EMFILE;
    memcpy(&reply.result, CMSG_DATA(header), sizeof(reply.result));
    return reply.result;
}

static int request_job(uint8_t number)
{
    const int stale_fd = broker.has_timed_out ? receive_result(0) : 0;
    if (stale_fd > 0)
        close(stale_fd);
    if (broker.has_timed_out)
        return -ETIMEDOUT;
    (void)send(broker.socket, &number, 1, MSG_NOSIGNAL);
    return receive_result(SL_BROKER_TIMEOUT_MS);
}

int sl_broker_run_job(sl_broker_job job, const char *path, const void *context)
{
    if (!sl_broker_has_job(job, path))
        return job(path, context);
    pthread_mutex_lock(&request_lock);
    const int result = request_job(find_job(job, path));
    pthread_mutex_unlock(&request_lock);
    return result;
}

static int send_child_request(uint8_t number)
{
    return send(broker.socket, &number, 1, MSG_NOSIGNAL | MSG_DONTWAIT) == 1 ? 0 : -errno;
}

int sl_broker_start_child(const struct sl_child *child)
{
    return send_child_request(REQUEST_START + child->index);
}

int sl_broker_replace_child(const struct sl_child *child)
{
    return send_child_request(REQUEST_REPLACE + child->index);
}

bool sl_broker_is_privileged_side(void)
{
    return broker.is_running;
}

void sl_broker_keep_open(int fd)
{
    if (broker.socket >= 0)
        send_result(broker.socket, fd);
}

int sl_broker_open_readonly(const char *path)
{
    if (broker.is_running || sl_broker_has_job(sl_broker_open_file_job, path))
        return sl_broker_run_job(sl_broker_open_file_job, path, NULL);
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    return fd >= 0 ? fd : -errno;
}

bool sl_broker_has_exited(void)
{
    struct pollfd hangup = {.fd = broker.socket};
    return poll(&hangup, 1, 0) > 0;
}

void sl_broker_stop(void)
{
    if (broker.socket >= 0)
        close(broker.socket);
    broker = (typeof(broker)){.socket = -1, .held = -1};
}
