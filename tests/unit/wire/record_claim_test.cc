// SPDX-License-Identifier: BSD-3-Clause
// The identity in an ALIVE record: names, texts and addresses.
#include "lib/host/limits.h"
#include "lib/store/view/cold_claim.h"
#include "lib/wire/record_body.h"
#include "tests/unit/wire/record_fixture.h"

namespace
{

using namespace record_test;

TEST(Record, AbsentAddressFamilyUsesNoBytes)
{
    struct sl_identity both = Vectors().identity(), v4 = both, v6 = both;
    v4.v6 = {};
    v6.v4 = {};
    EXPECT_EQ(alive(both).size(), alive(v4).size() + 16);
    EXPECT_EQ(alive(both).size(), alive(v6).size() + 4);
    Reader r(alive(v4));
    ASSERT_TRUE(r.next());
    EXPECT_TRUE(sl_endpoint_equal(&r.record.identity.v4, &both.v4));
    EXPECT_FALSE(sl_endpoint_is_set(&r.record.identity.v6));
    Reader s(alive(v6));
    ASSERT_TRUE(s.next());
    EXPECT_FALSE(sl_endpoint_is_set(&s.record.identity.v4));
    EXPECT_TRUE(sl_endpoint_equal(&s.record.identity.v6, &both.v6));
}

TEST(Record, MinimalClaimIs33Bytes)
{
    struct sl_identity i = Vectors().identity();
    i.v6 = {};
    i.name_bytes = 1;
    i.zone = nullptr;
    i.zone_bytes = 0;
    EXPECT_EQ(alive(i).size(), 33u);
    EXPECT_EQ(decode(alive(i)), one);
}

TEST(Record, LongestAliveRecordMatchesMaximumSizeConstant)
{
    struct sl_identity i = Vectors().identity();
    std::string name(SL_NAME_BYTES_MAX, 'n'), zone(SL_ZONE_BYTES_MAX, 'z');
    i.name = name.data();
    i.name_bytes = SL_NAME_BYTES_MAX;
    i.zone = zone.data();
    i.zone_bytes = SL_ZONE_BYTES_MAX;
    const std::string fields =
        std::string({9, char(SL_FIELDS_BYTES_MAX - 2)}) + std::string(SL_FIELDS_BYTES_MAX - 2, 'f');
    i.fields = fields.data();
    i.fields_bytes = SL_FIELDS_BYTES_MAX;
    EXPECT_EQ(alive(i).size(), size_t(SL_RECORD_ALIVE_BYTES_MAX));
    EXPECT_EQ(decode(alive(i)), one);
}

/* Later versions may add fields to a claim. */
TEST(Record, AcceptsUnknownClaimFieldsIfWellFormed)
{
    struct sl_identity i = Vectors().identity();
    const struct {
        std::string fields;
        Outcome outcome;
    } cases[] = {{{7, 0}, one},    {{7, 2, '\0', '\xff', 9, 1, 'x'}, one},
                 {{7}, bad},       {{7, 2, 'x'}, bad},
                 {{7, 0, 9}, bad}, {{7, '\xff', 'x'}, bad}};
    for (const auto &c : cases) {
        i.fields = c.fields.data();
        i.fields_bytes = (uint8_t)c.fields.size();
        EXPECT_EQ(decode(alive(i)), c.outcome) << c.fields.size() << " bytes";
        EXPECT_EQ(sl_identity_is_valid(&i), c.outcome == one);
    }
}

TEST(Record, RejectsWrongInnerClaimLengths)
{
    Bytes good = alive(Vectors().identity());
    for (size_t at : {24, 25, 26, 27})
        for (int value = 0; value < 256; value++)
            if (value != good[at] && !(at == 27 && (value & ~4) <= 2)) { // left, dead, outdated
                Bytes changed = good;
                changed[at] = static_cast<uint8_t>(value);
                EXPECT_EQ(decode(changed), bad) << "byte " << at << " = " << value;
            }
}

TEST(Record, RejectsOutOfRangeAndReservedLengths)
{
    struct Lengths {
        size_t name, zone, fields, reserved;
    };
    for (Lengths l :
         {Lengths{64, 0, 0, 0}, Lengths{1, 64, 0, 0}, Lengths{1, 0, 0, 1}, Lengths{0, 1, 0, 0}}) {
        Bytes record = alive_named("n");
        record.resize(28 + 4 + 16);
        record.resize(record.size() + l.name + l.zone, 'x');
        for (size_t i = 0; i < l.fields + l.reserved; i += 2)
            record.insert(record.end(), {7, 0});
        record[24] = static_cast<uint8_t>(l.name);
        record[25] = static_cast<uint8_t>(l.zone);
        record[26] = static_cast<uint8_t>(l.fields);
        record[27] = static_cast<uint8_t>(l.reserved);
        EXPECT_EQ(decode(with_length(record, record.size())), bad)
            << l.name << " " << l.zone << " " << l.fields << " " << l.reserved;
    }
}

TEST(Record, AcceptsUnicodeNames)
{
    for (const char *name : {"a", "kestrel-1.example", "Grünspecht", "燕", "\xf0\x9f\x90\xa6",
                             "\xc2\xa0", "\xed\x9f\xbf", "\xee\x80\x80", "\xf4\x8f\xbf\xbf"})
        EXPECT_EQ(decode(alive_named(name, name)), one) << name;
}

TEST(Record, ValidationFindsControlCharacterAtAnyOffset)
{
    const uint8_t address[4] = {10, 0, 0, 1};
    for (uint8_t length : {1, 7, 8, 9, 16, 24, 31, 63})
        for (size_t at = 0; at < length; at++) {
            std::string text(192, 'x'); // printable on both sides
            sl_identity identity = {};
            identity.v4 = sl_endpoint_v4(address, 7947);
            identity.name = text.data() + 64;
            identity.name_bytes = length;
            EXPECT_TRUE(sl_identity_is_valid(&identity));
            text[64 + at] = '\x1b';
            EXPECT_FALSE(sl_identity_is_valid(&identity)) << at << " of " << (int)length;
        }
}

TEST(Record, RejectsUnprintableOrInvalidUtf8)
{
    const std::string broken[] = {
        std::string("a\0b", 3), // control characters
        "a\nb",
        "\x1b[31m",
        "\x7f",
        "\xc2\x80",
        "\xc2\x9f",
        "\x80", // a continuation without a lead
        "\xbf\x61",
        "\xc3", // a lead without its continuation
        "\xc3\x28",
        "\xe2\x82",
        "\xe2\x28\xa1",
        "\xf0\x9f\x90",
        "\xf0\x9f\x28\xa6",
        "\xc0\xaf", // overlong
        "\xc1\xbf",
        "\xe0\x80\xaf",
        "\xe0\x9f\xbf",
        "\xf0\x80\x80\xaf",
        "\xf0\x8f\xbf\xbf",
        "\xed\xa0\x80", // surrogates
        "\xed\xbf\xbf",
        "\xf4\x90\x80\x80", // past U+10FFFF
        "\xf5\x80\x80\x80",
        "\xf8\x90\x80\x80", // never a lead
        "\xfe",
        "\xff",
    };
    for (const std::string &text : broken) {
        EXPECT_EQ(decode(alive_named(text)), bad) << testing::PrintToString(text);
        EXPECT_EQ(decode(alive_named("fine" + text)), bad) << testing::PrintToString(text);
        EXPECT_EQ(decode(alive_named("fine", text)), bad) << testing::PrintToString(text);
    }
}

TEST(Record, DecoderFindsControlCharacterAtAnyOffset)
{
    for (size_t length = 8; length <= 40; length++) {
        std::string name(length, '~');
        EXPECT_EQ(decode(alive_named(name)), one) << length;
        for (size_t at = 0; at < length; at++)
            for (char wrong : {'\0', '\x1f', '\x7f', '\x80', '\xff'}) {
                name[at] = wrong;
                EXPECT_EQ(decode(alive_named(name)), bad) << length << " at " << at;
                name[at] = '~';
            }
    }
}

TEST(Record, RejectsUtf8SequenceCrossingFieldEnd)
{
    Bytes into_zone = alive_named("a\xc3\xa9", "b");
    into_zone[24] = 2;
    into_zone[25] = 2;
    EXPECT_EQ(decode(into_zone), bad);

    EXPECT_EQ(decode(alive_named("a", "b\xc3")), bad);
}

TEST(Record, OnlyUnicastAddressesOfTheRightFamilyAreEndpoints)
{
    struct sl_identity good = Vectors().identity();
    const uint8_t v4_bad[][4] = {
        {0, 0, 0, 0}, {0, 1, 2, 3}, {224, 0, 0, 1}, {239, 255, 255, 255}, {255, 255, 255, 255}};
    for (const uint8_t *address : v4_bad) {
        struct sl_identity i = good;
        i.v4 = sl_endpoint_v4(address, 7947);
        EXPECT_EQ(decode(alive(i)), bad) << int(address[0]);
    }
    const uint8_t v6_bad[][16] = {{0},
                                  {0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1},
                                  {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 192, 0, 2, 1}};
    for (const uint8_t *address : v6_bad) {
        struct sl_identity i = good;
        i.v6 = sl_endpoint_v6(address, 7947);
        EXPECT_EQ(decode(alive(i)), bad) << int(address[10]);
    }
}

TEST(Record, RejectsClaimWithoutAddress)
{
    Bytes record = alive(Vectors().identity());
    auto text = record.begin() + SL_RECORD_AT_VARIABLE;
    record.erase(text, text + 4 + 16);
    memset(record.data() + SL_RECORD_AT_PORTS, 0, 4);
    EXPECT_EQ(decode(with_length(record, record.size())), bad);
}

TEST(Record, RejectsAddressInWrongFamilyField)
{
    const uint8_t four[4] = {10, 0, 0, 1},
                  six[16] = {0x20, 1, 0xd, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 10, 0, 0, 1};
    struct sl_identity i = Vectors().identity();
    i.v4 = sl_endpoint_v4(four, 7947);
    i.v6 = sl_endpoint_v6(six, 7947);
    EXPECT_TRUE(sl_identity_is_valid(&i));
    std::swap(i.v4, i.v6);
    i.v6 = {};
    EXPECT_FALSE(sl_identity_is_valid(&i));
    i.v4 = {};
    i.v6 = sl_endpoint_v4(four, 7947);
    EXPECT_FALSE(sl_identity_is_valid(&i));
}

// A claim and the cold record for the same identity.
struct StoredClaim {
    Bytes claim;
    std::vector<uint64_t> memory;

