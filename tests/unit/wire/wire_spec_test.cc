/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks the key derivation and signature vectors in lib/wire/WIRE.md, which tests/peer generates.
 */
#include <arpa/inet.h>
#include <gtest/gtest.h>

#include "lib/base/mix.h"
#include "lib/crypto/sign/credential.h"
#include "lib/crypto/sign/pairing.h"
#include "lib/modules/authority/policy.h"
#include "lib/store/view/view.h"
#include "lib/wire/buckets.h"
#include "lib/wire/lease_record.h"
#include "lib/wire/log_record.h"
#include "lib/wire/table_record.h"
#include "tests/unit/crypto/seal_fixture.h"
#include "tests/unit/wire/wire_spec.h"
#include "tests/unit/wire/wire_vectors.h"

namespace
{

constexpr uint32_t START_S = 1735689600;
constexpr uint64_t VERSION = START_S * 1000000ull;
constexpr uint32_t KESTREL_RUN = 0xa1b2c3d4;

Bytes counting(uint8_t first)
{
    Bytes bytes(32);
    for (uint8_t &byte : bytes)
        byte = first++;
    return bytes;
}

/* Return the concatenated hex bytes in the WIRE.md table row labeled `what`. */
Bytes read_table_row(const std::string &what)
{
    const std::string page = read_wire_spec(), head = "\n| " + what + " | ";
    const size_t from = page.find(head);
    std::string digits;
    Bytes bytes;
    for (size_t at = from + head.size(); from != std::string::npos && page[at] != '|'; at++)
        digits += isxdigit(page[at]) ? std::string(1, page[at]) : "";
    for (size_t at = 0; at < digits.size(); at += 2)
        bytes.push_back((uint8_t)std::stoul(digits.substr(at, 2), nullptr, 16));
    return bytes;
}

Bytes to_be_bytes(uint64_t number, size_t count = 8)
{
    Bytes bytes(8);
    sl_be64_store(bytes.data(), number);
    return Bytes(bytes.end() - (long)count, bytes.end());
}

Bytes public_key_bytes(const sl_private_key &key)
{
    return Bytes(sl_ed25519_public_key(&key), sl_ed25519_public_key(&key) + SL_PUBLIC_KEY_BYTES);
}

struct WireSpec : ::testing::Test, Vectors {
    sl_private_key kestrel_key, merlin_key, authority;
    Bytes out = Bytes(SL_STATE_BYTES_MAX);

    WireSpec()
    {
        EXPECT_TRUE(sl_ed25519_init());
        sl_ed25519_key_from_seed(&kestrel_key, counting(0x40).data());
        sl_ed25519_key_from_seed(&merlin_key, counting(0x60).data());
        sl_ed25519_key_from_seed(&authority, counting(0x80).data());
    }

    static struct sl_cluster_key make_cluster_key(int suite)
    {
        return sl_cluster_key_from_secret((sl_suite)suite, counting(0).data());
    }

    Bytes sealed(int suite, Bytes frame) const
    {
        seal_test::Node node(kestrel, START_S, 0, 2);
        node.ring.keys[0] = make_cluster_key(suite);
        sl_seal_encrypt(&node.seal, frame.data(), (uint32_t)frame.size(), 0, 0);
        return frame;
    }

    Bytes written(uint32_t length) const
    {
        return Bytes(out.begin(), out.begin() + length);
    }

    /* The first `length` bytes of `out`, signed by kestrel. */
    Bytes signed_record(uint32_t length)
    {
        sl_message message;
        sl_signing_input_from_record(&message, &cluster, out.data(), length);
        sl_ed25519_sign(&kestrel_key, message.text, message.bytes,
                        &out[length - SL_SIGNATURE_BYTES]);
        return written(length);
    }

