/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/monitor/seed_verdict.h"

#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "ports/os/endpoint_text.h"

/* Counts a seed's addresses by their use. */
struct uses {
    uint32_t mine, loopback;
    uint32_t wasted; /* this node's own or loopback addresses, of a family that this node has */
    struct sl_endpoint asked, at_loopback, beyond; /* beyond: no gateway leads there */
};

static bool is_loopback(const struct sl_endpoint *e)
{
    static const uint8_t one[16] = {[15] = 1};
    return sl_endpoint_is_v4(e) ? e->ip[12] == 127 : memcmp(e->ip, one, sizeof(one)) == 0;
}

/* On the port's link, or behind a gateway. With port udp the kernel knows the way. */
static bool has_way(const struct sl_options *o, const struct sl_endpoint *to)
{
    bool is_v4 = sl_endpoint_is_v4(to);
    const struct sl_options_family *f = is_v4 ? &o->v4 : &o->v6;
    const struct sl_endpoint own =
        is_v4 ? sl_endpoint_v4(f->address, 0) : sl_endpoint_v6(f->address, 0);
    struct sl_prefix link = {.bits = (uint8_t)(f->prefix_bits + (is_v4 ? 96 : 0))};
    bool is_link_local = to->ip[0] == 0xfe && (to->ip[1] & 0xc0) == 0x80;
    memcpy(link.ip, own.ip, sizeof(link.ip));
    return o->port.kind == SL_PORT_UDP || f->has_gateway || is_link_local ||
           sl_prefix_has(&link, to->ip);
}

static bool has_second(const struct sl_config *c, bool is_v4)
{
    return sl_endpoint_is_set(&c->second) && sl_endpoint_is_v4(&c->second) == is_v4;
}

static bool has_family(const struct sl_config *c, bool is_v4)
{
    return sl_endpoint_is_set(is_v4 ? &c->v4 : &c->v6) || has_second(c, is_v4);
}

static bool has_second_way(const struct sl_options *o, const struct sl_endpoint *to)
{
    const bool is_v4 = sl_endpoint_is_v4(to);
    return has_second(&o->config, is_v4) && (o->second.port.kind == SL_PORT_UDP ||
                                             (is_v4 ? o->second.v4 : o->second.v6).has_gateway ||
                                             sl_options_is_on_second(o, to->ip));
}

static void sort_one(struct uses *uses, const struct sl_options *o, const struct sl_endpoint *e)
{
    const struct sl_config *c = &o->config;
    bool is_usable = has_family(c, sl_endpoint_is_v4(e));
    bool mine = sl_endpoint_equal(e, &c->v4) || sl_endpoint_equal(e, &c->v6) ||
                sl_ip_and_port_equal(e, &c->second);
    bool loopback = is_loopback(e);
    uses->mine += mine;
    uses->loopback += loopback;
    uses->wasted += is_usable && (mine || loopback);
    if (loopback)
        uses->at_loopback = *e;
    else if (is_usable && !mine && (has_way(o, e) || has_second_way(o, e)))
        uses->asked = *e;
    else if (is_usable && !mine)
        uses->beyond = *e;
}

static void say(struct sl_seed_verdict *v, const char *advice, const char *what, ...)
    __attribute__((format(printf, 3, 4)));

static void say(struct sl_seed_verdict *v, const char *advice, const char *what, ...)
{
    va_list arguments;
    va_start(arguments, what);
    vsnprintf(v->what, sizeof(v->what), what, arguments);
    va_end(arguments);
    v->advice = advice;
}

static void say_unresolved(struct sl_seed_verdict *v, const struct sl_seed_state *s)
{
    say(v, "correct [join] seeds or the DNS; this node keeps trying", "cannot be resolved%s: %s",
        s->count > 0 ? " again, its former addresses are kept" : "", gai_strerror(s->error));
}

static void say_useless(struct sl_seed_verdict *v, const struct sl_seed_state *s,
                        const struct uses *uses)
{
    v->is_self = uses->mine > 0;
    if (v->is_self)
        say(v, "add another member to [join] seeds", "is this node itself");
    else if (uses->loopback > 0)
        say(v, "correct /etc/hosts or the DNS: no other node is reached there",
            "is the loopback address %s", sl_endpoint_text(&uses->at_loopback).text);
    else if (s->v4 > 0)
        say(v, "set port.address, or take another seed", "has only IPv4, and this node has none");
    else
        say(v, "set port.address6, or take another seed", "has only IPv6, and this node has none");
}

struct sl_seed_verdict sl_seed_verdict(const struct sl_options *o, const struct sl_seed_state *s)
{
    const struct sl_config *c = &o->config;
    struct sl_seed_verdict v = {.state = SL_NODE_SEED_LEFT_OUT, .advice = ""};
    struct uses uses = {0};
    for (uint32_t i = 0; i < s->count; i++)
        sort_one(&uses, o, &s->found[i]);
    v.asked = uses.asked;
    v.addresses =
        (has_family(c, true) ? s->v4 : 0) + (has_family(c, false) ? s->v6 : 0) - uses.wasted;
    if (v.addresses > 0)
        v.state = SL_NODE_SEED_ASKED;
    else if (s->looking_up)
        v.state = SL_NODE_SEED_LOOKING_UP;
    if (s->error != 0)
        say_unresolved(&v, s);
    else if (v.state == SL_NODE_SEED_LOOKING_UP)
        say(&v, "see whether the DNS answers", "is being looked up");
    else if (v.state == SL_NODE_SEED_LEFT_OUT)
        say_useless(&v, s, &uses);
    else if (!sl_endpoint_is_set(&uses.asked) && sl_endpoint_is_set(&uses.beyond))
        say(&v, "set port.gateway (port.gateway6) to the router of this node's link",
            "is in another network (%s); no gateway is set", sl_endpoint_text(&uses.beyond).text);
    return v;
}
