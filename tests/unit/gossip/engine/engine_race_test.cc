/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * TSan test: the engine adds, reaps and publishes members while workers reply from the published
 * data.
 */
#include <gtest/gtest.h>

#include <cstring>
#include <string>
#include <thread>
#include <vector>

#include "bench/prng.h"
#include "lib/base/hash.h"
#include "lib/fastpath/lane.h"
#include "lib/gossip/node/core.h"
#include "lib/host/engine.h"
#include "lib/host/fast.h"
#include "lib/host/profile.h"
#include "lib/host/word.h"
#include "lib/store/view/published.h"
#include "lib/wire/input.h"
#include "lib/wire/record.h"
#include "tests/unit/arena_memory.h"
#include "tests/unit/quiet_host.h"
#include "tests/unit/rcu_race.h"

namespace
{

const uint32_t WORKERS = 2, MEMBERS = 60, ROUNDS = 4000;
const uint64_t MS = 1000000;

std::string name_of(uint32_t n)
{
    return "m" + std::to_string(n);
}

uint64_t id_of(uint32_t n)
{
    static const sl_cluster cluster = sl_cluster_from_name("race");
    std::string name = name_of(n);
    return sl_member_id(&cluster, name.data(), name.size());
}

sl_endpoint address_of(uint32_t n)
{
    const uint8_t v4[4] = {10, 0, 0, (uint8_t)n};
    return sl_endpoint_v4(v4, SL_UDP_PORT);
}

/* The claim of a member whose zone changes with its incarnation. */
uint32_t write_claim(uint8_t *out, uint32_t capacity, uint32_t n, uint32_t refutations)
{
    std::string name = name_of(n), zone(1 + (n + refutations) % 40, (char)('a' + refutations % 26));
    sl_identity identity = {};
    identity.v4 = address_of(n);
    identity.name = name.data();
    identity.name_bytes = (uint8_t)name.size();
    identity.zone = zone.data();
    identity.zone_bytes = (uint8_t)zone.size();
    return sl_record_write_alive(out, capacity, id_of(n), sl_word(1000, refutations, SL_ALIVE),
                                 &identity);
}

class EngineRace : public ::testing::Test
{
  public:
    EngineRace()
    {
        EXPECT_EQ(sl_profile_load(&config, "lan"), 0);
        strcpy(config.cluster_name, "race");
        strcpy(config.name, "m0");
        config.v4 = address_of(0);
        config.max_members = 2 * MEMBERS;
        config.dead_retention_ns = config.left_retention_ns = 10 * MS; /* force member churn */
        config.bandwidth_limit = config.join_bandwidth_limit = config.seed_bandwidth_limit = 1u
                                                                                             << 30;
        config.transmit_multiplier = 4;
        memory = std::make_unique<ArenaMemory>(sl_engine_arena_bytes(&config, nullptr));
        sl_host host = quiet_host();
        host.retire = rcu_race::retire;
        engine = sl_engine_create(memory->arena(), &config, nullptr, &host, {1, 0}, 1000, now);
        EXPECT_NE(engine, nullptr);
    }

    /* Feeds the engine an ALIVE record for one member, or a LEFT record if `gone`. */
    void receive_update(uint32_t n, uint32_t refutations, bool gone)
    {
        std::vector<uint64_t> bytes(sl_input_bytes(SL_FRAME_BYTES) / 8 + 1);
        auto *input = reinterpret_cast<sl_input *>(bytes.data());
        input->header.type = SL_FRAME_GOSSIP;
        input->header.probe = sl_engine_timestamp_s(engine);
        input->header.sender_id = id_of(1 + n % MEMBERS);
        input->header.unsettled = 1;
        input->from = address_of(1 + n % MEMBERS);
        input->record_count = 1;
        input->records_bytes =
            (uint16_t)(gone ? sl_record_write_left(input->records, SL_FRAME_BYTES, id_of(n),
                                                   sl_word(1000, refutations, SL_LEFT))
                            : write_claim(input->records, SL_FRAME_BYTES, n, refutations));
        while (sl_engine_step(engine, now, input).more)
            input = nullptr;
    }

