// SPDX-License-Identifier: BSD-3-Clause
// Which addresses of the seeds' names decide a node's own address.
#include "dataplane/options/machine_address.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

namespace
{

sl_endpoint at(uint8_t first, uint8_t last)
{
    const uint8_t ip[4] = {first, 0, 0, last};
    return sl_endpoint_v4(ip, 7947);
}

class SeedPlaces : public ::testing::Test
{
  protected:
    // Returns the IPv4 place of the configured name "seed" after a lookup of `name`.
    sl_seed_place after(const char *name, const std::vector<sl_endpoint> &found)
    {
        sl_seed_state state = {};
        options_->seed_count = 1;
        strcpy(options_->seeds[0], "seed");
        strcpy(state.text, name);
        state.v4 = state.count = (uint32_t)found.size();
        std::copy(found.begin(), found.end(), state.found);
        sl_machine_address_note_seeds(&places_, options_.get(), &state, 1);
        return places_.of[0][0];
    }

    std::unique_ptr<sl_options> options_{new sl_options()};
    sl_seed_places places_ = {};
};

TEST_F(SeedPlaces, DoNotDependOnTheOrderOfTheAnswer)
{
    EXPECT_EQ(after("seed", {at(10, 1), at(10, 2)}).at.ip[15], 1);
    EXPECT_EQ(after("seed", {at(10, 2), at(10, 1)}).at.ip[15], 1);
    EXPECT_FALSE(places_.of[0][1].exists);
}

TEST_F(SeedPlaces, AreNoLoopbackAddresses)
{
    EXPECT_FALSE(after("seed", {at(127, 1)}).exists);
    EXPECT_EQ(after("seed", {at(127, 1), at(192, 2)}).at.ip[15], 2);
}

// `starling join` replaces the resolver's seeds, and must not move the node.
TEST_F(SeedPlaces, StayWhileTheNameIsNotResolvedOrOthersAre)
{
    after("seed", {at(10, 1)});
    EXPECT_EQ(after("seed", {}).at.ip[15], 1);
    EXPECT_EQ(after("other", {at(10, 2)}).at.ip[15], 1);
}

} // namespace
