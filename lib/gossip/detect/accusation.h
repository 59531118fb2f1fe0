/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Handlers for LEFT, REMOVED, SUSPECT, and DEAD records about other members. Engine thread only. */
#include <sys/cdefs.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_member_source;
struct sl_record;

/* Handle a member's own announcement that it is leaving. */
void sl_accusation_handle_left(struct sl_engine *e, const struct sl_member_source *source,
                               const struct sl_record *record);
/* Handle a removal that an operator issued on another node. */
void sl_accusation_handle_removed(struct sl_engine *e, const struct sl_member_source *source,
                                  const struct sl_record *record);
void sl_accusation_handle_suspect(struct sl_engine *e, const struct sl_member_source *source,
                                  const struct sl_record *record);
void sl_accusation_handle_dead(struct sl_engine *e, const struct sl_member_source *source,
                               const struct sl_record *record);

__END_DECLS
