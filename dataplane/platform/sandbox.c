/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/sandbox.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <net/if.h>
#include <netinet/in.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <linux/capability.h>
#include <linux/landlock.h>
#include <seccomp.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/config/options_check.h"
#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "ports/os/log.h"
#include "ports/os/process.h"
#include "ports/packet_io/device/interface.h"

/* ---- capabilities ---- */

#define POLL_NS   1000000l
#define POLLS_MAX 2000

/* Inputs of the signal handler, set by the control thread before it signals the other threads. */
static uint64_t kept_capabilities;
static int landlock_ruleset; /* Landlock ruleset, never closed, or -1 if unsupported */
static int signal_number;
/* Number of threads that have run the handler, and the last error. */
static uint32_t restricted_threads;
static int failure;

static int restrict_this_thread(void)
{
    const int rc = sl_privilege_drop_except(kept_capabilities);
    if (landlock_ruleset >= 0)
        syscall(SYS_landlock_restrict_self, landlock_ruleset, 0);
    return rc;
}

/*
 * A thread in a Landlock domain cannot inspect processes outside it, such as through /proc/PID/mem,
 * even with the same UID. A ruleset must restrict something, so deny execution.
 */
static int create_landlock_ruleset(void)
{
    const struct landlock_ruleset_attr rules = {.handled_access_fs = LANDLOCK_ACCESS_FS_EXECUTE};
    return (int)syscall(SYS_landlock_create_ruleset, &rules, sizeof(rules), 0);
}

static void handle_restrict_signal(int number)
{
    int before = errno, rc = restrict_this_thread();
    (void)number;
    if (rc != 0)
        __atomic_store_n(&failure, rc, __ATOMIC_RELAXED);
    __atomic_fetch_add(&restricted_threads, 1, __ATOMIC_RELEASE);
    errno = before;
}

/*
 * Find an unused real-time signal. Search downward from SIGRTMAX, because drivers allocate signals
 * upward from SIGRTMIN.
 */
static int find_free_signal(void)
{
    struct sigaction used;
    for (int number = SIGRTMAX; number >= SIGRTMIN; number--) {
        if (sigaction(number, NULL, &used) == 0 && used.sa_handler == SIG_DFL)
            return number;
    }
    return -EBUSY;
}

/*
 * Unblock the capability-dropping signal on liburcu's call_rcu thread, which runs this callback.
 * Since liburcu 0.14, that thread blocks all signals.
 */
static void unblock_signal(struct rcu_head *head)
{
    sigset_t signals;
    (void)head;
    sigemptyset(&signals);
    sigaddset(&signals, signal_number);
    pthread_sigmask(SIG_UNBLOCK, &signals, NULL);
}

/* Sends the signal to all other threads. Returns how many there are, or -errno. */
static int signal_other_threads(void)
{
    const struct dirent *entry;
    int count = 0;
    DIR *threads = opendir("/proc/self/task");
    if (threads == NULL)
        return -errno;
    while ((entry = readdir(threads)) != NULL) {
        pid_t thread = atoi(entry->d_name); /* 0 for "." and ".." */
        if (thread > 0 && thread != gettid())
            count += tgkill(getpid(), thread, signal_number) == 0; /* skip exited threads */
    }
    closedir(threads);
    return count;
}

/*
 * Capabilities are per thread, and a thread can change only its own, even with libcap. Signal the
 * threads of DPDK and liburcu so that each drops them in a handler, as the C library does for
 * setuid().
 */
