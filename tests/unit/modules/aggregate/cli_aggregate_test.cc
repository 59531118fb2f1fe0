// SPDX-License-Identifier: BSD-3-Clause
// `starling kv aggregate`.
#include <algorithm>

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
        fake_.aggregate_members = 5;
    }
};

TEST_F(CliAggregate, PrintsStatisticsOfAllPages)
{
    fake_.aggregate_values = {30, -50, 60, 10};
    serve();
    ASSERT_EQ(run({"kv", "aggregate", "load"}), 0) << err_;
    EXPECT_EQ(out_, "5 live members\n"
                    "  count    4\n"
                    "  sum      50\n"
                    "  mean     12.5\n"
                    "  min      -50\n"
                    "  p50      10\n"
                    "  p90      60\n"
                    "  p99      60\n"
                    "  max      60\n");
    ASSERT_EQ(run({"kv", "aggregate", "a\\xff", "--zone", "west", "--json"}), 0) << err_;
    Json all = parse(out_);
    EXPECT_EQ(json_real_value(json_object_get(all.get(), "mean")), 12.5);
    json_t *percentiles = json_object_get(all.get(), "percentiles");
    ASSERT_EQ(json_array_size(percentiles), 101u);
    EXPECT_EQ(json_integer_value(json_array_get(percentiles, 75)), 30);
    EXPECT_EQ(json_integer_value(json_array_get(percentiles, 76)), 60);
    server_.reset();
    EXPECT_EQ(fake_.aggregated, (std::vector<std::string>{"load@", "a\xff@west"}));
}

TEST_F(CliAggregate, PercentilesOrderValuesOfAllSignsAndMagnitudes)
{
    std::vector<int64_t> &values = fake_.aggregate_values;
    values = {INT64_MAX, INT64_MIN, 0, 0};
    for (uint64_t i = 1; values.size() < 100; i++)
        values.push_back((int64_t)(i * 0x9e3779b97f4a7c15) >> i % 64);
    fake_.aggregate_members = 100;
    serve();
    ASSERT_EQ(run({"kv", "aggregate", "load", "--json"}), 0) << err_;
    server_.reset();
    Json all = parse(out_);
    std::sort(values.begin(), values.end());
    const json_t *percentiles = json_object_get(all.get(), "percentiles");
    for (size_t percent = 1; percent <= 100; percent++)
        EXPECT_EQ(json_integer_value(json_array_get(percentiles, percent)), values[percent - 1]);
}

TEST_F(CliAggregate, SumIsExactDespiteIntermediateOverflow)
{
    fake_.aggregate_values = {INT64_MAX, INT64_MAX, INT64_MIN};
    serve();
    ASSERT_EQ(run({"kv", "aggregate", "load"}), 0) << err_;
    EXPECT_NE(out_.find("  sum      9223372036854775806\n"), std::string::npos) << out_;
}

TEST_F(CliAggregate, SumBeyond64BitsIsRounded)
{
    fake_.aggregate_values = {INT64_MIN, INT64_MIN};
    serve();
    ASSERT_EQ(run({"kv", "aggregate", "load"}), 0) << err_;
    EXPECT_NE(out_.find("  sum      -1.844674407e+19\n"), std::string::npos) << out_;
}

TEST_F(CliAggregate, FailsForMissingKey)
{
    serve();
    EXPECT_EQ(run({"kv", "aggregate", "load"}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("no live member has the key 'load'"), std::string::npos) << err_;
}

TEST_F(CliAggregate, FailsForNonIntegerValues)
{
    fake_.aggregate_non_integers = 2;
    serve();
    EXPECT_EQ(run({"kv", "aggregate", "load"}), 1);
    EXPECT_NE(err_.find("'load' has only non-integer values"), std::string::npos) << err_;
}

TEST_F(CliAggregate, FailsForZoneWithoutLiveMembers)
{
    fake_.aggregate_members = 0;
    serve();
    EXPECT_EQ(run({"kv", "aggregate", "load", "--zone", "west"}), 1);
    EXPECT_NE(err_.find("zone 'west' has no live members"), std::string::npos) << err_;
}

TEST_F(CliAggregate, InvalidArgumentsAreRejectedLocally)
{
    serve();
    const std::pair<std::vector<std::string>, std::string> wrong[] = {
        {{"kv", "aggregate"}, "missing key"},
        {{"kv", "aggregate", "a", "b"}, "unexpected argument 'b'"},
        {{"kv", "aggregate", "a", "--zone", ""}, "invalid zone name"},
    };
    for (const auto &[arguments, complaint] : wrong) {
        EXPECT_EQ(run(arguments), 2);
        expect_one_line_of_error();
        EXPECT_NE(err_.find(complaint), std::string::npos) << err_;
    }
    server_.reset();
    EXPECT_TRUE(fake_.aggregated.empty());
}

} // namespace
