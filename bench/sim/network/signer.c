/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/signer.h"

#include <stdlib.h>
#include <string.h>

#include "bench/sim/world/world.h"
#include "lib/base/bytes.h"
#include "lib/gossip/member/signing.h"
#include "lib/wire/input.h"
#include "lib/wire/record.h"

/* ---- fast, insecure substitute for Ed25519 ---- */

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

/* ---- credentials and signature verification ---- */

/* Gives the node the authority's certificate for its key. */
static void issue_certificate(struct sim_world *world, uint32_t node)
{
    static const struct sl_credentials authority = {.key = "authority"};
    struct sl_credentials *c = &world->signer.credentials[node];
    const struct sl_identity identity = sl_cold_identity(world->directory.entries[node].cold);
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
    sl_signing_input_from_certificate(&message, &world->directory.cluster, &c->certificate,
                                      &certified);
    sim_sign(&authority, message.text, message.bytes, c->certificate.signature);
}

bool sim_signer_create(struct sim_world *world)
{
    struct sim_signer *signer = &world->signer;
    const struct sl_config *config = &world->scenario->options.config;
    if (config->credentials == NULL && config->authority == NULL)
        return true;
    if (config->credentials != NULL)
        signer->credentials = calloc(world->scenario->node_count, sizeof(*signer->credentials));
    signer->check = calloc(1, sizeof(*signer->check));
    signer->input = malloc(sl_input_bytes(config->frame_bytes));
    if ((signer->credentials == NULL) != (config->credentials == NULL) || signer->check == NULL ||
        signer->input == NULL)
        return false;
    signer->check->authority = config->authority;
    for (uint32_t i = 0; signer->credentials != NULL && i < world->scenario->node_count; i++) {
        sl_be64_store(signer->credentials[i].key, i + 1);
        if (world->scenario->has_authority)
            issue_certificate(world, i);
    }
    signer->check->cluster = world->directory.cluster;
    signer->check->verify = verify_signature;
    return true;
}

void sim_signer_destroy(struct sim_world *world)
{
    free(world->signer.credentials);
    free(world->signer.check);
    free(world->signer.input);
}

void sim_signer_queue_input(struct sim_node *node, const struct sl_input *input)
{
    struct sim_signer *signer = &node->world->signer;
    memcpy(signer->input, input, sizeof(*input) + input->records_bytes);
    signer->waits = true;
}

const struct sl_input *sim_signer_verify_pending(struct sim_node *node)
{
    struct sim_signer *signer = &node->world->signer;
    if (!signer->waits)
        return NULL;
    signer->waits = false;
    signer->check->view = sl_engine_view(node->engine);
    signer->check->credentials =
        signer->credentials == NULL ? NULL : &signer->credentials[node->number];
    sl_sign_check_input(signer->check,
                        SIM_WALL_S * 1000000 + sim_world_elapsed_ns(node->world) / 1000,
                        signer->input);
    return signer->input;
}

/* ---- signing and forging member records ---- */

void sim_signer_sign_record(const struct sim_world *world, uint32_t signer, uint8_t *record,
                            uint32_t length)
{
    struct sl_credentials credentials = {.has_authority = false};
    struct sl_message message;
    sl_be64_store(credentials.key, signer + 1);
    sl_signing_input_from_record(&message, &world->directory.cluster, record, length);
    sim_sign(&credentials, message.text, message.bytes, record + length - SL_SIGNATURE_BYTES);
}

void sim_signer_sign_claim(const struct sim_world *world, uint32_t node, uint64_t word,
                           struct sl_identity *identity, uint8_t *tail)
{
    uint8_t record[SL_RECORD_ALIVE_BYTES_MAX + SL_TAIL_BYTES_MAX];
    if (world->signer.credentials == NULL)
        return;
    uint8_t tail_bytes = sl_signing_write_tail(tail, &world->signer.credentials[node]);
    identity->signed_last = (struct sl_signed){word, tail, tail_bytes};
    uint32_t length =
        sl_record_write_signed(record, sizeof(record), world->directory.entries[node].id, identity);
    sim_signer_sign_record(world, node, record, length);
    memcpy(tail + tail_bytes - SL_SIGNATURE_BYTES, record + length - SL_SIGNATURE_BYTES,
           SL_SIGNATURE_BYTES);
}

