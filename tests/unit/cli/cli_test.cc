// SPDX-License-Identifier: BSD-3-Clause
// `starling` commands that change the node, and the CLI's error handling.
#include <algorithm>
#include <sys/socket.h>
#include <sys/un.h>

#include "lib/base/version.h"
#include "tests/unit/cli/cli_fixture.h"

namespace
{

using namespace cli_test;

TEST_F(Cli, JoinReportsStateOfEachSeed)
{
    fake_.add_seed("10.0.0.1", SL_NODE_SEED_ACTIVE, 1);
    fake_.add_seed("no.such", SL_NODE_SEED_SKIPPED, 0,
                   "cannot be resolved: no; this node keeps trying");
    fake_.add_seed("slow.example", SL_NODE_SEED_RESOLVING, 0);
    serve();
    ASSERT_EQ(run({"--timeout", "100ms", "join", "10.0.0.1", "no.such", "slow.example"}), 0)
        << err_;
    EXPECT_EQ(out_, "10.0.0.1: contacting 1 address\n"
                    "no.such: skipped: cannot be resolved: no; this node keeps trying\n"
                    "slow.example: still resolving; the node will contact it once it resolves\n"
                    "Run `starling members` to confirm that the node has joined.\n");
    ASSERT_EQ(run({"--timeout", "100ms", "--json", "join", "10.0.0.1", "no.such"}), 0) << err_;
    Json reply = parse(out_);
    json_t *seeds = json_object_get(reply.get(), "seeds");
    ASSERT_EQ(json_array_size(seeds), 2u);
    EXPECT_EQ(text_of(json_array_get(seeds, 1), "state"), "skipped");
    EXPECT_EQ(text_of(json_array_get(seeds, 1), "reason"),
              "cannot be resolved: no; this node keeps trying");
}

TEST_F(Cli, JoinFailsWithoutUsableSeed)
{
    fake_.add_seed("no.such", SL_NODE_SEED_SKIPPED, 0,
                   "cannot be resolved: no; this node keeps trying");
    fake_.add_seed("configured.example", SL_NODE_SEED_ACTIVE, 1);
    serve();
    EXPECT_EQ(run({"join", "no.such"}), 1);
    EXPECT_NE(err_.find("no seed is usable yet"), std::string::npos) << err_;
    EXPECT_NE(out_.find("no.such: skipped"), std::string::npos) << out_;
}

TEST_F(Cli, JoinSendsSeedsToDaemon)
{
    fake_.add_seed("10.0.0.1", SL_NODE_SEED_ACTIVE, 1);
    serve();
    ASSERT_EQ(run({"join", "10.0.0.1", "[2001:db8::1]:99", "seed.example"}), 0) << err_;
    server_.reset();
    EXPECT_EQ(fake_.seeds,
              (std::vector<std::string>{"10.0.0.1", "[2001:db8::1]:99", "seed.example"}));
    EXPECT_EQ(run({"join", "10.0.0"}), 2);
    EXPECT_NE(err_.find("seed '10.0.0'"), std::string::npos);
    expect_one_line_of_error();
    EXPECT_EQ(run({"join"}), 2);
    expect_one_line_of_error();
}

TEST_F(Cli, TagsAreShownLineByLine)
{
    serve();
    ASSERT_EQ(run({"tags"}), 0) << err_;
    EXPECT_EQ(out_, "This node has no tags. Set them with `starling tags replace KEY=VALUE...`.\n");
    server_.reset();
    fake_.add_member("me", SL_ALIVE);
    snprintf(fake_.members[0].tags, SL_TAGS_BYTES_MAX, "role=edge\nrack=\0337");
    serve();
    ASSERT_EQ(run({"tags"}), 0) << err_;
    EXPECT_EQ(out_, "role=edge\nrack=\\u001b7\n");
    ASSERT_EQ(run({"tags", "--json"}), 0) << err_;
    Json tags = parse(out_);
    EXPECT_EQ(text_of(tags.get(), "tags_text"), "role=edge\nrack=\0337");
    EXPECT_EQ(text_of(json_object_get(tags.get(), "tags"), "rack"), "\0337");
    EXPECT_EQ(err_, "");
    server_.reset();
    fake_.members[0].tags_truncated = true;
    serve();
    ASSERT_EQ(run({"tags"}), 0);
    EXPECT_EQ(
        err_,
        "starling tags: output truncated; run `starling kv list --prefix tag/` to list all tags\n");
}

TEST_F(Cli, TagsReplaceSendsOneTagPerLine)
{
    serve();
    ASSERT_EQ(run({"tags", "replace", "role=edge,rack=12", "note=x=y", "--json"}), 0) << err_;
    EXPECT_EQ(text_of(parse(out_).get(), "tags_text"), "role=edge\nrack=12\nnote=x=y");
    server_.reset();
    EXPECT_EQ(fake_.tags, "role=edge\nrack=12\nnote=x=y");
    serve();
    ASSERT_EQ(run({"tags", "replace", "k=" + std::string(SL_TAGS_BYTES_MAX - 2, 'v')}), 0) << err_;
    EXPECT_EQ(out_, "Replaced all tags.\n");
    ASSERT_EQ(run({"tags", "replace", ""}), 0) << err_;
    EXPECT_EQ(out_, "Removed all tags.\n");
    server_.reset();
    EXPECT_EQ(fake_.tags, "");
}

TEST_F(Cli, FlagWithStrayTextIsRefused)
{
    serve();
    for (const std::vector<std::string> &words :
         {std::vector<std::string>{"members", "--zone", "east;"},
          {"members", "--name", "n*;"},
          {"members", "--tag", "role=web;"},
          {"kv", "aggregate", "load", "--zone", "east;"},
          {"policy", "revoke", "n1", "--cluster", "lab;"},
          {"cert", "sign", "c", "--authority", "a", "--key", "k", "--cluster", "lab", "--name",
           "n1;"}}) {
        EXPECT_EQ(run(words), 2) << words[0];
        EXPECT_NE(err_.find("has a stray ';'"), std::string::npos) << err_;
    }
    EXPECT_EQ(run({"members", "--name", "[mn]*[12]", "--tag", "role=*"}), 0) << err_;
}

TEST_F(Cli, TagsRejectsInvalidArguments)
{
    serve();
    const std::vector<std::pair<std::vector<std::string>, std::string>> wrong = {
        {{"get"}, "unknown action 'get': the only action is 'replace'"},
        {{"replace"}, "missing tags: expected KEY=VALUE, or '' to remove all tags"},
        {{"replace", "a=1", "edge"},
         "invalid tag 'edge': expected key=value pairs, separated by commas"},
        {{"replace", ","}, "no tags found: expected KEY=VALUE, or '' to remove all tags"},
        {{"replace", "=1"}, "invalid tag '=1': expected key=value pairs, separated by commas"},
        {{"replace", "a=1", "b=1,a=2"}, "duplicate tag 'a'"},
        {{"replace", "a=1\n2"}, "a tag has an invisible character (U+000A); remove it"},
        {{"replace", "role=\"web\""}, "a tag has a stray '\"' (U+0022); remove it"},
        {{"replace", "a=1", "k=" + std::string(SL_TAGS_BYTES_MAX - 5, 'v')},
         "the tags have more than 256 bytes; shorten or drop some"},
        {{"replace", std::string(SL_TAG_KEY_BYTES_MAX + 1, 'k') + "=1"},
         "the key of the tag '" + std::string(SL_TAG_KEY_BYTES_MAX + 1, 'k') +
             "=1' must be UTF-8 of at most 59 bytes"},
    };
    for (const auto &[words, message] : wrong) {
        std::vector<std::string> arguments = {"tags"};
        arguments.insert(arguments.end(), words.begin(), words.end());
        EXPECT_EQ(run(arguments), 2);
        expect_one_line_of_error();
        EXPECT_EQ(err_, "starling tags: " + message + "; see `starling tags --help`\n");
    }
    server_.reset();
    EXPECT_EQ(fake_.tags, "unset");
}

TEST_F(Cli, TagsErrorsSuggestFix)
{
    serve();
    fake_.update_status = -EOPNOTSUPP;
    EXPECT_EQ(run({"tags", "replace", "a=1"}), 1);
    EXPECT_NE(err_.find("store is disabled; set protocol.max_kv_keys"), std::string::npos) << err_;
    fake_.update_status = -EAGAIN;
    EXPECT_EQ(run({"tags", "replace", "a=1"}), 1);
    EXPECT_NE(err_.find("still busy with earlier commands; try again"), std::string::npos) << err_;
}

TEST_F(Cli, RemoveSendsEachName)
{
    serve();
    ASSERT_EQ(run({"remove", "rack 7",
                   "k\xc3\xbc"
                   "che"}),
              0)
        << err_;
    EXPECT_EQ(out_, "Removed member 'rack 7'.\n"
                    "Removed member 'k\xc3\xbc"
                    "che'.\n");
    ASSERT_EQ(run({"remove", "--json", "--", "-a"}), 0) << err_;
    EXPECT_EQ(out_, "{\"schema\": 1, \"removed\": [\"-a\"]}\n");
    server_.reset();
    EXPECT_EQ(fake_.removed, (std::vector<std::string>{"rack 7",
                                                       "k\xc3\xbc"
                                                       "che",
                                                       "-a"}));
}

TEST_F(Cli, RemoveReportsErrorAndContinues)
{
    serve();
    const std::pair<int, std::string> refusals[] = {
        {-ENOENT, "unknown member 'a'; run `starling members` to list members"},
        {-EBUSY, "member 'a' is still alive; stop it, and try again when `starling members` shows "
                 "it as dead or left"},
        {-EINVAL, "'a' is this node; use `starling leave` instead"},
        {-EILSEQ, "invalid member name 'a'; run `starling members` to list members"},
        {-ESHUTDOWN, "the node is leaving the cluster"},
        {-EAGAIN, "the node is still busy with earlier commands; try again"},
    };
    for (const auto &[status, text] : refusals) {
        fake_.remove_status = status;
        EXPECT_EQ(run({"remove", "a"}), 1);
        EXPECT_EQ(err_, "starling remove: " + text + "\n");
    }
    EXPECT_EQ(run({"remove", "a", "b", "--json"}), 1);
    EXPECT_EQ(out_, "{\"schema\": 1, \"removed\": []}\n");
    EXPECT_EQ(std::count(err_.begin(), err_.end(), '\n'), 2);
    EXPECT_EQ(run({"remove"}), 2);
    expect_one_line_of_error();
    EXPECT_EQ(run({"remove", std::string(SL_NAME_BYTES_MAX + 1, 'a')}), 2);
    EXPECT_EQ(run({"remove", ""}), 2);
}

TEST_F(Cli, RejectedRequestExitsWith1)
{
    fake_.leave_status = -EALREADY;
    fake_.join_status = -ESHUTDOWN;
    serve();
    EXPECT_EQ(run({"leave"}), 1);
    EXPECT_EQ(err_, "starling leave: the node is already leaving or has left\n");
    EXPECT_EQ(run({"join", "10.0.0.1"}), 1);
    EXPECT_EQ(err_, "starling join: the node is leaving the cluster\n");
    fake_.leave_status = 0;
    EXPECT_EQ(run({"leave", "--json"}), 0);
    EXPECT_EQ(out_, "{\"schema\": 1, \"leaving\": true}\n");
}

TEST_F(Cli, DoctorReportsDeadButNotSuspectMembers)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("gone", SL_DEAD);
    fake_.add_member("slow", SL_SUSPECT);
    serve();
    EXPECT_EQ(run({"doctor"}), 1);
    EXPECT_NE(out_.find("warning: members: gone is dead, in zone west, at 10.0.0.2:7947; check the "
                        "host. If it will not come back: `starling remove gone`\n"),
              std::string::npos)
        << out_;
    EXPECT_EQ(out_.find("slow does"), std::string::npos) << out_;
}

