// SPDX-License-Identifier: BSD-3-Clause
// Lists of addresses, from a socket that stands in for the kernel.
#include "ports/os/netlink.h"

#include <gtest/gtest.h>
#include <libmnl/libmnl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/modules/lease/fence/address.h"

namespace
{

constexpr sl_link_address ADDRESS = {{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255, 10, 0, 0, 9}, 24, 7};

class Netlink : public ::testing::Test
{
  protected:
    Netlink()
    {
        EXPECT_EQ(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, ends_), 0);
    }
    ~Netlink() override
    {
        close(ends_[0]);
        close(ends_[1]);
    }
    const nlmsghdr *make_newaddr(const sl_link_address &a)
    {
        const ifaddrmsg fixed = {AF_INET, a.prefix_bits, IFA_F_SECONDARY, 0, a.link};
        nlmsghdr *m = sl_netlink_init_request(&message_, RTM_NEWADDR, 0, &fixed, sizeof(fixed));
        mnl_attr_put(m, IFA_LOCAL, 4, a.ip + 12);
        return m;
    }
    const nlmsghdr *make_done(uint16_t flags, int error = 0)
    {
        return sl_netlink_init_request(&message_, NLMSG_DONE, flags, &error, sizeof(error));
    }
    void put(const nlmsghdr *m)
    {
        EXPECT_GT(send(ends_[1], m, m->nlmsg_len, 0), 0);
    }

    int ends_[2];
    sl_netlink_request message_;
};

TEST_F(Netlink, InterruptedDumpIsRepeated)
{
    put(make_done(NLM_F_DUMP_INTR));
    put(make_newaddr(ADDRESS));
    put(make_done(0));
    put(make_done(0));
    EXPECT_EQ(sl_address_find_foreign(ends_[0], ADDRESS.ip), 7);
    for (int family : {AF_INET, AF_INET, AF_INET6}) {
        ASSERT_GT(recv(ends_[1], &message_, sizeof(message_), 0), 0);
        EXPECT_EQ(message_.payload[offsetof(ifaddrmsg, ifa_family)], family);
    }
}

TEST_F(Netlink, FailedDumpReturnsError)
{
    put(make_done(0, -ENOMEM));
    EXPECT_EQ(sl_address_find_foreign(ends_[0], ADDRESS.ip), -ENOMEM);
}

TEST_F(Netlink, InterruptedDumpAmongNotificationsReturnsEnobufs)
{
    put(make_done(NLM_F_DUMP_INTR));
    EXPECT_EQ(sl_netlink_read_notifications(ends_[0], nullptr, nullptr), -ENOBUFS);
}

TEST_F(Netlink, NotificationFloodDoesNotBlockThread)
{
    const auto repeat = [](void *fd, const nlmsghdr *m) { send(*(int *)fd, m, m->nlmsg_len, 0); };
    put(make_newaddr(ADDRESS));
    EXPECT_EQ(sl_netlink_read_notifications(ends_[0], repeat, &ends_[1]), 0);
}

TEST_F(Netlink, OnlyAddressChangesInSameSubnetAndInterfaceRequireNewDump)
{
    sl_link_address near = ADDRESS, far = ADDRESS, elsewhere = ADDRESS;
    near.ip[15]++;
    far.ip[14]++;
    elsewhere.link++;
    EXPECT_TRUE(sl_address_is_foreign_secondary(make_newaddr(near), &ADDRESS));
    EXPECT_FALSE(sl_address_is_foreign_secondary(make_newaddr(far), &ADDRESS));
    EXPECT_FALSE(sl_address_is_foreign_secondary(make_newaddr(elsewhere), &ADDRESS));
}

} // namespace
