/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/language/settings.h"

#include <stdio.h>
#include <string.h>

#include "bench/sim/language/scenario_lines.h"
#include "bench/sim/modules/authority/authority.h"
#include "dataplane/config/option_table.h"
#include "dataplane/config/option_value.h"
#include "lib/base/macros.h"
#include "lib/host/profile.h"
#include "ports/os/plain_text.h"

#define KNOB(kind, name, field)                           \
    {.key = name,                                         \
     .type = kind,                                        \
     .offset = offsetof(struct sl_options, config.field), \
     .max = UINT64_MAX}
#define NUMBER(name)   KNOB(SL_OPTION_NUMBER, #name, name)
#define SIZE(name)     KNOB(SL_OPTION_SIZE, #name, name)
#define DURATION(name) KNOB(SL_OPTION_DURATION, #name, name##_ns)

/* Parameters that starlingd derives from its profile and does not expose. See lib/host/config.h. */
static const struct sl_option knobs[] = {
    NUMBER(table_load_percent),
    SIZE(member_record_bytes),
    NUMBER(max_rumors),
    NUMBER(max_suspicions),
    NUMBER(probe_tries),
    DURATION(probe_try_interval),
    NUMBER(probe_helpers),
    NUMBER(probe_helper_rounds),
    DURATION(probe_helper_wait),
    DURATION(dissemination),
    DURATION(suspicion_min),
    DURATION(suspicion_max),
    NUMBER(suspicion_confirmations),
    DURATION(gossip_idle_interval),
    NUMBER(gossip_near_percent),
    NUMBER(transmit_multiplier),
    KNOB(SL_OPTION_RATE_LIMIT, "seed_bandwidth_limit", seed_bandwidth_limit),
    DURATION(join_grace),
    DURATION(join_retry_min),
    DURATION(left_retention),
    DURATION(reconnect_interval),
    DURATION(repair_delay),
};
#define KNOB_COUNT SL_COUNT_OF(knobs)

/* Return an option by index. starlingd's options come first, followed by those in `knobs`. */
static const struct sl_option *option_by_index(uint32_t index)
{
    return index < sl_option_count() ? sl_option_by_index(index)
                                     : &knobs[index - sl_option_count()];
}

static int find_option(const char *key)
{
    for (uint32_t i = 0; i < KNOB_COUNT; i++) {
        if (strcmp(knobs[i].key, key) == 0)
            return (int)(sl_option_count() + i);
    }
    return sl_option_find(strcmp(key, "on_stale") == 0 ? "authority" : "protocol", key);
}

static void suggest_option(const char *key, char *out, size_t out_bytes)
{
    uint32_t best = sl_typo_tolerance(key) + 1;
    sl_option_suggest("protocol", key, out, out_bytes);
    for (uint32_t i = 0; i < KNOB_COUNT; i++) {
        uint32_t distance = sl_typo_distance(key, knobs[i].key);
        if (distance < best) {
            best = distance;
            snprintf(out, out_bytes, "; did you mean '%s'?", knobs[i].key);
        }
    }
}

static bool reject_duplicate_setting(struct sim_parser *parser, const struct sim_scenario *scenario,
                                     const char *key)
{
    for (uint32_t i = 0; i < scenario->setting_count; i++) {
        if (scenario->settings[i].selector.kind == SIM_PICK_ALL &&
            strcmp(option_by_index(scenario->settings[i].option)->key, key) == 0)
            return !sim_parse_error(parser, "%s is already set on line %u and can be set only once",
                                    key, scenario->settings[i].line);
    }
    return false;
}

/*
 * Return true if the option may differ between nodes. The memory layout requires equal table
 * sizes on all nodes.
 */
static bool is_per_node_option(const char *key)
{
    static const char *const same[] = {
        "max_members",    "table_load_percent", "member_record_bytes", "max_rumors",
        "max_suspicions", "max_udp_payload",    "max_events",          "max_policy_records",
        "max_kv_keys",    "max_kv_member_keys", "max_kv_bytes",        "max_kv_member_bytes"};
    for (size_t i = 0; i < SL_COUNT_OF(same); i++) {
        if (strcmp(key, same[i]) == 0)
            return false;
    }
    return true;
}

static bool parse_for_clause(struct sim_parser *parser, const struct sim_scenario *scenario,
                             const char *key, struct sim_selector *selector)
{
    *selector = (struct sim_selector){.kind = SIM_PICK_ALL};
    if (!sim_accept_keyword(parser, "for"))
        return !reject_duplicate_setting(parser, scenario, key);
    if (scenario->node_count == 0)
        return sim_parse_error(parser, "'for' must come after a 'nodes' or 'zone' statement");
    return sim_parse_range(parser, scenario, selector) &&
           (is_per_node_option(key) ||
            sim_parse_error(parser, "%s must be the same on all nodes; remove the 'for' clause",
                            key));
}

