/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/firewall.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DEPTH_MAX 16 /* of chains that call each other */

/* Whether a rule's conditions hold for the first frame of another member. */
enum holds { NO, MAYBE, YES };

enum fate { GOES_ON, RETURNS, ENTERS, MAY_ENTER, IS_DROPPED };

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

static enum holds compare(const char *op, const json_t *right, int64_t number, const char *word)
{
    if (op[0] == '<' || op[0] == '>') {
        int64_t limit = json_integer_value(right);
        if (!json_is_integer(right))
            return MAYBE;
        if (number == limit)
            return op[1] == '=' ? YES : NO;
        return (number < limit) == (op[0] == '<') ? YES : NO;
    }
    enum holds found = is_among(right, number, word);
    if (found == MAYBE || strcmp(op, "!=") != 0)
        return found;
    return found == YES ? NO : YES;
}

static enum holds holds(const json_t *left, const char *op, const json_t *right, int64_t port)
{
    const json_t *payload = json_object_get(left, "payload"), *meta = json_object_get(left, "meta");
    const char *protocol = text_of(payload, "protocol"), *field = text_of(payload, "field");
    const char *key = text_of(meta, "key");
    if (strcmp(field, "dport") == 0)
        return strcmp(protocol, "udp") == 0 || strcmp(protocol, "th") == 0
                   ? compare(op, right, port, NULL)
                   : NO;
    if (strcmp(protocol, "tcp") == 0 || strcmp(protocol, "icmp") == 0 ||
        strcmp(protocol, "icmpv6") == 0)
        return NO; /* also with "!=", because a field of a protocol implies that protocol */
    if (strcmp(key, "l4proto") == 0 || strcmp(field, "protocol") == 0)
        return compare(op, right, 17, "udp");
    if (strcmp(text_of(json_object_get(left, "ct"), "key"), "state") == 0)
        return compare(op, right, -1, "new");
    if ((strcmp(key, "iif") == 0 || strcmp(key, "iifname") == 0) &&
        strcmp(json_is_string(right) ? json_string_value(right) : "", "lo") == 0)
        return strcmp(op, "!=") == 0 ? YES : NO;
    return MAYBE;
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

/* Returns what is left of a fate if it is not sure that its condition holds. */
static enum fate weaken(enum fate fate, enum holds condition)
{
    if (condition == YES)
        return fate;
    return condition == NO || fate == GOES_ON || fate == IS_DROPPED ? GOES_ON : MAY_ENTER;
}

static enum fate obey(struct search *s, const json_t *rule, const json_t *statement, int depth);

/* A verdict map has pairs of a value and a statement. */
static enum fate obey_map(struct search *s, const json_t *rule, const json_t *map, int depth)
{
    const json_t *pairs = json_object_get(json_object_get(map, "data"), "set"), *pair;
    size_t i;
    json_array_foreach(pairs, i, pair)
    {
        enum holds one = holds(json_object_get(map, "key"), "==", json_array_get(pair, 0), s->port);
        enum fate fate = weaken(obey(s, rule, json_array_get(pair, 1), depth), one);
        if (fate != GOES_ON)
            return fate;
    }
    return pairs != NULL ? GOES_ON : MAY_ENTER; /* a map with a name */
}

/* What a rule does with the frame, if its conditions hold. */
static enum fate obey(struct search *s, const json_t *rule, const json_t *statement, int depth)
{
    const json_t *jump = json_object_get(statement, "jump");
    const json_t *called = jump != NULL ? jump : json_object_get(statement, "goto");
    if (called != NULL) {
        const json_t *chain = chain_named(s, rule, text_of(called, "target"));
        enum fate fate = chain != NULL && depth < DEPTH_MAX ? pass(s, chain, depth + 1) : MAY_ENTER;
        return fate == GOES_ON && jump == NULL ? RETURNS : fate;
    }
    if (json_object_get(statement, "vmap") != NULL)
        return obey_map(s, rule, json_object_get(statement, "vmap"), depth);
    if (json_object_get(statement, "return") != NULL)
        return RETURNS;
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
        enum holds one = match != NULL ? holds(json_object_get(match, "left"), text_of(match, "op"),
                                               json_object_get(match, "right"), s->port)
                                       : YES;
        /* Conditions of iptables, and limits. */
        if (json_object_get(statement, "xt") != NULL || json_object_get(statement, "limit") != NULL)
            one = MAYBE;
        all = one < all ? one : all;
        if (all == NO)
            return GOES_ON;
        enum fate fate = weaken(obey(s, rule, statement, depth), all);
        if (fate != GOES_ON)
            return fate;
    }
    return GOES_ON;
}

