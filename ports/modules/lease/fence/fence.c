/* SPDX-License-Identifier: BSD-3-Clause */
/* Assembles the fence's BPF programs and attaches them as tc filters. */
#include "ports/modules/lease/fence/fence.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <net/if.h>
#include <stddef.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <linux/pkt_sched.h>

#include "lib/base/macros.h"
#include "ports/modules/lease/fence/address.h"
#include "ports/os/netlink.h"

/* ---- Programs ---- */

/* BPF_TCX_INGRESS and BPF_TCX_EGRESS, which older headers lack. */
static const uint32_t TCX_HOOKS[SL_FENCE_DIRECTIONS] = {46, 47};

/* Zero the whole union, because bpf(2) rejects a request whose unused bytes are not zero. */
static union bpf_attr *zero_attr(union bpf_attr *attr)
{
    return memset(attr, 0, sizeof(*attr));
}

static int sys_bpf(enum bpf_cmd command, union bpf_attr *attr)
{
    long result = syscall(SYS_bpf, command, attr, sizeof(*attr));
    return result < 0 ? -errno : (int)result;
}

int sl_fence_create_deadline_map(void)
{
    union bpf_attr attr;
    zero_attr(&attr)->map_type = BPF_MAP_TYPE_ARRAY;
    attr.key_size = sizeof(uint32_t);
    attr.value_size = sizeof(uint64_t);
    attr.max_entries = SL_FENCE_DEADLINES;
    attr.map_flags = BPF_F_MMAPABLE;
    return sys_bpf(BPF_MAP_CREATE, &attr);
}

static int create_address_map(void)
{
    union bpf_attr attr;
    zero_attr(&attr)->map_type = BPF_MAP_TYPE_HASH;
    attr.key_size = 16;
    attr.value_size = sizeof(uint32_t);
    attr.max_entries = 2 * SL_FENCE_DEADLINES; /* each lease can have an IPv4 and an IPv6 VIP */
    return sys_bpf(BPF_MAP_CREATE, &attr);
}

#define OP(c, d, s, o, i)    {.code = (c), .dst_reg = (d), .src_reg = (s), .off = (o), .imm = (i)}
#define SET(d, i)            OP(BPF_ALU64 | BPF_MOV | BPF_K, d, 0, 0, i)
#define COPY(d, s)           OP(BPF_ALU64 | BPF_MOV | BPF_X, d, s, 0, 0)
#define ADD(d, i)            OP(BPF_ALU64 | BPF_ADD | BPF_K, d, 0, 0, i)
#define SUBTRACT(d, s)       OP(BPF_ALU64 | BPF_SUB | BPF_X, d, s, 0, 0)
#define SHIFT_RIGHT(d, i)    OP(BPF_ALU64 | BPF_RSH | BPF_K, d, 0, 0, i)
#define LOAD(size, d, s, at) OP(BPF_LDX | BPF_MEM | (size), d, s, at, 0)
#define PUSH(at, i)          OP(BPF_ST | BPF_MEM | BPF_W, BPF_REG_10, 0, at, i)
#define MAP(d, fd)     OP(BPF_LD | BPF_DW | BPF_IMM, d, BPF_PSEUDO_MAP_FD, 0, fd), OP(0, 0, 0, 0, 0)
#define CALL(function) OP(BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_##function)
#define JUMP_IF(test, r, i, to) OP(BPF_JMP | (test) | BPF_K, r, 0, to, i)
#define RETURN(verdict)         SET(0, verdict), OP(BPF_JMP | BPF_EXIT, 0, 0, 0, 0)

/* Jump labels, which resolve_jumps() converts to relative offsets. */
enum jump_label { READ = 1, PASS };
#define READ_AT 17

static void resolve_jumps(struct bpf_insn *code, int count)
{
    for (int i = 0; i < count; i++) {
        if (BPF_CLASS(code[i].code) == BPF_JMP && code[i].off != 0)
            code[i].off = (int16_t)((code[i].off == READ ? READ_AT : count - 2) - i - 1);
    }
}

/*
 * Assemble and load the ingress or egress program. Incoming ARP is always allowed, so that the host
 * learns the new owner's MAC address. The host's own ARP replies for an expired VIP are dropped on
 * egress.
 */