    Bytes signed_item(uint8_t type, const Bytes &key, const Bytes &value)
    {
        uint8_t tail[SL_STATE_TAIL_BYTES] = {};
        Bytes text = key;
        text.insert(text.end(), value.begin(), value.end());
        sl_state_record r = {};
        r.text = (const char *)text.data();
        r.key_bytes = (uint8_t)key.size();
        r.value_bytes = (uint16_t)value.size();
        r.id = sl_item_id(&cluster, kestrel, r.text, r.key_bytes);
        r.word = VERSION << SL_ITEM_STATUS_BITS;
        r.originator_id = kestrel;
        r.has_ttl = true;
        r.left_ms = 60000;
        r.tail = tail;
        r.run = KESTREL_RUN;
        r.digest = (uint32_t)sl_log_entry_hash(&cluster, &r);
        sl_be32_store(tail, r.left_ms);
        return signed_record(sl_state_record_write(out.data(), (uint32_t)out.size(), type, &r));
    }
};

TEST_F(WireSpec, ClusterKeyDerivationMatchesVectors)
{
    /* A stub AEAD backend whose expanded key is the raw key. */
    static const sl_aead_backend raw = {
        "raw",
        SL_AEAD_KEY_BYTES_MAX,
        false,
        nullptr,
        [](const sl_aead *aead, sl_aead_key *key, const uint8_t *bytes) {
            memcpy(key, bytes, sl_suite_key_bytes(aead->suite));
        },
        nullptr,
        nullptr};
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++) {
        const struct sl_cluster_key key = make_cluster_key(suite);
        const std::string number = std::to_string(suite);
        Bytes derived(20), frame_key(sl_suite_key_bytes((sl_suite)suite));
        sl_be64_store(&derived[0], key.check[0]);
        sl_be64_store(&derived[8], key.check[1]);
        sl_be32_store(&derived[16], key.fingerprint);
        EXPECT_EQ(derived, read_table_row("c0, c1, fingerprint with suite " + number));
        sl_aead aeads[SL_SUITE_COUNT] = {};
        aeads[suite] = {&raw, (sl_suite)suite, nullptr, 0, 0};
        sl_envelope_prepare_key(aeads, &key, nullptr, ping().data(), START_S,
                                (sl_aead_key *)frame_key.data());
        EXPECT_EQ(frame_key, read_table_row("frame key with suite " + number));
        EXPECT_EQ(sealed(suite, ping()),
                  read_spec_vector(suite == 1 ? "sealed" : "sealed-" + number));
    }
}

TEST_F(WireSpec, OldCounterFrameMatchesVector)
{
    Bytes frame(sl_frame_records_offset(SL_FRAME_OLD_COUNTER));
    const sl_header h = header(SL_FRAME_OLD_COUNTER);
    const sl_old_counter_body body = {merlin, 1ull << 56 | 0xabcdef012345};
    sl_header_write(frame.data(), &h);
    sl_old_counter_body_write(frame.data(), &body);
    EXPECT_EQ(sealed(SL_SUITE_AES_128_GCM, frame), read_spec_vector("old-counter"));
}

TEST_F(WireSpec, PairSecretMatchesVector)
{
    EXPECT_EQ(public_key_bytes(kestrel_key), read_table_row("public key of kestrel"));
    EXPECT_EQ(public_key_bytes(merlin_key), read_table_row("public key of merlin"));
    Bytes secret(SL_SECRET_BYTES), tail = public_key_bytes(merlin_key);
    ASSERT_TRUE(sl_ed25519_key_exchange(&kestrel_key, tail.data(), secret.data()));
    EXPECT_EQ(secret, read_table_row("X of kestrel and merlin"));

    seal_test::Memory memory(1u << 18);
    sl_view_config config = {};
    config.max_members = 16;
    config.load_percent = 35;
    config.member_record_bytes = 512;
    config.keeps_signatures = true;
    config.retire = [](void *, sl_retire_ticket *ticket) { sl_retire_done(ticket); };
    sl_view *view = sl_view_create(&memory.arena, &config);
    sl_identity claim = identity();
    tail.resize(SL_TAIL_BYTES);
    claim.signed_last = {merlin_alive, tail.data(), SL_TAIL_BYTES};
    uint32_t slot;
    ASSERT_EQ(sl_view_add(view, merlin, merlin_alive, &claim, &slot), 0);
    seal_test::Pairs pairs(kestrel);
    sl_pairing pairing = {&pairs.all,
                          view,
                          sl_ed25519_key_exchange,
                          &kestrel_key,
                          sl_ed25519_public_key(&kestrel_key),
                          slot,
                          0};
    ASSERT_TRUE(sl_pairing_derive_next(&pairing, true));
    ASSERT_TRUE(sl_pairs_read_or_request_secret(&pairs.all, merlin, secret.data()));
    EXPECT_EQ(secret, read_table_row("secret of kestrel and merlin"));
}

