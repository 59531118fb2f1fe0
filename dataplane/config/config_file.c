/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/config/config_file.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/errorf.h"
#include "lib/text/lines.h"
#include "lib/text/names.h"
#include "ports/os/broker.h"
#include "ports/os/files/text_file.h"
#include "ports/os/process.h"

#define COMMENT_HINT "; comments start with '#', not ';'"

struct reader {
    const char *path;
    struct sl_lines line;
    bool is_root_only;
    char section[64];
    char *errbuf;
    size_t errbuf_size;
    sl_config_entry_fn handler;
    void *argument;
};

static char *trim_whitespace(char *text)
{
    while (isspace((unsigned char)*text))
        text++;
    size_t length = strlen(text);
    while (length > 0 && isspace((unsigned char)text[length - 1]))
        text[--length] = '\0';
    return text;
}

static void strip_comment(char *text)
{
    for (char *at = text; *at != '\0'; at++) {
        if (*at == '#' && (at == text || isspace((unsigned char)at[-1]))) {
            *at = '\0';
            return;
        }
    }
}

/* Strip optional quotes around a value. Return NULL if the closing quote is missing. */
static char *unquote(char *value)
{
    size_t length = strlen(value);
    char quote = value[0];
    if (quote != '"' && quote != '\'')
        return value;
    if (length < 2 || value[length - 1] != quote)
        return NULL;
    value[length - 1] = '\0';
    return value + 1;
}

/* Report a syntax error. An invisible character in the line is the more likely cause. */
static int reject_line(const struct reader *r, const char *reason)
{
    char cause[SL_NAME_ERRBUF_SIZE];
    if (sl_text_check_visible("the line", r->line.text, r->line.bytes, cause, sizeof(cause)) != 0)
        reason = cause;
    return sl_errorf(EINVAL, r->errbuf, r->errbuf_size, "%s:%u: %s", r->path, r->line.number,
                     reason);
}

static int read_section(struct reader *r, char *text)
{
    char reason[SL_NAME_ERRBUF_SIZE];
    size_t length = strlen(text);
    if (text[length - 1] != ']')
        return reject_line(r, "missing ']' at the end of the section header" COMMENT_HINT);
    text[length - 1] = '\0';
    const char *name = trim_whitespace(text + 1);
    if (*name == '\0' || strlen(name) >= sizeof(r->section))
        return reject_line(
            r, "invalid section header: expected a name of 1 to 63 bytes, as in [port]");
    if (sl_name_check("the section name", name, strlen(name), reason, sizeof(reason)) != 0)
        return reject_line(r, reason);
    memcpy(r->section, name, strlen(name) + 1);
    const struct sl_config_entry header = {.section = r->section, .line = r->line.number};
    return r->handler(r->argument, &header, r->errbuf, r->errbuf_size);
}

static int read_line(struct reader *r)
{
    char copy[SL_CONFIG_LINE_BYTES_MAX + 1], reason[SL_NAME_ERRBUF_SIZE];
    if (r->line.bytes > SL_CONFIG_LINE_BYTES_MAX)
        return sl_errorf(EINVAL, r->errbuf, r->errbuf_size,
                         "%s:%u: line exceeds %d bytes; check the file path", r->path,
                         r->line.number, SL_CONFIG_LINE_BYTES_MAX);
    snprintf(copy, sizeof(copy), "%.*s", (int)r->line.bytes, r->line.text);
    strip_comment(copy);
    char *text = trim_whitespace(copy), *equals = strchr(text, '=');
    if (*text == '\0')
        return 0;
    if (*text == '[')
        return read_section(r, text);
    if (equals == NULL || equals == text || *text == ';')
        return reject_line(r, "expected 'key = value' or '[section]'" COMMENT_HINT);
    if (r->section[0] == '\0')
        return reject_line(
            r, "the option is outside any section; move it below a header such as [node]");
    *equals = '\0';
    struct sl_config_entry entry = {.section = r->section,
                                    .key = trim_whitespace(text),
                                    .value = unquote(trim_whitespace(equals + 1)),
                                    .line = r->line.number,
                                    .is_root_only = r->is_root_only};
    if (sl_name_check("the option name", entry.key, strlen(entry.key), reason, sizeof(reason)) != 0)
        return reject_line(r, reason);
    if (entry.value == NULL)
        return reject_line(r, "the value starts with a quote, but does not end with one; quote all "
                              "of it or none" COMMENT_HINT);
    return r->handler(r->argument, &entry, r->errbuf, r->errbuf_size);
}

static int read_lines(struct reader *r, int fd)
{
    char reason[SL_TEXT_FILE_ERRBUF_SIZE], *text = malloc(SL_CONFIG_FILE_BYTES_MAX);
    const ssize_t bytes = sl_text_file_read(text != NULL ? fd : -ENOMEM, text,
                                            SL_CONFIG_FILE_BYTES_MAX, reason, sizeof(reason));
    int error = bytes < 0 ? (int)bytes
                          : sl_lines_open(&r->line, text, (size_t)bytes, reason, sizeof(reason));
    if (error == -EFBIG)
        snprintf(r->errbuf, r->errbuf_size,
                 "%s: %s; check the file path, and that no line exceeds %d bytes", r->path, reason,
                 SL_CONFIG_LINE_BYTES_MAX);
    else if (error != 0)
        snprintf(r->errbuf, r->errbuf_size, "%s: cannot read: %s", r->path, reason);
    while (error == 0 && sl_lines_next_entry(&r->line))
        error = read_line(r);
    free(text);
    return error;
}

/* Return true if only root can modify the open file, and no other user's symlink leads to it. */
static bool is_root_only(const char *path, int fd)
{
    struct stat file, resolved;
    if (fstat(fd, &file) != 0 || file.st_uid != 0)
        return false;
    if (file.st_mode & S_IWOTH || (file.st_mode & S_IWGRP && file.st_gid != 0))
        return false;
    const int resolved_fd = sl_privilege_open_trusted_path(path, O_PATH, SL_ANY_USER);
    if (resolved_fd < 0) /* a pipe has no path to compare */
        return resolved_fd != -ELOOP && S_ISFIFO(file.st_mode);
    const bool is_same = fstat(resolved_fd, &resolved) == 0 && resolved.st_dev == file.st_dev &&
                         resolved.st_ino == file.st_ino;
    close(resolved_fd);
    return is_same;
}

/* At startup, use a blocking open, so that the file can be a pipe that has no writer yet. */
static int open_config(const char *path)
{
    if (sl_broker_is_privileged_side())
        return sl_broker_open_readonly(path);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd >= 0 ? fd : -errno;
}

int sl_config_file_read(const char *path, sl_config_entry_fn handler, void *argument, char *errbuf,
                        size_t errbuf_size)
{
    struct reader r = {.path = path,
                       .errbuf = errbuf,
                       .errbuf_size = errbuf_size,
                       .handler = handler,
                       .argument = argument};
    const int fd = open_config(path);
    if (fd < 0)
        return sl_errorf(
            -fd, errbuf, errbuf_size, "%s: cannot open: %s; %s", path, strerror(-fd),
            fd == -EACCES
                ? "run as root, or make the file readable by this user"
                : "specify the file with --config, or create one with `starlingd --print-config`");
    r.is_root_only = is_root_only(path, fd);
    const int error = read_lines(&r, fd);
    close(fd);
    return error;
}
