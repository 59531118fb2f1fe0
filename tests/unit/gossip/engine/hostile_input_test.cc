// SPDX-License-Identifier: BSD-3-Clause
// Engine inputs that a correct worker never produces, and more work than fits in one step.
#include <memory>

#include "lib/wire/record_prefix.h"
#include "tests/unit/gossip/detect/probe_fixture.h"

namespace
{

using HostileInput = ProbeFixture;

// An exact-size input buffer, so that sanitizers detect overreads.
struct Input {
    std::unique_ptr<uint8_t[]> memory;
    sl_input *it;

    explicit Input(uint32_t frame_bytes) : memory(new uint8_t[sl_input_bytes(frame_bytes)])
    {
        memset(memory.get(), 0, sl_input_bytes(frame_bytes));
        it = (sl_input *)memory.get();
        it->header.type = SL_FRAME_GOSSIP;
    }

    void add(const std::vector<uint8_t> &record)
    {
        memcpy(it->records + it->records_bytes, record.data(), record.size());
        it->records_bytes = (uint16_t)(it->records_bytes + record.size());
    }
};

TEST_F(HostileInput, OversizedInputIsRejectedAndCounted)
{
    Start();
    Input input(0xffff); // complete and well-formed: only the length is wrong
    sl_input *in = input.it;
    in->header.sender_id = m.id_of("m");
    in->from = m.endpoint;
    uint32_t limit = engine().config.frame_bytes;
    sl_record_write_pad(in->records, limit);
    uint64_t &drops = engine().counters.drops[SL_DROP_RECORD_MALFORMED];
    uint64_t before = drops;
    in->records_bytes = (uint16_t)limit;
    node().step(in);
    EXPECT_EQ(drops, before) << "an input of the maximum frame size is accepted";
    for (uint32_t bytes : {limit + 1, 0xffffu}) {
        before = drops;
        sl_record_write_pad(in->records, bytes);
        in->records_bytes = (uint16_t)bytes;
        node().step(in);
        EXPECT_EQ(drops, before + 1) << bytes;
    }
    in->records_bytes = 0;
    for (uint32_t count : {SL_STEP_RECORDS_MAX + 1u, 0xffffu}) {
        before = drops;
        in->record_count = (uint16_t)count;
        node().step(in);
        EXPECT_EQ(drops, before + 1) << count;
    }
}

TEST_F(HostileInput, UnknownTypesAndTruncatedRecordsAreIgnored)
{
    Start();
    uint32_t members = node().live_count();
    std::vector<uint8_t> claim = m.alive("novel", m.word, 70);
    for (int type = 0; type < 256; type++) {
        for (size_t bytes = 0; bytes < claim.size(); bytes += 7) {
            Input input(engine().config.frame_bytes);
            input.it->header.type = (uint8_t)type;
            input.it->header.sender_id = m.id_of("m");
            input.it->header.probe = (uint32_t)(type * 1000003 + bytes);
            input.it->from = m.endpoint;
            memcpy(input.it->records, claim.data(), bytes);
            input.it->record_count = 1;
            input.it->records_bytes = (uint16_t)bytes;
            node().step(input.it);
        }
    }
    EXPECT_EQ(node().live_count(), members);
}

TEST_F(HostileInput, CorruptedClaimDoesNotCorruptKnownMember)
{
    Start();
    uint32_t slot = SlotOf("m");
    uint64_t &drops = engine().counters.drops[SL_DROP_RECORD_MALFORMED], before = drops;
    uint64_t word = sl_view_slot_word(engine().view, slot);
    std::vector<uint8_t> claim = m.alive("m", sl_word_refute(word), m.number);
    for (size_t bit = 0; bit < 8 * claim.size(); bit++) {
        Input input(engine().config.frame_bytes);
        input.it->header.sender_id = m.id_of("m");
        input.it->from = m.endpoint;
        input.it->record_count = 1;
        input.it->records_bytes = (uint16_t)claim.size();
        memcpy(input.it->records, claim.data(), claim.size());
        input.it->records[bit / 8] ^= (uint8_t)(1 << bit % 8);
        node().step(input.it);
        sl_identity held = sl_cold_identity(sl_view_cold_record(engine().view, slot));
        ASSERT_TRUE(sl_identity_is_valid(&held)) << "bit " << bit;
        ASSERT_EQ(std::string(held.name, held.name_bytes), "m") << "bit " << bit;
    }
    EXPECT_GT(drops, before) << "most damage is seen";
}

TEST_F(HostileInput, ProcessingStopsAtFirstMalformedRecord)
{
    Start();
    uint32_t slot = SlotOf("m");
    uint64_t word = sl_word_refute(sl_view_slot_word(engine().view, slot));
    std::vector<uint8_t> good = m.alive("m", word, m.number),
                         after = m.alive("m", word + 4, m.number);
    std::vector<uint8_t> bad = m.alive("other", word, 70);
    bad[SL_RECORD_AT_VARIABLE] = 0xe0; // a multicast address
    Input input(engine().config.frame_bytes);
    input.it->header.sender_id = m.id_of("m");
    input.it->from = m.endpoint;
    input.it->record_count = 3;
    for (const std::vector<uint8_t> *record : {&good, &bad, &after})
        input.add(*record);
    uint64_t &drops = engine().counters.drops[SL_DROP_RECORD_MALFORMED], before = drops;
    node().step(input.it);
    EXPECT_EQ(sl_view_slot_word(engine().view, slot), word);
    EXPECT_EQ(drops, before + 1);
}

TEST_F(HostileInput, FarFutureIncarnationIsRejectedButNextRecordIsApplied)
{
    Start();
    node().step(nullptr); // update the engine's clock
    uint32_t slot = SlotOf("m");
    uint64_t word = sl_word_refute(sl_view_slot_word(engine().view, slot));
    uint64_t ahead = sl_word_with_status(sl_self_max_word(&engine()), SL_ALIVE) + 4;
    uint64_t &drops = engine().counters.drops[SL_DROP_FUTURE_GENERATION], before = drops;
    Input input(engine().config.frame_bytes);
    input.it->header.sender_id = m.id_of("m");
    input.it->from = m.endpoint;
    input.it->record_count = 2;
    input.add(m.alive("m", ahead, m.number));
    input.add(m.alive("m", word, m.number));
    node().step(input.it);
    EXPECT_EQ(sl_view_slot_word(engine().view, slot), word);
    EXPECT_EQ(drops, before + 1);
}

TEST_F(HostileInput, RecordsPerStepAreBoundedDespiteWrongCount)
{
    cluster.configure = [](sl_config &c) { c.frame_bytes = SL_FRAME_BYTES_MAX; };
    Start();
    uint32_t slot = SlotOf("m");
    uint64_t word = sl_view_slot_word(engine().view, slot);
    uint64_t &drops = engine().counters.drops[SL_DROP_RECORD_MALFORMED], before = drops;
    Input input(engine().config.frame_bytes);
    input.it->header.sender_id = m.id_of("m");
    input.it->from = m.endpoint;
    for (uint64_t i = 1; i <= SL_STEP_RECORDS_MAX + 1; i++)
        input.add(m.alive("m", word + 4 * i, m.number));
    node().step(input.it);
    EXPECT_EQ(sl_view_slot_word(engine().view, slot), word + 4 * SL_STEP_RECORDS_MAX);
    EXPECT_EQ(drops, before + 1);
}

TEST_F(HostileInput, TimersPerStepAreBounded)
{
    Start();
    const uint32_t kDue = 200;
    uint64_t at_ns = cluster.now() + kS;
    for (uint32_t i = 0; i < kDue; i++)
        sl_timer_set(&engine().timers, &engine().detect->suspicions[i].timer, at_ns);
    auto due = [&] {
        uint32_t count = 0;
        for (uint32_t i = 0; i < engine().timers.count; i++)
            count += engine().timers.heap[i].deadline_ns <= at_ns;
        return count;
    };
    // These suspicions belong to no member, so a step only re-arms their timers.
    uint32_t left = due();
    ASSERT_GE(left, kDue);
    for (uint32_t steps = 0; left > 0; steps++) {
        ASSERT_LT(steps, 20u);
        sl_step step = sl_engine_step(&engine(), at_ns, nullptr);
        uint32_t fired = left - due();
        EXPECT_LE(fired, (uint32_t)SL_STEP_TIMERS_MAX);
        EXPECT_EQ(step.more, due() > 0);
        left = due();
    }
}

} // namespace