TEST_F(Cli, MissingDaemonErrorGivesPathAndFix)
{
    EXPECT_EQ(run({"members"}), 3);
    EXPECT_EQ(err_,
              "starling members: cannot reach the daemon at " + path_ +
                  ": no such socket; start starlingd, see `starling doctor`, or use --socket\n");
    expect_one_line_of_error();
}

TEST_F(Cli, NonSocketPathIsDiagnosed)
{
    EXPECT_EQ(run({"--socket", "/tmp", "members"}), 3);
    EXPECT_EQ(err_, "starling members: cannot reach the daemon at /tmp: is a directory; pass the "
                    "path of the socket to --socket\n");
    EXPECT_EQ(run({"--socket", "/etc/passwd", "members"}), 3);
    EXPECT_EQ(err_, "starling members: cannot reach the daemon at /etc/passwd: not a socket; pass "
                    "the path of the control socket to --socket\n");
}

TEST_F(Cli, UnexpectedProtocolExitsWith3)
{
    struct sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    memcpy(address.sun_path, path_.c_str(), path_.size());
    int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ASSERT_EQ(bind(listener, (struct sockaddr *)&address, sizeof(address)), 0);
    ASSERT_EQ(listen(listener, 1), 0);
    start({"--socket", path_, "info"});
    int fd = accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
    ASSERT_EQ(write(fd, "220 ready\n", 10), 10);
    EXPECT_EQ(finish(), 3);
    EXPECT_NE(err_.find("unexpected protocol"), std::string::npos) << err_;
    close(fd);
    close(listener);
}

