// SPDX-License-Identifier: BSD-3-Clause
// `starling policy`: writing to the authority's store and
// reading the node's policy records.
#include <cerrno>
#include <fstream>
#include <iterator>
#include <regex>

#include "lib/modules/authority/policy.h"
#include "ports/os/files/credential_file.h"
#include "tests/unit/cli/cli_fixture.h"

namespace
{

using namespace cli_test;

class CliPolicies : public Cli
{
  protected:
    void SetUp() override
    {
        Cli::SetUp();
        key_ = dir_.file("ca");
        dir_.file("ca.pub");
        store_ = "file:" + dir_.file("facts.json");
        EXPECT_EQ(run({"cert", "init-authority", key_, "--json"}), 0) << err_;
        std::string hex = text_of(parse(out_).get(), "key");
        for (size_t i = 0; i < SL_PUBLIC_KEY_BYTES; i++)
            node().store.authority.first[i] =
                (uint8_t)std::stoul(hex.substr(2 * i, 2), nullptr, 16);
        set(node().store.cluster, "test");
        set(node().store.prefix, "/starling");
        set(node().store.url, store_);
        node().status.revision = 6;
        node().status.advertised_revision = 7;
        node().status.store_revision = 7;
    }
    struct sl_node_authority &node()
    {
        return fake_.authority;
    }
    template <size_t N> static void set(char (&field)[N], const std::string &text)
    {
        snprintf(field, N, "%s", text.c_str());
    }
    // Runs a command with the authority's key, and by default with the node's store.
    int run_as_authority(std::vector<std::string> arguments)
    {
        if (node().store.url[0] != '\0')
            arguments.insert(arguments.begin() + 1, {"--store", node().store.url});
        arguments.insert(arguments.end(), {"--authority", key_});
        return run(arguments);
    }
    // New revisions are timestamps, so they are printed as "NOW".
    static std::string format_revision(json_int_t revision)
    {
        return revision > 1700000000 ? "NOW" : std::to_string(revision);
    }
    std::string out_without_time()
    {
        return std::regex_replace(out_, std::regex("revision [0-9]{10}"), "revision NOW");
    }
    // Returns the store's records, oldest first, as "KEY OPERATION REVISION".
    std::vector<std::string> stored()
    {
        std::ifstream file(store_.substr(5));
        Json whole = parse({std::istreambuf_iterator<char>(file), {}});
        std::vector<std::string> all;
        const json_t *policy;
        size_t i;
        json_array_foreach(json_object_get(whole.get(), "facts"), i, policy)
        {
            all.push_back(text_of(policy, "key") + " " + text_of(policy, "operation") + " " +
                          format_revision(json_integer_value(json_object_get(policy, "revision"))));
        }
        return all;
    }
    void add_policy(const char *key, uint8_t operation, uint64_t revision, const char *value)
    {
        struct sl_policy policy = {};
        set(policy.key, key);
        policy.key_bytes = (uint8_t)strlen(key);
        policy.operation = operation;
        policy.revision = revision;
        policy.value_bytes = (uint16_t)strlen(value);
        memcpy(policy.value, value, strlen(value));
        fake_.policies.push_back(policy);
    }

    std::string key_, store_;
};

TEST_F(CliPolicies, OversizedRecordIsRejected)
{
    node().status.bytes_max = 500;
    serve();
    EXPECT_NE(run_as_authority({"policy", "set", "limit", std::string(400, '1')}), 0);
    EXPECT_NE(err_.find("does not fit in one packet"), std::string::npos) << err_;
    EXPECT_FALSE(std::ifstream(store_.substr(5)).good());
    EXPECT_EQ(run_as_authority({"policy", "set", "limit", std::string(300, '1')}), 0) << err_;
}

TEST_F(CliPolicies, RecordsAreWrittenToStore)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("east", SL_ALIVE);
    serve();
    ASSERT_EQ(run_as_authority({"policy", "revoke", "east", "--reason", "stolen", "--until", "2h"}),
              0)
        << err_;
    EXPECT_EQ(
        out_without_time(),
        "Member 'east' is revoked (revision NOW of " + store_ +
            ").\n"
            "This is the first policy record for cluster 'test' in this store. If you expected "
            "others, check --store, --cluster, and --prefix, or run `starling policy restore`.\n");
    ASSERT_EQ(run_as_authority({"policy", "set", "limit", "12"}), 0) << err_;
    EXPECT_EQ(out_without_time(), "'limit' is set (revision NOW of " + store_ + ").\n");
    ASSERT_EQ(run_as_authority({"policy", "unrevoke", "east", "--json"}), 0) << err_;
    Json reply = parse(out_);
    EXPECT_EQ(text_of(json_object_get(reply.get(), "record"), "key"), "member/east");
    EXPECT_EQ(stored(), (std::vector<std::string>{"set/limit set NOW", "member/east allow NOW"}));
}

