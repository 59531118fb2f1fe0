// SPDX-License-Identifier: BSD-3-Clause
// An etcd that admits only known clients: by certificate, or by name and password.
#include <gtest/gtest.h>

#include <fstream>

#include "tests/authority/etcd_server.h"
#include "tests/authority/follower.h"

namespace authority
{
namespace
{
void write_file(const std::string &path, const std::string &text)
{
    std::ofstream(path) << text;
}

/* A certificate that signs itself, for servers and clients at 127.0.0.1. */
void make_certificate(const std::string &path)
{
    lab::run({"openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
              "-nodes", "-days", "2", "-subj", "/CN=starling", "-addext",
              "subjectAltName=IP:127.0.0.1", "-keyout", path + ".key", "-out", path + ".pem"});
}

class EtcdAccess : public testing::Test
{
  protected:
    void SetUp() override
    {
        if (!has_etcd())
            GTEST_SKIP() << "etcd is not installed";
    }
    static void set(char *field, const std::string &text)
    {
        strcpy(field, text.c_str());
    }

    Folder files;
};

TEST_F(EtcdAccess, ByCertificateOverHttp2)
{
    std::string own = files.path + "/own", foreign = files.path + "/foreign";
    if (std::system("command -v openssl >/dev/null") != 0)
        GTEST_SKIP() << "openssl is not installed";
    make_certificate(own);
    make_certificate(foreign);
    std::string certificate = own + ".pem", key = own + ".key";
    Etcd etcd(1,
              {"--cert-file=" + certificate, "--key-file=" + key,
               "--trusted-ca-file=" + certificate, "--client-cert-auth"},
              "https");
    etcd.identity = {certificate.c_str(), certificate.c_str(), key.c_str()};
    etcd.start();
    Authority owner(etcd.place());
    set(owner.store.ca, certificate);
    set(owner.store.certificate, certificate);
    set(owner.store.key, key);
    owner.revoke("n1");
    Follower reader(owner.store);
    EXPECT_TRUE(reader.is_complete(owner.revision(1)));
    EXPECT_TRUE(reader.hears(owner.revoke("n2")));

    Authority stranger = owner;
    set(stranger.store.certificate, foreign + ".pem");
    set(stranger.store.key, foreign + ".key");
    Follower refused(stranger.store);
    EXPECT_TRUE(refused.suffers(SL_AUTHORITY_UNREACHABLE, "alert")); /* a TLS alert */
    set(stranger.store.ca, foreign + ".pem");
    Follower suspicious(stranger.store);
    EXPECT_TRUE(suspicious.suffers(SL_AUTHORITY_UNREACHABLE, "certificate"));
    EXPECT_TRUE(refused.policies.empty() && suspicious.policies.empty());
}

TEST_F(EtcdAccess, ByNameAndPassword)
{
    Etcd etcd;
    etcd.start();
    ASSERT_NE(etcd.call("/v3/auth/user/add", R"({"name":"root","password":"pass word"})"), "");
    ASSERT_NE(etcd.call("/v3/auth/role/add", R"({"name":"root"})"), "");
    ASSERT_NE(etcd.call("/v3/auth/user/grant", R"({"user":"root","role":"root"})"), "");
    ASSERT_NE(etcd.call("/v3/auth/enable", "{}"), "");
    Authority owner(etcd.place());
    struct sl_policy policy = owner.sign("member/n1", SL_POLICY_REVOKE, 1);
    owner.writer.store = &owner.store;
    EXPECT_NE(sl_writer_put(&owner.writer, &policy), 0);
    EXPECT_NE(std::string(owner.writer.why).find("user name is empty"), std::string::npos)
        << owner.writer.why;
    Follower refused(owner.store);
    EXPECT_TRUE(refused.suffers(SL_AUTHORITY_UNREACHABLE, "user name is empty"));

    write_file(files.path + "/password", "pass word\n");
    set(owner.store.user, "root");
    set(owner.store.password_file, files.path + "/password");
    owner.revoke("n1");
    Follower reader(owner.store);
    EXPECT_TRUE(reader.is_complete(owner.revision(1)));
    EXPECT_TRUE(reader.hears(owner.revoke("n2")));
    write_file(files.path + "/password", "wrong\n");
    Follower mistaken(owner.store);
    EXPECT_TRUE(mistaken.suffers(SL_AUTHORITY_UNREACHABLE, "authentication failed"));
}
} // namespace
} // namespace authority
