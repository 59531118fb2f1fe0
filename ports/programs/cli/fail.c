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

#include "lib/text/names.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/text.h"

#define LINE_BYTES SL_CLI_FAILURE_BYTES

/* Print an error prefixed with the command name, or store it in cli->failure if that is set. */
static void print_error(const struct sl_cli *cli, enum sl_cli_exit code, const char *text)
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
    snprintf(line, sizeof(line), "%s; see `starling%s%s --help`", clean,
             cli->command != NULL ? " " : "", cli->command != NULL ? cli->command->name : "");
    print_error(cli, SL_CLI_USAGE, line);
    /* Skip the exit handlers: a leak checker would report the options parsed so far. */
    fflush(NULL);
    _Exit(SL_CLI_USAGE);
}

void sl_cli_check_name(const struct sl_cli *cli, const char *option, const char *name)
{
    char errbuf[SL_NAME_ERRBUF_SIZE];
    if (sl_name_check(option, name, strlen(name), errbuf, sizeof(errbuf)) != 0)
        sl_cli_usage(cli, "%s", errbuf);
}

int sl_cli_fail(const struct sl_cli *cli, enum sl_cli_exit code, const char *format, ...)
{
    char text[LINE_BYTES / 2], clean[LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    sl_text_sanitize(clean, sizeof(clean), text);
    print_error(cli, code, clean);
    return (int)code;
}

/* Format a user or group name, falling back to the numeric ID. */
static void format_name_or_id(char out[64], const char *name, unsigned number)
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
                           "cannot reach the daemon at %s: permission denied on its directory; run "
                           "as root, or change the directory's permissions",
                           cli->socket);
    const struct passwd *owner = getpwuid(file.st_uid);
    format_name_or_id(user, owner != NULL ? owner->pw_name : NULL, file.st_uid);
    const struct group *file_group = getgrgid(file.st_gid);
    format_name_or_id(group, file_group != NULL ? file_group->gr_name : NULL, file.st_gid);
    if ((file.st_mode & 0020) != 0 && file.st_gid != 0)
        return sl_cli_fail(cli, SL_CLI_UNREACHABLE,
                           "cannot reach the daemon at %s: permission denied; run as user %s or as "
                           "a member of group %s (`usermod -aG %s $USER`, then log in again)",
                           cli->socket, user, group, group);
    return sl_cli_fail(cli, SL_CLI_UNREACHABLE,
                       "cannot reach the daemon at %s: permission denied; run as user %s, or grant "
                       "access with control.group and control.mode",
                       cli->socket, user);
}

/* connect() returns ECONNREFUSED for a stale socket, a directory, and a regular file alike. */
static const char *explain_connection_refused(const char *path)
{
    struct stat file;
    if (stat(path, &file) == 0 && S_ISDIR(file.st_mode))
        return "is a directory; pass the path of the socket to --socket";
    if (stat(path, &file) == 0 && !S_ISSOCK(file.st_mode))
        return "not a socket; pass the path of the control socket to --socket";
    return "connection refused; restart starlingd";
}

int sl_cli_fail_connection(const struct sl_cli *cli, int error)
{
    const char *advice;
    struct stat file;
    /* connect() checks the permissions before the file type, but granting access would not help. */
    if (error == -EACCES && stat(cli->socket, &file) == 0 && !S_ISSOCK(file.st_mode))
        error = -ECONNREFUSED;
    switch (-error) {
    case ENOENT:
        advice = "no such socket; start starlingd, see `starling doctor`, or use --socket";
        break;
    case ECONNREFUSED:
        advice = explain_connection_refused(cli->socket);
        break;
    case EACCES:
    case EPERM:
        return fail_permission(cli);
    case EUSERS:
        advice = "too many clients are connected; try again, or disconnect another client";
        break;
    case ETIMEDOUT:
        advice = "timed out; check whether starlingd is stopped or starved of CPU, or increase "
                 "--timeout";
        break;
    case ECONNRESET:
        advice = "the daemon closed the connection; see its log, or try again";
        break;
    case EPROTO:
        advice = "unexpected protocol; pass the path of the control socket to --socket";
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
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", reason);
    switch (error) {
    case ENOENT:
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "no such key; run `starling kv list` to list all keys");
    case ENXIO:
    case EINVAL:
    case ENOTCONN: /* the daemon's message is self-explanatory */
        return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", cli->client.errbuf);
    case EACCES:
        reason = "permission denied: you have read-only access; run as root or as a member of "
                 "control.admin_group (by default, control.group)";
        break;
    case EPERM:
        reason = "this key is reserved for internal use; choose another key name";
        break;
    case EDQUOT:
        reason =
            "this node or the table has reached its quota; delete keys with `starling kv delete`, "
            "use shorter values, or raise protocol.max_kv_keys (or max_kv_member_keys and "
            "max_kv_member_bytes, if set) "
            "on every node; for a table, raise table_max_keys or table_max_bytes";
        break;
    case ENOSPC:
        reason = "the key-value store is full; raise protocol.max_kv_keys on "
                 "every node, or delete keys (see `starling kv list`)";
        break;
    case EMSGSIZE:
        reason = "the key and value do not fit in one packet; use a shorter value, or raise "
                 "protocol.max_udp_payload";
        break;
    case EMFILE:
        reason = "the node has reached its limit of 256 watches and subscriptions, or of 8 for "
                 "read-only clients; stop another `starling kv watch` command and try again";
        break;
    case EUSERS:
        reason = "too many streaming clients are connected; stop a running `starling events "
                 "--follow` or `starling kv watch` command";
        break;
    case ENOSYS:
        reason = "this command is not supported by an embedded node; control the node through the "
                 "application that embeds it";
        break;
    case EOPNOTSUPP:
        reason = "the key-value store is disabled; set protocol.max_kv_keys above 0 and restart "
                 "the node";
        break;
    case ESHUTDOWN:
        reason = "the node is leaving the cluster";
        break;
    case EALREADY:
        reason = "the node is already leaving or has left";
        break;
    case EAGAIN:
        reason = "the node is still busy with earlier commands; try again";
        break;
    default:
        reason = cli->client.errbuf;
    }
    return sl_cli_fail(cli, SL_CLI_REFUSED, "%s", reason);
}
