/* SPDX-License-Identifier: BSD-3-Clause */
/* Key rotation by replacing key files in a running cluster. */
#include <fcntl.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <random>
#include <thread>

#include "lib/base/hash.h"
#include "lib/crypto/seal/key_ring.h"
#include "lib/starling/node.h"
#include "lib/starling/socket.h"
#include "tests/embed/sized_struct.h"
#include "tests/lab/fixture/node.h"
#include "tests/unit/crypto/seal_fixture.h"

namespace lab
{
namespace
{
namespace fs = std::filesystem;

/* Allows for the delays of a loaded machine. */
const Flags RELAXED_TIMING = {"--cluster.profile=lan", "--protocol.max_pause=500ms",
                              "--protocol.join_retry_max=500ms"};

struct Key {
    std::string line, id; /* as in a key file, and as `starling keyring` shows it */
    sl_key_ring ring{};

    /* Keys with different numbers have different ids. */
    explicit Key(uint8_t number)
    {
        char text[8], errbuf[100];
        snprintf(text, sizeof(text), "%02x", number);
        line = "AES-128-GCM " + std::string(62, '7') + text + "\n";
        EXPECT_EQ(sl_key_ring_parse(line.data(), line.size(), &ring, errbuf, sizeof(errbuf)), 0)
            << errbuf;
        snprintf(text, sizeof(text), "%04x", ring.keys[0].id);
        id = text;
    }
};

void write_in_place(const std::string &path, const std::string &text)
{
    const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    EXPECT_EQ(write(fd, text.data(), text.size()), (ssize_t)text.size()) << path;
    close(fd);
}

void write_by_rename(const std::string &path, const std::string &text)
{
    write_in_place(path + ".new", text);
    fs::rename(path + ".new", path);
}

/*
 * Updates the file as the kubelet updates a Secret: writes a new directory, points the `..data`
 * symlink at it, and removes the old one.
 */
void write_as_secret(const std::string &path, const std::string &text)
{
    static int version;
    const std::string volume = path + ".secret", data = volume + "/..data";
    const std::string fresh = volume + "/.." + std::to_string(++version);
    const fs::path old = fs::is_symlink(data) ? fs::read_symlink(data) : "";
    fs::create_directories(fresh);
    write_in_place(fresh + "/keys", text);
    fs::create_symlink(fresh, data + "_tmp");
    fs::rename(data + "_tmp", data);
    if (!old.empty())
        fs::remove_all(old);
    if (!fs::is_symlink(path)) {
        fs::remove(path);
        fs::create_symlink(data + "/keys", path);
    }
}

sl_endpoint endpoint_of(int number)
{
    const uint8_t ip[4] = {10, 77, 0, (uint8_t)number};
    return sl_endpoint_v4(ip, SL_UDP_PORT);
}

/* A UDP socket bound to 10.77.0.N in namespace N. */
class Socket
{
  public:
    Socket(const Lab &lab, int number)
    {
        const std::string name = lab.name_of(std::to_string(number));
        run({"ip", "-n", name, "address", "replace", "10.77.0." + std::to_string(number) + "/24",
             "dev", "eth0"});
        std::thread([&] { /* a socket stays in the namespace where it was created */
                          const int space =
                              open(("/var/run/netns/" + name).c_str(), O_RDONLY | O_CLOEXEC);
                          EXPECT_EQ(setns(space, CLONE_NEWNET), 0) << name;
                          close(space);
                          fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        })
            .join();
        const sl_endpoint own = endpoint_of(number);
        const sockaddr_in6 address = sl_endpoint_to_socket(&own);
        EXPECT_EQ(bind(fd, (const sockaddr *)&address, sizeof(address)), 0);
    }
    ~Socket()
    {
        close(fd);
    }
    void send(const void *frame, size_t bytes, const sl_endpoint &to) const
    {
        const sockaddr_in6 address = sl_endpoint_to_socket(&to);
        (void)sendto(fd, frame, bytes, 0, (const sockaddr *)&address, sizeof(address));
    }
    /* Returns the length of the frame, or 0 on timeout. */
    size_t receive(void *frame, sl_endpoint *from, int wait_ms) const
    {
        pollfd ready = {fd, POLLIN, 0};
        sockaddr_in6 address;
        socklen_t address_bytes = sizeof(address);
        if (poll(&ready, 1, wait_ms) <= 0)
            return 0;
        const ssize_t bytes =
            recvfrom(fd, frame, SL_FRAME_BYTES, 0, (sockaddr *)&address, &address_bytes);
        *from = sl_endpoint_from_socket(&address);
        return bytes > 0 ? (size_t)bytes : 0;
    }

