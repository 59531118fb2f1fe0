// SPDX-License-Identifier: BSD-3-Clause
// How `starling top` shows a node's answers, without a terminal.
#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "lib/host/word.h"
#include "ports/programs/cli/top/roster.h"
#include "ports/programs/cli/top/summary.h"
#include "ports/programs/cli/top/view.h"

#define NCURSES_NOMACROS /* such as clear and move */
#include <curses.h>

namespace
{

constexpr uint64_t SECOND = 1000000000;

sl_member_info member(uint64_t id, const std::string &name, uint8_t status,
                      const std::string &zone = "z")
{
    sl_member_info m = {};
    m.id = id;
    m.word = sl_word(1000 + id, 0, (enum sl_status)status);
    m.status = status;
    snprintf(m.name, sizeof(m.name), "%s", name.c_str());
    snprintf(m.zone, sizeof(m.zone), "%s", zone.c_str());
    return m;
}

class Top : public testing::Test
{
  protected:
    ~Top() override
    {
        for (const sl_top_slice &slice : node_->roster.slices)
            free(slice.entries);
        for (json_t *list : node_->lists)
            json_decref(list);
    }

    void read(std::vector<sl_member_info> members, uint64_t now_ns, size_t slice = 0)
    {
        sl_member_list list = {};
        list.all = members.data();
        list.count = members.size();
        list.slices[slice] = true;
        ASSERT_EQ(sl_top_roster_update(&node_->roster, &list, &node_->events, now_ns), 0);
    }

    void add_status_event(uint64_t id, uint8_t from, uint8_t to, uint64_t time_ns)
    {
        sl_feed_event event = {};
        event.id = id;
        event.previous_word = from != UINT8_MAX ? sl_word(1, 0, (enum sl_status)from) : 0;
        event.word = sl_word(1, 0, (enum sl_status)to);
        event.time_ns = time_ns;
        json_auto_t *json = sl_event_to_json(&event, 1);
        sl_top_events_add(&node_->events, json);
    }

    uint64_t since_s(size_t member) const
    {
        return node_->roster.slices[0].entries[member].since_ns / SECOND;
    }

    std::string names(sl_top_column order, const char *filter = "") const
    {
        std::vector<sl_top_row> rows(node_->roster.count + 1);
        std::string all;
        rows.resize(
            sl_top_roster_select_rows(&node_->roster, filter, order, rows.size(), rows.data()));
        for (const sl_top_row &row : rows)
            all += std::string(all.empty() ? "" : " ") + row.member->name;
        return all;
    }

