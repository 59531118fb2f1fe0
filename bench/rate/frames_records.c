/* SPDX-License-Identifier: BSD-3-Clause */
/* The frames' contents: their types and records. */
#include "bench/rate/frames_private.h"
#include "bench/rate/items.h"
#include "lib/wire/record.h"

/* Spreads a share of the PINGs evenly over the frames. */
static bool is_among(uint32_t percent, uint32_t number)
{
    return number * 37 % 100 < percent;
}

struct bench_choice bench_frames_choose(const struct bench_frames *f, uint32_t number)
{
    enum { PING = SL_FRAME_PING, KNOWN = SL_FRAME_GOSSIP, SYNC = SL_FRAME_SYNC_REQUEST, NOVEL = 0 };
    static const uint8_t mix[16] = {PING, KNOWN, PING, KNOWN, PING, KNOWN, PING, SYNC,
                                    PING, KNOWN, PING, KNOWN, PING, KNOWN, PING, NOVEL};
    uint8_t type = mix[number % 16];
    uint32_t records = f->load->records;
    switch (f->load->what) {
    case BENCH_STALE_UPDATES:
    case BENCH_STATE_STALE:
        return (struct bench_choice){SL_FRAME_GOSSIP, 0, records, false};
    case BENCH_NOVEL_UPDATES:
    case BENCH_STATE_NOVEL:
        return (struct bench_choice){SL_FRAME_GOSSIP, records, records, false};
    case BENCH_SYNC:
        return (struct bench_choice){SL_FRAME_SYNC_REQUEST, 0, records, false};
    case BENCH_MIXED:
        if (type == NOVEL)
            return (struct bench_choice){SL_FRAME_GOSSIP, 1, 1, false};
        /* No records in a PING: its answer may bring rumours, which would overwrite them. */
        return (struct bench_choice){type, 0, type == SL_FRAME_GOSSIP ? records : 0, false};
    default:
        return (struct bench_choice){SL_FRAME_PING, is_among(f->load->churn, number), records,
                                     is_among(f->load->strangers, number)};
    }
}

static uint32_t put_record(struct bench_frames *f, bool novel, uint8_t *at, uint32_t room_bytes)
{
    bool is_state = bench_load_has_state(f->load);
    uint32_t any = novel ? 0 : bench_member_draw(f->members, &f->random);
    if (!novel)
        return is_state ? bench_item_put_stale(f->members, any, at, room_bytes)
                        : bench_member_put_stale(f->members, any, &f->random, at, room_bytes);
    uint32_t groups = (f->members->count - 1) / f->step;
    uint32_t number = 1 + f->first + f->step * sl_prng_below(&f->random, groups);
    return is_state ? bench_item_put_novel(f->members, number, at, room_bytes)
                    : bench_member_put_novel(f->members, number, at, room_bytes);
}

uint32_t bench_frames_put_records(struct bench_frames *f, struct bench_frame *frame,
                                  struct bench_choice what, uint8_t *at, uint32_t room_bytes)
{
    uint32_t bytes = 0;
    for (frame->records = 0; frame->records < what.records; frame->records++) {
        uint32_t record = put_record(f, frame->records < what.news, at + bytes, room_bytes - bytes);
        if (record == 0)
            break;
        bytes += record;
    }
    uint32_t left = room_bytes - bytes;
    if (f->load->frame_bytes == 0 || what.records == BENCH_RECORDS_FILL || left < 4)
        return bytes;
    sl_record_write_pad(at + bytes, left);
    return room_bytes;
}
