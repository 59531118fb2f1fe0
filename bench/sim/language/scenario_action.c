/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the actions of a timeline. */
#include <string.h>

#include "bench/sim/language/scenario_lines.h"
#include "lib/api/macros.h"

/* ---- network actions ---- */

static bool parse_partition(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    if (sim_at_line_end(w))
        return sim_next_word(w, "'cut A' (from all others), 'cut A B' or 'cut A -> B'") != NULL;
    if (!sim_parse_sides(w, s, a))
        return false;
    if (sim_pick_is_all(&a->a, s->node_count) && sim_pick_is_all(&a->b, s->node_count))
        return sim_parse_error(
            w, "cannot partition all nodes from the rest; expected a subset of the nodes");
    return true;
}

static bool parse_heal(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return sim_parse_sides(w, s, a);
}

static bool parse_delay(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return sim_parse_sides(w, s, a) && sim_parse_duration(w, &a->duration_ns) &&
           (!sim_accept_keyword(w, "jitter") || sim_parse_duration(w, &a->jitter_ns));
}

static bool parse_rtt(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    if (!parse_delay(w, s, a))
        return false;
    a->duration_ns /= 2;
    return !a->one_way ||
           sim_parse_error(
               w,
               "a round trip has no direction, expected 'delay A -> B TIME' for a one-way delay");
}

static bool parse_loss(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return sim_parse_percentage(w, &a->millionths) && parse_heal(w, s, a);
}

static bool parse_burst(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    if (!sim_parse_percentage(w, &a->millionths) || !sim_require_keyword(w, "for") ||
        !sim_parse_duration(w, &a->duration_ns))
        return false;
    if (a->duration_ns == 0)
        return sim_parse_error(w, "burst duration is 0, expected a longer duration");
    return parse_heal(w, s, a);
}

static bool parse_mtu(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return sim_parse_u32(w, "a number of bytes", SL_FRAME_BYTES_MAX, &a->number) &&
           parse_heal(w, s, a);
}

/* ---- faults of one plane ---- */

static bool parse_plane(struct sim_parser *w, const struct sim_scenario *s, struct sim_action *a)
{
    if (s->planes.count == 0)
        return sim_parse_error(w, "this action requires an earlier 'planes' statement");
    a->number = sim_accept_keyword(w, "b");
    return a->number != 0 || sim_accept_keyword(w, "a") ||
           sim_parse_error(w, "the plane name is missing or invalid, expected 'a' or 'b'");
}

static bool parse_block(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return parse_plane(w, s, a) && sim_parse_sides(w, s, a);
}

static bool parse_plug(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    if (!parse_block(w, s, a))
        return false;
    return (!a->one_way && a->b.kind == SIM_PICK_ALL) ||
           sim_parse_error(w, "'plug' and 'unplug' take one set of nodes, not two");
}

/* ---- forged records and removals ---- */

#define FORGED_UP_MAX 65536u

static bool parse_status(struct sim_parser *w, enum sl_status *status)
{
    static const char *const names[] = {"alive", "suspect", "dead", "left"}; /* enum sl_status */
    const char *expected = "'alive', 'suspect', 'dead' or 'left'",
               *word = sim_next_word(w, expected);
    if (word == NULL)
        return false;
    for (uint32_t i = 0; i < SL_COUNT_OF(names); i++) {
        *status = (enum sl_status)i;
        if (strcmp(word, names[i]) == 0)
            return true;
    }
    return sim_parse_error(w, "unknown status '%s'; expected %s", word, expected);
}

/* Parse the sender of a forged record: a node, or "stranger" for an outside address. */
static bool parse_sender(struct sim_parser *w, const struct sim_scenario *s, struct sim_action *a)
{
    a->from = SIM_FROM_STRANGER;
    return sim_accept_keyword(w, "stranger") ||
           sim_parse_node(w, s, "one node or 'stranger'", &a->from);
}

static bool parse_remove(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return sim_parse_selector(w, s, &a->selector) && sim_require_keyword(w, "by") &&
           sim_parse_node(w, s, "the node that issues the removal", &a->from);
}

