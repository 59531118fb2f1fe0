/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes facts to a file. A file beside it is the lock, because the file itself is replaced. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ports/modules/authority/fact_file.h"
#include "ports/modules/authority/fact_json.h"
#include "ports/modules/authority/writer_private.h"
#include "ports/os/lock_file.h"

#define PATIENCE_MS 5000

struct opened {
    int folder, lock;
    char lock_path[SL_STORE_PLACE_BYTES + 8];
    json_t *whole;
};

static int lock_store(struct sl_writer *writer, struct opened *o)
{
    char path[SL_STORE_PLACE_BYTES];
    strcpy(path, sl_store_path(writer->store->place));
    snprintf(o->lock_path, sizeof(o->lock_path), "%s.lock", path);
    const char *folder = dirname(path);
    struct sl_process_name holder;
    o->folder = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    o->lock = o->folder < 0 ? -errno : sl_lock_file_take(o->lock_path, PATIENCE_MS, &holder);
    if (o->lock == -EBUSY)
        return sl_writer_refuse(writer, EBUSY, "%s has held %s for %d s; end it, and try again",
                                holder.text, o->lock_path, PATIENCE_MS / 1000);
    if (o->lock < 0)
        return sl_writer_refuse(writer, -o->lock,
                                "cannot write to the authority's store in %s: %s; make the folder, "
                                "or name another file with --store",
                                folder, strerror(-o->lock));
    return 0;
}

static int load(struct sl_writer *writer, struct opened *o)
{
    char why[SL_FACT_FILE_WHY];
    const char *path = sl_store_path(writer->store->place);
    int error;
    o->whole = sl_fact_file_read(path, &error, why, sizeof(why));
    if (error == -ENOENT)
        o->whole = json_pack("{s:i, s:[]}", "revision", 0, "facts");
    if (o->whole != NULL)
        return 0;
    if (error != -EBADMSG)
        return sl_writer_refuse(writer, -error, "cannot read the authority's store %s: %s", path,
                                why);
    return sl_writer_refuse(writer, EBADMSG,
                            "the authority's store %s is damaged: %s; move it away, and write what "
                            "a node knows into a new one with `starling facts restore`",
                            path, why);
}

static void close_file(void *context)
{
    struct opened *o = context;
    if (o->lock >= 0)
        sl_lock_file_release(o->lock_path, o->lock);
    if (o->folder >= 0)
        close(o->folder);
    json_decref(o->whole);
    free(o);
}

static int open_file(struct sl_writer *writer, void **context)
{
    struct opened *o = calloc(1, sizeof(*o));
    if (o == NULL)
        return sl_writer_refuse(writer, ENOMEM, "no memory is left");
    int error = lock_store(writer, o);
    if (error == 0)
        error = load(writer, o);
    if (error != 0)
        close_file(o);
    *context = o;
    return error;
}

/* Returns the index of the fact with this key, or the number of facts if there is none. */
static size_t find(const json_t *facts, const char *key)
{
    size_t i = 0;
    while (i < json_array_size(facts)) {
        const char *one = json_string_value(json_object_get(json_array_get(facts, i), "key"));
        if (one != NULL && strcmp(one, key) == 0)
            break;
        i++;
    }
    return i;
}

static int read_file(struct sl_writer *writer, void *context, const char *key, struct sl_held *held)
{
    const struct opened *o = context;
    const json_t *facts = json_object_get(o->whole, "facts");
    size_t count = json_array_size(facts), at = find(facts, key);
    held->counter = (uint64_t)json_integer_value(json_object_get(o->whole, "revision"));
    sl_held_take(writer, held, json_array_get(facts, at), key);
    for (size_t i = 1; !writer->is_right_key && i <= count && i <= SL_HELD_SAMPLE; i++)
        sl_held_take(writer, held, json_array_get(facts, count - i), key);
    return 0;
}

static int commit_file(struct sl_writer *writer, void *context, const struct sl_held *held,
                       const struct sl_fact *fact, uint64_t counter)
{
    struct opened *o = context;
    const char *path = sl_store_path(writer->store->place);
    json_t *facts = json_object_get(o->whole, "facts");
    size_t at = find(facts, fact->key);
    (void)held;
    json_array_remove(facts, at); /* the latest is the last */
    json_array_append_new(facts, sl_fact_to_json(fact));
    json_object_set_new(o->whole, "revision", json_integer((json_int_t)counter));
    int error = sl_fact_file_write(path, o->whole);
    if (error == 0 && fsync(o->folder) != 0) /* the new name must survive a loss of power */
        error = -errno;
    if (error == 0)
        return 0;
    return sl_writer_refuse(writer, -error,
                            "cannot write to the authority's store %s: %s; run as a user who may "
                            "write there, and see that the disk has room",
                            path, strerror(-error));
}

const struct sl_writer_kind sl_file_writer = {open_file, read_file, commit_file, close_file};