TEST_F(Cli, UsageErrorIsOneLineAndExitsWith2)
{
    for (const std::vector<std::string> &wrong : std::vector<std::vector<std::string>>{
             {"frobnicate"},
             {"--frobnicate"},
             {"-f"},
             {"--json=yes"},
             {"members", "--frobnicate"},
             {"members", "--status"},
             {"members", "-frobnicate"},
             {"members", "stray"},
             {"info", "stray"},
             {"events", "stray"},
             {"join", "--frobnicate"},
             {"tags", "--frobnicate"},
             {"stats", "--interval", "0"},
             {"stats", "--interval", "nan"},
             {"stats", "--interval", "1x"},
         }) {
        EXPECT_EQ(run(wrong), 2) << err_;
        expect_one_line_of_error();
        bool has_command = wrong.size() > 1;
        EXPECT_EQ(err_.find(has_command ? "starling " + wrong[0] + ": " : "starling: "), 0u)
            << err_;
        EXPECT_NE(err_.find(wrong.back().substr(0, 2)), std::string::npos) << err_;
    }
    EXPECT_EQ(run({}), 2) << "no command: all of them are listed";
    EXPECT_EQ(out_, "");
}

TEST_F(Cli, HelpAndVersionNeedNoDaemon)
{
    EXPECT_EQ(run({"--version"}), 0);
    EXPECT_EQ(out_, std::string("starling ") + sl_build_version + "\n");
    EXPECT_EQ(run({"-V"}), 0);
    EXPECT_EQ(out_, std::string("starling ") + sl_build_version + "\n");
    EXPECT_EQ(run({"--help"}), 0);
    std::string help = out_;
    for (const char *same : {"-h", "help"}) {
        EXPECT_EQ(run({same}), 0);
        EXPECT_EQ(out_, help) << same;
    }
    EXPECT_EQ(run({"help", "--help"}), 0) << err_;
    EXPECT_EQ(out_, help);
    EXPECT_NE(out_.find("Exit codes: 0 success, 1 failure, 2 usage error, 3 daemon unreachable"),
              std::string::npos);
    for (const char *command :
         {"members", "info", "stats", "events", "join", "leave", "tags", "kv"}) {
        EXPECT_EQ(run({command, "--help"}), 0);
        EXPECT_EQ(out_.find(std::string("Usage: starling ") + command), 0u) << out_;
        EXPECT_NE(out_.find("Exit codes: 0 success"), std::string::npos);
        help = out_;
        EXPECT_EQ(run({command, "-h"}), 0);
        EXPECT_EQ(out_, help);
        EXPECT_EQ(run({"help", command}), 0);
        EXPECT_EQ(out_, help);
    }
}

