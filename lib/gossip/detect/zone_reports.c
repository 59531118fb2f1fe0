/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Zone reports on the wire. Each node lists its silent zones in frames that it sends anyway, as
 * long as they are silent. Reports are not relayed, so they need no age.
 */
#include "lib/gossip/detect/detect_state.h"

_Static_assert(SL_HEADER_BYTES + SL_PROBE_BODY_BYTES +
                       SL_ZONE_REPORTS_MAX * SL_RECORD_ZONE_REPORT_BYTES <=
                   SL_FRAME_BYTES_MIN,
               "every frame that carries rumours has room for all zone reports");

uint32_t sl_zone_reports_write(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes)
{
    uint32_t written = 0;
    for (uint32_t i = 0; e->zones.silent != 0 && i < e->zones.count; i++) {
        e->detect->reported_zone = (e->detect->reported_zone + 1) % e->zones.count;
        if (e->detect->zone_watches[e->detect->reported_zone].state == SL_ZONE_OPEN)
            continue;
        length_bytes += sl_record_write_zone_report(frame + length_bytes,
                                                    e->zones.all[e->detect->reported_zone].id);
        if (++written == SL_ZONE_REPORTS_MAX)
            break;
    }
    return length_bytes;
}

/* A new report is sent at the pace of rumours, and for as long as these take to spread. */
bool sl_zone_reports_are_news(const struct sl_engine *e)
{
    for (uint32_t zone = 1; e->zones.silent != 0 && zone < e->zones.count; zone++) {
        const struct sl_zone_watch *w = &e->detect->zone_watches[zone];
        if (w->state != SL_ZONE_OPEN && e->now_ns - w->silent_ns < e->config.spread_ns)
            return true;
    }
    return false;
}

void sl_zone_reports_heard(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    uint64_t zone_id, word;
    /* Only the frame's sender vouches for a report, so the group key is not enough. */
    if (input->is_by_group || !sl_record_next_zone_report(&cursor, &zone_id))
        return;
    uint32_t from = sl_view_find(e->view, input->header.sender_id, &word);
    if (from == SL_SLOT_NONE || from == e->self_slot || !sl_word_is_live(word))
        return;
    do {
        uint32_t zone = sl_zones_find(&e->zones, zone_id);
        if (zone != SL_ZONE_NONE && zone != sl_zones_of(&e->zones, from))
            sl_zone_rule_reported(e, zone, input->header.sender_id);
    } while (sl_record_next_zone_report(&cursor, &zone_id));
}
