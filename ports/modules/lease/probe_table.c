/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/probe_table.h"

#include <string.h>
#include <sys/random.h>

#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "lib/base/words.h"

/* Probes that ping a host after its claim. They outlast the losses that a standby tolerates. */
#define PINGS_PER_CLAIM 6
#define ONE_PING        (1ull << 48) /* the unit of the count in an entry of `claimants` */
#define MAC_MASK        (ONE_PING - 1)
#define MULTICAST_BIT   (1ull << 40)

static uint64_t load(const uint64_t *field)
{
    return __atomic_load_n(field, __ATOMIC_RELAXED);
}

static uint64_t exchange(uint64_t *field, uint64_t value)
{
    return __atomic_exchange_n(field, value, __ATOMIC_RELAXED);
}

static uint64_t next_token(struct sl_probe_table *table)
{
    table->token_count++;
    return sl_hash(&table->key, &table->token_count, sizeof(table->token_count));
}

/* Reduce an echo reply's data and destination to one word, which threads can share. */
static uint64_t digest_reply(const struct sl_probe_table *table, uint64_t data,
                             const struct sl_endpoint *to)
{
    return data ^ sl_hash(&table->key, to->ip, sizeof(to->ip));
}

void sl_probe_table_init(struct sl_probe_table *table, sl_probe_transmit_fn transmit, void *context)
{
    /* A node does not start without getrandom(), and small reads are never interrupted. */
    SL_ASSERT(getrandom(&table->key, sizeof(table->key), 0) == sizeof(table->key));
    table->echo_id = (uint32_t)next_token(table);
    table->transmit = transmit;
    table->context = context;
}

/* Expect replies that were never requested, and forget what has been heard. */
static void discard_answers(struct sl_probe_table *table, struct sl_probed_address *address)
{
    exchange(&address->expected[0], next_token(table));
    exchange(&address->expected[1], next_token(table));
    exchange(&address->claimed_mac, 0);
    exchange(&address->replied_mac, 0);
    address->was_answered = address->has_replied = false;
}

void sl_probe_table_add(struct sl_probe_table *table, uint32_t group, struct sl_endpoint at)
{
    struct sl_probed_group *g = &table->groups[group];
    uint32_t i = 0;
    while (i < table->count && table->all[i].group != SL_GROUPS_MAX)
        i++;
    SL_ASSERT(i < SL_COUNT_OF(table->all) && g->count < SL_PROBE_GROUP_ADDRESSES);
    struct sl_probed_address *address = g->addresses[g->count++] = &table->all[i];
    uint64_t ip[2];
    memcpy(ip, at.ip, sizeof(ip));
    address->at = at;
    sl_words_store(address->ip, ip, sizeof(ip));
    for (uint32_t k = 0; k < SL_PROBE_CLAIMANTS; k++)
        exchange(&address->claimants[k], 0);
    discard_answers(table, address);
    __atomic_store_n(&address->group, group, __ATOMIC_RELEASE);
    __atomic_store_n(&table->count, SL_MAX(table->count, i + 1), __ATOMIC_RELEASE);
}

void sl_probe_table_remove_group(struct sl_probe_table *table, uint32_t group)
{
    for (struct sl_probed_group *g = &table->groups[group]; g->count > 0;) {
        struct sl_probed_address *address = g->addresses[--g->count];
        __atomic_store_n(&address->group, SL_GROUPS_MAX, __ATOMIC_RELEASE);
        __atomic_store_n(&address->link, 0, __ATOMIC_RELAXED);
        address->at = (struct sl_endpoint){};
    }
}

/* Read the group first, so that it is never that of an address which has replaced this one. */
static uint32_t match_address(const struct sl_probed_address *address, const struct sl_endpoint *at)
{
    const uint32_t group = __atomic_load_n(&address->group, __ATOMIC_ACQUIRE);
    const uint64_t ip[2] = {load(&address->ip[0]), load(&address->ip[1])};
    return memcmp(ip, at->ip, sizeof(ip)) == 0 ? group : SL_GROUPS_MAX;
}

uint32_t sl_probe_table_find_group(const struct sl_probe_table *table, const struct sl_endpoint *at)
{
    const uint32_t count = __atomic_load_n(&table->count, __ATOMIC_ACQUIRE);
    uint32_t group = SL_GROUPS_MAX;
    for (uint32_t i = 0; i < count && group == SL_GROUPS_MAX; i++)
        group = match_address(&table->all[i], at);
    return group;
}

/*
 * Return the source for a host without an address. For IPv6, that is the link-local address which
 * its MAC address implies (RFC 4291, appendix A). The solicitation tells the peer how to reach it.
 */
static struct sl_endpoint default_source(bool is_v4, uint64_t own_mac)
{
    uint8_t m[ETH_ALEN];
    sl_mac_number_store(m, own_mac);
    const uint8_t unspecified[4] = {0};
    const uint8_t link_local[16] = {0xfe, 0x80, [8] = m[0] ^ 2, m[1], m[2],
                                    0xff, 0xfe, m[3],           m[4], m[5]};
    return is_v4 ? sl_endpoint_v4(unspecified, 0) : sl_endpoint_v6(link_local, 0);
}

void sl_probed_address_set_link(struct sl_probed_address *address, uint32_t link, uint64_t own_mac,
                                const uint8_t *own_ip)
{
    const bool is_v4 = sl_endpoint_is_v4(&address->at);
    __atomic_store_n(&address->link, link, __ATOMIC_RELAXED);
    exchange(&address->own_mac, own_mac);
    if (own_ip == NULL)
        address->source = default_source(is_v4, own_mac);
    else
        address->source = is_v4 ? sl_endpoint_v4(own_ip, 0) : sl_endpoint_v6(own_ip, 0);
}

