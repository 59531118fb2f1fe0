/* SPDX-License-Identifier: BSD-3-Clause */
/* The floor with vectorised checksums, computed for a whole burst at a time. */
#include "bench/rate/responder_private.h"
#include "bench/rate/sums.h"

/* The pseudo header's protocol and length; its addresses precede UDP's header. */
static inline uint64_t pseudo_of(const struct view *v)
{
    return rte_cpu_to_be_16(IPPROTO_UDP) + (uint64_t)v->udp->dgram_len;
}

static __rte_always_inline struct bench_span span_of(const struct view *v, uint32_t udp_bytes)
{
    const uint32_t address_bytes = v->v6 ? 32 : 8;
    return (struct bench_span){(const uint8_t *)v->udp - address_bytes, address_bytes + udp_bytes};
}

/* Sums the IPv4 header, which is too short for vectors. */
static __rte_always_inline uint16_t header_sum(const struct view *v)
{
    uint32_t words[sizeof(struct rte_ipv4_hdr) / 4];
    memcpy(words, v->ip, sizeof(words));
    return bench_sum_fold((uint64_t)words[0] + words[1] + words[2] + words[3] + words[4]);
}

static __rte_always_inline bool has_sound_sums(const struct view *v, uint64_t sum)
{
    return (v->v6 || header_sum(v) == 0xffff) && bench_sum_fold(sum + pseudo_of(v)) == 0xffff;
}

static __rte_always_inline void sum_up(const struct view *v, uint64_t sum)
{
    uint16_t checksum = (uint16_t)~bench_sum_fold(sum + pseudo_of(v));
    v->udp->dgram_cksum = checksum == 0 ? 0xffff : checksum;
    if (!v->v6)
        ((struct rte_ipv4_hdr *)v->ip)->hdr_checksum = (uint16_t)~header_sum(v);
}

static __rte_always_inline unsigned respond_to(struct bench_worker *worker, bool v6)
{
    struct burst b;
    struct bench_span spans[BENCH_BURST];
    uint64_t sums[BENCH_BURST];
    const bench_sums_fn add = worker->node->sums.add;
    receive_burst(worker, &b);
    for (unsigned i = 0; i < b.in_count; i++) {
        struct view v = view_of(b.in[i], v6);
        spans[i] = span_of(&v, b.in[i]->data_len - v.header_bytes + (uint32_t)sizeof(*v.udp));
    }
    add(spans, b.in_count, sums);
    for (unsigned i = 0; i < b.in_count; i++) {
        struct view v = view_of(b.in[i], v6);
        bool is_sound = has_sound_headers(b.in[i], &v) && has_sound_sums(&v, sums[i]);
        if (answer(worker, &b, b.in[i], &v, is_sound))
            spans[b.sent_count - 1] = span_of(&v, rte_be_to_cpu_16(v.udp->dgram_len));
    }
    add(spans, b.sent_count, sums);
    for (unsigned i = 0; i < b.sent_count; i++) {
        struct view v = view_of(b.sent[i], v6);
        sum_up(&v, sums[i]);
    }
    return send_burst(worker, &b);
}

static unsigned respond(struct bench_worker *worker)
{
    return worker->node->load.v6 ? respond_to(worker, true) : respond_to(worker, false);
}

bench_responder_fn bench_responder_vector(const struct bench_load *load)
{
    return load->offload || load->suite != 0 ? NULL : respond;
}
