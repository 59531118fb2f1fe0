// SPDX-License-Identifier: BSD-3-Clause
// Selection of the node's own address from the routes to its seeds.
#include "dataplane/config/host_address.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <unistd.h>

#include <memory>
#include <vector>

#include "dataplane/config/options_load.h"

namespace
{

sl_endpoint at(uint8_t first, uint8_t last)
{
    const uint8_t ip[4] = {first, 0, 0, last};
    return sl_endpoint_v4(ip, 7947);
}

class SeedAddresses : public ::testing::Test
{
  protected:
    // Return the IPv4 address recorded for the seed "seed" after `name` resolves to `found`.
    sl_seed_family_address resolve_seed(const char *name, const std::vector<sl_endpoint> &found)
    {
        sl_seed_state state = {};
        options_->seed_count = 1;
        strcpy(options_->seeds[0], "seed");
        strcpy(state.text, name);
        state.v4 = state.count = (uint32_t)found.size();
        std::copy(found.begin(), found.end(), state.found);
        sl_host_address_record_seeds(&search_, options_.get(), &state, 1);
        return search_.seed_addresses[0][0];
    }

    std::unique_ptr<sl_options> options_{new sl_options()};
    sl_address_search search_ = {};
};

TEST_F(SeedAddresses, DoNotDependOnDnsRecordOrder)
{
    EXPECT_EQ(resolve_seed("seed", {at(10, 1), at(10, 2)}).at.ip[15], 1);
    EXPECT_EQ(resolve_seed("seed", {at(10, 2), at(10, 1)}).at.ip[15], 1);
    EXPECT_FALSE(search_.seed_addresses[0][1].exists);
}

TEST_F(SeedAddresses, ExcludeLoopback)
{
    EXPECT_FALSE(resolve_seed("seed", {at(127, 1)}).exists);
    EXPECT_EQ(resolve_seed("seed", {at(127, 1), at(192, 2)}).at.ip[15], 2);
}

// `starling join` resolves all names again, which must not change the node's address.
TEST_F(SeedAddresses, SurviveFailedOrUnrelatedLookup)
{
    resolve_seed("seed", {at(10, 1)});
    EXPECT_EQ(resolve_seed("seed", {}).at.ip[15], 1);
    EXPECT_EQ(resolve_seed("other", {at(10, 2)}).at.ip[15], 1);
}

// A network namespace with one NIC on a private network and one with the default route.
class AddressSearch : public SeedAddresses
{
  protected:
    void SetUp() override
    {
        if (unshare(CLONE_NEWNET) != 0)
            GTEST_SKIP() << "a network namespace needs root";
        ip("link set lo up\n link add in up type veth peer name out\n link set out up\n"
           "address add 10.77.0.3/24 dev in\n address add fd77::3/64 dev in nodad\n"
           "address add 10.0.2.15/24 dev out\n route add default via 10.0.2.2");
        options_->auto_address = true;
        options_->udp_port = 7947;
    }
    ~AddressSearch() override
    {
        (void)setns(home_, CLONE_NEWNET);
        close(home_);
    }

    static void ip(const std::string &lines)
    {
        ASSERT_EQ(system(("echo '" + lines + "' | ip -batch -").c_str()), 0);
    }
    // The kernel updates the carrier state asynchronously.
    static void await_link()
    {
        ASSERT_EQ(system("until ip link show in | grep -q 'state UP'; do :; done"), 0);
    }
    void seeds(const std::vector<const char *> &list)
    {
        options_->seed_count = 0;
        for (const char *seed : list)
            strcpy(options_->seeds[options_->seed_count++], seed);
    }
    // Run one selection step and return the node's addresses as text.
    std::string select_address(decltype(sl_host_address_update) *step = sl_host_address_update)
    {
        char v4[INET_ADDRSTRLEN] = "", v6[INET6_ADDRSTRLEN] = "";
        step(options_.get(), &search_);
        if (options_->v4.set)
            inet_ntop(AF_INET, options_->v4.address, v4, sizeof(v4));
        if (options_->v6.set)
            inet_ntop(AF_INET6, options_->v6.address, v6, sizeof(v6));
        return std::string(v4) + (*v4 && *v6 ? " " : "") + v6;
    }
    std::string try_next()
    {
        return select_address(sl_host_address_try_next_candidate);
    }

    // Load a configuration with these flags, as the daemon does.
    void load(std::vector<const char *> flags)
    {
        char errbuf[SL_OPTIONS_ERRBUF_SIZE] = "";
        flags.insert(flags.begin(), {"starlingd", "--config=/dev/null", "--cluster.name=c",
                                     "--node.name=n", "--security.encryption=off"});
        ASSERT_EQ(sl_options_load(options_.get(), (int)flags.size(),
                                  const_cast<char **>(flags.data()), stdout, errbuf,
                                  sizeof(errbuf)),
                  0)
            << errbuf;
    }

