/* SPDX-License-Identifier: BSD-3-Clause */
/* Which records the fast path filters out as stale, and which it passes to the engine. */
#include <sys/mman.h>
#include <unistd.h>

#include "lib/wire/state_record.h"
#include "tests/unit/fastpath/fast_fixture.h"

namespace
{

using namespace fast_test;

TEST_F(FastPath, RecordIsNewOnlyWithHigherIncarnationOrWorseStatus)
{
    EXPECT_FALSE(is_new(alive(A, word(1, SL_ALIVE), 1)));
    EXPECT_FALSE(is_new(alive(A, word(0, SL_ALIVE), 1)));
    EXPECT_FALSE(is_new(accuse(A, word(0, SL_DEAD), B)));
    EXPECT_TRUE(is_new(alive(A, word(2, SL_ALIVE), 1)));
    EXPECT_FALSE(input->urgent);
    EXPECT_TRUE(is_new(accuse(A, word(1, SL_SUSPECT), B)));
    EXPECT_TRUE(is_new(accuse(A, word(1, SL_DEAD), B)));
    EXPECT_TRUE(is_new(left(A, word(1, SL_LEFT))));
    raise(A, word(1, SL_DEAD));
    EXPECT_FALSE(is_new(accuse(A, word(1, SL_DEAD), B)));
    EXPECT_FALSE(is_new(accuse(A, word(1, SL_SUSPECT), B)));
}

// A guard page follows the frame, so any overread crashes.
TEST_F(FastPath, DoesNotReadPastLastRecord)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    auto *memory = (uint8_t *)mmap(nullptr, 2 * page, PROT_READ | PROT_WRITE,
                                   MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    ASSERT_NE(memory, MAP_FAILED);
    ASSERT_EQ(mprotect(memory + page, page, PROT_NONE), 0);
    for (const Bytes &frame : {gossip(), gossip() + alive(A, word(1, SL_ALIVE), 1)}) {
        io = sl_frame_io{};
        io.bytes = memory + page - frame.size();
        io.length_bytes = io.capacity_bytes = (uint32_t)frame.size();
        io.from = from;
        std::copy(frame.begin(), frame.end(), io.bytes);
        (void)sl_fast_process_frame(&fast, &lane, now, &io, input);
        EXPECT_EQ(counters.records_new, 0u);
    }
    munmap(memory, 2 * page);
}

TEST_F(FastPath, RemovalIsNewUntilMemberIsRemoved)
{
    EXPECT_TRUE(is_new(accuse(A, word(1, SL_LEFT), B)));
    raise(A, word(1, SL_LEFT));
    EXPECT_FALSE(is_new(left(A, word(1, SL_LEFT))));
    EXPECT_FALSE(is_new(accuse(A, word(0, SL_LEFT), B)));
    EXPECT_TRUE(is_new(accuse(A, word(1, SL_LEFT), B)));
    sl_view_mark_removed(view, sl_view_find(view, A, NULL), word(1, SL_LEFT));
    EXPECT_FALSE(is_new(accuse(A, word(1, SL_LEFT), B)));
    EXPECT_FALSE(is_new(accuse(NON_MEMBER, word(0, SL_LEFT), B)));
}

TEST_F(FastPath, OnlyAliveRecordAddsUnknownMember)
{
    EXPECT_FALSE(is_new(accuse(NON_MEMBER, word(0, SL_SUSPECT), B)));
    EXPECT_FALSE(is_new(accuse(NON_MEMBER, word(0, SL_DEAD), B)));
    EXPECT_FALSE(is_new(left(NON_MEMBER, word(0, SL_LEFT))));
    EXPECT_TRUE(is_new(alive(NON_MEMBER, word(0, SL_ALIVE), 60)));
}

TEST_F(FastPath, EachAccuserConfirmsASuspicionOnce)
{
    raise(A, word(1, SL_SUSPECT));
    EXPECT_TRUE(is_new(accuse(A, word(1, SL_SUSPECT), B)));
    EXPECT_FALSE(is_new(accuse(A, word(1, SL_SUSPECT), B)));
    EXPECT_TRUE(is_new(accuse(A, word(1, SL_SUSPECT), NON_MEMBER)));
    EXPECT_FALSE(is_new(accuse(A, word(1, SL_SUSPECT), NON_MEMBER)));
}

TEST_F(FastPath, AccusationInDroppedFrameIsStillNewWhenReceivedAgain)
{
    raise(A, word(1, SL_SUSPECT));
    Bytes confirmation = accuse(A, word(1, SL_SUSPECT), B);
    expect_drop(gossip() + confirmation + Bytes{1, 0, 0, 9}, SL_DROP_RECORD_MALFORMED);
    expect_drop(probe(SL_FRAME_PING, A, B, A) + confirmation, SL_DROP_TARGET_MISMATCH);
    EXPECT_TRUE(is_new(confirmation));
}

Bytes transitive(uint8_t bytes, uint64_t its_word)
{
    Bytes r(bytes);
    r[0] = SL_RECORD_TRANSITIVE + 1; // an unknown type
    sl_be16_store(&r[2], bytes);
    sl_be64_store(&r[4], 7);
    sl_be64_store(&r[12], its_word);
    return r;
}

TEST_F(FastPath, TransitiveRecordReachesEngineOncePerStateWord)
{
    Bytes first = transitive(40, 1), update = alive(A, word(2, SL_ALIVE), 1);
    run(gossip() + first + update + transitive(60, 2));
    EXPECT_TRUE(io.to_engine && input->has_transitives);
    EXPECT_EQ(Bytes(input->records, input->records + input->records_bytes),
              first + update + transitive(60, 2));
    EXPECT_EQ(input->record_count, 1);
    run(gossip() + first);
    EXPECT_FALSE(io.to_engine);
}

TEST_F(FastPath, TransitiveRecordFromUnvalidatedSenderIsDroppedButOtherRecordsAreKept)
{
    from = v4(200);
    run(gossip() + transitive(40, 1) + alive(A, word(2, SL_ALIVE), 1));
    EXPECT_TRUE(io.to_engine && !input->has_transitives);
    EXPECT_EQ(input->record_count, 1);
    EXPECT_EQ(counters.drops[SL_DROP_TRANSITIVE_REJECTED], 1u);
}

TEST_F(FastPath, AccusationOfSelfIsNewAndUrgent)
{
    EXPECT_FALSE(is_new(accuse(SELF, word(4, SL_DEAD), A)));
    EXPECT_TRUE(is_new(accuse(SELF, word(5, SL_SUSPECT), A)));
    EXPECT_TRUE(input->urgent);
    EXPECT_TRUE(is_new(accuse(SELF, word(6, SL_DEAD), A)));
    EXPECT_TRUE(input->urgent);
}

TEST_F(FastPath, OwnClaimWithDifferentAddressIsConflict)
{
    EXPECT_FALSE(is_new(alive(SELF, word(5, SL_ALIVE), 99)));
    EXPECT_FALSE(is_new(alive(SELF, word(4, SL_ALIVE), 99)));
    EXPECT_TRUE(is_new(alive(SELF, word(5, SL_ALIVE), 98)));
    EXPECT_TRUE(input->urgent);
    EXPECT_TRUE(is_new(alive(SELF, word(1, SL_ALIVE), 98)));
    EXPECT_TRUE(is_new(alive(SELF, word(5, SL_ALIVE), Identity("x", v4(99, 8000), {}))));
    EXPECT_TRUE(is_new(alive(SELF, word(5, SL_ALIVE), Identity("x", v4(99), v6(1)))));
}

TEST_F(FastPath, NewRecordsAreCopiedBeforeReplyOverwritesThem)
{
    std::vector<Bytes> rumors(5, accuse(B, word(2, SL_SUSPECT), A));
    publish(rumors);
    Bytes fresh = alive(NON_MEMBER, word(0, SL_ALIVE), 60), dead = accuse(B, word(2, SL_DEAD), A);
    ASSERT_EQ(run(ping() + alive(A, word(1, SL_ALIVE), 1) + pad(7) + fresh + dead),
              SL_VERDICT_REPLY);
    EXPECT_EQ(out_records(SL_FRAME_ACK).size(), 5u);
    ASSERT_EQ(engine_records().size(), 2u);
    EXPECT_EQ(input->records_bytes, fresh.size() + dead.size());
    EXPECT_EQ(memcmp(input->records, fresh.data(), fresh.size()), 0);
    EXPECT_EQ(engine_records()[1].accuser_id, A);
    EXPECT_EQ(counters.records_new, 2u);
    EXPECT_EQ(counters.records_stale, 1u);
}

TEST_F(FastPath, RecordsBeyondEngineBatchLimitAreDroppedAndCounted)
{
    Bytes f = gossip();
    for (uint32_t i = 0; i < SL_STEP_RECORDS_MAX + 3; i++)
        f = f + left(A, word(10 + i, SL_LEFT));
    fast.frame_bytes = 2000;
    input_bytes.reset(new uint8_t[sl_input_bytes(2000)]);
    input = (sl_input *)input_bytes.get();
    run(f);
    EXPECT_EQ(engine_records().size(), (size_t)SL_STEP_RECORDS_MAX);
    EXPECT_EQ(counters.drops[SL_DROP_TOO_MANY_RECORDS], 3u);
}

TEST_F(FastPath, OversizedFrameDoesNotOverflowEngineInput)
{
    Identity long_one("long", 60);
    std::string zone(SL_ZONE_BYTES_MAX, 'z');
    long_one.it.zone = zone.data();
    long_one.it.zone_bytes = SL_ZONE_BYTES_MAX;
    Bytes claim = alive(NON_MEMBER, word(0, SL_ALIVE), long_one), f = gossip();
    for (int i = 0; i < 20; i++)
        f = f + claim;
    run(f);
    EXPECT_EQ(engine_records().size(), FRAME_LIMIT / claim.size());
    EXPECT_EQ(counters.drops[SL_DROP_TOO_MANY_RECORDS], 20 - FRAME_LIMIT / claim.size());
}

TEST_F(FastPath, MalformedRecordDropsFrameWithoutSideEffects)
{
    Bytes bad_name = alive(NON_MEMBER, word(0, SL_ALIVE), 60);
    bad_name.back() = '\n';
    for (const Bytes &bad : {Bytes{1, 0, 0, 3}, Bytes{9, 0, 0, 4}, Bytes{0}, bad_name}) {
        uint64_t stale = counters.records_stale;
        expect_drop(ping() + accuse(B, word(9, SL_DEAD), A) + bad, SL_DROP_RECORD_MALFORMED);
        EXPECT_EQ(counters.records_stale, stale);
    }
    EXPECT_EQ(counters.records_new, 0u);
    EXPECT_EQ(counters.pings_answered, 0u);
    EXPECT_EQ(lane.counter, 0u);
}

TEST_F(FastPath, ZoneReportsArePassedToEngineBeforeMemberRecords)
{
    EXPECT_EQ(run(gossip() + zone_report(7) + zone_report(8) + accuse(B, word(2, SL_SUSPECT), A)),
              SL_VERDICT_DONE);
    ASSERT_TRUE(io.to_engine);
    sl_record_cursor cursor{input->records, input->records + input->records_bytes};
    uint64_t zone_id = 0;
    EXPECT_TRUE(sl_record_next_zone_report(&cursor, &zone_id));
    EXPECT_EQ(zone_id, 7u);
    EXPECT_TRUE(sl_record_next_zone_report(&cursor, &zone_id));
    EXPECT_EQ(zone_id, 8u);
    EXPECT_FALSE(sl_record_next_zone_report(&cursor, &zone_id));
    EXPECT_EQ(engine_records().size(), 1u);
}

TEST_F(FastPath, PingWithZoneReportIsAckedAndReachesEngine)
{
    EXPECT_EQ(run(ping() + zone_report(7)), SL_VERDICT_REPLY);
    EXPECT_TRUE(io.to_engine);
    EXPECT_EQ(input->records_bytes, SL_RECORD_ZONE_REPORT_BYTES);
    EXPECT_EQ(input->record_count, 0u);
}

TEST_F(FastPath, ReportOfKnownUnreachableZoneIsFiltered)
{
    fast.unreachable_zones[3] = 7;
    EXPECT_EQ(run(gossip() + zone_report(7)), SL_VERDICT_DONE);
    EXPECT_FALSE(io.to_engine);
    EXPECT_EQ(run(gossip() + zone_report(7) + zone_report(8)), SL_VERDICT_DONE);
    EXPECT_TRUE(io.to_engine);
    EXPECT_EQ(input->records_bytes, SL_RECORD_ZONE_REPORT_BYTES);
}

TEST_F(FastPath, ZoneReportsPerFrameAreLimited)
{
    Bytes frame = gossip();
    for (uint64_t zone = 1; zone <= 2 * SL_ZONE_REPORTS_MAX; zone++)
        frame = frame + zone_report(zone);
    EXPECT_EQ(run(frame), SL_VERDICT_DONE);
    EXPECT_EQ(input->records_bytes, SL_ZONE_REPORTS_MAX * SL_RECORD_ZONE_REPORT_BYTES);
}

// A member table that exceeds the CPU caches, with many entries displaced from their home cache
// line.
struct FastPathLargeTable : FastPath {
    FastPathLargeTable()
    {
        max_members = 60000;
        load_percent = 85;
    }

