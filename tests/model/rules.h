/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What a candidate can do. A function that returns false has changed nothing. */
#include "tests/model/model.h"

/* Return true if the other copy has no entry that the first has never seen. */
bool copy_has_seen(const struct copy *copy, const struct copy *other);

void copy_restart(struct state *state, struct copy *copy);

/* Forget a run in the history and the notes. */
bool copy_forget_run(struct state *state, struct copy *copy, uint8_t run);

/* Forget what a very small history must, while all candidates are present. */
void copy_trim_history(struct state *state, struct copy *copy);

/* Stop copying, and make a partial copy the whole table. Writes and merges do this first. */
void owner_take_over(struct state *state, struct copy *copy);

enum write_kind { WRITE_SET, WRITE_DELETE };

bool owner_write(struct state *state, struct copy *copy, enum write_kind kind, uint8_t key,
                 bool has_slow_clock);

/* Begin a transfer to the copy, and send its first frame. */
bool transfer_begin(struct state *state, struct copy *copy, enum transfer_kind kind,
                    uint8_t source_index);

bool transfer_send_change(struct state *state, struct copy *copy);
bool transfer_send_range(struct state *state, struct copy *copy);

/* Apply the frame in flight. An owner that is full refuses its entry. */
bool transfer_apply(struct state *state, struct copy *copy, bool is_full);

/* Erase an entry to make way for a sweep. */
bool transfer_evict(struct state *state, struct copy *copy, uint8_t key);

bool transfer_end(struct copy *copy);

/* Mark a whole copy as being in doubt, so that only a sweep can replace it. */
bool transfer_request_sweep(struct state *state, struct copy *copy);
