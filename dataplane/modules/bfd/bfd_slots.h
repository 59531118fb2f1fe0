/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Maps the places of the board to sessions. Two clients of a routing daemon may request one session
 * under two discriminators: both places then share it and get the same status. A session that
 * nobody wants any more lives for another SL_BFD_UNWANTED_NS, because a routing daemon whose
 * configuration changes removes sessions and requests them again at once. Owner: the engine's core.
 */
#include "dataplane/modules/bfd/bfd_speaker.h"

/* Carries out up to SL_BFD_TURN_WISHES queued requests. Returns whether there were any. */
bool sl_bfd_places_fulfil(struct sl_bfd_speaker *speaker);

/* Returns when the unwanted sessions end; UINT64_MAX: there are none. */
uint64_t sl_bfd_places_deadline(const struct sl_bfd_speaker *speaker);

/* Writes a session's status to all its places. */
void sl_bfd_places_write(struct sl_bfd_speaker *speaker, const struct sl_bfd_status *status,
                         bool is_news);
