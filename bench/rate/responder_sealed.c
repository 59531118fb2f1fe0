/* SPDX-License-Identifier: BSD-3-Clause */
/* The floor of sealed frames: the cipher library's cost of opening them and sealing their answers,
 * in a program that knows each frame's key without a look-up. */
#include "bench/rate/responder_private.h"

#define AHEAD 8 /* keys that are loaded before they are needed */

static inline void prefetch_key(const struct bench_worker *worker, const struct rte_mbuf *m)
{
    const uint8_t *key = (const uint8_t *)bench_senders_far_key(
        &worker->senders, bench_frames_of(&worker->frames, m)->sender);
    for (int i = 0; i < 16; i++)
        if (i < 3 || i > 11)
            rte_prefetch0(key + i * RTE_CACHE_LINE_SIZE);
}

static inline bool open_frame(const struct bench_worker *worker, struct rte_mbuf *m,
                              const struct view *v)
{
    struct sl_aead_text text;
    const struct bench_frame *frame = bench_frames_of(&worker->frames, m);
    sl_envelope_text(&text, bench_senders_far_key(&worker->senders, frame->sender), v->payload,
                     (uint32_t)m->data_len - v->header_bytes);
    sl_aead_open_n(bench_senders_aead(&worker->senders), &text, 1);
    return text.is_good;
}

static inline void seal_answer(const struct bench_worker *worker, struct rte_mbuf *m,
                               const struct view *v)
{
    struct sl_aead_text text;
    sl_envelope_text(&text, bench_senders_far_key(&worker->senders, 0), v->payload,
                     (uint32_t)m->data_len - v->header_bytes);
    sl_aead_seal_n(bench_senders_aead(&worker->senders), &text, 1);
}

static __rte_always_inline unsigned respond_to(struct bench_worker *worker, bool v6)
{
    struct burst b;
    receive_burst(worker, &b);
    for (unsigned i = 0; i < AHEAD && i < b.in_count; i++)
        prefetch_key(worker, b.in[i]);
    for (unsigned i = 0; i < b.in_count; i++) {
        struct view v = view_of(b.in[i], v6);
        if (i + AHEAD < b.in_count)
            prefetch_key(worker, b.in[i + AHEAD]);
        if (answer(worker, &b, b.in[i], &v, open_frame(worker, b.in[i], &v)))
            seal_answer(worker, b.in[i], &v);
    }
    return send_burst(worker, &b);
}

unsigned bench_responder_sealed(struct bench_worker *worker)
{
    return worker->node->load.v6 ? respond_to(worker, true) : respond_to(worker, false);
}