static bool parse_forge(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    if (!parse_status(w, &a->status) || !sim_require_keyword(w, "of") ||
        !sim_parse_selector(w, s, &a->selector))
        return false;
    if (sim_accept_keyword(w, "up") &&
        !sim_parse_u32(w, "a number of incarnations", FORGED_UP_MAX, &a->number))
        return false;
    if (!sim_require_keyword(w, "from") || !parse_sender(w, s, a))
        return false;
    return !sim_accept_keyword(w, "to") || sim_parse_selector(w, s, &a->a);
}

/* Parse `TOPIC every TIME`, which follows `lie WHO about`. */
static bool parse_topic(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    static const char *const topics[] = {"members", "notes", "state", "counters", "answers"};
    const char *expected = "'members', 'notes', 'state', 'counters' or 'answers'";
    const char *word = sim_next_word(w, expected);
    s->has_adversary = s->has_private_records = s->changes_identities = true;
    for (uint32_t i = 0; word != NULL && i < SL_COUNT_OF(topics); i++) {
        a->forgery_mode = (enum sim_forgery_mode)(SIM_ABOUT_MEMBERS + i);
        if (strcmp(word, topics[i]) == 0)
            return sim_require_keyword(w, "every") && sim_parse_duration(w, &a->interval_ns) &&
                   (a->interval_ns != 0 ||
                    sim_parse_error(w, "the interval after 'every' must be greater than 0"));
    }
    return word != NULL && sim_parse_error(w, "unknown topic '%s'; expected %s", word, expected);
}

static bool parse_forgery(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    if (!sim_parse_selector(w, s, &a->selector))
        return false;
    if (sim_accept_keyword(w, "forging"))
        a->forgery_mode = SIM_FORGING;
    else if (sim_accept_keyword(w, "inventing"))
        a->forgery_mode = SIM_INVENTING;
    else if (sim_accept_keyword(w, "naming"))
        a->forgery_mode = SIM_NAMING;
    else if (sim_accept_keyword(w, "about") && !parse_topic(w, s, a))
        return false;
    return sim_require_keyword(w, "for") && sim_parse_duration(w, &a->duration_ns);
}

/* ---- kv writes and user events ---- */

#define VALUE_BYTES 32u
#define TIMES_MAX   1000000u

/* Parse a key, or a pattern such as "load*100" for load0 to load99. */
static bool parse_key(struct sim_parser *w, struct sim_action *a)
{
    const char *key = sim_next_word(w, "a key, such as load, or load*100 for load0 to load99");
    if (key == NULL)
        return false;
    size_t length = strcspn(key, "*");
    uint64_t keys = 0;
    const char *rest = "";
    bool is_list = key[length] == '*';
    if (is_list && (!sim_parse_digits(key + length + 1, &keys, &rest) || *rest != '\0' ||
                    keys == 0 || keys > SL_KEYS_MAX))
        return sim_parse_error(w, "invalid key count in '%s'; expected 1 to %u after '*'", key,
                               SL_KEYS_MAX);
    /* Leave space for the number, of up to 8 digits, that a pattern appends to the key. */
    if (length == 0)
        return sim_parse_error(w, "key '%s' has no name before '*'", key);
    if (length + 8 > SL_KEY_BYTES_MAX)
        return sim_parse_error(w, "key '%s' is too long (maximum %d bytes)", key,
                               SL_KEY_BYTES_MAX - 8);
    memcpy(a->text, key, length);
    a->text[length] = '\0';
    a->keys = (uint32_t)keys;
    return true;
}

/* Parses `of 8 bytes` or `to uniform 1000`; the default is VALUE_BYTES bytes. */
static bool parse_values(struct sim_parser *w, struct sim_action *a)
{
    if (sim_accept_keyword(w, "of"))
        return sim_parse_u32(w, "a number of bytes", SL_VALUE_BYTES_MAX, &a->number) &&
               sim_require_keyword(w, "bytes");
    if (!sim_accept_keyword(w, "to"))
        return true;
    const char *expected = "'uniform' or 'skewed'", *word = sim_next_word(w, expected);
    if (word == NULL)
        return false;
    a->values = strcmp(word, "uniform") == 0 ? SIM_VALUES_UNIFORM : SIM_VALUES_SKEWED;
    if (a->values == SIM_VALUES_SKEWED && strcmp(word, "skewed") != 0)
        return sim_parse_error(w, "unknown distribution '%s'; expected %s", word, expected);
    return sim_parse_u32(w, "the maximum value", INT32_MAX, &a->number);
}

