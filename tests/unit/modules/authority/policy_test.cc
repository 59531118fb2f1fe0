// SPDX-License-Identifier: BSD-3-Clause
// Encoding and signature verification of a policy record.
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "lib/modules/authority/policy.h"

namespace
{

using Bytes = std::vector<uint8_t>;

sl_private_key key_of(uint8_t number)
{
    const uint8_t seed[SL_PRIVATE_KEY_BYTES] = {number};
    sl_private_key key;
    sl_ed25519_key_from_seed(&key, seed);
    return key;
}

class Policy : public testing::Test
{
  protected:
    Policy()
    {
        EXPECT_TRUE(sl_ed25519_init());
        authority_ = key_of(1);
        policy_.revision = 7;
        policy_.operation = SL_POLICY_REVOKE;
        policy_.from_s = 100;
        policy_.until_s = 200;
        set_key("member/n2");
        set_value("stolen");
    }

    void set_key(const std::string &key)
    {
        policy_.key_bytes = (uint8_t)key.size();
        memcpy(policy_.key, key.c_str(), key.size() + 1);
    }
    void set_value(const std::string &value)
    {
        policy_.value_bytes = (uint16_t)value.size();
        memcpy(policy_.value, value.data(), value.size());
    }
    Bytes write(uint32_t capacity = SL_STATE_BYTES_MAX) const
    {
        Bytes out(capacity);
        out.resize(sl_policy_write(out.data(), capacity, &cluster_, &policy_));
        return out;
    }
    bool verifies(const sl_policy &policy, const sl_cluster &cluster,
                  const sl_private_key &key) const
    {
        sl_authority_keys keys = {};
        memcpy(keys.first, sl_ed25519_public_key(&key), sizeof(keys.first));
        return sl_policy_verify(&policy, &cluster, &keys);
    }

