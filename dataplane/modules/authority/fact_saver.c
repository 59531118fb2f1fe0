/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/authority/fact_saver.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "ports/modules/authority/fact_json.h"
#include "ports/modules/authority/saved_facts.h"
#include "ports/os/log.h"
#include "ports/os/saved_file.h"

#define PAGE_FACTS 16
#define REST       10 /* the pause after a save is REST times as long as making its text took */
#define RETRY_NS   1000000000ull

/* ---- start ---- */

static void take(void *context, const struct sl_fact *fact)
{
    sl_authority_keeper_take(context, fact);
}

static void look_at_error(const struct sl_fact_saver *s, int error)
{
    struct sl_troubles *troubles = s->keeper->troubles;
    if (error == 0)
        sl_troubles_clear(troubles, SL_TROUBLE_FACTS_UNSAVED, NULL);
    else
        sl_troubles_raise(troubles, SL_TROUBLE_FACTS_UNSAVED, "", 0,
                          "name a file that this node can write, and no other node uses "
                          "(authority.saved)",
                          "a restart may forget revocations, because they are not saved: %s: %s",
                          s->path, sl_saved_file_reason(error));
}

/* The disk thread's job. */
static int write_file(void *saver)
{
    const struct sl_fact_saver *s = saver;
    return sl_saved_file_write(s->fd, s->text, s->text_bytes);
}

int sl_fact_saver_open(struct sl_fact_saver *s, const char *path,
                       struct sl_authority_keeper *keeper)
{
    if (path[0] == '\0')
        return 0;
    *s = (struct sl_fact_saver){.keeper = keeper, .path = path, .fd = sl_saved_file_open(path)};
    int bad = s->fd < 0 ? 0 : sl_saved_facts_read(s->fd, keeper->store, take, keeper);
    if (bad > 0)
        SL_LOG(SL_LOG_WARNING,
               "%s: %d lines have no effect, because this cluster's authority signed no such facts",
               path, bad);
    look_at_error(s, s->fd < 0 ? s->fd : bad < 0 ? bad : 0);
    s->disk = (struct sl_disk_thread){.job = write_file, .context = s, .wake = &keeper->loop->wake};
    return s->fd < 0 ? 0 : sl_disk_thread_open(&s->disk);
}

/* ---- saving ---- */

/* 0 or -errno. */
static int write_lines(const struct sl_node_access *node, FILE *out)
{
    struct sl_fact page[PAGE_FACTS];
    uint64_t after = 0;
    int count = PAGE_FACTS;
    while (count == PAGE_FACTS) {
        count = node->facts(node->context, &after, page, PAGE_FACTS);
        for (int i = 0; i < count; i++) {
            json_t *json = sl_fact_to_json(&page[i]);
            bool is_written =
                json != NULL && json_dumpf(json, out, JSON_COMPACT) == 0 && fputc('\n', out) != EOF;
            json_decref(json);
            if (!is_written)
                return -ENOMEM;
        }
    }
    return count < 0 ? count : 0;
}

/* Makes the file's text if the facts have changed, and returns whether there is one. The keeper
 * must be idle: facts that are still queued for the engine would be lost from the file. */
static bool make_text(struct sl_fact_saver *s)
{
    struct sl_node_authority now;
    if (!sl_authority_keeper_is_idle(s->keeper) ||
        s->keeper->node->authority(s->keeper->node->context, &now) != 0 ||
        now.status.digest == s->digest)
        return false;
    free(s->text);
    s->text = NULL;
    s->text_digest = now.status.digest;
    FILE *out = open_memstream(&s->text, &s->text_bytes);
    int error = out == NULL ? -ENOMEM : write_lines(s->keeper->node, out);
    if (out != NULL && fclose(out) != 0)
        error = -ENOMEM;
    if (error != 0)
        look_at_error(s, error);
    return error == 0;
}

static void take_result(struct sl_fact_saver *s)
{
    int error;
    if (!sl_disk_thread_take(&s->disk, &error))
        return;
    look_at_error(s, error);
    if (error == 0)
        s->digest = s->text_digest;
    else
        s->due_ns = sl_loop_now_ns() + RETRY_NS;
}

void sl_fact_saver_poll(struct sl_fact_saver *s)
{
    if (s->keeper == NULL || s->fd < 0)
        return;
    take_result(s);
    const uint64_t begun_ns = sl_loop_now_ns();
    if (s->disk.began_ns != 0 || begun_ns < s->due_ns || !make_text(s))
        return;
    s->due_ns = sl_loop_now_ns() + REST * (sl_loop_now_ns() - begun_ns);
    sl_disk_thread_begin(&s->disk);
}

void sl_fact_saver_close(struct sl_fact_saver *s)
{
    if (s->keeper == NULL || s->fd < 0)
        return;
    sl_disk_thread_close(&s->disk);
    take_result(s);
    if (make_text(s))
        look_at_error(s, write_file(s));
    free(s->text);
    close(s->fd);
}
