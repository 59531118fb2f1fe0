/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the actions of a scenario, such as `at 5s crash n1`. */
#include <string.h>

#include "bench/sim/language/scenario_lines.h"
#include "lib/base/macros.h"

/* ---- network actions ---- */

static bool parse_partition(struct sim_parser *parser, struct sim_scenario *scenario,
                            struct sim_action *action)
{
    if (sim_parser_at_line_end(parser))
        return sim_parse_next_word(
                   parser,
                   "'partition A' (from all others), 'partition A B' or 'partition A -> B'") !=
               NULL;
    if (!sim_parse_fault_sides(parser, scenario, action))
        return false;
    if (sim_selector_is_all(&action->a, scenario->node_count) &&
        sim_selector_is_all(&action->b, scenario->node_count))
        return sim_parse_error(
            parser, "cannot partition all nodes from the rest; expected a subset of the nodes");
    return true;
}

static bool parse_heal(struct sim_parser *parser, struct sim_scenario *scenario,
                       struct sim_action *action)
{
    return sim_parse_fault_sides(parser, scenario, action);
}

static bool parse_delay(struct sim_parser *parser, struct sim_scenario *scenario,
                        struct sim_action *action)
{
    return sim_parse_fault_sides(parser, scenario, action) &&
           sim_parse_duration(parser, &action->duration_ns) &&
           (!sim_accept_keyword(parser, "jitter") ||
            sim_parse_duration(parser, &action->jitter_ns));
}

static bool parse_rtt(struct sim_parser *parser, struct sim_scenario *scenario,
                      struct sim_action *action)
{
    if (!parse_delay(parser, scenario, action))
        return false;
    action->duration_ns /= 2;
    return !action->one_way ||
           sim_parse_error(
               parser,
               "a round trip has no direction, expected 'delay A -> B TIME' for a one-way delay");
}

static bool parse_loss(struct sim_parser *parser, struct sim_scenario *scenario,
                       struct sim_action *action)
{
    return sim_parse_percentage(parser, &action->millionths) &&
           parse_heal(parser, scenario, action);
}

static bool parse_burst_loss(struct sim_parser *parser, struct sim_scenario *scenario,
                             struct sim_action *action)
{
    if (!sim_parse_percentage(parser, &action->millionths) || !sim_require_keyword(parser, "for") ||
        !sim_parse_duration(parser, &action->duration_ns))
        return false;
    if (action->duration_ns == 0)
        return sim_parse_error(parser, "burst duration is 0, expected a longer duration");
    return parse_heal(parser, scenario, action);
}

static bool parse_mtu(struct sim_parser *parser, struct sim_scenario *scenario,
                      struct sim_action *action)
{
    return sim_parse_u32(parser, "a number of bytes", SL_FRAME_BYTES_MAX, &action->number) &&
           parse_heal(parser, scenario, action);
}

#define LINK_QUEUE_NS (50 * SL_MILLISECOND_NS)

static bool parse_link(struct sim_parser *parser, struct sim_scenario *scenario,
                       struct sim_action *action)
{
    uint64_t rate;
    action->duration_ns = LINK_QUEUE_NS;
    if (!sim_parse_size(parser, &rate) ||
        (sim_accept_keyword(parser, "queue") && !sim_parse_duration(parser, &action->duration_ns)))
        return false;
    if (rate > UINT32_MAX)
        return sim_parse_error(parser, "the rate is too high, expected at most 4000MB, or 0");
    action->number = (uint32_t)rate;
    return sim_parse_fault_sides(parser, scenario, action);
}

/* ---- faults of one plane ---- */

static bool parse_plane(struct sim_parser *parser, const struct sim_scenario *scenario,
                        struct sim_action *action)
{
    action->number = sim_accept_keyword(parser, "b");
    const bool is_about_link = action->verb == SIM_UNPLUG || action->verb == SIM_PLUG;
    if (scenario->planes.count == 0 && (action->number != 0 || is_about_link))
        return sim_parse_error(parser, "this action requires an earlier 'planes' statement");
    return action->number != 0 || sim_accept_keyword(parser, "a") ||
           sim_parse_error(parser, "the plane name is missing or invalid, expected 'a' or 'b'");
}

static bool parse_plane_block(struct sim_parser *parser, struct sim_scenario *scenario,
                              struct sim_action *action)
{
    return parse_plane(parser, scenario, action) && sim_parse_fault_sides(parser, scenario, action);
}

