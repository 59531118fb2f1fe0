/* SPDX-License-Identifier: BSD-3-Clause */
/* TSan test: the engine replaces and erases entries while another thread looks up and scans. */
#include <algorithm>
#include <thread>

#include "tests/unit/gossip/tables/contents_fixture.h"
#include "tests/unit/rcu_race.h"

namespace
{
/* Entries with an even number always exist. */
class ContentsRace : public ContentsFixture
{
  protected:
    static constexpr uint64_t KEYS = 64;

    static uint64_t id_of(uint64_t number)
    {
        return 1 + number * (UINT64_MAX / KEYS);
    }

    void read()
    {
        rcu_race::Reader reader;
        for (; !has_ended; scans++) {
            const std::vector<uint64_t> ids = scan_ids(0, UINT64_MAX);
            for (uint64_t number = 0; number < KEYS; number += 2) {
                const sl_table_entry *entry = sl_contents_find(&contents, id_of(number));
                errors += entry == nullptr || entry->text[entry->value_bytes] != entry->text[0] ||
                          std::count(ids.begin(), ids.end(), id_of(number)) != 1;
            }
            rcu_race::quiescent_state();
        }
    }

    std::atomic<bool> has_ended{false};
    std::atomic<uint64_t> scans{0}, errors{0};
};

TEST_F(ContentsRace, ReaderFindsEveryLastingEntryIntact)
{
    rcu_race::Writer writer;
    create(KEYS / 2, KEYS * 256, rcu_race::retire);
    for (uint64_t number = 0; number < KEYS; number++)
        ASSERT_EQ(put(id_of(number), "k"), 0);
    std::thread reader([this] { read(); });
    for (uint64_t round = 0; round < 100000 || scans < 100; round++) {
        const uint64_t number = round * 7 % KEYS;
        if (number % 2 == 1 && round % 3 == 0)
            sl_contents_erase(&contents, id_of(number));
        else
            (void)put(id_of(number), std::string(1 + round % 200, (char)round));
        rcu_race::quiescent_state();
    }
    has_ended = true;
    reader.join();
    EXPECT_EQ(errors, 0u);
}
} // namespace