    std::unique_ptr<sl_top_node> node_{new sl_top_node()};
};

TEST_F(Top, StatusAgeComesFromEvent)
{
    add_status_event(2, SL_SUSPECT, SL_DEAD, 5000 * SECOND);
    read({member(1, "n1", SL_ALIVE), member(2, "n2", SL_DEAD), member(3, "n3", SL_LEFT)},
         9000 * SECOND);
    EXPECT_EQ(since_s(0), 1001u) << "the start of a member that never changed";
    EXPECT_EQ(since_s(1), 5000u);
    EXPECT_EQ(since_s(2), 0u) << "nobody remembers it";
}

TEST_F(Top, StatusAgeFallsBackToPollTime)
{
    add_status_event(1, SL_SUSPECT, SL_DEAD, 5000 * SECOND);
    add_status_event(1, SL_DEAD, SL_ALIVE, 6000 * SECOND);
    read({member(1, "n1", SL_ALIVE)}, 7000 * SECOND);
    EXPECT_EQ(since_s(0), 6000u);
    read({member(1, "n1", SL_DEAD)}, 8000 * SECOND);
    EXPECT_EQ(since_s(0), 8000u);
    read({member(1, "n1", SL_DEAD)}, 9000 * SECOND);
    EXPECT_EQ(since_s(0), 8000u);
}

TEST_F(Top, PartialMemberListReplacesOnlyItsIdRanges)
{
    read({member(1, "a", SL_ALIVE), member(2, "b", SL_ALIVE)}, SECOND);
    read({member(UINT64_MAX, "z", SL_ALIVE)}, SECOND, SL_SLICES - 1);
    read({member(2, "b", SL_ALIVE)}, SECOND);
    EXPECT_EQ(names(SL_TOP_NAME), "b z");
    read({}, SECOND);
    EXPECT_EQ(names(SL_TOP_NAME), "z");
}

TEST_F(Top, PartialSortOrdersRequestedNumberOfRows)
{
    std::vector<sl_member_info> members;
    for (uint64_t i = 1; i <= 500; i++)
        members.push_back(member(i, std::to_string(1000 + i * 137 % 500), SL_ALIVE));
    read(members, SECOND);
    std::vector<sl_top_row> rows(500);
    for (size_t wanted : {1u, 7u, 250u, 499u}) {
        ASSERT_EQ(sl_top_roster_select_rows(&node_->roster, "", SL_TOP_NAME, wanted, rows.data()),
                  500u);
        for (size_t i = 0; i < wanted; i++)
            ASSERT_EQ(rows[i].member->name, std::to_string(1000 + i));
    }
}

TEST_F(Top, UnhealthyMembersSortFirst)
{
    sl_member_info far = member(4, "far", SL_ALIVE);
    far.status = SL_STATUS_UNREACHABLE;
    read({member(1, "new", SL_ALIVE), member(2, "dead", SL_DEAD), member(3, "left", SL_LEFT), far,
          member(5, "newest", SL_ALIVE), member(6, "suspect", SL_SUSPECT)},
         SECOND);
    EXPECT_EQ(names(SL_TOP_STATUS), "suspect far dead left newest new");
    EXPECT_EQ(names(SL_TOP_NAME), "dead far left new newest suspect");
}

TEST_F(Top, FilterMatchesNameZoneStatusAndTagsIgnoringCase)
{
    sl_member_info tagged = member(3, "c", SL_ALIVE);
    snprintf(tagged.tags, sizeof(tagged.tags), "role=cache");
    read({member(1, "Edge-1", SL_ALIVE), member(2, "b", SL_DEAD, "east"), tagged}, SECOND);
    EXPECT_EQ(names(SL_TOP_NAME, "edge"), "Edge-1");
    EXPECT_EQ(names(SL_TOP_NAME, "EAST"), "b");
    EXPECT_EQ(names(SL_TOP_NAME, "dead"), "b");
    EXPECT_EQ(names(SL_TOP_NAME, "cache"), "c");
    EXPECT_EQ(names(SL_TOP_NAME, "nothing"), "");
}

TEST_F(Top, SortsByEachColumn)
{
    sl_member_info a = member(1, "a", SL_ALIVE, "y"), b = member(2, "b", SL_ALIVE, "z"),
                   c = member(3, "c", SL_ALIVE, "x");
    const uint8_t last[] = {30, 10, 20};
    for (sl_member_info *m : {&a, &b, &c}) {
        m->v4.port = 7947;
        const uint8_t ip[16] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255, 10, 0, 0, last[m->id - 1]};
        memcpy(m->v4.ip, ip, sizeof(ip));
    }
    read({a, b, c}, SECOND);
    EXPECT_EQ(names(SL_TOP_NAME), "a b c");
    EXPECT_EQ(names(SL_TOP_ZONE), "c a b");
    EXPECT_EQ(names(SL_TOP_SINCE), "c b a") << "who changed last";
    EXPECT_EQ(names(SL_TOP_ADDRESS), "b c a");
}

TEST_F(Top, PendingMembersSortBeforeAliveMembers)
{
    sl_member_info pending = member(1, "pending", SL_ALIVE);
    pending.status = SL_STATUS_PENDING;
    read({pending, member(2, "newer", SL_ALIVE), member(3, "left", SL_LEFT)}, SECOND);
    EXPECT_EQ(names(SL_TOP_STATUS), "left pending newer");
}

TEST_F(Top, OnlyTheLatestEventsAreKept)
{
    for (uint64_t i = 1; i <= SL_TOP_EVENTS + 5; i++)
        add_status_event(i, SL_ALIVE, SL_DEAD, i);
    EXPECT_EQ(sl_top_events_get_recent(&node_->events, 0)->id, SL_TOP_EVENTS + 5);
    EXPECT_EQ(sl_top_events_get_recent(&node_->events, SL_TOP_EVENTS - 1)->id, 6u);
    EXPECT_EQ(sl_top_events_get_recent(&node_->events, SL_TOP_EVENTS), nullptr);
}

class TopSummary : public Top
{
  protected:
    static void add(sl_stats_snapshot &read, const char *name, const char *item, uint64_t value)
    {
        sl_control_metric &m = read.metrics[read.count++];
        snprintf(m.name, sizeof(m.name), "%s", name);
        snprintf(m.item, sizeof(m.item), "%s", item);
        snprintf(m.help, sizeof(m.help), "%s", item);
        m.value = value;
    }

