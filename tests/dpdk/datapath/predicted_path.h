/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The receiver's path for predicted PINGs, without its fallback to sl_fast_act_on_frame(). */
#include "dataplane/datapath/receiver.h"
#include "lib/fastpath/stages.h"

/* Returns whether the packet was answered. Otherwise the packet and the lane are unchanged. */
static inline bool reply_if_predicted(struct sl_predicted *predicted, const struct sl_net *net,
                                      struct rte_mbuf *m)
{
    static struct sl_lane scratch; /* counts refused frames */
    static struct sl_counters counters;
    struct sl_net_rx rx;
    struct sl_frame_io io;
    struct sl_frame frame;
    if (sl_net_classify(net, m, &rx) != SL_NET_GOSSIP)
        return false;
    sl_receiver_init_frame_io(&io, m, &rx);
    memset(&frame, 0, sizeof(frame));
    frame.io = &io;
    scratch.counters = &counters;
    sl_fast_admit_burst(predicted->fast, &scratch, &frame, 1);
    sl_fast_decrypt_burst(predicted->fast, &scratch, predicted->now_ns, &frame, 1);
    if (frame.verdict != SL_VERDICT_DONE || !sl_predicted_try_reply(predicted, &frame))
        return false;
    sl_fast_encrypt_burst(predicted->lane, &frame, 1);
    sl_net_rewrite_as_reply(net, m, &rx, (uint16_t)io.length_bytes);
    return true;
}
