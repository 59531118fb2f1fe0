/* SPDX-License-Identifier: BSD-3-Clause */
/* Seed diagnostics. */
#include "ports/management/alarms/seed_watch.h"

#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "ports/os/plain_text.h"

/* ---- Seed classification ---- */

/* Classification of a seed's addresses. */
struct seed_addrs {
    uint32_t mine, loopback;
    uint32_t unusable; /* addresses of a supported family that are this node's own or loopback */
    struct sl_endpoint usable, at_loopback, unroutable; /* one example of each class */
};

static bool plane_b_has_family(const struct sl_config *c, bool is_v4)
{
    return sl_endpoint_is_set(&c->second) && sl_endpoint_is_v4(&c->second) == is_v4;
}

static bool has_address_family(const struct sl_config *c, bool is_v4)
{
    return sl_endpoint_is_set(is_v4 ? &c->v4 : &c->v6) || plane_b_has_family(c, is_v4);
}

static void classify_address(struct seed_addrs *seed_addrs, struct sl_seed_network network,
                             const struct sl_endpoint *e)
{
    const struct sl_config *c = network.config;
    bool is_usable = has_address_family(c, sl_endpoint_is_v4(e));
    bool mine = sl_endpoint_equal(e, &c->v4) || sl_endpoint_equal(e, &c->v6) ||
                sl_ip_and_port_equal(e, &c->second) || sl_endpoint_equal(e, &c->bound_v4) ||
                sl_endpoint_equal(e, &c->bound_v6);
    bool loopback =
        sl_seed_is_loopback(e) && !sl_seed_is_loopback(&c->v4) && !sl_seed_is_loopback(&c->v6);
    seed_addrs->mine += mine;
    seed_addrs->loopback += loopback;
    seed_addrs->unusable += is_usable && (mine || loopback);
    if (loopback)
        seed_addrs->at_loopback = *e;
    else if (is_usable && !mine &&
             (network.has_route == NULL || network.has_route(network.context, e)))
        seed_addrs->usable = *e;
    else if (is_usable && !mine)
        seed_addrs->unroutable = *e;
}

__attribute__((format(printf, 3, 4))) static void
set_problem(struct sl_seed_verdict *verdict, const char *advice, const char *what, ...)
{
    va_list arguments;
    va_start(arguments, what);
    vsnprintf(verdict->problem, sizeof(verdict->problem), what, arguments);
    va_end(arguments);
    verdict->advice = advice;
}

static void describe_unresolved_seed(struct sl_seed_verdict *verdict,
                                     const struct sl_seed_state *seed)
{
    set_problem(verdict, "correct join.seeds or the DNS record; this node keeps retrying",
                "cannot be resolved%s: %s",
                seed->count > 0 ? " again (keeping its previous addresses)" : "",
                gai_strerror(seed->error));
}

static void describe_unusable_seed(struct sl_seed_verdict *verdict,
                                   const struct sl_seed_state *seed,
                                   const struct seed_addrs *seed_addrs)
{
    verdict->is_self = seed_addrs->mine > 0;
    if (verdict->is_self)
        set_problem(verdict, "use another member's address as a seed", "is this node itself");
    else if (seed_addrs->loopback > 0)
        set_problem(verdict,
                    "correct /etc/hosts or the DNS record so that the name resolves to the seed's "
                    "real address",
                    "is the loopback address %s", sl_endpoint_text(&seed_addrs->at_loopback).text);
    else if (seed->v4 > 0)
        set_problem(verdict,
                    "set port.address, or use a different seed; in an embedded node, change the "
                    "listen address",
                    "has only an IPv4 address, and this node has none");
    else
        set_problem(verdict,
                    "set port.address6, or use a different seed; in an embedded node, change the "
                    "listen address",
                    "has only an IPv6 address, and this node has none");
}

struct sl_seed_verdict sl_seed_verdict(struct sl_seed_network network,
                                       const struct sl_seed_state *seed)
{
    const struct sl_config *c = network.config;
    struct sl_seed_verdict verdict = {.state = SL_NODE_SEED_SKIPPED, .advice = ""};
    struct seed_addrs seed_addrs = {0};
    for (uint32_t i = 0; i < seed->count; i++)
        classify_address(&seed_addrs, network, &seed->found[i]);
    verdict.target = seed_addrs.usable;
    verdict.addresses = (has_address_family(c, true) ? seed->v4 : 0) +
                        (has_address_family(c, false) ? seed->v6 : 0) - seed_addrs.unusable;
    if (verdict.addresses > 0)
        verdict.state = SL_NODE_SEED_ACTIVE;
    else if (seed->looking_up)
        verdict.state = SL_NODE_SEED_RESOLVING;
    if (seed->error != 0)
        describe_unresolved_seed(&verdict, seed);
    else if (verdict.state == SL_NODE_SEED_RESOLVING)
        set_problem(&verdict, "check that the DNS server is responding", "is being resolved");
    else if (verdict.state == SL_NODE_SEED_SKIPPED)
        describe_unusable_seed(&verdict, seed, &seed_addrs);
    else if (!sl_endpoint_is_set(&seed_addrs.usable) && sl_endpoint_is_set(&seed_addrs.unroutable))
        set_problem(&verdict, "set port.gateway (port.gateway6) to this subnet's router",
                    "is on a different subnet (%s); no gateway is set",
                    sl_endpoint_text(&seed_addrs.unroutable).text);
    return verdict;
}

