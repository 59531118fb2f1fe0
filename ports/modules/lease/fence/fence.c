/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/fence/fence.h"

#include <arpa/inet.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <net/if.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <linux/pkt_sched.h>

#include "lib/api/macros.h"
#include "ports/modules/lease/fence/address.h"
#include "ports/os/netlink.h"

/* ---- programs ---- */

/* BPF_TCX_INGRESS and BPF_TCX_EGRESS, which older headers lack. */
static const uint32_t TCX_HOOKS[SL_FENCE_WAYS] = {46, 47};

/* The kernel refuses a request whose unused bytes are not zero. */
static union bpf_attr *cleared(union bpf_attr *a)
{
    return memset(a, 0, sizeof(*a));
}

static int call(enum bpf_cmd command, union bpf_attr *a)
{
    long result = syscall(SYS_bpf, command, a, sizeof(*a));
    return result < 0 ? -errno : (int)result;
}

int sl_fence_create_deadlines(void)
{
    union bpf_attr a;
    cleared(&a)->map_type = BPF_MAP_TYPE_ARRAY;
    a.key_size = sizeof(uint32_t);
    a.value_size = sizeof(uint64_t);
    a.max_entries = SL_FENCE_DEADLINES;
    a.map_flags = BPF_F_MMAPABLE;
    return call(BPF_MAP_CREATE, &a);
}

static int create_addresses(void)
{
    union bpf_attr a;
    cleared(&a)->map_type = BPF_MAP_TYPE_HASH;
    a.key_size = 16;
    a.value_size = sizeof(uint32_t);
    a.max_entries = 2 * SL_FENCE_DEADLINES; /* one address of each family */
    return call(BPF_MAP_CREATE, &a);
}

#define OP(c, d, s, o, i)                                                   \
    {                                                                       \
        .code = (c), .dst_reg = (d), .src_reg = (s), .off = (o), .imm = (i) \
    }
#define SET(d, i)             OP(BPF_ALU64 | BPF_MOV | BPF_K, d, 0, 0, i)
#define COPY(d, s)            OP(BPF_ALU64 | BPF_MOV | BPF_X, d, s, 0, 0)
#define ADD(d, i)             OP(BPF_ALU64 | BPF_ADD | BPF_K, d, 0, 0, i)
#define SUBTRACT(d, s)        OP(BPF_ALU64 | BPF_SUB | BPF_X, d, s, 0, 0)
#define SHIFT_RIGHT(d, i)     OP(BPF_ALU64 | BPF_RSH | BPF_K, d, 0, 0, i)
#define LOAD(size, d, s, at)  OP(BPF_LDX | BPF_MEM | (size), d, s, at, 0)
#define PUSH(at, i)           OP(BPF_ST | BPF_MEM | BPF_W, BPF_REG_10, 0, at, i)
#define MAP(d, fd)            OP(BPF_LD | BPF_DW | BPF_IMM, d, BPF_PSEUDO_MAP_FD, 0, fd), OP(0, 0, 0, 0, 0)
#define CALL(function)        OP(BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_##function)
#define GO_IF(test, r, i, to) OP(BPF_JMP | (test) | BPF_K, r, 0, to, i)
#define RETURN(verdict)       SET(0, verdict), OP(BPF_JMP | BPF_EXIT, 0, 0, 0, 0)

/* A jump names one of these places, and aim() turns it into a distance. */
enum place { READ = 1, PASS };
#define READ_AT 17

static void aim(struct bpf_insn *code, int count)
{
    for (int i = 0; i < count; i++) {
        if (BPF_CLASS(code[i].code) == BPF_JMP && code[i].off != 0)
            code[i].off = (int16_t)((code[i].off == READ ? READ_AT : count - 2) - i - 1);
    }
}

/* Received ARP always passes: the machine must learn the new owner's MAC address, and its own
 * answer is dropped on the way out. */
