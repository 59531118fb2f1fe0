/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Credentials of a member of the cluster "test", as `starling cert` makes them. */
#include <gtest/gtest.h>
#include <starling/node.h>

#include <cstring>
#include <string>

#include "lib/crypto/sign/credential.h"

struct Credentials {
    Credentials(const std::string &name, uint8_t number, uint32_t now_s, uint32_t valid_s = 10000)
    {
        sl_credential own = {}, authority = {}, certificate = {};
        EXPECT_TRUE(sl_ed25519_init());
        own.kind = SL_CREDENTIAL_NODE_KEY;
        own.seed[0] = number;
        sl_private_key key;
        sl_ed25519_key_from_seed(&key, own.seed);
        authority.kind = SL_CREDENTIAL_AUTHORITY;
        const uint8_t seed[SL_PRIVATE_KEY_BYTES] = {99};
        sl_ed25519_key_from_seed(&authority_key, seed);
        memcpy(authority.key, sl_ed25519_public_key(&authority_key), sizeof(authority.key));
        certificate.kind = SL_CREDENTIAL_CERTIFICATE;
        strcpy(certificate.cluster, "test");
        strcpy(certificate.name, name.c_str());
        strcpy(certificate.zone, "default");
        memcpy(certificate.key, sl_ed25519_public_key(&key), sizeof(certificate.key));
        certificate.certificate.from_s = now_s - 10;
        certificate.certificate.until_s = now_s + valid_s;
        sl_credential_sign(&certificate, &authority_key);
        texts[0] = Print(own);
        texts[1] = Print(authority);
        texts[2] = Print(certificate);
    }

    /* Point `options` at these credentials, which must outlive it. */
    void ApplyTo(sl_node_options &options) const
    {
        options.node_key = texts[0].c_str();
        options.authority_key = texts[1].c_str();
        options.certificate = texts[2].c_str();
    }

    static std::string Print(const sl_credential &credential)
    {
        char text[SL_CREDENTIAL_BYTES];
        return std::string(text, sl_credential_print(&credential, text, sizeof(text)));
    }

    sl_private_key authority_key; /* shared by all members */
    std::string texts[3];
};