    /* Return the line with this label, or "-" if there is none. */
    std::string line(const std::string &label) const
    {
        char text[SL_TOP_LINE_BYTES];
        for (size_t i = 0; i < SL_TOP_SUMMARY_LINES; i++) {
            const char *its = sl_top_format_summary(node_.get(), i, text);
            if (its != nullptr && label == its)
                return text;
        }
        return "-";
    }
};

TEST_F(TopSummary, DropsAreSortedByTheirRates)
{
    node_->before.time_ns = SECOND;
    node_->after.time_ns = 3 * SECOND;
    for (const char *reason : {"slow", "none", "fast", "also fast"})
        add(node_->before, "drops.count", reason, 100);
    add(node_->after, "drops.count", "slow", 102);
    add(node_->after, "drops.count", "none", 100);
    add(node_->after, "drops.count", "fast", 50100);
    add(node_->after, "drops.count", "also fast", 50100);
    EXPECT_EQ(line("drops"), "fast 25.0 k/s, also fast 25.0 k/s, slow 1/s");
    node_->after = node_->before;
    node_->after.time_ns = 2 * SECOND;
    EXPECT_EQ(line("drops"), "none");
}

TEST_F(TopSummary, TrafficRateSumsAllClasses)
{
    node_->before.time_ns = SECOND;
    node_->after.time_ns = 3 * SECOND;
    for (const char *traffic : {"probe", "state"}) {
        for (const char *name : {"classes.rx_packets", "classes.rx_bytes", "classes.tx_packets"})
            add(node_->before, name, traffic, 50);
    }
    add(node_->after, "classes.rx_packets", "probe", 9050);
    add(node_->after, "classes.rx_packets", "state", 1050);
    add(node_->after, "classes.rx_bytes", "probe", 3000050);
    add(node_->after, "classes.tx_packets", "state", 19950 + 50);
    EXPECT_EQ(line("traffic"), "received 5000 packets/s, 1500.0 kB/s; sent 9975 packets/s, 0 B/s");
}

TEST_F(TopSummary, WorkerLoadIsBusyTimeFraction)
{
    node_->before.time_ns = SECOND;
    node_->after.time_ns = 3 * SECOND;
    for (const char *worker : {"0", "1"})
        add(node_->before, "workers.busy_ns", worker, 7);
    add(node_->after, "workers.busy_ns", "0", SECOND / 2 + 7);
    add(node_->after, "workers.busy_ns", "1", 2 * SECOND + 7);
    EXPECT_EQ(line("workers"), "load 0: 25.0 %, 1: 100.0 %");
}

TEST_F(TopSummary, LatencyShowsMedianAndP99)
{
    add(node_->after, "probe_rtt_ns.p50", "", 200000);
    add(node_->after, "probe_rtt_ns.p99", "", 3000000);
    add(node_->after, "convergence_lag_ns.p50", "", 40000000);
    add(node_->after, "convergence_lag_ns.p99", "", 2 * SECOND);
    EXPECT_EQ(line("latency"), "RTT 200.00 us (p99 3.00 ms); convergence 40.00 ms (p99 2.00 s)");
}

TEST_F(TopSummary, KeysShowCapacityRatesAndDelay)
{
    node_->after.time_ns = 2 * SECOND;
    add(node_->before, "state.updates", "", 10);
    add(node_->after, "state.updates", "", 30);
    add(node_->after, "state.keys", "", 5);
    add(node_->after, "state.max_keys", "", 100);
    EXPECT_EQ(line("keys"), "5/100; updates 10/s");
    node_->lists[SL_TOP_TABLES] = json_pack("[{}]");
    add(node_->after, "tables.updates", "", 50000);
    add(node_->after, "state_age_ns.count", "", 1);
    add(node_->after, "state_age_ns.p50", "", 200000);
    add(node_->after, "state_age_ns.p99", "", 3000000);
    EXPECT_EQ(line("keys"), "5/100; updates 10/s, tables 25.0 k/s; delay 200.00 us (p99 3.00 ms)");
}

TEST_F(TopSummary, TableIsHealthyOnlyWithOwnerAndVerifiedStandbys)
{
    char text[SL_TOP_LINE_BYTES];
    json_auto_t *table = json_loads(R"({"table": "t", "keys": 5, "max_keys": 9, "owner": "a",
        "standbys": [{"member": "b", "state": "behind", "lag_ns": 2000000000},
                     {"member": "c", "state": "verified", "lag_ns": 0}]})",
                                    0, nullptr);
    EXPECT_FALSE(sl_top_format_table(table, text));
    EXPECT_STREQ(text, "t: 5/9 keys; owner a; b: behind, lag 2.00 s; c: verified");
    json_array_remove(json_object_get(table, "standbys"), 0);
    EXPECT_TRUE(sl_top_format_table(table, text));
    json_object_set_new(table, "owner", json_null());
    EXPECT_FALSE(sl_top_format_table(table, text));
    EXPECT_STREQ(text, "t: 5/9 keys; owner unknown; c: verified");
}

