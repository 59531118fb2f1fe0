/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Nodes that seal and open frames. */
#include <gtest/gtest.h>

#include <cstring>
#include <memory>
#include <vector>

#include "lib/crypto/seal/seal.h"

namespace seal_test
{

using Bytes = std::vector<uint8_t>;

constexpr uint64_t BORN = 1700000000; /* Unix time in seconds */
constexpr uint32_t CLUSTER = 7;

struct Memory {
    std::unique_ptr<uint8_t, decltype(&free)> bytes;
    sl_arena arena{};

    explicit Memory(size_t size_bytes)
        : bytes((uint8_t *)aligned_alloc(SL_CACHE_LINE, size_bytes), free)
    {
        memset(bytes.get(), 0, size_bytes);
        arena = {bytes.get(), size_bytes, 0};
    }
};

/* Returns the AEAD cipher suites, which all tests share. */
inline const sl_aead *suites()
{
    static sl_aead aeads[SL_SUITE_COUNT];
    static std::vector<std::unique_ptr<Memory>> memory;
    for (int suite = 1; suite < SL_SUITE_COUNT && aeads[suite].library == nullptr; suite++) {
        memory.push_back(std::make_unique<Memory>(sl_aead_memory_bytes()));
        EXPECT_EQ(sl_aead_init(&aeads[suite], (sl_suite)suite, memory.back()->bytes.get()), 0);
    }
    return aeads;
}

inline sl_cluster_key make_cluster_key(uint8_t secret, sl_suite suite = SL_SUITE_AES_128_GCM)
{
    uint8_t bytes[SL_SECRET_BYTES];
    memset(bytes, secret, sizeof(bytes));
    return sl_cluster_key_from_secret(suite, bytes);
}

/* One lane of a node. */
struct Node {
    static constexpr uint32_t MEMBERS = 100;
    uint64_t id;
    uint64_t salt;
    sl_key_ring ring{};
    sl_seal_node shared{};
    Memory memory; /* each expanded Nettle key takes 4 KB */
    sl_seal seal{};

    explicit Node(uint64_t id_, uint64_t born_s = BORN, uint64_t salt_ = 1, uint8_t lane = 0,
                  sl_pairs *pairs = nullptr, uint32_t members = MEMBERS)
        : id(id_), salt(salt_), memory(members > MEMBERS ? 96u << 20 : 4u << 20)
    {
        shared.pairs = pairs;
        const struct sl_cluster_key key = make_cluster_key(1);
        shared.aeads = suites();
        shared.ring = &ring;
        shared.epoch.count_from = (uint32_t)born_s;
        EXPECT_EQ(sl_key_ring_install(&ring, &key), 0);
        EXPECT_TRUE(sl_seal_create(&seal, &memory.arena, &shared, members, lane));
        seal.old_frame_budget = UINT32_MAX;
    }
    Node(const Node &) = delete;

    sl_header header() const
    {
        sl_header h{};
        h.type = SL_FRAME_GOSSIP;
        h.cluster_id = CLUSTER;
        h.sender_id = id;
        h.boot_salt = salt;
        return h;
    }

    /* Seal a frame for `member_id`, or with the cluster key if it is 0. */
    Bytes send(const Bytes &text = Bytes(24, 0xab), uint64_t member_id = 0)
    {
        Bytes frame(SL_HEADER_BYTES);
        sl_header h = header();
        sl_header_write(frame.data(), &h);
        frame.insert(frame.end(), text.begin(), text.end());
        sl_seal_encrypt(&seal, frame.data(), (uint32_t)frame.size(), member_id, 0);
        return frame;
    }

    /* Decrypts a burst of frames and returns each one's drop reason. */
    std::vector<sl_drop> receive(std::vector<Bytes> &frames, uint64_t *newest = nullptr)
    {
        std::vector<sl_header> headers(frames.size());
        std::vector<sl_sealed> sealed(frames.size());
        std::vector<sl_drop> refused;
        for (size_t i = 0; i < frames.size(); i++) {
            /* Parse without validation, which the fast path does before opening. */
            const uint8_t *at = frames[i].data();
            headers[i] = header_of(at);
            sealed[i].frame = frames[i].data();
            sealed[i].length_bytes = (uint32_t)frames[i].size();
            sealed[i].header = &headers[i];
        }
        seal.old_period++;
        sl_seal_decrypt_burst(&seal, sealed.data(), (uint32_t)sealed.size());
        for (const sl_sealed &s : sealed)
            refused.push_back(s.drop_reason);
        if (newest != nullptr)
            *newest = sealed[0].newest;
        return refused;
    }

    sl_drop receive(Bytes frame, Bytes *opened = nullptr, uint64_t *newest = nullptr)
    {
        std::vector<Bytes> one = {std::move(frame)};
        sl_drop refused = receive(one, newest)[0];
        if (opened != nullptr)
            *opened = one[0];
        return refused;
    }

    static sl_header header_of(const uint8_t *at)
    {
        sl_header h{};
        uint64_t lane_counter = sl_be64_load(at + SL_HEADER_LANE_AT);
        h.type = at[SL_HEADER_TYPE_AT];
        h.suite = at[AT_SUITE];
        h.cluster_id = sl_be32_load(at + 4);
        h.sender_id = sl_be64_load(at + SL_HEADER_SENDER_AT);
        h.boot_salt = sl_be64_load(at + SL_HEADER_SALT_AT);
        h.key_id = sl_be16_load(at + SL_HEADER_KEY_AT);
        h.lane = (uint8_t)(lane_counter >> 56);
        h.counter = lane_counter & SL_COUNTER_MAX;
        return h;
    }
};

/* Pairwise secrets, installed directly instead of by key agreement. */
struct Pairs {
    Memory memory{1u << 16};
    sl_pairs all{};

    explicit Pairs(uint64_t self_id)
    {
        EXPECT_TRUE(sl_pairs_create(&all, &memory.arena, self_id, Node::MEMBERS));
    }

    /* Install a secret for peer `id`. Equal numbers give equal secrets. */
    void share(uint64_t id, uint8_t number, uint64_t key_start = 1)
    {
        uint8_t secret[SL_SECRET_BYTES];
        memset(secret, number, sizeof(secret));
        sl_pairs_put_secret(&all, id, key_start, secret);
    }
};

/* A node with pairwise secrets. */
struct PairNode : Pairs, Node {
    explicit PairNode(uint64_t id_, uint64_t born_s = BORN, uint64_t salt_ = 1, uint8_t lane = 0)
        : Pairs(id_), Node(id_, born_s, salt_, lane, &all)
    {
    }
};

} // namespace seal_test