static int load_program(int addresses, int deadlines, bool is_egress)
{
    const int ip4 = ETH_HLEN + (is_egress ? 12 : 16), ip6 = ETH_HLEN + (is_egress ? 8 : 24);
    const int arp_sender = ETH_HLEN + 14;
    struct bpf_insn code[] = {
        COPY(6, 1),
        LOAD(BPF_W, 7, 6, offsetof(struct __sk_buff, protocol)),
        /* Initialize the lookup key of the VIP map, on the BPF stack, to ::ffff:0.0.0.0. */
        PUSH(-16, 0),
        PUSH(-12, 0),
        PUSH(-8, (int32_t)htonl(0xffff)),
        PUSH(-4, 0),
        /*
         * r2 is the address's offset in the packet, r3 its destination in the key, and r4 its
         * length.
         */
        COPY(3, 10),
        ADD(3, -4),
        SET(4, 4),
        SET(2, ip4),
        JUMP_IF(BPF_JEQ, 7, htons(ETH_P_IP), READ),
        SET(2, arp_sender),
        JUMP_IF(BPF_JEQ, 7, htons(ETH_P_ARP), is_egress ? READ : PASS),
        JUMP_IF(BPF_JNE, 7, htons(ETH_P_IPV6), PASS),
        SET(2, ip6),
        ADD(3, -12),
        SET(4, 16),
        [READ_AT] = COPY(1, 6),
        CALL(skb_load_bytes),
        JUMP_IF(BPF_JNE, 0, 0, PASS),
        MAP(1, addresses),
        COPY(2, 10),
        ADD(2, -16),
        CALL(map_lookup_elem),
        JUMP_IF(BPF_JEQ, 0, 0, PASS),
        COPY(2, 0),
        MAP(1, deadlines),
        CALL(map_lookup_elem),
        JUMP_IF(BPF_JEQ, 0, 0, PASS),
        LOAD(BPF_DW, 7, 0, 0),
        CALL(ktime_get_boot_ns),
        /* Drop unless 0 <= deadline - now < SL_FENCE_AHEAD_NS. */
        SUBTRACT(7, 0),
        SHIFT_RIGHT(7, 32),
        JUMP_IF(BPF_JEQ, 7, 0, PASS),
        RETURN(TC_ACT_SHOT),
        RETURN(TC_ACT_UNSPEC), /* PASS: later filters see the frame */
    };
    union bpf_attr attr;
    zero_attr(&attr)->prog_type = BPF_PROG_TYPE_SCHED_CLS;
    attr.insns = (uintptr_t)code;
    attr.insn_cnt = SL_COUNT_OF(code);
    attr.license = (uintptr_t)"BSD";
    memcpy(attr.prog_name, SL_FENCE_NAME, sizeof(SL_FENCE_NAME));
    resolve_jumps(code, (int)attr.insn_cnt);
    return sys_bpf(BPF_PROG_LOAD, &attr);
}

static int get_program_id(int program, uint32_t *id)
{
    struct bpf_prog_info info;
    union bpf_attr attr;
    memset(&info, 0, sizeof(info));
    zero_attr(&attr)->info.bpf_fd = (uint32_t)program;
    attr.info.info_len = sizeof(info);
    attr.info.info = (uintptr_t)&info;
    int error = sys_bpf(BPF_OBJ_GET_INFO_BY_FD, &attr);
    *id = info.id;
    return error;
}

int sl_fence_load(struct sl_fence *fence, int deadlines)
{
    fence->addresses = create_address_map();
    int error = SL_MIN(fence->addresses, 0);
    for (int direction = 0; direction < SL_FENCE_DIRECTIONS && error == 0; direction++) {
        fence->programs[direction] =
            load_program(fence->addresses, deadlines, direction == SL_FENCE_OUT);
        error = fence->programs[direction] < 0
                    ? fence->programs[direction]
                    : get_program_id(fence->programs[direction], &fence->program_ids[direction]);
    }
    return error;
}

int sl_fence_add_address(const struct sl_fence *fence, const uint8_t ip[16], uint32_t index)
{
    union bpf_attr attr;
    zero_attr(&attr)->map_fd = (uint32_t)fence->addresses;
    attr.key = (uintptr_t)ip;
    attr.value = (uintptr_t)&index;
    return sys_bpf(BPF_MAP_UPDATE_ELEM, &attr);
}

void sl_fence_remove_address(const struct sl_fence *fence, const uint8_t ip[16])
{
    union bpf_attr attr;
    zero_attr(&attr)->map_fd = (uint32_t)fence->addresses;
    attr.key = (uintptr_t)ip;
    (void)sys_bpf(BPF_MAP_DELETE_ELEM, &attr);
}

