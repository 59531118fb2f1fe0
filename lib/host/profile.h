/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Configuration profiles and validation. */
#include <stddef.h>

#include "lib/host/config.h"

__BEGIN_DECLS

/*
 * Load the defaults of "lan", "wan", "fast", or "metered" and zero all other fields. Return 0, or
 * -EINVAL for an unknown profile.
 */
int sl_profile_load(struct sl_config *config, const char *profile);

/*
 * Scale table sizes, bandwidth limits, and key-value capacity with max_members. Call it once, after
 * setting max_members and before overriding any of them.
 */
void sl_config_scale(struct sl_config *config);

/* Recompute the other key-value quotas after changing max_kv_keys. A member gets half of each. */
void sl_config_derive_kv_quotas(struct sl_config *config);

/* Recompute the timeouts that depend on max_pause_ns, gossip_interval_ns, or dissemination_ns. */
void sl_config_derive(struct sl_config *config);

/* Fills in config->setup. Call it when all other settings are final. */
void sl_config_fill_setup_info(struct sl_config *config);

/* Return 0, or -EINVAL with a message that names the option, its value, and the violated limit. */
int sl_config_check(const struct sl_config *config, char *errbuf, size_t errbuf_size);

__END_DECLS