    const sl_cluster cluster_ = sl_cluster_from_name("test");
    sl_private_key authority_;
    sl_policy policy_ = {};
};

TEST_F(Policy, RoundTrips)
{
    ASSERT_TRUE(sl_policy_sign(&policy_, &cluster_, &authority_));
    Bytes record = write();
    sl_policy read;
    ASSERT_TRUE(sl_policy_read(record.data(), (uint32_t)record.size(), &read));
    EXPECT_EQ(read.revision, 7u);
    EXPECT_EQ(read.operation, SL_POLICY_REVOKE);
    EXPECT_EQ(read.from_s, 100u);
    EXPECT_EQ(read.until_s, 200u);
    EXPECT_STREQ(read.key, "member/n2");
    EXPECT_EQ(std::string((char *)read.value, read.value_bytes), "stolen");
    EXPECT_TRUE(verifies(read, cluster_, authority_));
}

TEST_F(Policy, MaximumSizeRecordFits)
{
    set_key("set/" + std::string(SL_KEY_BYTES_MAX - 4, 'k'));
    set_value(std::string(SL_POLICY_VALUE_BYTES_MAX, 'v'));
    policy_.operation = SL_POLICY_SET;
    uint32_t bytes = (uint32_t)write().size();
    ASSERT_GT(bytes, SL_VALUE_BYTES_MAX);
    EXPECT_EQ(write(bytes - 1).size(), 0u);
    Bytes record = write(bytes);
    EXPECT_TRUE(sl_policy_read(record.data(), bytes, &policy_));
}

TEST_F(Policy, MalformedPolicyIsNeitherWrittenNorSigned)
{
    const std::vector<std::function<void(sl_policy *)>> faults = {
        [](sl_policy *f) { f->revision = 0; },
        [](sl_policy *f) { f->revision = SL_REVISION_MAX + 1; },
        [](sl_policy *f) { f->operation = SL_POLICY_OPERATIONS; },
        [](sl_policy *f) { f->operation = SL_POLICY_SET; }, // invalid for a member key
        [](sl_policy *f) { f->key_bytes = 7; },             // a member without a name
        [](sl_policy *f) { f->key_bytes = 0; },
        [](sl_policy *f) { f->key[8] = '\n'; },
        [](sl_policy *f) { f->key_bytes = SL_KEY_BYTES_MAX + 1; },
        [](sl_policy *f) { f->value_bytes = SL_POLICY_VALUE_BYTES_MAX + 1; },
        [](sl_policy *f) { f->until_s = f->from_s; },
    };
    const sl_policy good = policy_;
    for (size_t i = 0; i < faults.size(); i++) {
        policy_ = good;
        EXPECT_NE(write().size(), 0u);
        faults[i](&policy_);
        EXPECT_EQ(write().size(), 0u) << i;
        EXPECT_FALSE(sl_policy_sign(&policy_, &cluster_, &authority_)) << i;
    }
}

TEST_F(Policy, MalformedRecordsAreNotRead)
{
    const Bytes good = write();
    const size_t value_at = SL_STATE_HEAD_BYTES + policy_.key_bytes;
    const std::vector<std::pair<size_t, int>> faults = {
        {0, SL_RECORD_STATE},
        {1, 0},
        {SL_RECORD_AT_WORD + 7, SL_ITEM_DELETED},
        {1, 2},
        {value_at + 2, 3},
        {value_at + 3, 1},
    };
    sl_policy read;
    for (auto [at, byte] : faults) {
        Bytes bad = good;
        bad[at] = (uint8_t)byte;
        EXPECT_FALSE(sl_policy_read(bad.data(), (uint32_t)bad.size(), &read)) << at;
    }
    for (uint32_t bytes = 0; bytes < good.size(); bytes++)
        EXPECT_FALSE(sl_policy_read(good.data(), bytes, &read)) << bytes;
    EXPECT_TRUE(sl_policy_read(good.data(), (uint32_t)good.size(), &read));
}

TEST_F(Policy, VerifiesOnlyWithMatchingAuthorityAndCluster)
{
    EXPECT_FALSE(verifies(policy_, cluster_, authority_)) << "nobody signed it";
    ASSERT_TRUE(sl_policy_sign(&policy_, &cluster_, &authority_));
    EXPECT_TRUE(verifies(policy_, cluster_, authority_));
    EXPECT_FALSE(verifies(policy_, cluster_, key_of(2)));
    EXPECT_FALSE(verifies(policy_, sl_cluster_from_name("other"), authority_));
}

TEST_F(Policy, SignatureCoversEveryField)
{
    const std::vector<std::function<void(sl_policy *)>> changes = {
        [](sl_policy *f) { f->revision++; },
        [](sl_policy *f) { f->operation = SL_POLICY_ALLOW; },
        [](sl_policy *f) { f->key[f->key_bytes - 1]++; },
        [](sl_policy *f) { f->value[0]++; },
        [](sl_policy *f) { f->value_bytes--; },
        [](sl_policy *f) { f->from_s++; },
        [](sl_policy *f) { f->until_s = 0; },
    };
    ASSERT_TRUE(sl_policy_sign(&policy_, &cluster_, &authority_));
    for (size_t i = 0; i < changes.size(); i++) {
        sl_policy changed = policy_;
        changes[i](&changed);
        EXPECT_FALSE(verifies(changed, cluster_, authority_)) << i;
    }
}

TEST_F(Policy, SupportsAllMemberNameLengths)
{
    for (size_t bytes : {1, 56, 57, SL_NAME_BYTES_MAX}) {
        std::string name(bytes, 'n');
        ASSERT_TRUE(sl_policy_set_member_key(&policy_, &cluster_, name.data(), bytes));
        EXPECT_EQ(policy_.key_bytes, strlen(policy_.key));
        EXPECT_NE(write().size(), 0u) << bytes;
        EXPECT_EQ(sl_policy_member_id(&policy_, &cluster_),
                  sl_member_id(&cluster_, name.data(), bytes))
            << policy_.key;
    }
    EXPECT_FALSE(sl_policy_set_member_key(&policy_, &cluster_, "", 0));
    EXPECT_FALSE(sl_policy_set_member_key(&policy_, &cluster_, std::string(64, 'n').data(),
                                          SL_NAME_BYTES_MAX + 1));
}

TEST_F(Policy, MemberIdInKeyMustBeNonzeroAnd16LowercaseHexDigits)
{
    for (const char *key : {"id/0123456789abcde", "id/0123456789abcdef0", "id/0123456789ABCDEF",
                            "id/0123456789abcde:", "id/0000000000000000"}) {
        set_key(key);
        EXPECT_EQ(write().size(), 0u) << key;
    }
    set_key("id/0123456789abcdef");
    EXPECT_NE(write().size(), 0u);
    EXPECT_EQ(sl_policy_member_id(&policy_, &cluster_), 0x0123456789abcdefu);
}

} // namespace
