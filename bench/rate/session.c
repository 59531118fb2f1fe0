/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/session.h"

#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_log.h>
#include <urcu/urcu-qsbr.h>

#include "bench/rate/report.h"
#include "bench/rate/tested_node.h"
#include "dataplane/platform/host_info.h"
#include "lib/base/version.h"
#include "lib/host/limits.h"
#include "ports/packet_io/device/spec.h"

/* ---- EAL ---- */

/* Format an --lcores map, such as "0@3,1@2", from the last CPUs. Return -1 if there are too few. */
static int choose_lcores(unsigned lcores, char *out, size_t out_bytes)
{
    cpu_set_t cpus;
    unsigned chosen = 0;
    size_t at = 0;
    if (sched_getaffinity(0, sizeof(cpus), &cpus) != 0)
        return -1;
    for (int cpu = CPU_SETSIZE - 1; cpu >= 0 && chosen < lcores; cpu--)
        if (CPU_ISSET((size_t)cpu, &cpus))
            at += (size_t)snprintf(out + at, out_bytes - at, "%s%u@%d", chosen > 0 ? "," : "",
                                   chosen, cpu),
                chosen++;
    if (chosen == lcores)
        return 0;
    fprintf(stderr,
            "starling-bench: %u workers or queues: expected at most %u, because each needs a CPU\n",
            lcores, chosen);
    return -1;
}

/*
 * Copy EAL's log to stderr without secrets, because some errors quote the device arguments. EAL
 * flushes after each message, so a secret is not split across calls.
 */
static ssize_t write_redacted(void *cookie, const char *text, size_t size)
{
    char line[1024];
    (void)cookie;
    snprintf(line, sizeof(line), "%.*s", (int)size, text);
    sl_port_spec_redact(line);
    fputs(line, stderr);
    return (ssize_t)size;
}

static int init_eal(const struct bench_eal *eal, const char *lcores, bool hugepages)
{
    char memory[16];
    snprintf(memory, sizeof(memory), "%u", eal->memory_mb);
    char *arguments[16] = {"starling-bench",
                           "--lcores",
                           (char *)(uintptr_t)lcores,
                           "--main-lcore",
                           "0",
                           "-m",
                           memory,
                           "--no-telemetry",
                           "--no-shconf",
                           "--log-level=error",
                           hugepages ? "--in-memory" : "--no-huge"};
    int count = 11;
    if (eal->device != NULL)
        arguments[count++] = (char *)(uintptr_t)eal->device;
    if (eal->device == NULL || strncmp(eal->device, "--vdev", 6) == 0)
        arguments[count++] = "--no-pci";
    rte_openlog_stream(fopencookie(NULL, "w", (cookie_io_functions_t){.write = write_redacted}));
    return rte_eal_init(count, arguments);
}

static void restart_without_hugepages(char **argv)
{
    char *again[64];
    int count = 0;
    while (argv[count] != NULL && count < 62) {
        again[count] = argv[count];
        count++;
    }
    again[count++] = "--no-huge";
    again[count] = NULL;
    execv("/proc/self/exe", again);
}

int bench_eal_start(const struct bench_eal *eal, char **argv, bool *hugepages)
{
    char lcores[16 * SL_WORKERS_MAX];
    if (choose_lcores(eal->lcores, lcores, sizeof(lcores)) != 0)
        return -1;
    if (*hugepages && !sl_huge_pages_are_free(eal->memory_mb)) {
        fprintf(stderr,
                "starling-bench: fewer than %u MB of hugepages free; continuing without them\n",
                eal->memory_mb);
        *hugepages = false;
    }
    if (init_eal(eal, lcores, *hugepages) >= 0)
        return 0;
    if (*hugepages) {
        fprintf(stderr, "starling-bench: hugepages are not usable (%s); continuing without them\n",
                rte_strerror(rte_errno));
        restart_without_hugepages(argv);
    }
    fprintf(stderr, "starling-bench: cannot initialize DPDK: %s\n", rte_strerror(rte_errno));
    return -1;
}

/* ---- EAL and RCU setup and cleanup ---- */

int bench_session_start(char **argv, const struct bench_load *load, bool *hugepages)
{
    const struct bench_eal eal = {.lcores = load->workers, .memory_mb = bench_node_memory_mb(load)};
    if (bench_eal_start(&eal, argv, hugepages) != 0)
        return -1;
    urcu_qsbr_register_thread();
    urcu_qsbr_thread_offline();
    return 0;
}

void bench_session_end(void)
{
    urcu_qsbr_unregister_thread();
    rte_eal_cleanup();
}

void bench_json_print(json_t *object)
{
    json_object_set_new(object, "version", json_string(sl_build_version));
    json_object_set_new(object, "machine", json_string(bench_host_description()));
    json_dumpf(object, stdout, JSON_COMPACT | JSON_REAL_PRECISION(5));
    putchar('\n');
    fflush(stdout);
    json_decref(object);
}