TEST_F(Cli, HelpOfCommandGroupListsOnlyItsSubcommands)
{
    EXPECT_EQ(run({"kv", "--help"}), 0);
    EXPECT_NE(out_.find("\n  watch "), std::string::npos) << out_;
    EXPECT_EQ(out_.find("\n  members "), std::string::npos) << out_;
}

TEST_F(Cli, SocketOptionOverridesConfigWhichOverridesEnvironment)
{
    serve();
    const auto config = [&](const char *name, const std::string &socket) {
        return dir_.write(name, "[cluster]\nname = c\n[control]\nsocket = " + socket + "\n");
    };
    const auto exit_code = [](const std::string &socket, const std::string &arguments) {
        const std::string line = "STARLING_SOCKET=" + socket + " " SL_CLI_PROGRAM " " + arguments;
        return WEXITSTATUS(system((line + " >/dev/null").c_str()));
    };
    const std::string good = config("good", path_), bad = config("bad", "/nonexistent");
    EXPECT_EQ(exit_code(path_, "members"), 0);
    EXPECT_EQ(exit_code("/nonexistent", "-c " + good + " members"), 0);
    EXPECT_EQ(exit_code("/nonexistent", "kv list -c " + good), 0);
    EXPECT_EQ(exit_code(path_, "members --config " + bad), 3);
    EXPECT_EQ(exit_code("", "--socket " + path_ + " members -c " + bad), 0);
    EXPECT_EQ(exit_code(path_, "members -c /nonexistent"), 2);
}

