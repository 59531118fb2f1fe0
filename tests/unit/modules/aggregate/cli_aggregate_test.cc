// SPDX-License-Identifier: BSD-3-Clause
// `starling kv aggregate`.
#include "tests/unit/cli/cli_fixture.h"

namespace
{

using namespace cli_test;

class CliAggregate : public Cli
{
  protected:
    void SetUp() override
    {
        Cli::SetUp();
        fake_.add_originator("me");
        fake_.aggregate.member_count = 5;
        fake_.aggregate.sample_count = 5;
        fake_.aggregate.count = 4;
        fake_.aggregate.sum = 50;
        fake_.aggregate.mean = 12.5;
        for (int p = 0; p <= 100; p++)
            fake_.aggregate.percentiles[p] = 2 * p - 50;
    }
};

TEST_F(CliAggregate, ExactResultHasNoErrorMargins)
{
    serve();
    ASSERT_EQ(run({"kv", "aggregate", "load", "--wait", "60s"}), 0) << err_;
    EXPECT_EQ(out_, "5 live members, 5 sampled\n"
                    "  count    4\n"
                    "  sum      50\n"
                    "  mean     12.5\n"
                    "  min      -50\n"
                    "  p50      50\n"
                    "  p90      130\n"
                    "  p99      148\n"
                    "  max      150\n");
    ASSERT_EQ(run({"kv", "aggregate", "load", "--zone", "west", "--json"}), 0) << err_;
    Json all = parse(out_);
    EXPECT_EQ(json_real_value(json_object_get(all.get(), "mean")), 12.5);
    json_t *percentiles = json_object_get(all.get(), "percentiles");
    ASSERT_EQ(json_array_size(percentiles), 101u);
    EXPECT_EQ(json_integer_value(json_array_get(percentiles, 99)), 148);
    server_.reset();
    EXPECT_EQ(fake_.requested, (std::vector<std::string>{"load", "load"}));
    EXPECT_EQ(fake_.read, (std::vector<std::string>{"load@", "load@west"}));
}

TEST_F(CliAggregate, SampledResultShowsErrorMarginsAfterWait)
{
    fake_.aggregate.member_count = 5000;
    fake_.aggregate.sum_error = 7.25;
    serve();
    ASSERT_EQ(run({"kv", "aggregate", "load", "--wait", "250ms"}), 0) << err_;
    EXPECT_NE(out_.find("  sum      50 +- 7.2\n"), std::string::npos) << out_;
    server_.reset();
    EXPECT_EQ(fake_.read.size(), 4u) << "more samples may come in this time";
}

TEST_F(CliAggregate, FailsWithoutSamples)
{
    fake_.aggregate = {};
    serve();
    EXPECT_EQ(run({"kv", "aggregate", "load", "--wait", "1ms"}), 1);
    EXPECT_EQ(err_, "starling kv aggregate: no samples received\n");
    EXPECT_EQ(run({"kv", "aggregate", "load", "--wait", "1ms", "--zone", "west"}), 1);
    EXPECT_NE(err_.find("does the zone have live members?"), std::string::npos) << err_;
}

TEST_F(CliAggregate, DistinguishesNonIntegerFromMissingKey)
{
    fake_.aggregate.count = 0;
    fake_.kv.change(FakeKv::item("me", "load", "0.75"));
    fake_.kv.change(FakeKv::item("me", "load/1m", 3));
    struct sl_kv_item orphan = FakeKv::item("other", "depth", 7);
    orphan.is_orphan = true;
    fake_.kv.change(orphan);
    fake_.kv.change(FakeKv::item("me", "elsewhere", 7));
    serve();
    EXPECT_EQ(run({"kv", "aggregate", "load"}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("'load' has the non-integer value '0.75' on me; scale fractions"),
              std::string::npos)
        << err_;
    for (const char *key : {"loads", "depth"}) {
        EXPECT_EQ(run({"kv", "aggregate", key}), 1);
        expect_one_line_of_error();
        EXPECT_NE(err_.find(std::string("no live member has the key '") + key + "'"),
                  std::string::npos)
            << err_;
    }
    EXPECT_EQ(run({"kv", "aggregate", "elsewhere", "--zone", "west"}), 0) << err_;
    EXPECT_EQ(out_, "5 live members, 5 sampled\n  count    0\n");
}

TEST_F(CliAggregate, InvalidArgumentsAreRejectedLocally)
{
    serve();
    const std::pair<std::vector<std::string>, std::string> wrong[] = {
        {{"kv", "aggregate"}, "missing key"},
        {{"kv", "aggregate", "a", "b"}, "unexpected argument 'b'"},
        {{"kv", "aggregate", std::string(SL_AGGREGATE_KEY_BYTES_MAX + 1, 'k')},
         "the limit is 49 bytes"},
        {{"kv", "aggregate", "a", "--zone", ""}, "invalid zone name"},
        {{"kv", "aggregate", "a", "--wait", "2m"}, "expected a positive duration of up to 1m"},
    };
    for (const auto &[arguments, complaint] : wrong) {
        EXPECT_EQ(run(arguments), 2);
        expect_one_line_of_error();
        EXPECT_NE(err_.find(complaint), std::string::npos) << err_;
    }
    server_.reset();
    EXPECT_TRUE(fake_.requested.empty());
}

} // namespace
