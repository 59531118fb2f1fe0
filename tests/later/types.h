/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The record types and abilities that the later version has beyond this one. Given to its compiler
 * by -include; record_types.h and identity.h take them up. */

/* Older nodes refuse a frame with it. */
#define SL_LATER_MEMBER_RECORDS(X) \
    X(6, ORDER, OTHER, 28, 28, ALIVE, MEMBERSHIP, 1, later_take_order)
/* Older nodes pass it on unread. */
#define SL_LATER_TRANSITIVE_TYPES(X) X(200, NOTE, later_read_note)

/* It reads notes. */
#define SL_ABILITIES 0x01

struct sl_engine;
struct sl_member_source;
struct sl_record;
void later_take_order(struct sl_engine *e, const struct sl_member_source *source,
                      const struct sl_record *r);
void later_read_note(struct sl_engine *e, const unsigned char *record, unsigned length_bytes);