TEST_F(Cli, JsonOptionAppliesToErrors)
{
    EXPECT_EQ(run({"members", "--json"}), 3);
    expect_one_line_of_error();
    Json error = parse(err_);
    EXPECT_EQ(json_integer_value(json_object_get(error.get(), "schema")), 1);
    json_t *inner = json_object_get(error.get(), "error");
    EXPECT_EQ(text_of(inner, "command"), "members");
    EXPECT_EQ(json_integer_value(json_object_get(inner, "code")), 3);
    EXPECT_NE(text_of(inner, "text").find("no such socket"), std::string::npos);
    EXPECT_EQ(run({"members", "--frob\"nicate", "--json"}), 2);
    expect_one_line_of_error();
    EXPECT_NE(text_of(json_object_get(parse(err_).get(), "error"), "text")
                  .find("unexpected option '--frob\"nicate'"),
              std::string::npos);
}

TEST_F(Cli, AcceptsVersionCommandAndKvPut)
{
    EXPECT_EQ(run({"version"}), 0);
    EXPECT_EQ(out_, std::string("starling ") + sl_build_version + "\n");
    EXPECT_EQ(run({"kv", "put", "--help"}), 0);
    EXPECT_EQ(out_.find("Usage: starling kv set"), 0u) << out_;
}

TEST_F(Cli, UnknownCommandSuggestsAlternative)
{
    EXPECT_EQ(run({"mebmers"}), 2);
    EXPECT_NE(err_.find("unknown command 'mebmers' (did you mean 'members'?); "),
              std::string::npos);
    EXPECT_EQ(run({"status"}), 2);
    EXPECT_NE(err_.find("did you mean 'info'?"), std::string::npos) << err_;
    for (const char *name : {"vip", "groups", "tables", "failover", "leader"}) {
        EXPECT_EQ(run({name}), 2);
        EXPECT_NE(err_.find("did you mean 'group'?"), std::string::npos) << err_;
    }
    EXPECT_EQ(run({"revoke", "east"}), 2);
    EXPECT_NE(err_.find("did you mean 'policy revoke'?"), std::string::npos) << err_;
    EXPECT_EQ(run({"get", "load"}), 2);
    EXPECT_NE(err_.find("did you mean 'kv get'?"), std::string::npos) << err_;
    EXPECT_EQ(run({"kv"}), 2);
    EXPECT_NE(err_.find("expected a subcommand"), std::string::npos) << err_;
    EXPECT_EQ(run({"xyzzy"}), 2);
    EXPECT_EQ(err_.find("did you mean"), std::string::npos) << err_;
}

