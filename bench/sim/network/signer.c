/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/signer.h"

#include <stdlib.h>
#include <string.h>

#include "bench/sim/world/world.h"
#include "lib/base/bytes.h"
#include "lib/gossip/member/signing.h"
#include "lib/modules/authority/policy.h"
#include "lib/wire/input.h"
#include "lib/wire/record.h"

/* ---- the stand-in for Ed25519 ---- */

static const struct sl_hash_key secret = {0x5ca1ab1e, 0x0ddba11};

void sim_sign(const struct sl_credentials *credentials, const uint8_t *message, size_t bytes,
              uint8_t signature[SL_SIGNATURE_BYTES])
{
    struct sl_hash_key key = {secret.k0, secret.k1 ^ sl_be64_load(credentials->key)};
    memset(signature, 0, SL_SIGNATURE_BYTES);
    sl_be64_store(signature, sl_hash(&key, message, bytes));
}

static bool verify_signature(const uint8_t *key, const uint8_t *message, size_t bytes,
                             const uint8_t *signature)
{
    struct sl_credentials signer = {.has_authority = false};
    uint8_t right[SL_SIGNATURE_BYTES];
    memcpy(signer.key, key, sizeof(signer.key));
    sim_sign(&signer, message, bytes, right);
    return memcmp(right, signature, sizeof(right)) == 0;
}

/* ---- checks ---- */

/* Gives the node the authority's certificate for its key. */
static void issue_certificate(struct sim_world *w, uint32_t node)
{
    static const struct sl_credentials authority = {.key = "authority"};
    struct sl_credentials *c = &w->signer.credentials[node];
    const struct sl_identity identity = sl_cold_identity(w->directory.entries[node].cold);
    const struct sl_cert_subject certified = {
        .name = identity.name,
        .zone = identity.zone,
        .name_bytes = identity.name_bytes,
        .zone_bytes = identity.zone_bytes,
        .key = c->key,
    };
    struct sl_message message;
    c->has_authority = true;
    memcpy(c->authority.first, authority.key, sizeof(authority.key));
    c->certificate.until_s = UINT32_MAX;
    c->certificate.signer_id = sl_signer_id(authority.key);
    sl_signing_input_from_certificate(&message, &w->directory.cluster, &c->certificate, &certified);
    sim_sign(&authority, message.text, message.bytes, c->certificate.signature);
}

bool sim_signer_create(struct sim_world *w)
{
    struct sim_signer *o = &w->signer;
    const struct sl_config *c = &w->scenario->options.config;
    if (c->credentials == NULL && c->authority == NULL)
        return true;
    if (c->credentials != NULL)
        o->credentials = calloc(w->scenario->node_count, sizeof(*o->credentials));
    o->check = calloc(1, sizeof(*o->check));
    o->input = malloc(sl_input_bytes(c->frame_bytes));
    if ((o->credentials == NULL) != (c->credentials == NULL) || o->check == NULL ||
        o->input == NULL)
        return false;
    o->check->authority = c->authority;
    for (uint32_t i = 0; o->credentials != NULL && i < w->scenario->node_count; i++) {
        sl_be64_store(o->credentials[i].key, i + 1);
        if (w->scenario->has_authority)
            issue_certificate(w, i);
    }
    o->check->cluster = w->directory.cluster;
    o->check->verify = verify_signature;
    return true;
}

void sim_signer_destroy(struct sim_world *w)
{
    free(w->signer.credentials);
    free(w->signer.check);
    free(w->signer.input);
}

void sim_signer_queue_input(struct sim_node *node, const struct sl_input *input)
{
    struct sim_signer *o = &node->world->signer;
    memcpy(o->input, input, sizeof(*input) + input->records_bytes);
    o->waits = true;
}

const struct sl_input *sim_signer_verify_pending(struct sim_node *node)
{
    struct sim_signer *o = &node->world->signer;
    if (!o->waits)
        return NULL;
    o->waits = false;
    o->check->view = sl_engine_view(node->engine);
    o->check->credentials = o->credentials == NULL ? NULL : &o->credentials[node->number];
    sl_sign_check_input(o->check, SIM_WALL_S * 1000000 + sim_world_elapsed_ns(node->world) / 1000,
                        o->input);
    return o->input;
}

/* ---- claims ---- */

