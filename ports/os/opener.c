/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/opener.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "ports/os/process.h"

#define JOBS_MAX 24
#define HOLD_MS  1000

static struct {
    struct {
        sl_opener_job run;
        const char *path;
        const void *context;
    } jobs[JOBS_MAX];
    uint8_t count;
    uid_t node;
    int socket;      /* the node's end; -1 in the opener, and if there is none */
    bool is_late;    /* the answer to the last request has not come yet */
    bool has_ended;  /* a call has found the socket closed; any thread reads it */
    bool is_running; /* this process is the opener */
    int held;
} opener = {.socket = -1, .held = -1};

static pthread_mutex_t one_caller = PTHREAD_MUTEX_INITIALIZER; /* guards the socket and is_late */

/* A job's result, with room for its descriptor. */
struct answer {
    int result;
    struct iovec data;
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
    struct msghdr message;
};

static void prepare(struct answer *a, int result)
{
    *a = (struct answer){.result = result, .data = {&a->result, sizeof(a->result)}};
    a->message = (struct msghdr){.msg_iov = &a->data,
                                 .msg_iovlen = 1,
                                 .msg_control = a->control,
                                 .msg_controllen = result > 0 ? sizeof(a->control) : 0};
}

/* ---- the opener's process ---- */

static void send_result(int node, int result)
{
    struct answer a;
    prepare(&a, result);
    struct cmsghdr *header = CMSG_FIRSTHDR(&a.message);
    if (header != NULL) {
        *header = (struct cmsghdr){
            .cmsg_len = CMSG_LEN(sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
        memcpy(CMSG_DATA(header), &result, sizeof(int));
    }
    (void)sendmsg(node, &a.message, MSG_NOSIGNAL);
    if (result > 0)
        close(result);
}

/* Signals that end the node stay blocked here. CHOWN gives the control socket to its group. */
static _Noreturn void serve(int node)
{
    uint8_t i;
    opener.is_running = true;
    sl_privilege_close_others(node, -1);
    prctl(PR_SET_NAME, "starling-opener");
    prctl(PR_SET_DUMPABLE, 0);
    (void)sl_privilege_keep(SL_CAN(DAC_OVERRIDE) | SL_CAN(CHOWN));
    while (recv(node, &i, 1, 0) == 1 && i < opener.count)
        send_result(node, opener.jobs[i].run(opener.jobs[i].path, opener.jobs[i].context));
    close_range(STDIN_FILENO, STDERR_FILENO, 0); /* a reader of the log need not wait */
    struct pollfd held = {.fd = opener.held, .events = POLLIN};
    if (held.fd >= 0)
        poll(&held, 1, HOLD_MS);
    _exit(0);
}

void sl_opener_hold(int connection)
{
    if (!opener.is_running)
        return;
    if (opener.held >= 0)
        close(opener.held);
    opener.held = dup(connection);
}

int sl_opener_file(const char *path, const void *none)
{
    (void)none;
    return sl_privilege_open(path, O_RDONLY, opener.node);
}

/* ---- the node ---- */

void sl_opener_add(sl_opener_job job, const char *path, const void *context)
{
    SL_ASSERT(opener.socket < 0 && opener.count < JOBS_MAX);
    if (path != NULL && path[0] != '\0')
        opener.jobs[opener.count++] = (typeof(opener.jobs[0])){job, path, context};
}

/* Returns the job's number, or opener.count. */
static uint8_t find(sl_opener_job job, const char *path)
{
    uint8_t i = 0;
    while (i < opener.count &&
           (opener.jobs[i].run != job || strcmp(opener.jobs[i].path, path) != 0))
        i++;
    return i;
}

bool sl_opener_has(sl_opener_job job, const char *path)
{
    return opener.socket >= 0 && find(job, path) < opener.count;
}

int sl_opener_start(uid_t node)
{
    int ends[2];
    opener.node = node;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return -errno;
    const pid_t child = fork();
    if (child == 0)
        serve(ends[1]);
    const int error = child < 0 ? -errno : 0;
    close(ends[1]);
    opener.socket = ends[0];
    return error;
}

static int receive_result(int patience_ms)
{
    struct pollfd ready = {.fd = opener.socket, .events = POLLIN};
    struct answer a;
    opener.is_late = TEMP_FAILURE_RETRY(poll(&ready, 1, patience_ms)) <= 0;
    if (opener.is_late)
        return -ETIMEDOUT;
    prepare(&a, 1);
    const bool has_ended = recvmsg(opener.socket, &a.message, MSG_CMSG_CLOEXEC) <= 0;
    __atomic_store_n(&opener.has_ended, has_ended, __ATOMIC_RELAXED);
    if (has_ended || a.result <= 0)
        return has_ended ? -EPIPE : a.result;
    const struct cmsghdr *header = CMSG_FIRSTHDR(&a.message);
    if (header == NULL)
        return -EMFILE;
    memcpy(&a.result, CMSG_DATA(header), sizeof(a.result));
    return a.result;
}

static int ask(uint8_t number)
{
    const int unwanted = opener.is_late ? receive_result(0) : 0;
    if (unwanted > 0)
        close(unwanted);
    if (opener.is_late)
        return -ETIMEDOUT;
    (void)send(opener.socket, &number, 1, MSG_NOSIGNAL);
    return receive_result(SL_OPENER_PATIENCE_MS);
}

int sl_opener_run(sl_opener_job job, const char *path, const void *context)
{
    if (!sl_opener_has(job, path))
        return job(path, context);
    pthread_mutex_lock(&one_caller);
    const int result = ask(find(job, path));
    pthread_mutex_unlock(&one_caller);
    return result;
}

int sl_opener_read(const char *path)
{
    if (sl_opener_has(sl_opener_file, path))
        return sl_opener_run(sl_opener_file, path, NULL);
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    return fd >= 0 ? fd : -errno;
}

bool sl_opener_has_ended(void)
{
    return __atomic_load_n(&opener.has_ended, __ATOMIC_RELAXED);
}

void sl_opener_stop(void)
{
    if (opener.socket >= 0)
        close(opener.socket);
    opener = (typeof(opener)){.socket = -1, .held = -1};
}
