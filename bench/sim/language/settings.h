/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Builds node configurations from `set KEY VALUE` statements. */
#include "bench/sim/language/parser.h"

__BEGIN_DECLS

/* Parses the rest of the line after "set". */
bool sim_parse_setting(struct sim_parser *parser, struct sim_scenario *scenario);

/* Build a node's configuration from the scenario's common settings and the node's overrides. */
void sim_build_node_config(const struct sim_scenario *scenario, uint32_t node,
                           struct sl_config *config);

/* Return the time within which all membership views must converge after the last fault. */
uint64_t sim_convergence_deadline_ns(const struct sim_scenario *scenario);

/* Return the node's fast probe configuration, or NULL if it has none. */
const struct sl_fastprobe_config *sim_find_fastprobe_config(const struct sim_scenario *scenario,
                                                            uint32_t node);

/*
 * Build and validate the configuration after parsing. On error, report the offending line and
 * return false.
 */
bool sim_settings_finish(struct sim_parser *parser, struct sim_scenario *scenario);

__END_DECLS
