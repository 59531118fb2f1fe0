/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/programs/notice/companion.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/errorf.h"
#include "lib/gossip/node/core.h"
#include "lib/libstarling/node_state.h"
#include "ports/programs/notice/program.h"
#include "ports/programs/notice/shared.h"

/* ---- Shared memory ---- */

static int map_shared_memory(struct sl_companion *c, int fd)
{
    const size_t bytes = sizeof(*c->shared);
    if (ftruncate(fd, (off_t)bytes) != 0)
        return -errno;
    void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (memory == MAP_FAILED)
        return -errno;
    /* Whoever reads a notice can send it early. */
    madvise(memory, bytes, MADV_DONTFORK);
    madvise(memory, bytes, MADV_DONTDUMP);
    c->shared = memory;
    c->shared->layout = SL_NOTICE_LAYOUT;
    return 0;
}

static void store_notice(void *context, struct sl_crash_notice *notice)
{
    const struct sl_companion *c = context;
    const uint32_t next = __atomic_load_n(&c->shared->sequence, __ATOMIC_RELAXED) + 1;
    sl_lane_seal_crash_notice(c->lane, notice);
    c->shared->notices[next % 2] = *notice;
    __atomic_fetch_add(&c->shared->sequence, 1, __ATOMIC_ACQ_REL);
}

/* ---- The thread whose end wakes the companion ---- */

static void *hold_mutex(void *context)
{
    struct sl_companion *c = context;
    pthread_mutex_lock(&c->shared->alive);
    sem_post(&c->held);
    TEMP_FAILURE_RETRY(sem_wait(&c->must_release));
    pthread_mutex_unlock(&c->shared->alive);
    return NULL;
}

static int start_holder(struct sl_companion *c)
{
    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
    int rc = pthread_mutex_init(&c->shared->alive, &attributes);
    pthread_mutexattr_destroy(&attributes);
    sem_init(&c->held, 0, 0);
    sem_init(&c->must_release, 0, 0);
    if (rc == 0)
        rc = pthread_create(&c->holder, NULL, hold_mutex, c);
    c->has_holder = rc == 0;
    if (c->has_holder)
        TEMP_FAILURE_RETRY(sem_wait(&c->held));
    return -rc;
}

/* ---- The process ---- */

/*
 * The companion gets no environment and no descriptor but `fd`. It blocks all signals and has its
 * own process group, so that it survives whatever kills the member's group.
 */
static int spawn_program(const char *path, int fd, pid_t *pid)
{
    char *const arguments[] = {SL_NOTICE_PROGRAM, NULL}, *const environment[] = {NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t all;
    sigfillset(&all);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &all);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
    posix_spawn_file_actions_init(&actions);
    int rc = posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO);
    if (rc == 0)
        rc = posix_spawn_file_actions_addclosefrom_np(&actions, STDOUT_FILENO);
    if (rc == 0)
        rc = posix_spawn(pid, path, &actions, &attributes, arguments, environment);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    return -rc;
}

static int start_process(struct sl_companion *c, int fd, char *errbuf)
{
    char buffer[PATH_MAX];
    const char *path = sl_notice_find_program(buffer);
    const int rc = spawn_program(path, fd, &c->group);
    if (rc != 0)
        return sl_errorf(
            -rc, errbuf, SL_ERRBUF_SIZE,
            "crash_notice: cannot run '%.120s': %s; install it, or set STARLING_NOTICE "
            "to its path",
            path, strerror(-rc));
    /* The program forks and exits. Ignore its status, which the application may have collected. */
    TEMP_FAILURE_RETRY(waitpid(c->group, NULL, 0));
    if (!__atomic_load_n(&c->shared->has_started, __ATOMIC_ACQUIRE))
        return sl_errorf(ENOEXEC, errbuf, SL_ERRBUF_SIZE,
                         "crash_notice: '%.120s' failed to start; use the " SL_NOTICE_PROGRAM
                         " of this library's version, and allow it to fork",
                         path);
    return 0;
}

int sl_companion_open(struct sl_companion *c, const struct sl_node *node, struct sl_lane *lane,
                      char *errbuf)
{
    if (!node->engine->config.has_companion)
        return 0;
    const int fd = memfd_create(SL_NOTICE_PROGRAM, MFD_CLOEXEC);
    int rc = fd >= 0 ? map_shared_memory(c, fd) : -errno;
    if (rc == 0)
        rc = start_holder(c);
    if (rc == 0)
        rc = start_process(c, fd, errbuf);
    else
        (void)sl_errorf(-rc, errbuf, SL_ERRBUF_SIZE,
                        "crash_notice: cannot create shared memory or a thread: %s; check the "
                        "limits and the sandbox of this process",
                        strerror(-rc));
    if (fd >= 0)
        close(fd);
    if (rc != 0)
        return rc;
    c->lane = lane;
    c->shared->dscp = node->engine->config.dscp;
    sl_engine_enable_crash_notice(node->engine, store_notice, c);
    return 0;
}

/* Return true if this process is the companion's parent after all, as is usual in a container. */
static bool adopts_orphans(void)
{
    int is_subreaper = 0;
    (void)prctl(PR_GET_CHILD_SUBREAPER, &is_subreaper);
    return is_subreaper != 0 || getpid() == 1;
}

void sl_companion_close(struct sl_companion *c)
{
    if (c->has_holder) {
        sem_post(&c->must_release);
        pthread_join(c->holder, NULL);
    }
    if (c->group != 0 && adopts_orphans())
        TEMP_FAILURE_RETRY(waitpid(-c->group, NULL, WUNTRACED));
    if (c->shared != NULL)
        munmap(c->shared, sizeof(*c->shared));
}
