/* SPDX-License-Identifier: BSD-3-Clause */
/* Clusters with an authority that stores its policy records in a real etcd or in a file. */
#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "tests/lab/fixture/hung_disk.h"
#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
const Flags RELAXED_TIMING = {"--cluster.profile=lan", "--protocol.max_pause=500ms"};

class Policies : public LabTest
{
  protected:
    void prepare() override
    {
        run({SL_CLI_PROGRAM, "cert", "init-authority", key});
    }
    void TearDown() override
    {
        for (const std::string &path : {key, key + ".pub", certificate, private_key, data})
            std::filesystem::remove_all(path);
    }
    Flags flags(const std::string &store) const
    {
        Flags all = RELAXED_TIMING;
        all.push_back("--security.authority_key_file=" + key + ".pub");
        if (!store.empty())
            all.push_back("--authority.store=" + store);
        return all;
    }
    static testing::AssertionResult all_see(const Cluster &cluster, const std::string &member,
                                            const std::string &status)
    {
        return await("all see " + member + " " + status, [&] {
            return std::all_of(cluster.begin(), cluster.end(),
                               [&](const auto &node) { return node->status_of(member) == status; });
        });
    }
    static bool has_etcd()
    {
        return std::system("command -v etcd openssl >/dev/null") == 0;
    }
    /* Makes a self-signed certificate that server and clients share. */
    void make_certificate(const std::string &address) const
    {
        run({"openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
             "-nodes", "-days", "2", "-subj", "/CN=starling", "-addext",
             "subjectAltName=IP:" + address, "-keyout", private_key, "-out", certificate});
    }
    std::unique_ptr<Process> start_etcd(const std::string &where, const std::string &url,
                                        const Flags &more)
    {
        const std::string peer = "http://127.0.0.1:2380";
        Process::Command command = {"etcd",
                                    "--data-dir=" + data,
                                    "--listen-client-urls=" + url,
                                    "--advertise-client-urls=" + url,
                                    "--listen-peer-urls=" + peer,
                                    "--initial-advertise-peer-urls=" + peer,
                                    "--initial-cluster=default=" + peer,
                                    "--log-level=error"};
        command.insert(command.end(), more.begin(), more.end());
        return std::make_unique<Process>(net().inside(where, command));
    }

    const std::string key = run_dir() + "/ca.key", certificate = run_dir() + "/etcd.pem",
                      private_key = run_dir() + "/etcd.key", data = run_dir() + "/etcd";
};

TEST_F(Policies, RevocationInEtcdIsEnforcedUntilUndone)
{
    if (!has_etcd())
        GTEST_SKIP() << "etcd or openssl is not installed";
    build(5);
    net().bash("lab_manage");
    make_certificate("10.78.0.254");
    const std::string url = "https://10.78.0.254:2379";
    auto etcd = start_etcd("sw", url,
                           {"--cert-file=" + certificate, "--key-file=" + private_key,
                            "--trusted-ca-file=" + certificate, "--client-cert-auth"});
    Flags all = flags(url);
    all.insert(all.end(),
               {"--authority.ca_file=" + certificate, "--authority.client_cert_file=" + certificate,
                "--authority.client_key_file=" + private_key});
    Cluster cluster = start_cluster(net(), 5, all);
    EXPECT_TRUE(formed(cluster));
    ASSERT_TRUE(cluster[0]->await_output({"policy", "status"}, "fresh: ")) << etcd->err();
    /*
     * Run in the switch's namespace, which can reach etcd. The control socket works from any
     * namespace.
     */
    auto decide = [&](const std::string &what) {
        return run(net().inside("sw", {SL_CLI_PROGRAM, "--socket", cluster[0]->socket, "policy",
                                       what, "n5", "--authority", key, "--certificate", certificate,
                                       "--key", private_key}));
    };
    EXPECT_NE(decide("revoke").find(" of " + url), std::string::npos);
    EXPECT_TRUE(all_see(cluster, "n5", "revoked"));
    EXPECT_TRUE(cluster[4]->await_output({"info"}, "has revoked this node"));
    EXPECT_TRUE(cluster[3]->await_output({"policy", "status"}, "fresh: "));
    decide("unrevoke");
    EXPECT_TRUE(formed(cluster));
    for (const auto &node : cluster)
        EXPECT_TRUE(await(node->name + " has no alarm left", [&] {
            return node->run_cli({"info"})->out().find("alarm") == std::string::npos;
        }));
}

