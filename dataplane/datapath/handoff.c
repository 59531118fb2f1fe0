/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/handoff.h"

#include <errno.h>
#include <rte_errno.h>
#include <stdio.h>
#include <string.h>

#include "dataplane/datapath/packet_pool.h"

#define INPUT_CACHE 32

static struct rte_ring *create_elem_ring(const char *prefix, const char *suffix, unsigned bytes,
                                         unsigned size)
{
    char name[RTE_RING_NAMESIZE];
    snprintf(name, sizeof(name), "%s-%s", prefix, suffix);
    /*
     * Use relaxed tail sync (RTS), because producers may share a CPU and a preempted one must not
     * make the others spin.
     */
    return rte_ring_create_elem(name, bytes, size, SOCKET_ID_ANY,
                                RING_F_MP_RTS_ENQ | RING_F_SC_DEQ | RING_F_EXACT_SZ);
}

static struct rte_ring *create_pointer_ring(const char *prefix, const char *suffix, unsigned size)
{
    return create_elem_ring(prefix, suffix, sizeof(void *), size);
}

static struct rte_mempool *create_input_pool(const struct sl_handoff_config *config)
{
    char name[RTE_MEMPOOL_NAMESIZE];
    snprintf(name, sizeof(name), "%s-inputs", config->name);
    /* Per-lcore caches take over 1 MB, and gain little for the few inputs of a lone worker. */
    const unsigned cache = config->ordinary_inputs > 2 * SL_BURST ? INPUT_CACHE : 0;
    /* Each per-lcore mempool cache can hold up to 1.5 times its nominal size. */
    unsigned count = config->urgent_inputs + config->ordinary_inputs + config->unchecked_inputs +
                     (config->workers + 1) * (cache + cache / 2 + SL_PLANES);
    struct rte_mempool *pool =
        rte_mempool_create_empty(name, count, (unsigned)sl_input_bytes(config->frame_bytes), cache,
                                 0, SOCKET_ID_ANY, RTE_MEMPOOL_F_NO_IOVA_CONTIG);
    if (pool == NULL)
        return NULL;
    if (rte_mempool_set_ops_byname(pool, "ring_mt_rts", NULL) != 0 ||
        rte_mempool_populate_default(pool) < 0) {
        rte_mempool_free(pool);
        return NULL;
    }
    return pool;
}

int sl_handoff_create(struct sl_handoff *h, const struct sl_handoff_config *config)
{
    memset(h, 0, sizeof(*h));
    h->unchecked_limit = (config->unchecked_inputs + 3) / 4;
    h->inputs = create_input_pool(config);
    h->urgent = create_pointer_ring(config->name, "urgent", config->urgent_inputs);
    h->ordinary = create_pointer_ring(config->name, "ordinary", config->ordinary_inputs);
    h->packets = create_pointer_ring(config->name, "packets", config->packets);
    if (config->unchecked_inputs > 0)
        h->unchecked = create_pointer_ring(config->name, "unchecked", config->unchecked_inputs);
    if (config->bfd_packets > 0)
        h->bfd = create_elem_ring(config->name, "bfd", sizeof(struct sl_net_bfd_rx),
                                  config->bfd_packets);
    if (h->inputs != NULL && h->urgent != NULL && h->ordinary != NULL && h->packets != NULL &&
        (h->unchecked != NULL || config->unchecked_inputs == 0) &&
        (h->bfd != NULL || config->bfd_packets == 0))
        return 0;
    sl_handoff_destroy(h);
    return -ENOMEM;
}

void sl_handoff_drop_packets(struct sl_handoff *h)
{
    struct rte_mbuf *m;
    struct sl_net_bfd_rx bfd;
    while (sl_handoff_dequeue_packets(h, &m, 1) == 1)
        rte_pktmbuf_free(m);
    while (h->bfd != NULL && sl_handoff_dequeue_bfd(h, &bfd, 1) == 1)
        continue;
}

void sl_handoff_destroy(struct sl_handoff *h)
{
    struct sl_input *input;
    while (h->urgent != NULL && h->ordinary != NULL && sl_handoff_dequeue_inputs(h, &input, 1) == 1)
        sl_handoff_free_input(h, input);
    while (h->unchecked != NULL && (input = sl_handoff_dequeue_for_verification(h)) != NULL)
        sl_handoff_free_input(h, input);
    if (h->packets != NULL)
        sl_handoff_drop_packets(h);
    rte_ring_free(h->urgent);
    rte_ring_free(h->ordinary);
    rte_ring_free(h->packets);
    rte_ring_free(h->unchecked);
    rte_ring_free(h->bfd);
    rte_mempool_free(h->inputs);
    memset(h, 0, sizeof(*h));
}

struct sl_input *sl_handoff_alloc_input(struct sl_handoff *h)
{
    void *input;
    return rte_mempool_get(h->inputs, &input) == 0 ? (struct sl_input *)input : NULL;
}

void sl_handoff_free_input(struct sl_handoff *h, struct sl_input *input)
{
    rte_mempool_put(h->inputs, input);
}

