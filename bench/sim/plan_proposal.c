/* SPDX-License-Identifier: BSD-3-Clause */
/* Configurations that may meet a demand. */
#include <stdio.h>
#include <string.h>

#include "bench/sim/plan.h"
#include "dataplane/config/option_table.h"
#include "dataplane/config/option_value.h"
#include "lib/api/profile.h"
#include "lib/base/assert.h"
#include "lib/gossip/detect/probe_plan.h"
#include "lib/wire/frame.h"
#include "ports/os/plain_text.h"

#define SECOND_NS 1000000000ull

static struct sim_knob *add_knob(struct sim_proposal *p, const char *key)
{
    struct sim_knob *knob = &p->knobs[p->knob_count++];
    SL_ASSERT(p->knob_count <= SIM_KNOBS_MAX);
    knob->key = key;
    return knob;
}

/* Adds the knob if the demand wants another value than the profile has. */
static void want_time(struct sim_proposal *p, const char *key, uint64_t usual_ns, uint64_t ns)
{
    if (ns != usual_ns)
        sl_quantity_format(add_knob(p, key)->value, sizeof(p->knobs->value), ns, sl_time_units);
}

static uint64_t longer(uint64_t a_ns, uint64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

/* Adds a quarter, because dead members keep their slots for an hour. */
static uint32_t room_for(uint32_t members)
{
    uint64_t room = members + (uint64_t)members / 4;
    return room < SL_MEMBERS_MAX ? (uint32_t)room : SL_MEMBERS_MAX;
}

static void set_knobs(struct sim_proposal *p, const struct sim_demand *d, const struct sl_config *c)
{
    /* An accusation must reach the member, and its refutation must return. */
    uint64_t spread_ns = longer(c->spread_ns, 2 * d->rtt_ns);
    want_time(p, "max_pause", c->max_pause_ns, d->pause_ns);
    want_time(p, "spread", c->spread_ns, spread_ns);
    want_time(p, "repair_patience", c->repair_patience_ns,
              longer(c->repair_patience_ns, spread_ns));
    if (d->budget_bytes < c->byte_cap)
        sl_quantity_format(add_knob(p, "byte_cap")->value, sizeof(p->knobs->value), d->budget_bytes,
                           sl_size_units);
    if (room_for(d->members) > c->max_members)
        snprintf(add_knob(p, "max_members")->value, sizeof(p->knobs->value), "%u",
                 room_for(d->members));
}

/* Finds failures that need no simulation: probes that cannot wait for an answer, or whose PINGs
 * exceed the quarter of the cap that lib/gossip/node/budget.c gives them. */
static void find_unfit(struct sim_proposal *p, const struct sim_demand *d,
                       const struct sl_config *c)
{
    char text[32];
    uint64_t wait_ns = SL_WAIT_STRETCH_MAX * c->probe_try_interval_ns;
    uint64_t ping_bytes = (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES) * SECOND_NS / c->probe_period_ns;
    if (wait_ns < d->rtt_ns) {
        sl_quantity_format(text, sizeof(text), wait_ns, sl_time_units);
        snprintf(p->unfit, sizeof(p->unfit), "its probes wait %s for an answer at most", text);
        p->failures = SIM_FAILS_RTT;
    } else if (d->budget_bytes / 4 < ping_bytes) {
        snprintf(p->unfit, sizeof(p->unfit), "its probes need a budget of %u KB/s",
                 (uint32_t)(4 * ping_bytes / 1000 + 1));
        p->failures = SIM_FAILS_BUDGET;
    }
}

uint32_t sim_proposals_make(const struct sim_demand *d, struct sim_proposal *all)
{
    static const char *const profiles[] = {"edge", "lan", "wan"};
    uint32_t count = sizeof(profiles) / sizeof(profiles[0]);
    for (uint32_t i = 0; i < count; i++) {
        struct sl_config c;
        all[i] = (struct sim_proposal){.name = profiles[i]};
        strcpy(all[i].profile, profiles[i]);
        sl_profile_load(&c, profiles[i]);
        set_knobs(&all[i], d, &c);
        find_unfit(&all[i], d, &c);
    }
    return count;
}

/* Whether the key sizes something that a plan does not use, or that all simulated members share. */
static bool is_room(const char *key)
{
    static const char *const room[] = {"max_members",         "table_load_percent", "max_keys",
                                       "member_record_bytes", "max_member_keys",    "state_bytes",
                                       "max_events",          "member_state_bytes", "max_facts"};
    for (size_t i = 0; i < sizeof(room) / sizeof(room[0]); i++) {
        if (strcmp(key, room[i]) == 0)
            return true;
    }
    return false;
}

/* These keys follow from max_pause, which a trial sets to the demand's pause. */
static bool follows_pause(const char *key)
{
    return strcmp(key, "suspicion_min") == 0 || strcmp(key, "suspicion_max") == 0 ||
           strcmp(key, "zone_patience") == 0;
}

void sim_proposal_of_config(const struct sim_demand *d, const struct sl_options *config,
                            struct sim_proposal *p)
{
    struct sl_options usual = {.mtu = 0};
    *p = (struct sim_proposal){.name = d->config};
    strcpy(p->profile, config->profile);
    sl_profile_load(&usual.config, config->profile);
    for (uint32_t i = 0; i < sl_option_count; i++) {
        const struct sl_option *o = &sl_option_table[i];
        if (strcmp(o->section, "protocol") != 0 || is_room(o->key) ||
            (sl_option_is_equal(o, config, &usual) && !follows_pause(o->key)))
            continue;
        sl_option_format(o, config, add_knob(p, o->key)->value, sizeof(p->knobs->value));
    }
}
