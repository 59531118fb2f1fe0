// SPDX-License-Identifier: BSD-3-Clause
// `starling kv get`, `set`, `delete`, `list`, and `watch`.
#include <pty.h>

#include <sstream>

#include "tests/unit/cli/cli_fixture.h"

namespace
{

using namespace cli_test;

class CliKv : public Cli
{
  protected:
    void SetUp() override
    {
        Cli::SetUp();
        fake_.add_originator("me");
        fake_.add_originator("other", SL_DEAD);
    }
    std::string written(size_t index)
    {
        const struct sl_kv_write &write = fake_.kv.writes.at(index);
        return std::string(write.bytes + write.key_bytes, write.value_bytes);
    }
};

const std::string kBinary("\0\xff\x1b", 3);

TEST_F(CliKv, GetPrintsValueVerbatim)
{
    fake_.kv.change(FakeKv::item("me", "load", -42));
    fake_.kv.change(FakeKv::item("other", "motd", "a\tb\\\nc"));
    fake_.kv.change(FakeKv::item("me", "key", kBinary));
    serve();
    ASSERT_EQ(run({"kv", "get", "load"}), 0) << err_;
    EXPECT_EQ(out_, "-42\n");
    ASSERT_EQ(run({"kv", "get", "other", "motd"}), 0) << err_;
    EXPECT_EQ(out_, "a\tb\\\nc\n");
    ASSERT_EQ(run({"kv", "get", "key"}), 0) << err_;
    EXPECT_EQ(out_, kBinary);
    std::string file = dir_.file("value");
    ASSERT_EQ(run({"kv", "get", "other", "motd", "--file", file}), 0) << err_;
    EXPECT_EQ(out_, "");
    EXPECT_EQ(drain(open(file.c_str(), O_RDONLY | O_CLOEXEC)), "a\tb\\\nc");
    ASSERT_EQ(run({"kv", "get", "other", "motd", "--file", "-"}), 0) << err_;
    EXPECT_EQ(out_, "a\tb\\\nc");
    EXPECT_EQ(err_, "");
}

TEST_F(CliKv, GetWarnsIfOriginatorIsDead)
{
    struct sl_kv_item orphan = FakeKv::item("other", "load", 7);
    orphan.is_orphan = true;
    fake_.kv.change(orphan);
    serve();
    ASSERT_EQ(run({"kv", "get", "other", "load"}), 0) << err_;
    EXPECT_EQ(out_, "7\n");
    EXPECT_EQ(err_, "starling kv get: other is dead or has left; this is its last known value\n");
    ASSERT_EQ(run({"kv", "get", "other", "load", "--json"}), 0) << err_;
    EXPECT_EQ(err_, "") << "the JSON output carries the warning";
}

TEST_F(CliKv, SetReadsStandardInput)
{
    serve();
    int input = open(dir_.write("input", "from a pipe\n").c_str(), O_RDONLY | O_CLOEXEC);
    int before = dup(STDIN_FILENO);
    dup2(input, STDIN_FILENO);
    EXPECT_EQ(run({"kv", "set", "motd", "--file", "-"}), 0) << err_;
    dup2(before, STDIN_FILENO);
    close(before);
    close(input);
    server_.reset();
    EXPECT_EQ(written(0), "from a pipe\n");
}

TEST_F(CliKv, GetReportsUnknownKeyOrMember)
{
    serve();
    EXPECT_EQ(run({"kv", "get", "load"}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("on this node; for another member's key"), std::string::npos) << err_;
    EXPECT_EQ(run({"kv", "get", "stranger", "load"}), 1);
    EXPECT_NE(err_.find("no such member; run `starling members`"), std::string::npos) << err_;
    EXPECT_EQ(run({"kv", "get"}), 2);
    EXPECT_EQ(run({"kv", "get", "a", "b", "c"}), 2);
    EXPECT_EQ(run({"kv", "get", ""}), 2);
    EXPECT_EQ(run({"kv", "get", std::string(SL_KEY_BYTES_MAX + 1, 'k')}), 2);
    EXPECT_NE(err_.find("': expected 1 to 63 bytes"), std::string::npos) << err_;
}

TEST_F(CliKv, GetRefusesUnsafeValueOnTerminal)
{
    fake_.kv.change(FakeKv::item("me", "hides",
                                 "a\xe2\x80\xae"
                                 "b"));
    fake_.kv.change(FakeKv::item("me", "plain",
                                 "k\xc3\xbc"
                                 "che"));
    serve();
    const std::tuple<const char *, const char *, int> cases[] = {
        {"hides", nullptr, 1}, {"hides", "--file=-", 1}, {"plain", nullptr, 0}};
    for (const auto &[key, option, code] : cases) {
        int terminal;
        pid_t child = forkpty(&terminal, nullptr, nullptr, nullptr);
        if (child == 0) {
            execl(SL_CLI_PROGRAM, SL_CLI_PROGRAM, "--socket", path_.c_str(), "kv", "get", key,
                  option, nullptr);
            _exit(99);
        }
        std::string output = drain(terminal);
        int status = 0;
        waitpid(child, &status, 0);
        EXPECT_EQ(WEXITSTATUS(status), code) << output;
        EXPECT_EQ(output.find("--file PATH, or use --json") != std::string::npos, code == 1)
            << output;
    }
}

TEST_F(CliKv, ValuesAsJsonAreTextOrBase64)
{
    fake_.kv.change(FakeKv::item("me", "load", INT64_MIN));
    fake_.kv.change(FakeKv::item("me", "name", std::string(SL_VALUE_BYTES_MAX, 'v')));
    fake_.kv.change(FakeKv::item("me", "key", kBinary));
    serve();
    ASSERT_EQ(run({"kv", "get", "load", "--json"}), 0) << err_;
    Json item = parse(out_);
    EXPECT_EQ(text_of(item.get(), "value"), "-9223372036854775808");
    EXPECT_EQ(text_of(item.get(), "type"), "text");
    EXPECT_EQ(text_of(item.get(), "member"), "me");
    EXPECT_EQ(json_integer_value(json_object_get(item.get(), "version")), 1700000000123456);
    EXPECT_TRUE(json_is_null(json_object_get(item.get(), "ttl_ns")));
    ASSERT_EQ(run({"kv", "get", "name", "--json"}), 0) << err_;
    EXPECT_EQ(text_of(parse(out_).get(), "value"), std::string(SL_VALUE_BYTES_MAX, 'v'));
    ASSERT_EQ(run({"kv", "get", "key", "--json"}), 0) << err_;
    item = parse(out_);
    EXPECT_EQ(text_of(item.get(), "type"), "binary");
    EXPECT_EQ(text_of(item.get(), "base64"), "AP8b");
    EXPECT_TRUE(json_is_null(json_object_get(item.get(), "value")));
}

class CliKvStdin : public CliKv
{
  protected:
    int set_from(const std::string &lines)
    {
        const int input = open(dir_.write("input", lines).c_str(), O_RDONLY | O_CLOEXEC);
        const int before = dup(STDIN_FILENO);
        dup2(input, STDIN_FILENO);
        serve();
        const int code = run({"kv", "set", "--stdin"});
        server_.reset();
        dup2(before, STDIN_FILENO);
        close(before);
        bytes_read_ = lseek(input, 0, SEEK_CUR);
        close(input);
        return code;
    }

    off_t bytes_read_ = 0;
};

TEST_F(CliKvStdin, SetsOneKeyPerLine)
{
    std::string lines = "a two words\nb\t42\nc \n";
    for (int i = 0; i < 996; i++)
        lines += "k v\n";
    ASSERT_EQ(set_from(lines + "z no newline"), 0) << err_;
    ASSERT_EQ(out_, "Set 1000 keys.\n");
    EXPECT_EQ(written(0), "two words");
    EXPECT_EQ(written(1), "42");
    EXPECT_EQ(written(2), "");
    EXPECT_EQ(written(999), "no newline");
}

TEST_F(CliKvStdin, StopsAtMalformedLine)
{
    EXPECT_EQ(set_from("a 1\nb\nc 3\n"), 2);
    EXPECT_NE(err_.find("line 2: expected a key"), std::string::npos) << err_;
    EXPECT_EQ(fake_.kv.writes.size(), 1u);
}

TEST_F(CliKvStdin, StopsReadingAtOverlongLine)
{
    const std::string longest =
        std::string(SL_KEY_BYTES_MAX, 'k') + " " + std::string(SL_VALUE_BYTES_MAX, 'v');
    EXPECT_EQ(set_from(longest + "\n" + longest + std::string(4 << 20, 'v')), 2);
    EXPECT_NE(err_.find("line 2 is too long: expected a key"), std::string::npos) << err_;
    EXPECT_EQ(fake_.kv.writes.size(), 1u);
    EXPECT_LT(bytes_read_, 4 << 20);
}

TEST_F(CliKvStdin, ReportsFirstRefusedLine)
{
    fake_.kv.write_status = -EDQUOT;
    EXPECT_EQ(set_from("a 1\nb 2\n"), 1);
    EXPECT_NE(err_.find("line 1: this node or the table has reached its quota"), std::string::npos)
        << err_;
}

TEST_F(CliKv, SetStoresValueVerbatim)
{
    fake_.kv.change(FakeKv::item("me", "load", 1));
    serve();
    const std::pair<std::vector<std::string>, std::string> values[] = {
        {{"42"}, "42"},       {{"-5", "--ttl", "30s"}, "-5"},
        {{"--", "-5"}, "-5"}, {{"1.5"}, "1.5"},
        {{""}, ""},           {{"--file", dir_.write("value", kBinary)}, kBinary},
    };
    for (const auto &[words, kept] : values) {
        std::vector<std::string> arguments = {"kv", "set", "load"};
        arguments.insert(arguments.end(), words.begin(), words.end());
        ASSERT_EQ(run(arguments), 0) << err_;
        EXPECT_EQ(out_, "Set 'load'.\n");
    }
    ASSERT_EQ(run({"kv", "delete", "load"}), 0) << err_;
    EXPECT_EQ(out_, "Deleted 'load'.\n");
    ASSERT_EQ(run({"kv", "delete", "load", "--json"}), 0) << err_;
    EXPECT_EQ(out_, "{\"schema\": 1, \"deleted\": \"load\"}\n");
    server_.reset();
    for (size_t i = 0; i < std::size(values); i++)
        EXPECT_EQ(written(i), values[i].second);
    EXPECT_EQ(fake_.kv.writes[0].ttl_ns, 0u);
    EXPECT_EQ(fake_.kv.writes[1].ttl_ns, 30000000000u);
    EXPECT_EQ(fake_.kv.deleted, (std::vector<std::string>{"load", "load"}));
}

TEST_F(CliKv, DeleteSaysThatKeyWasNotSet)
{
    serve();
    ASSERT_EQ(run({"kv", "delete", "load"}), 0) << err_;
    EXPECT_EQ(out_, "'load' was not set.\n");
}

TEST_F(CliKv, SetRejectsInvalidArguments)
{
    serve();
    const std::pair<std::vector<std::string>, std::string> wrong[] = {
        {{}, "missing key"},
        {{"k"}, "missing value"},
        {{"k", "v", "w"}, "unexpected argument 'w'"},
        {{"k", "v", "--file", "/dev/null"}, "cannot use both 'v' and --file as the value"},
        {{"k", "--file", "/no/such"}, "cannot read '/no/such': No such file"},
        {{"k", "--file", "/dev/zero"}, "the value is longer than 1024 bytes"},
        {{"k", std::string(SL_VALUE_BYTES_MAX + 1, 'v')}, "the value is longer than 1024 bytes"},
        {{"a\nb", "v"}, "invalid key"},
        {{"k", "v", "--ttl", "30"},
         "invalid --ttl '30': expected a positive duration of up to 576h"},
        {{"k", "v", "--ttl", "0"}, "invalid --ttl '0': expected a positive duration of up to 576h"},
        {{"k", "v", "--ttl", "577h"},
         "invalid --ttl '577h': expected a positive duration of up to 576h"},
    };
    for (const auto &[words, message] : wrong) {
        std::vector<std::string> arguments = {"kv", "set"};
        arguments.insert(arguments.end(), words.begin(), words.end());
        EXPECT_EQ(run(arguments), 2);
        expect_one_line_of_error();
        EXPECT_NE(err_.find(message), std::string::npos) << err_;
    }
    server_.reset();
    EXPECT_TRUE(fake_.kv.writes.empty());
}

TEST_F(CliKv, WriteErrorsSuggestFix)
{
    const std::pair<int, std::string> refusals[] = {
        {-EDQUOT, "reached its quota; delete keys"},
        {-ENOSPC, "store is full; raise protocol.max_kv_keys"},
        {-EMSGSIZE, "do not fit in one packet; use a shorter value"},
        {-EAGAIN, "try again, and check `starling status`"},
        {-EOPNOTSUPP, "store is disabled; set protocol.max_kv_keys"},
        {-ESHUTDOWN, "leaving the cluster"},
    };
    for (const auto &[status, text] : refusals) {
        fake_.kv.write_status = status;
        serve();
        EXPECT_EQ(run({"kv", "delete", "load"}), 1);
        expect_one_line_of_error();
        EXPECT_NE(err_.find(text), std::string::npos) << err_;
        server_.reset();
    }
}

TEST_F(CliKv, ListSortsByMemberAndKey)
{
    struct sl_kv_item orphan = FakeKv::item("other", "load", 7);
    orphan.is_orphan = true;
    fake_.kv.change(orphan);
    fake_.kv.change(FakeKv::item("me", "load", 42));
    struct sl_kv_item expires = FakeKv::item("me", "depth", "\033[1m");
    expires.left_ns = 90500000000;
    fake_.kv.change(expires);
    fake_.kv.change(FakeKv::item("me", "key", kBinary));
    serve();
    ASSERT_EQ(run({"kv", "list"}), 0) << err_;
    const std::pair<std::string, std::string> lines[] = {
        {"MEMBER       KEY    AGE", "  TTL  VALUE"},
        {"me           depth  ", "  90s  (binary, 4 bytes)"},
        {"me           key    ", "  (binary, 3 bytes)"},
        {"me           load   ", "  42"},
        {"other, gone  load   ", "  7"},
    };
    std::istringstream rest(out_);
    std::string line;
    for (const auto &[start, end] : lines) {
        std::getline(rest, line);
        EXPECT_EQ(line.find(start), 0u) << out_;
        EXPECT_EQ(line.rfind(end), line.size() - end.size()) << out_;
    }
    EXPECT_FALSE(std::getline(rest, line)) << line;
    ASSERT_EQ(run({"kv", "list", "--member", "me", "--prefix", "lo"}), 0) << err_;
    EXPECT_EQ(std::count(out_.begin(), out_.end(), '\n'), 2) << out_;
    EXPECT_EQ(out_.find("TTL"), std::string::npos) << out_;
}

TEST_F(CliKv, LongValuesAreTruncatedInTableButNotJson)
{
    fake_.kv.change(FakeKv::item("me", "long", std::string(SL_VALUE_BYTES_MAX, 'v')));
    serve();
    ASSERT_EQ(run({"kv", "list"}), 0) << err_;
    EXPECT_NE(out_.find("  " + std::string(63, 'v') + "\xe2\x80\xa6\n"), std::string::npos) << out_;
    ASSERT_EQ(run({"kv", "list", "--json"}), 0) << err_;
    EXPECT_NE(out_.find(std::string(SL_VALUE_BYTES_MAX, 'v')), std::string::npos);
}

TEST_F(CliKv, InternalKeysAreHiddenUnlessRequested)
{
    fake_.kv.change(FakeKv::item("me", "load", 1));
    fake_.kv.change(FakeKv::item("me", "starling/service", "draining"));
    serve();
    const std::pair<std::vector<std::string>, std::string> cases[] = {
        {{}, "load"},
        {{"lo"}, "load"},
        {{"--prefix", "lo"}, "load"},
        {{"star"}, ""},
        {{"--all"}, "load starling/service"},
        {{"starling/"}, "starling/service"},
    };
    for (const auto &[words, keys] : cases) {
        std::vector<std::string> arguments = {"kv", "list", "--json"};
        arguments.insert(arguments.end(), words.begin(), words.end());
        ASSERT_EQ(run(arguments), 0) << err_;
        std::string shown;
        Json whole = parse(out_);
        size_t index;
        json_t *item;
        json_array_foreach(json_object_get(whole.get(), "items"), index, item) shown +=
            (index > 0 ? " " : "") + text_of(item, "key");
        EXPECT_EQ(shown, keys);
    }
    for (const char *option : {"--all", "starling/"}) {
        start({"--socket", path_, "kv", "watch", option});
        std::string output;
        for (char byte; output.find("starling/service  draining\n") == std::string::npos;
             output += byte)
            ASSERT_EQ(read(out_fd_, &byte, 1), 1) << output;
        kill(pid_, SIGKILL);
        finish();
    }
    start({"--socket", path_, "kv", "watch"});
    server_.reset();
    finish();
    EXPECT_EQ(out_.find("starling/service"), std::string::npos) << out_;
}

TEST_F(CliKv, JsonListContainsAllKeys)
{
    for (int i = 0; i < 300; i++)
        fake_.kv.change(FakeKv::item(i % 2 ? "me" : "other", std::to_string(i), i));
    serve();
    ASSERT_EQ(run({"kv", "list", "--json"}), 0) << err_;
    Json whole = parse(out_);
    EXPECT_EQ(json_array_size(json_object_get(whole.get(), "items")), 300u);
    ASSERT_EQ(run({"kv", "list", "--json", "--prefix", "none"}), 0) << err_;
    EXPECT_EQ(out_, "{\"schema\": 1, \"items\": []}\n");
}

TEST_F(CliKv, WatchStreamsUntilDaemonExits)
{
    fake_.kv.change(FakeKv::item("me", "load", 1));
    serve();
    start({"--socket", path_, "kv", "watch", "lo"});
    FILE *out = fdopen(dup(out_fd_), "r");
    char line[1024];
    for (const char *text : {"  snapshot-begin\n", "  set     me  load  1\n", "  snapshot-end\n"}) {
        ASSERT_NE(fgets(line, sizeof(line), out), nullptr);
        EXPECT_NE(std::string(line).find(text), std::string::npos) << line;
    }
    struct sl_kv_item item = FakeKv::item("other", "lo", "two\nlines");
    item.left_ns = 5000000000;
    fake_.kv.change(item);
    ASSERT_NE(fgets(line, sizeof(line), out), nullptr);
    EXPECT_NE(std::string(line).find("  set     other  lo  two\\u000alines  for 5s\n"),
              std::string::npos)
        << line;
    fake_.kv.change(item, SL_CHANGE_DELETE);
    ASSERT_NE(fgets(line, sizeof(line), out), nullptr);
    EXPECT_NE(std::string(line).find("  delete  other  lo\n"), std::string::npos) << line;
    fclose(out);
    server_.reset();
    EXPECT_EQ(finish(), 3);
    EXPECT_NE(err_.find("the daemon closed the connection"), std::string::npos) << err_;
    EXPECT_EQ(fake_.kv.watches(), 0u);
}

TEST_F(CliKv, WatchExitsWhenOutputPipeCloses)
{
    fake_.kv.change(FakeKv::item("me", "load", 1));
    serve();
    start({"--socket", path_, "kv", "watch"});
    char byte;
    ASSERT_EQ(read(out_fd_, &byte, 1), 1);
    close(out_fd_);
    int status = 0;
    waitpid(pid_, &status, 0);
    EXPECT_EQ(WTERMSIG(status), SIGPIPE);
    close(err_fd_);
}

TEST_F(CliKv, WatchPrintsJsonLines)
{
    fake_.kv.change(FakeKv::item("me", "load", 1));
    serve();
    start({"--socket", path_, "kv", "watch", "--member", "me", "--json"});
    FILE *out = fdopen(dup(out_fd_), "r");
    char line[1024];
    ASSERT_NE(fgets(line, sizeof(line), out), nullptr);
    ASSERT_NE(fgets(line, sizeof(line), out), nullptr);
    Json change = parse(line);
    EXPECT_EQ(text_of(change.get(), "change"), "set");
    EXPECT_EQ(text_of(change.get(), "key"), "load");
    EXPECT_EQ(json_integer_value(json_object_get(change.get(), "version")), 1700000000123456);
    fclose(out);
    server_.reset();
    EXPECT_EQ(finish(), 3);
}

TEST_F(CliKv, BinaryKeyIsShownAsItIsEntered)
{
    const std::string key("f\0\xff\\", 4);
    const char *text = R"(f\x00\xff\\)";
    fake_.kv.change(FakeKv::item("me", key, 1));
    fake_.kv.change(FakeKv::item("me", "f", "unrelated"));
    serve();
    ASSERT_EQ(run({"kv", "list", R"(f\x00)"}), 0) << err_;
    EXPECT_NE(out_.find(std::string(" ") + text + " "), std::string::npos) << out_;
    EXPECT_EQ(out_.find("unrelated"), std::string::npos) << out_;
    ASSERT_EQ(run({"kv", "get", text, "--json"}), 0) << err_;
    EXPECT_NE(out_.find(R"("f\\x00\\xff\\\\")"), std::string::npos) << out_;
    ASSERT_EQ(run({"kv", "set", text, "v"}), 0) << err_;
    EXPECT_EQ(out_, std::string("Set '") + text + "'.\n");
    EXPECT_EQ(std::string(fake_.kv.writes.at(0).bytes, fake_.kv.writes.at(0).key_bytes), key);
    ASSERT_EQ(run({"kv", "delete", text}), 0) << err_;
    EXPECT_EQ(fake_.kv.deleted.at(0), key);
    EXPECT_NE(run({"kv", "set", R"(tag/\x00)", "v"}), 0);
    EXPECT_NE(err_.find("must not start with tag/"), std::string::npos) << err_;
}

TEST_F(CliKv, InfoReportsIncompleteSynchronization)
{
    fake_.next_stats.engine.state_synchronized = 0;
    serve();
    ASSERT_EQ(run({"info"}), 0) << err_;
    EXPECT_NE(out_.find("kv sync      incomplete"), std::string::npos) << out_;
    ASSERT_EQ(run({"info", "--json"}), 0) << err_;
    EXPECT_NE(out_.find("\"synchronized\": false"), std::string::npos) << out_;
}

} // namespace
