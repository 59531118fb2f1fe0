// SPDX-License-Identifier: BSD-3-Clause
// etcd client authentication, by certificate or by user name and password.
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

/* Create a self-signed certificate for servers and clients at 127.0.0.1. */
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

    TempDirectory files;
};

TEST_F(EtcdAccess, AuthenticatesWithCertificateOverHttp2)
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
    Authority issuer(etcd.endpoints());
    set(issuer.store.ca, certificate);
    set(issuer.store.certificate, certificate);
    set(issuer.store.key, key);
    issuer.revoke("n1");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(issuer.revision(1)));
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n2")));

    Authority stranger = issuer;
    set(stranger.store.certificate, foreign + ".pem");
    set(stranger.store.key, foreign + ".key");
    Follower refused(stranger.store);
    EXPECT_TRUE(refused.await_alarm(SL_AUTHORITY_UNREACHABLE, "alert")); /* a TLS alert */
    set(stranger.store.ca, foreign + ".pem");
    Follower suspicious(stranger.store);
    EXPECT_TRUE(suspicious.await_alarm(SL_AUTHORITY_UNREACHABLE, "certificate"));
    EXPECT_TRUE(refused.policies.empty() && suspicious.policies.empty());
}

TEST_F(EtcdAccess, AuthenticatesWithUserAndPassword)
{
    Etcd etcd;
    etcd.start();
    ASSERT_NE(etcd.call("/v3/auth/user/add", R"({"name":"root","password":"pass word"})"), "");
    ASSERT_NE(etcd.call("/v3/auth/role/add", R"({"name":"root"})"), "");
    ASSERT_NE(etcd.call("/v3/auth/user/grant", R"({"user":"root","role":"root"})"), "");
    ASSERT_NE(etcd.call("/v3/auth/enable", "{}"), "");
    Authority issuer(etcd.endpoints());
    struct sl_policy policy = issuer.sign("member/n1", SL_POLICY_REVOKE, 1);
    issuer.writer.store = &issuer.store;
    EXPECT_NE(sl_writer_put_policy(&issuer.writer, &policy), 0);
    EXPECT_NE(std::string(issuer.writer.errbuf).find("user name is empty"), std::string::npos)
        << issuer.writer.errbuf;
    Follower refused(issuer.store);
    EXPECT_TRUE(refused.await_alarm(SL_AUTHORITY_UNREACHABLE, "user name is empty"));

    write_file(files.path + "/password", "pass word\n");
    set(issuer.store.user, "root");
    set(issuer.store.password_file, files.path + "/password");
    issuer.revoke("n1");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(issuer.revision(1)));
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n2")));
    write_file(files.path + "/password", "wrong\n");
    Follower mistaken(issuer.store);
    EXPECT_TRUE(mistaken.await_alarm(SL_AUTHORITY_UNREACHABLE, "authentication failed"));
}
} // namespace
} // namespace authority
