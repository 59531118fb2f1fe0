/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A store of small test items. Each record's bytes derive from its ID and version, so torn reads
 * can be detected.
 */
#include <cerrno>
#include <cstring>
#include <memory>

#include "bench/prng.h"
#include "lib/store/table/store.h"
#include "tests/unit/arena_memory.h"

namespace blob_store
{

/* A word is a version followed by two status bits. Either bit marks the item as deleted. */
constexpr uint32_t kStatusBits = 2, kBlobBytesMax = 160;

struct Blob {
    uint64_t id;
    uint32_t pool;
    uint32_t bytes;
    uint64_t versions[]; /* one version, repeated */
};

inline uint32_t bytes_for(uint64_t id, uint64_t version)
{
    return static_cast<uint32_t>(24 + (id + version) % 18 * 8);
}

inline size_t blob_bytes(const void *cold)
{
    return static_cast<const Blob *>(cold)->bytes;
}

constexpr sl_kind kBlobs = {3, kStatusBits, 0, blob_bytes, nullptr, nullptr};

inline bool is_torn(const Blob *blob, uint64_t id)
{
    bool torn = blob->id != id || blob->bytes != bytes_for(id, blob->versions[0]);
    for (uint32_t i = 1; !torn && i < (blob->bytes - sizeof(Blob)) / 8; i++)
        torn = blob->versions[i] != blob->versions[0];
    return torn;
}

class Blobs
{
  public:
    Blobs(uint32_t max_items, uint32_t load_percent, sl_retire_fn retire, void *host)
    {
        sl_store_config config{};
        config.kind = &kBlobs;
        config.cluster = sl_cluster_from_name("notes");
        config.max_items = max_items;
        config.load_percent = load_percent;
        config.cold_bytes_mean = kBlobBytesMax;
        config.cold_bytes_max = kBlobBytesMax;
        config.retire = retire;
        config.retire_host = host;
        sl_arena dry = sl_arena_for_sizing();
        sl_store_create(&store, &dry, &config);
        memory_ = std::make_unique<ArenaMemory>(dry.used_bytes);
        sl_store_create(&store, memory_->arena(), &config);
    }

    int add(uint64_t id, uint64_t version)
    {
        sl_store_reservation reservation;
        int result = sl_store_reserve(&store, id, bytes_for(id, version), &reservation);
        if (result != 0)
            return result;
        write(reservation.cold, id, version);
        sl_store_add(&store, &reservation, id, version << kStatusBits);
        return 0;
    }

    bool raise(uint32_t slot, uint64_t id, uint64_t version)
    {
        uint32_t cold = sl_store_cold_alloc(&store, bytes_for(id, version));
        if (cold == 0)
            return false;
        write(cold, id, version);
        sl_store_cold_replace(&store, slot, cold);
        sl_store_advance_word(&store, slot, version << kStatusBits);
        return true;
    }

    sl_store store;

  private:
    void write(uint32_t reference, uint64_t id, uint64_t version)
    {
        Blob *blob = static_cast<Blob *>(sl_cold_pool_ptr(&store.pool, reference));
        blob->id = id;
        blob->pool = 0;
        blob->bytes = bytes_for(id, version);
        for (uint32_t i = 0; i < (blob->bytes - sizeof(Blob)) / 8; i++)
            blob->versions[i] = version;
    }

    std::unique_ptr<ArenaMemory> memory_;
};

} // namespace blob_store
