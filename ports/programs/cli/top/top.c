/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling top`: a live terminal view of the cluster. */
#include <curses.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/top/draw.h"
#include "ports/programs/cli/top/screen.h"

/* Handle keys and redraw until the user quits or the terminal hangs up. */
static void run_ui_loop(struct sl_top_reader *reader)
{
    struct pollfd sources[] = {{.fd = STDIN_FILENO, .events = POLLIN},
                               {.fd = reader->update_fd, .events = POLLIN}};
    struct sl_top_view view = {.order = SL_TOP_STATUS};
    for (;;) {
        eventfd_t updates;
        int key;
        /* A resize interrupts poll(); ncurses then reports it as a key. */
        if (poll(sources, 2, -1) < 0 && errno != EINTR)
            return;
        if ((sources[0].revents & (POLLHUP | POLLERR | POLLNVAL)) != 0)
            return;
        eventfd_read(reader->update_fd, &updates);
        while ((key = getch()) != ERR) {
            if (!sl_top_handle_key(&view, key))
                return;
        }
        pthread_mutex_lock(&reader->lock);
        sl_top_draw(&reader->node, &view);
        pthread_mutex_unlock(&reader->lock);
    }
}

static int run_top(struct sl_cli *cli, int argc, char **argv)
{
    /* Static, because the reader thread keeps using it after this function returns. */
    static struct sl_top_reader reader;
    sl_cli_expect_no_arguments(cli, argc, argv);
    if (cli->json)
        sl_cli_usage(cli, "--json is not supported; use `starling --json info` instead");
    /* Fail immediately on a wrong socket path. Later connection failures are retried. */
    int code = sl_cli_connect(cli);
    sl_control_client_close(&cli->client);
    if (code != SL_CLI_OK)
        return code;
    int error = sl_screen_open();
    if (error == -ENOTTY)
        return sl_cli_fail(cli, SL_CLI_USAGE,
                           "this is not a terminal; use `starling info` instead");
    if (error != 0)
        return sl_cli_fail(cli, SL_CLI_USAGE,
                           "unknown terminal type; try `TERM=vt100 starling top`");
    error = sl_top_reader_start(&reader, cli);
    if (error == 0)
        run_ui_loop(&reader);
    sl_screen_close();
    return error == 0 ? SL_CLI_OK
                      : sl_cli_fail(cli, SL_CLI_REFUSED, "cannot start: %s", strerror(-error));
}

const struct sl_cli_command sl_cli_top = {
    .name = "top",
    .group = SL_CLI_GROUP_MONITORING,
    .arguments = "",
    .summary = "Show a live view of problems, members, and events",
    .help = "Press ? for help or q to quit. Set NO_COLOR=1 to disable colors.\n",
    .examples = "  starling top\n",
    .run = run_top,
};
