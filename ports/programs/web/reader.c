/* SPDX-License-Identifier: BSD-3-Clause */
/* Child processes that generate responses. */
#include "ports/programs/web/reader.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

/*
 * Run the resource's command. For a stream, first check the connection to the daemon and write an
 * empty line, so that the server can send its headers before the first event.
 */
static int run_command(struct sl_cli *cli, const struct sl_http_resource *resource)
{
    char *argv[SL_HTTP_ARGUMENTS_MAX + 2] = {(char *)(uintptr_t)cli->command->name};
    int argc = 1;
    while (argc <= SL_HTTP_ARGUMENTS_MAX && resource->arguments[argc - 1] != NULL) {
        argv[argc] = (char *)(uintptr_t)resource->arguments[argc - 1];
        argc++;
    }
    if (resource->is_stream) {
        int code = sl_cli_connect(cli);
        if (code != SL_CLI_OK)
            return code;
        sl_control_client_close(&cli->client);
        /* Bypass stdio, because the command's setvbuf() must precede any output. */
        if (write(STDOUT_FILENO, "\n", 1) != 1)
            return SL_CLI_REFUSED;
    }
    optind = 0; /* reset getopt */
    return cli->command->run(cli, argc, argv);
}

static void reader_main(const struct sl_cli *from, const struct sl_http_resource *resource,
                        int out_fd, int error_fd)
{
    struct sl_cli cli = *from;
    cli.command = resource->command;
    cli.json = true;
    cli.is_output_public = true;
    signal(SIGPIPE, SIG_DFL);
    if (dup2(out_fd, STDOUT_FILENO) < 0 || dup2(error_fd, STDERR_FILENO) < 0 ||
        close_range(STDERR_FILENO + 1, ~0u, 0) != 0)
        _exit(SL_CLI_REFUSED);
    exit(sl_cli_close(&cli, run_command(&cli, resource)));
}

int sl_http_reader_start(struct sl_http_reader *reader, const struct sl_cli *cli,
                         const struct sl_http_resource *resource, int out_fd)
{
    int error_fd = memfd_create("error", MFD_CLOEXEC);
    if (error_fd < 0)
        return -errno;
    pid_t pid = fork();
    if (pid == 0)
        reader_main(cli, resource, out_fd, error_fd);
    int pidfd = pid > 0 ? pidfd_open(pid, 0) : -1;
    int error = pidfd < 0 ? -errno : 0;
    /* Never store fork()'s -1: passing it to kill() would signal every process. */
    *reader = (struct sl_http_reader){.pid = SL_MAX(pid, 0), .pidfd = pidfd, .error_fd = error_fd};
    if (error != 0 && pid > 0)
        sl_http_reader_finish(reader, &error_fd);
    if (error != 0)
        close(error_fd);
    return error;
}

/* Maps an enum sl_cli_exit to an HTTP status. `code` is -1 if the reader was killed. */
static int exit_code_to_http_status(int code)
{
    switch (code) {
    case SL_CLI_OK:
        return 200;
    case SL_CLI_REFUSED: /* usually a disabled feature; the error body explains it */
        return 404;
    case SL_CLI_UNREACHABLE:
        return 503;
    default:
        return 500;
    }
}

int sl_http_reader_finish(struct sl_http_reader *reader, int *error_fd)
{
    int status = 0;
    kill(reader->pid, SIGKILL); /* has no effect if the process has already exited */
    while (waitpid(reader->pid, &status, 0) < 0 && errno == EINTR)
        continue;
    if (reader->pidfd >= 0)
        close(reader->pidfd);
    *error_fd = reader->error_fd;
    *reader = (struct sl_http_reader){.pid = 0};
    return exit_code_to_http_status(WIFEXITED(status) ? WEXITSTATUS(status) : -1);
}