static enum fate pass(struct search *s, const json_t *chain, int depth)
{
    const json_t *one;
    size_t i;
    json_array_foreach(s->objects, i, one)
    {
        const json_t *rule = json_object_get(one, "rule");
        if (rule == NULL || strcmp(text_of(rule, "chain"), text_of(chain, "name")) != 0 ||
            strcmp(text_of(rule, "table"), text_of(chain, "table")) != 0 ||
            strcmp(text_of(rule, "family"), text_of(chain, "family")) != 0)
            continue;
        enum fate fate = pass_rule(s, rule, depth);
        if (fate == RETURNS)
            break;
        if (fate != GOES_ON)
            return fate;
    }
    if (strcmp(text_of(chain, "policy"), "drop") != 0)
        return GOES_ON;
    s->culprit = chain;
    return IS_DROPPED;
}

/* A dormant table has its rules, but no packet passes them. nft 1.0.6 prints a wrong name for a
 * single flag. */
static bool is_dormant(const struct search *s, const json_t *chain)
{
    const json_t *one;
    size_t i;
    json_array_foreach(s->objects, i, one)
    {
        const json_t *table = json_object_get(one, "table");
        const json_t *flags = json_object_get(table, "flags");
        if (flags != NULL && strcmp(text_of(table, "name"), text_of(chain, "table")) == 0 &&
            strcmp(text_of(table, "family"), text_of(chain, "family")) == 0)
            return json_is_string(flags) ? strcmp(json_string_value(flags), "owner") != 0
                                         : is_among(flags, -1, "dormant") == YES;
    }
    return false;
}

static bool is_on_the_way(const json_t *chain, const struct sl_firewall_ports *ports)
{
    const char *hook = text_of(chain, "hook"), *family = text_of(chain, "family");
    return (strcmp(hook, "input") == 0 || strcmp(hook, "prerouting") == 0) &&
           (strcmp(family, "inet") == 0 || (ports->has_v4 && strcmp(family, "ip") == 0) ||
            (ports->has_v6 && strcmp(family, "ip6") == 0));
}

static bool is_dropped(struct search *s, const struct sl_firewall_ports *ports)
{
    const json_t *one;
    size_t i;
    json_array_foreach(s->objects, i, one)
    {
        const json_t *chain = json_object_get(one, "chain");
        if (is_on_the_way(chain, ports) && !is_dormant(s, chain) && pass(s, chain, 0) == IS_DROPPED)
            return true;
    }
    return false;
}

static void describe(const json_t *culprit, const struct sl_firewall_ports *ports,
                     struct sl_firewall_drop *drop)
{
    const json_t *chain = json_object_get(culprit, "chain"); /* a rule's */
    const char *family = text_of(culprit, "family"), *table = text_of(culprit, "table");
    const char *name = text_of(culprit, chain != NULL ? "chain" : "name");
    char what[64] = "by its policy", range[24];
    if (chain != NULL)
        snprintf(what, sizeof(what), "by the rule with handle %lld",
                 (long long)json_integer_value(json_object_get(culprit, "handle")));
    snprintf(range, sizeof(range), ports->last > ports->first ? "%u-%u" : "%u", ports->first,
             ports->last);
    snprintf(drop->what, sizeof(drop->what), "UDP port %s: chain %s of table %s %s, %s", range,
             name, family, table, what);
    snprintf(drop->advice, sizeof(drop->advice),
             "let them in where your firewall is configured, or until the next start by "
             "`nft insert rule %s %s %s udp dport %s accept`",
             family, table, name, range);
}

bool sl_firewall_drops(const char *rules, const struct sl_firewall_ports *ports,
                       struct sl_firewall_drop *drop)
{
    json_t *all = rules != NULL ? json_loads(rules, 0, NULL) : NULL;
    struct search s = {json_object_get(all, "nftables"), ports->first, NULL};
    while (s.port <= ports->last && !is_dropped(&s, ports))
        s.port++;
    bool drops = s.port <= ports->last;
    if (drops)
        describe(s.culprit, ports, drop);
    json_decref(all);
    return drops;
}

char *sl_firewall_read(void)
{
    char *rules = NULL;
    size_t bytes = 0;
    FILE *nft = geteuid() == 0 ? popen("exec nft -j -t list ruleset 2>/dev/null", "re") : NULL;
    if (nft == NULL)
        return NULL;
    if (getdelim(&rules, &bytes, '\0', nft) < 0) {
        free(rules);
        rules = NULL;
    }
    pclose(nft);
    return rules;
}