bool sim_parse_setting(struct sim_parser *parser, struct sim_scenario *scenario)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    struct sl_options tried = scenario->options;
    const char *key = sim_parse_next_word(parser, "a key of starlingd's [protocol], and its value");
    const char *value = sim_parse_next_word(parser, "a value after the key");
    if (key == NULL || value == NULL)
        return false;
    int index = find_option(key);
    if (index < 0) {
        suggest_option(key, errbuf, sizeof(errbuf));
        return sim_parse_error(
            parser,
            "unknown setting '%s', expected a key of starlingd's [protocol] or one from "
            "bench/sim/language/settings.c%s",
            key, errbuf);
    }
    if (sl_option_parse(option_by_index((uint32_t)index), value, &tried, errbuf, sizeof(errbuf)) !=
        0)
        return sim_parse_error(parser, "invalid value '%s' for %s; %s", value, key, errbuf);
    struct sim_selector selector;
    if (!parse_for_clause(parser, scenario, key, &selector))
        return false;
    if (scenario->setting_count == SIM_SETTINGS_MAX)
        return sim_parse_error(parser, "too many 'set' statements, expected at most %d",
                               SIM_SETTINGS_MAX);
    struct sim_setting *setting = &scenario->settings[scenario->setting_count++];
    setting->option = (uint32_t)index;
    setting->line = parser->line;
    setting->selector = selector;
    snprintf(setting->value, sizeof(setting->value), "%s", value);
    return true;
}

static bool setting_has_key(const struct sim_setting *setting, const char *key)
{
    return strcmp(option_by_index(setting->option)->key, key) == 0;
}

/*
 * Return true for a setting from which the default suspicion timeouts, table sizes or bandwidth
 * limits are derived.
 */
static bool is_base_setting(const struct sim_setting *setting)
{
    return setting_has_key(setting, "max_pause") || setting_has_key(setting, "dissemination") ||
           setting_has_key(setting, "gossip_interval") || setting_has_key(setting, "max_members");
}

/*
 * Apply the node's `set` statements for which is_base_setting() equals `is_base`. Leave out the one
 * at index `skipped`.
 */
static void apply_settings(const struct sim_scenario *scenario, uint32_t node, uint32_t skipped,
                           bool is_base, struct sl_options *options)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    for (uint32_t i = 0; i < scenario->setting_count; i++) {
        const struct sim_setting *setting = &scenario->settings[i];
        bool applies = setting->selector.kind == SIM_PICK_ALL ||
                       sim_selector_has_node(&setting->selector, node);
        if (i != skipped && applies && is_base_setting(setting) == is_base)
            sl_option_parse(option_by_index(setting->option), setting->value, options, errbuf,
                            sizeof(errbuf));
    }
}

#define NO_NODE UINT32_MAX

/* Capacity of the policy store, which costs 30 KB per node. */
#define POLICIES 256

static bool sends_events(const struct sim_scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->action_count; i++) {
        if (scenario->actions[i].verb == SIM_EVENT)
            return true;
    }
    return false;
}

/*
 * Size the kv and event stores for a scenario in which each node has its own copy of every value.
 * They are kept small to save memory. One member can use half of the kv store.
 */
static void size_private_stores(struct sl_config *config)
{
    config->max_kv_member_keys = config->max_kv_keys + 256;
    config->max_kv_keys = 2 * config->max_kv_member_keys;
    config->max_kv_member_bytes = 128 * config->max_kv_member_keys;
    config->max_kv_bytes = 2 * config->max_kv_member_bytes;
    config->max_events = 256;
}

/* Load the profile and apply all settings except index `skipped`. */
static void make_config(const struct sim_scenario *scenario, uint32_t node, uint32_t skipped,
                        struct sl_options *options)
{
    struct sl_config *config = &options->config;
    sl_profile_load(config, scenario->profile);
    strcpy(config->cluster_name, "sim");
    strcpy(config->name, "n1");
    config->v4 = (struct sl_endpoint){.port = SL_UDP_PORT};
    config->max_members = SL_MAX(scenario->node_count, 2);
    apply_settings(scenario, node, skipped, true, options);
    sl_config_scale(config);
    sl_config_derive(config);
    config->max_kv_keys = sim_scenario_count_keys(scenario);
    config->max_kv_bytes = UINT32_MAX; /* costs no memory, because nodes share the values */
    static const struct sl_credentials any;
    config->credentials = scenario->signs_claims ? &any : NULL;
    config->keys.count = scenario->is_sealed; /* with signing, this makes members use pair keys */
    if (!sends_events(scenario))
        config->max_events = 0; /* saves the memory of the event store */
    config->authority = scenario->has_policy_store ? &sim_authority_keys : NULL;
    config->max_policy_records = POLICIES;
    if (scenario->has_private_records)
        size_private_stores(config);
    apply_settings(scenario, node, skipped, false, options);
}

const struct sl_fastprobe_config *sim_find_fastprobe_config(const struct sim_scenario *scenario,
                                                            uint32_t node)
{
    for (uint32_t i = 0; i < scenario->fastprobe_count; i++) {
        if (sim_selector_has_node(&scenario->fastprobe[i].selector, node))
            return &scenario->fastprobe[i].config;
    }
    return NULL;
}

