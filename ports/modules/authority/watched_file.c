/* SPDX-License-Identifier: BSD-3-Clause */
/* Reloads a file store when inotify or polling detects a change. */
#include "ports/modules/authority/watched_file.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/modules/authority/policy_file.h"
#include "ports/os/broker.h"

/* How often the file is polled, because inotify misses changes on network file systems. */
#define POLL_INTERVAL_NS SL_SECOND_NS

struct sl_watched_file {
    struct sl_intake *in;
    struct sl_loop *loop;
    const char *path;
    struct sl_source source;
    int watch; /* inotify watch on the parent directory, or -1 */
    struct stat seen;
    bool is_loaded;
    uint64_t revision;
};

/* Watch the directory, because replacing the file changes its inode. */
static void watch_directory(struct sl_watched_file *file)
{
    char path[SL_STORE_URL_BYTES];
    strcpy(path, file->path);
    if (file->watch < 0)
        file->watch = inotify_add_watch(file->source.fd, dirname(path),
                                        IN_MOVED_TO | IN_CLOSE_WRITE | IN_ONLYDIR);
}

/* Discard pending inotify events. Return true if the directory watch was removed. */
static bool drain_events(const struct sl_watched_file *file)
{
    char events[4096] __attribute__((aligned(__alignof__(struct inotify_event))));
    bool watch_removed = false;
    ssize_t bytes;
    while ((bytes = read(file->source.fd, events, sizeof(events))) > 0) {
        for (const char *at = events; at < events + bytes;) {
            const struct inotify_event *event = (const struct inotify_event *)at;
            watch_removed |= (event->mask & IN_IGNORED) != 0;
            at += sizeof(*event) + event->len;
        }
    }
    return watch_removed;
}

static bool detect_file_change(struct sl_watched_file *file)
{
    struct stat now = {0};
    const int fd = sl_broker_open_readonly(file->path);
    bool exists = fd >= 0 && fstat(fd, &now) == 0;
    if (fd >= 0)
        close(fd);
    bool is_same = exists && now.st_ino == file->seen.st_ino && now.st_size == file->seen.st_size &&
                   now.st_mtim.tv_sec == file->seen.st_mtim.tv_sec &&
                   now.st_mtim.tv_nsec == file->seen.st_mtim.tv_nsec;
    file->seen = now;
    return !is_same;
}

static void process_records(struct sl_watched_file *file, const json_t *root)
{
    const json_t *policy;
    size_t i;
    uint32_t count = 0;
    uint64_t max_revision = (uint64_t)json_integer_value(json_object_get(root, "revision"));
    if (max_revision > SL_REVISION_MAX) /* ignore a value that Starling cannot have written */
        max_revision = 0;
    sl_intake_begin_store_listing(file->in);
    json_array_foreach(json_object_get(root, "facts"), i, policy)
    {
        char where[SL_STORE_URL_BYTES + 32];
        char *text = json_dumps(policy, JSON_COMPACT | JSON_ENCODE_ANY);
        snprintf(where, sizeof(where), "record %zu of %s", i + 1, file->path);
        uint64_t revision =
            text != NULL ? sl_intake_process_record(file->in, where, text, strlen(text)) : 0;
        max_revision = SL_MAX(revision, max_revision);
        count += revision != 0;
        free(text);
    }
    file->revision = max_revision;
    sl_intake_end_store_listing(file->in, max_revision, count);
}

static const char *advice_for_error(int error)
{
    if (error == -ENOENT)
        return "create the policy file with `starling policy revoke` or `starling policy set`";
    if (error == -EBADMSG)
        return "move it away, and rebuild it with `starling policy restore`";
    return "check the file's permissions";
}

/*
 * Read the store and deliver its records. If that fails, raise an alarm; known records remain in
 * effect.
 */
static void read_file(struct sl_watched_file *file)
{
    char errbuf[SL_POLICY_FILE_ERRBUF_SIZE];
    int error;
    json_t *root = sl_policy_file_read(file->path, &error, errbuf, sizeof(errbuf));
    file->is_loaded = root != NULL;
    if (root == NULL) {
        sl_intake_report_unreachable(file->in, errbuf, advice_for_error(error));
        return;
    }
    sl_intake_report_reachable(file->in);
    process_records(file, root);
    json_decref(root);
}

static void poll_file(struct sl_source *source, short ready)
{
    struct sl_watched_file *file = source->context;
    if (ready != 0 && drain_events(file))
        file->watch = -1;
    watch_directory(file);
    /* Retry a failed read even if the file is unchanged, because the error may be transient. */
    if (detect_file_change(file) || !file->is_loaded)
        read_file(file);
    if (file->is_loaded)
        sl_intake_report_heartbeat(file->in, file->revision, true);
    source->due_ns = sl_loop_now_ns() + POLL_INTERVAL_NS;
}

int sl_watched_file_open(struct sl_watched_file **out, struct sl_loop *loop, struct sl_intake *in)
{
    struct sl_watched_file *file = calloc(1, sizeof(*file));
    int fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK), error = fd < 0 ? -errno : 0;
    if (file == NULL)
        error = -ENOMEM;
    if (error == 0) {
        *file = (struct sl_watched_file){.in = in,
                                         .loop = loop,
                                         .path = sl_store_file_path_from_url(in->store->url),
                                         .watch = -1};
        file->source =
            (struct sl_source){.fd = fd, .events = POLLIN, .run = poll_file, .context = file};
        error = sl_loop_add(loop, &file->source);
    }
    if (error != 0) {
        free(file);
        if (fd >= 0)
            close(fd);
        return error;
    }
    /* Add the inotify watch now, because the sandbox may prevent it later. */
    watch_directory(file);
    *out = file;
    return 0;
}

void sl_watched_file_close(struct sl_watched_file *file)
{
    if (file == NULL)
        return;
    sl_loop_remove(file->loop, &file->source);
    close(file->source.fd);
    free(file);
}
