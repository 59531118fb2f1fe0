// SPDX-License-Identifier: BSD-3-Clause
// Alarms for frames that fail decryption or signature checks.

#include "ports/management/alarms/drop_watch.h"
#include "tests/unit/captured_log.h"

namespace
{

constexpr uint64_t S = 1000000000, TODAY = 1700000000 * S;

class KeyWatch : public CapturedLog
{
  protected:
    KeyWatch()
    {
        d_.alarm_ttl_ns = 60 * S;
    }
    void drop(enum sl_drop reason)
    {
        drops_[reason]++;
        poll();
    }
    void poll()
    {
        now_ns_ += S;
        sl_alarms_tick(&t_, now_ns_, TODAY + now_ns_);
        sl_drop_watch_poll(&d_, &t_, drops_, now_ns_);
    }
    std::string advice() const
    {
        return t_.count == 0 ? "" : t_.list[0].shown.advice;
    }

    uint64_t now_ns_ = S, drops_[SL_DROP_COUNT] = {};
    struct sl_alarms t_ = {};
    struct sl_drop_watch d_ = {};
};

TEST_F(KeyWatch, PlaintextOrUnknownKeyRaisesAlarmImmediately)
{
    drop(SL_DROP_UNENCRYPTED);
    EXPECT_TRUE(sl_alarms_is_active(&t_, SL_ALARM_CONFIG_MISMATCH));
    drop(SL_DROP_KEY_UNKNOWN);
    EXPECT_TRUE(sl_alarms_is_active(&t_, SL_ALARM_KEY_UNKNOWN));
}

TEST_F(KeyWatch, ManyUnknownKeysRaiseOneAlarm)
{
    static uint16_t forged;
    sl_node_access node = {};
    node.refused = [](void *, enum sl_drop, sl_endpoint *from, uint16_t *key_id) {
        const uint8_t ip[4] = {192, 0, 2, 7};
        *from = sl_endpoint_v4(ip, 7947);
        *key_id = forged++;
        return 1;
    };
    d_.node = &node;
    forged = 0x52e2;
    for (int i = 0; i < 30; i++)
        drop(SL_DROP_KEY_UNKNOWN);
    ASSERT_EQ(t_.count, 1u);
    EXPECT_STREQ(t_.list[0].shown.text,
                 "dropping packets encrypted with an unknown key (key 52e2, from 192.0.2.7:7947)");
}

TEST_F(KeyWatch, UnsignedClaimsRaiseAlarmOnlyWithoutPeers)
{
    drop(SL_DROP_CLAIM_UNSIGNED);
    EXPECT_FALSE(sl_alarms_is_active(&t_, SL_ALARM_SIGNING_INCOMPLETE));
    d_.has_no_peers = true;
    drop(SL_DROP_CLAIM_UNSIGNED);
    poll();
    poll();
    EXPECT_TRUE(sl_alarms_is_active(&t_, SL_ALARM_SIGNING_INCOMPLETE));
    d_.has_no_peers = false;
    poll();
    EXPECT_FALSE(sl_alarms_is_active(&t_, SL_ALARM_SIGNING_INCOMPLETE));
}

TEST_F(KeyWatch, UnsignedClaimDuringSuccessfulJoinRaisesNoAlarm)
{
    drops_[SL_DROP_CLAIM_UNSIGNED]++;
    for (bool has_no_peers : {true, true, false, true}) {
        d_.has_no_peers = has_no_peers;
        poll();
        EXPECT_FALSE(sl_alarms_is_active(&t_, SL_ALARM_SIGNING_INCOMPLETE));
    }
}

TEST_F(KeyWatch, UnencryptedNodeIsAdvisedToEnableEncryption)
{
    d_.is_unencrypted = true;
    drop(SL_DROP_KEY_UNKNOWN);
    EXPECT_NE(advice().find("security.encryption = on"), std::string::npos) << advice();
}

TEST_F(KeyWatch, OnlyRepeatedAuthFailuresRaiseAlarm)
{
    drop(SL_DROP_AUTH_FAILED);
    EXPECT_EQ(t_.count, 0u);
    drop(SL_DROP_AUTH_FAILED);
    EXPECT_TRUE(sl_alarms_is_active(&t_, SL_ALARM_AUTH_FAILED));
}

TEST_F(KeyWatch, AuthFailuresWithSigningPointToRejectedKey)
{
    d_.is_signing = true;
    drop(SL_DROP_AUTH_FAILED);
    drop(SL_DROP_AUTH_FAILED);
    EXPECT_NE(advice().find("whether its key is rejected"), std::string::npos) << advice();
    d_.is_rejected = true;
    drop(SL_DROP_AUTH_FAILED);
    EXPECT_EQ(t_.count, 0u) << "the rejected node's inbound-blocked alarm names the cause";
}

} // namespace
