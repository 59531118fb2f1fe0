// SPDX-License-Identifier: BSD-3-Clause
// etcd client authentication, by certificate or by user name and password.
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>

#include <filesystem>
#include <fstream>
#include <thread>

#include "tests/authority/etcd_server.h"
#include "tests/authority/fault_proxy.h"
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
              "-nodes", "-days", "2", "-subj",
              "/CN=" + std::filesystem::path(path).filename().string(), "-addext",
              "subjectAltName=IP:127.0.0.1", "-keyout", path + ".key", "-out", path + ".pem"});
}

/* Add the user root with the password "pass word", and require a login. */
void enable_users(Etcd &etcd)
{
    ASSERT_NE(etcd.call("/v3/auth/user/add", R"({"name":"root","password":"pass word"})"), "");
    ASSERT_NE(etcd.call("/v3/auth/role/add", R"({"name":"root"})"), "");
    ASSERT_NE(etcd.call("/v3/auth/user/grant", R"({"user":"root","role":"root"})"), "");
    ASSERT_NE(etcd.call("/v3/auth/enable", "{}"), "");
}

class EtcdAccess : public testing::Test
{
  protected:
    void SetUp() override
    {
        if (!has_etcd())
            GTEST_SKIP() << "etcd is not installed";
        if (std::system("command -v openssl >/dev/null") != 0)
            GTEST_SKIP() << "openssl is not installed";
    }
    static void set(char *field, const std::string &text)
    {
        strcpy(field, text.c_str());
    }

    TempDirectory files;
};

TEST_F(EtcdAccess, AuthenticatesWithCertificate)
{
    std::string own = files.path + "/own", foreign = files.path + "/foreign";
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
    enable_users(etcd);
    Authority issuer(etcd.endpoints());
    struct sl_policy policy = issuer.sign("member/n1", SL_POLICY_REVOKE, 1);
    issuer.writer.store = &issuer.store;
    EXPECT_NE(sl_writer_put_policy(&issuer.writer, &policy), 0);
    EXPECT_NE(std::string(issuer.writer.errbuf).find("user name is empty"), std::string::npos)
        << issuer.writer.errbuf;
    Follower refused(issuer.store);
    EXPECT_TRUE(refused.await_alarm(SL_AUTHORITY_UNREACHABLE, "user name is empty"));

    write_file(files.path + "/password", "\ufeffpass word\r\n");
    set(issuer.store.user, "root");
    set(issuer.store.password_file, files.path + "/password");
    issuer.revoke("n1");
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(issuer.revision(1)));
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n2")));
    write_file(files.path + "/password", "wrong\n");
    Follower mistaken(issuer.store);
    EXPECT_TRUE(mistaken.await_alarm(SL_AUTHORITY_UNREACHABLE, "authentication failed"));
    write_file(files.path + "/password", "p\xe4ss word\n");
    Follower latin1(issuer.store);
    EXPECT_TRUE(latin1.await_alarm(SL_AUTHORITY_UNREACHABLE, "/password: line 1: not UTF-8"));
    EXPECT_NE(sl_writer_put_policy(&issuer.writer, &policy), 0);
    EXPECT_TRUE(std::string(issuer.writer.errbuf).contains("not UTF-8")) << issuer.writer.errbuf;
}

TEST_F(EtcdAccess, LogsInWithLongToken)
{
    const std::string key = files.path + "/jwt.key";
    lab::run({"openssl", "genrsa", "-traditional", "-out", key, "3072"});
    lab::run({"openssl", "rsa", "-in", key, "-pubout", "-out", key + ".pub"});
    Etcd etcd(1, {"--bcrypt-cost=4", "--auth-token=jwt,sign-method=RS256,priv-key=" + key +
                                         ",pub-key=" + key + ".pub"});
    etcd.start();
    enable_users(etcd);
    Authority issuer(etcd.endpoints());
    write_file(files.path + "/password", "pass word\n");
    set(issuer.store.user, "root");
    set(issuer.store.password_file, files.path + "/password");
    ASSERT_NE(issuer.revoke("n1"), 0u);
    Follower reader(issuer.store);
    EXPECT_TRUE(reader.await_complete(issuer.revision(1)));
}

/* A server with a self-signed certificate, and one record. */
class EtcdOverTls : public EtcdAccess
{
  protected:
    void SetUp() override
    {
        EtcdAccess::SetUp();
        if (IsSkipped())
            return;
        make_certificate(files.path + "/own");
        etcd.identity.ca = certificate.c_str();
        etcd.start();
        set(issuer.store.ca, certificate);
        issuer.revoke("n1");
    }

    const std::string certificate = files.path + "/own.pem";
    Etcd etcd{1, {"--cert-file=" + certificate, "--key-file=" + files.path + "/own.key"}, "https"};
    Authority issuer{etcd.endpoints()};
};

TEST_F(EtcdOverTls, ReconnectsAfterConnectionsFallSilent)
{
    FaultProxy proxy(etcd.server().client_port);
    Authority through("https" + proxy.url().substr(strlen("http")));
    set(through.store.ca, certificate);
    Follower reader(through.store);
    EXPECT_TRUE(reader.await_complete(issuer.revision(1)));
    proxy.silence_all();
    EXPECT_TRUE(reader.await_revision(issuer.revoke("n2")));
}

TEST_F(EtcdOverTls, CaFileReplacesSystemTrustStore)
{
    const std::string trusted = files.path + "/trusted";
    std::filesystem::create_directory(trusted);
    std::filesystem::copy(certificate, trusted + "/ca-certificates.crt");
    lab::run({"openssl", "rehash", trusted});
    make_certificate(files.path + "/foreign");
    /* The mount namespace ends with this thread. */
    std::thread([&] {
        if (unshare(CLONE_NEWNS) != 0)
            GTEST_SKIP() << "creating a mount namespace requires root";
        ASSERT_EQ(mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
        ASSERT_EQ(mount(trusted.c_str(), "/etc/ssl/certs", nullptr, MS_BIND, nullptr), 0);
        set(issuer.store.ca, "");
        struct sl_policy policy = issuer.sign("member/n3", SL_POLICY_REVOKE, issuer.revoke("n2"));
        set(issuer.store.ca, files.path + "/foreign.pem");
        ASSERT_NE(sl_writer_put_policy(&issuer.writer, &policy), 0);
        Follower reader(issuer.store);
        EXPECT_TRUE(reader.await_alarm(SL_AUTHORITY_UNREACHABLE, "certificate"));
    }).join();
}
} // namespace
} // namespace authority