/*
 * Parses `WHO KEY [of N bytes | to (uniform|skewed) N] [for TIME] [N times]`. Only SIM_SET accepts
 * the `of`, `to`, and `for` clauses.
 */
static bool parse_kv_action(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    a->number = VALUE_BYTES;
    a->times = 1;
    if (!sim_parse_selector(w, s, &a->selector) || !parse_key(w, a))
        return false;
    if (a->verb == SIM_SET && !parse_values(w, a))
        return false;
    if (a->verb == SIM_SET && sim_accept_keyword(w, "for") &&
        !sim_parse_duration(w, &a->duration_ns))
        return false;
    return sim_at_line_end(w) || (sim_parse_u32(w, "a number of times", TIMES_MAX, &a->times) &&
                                  sim_require_keyword(w, "times"));
}

static bool parse_event(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    const char *name =
        sim_parse_selector(w, s, &a->selector) ? sim_next_word(w, "the event's name") : NULL;
    if (name == NULL)
        return false;
    if (strlen(name) >= sizeof(a->text))
        return sim_parse_error(w, "event name '%s' is too long (maximum %zu bytes)", name,
                               sizeof(a->text) - 1);
    strcpy(a->text, name);
    return true;
}

static bool parse_aggregate_key(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    const char *key = sim_parse_selector(w, s, &a->selector) ? sim_next_word(w, "a key") : NULL;
    if (key == NULL)
        return false;
    if (strlen(key) > SL_AGGREGATE_KEY_BYTES_MAX)
        return sim_parse_error(w, "key '%s' is too long (maximum %d bytes)", key,
                               SL_AGGREGATE_KEY_BYTES_MAX);
    strcpy(a->text, key);
    return true;
}

static bool parse_aggregate_request(struct sim_parser *w, struct sim_scenario *s,
                                    struct sim_action *a)
{
    return parse_aggregate_key(w, s, a);
}

/* Parses `WHO KEY [of zone Z]`. */
static bool parse_aggregate_read(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    a->number = SIM_ALL_ZONES;
    return parse_aggregate_key(w, s, a) &&
           (!sim_accept_keyword(w, "of") ||
            (sim_require_keyword(w, "zone") && sim_parse_zone(w, s, &a->number)));
}

/*
 * Return an upper bound on the number of nodes selected. A dynamic selector counts as all nodes,
 * because repetitions may eventually select each of them.
 */
static uint32_t count_originators(const struct sim_scenario *s, const struct sim_pick *selector)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->node_count; i++)
        count += selector->kind != SIM_PICK_RANGES || sim_pick_has_node(selector, i);
    return count;
}

/* Return true if an earlier action sets the same keys on all nodes. */
static bool rewrites_same_keys(const struct sim_scenario *s, uint32_t action)
{
    const struct sim_action *a = &s->actions[action];
    for (uint32_t i = 0; i < action; i++) {
        const struct sim_action *b = &s->actions[i];
        if (b->verb == SIM_SET && strcmp(b->text, a->text) == 0 && b->keys == a->keys &&
            sim_pick_is_all(&b->selector, s->node_count))
            return true;
    }
    return false;
}

/* Keys reserved for status reports about the authority's store. */
#define RELAYS_KEYS 256

/*
 * In addition to tags and written keys, count one key for each aggregate request and each drain,
 * maintenance or failed health check. If there are any keys, add one per node for its manifest (the
 * list of its live keys).
 */
