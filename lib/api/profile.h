/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Starting values for three kinds of network, and the check of a finished configuration. */
#include <stddef.h>

#include "lib/api/config.h"

__BEGIN_DECLS

/* Sets every field to the profile's value ("lan", "wan", "fast", "metered"); identity fields become
 * empty. -EINVAL: no such profile. */
int sl_profile_load(struct sl_config *config, const char *profile);

/* Raises the profile's tables, byte caps and room for state in proportion to max_members. Call it
 * once: after max_members is set, and before any of these is overridden. */
void sl_config_scale(struct sl_config *config);

/* Recomputes what follows from max_pause_ns and spread_ns (suspicion_min_ns, suspicion_max_ns)
 * after one was changed. */
void sl_config_derive(struct sl_config *config);

/* Fills in config->setup. Call it when all other settings are final. */
void sl_config_note_setup(struct sl_config *config);

/* Returns 0, or -EINVAL and a sentence in `errbuf` that names the key, its value and the bound that
 * it breaks. */
int sl_config_check(const struct sl_config *config, char *errbuf, size_t why_bytes);

__END_DECLS
