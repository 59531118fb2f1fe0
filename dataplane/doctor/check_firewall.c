/* SPDX-License-Identifier: BSD-3-Clause */
/* Does this machine's nftables drop the node's frames? Some conditions, such as those on the
 * sender's address, cannot be judged here. If such a rule may let the frames in, there is no
 * finding. */
#include <jansson.h>
#include <string.h>

#include "dataplane/doctor/checks_private.h"

#define DEPTH_MAX 16 /* greatest depth of chains that call each other */

/* Whether a rule's conditions hold for the first frame of another member. */
enum holds { NO, MAYBE, YES };

enum fate { GOES_ON, ENTERS, MAY_ENTER, IS_DROPPED };

struct search {
    const json_t *objects; /* all tables, chains and rules */
    int64_t port;
    const json_t *culprit; /* the rule or chain that drops the frames */
};

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static enum holds is_among(const json_t *wanted, int64_t number, const char *word)
{
    const json_t *range = json_object_get(wanted, "range"), *set = json_object_get(wanted, "set");
    const json_t *all = json_is_array(wanted) ? wanted : set, *one;
    size_t i;
    if (json_is_integer(wanted))
        return json_integer_value(wanted) == number ? YES : NO;
    if (json_is_string(wanted))
        return json_string_value(wanted)[0] == '@' ? MAYBE /* a set with a name */
               : word != NULL && strcmp(json_string_value(wanted), word) == 0 ? YES
                                                                              : NO;
    if (range != NULL)
        return json_integer_value(json_array_get(range, 0)) <= number &&
                       number <= json_integer_value(json_array_get(range, 1))
                   ? YES
                   : NO;
    enum holds found = json_is_array(all) ? NO : MAYBE;
    json_array_foreach(all, i, one)
    {
        enum holds here = is_among(one, number, word);
        found = here > found ? here : found;
    }
    return found;
}

static enum holds holds(const json_t *match, int64_t port)
{
    const json_t *left = json_object_get(match, "left"), *right = json_object_get(match, "right");
    const json_t *payload = json_object_get(left, "payload"), *meta = json_object_get(left, "meta");
    const char *protocol = text_of(payload, "protocol"), *field = text_of(payload, "field");
    const char *key = text_of(meta, "key");
    enum holds found = MAYBE;
    if (strcmp(field, "dport") == 0)
        found = strcmp(protocol, "udp") == 0 || strcmp(protocol, "th") == 0
                    ? is_among(right, port, NULL)
                    : NO;
    else if (strcmp(protocol, "tcp") == 0 || strcmp(protocol, "icmp") == 0 ||
             strcmp(protocol, "icmpv6") == 0)
        found = NO;
    else if (strcmp(key, "l4proto") == 0 || strcmp(field, "protocol") == 0)
        found = is_among(right, 17, "udp");
    else if (strcmp(text_of(json_object_get(left, "ct"), "key"), "state") == 0)
        found = is_among(right, -1, "new");
    else if (strcmp(key, "iif") == 0 || strcmp(key, "iifname") == 0)
        found = is_among(right, -1, "lo") == YES ? NO : MAYBE;
    if (found != MAYBE && strcmp(text_of(match, "op"), "!=") == 0)
        found = found == YES ? NO : YES;
    return found;
}

static enum fate pass(struct search *s, const json_t *chain, int depth);

static const json_t *chain_named(const struct search *s, const json_t *beside, const char *name)
{
    const json_t *one;
    size_t i;
    json_array_foreach(s->objects, i, one)
    {
        const json_t *chain = json_object_get(one, "chain");
        if (chain != NULL && strcmp(text_of(chain, "name"), name) == 0 &&
            strcmp(text_of(chain, "table"), text_of(beside, "table")) == 0 &&
            strcmp(text_of(chain, "family"), text_of(beside, "family")) == 0)
            return chain;
    }
    return NULL;
}

/* What a rule does with the frame, if its conditions hold. */
static enum fate obey(struct search *s, const json_t *rule, const json_t *statement, int depth)
{
    const json_t *called = json_object_get(statement, "jump");
    if (called == NULL)
        called = json_object_get(statement, "goto");
    if (called != NULL) {
        const json_t *chain = chain_named(s, rule, text_of(called, "target"));
        return chain != NULL && depth < DEPTH_MAX ? pass(s, chain, depth + 1) : MAY_ENTER;
    }
    if (json_object_get(statement, "drop") != NULL ||
        json_object_get(statement, "reject") != NULL) {
        s->culprit = rule;
        return IS_DROPPED;
    }
    if (json_object_get(statement, "accept") != NULL)
        return ENTERS;
    return json_object_get(statement, "queue") != NULL ? MAY_ENTER : GOES_ON;
}

