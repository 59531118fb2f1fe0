/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/sign/certified.h"

#include <errno.h>
#include <string.h>

#include "lib/base/errorf.h"

static int check_field_matches(const char *path, const char *field_name, const char *certified,
                               const char *configured, char *errbuf, size_t errbuf_size)
{
    if (strcmp(certified, configured) == 0)
        return 0;
    return sl_errorf(EKEYREJECTED, errbuf, errbuf_size,
                     "%s: the certificate is for %s '%s', but this node uses '%s'; issue a new one "
                     "with `starling cert sign`",
                     path, field_name, certified, configured);
}

int sl_certificate_check_period(const char *path, const struct sl_certificate *c, uint64_t wall_s,
                                char *errbuf, size_t errbuf_size)
{
    if (wall_s > c->until_s)
        return sl_errorf(
            EKEYREJECTED, errbuf, errbuf_size,
            "%s: the certificate expired %llu days ago; issue a new one with `starling cert sign`",
            path, (unsigned long long)((wall_s - c->until_s) / 86400));
    if (wall_s < c->from_s)
        return sl_errorf(EKEYREJECTED, errbuf, errbuf_size,
                         "%s: the certificate is not valid yet; check the system clock", path);
    return 0;
}

static int check_subject_names(const char *path, const struct sl_credential *credential,
                               const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    const char *zone = config->zone[0] != '\0' ? config->zone : "default";
    int error = check_field_matches(path, "cluster", credential->cluster, config->cluster_name,
                                    errbuf, errbuf_size);
    if (error == 0)
        error =
            check_field_matches(path, "name", credential->name, config->name, errbuf, errbuf_size);
    if (error == 0)
        error = check_field_matches(path, "zone", credential->zone, zone, errbuf, errbuf_size);
    return error;
}

/* Check the certificate's signature, key, roles, and names, but not its validity period. */
static int check_certificate_binding(const struct sl_credential_names *names,
                                     const struct sl_credential *certificate,
                                     const struct sl_credentials *own,
                                     const struct sl_config *config, char *errbuf,
                                     size_t errbuf_size)
{
    if (!sl_authority_has_key(&own->authority, certificate->authority) ||
        !sl_credential_is_signed(certificate))
        return sl_errorf(EKEYREJECTED, errbuf, errbuf_size,
                         "%s: the authority in %s did not sign this certificate; issue a new one "
                         "with `starling cert sign`",
                         names->certificate, names->authority);
    if (memcmp(certificate->key, own->key, sizeof(own->key)) != 0)
        return sl_errorf(EKEYREJECTED, errbuf, errbuf_size,
                         "%s: the certificate does not match the key in %s; issue a new one with "
                         "`starling cert sign`",
                         names->certificate, names->node_key);
    if (certificate->certificate.roles != 0)
        return sl_errorf(EKEYREJECTED, errbuf, errbuf_size,
                         "%s: unsupported certificate roles 0x%04x; upgrade Starling, or use "
                         "`starling cert sign` to issue a certificate that has no roles",
                         names->certificate, certificate->certificate.roles);
    return check_subject_names(names->certificate, certificate, config, errbuf, errbuf_size);
}

static int load_certificate(const struct sl_credential_set *set, const struct sl_config *config,
                            struct sl_credentials *out, char *errbuf, size_t errbuf_size)
{
    out->authority = sl_credential_authority(&set->authority);
    const int rc =
        check_certificate_binding(&set->names, &set->certificate, out, config, errbuf, errbuf_size);
    if (rc != 0)
        return rc;
    out->has_authority = true;
    out->certificate = set->certificate.certificate;
    return 0;
}

int sl_certificate_check_renewal(const char *source, const struct sl_credential *certificate,
                                 const struct sl_config *config, char *errbuf, size_t errbuf_size)
{
    const struct sl_credential_names names = {"the running node", "the running node", source};
    if (config->credentials == NULL || !config->credentials->has_authority)
        return sl_errorf(
            EKEYREJECTED, errbuf, errbuf_size,
            "%s: the node was started without a certificate; restart the node to use a certificate",
            source);
    return check_certificate_binding(&names, certificate, config->credentials, config, errbuf,
                                     errbuf_size);
}

int sl_node_credentials_init(const struct sl_credential_set *set, const struct sl_config *config,
                             struct sl_node_credentials *out, char *errbuf, size_t errbuf_size)
{
    memset(out, 0, sizeof(*out));
    if (!sl_ed25519_init())
        return sl_errorf(EKEYREJECTED, errbuf, errbuf_size,
                         "cannot initialize libsodium; check that getrandom() is allowed");
    sl_ed25519_key_from_seed(&out->node_key, set->node_key.seed);
    memcpy(out->pub.key, sl_ed25519_public_key(&out->node_key), sizeof(out->pub.key));
    return set->has_authority ? load_certificate(set, config, &out->pub, errbuf, errbuf_size) : 0;
}
