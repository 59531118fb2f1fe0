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
        if (i == SL_PROTOCOL_max_members)
            sl_config_scale(config);
        if (i == SL_PROTOCOL_max_pause)
            sl_config_derive(config);
        if (i == SL_PROTOCOL_bandwidth_limit && config->state_bandwidth_limit != 0)
            config->state_bandwidth_limit =
                SL_MAX(config->state_bandwidth_limit, config->bandwidth_limit);
    }
    /*
     * Check only an explicit kv_max_member_keys. Its default may exceed kv_max_keys, in which case
     * the lower limit applies.
     */
    if (values[SL_PROTOCOL_kv_max_member_keys] != NULL && config->kv_max_keys != 0 &&
        config->kv_max_member_keys > config->kv_max_keys) {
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