TEST_F(WireSpec, SignedClaimsMatchVectors)
{
    sl_credential c = {};
    strcpy(c.cluster, "murmuration");
    strcpy(c.name, "kestrel");
    strcpy(c.zone, "default");
    memcpy(c.key, sl_ed25519_public_key(&kestrel_key), sizeof(c.key));
    c.certificate.from_s = START_S;
    c.certificate.until_s = START_S + 365 * 86400;
    sl_credential_sign(&c, &authority);
    Bytes tail = public_key_bytes(kestrel_key);
    tail.resize(SL_TAIL_BYTES_MAX);
    sl_certificate_write(&tail[SL_PUBLIC_KEY_BYTES], &c.certificate);

    char fields[SL_FIELDS_BYTES_MAX];
    const uint8_t ip[4] = {198, 51, 100, 1};
    const sl_endpoint second = sl_endpoint_v4(ip, 7947);
    const struct sl_key_info info = {
        2, {make_cluster_key(1).fingerprint, make_cluster_key(2).fingerprint}};
    sl_identity claim = identity();
    claim.v6 = {};
    claim.zone_bytes = 0;
    claim.fields = fields;
    claim.fields_bytes = sl_fields_write_second_endpoint(fields, &second);
    claim.fields_bytes += sl_fields_write_key_info(fields + claim.fields_bytes, &info);
    for (auto [name, status] : {std::pair{"signed-alive", SL_ALIVE}, {"signed-left", SL_LEFT}}) {
        claim.signed_last = {sl_word_with_status(kestrel_word, status), tail.data(),
                             SL_TAIL_BYTES_MAX};
        EXPECT_EQ(signed_record(
                      sl_record_write_signed(out.data(), (uint32_t)out.size(), kestrel, &claim)),
                  read_spec_vector(name));
    }
}

TEST_F(WireSpec, SignedAccusationMatchesVector)
{
    const uint8_t blank[SL_SIGNATURE_BYTES] = {};
    const uint32_t length = sl_record_write_signed_accusation(
        out.data(), (uint32_t)out.size(), merlin, sl_word_with_status(merlin_suspect, SL_DEAD),
        kestrel, blank);
    EXPECT_EQ(signed_record(length), read_spec_vector("signed-dead"));
}

TEST_F(WireSpec, SignedStateMatchesVectors)
{
    const uint64_t id = sl_item_id(&cluster, kestrel, "load", 4);
    EXPECT_EQ(to_be_bytes(id), read_table_row("id of the item"));
    const Bytes shown = read_spec_vector("signed-state");
    sl_state_record item;
    ASSERT_TRUE(sl_state_record_read(shown.data(), (uint32_t)shown.size(), &item));
    EXPECT_EQ(to_be_bytes(sl_log_entry_hash(&cluster, &item)),
              read_table_row("entry hash of the item"));
    EXPECT_EQ(to_be_bytes(sl_item_hash(&cluster, kestrel, VERSION) +
                          ((uint64_t)item.run << 32 | item.digest)),
              read_table_row("item hash of the head of its log"));
    const Bytes event = read_spec_vector("signed-event");
    ASSERT_TRUE(sl_state_record_read(event.data(), (uint32_t)event.size(), &item));
    EXPECT_EQ(to_be_bytes(sl_item_hash(&cluster, item.id, VERSION) +
                          sl_state_content_hash(&cluster, &item)),
              read_table_row("item hash of the event \"deploy\""));
    EXPECT_EQ(to_be_bytes(sl_bucket_fingerprint(id, 0x1122334455667788), 2),
              read_table_row("mark of the item"));

    Bytes key(12);
    EXPECT_EQ(signed_item(SL_RECORD_STATE, {'l', 'o', 'a', 'd'}, {'-', '3', '0', '0'}),
              read_spec_vector("signed-state"));
    sl_be64_store(&key[0], 5);
    sl_be32_store(&key[8], (uint32_t)VERSION);
    const std::string value = "\6deployv2";
    EXPECT_EQ(signed_item(SL_RECORD_EVENT, key, Bytes(value.begin(), value.end())),
              read_spec_vector("signed-event"));
}

