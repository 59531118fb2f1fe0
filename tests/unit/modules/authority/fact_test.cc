// SPDX-License-Identifier: BSD-3-Clause
// A hard fact as a record, and who can have signed it.
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "lib/modules/authority/fact.h"

namespace
{

using Bytes = std::vector<uint8_t>;

sl_private_key key_of(uint8_t number)
{
    const uint8_t seed[SL_PRIVATE_KEY_BYTES] = {number};
    sl_private_key key;
    sl_ed25519_key(&key, seed);
    return key;
}

class Fact : public testing::Test
{
  protected:
    Fact()
    {
        EXPECT_TRUE(sl_ed25519_start());
        authority_ = key_of(1);
        fact_.revision = 7;
        fact_.operation = SL_FACT_REVOKE;
        fact_.from_s = 100;
        fact_.until_s = 200;
        set_key("member/n2");
        set_value("stolen");
    }

    void set_key(const std::string &key)
    {
        fact_.key_bytes = (uint8_t)key.size();
        memcpy(fact_.key, key.c_str(), key.size() + 1);
    }
    void set_value(const std::string &value)
    {
        fact_.value_bytes = (uint16_t)value.size();
        memcpy(fact_.value, value.data(), value.size());
    }
    Bytes write(uint32_t room_bytes = SL_STATE_BYTES_MAX) const
    {
        Bytes out(room_bytes);
        out.resize(sl_fact_write(out.data(), room_bytes, &cluster_, &fact_));
        return out;
    }
    bool is_good(const sl_fact &fact, const sl_cluster &cluster, const sl_private_key &key) const
    {
        sl_authority_keys keys = {};
        memcpy(keys.first, sl_ed25519_public(&key), sizeof(keys.first));
        return sl_fact_is_good(&fact, &cluster, &keys);
    }

