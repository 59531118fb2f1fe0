/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Which session each place of the board has. Two clients of a routing daemon may want the same one
 * under two discriminators: then both places have it, and hear the same. A session that nobody
 * wants any more goes on for a moment, because a routing daemon whose configuration changes removes
 * sessions, and wants them again at once. Owner: the engine's core.
 */
#include "dataplane/cores/bfd_speaker.h"

/* Fulfils wishes that wait, up to SL_BFD_TURN_WISHES. Returns whether it found any. */
bool sl_bfd_places_fulfil(struct sl_bfd_speaker *speaker);

/* When sessions that nobody wants end; UINT64_MAX: there are none. */
uint64_t sl_bfd_places_deadline(const struct sl_bfd_speaker *speaker);

/* Writes what has become of a session to all its places. */
void sl_bfd_places_write(struct sl_bfd_speaker *speaker, const struct sl_bfd_status *status,
                         bool is_news);
