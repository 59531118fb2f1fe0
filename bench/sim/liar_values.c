/* SPDX-License-Identifier: BSD-3-Clause */
/* The numbers that a liar puts into fields. */
#include "bench/sim/liar_frame.h"

static uint64_t any(struct sim_lie *l)
{
    return sl_prng_next(&l->world->lies.prng);
}

uint32_t sim_lie_below(struct sim_lie *l, uint32_t bound)
{
    return sl_prng_below(&l->world->lies.prng, bound);
}

bool sim_lie_chance(struct sim_lie *l, uint32_t percent)
{
    return sim_lie_below(l, 100) < percent;
}

bool sim_lie_is_wild(struct sim_lie *l)
{
    return sim_lie_chance(l, l->plot->wild_percent);
}

uint32_t sim_lie_among(struct sim_lie *l, uint32_t mask, uint32_t count)
{
    uint32_t drawn;
    do
        drawn = sim_lie_below(l, count);
    while ((mask & ((1u << count) - 1)) != 0 && (mask >> drawn & 1) == 0);
    return drawn;
}

uint64_t sim_lie_number(struct sim_lie *l, uint64_t usual, uint64_t most)
{
    if (!sim_lie_is_wild(l))
        return usual;
    const uint64_t little = sim_lie_below(l, 3), random = any(l);
    const uint64_t choices[] = {
        usual + 1 + little, usual - 1 - little,       little, most - little,
        most + 1,           random >> (random & 63u), random, most / 2 + little,
    };
    return choices[sim_lie_below(l, sizeof(choices) / sizeof(choices[0]))];
}

void sim_lie_fill(struct sim_lie *l, void *out, size_t bytes)
{
    const bool is_even = sim_lie_chance(l, 30);
    uint64_t random = sim_lie_chance(l, 50) ? 0 : UINT64_MAX;
    for (size_t i = 0; i < bytes; i++) {
        if (i % 8 == 0 && !is_even)
            random = any(l);
        ((uint8_t *)out)[i] = (uint8_t)(random >> i % 8 * 8);
    }
}

uint32_t sim_lie_member(struct sim_lie *l)
{
    const uint32_t random = sim_lie_below(l, l->world->scenario->node_count);
    const uint32_t choices[] = {l->plot->node, l->plot->victim, l->plot->victim, l->to, random};
    return choices[sim_lie_below(l, sizeof(choices) / sizeof(choices[0]))];
}

uint64_t sim_lie_id(struct sim_lie *l, uint32_t node)
{
    const uint64_t id = l->world->directory.entries[node].id;
    return sim_lie_chance(l, 10) ? sim_lie_number(l, id, UINT64_MAX) : id;
}

uint64_t sim_lie_wall_s(const struct sim_lie *l)
{
    return SIM_WALL_S + sim_world_ns(l->world) / 1000000000u;
}

/* The rules for words change at the bound, and one and two minutes below it. */
static uint64_t draw_generation(struct sim_lie *l, uint64_t usual)
{
    const uint64_t bound = sl_word_generation(sl_word_most(sim_lie_wall_s(l)));
    if (sim_lie_is_wild(l))
        return bound + 2 - 60ull * sim_lie_below(l, 3) - sim_lie_below(l, 5);
    return sim_lie_number(l, usual, SL_GENERATION_MAX);
}

uint64_t sim_lie_word(struct sim_lie *l, uint32_t member, enum sl_status status)
{
    const struct sim_node *node = &l->world->nodes[member];
    const uint64_t id = l->world->directory.entries[member].id;
    uint64_t word = sl_view_word(sl_engine_view(l->world->nodes[l->to].engine), id);
    if (word == 0 || sim_lie_chance(l, 50))
        word = node->issued != 0 ? node->issued : sl_word(sim_lie_wall_s(l), 0, SL_ALIVE);
    const uint64_t usual = sl_word_refutations(word) + sim_lie_chance(l, 40);
    const uint64_t refutations = sim_lie_number(l, usual, SL_REFUTATION_MAX) & SL_REFUTATION_MAX;
    return sl_word(draw_generation(l, sl_word_generation(word)), (uint32_t)refutations, status);
}
