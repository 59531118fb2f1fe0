/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/lease/group_table.h"

#include <string.h>

#define ROW(key, type, field, least, most, choices, fallback, example, help)                      \
    {                                                                                             \
        "owner", key, SL_OPTION_##type, offsetof(struct sl_options, field), least, most, choices, \
            fallback, example, help                                                               \
    }

const struct sl_option sl_group_table[SL_GROUP_KEYS] = {
    ROW("candidates", CANDIDATES, leases[0], 0, 0, NULL, NULL, "one, two",
        "Members that may own the group, the best one first; or each as NAME:PRIORITY, where the "
        "greatest priority is the best."),
    ROW("prefer", CHOICE, leases[0].prefer, 0, 0, "one|any", "one", NULL,
        "one: there are never two owners, and there is none without a majority of the witnesses. "
        "any: there is always an owner, and one on each side of a cut, as with VRRP."),
    ROW("take_back", DURATION, leases[0].take_back_ns, 0, UINT64_MAX, NULL, "0", NULL,
        "Time after which a better candidate that has returned takes the group back. 0: never."),
    ROW("address", PREFIX4, groups[0].v4, 0, 0, NULL, "", NULL,
        "IPv4 address that the owner serves. Without any address, the group is only a name, for "
        "programs that act on it."),
    ROW("address6", PREFIX6, groups[0].v6, 0, 0, NULL, "", NULL,
        "IPv6 address that the owner serves."),
    ROW("interface", STRING, groups[0].interface, 0, 15, NULL, "", NULL,
        "The kernel's interface that gets the addresses. Without carrier on it, the node gives the "
        "group up. Empty: the node's own polled port answers ARP, neighbour discovery and ping for "
        "the addresses."),
    ROW("uplinks", UPLINKS, groups[0].uplinks, 0, 0, NULL, "", NULL,
        "Other interfaces by which packets for the addresses arrive, as with interface = lo and "
        "BGP. They get the gate, too, and one of them must have carrier."),
    ROW("assign", CHOICE, groups[0].assign, 0, 0, "no|yes", "yes", NULL,
        "no: another program, such as keepalived, puts the addresses on the interface. The gate "
        "keeps them silent while this node is not the owner."),
    ROW("file", STRING, groups[0].file, 0, 107, NULL, "", NULL,
        "File that contains 1 while this node is the owner, and else 0, such as keepalived's "
        "track_file. Empty: none."),
    ROW("gateway", GATEWAY4, groups[0].v4, 0, 0, NULL, "", NULL,
        "IPv4 address that must answer this machine's pings, or the node gives the group up. "
        "Empty: none."),
    ROW("gateway6", GATEWAY6, groups[0].v6, 0, 0, NULL, "", NULL,
        "IPv6 address that must answer this machine's pings, or the node gives the group up. "
        "Empty: none."),
    ROW("check", STRING, groups[0].check, 0, 255, NULL, "", NULL,
        "Shell command that must exit with 0 within check_interval, or the node gives the group "
        "up. It runs as the user who started the node, with few capabilities. Empty: none."),
    ROW("check_interval", DURATION, groups[0].check_interval_ns, 0, UINT64_MAX, NULL, "1s", NULL,
        "Time between two runs of `check`, and between two pings to a gateway; 50ms to 1h."),
    ROW("check_failures", NUMBER, groups[0].check_failures, 1, 100, NULL, "3", NULL,
        "Number of failed checks, or lost pings, in a row after which the node gives the group "
        "up."),
};

int sl_group_table_find(const char *key)
{
    for (int i = 0; i < SL_GROUP_KEYS; i++) {
        if (strcmp(sl_group_table[i].key, key) == 0)
            return i;
    }
    return -1;
}

struct sl_option sl_group_table_row(uint32_t row, uint32_t group)
{
    struct sl_option o = sl_group_table[row];
    const bool is_of_lease = o.offset < offsetof(struct sl_options, groups);
    o.offset +=
        group * (is_of_lease ? sizeof(struct sl_owner_group) : sizeof(struct sl_options_group));
    return o;
}
