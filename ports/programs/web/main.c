/* SPDX-License-Identifier: BSD-3-Clause */
/* Entry point of starling-web, a single-threaded, read-only HTTP gateway to the daemon. */
#include <errno.h>
#include <getopt.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/version.h"
#include "ports/management/control/socket_path.h"
#include "ports/os/process.h"
#include "ports/programs/web/request.h"
#include "ports/programs/web/server.h"

static const char help[] =
    "Usage: starling-web [OPTION...]\n\n"
    "Serve a read-only view of the local starlingd over HTTP: Prometheus metrics at /metrics,\n"
    "a JSON API at /v1/, and a dashboard at /.\n\n"
    "  --listen ADDRESS     ADDRESS:PORT or a UNIX socket path (default: " SL_HTTP_LISTEN ").\n"
    "                       There is no authentication or encryption, so anyone who can\n"
    "                       connect can read everything.\n"
    "  --allowed-host NAME  Host name to accept besides IP addresses and localhost (repeatable)\n"
    "  --socket PATH        Control socket of the daemon\n"
    "                       (default: $STARLING_SOCKET or " SL_CONTROL_SOCKET ")\n"
    "  -V, --version        Print the version\n"
    "  -h, --help           Print this help\n\n"
    "Exit status: 1 if the listening socket cannot be opened, 2 on a usage error.\n";

struct web_options {
    const char *listen;
    const char *names[SL_HTTP_NAMES_MAX + 1]; /* allowed host names; NULL-terminated */
    struct sl_cli cli;
};

static int usage_error(const char *what, const char *word)
{
    fprintf(stderr, "starling-web: %s '%.80s'; see `starling-web --help`\n", what, word);
    return SL_CLI_USAGE;
}

static bool add_allowed_host(struct web_options *opts, const char *name)
{
    size_t i = 0;
    while (opts->names[i] != NULL)
        i++;
    if (i < SL_HTTP_NAMES_MAX)
        opts->names[i] = name;
    return i < SL_HTTP_NAMES_MAX;
}

/* Parse the command line. Returns -1 to continue, or an exit code. */
static int parse_options(struct web_options *opts, int argc, char **argv)
{
    static const struct option options[] = {
        {"listen", required_argument, NULL, 'l'}, {"allowed-host", required_argument, NULL, 'n'},
        {"socket", required_argument, NULL, 's'}, {"version", no_argument, NULL, 'V'},
        {"help", no_argument, NULL, 'h'},         {NULL, 0, NULL, 0}};
    int opt;
    opterr = 0;
    while ((opt = getopt_long(argc, argv, ":hV", options, NULL)) != -1) {
        if (opt == 'l')
            opts->listen = optarg;
        else if (opt == 'n' && !add_allowed_host(opts, optarg))
            return usage_error("at most 8 names can be given with --allowed-host; cannot add",
                               optarg);
        else if (opt == 's')
            opts->cli.socket = optarg;
        else if (opt == 'V')
            return printf("starling-web %s\n", sl_build_version) < 0;
        else if (opt == 'h')
            return fputs(help, stdout) < 0;
        else if (opt == ':')
            return usage_error("missing value for option", argv[optind - 1]);
        else if (opt == '?')
            return usage_error("unexpected option", argv[optind - 1]);
    }
    return optind < argc ? usage_error("unexpected argument", argv[optind]) : -1;
}

static int fail_listen(const char *address, const char *reason)
{
    fprintf(stderr,
            "starling-web: cannot listen on %.108s: %s; choose another address with --listen\n",
            address, reason);
    return SL_CLI_REFUSED;
}

int main(int argc, char **argv)
{
    static struct web_options web_options = {
        .listen = SL_HTTP_LISTEN, .cli = {.timeout_ms = SL_CLI_TIMEOUT_MS, .client = {.fd = -1}}};
    static struct sl_loop loop;
    char errbuf[SL_SOCKET_FILE_ERRBUF_SIZE];
    bool is_local;
    sl_process_ensure_stdio();
    /* Text from other nodes is UTF-8, whatever the user's locale is. */
    setlocale(LC_CTYPE, "C.UTF-8");
    web_options.cli.socket = sl_control_default_socket();
    int code = parse_options(&web_options, argc, argv);
    if (code >= 0)
        return code;
    signal(SIGPIPE, SIG_IGN);
    sl_process_exit_on_signals();
    int fd = sl_http_listen(web_options.listen, &is_local, errbuf);
    if (fd == -EINVAL)
        return usage_error("--listen expects ADDRESS:PORT or a UNIX socket path, but got",
                           web_options.listen);
    if (fd < 0)
        return fail_listen(web_options.listen, errbuf);
    int error = sl_loop_open(&loop);
    if (error == 0)
        error = sl_http_serve(&loop, fd, &web_options.cli, is_local ? NULL : web_options.names);
    if (error != 0)
        return fail_listen(web_options.listen, strerror(-error));
    for (;;)
        sl_loop_run_once(&loop, -1);
}