TEST_F(Cli, UnresponsiveDaemonTimesOut)
{
    struct sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    memcpy(address.sun_path, path_.c_str(), path_.size());
    int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ASSERT_EQ(bind(listener, (struct sockaddr *)&address, sizeof(address)), 0);
    ASSERT_EQ(listen(listener, 1), 0);
    for (const char *command : {"info", "members", "stats", "leave", "events"}) {
        EXPECT_EQ(run({"--timeout", "50ms", command}), 3);
        EXPECT_NE(err_.find("timed out; check whether"), std::string::npos) << err_;
        EXPECT_NE(err_.find("--timeout"), std::string::npos) << err_;
        expect_one_line_of_error();
    }
    close(listener);
}

TEST_F(Cli, PermissionErrorNamesSocketOwnerAndGroup)
{
    if (geteuid() != 0)
        GTEST_SKIP() << "only root can become another user";
    serve();
    ASSERT_EQ(chown(path_.c_str(), 0, 1), 0);
    ASSERT_EQ(chmod(dir_.path().c_str(), 0755), 0);
    const std::string as_nobody[] = {"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"};
    std::string command;
    for (const std::string &word : as_nobody)
        command += word + " ";
    auto run_as_nobody = [&] {
        FILE *pipe =
            popen((command + SL_CLI_PROGRAM " --socket " + path_ + " info 2>&1").c_str(), "r");
        std::string output = drain(dup(fileno(pipe)));
        return std::make_pair(output, WEXITSTATUS(pclose(pipe)));
    };
    auto [output, code] = run_as_nobody();
    EXPECT_EQ(code, 3) << output;
    EXPECT_NE(output.find("permission denied; run as user root or as a member of group daemon"),
              std::string::npos)
        << output;
    ASSERT_EQ(chmod(path_.c_str(), 0600), 0);
    EXPECT_NE(run_as_nobody().first.find("grant access with control.group"), std::string::npos);
    ASSERT_EQ(chmod(dir_.path().c_str(), 0700), 0);
    EXPECT_NE(run_as_nobody().first.find("permission denied on its directory"), std::string::npos);
}

TEST_F(Cli, HelpAndVersionFailOnFullDisk)
{
    for (const char *command : {"--help", "--version", "help", "members --help"}) {
        std::string line = std::string(SL_CLI_PROGRAM) + " " + command + " >/dev/full 2>&1";
        EXPECT_EQ(WEXITSTATUS(system(line.c_str())), 1) << command;
    }
}

TEST_F(Cli, OutputToFullDiskExitsWith1)
{
    serve();
    int full = open("/dev/full", O_WRONLY | O_CLOEXEC);
    ASSERT_GE(full, 0);
    pid_t child = fork();
    if (child == 0) {
        dup2(full, 1);
        dup2(full, 2);
        execl(SL_CLI_PROGRAM, SL_CLI_PROGRAM, "--socket", path_.c_str(), "info", nullptr);
        _exit(99);
    }
    int status = 0;
    waitpid(child, &status, 0);
    close(full);
    EXPECT_EQ(WEXITSTATUS(status), 1);
}

TEST_F(Cli, FullDiskStopsStreamingWithOneError)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.add_event(SL_EVENT_MEMBER_DEAD, "n1");
    fake_.kv.change(FakeKv::item("me", "load", 1));
    serve();
    for (std::string command :
         {"kv watch", "events --follow", "--json kv watch", "--json events --follow"}) {
        std::string line = "timeout 20 " SL_CLI_PROGRAM " --socket " + path_ + " " + command;
        FILE *err = popen((line + " 2>&1 >/dev/full").c_str(), "r");
        std::string output = drain(dup(fileno(err)));
        EXPECT_EQ(WEXITSTATUS(pclose(err)), 1) << command;
        EXPECT_NE(output.find("No space left on device"), std::string::npos) << command << output;
        EXPECT_EQ(std::count(output.begin(), output.end(), '\n'), 1) << output;
    }
}

} // namespace