static bool parse_link_state_action(struct sim_parser *parser, struct sim_scenario *scenario,
                                    struct sim_action *action)
{
    if (!parse_plane_block(parser, scenario, action))
        return false;
    return (!action->one_way && action->b.kind == SIM_PICK_ALL) ||
           sim_parse_error(parser, "'plug' and 'unplug' take one set of nodes, not two");
}

/* ---- forged records and removals ---- */

#define FORGED_UP_MAX 65536u

static bool parse_status(struct sim_parser *parser, enum sl_status *status)
{
    /* Indexed by enum sl_status. */
    static const char *const names[] = {"alive", "suspect", "dead", "left"};
    const char *expected = "'alive', 'suspect', 'dead' or 'left'",
               *word = sim_parse_next_word(parser, expected);
    if (word == NULL)
        return false;
    for (uint32_t i = 0; i < SL_COUNT_OF(names); i++) {
        *status = (enum sl_status)i;
        if (strcmp(word, names[i]) == 0)
            return true;
    }
    return sim_parse_error(parser, "unknown status '%s'; expected %s", word, expected);
}

/* Parse the sender of a forged record: a node, or "outsider" for an outside address. */
static bool parse_sender(struct sim_parser *parser, const struct sim_scenario *scenario,
                         struct sim_action *action)
{
    action->from = SIM_FROM_OUTSIDER;
    return sim_accept_keyword(parser, "outsider") ||
           sim_parse_node(parser, scenario, "one node or 'outsider'", &action->from);
}

static bool parse_remove(struct sim_parser *parser, struct sim_scenario *scenario,
                         struct sim_action *action)
{
    return sim_parse_selector(parser, scenario, &action->selector) &&
           sim_require_keyword(parser, "by") &&
           sim_parse_node(parser, scenario, "the node that issues the removal", &action->from);
}

static bool parse_forge_action(struct sim_parser *parser, struct sim_scenario *scenario,
                               struct sim_action *action)
{
    if (!parse_status(parser, &action->status) || !sim_require_keyword(parser, "of") ||
        !sim_parse_selector(parser, scenario, &action->selector))
        return false;
    if (sim_accept_keyword(parser, "up") &&
        !sim_parse_u32(parser, "a number of incarnations", FORGED_UP_MAX, &action->number))
        return false;
    if (!sim_require_keyword(parser, "from") || !parse_sender(parser, scenario, action))
        return false;
    return !sim_accept_keyword(parser, "to") || sim_parse_selector(parser, scenario, &action->a);
}

/* Parse `TOPIC every TIME`, which follows `attack WHO about`. */
static bool parse_attack_topic(struct sim_parser *parser, struct sim_scenario *scenario,
                               struct sim_action *action)
{
    static const char *const topics[] = {"members", "skippable", "state", "counters", "replies"};
    const char *expected = "'members', 'skippable', 'state', 'counters' or 'replies'";
    const char *word = sim_parse_next_word(parser, expected);
    scenario->has_adversary = scenario->has_private_records = scenario->changes_identities = true;
    for (uint32_t i = 0; word != NULL && i < SL_COUNT_OF(topics); i++) {
        action->forgery_mode = (enum sim_forgery_mode)(SIM_ABOUT_MEMBERS + i);
        if (strcmp(word, topics[i]) == 0)
            return sim_require_keyword(parser, "every") &&
                   sim_parse_duration(parser, &action->interval_ns) &&
                   (action->interval_ns != 0 ||
                    sim_parse_error(parser, "the interval after 'every' must be greater than 0"));
    }
    return word != NULL &&
           sim_parse_error(parser, "unknown topic '%s'; expected %s", word, expected);
}

static bool parse_attack(struct sim_parser *parser, struct sim_scenario *scenario,
                         struct sim_action *action)
{
    if (!sim_parse_selector(parser, scenario, &action->selector))
        return false;
    if (sim_accept_keyword(parser, "forging"))
        action->forgery_mode = SIM_FORGING;
    else if (sim_accept_keyword(parser, "inventing"))
        action->forgery_mode = SIM_INVENTING;
    else if (sim_accept_keyword(parser, "naming"))
        action->forgery_mode = SIM_NAMING;
    else if (sim_accept_keyword(parser, "about") && !parse_attack_topic(parser, scenario, action))
        return false;
    return sim_require_keyword(parser, "for") && sim_parse_duration(parser, &action->duration_ns);
}

