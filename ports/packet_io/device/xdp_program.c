/* SPDX-License-Identifier: BSD-3-Clause */
/* XDP program queries through rtnetlink and bpf(). */
#include "ports/packet_io/device/xdp_program.h"

#include <libmnl/libmnl.h>
#include <linux/bpf.h>
#include <linux/if_link.h>
#include <net/if.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/os/netlink.h"

/*
 * The `ip link` keyword, netlink flag, and program ID attribute of each XDP attach mode. An
 * offloaded program can coexist with one in either other mode. It comes last, because opening or
 * closing a port affects only the other program.
 */
static const struct mode {
    const char *keyword;
    uint32_t flag;
    uint16_t id_attribute;
} modes[] = {{"xdp", XDP_FLAGS_DRV_MODE, IFLA_XDP_DRV_PROG_ID},
             {"xdpgeneric", XDP_FLAGS_SKB_MODE, IFLA_XDP_SKB_PROG_ID},
             {"xdpoffload", XDP_FLAGS_HW_MODE, IFLA_XDP_HW_PROG_ID}};

struct attached {
    char name[BPF_OBJ_NAME_LEN]; /* empty if there is no program or the query is denied */
    const struct mode *mode;
    uint32_t id;
};

static void read_program_name(uint32_t id, char name[BPF_OBJ_NAME_LEN])
{
    struct bpf_prog_info prog_info = {0};
    union bpf_attr by_id = {.prog_id = id};
    int fd = (int)syscall(SYS_bpf, BPF_PROG_GET_FD_BY_ID, &by_id, sizeof(by_id));
    union bpf_attr query = {.info = {.bpf_fd = (uint32_t)fd,
                                     .info_len = sizeof(prog_info),
                                     .info = (uintptr_t)&prog_info}};
    if (fd < 0)
        return;
    if (syscall(SYS_bpf, BPF_OBJ_GET_INFO_BY_FD, &query, sizeof(query)) == 0)
        memcpy(name, prog_info.name, sizeof(prog_info.name));
    close(fd);
}

static void parse_xdp_attributes(void *context, const struct nlmsghdr *message)
{
    struct attached *program = context;
    const struct nlattr *xdp = sl_netlink_find_attr(message, sizeof(struct ifinfomsg), IFLA_XDP);
    for (size_t i = 0; i < SL_COUNT_OF(modes) && program->id == 0; i++) {
        program->mode = &modes[i];
        sl_netlink_copy_attr(sl_netlink_find_nested(xdp, program->mode->id_attribute), &program->id,
                             sizeof(program->id));
    }
}

static struct attached query_attached_program(unsigned index)
{
    const struct ifinfomsg link = {.ifi_index = (int)index};
    struct sl_netlink_request request;
    struct attached program = {"", NULL, 0};
    sl_netlink_init_request(&request, RTM_GETLINK, 0, &link, sizeof(link));
    if (link.ifi_index != 0)
        sl_netlink_transact_once(&request, parse_xdp_attributes, &program);
    return program;
}

uint32_t sl_xdp_program_id(unsigned index)
{
    return query_attached_program(index).id;
}

static struct attached find_attached_program(const char *interface)
{
    struct attached program = query_attached_program(if_nametoindex(interface));
    if (program.id != 0)
        read_program_name(program.id, program.name);
    return program;
}

static bool is_starling_program(const struct attached *program)
{
    return strcmp(program->name, "starling_share") == 0; /* the function in share.bpf.c */
}

/*
 * Return true for libxdp's default program or dispatcher. Processes share these, and a killed one
 * may leave them attached.
 */
static bool is_libxdp_program(const struct attached *program)
{
    return strcmp(program->name, "xsk_def_prog") == 0 ||
           strcmp(program->name, "xdp_dispatcher") == 0;
}

const char *sl_xdp_program_find_foreign(const char *interface, bool is_shared)
{
    struct attached program = find_attached_program(interface);
    if (program.name[0] == '\0' || is_starling_program(&program) ||
        (!is_shared && is_libxdp_program(&program)))
        return NULL;
    return program.mode->keyword;
}

int sl_xdp_program_remove_stale(const char *interface)
{
    struct attached program = find_attached_program(interface);
    if (!is_starling_program(&program))
        return 0;
    const struct ifinfomsg link = {.ifi_index = (int)if_nametoindex(interface)};
    struct sl_netlink_request request;
    struct nlmsghdr *m = sl_netlink_init_request(&request, RTM_SETLINK, 0, &link, sizeof(link));
    struct nlattr *xdp = mnl_attr_nest_start(m, IFLA_XDP);
    mnl_attr_put_u32(m, IFLA_XDP_FD, (uint32_t)-1); /* descriptor -1 detaches the program */
    mnl_attr_put_u32(m, IFLA_XDP_FLAGS, program.mode->flag);
    mnl_attr_nest_end(m, xdp);
    return sl_netlink_transact_once(&request, NULL, NULL);
}
