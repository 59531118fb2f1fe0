/* SPDX-License-Identifier: BSD-3-Clause */
/* Host checks: memory, clock, CPUs, and the files named in the configuration. */
#include <dirent.h>
#include <inttypes.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "dataplane/doctor/checks_private.h"
#include "dataplane/platform/host_info.h"
#include "lib/crypto/aead/aead.h"
#include "ports/os/files/credential_file.h"
#include "ports/os/files/key_file.h"

/* ---- Memory and clock ---- */

static uint64_t read_meminfo(const struct sl_doctor *d, const char *field)
{
    uint64_t number = sl_kernel_file_read_u64(d->root, "/proc/meminfo", field);
    return number == UINT64_MAX ? 0 : number;
}

/* Check that eal.memory fits in RAM, in case the node runs without hugepages. */
void sl_check_memory(const struct sl_doctor *d, struct sl_findings *findings)
{
    uint64_t available_mb = read_meminfo(d, "MemAvailable:") / 1024;
    if (d->options.huge != SL_HUGE_YES && available_mb != 0 && d->options.memory_mb > available_mb)
        sl_finding_add(findings, SL_LOG_ERROR,
                       "eal.memory is %uMiB, but this host has only %" PRIu64
                       " MB available; lower it, or stop other programs",
                       d->options.memory_mb, available_mb);
}

static enum sl_log_level missing_hugepages_severity(const struct sl_doctor *d)
{
    return d->options.huge == SL_HUGE_YES ? SL_LOG_ERROR : SL_LOG_NOTICE;
}

/* A running node's hugepages are no longer free, so check its usage instead. */
static void check_hugepages_in_use(const struct sl_doctor *d, struct sl_findings *findings)
{
    char path[64];
    snprintf(path, sizeof(path), "/proc/%u/status", d->pid);
    if (sl_kernel_file_read_u64(d->root, path, "HugetlbPages:") == 0)
        sl_finding_add(findings, missing_hugepages_severity(d),
                       "the node is not using hugepages, which slows packet processing; reserve %u "
                       "MB of hugepages (sysctl vm.nr_hugepages) and restart the node",
                       d->options.memory_mb);
}

static uint64_t read_hugepage_count(const struct sl_doctor *d, uint64_t size_kb, const char *which)
{
    char path[128];
    snprintf(path, sizeof(path), "/sys/kernel/mm/hugepages/hugepages-%" PRIu64 "kB/%s", size_kb,
             which);
    uint64_t number = sl_kernel_file_read_u64(d->root, path, "");
    return number == UINT64_MAX ? 0 : number;
}

/* Return true if the free hugepages of any one size cover eal.memory. */
static bool has_free_hugepages(const struct sl_doctor *d)
{
    uint64_t sizes_kb[SL_HUGE_PAGE_SIZES_MAX];
    uint32_t i = sl_huge_page_sizes(d->root, sizes_kb);
    while (i > 0) {
        uint64_t size_kb = sizes_kb[--i];
        uint64_t free = read_hugepage_count(d, size_kb, "free_hugepages") -
                        read_hugepage_count(d, size_kb, "resv_hugepages");
        if (free * size_kb >= d->options.memory_mb * 1024ull)
            return true;
    }
    return false;
}

static void check_hugepage_cgroup_limit(const struct sl_doctor *d, struct sl_findings *findings)
{
    if (d->can_allocate_hugepages != NULL && !d->can_allocate_hugepages(d->options.memory_mb))
        sl_finding_add(findings, missing_hugepages_severity(d),
                       "%u MB of hugepages are free, but this process cannot allocate them; raise "
                       "the cgroup's limit (hugetlb.2MB.max, or hugepages-2Mi in a Kubernetes pod)",
                       d->options.memory_mb);
}