/* ---- kv writes and user events ---- */

#define VALUE_BYTES 32u
#define TIMES_MAX   1000000u

/* Parse a key, or a pattern such as "load*100" for load0 to load99. */
static bool parse_key(struct sim_parser *parser, struct sim_action *action)
{
    const char *key =
        sim_parse_next_word(parser, "a key, such as load, or load*100 for load0 to load99");
    if (key == NULL)
        return false;
    size_t length = strcspn(key, "*");
    uint64_t keys = 0;
    const char *rest = "";
    bool is_list = key[length] == '*';
    if (is_list && (!sim_parse_digits(key + length + 1, &keys, &rest) || *rest != '\0' ||
                    keys == 0 || keys > SL_KEYS_MAX))
        return sim_parse_error(parser, "invalid key count in '%s'; expected 1 to %u after '*'", key,
                               SL_KEYS_MAX);
    /* Leave space for the number, of up to 8 digits, that a pattern appends to the key. */
    if (length == 0)
        return sim_parse_error(parser, "key '%s' has no name before '*'", key);
    if (length + 8 > SL_KEY_BYTES_MAX)
        return sim_parse_error(parser, "key '%s' is too long (maximum %d bytes)", key,
                               SL_KEY_BYTES_MAX - 8);
    memcpy(action->text, key, length);
    action->text[length] = '\0';
    action->keys = (uint32_t)keys;
    return true;
}

/* Parses `of 8 bytes` or `to uniform 1000`; the default is VALUE_BYTES bytes. */
static bool parse_values(struct sim_parser *parser, struct sim_action *action)
{
    if (sim_accept_keyword(parser, "of"))
        return sim_parse_u32(parser, "a number of bytes", SL_VALUE_BYTES_MAX, &action->number) &&
               sim_require_keyword(parser, "bytes");
    if (!sim_accept_keyword(parser, "to"))
        return true;
    const char *expected = "'uniform' or 'skewed'", *word = sim_parse_next_word(parser, expected);
    if (word == NULL)
        return false;
    action->values = strcmp(word, "uniform") == 0 ? SIM_VALUES_UNIFORM : SIM_VALUES_SKEWED;
    if (action->values == SIM_VALUES_SKEWED && strcmp(word, "skewed") != 0)
        return sim_parse_error(parser, "unknown distribution '%s'; expected %s", word, expected);
    return sim_parse_u32(parser, "the maximum value", INT32_MAX, &action->number);
}

/*
 * Parses `WHO KEY [of N bytes | to (uniform|skewed) N] [for TIME] [N times]`. Only SIM_SET accepts
 * the `of`, `to`, and `for` clauses.
 */
static bool parse_kv_action(struct sim_parser *parser, struct sim_scenario *scenario,
                            struct sim_action *action)
{
    action->number = VALUE_BYTES;
    action->times = 1;
    if (!sim_parse_selector(parser, scenario, &action->selector) || !parse_key(parser, action))
        return false;
    if (action->verb == SIM_SET && !parse_values(parser, action))
        return false;
    if (action->verb == SIM_SET && sim_accept_keyword(parser, "for") &&
        !sim_parse_duration(parser, &action->duration_ns))
        return false;
    return sim_parser_at_line_end(parser) ||
           (sim_parse_u32(parser, "a number of times", TIMES_MAX, &action->times) &&
            sim_require_keyword(parser, "times"));
}

static bool parse_event(struct sim_parser *parser, struct sim_scenario *scenario,
                        struct sim_action *action)
{
    const char *name = sim_parse_selector(parser, scenario, &action->selector)
                           ? sim_parse_next_word(parser, "the event's name")
                           : NULL;
    if (name == NULL)
        return false;
    if (strlen(name) >= sizeof(action->text))
        return sim_parse_error(parser, "event name '%s' is too long (maximum %zu bytes)", name,
                               sizeof(action->text) - 1);
    strcpy(action->text, name);
    return true;
}

/*
 * Return an upper bound on the number of nodes selected. A dynamic selector counts as all nodes,
 * because repetitions may eventually select each of them.
 */
static uint32_t count_originators(const struct sim_scenario *scenario,
                                  const struct sim_selector *selector)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < scenario->node_count; i++)
        count += selector->kind != SIM_PICK_RANGES || sim_selector_has_node(selector, i);
    return count;
}

