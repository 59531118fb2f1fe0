/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Parsers for the more complex scenario lines: actions, expectations and module statements. */
#include "bench/sim/language/parser.h"

/* Parse an action with its optional schedule. Return false on a syntax error. */
bool sim_parse_action(struct sim_parser *parser, struct sim_scenario *scenario);

/* Return the number of kv keys that the scenario needs across all members. */
uint32_t sim_scenario_count_keys(const struct sim_scenario *scenario);
/* Parses the rest of the line after "expect". */
bool sim_parse_expect(struct sim_parser *parser, struct sim_scenario *scenario, const char *line,
                      size_t length);

/* Each of these parses the rest of a module statement, after its keyword (scenario_modules.c). */
bool sim_parse_fastprobe(struct sim_parser *parser, struct sim_scenario *scenario);
bool sim_parse_bfd(struct sim_parser *parser, struct sim_scenario *scenario);
bool sim_parse_voters(struct sim_parser *parser, struct sim_scenario *scenario);
bool sim_parse_candidates(struct sim_parser *parser, struct sim_scenario *scenario);
bool sim_parse_group(struct sim_parser *parser, struct sim_scenario *scenario);