/* Counts the programs on the interface's tcx hook (Linux 6.6), which run before all filters. */
static uint32_t count_tcx_programs(uint32_t link, enum sl_fence_direction direction)
{
    union bpf_attr attr;
    zero_attr(&attr)->query.target_fd = link;
    attr.query.attach_type = TCX_HOOKS[direction];
    return sys_bpf(BPF_PROG_QUERY, &attr) == 0 ? attr.query.prog_cnt : 0;
}

/* ---- Filters ---- */

/*
 * Default tc priority of the fence. Smaller numbers stay free for programs that hardcode them; if
 * such a filter appears, the fence is reattached ahead of it.
 */
#define DEFAULT_PRIORITY 100u
#define PRIORITIES       65536u
/* Base of the fence's tc filter handles. It is high because other programs count theirs from 1. */
#define FIRST_HANDLE     0x53000000u
#define MARK_SHIFT       4 /* bit offset of sl_fence.mark in a tc filter handle */
#define FENCES_MAX       8

struct fence_filter {
    uint32_t priority, handle, program_id;
    bool is_first;
};

/* The filters for one direction. The kernel dumps them in execution order. */
struct filter_dump {
    int netlink;
    uint32_t link;
    enum sl_fence_direction direction;
    uint8_t used[PRIORITIES / 8];
    uint32_t foreign; /* priority of the first filter that is not a fence, or 0 */
    bool has_filters; /* any filter exists in any chain, including fences */
    /*
     * The first filter of another program is an all-protocol BPF filter, so the fence can share its
     * priority.
     */
    bool can_share_priority;
    uint32_t count;
    struct fence_filter fences[FENCES_MAX];
};

static struct tcmsg make_tcmsg(const struct filter_dump *dump, uint32_t priority, uint32_t handle)
{
    const uint32_t hook = dump->direction == SL_FENCE_OUT ? TC_H_MIN_EGRESS : TC_H_MIN_INGRESS;
    return (struct tcmsg){.tcm_ifindex = (int)dump->link,
                          .tcm_handle = handle,
                          .tcm_parent = TC_H_MAKE(TC_H_CLSACT, hook),
                          .tcm_info = priority != 0 ? priority << 16 | htons(ETH_P_ALL) : 0};
}

static bool attribute_equals(const struct nlattr *a, const char *text)
{
    return a != NULL && mnl_attr_validate(a, MNL_TYPE_NUL_STRING) == 0 &&
           strcmp(mnl_attr_get_str(a), text) == 0;
}

static void collect_filter(void *context, const struct nlmsghdr *message)
{
    struct filter_dump *dump = context;
    const struct tcmsg *t = mnl_nlmsg_get_payload(message);
    const struct nlattr *options = sl_netlink_find_attr(message, sizeof(*t), TCA_OPTIONS);
    uint32_t chain = 0;
    dump->has_filters = true;
    sl_netlink_copy_attr(sl_netlink_find_attr(message, sizeof(*t), TCA_CHAIN), &chain,
                         sizeof(chain));
    if (mnl_nlmsg_get_payload_len(message) < sizeof(*t) || chain != 0)
        return;
    const bool is_bpf =
        attribute_equals(sl_netlink_find_attr(message, sizeof(*t), TCA_KIND), "bpf");
    struct fence_filter entry = {t->tcm_info >> 16, t->tcm_handle, 0, dump->foreign == 0};
    dump->used[entry.priority / 8] |= (uint8_t)(1u << entry.priority % 8);
    /* Skip the entry with handle 0, which describes the priority itself rather than a filter. */
    if (is_bpf && entry.handle == 0)
        return;
    if (is_bpf && attribute_equals(sl_netlink_find_nested(options, TCA_BPF_NAME), SL_FENCE_NAME)) {
        sl_netlink_copy_attr(sl_netlink_find_nested(options, TCA_BPF_ID), &entry.program_id,
                             sizeof(entry.program_id));
        if (dump->count < FENCES_MAX)
            dump->fences[dump->count++] = entry;
    } else if (dump->foreign == 0) {
        dump->foreign = entry.priority;
        dump->can_share_priority = is_bpf && TC_H_MIN(t->tcm_info) == htons(ETH_P_ALL);
    }
}

static int dump_filters(struct filter_dump *dump, int netlink, uint32_t link, int direction)
{
    struct sl_netlink_request request;
    *dump = (struct filter_dump){
        .netlink = netlink, .link = link, .direction = (enum sl_fence_direction)direction};
    const struct tcmsg all = make_tcmsg(dump, 0, 0);
    sl_netlink_init_request(&request, RTM_GETTFILTER, NLM_F_DUMP, &all, sizeof(all));
    return sl_netlink_transact(netlink, &request, collect_filter, dump);
}

