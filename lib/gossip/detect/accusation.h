/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Merges records which say that a member has left, or is suspected, dead or removed. One thread. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_member_source;
struct sl_record;

/* LEFT: the member itself leaves. */
void sl_accusation_left(struct sl_engine *e, const struct sl_member_source *source,
                        const struct sl_record *r);
/* REMOVED: an operator removed the member at another node. */
void sl_accusation_removed(struct sl_engine *e, const struct sl_member_source *source,
                           const struct sl_record *r);
void sl_accusation_suspected(struct sl_engine *e, const struct sl_member_source *source,
                             const struct sl_record *r);
void sl_accusation_dead(struct sl_engine *e, const struct sl_member_source *source,
                        const struct sl_record *r);

__END_DECLS