    /* Worker thread: cycles through PING, SYNC_REQUEST, PING_REQ and PULL from all members. */
    void run_worker(uint32_t number)
    {
        rcu_race::Reader reader;
        sl_counters counters = {};
        auto lane = std::make_unique<sl_lane>();
        sl_lane_init(lane.get(), (uint8_t)(1 + number), 1 + WORKERS, &counters);
        std::vector<uint64_t> input(sl_input_bytes(SL_FRAME_BYTES) / 8 + 1);
        ready++;
        for (uint32_t i = 0; !ended.load(std::memory_order_relaxed); i++) {
            uint8_t frame[SL_FRAME_BYTES];
            sl_frame_io io = {};
            io.bytes = frame;
            io.capacity_bytes = sizeof(frame);
            io.from = address_of(1 + i % MEMBERS);
            io.length_bytes = write_request(frame, i);
            sl_verdict verdict = sl_fast_process_frame(sl_engine_fast_path_state(engine),
                                                       lane.get(), 1000000 * MS + i * MS / 50, &io,
                                                       reinterpret_cast<sl_input *>(input.data()));
            piggybacked += verdict == SL_VERDICT_REPLY &&
                           io.length_bytes > SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
            rcu_race::quiescent_state();
        }
    }

    static uint32_t write_request(uint8_t *frame, uint32_t i)
    {
        static const sl_frame_type types[] = {SL_FRAME_PING, SL_FRAME_PING, SL_FRAME_SYNC_REQUEST,
                                              SL_FRAME_PING_REQ, SL_FRAME_PULL};
        sl_header header = {};
        header.type = (uint8_t)types[i % 5];
        header.cluster_id = sl_cluster_from_name("race").id;
        header.sender_id = id_of(1 + i % MEMBERS);
        header.boot_salt = 1;
        header.counter = i + 1;
        header.probe = i + 1;
        sl_header_write(frame, &header);
        sl_probe_body probe = {id_of(header.type == SL_FRAME_PING ? 0 : 1 + i / 5 % MEMBERS),
                               header.sender_id, 0};
        sl_sync_body sync = {0, UINT64_MAX, 0, 0, 0, 0};
        if (header.type == SL_FRAME_SYNC_REQUEST)
            sl_sync_body_write(frame, &sync);
        else if (header.type != SL_FRAME_PULL)
            sl_probe_body_write(frame, &probe);
        uint32_t at = sl_frame_records_offset(header.type);
        return at + write_claim(frame + at, SL_FRAME_BYTES - at, 1 + i % MEMBERS, 0);
    }

    sl_config config = {};
    std::unique_ptr<ArenaMemory> memory;
    sl_engine *engine = nullptr;
    uint64_t now = 1000000 * MS;
    std::atomic<bool> ended{false};
    std::atomic<uint32_t> ready{0};
    std::atomic<uint64_t> piggybacked{0};
};

TEST_F(EngineRace, WorkersReplyWhileEnginePublishes)
{
    rcu_race::Writer writer;
    ASSERT_EQ(sl_engine_join(engine, now, nullptr, 0), 0);
    for (uint32_t n = 1; n <= MEMBERS; n++)
        receive_update(n, 0, false);
    std::vector<std::thread> workers;
    for (uint32_t w = 0; w < WORKERS; w++)
        workers.emplace_back(&EngineRace::run_worker, this, w);
    while (ready.load() < WORKERS)
        rcu_race::quiescent_state();
    sl_prng prng = {7};
    std::vector<uint32_t> refutations(MEMBERS + 1, 0);
    /* Continue until replies have carried rumor blocks, which depends on scheduling. */
    for (uint32_t round = 0; round < ROUNDS || (piggybacked.load() < 100 && round < 100 * ROUNDS);
         round++) {
        uint32_t n = 1 + sl_prng_below(&prng, MEMBERS);
        bool gone = sl_prng_below(&prng, 8) == 0;
        receive_update(n, gone ? refutations[n] : ++refutations[n], gone);
        now += MS;
        while (sl_engine_step(engine, now, nullptr).more)
            ;
        rcu_race::quiescent_state();
        if (round % 16 == 0)
            std::this_thread::yield();
    }
    ended = true;
    urcu_qsbr_thread_offline();
    for (std::thread &worker : workers)
        worker.join();
    urcu_qsbr_thread_online();
    EXPECT_GT(piggybacked.load(), 0u);
}

} // namespace
