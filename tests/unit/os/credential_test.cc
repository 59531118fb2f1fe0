// SPDX-License-Identifier: BSD-3-Clause
// Parsing and validation of key and certificate files.
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cerrno>
#include <string>

#include "ports/os/files/credential_file.h"
#include "tests/unit/temp_dir.h"

namespace
{

constexpr uint32_t kNow = 1800000000;

std::string print(const sl_credential &c)
{
    char text[SL_CREDENTIAL_BYTES];
    return std::string(text, sl_credential_print(&c, text, sizeof(text)));
}

class Credentials : public ::testing::Test
{
  protected:
    Credentials()
    {
        EXPECT_TRUE(sl_ed25519_init());
        own_.kind = SL_CREDENTIAL_NODE_KEY;
        own_.seed[0] = 1;
        sl_private_key own;
        sl_ed25519_key_from_seed(&own, own_.seed);
        const uint8_t seed[SL_PRIVATE_KEY_BYTES] = {2};
        sl_ed25519_key_from_seed(&authority_, seed);
        public_.kind = SL_CREDENTIAL_AUTHORITY;
        memcpy(public_.key, sl_ed25519_public_key(&authority_), sizeof(public_.key));
        certificate_.kind = SL_CREDENTIAL_CERTIFICATE;
        strcpy(certificate_.cluster, "murmuration");
        strcpy(certificate_.name, "kestrel of the north");
        strcpy(certificate_.zone, "default");
        memcpy(certificate_.key, sl_ed25519_public_key(&own), sizeof(certificate_.key));
        certificate_.certificate.from_s = kNow - 10;
        certificate_.certificate.until_s = kNow + 10;
        sl_credential_sign(&certificate_, &authority_);
        strcpy(config_.cluster_name, "murmuration");
        strcpy(config_.name, "kestrel of the north");
    }

    // Saves the credential files and loads them as a node does. Returns the error message, or "".
    std::string load_error(uint64_t now_s = kNow)
    {
        std::string key = dir_.file("key"), authority = dir_.file("ca"), cert = dir_.file("cert");
        for (const std::string &path : {key, authority, cert})
            unlink(path.c_str());
        EXPECT_EQ(sl_credential_save(key.c_str(), &own_), 0);
        EXPECT_EQ(sl_credential_save(authority.c_str(), &public_), 0);
        EXPECT_EQ(sl_credential_save(cert.c_str(), &certificate_), 0);
        const sl_credential_names paths = {key.c_str(), authority.c_str(), cert.c_str()};
        char errbuf[SL_CREDENTIAL_ERRBUF_SIZE] = "";
        int error = sl_node_credentials_load(&paths, &config_, &loaded_, errbuf, sizeof(errbuf));
        if (error == 0)
            error = sl_certificate_check_period(cert.c_str(), &loaded_.pub.certificate, now_s,
                                                errbuf, sizeof(errbuf));
        EXPECT_EQ(error == 0, errbuf[0] == '\0') << errbuf;
        return errbuf;
    }

    void sign_again()
    {
        sl_credential_sign(&certificate_, &authority_);
    }