uint32_t sim_scenario_count_keys(const struct sim_scenario *s)
{
    uint64_t keys = (uint64_t)s->tag_count * s->node_count;
    for (uint32_t i = 0; i < s->action_count; i++) {
        const struct sim_action *a = &s->actions[i];
        if (a->verb == SIM_REQUEST_AGGREGATE || a->verb == SIM_DRAIN || a->verb == SIM_FAIL_CHECK ||
            a->verb == SIM_MAINTAIN || (a->verb == SIM_SET && !rewrites_same_keys(s, i)))
            keys += (uint64_t)count_originators(s, &a->selector) * (a->keys == 0 ? 1 : a->keys);
    }
    keys += keys == 0 ? 0 : s->node_count;
    keys += s->decides_policies ? RELAYS_KEYS : 0;
    return keys < SL_KEYS_MAX ? (uint32_t)keys : SL_KEYS_MAX;
}

/* ---- moves and groups ---- */

static bool parse_move(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    a->number = SIM_SAME_ZONE;
    s->changes_identities = true;
    if (!sim_parse_selector(w, s, &a->selector))
        return false;
    return !sim_accept_keyword(w, "to") ||
           (sim_require_keyword(w, "zone") && sim_parse_zone(w, s, &a->number));
}

static bool parse_misadvertise(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    s->changes_identities = true;
    return sim_parse_selector(w, s, &a->selector);
}

static bool parse_failover_action(struct sim_parser *w, struct sim_scenario *s,
                                  struct sim_action *a)
{
    a->from = SIM_FROM_STRANGER;
    if (s->owners.group_count == 0)
        return sim_parse_error(w, "'%s' needs a failover group, expected an earlier 'group' line",
                               sim_verb_name(a->verb));
    return sim_parse_selector(w, s, &a->selector) &&
           (a->verb != SIM_HANDOVER || !sim_accept_keyword(w, "by") ||
            sim_parse_node(w, s, "the node that requests the group handover", &a->from));
}

/* ---- policy changes and authority store faults ---- */

static bool require_authority(struct sim_parser *w, const struct sim_scenario *s)
{
    return s->decides_policies ||
           sim_parse_error(w,
                           "this action needs an authority; expected an earlier 'authority' line");
}

static bool parse_policy_action(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return require_authority(w, s) && sim_parse_selector(w, s, &a->selector);
}

/* Parses `WHO for TIME`. */
static bool parse_outage(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return require_authority(w, s) && sim_parse_selector(w, s, &a->selector) &&
           sim_require_keyword(w, "for") && sim_parse_duration(w, &a->duration_ns);
}

static bool parse_restore(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return require_authority(w, s) && sim_parse_duration(w, &a->duration_ns);
}

/* ---- other verbs ---- */

#define DRIFT_MAX 100000u /* maximum clock drift, in ppm */

#define VERBS                                                                                \
    "at, crash, restart, pause, leave, remove, join, update, move, clock, drift, clog, "     \
    "starve, ring, lie, set, delete, event, ask, read, revoke, allow, outage, restore, "     \
    "forge, pick, cut, heal, loss, burst, mtu, rtt, delay, duplicate, reorder, replay, "     \
    "corrupt, key, rewind, freeze, unfit, fit, hand, relist, block, unblock, unplug, plug, " \
    "flows, edit, fail_check, drain, maintain, misadvertise, expect or a topology line"

typedef bool (*parse_fn)(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a);

static bool parse_nodes(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return sim_parse_selector(w, s, &a->selector);
}

static bool parse_nodes_and_duration(struct sim_parser *w, struct sim_scenario *s,
                                     struct sim_action *a)
{
    return sim_parse_selector(w, s, &a->selector) && sim_require_keyword(w, "for") &&
           sim_parse_duration(w, &a->duration_ns);
}

static bool parse_staggered(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return sim_parse_selector(w, s, &a->selector) &&
           (!sim_accept_keyword(w, "over") || sim_parse_duration(w, &a->duration_ns));
}