static void check_free_hugepages(const struct sl_doctor *d, struct sl_findings *findings)
{
    uint64_t page_kb = read_meminfo(d, "Hugepagesize:"), free = read_meminfo(d, "HugePages_Free:");
    uint64_t reserved = read_meminfo(d, "HugePages_Rsvd:"),
             total = read_meminfo(d, "HugePages_Total:");
    uint64_t needed = page_kb == 0 ? 0 : (d->options.memory_mb * 1024ull + page_kb - 1) / page_kb;
    free -= SL_MIN(reserved, free);
    if (has_free_hugepages(d))
        check_hugepage_cgroup_limit(d, findings);
    else if (page_kb == 0)
        sl_finding_add(findings, missing_hugepages_severity(d),
                       "this kernel does not support hugepages; set eal.hugepages = no, or boot "
                       "another kernel");
    else if (free < needed)
        sl_finding_add(findings, missing_hugepages_severity(d),
                       "eal.memory = %uMiB needs %" PRIu64 " hugepages of %" PRIu64
                       " kB, and %" PRIu64 " are free; run `sysctl vm.nr_hugepages=%" PRIu64 "`",
                       d->options.memory_mb, needed, page_kb, free, total + needed - free);
}

/*
 * Check hugepages only for a PCI port or with eal.hugepages = yes, because they make little
 * difference when the kernel copies every packet.
 */
void sl_check_huge_pages(const struct sl_doctor *d, struct sl_findings *findings)
{
    bool is_wanted = d->options.huge == SL_HUGE_YES ||
                     (d->options.huge == SL_HUGE_AUTO && d->options.port.kind == SL_PORT_PCI);
    if (is_wanted && (d->has & SL_HAS_NODE))
        check_hugepages_in_use(d, findings);
    else if (is_wanted && (d->has & SL_HAS_NO_NODE))
        check_free_hugepages(d, findings);
}

/*
 * Warn if the locked memory limit is too low for a PCI port's DMA memory. Root is exempt from the
 * limit, and the systemd unit raises it.
 */
void sl_check_locked_memory(const struct sl_doctor *d, struct sl_findings *findings)
{
    uint64_t limit = sl_kernel_file_read_u64(d->root, "/proc/self/limits", "Max locked memory");
    if (d->options.port.kind == SL_PORT_PCI && !(d->has & SL_HAS_NODE_USER) &&
        limit != UINT64_MAX && limit >> 20 < d->options.memory_mb)
        sl_finding_add(findings, SL_LOG_WARNING,
                       "this user can lock only %" PRIu64
                       " MB of memory, but the port needs %u; start the node with systemd or as "
                       "root, or raise the limit (ulimit -l)",
                       limit >> 20, d->options.memory_mb);
}

void sl_check_clock(const struct sl_doctor *d, struct sl_findings *findings)
{
    if (d->clock_is_unsynced)
        sl_finding_add(findings, SL_LOG_NOTICE,
                       "the system clock is not synchronized, so log timestamps cannot be compared "
                       "across nodes; run chrony or systemd-timesyncd");
}

/*
 * Warn if the kernel's clock source is hpet or acpi_pm. The kernel falls back to these if the TSC
 * is unstable, and the node's clock is based on the TSC.
 */
void sl_check_clock_source(const struct sl_doctor *d, struct sl_findings *findings)
{
    const char *path = "/sys/devices/system/clocksource/clocksource0/current_clocksource";
    char source[32];
    if (sl_kernel_file_read(d->root, path, source, sizeof(source)) &&
        (strcmp(source, "hpet") == 0 || strcmp(source, "acpi_pm") == 0))
        sl_finding_add(findings, SL_LOG_WARNING,
                       "the kernel's clock source is %s, which indicates an unreliable TSC; look "
                       "for \"tsc\" in `dmesg`, and update the firmware",
                       source);
}

/* ---- CPUs (checked only if workers.cpus is set) ---- */

#define CPUS_TEXT_BYTES 256

/* Read a CPU list such as "0-3,8". Return false if the file cannot be read. */
static bool read_cpu_list(const struct sl_doctor *d, const char *path, cpu_set_t *out)
{
    char text[1024];
    CPU_ZERO(out);
    if (!sl_kernel_file_read(d->root, path, text, sizeof(text)))
        return false;
    for (char *at = text; *at != '\0'; at += *at == ',') {
        char *end;
        unsigned long first = strtoul(at, &end, 10), last = first;
        if (end == at)
            break;
        if (*end == '-')
            last = strtoul(end + 1, &end, 10);
        for (unsigned long cpu = first; cpu <= last && cpu < CPU_SETSIZE; cpu++)
            CPU_SET(cpu, out);
        at = end;
    }
    return true;
}