/* The length of 128 + 3 sets the reserved bit, and the record has that many bytes. */
TEST_F(WireSpec, ReservedBitOfKeyLengthIsRejected)
{
    const std::string text(131, 'k');
    for (const uint8_t key_bytes : {uint8_t{3}, uint8_t{131}}) {
        sl_state_record entry = {}, parsed;
        entry.id = entry.originator_id = entry.run = 1;
        entry.word = VERSION << SL_ITEM_STATUS_BITS;
        entry.text = text.data();
        entry.key_bytes = key_bytes;
        const uint32_t length = sl_state_record_write(out.data(), 500, SL_RECORD_STATE, &entry);
        EXPECT_EQ(sl_state_record_read(out.data(), length, &parsed), key_bytes == 3);

        sl_range range = {};
        range.entries = {out.data(), out.data() + sl_log_entry_write(out.data(), &entry)};
        EXPECT_EQ(sl_range_next_entry(&range, &parsed), key_bytes == 3);

        sl_table_op op = {};
        op.type = SL_OP_SET;
        op.position.version = VERSION;
        op.text = text.data();
        op.key_bytes = key_bytes;
        sl_op_writer writer = {out.data(), out.data() + 500, {}};
        ASSERT_TRUE(sl_table_op_write(&writer, &op));
        sl_op_reader reader = {out.data(), writer.at, {}};
        EXPECT_EQ(sl_table_op_read(&reader, &op), key_bytes == 3);
    }
}

TEST_F(WireSpec, ChangeLogRecordsMatchVectors)
{
    const Bytes shown = read_spec_vector("signed-state");
    sl_state_record load, old = {};
    ASSERT_TRUE(sl_state_record_read(shown.data(), (uint32_t)shown.size(), &load));
    old.word = (VERSION + 1) << SL_ITEM_STATUS_BITS | SL_ITEM_DELETED;
    old.text = "old";
    old.key_bytes = 3;
    old.digest = load.digest;
    const sl_log_head head = {kestrel, KESTREL_RUN, load.digest, VERSION + 1};
    const sl_range range = {head, head.newest, 0, head.newest, SL_RANGE_LAST, 0, {}};
    uint32_t length = SL_RANGE_HEAD_BYTES;
    for (const sl_state_record &entry : {load, old})
        length += sl_log_entry_write(&out[length], &entry);
    sl_range_write_head(out.data(), length, &range);
    EXPECT_EQ(written(length), read_spec_vector("range"));

    const sl_position request = {kestrel, KESTREL_RUN, VERSION, 4, 1232};
    EXPECT_EQ(written(sl_position_write(out.data(), &request)), read_spec_vector("range-request"));

    const sl_route route = {{hobby, 0x0102030405060708}, merlin, SL_ROUTE_ZONES | SL_ROUTE_VIA, 2};
    const sl_range rest = {head, 0, VERSION, 0, 0, 0, {}};
    uint8_t *relay = &out[sl_stream_write(out.data(), SL_STREAM_WANTS_ACK, SL_STREAM_BYTES)];
    length = sl_relay_head_bytes(&route);
    length += sl_log_entry_write(relay + length, &old);
    sl_relay_write_head(relay, length, &rest, &route);
    EXPECT_EQ(written(SL_STREAM_BYTES + length), read_spec_vector("relay"));
    const sl_stream_ack ack = {0b1101, 2500, false};
    EXPECT_EQ(written(sl_stream_ack_write(out.data(), &ack)), read_spec_vector("stream-ack"));

    sl_audit audit = {head, 0x55667788, 0, 0, head.newest};
    audit.hash = (uint32_t)sl_hash_mix(audit.salt, sl_log_entry_hash(&cluster, &load));
    EXPECT_EQ(written(sl_audit_write(out.data(), &audit)), read_spec_vector("audit"));
}

