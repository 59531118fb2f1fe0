/* SPDX-License-Identifier: BSD-3-Clause */
/* Formats a generated scenario (a draft) as the text of a scenario file. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/faults/adversary.h"
#include "bench/sim/language/settings.h"
#include "bench/sim/swarm/swarm.h"
#include "lib/base/macros.h"
#include "lib/base/mix.h"

struct textbuf {
    char *text;
    size_t length;
    bool full;
};

static void __attribute__((format(printf, 2, 3))) append_text(struct textbuf *buf,
                                                              const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    size_t capacity = SIM_DRAFT_TEXT_BYTES - buf->length;
    int length = vsnprintf(buf->text + buf->length, capacity, format, arguments);
    va_end(arguments);
    buf->full |= length < 0 || (size_t)length >= capacity;
    if (!buf->full)
        buf->length += (size_t)length;
}

uint32_t sim_draft_node_count(const struct sim_draft *draft)
{
    uint32_t nodes = 0;
    for (uint32_t i = 0; i < draft->zone_count; i++)
        nodes += draft->zone_nodes[i];
    return nodes;
}

/*
 * Write the delays and rates. `when` is a prefix for each line, such as "at 5s ", and may be empty.
 */
static void write_paths(struct textbuf *buf, const struct sim_draft *draft, const char *when)
{
    append_text(buf, "%srtt %" PRIu64 "us jitter %" PRIu64 "us\n", when, draft->rtt_us,
                draft->jitter_us);
    for (uint32_t i = 0; i < draft->zone_count; i++) {
        for (uint32_t j = i + 1; j < draft->zone_count; j++) {
            uint64_t rtt_us = draft->far_rtt_us[i][j];
            if (rtt_us != 0)
                append_text(buf, "%srtt z%u z%u %" PRIu64 "us jitter %" PRIu64 "us\n", when, i + 1,
                            j + 1, rtt_us, rtt_us / 10);
            if (draft->link_rate != 0)
                append_text(buf, "%slink %u queue %ums z%u z%u\n", when, draft->link_rate,
                            draft->link_queue_ms, i + 1, j + 1);
        }
    }
}

static void write_seeds(struct textbuf *buf, const struct sim_draft *draft)
{
    const uint32_t nodes = sim_draft_node_count(draft);
    append_text(buf, "seeds n1-n%u", draft->live_seeds);
    if (draft->unused != 0)
        append_text(buf, ",n%u-n%u", nodes - draft->unused + 1, nodes);
    append_text(buf, "\n");
}

static void write_topology(struct textbuf *buf, const struct sim_draft *draft)
{
    uint32_t nodes = sim_draft_node_count(draft) - draft->unused;
    for (uint32_t i = 0; i < draft->zone_count; i++)
        append_text(buf, "zone z%u %u\n", i + 1, draft->zone_nodes[i]);
    write_paths(buf, draft, "");
    append_text(buf, "profile %s\n", draft->profile);
    if (draft->live_seeds != 0)
        write_seeds(buf, draft);
    if (draft->merge_timeout_ms != 0)
        append_text(buf, "merge within %ums\n", draft->merge_timeout_ms);
    if (draft->is_sealed)
        append_text(buf, "sealed\n");
    if (draft->adversary == SIM_ADVERSARY_SIGNED || draft->adversary == SIM_ADVERSARY_SILENT)
        append_text(buf, "claims signed certified\n");
    if (draft->planes != NULL)
        append_text(buf, "planes %s\n", draft->planes);
    if (draft->has_policy_store)
        append_text(buf, "authority\n");
    for (uint32_t i = 0; i < draft->knob_count; i++)
        append_text(buf, "set %s\n", draft->knobs[i]);
    for (uint32_t i = 0; i < draft->line_count; i++)
        append_text(buf, "%s\n", draft->lines[i]);
    append_text(buf, "start formed n1-n%u\n", nodes - draft->joiners);
}

