// SPDX-License-Identifier: BSD-3-Clause
// Every bound of lib/host/limits.h: the bound itself is accepted; anything more is refused and
// changes nothing.
#include <fstream>
#include <regex>
#include <set>

#include "lib/gossip/feed/watch.h"
#include "lib/host/kv_state.h"
#include "lib/host/service.h"
#include "lib/host/tags.h"
#include "lib/host/user_event.h"
#include "tests/unit/fastpath/fast_fixture.h"
#include "tests/unit/gossip/detect/probe_fixture.h"

extern "C" {
#include "lib/wire/identity.h"
#include "tests/unit/test_paths.h"
}

namespace
{

struct Outcome {
    uint64_t accepted;
    bool rejected; // the excess was reported as rejected or deferred
};

struct Bound {
    const char *name;
    uint64_t bound;
    Outcome (*offer)(uint64_t count);
    bool is_minimum = false; // the bound is a minimum
};

// ---- lengths and options

Outcome offer_text(uint64_t bytes, uint8_t sl_identity::*length, uint64_t limit)
{
    std::string text(bytes, 'x');
    sl_identity identity = {};
    identity.v4 = Cluster::address_of(1);
    identity.name = identity.zone = text.data();
    identity.name_bytes = 1;
    identity.*length = (uint8_t)bytes;
    bool fits = sl_identity_is_encodable(&identity);
    return {fits ? bytes : limit, !fits};
}

// Sets a tag whose text form is `bytes` long.
Outcome offer_tags(uint64_t bytes)
{
    Cluster cluster;
    ClusterNode &n = cluster.start(1, {1});
    struct sl_kv_write write = {};
    write.key_bytes = 5;
    write.value_bytes = (uint16_t)(bytes - 2);
    memcpy(write.bytes, "tag/k", 5);
    memset(write.bytes + 5, 'v', write.value_bytes);
    EXPECT_EQ(sl_kv_set(n.engine, cluster.now(), &write, sizeof(write)), 0);
    char text[SL_TAGS_BYTES_MAX + 1];
    bool fits = sl_member_read_tags(n.engine, sl_engine_self_id(n.engine), 0, text);
    return {fits ? strlen(text) : SL_TAGS_BYTES_MAX, !fits};
}

Outcome offer_option(uint64_t value, uint32_t sl_config::*option, uint64_t bound)
{
    sl_config c;
    char errbuf[256] = "";
    EXPECT_EQ(sl_profile_load(&c, "lan"), 0);
    strcpy(c.cluster_name, "test");
    strcpy(c.name, "n1");
    c.v4 = Cluster::address_of(1);
    c.max_kv_bytes = UINT32_MAX; // enough for the maximum number of keys
    c.*option = (uint32_t)value;
    bool good = sl_config_check(&c, errbuf, sizeof(errbuf)) == 0;
    EXPECT_EQ(good, *errbuf == '\0') << errbuf;
    return {good ? value : bound, !good};
}

// ---- table capacities

// One engine and members that it knows.
struct Node : Cluster {
    std::unique_ptr<Puppet> sender;
    ClusterNode *node;

