/* SPDX-License-Identifier: BSD-3-Clause */
/* The sd_notify(3) protocol. */
#include "ports/management/control/service_manager.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "ports/os/clocks.h"
#include "ports/os/log.h"

static int send_notification(const char *path, const char *state)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t bytes = strlen(path);
    if (bytes >= sizeof(address.sun_path))
        return ENAMETOOLONG;
    memcpy(address.sun_path, path, bytes);
    if (path[0] == '@') /* a leading '@' denotes the abstract socket namespace */
        address.sun_path[0] = '\0';
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return errno;
    socklen_t length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + bytes);
    ssize_t sent =
        sendto(fd, state, strlen(state), MSG_NOSIGNAL, (struct sockaddr *)&address, length);
    int error = sent < 0 ? errno : 0;
    close(fd);
    return error;
}

bool sl_service_manager_is_present(void)
{
    const char *path = getenv("NOTIFY_SOCKET");
    return path != NULL && *path != '\0';
}

uint64_t sl_service_manager_watchdog_ns(void)
{
    const char *interval_us = getenv("WATCHDOG_USEC"), *pid = getenv("WATCHDOG_PID");
    bool is_ours = pid == NULL || strtol(pid, NULL, 10) == getpid();
    if (!sl_service_manager_is_present() || interval_us == NULL || !is_ours)
        return 0;
    return strtoull(interval_us, NULL, 10) * 1000;
}

bool sl_service_manager_notify(const char *state)
{
    static bool has_failed;
    if (!sl_service_manager_is_present())
        return true;
    const char *path = getenv("NOTIFY_SOCKET");
    int error = send_notification(path, state);
    if (error != 0 && !has_failed)
        SL_LOG(SL_LOG_WARNING,
               "service manager at %s: cannot send %s: %s; check NotifyAccess in the service's "
               "unit file",
               path, state, strerror(error));
    has_failed = error != 0;
    return error == 0;
}

bool sl_service_manager_notify_reloading(void)
{
    char state[64];
    snprintf(state, sizeof(state), "RELOADING=1\nMONOTONIC_USEC=%" PRIu64,
             sl_time_ns(CLOCK_MONOTONIC) / 1000);
    return sl_service_manager_notify(state);
}