static void write_action(struct textbuf *buf, const struct sim_draft_event *event)
{
    const char *what = event->what;
    if (event->spares_host && strncmp(what, "crash ", strlen("crash ")) == 0)
        append_text(buf, "kill%s\n", strchr(what, ' '));
    else if (event->spares_host && strncmp(what, "pause ", strlen("pause ")) == 0)
        append_text(buf, "stall%s\n", strchr(what, ' '));
    else
        append_text(buf, "%s\n", what);
}

static void write_timeline(struct textbuf *buf, const struct sim_draft *draft)
{
    uint32_t nodes = sim_draft_node_count(draft) - draft->unused;
    if (draft->joiners != 0)
        append_text(buf, "at %" PRIu64 "ms join n%u-n%u over %" PRIu64 "ms\n", draft->join_at_ms,
                    nodes - draft->joiners + 1, nodes, draft->join_over_ms);
    for (uint32_t i = 0; i < draft->event_count; i++) {
        const struct sim_draft_event *e = &draft->events[i];
        append_text(buf, "at %" PRIu64 "ms ", e->at_ms);
        if (e->every_ms != 0)
            append_text(buf, "every %" PRIu64 "ms until %" PRIu64 "ms ", e->every_ms, e->until_ms);
        write_action(buf, e);
    }
}

static bool has_action(const struct sim_draft *draft, const char *verb)
{
    size_t length = strlen(verb);
    for (uint32_t i = 0; i < draft->event_count; i++) {
        if (strncmp(draft->events[i].what, verb, length) == 0)
            return true;
    }
    return false;
}

/* Return the time by which all replayed packets have arrived. */
static uint64_t last_replay_ms(const struct sim_draft *draft)
{
    uint64_t longest_ms = 0, after_ms;
    for (uint32_t i = 0; i < draft->event_count; i++) {
        if (sscanf(draft->events[i].what, "replay %*u%% after %" SCNu64 "ms", &after_ms) == 1 &&
            after_ms > longest_ms)
            longest_ms = after_ms;
    }
    return draft->faults_ms + longest_ms;
}

/*
 * Write the actions that end the faults. To keep minimized scenarios short, write only those for
 * faults that the scenario contains.
 */
static void write_recovery_actions(struct textbuf *buf, const struct sim_draft *draft)
{
    static const struct {
        const char *verb, *undo;
    } undo_actions[] = {
        {"loss", "loss 0%"},
        {"duplicate", "duplicate 0%"},
        {"reorder", "reorder 0% by 0ms"},
        {"replay", "replay 0% after 0ms"},
        {"corrupt", "corrupt 0%"},
        {"burst", "burst 0% for 1s"},
        {"mtu", "mtu 0"},
        {"flows", "flows 0%"},
        {"partition", "heal"},
        {"crash", "restart n1-n3"}, /* restart the seeds so that other nodes can join */
        /*
         * Lift revocations again, because a rollback of the authority's store may have dropped the
         * first `allow` before any node read it.
         */
        {"revoke n2", "allow n2"},
        {"revoke n4", "allow n4"},
        {"unhealthy", "healthy n1-n4"},
        {"block a", "unblock a"},
        {"block b", "unblock b"},
        {"unplug a", "plug a"},
        {"unplug b", "plug b"},
    };
    for (size_t i = 0; i < SL_COUNT_OF(undo_actions); i++) {
        if (has_action(draft, undo_actions[i].verb))
            append_text(buf, "at %" PRIu64 "ms %s\n", draft->faults_ms, undo_actions[i].undo);
    }
    char when[32];
    snprintf(when, sizeof(when), "at %" PRIu64 "ms ", draft->faults_ms);
    if (has_action(draft, "rtt") || has_action(draft, "delay") || has_action(draft, "link"))
        write_paths(buf, draft, when);
    if (!has_action(draft, "crash") && has_action(draft, "leave"))
        append_text(buf, "at %" PRIu64 "ms restart n1-n3\n", draft->faults_ms);
    if (has_action(draft, "replay"))
        append_text(buf, "at %" PRIu64 "ms replay 0%% after 0ms # from here it is quiet\n",
                    last_replay_ms(draft));
}