  private:
    int fd = -1;
};

/* A libstarling node that runs in a thread of the test. */
class Embedded
{
  public:
    Embedded(const Lab &lab, int number, const std::string &keys)
        : name("e" + std::to_string(number)), socket(lab, number)
    {
        sl_node_options options = {};
        char errbuf[SL_ERRBUF_SIZE] = "";
        const sl_endpoint seed = endpoint_of(1);
        options.size_bytes = sizeof(options);
        options.cluster = "demo";
        options.name = name.c_str();
        options.keys = keys.c_str();
        options.v4 = endpoint_of(number);
        options.context = &socket;
        options.send = [](void *socket_, const void *frame, size_t bytes, const sl_endpoint *to) {
            static_cast<Socket *>(socket_)->send(frame, bytes, *to);
        };
        EXPECT_EQ(sl_node_create(&options, now_ns(), &node, errbuf), 0) << errbuf;
        sl_node_join(node, now_ns(), &seed, 1);
        thread = std::thread([this] { loop(); });
    }
    ~Embedded()
    {
        is_over = true;
        thread.join();
        sl_node_destroy(node);
    }
    void set_keys(const std::string &keys)
    {
        const std::lock_guard<std::mutex> hold(lock);
        EXPECT_EQ(sl_node_set_cluster_keys(node, keys.c_str(), nullptr), 0);
    }

    const std::string name;
    std::atomic<int> suspicions{0};

  private:
    static uint64_t now_ns()
    {
        return (uint64_t)std::chrono::steady_clock::now().time_since_epoch().count();
    }
    void loop()
    {
        char frame[SL_FRAME_BYTES];
        sl_endpoint from;
        while (!is_over) {
            const size_t bytes = socket.receive(frame, &from, 10);
            const std::lock_guard<std::mutex> hold(lock);
            if (bytes > 0)
                sl_node_receive(node, now_ns(), frame, bytes, sizeof(frame), &from);
            sl_node_poll(node, now_ns());
            for (auto event = Sized<sl_node_event>(); sl_node_next_event(node, &event) == 0;)
                suspicions += event.type == SL_EVENT_MEMBER_SUSPECT;
        }
    }

    Socket socket;
    sl_node *node = nullptr;
    std::mutex lock;
    std::atomic<bool> is_over{false};
    std::thread thread;
};

/* A non-member that sends frames sealed with a given key. */
class Outsider
{
  public:
    Outsider(const Socket &socket_, const Key &key, const std::string &name)
        : socket(socket_), self(id_of(name), (uint64_t)time(nullptr), std::random_device()())
    {
        self.ring = key.ring;
    }
    /* Sends a frame about member `name`, with `rest` behind its body. */
    void send(sl_frame_type type, int number, const std::string &name,
              const std::vector<uint8_t> &rest = {})
    {
        sl_header header = self.header();
        sl_probe_body body = {};
        std::vector<uint8_t> frame(SL_HEADER_BYTES + SL_PROBE_BODY_BYTES);
        header.type = (uint8_t)type;
        header.cluster_id = cluster.id;
        body.target_id = id_of(name);
        body.prober_id = type == SL_FRAME_NACK ? body.target_id : self.id;
        sl_header_write(frame.data(), &header);
        sl_probe_body_write(frame.data(), &body);
        frame.insert(frame.end(), rest.begin(), rest.end());
        sl_seal_encrypt(&self.seal, frame.data(), (uint32_t)frame.size(), 0, 0);
        socket.send(frame.data(), frame.size(), endpoint_of(number));
    }

  private:
    uint64_t id_of(const std::string &name) const
    {
        return sl_member_id(&cluster, name.data(), name.size());
    }