    TempDir dir_;
    sl_credential own_ = {}, public_ = {}, certificate_ = {};
    sl_private_key authority_ = {};
    sl_config config_ = {};
    sl_node_credentials loaded_ = {};
};

TEST_F(Credentials, PrintAndParseRoundTrip)
{
    for (const sl_credential *c : {&own_, &public_, &certificate_}) {
        sl_credential read;
        char errbuf[SL_CREDENTIAL_ERRBUF_SIZE] = "";
        std::string text = print(*c);
        ASSERT_EQ(sl_credential_parse(text.data(), text.size(), &read, errbuf, sizeof(errbuf)), 0)
            << errbuf;
        EXPECT_EQ(print(read), text);
        EXPECT_EQ(read.kind, c->kind);
    }
}

TEST_F(Credentials, WindowsFileGivesTheSameCredential)
{
    for (const sl_credential *c : {&own_, &public_, &certificate_}) {
        sl_credential read;
        char errbuf[SL_CREDENTIAL_ERRBUF_SIZE] = "";
        std::string text = "\ufeff";
        for (char byte : print(*c))
            text += byte == '\n' ? std::string(" \r\n") : std::string(1, byte);
        ASSERT_EQ(sl_credential_parse(text.data(), text.size(), &read, errbuf, sizeof(errbuf)), 0)
            << errbuf;
        EXPECT_EQ(print(read), print(*c));
        text = std::string("\xff\xfes\0t\0", 6);
        EXPECT_EQ(sl_credential_parse(text.data(), text.size(), &read, errbuf, sizeof(errbuf)),
                  -EBADMSG);
        EXPECT_STREQ(errbuf, "line 1: not UTF-8 text; save the file as UTF-8");
    }
}

TEST_F(Credentials, RejectsMissingOrDuplicateLines)
{
    std::string text = print(certificate_);
    sl_credential read;
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
    for (size_t at = 0, end; at < text.size(); at = end) {
        end = text.find('\n', at) + 1;
        std::string line = text.substr(at, end - at);
        for (const std::string &instead : {std::string(), line + line}) {
            std::string wrong = text.substr(0, at) + instead + text.substr(end);
            EXPECT_EQ(
                sl_credential_parse(wrong.data(), wrong.size(), &read, errbuf, sizeof(errbuf)),
                -EBADMSG)
                << wrong;
        }
    }
}

TEST_F(Credentials, LaterVersionIsRefused)
{
    std::string text = print(own_);
    text.replace(text.find(" 1\n"), 3, " 2\n");
    sl_credential read;
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
    EXPECT_EQ(sl_credential_parse(text.data(), text.size(), &read, errbuf, sizeof(errbuf)),
              -EBADMSG);
    EXPECT_EQ(std::string(errbuf).find("00000"), std::string::npos)
        << "the error message leaks the key";
}

TEST_F(Credentials, LoadsValidCredentials)
{
    EXPECT_EQ(load_error(), "");
    EXPECT_TRUE(loaded_.pub.has_authority);
    EXPECT_EQ(memcmp(loaded_.pub.authority.first, public_.key, SL_PUBLIC_KEY_BYTES), 0);
    EXPECT_EQ(memcmp(loaded_.pub.key, certificate_.key, SL_PUBLIC_KEY_BYTES), 0);
}

TEST_F(Credentials, RejectsMismatchedOrInvalidCertificate)
{
    EXPECT_NE(load_error(kNow + 11).find("expired"), std::string::npos);
    EXPECT_NE(load_error(kNow - 11).find("not valid yet"), std::string::npos);
    strcpy(config_.name, "merlin");
    EXPECT_NE(load_error().find("for name 'kestrel of the north'"), std::string::npos);
    strcpy(config_.name, certificate_.name);
    strcpy(config_.zone, "east");
    EXPECT_NE(load_error().find("for zone 'default'"), std::string::npos);
    config_.zone[0] = '\0';
    certificate_.key[0] ^= 1;
    sign_again();
    EXPECT_NE(load_error().find("does not match the key"), std::string::npos);
    certificate_.key[0] ^= 1;
    EXPECT_NE(load_error().find("did not sign"), std::string::npos);
}

TEST_F(Credentials, RejectsWorldReadableKey)
{
    std::string path = dir_.file("open");
    sl_credential read;
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
    ASSERT_EQ(sl_credential_save(path.c_str(), &own_), 0);
    EXPECT_EQ(sl_credential_save(path.c_str(), &own_), -EEXIST);
    EXPECT_EQ(
        sl_credential_load(path.c_str(), SL_CREDENTIAL_NODE_KEY, &read, errbuf, sizeof(errbuf)), 0);
    EXPECT_EQ(
        sl_credential_load(path.c_str(), SL_CREDENTIAL_CERTIFICATE, &read, errbuf, sizeof(errbuf)),
        -EBADMSG);
    ASSERT_EQ(chmod(path.c_str(), 0604), 0);
    EXPECT_EQ(
        sl_credential_load(path.c_str(), SL_CREDENTIAL_NODE_KEY, &read, errbuf, sizeof(errbuf)),
        -EPERM);
    EXPECT_NE(std::string(errbuf).find("chmod 600"), std::string::npos) << errbuf;
}

TEST_F(Credentials, OnlyRootOwnedNodeKeyMayBeGroupReadable)
{
    const std::string path = dir_.file("secret");
    ASSERT_EQ(sl_credential_save(path.c_str(), &own_), 0);
    if (chown(path.c_str(), 4711, 4711) != 0)
        GTEST_SKIP() << "only root can give a file away";
    const auto load = [&](uid_t user, gid_t group, mode_t mode, sl_credential_kind kind) {
        sl_credential read;
        char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
        EXPECT_EQ(chown(path.c_str(), user, group), 0);
        EXPECT_EQ(chmod(path.c_str(), mode), 0);
        return sl_credential_load(path.c_str(), kind, &read, errbuf, sizeof(errbuf));
    };
    EXPECT_EQ(load(0, getegid(), 0440, SL_CREDENTIAL_NODE_KEY), 0);
    EXPECT_EQ(load(0, getegid(), 0460, SL_CREDENTIAL_NODE_KEY), -EPERM);
    EXPECT_EQ(load(0, 4711, 0440, SL_CREDENTIAL_NODE_KEY), -EPERM);
    EXPECT_EQ(load(4711, getegid(), 0440, SL_CREDENTIAL_NODE_KEY), -EPERM);
    EXPECT_EQ(load(0, getegid(), 0440, SL_CREDENTIAL_AUTHORITY_KEY), -EPERM);
}

TEST(Credential, AuthorityFileAllowsTwoDistinctKeys)
{
    auto text = [](char digit) {
        return "starling authority 1\nkey " + std::string(64, digit) + "\n";
    };
    sl_credential read;
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE] = "";
    auto parse = [&](const std::string &all) {
        return sl_credential_parse(all.data(), all.size(), &read, errbuf, sizeof(errbuf));
    };
    ASSERT_EQ(parse(text('1')), 0);
    sl_authority_keys keys = sl_credential_authority(&read);
    EXPECT_EQ(sl_authority_key(&keys, 0x1111), keys.first);
    EXPECT_EQ(sl_authority_key(&keys, 0), nullptr) << "the absent key";
    ASSERT_EQ(parse(text('1') + text('2')), 0);
    keys = sl_credential_authority(&read);
    EXPECT_EQ(sl_authority_key(&keys, 0x1111), keys.first);
    EXPECT_EQ(sl_authority_key(&keys, 0x2222), keys.second);
    EXPECT_EQ(parse(text('1') + text('1')), -EBADMSG);
    EXPECT_EQ(parse(text('1') + text('2') + text('3')), -EBADMSG);
    EXPECT_EQ(parse(text('1') + "starling authority 1\n"), -EBADMSG);
}

TEST_F(Credentials, ReportsDirectoryAtFilePath)
{
    sl_credential read;
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE] = "";
    EXPECT_EQ(sl_credential_load(dir_.path().c_str(), SL_CREDENTIAL_NODE_KEY, &read, errbuf,
                                 sizeof(errbuf)),
              -EISDIR);
    EXPECT_NE(std::string(errbuf).find("is a directory; container"), std::string::npos) << errbuf;
}

} // namespace