/* Deadline for detecting a crash: twice the worst time in the same scenarios without attacks. */
#define ADVERSARY_DETECTS_MS 5600

/*
 * Write the expectations for a scenario with an adversary. Without signing, nothing is guaranteed
 * during the attack, so require only that the cluster recovers.
 */
static void write_adversary_expectations(struct textbuf *buf, const struct sim_draft *draft,
                                         uint64_t wait_ms)
{
    if (draft->settles) {
        append_text(buf, "at %" PRIu64 "ms crash n4\n", draft->faults_ms);
        /*
         * Expect 99%, because 100% would also require the nodes to stay converged, and the
         * heartbeats of the authority's relays keep changing the kv state.
         */
        append_text(buf, "expect states equal at 99%% within %" PRIu64 "ms\n", wait_ms);
        append_text(buf, "expect state_lost == 0\n");
    }
    if (draft->adversary == SIM_ADVERSARY_KEY)
        return;
    append_text(buf, "expect false_dead == 0\nexpect forged_dead == 0\n");
    if (!draft->settles)
        return;
    append_text(buf, "expect policies equal at 100%% within %" PRIu64 "ms\n", wait_ms);
    append_text(buf, "expect events_missed == 0\n");
    if (has_action(draft, "crash n5"))
        append_text(buf, "expect dead n5 at 100%% max within %ums\n", ADVERSARY_DETECTS_MS);
}

const char *sim_draft_table(const struct sim_draft *draft, uint32_t group)
{
    static const char *const clauses[] = {
        "",
        " table 20 keys 20 writes",
        " table 300 keys 100 writes",
        " table 300 keys 50 writes for 5s",
        " table 100 keys 10 writes of 500 bytes",
    };
    for (uint32_t i = 0; i < draft->knob_count; i++) {
        unsigned frame_bytes;
        if (sscanf(draft->knobs[i], "max_udp_payload %u", &frame_bytes) == 1 &&
            frame_bytes < SL_FRAME_BYTES)
            return "";
    }
    const bool has_bandwidth =
        strcmp(draft->profile, "lan") == 0 || strcmp(draft->profile, "fast") == 0;
    return clauses[sl_hash_mix(draft->seed, group + 1) %
                   (has_bandwidth ? SL_COUNT_OF(clauses) : 2)];
}

/*
 * Expect each failover group to have exactly one owner at the end. The seed nodes are running by
 * then, and include the voters and a candidate of each group. Skip the check after a voter change,
 * which can leave no quorum if it was interrupted.
 */
static void write_failover_expectations(struct textbuf *buf, const struct sim_draft *draft)
{
    bool has_groups = false;
    for (uint32_t i = 0; i < draft->line_count; i++)
        has_groups |= strncmp(draft->lines[i], "group", strlen("group")) == 0;
    if (has_groups && draft->settles && !has_action(draft, "propose_voters"))
        append_text(buf, "expect groups_unserved == 0\nexpect groups_doubled == 0\n"
                         "expect table_copies_wrong == 0\n");
    if (draft->last_file != 0 && draft->settles)
        append_text(buf,
                    "at %" PRIu64 "ms deploy all file %u\nat %" PRIu64 "ms restart all\n"
                    "expect lists_unfinished == 0\n",
                    draft->faults_ms, draft->last_file, draft->faults_ms);
    if (draft->last_file != 0 && draft->gap_ms != 0)
        append_text(buf, "expect two_owners_max <= 0ms\n");
    if (draft->has_one_fault)
        append_text(buf, "expect table_lost_acknowledged == 0\nexpect table_empty_terms == 0\n");
    if (draft->gap_ms != 0)
        append_text(buf, "expect table_lost == 0\nexpect owner_gap_max <= %" PRIu64 "ms\n",
                    draft->gap_ms);
}