/* Return true if an earlier action sets the same keys on all nodes. */
static bool rewrites_same_keys(const struct sim_scenario *scenario, uint32_t action)
{
    const struct sim_action *a = &scenario->actions[action];
    for (uint32_t i = 0; i < action; i++) {
        const struct sim_action *b = &scenario->actions[i];
        if (b->verb == SIM_SET && strcmp(b->text, a->text) == 0 && b->keys == a->keys &&
            sim_selector_is_all(&b->selector, scenario->node_count))
            return true;
    }
    return false;
}

/*
 * Number of kv keys reserved for the status reports that nodes publish about the authority's store.
 */
#define RELAY_STATUS_KEYS 256

/*
 * In addition to tags and written keys, count one key for each drain, maintenance or failed health
 * check. If there are any keys, add one per node as a margin.
 */
uint32_t sim_scenario_count_keys(const struct sim_scenario *scenario)
{
    uint64_t keys = (uint64_t)scenario->tag_count * scenario->node_count;
    for (uint32_t i = 0; i < scenario->action_count; i++) {
        const struct sim_action *action = &scenario->actions[i];
        if (action->verb == SIM_DRAIN || action->verb == SIM_FAIL_CHECK ||
            action->verb == SIM_MAINTAIN || action->verb == SIM_TRY_DRAIN ||
            (action->verb == SIM_SET && !rewrites_same_keys(scenario, i)))
            keys += (uint64_t)count_originators(scenario, &action->selector) *
                    (action->keys == 0 ? 1 : action->keys);
    }
    for (uint32_t i = 0; i < scenario->owners.group_count;
         i++) /* a table needs the logs' streams */
        keys += scenario->owners.groups[i].table[0] != '\0';
    keys += keys == 0 ? 0 : scenario->node_count;
    keys += scenario->has_policy_store ? RELAY_STATUS_KEYS : 0;
    return (uint32_t)SL_MIN(keys, SL_KEYS_MAX);
}

/* ---- address changes and failover actions ---- */

static bool parse_address_change(struct sim_parser *parser, struct sim_scenario *scenario,
                                 struct sim_action *action)
{
    action->number = SIM_SAME_ZONE;
    scenario->changes_identities = true;
    if (!sim_parse_selector(parser, scenario, &action->selector))
        return false;
    return !sim_accept_keyword(parser, "to") || (sim_require_keyword(parser, "zone") &&
                                                 sim_parse_zone(parser, scenario, &action->number));
}

static bool parse_misadvertise(struct sim_parser *parser, struct sim_scenario *scenario,
                               struct sim_action *action)
{
    scenario->changes_identities = true;
    return sim_parse_selector(parser, scenario, &action->selector);
}

static bool parse_failover_action(struct sim_parser *parser, struct sim_scenario *scenario,
                                  struct sim_action *action)
{
    action->from = SIM_FROM_OUTSIDER;
    if (scenario->owners.group_count == 0)
        return sim_parse_error(parser,
                               "'%s' needs a failover group, expected an earlier 'group' line",
                               sim_action_keyword(action->verb));
    return sim_parse_selector(parser, scenario, &action->selector) &&
           (action->verb != SIM_HANDOVER || !sim_accept_keyword(parser, "by") ||
            sim_parse_node(parser, scenario, "the node that requests the group handover",
                           &action->from));
}

static bool parse_deployment(struct sim_parser *parser, struct sim_scenario *scenario,
                             struct sim_action *action)
{
    if (!parse_failover_action(parser, scenario, action) || !sim_require_keyword(parser, "file") ||
        !sim_parse_u32(parser, "the number of a 'candidates' line", scenario->owners.file_count,
                       &action->number))
        return false;
    return action->number-- > 0 || sim_parse_error(parser, "invalid file 0, expected at least 1");
}

/* ---- policy changes and authority store faults ---- */

static bool require_authority(struct sim_parser *parser, const struct sim_scenario *scenario)
{
    return scenario->has_policy_store ||
           sim_parse_error(parser,
                           "this action needs an authority; expected an earlier 'authority' line");
}

static bool parse_policy_action(struct sim_parser *parser, struct sim_scenario *scenario,
                                struct sim_action *action)
{
    return require_authority(parser, scenario) &&
           sim_parse_selector(parser, scenario, &action->selector);
}