/* List the node's CPUs that are not in `set`, as in "2,3", and return their number. */
static uint32_t list_missing_cpus(const struct sl_doctor *d, const cpu_set_t *set,
                                  char out[CPUS_TEXT_BYTES])
{
    uint32_t count = 0;
    size_t at = 0;
    out[0] = '\0';
    for (uint32_t i = 0; i < d->options.cpu_count; i++) {
        if (CPU_ISSET(d->options.cpus[i], set))
            continue;
        if (at < CPUS_TEXT_BYTES)
            at += (size_t)snprintf(out + at, CPUS_TEXT_BYTES - at, count > 0 ? ",%u" : "%u",
                                   d->options.cpus[i]);
        count++;
    }
    return count;
}

void sl_check_cpus(const struct sl_doctor *d, struct sl_findings *findings)
{
    char missing[CPUS_TEXT_BYTES], online[CPUS_TEXT_BYTES];
    const char *path = "/sys/devices/system/cpu/online";
    cpu_set_t set;
    if (read_cpu_list(d, path, &set) && list_missing_cpus(d, &set, missing) > 0) {
        sl_kernel_file_read(d->root, path, online, sizeof(online));
        sl_finding_add(findings, SL_LOG_ERROR,
                       "workers.cpus lists CPUs that are missing or offline: %s; choose from %s",
                       missing, online);
    } else if ((d->has & SL_HAS_NO_NODE) && d->options.cpu_count > 0 &&
               d->find_usable_cpus != NULL) {
        d->find_usable_cpus(&set);
        if (list_missing_cpus(d, &set, missing) > 0)
            sl_finding_add(findings, SL_LOG_WARNING,
                           "this cgroup may not use CPUs %s, which workers.cpus lists; add them to "
                           "its cpuset (AllowedCPUs= in a systemd unit), or choose other CPUs",
                           missing);
    }
}

/*
 * Recommend isolcpus only for busy polling. With idle = adaptive, the CPUs are meant to be shared.
 */
void sl_check_cpu_isolation(const struct sl_doctor *d, struct sl_findings *findings)
{
    char missing[CPUS_TEXT_BYTES];
    cpu_set_t set;
    if (d->options.idle == SL_IDLE_BUSY &&
        read_cpu_list(d, "/sys/devices/system/cpu/isolated", &set) &&
        list_missing_cpus(d, &set, missing) > 0)
        sl_finding_add(findings, SL_LOG_NOTICE,
                       "the kernel may run other programs on the node's CPUs %s; boot it with "
                       "isolcpus=%s nohz_full=%s",
                       missing, missing, missing);
}

struct thread {
    char name[32];
    char state;
    unsigned cpu;
};

/*
 * Parse a thread's name, state (field 3), and CPU (field 39) from its stat file; see proc(5). The
 * name may contain spaces and parentheses, so count fields from the last ')'.
 */
static bool read_thread_stat(const struct sl_doctor *d, unsigned long pid, unsigned long id,
                             struct thread *out)
{
    char path[96], text[1024];
    snprintf(path, sizeof(path), "/proc/%lu/task/%lu/stat", pid, id);
    if (!sl_kernel_file_read(d->root, path, text, sizeof(text)))
        return false;
    char *name = strchr(text, '('), *end = strrchr(text, ')');
    if (name == NULL || end == NULL || end < name || end[1] == '\0')
        return false;
    snprintf(out->name, sizeof(out->name), "%.*s", (int)(end - name - 1), name + 1);
    char *at = end + 2;
    out->state = *at;
    for (int field = 3; field < 39 && at != NULL; field++) {
        at = strchr(at, ' ');
        at = at != NULL ? at + 1 : NULL;
    }
    out->cpu = at != NULL ? (unsigned)strtoul(at, NULL, 10) : UINT32_MAX;
    return at != NULL;
}

static bool is_worker_cpu(const struct sl_doctor *d, unsigned cpu)
{
    for (uint32_t i = 0; i < d->options.cpu_count; i++) {
        if (d->options.cpus[i] == cpu)
            return true;
    }
    return false;
}

