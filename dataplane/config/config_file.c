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
#include "ports/os/broker.h"
#include "ports/os/files/directory_error.h"
#include "ports/os/process.h"

struct reader {
    const char *path;
    unsigned line;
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

static int read_section(struct reader *r, char *text)
{
    size_t length = strlen(text);
    if (text[length - 1] != ']')
        return sl_errorf(EINVAL, r->errbuf, r->errbuf_size,
                         "%s:%u: missing ']' at the end of the section header", r->path, r->line);
    text[length - 1] = '\0';
    const char *name = trim_whitespace(text + 1);
    if (*name == '\0' || strlen(name) >= sizeof(r->section))
        return sl_errorf(
            EINVAL, r->errbuf, r->errbuf_size,
            "%s:%u: invalid section header: expected a name of 1 to %zu bytes, as in [port]",
            r->path, r->line, sizeof(r->section) - 1);
    memcpy(r->section, name, strlen(name) + 1);
    const struct sl_config_entry header = {.section = r->section, .line = r->line};
    return r->handler(r->argument, &header, r->errbuf, r->errbuf_size);
}

static int read_line(struct reader *r, char *text)
{
    strip_comment(text);
    text = trim_whitespace(text);
    if (*text == '\0')
        return 0;
    if (*text == '[')
        return read_section(r, text);
    char *equals = strchr(text, '=');
    if (equals == NULL || equals == text)
        return sl_errorf(EINVAL, r->errbuf, r->errbuf_size,
                         "%s:%u: expected 'key = value' or '[section]', found '%.60s'", r->path,
                         r->line, text);
    *equals = '\0';
    struct sl_config_entry entry = {.section = r->section,
                                    .key = trim_whitespace(text),
                                    .value = unquote(trim_whitespace(equals + 1)),
                                    .line = r->line,
                                    .is_root_only = r->is_root_only};
    if (entry.value == NULL)
        return sl_errorf(
            EINVAL, r->errbuf, r->errbuf_size,
            "%s:%u: the value of '%.60s' has an unterminated quote; close it or remove it", r->path,
            r->line, entry.key);
    if (r->section[0] == '\0')
        return sl_errorf(
            EINVAL, r->errbuf, r->errbuf_size,
            "%s:%u: option '%.60s' is outside any section; move it below a header such as [node]",
            r->path, r->line, entry.key);
    return r->handler(r->argument, &entry, r->errbuf, r->errbuf_size);
}

/*
 * Return the length of the UTF-8 byte order mark that some editors prepend, or 0 if there is none.
 */
static size_t bom_length(const char *text)
{
    static const char mark[] = "\xef\xbb\xbf";
    return strncmp(text, mark, strlen(mark)) == 0 ? strlen(mark) : 0;
}

static int read_raw_line(struct reader *r, char *text, size_t length)
{
    r->line++;
    if (length > SL_CONFIG_LINE_BYTES_MAX || strlen(text) != length)
        return sl_errorf(
            EINVAL, r->errbuf, r->errbuf_size,
            "%s:%u: line exceeds %d bytes or contains binary data; check the file path", r->path,
            r->line, SL_CONFIG_LINE_BYTES_MAX);
    return read_line(r, text + (r->line == 1 ? bom_length(text) : 0));
}

static int read_lines(struct reader *r, FILE *file)
{
    char *text = NULL;
    size_t capacity = 0;
    ssize_t length;
    int error = 0;
    while (error == 0 && (length = getline(&text, &capacity, file)) >= 0)
        error = read_raw_line(r, text, (size_t)length);
    if (error == 0 && ferror(file)) {
        error = -errno;
        snprintf(r->errbuf, r->errbuf_size, "%s: cannot read: %s", r->path,
                 error == -EISDIR ? SL_EISDIR_TEXT : strerror(-error));
    }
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
    FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
    if (file == NULL) {
        int error = fd < 0 ? fd : -ENOMEM;
        snprintf(
            errbuf, errbuf_size, "%s: cannot open: %s; %s", path, strerror(-error),
            error == -EACCES
                ? "run as root, or make the file readable by this user"
                : "specify the file with --config, or create one with `starlingd --print-config`");
        return error;
    }
    r.is_root_only = is_root_only(path, fileno(file));
    int error = read_lines(&r, file);
    fclose(file);
    return error;
}
