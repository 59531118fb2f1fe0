/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The lines "set KEY VALUE": the nodes' configuration. The order of the lines does not matter. */
#include "bench/sim/language/words.h"

__BEGIN_DECLS

/* Parses the rest of the line after "set". */
bool sim_parse_set(struct sim_words *words, struct sim_scenario *scenario);

/* Writes the node's configuration: the scenario's, with the node's own settings. */
void sim_settings_of_node(const struct sim_scenario *scenario, uint32_t node,
                          struct sl_config *config);

/* How long views may differ after the last fault. */
uint64_t sim_settle_ns(const struct sim_scenario *scenario);

/* NULL: the node has no fast neighbors. */
const struct sl_fastprobe_config *sim_settings_fastprobe(const struct sim_scenario *scenario,
                                                         uint32_t node);

/* After the last line: makes the configuration, or refuses it and names the line at fault. */
bool sim_settings_finish(struct sim_words *words, struct sim_scenario *scenario);

__END_DECLS