static bool parse_named_selection(struct sim_parser *w, struct sim_scenario *s,
                                  struct sim_action *a)
{
    const char *name = sim_next_word(w, "a name for the nodes that are picked");
    if (name == NULL)
        return false;
    if (strlen(name) >= SIM_NAME_BYTES)
        return sim_parse_error(w, "'pick' name '%s' is too long (maximum %d bytes)", name,
                               SIM_NAME_BYTES - 1);
    if (sim_word_is_selector(name))
        return sim_parse_error(
            w, "the 'pick' name '%s' is reserved as a node selector; use another name", name);
    for (uint32_t i = 0; i < s->zone_count; i++) {
        if (strcmp(s->zones[i].name, name) == 0)
            return sim_parse_error(
                w, "a pick has the same name as zone '%s', expected another name", name);
    }
    for (uint32_t i = 0; i < s->name_count; i++) {
        if (strcmp(s->names[i].text, name) == 0)
            return sim_parse_error(w, "duplicate pick '%s', expected another name", name);
    }
    if (s->name_count == SIM_NAMES_MAX)
        return sim_parse_error(w, "too many 'pick' statements, expected at most %d", SIM_NAMES_MAX);
    if (!sim_parse_selector(w, s, &a->selector))
        return false;
    a->number = s->name_count;
    struct sim_name *added = &s->names[s->name_count++];
    strcpy(added->text, name);
    added->from_ns = a->at_ns;
    return true;
}

static bool parse_drift(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    const char *expected = "'faster' or 'slower'";
    if (!sim_parse_selector(w, s, &a->selector) || !sim_require_keyword(w, "by") ||
        !sim_parse_percentage(w, &a->millionths))
        return false;
    if (a->millionths > DRIFT_MAX)
        return sim_parse_error(w, "clock drift is too large, expected at most 10%%");
    const char *direction = sim_next_word(w, expected);
    if (direction == NULL)
        return false;
    a->back = strcmp(direction, "slower") == 0;
    return a->back || strcmp(direction, "faster") == 0 ||
           sim_parse_error(w, "invalid direction '%s'; expected %s", direction, expected);
}

static bool parse_clock_step(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    if (!sim_parse_selector(w, s, &a->selector))
        return false;
    const char *expected = "'forward' or 'back'", *direction = sim_next_word(w, expected);
    if (direction == NULL)
        return false;
    a->back = strcmp(direction, "back") == 0;
    if (!a->back && strcmp(direction, "forward") != 0)
        return sim_parse_error(w, "invalid direction '%s'; expected %s", direction, expected);
    return sim_parse_duration(w, &a->duration_ns);
}

static bool parse_starve(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return sim_parse_selector(w, s, &a->selector) && sim_require_keyword(w, "to") &&
           sim_parse_percentage(w, &a->millionths) &&
           (a->millionths != 0 ||
            sim_parse_error(w, "the percentage for 'starve' must be greater than 0%%")) &&
           sim_require_keyword(w, "for") && sim_parse_duration(w, &a->duration_ns);
}

static bool parse_rx_ring_size(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return sim_parse_selector(w, s, &a->selector) && sim_require_keyword(w, "to") &&
           sim_parse_u32(w, "a number of packets", SIM_RING_MAX, &a->number) &&
           sim_require_keyword(w, "packets");
}

static bool require_sealed(struct sim_parser *w, const struct sim_scenario *s, const char *what)
{
    return s->is_sealed ||
           sim_parse_error(w, "'%s' requires encryption; expected an earlier 'sealed' line", what);
}

static bool parse_rewind(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return require_sealed(w, s, "rewind") && sim_parse_selector(w, s, &a->selector) &&
           sim_require_keyword(w, "by") &&
           sim_parse_u32(w, "a number of packets", UINT32_MAX, &a->number) &&
           sim_require_keyword(w, "frames");
}

/* Parses `N install|use|retire WHO`. */
static bool parse_key_change(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    static const char *const changes[] = {"install", "use", "retire"}; /* enum sim_key_change */
    const char *expected = "'install', 'use' or 'retire'", *word;
    if (!require_sealed(w, s, "key") ||
        !sim_parse_u32(w, "a key's number", SIM_KEYS_MAX, &a->number) ||
        (word = sim_next_word(w, expected)) == NULL)
        return false;
    for (uint32_t i = 0; i < SL_COUNT_OF(changes); i++) {
        a->change = (enum sim_key_change)i;
        if (strcmp(word, changes[i]) == 0)
            return sim_parse_selector(w, s, &a->selector);
    }
    return sim_parse_error(w, "unknown key operation '%s'; expected %s", word, expected);
}