/* ---- Alarms ---- */

#define MANUAL_JOIN_ADVICE                                                                       \
    "check that the seeds are running with the same key and cluster name, and that the program " \
    "calls sl_node_join() and passes all received packets to sl_node_receive() or sl_dpdk_rx()"

/*
 * Raise the alarm for a silent seed. The advice mentions the key, because members silently ignore
 * frames encrypted with an unknown one.
 */
static void raise_unresponsive_seed_alarm(const struct sl_seed_watch *watch,
                                          struct sl_alarms *alarms,
                                          const struct sl_seed_state *seed,
                                          const struct sl_endpoint *at)
{
    char advice[sizeof(alarms->list[0].shown.advice)], key[48] = "security.encryption = off";
    if (watch->key_id != 0)
        snprintf(key, sizeof(key), "the same key file (key %04x)", watch->key_id);
    snprintf(advice, sizeof(advice),
             "check that the seed is running with cluster.name = %.63s and %.30s, and that the "
             "VLAN, routes, and firewall allow UDP port %u",
             watch->network.config->cluster_name, key, at->port);
    sl_alarms_raise(alarms, SL_ALARM_SEED_UNREACHABLE, seed->text, 0, advice,
                    "'%.100s' is not responding at %s%s", seed->text, sl_endpoint_text(at).text,
                    watch->receives_own_frames ? ", or points back to this node" : "");
}

static void raise_seed_is_self_alarm(struct sl_alarms *alarms, const struct sl_seed_state *seed)
{
    sl_alarms_raise(alarms, SL_ALARM_SEED_UNREACHABLE, seed->text, 0,
                    "list member addresses in join.seeds instead of a load balancer; in "
                    "Kubernetes, use a headless Service",
                    "'%.100s' points back to this node, which is receiving its own packets",
                    seed->text);
}

/*
 * Return true if a seed without a port has inherited an unusual one from this node. If that makes
 * the seed this node itself, it may have been meant for a node on the same host's default port.
 */
static bool has_inherited_unusual_port(const struct sl_seed_state *seed)
{
    char host[SL_HOST_BYTES_MAX + 1];
    const char *port;
    return sl_host_port_split(seed->text, host, &port) && port == NULL &&
           seed->found[0].port != SL_UDP_PORT;
}

static void raise_inherited_port_alarm(struct sl_alarms *alarms, const struct sl_seed_state *seed)
{
    char advice[sizeof(alarms->list[0].shown.advice)];
    snprintf(advice, sizeof(advice),
             "add a port to the seed: %u to join a node that uses the default port on this host, "
             "or %u if this node is the seed",
             SL_UDP_PORT, seed->found[0].port);
    sl_alarms_raise(alarms, SL_ALARM_SEED_UNREACHABLE, seed->text, 0, advice,
                    "'%.100s' is this node itself, because a seed's port defaults to this node's",
                    seed->text);
}

/*
 * Raise or clear one seed's alarm. A DNS failure is always reported, and other problems only if the
 * join is overdue. With `may_be_self`, a seed that is this node is acceptable, since nodes often
 * share one seed list.
 */
static void check_seed(const struct sl_seed_watch *watch, struct sl_alarms *alarms,
                       const struct sl_seed_state *seed, bool is_overdue, bool may_be_self)
{
    struct sl_seed_verdict verdict = sl_seed_verdict(watch->network, seed);
    if (is_overdue && verdict.is_self && has_inherited_unusual_port(seed)) {
        raise_inherited_port_alarm(alarms, seed);
        return;
    }
    is_overdue &= !(verdict.is_self && may_be_self);
    if (verdict.problem[0] != '\0' && (is_overdue || seed->error != 0))
        sl_alarms_raise(alarms, SL_ALARM_SEED_UNREACHABLE, seed->text, 0, verdict.advice,
                        "'%.100s' %s", seed->text, verdict.problem);
    else if (is_overdue && watch->receives_own_frames && !may_be_self && verdict.addresses == 1)
        raise_seed_is_self_alarm(alarms, seed);
    else if (is_overdue)
        raise_unresponsive_seed_alarm(watch, alarms, seed, &verdict.target);
    else
        sl_alarms_clear(alarms, SL_ALARM_SEED_UNREACHABLE, seed->text);
}

