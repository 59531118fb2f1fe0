/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/fact_saver.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ports/authority/fact_json.h"
#include "ports/authority/saved_facts.h"
#include "ports/loop/saved_file.h"
#include "ports/text/log.h"

#define PAGE_FACTS 16
#define REST       10 /* the pause after a save is REST times as long as the save took */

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
                          s->path,
                          error == -EWOULDBLOCK ? "another node uses it" : strerror(-error));
}

void sl_fact_saver_open(struct sl_fact_saver *s, const char *path,
                        struct sl_authority_keeper *keeper)
{
    if (path[0] == '\0')
        return;
    *s = (struct sl_fact_saver){.keeper = keeper, .path = path, .fd = sl_saved_file_open(path)};
    int bad = s->fd < 0 ? 0 : sl_saved_facts_read(s->fd, keeper->store, take, keeper);
    if (bad > 0)
        SL_LOG(SL_LOG_WARNING,
               "%s: %d lines have no effect, because this cluster's authority signed no such facts",
               path, bad);
    look_at_error(s, s->fd < 0 ? s->fd : bad < 0 ? bad : 0);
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

static int save(const struct sl_fact_saver *s)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);
    int error = out == NULL ? -ENOMEM : write_lines(s->keeper->node, out);
    if (out != NULL && fclose(out) != 0)
        error = -ENOMEM;
    if (error == 0)
        error = sl_saved_file_write(s->fd, text, bytes);
    free(text);
    return error;
}

/* Saves only while the keeper is idle: facts that are still queued for the engine would be lost
 * from the file. */
static void save_changes(struct sl_fact_saver *s)
{
    struct sl_node_authority now;
    if (s->keeper == NULL || s->fd < 0 || !sl_authority_keeper_is_idle(s->keeper) ||
        s->keeper->node->authority(s->keeper->node->context, &now) != 0 ||
        now.status.digest == s->digest)
        return;
    uint64_t begun_ns = sl_loop_now_ns();
    int error = save(s);
    look_at_error(s, error);
    if (error == 0)
        s->digest = now.status.digest;
    s->due_ns = sl_loop_now_ns() + REST * (sl_loop_now_ns() - begun_ns);
}

void sl_fact_saver_poll(struct sl_fact_saver *s)
{
    if (sl_loop_now_ns() >= s->due_ns)
        save_changes(s);
}

void sl_fact_saver_close(struct sl_fact_saver *s)
{
    save_changes(s);
    if (s->keeper != NULL && s->fd >= 0)
        close(s->fd);
}