TEST_F(CliPolicies, CertificateCutoffOfPermanentRevocationSurvivesLaterRecords)
{
    serve();
    const auto cutoff_s = [&] {
        return json_integer_value(
            json_object_get(json_object_get(parse(out_).get(), "record"), "from"));
    };
    const time_t issued_from_s = time(nullptr) - SL_CERTIFICATE_BACKDATE_S;
    ASSERT_EQ(run_as_authority({"policy", "unrevoke", "east", "--json"}), 0) << err_;
    EXPECT_EQ(cutoff_s(), 0) << "the member was never revoked";
    ASSERT_EQ(run_as_authority({"policy", "revoke", "east"}), 0) << err_;
    ASSERT_EQ(run_as_authority({"policy", "unrevoke", "east", "--json"}), 0) << err_;
    const json_int_t first_s = cutoff_s();
    EXPECT_GT(first_s, issued_from_s);
    ASSERT_EQ(run_as_authority({"policy", "revoke", "east", "--until", "2h", "--json"}), 0) << err_;
    EXPECT_EQ(cutoff_s(), first_s);
}

TEST_F(CliPolicies, WorksWithoutNodeGivenStoreAndCluster)
{
    ASSERT_EQ(
        run_as_authority({"policy", "revoke", "east", "--store", store_, "--cluster", "test"}), 0)
        << err_;
    EXPECT_EQ(stored(), (std::vector<std::string>{"member/east revoke NOW"}));
    EXPECT_EQ(run_as_authority({"policy", "revoke", "east", "--store", store_}), 3);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("pass --store, --cluster and, for https, --ca"), std::string::npos) << err_;
}

TEST_F(CliPolicies, RevokingUnknownMemberWarns)
{
    for (const char *name : {"me", "east", "west"})
        fake_.add_member(name, SL_ALIVE);
    serve();
    ASSERT_EQ(run_as_authority({"policy", "revoke", "East"}), 0) << err_;
    EXPECT_NE(out_.find("\n"
                        "Warning: no known member has this name; did you mean 'east'?\n"),
              std::string::npos)
        << out_;
    EXPECT_EQ(stored(), (std::vector<std::string>{"member/East revoke NOW"}));
    ASSERT_EQ(run_as_authority({"policy", "revoke", "a-router", "--json"}), 0) << err_;
    Json reply = parse(out_);
    EXPECT_TRUE(json_is_false(json_object_get(reply.get(), "is_member")));
    EXPECT_TRUE(json_is_null(json_object_get(reply.get(), "closest_member")));
    ASSERT_EQ(run_as_authority({"policy", "revoke", "west"}), 0) << err_;
    EXPECT_EQ(std::count(out_.begin(), out_.end(), '\n'), 1) << out_;
    ASSERT_EQ(run_as_authority({"policy", "unrevoke", "east"}), 0) << err_;
    EXPECT_NE(out_.find("\nThe member was not revoked in this store.\n"), std::string::npos)
        << out_;
}

TEST_F(CliPolicies, TrailingSpaceIsRejectedUnlessMemberExists)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("east ", SL_ALIVE);
    serve();
    EXPECT_EQ(run_as_authority({"policy", "revoke", "me "}), 2);
    EXPECT_NE(err_.find("has a leading or trailing space"), std::string::npos) << err_;
    EXPECT_EQ(run_as_authority({"policy", "revoke", "east "}), 0) << err_;
}