/* ---- Sending ---- */

static void transmit_to(const struct sl_probe_table *table, const struct sl_probed_address *address,
                        struct sl_probe_packet *packet, uint64_t mac)
{
    packet->to_mac = mac;
    table->transmit(table->context, address->link, packet);
}

/*
 * Solicit before pinging, because that also tells the peer this host's MAC address. An owner would
 * ignore the peer's request for it, which comes from the VIP. While the address replies, solicit by
 * unicast, because switches limit the rate of broadcasts.
 */
static void send_to_address(struct sl_probe_table *table, struct sl_probed_address *address)
{
    const struct sl_echo_token token = {table->echo_id, next_token(table)};
    exchange(&address->expected[1],
             exchange(&address->expected[0], digest_reply(table, token.data, &address->source)));
    struct sl_probe_packet solicitation =
        sl_probe_packet_build_solicitation(address->own_mac, &address->source, &address->at);
    struct sl_probe_packet echo = sl_probe_packet_build_echo(&address->source, &address->at, token);
    if (!address->was_answered)
        table->transmit(table->context, address->link, &solicitation);
    for (uint32_t i = 0; i < SL_PROBE_CLAIMANTS; i++) {
        if (load(&address->claimants[i]) < ONE_PING)
            continue;
        const uint64_t mac =
            __atomic_sub_fetch(&address->claimants[i], ONE_PING, __ATOMIC_RELAXED) & MAC_MASK;
        if (address->was_answered)
            transmit_to(table, address, &solicitation, mac);
        transmit_to(table, address, &echo, mac);
    }
}

void sl_probe_table_send(struct sl_probe_table *table, uint32_t group, bool is_first)
{
    const struct sl_probed_group *g = &table->groups[group];
    for (uint32_t i = 0; i < g->count; i++) {
        if (is_first)
            discard_answers(table, g->addresses[i]);
        if (g->addresses[i]->link != 0)
            send_to_address(table, g->addresses[i]);
    }
}

/*
 * The addresses need not reply to the same probe, or packet loss would make a group with many of
 * them seem free.
 */
static enum sl_address_echo collect_echo(const struct sl_probed_group *g)
{
    enum sl_address_echo echo = SL_ADDRESS_ECHO_SKIPPED;
    for (uint32_t i = 0; i < g->count; i++) {
        if (g->addresses[i]->link == 0)
            continue;
        if (!g->addresses[i]->has_replied)
            return SL_ADDRESS_ECHO_MISSING;
        echo = SL_ADDRESS_ECHO_COMPLETE;
    }
    for (uint32_t i = 0; i < g->count; i++)
        g->addresses[i]->has_replied = false;
    return echo;
}

struct sl_address_answer sl_probe_table_collect(struct sl_probe_table *table, uint32_t group)
{
    const struct sl_probed_group *g = &table->groups[group];
    struct sl_address_answer answer = {.mac = 0};
    const struct sl_endpoint *lowest = NULL;
    for (uint32_t i = 0; i < g->count; i++) {
        struct sl_probed_address *address = g->addresses[i];
        const uint64_t claimed_mac = exchange(&address->claimed_mac, 0);
        const uint64_t replied_mac = exchange(&address->replied_mac, 0);
        address->was_answered = replied_mac != 0 && claimed_mac != 0;
        address->has_replied |= replied_mac != 0;
        if (claimed_mac == 0 ||
            (lowest != NULL && memcmp(lowest->ip, address->at.ip, sizeof(lowest->ip)) < 0))
            continue;
        lowest = &address->at;
        answer.mac = replied_mac != 0 ? replied_mac : claimed_mac;
        answer.own_mac = address->own_mac;
    }
    answer.echo = collect_echo(g);
    return answer;
}

/* ---- Receiving ---- */

/* A new claimant replaces only one that has expired, so that a flood cannot displace the owner. */
static void record_claim(struct sl_probed_address *address, uint64_t mac)
{
    uint64_t *entry = NULL;
    for (uint32_t i = 0; i < SL_PROBE_CLAIMANTS; i++) {
        const uint64_t claimant = load(&address->claimants[i]);
        if ((claimant & MAC_MASK) == mac || (entry == NULL && claimant < ONE_PING))
            entry = &address->claimants[i];
    }
    if (entry != NULL)
        exchange(entry, mac + PINGS_PER_CLAIM * ONE_PING);
    exchange(&address->claimed_mac, mac);
}

static bool is_reply_to_probe(const struct sl_probe_table *table,
                              const struct sl_probed_address *address,
                              const struct sl_probe_reply *reply)
{
    const uint64_t digest = digest_reply(table, reply->token.data, &reply->to);
    return reply->token.id == table->echo_id &&
           (digest == load(&address->expected[0]) || digest == load(&address->expected[1]));
}

void sl_probe_table_receive(struct sl_probe_table *table, uint32_t link, uint64_t from_mac,
                            const struct sl_probe_reply *reply)
{
    if (reply->kind == SL_PROBE_REPLY_NONE || from_mac == 0 || (from_mac & MULTICAST_BIT) != 0)
        return;
    const uint32_t count = __atomic_load_n(&table->count, __ATOMIC_ACQUIRE);
    for (struct sl_probed_address *address = table->all; address < table->all + count; address++) {
        if (match_address(address, &reply->address) == SL_GROUPS_MAX ||
            link != __atomic_load_n(&address->link, __ATOMIC_RELAXED) ||
            from_mac == load(&address->own_mac))
            continue;
        if (reply->kind == SL_PROBE_REPLY_CLAIM)
            record_claim(address, from_mac);
        else if (is_reply_to_probe(table, address, reply))
            exchange(&address->replied_mac, from_mac);
    }
}