    const sl_cluster cluster_ = sl_cluster_from_name("test");
    sl_private_key authority_;
    sl_fact fact_ = {};
};

TEST_F(Fact, IsReadAsItWasWritten)
{
    ASSERT_TRUE(sl_fact_sign(&fact_, &cluster_, &authority_));
    Bytes record = write();
    sl_fact read;
    ASSERT_TRUE(sl_fact_read(record.data(), (uint32_t)record.size(), &read));
    EXPECT_EQ(read.revision, 7u);
    EXPECT_EQ(read.operation, SL_FACT_REVOKE);
    EXPECT_EQ(read.from_s, 100u);
    EXPECT_EQ(read.until_s, 200u);
    EXPECT_STREQ(read.key, "member/n2");
    EXPECT_EQ(std::string((char *)read.value, read.value_bytes), "stolen");
    EXPECT_TRUE(is_good(read, cluster_, authority_));
}

TEST_F(Fact, TheLongestFits)
{
    set_key("set/" + std::string(SL_KEY_BYTES_MAX - 4, 'k'));
    set_value(std::string(SL_FACT_VALUE_BYTES_MAX, 'v'));
    fact_.operation = SL_FACT_SET;
    uint32_t bytes = (uint32_t)write().size();
    ASSERT_GT(bytes, SL_VALUE_BYTES_MAX);
    EXPECT_EQ(write(bytes - 1).size(), 0u);
    Bytes record = write(bytes);
    EXPECT_TRUE(sl_fact_read(record.data(), bytes, &fact_));
}

TEST_F(Fact, MalformedOnesAreNeitherWrittenNorSigned)
{
    const std::vector<std::function<void(sl_fact *)>> faults = {
        [](sl_fact *f) { f->revision = 0; },
        [](sl_fact *f) { f->revision = SL_REVISION_MAX + 1; },
        [](sl_fact *f) { f->operation = SL_FACT_OPERATIONS; },
        [](sl_fact *f) { f->operation = SL_FACT_SET; }, // of a member's key
        [](sl_fact *f) { f->key_bytes = 7; },           // a member without a name
        [](sl_fact *f) { f->key_bytes = 0; },
        [](sl_fact *f) { f->key[8] = '\n'; },
        [](sl_fact *f) { f->key_bytes = SL_KEY_BYTES_MAX + 1; },
        [](sl_fact *f) { f->value_bytes = SL_FACT_VALUE_BYTES_MAX + 1; },
        [](sl_fact *f) { f->until_s = f->from_s; },
    };
    const sl_fact good = fact_;
    for (size_t i = 0; i < faults.size(); i++) {
        fact_ = good;
        EXPECT_NE(write().size(), 0u);
        faults[i](&fact_);
        EXPECT_EQ(write().size(), 0u) << i;
        EXPECT_FALSE(sl_fact_sign(&fact_, &cluster_, &authority_)) << i;
    }
}

TEST_F(Fact, MalformedRecordsAreNotRead)
{
    const Bytes good = write();
    const size_t value_at = SL_STATE_HEAD_BYTES + fact_.key_bytes;
    const std::vector<std::pair<size_t, int>> faults = {
        {0, SL_RECORD_STATE},
        {1, 0},
        {SL_RECORD_AT_WORD + 7, SL_ITEM_DELETED},
        {1, 2},
        {value_at + 2, 3},
        {value_at + 3, 1},
    };
    sl_fact read;
    for (auto [at, byte] : faults) {
        Bytes bad = good;
        bad[at] = (uint8_t)byte;
        EXPECT_FALSE(sl_fact_read(bad.data(), (uint32_t)bad.size(), &read)) << at;
    }
    for (uint32_t bytes = 0; bytes < good.size(); bytes++)
        EXPECT_FALSE(sl_fact_read(good.data(), bytes, &read)) << bytes;
    EXPECT_TRUE(sl_fact_read(good.data(), (uint32_t)good.size(), &read));
}

TEST_F(Fact, OnlyItsOwnAuthorityAndClusterMakeItGood)
{
    EXPECT_FALSE(is_good(fact_, cluster_, authority_)) << "nobody signed it";
    ASSERT_TRUE(sl_fact_sign(&fact_, &cluster_, &authority_));
    EXPECT_TRUE(is_good(fact_, cluster_, authority_));
    EXPECT_FALSE(is_good(fact_, cluster_, key_of(2)));
    EXPECT_FALSE(is_good(fact_, sl_cluster_from_name("other"), authority_));
}

TEST_F(Fact, ASignatureIsOfEveryField)
{
    const std::vector<std::function<void(sl_fact *)>> changes = {
        [](sl_fact *f) { f->revision++; },
        [](sl_fact *f) { f->operation = SL_FACT_ALLOW; },
        [](sl_fact *f) { f->key[f->key_bytes - 1]++; },
        [](sl_fact *f) { f->value[0]++; },
        [](sl_fact *f) { f->value_bytes--; },
        [](sl_fact *f) { f->from_s++; },
        [](sl_fact *f) { f->until_s = 0; },
    };
    ASSERT_TRUE(sl_fact_sign(&fact_, &cluster_, &authority_));
    for (size_t i = 0; i < changes.size(); i++) {
        sl_fact changed = fact_;
        changes[i](&changed);
        EXPECT_FALSE(is_good(changed, cluster_, authority_)) << i;
    }
}

TEST_F(Fact, NamesAMemberByAnyNameThatMembersCanHave)
{
    for (size_t bytes : {1, 56, 57, SL_NAME_BYTES_MAX}) {
        std::string name(bytes, 'n');
        ASSERT_TRUE(sl_fact_name_member(&fact_, &cluster_, name.data(), bytes));
        EXPECT_EQ(fact_.key_bytes, strlen(fact_.key));
        EXPECT_NE(write().size(), 0u) << bytes;
        EXPECT_EQ(sl_fact_member_id(&fact_, &cluster_), sl_member_id(&cluster_, name.data(), bytes))
            << fact_.key;
    }
    EXPECT_FALSE(sl_fact_name_member(&fact_, &cluster_, "", 0));
    EXPECT_FALSE(
        sl_fact_name_member(&fact_, &cluster_, std::string(64, 'n').data(), SL_NAME_BYTES_MAX + 1));
}

TEST_F(Fact, AnIdIsWrittenInOneWayOnly)
{
    for (const char *key : {"id/0123456789abcde", "id/0123456789abcdef0", "id/0123456789ABCDEF",
                            "id/0123456789abcde:", "id/0000000000000000"}) {
        set_key(key);
        EXPECT_EQ(write().size(), 0u) << key;
    }
    set_key("id/0123456789abcdef");
    EXPECT_NE(write().size(), 0u);
    EXPECT_EQ(sl_fact_member_id(&fact_, &cluster_), 0x0123456789abcdefu);
}

} // namespace