static bool parse_percentage(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    (void)s;
    return sim_parse_percentage(w, &a->millionths);
}

static bool parse_reorder(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return parse_percentage(w, s, a) && sim_require_keyword(w, "by") &&
           sim_parse_duration(w, &a->duration_ns);
}

static bool parse_replay(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    return parse_percentage(w, s, a) && sim_require_keyword(w, "after") &&
           sim_parse_duration(w, &a->duration_ns);
}

static bool parse_service_action(struct sim_parser *w, struct sim_scenario *s, struct sim_action *a)
{
    s->changes_identities = true;
    return parse_nodes_and_duration(w, s, a);
}

static const struct {
    const char *word;
    enum sim_verb verb;
    parse_fn parse;
} verbs[] = {
    {"crash", SIM_CRASH, parse_staggered},
    {"restart", SIM_RESTART, parse_staggered},
    {"pause", SIM_PAUSE, parse_nodes_and_duration},
    {"leave", SIM_LEAVE, parse_staggered},
    {"join", SIM_JOIN, parse_staggered},
    {"move", SIM_MOVE, parse_move},
    {"misadvertise", SIM_MISADVERTISE, parse_misadvertise},
    {"clock", SIM_CLOCK, parse_clock_step},
    {"drift", SIM_DRIFT, parse_drift},
    {"update", SIM_UPDATE, parse_nodes},
    {"fail_check", SIM_FAIL_CHECK, parse_nodes},
    {"drain", SIM_DRAIN, parse_service_action},
    {"maintain", SIM_MAINTAIN, parse_service_action},
    {"clog", SIM_CLOG, parse_nodes_and_duration},
    {"starve", SIM_STARVE, parse_starve},
    {"ring", SIM_RING, parse_rx_ring_size},
    {"key", SIM_KEY, parse_key_change},
    {"rewind", SIM_REWIND, parse_rewind},
    {"lie", SIM_FORGERY, parse_forgery},
    {"set", SIM_SET, parse_kv_action},
    {"delete", SIM_DELETE, parse_kv_action},
    {"event", SIM_EVENT, parse_event},
    {"ask", SIM_REQUEST_AGGREGATE, parse_aggregate_request},
    {"read", SIM_READ, parse_aggregate_read},
    {"revoke", SIM_REVOKE, parse_policy_action},
    {"allow", SIM_ALLOW, parse_policy_action},
    {"outage", SIM_OUTAGE, parse_outage},
    {"freeze", SIM_FREEZE, parse_nodes_and_duration},
    {"unfit", SIM_UNFIT, parse_failover_action},
    {"fit", SIM_FIT, parse_failover_action},
    {"hand", SIM_HANDOVER, parse_failover_action},
    {"relist", SIM_RELIST, parse_failover_action},
    {"edit", SIM_EDIT, parse_failover_action},
    {"restore", SIM_RESTORE, parse_restore},
    {"forge", SIM_FORGE, parse_forge},
    {"remove", SIM_REMOVE, parse_remove},
    {"pick", SIM_PICK, parse_named_selection},
    {"cut", SIM_PARTITION, parse_partition},
    {"heal", SIM_HEAL, parse_heal},
    {"loss", SIM_LOSS, parse_loss},
    {"duplicate", SIM_DUPLICATE, parse_percentage},
    {"reorder", SIM_REORDER, parse_reorder},
    {"replay", SIM_REPLAY, parse_replay},
    {"corrupt", SIM_CORRUPT, parse_percentage},
    {"burst", SIM_BURST, parse_burst},
    {"mtu", SIM_MTU, parse_mtu},
    {"rtt", SIM_RTT, parse_rtt},
    {"delay", SIM_DELAY, parse_delay},
    {"block", SIM_BLOCK, parse_block},
    {"unblock", SIM_UNBLOCK, parse_block},
    {"unplug", SIM_UNPLUG, parse_plug},
    {"plug", SIM_PLUG, parse_plug},
    {"flows", SIM_FLOWS, parse_loss},
};

