/* SPDX-License-Identifier: BSD-3-Clause */
/* Smoke tests of starling-bench and its option validation. */
#include <arpa/inet.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <string>

#include "bench/rate/sums.h"
#include "tests/dpdk/bench_fixture.h"

namespace
{
using namespace bench_test;

class BenchCase : public testing::TestWithParam<const char *>
{
};

TEST_P(BenchCase, RunsWithoutDrops)
{
    Outcome run = bench(std::string("packet --repetitions 1 --case ") + GetParam() + QUICK);
    EXPECT_EQ(run.code, 0) << run.output;
    EXPECT_TRUE(has(run, "\"drops\":0,")) << run.output;
    EXPECT_TRUE(has(run, std::string("\"case\":\"") + GetParam() + "\"")) << run.output;
}

INSTANTIATE_TEST_SUITE_P(All, BenchCase,
                         testing::Values("ping-ack", "stale-updates", "new-updates", "state-stale",
                                         "state-new", "sync", "mixed"),
                         [](const auto &info) {
                             std::string name;
                             for (const char *c = info.param; *c != '\0'; c++)
                                 if (*c != '-')
                                     name.push_back(*c);
                             return name;
                         });

TEST(Bench, SlowWorkloadIsNotPrintedAsFractionOfMpps)
{
    Outcome run = bench("packet --repetitions 1 --case new-updates --no-huge --members 1000 "
                        "--in-flight 64 --trial-time 20ms");
    const size_t row = run.output.find("\n  starling ");
    ASSERT_NE(row, std::string::npos) << run.output;
    double rate = 0;
    ASSERT_EQ(sscanf(run.output.c_str() + row, " starling %*f %lf", &rate), 1);
    EXPECT_TRUE(rate >= 1 || has(run, "kpps  [min")) << run.output;
}

TEST(Bench, OutputErrorExitsWith1)
{
    for (const char *what : {"--version", "packet --help",
                             "packet --repetitions 1 --case ping-ack --no-huge "
                             "--members 1000 --in-flight 64 --trial-time 20ms"}) {
        Outcome run = bench(std::string(what) + " 2>&1 >/dev/full #");
        EXPECT_EQ(run.code, 1) << what << run.output;
        EXPECT_TRUE(has(run, "cannot write to standard output")) << run.output;
    }
}

/* If the table exceeds the caches, a burst's members are prefetched. */
TEST(Bench, LargeTableRunsWithoutDrops)
{
    Outcome run = bench("packet --repetitions 1 --no-huge --members 100000 --in-flight 64 "
                        "--trial-time 20ms --json");
    EXPECT_EQ(run.code, 0) << run.output;
    EXPECT_TRUE(has(run, "\"drops\":0,")) << run.output;
}

TEST(Bench, Ipv6WithGivenFrameSizeRunsWithoutDrops)
{
    for (const std::string bytes : {"512", "1518"}) {
        Outcome run = bench("packet --repetitions 1 --ipv6 --frame-bytes " + bytes + QUICK);
        EXPECT_EQ(run.code, 0) << run.output;
        EXPECT_TRUE(has(run, "\"frame_bytes\":" + bytes + ",")) << run.output;
        EXPECT_TRUE(has(run, "\"drops\":0,")) << run.output;
    }
}

TEST(Bench, PingsFilledWithRecordsTakePredictedFastPath)
{
    Outcome run = bench("packet --repetitions 1 --fill" + QUICK);
    EXPECT_EQ(run.code, 0) << run.output;
    EXPECT_GT(number(run, "records_per_frame"), 30) << run.output;
    EXPECT_GT(number(run, "predicted_share"), 0.5) << "all but the first burst; " << run.output;
}

TEST(Bench, PairsOptionIsAcceptedOnlyForPingAckCase)
{
    Outcome run = bench("packet --case stale-updates --pairs");
    EXPECT_EQ(run.code, 2);
    EXPECT_TRUE(has(run, "expected --case ping-ack")) << run.output;
}

TEST(Bench, EncryptsUnlessCipherSuiteIsNone)
{
    for (const char *more : {"", " --pairs"}) {
        Outcome run = bench("packet --repetitions 1" + QUICK + more);
        EXPECT_TRUE(has(run, "\"suite\":\"AES-128-GCM\"")) << run.output;
        EXPECT_EQ(number(run, "drops"), 0) << run.output;
    }
    for (const char *more : {"", " --ipv6"}) {
        Outcome run = bench("packet --repetitions 1 --cipher none" + QUICK + more);
        EXPECT_TRUE(has(run, "\"suite\":\"none\"")) << run.output;
        EXPECT_GT(number(run, "ratio_to_baseline"), 0) << run.output;
        EXPECT_EQ(number(run, "drops"), 0) << run.output;
    }
}

TEST(Bench, ComparesEncryptedAndPlaintextInOneRun)
{
    Outcome run = bench("encrypted --repetitions 1" + QUICK);
    EXPECT_EQ(number(run, "drops"), 0) << run.output;
    EXPECT_NEAR(number(run, "time_over_clear") * number(run, "mpps") / number(run, "clear_mpps"), 1,
                0.001)
        << run.output;
    EXPECT_EQ(bench("encrypted --cipher none").code, 2);
}

TEST(Bench, SvgIncludesBaselineAndHostDetails)
{
    const std::string path = testing::TempDir() + std::to_string(getpid()) + ".svg";
    Outcome run = bench("packet --repetitions 1 --svg " + path + QUICK);
    const std::string picture = contents(path);
    unlink(path.c_str());
    ASSERT_EQ(run.code, 0) << run.output;
    for (const char *text : {"Starling: NDR", "baseline: NDR", "offered, Mpps", "Starling at",
                             "baseline at", "99.99", "trials of 20 ms", " bytes", "CPUs", "</svg>"})
        EXPECT_NE(picture.find(text), std::string::npos) << text;
}

TEST(Bench, InvalidOutputFileFailsBeforeRun)
{
    for (const char *options : {"--svg /nowhere/a.svg", "--hdr a.txt", "--hdr /nowhere/a.hlog"})
        EXPECT_EQ(bench(std::string("packet ") + options).code, 2) << options;
    EXPECT_TRUE(has(shell("PATH=/nowhere " SL_BENCH_PROGRAM " packet --svg a.svg"), "gnuplot-nox"));
}

/* RFC 1071, word by word. */
uint16_t plain_sum(const uint8_t *at, uint32_t bytes)
{
    uint32_t sum = 0;
    for (uint32_t i = 0; i < bytes; i++)
        sum += (uint32_t)at[i] << (i % 2 == 0 ? 8 : 0);
    while (sum > 0xffff)
        sum = (sum >> 16) + (sum & 0xffff);
    return htons((uint16_t)sum);
}

TEST(Bench, VectorizedChecksumMatchesRfc1071)
{
    uint8_t bytes[2048];
    for (uint32_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(i % 7 == 0 ? 0xff : i * 151 >> 3);
    for (uint32_t length = 0; length <= 1500; length++) {
        const struct bench_span spans[2] = {{bytes + 32, length}, {bytes + 45, length}};
        for (bench_sums_fn add : {bench_checksum_generic, bench_checksum_select()}) {
            uint64_t sums[2];
            add(spans, 2, sums);
            for (int i = 0; i < 2; i++)
                ASSERT_EQ(bench_checksum_fold(sums[i]), plain_sum(spans[i].at, length)) << length;
        }
    }
}

TEST(Bench, InvalidValueErrorShowsRange)
{
    Outcome run = bench("packet --members 5");
    EXPECT_EQ(run.code, 2);
    EXPECT_TRUE(has(run, "--members 5: expected")) << run.output;
    EXPECT_TRUE(has(run, "from 1000 to 1000000")) << run.output;
}

TEST(Bench, UndersizedFrameErrorShowsMinimum)
{
    Outcome run = bench("packet --frame-bytes 64");
    EXPECT_EQ(run.code, 2);
    EXPECT_TRUE(has(run, "takes 142 bytes or more")) << run.output;
}

TEST(Bench, UnknownOptionIsRejectedWithPointerToHelp)
{
    Outcome run = bench("packet --bogus");
    EXPECT_EQ(run.code, 2);
    EXPECT_TRUE(has(run, "--bogus: no such option")) << run.output;
    EXPECT_TRUE(has(run, "see --help")) << run.output;
}

TEST(Bench, CompareIncludesBaselineAndKernelSocket)
{
    Outcome run =
        bench("compare --no-huge --members 1000 --trial-time 20ms --repetitions 1 --json");
    EXPECT_EQ(run.code, 0) << run.output;
    EXPECT_TRUE(has(run, "{\"system\":\"kernel_udp\",\"acks_per_s\":")) << run.output;
    EXPECT_TRUE(has(run, "\"sealed\":true")) << run.output;
    EXPECT_TRUE(has(run, "{\"system\":\"starling_udp\",")) << run.output;
    EXPECT_TRUE(has(run, "\"ratios\":{\"baseline\":")) << run.output;
    EXPECT_EQ(has(run, "\"memberlist\":"), SL_BENCH_HAS_MEMBERLIST == 1) << run.output;
}

TEST(Bench, CompareFailsIfMemberlistDoesNotReply)
{
    /* The fake memberlist reports the discard port as its own, and no CPU time. */
    const Outcome run = shell(R"sh((
        dir=$(mktemp -d) && trap 'rm -r "$dir"' EXIT && mkdir -p "$dir/bench/rate" || exit 2
        fake=$dir/bench/rate/starling-bench-memberlist
        printf '#!/bin/sh\necho 9\nwhile read line; do echo 0; done\n' >"$fake"
        chmod +x "$fake"
        cp )sh" SL_BENCH_PROGRAM R"sh( "$dir"
        "$dir/starling-bench" compare --no-huge --members 1000 --trial-time 20ms --repetitions 1
    ))sh");
    EXPECT_EQ(run.code, 1) << run.output;
    EXPECT_TRUE(has(run, "trial failed")) << run.output;
}

/* The benchmark asserts that each responder gets its senders in the requested order. */
TEST(Bench, RandomOrderAlsoAppliesToUnencryptedNode)
{
    const Outcome run = bench("encrypted --random-order --repetitions 1" + QUICK);
    EXPECT_EQ(run.code, 0) << run.output;
    EXPECT_TRUE(has(run, "\"clear_mpps\":")) << run.output;
}

TEST(Bench, HelpWorksAfterOtherOptions)
{
    Outcome run = bench("packet --members 1000 --help");
    EXPECT_EQ(run.code, 0);
    EXPECT_TRUE(has(run, "usage: starling-bench packet")) << run.output;
}
} // namespace
