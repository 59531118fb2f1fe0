// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A cluster with helpers to write, count, and forge the entries of change logs.
#include "tests/unit/crypto/signed_fixture.h"

class LogCluster : public SignedCluster
{
  protected:
    // Forms a cluster whose members have validated each other.
    void start(int count, bool is_signed = false)
    {
        if (!is_signed)
            cluster.keys = [](int) { return nullptr; };
        form(cluster, count);
        cluster.run(kS + 2 * (uint64_t)count * cluster.node(1).config.probe_period_ns);
    }
    // Starts a node with a wall clock that is level with node `seed`, plus offset_s.
    void join(int number, int seed, int64_t offset_s = 1)
    {
        cluster.wall_s = sl_engine_wall_us(engine(seed)) / 1000000 + (uint64_t)offset_s;
        cluster.start(number, {seed});
    }
    sl_engine *engine(int number)
    {
        return cluster.node(number).engine;
    }
    static std::string key(const std::string &prefix, int i)
    {
        return prefix + std::to_string(i);
    }
    void set_many(int writer, const std::string &prefix, int count, size_t value_bytes = 32)
    {
        for (int i = 0; i < count; i++)
            ASSERT_EQ(set(writer, key(prefix, i), std::string(value_bytes, 'v')), 0) << i;
    }
    void delete_many(int writer, const std::string &prefix, int count)
    {
        for (int i = 0; i < count; i++)
            ASSERT_EQ(del(writer, key(prefix, i)), 0) << i;
    }
    uint32_t key_count(int number)
    {
        return kv_items(number)->store.totals.live_count;
    }
    bool converges(uint64_t limit_ns)
    {
        for (uint64_t waited_ns = 0; waited_ns < limit_ns && !stores_are_equal();
             waited_ns += limit_ns / 50)
            cluster.run(limit_ns / 50);
        return stores_are_equal();
    }
    bool reads_within(uint64_t limit_ns, int reader, int writer, const std::string &name,
                      const std::string &value)
    {
        return cluster.run_until([&] { return get(reader, writer, name) == value; }, limit_ns);
    }
    bool sees_death(int observer, int member)
    {
        return cluster.run_until(
            [&] { return cluster.node(observer).status_of(key("n", member)) == SL_DEAD; }, 30 * kS);
    }
    // Lets a node leave gracefully, and stops it.
    void leave_and_stop(int number)
    {
        ASSERT_EQ(sl_engine_leave(engine(number), cluster.now()), 0);
        cluster.node(number).step(nullptr);
        ASSERT_TRUE(
            cluster.run_until([&] { return cluster.node(number).stats().phase == SL_PHASE_LEFT; },
                              SL_LEAVE_NS_MAX + kS));
        cluster.kill(number);
    }
    bool synchronizes(int number, uint64_t limit_ns)
    {
        return cluster.run_until([&] { return cluster.node(number).stats().state_synchronized; },
                                 limit_ns);
    }
    static bool is_log_frame(const ClusterPacket &packet)
    {
        return packet.bytes[SL_HEADER_TYPE_AT] == SL_FRAME_LOG;
    }
    static bool has_relay(const ClusterPacket &packet)
    {
        const size_t at = SL_HEADER_BYTES + SL_STREAM_BYTES;
        return is_log_frame(packet) && packet.bytes[SL_HEADER_BYTES] == SL_RECORD_STREAM &&
               packet.bytes[at] == SL_RECORD_RELAY;
    }
    static int number_at(const sl_endpoint &endpoint)
    {
        return endpoint.ip[15];
    }
    // Returns the writer's current entry for a key, which points into its store.
    sl_state_record entry_of(int writer, const std::string &name)
    {
        const uint64_t id = sl_item_id(&hash_, engine(writer)->self_id, name.data(), name.size());
        return sl_items_slot_record(engine(writer), kv_items(writer),
                                    sl_store_find(&kv_items(writer)->store, id, nullptr));
    }
    // Returns a range of the whole log that claims to be exact.
    sl_range whole_log(int writer, uint8_t flags = 0)
    {
        sl_range range = {};
        range.head = engine(writer)->logs->own->head;
        range.verified = range.through = range.head.newest;
        range.flags = flags;
        return range;
    }
    static Bytes encode(const sl_range &range, const std::vector<sl_state_record> &entries)
    {
        Bytes record(SL_FRAME_BYTES);
        uint32_t length = SL_RANGE_HEAD_BYTES;
        for (const sl_state_record &entry : entries)
            length += sl_log_entry_write(record.data() + length, &entry);
        sl_range_write_head(record.data(), length, &range);
        record.resize(length);
        return record;
    }
    // Returns the records of a stream's frame that relays entries. The subtree is empty by default.
    Bytes encode_relayed(int to, const sl_range &range, const std::vector<sl_state_record> &entries,
                         uint64_t end_id = 0)
    {
        const sl_route route = {{end_id != 0 ? end_id : engine(to)->self_id + 1, 0}, 0, 0, 0};
        return encode_relayed(range, entries, route);
    }
    static Bytes encode_relayed(const sl_range &range, const std::vector<sl_state_record> &entries,
                                const sl_route &route)
    {
        Bytes records(SL_FRAME_BYTES);
        uint8_t *relay = &records[sl_stream_write(records.data(), 0, SL_STREAM_BYTES)];
        uint32_t length = sl_relay_head_bytes(&route);
        for (const sl_state_record &entry : entries)
            length += sl_log_entry_write(relay + length, &entry);
        sl_relay_write_head(relay, length, &range, &route);
        records.resize(SL_STREAM_BYTES + length);
        return records;
    }
    // Delivers a record in the name of node `from`, in a frame that passes for a reply.
    void inject(int from, int to, const Bytes &record, sl_frame_type type = SL_FRAME_LOG)
    {
        cluster.node(to).step(nullptr);
        const uint32_t slot = sl_view_find(engine(to)->view, engine(from)->self_id, nullptr);
        sl_buffer buffer;
        uint32_t length;
        ASSERT_TRUE(sl_engine_alloc_frame(
            engine(from), type, sl_log_tx_request(engine(to), slot).number, &buffer, &length));
        sl_header_set_counter(buffer.bytes, 0, 1);
        ClusterPacket packet = {Cluster::address_of(from),
                                Cluster::address_of(to),
                                {buffer.bytes, buffer.bytes + length}};
        packet.bytes.insert(packet.bytes.end(), record.begin(), record.end());
        cluster.node(to).receive(packet);
    }
    static Bytes encode(const sl_state_record &entry)
    {
        Bytes record(SL_STATE_BYTES_MAX);
        record.resize(
            sl_state_record_write(record.data(), SL_STATE_BYTES_MAX, SL_RECORD_STATE, &entry));
        return record;
    }
};
