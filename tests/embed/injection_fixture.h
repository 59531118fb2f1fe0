/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Builds records and delivers them to node a, which has no bandwidth limit. */
#include <algorithm>

#include "lib/wire/digest.h"
#include "lib/wire/record_prefix.h"
#include "lib/wire/state_record.h"
#include "tests/embed/owner_fixture.h"

namespace owner_test
{
using Bytes = std::vector<uint8_t>;

class RecordInjection : public VipLease
{
  protected:
    static constexpr uint64_t LATER_S = 1800000100;

    /* Frames stay unencrypted, so that the test can spoof them as a key holder could. */
    void FormUnlimited(bool is_signed)
    {
        for (Member *member : all) {
            if (is_signed)
                member->credentials.ApplyTo(member->options);
        }
        Form();
        engine = a.node->engine;
        engine->config.bandwidth_limit = SL_BANDWIDTH_UNLIMITED;
        sl_budget_publish(engine);
    }

    uint64_t IdOf(const std::string &name) const
    {
        return sl_node_member_id(a.node, name.c_str());
    }

    static sl_endpoint Address(uint32_t n)
    {
        const uint8_t ip[] = {10, (uint8_t)(n >> 16), (uint8_t)(n >> 8), (uint8_t)n};
        return sl_endpoint_v4(ip, SL_UDP_PORT);
    }

    void Inject(uint64_t sender_id, const sl_endpoint &from, const Bytes &records,
                uint8_t type = SL_FRAME_GOSSIP)
    {
        alignas(8) uint8_t frame[SL_FRAME_BYTES];
        sl_header header = {};
        header.type = type;
        header.cluster_id = engine->cluster.id;
        header.sender_id = sender_id;
        header.probe = sl_frame_is_gossip(type) ? sl_engine_timestamp_s(engine) : 0;
        header.unsettled = 1;
        sl_header_write(frame, &header);
        sl_header_set_counter(frame, 0, 1);
        const uint8_t kind = type == SL_FRAME_STATE_REQUEST ? SL_STORE_KV : SL_STORE_MEMBERS;
        const sl_sync_body body = {0, UINT64_MAX, 7, 1, 0, kind};
        sl_sync_body_write(frame, &body);
        const uint32_t at = sl_frame_records_offset(type);
        ASSERT_LE(at + records.size(), sizeof(frame));
        std::copy(records.begin(), records.end(), frame + at);
        sl_node_receive(a.node, network.now_ns, frame, at + records.size(), sizeof(frame), &from);
    }

    static Bytes Record(uint8_t type, uint16_t bytes, std::vector<uint64_t> fields = {})
    {
        Bytes record(bytes);
        record[0] = type;
        sl_be16_store(&record[2], bytes);
        for (size_t i = 0; i < fields.size(); i++)
            sl_be64_store(&record[4 + 8 * i], fields[i]);
        return record;
    }

    /* Append a signature that is well formed, so that only a full verification rejects it. */
    Bytes Forge(Bytes record) const
    {
        const uint8_t *signature = engine->config.credentials->certificate.signature;
        record.insert(record.end(), signature, signature + SL_SIGNATURE_BYTES);
        record[1] = SL_RECORD_SIGNED;
        sl_be16_store(&record[2], (uint16_t)record.size());
        return record;
    }

    Bytes Item(uint8_t type, uint64_t originator_id, uint32_t n,
               const uint8_t *tail = nullptr) const
    {
        const bool is_event = type == SL_RECORD_EVENT;
        const uint64_t version = sl_version_from_us(sl_engine_wall_us(engine)) + n;
        uint8_t text[16] = {'k'};
        if (is_event) {
            sl_be64_store(text, n);
            sl_be32_store(text + 8, (uint32_t)version);
            text[12] = 1;
            text[13] = 'e';
        } else if (type == SL_RECORD_POLICY) {
            memcpy(text + 1, engine->config.authority->first, SL_POLICY_SIGNER_BYTES);
        }
        sl_state_record r = {0,
                             version << SL_ITEM_STATUS_BITS,
                             originator_id,
                             60000,
                             0,
                             (uint8_t)(is_event ? 12 : 1),
                             2,
                             is_event,
                             (const char *)text,
                             tail,
                             type == SL_RECORD_STATE,
                             0,
                             0,
                             0};
        r.id = sl_item_id(&engine->cluster, originator_id, r.text, r.key_bytes);
        Bytes record(200);
        record.resize(sl_state_record_write(record.data(), 200, type, &r));
        return record;
    }

    Bytes ForgedLeft() const
    {
        return Forge(Record(SL_RECORD_LEFT, 20, {IdOf("b"), sl_word(LATER_S, 0, SL_LEFT)}));
    }

    Bytes VoteRequestRecord(uint64_t instance, uint32_t groups, bool overlap = false) const
    {
        sl_ask ask = {IdOf("a"),
                      instance,
                      1,
                      1,
                      4000,
                      engine->lease->voters_hash,
                      {},
                      {groups, {}},
                      false,
                      0,
                      SL_INTENT_STAY,
                      0,
                      (uint8_t)groups,
                      false};
        for (uint32_t i = 0; i < groups; i++)
            ask.groups.all[i] = {(uint32_t)instance * 100 + i, overlap ? 1000 : 1000 + i, 0};
        Bytes record(SL_FRAME_BYTES);
        record.resize(sl_ask_record_write(record.data(), &ask));
        return record;
    }

    sl_engine *engine = nullptr;
};
} // namespace owner_test
