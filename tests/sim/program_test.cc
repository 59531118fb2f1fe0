// SPDX-License-Identifier: BSD-3-Clause
// The starling-sim command line.
#include <gtest/gtest.h>
#include <jansson.h>
#include <netinet/ip.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "bench/sim/network/directory.h"
#include "tests/sim/test_paths.h"

namespace
{

const char *const kGood = "nodes 40\nstart formed\nloss 3%\nduplicate 2%\nrun 12s\n"
                          "at 1s crash n5\nat 2s pause 10% for 300ms\nat 5s restart n5\n"
                          "expect false_dead == 0\n";

class Program : public ::testing::Test
{
  protected:
    void SetUp() override
    {
        path = testing::TempDir() + "sim-" + std::to_string(getpid()) + ".scenario";
        write(kGood);
    }
    void TearDown() override
    {
        unlink(path.c_str());
    }
    void write(const std::string &text)
    {
        std::ofstream(path) << text;
    }
    // Run a program and return its exit status. Store its stdout and stderr in `output`.
    int run(const std::string &program, const std::string &arguments)
    {
        output.clear();
        FILE *pipe = popen((program + " " + arguments + " 2>&1").c_str(), "r");
        char bytes[4096];
        for (size_t n; (n = fread(bytes, 1, sizeof(bytes), pipe)) > 0;)
            output.append(bytes, n);
        int status = pclose(pipe);
        return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    }
    std::string path, output;
};

TEST_F(Program, RefusesAScenarioThatCannotFitInMemory)
{
    write("nodes 16000\nstart formed\nrun 2s\nat 1s set all record*500\n");
    EXPECT_EQ(run(SL_SIM_PROGRAM, "run " + path), 2);
    EXPECT_NE(output.find("nodes need an estimated"), std::string::npos) << output;
}

TEST_F(Program, TextOmitsUnmeasuredMetricsAndShowsMicroseconds)
{
    write("nodes 2\nrtt 100us\nprofile lan\nstart formed\nrun 3s\nat 1s set n1 key\n");
    ASSERT_EQ(run(SL_SIM_PROGRAM, "run " + path), 0) << output;
    EXPECT_NE(output.find("  state_age_max "), std::string::npos) << output;
    EXPECT_EQ(output.find(" 0.000 s"), std::string::npos) << output;
    EXPECT_EQ(output.find("failovers"), std::string::npos) << output;
}

TEST_F(Program, JsonHasEveryExpectationAndMetric)
{
    ASSERT_EQ(run(SL_SIM_PROGRAM, "run " + path + " --json"), 0) << output;
    json_t *all = json_loads(output.c_str(), 0, nullptr);
    ASSERT_NE(all, nullptr) << output;
    EXPECT_TRUE(json_is_true(json_object_get(all, "ok")));
    EXPECT_EQ(json_integer_value(json_object_get(all, "seed")), 1);
    json_t *expectation = json_array_get(json_object_get(all, "expectations"), 0);
    EXPECT_STREQ(json_string_value(json_object_get(expectation, "text")), "expect false_dead == 0");
    EXPECT_EQ(json_integer_value(json_object_get(expectation, "line")), 9);
    EXPECT_TRUE(json_is_true(json_object_get(expectation, "ok")));
    EXPECT_EQ(json_integer_value(json_object_get(expectation, "measured")), 0);
    EXPECT_EQ(json_integer_value(json_object_get(json_object_get(all, "metrics"), "nodes_up")), 40);
    json_decref(all);
}

TEST_F(Program, JsonListsLatencySamplesUsedForPercentile)
{
    write("nodes 20\nstart formed\nrun 8s\nat 1s crash n4-n6\nexpect dead n4-n6 at 99% p50 within "
          "5s\n");
    ASSERT_EQ(run(SL_SIM_PROGRAM, "run " + path + " --json"), 0) << output;
    json_t *all = json_loads(output.c_str(), 0, nullptr);
    json_t *expectation = json_array_get(json_object_get(all, "expectations"), 0);
    json_t *latencies = json_object_get(expectation, "latencies_ns");
    EXPECT_EQ(json_integer_value(json_object_get(expectation, "percentile")), 50);
    EXPECT_EQ(json_integer_value(json_object_get(expectation, "within_ns")), 5000000000);
    std::vector<json_int_t> values;
    for (size_t i = 0; i < json_array_size(latencies); i++)
        values.push_back(json_integer_value(json_array_get(latencies, i)));
    std::sort(values.begin(), values.end());
    ASSERT_EQ(values.size(), 3u);
    EXPECT_EQ(values[1], json_integer_value(json_object_get(expectation, "measured")));
    json_decref(all);
}

TEST_F(Program, OutputErrorExitsWith1)
{
    for (std::string what : {"run " + path, std::string("swarm --seeds 1"),
                             std::string("--version"), std::string("swarm --help")}) {
        EXPECT_EQ(run(SL_SIM_PROGRAM, what + " 2>&1 >/dev/full #"), 1) << what;
        EXPECT_NE(output.find("cannot write to standard output"), std::string::npos) << output;
        EXPECT_EQ(
            run("bash -c 'exec 3> >(exec true); wait $!; exec \"$@\" >&3' bash " SL_SIM_PROGRAM,
                what),
            1)
            << what;
        EXPECT_NE(output.find("cannot write to standard output"), std::string::npos) << output;
    }
}

TEST_F(Program, FailedExpectationExitsWith1)
{
    write("nodes 20\nstart formed\nrun 1s\nexpect nodes_up == 21\n");
    EXPECT_EQ(run(SL_SIM_PROGRAM, "run " + path), 1);
    EXPECT_NE(output.find("FAILED line 4: expect nodes_up == 21: 20\n"), std::string::npos)
        << output;
}

TEST_F(Program, InvalidScenarioExitsWith2)
{
    write("nodes 20\nrun fast\n");
    EXPECT_EQ(run(SL_SIM_PROGRAM, "run " + path), 2);
    EXPECT_EQ(output, path + ":2: invalid duration 'fast'; expected a whole number and its unit "
                             "(us, ms, s, m, h), such as 200ms\n");
    EXPECT_EQ(run(SL_SIM_PROGRAM, "run /"), 2);
    EXPECT_TRUE(output.starts_with("/: is a directory; ")) << output;
    write(kGood + std::string(1 << 20, '\n') + "crash");
    EXPECT_EQ(run(SL_SIM_PROGRAM, "run " + path), 2) << "and not without its end";
    EXPECT_EQ(output,
              path + ": the file exceeds the limit of 1048576 bytes; expected a scenario file\n");
}

TEST_F(Program, UsageErrorIsOneLine)
{
    const std::pair<std::string, std::string> wrong[] = {
        {"walk", "walk"},
        {"run", "no scenario file"},
        {"run " + path + " --seed x", "--seed"},
        {"run " + path + " --sede 3", "--sede"},
        {"run " + path + " more", "more"},
        {"plot", "no scenario file"},
        {"plot " + path + " --json", "--json"},
        {"plot " + path + " --out", "--out"},
        {"swarm --duration 5", "a duration from 1s to 1000h"},
        {"swarm --duration 999ms", "a duration from 1s to 1000h"},
        {"swarm", "--duration TIME or --seeds N"},
        {"swarm --duration 1s --seeds 2", "--duration TIME or --seeds N"},
        {"swarm --secs 3", "--secs"},
        {"swarm --seeds 1 --out /nonexistent", "--out /nonexistent"},
    };
    for (auto &[arguments, named] : wrong) {
        EXPECT_EQ(run(SL_SIM_PROGRAM, arguments), 2) << arguments;
        EXPECT_NE(output.find(named), std::string::npos) << output;
        EXPECT_EQ(output.find("starling-sim"), 0u) << output;
        EXPECT_EQ(std::count(output.begin(), output.end(), '\n'), 1) << output;
    }
}

TEST_F(Program, EveryCommandPrintsHelp)
{
    for (const char *command : {"", "run ", "plot ", "swarm "}) {
        for (const char *flag : {"--help", "-h"}) {
            EXPECT_EQ(run(SL_SIM_PROGRAM, std::string(command) + flag), 0) << output;
            EXPECT_EQ(output.find("usage: starling-sim"), 0u) << output;
        }
    }
}

TEST_F(Program, PrintsVersion)
{
    EXPECT_EQ(run(SL_SIM_PROGRAM, "--version"), 0);
    EXPECT_EQ(output.find("starling-sim "), 0u) << output;
}

TEST_F(Program, ScenarioWithoutRunningNodesExitsWith2)
{
    write("nodes 20\nrun 1s\nexpect false_dead == 0\n");
    EXPECT_EQ(run(SL_SIM_PROGRAM, "run " + path), 2);
    EXPECT_EQ(output,
              path + ": no node is ever started, expected 'start formed', or 'join' somewhere\n");
}

TEST_F(Program, UnfinishedJoinIsReportedAsNever)
{
    write("nodes 5\nstart formed n1-n4\nrun 2s\npartition n5\nat 1s join n5\n");
    EXPECT_EQ(run(SL_SIM_PROGRAM, "run " + path + " --json"), 0);
    json_t *all = json_loads(output.c_str(), 0, nullptr);
    json_t *metrics = json_object_get(all, "metrics");
    EXPECT_TRUE(json_is_null(json_object_get(metrics, "join_max"))) << output;
    EXPECT_EQ(json_integer_value(json_object_get(metrics, "detect_max")), 0) << "nobody crashed";
    json_decref(all);
    EXPECT_EQ(run(SL_SIM_PROGRAM, "run " + path), 0);
    std::string line = output.substr(output.find("  join_max "));
    EXPECT_LT(line.find(" never "), line.find('\n')) << output;
}

// An engine takes all its memory from its arena when it is created.
TEST_F(Program, TheLibraryCallsNoAllocator)
{
#ifdef SL_LIBRARY
    ASSERT_EQ(run("nm", std::string("-u ") + SL_LIBRARY), 0) << output;
    ASSERT_NE(output.find(" memcpy\n"), std::string::npos);
    for (const char *allocator : {"malloc", "calloc", "realloc", "aligned_alloc", "mmap", "sbrk"})
        EXPECT_EQ(output.find(std::string(" ") + allocator + "\n"), std::string::npos) << allocator;
#else
    GTEST_SKIP() << "needs a build without sanitizers";
#endif
}

// scripts/test --long runs each seed separately, so the reports must contain enough to pool them.
TEST_F(Program, ScriptPoolsResultsOfSeveralSeeds)
{
    write("nodes 40\nprofile lan\nstart formed\nloss 5%\nrun 8s\nat 1s crash n5-n8\n"
          "expect dead crashed at 99% p50 within 5s\nexpect dead crashed at 100% within 1ms\n"
          "expect resurrection_chances == 12\nexpect resurrection_chances >= 13\n"
          "expect nodes_up == 36\nexpect nodes_up >= 37\nexpect probes <= 1\n"
          "expect views equal at 100% within 4s\nexpect disseminated n7 at 99% within 1s\n"
          "expect revived n9 within 1s\nexpect dead_seen of n5 >= 100\n"
          "expect flaps of n9 <= 0\nexpect views equal at 99% at 1100ms\n");
    std::string files;
    for (int seed = 1; seed <= 3; seed++) {
        files += " " + path + "-" + std::to_string(seed);
        run(SL_SIM_PROGRAM, "run " + path + " --json --seed " + std::to_string(seed) + " >" +
                                files.substr(files.rfind(' ')));
    }
    const char *script =
        "import json, sys; sys.dont_write_bytecode = True; sys.path.insert(0, sys.argv[1]); "
        "from long_report import aggregate; "
        "runs = [json.load(open(name))['expectations'] for name in sys.argv[2:]]; "
        "print(''.join('ny'[aggregate(list(each))[1]] for each in zip(*runs)))";
    EXPECT_EQ(run("python3", std::string("-c \"") + script + "\" " + SL_SCENARIOS +
                                 "/../../../scripts/dev" + files),
              0);
    EXPECT_EQ(output, "ynynynnynyyyn\n");
    run("rm", files);
}

TEST_F(Program, SwarmPrintsJsonSummary)
{
    run(SL_SIM_PROGRAM, "swarm --seeds 3 --seed 5 --json --out " + testing::TempDir());
    json_t *all = json_loads(output.substr(output.find("{\"")).c_str(), 0, nullptr);
    ASSERT_NE(all, nullptr) << output;
    EXPECT_EQ(json_integer_value(json_object_get(all, "seeds")), 3);
    EXPECT_EQ(json_integer_value(json_object_get(all, "first_seed")), 5);
    EXPECT_GT(json_integer_value(json_object_get(all, "events")), 0);
    EXPECT_EQ(json_integer_value(json_object_get(json_object_get(all, "verb_seeds"), "loss")), 3);
    json_decref(all);
}

TEST_F(Program, InterruptedSwarmPrintsSummary)
{
    int ends[2];
    ASSERT_EQ(pipe(ends), 0);
    pid_t child = fork();
    if (child == 0) {
        dup2(ends[1], STDOUT_FILENO);
        dup2(ends[1], STDERR_FILENO);
        close(ends[0]);
        execl(SL_SIM_PROGRAM, "starling-sim", "swarm", "--duration", "1h", "--out",
              testing::TempDir().c_str(), nullptr);
        _exit(127);
    }
    close(ends[1]);
    FILE *out = fdopen(ends[0], "r");
    char line[512] = "";
    ASSERT_NE(fgets(line, sizeof(line), out), nullptr);
    EXPECT_EQ(std::string(line), "swarm: from seed 1; Ctrl-C stops and prints the results\n");
    kill(child, SIGTERM);
    while (fgets(line, sizeof(line), out) != nullptr)
        output += line;
    fclose(out);
    int status;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    EXPECT_TRUE(WIFEXITED(status));
    EXPECT_NE(output.find("swarm: "), std::string::npos) << output;
}

TEST_F(Program, CaptureIncludesLateJoiningNode)
{
    const std::string capture = path + ".pcap";
    write("nodes 5\nrun 2s\nat 1s join 5 nodes\n");
    EXPECT_EQ(run(SL_SIM_PROGRAM, "run " + path + " --capture " + capture), 0) << output;
    std::ifstream file(capture, std::ios::binary);
    uint32_t header[6] = {};
    file.read(reinterpret_cast<char *>(header), sizeof(header));
    EXPECT_EQ(header[0], 0xa1b23c4d) << "pcap with nanoseconds";
    std::set<uint32_t> senders, receivers;
    while (file.peek() != EOF) {
        struct {
            uint32_t s, ns, kept_bytes, bytes;
            iphdr ip;
        } packet;
        ASSERT_TRUE(file.read(reinterpret_cast<char *>(&packet), sizeof(packet)));
        EXPECT_GE(packet.s, 1u) << "before the node has started";
        ASSERT_GT(packet.kept_bytes, 28u) << "no payload";
        EXPECT_EQ(ntohs(packet.ip.tot_len), packet.kept_bytes);
        const std::streamsize rest_bytes = ntohs(packet.ip.tot_len) - std::streamsize{20};
        ASSERT_EQ(file.ignore(rest_bytes).gcount(), rest_bytes);
        senders.insert(packet.ip.saddr);
        receivers.insert(packet.ip.daddr);
    }
    const sl_endpoint last = sim_make_endpoint(4, 0);
    uint32_t last_ip;
    memcpy(&last_ip, last.ip + 12, sizeof(last_ip));
    EXPECT_EQ(receivers, std::set<uint32_t>{last_ip});
    EXPECT_GT(senders.size(), 1u) << "only its seed";
    unlink(capture.c_str());
}

TEST_F(Program, PlotWritesSvgNamedAfterScenario)
{
    if (run("gnuplot", "--version") != 0)
        GTEST_SKIP() << "gnuplot is not installed";
    std::string svg = path.substr(0, path.find(".scenario")) + "-convergence.svg";
    ASSERT_EQ(run(SL_SIM_PROGRAM, "plot " + path + " --out " + testing::TempDir()), 0) << output;
    EXPECT_NE(output.find("-convergence.svg\n"), std::string::npos) << output;
    EXPECT_NE(output.find("-detection.svg\n"), std::string::npos) << output;
    std::ifstream file(svg);
    std::string text((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
    EXPECT_NE(text.find("nodes that know of a death"), std::string::npos);
    EXPECT_NE(text.find("time since the event (s)"), std::string::npos);
    unlink(svg.c_str());
    unlink((path.substr(0, path.find(".scenario")) + "-detection.svg").c_str());
}

TEST_F(Program, PlotReportsMissingGnuplot)
{
    char directory[] = "/tmp/starling-test-XXXXXX";
    ASSERT_NE(mkdtemp(directory), nullptr);
    std::string environment = "PATH=/nonexistent TMPDIR=" + std::string(directory) + " ";
    EXPECT_EQ(run(environment + SL_SIM_PROGRAM, "plot " + path + " --out /tmp"), 1);
    EXPECT_EQ(rmdir(directory), 0) << "and leaves nothing behind";
    EXPECT_NE(output.find("gnuplot is not installed; scripts/install-deps --pictures installs it"),
              std::string::npos)
        << output;
}

} // namespace