    const int home_ = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
};

TEST_F(AddressSearch, PrefersAdvertisedAddressOnlyIfLocal)
{
    const uint8_t remote[] = {203, 0, 113, 7}, local[] = {10, 77, 0, 3};
    seeds({"198.51.100.1"});
    options_->advertise_v4 = sl_endpoint_v4(remote, 0);
    EXPECT_EQ(select_address(), "10.0.2.15");
    options_->advertise_v4 = sl_endpoint_v4(local, 0);
    EXPECT_EQ(select_address(), "10.77.0.3");
}

TEST_F(AddressSearch, SelectionReasonOmitsNonexistentDefaultRoute)
{
    ip("route del default");
    seeds({"seed"});
    for (const char *interface : {"", "in"}) {
        strcpy(options_->port.device, interface);
        EXPECT_NE(select_address(), "");
        EXPECT_EQ(strstr(options_->address_reason, "default route"), nullptr) << interface;
    }
}

TEST_F(AddressSearch, SkipsFloatingAddresses)
{
    ip("address add 10.77.0.100/32 dev in\n address add 10.77.0.101/24 dev in\n"
       "address add 10.77.0.254/24 dev in\n address add 10.96.0.50/32 dev lo\n"
       "address add fd77::100/64 dev in nodad\n address add fd77::200/128 dev in nodad");
    for (const char *seed : {"10.77.0.100", "10.77.0.101", "10.77.0.254", "10.77.0.3"}) {
        seeds({seed});
        EXPECT_EQ(select_address(), "10.77.0.3") << seed;
    }
    for (const char *seed : {"[fd77::1]", "[fd77::100]", "[fd77::200]", "[fd77::3]"}) {
        seeds({seed});
        EXPECT_EQ(select_address(), "fd77::3") << seed;
    }
    seeds({"10.96.0.50"});
    EXPECT_EQ(select_address(), "10.0.2.15");
}

TEST_F(AddressSearch, TriesSourceAddressOfEachSeedUntilReply)
{
    seeds({"10.66.0.8", "10.66.0.9", "10.77.0.1"});
    EXPECT_EQ(select_address(), "10.0.2.15");
    EXPECT_EQ(try_next(), "10.77.0.3");
    EXPECT_STREQ(options_->address_reason,
                 "it is the source address of the route to seed 10.77.0.1");
    EXPECT_EQ(try_next(), "10.0.2.15");
    search_.seen.acked = 1;
    EXPECT_EQ(try_next(), "10.0.2.15");
}

TEST_F(AddressSearch, ConfirmedAddressIsStickyButFallbackAddressIsNot)
{
    seeds({"10.77.0.1"});
    select_address();
    search_.is_confirmed[0] = true;
    ip("route delete 10.77.0.0/24");
    EXPECT_EQ(select_address(), "10.77.0.3");
    ip("address delete 10.77.0.3/24 dev in");
    EXPECT_EQ(select_address(), "10.0.2.15");
    ip("address add 10.77.0.4/24 dev in");
    EXPECT_EQ(select_address(), "10.77.0.4");
}

TEST_F(AddressSearch, ReturnsToLostAddressOnceRouteIsRestored)
{
    seeds({"10.66.0.1"});
    ip("route add 10.66.0.0/24 via 10.77.0.254");
    EXPECT_EQ(select_address(), "10.77.0.3");
    search_.is_confirmed[0] = true;
    ip("address delete 10.77.0.3/24 dev in");
    EXPECT_EQ(select_address(), "10.0.2.15");
    search_.is_confirmed[0] = true;
    ip("address add 10.77.0.3/24 dev in");
    EXPECT_EQ(select_address(), "10.0.2.15");
    ip("route replace 10.66.0.0/24 via 10.77.0.254");
    await_link();
    EXPECT_EQ(select_address(), "10.77.0.3");
    search_.is_confirmed[0] = true;
    ip("route delete 10.66.0.0/24");
    EXPECT_EQ(select_address(), "10.77.0.3") << "the substitute was not lost";
}

TEST_F(AddressSearch, ConfirmedAddressIsReplacedOnlyToMoveIntoSeedSubnet)
{
    seeds({"10.66.0.1", "[fd66::1]"});
    await_link();
    ip("route add default via fd77::254");
    EXPECT_EQ(select_address(), "10.0.2.15 fd77::3");
    search_.is_confirmed[0] = search_.is_confirmed[1] = true;
    ip("route add 10.66.0.0/16 via 10.77.0.254");
    EXPECT_EQ(select_address(), "10.0.2.15 fd77::3");
    ip("address add 10.66.0.3/24 dev in\n address add fd66::3/64 dev in nodad");
    EXPECT_EQ(select_address(), "10.66.0.3 fd66::3");
    search_.is_confirmed[0] = true;
    ip("address add 10.66.0.4/25 dev in");
    EXPECT_EQ(select_address(), "10.66.0.3 fd66::3");
}

TEST_F(AddressSearch, ReplacesDeprecatedAddress)
{
    seeds({"[fd77::1]"});
    select_address();
    search_.is_confirmed[1] = true;
    ip("address add fd77::4/64 dev in nodad\n address change fd77::3/64 dev in preferred_lft 0");
    EXPECT_EQ(select_address(), "fd77::4");
}

TEST_F(AddressSearch, DropsIpv4OnlyIfItsProbesGetNoReply)
{
    seeds({"10.77.0.1", "[fd77::1]"});
    EXPECT_EQ(select_address(), "10.77.0.3 fd77::3");
    EXPECT_EQ(try_next(), "10.77.0.3 fd77::3") << "silent seeds say nothing about a family";
    search_.seen = {100, 1, 1};
    EXPECT_EQ(try_next(), "10.77.0.3 fd77::3");
    search_.seen = {100, 0, 0};
    EXPECT_EQ(try_next(), "fd77::3");
    EXPECT_EQ(try_next(), "10.77.0.3 fd77::3") << "IPv6 was not answered either";
    search_.seen = {100, 0, 1};
    EXPECT_EQ(try_next(), "fd77::3");
    EXPECT_EQ(try_next(), "fd77::3");
}

TEST_F(AddressSearch, BoundPortHasNoLinkWhileItsInterfaceIsDown)
{
    ip("address add 10.96.0.50/32 dev lo");
    await_link();
    strcpy(options_->port.device, "in");
    options_->auto_address = false;
    options_->v4.set = true;
    inet_pton(AF_INET, "10.96.0.50", options_->v4.address);
    EXPECT_TRUE(sl_host_address_has_link(options_.get()));
    ip("link set in down");
    EXPECT_FALSE(sl_host_address_has_link(options_.get()));
}

TEST_F(AddressSearch, ConfirmedAddressThatMovesToOtherPlaneIsAbandoned)
{
    strcpy(options_->port.device, "in");
    strcpy(options_->second.port.text, "udp:out");
    seeds({"10.77.0.1"});
    ASSERT_EQ(select_address(), "10.77.0.3");
    search_.is_confirmed[0] = true;
    ip("address del 10.77.0.3/24 dev in\n address add 10.77.0.4/24 dev in\n"
       "address add 10.77.0.3/24 dev out");
    EXPECT_EQ(select_address(), "10.77.0.4");
}

TEST_F(AddressSearch, Address6LeavesIpv4SelectionAlone)
{
    ip("address add fd77::9/64 dev in nodad");
    load({"--port.address6=fd77::9/64", "--join.seeds=10.77.0.1"});
    EXPECT_EQ(options_->config.v4.ip[15], 3);
    EXPECT_EQ(options_->config.v6.ip[15], 9);
    ip("address delete 10.77.0.3/24 dev in\n address add 10.77.0.4/24 dev in");
    EXPECT_EQ(select_address(), "10.77.0.4 fd77::9");
    load({"--port.address6=fd77::9/64"});
    EXPECT_EQ(select_address(), "10.0.2.15 fd77::9");
    load({"--port.address6=fd77::9/64", "--join.seeds=[fd77::1]"});
    EXPECT_EQ(select_address(), "fd77::9");
}

TEST_F(AddressSearch, Address6LeavesTranslatedIpv4AddressAlone)
{
    load({"--port.address6=fd77::3/64", "--port.advertise=203.0.113.7:7947",
          "--join.seeds=10.77.0.1"});
    EXPECT_EQ(options_->config.v4.ip[15], 7);
    EXPECT_EQ(options_->config.bound_v4.ip[15], 3);
}

TEST_F(AddressSearch, ConfiguredIpv4AddressIsJoinedByIpv6OnlyIfSeedRequiresIt)
{
    for (const char *seeds : {"--join.seeds=", "--join.seeds=10.77.0.1", "--join.seeds=seed"}) {
        load({"--port.address=10.0.2.15", seeds});
        EXPECT_EQ(select_address(), "10.0.2.15") << seeds;
    }
    load({"--port.address=10.0.2.15", "--join.seeds=[fd77::1]"});
    EXPECT_EQ(select_address(), "10.0.2.15 fd77::3");
    search_.seen = {100, 0, 0};
    EXPECT_EQ(try_next(), "10.0.2.15 fd77::3") << "a configured address is never abandoned";
}

TEST_F(AddressSearch, Address6LeavesIpv4SelectionAloneOnBothPlanes)
{
    ip("address add fd78::3/64 dev out nodad");
    load({"--port.device=udp:in", "--port.address6=fd77::3/64", "--port.b.device=udp:out",
          "--port.b.address6=fd78::3/64", "--join.seeds=10.77.0.1,10.0.2.1"});
    EXPECT_EQ(select_address(), "10.77.0.3 fd77::3");
    EXPECT_TRUE(sl_endpoint_is_v4(&options_->config.second));
    EXPECT_EQ(options_->config.second.ip[15], 15);
}

} // namespace