    explicit Node(uint32_t members = 0)
    {
        Cluster::configure = [](sl_config &c) {
            c.probe_period_ns = 3600 * kS;
            c.bandwidth_limit = c.join_bandwidth_limit = c.seed_bandwidth_limit = 1u << 30;
        };
        node = &start(1, {1});
        sender = std::make_unique<Puppet>(*this, 200, "sender");
        sender->introduce(*node);
        for (uint32_t i = 0; i < members; i++)
            sender->gossip(*node, {sender->alive(name(i), sl_word(1000, 0, SL_ALIVE), 2 + (int)i)});
        node->step(nullptr);
    }
    static std::string name(uint64_t i)
    {
        return "member-" + std::to_string(i);
    }
    uint32_t slot(uint64_t i)
    {
        return sl_view_find(sl_engine_view(node->engine), sender->id_of(name(i)), nullptr);
    }
};

Outcome offer_seeds(uint64_t count)
{
    Node n;
    std::vector<sl_endpoint> seeds(count, Cluster::address_of(9));
    uint32_t before = n.node->engine->sync->contacts.seed_count;
    int error = sl_engine_join(n.node->engine, n.now(), seeds.data(), (uint32_t)count);
    uint32_t held = n.node->engine->sync->contacts.seed_count;
    EXPECT_EQ(held, error == 0 ? count : before);
    return {error == 0 ? held : SL_SEEDS_MAX, error != 0};
}

Outcome offer_former(uint64_t count)
{
    Node n(0);
    std::vector<sl_endpoint> members;
    for (uint64_t i = 0; i < count; i++)
        members.push_back(Cluster::address_of(100 + (int)i));
    int error = sl_engine_add_former_peers(n.node->engine, n.now(), members.data(),
                                           (uint32_t)(members.size() * sizeof(sl_endpoint)));
    return {error == 0 ? sl_contacts_count_saved(&n.node->engine->sync->contacts)
                       : SL_FORMER_PEERS_MAX,
            error != 0};
}

Outcome offer_probes(uint64_t count)
{
    Node n((uint32_t)count);
    sl_engine *e = n.node->engine;
    uint64_t started = 0;
    for (uint64_t i = 0; i < count; i++)
        sl_view_mark_validated(e->view, n.slot(i));
    for (uint64_t i = 0; i < count; i++)
        started +=
            sl_probe_start(e, n.slot(i), SL_PROBE_ROUND, sl_view_slot_word(e->view, n.slot(i)));
    EXPECT_EQ((uint64_t)__builtin_popcountll(e->detect->probes_used), started);
    return {started, started < count};
}

Outcome offer_accusers(uint64_t count)
{
    Node n(1);
    sl_engine *e = n.node->engine;
    for (uint64_t i = 0; i < count; i++)
        sl_suspicion_handle_accusation(e, n.slot(0), sl_word(1000, 0, SL_SUSPECT),
                                       {1000ull + i, nullptr, true});
    uint64_t confirmations = e->stats.confirmations;
    uint32_t entry = sl_slot_map_find(&e->detect->suspicion_map, n.slot(0));
    EXPECT_EQ(confirmations + 1, e->detect->suspicions[entry].accuser_count);
    return {e->detect->suspicions[entry].accuser_count, confirmations + 1 < count};
}

Outcome offer_zones(uint64_t count)
{
    sl_zones zones = {};
    std::vector<uint8_t> memory(1 << 20);
    sl_arena arena = {(uint8_t *)(((uintptr_t)memory.data() + 63) & ~(uintptr_t)63),
                      memory.size() - 64, 0};
    sl_zones_create(&zones, &arena, 130000);
    bool refused = false;
    for (uint32_t i = 1; i < count; i++) { // "default" is the first
        uint32_t zone = sl_zones_find_or_add(&zones, 1000 + i);
        refused |= zone == SL_ZONE_NONE;
        if (zone != SL_ZONE_NONE)
            sl_zones_assign_member(&zones, i, zone);
    }
    return {zones.count, refused};
}

uint64_t put_transitive(sl_engine *e, uint64_t id, size_t bytes)
{
    std::vector<uint8_t> record(bytes);
    record[0] = SL_RECORD_TRANSITIVE + 1; // an unknown type
    sl_be64_store(&record[4], id);
    sl_be64_store(&record[12], 1);
    sl_transitives_merge(e, record.data(), (uint32_t)bytes);
    return sl_engine_counters(e)->drops[SL_DROP_TRANSITIVE_REJECTED];
}

Outcome offer_transitives(uint64_t count)
{
    Node n;
    uint64_t refused = 0;
    for (uint64_t i = 1; i <= count; i++)
        refused = put_transitive(n.node->engine, i, SL_RECORD_PREFIX_BYTES);
    return {n.node->engine->gossip->transitives.count, refused > 0};
}

Outcome offer_transitive_bytes(uint64_t bytes)
{
    Node n;
    bool refused = put_transitive(n.node->engine, 1, bytes) > 0;
    EXPECT_EQ(n.node->engine->gossip->transitives.count, refused ? 0u : 1u);
    return {refused ? SL_TRANSITIVE_BYTES_MAX : bytes, refused};
}

// ---- key-value state and user events

Outcome offer_write(uint64_t key_bytes, uint64_t value_bytes, uint64_t ttl_ns, uint64_t offered,
                    uint64_t bound)
{
    Cluster cluster;
    ClusterNode &n = cluster.start(1, {1});
    struct sl_kv_write w = {};
    w.ttl_ns = ttl_ns;
    w.key_bytes = (uint8_t)key_bytes;
    w.value_bytes = (uint16_t)value_bytes;
    memset(w.bytes, 'x', sizeof(w.bytes));
    int error = sl_kv_set(n.engine, cluster.now(), &w, sizeof(w));
    EXPECT_TRUE(error == 0 || error == -EINVAL);
    sl_kv_item item = {};
    bool held = sl_kv_get(sl_engine_kv_store(n.engine), sl_engine_self_id(n.engine), w.bytes,
                          key_bytes, cluster.now(), &item);
    EXPECT_EQ(held, error == 0);
    EXPECT_EQ(item.value_bytes, held ? value_bytes : 0);
    return {held ? offered : bound, error != 0};
}

Outcome offer_user_event(uint64_t payload_bytes)
{
    Cluster cluster;
    ClusterNode &n = cluster.start(1, {1});
    std::vector<uint8_t> memory(sizeof(sl_user_event) + 8, 'x');
    auto *event = (sl_user_event *)memory.data();
    event->name_bytes = 1;
    event->payload_bytes = (uint16_t)payload_bytes;
    int error = sl_user_event_send(n.engine, cluster.now(), event, (uint32_t)sizeof(sl_user_event));
    EXPECT_TRUE(error == 0 || error == -EINVAL);
    uint32_t held = n.engine->stores[SL_STORE_EVENTS]->totals.item_count;
    EXPECT_EQ(held, error == 0 ? 1u : 0u);
    return {error == 0 ? payload_bytes : SL_USER_EVENT_BYTES_MAX, error != 0};
}

Outcome offer_maintenance(uint64_t for_ns)
{
    Cluster cluster;
    ClusterNode &n = cluster.start(1, {1});
    sl_service_command command = {for_ns, SL_SERVICE_MAINTENANCE, 0};
    int error = sl_service_announce(n.engine, cluster.now(), &command, sizeof(command));
    EXPECT_TRUE(error == 0 || error == -EINVAL);
    EXPECT_EQ(sl_service_get_state(n.engine, sl_engine_self_id(n.engine)),
              error == 0 ? SL_SERVICE_MAINTENANCE : SL_SERVICE_SERVING);
    return {error == 0 ? for_ns : SL_MAINTENANCE_NS_MAX, error != 0};
}

Outcome offer_watches(uint64_t count)
{
    sl_watches watches = {};
    std::vector<sl_watch> all(count);
    uint64_t opened = 0;
    for (sl_watch &watch : all)
        opened += sl_watch_open(&watches, &watch);
    return {opened, opened < count};
}

// ---- per-frame and per-step limits

struct Fast : fast_test::FastPath {
    Fast()
    {
        SetUp();
        fast.frame_bytes = fast.pmtu_bytes_min = SL_FRAME_BYTES_MAX;
        input_bytes.reset(new uint8_t[sl_input_bytes(SL_FRAME_BYTES_MAX)]);
        input = (sl_input *)input_bytes.get();
    }
    void TestBody() override
    {
    }
};

Outcome offer_zone_reports(uint64_t count)
{
    Fast f;
    fast_test::Bytes frame = f.gossip();
    for (uint64_t i = 0; i < count; i++)
        frame = fast_test::operator+(frame, fast_test::zone_report(1000 + i));
    EXPECT_EQ(f.run(frame), SL_VERDICT_DONE);
    uint64_t accepted = f.input->records_bytes / SL_RECORD_ZONE_REPORT_BYTES;
    return {accepted, accepted < count};
}

Outcome offer_records(uint64_t count)
{
    Fast f;
    fast_test::Bytes frame = f.gossip();
    for (uint32_t i = 0; i < count; i++) {
        f.add(1000 + i, fast_test::word(1, SL_ALIVE), 100 + i);
        frame = fast_test::operator+(frame, fast_test::left(1000 + i, fast_test::word(1, SL_LEFT)));
    }
    EXPECT_EQ(f.run(frame), SL_VERDICT_DONE);
    EXPECT_EQ(f.input->record_count + f.counters.drops[SL_DROP_TOO_MANY_RECORDS], count);
    return {f.input->record_count, f.counters.drops[SL_DROP_TOO_MANY_RECORDS] > 0};
}

Outcome offer_timers(uint64_t count)
{
    Node n;
    sl_engine *e = n.node->engine;
    for (uint32_t i = e->timers.count; i > 0; i--)
        sl_timer_cancel(&e->timers, e->timers.heap[i - 1].timer);
    for (uint64_t i = 0; i < count; i++)
        sl_timer_set(&e->timers, &e->detect->suspicions[i].timer, n.now());
    sl_step step = sl_engine_step(e, n.now(), nullptr);
    uint64_t left = 0;
    for (uint32_t i = 0; i < e->timers.count; i++)
        left += e->timers.heap[i].deadline_ns <= n.now();
    return {count - left, step.more};
}

const Bound bounds[] = {
    {"SL_NAME_BYTES_MAX", SL_NAME_BYTES_MAX,
     [](uint64_t n) { return offer_text(n, &sl_identity::name_bytes, SL_NAME_BYTES_MAX); }},
    {"SL_ZONE_BYTES_MAX", SL_ZONE_BYTES_MAX,
     [](uint64_t n) { return offer_text(n, &sl_identity::zone_bytes, SL_ZONE_BYTES_MAX); }},
    {"SL_TAGS_BYTES_MAX", SL_TAGS_BYTES_MAX, offer_tags},
    {"SL_FRAME_BYTES_MIN", SL_FRAME_BYTES_MIN,
     [](uint64_t n) { return offer_option(n, &sl_config::frame_bytes, SL_FRAME_BYTES_MIN); }, true},
    {"SL_FRAME_BYTES_MAX", SL_FRAME_BYTES_MAX,
     [](uint64_t n) { return offer_option(n, &sl_config::frame_bytes, SL_FRAME_BYTES_MAX); }},
    {"SL_MEMBERS_MAX", SL_MEMBERS_MAX,
     [](uint64_t n) { return offer_option(n, &sl_config::max_members, SL_MEMBERS_MAX); }},
    {"SL_FANOUT_MAX", SL_FANOUT_MAX,
     [](uint64_t n) { return offer_option(n, &sl_config::gossip_fanout, SL_FANOUT_MAX); }},
    {"SL_HELPERS_MAX", SL_HELPERS_MAX,
     [](uint64_t n) { return offer_option(n, &sl_config::probe_helpers, SL_HELPERS_MAX); }},
    {"SL_TRIES_MAX", SL_TRIES_MAX,
     [](uint64_t n) { return offer_option(n, &sl_config::probe_tries, SL_TRIES_MAX); }},
    {"SL_LOAD_PERCENT_MIN", SL_LOAD_PERCENT_MIN,
     [](uint64_t n) {
         return offer_option(n, &sl_config::table_load_percent, SL_LOAD_PERCENT_MIN);
     },
     true},
    {"SL_KEYS_MAX", SL_KEYS_MAX,
     [](uint64_t n) { return offer_option(n, &sl_config::max_kv_keys, SL_KEYS_MAX); }},
    {"SL_POLICIES_MAX", SL_POLICIES_MAX,
     [](uint64_t n) { return offer_option(n, &sl_config::max_policy_records, SL_POLICIES_MAX); }},
    {"SL_KEY_BYTES_MAX", SL_KEY_BYTES_MAX,
     [](uint64_t n) { return offer_write(n, 1, 0, n, SL_KEY_BYTES_MAX); }},
    {"SL_VALUE_BYTES_MAX", SL_VALUE_BYTES_MAX,
     [](uint64_t n) { return offer_write(1, n, 0, n, SL_VALUE_BYTES_MAX); }},
    {"SL_KV_TTL_NS_MAX", SL_KV_TTL_NS_MAX,
     [](uint64_t n) { return offer_write(1, 1, n, n, SL_KV_TTL_NS_MAX); }},
    {"SL_USER_EVENT_BYTES_MAX", SL_USER_EVENT_BYTES_MAX, offer_user_event},
    {"SL_MAINTENANCE_NS_MAX", SL_MAINTENANCE_NS_MAX, offer_maintenance},
    {"SL_WATCHES_MAX", SL_WATCHES_MAX, offer_watches},
    {"SL_SEEDS_MAX", SL_SEEDS_MAX, offer_seeds},
    {"SL_FORMER_PEERS_MAX", SL_FORMER_PEERS_MAX, offer_former},
    {"SL_PROBES_MAX", SL_PROBES_MAX, offer_probes},
    {"SL_ACCUSERS_MAX", SL_ACCUSERS_MAX, offer_accusers},
    {"SL_ZONES_MAX", SL_ZONES_MAX, offer_zones},
    {"SL_TRANSITIVES_MAX", SL_TRANSITIVES_MAX, offer_transitives},
    {"SL_TRANSITIVE_BYTES_MAX", SL_TRANSITIVE_BYTES_MAX, offer_transitive_bytes},
    {"SL_ZONE_REPORTS_MAX", SL_ZONE_REPORTS_MAX, offer_zone_reports},
    {"SL_STEP_RECORDS_MAX", SL_STEP_RECORDS_MAX, offer_records},
    {"SL_STEP_TIMERS_MAX", SL_STEP_TIMERS_MAX, offer_timers},
};

class Limits : public ::testing::TestWithParam<Bound>
{
};

TEST_P(Limits, ValueAtLimitIsAccepted)
{
    const Bound &b = GetParam();
    Outcome at = b.offer(b.bound);
    EXPECT_EQ(at.accepted, b.bound);
    EXPECT_FALSE(at.rejected);
}

TEST_P(Limits, ValueBeyondLimitIsRejectedAndReported)
{
    const Bound &b = GetParam();
    for (uint64_t past : {1u, 3u}) {
        Outcome over = b.offer(b.is_minimum ? b.bound - past : b.bound + past);
        EXPECT_EQ(over.accepted, b.bound) << past;
        EXPECT_TRUE(over.rejected) << past;
    }
}

INSTANTIATE_TEST_SUITE_P(Each, Limits, ::testing::ValuesIn(bounds),
                         [](const auto &info) { return std::string(info.param.name); });

// Constants that the table above omits: defaults, and limits that have a dedicated test.
const std::set<std::string> elsewhere = {
    "SL_UDP_PORT",
    "SL_FRAME_BYTES",
    "SL_MEMBERS_DEFAULT",
    "SL_LARGE_TABLE_MEMBERS",
    "SL_STEP_RECLAIM_MAX",        // EngineHousekeeping.StepFreesBoundedNumberOfRetiredRecords
    "SL_CELL_PROBE_MAX",          // View.CollidingMembersOverflowAndAreListedInOrder
    "SL_WORKERS_MAX",             // Options.RejectsTooManyWorkers
    "SL_OWNER_REQUESTERS_MAX",    // VipLease.FullVoterIgnoresNewRequestersUntilVotesExpire
    "SL_OWNER_VOTES_MAX",         // VipLease.FullVoterIgnoresNewRequestersUntilVotesExpire
    "SL_FASTPROBE_MAX",           // Options.RejectsTooManyFastProbeMembers
    "SL_FASTPROBE_TAG_BYTES_MAX", // Options.RejectsTooManyFastProbeMembers
    "SL_UNVALIDATED_SHARE",       // Admission.UnvalidatedSenderFillsLimitedShareOfTable
    "SL_PROVISIONAL_SHARE",       // Admission.ValidatedSenderHasLargerButLimitedShare
    "SL_NEWCOMERS_LIMIT_MIN",     // Admission.AdmitsAtMostQuarterOfTablePerSecond
    "SL_NEWCOMERS_SHARE",         // Admission.AdmitsAtMostQuarterOfTablePerSecond
    "SL_PROVISIONAL_LIMIT_MIN",   // Admission.SmallTableStillAdmitsAFewProvisionalMembers
    "SL_TRANSITIVE_SHARE",        // TransitiveRecords.UseBoundedShareOfBandwidth
    "SL_RUMOR_BLOCK_BYTES",       // SingleEngine.RumorBlockIsFilledToSizeLimit
    "SL_USER_EVENT_RETENTION_NS", // UserEvents.AreDeliveredAfterPartitionShorterThanRetention
    "SL_LEAVE_NS_MAX",            // LogStream.SlowReaderHoldsLeaveUpForLimitedTime
};

TEST(LimitsHeader, EveryDefinedLimitHasATest)
{
    std::set<std::string> tested = elsewhere;
    for (const Bound &b : bounds)
        tested.insert(b.name);
    std::ifstream page(SL_SOURCE_ROOT "/lib/host/limits.h");
    ASSERT_TRUE(page.is_open());
    std::string line;
    std::smatch match;
    while (std::getline(page, line)) {
        if (std::regex_search(line, match, std::regex("^#define (SL_\\w+)"))) {
            EXPECT_EQ(tested.count(match[1]), 1u) << match[1] << " has no row in limits_test.cc";
        }
    }
}

} // namespace