/* Return the next numeric directory entry, or 0 at the end. */
static unsigned long next_numeric_entry(DIR *dir)
{
    const struct dirent *entry;
    unsigned long number = 0;
    while (dir != NULL && number == 0 && (entry = readdir(dir)) != NULL)
        number = strtoul(entry->d_name, NULL, 10);
    return number;
}

struct contenders {
    uint32_t count;
    size_t bytes;
    char names[256]; /* names of the competing threads, as many as fit */
};

static void scan_process_threads(const struct sl_doctor *d, unsigned long pid, struct contenders *c)
{
    char path[PATH_MAX], one[96];
    struct thread t;
    snprintf(path, sizeof(path), "%s/proc/%lu/task", d->root, pid);
    DIR *threads = opendir(path);
    for (unsigned long id; (id = next_numeric_entry(threads)) != 0;) {
        if (!read_thread_stat(d, pid, id, &t) || t.state != 'R' || !is_worker_cpu(d, t.cpu))
            continue;
        size_t bytes = (size_t)snprintf(one, sizeof(one), "%s%s (%lu) on CPU %u",
                                        c->count > 0 ? ", " : "", t.name, id, t.cpu);
        c->count++;
        if (c->bytes + bytes >= sizeof(c->names))
            continue;
        memcpy(c->names + c->bytes, one, bytes + 1);
        c->bytes += bytes;
    }
    if (threads != NULL)
        closedir(threads);
}

/* Finds threads of other programs that are runnable on the node's CPUs now. */
void sl_check_cpu_contention(const struct sl_doctor *d, struct sl_findings *findings)
{
    char path[PATH_MAX];
    struct contenders c = {.count = 0};
    snprintf(path, sizeof(path), "%s/proc", d->root);
    DIR *processes = d->options.cpu_count > 0 ? opendir(path) : NULL;
    for (unsigned long pid; (pid = next_numeric_entry(processes)) != 0;) {
        if (pid != d->pid && pid != (unsigned long)getpid())
            scan_process_threads(d, pid, &c);
    }
    if (processes != NULL)
        closedir(processes);
    if (c.count > 0)
        sl_finding_add(findings, SL_LOG_WARNING,
                       "%u other thread%s on the CPUs in workers.cpus: %s; move them (`taskset -pc "
                       "CPUS THREAD`), or isolate these CPUs",
                       c.count, c.count > 1 ? "s run" : " runs", c.names);
}

void sl_check_governor(const struct sl_doctor *d, struct sl_findings *findings)
{
    for (uint32_t i = 0; i < d->options.cpu_count; i++) {
        char path[96], governor[32];
        snprintf(path, sizeof(path), "/sys/devices/system/cpu/cpu%u/cpufreq/scaling_governor",
                 d->options.cpus[i]);
        if (d->options.idle != SL_IDLE_BUSY ||
            !sl_kernel_file_read(d->root, path, governor, sizeof(governor)) ||
            strcmp(governor, "performance") == 0)
            continue;
        sl_finding_add(findings, SL_LOG_NOTICE,
                       "the node's CPU %u uses frequency scaling (%s), which adds microseconds of "
                       "latency; run `cpupower -c %u frequency-set -g performance`",
                       d->options.cpus[i], governor, d->options.cpus[i]);
    }
}

void sl_check_cipher(const struct sl_doctor *d, struct sl_findings *findings)
{
    if (d->options.workers > 1 && d->options.security != SL_SECURITY_OFF &&
        sl_aead_has_thread_contention())
        sl_finding_add(findings, SL_LOG_NOTICE,
                       "intel-ipsec-mb is older than 1.4, so AES-GCM encryption takes about twice "
                       "as long when two cores encrypt at once; for full throughput with "
                       "workers.count = %u, use Debian 13",
                       d->options.workers);
}

