// SPDX-License-Identifier: BSD-3-Clause
// Table housekeeping per engine step is bounded regardless of the backlog. The tests count
// operations instead of measuring time.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "lib/engine/preload.h"
#include "lib/host/profile.h"
#include "lib/wire/record.h"
#include "tests/unit/arena_memory.h"
#include "tests/unit/quiet_host.h"

extern "C" {
#include "lib/engine/engine_state.h"
#include "lib/wire/input.h"
}

namespace
{

const uint64_t kMs = 1000000, kS = 1000 * kMs;
const uint32_t kMembers = 20000, kZones = 10;

// A node that knows many members, which send nothing unless a test makes them.
class EngineHousekeeping : public ::testing::Test
{
  protected:
    void create(uint32_t members)
    {
        ASSERT_EQ(sl_profile_load(&config_, "lan"), 0);
        snprintf(config_.cluster_name, sizeof(config_.cluster_name), "test");
        snprintf(config_.name, sizeof(config_.name), "self");
        config_.v4 = address();
        config_.max_members = kMembers + 1;
        config_.zone_timeout_ns = 1 * kS;
        config_.dead_retention_ns = config_.left_retention_ns = 10 * kS;
        config_.member_record_bytes = 128;
        memory_ = std::make_unique<ArenaMemory>(sl_engine_arena_bytes(&config_, nullptr));
        sl_host host = quiet_host();
        host.context = this;
        host.event = event;
        host.retire = retire;
        e = sl_engine_create(memory_->arena(), &config_, nullptr, &host, {1, 0}, 1000, now_ns);
        ASSERT_NE(e, nullptr);
        for (uint32_t i = 0; i < members; i++)
            add(i);
    }

    sl_step step(const sl_input *input = nullptr)
    {
        uint64_t before = sl_view_get_store(e->view)->retired.returned_count;
        std::fill(events.begin(), events.end(), 0);
        sl_step done = sl_engine_step(e, now_ns, input);
        records = sl_view_get_store(e->view)->retired.returned_count - before;
        return done;
    }

    // Steps the engine until no more work is due. Returns the number of steps.
    uint32_t step_until_idle()
    {
        uint32_t steps = 1;
        while (step().more) {
            EXPECT_LE(records, (uint64_t)SL_STEP_RECLAIM_MAX);
            steps++;
        }
        return steps;
    }

    // Delivers the member's own claim.
    void receive_claim(uint32_t number, uint64_t word, bool moves = false)
    {
        std::vector<uint64_t> memory(sl_input_bytes(SL_FRAME_BYTES) / 8 + 1);
        sl_input *input = reinterpret_cast<sl_input *>(memory.data());
        sl_identity identity = identity_of(number, moves);
        input->header.type = SL_FRAME_GOSSIP;
        input->header.sender_id = 1;
        input->record_count = 1;
        uint32_t bytes =
            sl_word_status(word) == SL_ALIVE
                ? sl_record_write_alive(input->records, SL_FRAME_BYTES, id_of(number), word,
                                        &identity)
                : sl_record_write_left(input->records, SL_FRAME_BYTES, id_of(number), word);
        input->records_bytes = (uint16_t)bytes;
        step(input);
    }

    void end_grace_period()
    {
        for (sl_retire_ticket *ticket : tickets_)
            sl_retire_done(ticket);
        tickets_.clear();
    }

    sl_engine *e = nullptr;
    uint64_t now_ns = kS, records = 0;
    std::vector<uint32_t> events = std::vector<uint32_t>(SL_EVENT_COUNT);

  private:
    static sl_endpoint address()
    {
        const uint8_t ip[4] = {10, 0, 0, 1};
        return sl_endpoint_v4(ip, 7947);
    }

    sl_identity identity_of(uint32_t number, bool moves = false)
    {
        name_ = "n" + std::to_string(number);
        zone_ = "zone" + std::to_string((number + moves) % kZones);
        sl_identity identity = {};
        identity.v4 = address();
        identity.name = name_.data();
        identity.name_bytes = (uint8_t)name_.size();
        identity.zone = zone_.data();
        identity.zone_bytes = (uint8_t)zone_.size();
        return identity;
    }

    uint64_t id_of(uint32_t number)
    {
        std::string name = "n" + std::to_string(number);
        return sl_member_id(&e->cluster, name.data(), name.size());
    }

    void add(uint32_t number)
    {
        sl_identity identity = identity_of(number);
        sl_preload_member member = {id_of(number), sl_word(1000, 0, SL_ALIVE), &identity};
        ASSERT_EQ(sl_engine_preload(e, &member, 1), 0);
    }

    static void event(void *context, const sl_event *event)
    {
        static_cast<EngineHousekeeping *>(context)->events[event->type]++;
    }
    static void retire(void *context, sl_retire_ticket *ticket)
    {
        static_cast<EngineHousekeeping *>(context)->tickets_.push_back(ticket);
    }

    sl_config config_;
    std::unique_ptr<ArenaMemory> memory_;
    std::vector<sl_retire_ticket *> tickets_;
    std::string name_, zone_;
};

TEST_F(EngineHousekeeping, StepFreesBoundedNumberOfRetiredRecords)
{
    create(kMembers);
    for (uint32_t i = 0; i < kMembers; i++)
        receive_claim(i, sl_word(1000, 1, SL_ALIVE), true);
    EXPECT_EQ(sl_view_get_store(e->view)->retired.returned_count, 0u);
    end_grace_period(); // covers the first retired record
    step_until_idle();
    end_grace_period(); // covers the remaining records
    EXPECT_GE(step_until_idle(), (kMembers - 1) / SL_STEP_RECLAIM_MAX);
    EXPECT_EQ(sl_view_get_store(e->view)->retired.returned_count, kMembers);
}

TEST_F(EngineHousekeeping, StepReapsBoundedNumberOfMembers)
{
    create(kMembers);
    for (uint32_t i = 0; i < kMembers; i++)
        receive_claim(i, sl_word(1000, 0, SL_LEFT));
    now_ns += 20 * kS;
    uint32_t reaped = 0;
    for (int i = 0; i < 1000 && reaped < kMembers; i++, now_ns += 100 * kMs) {
        step();
        EXPECT_LE(events[SL_EVENT_MEMBER_REAPED], (uint32_t)SL_STEP_RECORDS_MAX);
        reaped += events[SL_EVENT_MEMBER_REAPED];
        step_until_idle();
        end_grace_period();
    }
    EXPECT_EQ(reaped, kMembers);
}

TEST_F(EngineHousekeeping, StepDeclaresBoundedNumberOfZoneMembersDead)
{
    create(kMembers);
    uint32_t live = e->peers.count;
    for (uint32_t zone = 1; zone < e->zones.count; zone++)
        sl_zone_mark_silent(e, zone);
    for (uint32_t zone = 1; zone < e->zones.count; zone++)
        e->detect->zone_watches[zone].state = SL_ZONE_UNREACHABLE;
    uint32_t dead = 0, max_per_step = 0;
    uint64_t end_ns = now_ns + 5 * kS;
    for (sl_step done = step(); now_ns < end_ns && dead < live; done = step()) {
        now_ns = done.more ? now_ns : done.next_deadline_ns;
        dead += events[SL_EVENT_MEMBER_DEAD];
        max_per_step = std::max(max_per_step, events[SL_EVENT_MEMBER_DEAD]);
    }
    EXPECT_LE(max_per_step, 32u);
    EXPECT_GE(dead, live - 32);
}

} // namespace
