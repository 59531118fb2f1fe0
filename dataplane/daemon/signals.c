/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/signals.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

int sl_signals_open(void)
{
    sigset_t set;
    /* Keep running if the reader of stderr exits. */
    signal(SIGPIPE, SIG_IGN);
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGHUP);
    sigaddset(&set, SIGUSR2);
    int error = pthread_sigmask(SIG_BLOCK, &set, NULL);
    if (error != 0)
        return -error;
    int fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
    return fd >= 0 ? fd : -errno;
}

struct sl_signals sl_signals_read(int fd)
{
    struct signalfd_siginfo info;
    struct sl_signals received = {0};
    while (read(fd, &info, sizeof(info)) == (ssize_t)sizeof(info)) {
        if (info.ssi_signo == SIGHUP)
            received.reloads++;
        else if (info.ssi_signo == SIGUSR2)
            received.restarts++;
        else
            received.stops++;
    }
    return received;
}
