/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The kernel keeps capabilities for each thread, and a thread can only change its own. Those that
 * DPDK and liburcu have started therefore get a signal whose handler does it, as the C library does
 * for setuid(). libcap and libcap-ng would change the calling thread alone, too.
 */
#include "dataplane/platform/capabilities.h"

#include <dirent.h>
#include <errno.h>
#include <linux/landlock.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <urcu/urcu-qsbr.h>

#include "ports/os/privilege.h"

#define LOOK_NS   1000000l
#define LOOKS_MAX 2000

/* Set by the control thread before it sends signals. */
static uint64_t kept;
static int domain; /* stays open; -1: the kernel has no Landlock */
static int signal_number;
/* Threads whose handler has run, and the last error of one. */
static uint32_t done;
static int failure;

static int keep_here(void)
{
    const int rc = sl_privilege_keep(kept);
    if (domain >= 0)
        syscall(SYS_landlock_restrict_self, domain, 0);
    return rc;
}

/* No thread in a Landlock domain can inspect a process outside it, as through /proc/PID/mem, even
 * if both have one user. A domain must also forbid something, which here is to run programs. */
static int create_domain(void)
{
    const struct landlock_ruleset_attr rules = {.handled_access_fs = LANDLOCK_ACCESS_FS_EXECUTE};
    return (int)syscall(SYS_landlock_create_ruleset, &rules, sizeof(rules), 0);
}

static void take_signal(int number)
{
    int before = errno, rc = keep_here();
    (void)number;
    if (rc != 0)
        __atomic_store_n(&failure, rc, __ATOMIC_RELAXED);
    __atomic_fetch_add(&done, 1, __ATOMIC_RELEASE);
    errno = before;
}

/* Finds an unused real-time signal. It searches downwards, because drivers search upwards. */
static int free_signal(void)
{
    struct sigaction used;
    for (int number = SIGRTMAX; number >= SIGRTMIN; number--) {
        if (sigaction(number, NULL, &used) == 0 && used.sa_handler == SIG_DFL)
            return number;
    }
    return -EBUSY;
}

/* Since liburcu 0.14 its helper thread blocks all signals. This callback runs on that thread and
 * unblocks ours. */
static void admit_signal(struct rcu_head *head)
{
    sigset_t ours;
    (void)head;
    sigemptyset(&ours);
    sigaddset(&ours, signal_number);
    pthread_sigmask(SIG_UNBLOCK, &ours, NULL);
}

/* Sends the signal to all other threads. Returns how many there are, or -errno. */
static int signal_others(void)
{
    const struct dirent *entry;
    int count = 0;
    DIR *threads = opendir("/proc/self/task");
    if (threads == NULL)
        return -errno;
    while ((entry = readdir(threads)) != NULL) {
        pid_t thread = atoi(entry->d_name); /* 0: "." and ".." */
        if (thread > 0 && thread != gettid())
            count += tgkill(getpid(), thread, signal_number) == 0; /* else it has ended */
    }
    closedir(threads);
    return count;
}

int sl_capabilities_keep(uint64_t keep, struct sl_reclaim *reclaim)
{
    static struct rcu_head admission;
    const struct timespec pause = {0, LOOK_NS};
    struct sigaction action = {.sa_handler = take_signal, .sa_flags = SA_RESTART};
    kept = keep;
    domain = create_domain();
    done = 0;
    failure = 0;
    int rc = keep_here();
    signal_number = rc == 0 ? free_signal() : rc;
    if (signal_number < 0)
        return signal_number;
    /* The handler stays, because the signal would end the process if a thread took it later. */
    if (sigaction(signal_number, &action, NULL) != 0)
        return -errno;
    urcu_qsbr_thread_online();
    sl_reclaim_call(reclaim, &admission, admit_signal);
    urcu_qsbr_thread_offline();
    int others = signal_others();
    for (int i = 0; i < LOOKS_MAX && (int)__atomic_load_n(&done, __ATOMIC_ACQUIRE) < others; i++)
        nanosleep(&pause, NULL);
    if (others < 0 || (int)__atomic_load_n(&done, __ATOMIC_ACQUIRE) < others)
        return others < 0 ? others : -ETIMEDOUT;
    return __atomic_load_n(&failure, __ATOMIC_RELAXED);
}
