// SPDX-License-Identifier: BSD-3-Clause
// XDP program queries. The kernel's reply is faked, because only a few NICs can offload a program.
#include <gtest/gtest.h>
#include <libmnl/libmnl.h>

#include <map>

#include "ports/os/netlink.h"

extern "C" {
#include "ports/packet_io/device/xdp_program.h"

decltype(sl_netlink_transact_once) __wrap_sl_netlink_transact_once;
}

namespace
{

uint8_t attach_mode;
std::map<uint16_t, uint32_t> program_ids; // by netlink attribute

TEST(XdpProgram, SingleProgramIsFound)
{
    attach_mode = XDP_ATTACHED_HW;
    program_ids = {{IFLA_XDP_PROG_ID, 9}, {IFLA_XDP_HW_PROG_ID, 9}};
    EXPECT_EQ(sl_xdp_program_id(1), 9u);
}

TEST(XdpProgram, OffloadedProgramDoesNotHideHostProgram)
{
    attach_mode = XDP_ATTACHED_MULTI;
    for (const auto attribute : {IFLA_XDP_DRV_PROG_ID, IFLA_XDP_SKB_PROG_ID}) {
        program_ids = {{attribute, 7}, {IFLA_XDP_HW_PROG_ID, 9}};
        EXPECT_EQ(sl_xdp_program_id(1), 7u);
    }
}

} // namespace

int __wrap_sl_netlink_transact_once(sl_netlink_request *request, sl_netlink_each_fn each,
                                    void *context)
{
    nlmsghdr *reply = &request->header;
    nlattr *xdp = mnl_attr_nest_start(reply, IFLA_XDP);
    mnl_attr_put_u8(reply, IFLA_XDP_ATTACHED, attach_mode);
    for (const auto &[attribute, id] : program_ids)
        mnl_attr_put_u32(reply, attribute, id);
    mnl_attr_nest_end(reply, xdp);
    each(context, reply);
    return 0;
}