/* Report worker CPUs that are not on the NIC's NUMA node, because remote access adds latency. */
void sl_check_numa(const struct sl_doctor *d, struct sl_findings *findings)
{
    char path[160], number[16], missing[CPUS_TEXT_BYTES];
    cpu_set_t set;
    bool is_pci = d->options.port.kind == SL_PORT_PCI;
    snprintf(path, sizeof(path), "/sys/%s/%s/%s", is_pci ? "bus/pci/devices" : "class/net",
             d->options.port.device, is_pci ? "numa_node" : "device/numa_node");
    if (!(is_pci || sl_doctor_port_uses_kernel_interface(d)) ||
        !sl_kernel_file_read(d->root, path, number, sizeof(number)) || number[0] == '-')
        return;
    snprintf(path, sizeof(path), "/sys/devices/system/node/node%s/cpulist", number);
    if (read_cpu_list(d, path, &set) && list_missing_cpus(d, &set, missing) > 0)
        sl_finding_add(findings, SL_LOG_NOTICE,
                       "CPUs %s are not local to the port, which is on NUMA node %s; set "
                       "workers.cpus to CPUs on that NUMA node (see `lscpu`)",
                       missing, number);
}

/* ---- Configuration and key files ---- */

void sl_check_configuration(const struct sl_doctor *d, struct sl_findings *findings)
{
    if (d->is_embedded)
        return;
    if ((d->has & SL_HAS_OPTIONS) == 0)
        sl_finding_add(findings, SL_LOG_ERROR, "%s", d->load_error);
    else if (d->options.lacks_name)
        sl_finding_add(findings, SL_LOG_ERROR,
                       "the hostname is still '%s', so the node waits until a hostname is "
                       "assigned; set node.name, or set the hostname with hostnamectl",
                       d->options.config.name);
}

void sl_check_key_file(const struct sl_doctor *d, struct sl_findings *findings)
{
    const struct sl_key_user user = sl_key_file_current_user();
    struct sl_key_ring ring = {0};
    char errbuf[SL_KEY_FILE_ERRBUF_SIZE];
    /* A key file name without a slash refers to a systemd credential. */
    const bool is_credential = strchr(d->options.key_file, '/') == NULL;
    if (d->options.security == SL_SECURITY_OFF)
        sl_finding_add(
            findings, SL_LOG_NOTICE,
            "security.encryption is off, so anyone on the network can impersonate a member; create "
            "a key (`starling keygen`), and enable encryption on all nodes");
    else if (!is_credential && sl_key_file_load(d->options.key_file, &user, &ring, errbuf) != 0)
        sl_finding_add(findings, SL_LOG_ERROR, "%s", errbuf);
    explicit_bzero(&ring, sizeof(ring));
}

void sl_check_credentials(const struct sl_doctor *d, struct sl_findings *findings)
{
    const struct sl_options *o = &d->options;
    const struct sl_credential_names paths = {o->node_key, o->authority, o->certificate};
    struct sl_node_credentials credentials;
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
    if (o->signing_mode == SL_SIGNING_MODE_OFF)
        return;
    int rc = sl_node_credentials_load(&paths, &o->config, &credentials, errbuf, sizeof(errbuf));
    if (rc == 0 && credentials.pub.has_authority)
        rc = sl_certificate_check_period(o->certificate, &credentials.pub.certificate,
                                         (uint64_t)time(NULL), errbuf, sizeof(errbuf));
    if (rc != 0)
        sl_finding_add(findings, SL_LOG_ERROR, "%s", errbuf);
    explicit_bzero(&credentials, sizeof(credentials));
}

/* Checks the socket's present mode, or the configured mode if there is no socket yet. */
void sl_check_control_socket(const struct sl_doctor *d, struct sl_findings *findings)
{
    const char *path = d->options.control_socket;
    struct stat file;
    bool exists = stat(path, &file) == 0;
    if (exists && !S_ISSOCK(file.st_mode)) {
        sl_finding_add(findings, SL_LOG_ERROR,
                       "control.socket %s: the file exists and is not a socket; remove it, or "
                       "choose another path",
                       path);
        return;
    }
    uint32_t mode = exists ? file.st_mode & 0777 : d->options.control_mode;
    /* Report a world-writable socket, because write permission lets any user connect. */
    if ((mode & 2) != 0)
        sl_finding_add(findings, SL_LOG_NOTICE,
                       "control socket %s: every user on this host can read the node's state (mode "
                       "%04o); set control.mode = 0660 and control.group",
                       path, mode);
}