int sl_sandbox_limit_capabilities(uint64_t keep, struct sl_reclaim *reclaim)
{
    static struct rcu_head unblock_request;
    const struct timespec pause = {0, POLL_NS};
    struct sigaction action = {.sa_handler = handle_restrict_signal, .sa_flags = SA_RESTART};
    kept_capabilities = keep;
    landlock_ruleset = create_landlock_ruleset();
    restricted_threads = 0;
    failure = 0;
    int rc = restrict_this_thread();
    signal_number = rc == 0 ? find_free_signal() : rc;
    if (signal_number < 0)
        return signal_number;
    /* Leave the handler installed, because a late signal would otherwise kill the process. */
    if (sigaction(signal_number, &action, NULL) != 0)
        return -errno;
    urcu_qsbr_thread_online();
    sl_reclaim_call_rcu(reclaim, &unblock_request, unblock_signal);
    urcu_qsbr_thread_offline();
    int others = signal_other_threads();
    for (int i = 0;
         i < POLLS_MAX && (int)__atomic_load_n(&restricted_threads, __ATOMIC_ACQUIRE) < others; i++)
        nanosleep(&pause, NULL);
    if (others < 0 || (int)__atomic_load_n(&restricted_threads, __ATOMIC_ACQUIRE) < others)
        return others < 0 ? others : -ETIMEDOUT;
    return __atomic_load_n(&failure, __ATOMIC_RELAXED);
}

/* ---- system calls ---- */

#define ANY        (~0u)
#define ALWAYS     0, 0, 0
#define PORT(kind) (1u << SL_PORT_##kind)

#define INT_MASK    0xffffffffu /* the kernel reads only these bits of an int */
#define WRITE_FLAGS (O_ACCMODE | O_CREAT | O_TRUNC)
#define NAMESPACES \
    (CLONE_NEWNS | CLONE_NEWUSER | CLONE_NEWNET | CLONE_NEWPID | CLONE_NEWIPC | CLONE_NEWUTS)
/* Mask and values of the type field in an ioctl() request. */
#define IOCTL_TYPE_MASK 0xff00u
#define IOCTL_VFIO      0x3b00u
#define IOCTL_RDMA      0x1b00u
#define IOCTL_VHOST     0xaf00u

/*
 * The seccomp allowlist. A row allows `calls` for the port kinds in `ports`. If `mask` is nonzero,
 * the masked argument must equal `value`. Rows for the same call are alternatives.
 */