static int load(int addresses, int deadlines, bool is_out)
{
    const int ip4 = ETH_HLEN + (is_out ? 12 : 16), ip6 = ETH_HLEN + (is_out ? 8 : 24);
    const int arp_sender = ETH_HLEN + 14;
    struct bpf_insn code[] = {
        COPY(6, 1), LOAD(BPF_W, 7, 6, offsetof(struct __sk_buff, protocol)),
        /* The key is on the stack, and begins as ::ffff:0.0.0.0. */
        PUSH(-16, 0), PUSH(-12, 0), PUSH(-8, (int32_t)htonl(0xffff)), PUSH(-4, 0),
        /* Register 2 is the address's offset in the frame, 3 its place in the key, 4 its length. */
        COPY(3, 10), ADD(3, -4), SET(4, 4), SET(2, ip4), GO_IF(BPF_JEQ, 7, htons(ETH_P_IP), READ),
        SET(2, arp_sender), GO_IF(BPF_JEQ, 7, htons(ETH_P_ARP), is_out ? READ : PASS),
        GO_IF(BPF_JNE, 7, htons(ETH_P_IPV6), PASS), SET(2, ip6), ADD(3, -12),
        SET(4, 16), [READ_AT] = COPY(1, 6), CALL(skb_load_bytes), GO_IF(BPF_JNE, 0, 0, PASS),
        MAP(1, addresses), COPY(2, 10), ADD(2, -16), CALL(map_lookup_elem),
        GO_IF(BPF_JEQ, 0, 0, PASS), COPY(2, 0), MAP(1, deadlines), CALL(map_lookup_elem),
        GO_IF(BPF_JEQ, 0, 0, PASS), LOAD(BPF_DW, 7, 0, 0), CALL(ktime_get_boot_ns),
        /* The time that is left must be below SL_FENCE_AHEAD_NS; a negative one is not. */
        SUBTRACT(7, 0), SHIFT_RIGHT(7, 32), GO_IF(BPF_JEQ, 7, 0, PASS), RETURN(TC_ACT_SHOT),
        RETURN(TC_ACT_UNSPEC), /* PASS: later filters see the frame */
    };
    union bpf_attr a;
    cleared(&a)->prog_type = BPF_PROG_TYPE_SCHED_CLS;
    a.insns = (uintptr_t)code;
    a.insn_cnt = SL_COUNT_OF(code);
    a.license = (uintptr_t) "BSD";
    memcpy(a.prog_name, SL_FENCE_NAME, sizeof(SL_FENCE_NAME));
    aim(code, (int)a.insn_cnt);
    return call(BPF_PROG_LOAD, &a);
}

static int read_id(int program, uint32_t *id)
{
    struct bpf_prog_info info;
    union bpf_attr a;
    memset(&info, 0, sizeof(info));
    cleared(&a)->info.bpf_fd = (uint32_t)program;
    a.info.info_len = sizeof(info);
    a.info.info = (uintptr_t)&info;
    int error = call(BPF_OBJ_GET_INFO_BY_FD, &a);
    *id = info.id;
    return error;
}

int sl_fence_load(struct sl_fence *g, int deadlines)
{
    g->addresses = create_addresses();
    int error = g->addresses < 0 ? g->addresses : 0;
    for (int way = 0; way < SL_FENCE_WAYS && error == 0; way++) {
        g->programs[way] = load(g->addresses, deadlines, way == SL_FENCE_OUT);
        error = g->programs[way] < 0 ? g->programs[way]
                                     : read_id(g->programs[way], &g->program_ids[way]);
    }
    return error;
}

int sl_fence_guard(const struct sl_fence *g, const uint8_t ip[16], uint32_t index)
{
    union bpf_attr a;
    cleared(&a)->map_fd = (uint32_t)g->addresses;
    a.key = (uintptr_t)ip;
    a.value = (uintptr_t)&index;
    return call(BPF_MAP_UPDATE_ELEM, &a);
}

/* Counts the programs on the interface's tcx hook (Linux 6.6), which run before all filters. */
static uint32_t programs_before(uint32_t link, enum sl_fence_way way)
{
    union bpf_attr a;
    cleared(&a)->query.target_fd = link;
    a.query.attach_type = TCX_HOOKS[way];
    return call(BPF_PROG_QUERY, &a) == 0 ? a.query.prog_cnt : 0;
}

