/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes a draft as scenario text. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/faults/adversary.h"
#include "bench/sim/language/settings.h"
#include "bench/sim/swarm/swarm.h"
#include "lib/api/macros.h"

#define MS 1000000ull

struct page {
    char *text;
    size_t length;
    bool full;
};

static void __attribute__((format(printf, 2, 3))) line(struct page *p, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    size_t room = SIM_DRAFT_TEXT_BYTES - p->length;
    int length = vsnprintf(p->text + p->length, room, format, arguments);
    va_end(arguments);
    p->full |= length < 0 || (size_t)length >= room;
    if (!p->full)
        p->length += (size_t)length;
}

uint32_t sim_draft_nodes(const struct sim_draft *draft)
{
    uint32_t nodes = 0;
    for (uint32_t i = 0; i < draft->zone_count; i++)
        nodes += draft->zone_nodes[i];
    return nodes;
}

/* when: "at 5s " or "" */
static void write_paths(struct page *p, const struct sim_draft *draft, const char *when)
{
    line(p, "%srtt %" PRIu64 "us jitter %" PRIu64 "us\n", when, draft->rtt_us, draft->jitter_us);
    for (uint32_t i = 0; i < draft->zone_count; i++) {
        for (uint32_t j = i + 1; j < draft->zone_count; j++) {
            uint64_t rtt_us = draft->far_rtt_us[i][j];
            if (rtt_us != 0)
                line(p, "%srtt z%u z%u %" PRIu64 "us jitter %" PRIu64 "us\n", when, i + 1, j + 1,
                     rtt_us, rtt_us / 10);
        }
    }
}

static void write_seeds(struct page *p, const struct sim_draft *draft)
{
    const uint32_t nodes = sim_draft_nodes(draft);
    line(p, "seeds n1-n%u", draft->live_seeds);
    if (draft->unused != 0)
        line(p, ",n%u-n%u", nodes - draft->unused + 1, nodes);
    line(p, "\n");
}

static void write_topology(struct page *p, const struct sim_draft *draft)
{
    uint32_t nodes = sim_draft_nodes(draft) - draft->unused;
    for (uint32_t i = 0; i < draft->zone_count; i++)
        line(p, "zone z%u %u\n", i + 1, draft->zone_nodes[i]);
    write_paths(p, draft, "");
    line(p, "profile %s\n", draft->profile);
    if (draft->live_seeds != 0)
        write_seeds(p, draft);
    if (draft->merge_timeout_ms != 0)
        line(p, "merge within %ums\n", draft->merge_timeout_ms);
    if (draft->is_sealed)
        line(p, "sealed\n");
    if (draft->adversary == SIM_ADVERSARY_SIGNED || draft->adversary == SIM_ADVERSARY_SILENT)
        line(p, "claims signed certified\n");
    if (draft->planes != NULL)
        line(p, "planes %s\n", draft->planes);
    if (draft->decides_policies)
        line(p, "authority\n");
    for (uint32_t i = 0; i < draft->knob_count; i++)
        line(p, "set %s\n", draft->knobs[i]);
    for (uint32_t i = 0; i < draft->line_count; i++)
        line(p, "%s\n", draft->lines[i]);
    line(p, "start formed n1-n%u\n", nodes - draft->joiners);
}

static void write_timeline(struct page *p, const struct sim_draft *draft)
{
    uint32_t nodes = sim_draft_nodes(draft) - draft->unused;
    if (draft->joiners != 0)
        line(p, "at %" PRIu64 "ms join n%u-n%u over %" PRIu64 "ms\n", draft->join_at_ms,
             nodes - draft->joiners + 1, nodes, draft->join_over_ms);
    for (uint32_t i = 0; i < draft->event_count; i++) {
        const struct sim_draft_event *e = &draft->events[i];
        line(p, "at %" PRIu64 "ms ", e->at_ms);
        if (e->every_ms != 0)
            line(p, "every %" PRIu64 "ms until %" PRIu64 "ms ", e->every_ms, e->until_ms);
        line(p, "%s\n", e->what);
    }
}

static bool has(const struct sim_draft *draft, const char *verb)
{
    size_t length = strlen(verb);
    for (uint32_t i = 0; i < draft->event_count; i++) {
        if (strncmp(draft->events[i].what, verb, length) == 0)
            return true;
    }
    return false;
}

/* The time when the last copy of an old packet has come; the copy counts, because the first one may
 * have been lost. */
static uint64_t quiet_ms(const struct sim_draft *draft)
{
    uint64_t longest_ms = 0, after_ms;
    for (uint32_t i = 0; i < draft->event_count; i++) {
        if (sscanf(draft->events[i].what, "replay %*u%% after %" SCNu64 "ms", &after_ms) == 1 &&
            after_ms > longest_ms)
            longest_ms = after_ms;
    }
    return draft->faults_ms + longest_ms;
}