static const struct row {
    unsigned ports;
    const char *calls;
    unsigned argument;
    uint64_t mask, value;
} rows[] = {
    /*
     * I/O for packets, clients, DNS, and the log. The kernel skips the filter for unconditionally
     * allowed calls, so the packet path has no argument checks.
     */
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
    {ANY, "socket", 0, INT_MASK, AF_UNIX},
    {ANY, "socket", 0, INT_MASK, AF_INET},
    {ANY, "socket", 0, INT_MASK, AF_INET6},
    {ANY, "socket", 0, INT_MASK, AF_NETLINK},         /* link and address notifications */
    {ANY, "socketpair", 0, INT_MASK, AF_UNIX},        /* used by libcurl's threads */
    {ANY, "inotify_init1 inotify_add_watch", ALWAYS}, /* watches the policy file's directory */

    /*
     * Time, threads, and memory for libc, liburcu, and DPDK. New threads are allowed for DNS
     * lookups, but new processes are not. NSS modules can be loaded, but no mapping may be both
     * writable and executable.
     */
    {ANY, "clock_gettime clock_getres gettimeofday time nanosleep clock_nanosleep getrandom",
     ALWAYS},
    {ANY,
     "futex membarrier rseq set_robust_list sched_yield sched_getaffinity sched_setaffinity "
     "getcpu exit exit_group restart_syscall",
     ALWAYS},
    {ANY, "rt_sigaction rt_sigprocmask rt_sigreturn sigaltstack", ALWAYS},
    {ANY, "timer_create timer_settime timer_delete", ALWAYS}, /* interrupts a slow close() */
    {ANY, "clone", 0, CLONE_THREAD | NAMESPACES, CLONE_THREAD},
    {ANY, "prctl", 0, INT_MASK, PR_SET_NAME},
    {ANY, "prctl", 0, INT_MASK, PR_SET_TIMERSLACK},
    {ANY, "brk munmap mremap madvise mlock munlock get_mempolicy set_mempolicy mbind", ALWAYS},
    {ANY, "mmap", 2, PROT_EXEC, 0},
    {ANY, "mmap", 2, PROT_WRITE, 0},
    {ANY, "mprotect", 2, PROT_EXEC, 0},

    /* Read-only file access, for the configuration, the resolver, and interface statistics. */
    {ANY, "open", 1, WRITE_FLAGS, O_RDONLY},
    {ANY, "openat", 2, WRITE_FLAGS, O_RDONLY},
    {ANY,
     "close dup dup2 dup3 pipe pipe2 flock lseek stat lstat fstat newfstatat statx statfs "
     "fstatfs access faccessat faccessat2 readlink readlinkat getdents64 getcwd",
     ALWAYS},
    {ANY, "fsync ftruncate", ALWAYS}, /* state files opened at startup */
    /*
     * Allow the commands F_DUPFD to F_SETLKW, but not F_SETOWN and F_SETSIG, which can send
     * signals.
     */
    {ANY, "fcntl", 1, INT_MASK & ~7u, 0},
    {ANY, "fcntl", 1, INT_MASK, F_DUPFD_CLOEXEC},

    /* Process identity and system information. */
    {ANY, "getpid gettid getppid getuid geteuid getgid getegid getresuid getresgid uname sysinfo",
     ALWAYS},
    {ANY, "prlimit64", 2, UINT64_MAX, 0}, /* may read resource limits but not set them */

    /*
     * Querying and reopening the port. Interface ioctls range from 0x8910 to 0x897f; lower ones can
     * be used to send signals.
     */
    {ANY, "ioctl", 1, 0xfff0, 0x8910},
    {ANY, "ioctl", 1, 0xffe0, 0x8920},
    {ANY, "ioctl", 1, 0xffc0, 0x8940},
    {ANY, "ioctl", 1, INT_MASK, FIONREAD}, /* used by the resolver */
    {PORT(AF_PACKET), "socket", 0, INT_MASK, AF_PACKET},
    {PORT(MEMIF), "memfd_create", ALWAYS}, /* memory shared with the memif peer */
    {PORT(MEMIF), "fcntl", 1, INT_MASK, F_ADD_SEALS},
    {PORT(PCI) | PORT(VDEV), "ioctl", 1, IOCTL_TYPE_MASK, IOCTL_VFIO},
    {PORT(PCI) | PORT(VDEV), "ioctl", 1, IOCTL_TYPE_MASK, IOCTL_RDMA},
    {PORT(VDEV), "ioctl", 1, IOCTL_TYPE_MASK, IOCTL_VHOST},
};

#define ROWS SL_COUNT_OF(rows)

static int allow_syscall(scmp_filter_ctx filter, const char *name, unsigned argument, uint64_t mask,
                         uint64_t value)
{
    int call = seccomp_syscall_resolve_name(name);
    SL_ASSERT(call != __NR_SCMP_ERROR);
    return seccomp_rule_add(filter, SCMP_ACT_ALLOW, call, mask != 0,
                            SCMP_CMP(argument, SCMP_CMP_MASKED_EQ, mask, value));
}

static int allow_syscall_group(scmp_filter_ctx filter, const struct row *row)
{
    char names[256], *rest = NULL;
    int rc = 0;
    SL_ASSERT(snprintf(names, sizeof(names), "%s", row->calls) < (int)sizeof(names));
    for (char *name = strtok_r(names, " ", &rest); name != NULL && rc == 0;
         name = strtok_r(NULL, " ", &rest))
        rc = allow_syscall(filter, name, row->argument, row->mask, row->value);
    return rc;
}