static bool is_current_seed(const char *subject, const struct sl_seed_state *states, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (strncmp(subject, states[i].text, sizeof(((struct sl_alarm *)0)->subject) - 1) == 0)
            return true;
    }
    return false;
}

/* Clear the alarms of seeds that are no longer in the seed list. */
static void clear_removed_seed_alarms(struct sl_alarms *alarms, const struct sl_seed_state *states,
                                      uint32_t count)
{
    for (uint32_t i = alarms->count; i-- > 0;) {
        const struct sl_active_alarm *alarm = &alarms->list[i];
        if (alarm->kind == SL_ALARM_SEED_UNREACHABLE &&
            !is_current_seed(alarm->shown.subject, states, count)) {
            struct sl_alarm gone = alarm->shown;
            sl_alarms_clear(alarms, SL_ALARM_SEED_UNREACHABLE, gone.subject);
        }
    }
}

/* Return true if another active alarm explains why the node cannot join. */
static bool is_join_blocked(const struct sl_alarms *alarms)
{
    return sl_alarms_all_links_down(alarms) ||
           sl_alarms_is_active(alarms, SL_ALARM_NAME_CONFLICT) ||
           sl_alarms_is_active(alarms, SL_ALARM_ADDRESS_CONFLICT) ||
           sl_alarms_is_active(alarms, SL_ALARM_REVOKED);
}

/* Return true if the node has been waiting for a seed for longer than the timeout. */
static bool is_join_overdue(struct sl_seed_watch *watch, const struct sl_alarms *alarms,
                            enum sl_phase phase, uint32_t count, uint64_t now_ns)
{
    bool is_joining = (phase == SL_PHASE_JOINING && !watch->has_reply) ||
                      (phase == SL_PHASE_STANDALONE && (count > 0 || watch->is_manual));
    bool is_only_member = phase == SL_PHASE_MEMBER && watch->has_no_known_peers;
    if (!(is_joining || is_only_member) || is_join_blocked(alarms)) {
        watch->joining_since_ns = 0;
        return false;
    }
    if (watch->joining_since_ns == 0)
        watch->joining_since_ns = now_ns;
    return now_ns - watch->joining_since_ns >= SL_SEED_WATCH_TIMEOUT_NS;
}

static void raise_not_joined_alarm(const struct sl_seed_watch *watch, struct sl_alarms *alarms,
                                   uint32_t seed_count)
{
    const char *cause = "no seed is responding";
    const char *advice =
        "see the seed-unreachable alarms to find out why each seed is not responding";
    if (watch->has_rejected_member) {
        cause = "a member responds, but it does not sign, or its key or certificate is rejected";
        advice = "enable signing on every member, with the same authority, or start this node with "
                 "security.signing = permissive";
    } else if (watch->network.config->is_bootstrap_forbidden) {
        cause = "no running cluster responds, and join.bootstrap = no";
        advice = "check the seeds and the key file; if no member is running, start one seed with "
                 "join.bootstrap = yes";
    } else if (watch->is_manual) {
        advice = MANUAL_JOIN_ADVICE;
    } else if (seed_count == 0) {
        cause = "it has no seeds, and no saved member is responding";
        advice = "start a former member, or set join.seeds; otherwise this node will soon "
                 "bootstrap a new cluster";
    }
    sl_alarms_raise(alarms, SL_ALARM_NOT_JOINED, "", 0, advice, "this node has not joined: %s",
                    cause);
}

void sl_seed_watch_poll(struct sl_seed_watch *watch, struct sl_alarms *alarms, enum sl_phase phase,
                        const struct sl_seed_state *states, uint32_t count, uint64_t now_ns)
{
    bool is_overdue = is_join_overdue(watch, alarms, phase, count, now_ns);
    if (watch->has_key_mismatch)
        sl_alarms_raise(
            alarms, SL_ALARM_NOT_JOINED, "", 0, "copy the key file from a running member",
            "key mismatch: a seed encrypts its packets with a key that this node does not have");
    else if (is_overdue && phase != SL_PHASE_MEMBER)
        raise_not_joined_alarm(watch, alarms, count);
    else
        sl_alarms_clear(alarms, SL_ALARM_NOT_JOINED, NULL);
    clear_removed_seed_alarms(alarms, states, count);
    is_overdue &= !watch->has_rejected_member; /* the seeds are not to blame */
    for (uint32_t i = 0; i < count; i++)
        check_seed(watch, alarms, &states[i], is_overdue, count > 1 || phase == SL_PHASE_MEMBER);
}