    const sl_cluster cluster = sl_cluster_from_name("demo");
    const Socket &socket;
    seal_test::Node self;
};

class EncryptionKeys : public LabTest
{
  protected:
    void TearDown() override
    {
        for (const auto &node : cluster) {
            fs::remove_all(node->keys + ".secret");
            fs::remove(node->keys + ".own");
        }
        cluster.clear();
    }
    void start(int count, int namespaces, bool signs = false)
    {
        build(namespaces);
        for (int number = 1; number <= count; number++) {
            cluster.push_back(std::make_unique<Node>(net(), number, "udp"));
            install_keys(number, old_key.line);
            Flags flags = RELAXED_TIMING;
            if (signs) {
                const std::string own = n(number).keys + ".own";
                ASSERT_EQ(n(number).run_cli({"cert", "keygen", own})->wait_exit(), 0);
                flags.insert(flags.end(),
                             {"--security.signing=on", "--security.node_key_file=" + own});
            }
            n(number).start(flags);
        }
        ASSERT_TRUE(formed(cluster));
    }
    Node &n(int number)
    {
        return *cluster[(size_t)number - 1];
    }
    /* Replaces a node's key file, in one of three ways. */
    void install_keys(int number, const std::string &keys)
    {
        static const decltype(&write_in_place) writers[] = {write_as_secret, write_in_place,
                                                            write_by_rename};
        writers[number % 3](n(number).keys, keys);
    }
    static bool is_safe(const Node &node, const std::string &ids)
    {
        return node.run_cli({"keyring", "--expect", ids})->wait_exit() == 0;
    }
    static testing::AssertionResult gets_safe(const Node &node, const std::string &ids)
    {
        return await("all have the keys " + ids, [&] { return is_safe(node, ids); });
    }
    /* Waits until `starling keyring` fails and prints a line that starts with `row`. */
    static testing::AssertionResult waits_for(const Node &node, const std::string &row)
    {
        return await("it waits for " + row, [&] {
            auto reply = node.run_cli({"keyring"});
            std::string text = reply->out();
            text.erase(std::unique(text.begin(), text.end(),
                                   [](char a, char b) { return a == ' ' && b == ' '; }),
                       text.end());
            return reply->wait_exit() == 1 && text.find("\n" + row) != std::string::npos;
        });
    }
    static long long suspicions_of(const Node &node)
    {
        const std::string text = node.run_cli({"stats", "--json", "--interval", "100ms"})->out();
        json_t *stats = json_loads(text.c_str(), 0, nullptr);
        json_t *raised = json_object_get(json_object_get(stats, "suspicions"), "raised");
        const long long count = raised != nullptr ? json_integer_value(raised) : -1;
        json_decref(stats);
        return count;
    }

