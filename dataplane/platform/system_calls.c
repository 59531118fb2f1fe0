/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/system_calls.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <seccomp.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/assert.h"

#define ANY        (~0u)
#define ALWAYS     0, 0, 0
#define PORT(kind) (1u << SL_PORT_##kind)

#define NUMBER  0xffffffffu /* the kernel reads only these bits of an int */
#define WRITING (O_ACCMODE | O_CREAT | O_TRUNC)
#define SPACES \
    (CLONE_NEWNS | CLONE_NEWUSER | CLONE_NEWNET | CLONE_NEWPID | CLONE_NEWIPC | CLONE_NEWUTS)
/* Types of requests to ioctl(). */
#define OF_TYPE 0xff00u
#define OF_VFIO 0x3b00u
#define OF_RDMA 0x1b00u

/* The ports with which `calls` are allowed. With a mask, only if the argument has `value` under it;
 * further rows of the same call allow other values. */
static const struct row {
    unsigned ports;
    const char *calls;
    unsigned argument;
    uint64_t mask, value;
} rows[] = {
    /* Frames of kernel interfaces, sleeping cores, clients, name servers, the log. The kernel does
     * not run the filter for calls without a mask, so those of the packet path have none. */
    {ANY,
     "read readv pread64 write writev pwrite64 sendto sendmsg sendmmsg recvfrom recvmsg recvmmsg",
     ALWAYS},
    {ANY,
     "poll ppoll select pselect6 epoll_create epoll_create1 epoll_ctl epoll_wait epoll_pwait "
     "eventfd eventfd2 timerfd_create timerfd_settime",
     ALWAYS},
    {ANY,
     "bind connect listen accept accept4 shutdown getsockopt setsockopt getsockname "
     "getpeername",
     ALWAYS},
    {ANY, "socket", 0, NUMBER, AF_UNIX},
    {ANY, "socket", 0, NUMBER, AF_INET},
    {ANY, "socket", 0, NUMBER, AF_INET6},
    {ANY, "socket", 0, NUMBER, AF_NETLINK},           /* news of links and addresses */
    {ANY, "socketpair", 0, NUMBER, AF_UNIX},          /* libcurl's threads */
    {ANY, "inotify_init1 inotify_add_watch", ALWAYS}, /* the folder of the authority's file */

    /* Time, threads and memory, for the C library, liburcu and DPDK. Names of seeds get threads of
     * their own, but there are no new processes. Modules of the resolver are loaded late, but no
     * memory is both written and executed. */
    {ANY, "clock_gettime clock_getres gettimeofday time nanosleep clock_nanosleep getrandom",
     ALWAYS},
    {ANY,
     "futex membarrier rseq set_robust_list sched_yield sched_getaffinity sched_setaffinity "
     "getcpu exit exit_group restart_syscall",
     ALWAYS},
    {ANY, "rt_sigaction rt_sigprocmask rt_sigreturn sigaltstack", ALWAYS},
    {ANY, "clone", 0, CLONE_THREAD | SPACES, CLONE_THREAD},
    {ANY, "prctl", 0, NUMBER, PR_SET_NAME},
    {ANY, "prctl", 0, NUMBER, PR_SET_TIMERSLACK},
    {ANY, "brk munmap mremap madvise mlock munlock get_mempolicy set_mempolicy mbind", ALWAYS},
    {ANY, "mmap", 2, PROT_EXEC, 0},
    {ANY, "mmap", 2, PROT_WRITE, 0},
    {ANY, "mprotect", 2, PROT_EXEC, 0},

    /* Files are read: the configuration, those of the resolver, an interface's figures. None is
     * made, removed, or opened to be written. */
    {ANY, "open", 1, WRITING, O_RDONLY},
    {ANY, "openat", 2, WRITING, O_RDONLY},
    {ANY,
     "close dup dup2 dup3 pipe pipe2 flock lseek stat lstat fstat newfstatat statx statfs "
     "fstatfs access faccessat faccessat2 readlink readlinkat getdents64 getcwd",
     ALWAYS},
    {ANY, "fsync ftruncate", ALWAYS}, /* saved files, which are open */
    /* F_DUPFD to F_SETLKW, but not F_SETOWN and F_SETSIG, which send signals. */
    {ANY, "fcntl", 1, NUMBER & ~7u, 0},
    {ANY, "fcntl", 1, NUMBER, F_DUPFD_CLOEXEC},

    /* The process's identity, and facts about the system. */
    {ANY, "getpid gettid getppid getuid geteuid getgid getegid getresuid getresgid uname sysinfo",
     ALWAYS},
    {PORT(UDP), "wait4", ALWAYS},         /* the child that reads the firewall's rules */
    {ANY, "prlimit64", 2, UINT64_MAX, 0}, /* reads limits */

    /* The port: its state, and all that opens it again on an interface that was made anew. The
     * requests about interfaces are 0x8910 to 0x897f; lower ones send signals. */
    {ANY, "ioctl", 1, 0xfff0, 0x8910},
    {ANY, "ioctl", 1, 0xffe0, 0x8920},
    {ANY, "ioctl", 1, 0xffc0, 0x8940},
    {ANY, "ioctl", 1, NUMBER, FIONREAD}, /* used by the resolver */
    {PORT(AF_PACKET), "socket", 0, NUMBER, AF_PACKET},
    {PORT(MEMIF), "memfd_create", ALWAYS}, /* memory that both ends share */
    {PORT(MEMIF), "fcntl", 1, NUMBER, F_ADD_SEALS},
    {PORT(PCI), "ioctl", 1, OF_TYPE, OF_VFIO},
    {PORT(PCI), "ioctl", 1, OF_TYPE, OF_RDMA},
};