/* Parses `WHO for TIME`. */
static bool parse_store_outage(struct sim_parser *parser, struct sim_scenario *scenario,
                               struct sim_action *action)
{
    return require_authority(parser, scenario) &&
           sim_parse_selector(parser, scenario, &action->selector) &&
           sim_require_keyword(parser, "for") && sim_parse_duration(parser, &action->duration_ns);
}

static bool parse_store_rollback(struct sim_parser *parser, struct sim_scenario *scenario,
                                 struct sim_action *action)
{
    return require_authority(parser, scenario) && sim_parse_duration(parser, &action->duration_ns);
}

/* ---- other actions ---- */

#define DRIFT_MAX 100000u /* maximum clock drift, in ppm */

#define VERBS                                                                                      \
    "at, crash, restart, pause, leave, remove, join, update, move, clock, drift, clog, "           \
    "starve, ring, attack, set, delete, event, revoke, allow, "                                    \
    "outage, restore, forge, pick, partition, heal, loss, burst, mtu, rtt, delay, duplicate, "     \
    "reorder, replay, corrupt, key, rewind, freeze, unhealthy, healthy, handover, "                \
    "propose_voters, block, unblock, unplug, plug, flows, edit, fail_check, drain, maintain, "     \
    "misadvertise, disconnect, lose_gateway, stop_service, firewall, drop_ip, kill, stall, link, " \
    "expect or a topology line"

typedef bool (*parse_fn)(struct sim_parser *parser, struct sim_scenario *scenario,
                         struct sim_action *action);

static bool parse_nodes(struct sim_parser *parser, struct sim_scenario *scenario,
                        struct sim_action *action)
{
    return sim_parse_selector(parser, scenario, &action->selector);
}

static bool parse_nodes_and_duration(struct sim_parser *parser, struct sim_scenario *scenario,
                                     struct sim_action *action)
{
    return sim_parse_selector(parser, scenario, &action->selector) &&
           sim_require_keyword(parser, "for") && sim_parse_duration(parser, &action->duration_ns);
}

static bool parse_staggered_action(struct sim_parser *parser, struct sim_scenario *scenario,
                                   struct sim_action *action)
{
    return sim_parse_selector(parser, scenario, &action->selector) &&
           (!sim_accept_keyword(parser, "over") ||
            sim_parse_duration(parser, &action->duration_ns));
}

static bool parse_named_selection(struct sim_parser *parser, struct sim_scenario *scenario,
                                  struct sim_action *action)
{
    const char *name = sim_parse_next_word(parser, "a name for the nodes that are picked");
    if (name == NULL)
        return false;
    if (strlen(name) >= SIM_NAME_BYTES)
        return sim_parse_error(parser, "'pick' name '%s' is too long (maximum %d bytes)", name,
                               SIM_NAME_BYTES - 1);
    if (sim_word_is_selector(name))
        return sim_parse_error(
            parser, "the 'pick' name '%s' is reserved as a node selector; use another name", name);
    for (uint32_t i = 0; i < scenario->zone_count; i++) {
        if (strcmp(scenario->zones[i].name, name) == 0)
            return sim_parse_error(
                parser, "a pick has the same name as zone '%s', expected another name", name);
    }
    for (uint32_t i = 0; i < scenario->name_count; i++) {
        if (strcmp(scenario->names[i].text, name) == 0)
            return sim_parse_error(parser, "duplicate pick '%s', expected another name", name);
    }
    if (scenario->name_count == SIM_NAMES_MAX)
        return sim_parse_error(parser, "too many 'pick' statements, expected at most %d",
                               SIM_NAMES_MAX);
    if (!sim_parse_selector(parser, scenario, &action->selector))
        return false;
    action->number = scenario->name_count;
    struct sim_name *added = &scenario->names[scenario->name_count++];
    strcpy(added->text, name);
    added->from_ns = action->at_ns;
    return true;
}

static bool parse_drift(struct sim_parser *parser, struct sim_scenario *scenario,
                        struct sim_action *action)
{
    const char *expected = "'faster' or 'slower'";
    if (!sim_parse_selector(parser, scenario, &action->selector) ||
        !sim_require_keyword(parser, "by") || !sim_parse_percentage(parser, &action->millionths))
        return false;
    if (action->millionths > DRIFT_MAX)
        return sim_parse_error(parser, "clock drift is too large, expected at most 10%%");
    const char *direction = sim_parse_next_word(parser, expected);
    if (direction == NULL)
        return false;
    action->back = strcmp(direction, "slower") == 0;
    return action->back || strcmp(direction, "faster") == 0 ||
           sim_parse_error(parser, "invalid direction '%s'; expected %s", direction, expected);
}