    void SetUp() override
    {
        FastPath::SetUp();
        ASSERT_TRUE(sl_view_exceeds_cache(view));
        for (uint32_t i = 10; i < max_members - 10; i++)
            add(id(i), word(3, SL_ALIVE), i);
    }

    static uint64_t id(uint32_t i)
    {
        return i * 0x9e3779b97f4a7c15ull;
    }
};

TEST_F(FastPathLargeTable, FiltersEveryStaleRecord)
{
    for (uint32_t first = 10; first + 35 < max_members - 10; first += 35) {
        Bytes frame = gossip();
        for (uint32_t i = 0; i < 35; i++)
            frame = frame + accuse(id(first + i), word(i % 5 == 0 ? 3 : 2, SL_DEAD), B);
        run(frame);
        ASSERT_EQ(input->record_count, 7u) << first;
        ASSERT_EQ(counters.records_stale, 28u * (first - 10 + 35) / 35) << first;
    }
}

TEST_F(FastPathLargeTable, DetectsOwnAddressConflictWhenOwnEntryIsDisplacedInHashTable)
{
    uint32_t mine = 10;
    for (uint64_t held; sl_view_word_or_prefetch(view, id(mine), &held);)
        mine++;
    fast.self_id = id(mine);
    EXPECT_FALSE(is_new(alive(id(mine), word(1, SL_ALIVE), 99)));
    EXPECT_TRUE(is_new(alive(id(mine), word(1, SL_ALIVE), 98)));
}

TEST_F(FastPathLargeTable, TrailingMalformedRecordDropsFrame)
{
    Bytes bad = accuse(id(50), word(3, SL_DEAD), B);
    memset(bad.data() + 20, 0, 8); // no accuser
    for (uint32_t i = 10; i < 1000; i++)
        expect_drop(gossip() + accuse(id(i), word(3, SL_DEAD), B) + bad, SL_DROP_RECORD_MALFORMED);
}

} // namespace
