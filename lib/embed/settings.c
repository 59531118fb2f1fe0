/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/embed/settings.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/api/macros.h"
#include "lib/api/service.h"
#include "lib/base/errorf.h"
#include "lib/options/protocol_options.h"

#define REASON_BYTES 128
#define NUMBER_BYTES 24

#define AUTHORITY_OPTION(type, name, field, choices) \
    {                                                \
        name, offsetof(struct sl_config, field),     \
        {                                            \
            SL_SYNTAX_##type, 0, UINT64_MAX, choices \
        }                                            \
    }

/* The [authority] options that also apply to a node that does not read the store itself. */
static const struct {
    const char *name;
    size_t offset;
    struct sl_value_syntax syntax;
} authority_options[] = {
    AUTHORITY_OPTION(CHOICE, "on_stale", on_stale, "grace|drain|serve"),
    AUTHORITY_OPTION(DURATION, "stale_after", stale_ns, NULL),
    AUTHORITY_OPTION(DURATION, "grace_period", grace_ns, NULL),
};

/* The text of each setting, or NULL if it is not set. */
struct values {
    const char *authority[SL_COUNT_OF(authority_options)];
    const char *protocol[SL_PROTOCOL_OPTION_COUNT];
    const char *dscp, *start_drained, *bootstrap, *crash_notice;
};

static bool has_prefix(const char *text, const char *prefix, char separator)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 && text[strlen(prefix)] == separator;
}

/* Return true if `setting` starts with "section.name=" or "name=". */
static bool setting_has_name(const char *setting, const char *section, const char *name)
{
    if (has_prefix(setting, section, '.'))
        setting += strlen(section) + 1;
    return has_prefix(setting, name, '=');
}

static const char **find_value(struct values *values, const char *setting)
{
    for (size_t i = 0; i < SL_COUNT_OF(authority_options); i++) {
        if (setting_has_name(setting, "authority", authority_options[i].name))
            return &values->authority[i];
    }
    for (enum sl_protocol_option i = 0; i < SL_PROTOCOL_OPTION_COUNT; i++) {
        if (setting_has_name(setting, "protocol", sl_protocol_option_name(i)))
            return &values->protocol[i];
    }
    if (setting_has_name(setting, "port", "dscp"))
        return &values->dscp;
    if (setting_has_name(setting, "join", "bootstrap"))
        return &values->bootstrap;
    if (setting_has_name(setting, "node", "crash_notice"))
        return &values->crash_notice;
    return setting_has_name(setting, "node", "start_drained") ? &values->start_drained : NULL;
}

static int report_unknown_setting(const char *setting, char *errbuf)
{
    return sl_errorf(EINVAL, errbuf, SL_ERRBUF_SIZE,
                     "unknown setting '%.60s': expected NAME=VALUE, where NAME is dscp, bootstrap, "
                     "crash_notice, start_drained, on_stale or one of its timers, or a [protocol] "
                     "option of starlingd",
                     setting);
}

static int collect_values(const char *const *settings, struct values *values, char *errbuf)
{
    for (; settings != NULL && *settings != NULL; settings++) {
        const char **value = find_value(values, *settings);
        if (value == NULL)
            return report_unknown_setting(*settings, errbuf);
        if (*value != NULL)
            return sl_errorf(EINVAL, errbuf, SL_ERRBUF_SIZE,
                             "duplicate setting '%.60s'; specify each setting only once",
                             *settings);
        *value = strchr(*settings, '=') + 1;
    }
    return 0;
}

static int report_invalid_value(const char *name, const char *value, const char *reason,
                                char *errbuf)
{
    return sl_errorf(EINVAL, errbuf, SL_ERRBUF_SIZE, "invalid setting %s=%.60s: %s", name, value,
                     reason);
}