static bool parse_clock_step(struct sim_parser *parser, struct sim_scenario *scenario,
                             struct sim_action *action)
{
    if (!sim_parse_selector(parser, scenario, &action->selector))
        return false;
    const char *expected = "'forward' or 'back'",
               *direction = sim_parse_next_word(parser, expected);
    if (direction == NULL)
        return false;
    action->back = strcmp(direction, "back") == 0;
    if (!action->back && strcmp(direction, "forward") != 0)
        return sim_parse_error(parser, "invalid direction '%s'; expected %s", direction, expected);
    return sim_parse_duration(parser, &action->duration_ns);
}

static bool parse_cpu_starvation(struct sim_parser *parser, struct sim_scenario *scenario,
                                 struct sim_action *action)
{
    return sim_parse_selector(parser, scenario, &action->selector) &&
           sim_require_keyword(parser, "to") && sim_parse_percentage(parser, &action->millionths) &&
           (action->millionths != 0 ||
            sim_parse_error(parser, "the percentage for 'starve' must be greater than 0%%")) &&
           sim_require_keyword(parser, "for") && sim_parse_duration(parser, &action->duration_ns);
}

static bool parse_rx_ring_size(struct sim_parser *parser, struct sim_scenario *scenario,
                               struct sim_action *action)
{
    return sim_parse_selector(parser, scenario, &action->selector) &&
           sim_require_keyword(parser, "to") &&
           sim_parse_u32(parser, "a number of packets", SIM_RING_MAX, &action->number) &&
           sim_require_keyword(parser, "packets");
}

static bool require_encryption(struct sim_parser *parser, const struct sim_scenario *scenario,
                               const char *what)
{
    return scenario->is_sealed ||
           sim_parse_error(parser, "'%s' requires encryption; expected an earlier 'sealed' line",
                           what);
}

static bool parse_counter_rewind(struct sim_parser *parser, struct sim_scenario *scenario,
                                 struct sim_action *action)
{
    return require_encryption(parser, scenario, "rewind") &&
           sim_parse_selector(parser, scenario, &action->selector) &&
           sim_require_keyword(parser, "by") &&
           sim_parse_u32(parser, "a number of packets", UINT32_MAX, &action->number) &&
           sim_require_keyword(parser, "frames");
}

/* Parses `N install|use|retire WHO`. */
static bool parse_key_change(struct sim_parser *parser, struct sim_scenario *scenario,
                             struct sim_action *action)
{
    /* Indexed by enum sim_key_change. */
    static const char *const changes[] = {"install", "use", "retire"};
    const char *expected = "'install', 'use' or 'retire'", *word;
    if (!require_encryption(parser, scenario, "key") ||
        !sim_parse_u32(parser, "a key's number", SIM_KEYS_MAX, &action->number) ||
        (word = sim_parse_next_word(parser, expected)) == NULL)
        return false;
    for (uint32_t i = 0; i < SL_COUNT_OF(changes); i++) {
        action->change = (enum sim_key_change)i;
        if (strcmp(word, changes[i]) == 0)
            return sim_parse_selector(parser, scenario, &action->selector);
    }
    return sim_parse_error(parser, "unknown key operation '%s'; expected %s", word, expected);
}

static bool parse_percentage(struct sim_parser *parser, struct sim_scenario *scenario,
                             struct sim_action *action)
{
    (void)scenario;
    return sim_parse_percentage(parser, &action->millionths);
}

static bool parse_reorder(struct sim_parser *parser, struct sim_scenario *scenario,
                          struct sim_action *action)
{
    return parse_percentage(parser, scenario, action) && sim_require_keyword(parser, "by") &&
           sim_parse_duration(parser, &action->duration_ns);
}

static bool parse_replay(struct sim_parser *parser, struct sim_scenario *scenario,
                         struct sim_action *action)
{
    return parse_percentage(parser, scenario, action) && sim_require_keyword(parser, "after") &&
           sim_parse_duration(parser, &action->duration_ns);
}

static bool parse_service_action(struct sim_parser *parser, struct sim_scenario *scenario,
                                 struct sim_action *action)
{
    scenario->changes_identities = true;
    return parse_nodes_and_duration(parser, scenario, action);
}

