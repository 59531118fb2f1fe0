/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Prints the CPU time of worst-case frames, for the table in lib/gossip/node/README.md. GoogleTest
 * only provides the cluster and selects the measurements.
 */
#include <algorithm>
#include <ctime>

#include "lib/gossip/log/log.h"
#include "lib/wire/have_record.h"
#include "tests/embed/injection_fixture.h"

namespace owner_test
{
class RecordCost : public RecordInjection
{
  protected:
    using Generator = std::function<Bytes(uint32_t)>;

    static uint64_t ThreadNs()
    {
        timespec t;
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
        return (uint64_t)t.tv_sec * 1000 * MS + (uint64_t)t.tv_nsec;
    }

    void RefillBudgets()
    {
        std::fill_n(engine->work, SL_WORK_CLASSES, sl_cpu_budget{});
        engine->lease->peer_budget = engine->lease->bystander_budget = {};
        engine->logs->served = a.node->own->lane.log_frames = {};
        a.node->own->lane.comparisons = {};
        if (a.node->own->trust != nullptr)
            std::fill_n(a.node->own->trust->check.cache, SL_SIGN_CACHE_SIZE, 0);
    }

    /* Print the median CPU time for frames that are full of the generator's records. */
    void Measure(const std::string &name, const Generator &make, uint8_t type = SL_FRAME_GOSSIP)
    {
        std::vector<uint64_t> times_ns;
        const size_t capacity = SL_FRAME_BYTES - sl_frame_records_offset(type);
        const sl_counters before = engine->counters, lane_before = a.node->own->counters;
        while (times_ns.size() < 15) {
            Bytes records;
            for (Bytes next; next = make(++serial), records.size() + next.size() <= capacity;)
                records.insert(records.end(), next.begin(), next.end());
            RefillBudgets();
            const uint64_t start_ns = ThreadNs();
            Inject(IdOf("e"), e.endpoint, records, type);
            times_ns.push_back(ThreadNs() - start_ns);
        }
        std::sort(times_ns.begin(), times_ns.end());
        printf("%-24s %7.1f us", name.c_str(), (double)times_ns[times_ns.size() / 2] / 1000);
        for (int i = 0; i < SL_DROP_COUNT; i++) {
            if (engine->counters.drops[i] != before.drops[i] ||
                a.node->own->counters.drops[i] != lane_before.drops[i])
                printf(" %s", sl_drop_name((sl_drop)i));
        }
        printf("\n");
    }

    Bytes Alive(uint32_t n) const
    {
        const std::string name = std::to_string(n);
        sl_identity identity = {};
        identity.v4 = Address(n);
        identity.name = name.c_str();
        identity.name_bytes = (uint8_t)name.size();
        Bytes record(100);
        record.resize(sl_record_write_alive(record.data(), 100, IdOf(name),
                                            sl_word(LATER_S, 0, SL_ALIVE), &identity));
        return record;
    }

    /* A full frame of new keys in a stream from node e. */
    Bytes RelayedRange(const uint8_t *tail = nullptr)
    {
        Bytes record(SL_FRAME_BYTES - SL_HEADER_BYTES);
        sl_range range = {{}, 0, head.newest, 0, 0, 0, {}};
        const sl_route route = {{engine->self_id, 0}, 0, 0, 0};
        sl_state_record entry = {};
        uint8_t key[2];
        entry.text = (const char *)key;
        entry.key_bytes = sizeof(key);
        entry.tail = tail;
        head.writer_id = IdOf("e");
        uint32_t length = sl_stream_write(record.data(), SL_STREAM_WANTS_ACK, SL_STREAM_BYTES) +
                          sl_relay_head_bytes(&route);
        while (length + sl_log_entry_bytes(&entry) <= record.size()) {
            sl_be16_store(key, (uint16_t)++head.newest);
            entry.id = sl_item_id(&engine->cluster, head.writer_id, entry.text, entry.key_bytes);
            entry.word = head.newest << SL_ITEM_STATUS_BITS;
            entry.digest = head.digest += (uint32_t)sl_log_entry_hash(&engine->cluster, &entry);
            length += sl_log_entry_write(&record[length], &entry);
        }
        range.head = head;
        sl_relay_write_head(&record[SL_STREAM_BYTES], length - SL_STREAM_BYTES, &range, &route);
        record.resize(length);
        return record;
    }

    uint64_t MemberId(uint32_t n) const
    {
        return IdOf(std::to_string(1 + n % MEMBERS));
    }