TEST_F(Policies, RevocationsSurviveLossOfStoreData)
{
    if (!has_etcd())
        GTEST_SKIP() << "etcd or openssl is not installed";
    build(4);
    net().bash("lab_manage");
    const std::string url = "http://10.78.0.254:2379";
    auto etcd = start_etcd("sw", url, {});
    Cluster cluster = start_cluster(net(), 4, flags(url));
    EXPECT_TRUE(formed(cluster));
    ASSERT_TRUE(cluster[0]->await_output({"policy", "status"}, "fresh: ")) << etcd->err();
    /* Write directly to the store, without a node. */
    auto revokes = [&](const std::string &name) {
        Process writer(net().inside("sw", {SL_CLI_PROGRAM, "--socket", "/nowhere", "policy",
                                           "revoke", name, "--authority", key, "--store", url,
                                           "--cluster", cluster[0]->info("cluster")}));
        return writer.wait_exit() == 0;
    };
    EXPECT_TRUE(revokes("n4"));
    EXPECT_TRUE(all_see(cluster, "n4", "revoked"));
    etcd.reset();
    std::filesystem::remove_all(data);
    etcd = start_etcd("sw", url, {});
    EXPECT_TRUE(await("a relay reports missing policy records", [&] {
        return std::any_of(cluster.begin(), cluster.end(), [](const auto &node) {
            return node->run_cli({"info"})->out().find("`starling policy restore`") !=
                   std::string::npos;
        });
    }));
    EXPECT_TRUE(revokes("n3"));
    EXPECT_TRUE(cluster[0]->await_output({"info"}, "2 revoked"));
    run(net().inside("sw", {SL_CLI_PROGRAM, "--socket", cluster[0]->socket, "policy", "restore"}));
    cluster[2]->crash();
    cluster[2]->start(flags(url));
    EXPECT_TRUE(
        cluster[2]->await_output({"info"}, "revoked      by the authority (since revision"));
    EXPECT_TRUE(await("n3 does not blame its seeds", [&] {
        return cluster[2]->run_cli({"info"})->out().find("firewall") == std::string::npos;
    }));
    EXPECT_TRUE(await("n3 is not healthy",
                      [&] { return cluster[2]->run_cli({"health"})->wait_exit() == 1; }));
}

/* Name resolution needs a new thread, which the sandbox must still allow after startup. */
TEST_F(Policies, NodeReconnectsToEtcdByHostName)
{
    if (!has_etcd())
        GTEST_SKIP() << "etcd or openssl is not installed";
    build(1);
    net().bash("ip -n ${LAB}1 link set lo up");
    auto etcd = start_etcd("1", "http://127.0.0.1:2379", {});
    Node node(net(), 1);
    Flags all = flags("http://localhost:2379");
    all.push_back("--authority.stale_after=5s");
    node.start(all);
    EXPECT_TRUE(node.await_output({"policy", "status"}, "fresh: "));
    etcd.reset();
    EXPECT_TRUE(node.await_alarm("policy-stale"));
    etcd = start_etcd("1", "http://127.0.0.1:2379", {});
    EXPECT_TRUE(node.await_alarm_cleared("policy-stale"));
    EXPECT_TRUE(node.await_alarm_cleared("store-unreachable"));
}