static const struct {
    const char *word;
    enum sim_verb verb;
    parse_fn parse;
} verbs[] = {
    {"crash", SIM_CRASH, parse_staggered_action},
    {"kill", SIM_KILL, parse_staggered_action},
    {"restart", SIM_RESTART, parse_staggered_action},
    {"pause", SIM_PAUSE, parse_nodes_and_duration},
    {"stall", SIM_STALL, parse_nodes_and_duration},
    {"leave", SIM_LEAVE, parse_staggered_action},
    {"join", SIM_JOIN, parse_staggered_action},
    {"move", SIM_MOVE, parse_address_change},
    {"misadvertise", SIM_MISADVERTISE, parse_misadvertise},
    {"clock", SIM_CLOCK, parse_clock_step},
    {"drift", SIM_DRIFT, parse_drift},
    {"update", SIM_UPDATE, parse_nodes},
    {"fail_check", SIM_FAIL_CHECK, parse_nodes},
    {"drain", SIM_DRAIN, parse_service_action},
    {"maintain", SIM_MAINTAIN, parse_service_action},
    {"try_drain", SIM_TRY_DRAIN, parse_service_action},
    {"stop", SIM_STOP, parse_nodes_and_duration},
    {"clog", SIM_CLOG, parse_nodes_and_duration},
    {"starve", SIM_STARVE, parse_cpu_starvation},
    {"ring", SIM_RING, parse_rx_ring_size},
    {"key", SIM_KEY, parse_key_change},
    {"rewind", SIM_REWIND, parse_counter_rewind},
    {"attack", SIM_ATTACK, parse_attack},
    {"set", SIM_SET, parse_kv_action},
    {"delete", SIM_DELETE, parse_kv_action},
    {"event", SIM_EVENT, parse_event},
    {"revoke", SIM_REVOKE, parse_policy_action},
    {"allow", SIM_ALLOW, parse_policy_action},
    {"outage", SIM_OUTAGE, parse_store_outage},
    {"freeze", SIM_FREEZE, parse_nodes_and_duration},
    {"unhealthy", SIM_UNHEALTHY, parse_failover_action},
    {"healthy", SIM_HEALTHY, parse_failover_action},
    {"disconnect", SIM_DISCONNECT, parse_nodes_and_duration},
    {"lose_gateway", SIM_LOSE_GATEWAY, parse_nodes_and_duration},
    {"stop_service", SIM_STOP_SERVICE, parse_nodes_and_duration},
    {"firewall", SIM_FIREWALL, parse_nodes_and_duration},
    {"drop_ip", SIM_DROP_IP, parse_nodes_and_duration},
    {"handover", SIM_HANDOVER, parse_failover_action},
    {"propose_voters", SIM_PROPOSE_VOTERS, parse_failover_action},
    {"edit", SIM_EDIT, parse_failover_action},
    {"deploy", SIM_DEPLOY, parse_deployment},
    {"stage", SIM_STAGE, parse_deployment},
    {"restore", SIM_RESTORE, parse_store_rollback},
    {"forge", SIM_FORGE, parse_forge_action},
    {"remove", SIM_REMOVE, parse_remove},
    {"pick", SIM_PICK, parse_named_selection},
    {"partition", SIM_PARTITION, parse_partition},
    {"heal", SIM_HEAL, parse_heal},
    {"loss", SIM_LOSS, parse_loss},
    {"duplicate", SIM_DUPLICATE, parse_percentage},
    {"reorder", SIM_REORDER, parse_reorder},
    {"replay", SIM_REPLAY, parse_replay},
    {"corrupt", SIM_CORRUPT, parse_percentage},
    {"burst", SIM_BURST, parse_burst_loss},
    {"mtu", SIM_MTU, parse_mtu},
    {"rtt", SIM_RTT, parse_rtt},
    {"delay", SIM_DELAY, parse_delay},
    {"block", SIM_BLOCK, parse_plane_block},
    {"unblock", SIM_UNBLOCK, parse_plane_block},
    {"unplug", SIM_UNPLUG, parse_link_state_action},
    {"plug", SIM_PLUG, parse_link_state_action},
    {"flows", SIM_FLOWS, parse_loss},
    {"link", SIM_LINK, parse_link},
};

