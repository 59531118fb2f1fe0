// SPDX-License-Identifier: BSD-3-Clause
// `starling reload`
#include "tests/unit/cli/cli_fixture.h"

namespace
{

using namespace cli_test;

class CliReload : public Cli
{
};

TEST_F(CliReload, ListsAppliedOptionsAndThoseNeedingRestart)
{
    snprintf(fake_.reloaded.waiting, sizeof(fake_.reloaded.waiting), "node.name, port.mtu");
    serve();
    ASSERT_EQ(run({"reload"}), 0) << err_;
    EXPECT_EQ(out_, "applied:         nothing\n"
                    "needs a restart: node.name, port.mtu\n");
    ASSERT_EQ(run({"reload", "--json"}), 0) << err_;
    Json whole = parse(out_);
    EXPECT_EQ(json_array_size(json_object_get(whole.get(), "applied")), 0u);
    const json_t *waiting = json_object_get(whole.get(), "needs_restart");
    ASSERT_EQ(json_array_size(waiting), 2u);
    EXPECT_STREQ(json_string_value(json_array_get(waiting, 1)), "port.mtu");
}

TEST_F(CliReload, InvalidFileFailsWithReason)
{
    snprintf(fake_.reloaded.error, sizeof(fake_.reloaded.error), "/conf:7: no such key");
    serve();
    EXPECT_EQ(run({"reload"}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("/conf:7: no such key"), std::string::npos) << err_;
}

TEST_F(CliReload, InvalidFileIsLoggedAsFailure)
{
    snprintf(fake_.reloaded.error, sizeof(fake_.reloaded.error), "/conf:7: no such key");
    serve();
    testing::internal::CaptureStderr();
    run({"reload"});
    server_.reset();
    std::string output = testing::internal::GetCapturedStderr();
    EXPECT_NE(output.find("control socket: reload by uid"), std::string::npos) << output;
    EXPECT_NE(output.find(": /conf:7: no such key\n"), std::string::npos) << output;
}

TEST_F(CliReload, FailsIfReloadIsInProgress)
{
    fake_.reload_status = -EINPROGRESS;
    serve();
    EXPECT_EQ(run({"reload"}), 1);
    EXPECT_NE(err_.find("try again"), std::string::npos) << err_;
}

} // namespace