TEST_F(Policies, FileStoreOnOneMemberReachesAllMembers)
{
    const std::string path = data + "/facts.json";
    run({"mkdir", "-m", "700", data}); /* inaccessible to the daemon's user */
    build(3);
    Cluster cluster;
    for (int i = 1; i <= 3; i++) {
        cluster.push_back(std::make_unique<Node>(net(), i));
        cluster.back()->start(flags(i == 2 ? "file:" + path : ""));
    }
    EXPECT_TRUE(formed(cluster));
    auto set = cluster[1]->run_cli(
        {"policy", "set", "limit", "12", "--authority", key, "--store", "file:" + path});
    EXPECT_EQ(set->wait_exit(), 0) << set->err();
    for (const auto &node : cluster)
        EXPECT_TRUE(node->await_output({"policy"}, "set/limit"));
}

/* The steps of docs/signing.md. n4 is revoked, and keeps its key and certificate. */
TEST_F(Policies, RevocationSurvivesAuthorityKeyRotation)
{
    const std::string next = data + "/next.key", both = data + "/both.pub",
                      store = "file:" + data + "/facts.json";
    std::filesystem::create_directory(data);
    run({SL_CLI_PROGRAM, "cert", "init-authority", next});
    std::ofstream(both) << std::ifstream(key + ".pub").rdbuf()
                        << std::ifstream(next + ".pub").rdbuf();
    build(4);
    Cluster cluster;
    std::map<std::string, std::string> public_keys;
    auto start = [&](Node &node, const std::string &accepted, const std::string &signer) {
        const std::string own = data + "/" + node.name;
        std::filesystem::remove(own + ".cert");
        run({SL_CLI_PROGRAM, "cert", "sign", own + ".cert", "--authority", signer, "--cluster",
             "demo", "--name", node.name, "--key", public_keys[node.name]});
        Flags all = RELAXED_TIMING;
        if (node.name == "n1")
            all.push_back("--authority.store=" + store);
        all.insert(all.end(),
                   {"--security.authority_key_file=" + accepted, "--security.signing=on",
                    "--security.node_key_file=" + own + ".key", "--join.seeds=10.77.0.1,10.77.0.2",
                    "--security.cert_file=" + own + ".cert"});
        node.start(all);
    };
    for (int i = 1; i <= 4; i++) {
        cluster.push_back(std::make_unique<Node>(net(), i));
        const std::string name = cluster.back()->name;
        const std::string output =
            run({SL_CLI_PROGRAM, "cert", "keygen", data + "/" + name + ".key", "--json"});
        public_keys[name] =
            output.substr(output.find('"', output.find(':', output.find("\"key\""))) + 1, 64);
        start(*cluster.back(), key + ".pub", key);
    }
    ASSERT_TRUE(formed(cluster));
    ASSERT_EQ(cluster[0]
                  ->run_cli({"policy", "revoke", "n4", "--authority", key, "--store", store})
                  ->wait_exit(),
              0);
    ASSERT_TRUE(all_see(cluster, "n4", "revoked"));
    const std::unique_ptr<Node> revoked = std::move(cluster.back());
    cluster.pop_back();
    auto restart_each = [&](const std::string &accepted, const std::string &signer) {
        for (const auto &node : cluster) {
            node->process().signal(SIGTERM);
            node->expect_clean_exit();
            start(*node, accepted, signer);
            EXPECT_TRUE(
                await(node->name + " has joined", [&] { return node->phase() == "member"; }));
            for (const auto &other : cluster)
                EXPECT_TRUE(all_see(cluster, other->name, "alive"));
            EXPECT_TRUE(node->await_output({"policy", "status"}, "1 member revoked"));
            EXPECT_NE(node->status_of("n4"), "alive");
        }
    };
    restart_each(both, key);
    auto sign =
        cluster[0]->run_cli({"policy", "sign", both, "--authority", next, "--store", store});
    ASSERT_EQ(sign->wait_exit(), 0) << sign->err();
    for (const auto &node : cluster)
        EXPECT_TRUE(
            node->await_output({"policy"}, "  " + sign->out().substr(strlen("The key "), 4)));
    restart_each(both, next);
    restart_each(next + ".pub", next);
    EXPECT_EQ(cluster[0]
                  ->run_cli({"policy", "unrevoke", "n4", "--authority", key, "--store", store})
                  ->wait_exit(),
              1)
        << "the old key";
}