static const struct fence_filter *find_fence(const struct filter_dump *dump,
                                             const struct sl_fence *fence)
{
    for (uint32_t i = 0; i < dump->count; i++) {
        if (fence == NULL || dump->fences[i].program_id == fence->program_ids[dump->direction])
            return &dump->fences[i];
    }
    return NULL;
}

static bool is_priority_free(const struct filter_dump *dump, uint32_t priority)
{
    return (dump->used[priority / 8] & 1u << priority % 8) == 0;
}

/* Return a priority that runs before all foreign filters, or 0 if there is none. */
static uint32_t find_priority_before_other_filters(const struct filter_dump *dump)
{
    uint32_t priority = dump->foreign == 0 || dump->foreign > DEFAULT_PRIORITY ? DEFAULT_PRIORITY
                                                                               : dump->foreign - 1;
    while (priority > 0 && !is_priority_free(dump, priority))
        priority--;
    for (uint32_t i = 0; i < dump->count && priority == 0; i++) {
        if (dump->fences[i].is_first) /* share the priority of an older fence */
            priority = dump->fences[i].priority;
    }
    return priority == 0 && dump->can_share_priority ? dump->foreign : priority;
}

static uint32_t find_free_priority(const struct filter_dump *dump)
{
    uint32_t priority = 1;
    while (priority < PRIORITIES - 1 && !is_priority_free(dump, priority))
        priority++;
    return priority;
}

static int change_qdisc(int netlink, uint32_t link, uint16_t type, uint16_t flags)
{
    struct sl_netlink_request request;
    const struct tcmsg hook = {.tcm_ifindex = (int)link,
                               .tcm_handle = TC_H_MAKE(TC_H_CLSACT, 0),
                               .tcm_parent = TC_H_CLSACT};
    struct nlmsghdr *m = sl_netlink_init_request(&request, type, flags, &hook, sizeof(hook));
    mnl_attr_put_strz(m, TCA_KIND, "clsact");
    return sl_netlink_transact(netlink, &request, NULL, NULL);
}

/*
 * Create the clsact qdisc if it is missing. This fails if the interface has the older `ingress`
 * qdisc, which has no egress hook.
 */
static int ensure_clsact(const struct filter_dump *dump)
{
    return change_qdisc(dump->netlink, dump->link, RTM_NEWQDISC, NLM_F_CREATE);
}

bool sl_filter_create_qdisc(int netlink, uint32_t link)
{
    return change_qdisc(netlink, link, RTM_NEWQDISC, NLM_F_CREATE | NLM_F_EXCL) == 0;
}

void sl_filter_remove_empty_qdisc(int netlink, uint32_t link)
{
    struct filter_dump dump;
    for (int direction = 0; direction < SL_FENCE_DIRECTIONS; direction++) {
        if (dump_filters(&dump, netlink, link, direction) != 0 || dump.has_filters)
            return;
    }
    (void)change_qdisc(netlink, link, RTM_DELQDISC, 0);
}

static int add_filter(const struct filter_dump *dump, const struct sl_fence *fence,
                      uint32_t priority)
{
    int error = -EEXIST;
    for (uint32_t i = 0; i <= FENCES_MAX && error == -EEXIST; i++) {
        struct sl_netlink_request request;
        const struct tcmsg header =
            make_tcmsg(dump, priority, FIRST_HANDLE + (fence->mark << MARK_SHIFT) + i);
        struct nlmsghdr *m = sl_netlink_init_request(
            &request, RTM_NEWTFILTER, NLM_F_CREATE | NLM_F_EXCL, &header, sizeof(header));
        mnl_attr_put_strz(m, TCA_KIND, "bpf");
        struct nlattr *options = mnl_attr_nest_start(m, TCA_OPTIONS);
        mnl_attr_put_u32(m, TCA_BPF_FD, (uint32_t)fence->programs[dump->direction]);
        mnl_attr_put_strz(m, TCA_BPF_NAME, SL_FENCE_NAME);
        mnl_attr_put_u32(m, TCA_BPF_FLAGS, TCA_BPF_FLAG_ACT_DIRECT);
        mnl_attr_nest_end(m, options);
        error = sl_netlink_transact(dump->netlink, &request, NULL, NULL);
    }
    return error;
}

