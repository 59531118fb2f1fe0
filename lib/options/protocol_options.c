/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/options/protocol_options.h"

#include <errno.h>

#include "lib/api/macros.h"
#include "lib/api/profile.h"
#include "lib/base/errorf.h"

#define OPTION(type, name, field, choices, help) \
    {#name, offsetof(struct sl_config, field), {SL_SYNTAX_##type, 0, UINT64_MAX, choices}},

static const struct {
    const char *name;
    size_t offset;
    struct sl_value_syntax syntax;
} options[] = {SL_PROTOCOL_OPTIONS(OPTION)};

const char *sl_protocol_option_name(enum sl_protocol_option option)
{
    return options[option].name;
}

/* A member gets half of the bytes, or its share of the keys if that is larger. */
static uint32_t default_member_bytes(const struct sl_config *config)
{
    const uint64_t share = (uint64_t)config->kv_max_bytes * config->kv_max_member_keys /
                           SL_MAX(config->kv_max_keys, 1u);
    return SL_MAX((uint32_t)share, config->kv_max_bytes / 2);
}

/* Update the defaults that depend on an option, once its value is final. */
static void derive_defaults(struct sl_config *config, enum sl_protocol_option option)
{
    switch (option) {
    case SL_PROTOCOL_max_members:
        sl_config_scale(config);
        break;
    case SL_PROTOCOL_kv_max_keys:
        sl_config_derive_kv_quotas(config);
        break;
    case SL_PROTOCOL_kv_max_bytes:
        config->kv_max_member_bytes = default_member_bytes(config);
        break;
    case SL_PROTOCOL_max_pause:
        sl_config_derive(config);
        break;
    case SL_PROTOCOL_bandwidth_limit:
        if (config->state_bandwidth_limit != 0)
            config->state_bandwidth_limit =
                SL_MAX(config->state_bandwidth_limit, config->bandwidth_limit);
        break;
    default:
        break;
    }
}

int sl_protocol_options_apply(struct sl_config *config,
                              const char *const values[SL_PROTOCOL_OPTION_COUNT],
                              enum sl_protocol_option *failed, char *errbuf, size_t errbuf_size)
{
    for (enum sl_protocol_option i = 0; i < SL_PROTOCOL_OPTION_COUNT; i++) {
        void *field = (char *)config + options[i].offset;
        *failed = i;
        if (values[i] != NULL &&
            sl_value_parse(options[i].syntax, values[i], field, errbuf, errbuf_size) != 0)
            return -EINVAL;
        derive_defaults(config, i);
    }
    if (config->kv_max_keys != 0 && config->kv_max_member_keys > config->kv_max_keys) {
        *failed = SL_PROTOCOL_kv_max_member_keys;
        return sl_errorf(EINVAL, errbuf, errbuf_size,
                         "exceeds kv_max_keys (%u), the cluster-wide limit; lower this value or "
                         "raise that limit",
                         config->kv_max_keys);
    }
    /* Remember departed members as long as dead ones: a healed partition could revive either. */
    config->left_retention_ns = config->dead_retention_ns;
    sl_config_fill_setup_info(config);
    return 0;
}
