// SPDX-License-Identifier: BSD-3-Clause
// Nodes that learned of a suspicion through gossip stagger their final probes.
#include <algorithm>

#include "tests/unit/single_engine.h"

namespace
{

using namespace single_engine;

class FinalProbeJitter : public SingleEngine
{
  protected:
    // Returns the delay before this viewer's final probe of a member that another node accuses.
    uint64_t probe_delay_ns(uint64_t viewer_id)
    {
        e->self_id = viewer_id;
        uint32_t slot = sl_view_find(sl_engine_view(e), id_of(7), nullptr);
        sl_suspicion_handle_accusation(e, slot, sl_word_with_status(kWord, SL_SUSPECT),
                                       {id_of(9), nullptr, true});
        uint32_t entry = sl_slot_map_find(&e->detect->suspicion_map, slot);
        EXPECT_NE(entry, SL_ENTRY_NONE);
        uint64_t at_ns = e->detect->suspicions[entry].timer.deadline_ns - e->now_ns;
        sl_suspicion_observe(e, slot, 0, 0);
        return at_ns;
    }
};

TEST_F(FinalProbeJitter, ThousandNodesDoNotProbeSuspectAtSameTime)
{
    create();
    preload(1000);
    std::vector<uint64_t> delays;
    for (uint32_t viewer = 10; viewer < 1000; viewer++)
        delays.push_back(probe_delay_ns(id_of(viewer)));
    std::sort(delays.begin(), delays.end());
    uint64_t max_per_second = 0;
    for (size_t i = 0; i < delays.size(); i++) {
        auto after = std::upper_bound(delays.begin(), delays.end(), delays[i] + kS);
        max_per_second = std::max(max_per_second, (uint64_t)(after - delays.begin()) - i);
    }
    EXPECT_LE(max_per_second, 40u) << "20 on average";
    EXPECT_LE(delays.front(), 2 * config.suspicion_max_ns + config.dissemination_ns + kS)
        << "among many nodes, one begins soon";
}

} // namespace