/* Write an ALIVE or LEFT record that carries the credentials `shown`, signed by `signer`. */
static uint32_t write_claim(const struct sim_world *world, uint32_t claimed, uint64_t word,
                            const struct sl_credentials *shown, uint32_t signer, uint8_t *out,
                            uint32_t capacity_bytes)
{
    const struct sim_entry *entry = &world->directory.entries[claimed];
    struct sl_identity identity = sl_cold_identity(entry->cold);
    uint8_t tail[SL_TAIL_BYTES_MAX] = {0};
    identity.signed_last = (struct sl_signed){word, tail, sl_signing_write_tail(tail, shown)};
    uint32_t length = sl_record_write_signed(out, capacity_bytes, entry->id, &identity);
    if (length != 0)
        sim_signer_sign_record(world, signer, out, length);
    return length;
}

uint32_t sim_signer_write_accusation(const struct sim_world *world, uint32_t signer, uint64_t id,
                                     uint64_t word, uint64_t accuser_id, uint8_t *out,
                                     uint32_t capacity_bytes)
{
    const uint8_t blank[SL_SIGNATURE_BYTES] = {0};
    if (world->signer.credentials == NULL || signer == SIM_NODE_NONE)
        return sl_record_write_accusation(out, capacity_bytes, id, word, accuser_id);
    uint32_t length =
        sl_record_write_signed_accusation(out, capacity_bytes, id, word, accuser_id, blank);
    if (length != 0)
        sim_signer_sign_record(world, signer, out, length);
    return length;
}

uint32_t sim_signer_invent_member(struct sim_world *world, uint32_t adversary, uint32_t invented,
                                  uint8_t *out, uint32_t capacity_bytes)
{
    const struct sim_entry *entry = &world->directory.entries[invented];
    struct sl_identity identity = sl_cold_identity(entry->cold);
    uint64_t word = sl_word(SIM_WALL_S, 0, SL_ALIVE);
    world->nodes[invented].forged = sl_word_merge(world->nodes[invented].forged, word);
    world->nodes[invented].forged_alive = sl_word_merge(world->nodes[invented].forged_alive, word);
    if (world->signer.credentials == NULL)
        return sl_record_write_alive(out, capacity_bytes, entry->id, word, &identity);
    struct sl_credentials shown = world->signer.credentials[invented];
    shown.certificate = world->signer.credentials[adversary].certificate;
    return write_claim(world, invented, word, &shown, invented, out, capacity_bytes);
}

enum forgery { UNSIGNED, OWN_KEY, THEIR_KEY, FORGERIES };

uint32_t sim_signer_forge_claim(struct sim_world *world, uint32_t adversary, uint32_t victim,
                                uint64_t word, uint8_t *out, uint32_t capacity_bytes)
{
    const struct sim_entry *entry = &world->directory.entries[victim];
    struct sl_identity identity = sl_cold_identity(entry->cold);
    enum forgery kind = world->signer.credentials == NULL
                            ? UNSIGNED
                            : (enum forgery)sl_prng_below(&world->forgeries.prng, FORGERIES);
    if (kind == UNSIGNED)
        return sl_word_status(word) == SL_LEFT
                   ? sl_record_write_left(out, capacity_bytes, entry->id, word)
                   : sl_record_write_alive(out, capacity_bytes, entry->id, word, &identity);
    const struct sl_credentials *shown =
        &world->signer.credentials[kind == OWN_KEY ? adversary : victim];
    return write_claim(world, victim, word, shown, adversary, out, capacity_bytes);
}
