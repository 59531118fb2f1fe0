/* SPDX-License-Identifier: BSD-3-Clause */
/* Probes of others that this node helps with. */
#include "lib/fastpath/pass_private.h"
#include "lib/store/view/paths.h"

/* A PING stays in the plane of its request if it can, because that plane has just worked. */
static struct sl_endpoint address_of(const struct sl_pass *pass, uint8_t type, uint32_t slot,
                                     const struct sl_cold *cold)
{
    if (pass->fast->paths != NULL && type == SL_FRAME_PING)
        return sl_paths_choose(pass->fast, slot, cold, pass->io->from.plane, false);
    return sl_paths_usual(pass->fast, slot, cold);
}

/* Relays no records: this node has filtered them, and a relay must not cost more than a probe. */
enum sl_verdict sl_pass_relay(struct sl_pass *pass, uint8_t type, uint64_t to_id)
{
    uint64_t word;
    const struct sl_fast *fast = pass->fast;
    uint32_t slot = sl_view_find(fast->view, to_id, &word);
    const struct sl_cold *cold = slot == SL_SLOT_NONE ? NULL : sl_view_cold(fast->view, slot);
    if (cold == NULL || sl_word_status(word) == SL_LEFT)
        return sl_pass_drop(pass, SL_DROP_TARGET_UNKNOWN);
    pass->io->to = address_of(pass, type, slot, cold);
    if (!sl_endpoint_is_set(&pass->io->to))
        return sl_pass_drop(pass, SL_DROP_RELAY_UNREACHABLE);
    /* An address that has not answered is left to the engine: lib/gossip/detect/errands.h. */
    if (type == SL_FRAME_PING && !sl_view_is_proven_in(fast->view, slot, pass->io->to.plane))
        return SL_VERDICT_DONE;
    pass->frame->relay_id = to_id;
    sl_pass_write_header(pass, type);
    sl_count(&pass->lane->counters->relays, 1);
    sl_pass_sent(pass, SL_HEADER_BYTES + SL_PROBE_BODY_BYTES, SL_CLASS_PROBE);
    return SL_VERDICT_RELAY;
}

/* Bytes that a relayed probe costs the helper: PING, NACK, ACK in and out; more if the ACK carries
 * rumours. Limited, because a member that alone reaches both sides of a partition is asked by
 * all. */
#define RELAY_BYTES      (4 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))
#define RELAY_SIXTEENTHS 10

/* An asker that is not proven gets a NACK and the target's ACK, no more bytes than it sent. */
static bool may_help(struct sl_pass *pass)
{
    if (sl_pass_sender_is_proven(pass))
        return true;
    return pass->received_bytes >= SL_PING_REQ_PADDED_BYTES &&
           sl_pass_sender(pass)->standing == SL_STANDING_KNOWN;
}

/* The target's address comes from this node's table, so no packet can make it send to an address of
 * its choice. */
enum sl_verdict sl_pass_help(struct sl_pass *pass)
{
    const struct sl_probe_body *body = &pass->body.probe;
    if (!may_help(pass))
        return sl_pass_drop(pass, SL_DROP_SENDER_UNPROVEN);
    if (!sl_pass_has_room(pass, RELAY_BYTES, RELAY_SIXTEENTHS))
        return sl_pass_drop(pass, SL_DROP_BYTE_CAP);
    if (!sl_pass_sender_is_proven(pass) && !sl_pass_may_serve(pass, RELAY_BYTES, SL_CLASS_PROBE))
        return SL_VERDICT_DROP;
    enum sl_verdict verdict = sl_pass_relay(pass, SL_FRAME_PING, body->target_id);
    if (verdict != SL_VERDICT_DROP)
        pass->to_engine = true;
    return verdict;
}