static enum fate pass_rule(struct search *s, const json_t *rule, int depth)
{
    const json_t *statement;
    enum holds all = YES;
    size_t i;
    json_array_foreach(json_object_get(rule, "expr"), i, statement)
    {
        const json_t *match = json_object_get(statement, "match");
        enum holds one = match != NULL ? holds(match, s->port) : YES;
        /* Conditions of iptables, limits, and verdicts that a map has. */
        if (json_object_get(statement, "xt") != NULL ||
            json_object_get(statement, "limit") != NULL ||
            json_object_get(statement, "vmap") != NULL)
            one = MAYBE;
        all = one < all ? one : all;
        if (all == NO)
            return GOES_ON;
        enum fate fate = match == NULL ? obey(s, rule, statement, depth) : GOES_ON;
        if (fate != GOES_ON && all == YES)
            return fate;
        if (fate == ENTERS || fate == MAY_ENTER)
            return MAY_ENTER;
    }
    return GOES_ON;
}

static enum fate pass(struct search *s, const json_t *chain, int depth)
{
    const json_t *one;
    bool may_enter = false;
    size_t i;
    json_array_foreach(s->objects, i, one)
    {
        const json_t *rule = json_object_get(one, "rule");
        if (rule == NULL || strcmp(text_of(rule, "chain"), text_of(chain, "name")) != 0 ||
            strcmp(text_of(rule, "table"), text_of(chain, "table")) != 0 ||
            strcmp(text_of(rule, "family"), text_of(chain, "family")) != 0)
            continue;
        enum fate fate = pass_rule(s, rule, depth);
        may_enter |= fate == MAY_ENTER;
        if (fate == ENTERS || fate == IS_DROPPED)
            return may_enter ? MAY_ENTER : fate;
    }
    if (may_enter)
        return MAY_ENTER;
    if (strcmp(text_of(chain, "policy"), "drop") != 0)
        return GOES_ON;
    s->culprit = chain;
    return IS_DROPPED;
}

static void report(const struct sl_doctor *d, const struct search *s, struct sl_findings *f)
{
    const json_t *chain = json_object_get(s->culprit, "chain"); /* only a rule has this field */
    const char *family = text_of(s->culprit, "family"), *table = text_of(s->culprit, "table");
    const char *name = text_of(s->culprit, chain != NULL ? "chain" : "name");
    char what[64] = "by its policy", ports[16];
    if (chain != NULL)
        snprintf(what, sizeof(what), "by the rule with handle %lld",
                 (long long)json_integer_value(json_object_get(s->culprit, "handle")));
    snprintf(ports, sizeof(ports), d->options.workers > 0 ? "%u-%u" : "%u", d->options.udp_port,
             d->options.udp_port + d->options.workers);
    sl_finding_add(f, SL_LOG_ERROR,
                   "nftables drops other members' frames to UDP port %s: chain %s of table %s %s, "
                   "%s; let them in where your firewall is configured, or until the next start by "
                   "`nft insert rule %s %s %s udp dport %s accept`",
                   ports, name, family, table, what, family, table, name, ports);
}

/* Ports that poll an interface get their frames before the kernel filters any. */
void sl_check_firewall(const struct sl_doctor *d, struct sl_findings *f)
{
    json_t *rules = d->firewall != NULL ? json_loads(d->firewall, 0, NULL) : NULL;
    struct search s = {json_object_get(rules, "nftables"), d->options.udp_port, NULL};
    const json_t *one;
    size_t i;
    if (d->options.port.kind != SL_PORT_UDP)
        s.objects = NULL;
    json_array_foreach(s.objects, i, one)
    {
        const json_t *chain = json_object_get(one, "chain");
        if (strcmp(text_of(chain, "hook"), "input") == 0 && pass(&s, chain, 0) == IS_DROPPED) {
            report(d, &s, f);
            break;
        }
    }
    json_decref(rules);
}
