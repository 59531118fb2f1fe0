// SPDX-License-Identifier: BSD-3-Clause
// Only one process per host may serve an address on a kernel interface.
#include "ports/packet_io/device/address_lock.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "ports/os/process.h"
#include "ports/packet_io/device/host_guard.h"
#include "tests/unit/captured_log.h"

namespace
{

class AddressLock : public CapturedLog
{
  protected:
    AddressLock()
    {
        // A nonexistent device name. The PID keeps it unique among concurrent tests.
        device_ = "no" + std::to_string(getpid());
    }
    ~AddressLock() override
    {
        for (auto *lock : {&first_, &second_, &whole_})
            sl_address_lock_release(lock);
    }

    int lock_address(struct sl_address_lock *lock, const std::string &kind, const uint8_t last = 2,
                     uint32_t vlan = 0, uint16_t udp_port = 7947)
    {
        struct sl_port_spec spec;
        char errbuf[256];
        const uint8_t address[4] = {10, 77, 0, last};
        EXPECT_EQ(sl_port_spec_parse((kind + ":" + device_).c_str(), &spec, errbuf, sizeof(errbuf)),
                  0);
        struct sl_endpoint endpoint = sl_endpoint_v4(address, udp_port);
        return sl_address_lock_acquire(lock, &spec, vlan, &endpoint);
    }

    int lock_device(struct sl_address_lock *lock, const std::string &kind,
                    const std::string &device_end = "")
    {
        struct sl_port_spec spec;
        char errbuf[256];
        EXPECT_EQ(sl_port_spec_parse((kind + ":" + device_ + device_end).c_str(), &spec, errbuf,
                                     sizeof(errbuf)),
                  0);
        return sl_address_lock_acquire_device(lock, &spec);
    }

    static int squat(const std::string &name, bool listens)
    {
        struct sockaddr_un at = {};
        at.sun_family = AF_UNIX;
        name.copy(at.sun_path + 1, sizeof(at.sun_path) - 1);
        int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        socklen_t bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + name.size());
        EXPECT_EQ(bind(fd, (struct sockaddr *)&at, bytes), 0);
        if (listens) {
            EXPECT_EQ(listen(fd, 1), 0);
        }
        return fd;
    }

    std::string device_;
    struct sl_address_lock first_ = {-1}, second_ = {-1}, whole_ = {-1};
};

TEST_F(AddressLock, SecondLockOnAddressFailsForAnyDriver)
{
    ASSERT_EQ(lock_address(&first_, "af_packet"), 0);
    for (const char *kind : {"af_packet", "af_xdp"})
        EXPECT_EQ(lock_address(&second_, kind), -EADDRINUSE);
    auto output = lines();
    ASSERT_EQ(output.size(), 2u);
    EXPECT_EQ(output[0], "error starlingd: port af_packet:" + device_ +
                             ": address conflict: " + sl_process_name(getpid()).text +
                             " on this host already serves 10.77.0.2:7947; stop "
                             "it, or change port.address");
}

TEST_F(AddressLock, HolderIsNotifiedOnceOfConflict)
{
    ASSERT_EQ(lock_address(&first_, "af_packet"), 0);
    EXPECT_EQ(sl_address_lock_poll_contender(&first_), 0);
    EXPECT_EQ(lock_address(&second_, "af_packet"), -EADDRINUSE);
    EXPECT_EQ(sl_address_lock_poll_contender(&first_), getpid());
    EXPECT_EQ(sl_address_lock_poll_contender(&first_), 0);
}

TEST_F(AddressLock, CanBeAcquiredAfterRelease)
{
    ASSERT_EQ(lock_address(&first_, "af_packet"), 0);
    sl_address_lock_release(&first_);
    EXPECT_EQ(lock_address(&second_, "af_packet"), 0);
}

TEST_F(AddressLock, DifferentAddressUdpPortOrVlanOnSameInterfaceDoesNotConflict)
{
    ASSERT_EQ(lock_address(&first_, "af_packet"), 0);
    EXPECT_EQ(lock_address(&second_, "af_packet", 3), 0);
    sl_address_lock_release(&second_);
    EXPECT_EQ(lock_address(&second_, "af_packet", 2, 7), 0);
    sl_address_lock_release(&second_);
    EXPECT_EQ(lock_address(&second_, "af_packet", 2, 0, 7948), 0);
}

TEST_F(AddressLock, SimilarInterfaceNamesDoNotConflict)
{
    ASSERT_EQ(lock_device(&first_, "af_xdp", "0"), 0);
    EXPECT_EQ(lock_device(&second_, "af_xdp", "1"), 0);
}