    /* Give node a 10,000 members with one key each. */
    void Populate()
    {
        a.max_members = 16384;
        FormUnlimited(false);
        a.node->options.event = nullptr;
        for (serial = 1; serial <= MEMBERS; serial++) {
            Inject(MemberId(serial - 1), Address(serial), Alive(serial));
            Inject(IdOf("e"), e.endpoint, Item(SL_RECORD_STATE, MemberId(serial - 1), 0));
        }
        ASSERT_GT(sl_view_summary(engine->view)->live_count, MEMBERS);
    }

    static constexpr uint32_t MEMBERS = 10000;
    uint32_t serial = 0;
    sl_log_head head = {0, 1, 0, LATER_S * 1000000};
};

TEST_F(RecordCost, SignedRecords)
{
    FormUnlimited(true);
    const Bytes tail = Forge(Bytes(4));
    Measure("ALIVE", [&](uint32_t n) {
        const Member *member = all[n % all.size()];
        const sl_engine *own = member->node->engine;
        Bytes record(SL_FRAME_BYTES);
        record.resize(sl_cold_write_signed(sl_view_cold_record(own->view, own->self_slot),
                                           record.data(), SL_FRAME_BYTES));
        sl_be64_store(&record[12], sl_word(LATER_S, 0, SL_ALIVE));
        return record;
    });
    Measure("LEFT", [&](uint32_t) { return ForgedLeft(); });
    Measure("SUSPECT", [&](uint32_t) {
        return Forge(
            Record(SL_RECORD_SUSPECT, 28, {IdOf("b"), sl_word(LATER_S, 0, SL_SUSPECT), IdOf("c")}));
    });
    Measure("STATE", [&](uint32_t n) { return Item(SL_RECORD_STATE, IdOf("b"), n, tail.data()); });
    Measure("EVENT", [&](uint32_t n) { return Item(SL_RECORD_EVENT, IdOf("b"), n, tail.data()); });
    Measure("RELAY", [&](uint32_t) { return RelayedRange(tail.data()); }, SL_FRAME_LOG);
    Measure("POLICY", [&](uint32_t n) {
        return Item(SL_RECORD_POLICY, sl_authority_id(&engine->cluster), n, tail.data());
    });
    Measure("refutation", [&](uint32_t) {
        return Record(SL_RECORD_SUSPECT, 28,
                      {IdOf("a"), sl_word_with_status(engine->self_word, SL_SUSPECT), 1});
    });
}

TEST_F(RecordCost, UnsignedRecords)
{
    Populate();
    Measure("ALIVE", [&](uint32_t n) { return Alive(n); });
    Measure("STATE", [&](uint32_t n) { return Item(SL_RECORD_STATE, MemberId(n), n); });
    Measure("EVENT", [&](uint32_t n) { return Item(SL_RECORD_EVENT, MemberId(n), n); });
    Measure("LEFT", [&](uint32_t n) {
        return Record(SL_RECORD_LEFT, 20, {MemberId(n), sl_word(LATER_S, 0, SL_LEFT)});
    });
    for (uint8_t i = 0; i < 3; i++) {
        Measure(std::vector{"SUSPECT", "DEAD", "REMOVED"}[i], [&](uint32_t n) {
            return Record(
                (uint8_t)(SL_RECORD_SUSPECT + i), 28,
                {MemberId(n), sl_word(LATER_S, 0, (sl_status)(SL_SUSPECT + i)), IdOf("e")});
        });
    }
    Measure("PAD", [&](uint32_t) { return Record(SL_RECORD_PAD, 4); });
    Measure("ZONE_REPORT", [&](uint32_t n) { return Record(SL_RECORD_ZONE_REPORT, 12, {n}); });
    Measure("transitive", [&](uint32_t n) { return Record(200, 20, {n % 16 + 1, n}); });
    Measure("MESSAGE", [&](uint32_t) {
        return Record(SL_RECORD_MESSAGE, 512,
                      {IdOf("a"), sl_word_generation(engine->self_word) << 24});
    });
}

TEST_F(RecordCost, AntiEntropyRecords)
{
    Populate();
    for (uint8_t type : Bytes{SL_RECORD_HAVE, SL_RECORD_WANT_ITEMS}) {
        Measure(type == SL_RECORD_HAVE ? "HAVE" : "WANT_ITEMS", [&](uint32_t n) {
            const uint64_t id =
                sl_item_id(&engine->cluster, MemberId(n), type == SL_RECORD_HAVE ? "x" : "k", 1);
            return Record(type, 14, {1ull << 56 | id >> 32});
        });
    }
    for (uint64_t depth : {4u, 6u, 8u, 12u}) {
        const std::string suffix = ", depth " + std::to_string(depth);
        auto compare = [&](const char *name, uint8_t type, uint64_t bits, uint16_t bytes) {
            Measure(
                name + suffix,
                [&](uint32_t n) {
                    Bytes record = Record(type, (uint16_t)(12 + bytes),
                                          {depth << 56 | bits << 48 | n % (1u << depth)});
                    std::fill(record.begin() + 12, record.end(), 0xff);
                    return record;
                },
                SL_FRAME_SYNC_REQUEST);
        };
        compare("DIGESTS", SL_RECORD_DIGESTS, 8, 1024);
        compare("ITEMS", SL_RECORD_ITEMS, 0, 1024);
        compare("WANT", SL_RECORD_WANT, 0, 1024);
        compare("DIFFERS", SL_RECORD_DIFFERS, 8, 32);
        for (uint8_t form : Bytes{0 << 6 | 6, 2 << 6 | 63}) { /* 64 sums, or 63 wanted items */
            Measure(
                "BUCKETS" + suffix,
                [&](uint32_t n) {
                    Bytes record = Record(SL_RECORD_BUCKETS, form == 6 ? 143 : 141,
                                          {depth << 56 | n % (1u << depth)});
                    record[14] = form;
                    return record;
                },
                SL_FRAME_STATE_REQUEST);
        }
    }
}

TEST_F(RecordCost, ChangeLogRecords)
{
    Populate();
    for (int i = 0; i < SL_WINDOW_FRAMES_MAX; i++)
        Inject(IdOf("e"), e.endpoint, RelayedRange(), SL_FRAME_LOG);
    const auto measure = [&](const char *name, const Bytes &record) {
        Measure(name, [&](uint32_t) { return record; }, SL_FRAME_LOG);
    };
    Bytes record(SL_AUDIT_BYTES);
    const sl_audit audit = {head, 0, 0, 0, head.newest};
    sl_audit_write(record.data(), &audit);
    measure("AUDIT", record);
    const sl_position start = {head.writer_id, 0, 0, UINT8_MAX, SL_FRAME_BYTES};
    record.resize(sl_position_write(record.data(), &start));
    measure("RANGE_REQUEST", record);
    Measure("RELAY", [&](uint32_t) { return RelayedRange(); }, SL_FRAME_LOG);
}

TEST_F(RecordCost, LeaseRecords)
{
    std::vector<sl_group_config> groups = {a.group};
    while (groups.size() < SL_GROUPS_MAX) {
        groups.push_back(Group("g" + std::to_string(groups.size())));
        sl_be32_store(groups.back().address4, 999 + (uint32_t)groups.size());
    }
    a.config.groups = groups.data();
    a.config.group_count = SL_GROUPS_MAX;
    FormUnlimited(false);
    for (uint32_t instance = 1; instance <= 10;
         instance++) { /* Fill the table with overlapping votes. */
        const Member *from = all[2 + instance % 3];
        Inject(IdOf(from->name), from->endpoint, VoteRequestRecord(instance, SL_GROUPS_MAX));
    }
    Measure("ASK, known", [&](uint32_t) { return VoteRequestRecord(2, SL_GROUPS_MAX); });
    Measure("ASK, new", [&](uint32_t n) {
        for (sl_requester &requester : engine->lease->vote_table.requesters)
            requester.until_ns =
                requester.id == IdOf("e") && requester.instance_id >= 8 ? 0 : requester.until_ns;
        return VoteRequestRecord(100 + n, SL_GROUPS_MAX);
    });
    Measure("GRANT", [&](uint32_t) { return Record(SL_RECORD_GRANT, SL_GRANT_BYTES); });
    Measure("HANDOVER", [&](uint32_t) {
        Bytes record = Record(SL_RECORD_HANDOVER, SL_HANDOVER_BYTES + 12 * SL_GROUPS_MAX,
                              {IdOf("a"), (uint64_t)SL_HANDOVER_INVITE << 32});
        std::fill(record.begin() + SL_HANDOVER_BYTES, record.end(), 1);
        return record;
    });
    a.Kill();
}
} // namespace owner_test
