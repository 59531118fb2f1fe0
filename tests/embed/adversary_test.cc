/* SPDX-License-Identifier: BSD-3-Clause */
/* A compromised member bypasses its local checks, so receivers must enforce the limits. */
#include <gtest/gtest.h>

#include "lib/gossip/items/items_state.h"
#include "lib/libstarling/embedded.h"
#include "tests/embed/network.h"

namespace
{

TEST(EmbeddedAdversary, OversizedUserEventIsDroppedAndCounted)
{
    for (size_t bytes : {512u, 513u, 560u, 1022u}) {
        Network network;
        auto hosts = Cluster(network, 2);
        sl_engine *adversary = hosts[0]->node->engine, *other = hosts[1]->node->engine;
        sl_items *events = sl_items_get_store(adversary, SL_STORE_EVENTS);
        events->config.changed = [](sl_engine *, sl_items *, const sl_items_change *) {};
        const std::string text = std::string(12, '\0') + "\1e" + std::string(bytes, 'p');
        sl_state_record r = {};
        r.originator_id = adversary->self_id;
        r.word = sl_items_next_version(adversary, events) << SL_ITEM_STATUS_BITS;
        r.has_ttl = true;
        r.left_ms = SL_USER_EVENT_RETENTION_NS / 1000000;
        r.text = text.data();
        r.key_bytes = 12;
        r.value_bytes = (uint16_t)(text.size() - r.key_bytes);
        r.id = sl_item_id(&adversary->cluster, r.originator_id, r.text, r.key_bytes);
        ASSERT_EQ(sl_items_set_local(adversary, events, &r), 0);
        network.Run(3000);

        const unsigned accepted = bytes <= SL_USER_EVENT_BYTES_MAX;
        EXPECT_EQ(hosts[1]->Count(SL_EVENT_USER, "a"), accepted) << bytes;
        EXPECT_EQ(other->stores[SL_STORE_EVENTS]->totals.item_count, accepted) << bytes;
        EXPECT_EQ(other->counters.drops[SL_DROP_RECORD_MALFORMED] == 0, accepted) << bytes;
    }
}

} // namespace