/* ---- filters ---- */

/* The fence leaves lower numbers to programs that insist on them, and moves if one comes. */
#define USUAL_PRIORITY 100u
#define PRIORITIES     65536u
#define FIRST_HANDLE   0x53000000u /* other programs count their handles from 1 */
#define MARK_AT        4           /* a handle has the fence's mark above this many bits */
#define FENCES_MAX     8

struct found {
    uint32_t priority, handle, program_id;
    bool is_first;
};

/* The filters of one way, which the kernel lists in the order in which they run. */
struct survey {
    int netlink;
    uint32_t link;
    enum sl_fence_way way;
    uint8_t used[PRIORITIES / 8];
    uint32_t foreign; /* priority of the first filter that is no fence; 0: there is none */
    bool has_filters; /* of any owner, in any chain */
    bool may_join;    /* that filter is a BPF program for all protocols */
    uint32_t count;
    struct found fences[FENCES_MAX];
};

static struct tcmsg place_of(const struct survey *s, uint32_t priority, uint32_t handle)
{
    const uint32_t hook = s->way == SL_FENCE_OUT ? TC_H_MIN_EGRESS : TC_H_MIN_INGRESS;
    return (struct tcmsg){.tcm_ifindex = (int)s->link,
                          .tcm_handle = handle,
                          .tcm_parent = TC_H_MAKE(TC_H_CLSACT, hook),
                          .tcm_info = priority != 0 ? priority << 16 | htons(ETH_P_ALL) : 0};
}

static bool has_text(const struct nlattr *a, const char *text)
{
    return a != NULL && mnl_attr_validate(a, MNL_TYPE_NUL_STRING) == 0 &&
           strcmp(mnl_attr_get_str(a), text) == 0;
}

static void note(void *context, const struct nlmsghdr *message)
{
    struct survey *s = context;
    const struct tcmsg *t = mnl_nlmsg_get_payload(message);
    const struct nlattr *options = sl_netlink_find(message, sizeof(*t), TCA_OPTIONS);
    uint32_t chain = 0;
    s->has_filters = true;
    sl_netlink_get(sl_netlink_find(message, sizeof(*t), TCA_CHAIN), &chain, sizeof(chain));
    if (mnl_nlmsg_get_payload_len(message) < sizeof(*t) || chain != 0)
        return;
    const bool is_bpf = has_text(sl_netlink_find(message, sizeof(*t), TCA_KIND), "bpf");
    struct found one = {t->tcm_info >> 16, t->tcm_handle, 0, s->foreign == 0};
    s->used[one.priority / 8] |= (uint8_t)(1u << one.priority % 8);
    if (is_bpf && one.handle == 0) /* the heading of a priority */
        return;
    if (is_bpf && has_text(sl_netlink_find_in(options, TCA_BPF_NAME), SL_FENCE_NAME)) {
        sl_netlink_get(sl_netlink_find_in(options, TCA_BPF_ID), &one.program_id,
                       sizeof(one.program_id));
        if (s->count < FENCES_MAX)
            s->fences[s->count++] = one;
    } else if (s->foreign == 0) {
        s->foreign = one.priority;
        s->may_join = is_bpf && TC_H_MIN(t->tcm_info) == htons(ETH_P_ALL);
    }
}

static int survey(struct survey *s, int netlink, uint32_t link, int way)
{
    struct sl_netlink_request request;
    *s = (struct survey){.netlink = netlink, .link = link, .way = (enum sl_fence_way)way};
    const struct tcmsg all = place_of(s, 0, 0);
    sl_netlink_begin(&request, RTM_GETTFILTER, NLM_F_DUMP, &all, sizeof(all));
    return sl_netlink_ask(netlink, &request, note, s);
}

static const struct found *find(const struct survey *s, const struct sl_fence *fence)
{
    for (uint32_t i = 0; i < s->count; i++) {
        if (fence == NULL || s->fences[i].program_id == fence->program_ids[s->way])
            return &s->fences[i];
    }
    return NULL;
}

