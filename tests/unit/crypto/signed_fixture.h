// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Fixture for clusters with signed claims, including functions that forge records.
#include <string>
#include <vector>

#include "lib/crypto/sign/signature.h"
#include "lib/wire/record.h"
#include "lib/wire/state_record.h"
#include "tests/unit/gossip/kv/kv_fixture.h"
#include "tests/unit/puppet.h"

class SignedCluster : public KvCluster
{
  protected:
    using Bytes = std::vector<uint8_t>;

    explicit SignedCluster(uint64_t seed = 1) : KvCluster(seed)
    {
        EXPECT_TRUE(sl_ed25519_init());
        cluster.keys = [this](int number) { return &keys_of(number); };
    }

    // Returns the signing keys of node `number`, generating them on first use.
    ClusterKeys &keys_of(int number)
    {
        auto found = keys_.find(number);
        if (found != keys_.end())
            return found->second;
        ClusterKeys &keys = keys_[number];
        const uint8_t seed[SL_PRIVATE_KEY_BYTES] = {(uint8_t)number, (uint8_t)(number >> 8)};
        sl_ed25519_key_from_seed(&keys.key, seed);
        memcpy(keys.credentials.key, sl_ed25519_public_key(&keys.key), SL_PUBLIC_KEY_BYTES);
        return keys;
    }

    // Build a claim for `name` with the address of node `at`, signed by node `signer`.
    Bytes claim(const std::string &name, uint64_t word, int at, int signer)
    {
        const sl_credentials &c = keys_of(signer).credentials;
        Bytes tail(SL_TAIL_BYTES), record(SL_RECORD_ALIVE_BYTES_MAX + SL_TAIL_BYTES_MAX);
        memcpy(tail.data(), c.key, SL_PUBLIC_KEY_BYTES);
        sl_identity identity = {};
        identity.v4 = Cluster::address_of(at);
        identity.name = name.data();
        identity.name_bytes = (uint8_t)name.size();
        identity.signed_last = {word, tail.data(), (uint8_t)tail.size()};
        record.resize(
            sl_record_write_signed(record.data(), (uint32_t)record.size(), id_of(name), &identity));
        return sign(record, signer);
    }

    Bytes sign(Bytes record, int signer)
    {
        sl_message message;
        sl_signing_input_from_record(&message, &hash_, record.data(), (uint32_t)record.size());
        sl_ed25519_sign(&keys_of(signer).key, message.text, message.bytes,
                        record.data() + record.size() - SL_SIGNATURE_BYTES);
        return record;
    }

    uint64_t id_of(const std::string &name) const
    {
        return sl_member_id(&hash_, name.data(), name.size());
    }

    // Returns the number of records that the node's engine dropped for this reason.
    uint64_t drops(int number, sl_drop reason)
    {
        return sl_engine_counters(cluster.node(number).engine)->drops[reason];
    }

    const sl_cluster hash_ = sl_cluster_from_name("test");

  private:
    std::map<int, ClusterKeys> keys_;
};
