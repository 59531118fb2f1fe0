// SPDX-License-Identifier: BSD-3-Clause
// With an authority, certificates bind signing keys to member names.
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

class Certificates : public SignedCluster
{
  protected:
    static constexpr int kAuthority = 200, kSecond = 190;

    Certificates()
    {
        cluster.keys = [this](int number) {
            certify(keys_of(number), "n" + std::to_string(number), "", kAuthority);
            return &keys_of(number);
        };
    }

    void certify(ClusterKeys &keys, const std::string &name, const std::string &zone, int authority,
                 uint32_t until_s = UINT32_MAX)
    {
        sl_credentials &c = keys.credentials;
        const sl_cert_subject certified = {name.data(), zone.data(), (uint8_t)name.size(),
                                           (uint8_t)zone.size(), c.key};
        sl_message message;
        c.certificate.until_s = until_s;
        c.certificate.signer_id = sl_signer_id(keys_of(authority).credentials.key);
        sl_signing_input_from_certificate(&message, &hash_, &c.certificate, &certified);
        sl_ed25519_sign(&keys_of(authority).key, message.text, message.bytes,
                        c.certificate.signature);
        c.has_authority = true;
        memcpy(c.authority.first, keys_of(kAuthority).credentials.key, SL_PUBLIC_KEY_BYTES);
        memcpy(c.authority.second, keys_of(kSecond).credentials.key, SL_PUBLIC_KEY_BYTES);
    }

    // Start node 5 with `keys` and return true if node 1 admits it.
    bool is_admitted(ClusterKeys &keys)
    {
        form(cluster, 3);
        cluster.keys = [&](int) { return &keys; };
        cluster.start(5, {1});
        cluster.run(5 * kS);
        return cluster.node(1).word_of("n5") != 0;
    }
};

TEST_F(Certificates, SecondAuthorityKeyIsAccepted)
{
    certify(keys_of(5), "n5", "", kSecond);
    EXPECT_TRUE(is_admitted(keys_of(5)));
}

TEST_F(Certificates, WrongSignerIdIsRejected)
{
    certify(keys_of(5), "n5", "", kSecond);
    keys_of(5).credentials.certificate.signer_id =
        sl_signer_id(keys_of(kAuthority).credentials.key);
    EXPECT_FALSE(is_admitted(keys_of(5)));
}

TEST_F(Certificates, UnknownRoleIsRejected)
{
    keys_of(5).credentials.certificate.roles = 0x0100;
    certify(keys_of(5), "n5", "", kAuthority);
    EXPECT_FALSE(is_admitted(keys_of(5)));
}

TEST(Certificate, UnknownAlgorithmIsRejected)
{
    uint8_t bytes[SL_CERTIFICATE_BYTES];
    sl_certificate certificate = {};
    sl_certificate_write(bytes, &certificate);
    EXPECT_TRUE(sl_certificate_read(bytes, &certificate));
    bytes[0]++;
    EXPECT_FALSE(sl_certificate_read(bytes, &certificate));
}

TEST_F(Certificates, MembersFormACluster)
{
    form(cluster, 6);
}

TEST_F(Certificates, MemberRejoinsWithNewKey)
{
    form(cluster, 4);
    cluster.kill(4);
    cluster.wall_s += 5;
    cluster.keys = [this](int) {
        certify(keys_of(77), "n4", "", kAuthority);
        return &keys_of(77);
    };
    cluster.start(4, {1});
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 20 * kS));
}

TEST_F(Certificates, ValidCertificateIsAccepted)
{
    certify(keys_of(5), "n5", "default", kAuthority);
    EXPECT_TRUE(is_admitted(keys_of(5)));
}

TEST_F(Certificates, WrongAuthorityIsRejected)
{
    certify(keys_of(5), "n5", "", 201);
    EXPECT_FALSE(is_admitted(keys_of(5)));
}

TEST_F(Certificates, WrongNameIsRejected)
{
    certify(keys_of(5), "n6", "", kAuthority);
    EXPECT_FALSE(is_admitted(keys_of(5)));
}

TEST_F(Certificates, WrongZoneIsRejected)
{
    certify(keys_of(5), "n5", "east", kAuthority);
    EXPECT_FALSE(is_admitted(keys_of(5)));
}

TEST_F(Certificates, ExpiredNewcomerIsNeverUp)
{
    certify(keys_of(5), "n5", "", kAuthority, (uint32_t)cluster.wall_s - 1);
    EXPECT_TRUE(is_admitted(keys_of(5)));
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_MEMBER_UP, "n5"), 0u);
}

} // namespace
