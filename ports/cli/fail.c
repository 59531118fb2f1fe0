/* SPDX-License-Identifier: BSD-3-Clause */
/* Error messages: one line that says what failed, where, and what to do next. */
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "ports/cli/cli.h"
#include "ports/cli/fail.h"
#include "ports/cli/text.h"

#define LINE_BYTES SL_CLI_FAILURE_BYTES

/* Names the command, or only the program if no command is known yet. */
static void print_line(const struct sl_cli *cli, enum sl_cli_exit code, const char *text)
{
    const char *command = cli->command != NULL ? cli->command->name : "";
    if (cli->failure != NULL) {
        snprintf(cli->failure, SL_CLI_FAILURE_BYTES, "%.*s", SL_CLI_FAILURE_BYTES - 1, text);
        return;
    }
    fflush(stdout);
    if (!cli->json) {
        fprintf(stderr, "starling%s%s: %s\n", *command != '\0' ? " " : "", command, text);
        return;
    }
    json_t *error = json_pack("{s:i, s:{s:s, s:i, s:s}}", "schema", SL_CLI_SCHEMA, "error",
                              "command", command, "code", (int)code, "text", text);
    sl_text_json_write(error, JSON_COMPACT, stderr);
    json_decref(error);
    fputc('\n', stderr);
}

void sl_cli_usage(const struct sl_cli *cli, const char *format, ...)
{
    char text[LINE_BYTES / 2], clean[LINE_BYTES], line[2 * LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    sl_text_sanitize(clean, sizeof(clean), text);
    snprintf(line, sizeof(line), "%s; `starling%s%s --help` shows how", clean,
             cli->command != NULL ? " " : "", cli->command != NULL ? cli->command->name : "");
    print_line(cli, SL_CLI_USAGE, line);
    exit(SL_CLI_USAGE);
}

int sl_cli_fail(const struct sl_cli *cli, enum sl_cli_exit code, const char *format, ...)
{
    char text[LINE_BYTES / 2], clean[LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    sl_text_sanitize(clean, sizeof(clean), text);
    print_line(cli, code, clean);
    return (int)code;
}

/* A user's or group's name, or its number. */
static void name_of(char out[64], const char *name, unsigned number)
{
    if (name != NULL)
        snprintf(out, 64, "%s", name);
    else
        snprintf(out, 64, "%u", number);
}

static int fail_permission(const struct sl_cli *cli)
{
    struct stat file;
    char user[64], group[64];
    if (stat(cli->socket, &file) != 0)
        return sl_cli_fail(cli, SL_CLI_UNREACHABLE,
                           "cannot reach the daemon at %s: its directory is closed to you; run as "
                           "root, or open the directory",
                           cli->socket);
    const struct passwd *owner = getpwuid(file.st_uid);
    name_of(user, owner != NULL ? owner->pw_name : NULL, file.st_uid);
    const struct group *its = getgrgid(file.st_gid);
    name_of(group, its != NULL ? its->gr_name : NULL, file.st_gid);
    if ((file.st_mode & 0020) != 0 && file.st_gid != 0)
        return sl_cli_fail(cli, SL_CLI_UNREACHABLE,
                           "cannot reach the daemon at %s: no permission; run as user %s or as a "
                           "member of group %s (`usermod -aG %s YOU`, then log in again)",
                           cli->socket, user, group, group);
    return sl_cli_fail(
        cli, SL_CLI_UNREACHABLE,
        "cannot reach the daemon at %s: no permission; run as user %s, or let a group "
        "in with [control] group and mode in the daemon's configuration",
        cli->socket, user);
}

/* connect() gives the same error for a dead socket, a directory and a plain file. */
static const char *refused_because(const char *path)
{
    struct stat file;
    if (stat(path, &file) == 0 && S_ISDIR(file.st_mode))
        return "this is a directory; name the socket in it with --socket";
    if (stat(path, &file) == 0 && !S_ISSOCK(file.st_mode))
        return "this is a file, not a socket; name starlingd's socket with --socket";
    return "its daemon is gone; start starlingd again";
}

int sl_cli_fail_connection(const struct sl_cli *cli, int error)
{
    const char *advice;
    switch (-error) {
    case ENOENT:
        advice = "no such socket; start starlingd, see `starling doctor`, or use --socket";
        break;
    case ECONNREFUSED:
        advice = refused_because(cli->socket);
        break;
    case EACCES:
    case EPERM:
        return fail_permission(cli);
    case EUSERS:
        advice = "it has too many clients; try again, or end a client";
        break;
    case ETIMEDOUT:
        advice = "it does not answer in time, because it is stopped or gets no CPU; see its state "
                 "(ps) and log, or wait longer with --timeout";
        break;
    case ECONNRESET:
        advice = "the daemon closed the connection; see its log, or try again";
        break;
    case EPROTO:
        advice = "it does not speak the control protocol; name starlingd's socket with --socket";
        break;
    default:
        advice = strerror(-error);
    }
    return sl_cli_fail(cli, SL_CLI_UNREACHABLE, "cannot reach the daemon at %s: %s", cli->socket,
                       advice);
}

int sl_cli_fail_refused(const struct sl_cli *cli)
{
    const int error = cli->client.refusal;
    const char *reason = cli->command->refusal != NULL ? cli->command->refusal(error) : NULL;
    if (reason != NULL)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "the node refused: %s", reason);
    switch (error) {
    case ENOENT:
        return sl_cli_fail(
            cli, SL_CLI_REFUSED,
            "there is no such key; `starling kv list` lists all keys and their members");
    case ENXIO:
        return sl_cli_fail(
            cli, SL_CLI_REFUSED,
            "the node knows no such member; `starling members` lists those it knows");
    case EINVAL:
    case ENOTCONN: /* the node's text stands alone */
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", cli->client.why);
    case EACCES:
        reason = "you may only read; run as root, or as a member of the group that may change it "
                 "([control] admin_group in the daemon's configuration, by default the socket's)";
        break;
    case EPERM:
        reason = "it keeps this key for itself; choose another";
        break;
    case EDQUOT:
        reason = "it has as many keys or bytes as one member may have; delete some with `starling "
                 "kv del`, set shorter values, or raise protocol.kv_max_member_keys and "
                 "kv_max_member_bytes of all nodes";
        break;
    case ENOSPC:
        reason = "it holds as much of all members as protocol.kv_max_keys and kv_max_bytes allow; "
                 "raise these "
                 "of all nodes, or delete keys at their members, which `starling kv list` lists";
        break;
    case EMSGSIZE:
        reason = "key and value do not fit its frames; set a shorter value, or raise "
                 "protocol.max_udp_payload";
        break;
    case EMFILE:
        reason = "it serves as many watches as it can; end another `starling kv watch`";
        break;
    case EUSERS:
        reason = "its last free connections are reserved for short requests; end a client that "
                 "follows events or watches keys";
        break;
    case ENOSYS:
        reason = "it runs inside another program, and only that program can do this";
        break;
    case EOPNOTSUPP:
        reason = "it keeps no soft state; set protocol.kv_max_keys, and restart it";
        break;
    case ESHUTDOWN:
        reason = "it is leaving the cluster";
        break;
    case EALREADY:
        reason = "it is leaving already, or has left";
        break;
    case EAGAIN:
        reason = "it is still busy with earlier commands; try again";
        break;
    default:
        reason = cli->client.why;
    }
    return sl_cli_fail(cli, SL_CLI_REFUSED, "the node refused: %s", reason);
}
