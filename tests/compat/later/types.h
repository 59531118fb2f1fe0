/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Wire format extensions of the synthetic next version. Passed to the compiler with -include, so
 * that they apply to every source file of the library.
 */
#include "lib/wire/frame.h"
#include "tests/compat/later/later.h"

/* Older nodes reject a frame that contains this record. */
#define SL_LATER_MEMBER_RECORDS(X) \
    X(6, ORDER, OTHER, 28, 28, ALIVE, MEMBERSHIP, 1, later_handle_order)
/* Older nodes forward this record without parsing it. */
#define SL_LATER_TRANSITIVE_TYPES(X) X(200, NOTE, later_read_note)

/* A new request and its reply, both with a sync body. Older nodes drop these frame types. */
enum { LATER_FRAME_ECHO_REQUEST = SL_FRAME_TYPE_END, LATER_FRAME_ECHO, LATER_FRAME_TYPE_END };
#define SL_FRAME_TYPE_END LATER_FRAME_TYPE_END

/* Announces support for ECHO_REQUEST. */
#define SL_ABILITIES 0x01

struct sl_engine;
struct sl_member_source;
struct sl_record;
void later_handle_order(struct sl_engine *e, const struct sl_member_source *source,
                        const struct sl_record *r);
void later_read_note(struct sl_engine *e, const unsigned char *record, unsigned length_bytes);

struct sl_identity;
bool later_claim_has_ability(const struct sl_identity *claim);
/* Return whether the claim has this version's new field, with its value intact. */
bool later_claim_has_new_field(const struct sl_identity *claim);
