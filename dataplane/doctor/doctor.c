/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdarg.h>
#include <stdio.h>

#include "dataplane/config/options_check.h"
#include "dataplane/doctor/checks_private.h"
#include "lib/base/macros.h"

#define CONFIGURED SL_HAS_OPTIONS
#define STOPPED    (SL_HAS_OPTIONS | SL_HAS_NO_NODE)
#define NETWORK    (SL_HAS_OPTIONS | SL_HAS_NODE_NETNS)
#define RUNNING    SL_HAS_NODE

const struct sl_doctor_check sl_doctor_checks[] = {
    {"configuration", 0, sl_check_configuration},
    {"memory", STOPPED, sl_check_memory},
    {"hugepages", CONFIGURED, sl_check_huge_pages},
    {"locked-memory", STOPPED, sl_check_locked_memory},
    {"cpus", CONFIGURED, sl_check_cpus},
    {"cpu-isolation", CONFIGURED, sl_check_cpu_isolation},
    {"cpu-contention", CONFIGURED, sl_check_cpu_contention},
    {"governor", CONFIGURED, sl_check_governor},
    {"cipher-library", CONFIGURED, sl_check_cipher},
    {"numa", CONFIGURED | SL_HAS_PORT, sl_check_numa},
    {"port", STOPPED | SL_HAS_NODE_USER | SL_HAS_PORT, sl_check_port},
    {"iommu", CONFIGURED | SL_HAS_PORT, sl_check_iommu},
    {"link-state", STOPPED | SL_HAS_PORT, sl_check_link},
    {"mtu", NETWORK | SL_HAS_PORT, sl_check_mtu},
    {"address", STOPPED | SL_HAS_PORT, sl_check_address},
    {"routes", NETWORK | RUNNING, sl_check_routes},
    {"arp-replies", NETWORK | SL_HAS_PORT, sl_check_arp_flux},
    {"shared-subnet", NETWORK, sl_check_shared_subnet},
    {"fence", NETWORK, sl_check_fence},
    {"vip-gateway", CONFIGURED, sl_check_vip_gateway},
    {"arp-table", NETWORK, sl_check_arp_table},
    {"kernel-drops", CONFIGURED, sl_check_kernel_drops},
    {"clock-sync", 0, sl_check_clock},
    {"clock-source", 0, sl_check_clock_source},
    {"keys", CONFIGURED | SL_HAS_NODE_USER, sl_check_key_file},
    {"credentials", CONFIGURED | SL_HAS_NODE_USER, sl_check_credentials},
    {"control-socket", CONFIGURED, sl_check_control_socket},
    {"seed-dns", STOPPED, sl_check_seeds},
    {"alarms", RUNNING, sl_check_alarms},
    {"seeds", CONFIGURED | RUNNING, sl_check_missing_seeds},
    {"members", RUNNING, sl_check_members},
    {"paths", RUNNING, sl_check_unreachable_members},
    {"neighbors", RUNNING, sl_check_neighbors},
    {"rx-missed", RUNNING, sl_check_rx_missed},
};
const uint32_t sl_doctor_check_count = SL_COUNT_OF(sl_doctor_checks);

void sl_finding_add(struct sl_findings *findings, enum sl_log_level level, const char *format, ...)
{
    if (findings->count == SL_FINDINGS_MAX) {
        findings->omitted++;
        return;
    }
    struct sl_finding *finding = &findings->list[findings->count++];
    va_list arguments;
    finding->level = level;
    va_start(arguments, format);
    vsnprintf(finding->text, sizeof(finding->text), format, arguments);
    va_end(arguments);
}

bool sl_doctor_port_uses_kernel_interface(const struct sl_doctor *d)
{
    return d->options.port.kind == SL_PORT_AF_PACKET || d->options.port.kind == SL_PORT_AF_XDP;
}

/* The sort is stable, so findings of equal severity stay in table order. */
static void sort_by_severity(struct sl_findings *findings)
{
    for (uint32_t i = 1; i < findings->count; i++) {
        struct sl_finding one = findings->list[i];
        uint32_t at = i;
        for (; at > 0 && findings->list[at - 1].level > one.level; at--)
            findings->list[at] = findings->list[at - 1];
        findings->list[at] = one;
    }
}

/*
 * Run a port check on plane b. Its messages refer to [port] options, so prefix them with the actual
 * section name.
 */
static void run_check_on_plane_b(const struct sl_doctor_check *check, const struct sl_doctor *d,
                                 struct sl_findings *findings)
{
    static struct sl_doctor second; /* too large for the stack */
    const uint32_t before = findings->count;
    second = *d;
    sl_options_for_plane_b(&d->options, &second.options);
    check->run(&second, findings);
    for (struct sl_finding *one = findings->list + before; one < findings->list + findings->count;
         one++) {
        const struct sl_finding found = *one;
        snprintf(one->text, sizeof(one->text), "[port.b]: %.580s", found.text);
    }
}

void sl_doctor_run_checks(const struct sl_doctor *d, struct sl_findings *findings)
{
    for (uint32_t i = 0; i < sl_doctor_check_count; i++) {
        const struct sl_doctor_check *check = &sl_doctor_checks[i];
        uint32_t before = findings->count;
        if ((check->needs & ~(d->has | SL_HAS_PORT)) != 0)
            continue;
        check->run(d, findings);
        if ((check->needs & SL_HAS_PORT) != 0 && sl_options_has_plane_b(&d->options))
            run_check_on_plane_b(check, d, findings);
        for (uint32_t n = before; n < findings->count; n++)
            snprintf(findings->list[n].check, sizeof(findings->list[n].check), "%s", check->name);
    }
    sort_by_severity(findings);
}

bool sl_findings_need_action(const struct sl_findings *findings)
{
    return findings->omitted > 0 ||
           (findings->count > 0 && findings->list[0].level <= SL_LOG_WARNING);
}
