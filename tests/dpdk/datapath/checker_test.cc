/* SPDX-License-Identifier: BSD-3-Clause */
/* The signature verification thread. */
#include "dataplane/datapath/checker.h"

#include <urcu/urcu-qsbr.h>

#include <cstdlib>
#include <cstring>

#include "lib/store/view/view.h"
#include "lib/wire/record.h"
#include "tests/dpdk/eal_environment.h"

namespace
{
constexpr unsigned RING_SIZE = 4;

/* Stub verifier: a signature is valid if its first byte is 1. */
bool verify(const uint8_t *, const uint8_t *, size_t, const uint8_t *signature)
{
    return signature[0] == 1;
}

class SignatureChecker : public testing::Test
{
  protected:
    SignatureChecker()
    {
        sl_handoff_config config = {"checker", 1232,      1,         RING_SIZE,
                                    RING_SIZE, RING_SIZE, RING_SIZE, 0};
        EXPECT_EQ(sl_handoff_create(&handoff, &config), 0);
        sl_view_config view_config = {};
        view_config.max_members = 16;
        view_config.load_percent = 35;
        view_config.member_record_bytes = 128;
        view_config.retire = [](void *, sl_retire_ticket *ticket) { sl_retire_done(ticket); };
        sl_arena dry = sl_arena_for_sizing();
        sl_view_create(&dry, &view_config);
        memory = aligned_alloc(64, (dry.used_bytes + 127) & ~(size_t)63);
        memset(memory, 0, dry.used_bytes);
        sl_arena arena = {(uint8_t *)memory, dry.used_bytes + 64, 0};
        checker.check.view = sl_view_create(&arena, &view_config);
        checker.check.credentials = &credentials;
        checker.check.verify = verify;
        checker.handoff = &handoff;
    }

    ~SignatureChecker() override
    {
        sl_checker_stop(&checker);
        sl_handoff_destroy(&handoff);
        free(memory);
    }

    /* Queue an input with one claim, whose signature starts with the given byte. */
    void enqueue(uint32_t mark, uint8_t signature)
    {
        alignas(8) uint8_t bytes[sizeof(sl_input) + 512] = {};
        auto *input = (sl_input *)(void *)bytes;
        uint8_t tail[SL_TAIL_BYTES] = {};
        tail[SL_PUBLIC_KEY_BYTES] = signature;
        sl_identity identity = {};
        const uint8_t ip[4] = {10, 0, 0, 1};
        identity.v4 = sl_endpoint_v4(ip, 7947);
        identity.name = "n";
        identity.name_bytes = 1;
        identity.signed_last = {sl_word(1000, 0, SL_ALIVE), tail, SL_TAIL_BYTES};
        input->header.type = SL_FRAME_GOSSIP;
        input->header.probe = mark;
        input->header.sender_id = mark;
        input->records_bytes = (uint16_t)sl_record_write_signed(input->records, 512, 5, &identity);
        sl_handoff_enqueue_for_verification(&handoff, input, &counters);
    }

    /* Wait for the next checked input. */
    sl_input dequeue()
    {
        sl_input *input;
        while (sl_handoff_dequeue_inputs(&handoff, &input, 1) == 0)
            sched_yield();
        sl_input copy = *input;
        sl_handoff_release_inputs(&handoff, &input, 1);
        return copy;
    }

    sl_handoff handoff = {};
    sl_counters counters = {};
    sl_credentials credentials = {};
    sl_checker checker = {};
    void *memory;
};

TEST_F(SignatureChecker, ReturnsValidClaimsAndCountsInvalidOnes)
{
    ASSERT_EQ(sl_checker_start(&checker), 0);
    enqueue(1, 1);
    enqueue(2, 0);
    sl_input good = dequeue(), bad = dequeue();
    EXPECT_EQ(good.header.probe, 1u);
    EXPECT_TRUE(good.is_checked);
    EXPECT_NE(good.records_bytes, 0);
    EXPECT_EQ(bad.records_bytes, 0);
    EXPECT_EQ(bad.refused_count, 1);
}

TEST_F(SignatureChecker, CheckedInputWakesTheEngine)
{
    unsigned wakeups = 0;
    sl_wake wake = {1, [](void *count) { ++*static_cast<unsigned *>(count); }, &wakeups};
    checker.wake_engine = &wake;
    ASSERT_EQ(sl_checker_start(&checker), 0);
    enqueue(1, 1);
    dequeue();
    sl_checker_stop(&checker);
    EXPECT_EQ(wakeups, 1u);
}

TEST_F(SignatureChecker, QueuedInputWakesTheCheckerEachTime)
{
    ASSERT_EQ(sl_idle_wakeup_open(&checker.bell), 0);
    handoff.wake_checker = &checker.bell.wake;
    for (uint32_t i = 0; i < 2; i++) {
        enqueue(i, 1);
        ASSERT_FALSE(checker.bell.wake.armed);
        ASSERT_EQ(sl_checker_start(&checker), 0);
        dequeue();
        while (!__atomic_load_n(&checker.bell.wake.armed, __ATOMIC_ACQUIRE))
            sched_yield();
        sl_checker_stop(&checker);
    }
    close(checker.bell.fd);
}

TEST_F(SignatureChecker, QueueOverflowIsCounted)
{
    for (uint32_t i = 0; i < RING_SIZE + 3; i++)
        enqueue(i, 1);
    EXPECT_EQ(counters.drops[SL_DROP_VERIFY_QUEUE_FULL], 3u);
    ASSERT_EQ(sl_checker_start(&checker), 0);
    for (uint32_t i = 0; i < RING_SIZE; i++)
        EXPECT_EQ(dequeue().header.probe, i);
}

TEST_F(SignatureChecker, StopsWithUnconsumedOutput)
{
    ASSERT_EQ(sl_checker_start(&checker), 0);
    for (uint32_t i = 0; i < 4 * RING_SIZE; i++)
        enqueue(i, 1);
    sl_checker_stop(&checker);
}
} // namespace
