/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Record types and capabilities of the simulated future version. Passed to the compiler with
 * -include, and expanded by record_types.h and identity.h.
 */

/* Older nodes reject a frame that contains this record. */
#define SL_LATER_MEMBER_RECORDS(X) \
    X(6, ORDER, OTHER, 28, 28, ALIVE, MEMBERSHIP, 1, later_handle_order)
/* Older nodes forward this record without parsing it. */
#define SL_LATER_TRANSITIVE_TYPES(X) X(200, NOTE, later_read_note)

/* Advertises support for NOTE records. */
#define SL_ABILITIES 0x01

struct sl_engine;
struct sl_member_source;
struct sl_record;
void later_handle_order(struct sl_engine *e, const struct sl_member_source *source,
                        const struct sl_record *r);
void later_read_note(struct sl_engine *e, const unsigned char *record, unsigned length_bytes);
