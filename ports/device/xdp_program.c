/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/xdp_program.h"

#include <errno.h>
#include <linux/bpf.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The attribute of this type, or NULL. */
static const struct rtattr *find(const struct rtattr *first, size_t bytes, unsigned type)
{
    for (const struct rtattr *a = first; RTA_OK(a, bytes); a = RTA_NEXT(a, bytes)) {
        if ((a->rta_type & NLA_TYPE_MASK) == type)
            return a;
    }
    return NULL;
}

static bool ask_kernel(const struct nlmsghdr *request, struct nlmsghdr *answer, size_t room)
{
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    ssize_t got = -1;
    if (fd >= 0 && send(fd, request, request->nlmsg_len, 0) == (ssize_t)request->nlmsg_len)
        got = recv(fd, answer, room, 0);
    if (fd >= 0)
        close(fd);
    return got > 0 && NLMSG_OK(answer, (size_t)got);
}

/* Indexed by XDP_ATTACHED_... */
static const struct mode {
    const char *word;
    uint32_t flag;
} modes[] = {[XDP_ATTACHED_DRV] = {"xdp", XDP_FLAGS_DRV_MODE},
             [XDP_ATTACHED_SKB] = {"xdpgeneric", XDP_FLAGS_SKB_MODE},
             [XDP_ATTACHED_HW] = {"xdpoffload", XDP_FLAGS_HW_MODE}};

struct attached {
    char name[BPF_OBJ_NAME_LEN]; /* "": there is no program, or this process may not ask */
    const struct mode *mode;
};

static void read_name(uint32_t id, char name[BPF_OBJ_NAME_LEN])
{
    struct bpf_prog_info about = {0};
    union bpf_attr by_id = {.prog_id = id};
    int fd = (int)syscall(SYS_bpf, BPF_PROG_GET_FD_BY_ID, &by_id, sizeof(by_id));
    union bpf_attr ask = {
        .info = {.bpf_fd = (uint32_t)fd, .info_len = sizeof(about), .info = (uintptr_t)&about}};
    if (fd < 0)
        return;
    if (syscall(SYS_bpf, BPF_OBJ_GET_INFO_BY_FD, &ask, sizeof(ask)) == 0)
        memcpy(name, about.name, sizeof(about.name));
    close(fd);
}

static struct attached find_attached(const char *interface)
{
    struct {
        struct nlmsghdr header;
        struct ifinfomsg info;
    } request = {
        .header = {sizeof(request), RTM_GETLINK, NLM_F_REQUEST, 0, 0},
        .info = {.ifi_index = (int)if_nametoindex(interface)},
    };
    _Alignas(struct nlmsghdr) char buffer[16384];
    struct nlmsghdr *answer = (struct nlmsghdr *)buffer;
    struct attached a = {"", NULL};
    if (request.info.ifi_index == 0 || !ask_kernel(&request.header, answer, sizeof(buffer)) ||
        answer->nlmsg_type != RTM_NEWLINK)
        return a;
    const struct rtattr *xdp = find(IFLA_RTA(NLMSG_DATA(answer)), IFLA_PAYLOAD(answer), IFLA_XDP);
    if (xdp == NULL)
        return a;
    const struct rtattr *how = find(RTA_DATA(xdp), RTA_PAYLOAD(xdp), IFLA_XDP_ATTACHED);
    const struct rtattr *id = find(RTA_DATA(xdp), RTA_PAYLOAD(xdp), IFLA_XDP_PROG_ID);
    uint8_t mode = how != NULL ? *(const uint8_t *)RTA_DATA(how) : 0;
    if (id == NULL || mode >= sizeof(modes) / sizeof(modes[0]))
        return a;
    a.mode = &modes[mode];
    read_name(*(const uint32_t *)RTA_DATA(id), a.name);
    return a;
}

static bool is_nodes(const struct attached *a)
{
    return strcmp(a->name, "starling_share") == 0; /* the function in share.bpf.c */
}

/* libxdp shares these two programs among processes, and one may be left from a killed process. */
static bool is_librarys(const struct attached *a)
{
    return strcmp(a->name, "xsk_def_prog") == 0 || strcmp(a->name, "xdp_dispatcher") == 0;
}

const char *sl_xdp_program_foreign(const char *interface, bool is_shared)
{
    struct attached a = find_attached(interface);
    if (a.name[0] == '\0' || is_nodes(&a) || (!is_shared && is_librarys(&a)))
        return NULL;
    return a.mode->word;
}

int sl_xdp_program_remove_left(const char *interface)
{
    struct attached a = find_attached(interface);
    if (!is_nodes(&a))
        return 0;
    struct {
        struct nlmsghdr header;
        struct ifinfomsg info;
        struct rtattr xdp, fd_head;
        int32_t fd;
        struct rtattr flags_head;
        uint32_t flags;
    } request = {
        .header = {sizeof(request), RTM_SETLINK, NLM_F_REQUEST | NLM_F_ACK, 0, 0},
        .info = {.ifi_index = (int)if_nametoindex(interface)},
        .xdp = {sizeof(request) - offsetof(typeof(request), xdp), IFLA_XDP | NLA_F_NESTED},
        .fd_head = {RTA_LENGTH(sizeof(request.fd)), IFLA_XDP_FD},
        .fd = -1, /* no program */
        .flags_head = {RTA_LENGTH(sizeof(request.flags)), IFLA_XDP_FLAGS},
        .flags = a.mode->flag,
    };
    struct {
        struct nlmsghdr header;
        struct nlmsgerr error;
        char request[sizeof(request)];
    } answer;
    return ask_kernel(&request.header, &answer.header, sizeof(answer)) ? answer.error.error : -EIO;
}
