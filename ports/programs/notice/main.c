/* SPDX-License-Identifier: BSD-3-Clause */
/* starling-notice: waits until an embedded member has died, and then sends its crash notice. */
#include <err.h>
#include <errno.h>
#include <linux/capability.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/os/socket_address.h"
#include "ports/os/udp.h"
#include "ports/programs/notice/shared.h"

static struct sl_notice_shared *map_shared_memory(void)
{
    struct stat file;
    if (fstat(STDIN_FILENO, &file) != 0 || file.st_size != sizeof(struct sl_notice_shared))
        return NULL;
    struct sl_notice_shared *shared =
        mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED, STDIN_FILENO, 0);
    close(STDIN_FILENO);
    return shared != MAP_FAILED && shared->layout == SL_NOTICE_LAYOUT ? shared : NULL;
}

/* The engine's thread can outlive the one that held the mutex by a moment, and still be writing. */
static struct sl_crash_notice read_notice(struct sl_notice_shared *shared)
{
    for (;;) {
        const uint32_t sequence = __atomic_load_n(&shared->sequence, __ATOMIC_ACQUIRE);
        const struct sl_crash_notice notice = shared->notices[sequence % 2];
        if (__atomic_fetch_add(&shared->sequence, 0, __ATOMIC_ACQ_REL) == sequence)
            return notice;
    }
}

/* Errors are ignored, because the peers' probes find the crash anyway. */
static void send_notice(const struct sl_crash_notice *notice, struct sl_crash_recipient recipient,
                        uint32_t dscp)
{
    static const uint8_t any[16];
    const union sl_sockaddr to = sl_endpoint_to_sockaddr(&recipient.to);
    struct sl_udp_options udp = {.local = recipient.from, .dscp = dscp};
    udp.local.port = 0; /* the member's next run needs its UDP port */
    int fd = sl_udp_open(&udp);
    /* If only a DPDK port had the address, let the kernel use one of its own. */
    if (fd < 0) {
        udp.local =
            sl_endpoint_is_v4(&recipient.to) ? sl_endpoint_v4(any, 0) : sl_endpoint_v6(any, 0);
        fd = sl_udp_open(&udp);
    }
    if (fd < 0)
        return;
    (void)sendto(fd, notice->frame, SL_MIN(notice->frame_bytes, SL_CRASH_NOTICE_BYTES_MAX), 0,
                 &to.any, sizeof(to));
    close(fd);
}

static void watch_member(struct sl_notice_shared *shared)
{
    const int rc = pthread_mutex_lock(&shared->alive);
    if (rc != 0 && rc != EOWNERDEAD)
        return;
    const struct sl_crash_notice notice = read_notice(shared);
    for (uint32_t i = 0; i < SL_MIN(notice.recipient_count, SL_CRASH_NOTICE_RECIPIENTS); i++)
        send_notice(&notice, notice.recipients[i], shared->dscp);
}

/* Whoever reads a notice can send it early, so also keep it from debuggers and core dumps. */
static bool drop_privileges(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {{0}};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && syscall(SYS_capset, &header, none) == 0 &&
           prctl(PR_SET_DUMPABLE, 0) == 0;
}

int main(void)
{
    struct sl_notice_shared *shared = map_shared_memory();
    if (shared == NULL)
        errx(2, "not started by libstarling; use the setting crash_notice=yes in your application");
    if (!drop_privileges() || chdir("/") != 0)
        _exit(EXIT_FAILURE);
    /* Continue as an orphan, so that the application has no unknown child to wait for. */
    const pid_t child = fork();
    if (child == 0)
        watch_member(shared);
    else
        __atomic_store_n(&shared->has_started, child > 0, __ATOMIC_RELEASE);
    _exit(EXIT_SUCCESS);
}
