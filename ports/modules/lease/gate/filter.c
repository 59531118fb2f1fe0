/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/gate/filter.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <linux/pkt_sched.h>
#include <string.h>

#include "ports/os/netlink.h"

/* The gate leaves lower numbers to programs that insist on them, and moves if one comes. */
#define USUAL_PRIORITY 100u
#define PRIORITIES     65536u
#define FIRST_HANDLE   0x53000000u /* other programs count their handles from 1 */
#define MARK_AT        4           /* a handle has the gate's mark above this many bits */
#define GATES_MAX      8

struct found {
    uint32_t priority, handle, program_id;
    bool is_first;
};

/* The filters of one way, which the kernel lists in the order in which they run. */
struct survey {
    int netlink;
    uint32_t link;
    enum sl_gate_way way;
    uint8_t used[PRIORITIES / 8];
    uint32_t foreign; /* priority of the first filter that is no gate; 0: there is none */
    bool may_join;    /* that filter is a BPF program for all protocols */
    uint32_t count;
    struct found gates[GATES_MAX];
};

static struct tcmsg place_of(const struct survey *s, uint32_t priority, uint32_t handle)
{
    const uint32_t hook = s->way == SL_GATE_OUT ? TC_H_MIN_EGRESS : TC_H_MIN_INGRESS;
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
    sl_netlink_get(sl_netlink_find(message, sizeof(*t), TCA_CHAIN), &chain, sizeof(chain));
    if (mnl_nlmsg_get_payload_len(message) < sizeof(*t) || chain != 0)
        return;
    const bool is_bpf = has_text(sl_netlink_find(message, sizeof(*t), TCA_KIND), "bpf");
    struct found one = {t->tcm_info >> 16, t->tcm_handle, 0, s->foreign == 0};
    s->used[one.priority / 8] |= (uint8_t)(1u << one.priority % 8);
    if (is_bpf && one.handle == 0) /* the heading of a priority */
        return;
    if (is_bpf && has_text(sl_netlink_find_in(options, TCA_BPF_NAME), SL_GATE_NAME)) {
        sl_netlink_get(sl_netlink_find_in(options, TCA_BPF_ID), &one.program_id,
                       sizeof(one.program_id));
        if (s->count < GATES_MAX)
            s->gates[s->count++] = one;
    } else if (s->foreign == 0) {
        s->foreign = one.priority;
        s->may_join = is_bpf && TC_H_MIN(t->tcm_info) == htons(ETH_P_ALL);
    }
}

static int survey(struct survey *s, int netlink, uint32_t link, int way)
{
    struct sl_netlink_request request;
    *s = (struct survey){.netlink = netlink, .link = link, .way = (enum sl_gate_way)way};
    const struct tcmsg all = place_of(s, 0, 0);
    sl_netlink_begin(&request, RTM_GETTFILTER, NLM_F_DUMP, &all, sizeof(all));
    return sl_netlink_ask(netlink, &request, note, s);
}

static const struct found *find(const struct survey *s, const struct sl_gate *gate)
{
    for (uint32_t i = 0; i < s->count; i++) {
        if (gate == NULL || s->gates[i].program_id == gate->program_ids[s->way])
            return &s->gates[i];
    }
    return NULL;
}

static bool is_free(const struct survey *s, uint32_t priority)
{
    return (s->used[priority / 8] & 1u << priority % 8) == 0;
}

