/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/aggregate/published.h"

#include <string.h>

_Static_assert(sizeof(struct sl_samples) % sizeof(uint64_t) == 0, "copied by words");

/* Words are stored with release and loaded with acquire order, which costs nothing on x86. So a
 * reader that sees one of the writer's words also sees its odd sequence number. */
void sl_published_write(struct sl_published_samples *p, const struct sl_samples *samples)
{
    const uint8_t *from = (const uint8_t *)samples;
    uint64_t word;
    __atomic_store_n(&p->sequence, p->sequence + 1, __ATOMIC_RELAXED);
    for (size_t i = 0; i < SL_SAMPLES_WORDS; i++) {
        memcpy(&word, from + i * sizeof(word), sizeof(word));
        __atomic_store_n(&p->words[i], word, __ATOMIC_RELEASE);
    }
    __atomic_store_n(&p->sequence, p->sequence + 1, __ATOMIC_RELEASE);
}

void sl_published_read(const struct sl_published_samples *p, struct sl_samples *out)
{
    uint8_t *to = (uint8_t *)out;
    uint64_t before, word;
    do {
        before = __atomic_load_n(&p->sequence, __ATOMIC_ACQUIRE);
        for (size_t i = 0; i < SL_SAMPLES_WORDS; i++) {
            word = __atomic_load_n(&p->words[i], __ATOMIC_ACQUIRE);
            memcpy(to + i * sizeof(word), &word, sizeof(word));
        }
    } while (before % 2 != 0 || __atomic_load_n(&p->sequence, __ATOMIC_RELAXED) != before);
}