void sim_signer_sign(const struct sim_world *w, uint32_t signer, uint8_t *record, uint32_t length)
{
    struct sl_credentials credentials = {.has_authority = false};
    struct sl_message message;
    sl_be64_store(credentials.key, signer + 1);
    sl_signing_input_from_record(&message, &w->directory.cluster, record, length);
    sim_sign(&credentials, message.text, message.bytes, record + length - SL_SIGNATURE_BYTES);
}

void sim_signer_sign_claim(const struct sim_world *w, uint32_t node, uint64_t word,
                           struct sl_identity *identity, uint8_t *tail)
{
    uint8_t record[SL_RECORD_ALIVE_BYTES_MAX + SL_TAIL_BYTES_MAX];
    if (w->signer.credentials == NULL)
        return;
    uint8_t tail_bytes = sl_signing_write_tail(tail, &w->signer.credentials[node]);
    identity->signed_last = (struct sl_signed){word, tail, tail_bytes};
    uint32_t length =
        sl_record_write_signed(record, sizeof(record), w->directory.entries[node].id, identity);
    sim_signer_sign(w, node, record, length);
    memcpy(tail + tail_bytes - SL_SIGNATURE_BYTES, record + length - SL_SIGNATURE_BYTES,
           SL_SIGNATURE_BYTES);
}

/* Write an ALIVE or LEFT record that carries the credentials `shown`, signed by `signer`. */
static uint32_t write_claim(const struct sim_world *w, uint32_t claimed, uint64_t word,
                            const struct sl_credentials *shown, uint32_t signer, uint8_t *out,
                            uint32_t capacity_bytes)
{
    const struct sim_entry *entry = &w->directory.entries[claimed];
    struct sl_identity identity = sl_cold_identity(entry->cold);
    uint8_t tail[SL_TAIL_BYTES_MAX] = {0};
    identity.signed_last = (struct sl_signed){word, tail, sl_signing_write_tail(tail, shown)};
    uint32_t length = sl_record_write_signed(out, capacity_bytes, entry->id, &identity);
    if (length != 0)
        sim_signer_sign(w, signer, out, length);
    return length;
}

uint32_t sim_signer_accuse(const struct sim_world *w, uint32_t signer, uint64_t id, uint64_t word,
                           uint64_t accuser_id, uint8_t *out, uint32_t capacity_bytes)
{
    const uint8_t blank[SL_SIGNATURE_BYTES] = {0};
    if (w->signer.credentials == NULL || signer == SIM_NODE_NONE)
        return sl_record_write_accusation(out, capacity_bytes, id, word, accuser_id);
    uint32_t length =
        sl_record_write_signed_accusation(out, capacity_bytes, id, word, accuser_id, blank);
    if (length != 0)
        sim_signer_sign(w, signer, out, length);
    return length;
}

uint32_t sim_signer_invent_member(struct sim_world *w, uint32_t adversary, uint32_t invented,
                                  uint8_t *out, uint32_t capacity_bytes)
{
    const struct sim_entry *entry = &w->directory.entries[invented];
    struct sl_identity identity = sl_cold_identity(entry->cold);
    uint64_t word = sl_word(SIM_WALL_S, 0, SL_ALIVE);
    w->nodes[invented].forged = sl_word_merge(w->nodes[invented].forged, word);
    if (w->signer.credentials == NULL)
        return sl_record_write_alive(out, capacity_bytes, entry->id, word, &identity);
    struct sl_credentials shown = w->signer.credentials[invented];
    shown.certificate = w->signer.credentials[adversary].certificate;
    return write_claim(w, invented, word, &shown, invented, out, capacity_bytes);
}

enum forgery { UNSIGNED, OWN_KEY, THEIR_KEY, FORGERIES };

uint32_t sim_signer_forge(struct sim_world *w, uint32_t adversary, uint32_t victim, uint64_t word,
                          uint8_t *out, uint32_t capacity_bytes)
{
    const struct sim_entry *entry = &w->directory.entries[victim];
    struct sl_identity identity = sl_cold_identity(entry->cold);
    enum forgery kind = w->signer.credentials == NULL
                            ? UNSIGNED
                            : (enum forgery)sl_prng_below(&w->forgeries.prng, FORGERIES);
    if (kind == UNSIGNED)
        return sl_word_status(word) == SL_LEFT
                   ? sl_record_write_left(out, capacity_bytes, entry->id, word)
                   : sl_record_write_alive(out, capacity_bytes, entry->id, word, &identity);
    const struct sl_credentials *shown =
        &w->signer.credentials[kind == OWN_KEY ? adversary : victim];
    return write_claim(w, victim, word, shown, adversary, out, capacity_bytes);
}