static int add_allowlist(scmp_filter_ctx filter, unsigned ports)
{
    int rc = 0;
    for (size_t i = 0; i < ROWS && rc == 0; i++) {
        if ((rows[i].ports & ports) != 0)
            rc = allow_syscall_group(filter, &rows[i]);
    }
    /* Allow tgkill() within this process, because abort() needs it. */
    if (rc == 0)
        rc = allow_syscall(filter, "tgkill", 0, INT_MASK, (uint64_t)getpid());
    return rc;
}

/* Load the filter into all threads if `rc` is 0, and release it in any case. */
static int load_filter(scmp_filter_ctx filter, int rc)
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

/*
 * Install a second filter that silently denies two calls:
 * - clone3(), whose flags seccomp cannot inspect. ENOSYS makes libc fall back to clone().
 * - fcntl() with O_ASYNC, which on a terminal can signal its foreground processes.
 */
static int load_deny_filter(void)
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    if (filter == NULL)
        return -ENOMEM;
    int rc = seccomp_rule_add(filter, SCMP_ACT_ERRNO(ENOSYS), SCMP_SYS(clone3), 0);
    if (rc == 0)
        rc = seccomp_rule_add(filter, SCMP_ACT_ERRNO(EPERM), SCMP_SYS(fcntl), 2,
                              SCMP_A1(SCMP_CMP_MASKED_EQ, INT_MASK, F_SETFL),
                              SCMP_A2(SCMP_CMP_MASKED_EQ, O_ASYNC, O_ASYNC));
    return load_filter(filter, rc);
}

int sl_sandbox_limit_syscalls(unsigned ports)
{
    int rc = load_deny_filter();
    scmp_filter_ctx filter = rc == 0 ? seccomp_init(SCMP_ACT_ERRNO(EPERM)) : NULL;
    if (filter == NULL)
        return rc != 0 ? rc : -ENOMEM;
    rc = seccomp_attr_set(filter, SCMP_FLTATR_CTL_LOG, 1);
    if (rc == 0)
        rc = seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(clone3), 0);
    if (rc == 0)
        rc = add_allowlist(filter, ports);
    return load_filter(filter, rc);
}

/* ---- Entering the sandbox ---- */

#define PACKAGE_USER "starling"

/* A numeric UID with no passwd entry is also used as the GID. */
static bool find_user(struct sl_sandbox *sandbox, const char *name)
{
    char *end;
    const unsigned long number = strtoul(name, &end, 10);
    const bool is_number = *end == '\0' && number < SL_ANY_USER;
    const struct passwd *entry = is_number ? getpwuid((uid_t)number) : getpwnam(name);
    if (entry != NULL)
        *sandbox = (struct sl_sandbox){entry->pw_uid, entry->pw_gid};
    else if (is_number)
        *sandbox = (struct sl_sandbox){(uid_t)number, (gid_t)number};
    return entry != NULL || is_number;
}

int sl_sandbox_prepare(struct sl_sandbox *sandbox, const struct sl_options *o)
{
    char where[SL_OPTIONS_ERRBUF_SIZE];
    *sandbox = (struct sl_sandbox){geteuid(), getegid()};
    if (!o->sandbox || SL_SANITIZED)
        return 0;
    prctl(PR_SET_KEEPCAPS, 1); /* keep capabilities across setresuid(); threads inherit this */
    if (o->user[0] == '\0' && sandbox->user == 0 && !find_user(sandbox, PACKAGE_USER))
        *sandbox = (struct sl_sandbox){SL_NOBODY, SL_NOBODY};
    if (o->user[0] == '\0' || find_user(sandbox, o->user))
        return 0;
    sl_options_format_source(o, "security", "user", where, sizeof(where));
    SL_LOG(SL_LOG_ERROR,
           "%s: no user '%s' on this host; create it (useradd --system), or change [security] user",
           where, o->user);
    return -EINVAL;
}

/*
 * Switch all threads to the sandbox's user. The kernel clears PR_SET_PDEATHSIG on a UID change, so
 * restore it.
 */
