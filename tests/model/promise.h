/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The oracle: it records what happens to each value, and checks the promise in README.md. */
#include "tests/model/model.h"

/* ---- Recording. Call these before the entry is stored. ---- */

void promise_record_stored(struct copy *copy, struct entry entry);

/* An application sets a key, or deletes it if the entry is absent. */
void promise_record_write(struct state *state, struct copy *owner, uint8_t key, struct entry entry);

void promise_record_merged(struct state *state, struct copy *owner, uint8_t key,
                           struct entry entry);
void promise_record_refused(struct state *state, struct entry entry);
void promise_record_evicted(const struct state *state, struct copy *copy, uint8_t key);

/* ---- Recording, in any order ---- */

void promise_record_change(struct state *state, const struct copy *owner);

/* A transfer has delivered an entry, and this much of its source's history. */
void promise_record_received(struct state *state, const struct history *history,
                             struct entry entry);

void promise_record_forgotten(struct state *state, uint8_t run);

/* Return the deletions that another copy learns of with this history. Notes are private. */
value_set promise_public_deletions(const struct state *state, const struct history *history);

/* ---- Checking ---- */

/* End the faults, with one owner and no transfer in progress, and check the outcome. */
enum violation promise_settle(struct state *state, uint8_t owner_index);

/* Check what must hold at all times. */
enum violation promise_check_invariants(const struct state *state);

/* Check the invariants and, unless a transfer is in progress, the outcome with each owner. */
enum violation promise_check(const struct state *state);