/* Returns a priority at which the gate runs before all foreign filters; 0: there is none. */
static uint32_t priority_ahead(const struct survey *s)
{
    uint32_t priority =
        s->foreign == 0 || s->foreign > USUAL_PRIORITY ? USUAL_PRIORITY : s->foreign - 1;
    while (priority > 0 && !is_free(s, priority))
        priority--;
    for (uint32_t i = 0; i < s->count && priority == 0; i++) {
        if (s->gates[i].is_first) /* an earlier gate has the last such place */
            priority = s->gates[i].priority;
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

/* An existing clsact stays as it is. The kernel refuses if the old `ingress` discipline has the
 * place, which has no way out. */
static int add_hook(const struct survey *s)
{
    struct sl_netlink_request request;
    const struct tcmsg hook = {.tcm_ifindex = (int)s->link,
                               .tcm_handle = TC_H_MAKE(TC_H_CLSACT, 0),
                               .tcm_parent = TC_H_CLSACT};
    struct nlmsghdr *m =
        sl_netlink_begin(&request, RTM_NEWQDISC, NLM_F_CREATE, &hook, sizeof(hook));
    mnl_attr_put_strz(m, TCA_KIND, "clsact");
    return sl_netlink_ask(s->netlink, &request, NULL, NULL);
}

static int add(const struct survey *s, const struct sl_gate *gate, uint32_t priority)
{
    int error = -EEXIST;
    for (uint32_t i = 0; i <= GATES_MAX && error == -EEXIST; i++) {
        struct sl_netlink_request request;
        const struct tcmsg place =
            place_of(s, priority, FIRST_HANDLE + (gate->mark << MARK_AT) + i);
        struct nlmsghdr *m = sl_netlink_begin(&request, RTM_NEWTFILTER, NLM_F_CREATE | NLM_F_EXCL,
                                              &place, sizeof(place));
        mnl_attr_put_strz(m, TCA_KIND, "bpf");
        struct nlattr *options = mnl_attr_nest_start(m, TCA_OPTIONS);
        mnl_attr_put_u32(m, TCA_BPF_FD, (uint32_t)gate->programs[s->way]);
        mnl_attr_put_strz(m, TCA_BPF_NAME, SL_GATE_NAME);
        mnl_attr_put_u32(m, TCA_BPF_FLAGS, TCA_BPF_FLAG_ACT_DIRECT);
        mnl_attr_nest_end(m, options);
        error = sl_netlink_ask(s->netlink, &request, NULL, NULL);
    }
    return error;
}

/* Removes the gates that the survey has found, except `kept`. */
static int remove_others(const struct survey *s, const struct found *kept)
{
    int error = 0;
    for (uint32_t i = 0; i < s->count && error == 0; i++) {
        struct sl_netlink_request request;
        const struct tcmsg place = place_of(s, s->gates[i].priority, s->gates[i].handle);
        if (&s->gates[i] == kept)
            continue;
        struct nlmsghdr *m = sl_netlink_begin(&request, RTM_DELTFILTER, 0, &place, sizeof(place));
        mnl_attr_put_strz(m, TCA_KIND, "bpf");
        error = sl_netlink_ask(s->netlink, &request, NULL, NULL);
    }
    return error;
}

static int attach_one(const struct survey *s, const struct sl_gate *gate)
{
    const struct found *own = find(s, gate);
    const uint32_t ahead = priority_ahead(s);
    if (own != NULL && (own->is_first || ahead == 0))
        return remove_others(s, own);
    int error = add_hook(s);
    if (error == 0)
        error = add(s, gate, ahead != 0 ? ahead : priority_behind(s));
    return error != 0 ? error : remove_others(s, NULL);
}

int sl_filter_attach(int netlink, uint32_t link, const struct sl_gate *gate)
{
    struct survey s;
    int error = 0;
    for (int way = 0; way < SL_GATE_WAYS && error == 0; way++) {
        error = survey(&s, netlink, link, way);
        if (error == 0)
            error = attach_one(&s, gate);
    }
    return error;
}

int sl_filter_detach(int netlink, uint32_t link)
{
    struct survey s;
    int count = 0;
    for (int way = 0; way < SL_GATE_WAYS; way++) {
        int error = survey(&s, netlink, link, way);
        if (error == 0)
            error = remove_others(&s, NULL);
        if (error != 0)
            return error;
        count += (int)s.count;
    }
    return count;
}

struct sl_filter_place sl_filter_find(int netlink, uint32_t link, const struct sl_gate *gate)
{
    struct sl_filter_place place = {.state = SL_FILTER_FIRST};
    struct survey s;
    for (int way = 0; way < SL_GATE_WAYS; way++) {
        const struct found *own = survey(&s, netlink, link, way) == 0 ? find(&s, gate) : NULL;
        if (own == NULL)
            return (struct sl_filter_place){.state = SL_FILTER_MISSING};
        if (!own->is_first || sl_gate_programs_before(link, s.way) > 0)
            place.state = SL_FILTER_BEHIND;
        place.mark = own->handle >> MARK_AT & SL_GATE_MARKS;
        if (way == SL_GATE_IN)
            place.priority = own->priority;
    }
    return place;
}