static int become_user(const struct sl_sandbox *sandbox)
{
    int death_signal = 0;
    if (sandbox->user == geteuid())
        return 0;
    prctl(PR_GET_PDEATHSIG, &death_signal);
    const bool has_changed = setgroups(0, NULL) == 0 &&
                             setresgid(sandbox->group, sandbox->group, sandbox->group) == 0 &&
                             setresuid(sandbox->user, sandbox->user, sandbox->user) == 0;
    const int rc = has_changed ? 0 : -errno;
    prctl(PR_SET_PDEATHSIG, death_signal);
    return rc;
}

static uint64_t port_capabilities(const struct sl_port_spec *spec, uint32_t mtu, uint32_t udp_port)
{
    char interface[IF_NAMESIZE];
    switch (spec->kind) {
    case SL_PORT_PCI: /* the MTU of a bifurcated driver's interface is restored at exit */
        return mtu != 0 && sl_interface_find_by_pci(spec, 0, interface) ? SL_CAP_BIT(NET_ADMIN) : 0;
    case SL_PORT_UDP: /* sockets are rebound when the host's address changes */
        return udp_port < IPPORT_RESERVED ? SL_CAP_BIT(NET_BIND_SERVICE) : 0;
    case SL_PORT_AF_PACKET: /* the port is reopened if its interface is recreated */
        return SL_CAP_BIT(NET_RAW) | SL_CAP_BIT(NET_ADMIN) | SL_CAP_BIT(IPC_LOCK);
    case SL_PORT_AF_XDP: /* the XDP program is detached at exit */
        return SL_CAP_BIT(NET_ADMIN);
    default:
        return 0;
    }
}

static uint64_t required_capabilities(const struct sl_options *o)
{
    return port_capabilities(&o->port, o->mtu, o->udp_port) |
           (sl_options_has_plane_b(o)
                ? port_capabilities(&o->second.port, o->second.mtu, o->udp_port)
                : 0);
}

static void warn_on_failure(const char *what, int rc)
{
    if (rc != 0)
        SL_LOG(SL_LOG_WARNING,
               "sandbox: cannot limit %s: %s; the node continues without this restriction; see "
               "SANDBOX in starlingd(8)",
               what, strerror(-rc));
}

/* Keep secrets out of core dumps and away from other processes of the same user. */
static int disable_dumps(void)
{
    const struct rlimit none = {0, 0};
    return setrlimit(RLIMIT_CORE, &none) == 0 && prctl(PR_SET_DUMPABLE, 0) == 0 ? 0 : -errno;
}

int sl_sandbox_enter(const struct sl_sandbox *sandbox, const struct sl_options *o,
                     struct sl_reclaim *reclaim)
{
    const unsigned ports =
        1u << o->port.kind | (sl_options_has_plane_b(o) ? 1u << o->second.port.kind : 0);
    if (!o->sandbox) {
        SL_LOG(SL_LOG_WARNING,
               "security.sandbox = no: the node keeps all of its startup privileges");
        return 0;
    }
    if (SL_SANITIZED) {
        SL_LOG(SL_LOG_NOTICE, "no sandbox is in effect, because sandboxing is incompatible with "
                              "this build's sanitizer");
        return 0;
    }
    const int rc = become_user(sandbox);
    const bool is_fatal = rc != 0 && o->user[0] != '\0';
    if (rc != 0)
        SL_LOG(is_fatal ? SL_LOG_ERROR : SL_LOG_WARNING,
               "sandbox: cannot switch to user ID %u: %s; the node %s; start it as that user, or "
               "with CAP_SETUID and CAP_SETGID",
               sandbox->user, strerror(-rc), is_fatal ? "exits" : "stays root");
    if (is_fatal)
        return rc;
    warn_on_failure("capabilities",
                    sl_sandbox_limit_capabilities(required_capabilities(o), reclaim));
    warn_on_failure("core dumps", disable_dumps());
    warn_on_failure("system calls", sl_sandbox_limit_syscalls(ports));
    return 0;
}