/* The writes continue this long after the deadline, to show that the recovery lasts. */
#define RECOVERED_MS 5000

/* Twice the longest delay between zones in a load scenario, and the time to bypass a relay. */
#define BYPASSED_MS 250

/* The share allows for one viewer, whether or not the writer that leaves still counts. */
static void write_weak_node_expectations(struct textbuf *buf, const struct sim_draft *draft)
{
    const uint32_t viewers = sim_draft_node_count(draft) - 2;
    const uint32_t percent = 100 * (viewers - 1) / viewers;
    append_text(buf, "expect state written at %u%% p90 within %ums\n", percent, BYPASSED_MS);
    append_text(buf, "expect state written at %u%% within %" PRIu64 "ms\n", percent,
                draft->recovery_ms);
}

static void write_load_timeline(struct textbuf *buf, const struct sim_draft *draft)
{
    append_text(buf, "run %" PRIu64 "ms\n", draft->faults_ms + draft->recovery_ms + RECOVERED_MS);
    write_timeline(buf, draft);
    if (draft->has_weak_node) {
        write_weak_node_expectations(buf, draft);
        return;
    }
    write_recovery_actions(buf, draft);
    append_text(buf, "expect state_recovery <= %" PRIu64 "ms\n", draft->recovery_ms);
    if (draft->is_mild)
        append_text(buf, "expect suspicions == 0\n");
}

/*
 * Parse the scenario to compute its convergence deadline, which depends on its settings. Return
 * false if parsing fails.
 */
static bool get_convergence_deadline(const char *text, uint64_t *ms)
{
    char errbuf[SIM_ERRBUF_SIZE];
    struct sim_scenario *scenario = calloc(1, sizeof(*scenario));
    bool ok = scenario != NULL &&
              sim_scenario_parse(scenario, "draft", text, errbuf, sizeof(errbuf)) == 0;
    if (ok)
        *ms = sim_convergence_deadline_ns(scenario) / SL_MILLISECOND_NS;
    free(scenario);
    return ok;
}

bool sim_draft_format_scenario(const struct sim_draft *draft, char text[SIM_DRAFT_TEXT_BYTES])
{
    struct textbuf textbuf = {.text = text};
    uint64_t wait_ms;
    append_text(&textbuf, "# starling-sim swarm, seed %" PRIu64 "\n", draft->seed);
    write_topology(&textbuf, draft);
    if (textbuf.full || !get_convergence_deadline(text, &wait_ms))
        return false;
    /*
     * Wait for forgeries to lose their effect. This applies even with signing if TX counters are
     * attacked, because signatures do not cover them.
     */
    if (draft->adversary == SIM_ADVERSARY_KEY || has_action(draft, "attack n4 about counters"))
        wait_ms += SIM_FORGERY_AFTERMATH_NS / SL_MILLISECOND_NS;
    append_text(&textbuf, "seed %" PRIu64 "\n", draft->run_seed);
    if (draft->settles && draft->recovery_ms != 0) {
        write_load_timeline(&textbuf, draft);
        return !textbuf.full && get_convergence_deadline(text, &wait_ms);
    }
    append_text(&textbuf, "run %" PRIu64 "ms\n",
                draft->settles ? last_replay_ms(draft) + wait_ms + 1000 : draft->faults_ms);
    write_timeline(&textbuf, draft);
    if (draft->settles) {
        write_recovery_actions(&textbuf, draft);
        append_text(&textbuf, "expect views equal at 100%% within %" PRIu64 "ms\n", wait_ms);
    }
    if (draft->adversary != SIM_ADVERSARY_NONE)
        write_adversary_expectations(&textbuf, draft, wait_ms);
    write_failover_expectations(&textbuf, draft);
    if (draft->is_mild)
        append_text(&textbuf, "expect false_dead == 0\n");
    return !textbuf.full && get_convergence_deadline(text, &wait_ms);
}
