/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/pairs.h"

#include "lib/base/assert.h"

int sl_runtime_pairs(struct sl_runtime *r, const struct sl_runtime_config *c)
{
    struct sl_pairs *pairs, dry;
    struct sl_arena arena = sl_arena_dry();
    const uint64_t self_id = sl_engine_self_id(r->loop.engine);
    if (c->sealing == NULL || c->config->credentials == NULL)
        return 0;
    sl_arena_take(&arena, 1, sizeof(*pairs));
    (void)sl_pairs_create(&dry, &arena, self_id, c->config->max_members);
    int rc = sl_secret_memory_take(&r->pairs, arena.used_bytes);
    if (rc != 0)
        return rc;
    arena = (struct sl_arena){r->pairs.at, arena.used_bytes, 0};
    pairs = sl_arena_take(&arena, 1, sizeof(*pairs));
    SL_ASSERT(sl_pairs_create(pairs, &arena, self_id, c->config->max_members));
    c->sealing->pairs = pairs;
    r->checker.pairing = (struct sl_pairing){.pairs = pairs,
                                             .view = sl_engine_view(r->loop.engine),
                                             .agree = sl_ed25519_agree,
                                             .own = c->node_key,
                                             .public_key = c->config->credentials->key};
    return 0;
}
