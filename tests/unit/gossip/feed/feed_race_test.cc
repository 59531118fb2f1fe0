// SPDX-License-Identifier: BSD-3-Clause
// TSan tests: the engine thread runs concurrently with event readers and a command submitter.
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <thread>
#include <vector>

#include "lib/engine/command_ring.h"
#include "tests/unit/gossip/feed/feed_fixture.h"

namespace
{

constexpr unsigned READERS = 3;

// The writer never waits. It keeps adding events until all readers have finished.
TEST(FeedRace, ReadersSeeNoTornEventsAndCountLosses)
{
    FeedMemory memory(9); // a few events, so that the writer overtakes readers all the time
    std::atomic<unsigned> done{0};
    std::atomic<uint64_t> torn{0}, wrong{0}, lost{0};
    std::vector<std::thread> readers;
    for (unsigned r = 0; r < READERS; r++) {
        readers.emplace_back([&] {
            sl_event_cursor cursor = {};
            for (uint64_t seen = 0, before = 0; seen < 5000;) {
                sl_feed_event e;
                if (!sl_feed_next(memory.feed, &cursor, &e))
                    continue;
                seen++;
                lost += cursor.lost;
                wrong += e.sequence != before + cursor.lost + 1;
                before = e.sequence;
                torn += e.id != e.sequence || e.word != e.sequence || e.accuser_id != e.sequence;
            }
            done++;
        });
    }
    for (uint64_t i = 1; done < READERS; i++) {
        sl_event event = {};
        event.id = event.word = event.accuser_id = i;
        event.text = i % 2 ? "a" : "a-name-that-is-much-longer";
        sl_feed_add(memory.feed, &event, i);
    }
    for (std::thread &reader : readers)
        reader.join();
    EXPECT_EQ(torn, 0u);
    EXPECT_EQ(wrong, 0u);
    EXPECT_GT(lost, 0u) << "nobody was too slow: the test shows nothing";
}

int sum(struct sl_engine *, uint64_t, const void *arguments, uint32_t)
{
    const uint64_t *numbers = static_cast<const uint64_t *>(arguments);
    return (int)(numbers[0] + numbers[1]);
}

TEST(CommandRace, EachCommandHasItsOwnResultAndNoWakeIsMissed)
{
    constexpr int COMMANDS = 20000;
    struct Submitter {
        uint64_t delivered = 0, wrong = 0;
        std::atomic<bool> woken{false};
    } submitter;
    struct sl_wake wake = {
        0, [](void *context) { static_cast<Submitter *>(context)->woken = true; }, &submitter};
    std::unique_ptr<struct sl_command_ring> ring(new struct sl_command_ring());
    ring->wake = &wake;
    std::thread engine([&] {
        for (int ran = 0; ran < COMMANDS;)
            ran += sl_command_run_next(ring.get(), nullptr, 1);
    });
    for (uint64_t next = 0; submitter.delivered < COMMANDS;) {
        uint64_t numbers[2] = {next, 7};
        struct sl_command command = {sum,
                                     numbers,
                                     sizeof(numbers),
                                     [](void *context, uint64_t token, int result) {
                                         Submitter *s = static_cast<Submitter *>(context);
                                         s->wrong +=
                                             (uint64_t)result != token + 7 || token != s->delivered;
                                         s->delivered++;
                                     },
                                     &submitter,
                                     next};
        if (next < COMMANDS && sl_command_submit(ring.get(), &command) == 0) {
            next++;
            continue;
        }
        uint64_t before = submitter.delivered;
        submitter.woken = false;
        sl_wake_arm(&wake);
        sl_command_deliver_results(ring.get());
        while (submitter.delivered == before && !submitter.woken)
            std::this_thread::yield();
    }
    engine.join();
    EXPECT_EQ(submitter.wrong, 0u);
}

} // namespace
