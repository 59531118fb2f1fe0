/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/report/key_watch.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/starling/word.h"

#define MINUTE_NS 60000000000ull

static void watch_rotation(struct sl_key_watch *w, struct sl_troubles *t,
                           const struct sl_node_keys *keys)
{
    const struct sl_node_key_behind *first = &keys->behind[0];
    char advice[200];
    if (keys->target != w->target) {
        w->target = keys->target;
        w->since_ns = t->now_ns;
    }
    if (keys->target == 0 || keys->behind_count == 0) {
        sl_troubles_clear(t, SL_TROUBLE_ROTATION, NULL);
        return;
    }
    if (t->now_ns - w->since_ns < SL_KEY_WATCH_PATIENCE_NS)
        return;
    if (first->status == SL_STATUS_DEAD || first->status == SL_STATUS_MAINTENANCE)
        snprintf(advice, sizeof(advice), "start it, or run `starling remove %s` if it is gone",
                 first->name);
    else
        snprintf(advice, sizeof(advice),
                 "see its log; `starling keyring` shows all that it waits for");
    sl_troubles_raise(t, SL_TROUBLE_ROTATION, "", 0, advice,
                      "the change to key %04x waits for %s%s", keys->target, first->name,
                      keys->behind_count > 1 ? " and others" : "");
}

/* What is wrong with the key file, and what to do about it. */
static void watch_file(struct sl_troubles *t, const char *file, int error)
{
    if (error == 0)
        sl_troubles_clear(t, SL_TROUBLE_KEY_FILE, NULL);
    else if (error == EKEYEXPIRED)
        sl_troubles_raise(t, SL_TROUBLE_KEY_FILE, "", 0,
                          "copy another member's key file over it, and update the tool that wrote "
                          "the old one, such "
                          "as Ansible or Puppet; this node needs no restart",
                          "somebody has put an old key into the key file %s", file);
    else if (error == ESTALE)
        sl_troubles_raise(
            t, SL_TROUBLE_KEY_FILE, "", 0,
            "copy another member's key file over it before this node starts again. If all got the "
            "same new one, run `starling keyring install FILE` on each, then `starling keyring use "
            "ID "
            "--force` on each",
            "the key file %s does not have the present keys: another file was put in its place",
            file);
    else
        sl_troubles_raise(
            t, SL_TROUBLE_KEY_FILE, "", 0,
            "copy another member's key file over it before this node starts again; a systemd "
            "credential needs the new file as its source. A change of keys waits for it",
            "the key file %s does not have the present keys: %s", file, strerror(error));
}

void sl_key_watch_poll(struct sl_key_watch *w, struct sl_troubles *t,
                       const struct sl_node_keys *keys, const char *file, int file_error)
{
    watch_rotation(w, t, keys);
    watch_file(t, file, file_error);
}

void sl_key_watch_clear(struct sl_troubles *t, uint64_t left_ns)
{
    const uint64_t left_min = left_ns / MINUTE_NS + (left_ns % MINUTE_NS != 0);
    char advice[200];
    if (left_ns == 0)
        return;
    snprintf(
        advice, sizeof(advice),
        "once all members have the key (`starling keyring`), set security.mode = sealed on each, "
        "and restart it; this ends by itself in %" PRIu64 " min",
        left_min);
    sl_troubles_raise(
        t, SL_TROUBLE_NOT_SEALED, "", 2000000000ull, advice,
        "frames in the clear are accepted, so whoever reaches the port can change the "
        "cluster");
}
