/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A store of small items that recycles its cells, with a record whose bytes all follow from id and
   version. */
#include <cerrno>
#include <cstring>
#include <memory>

#include "bench/prng.h"
#include "lib/store/table/store.h"
#include "tests/unit/arena_memory.h"

namespace note_store
{

/* A word is a version above two bits of status, of which each says gone. */
constexpr uint32_t kStatusBits = 2, kNotesBytesMost = 160;

struct Note {
    uint64_t id;
    uint32_t pool;
    uint32_t bytes;
    uint64_t versions[]; /* one version, repeated */
};

inline uint32_t bytes_for(uint64_t id, uint64_t version)
{
    return static_cast<uint32_t>(24 + (id + version) % 18 * 8);
}

inline size_t note_bytes(const void *cold)
{
    return static_cast<const Note *>(cold)->bytes;
}

constexpr sl_kind kNotes = {3, kStatusBits, 0, note_bytes, nullptr, nullptr};

inline bool is_torn(const Note *note, uint64_t id)
{
    bool torn = note->id != id || note->bytes != bytes_for(id, note->versions[0]);
    for (uint32_t i = 1; !torn && i < (note->bytes - sizeof(Note)) / 8; i++)
        torn = note->versions[i] != note->versions[0];
    return torn;
}

class Notes
{
  public:
    Notes(uint32_t max_items, uint32_t load_percent, sl_retire_fn retire, void *host)
    {
        sl_store_config config{};
        config.kind = &kNotes;
        config.cluster = sl_cluster_from_name("notes");
        config.max_items = max_items;
        config.load_percent = load_percent;
        config.cold_bytes_mean = kNotesBytesMost;
        config.cold_bytes_most = kNotesBytesMost;
        config.retire = retire;
        config.retire_host = host;
        sl_arena dry = sl_arena_dry();
        sl_store_create(&store, &dry, &config);
        memory_ = std::make_unique<ArenaMemory>(dry.used_bytes);
        sl_store_create(&store, memory_->arena(), &config);
    }

    int add(uint64_t id, uint64_t version)
    {
        sl_store_place place;
        int result = sl_store_reserve(&store, id, bytes_for(id, version), &place);
        if (result != 0)
            return result;
        write(place.cold, id, version);
        sl_store_add(&store, &place, id, version << kStatusBits);
        return 0;
    }

    bool raise(uint32_t slot, uint64_t id, uint64_t version)
    {
        uint32_t cold = sl_store_cold_take(&store, bytes_for(id, version));
        if (cold == 0)
            return false;
        write(cold, id, version);
        sl_store_cold_put(&store, slot, cold);
        sl_store_raise(&store, slot, version << kStatusBits);
        return true;
    }

    sl_store store;

  private:
    void write(uint32_t reference, uint64_t id, uint64_t version)
    {
        Note *note = static_cast<Note *>(sl_cold_at(&store.pool, reference));
        note->id = id;
        note->pool = 0;
        note->bytes = bytes_for(id, version);
        for (uint32_t i = 0; i < (note->bytes - sizeof(Note)) / 8; i++)
            note->versions[i] = version;
    }

    std::unique_ptr<ArenaMemory> memory_;
};

} // namespace note_store