TEST_F(Policies, AreAppliedWhileDiskHangsAndSavedLater)
{
    if (SL_SANITIZED)
        GTEST_SKIP() << "a sanitizer must be the first library of its process";
    const std::string store = "file:" + run_dir() + "/hung.json";
    build(2);
    Node node(net(), 1), relay(net(), 2);
    const HungDisk disk;
    node.start(flags(""), disk.wrapper());
    relay.start(flags(store));
    ASSERT_TRUE(await("they meet", [&] { return node.alive({"n1", "n2"}); }));
    disk.hangs(true);
    EXPECT_EQ(relay.run_cli({"policy", "revoke", "n3", "--authority", key, "--store", store})
                  ->wait_exit(),
              0);
    EXPECT_TRUE(node.await_output({"policy"}, "member/n3"));
    EXPECT_TRUE(node.await_alarm("save-failed"));
    disk.hangs(false);
    EXPECT_TRUE(node.await_alarm_cleared("save-failed"));
    EXPECT_TRUE(await("it is saved", [&] {
        return net().bash("cat \"$RUN/n1.facts\"").find("member/n3") != std::string::npos;
    }));
    std::filesystem::remove(store.substr(5));
}

TEST_F(Policies, SurviveClusterRestartWithoutStore)
{
    const std::string path = run_dir() + "/facts.json";
    build(3);
    Cluster cluster;
    for (int i = 1; i <= 3; i++) {
        cluster.push_back(std::make_unique<Node>(net(), i));
        Flags all = flags(i == 2 ? "file:" + path : "");
        if (i == 3)
            all.push_back("--authority.on_revoked=exit");
        cluster.back()->start(all);
    }
    EXPECT_TRUE(formed(cluster));
    EXPECT_TRUE(await("n3 is a member", [&] { return cluster[2]->phase() == "member"; }));
    auto revoke = cluster[1]->run_cli(
        {"policy", "revoke", "n3", "--authority", key, "--store", "file:" + path});
    EXPECT_EQ(revoke->wait_exit(), 0) << revoke->err();
    for (const auto &node : cluster)
        EXPECT_TRUE(node->await_output({"policy"}, "member/n3"));
    EXPECT_EQ(cluster[2]->process().wait_exit(), 5) << cluster[2]->process().err();
    EXPECT_EQ(cluster[1]->run_cli({"remove", "n3"})->wait_exit(), 0);
    EXPECT_TRUE(await("n1 does not list n3", [&] {
        return cluster[0]->run_cli({"members"})->out().find("n3") == std::string::npos;
    }));
    for (size_t i : {0, 1}) {
        cluster[i]->process().signal(SIGTERM);
        cluster[i]->expect_clean_exit();
    }
    std::filesystem::remove(path);
    for (const auto &node : cluster)
        node->start(flags(""));
    EXPECT_TRUE(await("n1 and n2 have formed a cluster",
                      [&] { return cluster[0]->status_of("n2") == "alive"; }));
    EXPECT_TRUE(cluster[2]->await_output({"info"}, "has revoked this node"));
    for (const auto &node : cluster)
        EXPECT_TRUE(node->await_output({"policy"}, "member/n3"));
    EXPECT_TRUE(await("n1 refuses n3", [&] { return cluster[0]->dropped("DENIED") > 0; }));
    EXPECT_FALSE(cluster[0]->reported("alive", "n3"));
}
} // namespace
} // namespace lab