/* Remove all dumped fences except `kept`. */
static int remove_other_fences(const struct filter_dump *dump, const struct fence_filter *kept)
{
    int error = 0;
    for (uint32_t i = 0; i < dump->count && error == 0; i++) {
        struct sl_netlink_request request;
        const struct tcmsg header =
            make_tcmsg(dump, dump->fences[i].priority, dump->fences[i].handle);
        if (&dump->fences[i] == kept)
            continue;
        struct nlmsghdr *m =
            sl_netlink_init_request(&request, RTM_DELTFILTER, 0, &header, sizeof(header));
        mnl_attr_put_strz(m, TCA_KIND, "bpf");
        error = sl_netlink_transact(dump->netlink, &request, NULL, NULL);
    }
    return error;
}

static int attach_fence_filter(const struct filter_dump *dump, const struct sl_fence *fence)
{
    const struct fence_filter *own = find_fence(dump, fence);
    const uint32_t ahead = find_priority_before_other_filters(dump);
    if (own != NULL && (own->is_first || ahead == 0))
        return remove_other_fences(dump, own);
    int error = ensure_clsact(dump);
    if (error == 0)
        error = add_filter(dump, fence, ahead != 0 ? ahead : find_free_priority(dump));
    return error != 0 ? error : remove_other_fences(dump, NULL);
}

int sl_filter_attach_fence(int netlink, uint32_t link, const struct sl_fence *fence)
{
    struct filter_dump dump;
    int error = 0;
    for (int direction = 0; direction < SL_FENCE_DIRECTIONS && error == 0; direction++) {
        error = dump_filters(&dump, netlink, link, direction);
        if (error == 0)
            error = attach_fence_filter(&dump, fence);
    }
    return error;
}

/* Removes all fences from the interface. Returns the number of filters, or -errno. */
static int detach_fences(int netlink, uint32_t link)
{
    struct filter_dump dump;
    int count = 0;
    for (int direction = 0; direction < SL_FENCE_DIRECTIONS; direction++) {
        int error = dump_filters(&dump, netlink, link, direction);
        if (error == 0)
            error = remove_other_fences(&dump, NULL);
        if (error != 0)
            return error;
        count += (int)dump.count;
    }
    return count;
}

struct sl_filter_position sl_filter_find_fence_position(int netlink, uint32_t link,
                                                        const struct sl_fence *fence)
{
    struct sl_filter_position position = {.state = SL_FILTER_FIRST};
    struct filter_dump dump;
    for (int direction = 0; direction < SL_FENCE_DIRECTIONS; direction++) {
        const struct fence_filter *own =
            dump_filters(&dump, netlink, link, direction) == 0 ? find_fence(&dump, fence) : NULL;
        if (own == NULL)
            return (struct sl_filter_position){.state = SL_FILTER_MISSING};
        if (!own->is_first || count_tcx_programs(link, dump.direction) > 0)
            position.state = SL_FILTER_BEHIND;
        position.mark = own->handle >> MARK_SHIFT & SL_FENCE_MARKS;
        if (direction == SL_FENCE_IN)
            position.priority = own->priority;
    }
    return position;
}

/* ---- Cleanup after a stopped node ---- */

static bool contains_ifindex(uint32_t link, const uint32_t *links, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (links[i] == link)
            return true;
    }
    return false;
}

static int detach_fences_from_interfaces(int netlink, const uint32_t *kept, uint32_t kept_count)
{
    struct if_nameindex *all = if_nameindex();
    int count = 0;
    if (all == NULL)
        return -errno;
    for (const struct if_nameindex *entry = all; entry->if_index != 0 && count >= 0; entry++) {
        if (contains_ifindex(entry->if_index, kept, kept_count))
            continue;
        int filters = detach_fences(netlink, entry->if_index);
        count = filters < 0 ? filters : count + (filters > 0);
    }
    if_freenameindex(all);
    return count;
}

bool sl_fence_is_attached_with_mark(uint32_t mark)
{
    struct if_nameindex *all = if_nameindex();
    const int netlink = all != NULL ? sl_netlink_open(0) : -1;
    bool found = false;
    for (const struct if_nameindex *entry = all; netlink >= 0 && entry->if_index != 0; entry++) {
        const struct sl_filter_position position =
            sl_filter_find_fence_position(netlink, entry->if_index, NULL);
        found |= position.state != SL_FILTER_MISSING && position.mark == mark;
    }
    if (netlink >= 0)
        close(netlink);
    if (all != NULL)
        if_freenameindex(all);
    return found;
}

int sl_fence_remove_vips_and_filters(const uint32_t *kept, uint32_t kept_count)
{
    int netlink = sl_netlink_open(0);
    if (netlink < 0)
        return netlink;
    int result = sl_address_remove_all(netlink);
    if (result == 0)
        result = detach_fences_from_interfaces(netlink, kept, kept_count);
    close(netlink);
    return result;
}
