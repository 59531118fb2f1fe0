/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/options/shared_options.h"

#include <errno.h>

#include "lib/base/bounds.h"
#include "lib/base/errorf.h"
#include "lib/base/macros.h"
#include "lib/host/profile.h"

#define OPTION(section, type, name, field, choices, help)  \
    {                                                      \
        section, #name, offsetof(struct sl_config, field), \
        {                                                  \
            SL_SYNTAX_##type, 0, UINT64_MAX, choices       \
        }                                                  \
    }

static const struct {
    const char *section, *name;
    size_t offset;
    struct sl_value_syntax syntax;
} options[] = {SL_SHARED_OPTIONS(OPTION)};

const char *sl_shared_option_section(enum sl_shared_option option)
{
    return options[option].section;
}

const char *sl_shared_option_name(enum sl_shared_option option)
{
    return options[option].name;
}

/* A member gets half of the bytes, or its share of the keys if that is larger. */
static uint32_t default_member_bytes(const struct sl_config *config)
{
    const uint64_t share = (uint64_t)config->max_kv_bytes * config->max_kv_member_keys /
                           SL_MAX(config->max_kv_keys, 1u);
    return SL_MAX((uint32_t)share, config->max_kv_bytes / 2);
}

/* Update the defaults that depend on an option, once its value is final. */
static void derive_defaults(struct sl_config *config, enum sl_shared_option option)
{
    switch (option) {
    case SL_SHARED_max_members:
        sl_config_scale(config);
        break;
    case SL_SHARED_max_kv_keys:
        sl_config_derive_kv_quotas(config);
        break;
    case SL_SHARED_max_kv_bytes:
        config->max_kv_member_bytes = default_member_bytes(config);
        break;
    case SL_SHARED_max_pause:
        sl_config_derive(config);
        break;
    case SL_SHARED_bandwidth_limit:
        if (config->state_bandwidth_limit != 0)
            config->state_bandwidth_limit =
                SL_MAX(config->state_bandwidth_limit, config->bandwidth_limit);
        break;
    default:
        break;
    }
}

/*
 * The intervals are bounded relative to the time between a probe's PINGs, which reflects the RTT
 * that the profile allows for. Timeouts that count probe periods or gossip rounds must outlast an
 * RTT, and work that is done once per period must keep up with the suspicion timeout.
 */
#define PROBES_PER_TRY_MAX     2
#define TRIES_PER_PROBE_MAX    50
#define ROUNDS_PER_TRY_MAX     5
/* A leaving node waits one second for its LEFT record to be gossiped, which takes two rounds. */
#define GOSSIP_INTERVAL_NS_MAX (SL_SECOND_NS / 2)
/* Bandwidth needed per probe. Two PINGs and two ACKs then use a quarter of the limit. */
#define LIMIT_BYTES_PER_PROBE  1600

static int check_interval(uint64_t value_ns, uint64_t min_ns, uint64_t max_ns, char *errbuf,
                          size_t errbuf_size)
{
    char min[32], max[32];
    if (value_ns >= min_ns && value_ns <= max_ns)
        return 0;
    sl_bound_format(min, sizeof(min), min_ns, SL_BOUND_TIME);
    sl_bound_format(max, sizeof(max), max_ns, SL_BOUND_TIME);
    return sl_errorf(EINVAL, errbuf, errbuf_size, "must be between %s and %s with this profile",
                     min, max);
}

static int check_intervals(const struct sl_config *config, uint64_t default_period_ns,
                           enum sl_shared_option *failed, char *errbuf, size_t errbuf_size)
{
    const uint64_t try_ns = config->probe_try_interval_ns, period_ns = config->probe_period_ns;
    *failed = SL_SHARED_gossip_interval;
    if (check_interval(config->gossip_interval_ns, try_ns / ROUNDS_PER_TRY_MAX,
                       GOSSIP_INTERVAL_NS_MAX, errbuf, errbuf_size) != 0)
        return -EINVAL;
    *failed = SL_SHARED_probe_interval;
    if (check_interval(period_ns, try_ns / PROBES_PER_TRY_MAX, try_ns * TRIES_PER_PROBE_MAX, errbuf,
                       errbuf_size) != 0)
        return -EINVAL;
    const uint32_t needed = (uint32_t)(LIMIT_BYTES_PER_PROBE * SL_SECOND_NS / period_ns);
    if (period_ns >= default_period_ns || config->bandwidth_limit >= needed)
        return 0;
    return sl_errorf(EINVAL, errbuf, errbuf_size,
                     "needs a bandwidth_limit of at least %u bytes per second; raise either value",
                     needed);
}

int sl_shared_options_apply(struct sl_config *config,
                            const char *const values[SL_SHARED_OPTION_COUNT],
                            enum sl_shared_option *failed, char *errbuf, size_t errbuf_size)
{
    const uint64_t default_period_ns = config->probe_period_ns;
    for (enum sl_shared_option i = 0; i < SL_SHARED_OPTION_COUNT; i++) {
        void *field = (char *)config + options[i].offset;
        *failed = i;
        if (values[i] != NULL &&
            sl_value_parse(options[i].syntax, values[i], field, errbuf, errbuf_size) != 0)
            return -EINVAL;
        derive_defaults(config, i);
    }
    if (check_intervals(config, default_period_ns, failed, errbuf, errbuf_size) != 0)
        return -EINVAL;
    if (config->max_kv_keys != 0 && config->max_kv_member_keys > config->max_kv_keys) {
        *failed = SL_SHARED_max_kv_member_keys;
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "exceeds max_kv_keys (%u), the cluster-wide limit; lower this value or "
                         "raise that limit",
                         config->max_kv_keys);
    }
    if (config->start_drained && config->max_kv_keys == 0) {
        *failed = SL_SHARED_start_drained;
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "draining requires the key-value store; set protocol.max_kv_keys above 0");
    }
    /* Remember departed members as long as dead ones: a healed partition could revive either. */
    config->left_retention_ns = config->dead_retention_ns;
    sl_config_fill_setup_info(config);
    return 0;
}