TEST_F(WireSpec, TableRecordsMatchVectors)
{
    sl_table_report report = {};
    report.table_id = 0x1122334455667788;
    report.run = 7;
    report.time_ns = 2000;
    report.echoed_run = KESTREL_RUN;
    report.echoed_ns = 1000;
    report.echo_delay_us = 1;
    report.max_keys = 65536;
    report.max_bytes = 65536 * 128;
    report.path_count = 1;
    report.history = {1, {{VERSION, KESTREL_RUN}}, {}};
    report.inbound_id = 9;
    report.next_frame = 3;
    report.buffered[report.buffered_bytes++] = 0b10;
    EXPECT_EQ(written(sl_table_report_write(out.data(), &report)),
              read_spec_vector("table-report"));

    sl_table_report read;
    report.barrier = 5;
    report.readiness = SL_READINESS_CONFIRMED;
    report.note = {{2, {{VERSION, 7}, {VERSION - 1, 8}}, {}}, 99};
    const uint32_t report_bytes = sl_table_report_write(out.data(), &report);
    EXPECT_EQ(report_bytes, sl_table_report_bytes(&report));
    ASSERT_TRUE(sl_table_report_read(out.data(), report_bytes, &read));
    EXPECT_EQ(std::tuple(read.barrier, read.readiness, read.state, read.flags),
              std::tuple(5u, uint8_t{4}, uint8_t{0}, uint8_t{0}));
    EXPECT_EQ(
        std::tuple(read.note.swept_id, read.note.history.count, read.note.history.dots[1].run),
        std::tuple(99u, 2u, 8u));

    const sl_table_op ops[] = {
        {{VERSION + 1, KESTREL_RUN}, {}, {}, "kv", 60000, 1, 1, SL_OP_SET, true},
        {{VERSION + 201, KESTREL_RUN}, {}, {0x0102030405060708}, "", 0, 0, 0, SL_OP_DELETE, false},
        {{VERSION + 202, KESTREL_RUN}, {VERSION, 7}, {}, "n5", 0, 1, 1, SL_OP_ADD, false},
    };
    uint8_t bytes[SL_TABLE_DATA_BYTES_MAX];
    sl_op_writer writer = {bytes, bytes + sizeof(bytes), {}};
    for (const sl_table_op &op : ops)
        ASSERT_TRUE(sl_table_op_write(&writer, &op));
    const sl_table_data data = {9, 3, bytes, (uint32_t)(writer.at - bytes), false};
    EXPECT_EQ(written(sl_table_data_write(out.data(), &data)), read_spec_vector("table-data"));
}

TEST_F(WireSpec, PolicyRecordMatchesVector)
{
    EXPECT_EQ(to_be_bytes(sl_authority_id(&cluster)), read_table_row("id of the authority"));
    EXPECT_EQ(public_key_bytes(authority), read_table_row("public key of the authority"));
    sl_policy policy = {};
    policy.revision = START_S;
    policy.operation = SL_POLICY_REVOKE;
    policy.value_bytes = 6;
    memcpy(policy.value, "stolen", policy.value_bytes);
    ASSERT_TRUE(sl_policy_set_member_key(&policy, &cluster, "hobby", 5));
    ASSERT_TRUE(sl_policy_sign(&policy, &cluster, &authority));
    out.resize(sl_policy_write(out.data(), (uint32_t)out.size(), &cluster, &policy));
    EXPECT_EQ(out, read_spec_vector("fact"));
}

TEST_F(WireSpec, LeaseRecordsMatchVectors)
{
    sl_group_config vip = {};
    strcpy(vip.name, "vip");
    inet_pton(AF_INET, "192.0.2.100", vip.address4);
    inet_pton(AF_INET6, "2001:db8::100", vip.address6);
    const sl_group_ids groups = {1, {sl_group_id_from_config(&cluster, &vip)}};
    sl_group_bits first = {};
    sl_group_bits_add(&first, 0);
    const sl_ask ask = {
        merlin,           0x1122334455667788, 3, 2, 1000, merlin + hobby, first, groups, false,
        1800000000000000, SL_INTENT_STAY,     1, 1, false};
    EXPECT_EQ(written(sl_ask_record_write(out.data(), &ask)), read_spec_vector("ask"));
    const sl_grant grant = {ask.instance_id,       3, 2,  0, 1,  {},
                            {{hobby, 400, first}}, 0, {}, 0, {}, 0};
    EXPECT_EQ(written(sl_grant_record_write(out.data(), &grant)), read_spec_vector("grant"));
    const sl_handover handover = {hobby, SL_HANDOVER_REQUEST, groups};
    EXPECT_EQ(written(sl_handover_write(out.data(), &handover)), read_spec_vector("handover"));
}

} // namespace
