/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The inside of the connection with bfdd. */
#include "ports/modules/bfd/bfdd.h"
#include "ports/modules/bfd/link.h"
#include "ports/modules/bfd/wanted.h"

struct sl_bfdd {
    struct sl_source source; /* due when the links need a check */
    struct sl_loop *loop;
    const struct sl_bfd_judge *judge;
    const char *path;
    int dialled;       /* a connection that has no link yet; -1: none */
    bool is_missed;    /* the last attempt failed, which was logged */
    bool is_quiet;     /* bfdd's silence was logged */
    uint64_t added_ns; /* when the last link began */
    uint32_t count;
    struct sl_bfdd_link *links[SL_BFDD_LINKS_MAX]; /* the oldest first */
    struct sl_bfd_wanted wanted;
    struct sl_log_rate refusals;
    uint32_t told_at; /* index in `wanted` at which resending continues */
    uint64_t told_ns; /* when the next states are resent */
};

/* ---- states that are sent to bfdd: bfdd_news.c ---- */

/* Returns a link on which bfdd has sent something, so that its version is known; or NULL. bfdd
 * accepts a state on any link. */
struct sl_bfdd_link *sl_bfdd_speaking_link(const struct sl_bfdd *b);

void sl_bfdd_tell_changes(struct sl_bfdd *b);

/* Sends the states that are owed, and periodically all states. */
void sl_bfdd_tell_due(struct sl_bfdd *b, uint64_t now_ns);

/* ---- links that come and go: bfdd_links.c ---- */

/* Returns whether there is a link, but bfdd has sent nothing on it. */
bool sl_bfdd_is_silent(const struct sl_bfdd *b);

/* Adds a link if bfdd needs one, and sets the source's next deadline. */
void sl_bfdd_look_at_links(struct sl_bfdd *b, uint64_t now_ns);

void sl_bfdd_drop_link(struct sl_bfdd *b, uint32_t place);
