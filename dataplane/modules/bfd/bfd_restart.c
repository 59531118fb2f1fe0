/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/bfd/bfd_restart.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ports/os/broker.h"
#include "ports/os/log.h"
#include "ports/os/process.h"

/*
 * How long to wait for the peers to confirm. This allows for lost packets, but the wait for one
 * peer uses up the time that the others have granted.
 */
#define NEGOTIATION_NS    SL_SECOND_NS
/* Minimum interval between queries. Each result wakes the event loop, which must not spin. */
#define QUERY_INTERVAL_NS 10000000

/* The file is private, because its discriminators would help to spoof packets. */
static int create_file_job(const char *path, const void *unused)
{
    (void)unused;
    const mode_t mask = umask(077);
    const int fd = sl_privilege_open_trusted_path(path, O_WRONLY | O_CREAT | O_EXCL, SL_ANY_USER);
    umask(mask);
    if (fd >= 0)
        sl_broker_linger_until_deleted(fd, SL_BFD_RESTART_US / 1000);
    return fd;
}

void sl_bfd_restart_init(struct sl_bfd_restart *restart, const struct sl_options *options)
{
    snprintf(restart->path, sizeof(restart->path), "%s.bfd", options->control_socket);
    if (options->bfd.bfdd[0] != '\0' || options->bfd.peers.count > 0)
        sl_broker_add_job(create_file_job, restart->path, NULL);
}

void sl_bfd_restart_close(struct sl_bfd_restart *restart)
{
    free(restart->restored.sessions);
    if (restart->is_planned)
        close(restart->fd);
}

/* ---- The new process ---- */

static const char *describe_error(int error)
{
    switch (error) {
    case -ETIME:
        return "the restart took too long";
    case -EBADMSG:
        return "the file is incomplete or corrupt";
    case -EPROTONOSUPPORT:
        return "the file is from an incompatible release";
    case -EPERM:
        return "the file belongs to another user";
    default:
        return strerror(-error);
    }
}

static int read_file(struct sl_bfd_restart *restart, uint64_t now_ns)
{
    struct stat file;
    const int fd = sl_privilege_open_trusted_path(restart->path, O_RDONLY, SL_ANY_USER);
    if (fd < 0)
        return fd;
    const bool is_trusted = fstat(fd, &file) == 0 && file.st_uid == geteuid();
    const int error =
        is_trusted ? sl_bfd_restart_file_read(fd, now_ns, &restart->restored) : -EPERM;
    close(fd);
    return error;
}

void sl_bfd_restart_load(struct sl_bfd_restart *restart, struct sl_runtime *runtime)
{
    const uint64_t now_ns = sl_loop_now_ns();
    struct stat file;
    restart->runtime = runtime;
    /* A canceled restart leaves an empty file. */
    if (runtime->loop.bfd == NULL || stat(restart->path, &file) != 0 || file.st_size == 0)
        return;
    const int error = read_file(restart, now_ns);
    if (error != 0) {
        SL_LOG(SL_LOG_WARNING, "cannot resume the BFD sessions in %s: %s; starting new sessions",
               restart->path, describe_error(error));
        return;
    }
    const uint64_t remaining_ns = restart->restored.until_ns - now_ns;
    sl_bfd_restore_sessions(runtime->bfd.sessions, restart->restored.sessions,
                            restart->restored.count, sl_clock_now(&runtime->clock) + remaining_ns);
    SL_LOG(SL_LOG_NOTICE, "resuming BFD sessions after a restart: %u saved, %u ms to spare",
           restart->restored.count, (unsigned)(remaining_ns / SL_MILLISECOND_NS));
}

/* bfdd runs the sessions that fit on no connection itself, and sends Down within a second. */
void sl_bfd_restart_take_over(const struct sl_bfd_restart *restart, struct sl_bfdd *bfdd)
{
    if (bfdd != NULL)
        sl_bfdd_reserve_links(bfdd, restart->restored.count);
    unlink(restart->path);
}

/* ---- The old process ---- */

static void log_save_error(const struct sl_bfd_restart *restart, int error)
{
    SL_LOG(SL_LOG_WARNING,
           "cannot save the BFD sessions in %s: %s; they may go down during this restart, so check "
           "that the directory is writable and has free space",
           restart->path, strerror(-error));
}

void sl_bfd_restart_begin(struct sl_bfd_restart *restart)
{
    if (restart->runtime->loop.bfd == NULL)
        return;
    restart->fd = sl_broker_run_job(create_file_job, restart->path, NULL);
    restart->is_planned = restart->fd >= 0;
    if (!restart->is_planned)
        log_save_error(restart, restart->fd);
}

void sl_bfd_restart_cancel(struct sl_bfd_restart *restart)
{
    SL_LOG(SL_LOG_NOTICE, "shutdown signal received: canceling the planned restart");
    close(restart->fd);
    restart->is_planned = false;
    restart->announced_ns = 0;
}

/* Runs on the engine core. The argument is a pointer to the speaker. */
static int prepare_sessions(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                            uint32_t bytes)
{
    const struct sl_bfd_speaker *speaker = *(struct sl_bfd_speaker *const *)arguments;
    (void)engine;
    (void)now_ns;
    (void)bytes;
    return sl_bfd_prepare_restart(speaker->sessions, speaker->now_ns) ? 0 : -EINPROGRESS;
}

static void on_prepared(void *context, uint64_t token, int result)
{
    struct sl_bfd_restart *restart = context;
    (void)token;
    restart->is_confirmed |= result == 0;
}

bool sl_bfd_restart_negotiate(struct sl_bfd_restart *restart)
{
    const uint64_t now_ns = sl_loop_now_ns();
    const struct sl_command command = {.run = prepare_sessions,
                                       .arguments = &restart->runtime->loop.bfd,
                                       .bytes = sizeof(struct sl_bfd_speaker *),
                                       .done = on_prepared,
                                       .context = restart};
    if (!restart->is_planned || restart->is_confirmed)
        return true;
    if (restart->announced_ns == 0)
        restart->announced_ns = now_ns;
    if (now_ns >= restart->query_ns &&
        sl_command_submit(&restart->runtime->commands, &command) == 0)
        restart->query_ns = now_ns + QUERY_INTERVAL_NS;
    return now_ns - restart->announced_ns >= NEGOTIATION_NS;
}

static int write_file(const struct sl_bfd_restart *restart, const struct sl_bfd_mgr *mgr)
{
    struct sl_bfd_restart_state state = {.until_ns =
                                             restart->announced_ns + 1000ull * SL_BFD_RESTART_US};
    state.sessions = calloc(mgr->capacity, sizeof(state.sessions[0]));
    if (state.sessions == NULL)
        return -ENOMEM;
    state.count = sl_bfd_mgr_save(mgr, state.sessions);
    const int error = sl_bfd_restart_file_write(restart->fd, &state);
    free(state.sessions);
    return error;
}

void sl_bfd_restart_save(const struct sl_bfd_restart *restart, const struct sl_bfd_mgr *mgr)
{
    if (restart->announced_ns == 0)
        return;
    if (!restart->is_confirmed)
        SL_LOG(SL_LOG_WARNING, "not all BFD peers confirmed the longer timers, so their sessions "
                               "may go down; check `starling bfd peers` after the restart");
    const int error = write_file(restart, mgr);
    if (error != 0)
        log_save_error(restart, error);
    if (mgr->bfdd != NULL)
        sl_bfdd_keep_links_open(mgr->bfdd);
}