#define ROWS (sizeof(rows) / sizeof(rows[0]))

static int allow(scmp_filter_ctx filter, const char *name, unsigned argument, uint64_t mask,
                 uint64_t value)
{
    int call = seccomp_syscall_resolve_name(name);
    SL_ASSERT(call != __NR_SCMP_ERROR);
    return seccomp_rule_add(filter, SCMP_ACT_ALLOW, call, mask != 0,
                            SCMP_CMP(argument, SCMP_CMP_MASKED_EQ, mask, value));
}

static int allow_row(scmp_filter_ctx filter, const struct row *row)
{
    char names[256], *rest = NULL;
    int rc = 0;
    SL_ASSERT(snprintf(names, sizeof(names), "%s", row->calls) < (int)sizeof(names));
    for (char *name = strtok_r(names, " ", &rest); name != NULL && rc == 0;
         name = strtok_r(NULL, " ", &rest))
        rc = allow(filter, name, row->argument, row->mask, row->value);
    return rc;
}

static int allow_all(scmp_filter_ctx filter, unsigned ports)
{
    int rc = 0;
    for (size_t i = 0; i < ROWS && rc == 0; i++) {
        if ((rows[i].ports & ports) != 0)
            rc = allow_row(filter, &rows[i]);
    }
    /* Allows the call that abort() makes. */
    if (rc == 0)
        rc = allow(filter, "tgkill", 0, NUMBER, (uint64_t)getpid());
    return rc;
}

/* Puts a filter on all threads and frees it. */
static int load(scmp_filter_ctx filter, int rc)
{
    if (rc == 0)
        rc = seccomp_attr_set(filter, SCMP_FLTATR_CTL_TSYNC, 1);
    /* Kernels before 5.16 disable speculative store bypass for a filtered process unless it opts
     * out. The node runs no foreign code that could exploit the bypass. */
    if (rc == 0)
        rc = seccomp_attr_set(filter, SCMP_FLTATR_CTL_SSB, 1);
    if (rc == 0)
        rc = seccomp_load(filter);
    seccomp_release(filter);
    return rc;
}

/* Exceptions to the table, in a filter of their own, which logs nothing. A filter cannot inspect
 * the flags of clone3(); if that call fails with ENOSYS, the C library falls back to clone().
 * O_ASYNC on a terminal sends signals to its foreground processes. */
static int refuse_exceptions(void)
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    if (filter == NULL)
        return -ENOMEM;
    int rc = seccomp_rule_add(filter, SCMP_ACT_ERRNO(ENOSYS), SCMP_SYS(clone3), 0);
    if (rc == 0)
        rc = seccomp_rule_add(filter, SCMP_ACT_ERRNO(EPERM), SCMP_SYS(fcntl), 2,
                              SCMP_A1(SCMP_CMP_MASKED_EQ, NUMBER, F_SETFL),
                              SCMP_A2(SCMP_CMP_MASKED_EQ, O_ASYNC, O_ASYNC));
    return load(filter, rc);
}

int sl_system_calls_limit(unsigned ports)
{
    int rc = refuse_exceptions();
    scmp_filter_ctx filter = rc == 0 ? seccomp_init(SCMP_ACT_ERRNO(EPERM)) : NULL;
    if (filter == NULL)
        return rc != 0 ? rc : -ENOMEM;
    rc = seccomp_attr_set(filter, SCMP_FLTATR_CTL_LOG, 1);
    if (rc == 0)
        rc = seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(clone3), 0);
    if (rc == 0)
        rc = allow_all(filter, ports);
    return load(filter, rc);
}
