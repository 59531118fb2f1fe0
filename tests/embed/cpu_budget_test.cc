/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Floods of expensive records with no bandwidth limit. Time is virtual, so work is counted instead
 * of timed.
 */
#include "lib/wire/have_record.h"
#include "tests/embed/injection_fixture.h"

namespace owner_test
{
class CpuBudget : public RecordInjection
{
  protected:
    /* Call `send` 20,000 times in one second. The VIP must keep its owner, and all stay up. */
    void Flood(const std::function<void(uint32_t)> &send)
    {
        for (uint32_t n = 1; n <= 20000; n++) {
            send(n);
            if (n % 20 == 0) {
                ASSERT_EQ(Run(1), 0u);
            }
        }
        for (Member *member : all)
            EXPECT_TRUE(a.Sees(*member) && member->Sees(a));
    }

    /*
     * Returns the modeled CPU percentage spent on a flood of bad signatures, including the initial
     * burst.
     */
    uint64_t VerifyPercent(const std::function<void(uint32_t)> &send)
    {
        const uint64_t &count = a.node->own->trust->check.verified_count, before = count;
        Flood(send);
        EXPECT_GT(engine->counters.drops[SL_DROP_CPU_BUDGET], 0u);
        return (count - before) * SL_COST_VERIFY_NS / (10 * MS);
    }

    Member joiner{network, 'j'};
};

TEST_F(CpuBudget, FloodWithSpoofedSenderIdsIsThrottledAndDoesNotBlockJoin)
{
    FormUnlimited(true);
    joiner.credentials.ApplyTo(joiner.options);
    for (Member *other : {&b, &c, &d, &e})
        network.blocked_links.insert({&joiner, other});
    EXPECT_LE(VerifyPercent([&](uint32_t n) {
                  Inject(n % 2 ? n : IdOf(n % 4 ? "b" : "j"), Address(1), ForgedLeft());
                  if (n == 5000)
                      joiner.Start({&a});
              }),
              2u);
    EXPECT_EQ(a.Count(SL_EVENT_MEMBER_UP, "j"), 1u);
}

TEST_F(CpuBudget, KvRecordFloodLeavesCpuForMembershipRecords)
{
    FormUnlimited(true);
    const Bytes tail = Forge(Bytes(4));
    const uint64_t &drops = engine->counters.drops[SL_DROP_CPU_BUDGET];
    for (uint32_t n = 0; n < 1000 && drops == 0; n++)
        Inject(IdOf("e"), e.endpoint, Item(SL_RECORD_STATE, IdOf("b"), n, tail.data()));
    ASSERT_EQ(drops, 1u);
    Inject(IdOf("e"), e.endpoint, ForgedLeft());
    EXPECT_EQ(drops, 1u);
}

TEST_F(CpuBudget, FloodFromSpoofedAddressesIsThrottledAndDoesNotBlockJoin)
{
    FormUnlimited(true);
    joiner.credentials.ApplyTo(joiner.options);
    EXPECT_LE(VerifyPercent([&](uint32_t n) {
                  Inject(n, Address(n), ForgedLeft());
                  if (n == 2000)
                      joiner.Start({&a});
              }),
              6u);
    /* The joiner shares the exhausted budget, so it may need its retry, which follows after 1 s. */
    Flood([&](uint32_t n) { Inject(n, Address(n), ForgedLeft()); });
    EXPECT_TRUE(a.Sees(joiner) && joiner.Sees(a));
}

TEST_F(CpuBudget, OneMemberGetsAtMostQuarterOfVerificationBudget)
{
    FormUnlimited(true);
    EXPECT_LE(VerifyPercent([&](uint32_t) { Inject(IdOf("c"), c.endpoint, ForgedLeft()); }), 7u);
}

TEST_F(CpuBudget, AccusationFloodCannotForceUnlimitedSigning)
{
    FormUnlimited(true);
    for (uint32_t n = 1; n <= 1000; n++) {
        const uint64_t word = sl_word_with_status(engine->self_word, SL_SUSPECT);
        Inject(n, Address(1), Record(SL_RECORD_SUSPECT, 28, {IdOf("a"), word, n}));
    }
    EXPECT_EQ(engine->stats.refutations, 5 * MS / SL_COST_SIGN_NS);
}

TEST_F(CpuBudget, FloodsOfSyncAndItemRequestsAreThrottled)
{
    FormUnlimited(false);
    Bytes want = Record(SL_RECORD_WANT_ITEMS, SL_HAVES_HEAD + SL_HAVE_BYTES);
    want[4] = SL_STORE_KV;
    for (uint32_t n = 0; n < 5000; n++)
        Inject(IdOf("c"), c.endpoint, want);
    EXPECT_GT(engine->counters.drops[SL_DROP_CPU_BUDGET], 0u);
    const uint64_t &drops = a.node->own->counters.drops[SL_DROP_CPU_BUDGET];
    for (uint32_t n = 1; n < 60000 && drops == 0; n++)
        Inject(n, Address(1), Record(SL_RECORD_ITEMS, 12 + 4 * 128), SL_FRAME_SYNC_REQUEST);
    EXPECT_GT(drops, 0u);
}

TEST_F(CpuBudget, VoteRequestFloodDoesNotBlockLeaseRenewals)
{
    all.push_back(&joiner);
    FormUnlimited(false);
    Until([&] { return a.Sees(joiner); });
    network.blocked_links.insert(
        {&d, &c}); /* The owner now needs every vote from the flooded voter. */
    const unsigned before = a.grants;
    for (uint32_t n = 0; n < 10000; n++) {
        Inject(IdOf("j"), joiner.endpoint, VoteRequestRecord(1 + n % 4, SL_GROUPS_MAX));
        ASSERT_EQ(Run(n % 10 == 0), 0u);
    }
    EXPECT_LT(a.grants - before, 700u);
    EXPECT_GT(engine->counters.drops[SL_DROP_CPU_BUDGET], 0u);
    EXPECT_TRUE(d.Serves());
}

TEST_F(CpuBudget, VoteRequestWithOverlappingVipGroupsGetsNoReply)
{
    FormUnlimited(false);
    const unsigned before = a.grants;
    Inject(IdOf("c"), c.endpoint, VoteRequestRecord(1, 2, true));
    EXPECT_EQ(a.grants, before);
    Inject(IdOf("c"), c.endpoint, VoteRequestRecord(1, 2));
    EXPECT_EQ(a.grants, before + 1);
}
} // namespace owner_test
