// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A small cluster with an authority key but without member signing.
#include <cerrno>
#include <string>
#include <vector>

#include "lib/modules/authority/policies_state.h"
#include "lib/modules/authority/policy.h"
#include "lib/wire/input.h"
#include "tests/unit/gossip/kv/kv_fixture.h"

class PoliciesCluster : public KvCluster
{
  protected:
    using Bytes = std::vector<uint8_t>;

    sl_authority_keys public_keys = {};

    PoliciesCluster()
    {
        EXPECT_TRUE(sl_ed25519_init());
        authority = key_of(200);
        memcpy(public_keys.first, sl_ed25519_public_key(&authority), SL_PUBLIC_KEY_BYTES);
        cluster.configure = [this](sl_config &c) { c.authority = &public_keys; };
    }

    static sl_private_key key_of(uint8_t number)
    {
        const uint8_t seed[SL_PRIVATE_KEY_BYTES] = {number};
        sl_private_key key;
        sl_ed25519_key_from_seed(&key, seed);
        return key;
    }

    static sl_policy policy(sl_policy_operation operation, const std::string &key,
                            uint64_t revision, const std::string &value = "")
    {
        sl_policy f = {};
        f.operation = (uint8_t)operation;
        f.revision = revision;
        f.key_bytes = (uint8_t)key.size();
        f.value_bytes = (uint16_t)value.size();
        memcpy(f.key, key.data(), key.size());
        memcpy(f.value, value.data(), value.size());
        return f;
    }
    // Returns the encoded record, signed with `key` for the named cluster.
    static Bytes record_of(sl_policy f, const sl_private_key &key,
                           const char *cluster_name = "test")
    {
        sl_cluster c = sl_cluster_from_name(cluster_name);
        Bytes out(SL_STATE_BYTES_MAX);
        EXPECT_TRUE(sl_policy_sign(&f, &c, &key));
        out.resize(sl_policy_write(out.data(), (uint32_t)out.size(), &c, &f));
        return out;
    }

    // Gives the node a record, as if its host had read it from the authority's store.
    int put(int number, const sl_policy &f)
    {
        return put(number, record_of(f, authority));
    }
    int put(int number, const Bytes &record)
    {
        ClusterNode &n = cluster.node(number);
        int error =
            sl_policies_put(n.engine, cluster.now(), record.data(), (uint32_t)record.size());
        n.step(nullptr);
        return error;
    }
    int report_heartbeat(int number, uint64_t revision = 0)
    {
        const sl_authority_heartbeat heartbeat = {revision, true};
        ClusterNode &n = cluster.node(number);
        int error =
            sl_policies_handle_heartbeat(n.engine, cluster.now(), &heartbeat, sizeof(heartbeat));
        n.step(nullptr);
        return error;
    }

    sl_authority_status status(int number)
    {
        sl_authority_status s;
        EXPECT_TRUE(sl_policies_status(cluster.node(number).engine, cluster.now(), &s));
        return s;
    }
    // Returns the value as seen by the node, or "-" if the key is absent.
    std::string value_of(int number, const std::string &key)
    {
        sl_policy f;
        if (!sl_policies_get(cluster.node(number).engine, key.data(), (uint32_t)key.size(), &f))
            return "-";
        return std::string((const char *)f.value, f.value_bytes);
    }
    bool denies(int number, const std::string &name)
    {
        ClusterNode &n = cluster.node(number);
        return sl_engine_is_revoked(n.engine, n.id_of(name));
    }
    bool all_deny(const std::string &name, bool is_denied = true)
    {
        for (auto &[number, node] : cluster.nodes) {
            if (denies(number, name) != is_denied)
                return false;
        }
        return true;
    }
    bool all_hold(uint64_t revision)
    {
        for (auto &[number, node] : cluster.nodes) {
            if (status(number).revision != revision)
                return false;
        }
        return true;
    }

    sl_private_key authority;
};