bool sim_action_can_be_staggered(enum sim_verb verb)
{
    return verb == SIM_JOIN || sim_is_crash(verb) || verb == SIM_RESTART || verb == SIM_LEAVE;
}

const char *sim_action_keyword(uint32_t verb)
{
    for (size_t i = 0; i < SL_COUNT_OF(verbs); i++) {
        if ((uint32_t)verbs[i].verb == verb)
            return verbs[i].word;
    }
    return NULL;
}

static bool parse_schedule(struct sim_parser *parser, struct sim_action *action)
{
    if (!sim_accept_keyword(parser, "at"))
        return true;
    if (!sim_parse_duration(parser, &action->at_ns))
        return false;
    if (!sim_accept_keyword(parser, "every"))
        return true;
    if (!sim_parse_duration(parser, &action->every_ns))
        return false;
    if (action->every_ns == 0)
        return sim_parse_error(parser, "the interval after 'every' must be greater than 0");
    if (!sim_accept_keyword(parser, "until"))
        return true;
    if (!sim_parse_duration(parser, &action->until_ns))
        return false;
    return action->until_ns >= action->at_ns ||
           sim_parse_error(parser, "'until' is before the start time, expected a later one");
}

static bool add_action(struct sim_parser *parser, struct sim_scenario *scenario,
                       const struct sim_action *action)
{
    if (scenario->action_count == SIM_ACTIONS_MAX)
        return sim_parse_error(parser, "too many actions, expected at most %d", SIM_ACTIONS_MAX);
    scenario->actions[scenario->action_count++] = *action;
    return true;
}

/*
 * Add an `rtt` or `delay` statement that has no `at` to the initial topology. It cannot be an
 * action, because the first frames are sent before the first action runs.
 */
static bool add_initial_path_delay(struct sim_parser *parser, struct sim_scenario *scenario,
                                   const struct sim_action *action)
{
    bool fixed = action->a.kind <= SIM_PICK_RANGES && action->b.kind <= SIM_PICK_RANGES;
    if (!fixed)
        return sim_parse_error(parser, "these nodes are selected at run time; name fixed nodes, or "
                                       "start the line with 'at 0s'");
    if (scenario->path_count == SIM_PATHS_MAX)
        return sim_parse_error(parser, "too many 'delay' and 'rtt' statements, expected at most %d",
                               SIM_PATHS_MAX);
    scenario->paths[scenario->path_count++] = *action;
    return true;
}

static bool check_name_defined(struct sim_parser *parser, const struct sim_scenario *scenario,
                               const struct sim_selector *selector, uint64_t at_ns)
{
    if (selector->kind != SIM_PICK_NAMED || at_ns >= scenario->names[selector->number].from_ns)
        return true;
    return sim_parse_error(parser, "'%s' is picked at %llu ms, expected that time or later",
                           scenario->names[selector->number].text,
                           (unsigned long long)scenario->names[selector->number].from_ns /
                               SL_MILLISECOND_NS);
}

static bool check_names_defined(struct sim_parser *parser, const struct sim_scenario *scenario,
                                const struct sim_action *action)
{
    return check_name_defined(parser, scenario, &action->selector, action->at_ns) &&
           check_name_defined(parser, scenario, &action->a, action->at_ns) &&
           check_name_defined(parser, scenario, &action->b, action->at_ns);
}

bool sim_parse_action(struct sim_parser *parser, struct sim_scenario *scenario)
{
    struct sim_action action = {.until_ns = UINT64_MAX, .line = parser->line};
    bool timed = parser->count > 0 && strcmp(parser->words[0], "at") == 0;
    if (!parse_schedule(parser, &action))
        return false;
    const char *word = sim_parse_next_word(parser, VERBS);
    if (word == NULL)
        return false;
    for (size_t i = 0; i < SL_COUNT_OF(verbs); i++) {
        if (strcmp(word, verbs[i].word) != 0)
            continue;
        action.verb = verbs[i].verb;
        if (!verbs[i].parse(parser, scenario, &action) || !sim_require_line_end(parser) ||
            !check_names_defined(parser, scenario, &action))
            return false;
        return !timed && (action.verb == SIM_RTT || action.verb == SIM_DELAY)
                   ? add_initial_path_delay(parser, scenario, &action)
                   : add_action(parser, scenario, &action);
    }
    return sim_parse_error(parser, "unknown action '%s'; expected %s", word, VERBS);
}
