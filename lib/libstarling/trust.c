/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/libstarling/trust.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/libstarling/node_options.h"
#include "lib/wire/input.h"

static int parse_credential(const char *text, const char *option, enum sl_credential_kind kind,
                            struct sl_credential *out, char *errbuf)
{
    char reason[SL_ERRBUF_SIZE / 2];
    int rc = sl_credential_parse(text, strlen(text), out, reason, sizeof(reason));
    if (rc == 0 && out->kind == kind)
        return 0;
    if (errbuf != NULL && rc == 0)
        snprintf(errbuf, SL_ERRBUF_SIZE, "%s: found a credential of kind '%s', expected '%s'",
                 option, sl_credential_kind_name(out->kind), sl_credential_kind_name(kind));
    else if (errbuf != NULL)
        snprintf(errbuf, SL_ERRBUF_SIZE, "%s: %s", option, reason);
    return -EINVAL;
}

static int parse_credentials(const struct sl_node_options *options, struct sl_credential_set *set,
                             char *errbuf)
{
    int rc = 0;
    set->names = (struct sl_credential_names){"options.node_key", "options.authority_key",
                                              "options.certificate"};
    set->has_authority = options->certificate != NULL;
    if (options->certificate != NULL &&
        (options->authority_key == NULL || options->node_key == NULL))
        return sl_node_fail_einval(errbuf, "options.certificate also needs options.node_key and "
                                           "options.authority_key");
    if (options->node_key != NULL)
        rc = parse_credential(options->node_key, set->names.node_key, SL_CREDENTIAL_NODE_KEY,
                              &set->node_key, errbuf);
    if (rc == 0 && options->authority_key != NULL)
        rc = parse_credential(options->authority_key, set->names.authority, SL_CREDENTIAL_AUTHORITY,
                              &set->authority, errbuf);
    if (rc == 0 && options->certificate != NULL)
        rc = parse_credential(options->certificate, set->names.certificate,
                              SL_CREDENTIAL_CERTIFICATE, &set->certificate, errbuf);
    return rc;
}

static int load_credentials(struct sl_node_trust *trust, const struct sl_node_options *options,
                            struct sl_config *config, char *errbuf)
{
    struct sl_credential_set set = {.has_authority = false};
    char reason[2 * SL_ERRBUF_SIZE];
    int rc = parse_credentials(options, &set, errbuf);
    if (rc == 0 && options->node_key != NULL) {
        rc = sl_node_credentials_init(&set, config, &trust->credentials, reason, sizeof(reason));
        if (rc != 0 && errbuf != NULL)
            snprintf(errbuf, SL_ERRBUF_SIZE, "%.*s", SL_ERRBUF_SIZE - 1, reason);
        config->credentials = &trust->credentials.pub;
    }
    if (rc == 0 && options->authority_key != NULL) {
        trust->authority = sl_credential_authority(&set.authority);
        config->authority = &trust->authority;
    }
    explicit_bzero(&set, sizeof(set));
    sl_secret_scrub();
    return rc != 0 ? -EINVAL : 0;
}

int sl_node_trust_create(const struct sl_node_options *options, struct sl_config *config,
                         struct sl_node_trust **out, char *errbuf)
{
    if (options->node_key == NULL && options->authority_key == NULL && options->certificate == NULL)
        return 0;
    if (!sl_ed25519_init())
        return sl_node_fail_einval(
            errbuf, "cannot initialize libsodium; check that getrandom() is allowed");
    struct sl_secret_memory memory;
    if (sl_secret_memory_alloc(&memory, sizeof(**out)) != 0)
        return -ENOMEM;
    *out = memory.addr;
    (*out)->memory = memory;
    return load_credentials(*out, options, config, errbuf);
}

void sl_node_trust_destroy(const struct sl_node_options *options, struct sl_node_trust *trust)
{
    if (trust->queue != NULL)
        sl_node_free_memory(options, trust->queue);
    sl_secret_memory_free(&trust->memory);
}

int sl_node_trust_init_verifier(const struct sl_node_options *options, struct sl_node_trust *trust,
                                const struct sl_config *config)
{
    struct sl_sign_check *check = &trust->check;
    check->cluster = sl_cluster_from_name(config->cluster_name);
    check->credentials = config->credentials;
    check->is_permissive = config->unsigned_for_ns != 0;
    check->authority = config->authority;
    check->verify = sl_ed25519_verify;
    check->secret = sl_node_generate_secret(options);
    trust->slot_bytes = (sl_input_bytes(config->frame_bytes) | (SL_CACHE_LINE - 1)) + 1;
    return sl_node_trust_resize_queue(options, trust, 1);
}

int sl_node_trust_resize_queue(const struct sl_node_options *options, struct sl_node_trust *trust,
                               uint32_t capacity)
{
    if (trust->queue != NULL)
        sl_node_free_memory(options, trust->queue);
    trust->queue = sl_node_alloc_memory(options, capacity * trust->slot_bytes);
    trust->capacity = trust->queue != NULL ? capacity : 0;
    return trust->queue != NULL ? 0 : -ENOMEM;
}

static void *get_queue_entry(const struct sl_node_trust *trust, uint32_t index)
{
    return trust->queue + (trust->head + index) % trust->capacity * trust->slot_bytes;
}

bool sl_node_trust_enqueue(struct sl_node_trust *trust, const struct sl_input *input)
{
    if (trust->count == trust->capacity)
        return false;
    memcpy(get_queue_entry(trust, trust->count), input, sizeof(*input) + input->records_bytes);
    trust->count++;
    return true;
}

void sl_node_trust_attach(struct sl_node_trust *trust, const struct sl_view *view,
                          struct sl_pairs *pairs)
{
    trust->check.view = view;
    trust->pairing = (struct sl_pairing){.pairs = pairs,
                                         .view = view,
                                         .agree = sl_ed25519_key_exchange,
                                         .own = &trust->credentials.node_key,
                                         .public_key = trust->credentials.pub.key};
}

const struct sl_input *sl_node_trust_verify_next(struct sl_node_trust *trust, uint64_t unix_ns)
{
    if (trust->count == 0)
        return NULL;
    struct sl_input *input = get_queue_entry(trust, 0);
    sl_sign_check_input(&trust->check, unix_ns / 1000, input);
    trust->head = (trust->head + 1) % trust->capacity;
    trust->count--;
    return input;
}

int sl_node_trust_parse_renewal(const struct sl_config *config, const char *text,
                                struct sl_certificate *out, char errbuf[SL_ERRBUF_SIZE])
{
    struct sl_credential parsed;
    int rc = parse_credential(text, "certificate", SL_CREDENTIAL_CERTIFICATE, &parsed, errbuf);
    if (rc == 0)
        rc = sl_certificate_check_renewal("certificate", &parsed, config, errbuf, SL_ERRBUF_SIZE);
    if (rc == 0)
        *out = parsed.certificate;
    explicit_bzero(&parsed, sizeof(parsed)); /* the caller may have passed a private key */
    return rc;
}