static bool is_free(const struct survey *s, uint32_t priority)
{
    return (s->used[priority / 8] & 1u << priority % 8) == 0;
}

/* Returns a priority at which the fence runs before all foreign filters; 0: there is none. */
static uint32_t priority_ahead(const struct survey *s)
{
    uint32_t priority =
        s->foreign == 0 || s->foreign > USUAL_PRIORITY ? USUAL_PRIORITY : s->foreign - 1;
    while (priority > 0 && !is_free(s, priority))
        priority--;
    for (uint32_t i = 0; i < s->count && priority == 0; i++) {
        if (s->fences[i].is_first) /* an earlier fence has the last such place */
            priority = s->fences[i].priority;
    }
    return priority == 0 && s->may_join ? s->foreign : priority;
}

static uint32_t priority_behind(const struct survey *s)
{
    uint32_t priority = 1;
    while (priority < PRIORITIES - 1 && !is_free(s, priority))
        priority++;
    return priority;
}

static int change_qdisc(int netlink, uint32_t link, uint16_t type, uint16_t flags)
{
    struct sl_netlink_request request;
    const struct tcmsg hook = {.tcm_ifindex = (int)link,
                               .tcm_handle = TC_H_MAKE(TC_H_CLSACT, 0),
                               .tcm_parent = TC_H_CLSACT};
    struct nlmsghdr *m = sl_netlink_begin(&request, type, flags, &hook, sizeof(hook));
    mnl_attr_put_strz(m, TCA_KIND, "clsact");
    return sl_netlink_ask(netlink, &request, NULL, NULL);
}

/* An existing clsact stays as it is. The kernel refuses if the old `ingress` discipline has the
 * place, which has no way out. */
static int add_hook(const struct survey *s)
{
    return change_qdisc(s->netlink, s->link, RTM_NEWQDISC, NLM_F_CREATE);
}

bool sl_filter_create_qdisc(int netlink, uint32_t link)
{
    return change_qdisc(netlink, link, RTM_NEWQDISC, NLM_F_CREATE | NLM_F_EXCL) == 0;
}

void sl_filter_remove_empty_qdisc(int netlink, uint32_t link)
{
    struct survey s;
    for (int way = 0; way < SL_FENCE_WAYS; way++) {
        if (survey(&s, netlink, link, way) != 0 || s.has_filters)
            return;
    }
    (void)change_qdisc(netlink, link, RTM_DELQDISC, 0);
}

static int add(const struct survey *s, const struct sl_fence *fence, uint32_t priority)
{
    int error = -EEXIST;
    for (uint32_t i = 0; i <= FENCES_MAX && error == -EEXIST; i++) {
        struct sl_netlink_request request;
        const struct tcmsg place =
            place_of(s, priority, FIRST_HANDLE + (fence->mark << MARK_AT) + i);
        struct nlmsghdr *m = sl_netlink_begin(&request, RTM_NEWTFILTER, NLM_F_CREATE | NLM_F_EXCL,
                                              &place, sizeof(place));
        mnl_attr_put_strz(m, TCA_KIND, "bpf");
        struct nlattr *options = mnl_attr_nest_start(m, TCA_OPTIONS);
        mnl_attr_put_u32(m, TCA_BPF_FD, (uint32_t)fence->programs[s->way]);
        mnl_attr_put_strz(m, TCA_BPF_NAME, SL_FENCE_NAME);
        mnl_attr_put_u32(m, TCA_BPF_FLAGS, TCA_BPF_FLAG_ACT_DIRECT);
        mnl_attr_nest_end(m, options);
        error = sl_netlink_ask(s->netlink, &request, NULL, NULL);
    }
    return error;
}

