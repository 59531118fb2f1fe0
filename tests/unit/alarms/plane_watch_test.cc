// SPDX-License-Identifier: BSD-3-Clause
#include "ports/management/alarms/plane_watch.h"

#include "tests/unit/captured_log.h"

namespace
{
using PlaneWatch = CapturedLog;

sl_member_info member(uint64_t id)
{
    const uint8_t address[4] = {10, 1, 0, (uint8_t)id};
    sl_member_info m = {};
    m.id = id;
    m.word = sl_word(1, 0, id <= 20 ? SL_LEFT : SL_ALIVE);
    m.second = sl_endpoint_v4(address, 7947);
    m.paths[0] = SL_PATH_UP;
    m.paths[1] = SL_PATH_NONE;
    return m;
}

TEST_F(PlaneWatch, DepartedMembersDoNotHideAddressFamilyMismatch)
{
    sl_alarms alarms = {};
    sl_node_access node = {};
    node.members = [](void *, uint64_t after_id, sl_member_info *out, uint32_t count) {
        uint32_t found = 0;
        while (found < count && after_id < 23)
            out[found++] = member(++after_id);
        return (int)found;
    };
    const sl_member_info self = member(99);
    sl_plane_watch_poll(&alarms, &node, &self);
    EXPECT_EQ(alarms.count, 1u);
}
} // namespace