bool sim_verb_is_staggered(enum sim_verb verb)
{
    return verb == SIM_JOIN || verb == SIM_CRASH || verb == SIM_RESTART || verb == SIM_LEAVE;
}

const char *sim_verb_name(uint32_t verb)
{
    for (size_t i = 0; i < SL_COUNT_OF(verbs); i++) {
        if ((uint32_t)verbs[i].verb == verb)
            return verbs[i].word;
    }
    return NULL;
}

static bool parse_schedule(struct sim_parser *w, struct sim_action *a)
{
    if (!sim_accept_keyword(w, "at"))
        return true;
    if (!sim_parse_duration(w, &a->at_ns))
        return false;
    if (!sim_accept_keyword(w, "every"))
        return true;
    if (!sim_parse_duration(w, &a->every_ns))
        return false;
    if (a->every_ns == 0)
        return sim_parse_error(w, "the interval after 'every' must be greater than 0");
    if (!sim_accept_keyword(w, "until"))
        return true;
    if (!sim_parse_duration(w, &a->until_ns))
        return false;
    return a->until_ns >= a->at_ns ||
           sim_parse_error(w, "'until' is before the start time, expected a later one");
}

static bool add_action(struct sim_parser *w, struct sim_scenario *s, const struct sim_action *a)
{
    if (s->action_count == SIM_ACTIONS_MAX)
        return sim_parse_error(w, "too many actions, expected at most %d", SIM_ACTIONS_MAX);
    s->actions[s->action_count++] = *a;
    return true;
}

/*
 * Add an `rtt` or `delay` statement that has no `at` to the initial topology. It cannot be an
 * action, because the first frames are sent before the first action runs.
 */
static bool add_path(struct sim_parser *w, struct sim_scenario *s, const struct sim_action *a)
{
    bool fixed = a->a.kind <= SIM_PICK_RANGES && a->b.kind <= SIM_PICK_RANGES;
    if (!fixed)
        return sim_parse_error(w, "these nodes are selected at run time; name fixed nodes, or "
                                  "start the line with 'at 0s'");
    if (s->path_count == SIM_PATHS_MAX)
        return sim_parse_error(w, "too many 'delay' and 'rtt' statements, expected at most %d",
                               SIM_PATHS_MAX);
    s->paths[s->path_count++] = *a;
    return true;
}

static bool check_name_defined(struct sim_parser *w, const struct sim_scenario *s,
                               const struct sim_pick *selector, uint64_t at_ns)
{
    if (selector->kind != SIM_PICK_NAMED || at_ns >= s->names[selector->number].from_ns)
        return true;
    return sim_parse_error(w, "'%s' is picked at %llu ms, expected that time or later",
                           s->names[selector->number].text,
                           (unsigned long long)s->names[selector->number].from_ns / 1000000);
}

static bool check_names_defined(struct sim_parser *w, const struct sim_scenario *s,
                                const struct sim_action *a)
{
    return check_name_defined(w, s, &a->selector, a->at_ns) &&
           check_name_defined(w, s, &a->a, a->at_ns) && check_name_defined(w, s, &a->b, a->at_ns);
}

bool sim_parse_action(struct sim_parser *w, struct sim_scenario *s)
{
    struct sim_action a = {.until_ns = UINT64_MAX, .line = w->line};
    bool timed = w->count > 0 && strcmp(w->words[0], "at") == 0;
    if (!parse_schedule(w, &a))
        return false;
    const char *word = sim_next_word(w, VERBS);
    if (word == NULL)
        return false;
    for (size_t i = 0; i < SL_COUNT_OF(verbs); i++) {
        if (strcmp(word, verbs[i].word) != 0)
            continue;
        a.verb = verbs[i].verb;
        if (!verbs[i].parse(w, s, &a) || !sim_require_line_end(w) || !check_names_defined(w, s, &a))
            return false;
        return !timed && (a.verb == SIM_RTT || a.verb == SIM_DELAY) ? add_path(w, s, &a)
                                                                    : add_action(w, s, &a);
    }
    return sim_parse_error(w, "unknown action '%s'; expected %s", word, VERBS);
}
