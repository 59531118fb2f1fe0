/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/gate/program.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* BPF_TCX_INGRESS and BPF_TCX_EGRESS, which older headers lack. */
static const uint32_t TCX_HOOKS[SL_GATE_WAYS] = {46, 47};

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

int sl_gate_create_deadlines(void)
{
    union bpf_attr a;
    cleared(&a)->map_type = BPF_MAP_TYPE_ARRAY;
    a.key_size = sizeof(uint32_t);
    a.value_size = sizeof(uint64_t);
    a.max_entries = SL_GATE_DEADLINES;
    a.map_flags = BPF_F_MMAPABLE;
    return call(BPF_MAP_CREATE, &a);
}

static int create_addresses(void)
{
    union bpf_attr a;
    cleared(&a)->map_type = BPF_MAP_TYPE_HASH;
    a.key_size = 16;
    a.value_size = sizeof(uint32_t);
    a.max_entries = 2 * SL_GATE_DEADLINES; /* one address of each family */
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
        /* The time that is left must be below SL_GATE_AHEAD_NS; a negative one is not. */
        SUBTRACT(7, 0), SHIFT_RIGHT(7, 32), GO_IF(BPF_JEQ, 7, 0, PASS), RETURN(TC_ACT_SHOT),
        RETURN(TC_ACT_UNSPEC), /* PASS: later filters see the frame */
    };
    union bpf_attr a;
    cleared(&a)->prog_type = BPF_PROG_TYPE_SCHED_CLS;
    a.insns = (uintptr_t)code;
    a.insn_cnt = sizeof(code) / sizeof(code[0]);
    a.license = (uintptr_t) "BSD";
    memcpy(a.prog_name, SL_GATE_NAME, sizeof(SL_GATE_NAME));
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

int sl_gate_load(struct sl_gate *g, int deadlines)
{
    g->addresses = create_addresses();
    int error = g->addresses < 0 ? g->addresses : 0;
    for (int way = 0; way < SL_GATE_WAYS && error == 0; way++) {
        g->programs[way] = load(g->addresses, deadlines, way == SL_GATE_OUT);
        error = g->programs[way] < 0 ? g->programs[way]
                                     : read_id(g->programs[way], &g->program_ids[way]);
    }
    return error;
}

int sl_gate_guard(const struct sl_gate *g, const uint8_t ip[16], uint32_t index)
{
    union bpf_attr a;
    cleared(&a)->map_fd = (uint32_t)g->addresses;
    a.key = (uintptr_t)ip;
    a.value = (uintptr_t)&index;
    return call(BPF_MAP_UPDATE_ELEM, &a);
}

uint32_t sl_gate_programs_before(uint32_t link, enum sl_gate_way way)
{
    union bpf_attr a;
    cleared(&a)->query.target_fd = link;
    a.query.attach_type = TCX_HOOKS[way];
    return call(BPF_PROG_QUERY, &a) == 0 ? a.query.prog_cnt : 0;
}