static int apply_host_values(const struct values *values, const struct sl_config *config,
                             struct sl_host_settings *host, char *errbuf)
{
    const struct sl_value_syntax code_point = {.type = SL_SYNTAX_NUMBER, .max = SL_DSCP_MAX};
    const struct sl_value_syntax flag = {.type = SL_SYNTAX_CHOICE, .choices = "no|yes"};
    const char *dscp = values->dscp != NULL ? values->dscp : SL_DSCP_DEFAULT;
    const char *drained = values->start_drained != NULL ? values->start_drained : "no";
    const char *notice = values->crash_notice != NULL ? values->crash_notice : "no";
    char reason[REASON_BYTES];
    if (sl_value_parse(code_point, dscp, &host->dscp, reason, sizeof(reason)) != 0)
        return report_invalid_value("dscp", dscp, reason, errbuf);
    if (sl_value_parse(flag, notice, &host->crash_notice, reason, sizeof(reason)) != 0)
        return report_invalid_value("crash_notice", notice, reason, errbuf);
    if (sl_value_parse(flag, drained, &host->start_drained, reason, sizeof(reason)) != 0)
        return report_invalid_value("start_drained", drained, reason, errbuf);
    if (host->start_drained && config->kv_max_keys == 0)
        return report_invalid_value("start_drained", drained, "requires kv_max_keys above 0",
                                    errbuf);
    return 0;
}

static int apply_authority_values(const struct values *values, struct sl_config *config,
                                  char *errbuf)
{
    char reason[REASON_BYTES];
    for (size_t i = 0; i < SL_COUNT_OF(authority_options); i++) {
        const char *value = values->authority[i];
        void *field = (char *)config + authority_options[i].offset;
        if (value != NULL &&
            sl_value_parse(authority_options[i].syntax, value, field, reason, sizeof(reason)) != 0)
            return report_invalid_value(authority_options[i].name, value, reason, errbuf);
    }
    return 0;
}

/* If a setting is absent, use the corresponding field of sl_node_options, unless that is 0. */
static void default_setting_from_field(const char **value, uint64_t field, const char *unit,
                                       char text[NUMBER_BYTES])
{
    snprintf(text, NUMBER_BYTES, "%" PRIu64 "%s", field, unit);
    if (*value == NULL && field != 0)
        *value = text;
}

int sl_node_apply_settings(const struct sl_node_options *options, struct sl_config *config,
                           struct sl_host_settings *host, char errbuf[SL_ERRBUF_SIZE])
{
    char members[NUMBER_BYTES], frame[NUMBER_BYTES], pause[NUMBER_BYTES], reason[REASON_BYTES];
    struct values values = {0};
    enum sl_protocol_option failed;
    if (collect_values(options->settings, &values, errbuf) != 0 ||
        apply_authority_values(&values, config, errbuf) != 0)
        return -EINVAL;
    default_setting_from_field(&values.protocol[SL_PROTOCOL_max_members], options->max_members, "",
                               members);
    default_setting_from_field(&values.protocol[SL_PROTOCOL_max_udp_payload],
                               options->max_udp_payload, "", frame);
    default_setting_from_field(&values.protocol[SL_PROTOCOL_max_pause], options->max_pause_ns, "ns",
                               pause);
    if (sl_protocol_options_apply(config, values.protocol, &failed, reason, sizeof(reason)) != 0)
        return report_invalid_value(sl_protocol_option_name(failed), values.protocol[failed],
                                    reason, errbuf);
    const struct sl_value_syntax negated_flag = {.type = SL_SYNTAX_CHOICE, .choices = "yes|no"};
    if (values.bootstrap != NULL &&
        sl_value_parse(negated_flag, values.bootstrap, &config->is_bootstrap_forbidden, reason,
                       sizeof(reason)) != 0)
        return report_invalid_value("bootstrap", values.bootstrap, reason, errbuf);
    return apply_host_values(&values, config, host, errbuf);
}

/* Drain without waiting for a VIP handover, because a new node owns no VIP group. */
int sl_node_start_drained(struct sl_engine *engine, uint64_t now_ns, const void *none,
                          uint32_t bytes)
{
    const struct sl_service_command drain = {.service = SL_SERVICE_DRAINING};
    (void)none;
    (void)bytes;
    return sl_service_announce(engine, now_ns, &drain, sizeof(drain));
}