TEST_F(TopSummary, TimestampsOlderThanOneDayShowDate)
{
    const uint64_t now_ns = 1800000000 * SECOND, day_ns = 86400 * SECOND;
    char text[16];
    sl_top_format_timestamp(text, now_ns - day_ns + SECOND, now_ns);
    EXPECT_EQ(text[2], ':') << text;
    sl_top_format_timestamp(text, now_ns - day_ns, now_ns);
    EXPECT_EQ(text[4], '-') << text;
    sl_top_format_timestamp(text, 0, now_ns);
    EXPECT_STREQ(text, "-");
}

TEST_F(TopSummary, DownNeighborsAreListedFirst)
{
    EXPECT_EQ(line("fast"), "-");
    node_->lists[SL_TOP_NEIGHBORS] =
        json_pack("[{s:s, s:s, s:i}, {s:s, s:s}]", "name", "n1", "state", "up", "rtt_ns", 120000,
                  "name", "n2", "state", "down");
    EXPECT_EQ(line("fast"), "n2 down, n1 up 0.12 ms");
}

TEST_F(TopSummary, LongLineIsTruncated)
{
    node_->lists[SL_TOP_NEIGHBORS] = json_array();
    for (size_t i = 0; i < 200; i++)
        json_array_append_new(node_->lists[SL_TOP_NEIGHBORS],
                              json_pack("{s:s}", "name", "neighbor-with-long-name"));
    EXPECT_LT(line("fast").size(), (size_t)SL_TOP_LINE_BYTES);
}

class TopKeyboard : public testing::Test
{
  protected:
    void press(const std::string &keys)
    {
        for (const char key : keys)
            EXPECT_TRUE(sl_top_handle_key(&view_, (unsigned char)key));
    }

    sl_top_view view_ = {};
};

TEST_F(TopKeyboard, SlashEntersFilterAndEscapeClearsIt)
{
    press("/quiet\r");
    EXPECT_STREQ(view_.filter, "quiet") << "q is a letter here";
    EXPECT_FALSE(view_.is_typing);
    press("\033");
    EXPECT_STREQ(view_.filter, "");
    press("/x\033");
    EXPECT_STREQ(view_.filter, "");
    EXPECT_FALSE(view_.is_typing);
    EXPECT_FALSE(sl_top_handle_key(&view_, 'q'));
}

TEST_F(TopKeyboard, BackspaceDeletesWholeUtf8Character)
{
    press("/a\u00fc\u20ac\x7f");
    EXPECT_STREQ(view_.filter, "a\u00fc");
    press("\x7f\x7f\x7f");
    EXPECT_STREQ(view_.filter, "");
    press(std::string(2 * sizeof(view_.filter), 'x'));
    EXPECT_EQ(strlen(view_.filter), sizeof(view_.filter) - 1);
}

TEST_F(TopKeyboard, SelectionStopsAtFirstRow)
{
    view_.page = 10;
    sl_top_handle_key(&view_, KEY_NPAGE);
    sl_top_handle_key(&view_, KEY_DOWN);
    EXPECT_EQ(view_.selected, 11u);
    sl_top_handle_key(&view_, KEY_PPAGE);
    EXPECT_EQ(view_.selected, 1u);
    sl_top_handle_key(&view_, KEY_PPAGE);
    EXPECT_EQ(view_.selected, 0u);
    sl_top_handle_key(&view_, KEY_UP);
    EXPECT_EQ(view_.selected, 0u);
}

TEST_F(TopKeyboard, SortColumnWrapsAround)
{
    sl_top_handle_key(&view_, KEY_LEFT);
    EXPECT_EQ(view_.order, SL_TOP_ADDRESS);
    sl_top_handle_key(&view_, KEY_RIGHT);
    EXPECT_EQ(view_.order, SL_TOP_STATUS);
}

TEST_F(TopKeyboard, AnyKeyClosesHelp)
{
    press("?");
    EXPECT_TRUE(view_.shows_help);
    press("/");
    EXPECT_FALSE(view_.shows_help);
    EXPECT_FALSE(view_.is_typing);
}

} // namespace