TEST_F(AddressLock, AfXdpLocksWholeInterface)
{
    ASSERT_EQ(lock_device(&first_, "af_xdp"), 0);
    EXPECT_EQ(lock_device(&second_, "af_xdp"), -EADDRINUSE);
    EXPECT_EQ(lock_device(&second_, "af_packet"), -EADDRINUSE);
    auto output = lines();
    ASSERT_EQ(output.size(), 2u);
    EXPECT_EQ(output[0], "error starlingd: port af_xdp:" + device_ + ": " +
                             sl_process_name(getpid()).text + " on this host uses interface " +
                             device_ +
                             ", which only one process can use with AF_XDP; stop "
                             "it, or set another interface in port.device");
    sl_address_lock_release(&first_);
    EXPECT_EQ(lock_device(&second_, "af_xdp"), 0);
}

TEST_F(AddressLock, AfXdpIsRefusedWhereAfPacketServesAnAddress)
{
    ASSERT_EQ(lock_device(&whole_, "af_packet"), 0);
    ASSERT_EQ(lock_address(&first_, "af_packet"), 0);
    EXPECT_EQ(lock_device(&second_, "af_packet"), 0);
    EXPECT_EQ(lock_device(&second_, "af_xdp"), -EADDRINUSE);
    sl_address_lock_release(&first_);
    EXPECT_EQ(lock_device(&second_, "af_xdp"), 0) << "a failed attempt holds no lock";
}

// The kernel lets two processes open a NIC that is bound to uio_pci_generic, and the second one
// resets it.
TEST_F(AddressLock, PciDeviceIsExclusive)
{
    char nic[16];
    snprintf(nic, sizeof(nic), "%04x:ff:1f.7", getpid() & 0xffff);
    device_ = nic;
    ASSERT_EQ(lock_device(&first_, "pci"), 0);
    EXPECT_EQ(lock_device(&second_, "pci"), -EADDRINUSE);
    auto output = lines();
    ASSERT_EQ(output.size(), 1u);
    EXPECT_EQ(output[0], "error starlingd: port pci:" + device_ + ": " +
                             sl_process_name(getpid()).text + " on this host uses " + device_ +
                             ", which only one process can use; stop it, or set "
                             "another NIC in port.device");
    sl_address_lock_release(&first_);
    EXPECT_EQ(lock_device(&second_, "pci"), 0);
}

// Any unprivileged user can bind the lock's socket name.
TEST_F(AddressLock, LockSquatterDoesNotBlockStartup)
{
    const std::string address = device_ + ".0 10.77.0.2:7947";
    for (bool listens : {false, true}) {
        if (listens && geteuid() != 0)
            GTEST_SKIP() << "only root can listen as another user";
        for (const std::string &name : {device_, address}) {
            ASSERT_EQ(seteuid(listens ? 65534 : geteuid()), 0);
            int squatter = squat("starlingd " + name, listens);
            ASSERT_EQ(seteuid(getuid()), 0);
            for (const char *kind : {"af_packet", "af_xdp"}) {
                EXPECT_EQ(lock_device(&whole_, kind), 0) << name;
                EXPECT_EQ(lock_address(&first_, kind), 0) << name;
                sl_address_lock_release(&whole_);
                sl_address_lock_release(&first_);
            }
            close(squatter);
        }
    }
    EXPECT_NE(lines().at(0).find("has bound this node's lock socket"), std::string::npos);
}

TEST_F(AddressLock, UdpDeviceNeedsNoLock)
{
    first_.fd = 12345; // stale value
    ASSERT_EQ(lock_address(&first_, "udp"), 0);
    EXPECT_EQ(first_.fd, -1);
    EXPECT_EQ(lock_address(&second_, "udp"), 0);
    EXPECT_EQ(sl_address_lock_poll_contender(&first_), 0);
}

// Uses loopback, which has an address on every host. tests/lab covers other interfaces.
TEST(KernelAddress, FindsOnlyAddressesAssignedToInterface)
{
    const uint8_t there[4] = {127, 0, 0, 1}, elsewhere[4] = {127, 0, 0, 9};
    char found[SL_HOST_USE_SIZE];
    struct sockaddr_in address = {};
    address.sin_family = AF_INET;
    memcpy(&address.sin_addr, there, sizeof(there));
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    int is_none = bind(fd, (struct sockaddr *)&address, sizeof(address));
    close(fd);
    if (is_none)
        GTEST_SKIP() << "the loopback interface has no address";
    EXPECT_FALSE(sl_kernel_has_address("lo", elsewhere, nullptr, found));
    ASSERT_TRUE(sl_kernel_has_address("lo", there, nullptr, found));
    EXPECT_STREQ(found, "127.0.0.1 on lo");
    EXPECT_FALSE(sl_kernel_has_address("none", there, nullptr, found));
}

} // namespace
