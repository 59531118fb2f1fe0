/* SPDX-License-Identifier: BSD-3-Clause */
/* Parses the authority's decisions, and the faults of its store. */
#include "bench/sim/scenario_lines.h"

static bool is_there(struct sim_words *w, const struct sim_scenario *s)
{
    return s->decides_facts ||
           sim_refuse(w, "nobody decides this; expected a line 'authority' before");
}

bool sim_parse_decision(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    return is_there(w, s) && sim_take_who(w, s, &a->who);
}

/* Parses `WHO for TIME`. */
bool sim_parse_outage(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    return is_there(w, s) && sim_take_who(w, s, &a->who) && sim_take_keyword(w, "for") &&
           sim_take_duration(w, &a->duration_ns);
}

bool sim_parse_restore(struct sim_words *w, struct sim_scenario *s, struct sim_action *a)
{
    return is_there(w, s) && sim_take_duration(w, &a->duration_ns);
}
