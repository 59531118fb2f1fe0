// SPDX-License-Identifier: BSD-3-Clause
// `starling cert`: from nothing to a node's certificate.
#include "tests/unit/cli/cli_fixture.h"

namespace
{

using namespace cli_test;

class CliCert : public Cli
{
  protected:
    // Run `starling cert` with --json. Returns the parsed output, or null if it is expected to
    // fail.
    Json cert(std::vector<std::string> arguments, int code = 0)
    {
        arguments.insert(arguments.begin(), {"--json", "cert"});
        EXPECT_EQ(run(arguments), code) << err_;
        return code == 0 ? parse(out_) : Json(nullptr, json_decref);
    }
};

TEST_F(CliCert, AuthoritySignsMemberKey)
{
    std::string ca = dir_.file("ca"), key = dir_.file("key"), certificate = dir_.file("cert");
    dir_.file("ca.pub");
    cert({"init-authority", ca});
    Json made = cert({"keygen", key});
    std::string public_key = text_of(made.get(), "key");
    EXPECT_EQ(public_key.size(), 64u);
    EXPECT_EQ(text_of(cert({"show", key}).get(), "key"), public_key);
    cert({"sign", certificate, "--authority", ca, "--cluster", "c", "--name", "n1", "--key",
          public_key});
    Json shown = cert({"show", certificate});
    EXPECT_EQ(text_of(shown.get(), "name"), "n1");
    EXPECT_EQ(text_of(shown.get(), "key"), public_key);
    EXPECT_EQ(text_of(shown.get(), "signer"), text_of(cert({"show", ca}).get(), "key"));
    EXPECT_EQ(text_of(shown.get(), "zone"), "default");
    EXPECT_TRUE(json_is_true(json_object_get(shown.get(), "signed")));
}

TEST_F(CliCert, FileIsNeverOverwritten)
{
    std::string key = dir_.file("key");
    std::string first = text_of(cert({"keygen", key}).get(), "key");
    cert({"keygen", key}, 1);
    EXPECT_EQ(text_of(cert({"show", key}).get(), "key"), first);
}

TEST_F(CliCert, InvalidArgumentsExitWith2)
{
    cert({"sign", dir_.file("x")}, 2);
    cert({"bake", dir_.file("x")}, 2);
    cert({"keygen"}, 2);
    cert({"sign", dir_.file("x"), "--authority", "a", "--cluster", "c", "--name", "n", "--key",
          "12"},
         2);
}

} // namespace
