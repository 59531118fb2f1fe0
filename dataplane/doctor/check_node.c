/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of the seeds and of the state reported by a running node. */
#include <inttypes.h>

#include "dataplane/doctor/checks_private.h"
#include "ports/management/alarms/alarms.h"
#include "ports/os/dns/resolver.h"
#include "ports/programs/cli/text.h"

/* Report packet loss above 1/LOSS_DIVISOR. */
#define LOSS_DIVISOR 10000

/*
 * Warn about seed hostnames that do not resolve. Used only if no node is running, because a running
 * node raises its own seed alarms.
 */
void sl_check_seeds(const struct sl_doctor *d, struct sl_findings *findings)
{
    for (uint32_t i = 0; i < d->options.seed_count; i++) {
        struct sl_endpoint found;
        struct sl_seed seed;
        char errbuf[256];
        if (sl_seed_parse(d->options.seeds[i], SL_UDP_PORT, &seed, errbuf, sizeof(errbuf)) == 0 &&
            !seed.numeric && sl_dns_lookup_host(seed.host, seed.port, &found, 1) <= 0)
            sl_finding_add(findings, SL_LOG_WARNING,
                           "seed %s does not resolve; correct the name, or check /etc/resolv.conf",
                           seed.text);
    }
}

void sl_check_alarms(const struct sl_doctor *d, struct sl_findings *findings)
{
    for (uint32_t i = 0; i < d->info.alarm_count; i++) {
        const struct sl_alarm *alarm = &d->info.alarms[i];
        sl_finding_add(findings, sl_alarm_level(alarm->kind), "%s: %s; %s", alarm->kind,
                       alarm->text, alarm->advice);
    }
}

/*
 * Report a join that no alarm explains yet, and warn about a lone member without seeds. It has
 * formed a new cluster, which is correct only for the first node.
 */
void sl_check_missing_seeds(const struct sl_doctor *d, struct sl_findings *findings)
{
    const uint32_t *members = d->info.members_by_status;
    uint32_t gone = members[SL_STATUS_DEAD] + members[SL_STATUS_LEFT];
    if (d->info.phase < SL_PHASE_MEMBER && d->info.alarm_count == 0)
        sl_finding_add(findings, SL_LOG_NOTICE,
                       "this node is still joining, so its connection to the cluster was not "
                       "checked; run this command again in a few seconds");
    if (d->info.phase == SL_PHASE_MEMBER && d->options.seed_count == 0 &&
        sl_node_live_count(&d->info) == 1 && gone == 0)
        sl_finding_add(findings, SL_LOG_WARNING,
                       "this node is the only member of its cluster, because join.seeds is empty; "
                       "to join an existing cluster, add a member's address to join.seeds and pass "
                       "the same address to `starling join`");
}

/*
 * Report the cluster problems that the node lists, except local alarms and unreachable members,
 * which other checks report.
 */
void sl_check_members(const struct sl_doctor *d, struct sl_findings *findings)
{
    const json_t *problems = json_object_get(d->verdict, "problems");
    for (size_t i = 0; i < json_array_size(problems); i++) {
        const json_t *problem = json_array_get(problems, i);
        char text[sizeof(findings->list[0].text)];
        sl_text_format_problem(text, sizeof(text), problem);
        if (!sl_json_has_field(problem, "kind") &&
            !sl_json_field_equals(problem, "status", "unreachable") &&
            json_array_size(json_object_get(problem, "advice")) > 0)
            sl_finding_add(findings, SL_LOG_WARNING, "%s", text);
    }
}

void sl_check_unreachable_members(const struct sl_doctor *d, struct sl_findings *findings)
{
    if (d->indirect > 0)
        sl_finding_add(findings, SL_LOG_WARNING,
                       "this node cannot reach %" PRIu64
                       " live member%s, although others can%s%s; check the routes, firewalls, and "
                       "ARP between those members and this host",
                       d->indirect, d->indirect > 1 ? "s" : "",
                       d->indirect_names[0] != '\0' ? ": " : "", d->indirect_names);
}

void sl_check_neighbors(const struct sl_doctor *d, struct sl_findings *findings)
{
    for (uint32_t i = 0; i < d->neighbors.count; i++) {
        const struct sl_node_neighbor *n = &d->neighbors.all[i];
        if (n->figures.state == SL_FASTPROBE_DOWN)
            sl_finding_add(findings, SL_LOG_WARNING,
                           "fast neighbor %s is not responding; if `starling members` shows it as "
                           "alive, check the network path; otherwise, check the neighbor's host",
                           n->name);
        else if (n->figures.state == SL_FASTPROBE_DEGRADED)
            sl_finding_add(
                findings, SL_LOG_WARNING,
                "the path to fast neighbor %s loses %.2f %% of packets, and its RTT is %.3f ms "
                "instead of %.3f; check the interface error counters along the path (`ethtool -S`)",
                n->name, (double)n->figures.lost_ppm / 1e4, (double)n->figures.round_trip_ns / 1e6,
                (double)n->figures.usual_ns / 1e6);
    }
}

void sl_check_rx_missed(const struct sl_doctor *d, struct sl_findings *findings)
{
    if (d->missed > d->received / LOSS_DIVISOR)
        sl_finding_add(findings, SL_LOG_WARNING,
                       "the port has lost %" PRIu64
                       " packets since startup, while successfully receiving %" PRIu64
                       "; give the node more workers or dedicated CPUs (workers.cpus)",
                       d->missed, d->received);
}
