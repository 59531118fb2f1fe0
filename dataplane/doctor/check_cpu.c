/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the CPUs that workers.cpus gives to the node. If that key is not set, the kernel chooses,
 * and nothing is checked. */
#include <dirent.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/doctor/checks_private.h"
#include "dataplane/platform/machine.h"
#include "lib/crypto/aead/aead.h"

#define CPUS_TEXT_BYTES 256

/* Reads a list such as "0-3,8". false: there is no such file. */
static bool read_cpus(const struct sl_doctor *d, const char *path, cpu_set_t *out)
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

/* The node's CPUs that `set` lacks, as "2,3"; returns how many. */
static uint32_t list_missing(const struct sl_doctor *d, const cpu_set_t *set,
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

void sl_check_cpus(const struct sl_doctor *d, struct sl_findings *f)
{
    char missing[CPUS_TEXT_BYTES], online[CPUS_TEXT_BYTES];
    const char *path = "/sys/devices/system/cpu/online";
    cpu_set_t set;
    if (read_cpus(d, path, &set) && list_missing(d, &set, missing) > 0) {
        sl_kernel_file_read(d->root, path, online, sizeof(online));
        sl_finding_add(f, SL_LOG_ERROR,
                       "workers.cpus names CPUs that are not there or switched off: %s; choose "
                       "from %s",
                       missing, online);
    }
}

/* With idle = adaptive the node itself sleeps, and its CPUs are meant to be shared. */
void sl_check_isolation(const struct sl_doctor *d, struct sl_findings *f)
{
    char missing[CPUS_TEXT_BYTES];
    cpu_set_t set;
    if (d->options.idle == SL_IDLE_BUSY && read_cpus(d, "/sys/devices/system/cpu/isolated", &set) &&
        list_missing(d, &set, missing) > 0)
        sl_finding_add(f, SL_LOG_NOTICE,
                       "the kernel may run other programs on the node's CPUs %s; boot it with "
                       "isolcpus=%s nohz_full=%s",
                       missing, missing, missing);
}

struct thread {
    char name[32];
    char state;
    unsigned cpu;
};

/* Fields of /proc/PID/stat, see proc(5): 3 is the state, 39 the CPU. The name before them may
 * contain anything. */
static bool read_thread(const struct sl_doctor *d, unsigned long pid, unsigned long id,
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

static bool is_the_nodes(const struct sl_doctor *d, unsigned cpu)
{
    for (uint32_t i = 0; i < d->options.cpu_count; i++) {
        if (d->options.cpus[i] == cpu)
            return true;
    }
    return false;
}

/* The next folder that is named by a number; 0: there is none. */
static unsigned long next_number(DIR *folder)
{
    const struct dirent *entry;
    unsigned long number = 0;
    while (folder != NULL && number == 0 && (entry = readdir(folder)) != NULL)
        number = strtoul(entry->d_name, NULL, 10);
    return number;
}

struct company {
    uint32_t count;
    size_t bytes;
    char names[256]; /* as many as there is room for */
};

static void note_process(const struct sl_doctor *d, unsigned long pid, struct company *c)
{
    char path[PATH_MAX], one[96];
    struct thread t;
    snprintf(path, sizeof(path), "%s/proc/%lu/task", d->root, pid);
    DIR *threads = opendir(path);
    for (unsigned long id; (id = next_number(threads)) != 0;) {
        if (!read_thread(d, pid, id, &t) || t.state != 'R' || !is_the_nodes(d, t.cpu))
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
void sl_check_company(const struct sl_doctor *d, struct sl_findings *f)
{
    char path[PATH_MAX];
    struct company c = {.count = 0};
    snprintf(path, sizeof(path), "%s/proc", d->root);
    DIR *processes = d->options.cpu_count > 0 ? opendir(path) : NULL;
    for (unsigned long pid; (pid = next_number(processes)) != 0;) {
        if (pid != d->pid && pid != (unsigned long)getpid())
            note_process(d, pid, &c);
    }
    if (processes != NULL)
        closedir(processes);
    if (c.count > 0)
        sl_finding_add(f, SL_LOG_WARNING,
                       "%u other thread%s on CPUs that workers.cpus gives to the node: %s; move "
                       "them (`taskset -pc CPUS THREAD`), or isolate these CPUs",
                       c.count, c.count > 1 ? "s run" : " runs", c.names);
}

void sl_check_governor(const struct sl_doctor *d, struct sl_findings *f)
{
    for (uint32_t i = 0; i < d->options.cpu_count; i++) {
        char path[96], governor[32];
        snprintf(path, sizeof(path), "/sys/devices/system/cpu/cpu%u/cpufreq/scaling_governor",
                 d->options.cpus[i]);
        if (d->options.idle != SL_IDLE_BUSY ||
            !sl_kernel_file_read(d->root, path, governor, sizeof(governor)) ||
            strcmp(governor, "performance") == 0)
            continue;
        sl_finding_add(f, SL_LOG_NOTICE,
                       "the node's CPU %u changes its frequency (%s), which costs microseconds; "
                       "run `cpupower -c %u frequency-set -g performance`",
                       d->options.cpus[i], governor, d->options.cpus[i]);
    }
}

void sl_check_cipher(const struct sl_doctor *d, struct sl_findings *f)
{
    if (d->options.workers > 0 && d->options.security != SL_SECURITY_OFF &&
        sl_aead_threads_contend())
        sl_finding_add(
            f, SL_LOG_NOTICE,
            "intel-ipsec-mb is older than 1.4, so cores that use AES-GCM slow each other: "
            "sealing takes about twice as long beside one other busy core; for the full rate "
            "of workers.count = %u, use Debian 13",
            d->options.workers);
}

/* Packets that cross from one NUMA node to another take longer. */
void sl_check_numa(const struct sl_doctor *d, struct sl_findings *f)
{
    char path[160], number[16], missing[CPUS_TEXT_BYTES];
    cpu_set_t set;
    bool is_pci = d->options.port.kind == SL_PORT_PCI;
    snprintf(path, sizeof(path), "/sys/%s/%s/%s", is_pci ? "bus/pci/devices" : "class/net",
             d->options.port.device, is_pci ? "numa_node" : "device/numa_node");
    if (!(is_pci || sl_doctor_shares_interface(d)) ||
        !sl_kernel_file_read(d->root, path, number, sizeof(number)) || number[0] == '-')
        return;
    snprintf(path, sizeof(path), "/sys/devices/system/node/node%s/cpulist", number);
    if (read_cpus(d, path, &set) && list_missing(d, &set, missing) > 0)
        sl_finding_add(f, SL_LOG_NOTICE,
                       "CPUs %s are far from the port, which is on NUMA node %s; choose CPUs of "
                       "that node for workers.cpus (`lscpu`)",
                       missing, number);
}