/* Heals only what was broken, so that a small draft is a small file. */
static void write_healing(struct page *p, const struct sim_draft *draft)
{
    static const struct {
        const char *verb, *cure;
    } cures[] = {
        {"loss", "loss 0%"},
        {"duplicate", "duplicate 0%"},
        {"reorder", "reorder 0% by 0ms"},
        {"replay", "replay 0% after 0ms"},
        {"corrupt", "corrupt 0%"},
        {"burst", "burst 0% for 1s"},
        {"mtu", "mtu 0"},
        {"flows", "flows 0%"},
        {"cut", "heal"},
        {"crash", "restart n1-n3"}, /* joiners must find their seeds */
        /* The store may have lost its last decision before any node read it. */
        {"revoke n2", "allow n2"},
        {"revoke n4", "allow n4"},
        {"unfit", "fit n1-n4"},
        {"block a", "unblock a"},
        {"block b", "unblock b"},
        {"unplug a", "plug a"},
        {"unplug b", "plug b"},
    };
    for (size_t i = 0; i < SL_COUNT_OF(cures); i++) {
        if (has(draft, cures[i].verb))
            line(p, "at %" PRIu64 "ms %s\n", draft->faults_ms, cures[i].cure);
    }
    char when[32];
    snprintf(when, sizeof(when), "at %" PRIu64 "ms ", draft->faults_ms);
    if (has(draft, "rtt") || has(draft, "delay"))
        write_paths(p, draft, when);
    if (!has(draft, "crash") && has(draft, "leave"))
        line(p, "at %" PRIu64 "ms restart n1-n3\n", draft->faults_ms);
    if (has(draft, "replay"))
        line(p, "at %" PRIu64 "ms replay 0%% after 0ms # from here it is quiet\n", quiet_ms(draft));
}

/* Twice the longest time that the same drafts without lies take to find a crash. */
#define ADVERSARY_DETECTS_MS 5600

/* Without signatures nothing is promised while the liar sends, but no damage may outlast it. */
static void write_adversaries_votes(struct page *p, const struct sim_draft *draft, uint64_t wait_ms)
{
    if (draft->settles) {
        line(p, "at %" PRIu64 "ms crash n4\n", draft->faults_ms);
        /* Relays renew their heartbeats all the time, so states are equal only now and then. */
        line(p, "expect states equal at 99%% within %" PRIu64 "ms\n", wait_ms);
        line(p, "expect state_lost == 0\n");
    }
    if (draft->adversary == SIM_ADVERSARY_KEY)
        return;
    line(p, "expect false_dead == 0\nexpect lied_dead == 0\n");
    if (!draft->settles)
        return;
    line(p, "expect facts equal at 100%% within %" PRIu64 "ms\n", wait_ms);
    line(p, "expect events_missed == 0\n");
    if (has(draft, "crash n5"))
        line(p, "expect dead n5 at 100%% max within %ums\n", ADVERSARY_DETECTS_MS);
}

/* Witnesses and some candidates of each group are among the seeds, which run in the end. A change
 * of the list that a fault has interrupted may leave no majority. */
static void write_owners_votes(struct page *p, const struct sim_draft *draft)
{
    bool has_groups = false;
    for (uint32_t i = 0; i < draft->line_count; i++)
        has_groups |= strncmp(draft->lines[i], "group", strlen("group")) == 0;
    if (has_groups && draft->settles && !has(draft, "relist"))
        line(p, "expect groups_unserved == 0\nexpect groups_doubled == 0\n");
}

/* The bound depends on the settings, which only the language's parser knows. */
static bool settle_ms(const char *text, uint64_t *ms)
{
    char errbuf[SIM_ERRBUF_SIZE];
    struct sim_scenario *s = calloc(1, sizeof(*s));
    bool good = s != NULL && sim_scenario_parse(s, "draft", text, errbuf, sizeof(errbuf)) == 0;
    if (good)
        *ms = sim_settle_ns(s) / MS;
    free(s);
    return good;
}

bool sim_draft_write(const struct sim_draft *draft, char text[SIM_DRAFT_TEXT_BYTES])
{
    struct page page = {.text = text};
    uint64_t wait_ms;
    line(&page, "# starling-sim swarm, seed %" PRIu64 "\n", draft->seed);
    write_topology(&page, draft);
    if (page.full || !settle_ms(text, &wait_ms))
        return false;
    /* Signatures do not protect the counters of gossip. */
    if (draft->adversary == SIM_ADVERSARY_KEY || has(draft, "lie n4 about counters"))
        wait_ms += SIM_FORGERIES_ECHO_NS / MS;
    line(&page, "seed %" PRIu64 "\n", draft->run_seed);
    line(&page, "run %" PRIu64 "ms\n",
         draft->settles ? quiet_ms(draft) + wait_ms + 1000 : draft->faults_ms);
    write_timeline(&page, draft);
    if (draft->settles) {
        write_healing(&page, draft);
        line(&page, "expect views equal at 100%% within %" PRIu64 "ms\n", wait_ms);
    }
    if (draft->adversary != SIM_ADVERSARY_NONE)
        write_adversaries_votes(&page, draft, wait_ms);
    write_owners_votes(&page, draft);
    if (draft->promises)
        line(&page, "expect false_dead == 0\n");
    return !page.full && settle_ms(text, &wait_ms);
}