/* Removes the fences that the survey has found, except `kept`. */
static int remove_others(const struct survey *s, const struct found *kept)
{
    int error = 0;
    for (uint32_t i = 0; i < s->count && error == 0; i++) {
        struct sl_netlink_request request;
        const struct tcmsg place = place_of(s, s->fences[i].priority, s->fences[i].handle);
        if (&s->fences[i] == kept)
            continue;
        struct nlmsghdr *m = sl_netlink_begin(&request, RTM_DELTFILTER, 0, &place, sizeof(place));
        mnl_attr_put_strz(m, TCA_KIND, "bpf");
        error = sl_netlink_ask(s->netlink, &request, NULL, NULL);
    }
    return error;
}

static int attach_one(const struct survey *s, const struct sl_fence *fence)
{
    const struct found *own = find(s, fence);
    const uint32_t ahead = priority_ahead(s);
    if (own != NULL && (own->is_first || ahead == 0))
        return remove_others(s, own);
    int error = add_hook(s);
    if (error == 0)
        error = add(s, fence, ahead != 0 ? ahead : priority_behind(s));
    return error != 0 ? error : remove_others(s, NULL);
}

int sl_filter_attach(int netlink, uint32_t link, const struct sl_fence *fence)
{
    struct survey s;
    int error = 0;
    for (int way = 0; way < SL_FENCE_WAYS && error == 0; way++) {
        error = survey(&s, netlink, link, way);
        if (error == 0)
            error = attach_one(&s, fence);
    }
    return error;
}

/* Removes all fences from the interface. Returns the number of filters, or -errno. */
static int filter_detach(int netlink, uint32_t link)
{
    struct survey s;
    int count = 0;
    for (int way = 0; way < SL_FENCE_WAYS; way++) {
        int error = survey(&s, netlink, link, way);
        if (error == 0)
            error = remove_others(&s, NULL);
        if (error != 0)
            return error;
        count += (int)s.count;
    }
    return count;
}

struct sl_filter_place sl_filter_find(int netlink, uint32_t link, const struct sl_fence *fence)
{
    struct sl_filter_place place = {.state = SL_FILTER_FIRST};
    struct survey s;
    for (int way = 0; way < SL_FENCE_WAYS; way++) {
        const struct found *own = survey(&s, netlink, link, way) == 0 ? find(&s, fence) : NULL;
        if (own == NULL)
            return (struct sl_filter_place){.state = SL_FILTER_MISSING};
        if (!own->is_first || programs_before(link, s.way) > 0)
            place.state = SL_FILTER_BEHIND;
        place.mark = own->handle >> MARK_AT & SL_FENCE_MARKS;
        if (way == SL_FENCE_IN)
            place.priority = own->priority;
    }
    return place;
}

/* ---- what a node has left ---- */

static bool is_among(uint32_t link, const uint32_t *links, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (links[i] == link)
            return true;
    }
    return false;
}

static int detach_all(int netlink, const uint32_t *kept, uint32_t kept_count)
{
    struct if_nameindex *all = if_nameindex();
    int count = 0;
    if (all == NULL)
        return -errno;
    for (const struct if_nameindex *one = all; one->if_index != 0 && count >= 0; one++) {
        if (is_among(one->if_index, kept, kept_count))
            continue;
        int filters = filter_detach(netlink, one->if_index);
        count = filters < 0 ? filters : count + (filters > 0);
    }
    if_freenameindex(all);
    return count;
}

bool sl_fence_has_mark(uint32_t mark)
{
    struct if_nameindex *all = if_nameindex();
    const int netlink = all != NULL ? sl_netlink_open(0) : -1;
    bool has = false;
    for (const struct if_nameindex *one = all; netlink >= 0 && one->if_index != 0; one++) {
        const struct sl_filter_place place = sl_filter_find(netlink, one->if_index, NULL);
        has |= place.state != SL_FILTER_MISSING && place.mark == mark;
    }
    if (netlink >= 0)
        close(netlink);
    if (all != NULL)
        if_freenameindex(all);
    return has;
}

int sl_fence_sweep(const uint32_t *kept, uint32_t kept_count)
{
    int netlink = sl_netlink_open(0);
    if (netlink < 0)
        return netlink;
    int result = sl_address_remove_all(netlink);
    if (result == 0)
        result = detach_all(netlink, kept, kept_count);
    close(netlink);
    return result;
}