struct sl_input *sl_handoff_enqueue_input(struct sl_handoff *h, struct sl_input *filled,
                                          struct sl_counters *counters)
{
    struct sl_input *next = sl_handoff_alloc_input(h);
    if (next == NULL) {
        sl_counter_add(&counters->drops[SL_DROP_NO_HANDOFF_BUFFER], 1);
        return filled;
    }
    struct rte_ring *ring = filled->urgent ? h->urgent : h->ordinary;
    if (rte_ring_enqueue(ring, filled) != 0) {
        sl_counter_add(&counters->drops[SL_DROP_ENGINE_RING_FULL], 1);
        sl_handoff_free_input(h, next);
        return filled;
    }
    return next;
}

void sl_handoff_enqueue_packet(struct sl_handoff *h, struct rte_mbuf *m,
                               struct sl_counters *counters)
{
    if (rte_ring_enqueue(h->packets, m) == 0)
        return;
    sl_counter_add(&counters->drops[SL_DROP_ENGINE_RING_FULL], 1);
    rte_pktmbuf_free(m);
}

static enum sl_bfd_sender classify_bfd_sender(const struct sl_bfd_filter *filter,
                                              const struct sl_net_bfd_rx *rx)
{
    return rx->echo_port == 0
               ? sl_bfd_filter_classify(filter, rx->path.remote, rx->payload)
               : sl_bfd_filter_classify_echo(filter, rx->path.remote, rx->path.local, rx->payload);
}

void sl_handoff_enqueue_bfd(struct sl_handoff *h, const struct sl_net_bfd_rx *rx,
                            struct sl_counters *counters)
{
    enum sl_bfd_sender sender = classify_bfd_sender(h->bfd_filter, rx);
    if (sender == SL_BFD_SENDER_UNKNOWN) {
        sl_counter_add(&counters->drops[SL_DROP_BFD_NO_SESSION], 1);
        return;
    }
    bool is_admitted = sender == SL_BFD_SENDER_BY_DISCRIMINATOR ||
                       rte_ring_count(h->bfd) < rte_ring_get_capacity(h->bfd) / 2;
    if (is_admitted && rte_ring_enqueue_elem(h->bfd, (void *)(uintptr_t)rx, sizeof(*rx)) == 0)
        return;
    sl_counter_add(&counters->drops[SL_DROP_BFD_RING_FULL], 1);
    if (sender == SL_BFD_SENDER_BY_DISCRIMINATOR)
        __atomic_fetch_add(&h->bfd_lost, 1, __ATOMIC_RELAXED);
}

unsigned sl_handoff_dequeue_inputs(struct sl_handoff *h, struct sl_input **inputs, unsigned count)
{
    unsigned n = rte_ring_dequeue_burst(h->urgent, (void **)inputs, count, NULL);
    if (n < count)
        n += rte_ring_dequeue_burst(h->ordinary, (void **)(inputs + n), count - n, NULL);
    return n;
}

static uint32_t *sender_bucket_counter(struct sl_handoff *h, const struct sl_input *input)
{
    return &h->unchecked_counts[input->header.sender_id % SL_UNCHECKED_BUCKETS];
}

void sl_handoff_release_inputs(struct sl_handoff *h, struct sl_input **inputs, unsigned count)
{
    for (unsigned i = 0; h->unchecked != NULL && i < count; i++)
        *sender_bucket_counter(h, inputs[i]) -= inputs[i]->is_checked;
    rte_mempool_put_bulk(h->inputs, (void *const *)inputs, count);
}

unsigned sl_handoff_dequeue_packets(struct sl_handoff *h, struct rte_mbuf **packets, unsigned count)
{
    return rte_ring_dequeue_burst(h->packets, (void **)packets, count, NULL);
}

unsigned sl_handoff_dequeue_bfd(struct sl_handoff *h, struct sl_net_bfd_rx *packets, unsigned count)
{
    return rte_ring_dequeue_burst_elem(h->bfd, packets, sizeof(*packets), count, NULL);
}

void sl_handoff_enqueue_for_verification(struct sl_handoff *h, const struct sl_input *input,
                                         struct sl_counters *counters)
{
    uint32_t *bucket = sender_bucket_counter(h, input);
    struct sl_input *copy = *bucket < h->unchecked_limit ? sl_handoff_alloc_input(h) : NULL;
    if (copy == NULL) {
        sl_counter_add(&counters->drops[SL_DROP_VERIFY_QUEUE_FULL], 1);
        return;
    }
    memcpy(copy, input, sizeof(*input) + input->records_bytes);
    if (rte_ring_enqueue(h->unchecked, copy) == 0) {
        (*bucket)++;
        sl_wake_signal(h->wake_checker);
        return;
    }
    sl_counter_add(&counters->drops[SL_DROP_VERIFY_QUEUE_FULL], 1);
    sl_handoff_free_input(h, copy);
}

struct sl_input *sl_handoff_dequeue_for_verification(struct sl_handoff *h)
{
    void *input;
    return rte_ring_dequeue(h->unchecked, &input) == 0 ? (struct sl_input *)input : NULL;
}

bool sl_handoff_enqueue_checked_input(struct sl_handoff *h, struct sl_input *input)
{
    return rte_ring_enqueue(input->urgent ? h->urgent : h->ordinary, input) == 0;
}