TEST_F(CliPolicies, NodeCannotBeRevokedInItsOwnFileStore)
{
    const std::string other = "file:" + dir_.file("other.json");
    fake_.add_member("me", SL_ALIVE);
    serve();
    EXPECT_EQ(run_as_authority({"policy", "revoke", "me"}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("use another --store"), std::string::npos) << err_;
    EXPECT_EQ(run_as_authority({"policy", "unrevoke", "me"}), 0) << err_;
    EXPECT_EQ(run_as_authority({"policy", "revoke", "me", "--store", other}), 0) << err_;
}

TEST_F(CliPolicies, DoesNotTrustNodeToChooseLocalFilesOrWhereToSendPassword)
{
    serve();
    EXPECT_EQ(run({"policy", "revoke", "east", "--authority", key_}), 1);
    EXPECT_NE(err_.find("--store is required"), std::string::npos) << err_;
    EXPECT_FALSE(std::ifstream(store_.substr(5)).is_open());
    set(node().store.url, "http://127.0.0.1:1");
    EXPECT_EQ(run({"policy", "restore", "--user", "root", "--password-file", key_}), 1);
    EXPECT_NE(err_.find("--store is required"), std::string::npos) << err_;
    set(node().store.user, "root");
    for (auto *path : {&node().store.password_file, &node().store.certificate, &node().store.key})
        set(*path, "/chosen");
    EXPECT_EQ(run({"policy", "revoke", "east", "--authority", key_}), 1);
    EXPECT_NE(err_.find("http://127.0.0.1:1: Could"), std::string::npos) << err_;
}

TEST_F(CliPolicies, MissingCredentialFileIsReportedBeforeConnecting)
{
    const std::string missing = dir_.path() + "/missing", url = "https://127.0.0.1:1";
    for (const char *option : {"--ca", "--password-file"}) {
        std::vector<std::string> words = {"policy",    "revoke", "east", "--store", url,
                                          "--cluster", "test",   option, missing};
        if (strcmp(option, "--ca") != 0)
            words.insert(words.end(), {"--user", "root"});
        EXPECT_EQ(run_as_authority(words), 1);
        expect_one_line_of_error();
        EXPECT_NE(err_.find(missing + ": No such file or directory; check " + option),
                  std::string::npos)
            << err_;
    }
}

TEST_F(CliPolicies, TlsFileThatIsNotTextIsRefusedAsSuch)
{
    const std::string ca = dir_.path() + "/ca.pem";
    std::ofstream(ca) << "\xff\xfe-";
    EXPECT_EQ(run_as_authority({"policy", "revoke", "east", "--store", "https://127.0.0.1:1",
                                "--cluster", "test", "--ca", ca}),
              1);
    EXPECT_TRUE(err_.contains(ca) && err_.contains("UTF-8")) << err_;
}

TEST_F(CliPolicies, ExplicitOptionsWorkIfNodeHasNoAuthority)
{
    fake_.authority_status = -EOPNOTSUPP;
    serve();
    EXPECT_EQ(
        run_as_authority({"policy", "revoke", "east", "--store", store_, "--cluster", "test"}), 0)
        << err_;
    EXPECT_EQ(run_as_authority({"policy", "revoke", "east"}), 1);
    EXPECT_NE(err_.find("security.authority_key_file"), std::string::npos) << err_;
}

TEST_F(CliPolicies, WrongAuthorityKeyIsRejected)
{
    node().store.authority.first[0] ^= 1;
    serve();
    EXPECT_EQ(run_as_authority({"policy", "revoke", "east"}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("security.authority_key_file"), std::string::npos) << err_;
}

TEST_F(CliPolicies, UnreachableStoreIsNamedInError)
{
    serve();
    EXPECT_EQ(run_as_authority({"policy", "revoke", "east", "--store", "http://127.0.0.1:1"}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("http://127.0.0.1:1: Could"), std::string::npos) << err_;
    node().store.url[0] = '\0';
    EXPECT_EQ(run_as_authority({"policy", "revoke", "east"}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("--store"), std::string::npos) << err_;
}

TEST_F(CliPolicies, InvalidArgumentsAreUsageErrors)
{
    serve();
    for (const std::vector<std::string> &wrong : std::vector<std::vector<std::string>>{
             {"policy", "revoke"},
             {"policy", "revoke", "east", "west"},
             {"policy", "revoke", "a\nb"},
             {"policy", "revoke", "east", "--until", "yesterday"},
             {"policy", "revoke", "east", "--until", "2001-01-01"},
             {"policy", "unrevoke", "east", "--until", "2h"},
             {"policy", "revoke", "east", "--store", "facts.json"},
             {"policy", "revoke", "east", "--store", "https://10.0.0.1"},
             {"policy", "revoke", "east", "--store", "https://10.0.0.1:"},
             {"policy", "revoke", "east", "--store", "https://[::1]"},
             {"policy", "revoke", "east", "--store", "https://a:1", "--certificate", "a"},
             {"policy", "revoke", "east", "--store", "https://a:1", "--user", "a"},
             {"policy", "set", "limit"},
             {"policy", "get", "limit"},
             {"policy", "set", std::string(60, 'k'), "1"},
             {"policy", "set", "limit", "1", "--until", "2h"},
             {"policy", "set", "limit", "1", "--reason", "why"},
             {"policy", "status", "stray"}}) {
        EXPECT_EQ(run_as_authority(wrong), 2) << wrong.back();
        expect_one_line_of_error();
    }
    EXPECT_EQ(run({"policy", "revoke", "east", "--authority", "nowhere"}), 1);
    EXPECT_NE(err_.find("pass the file created by"), std::string::npos) << err_;
    EXPECT_EQ(run({"policy", "revoke", "east"}), 2);
    EXPECT_NE(err_.find("--authority"), std::string::npos) << err_;
}

TEST_F(CliPolicies, ListsNodeRecords)
{
    for (int i = 0; i < 100; i++)
        add_policy(("set/" + std::to_string(100 + i)).c_str(), SL_POLICY_SET, 20 + i, "x");
    add_policy("member/east", SL_POLICY_REVOKE, 6, "stolen");
    serve();
    ASSERT_EQ(run({"policy"}), 0) << err_;
    EXPECT_EQ(out_.find("KEY          ACTION  REVISION  SIGNER  UNTIL  VALUE\n"
                        "member/east  revoke         6  0000           stolen\n"
                        "set/100      set           20  0000           x\n"),
              0u)
        << out_;
    ASSERT_EQ(run({"policy", "list", "--json"}), 0) << err_;
    EXPECT_EQ(json_array_size(json_object_get(parse(out_).get(), "records")), 101u);
}

TEST_F(CliPolicies, UnsetWritesExpiredRecord)
{
    serve();
    ASSERT_EQ(run_as_authority({"policy", "set", "limit", "12"}), 0) << err_;
    ASSERT_EQ(run_as_authority({"policy", "delete", "limit"}), 0) << err_;
    EXPECT_EQ(out_without_time(), "'limit' is deleted (revision NOW of " + store_ + ").\n");
    ASSERT_EQ(run_as_authority({"policy", "delete", "limits"}), 0) << err_;
    EXPECT_NE(out_.find("The key had no value in this store"), std::string::npos) << out_;
    std::ifstream file(store_.substr(5));
    Json whole = parse({std::istreambuf_iterator<char>(file), {}});
    json_t *policy = json_array_get(json_object_get(whole.get(), "facts"), 0);
    EXPECT_EQ(json_integer_value(json_object_get(policy, "until")), 1);
}

TEST_F(CliPolicies, ExpiredRecordsAreMarked)
{
    add_policy("member/east", SL_POLICY_REVOKE, 6, "stolen");
    add_policy("member/west", SL_POLICY_REVOKE, 7, "stolen");
    add_policy("set/limit", SL_POLICY_SET, 8, "");
    fake_.policies[0].until_s = 1700000000;
    fake_.policies[1].until_s = UINT32_MAX;
    fake_.policies[2].until_s = 1;
    serve();
    ASSERT_EQ(run({"policy"}), 0) << err_;
    EXPECT_EQ(std::count(out_.begin(), out_.end(), '\n'), 3) << "what is unset is left out";
    EXPECT_NE(out_.find(", expired  stolen\nmember/west"), std::string::npos) << out_;
    EXPECT_EQ(out_.find("expired"), out_.rfind("expired")) << out_;
    ASSERT_EQ(run({"policy", "--json"}), 0) << err_;
    Json reply = parse(out_);
    json_t *policies = json_object_get(reply.get(), "records");
    EXPECT_TRUE(json_is_true(json_object_get(json_array_get(policies, 0), "is_expired")));
    EXPECT_TRUE(json_is_false(json_object_get(json_array_get(policies, 1), "is_expired")));
}

TEST_F(CliPolicies, RestoreWritesNodeRecordsToStore)
{
    add_policy("member/east", SL_POLICY_REVOKE, 6, "stolen");
    add_policy("set/limit", SL_POLICY_SET, 5, "12");
    serve();
    ASSERT_EQ(run({"policy", "restore", "--store", store_}), 0) << err_;
    EXPECT_EQ(stored(), (std::vector<std::string>{"member/east revoke 6", "set/limit set 5"}));
}

/* Key rotation: the node has records signed with the old key, and also accepts the new key. */
class CliAuthorityKeyRotation : public CliPolicies
{
  protected:
    void SetUp() override
    {
        CliPolicies::SetUp();
        next_ = dir_.file("next");
        both_ = dir_.file("both.pub");
        dir_.file("next.pub");
        ASSERT_EQ(run({"cert", "init-authority", next_}), 0) << err_;
        std::ofstream(both_) << std::ifstream(key_ + ".pub").rdbuf()
                             << std::ifstream(next_ + ".pub").rdbuf();
        sl_credential both;
        char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
        ASSERT_EQ(sl_credential_load(both_.c_str(), SL_CREDENTIAL_AUTHORITY, &both, errbuf,
                                     sizeof(errbuf)),
                  0);
        node().store.authority = sl_credential_authority(&both);
    }
    void add_signed_policy(const char *key, uint8_t operation, const std::string &key_file)
    {
        const sl_cluster cluster = sl_cluster_from_name("test");
        sl_credential seed;
        sl_private_key signer;
        char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
        ASSERT_EQ(sl_credential_load(key_file.c_str(), SL_CREDENTIAL_AUTHORITY_KEY, &seed, errbuf,
                                     sizeof(errbuf)),
                  0);
        sl_ed25519_key_from_seed(&signer, seed.seed);
        add_policy(key, operation, 6, "");
        ASSERT_TRUE(sl_policy_sign(&fake_.policies.back(), &cluster, &signer));
    }
    int sign()
    {
        return run({"policy", "sign", both_, "--authority", next_, "--store", store_});
    }

    std::string next_, both_;
};

TEST_F(CliAuthorityKeyRotation, SigningWithNewKeyKeepsNewerRecordsInStore)
{
    add_signed_policy("member/east", SL_POLICY_ALLOW, key_);
    add_signed_policy("member/west", SL_POLICY_REVOKE, key_);
    serve();
    ASSERT_EQ(run_as_authority({"policy", "revoke", "east"}), 0) << err_;
    ASSERT_EQ(sign(), 0) << err_;
    EXPECT_EQ(stored(),
              (std::vector<std::string>{"member/east revoke NOW", "member/west revoke NOW"}));
    std::ifstream file(store_.substr(5));
    Json whole = parse({std::istreambuf_iterator<char>(file), {}});
    for (size_t i : {0, 1})
        EXPECT_EQ(
            std::stoul(text_of(json_array_get(json_object_get(whole.get(), "facts"), i), "signer"),
                       nullptr, 16),
            sl_signer_id(node().store.authority.second));
}

TEST_F(CliAuthorityKeyRotation, SigningWithNewKeyAbortsOnForgedRecord)
{
    add_signed_policy("member/east", SL_POLICY_REVOKE, key_);
    add_signed_policy("member/west", SL_POLICY_REVOKE, key_);
    fake_.policies.back().operation = SL_POLICY_ALLOW;
    serve();
    EXPECT_EQ(sign(), 1);
    expect_one_line_of_error();
    EXPECT_FALSE(std::ifstream(store_.substr(5)).is_open());
}

TEST_F(CliPolicies, StatusShowsFreshness)
{
    node().status.heartbeat_age_ns = 1500000000;
    node().status.policies = 4;
    node().status.revoked = 1;
    node().is_reading = true;
    serve();
    ASSERT_EQ(run({"policy", "status"}), 0) << err_;
    EXPECT_NE(out_.find("freshness    fresh: a member reached the store 1.50 s ago\n"
                        "revision     6; other members have 7\n"
                        "records      4, 1 member revoked\n"),
              std::string::npos)
        << out_;
    ASSERT_EQ(run({"policy", "status", "--json"}), 0) << err_;
    Json status = parse(out_);
    EXPECT_EQ(text_of(status.get(), "freshness"), "fresh");
    EXPECT_EQ(text_of(status.get(), "store"), store_);
    EXPECT_TRUE(json_is_true(json_object_get(status.get(), "is_reading")));
}

TEST_F(CliPolicies, FailsIfNodeHasNoAuthority)
{
    fake_.authority_status = -EOPNOTSUPP;
    serve();
    for (const char *action : {"list", "status"}) {
        EXPECT_EQ(run({"policy", action}), 1);
        expect_one_line_of_error();
        EXPECT_NE(err_.find("security.authority_key_file"), std::string::npos) << err_;
    }
}

TEST_F(CliPolicies, MembersCanBeFilteredByRevokedStatus)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("east", SL_ALIVE);
    fake_.members[1].revoked = true;
    serve();
    ASSERT_EQ(run({"members", "--status", "revoked"}), 0) << err_;
    EXPECT_NE(out_.find("east  revoked"), std::string::npos) << out_;
    EXPECT_EQ(out_.find("me"), std::string::npos) << out_;
}

TEST_F(CliPolicies, RevokedMembersAreNotCountedAsAlive)
{
    for (const char *name : {"me", "east", "west"})
        fake_.add_member(name, SL_ALIVE);
    fake_.members[1].revoked = true;
    serve();
    ASSERT_EQ(run({"info"}), 0) << err_;
    EXPECT_NE(out_.find("members      2 alive, 1 revoked; limit"), std::string::npos) << out_;
    ASSERT_EQ(run({"info", "--json"}), 0) << err_;
    Json info = parse(out_);
    EXPECT_EQ(
        json_integer_value(json_object_get(json_object_get(info.get(), "members"), "revoked")), 1);
    EXPECT_TRUE(json_is_null(json_object_get(info.get(), "revocation")));
}

TEST_F(CliPolicies, RevokedNodeShowsReasonAndFailsHealthCheck)
{
    const std::string reason =
        "by the authority (since revision 1798000007: stolen), so all members "
        "ignore this node; run `starling policy unrevoke 'me'` to reinstate it\n";
    fake_.add_member("me", SL_ALIVE);
    fake_.members[0].revoked = true;
    fake_.revocation = 1798000007;
    fake_.reason = "stolen";
    serve();
    ASSERT_EQ(run({"info"}), 0) << err_;
    EXPECT_EQ(out_.find("revoked      " + reason), 0u) << out_;
    EXPECT_EQ(out_.find("serving"), std::string::npos) << out_;
    ASSERT_EQ(run({"info", "--json"}), 0) << err_;
    Json info = parse(out_);
    EXPECT_EQ(text_of(json_object_get(info.get(), "revocation"), "reason"), "stolen");
    for (const std::vector<std::string> &words :
         std::vector<std::vector<std::string>>{{"health"}, {"resume"}}) {
        EXPECT_EQ(run(words), 1);
        expect_one_line_of_error();
        EXPECT_NE(err_.find("this node is revoked " + reason), std::string::npos) << err_;
    }
}

} // namespace