    explicit StoredClaim(const struct sl_identity &identity)
        : claim(alive(identity)), memory(sl_cold_bytes(&identity) / 8 + 1)
    {
        sl_cold_write(reinterpret_cast<sl_cold *>(memory.data()), 5, &identity);
    }
    bool matches(const Bytes &changed) const
    {
        struct sl_packed_identity held =
            sl_cold_packed_identity(reinterpret_cast<const sl_cold *>(memory.data()));
        Reader reader(changed); // in memory of the exact size
        struct sl_record_prefix p = {};
        p.at = reader.cursor.at;
        p.length_bytes = (uint32_t)changed.size();
        return sl_record_body_matches_identity(&p, &held);
    }
};

TEST(Record, ClaimMatchesColdRecordOnlyIfIdentical)
{
    for (int families = 1; families < 4; families++) {
        struct sl_identity identity = Vectors().identity();
        if (!(families & 1))
            identity.v4 = {};
        if (!(families & 2))
            identity.v6 = {};
        identity.fields = "\x07\x01x";
        identity.fields_bytes = 3;
        StoredClaim held(identity);
        EXPECT_TRUE(held.matches(held.claim));
        for (size_t at = SL_RECORD_PREFIX_BYTES; at < held.claim.size(); at++) {
            Bytes changed = held.claim;
            changed[at] ^= 1;
            EXPECT_FALSE(held.matches(changed)) << "byte " << at;
        }
        Bytes longer = held.claim, shorter = held.claim;
        longer.push_back(0);
        shorter.pop_back();
        EXPECT_FALSE(held.matches(longer));
        EXPECT_FALSE(held.matches(shorter));
    }
}

} // namespace
