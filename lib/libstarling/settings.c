/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/libstarling/settings.h"

#include <errno.h>
#include <string.h>

#include "lib/base/errorf.h"
#include "lib/host/service.h"
#include "lib/options/shared_options.h"

#define REASON_BYTES 128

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

/* Return the element of `values` that belongs to the setting, or NULL if it is unknown. */
static const char **find_value(const char *values[SL_SHARED_OPTION_COUNT], const char *setting)
{
    for (enum sl_shared_option i = 0; i < SL_SHARED_OPTION_COUNT; i++) {
        if (setting_has_name(setting, sl_shared_option_section(i), sl_shared_option_name(i)))
            return &values[i];
    }
    return NULL;
}

static int report_unknown_setting(const char *setting, char *errbuf)
{
    return sl_errorf(EINVAL, errbuf, SL_ERRBUF_SIZE,
                     "unknown setting '%.60s': expected NAME=VALUE, where NAME is dscp, bootstrap, "
                     "crash_notice, start_drained, on_stale or one of its timers, or a [protocol] "
                     "option of starlingd",
                     setting);
}

static int collect_values(const char *const *settings, const char *values[SL_SHARED_OPTION_COUNT],
                          char *errbuf)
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

int sl_node_apply_settings(const struct sl_node_options *options, struct sl_config *config,
                           char errbuf[SL_ERRBUF_SIZE])
{
    char reason[REASON_BYTES];
    const char *values[SL_SHARED_OPTION_COUNT] = {NULL};
    enum sl_shared_option failed;
    if (collect_values(options->settings, values, errbuf) != 0)
        return -EINVAL;
    if (sl_shared_options_apply(config, values, &failed, reason, sizeof(reason)) == 0)
        return 0;
    return sl_errorf(EINVAL, errbuf, SL_ERRBUF_SIZE, "invalid setting %s=%.60s: %s",
                     sl_shared_option_name(failed), values[failed], reason);
}

/* Drain without waiting for a handover, because a new node owns no failover group. */
int sl_node_start_drained(struct sl_engine *engine, uint64_t now_ns, const void *none,
                          uint32_t bytes)
{
    const struct sl_service_command drain = {.service = SL_SERVICE_DRAINING};
    (void)none;
    (void)bytes;
    return sl_service_announce(engine, now_ns, &drain, sizeof(drain));
}