    const Key old_key{1}, new_key{2}, thiefs_key{3};
    const std::vector<std::pair<std::string, std::string>> steps = {
        {old_key.line + new_key.line, old_key.id + "," + new_key.id},
        {new_key.line + old_key.line, new_key.id + "," + old_key.id},
        {new_key.line, new_key.id}};
    Cluster cluster;
};

TEST_F(EncryptionKeys, UseIsRefusedWhileMemberWithoutKeyIsStoppedForMaintenance)
{
    ASSERT_NO_FATAL_FAILURE(start(3, 3));
    ASSERT_EQ(n(3).run_cli({"maintenance"})->wait_exit(), 0);
    ASSERT_TRUE(n(1).await_output({"members"}, "maintenance"));
    n(3).process().signal(SIGTERM);
    n(3).expect_clean_exit();
    ASSERT_TRUE(n(1).await_output({"members", "--status", "left"}, "n3"));
    for (int number : {1, 2})
        install_keys(number, steps[0].first);
    ASSERT_TRUE(n(1).await_output({"keyring"}, new_key.id + "  AES-128-GCM       2 of"));

    const auto refused = n(1).run_cli({"keyring", "use", new_key.id, "-c", n(1).config});
    EXPECT_EQ(refused->wait_exit(), 1);
    EXPECT_TRUE(refused->err().contains("n3")) << refused->err();
    EXPECT_TRUE(waits_for(n(1), "n3 maintenance"));
    ASSERT_EQ(n(1).run_cli({"remove", "n3"})->wait_exit(), 0);
    EXPECT_TRUE(gets_safe(n(1), steps[0].second));
}

TEST_F(EncryptionKeys, RotationLocksOutAttackerWithOldKey)
{
    constexpr int DAEMONS = 8, MEMBERS = 10;
    ASSERT_NO_FATAL_FAILURE(start(DAEMONS, MEMBERS + 1));
    Embedded nine(net(), 9, old_key.line), ten(net(), 10, old_key.line);
    ASSERT_TRUE(n(1).await_output({"keyring"}, "10 of 10"));
    const auto name_of = [](int number) {
        return (number <= DAEMONS ? "n" : "e") + std::to_string(number);
    };

    /* The attacker offers its own key in frames sealed with the old key, and probes with both. */
    const Socket socket(net(), MEMBERS + 1);
    Outsider with_old(socket, old_key, "thief"), with_own(socket, thiefs_key, "helper");
    const sl_cluster_key &attacker_key = thiefs_key.ring.keys[0];
    std::vector<uint8_t> offer(1 + SL_SECRET_BYTES, attacker_key.suite);
    std::copy_n(attacker_key.secret, SL_SECRET_BYTES, offer.begin() + 1);
    std::atomic<bool> is_over{false};
    std::atomic<int> replies{0}, rounds{0};
    std::thread thief([&] {
        char frame[SL_FRAME_BYTES];
        for (sl_endpoint from; !is_over; rounds++) {
            for (int number = 1; number <= MEMBERS; number++) {
                with_old.send(SL_FRAME_NACK, number, name_of(number), offer);
                with_old.send(SL_FRAME_NACK, number, name_of(number));
                with_old.send(SL_FRAME_PING, number, name_of(number));
                with_own.send(SL_FRAME_PING, number, name_of(number));
                with_own.send(SL_FRAME_SYNC_REQUEST, number, name_of(number),
                              std::vector<uint8_t>(500));
            }
            while (socket.receive(frame, &from, 20) > 0)
                replies++;
        }
    });
    EXPECT_TRUE(await("the old key gets answers", [&] { return replies >= MEMBERS; }));

    for (const auto &[keys, ids] : steps) {
        if (HasFailure())
            break;
        for (int number = 1; number <= DAEMONS; number++)
            install_keys(number, keys);
        nine.set_keys(keys);
        EXPECT_TRUE(waits_for(n(1), "e10 alive"));
        ten.set_keys(keys);
        EXPECT_TRUE(gets_safe(n(1), ids));
    }

    const auto attack_for = [&](int more) {
        const int until = rounds + more;
        EXPECT_TRUE(await("he goes on", [&] { return rounds >= until; }));
        return replies.load();
    };
    const int before = attack_for(2); /* drain the replies in flight */
    EXPECT_EQ(attack_for(100), before) << "a host without the key gets no answer";
    is_over = true;
    thief.join();
    for (const auto &node : cluster) {
        ASSERT_FALSE(HasFailure()) << "each further check would wait a minute";
        EXPECT_TRUE(gets_safe(*node, new_key.id)) << node->name;
        EXPECT_TRUE(node->await_output({"keyring"}, "10 of 10"));
        EXPECT_EQ(suspicions_of(*node), 0) << node->name;
        std::ifstream file(node->keys);
        EXPECT_EQ(std::string(std::istreambuf_iterator<char>(file), {}), new_key.line);
    }
    EXPECT_EQ(nine.suspicions + ten.suspicions, 0);
}

TEST_F(EncryptionKeys, RotationWithSigningDropsNoFrames)
{
    ASSERT_NO_FATAL_FAILURE(start(3, 3, true));
    for (const auto &[keys, ids] : steps) {
        install_keys(1, keys);
        EXPECT_TRUE(waits_for(n(1), "n3 alive"));
        install_keys(2, keys);
        install_keys(3, keys);
        ASSERT_TRUE(gets_safe(n(1), ids));
    }
    for (const auto &node : cluster) {
        EXPECT_EQ(node->dropped("KEY_UNKNOWN") + node->dropped("AUTH_FAILED"), 0) << node->name;
        EXPECT_EQ(suspicions_of(*node), 0) << node->name;
    }
}

TEST_F(EncryptionKeys, AppearNeitherInJsonNorInTheLog)
{
    ASSERT_NO_FATAL_FAILURE(start(2, 2, true));
    std::string node_key;
    std::ifstream file(n(1).keys + ".own");
    for (std::string line; std::getline(file, line);) {
        if (line.rfind("private ", 0) == 0)
            node_key = line.substr(line.find(' ') + 1);
    }
    ASSERT_EQ(node_key.size(), 64u);
    std::string output;
    for (const char *command : {"info", "members", "keyring", "stats", "events", "reload"}) {
        const auto reply = n(1).run_cli({"--json", command});
        EXPECT_EQ(reply->wait_exit(), 0) << command << ": " << reply->err();
        EXPECT_NE(reply->out().find('{'), std::string::npos) << command;
        output += reply->out() + reply->err();
    }
    output += n(1).process().out() + n(1).process().err();
    for (const std::string &key : {node_key, old_key.line.substr(old_key.line.find(' ') + 1)})
        EXPECT_EQ(output.find(key.substr(0, 16)), std::string::npos);
}

TEST_F(EncryptionKeys, SurvivorOfPairCanRotateAfterFollowingAdvice)
{
    ASSERT_NO_FATAL_FAILURE(start(2, 2));
    n(1).crash();
    ASSERT_TRUE(
        await("n1 is removed", [&] { return n(2).run_cli({"remove", "n1"})->wait_exit() == 0; }));
    const auto refusal = n(2).run_cli({"keyring", "--expect", old_key.id});
    EXPECT_EQ(refusal->wait_exit(), 1);
    EXPECT_NE(refusal->out().find("from join.seeds and run"), std::string::npos) << refusal->out();
    net().bash("sed -i 's/^seeds.*/seeds = 10.77.0.2/' " + n(2).config);
    ASSERT_EQ(n(2).run_cli({"reload"})->wait_exit(), 0);
    EXPECT_TRUE(gets_safe(n(2), old_key.id));
}

TEST_F(EncryptionKeys, MemberThatMissedRotationRejoinsWithNewKeyFile)
{
    ASSERT_NO_FATAL_FAILURE(start(3, 3));
    n(3).crash();
    for (const auto &[keys, ids] : steps) {
        install_keys(1, keys);
        install_keys(2, keys);
        EXPECT_TRUE(waits_for(n(1), "n3 dead unknown"));
        EXPECT_TRUE(await("both have " + ids, [&, ids = ids] {
            const std::string text = n(1).run_cli({"keyring", "--expect", ids})->out();
            return text.find("some members") != std::string::npos &&
                   text.find("\nn2 ") == std::string::npos;
        }));
    }
    n(3).start(RELAXED_TIMING);
    EXPECT_TRUE(n(3).await_output({"info"}, "the same key file (key " + old_key.id + ")"));
    EXPECT_FALSE(is_safe(n(3), old_key.id)) << "it knows no member";
    EXPECT_TRUE(n(1).await_output({"info"}, "(key " + old_key.id + ", from 10.77.0.3:7947)"));
    install_keys(3, new_key.line);
    EXPECT_TRUE(formed(cluster));
    EXPECT_TRUE(gets_safe(n(1), new_key.id));
}

TEST_F(EncryptionKeys, WrongKeyIsolatesNodeUntilCorrected)
{
    ASSERT_NO_FATAL_FAILURE(start(3, 3));
    install_keys(2, new_key.line);
    EXPECT_FALSE(is_safe(n(2), old_key.id)) << "its file has other keys";
    EXPECT_TRUE(n(2).logs("this node encrypts with " + new_key.id));
    EXPECT_FALSE(is_safe(n(2), new_key.id)) << "the others cannot read it";
    EXPECT_TRUE(n(2).await_output({"info"}, "still have key " + new_key.id));
    EXPECT_TRUE(waits_for(n(1), "n2 dead"));
    install_keys(2, old_key.line);
    EXPECT_TRUE(formed(cluster));
    EXPECT_TRUE(n(2).await_alarm_cleared("isolated"));
}

TEST_F(EncryptionKeys, InvalidOrMissingFileKeepsKeysAndRaisesAlarm)
{
    ASSERT_NO_FATAL_FAILURE(start(2, 2));
    install_keys(2, new_key.line + "AES-128-GCM 12\n");
    EXPECT_TRUE(n(2).await_output({"info"}, "line 2: expected exactly 64"));
    EXPECT_FALSE(is_safe(n(2), old_key.id));
    fs::remove(n(2).keys);
    EXPECT_TRUE(n(2).await_output({"info"}, "not found"));
    install_keys(2, old_key.line);
    EXPECT_TRUE(n(2).await_alarm_cleared("key-file-invalid"));
    EXPECT_TRUE(gets_safe(n(2), old_key.id));
    EXPECT_EQ(suspicions_of(n(1)), 0);
}

TEST_F(EncryptionKeys, RestartWithOldFileIsReportedAsLackingNewKey)
{
    ASSERT_NO_FATAL_FAILURE(start(2, 2));
    const auto &[keys, ids] = steps[0];
    install_keys(1, keys);
    n(2).crash();
    install_keys(2, keys);
    n(2).start(RELAXED_TIMING);
    EXPECT_TRUE(gets_safe(n(1), ids)) << "as with a systemd credential";
    n(2).crash();
    EXPECT_TRUE(waits_for(n(1), "n2 dead " + ids)) << "a dead member's last key list is ignored";
    install_keys(2, old_key.line);
    n(2).start(RELAXED_TIMING);
    EXPECT_TRUE(waits_for(n(1), "n2 alive " + old_key.id + " " + new_key.id));
}

TEST_F(EncryptionKeys, UnencryptedNodeRaisesEncryptionMismatch)
{
    ASSERT_NO_FATAL_FAILURE(start(1, 2));
    Node clear(net(), 2);
    Flags flags = RELAXED_TIMING;
    flags.push_back("--security.encryption=off");
    clear.start(flags);
    EXPECT_TRUE(n(1).await_output({"info"}, "dropping unencrypted packets"));
    EXPECT_EQ(clear.info("security"), "off");
    EXPECT_NE(clear.run_cli({"keyring"})->out().find("security.encryption = off"),
              std::string::npos);
}
} // namespace
} // namespace lab