void sim_build_node_config(const struct sim_scenario *scenario, uint32_t node,
                           struct sl_config *config)
{
    bool has_override = false;
    for (uint32_t i = 0; i < scenario->setting_count; i++)
        has_override |= scenario->settings[i].selector.kind != SIM_PICK_ALL &&
                        sim_selector_has_node(&scenario->settings[i].selector, node);
    *config = scenario->options.config;
    if (has_override) {
        struct sl_options options = scenario->options;
        make_config(scenario, node, UINT32_MAX, &options);
        *config = options.config;
    }
    config->fastprobe = sim_find_fastprobe_config(scenario, node);
}

/*
 * Return the index of the last setting whose removal would make the configuration valid. If there
 * is none, blame the last setting.
 */
static uint32_t find_invalid_setting(const struct sim_scenario *scenario, uint32_t node)
{
    char errbuf[SIM_ERRBUF_SIZE];
    struct sl_options options = scenario->options;
    for (uint32_t i = scenario->setting_count; i-- > 0;) {
        make_config(scenario, node, i, &options);
        if (sl_config_check(&options.config, errbuf, sizeof(errbuf)) == 0)
            return i;
    }
    return scenario->setting_count - 1;
}

static bool check_config(struct sim_parser *parser, const struct sim_scenario *scenario,
                         uint32_t node, const struct sl_config *config)
{
    char errbuf[SIM_ERRBUF_SIZE];
    if (sl_config_check(config, errbuf, sizeof(errbuf)) == 0)
        return true;
    if (scenario->setting_count == 0)
        return sim_parse_error(parser, "%s", errbuf);
    const struct sim_setting *setting = &scenario->settings[find_invalid_setting(scenario, node)];
    parser->line = setting->line;
    return sim_parse_error(parser, "set %s %s: %s", option_by_index(setting->option)->key,
                           setting->value, errbuf);
}

static bool check_fastprobe(struct sim_parser *parser, const struct sim_scenario *scenario)
{
    char errbuf[SIM_ERRBUF_SIZE];
    struct sl_config config = scenario->options.config;
    for (uint32_t i = 0; i < scenario->fastprobe_count; i++) {
        config.fastprobe = &scenario->fastprobe[i].config;
        if (sl_config_check(&config, errbuf, sizeof(errbuf)) == 0)
            continue;
        parser->line = scenario->fastprobe[i].line;
        return sim_parse_error(parser, "%s", errbuf);
    }
    return true;
}

static bool check_failover(struct sim_parser *parser, const struct sim_scenario *scenario)
{
    const struct sl_failover_config failover = sim_scenario_ownership_config(scenario, 0);
    struct sl_config config = scenario->options.config;
    config.failover = scenario->owners.list_count > 0 ? &failover : NULL;
    return check_config(parser, scenario, NO_NODE, &config);
}

bool sim_settings_finish(struct sim_parser *parser, struct sim_scenario *scenario)
{
    make_config(scenario, NO_NODE, UINT32_MAX, &scenario->options);
    if (!check_config(parser, scenario, NO_NODE, &scenario->options.config) ||
        !check_fastprobe(parser, scenario) || !check_failover(parser, scenario))
        return false;
    for (uint32_t i = 0; i < scenario->setting_count; i++) {
        struct sl_config config;
        uint32_t node = scenario->settings[i].selector.ranges[0].first;
        if (scenario->settings[i].selector.kind == SIM_PICK_ALL)
            continue;
        sim_build_node_config(scenario, node, &config);
        if (!check_config(parser, scenario, node, &config))
            return false;
    }
    return true;
}

uint64_t sim_convergence_deadline_ns(const struct sim_scenario *scenario)
{
    const struct sl_config *config = &scenario->options.config;
    /*
     * Allow time for a crashed node to become suspected. The chance that no member probes it in 20
     * periods is e^-20.
     */
    uint64_t accused_ns = 20 * config->probe_period_ns +
                          config->probe_tries * config->probe_try_interval_ns +
                          config->probe_helper_rounds * config->probe_helper_wait_ns;
    /* Allow two suspicion timeouts, because the first accuser may crash too. */
    uint64_t decided_ns = 2 * config->suspicion_max_ns + config->dissemination_ns;
    /*
     * After a partition, each side considers the other dead. Allow two reconnect attempts, because
     * the first may find the peer still under suspicion.
     */
    uint64_t met_ns = 2 * config->reconnect_interval_ns;
    /* A joining node may have just started its longest backoff. */
    uint64_t joined_ns = config->join_retry_max_ns;
    /* Allow three anti-entropy rounds: for a difference, its refutation and resulting updates. */
    uint64_t repaired_ns = 3 * (config->repair_delay_ns + config->dissemination_ns);
    return accused_ns + decided_ns + met_ns + joined_ns + repaired_ns;
}
